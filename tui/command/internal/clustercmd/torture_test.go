package clustercmd

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"quorumlab/scenarios/cluster/supervisor"
	"quorumlab/scenarios/runner"
	"quorumlab/sim/render/rendertest"
	"quorumlab/tui/command/internal/cli"
)

// TestTorture plays a scenario with faults on real processes. The outcome varies from run to run,
// but all properties must hold.
func TestTorture(t *testing.T) {
	t.Parallel()
	for _, protocol := range protocolsToTest("zookeeper", "zab") {
		t.Run(protocol, func(t *testing.T) { testTorture(t, protocol) })
	}
}

func testTorture(t *testing.T, protocol string) {
	dir := filepath.Join(t.TempDir(), "torture")
	command := exec.Command(cli.ProgramName, "torture", "testdata/torture.yaml", "--set", "protocol="+protocol, "--dir", dir, "--json")
	var errText strings.Builder
	command.Stderr = &errText
	out, err := command.Output()
	var r runner.Report
	if jsonErr := json.Unmarshal(out, &r); err != nil || jsonErr != nil {
		t.Fatalf("%v, %v: %s%s", err, jsonErr, out, errText.String())
	}
	if len(r.Unplayed) > 0 {
		t.Errorf("not played: %q", r.Unplayed)
	}
	// The files that torture leaves can be checked and replayed by hand.
	for _, arguments := range [][]string{
		{"linearize", "--model", "kv", filepath.Join(dir, "main", "history.jsonl")},
		{"replay", filepath.Join(dir, "main", "n1", supervisor.TraceFileName)},
	} {
		out, err := exec.Command(cli.ProgramName, arguments...).CombinedOutput()
		if err != nil || arguments[0] == "replay" && !strings.Contains(string(out), "does not check the scenario's other expectations") {
			t.Errorf("%v: %v: %s", arguments, err, out)
		}
	}
	if _, err := exec.Command(cli.ProgramName, "torture", "--dir", dir).Output(); err == nil {
		t.Error("it goes on in a folder that is in use")
	}
}

// Clients that nobody serves while the faults last skip their backlog, and the run is inconclusive.
func TestTortureWithoutWorkIsInconclusive(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	file := filepath.Join(dir, "idle.yaml")
	const text = `{name: idle, protocol: zab, until: 4500ms, clients: [{at: n1, timeout: 1s}], workload: {random: {rate: 200/s}},
  timeline: [{at: 500ms, pause: all, for: 2s}]}`
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	command := exec.Command(cli.ProgramName, "torture", file, "--dir", filepath.Join(dir, "torture"), "--json")
	out, _ := command.Output()
	var r runner.Report
	if err := json.Unmarshal(out, &r); err != nil || len(r.Work) != 1 {
		t.Fatalf("%v: %s", err, out)
	}
	if code, work := command.ProcessState.ExitCode(), r.Work[0]; code != cli.ExitInconclusive || work.Acknowledged >= work.Needed || work.Skipped < 100 {
		t.Errorf("exit code %d, %+v", code, work)
	}
}

// Real processes cannot have their clock set back.
func TestTortureWithoutAScriptedFaultIsInconclusive(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	file := filepath.Join(dir, "clock.yaml")
	const text = `{name: clock, protocol: zab, until: 4s, clients: [{at: n1}], workload: {random: {rate: 20/s}},
  timeline: [{at: 1s, clock: n1, jump: 1s}, {at: 1s, clock: n2, jump: -1s}]}`
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	command := exec.Command(cli.ProgramName, "torture", file, "--dir", filepath.Join(dir, "torture"), "--json")
	out, _ := command.Output()
	var r runner.Report
	if err := json.Unmarshal(out, &r); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	if len(r.Unplayed) != 1 || !r.Unplayed[0].Has("cluster.skipped.impossible") {
		t.Errorf("not played: %q", r.Unplayed)
	}
	if code := command.ProcessState.ExitCode(); code != cli.ExitInconclusive || !strings.Contains(string(out), "check.work.missed-faults") {
		t.Errorf("exit code %d: %s", code, out)
	}
}

// TestTracedClusterReplays: cluster up --trace, a kill between, and replay.
func TestTracedClusterReplays(t *testing.T) {
	t.Parallel()
	c := startCluster(t, "--trace", "--protocol", "paxos")
	c.put("a", "1")
	leader := c.leader().ID
	number := string(rune('0' + leader))
	c.mustRun("cluster", "crash", number)
	c.put("a", "2")
	c.mustRun("cluster", "restart", number)
	if got := c.get("a"); got != "2" {
		t.Errorf("a is %s", got)
	}
	l := c.startWriters(4)
	l.await(300)
	l.stop.Store(true)
	l.clients.Wait()
	c.mustRun("cluster", "down")
	for _, node := range []string{"n1", "n2", "n3"} {
		name := filepath.Join(c.dir, node, supervisor.TraceFileName)
		out := c.mustRun("replay", name)
		if !rendertest.Says(out, `<command.replay.same-effects>`) {
			t.Errorf("%s: %s", node, out)
		}
		if node != "n"+number {
			continue
		}
		if !rendertest.Says(out, `<command.replay.same-effects Count=2>`) {
			t.Errorf("the node that was killed: %s", out)
		}
		content, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		content[len(content)/2]++
		if err := os.WriteFile(name, content, 0o600); err != nil {
			t.Fatal(err)
		}
		if code, out, errText := c.run("replay", name); code != cli.ExitUsage && code != cli.ExitInternal || !strings.Contains(errText, "line ") {
			t.Errorf("damage: code %d, %s%s", code, out, errText)
		}
	}
}

// The leader hands over when torture stops the cluster.
func TestTortureDoesNotCountTheElectionAtItsEnd(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	file := filepath.Join(dir, "calm.yaml")
	const text = `{name: calm, protocol: zab, parameters: {syncLimit: 600, initLimit: 600}, until: 2s, clients: [{at: n1}],
  workload: {random: {rate: 20/s}}, timeline: [{at: 0s, disk: n1, slow: 1ms, for: 1s}],
  expect: {all: {happens: [{note: role, during: after, count: 0, phrase: no role changes}]}}}`
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	if out, err := exec.Command(cli.ProgramName, "torture", file, "--dir", filepath.Join(dir, "torture")).CombinedOutput(); err != nil {
		t.Errorf("%v: %s", err, out)
	}
}
