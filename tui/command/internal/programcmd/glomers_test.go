package programcmd_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"quorumlab/checker/effort"
	"quorumlab/tui/command"
	"quorumlab/tui/command/internal/cli"
)

// TestMain puts the test binary on the PATH under the program's name.
func TestMain(m *testing.M) {
	testscript.Main(m, map[string]func(){cli.ProgramName: func() { command.Main() }})
}

// TestGossipGlomers runs each challenge of fly.io/dist-sys with its published flags, against our
// correct node and a subtly wrong one. It also runs the README's commands for Maelstrom's users.
func TestGossipGlomers(t *testing.T) {
	if !effort.Long() {
		t.Skip("set QUORUMLAB_LARGE=1")
	}
	t.Parallel()
	folder := t.TempDir()
	build := exec.Command("go", "build", "-buildvcs=false", "-o", filepath.Join(folder, "glomers.wasm"), "../../../../protocols/external/examples/glomers")
	build.Env = append(os.Environ(), "GOOS=wasip1", "GOARCH=wasm")
	if output, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, output)
	}
	run := func(t *testing.T, line string, want int) {
		t.Helper()
		command := exec.Command("sh", "-c", line)
		command.Dir, command.Env = folder, append(os.Environ(), "XDG_CACHE_HOME="+folder)
		if output, _ := command.CombinedOutput(); command.ProcessState.ExitCode() != want {
			t.Errorf("%s exits with %d, want %d:\n%s", line, command.ProcessState.ExitCode(), want, output)
		}
	}
	const (
		efficient = "-w broadcast --node-count 25 --time-limit 20 --rate 100 --latency 100"
		load      = " --concurrency 2n --time-limit 20 --rate 1000"
		available = " --availability total --nemesis partition"
	)
	for _, c := range []struct{ challenge, flags, bug string }{
		{"1", "-w echo --node-count 1 --time-limit 10", "echo-lower-case"},
		{"2", "-w unique-ids --time-limit 30 --rate 1000 --node-count 3" + available, "overlapping-ids"},
		{"3a", "-w broadcast --node-count 1 --time-limit 20 --rate 10", "short-read"},
		{"3b", "-w broadcast --node-count 5 --time-limit 20 --rate 10", "short-batch"},
		{"3c", "-w broadcast --node-count 5 --time-limit 20 --rate 10 --nemesis partition", "no-retry"},
		{"3d", efficient + ` --set 'expect.all.stats={msgs-per-op: "< 30", median-latency: "< 400ms", max-latency: "< 600ms"}'`, "slow-gossip"},
		{"3e", efficient + ` --set 'expect.all.stats={msgs-per-op: "< 20", median-latency: "< 1s", max-latency: "< 2s"}'`, "no-batches"},
		{"4", "-w g-counter --node-count 3 --rate 100 --time-limit 20 --nemesis partition", "lost-update"},
		{"5a", "-w kafka --node-count 1" + load, "hidden-tail"},
		{"5b", "-w kafka --node-count 2" + load, "local-offsets"},
		{"5c", "-w kafka --node-count 2" + load, "forgotten-commits"},
		{"6a", "-w txn-rw-register --node-count 1 --consistency-models read-uncommitted --availability total" + load, "zero-for-null"},
		{"6b", "-w txn-rw-register --node-count 2 --consistency-models read-uncommitted" + load + available, "synchronous-replication"},
		{"6c", "-w txn-rw-register --node-count 2 --consistency-models read-committed" + load + available, "intermediate-writes"},
	} {
		t.Run(c.challenge, func(t *testing.T) {
			line := cli.ProgramName + " test --bin glomers.wasm " + c.flags
			run(t, line, cli.ExitOK)
			run(t, line+" --set protocol.settings.bug="+c.bug, cli.ExitViolated)
		})
	}
	t.Run("levels and anomalies", func(t *testing.T) {
		line := cli.ProgramName + " test --bin glomers.wasm -w txn-rw-register --node-count 3 --time-limit 5 --rate 100 --latency 200 --latency-dist exponential --consistency-models "
		run(t, line+"read-committed", cli.ExitOK)
		run(t, line+"read-committed --forbid lost-update", cli.ExitViolated)
		run(t, line+"causal --key-count 20 --max-writes-per-key 1000", cli.ExitViolated) // Keys must stay in use until remote writes arrive.
		run(t, line+"cursor-stability --allow lost-update", cli.ExitOK)
	})
	t.Run("README", func(t *testing.T) {
		text, err := os.ReadFile("../../../../protocols/external/README.md")
		_, section, found := strings.Cut(string(text), "## Coming from Maelstrom")
		if err != nil || !found {
			t.Fatalf("the README has no section for Maelstrom's users: %v", err)
		}
		for line := range strings.Lines(section) {
			// The first example names a script that only the reader has.
			if strings.HasPrefix(line, cli.ProgramName+" ") && !strings.Contains(line, "--bin node.py") {
				run(t, line, cli.ExitOK)
			}
		}
	})
}
