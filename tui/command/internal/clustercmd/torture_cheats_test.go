package clustercmd

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"quorumlab/tui/command/internal/cli"
)

// A fault hits the leader although the command that finds it is slow. If that stops working, the run does not pass.
func TestLeaderCommand(t *testing.T) {
	if _, err := exec.LookPath("python3"); err != nil || os.Getenv("QUORUMLAB_LARGE") == "" {
		t.Skip("this test needs python3, and QUORUMLAB_LARGE=1")
	}
	needClientPrograms(t)
	for leader, want := range map[string]struct {
		code int
		says string
	}{
		"sleep 3; test {{.ID}} = 1": {cli.ExitOK, "n1 is paused"},
		"mkdir succeeds-once":       {cli.ExitInconclusive, "no node was found to lead"},
	} {
		dir := t.TempDir()
		server, err := os.ReadFile("testdata/cheats/server.yaml")
		here, _ := filepath.Abs("testdata/cheats")
		file, text := filepath.Join(dir, "server.yaml"), strings.ReplaceAll(string(server), "{{.Here}}", here)+"leader: "+leader+"\n"
		if err = errors.Join(err, os.WriteFile(file, []byte(text), 0o644)); err != nil {
			t.Fatal(err)
		}
		command := exec.Command(cli.ProgramName, "torture", "--server", file, "--dir", filepath.Join(dir, "torture"), "--duration", "20s",
			"--set", "timeline=[{at: 4s, pause: n3, for: 2s}, {at: 8s, pause: leader, for: 2s}]", "--set", "liveness.within=8s")
		out, _ := command.CombinedOutput()
		if command.ProcessState.ExitCode() != want.code || !strings.Contains(strings.Join(strings.Fields(string(out)), " "), want.says) {
			t.Errorf("%s: %v: %s", leader, command.ProcessState, out)
		}
	}
}

// No server passes that does not deserve it. The same one passes if it does not cheat.
func TestCheatingServersDoNotPass(t *testing.T) {
	if _, err := exec.LookPath("python3"); err != nil || os.Getenv("QUORUMLAB_LARGE") == "" {
		t.Skip("this test needs python3, and QUORUMLAB_LARGE=1")
	}
	needClientPrograms(t)
	const (
		outage    = "timeline=[{at: 8s, crash: all, for: 2s}]"
		blackout  = "timeline=[{at: 8s, crash: all, power: true, for: 2s}]"
		longer    = "timeline=[{at: 4s, pause: n3, for: 3s}, {at: 8s, crash: all, for: 2s}]"
		long      = "timeline=[{at: 6s, crash: all, for: 5s}]"                               // All keys that were in use retire in it.
		timeouts  = "timeline=[{at: 4s, pause: n1, for: 3s}, {at: 8s, crash: all, for: 2s}]" // The clients are replaced.
		isolation = "timeline=[{at: 3s, pause: n3, for: 3s}, {at: 7s, partition: {isolate: n1}, for: 4s}]"
		drawn     = "swarm.faults=[partition, crash, pause, links]"
		partition = "timeline=[{at: 6s, partition: {isolate: n3}, for: 4s}]"
		early     = "timeline=[{at: 3s, partition: {isolate: n3}, for: 4s}]" // A counter has ten seconds to converge before its final reads.
	)
	for name, test := range map[string]struct {
		cheat, workload, faults, expect string
		code                            int
		says                            string
	}{
		"honest":              {"none", "register", outage, "final-reads: holds", cli.ExitOK, "final-reads: holds"},
		"honest, slow client": {"slow-client", "register", timeouts, "", cli.ExitInconclusive, "liveness: unknown"},
		"forgets unharmed":    {"forgets", "register", partition, "", cli.ExitOK, "no node was killed"},
		"forgets, short":      {"forgets", "register", drawn, "", cli.ExitViolated, "acknowledged writes"},
		"forgets, no kill":    {"forgets", "register", "swarm.down=0", "", cli.ExitInconclusive, "No node was killed"},
		"hides in a daemon":   {"hides", "register", outage, "", cli.ExitViolated, "acknowledged writes"},
		"hides from power":    {"hides", "register", blackout, "", cli.ExitViolated, "acknowledged writes"},
		"forgets registers":   {"forgets", "register", outage, "linearizable: any", cli.ExitViolated, "acknowledged writes"},
		"forgets lists":       {"forgets", "txn-list-append", outage, "read-uncommitted: any, strict-serializable: any", cli.ExitViolated, "acknowledged writes"},
		"recovers late":       {"recovers-late", "txn-list-append", long, "strict-serializable: holds", cli.ExitViolated, "strict-serializable: violated"},
		"stays down":          {"stays-down", "register", outage, "", cli.ExitViolated, "has not answered a read"},
		"reverts":             {"reverts", "txn-rw-register", outage, "read-uncommitted: any, strict-serializable: any", cli.ExitViolated, "acknowledged writes"},
		"honest counter":      {"none", "g-counter", early, "", cli.ExitOK, "the loss of some acknowledged adds"},
		"bypasses, counter":   {"bypasses", "pn-counter", partition, "", cli.ExitInconclusive, "each side read what the other wrote"},
		"refuses swaps":       {"refuses", "register", outage, "", cli.ExitViolated, "liveness: violated"},
		"never swaps":         {"is-picky", "register", outage, "", cli.ExitInconclusive, "No compare-and-set took effect"},
		"refuses mixtures":    {"is-picky", "txn-list-append", outage, "", cli.ExitInconclusive, "that both read and write"},
		"refuses two keys":    {"has-shards", "txn-list-append", outage, "", cli.ExitInconclusive, "several keys"},
		"never fails over":    {"none", "register", isolation, "", cli.ExitOK, "not checked: failover from n1, n2 —"},
		"two stay down":       {"leaves-it-to-n1", "unique-ids", longer, "", cli.ExitViolated, "n2 has not opened its port"},
		"honest, no keys":     {"none", "unique-ids", longer, "", cli.ExitOK, ""},
		"bypasses kills":      {"bypasses", "register", outage, "", cli.ExitInconclusive, "while all nodes were down"},
		"bypasses cuts":       {"bypasses", "txn-list-append", partition, "", cli.ExitInconclusive, "each side read what the other wrote"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			command := exec.Command(cli.ProgramName, "torture", "--server", "testdata/cheats/server.yaml", "--setting", "cheat="+test.cheat,
				"--workload", test.workload, "--dir", filepath.Join(t.TempDir(), "torture"), "--duration", "20s",
				"--set", test.faults, "--set", "liveness.within=8s", "--set", "expect.all={"+test.expect+"}")
			out, _ := command.CombinedOutput()
			if command.ProcessState.ExitCode() != test.code || !strings.Contains(strings.Join(strings.Fields(string(out)), " "), test.says) {
				t.Errorf("%v: %s", command.ProcessState, out)
			}
		})
	}
}
