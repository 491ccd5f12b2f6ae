package clustercmd

import (
	"bytes"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"quorumlab/scenarios/runner"
	"quorumlab/tui/command/internal/cli"
)

// A client of a node without power gets no refusal, but waits for its timeout. The node serves again after its restart.
func TestNodeWithoutPowerIsSilent(t *testing.T) {
	t.Parallel()
	const scenario = "testdata/load.yaml"
	for name, arguments := range map[string][]string{
		"proxy": {scenario}, "namespaces": {scenario, "--netns"}, "foreign": {"--server", "testdata/cheats/server.yaml"},
	} {
		t.Run(name, func(t *testing.T) {
			switch name {
			case "namespaces":
				needNamespaces(t)
			case "foreign":
				needClientPrograms(t)
			}
			if _, err := exec.LookPath("python3"); err != nil && name == "foreign" {
				t.Skip("this server needs python3")
			}
			dir := filepath.Join(t.TempDir(), "torture")
			command := exec.Command(cli.ProgramName, append([]string{
				"torture", "--dir", dir, "--json", "--duration", "8s", "--set", "cluster.nodes=1",
				"--set", "timeline=[{at: 1s, crash: n1, power: true, for: 3s}]",
			}, arguments...)...)
			out, _ := command.Output()
			var r runner.Report
			// The only node completes no work while it is down, so the run may be inconclusive.
			if err := json.Unmarshal(out, &r); err != nil || command.ProcessState.ExitCode() == cli.ExitViolated {
				t.Fatalf("%v, %v: %s", command.ProcessState, err, out)
			}
			if len(r.Unplayed) != 1 || !r.Unplayed[0].Has("cluster.skipped.power-failure") {
				t.Errorf("not played: %q", r.Unplayed)
			}
			checkSilence(t, filepath.Join(dir, "main"), time.Second, 4*time.Second, time.Second)
		})
	}
}

// checkSilence checks that a run's requests have failed between two times, but only by their timeout, and have succeeded afterwards.
func checkSilence(t *testing.T, dir string, from, to, timeout time.Duration) {
	t.Helper()
	history, err := os.ReadFile(filepath.Join(dir, "history.jsonl"))
	if err != nil {
		t.Fatal(err)
	}
	var hasFailed, hasRecovered bool
	for line := range bytes.Lines(history) {
		var op struct {
			Client, Type   string
			Invoke, Return time.Duration
		}
		switch err := json.Unmarshal(line, &op); {
		case err != nil:
			t.Fatal(err)
		case op.Client == "":
		case op.Type == "ok":
			hasRecovered = hasRecovered || op.Invoke > to
		case from < op.Return && op.Return < to:
			if hasFailed = true; op.Return-op.Invoke < timeout {
				t.Fatalf("a request has ended before its timeout: %s", line)
			}
		}
	}
	if !hasFailed || !hasRecovered {
		t.Errorf("a request has timed out: %t; one has succeeded after the restart: %t", hasFailed, hasRecovered)
	}
}
