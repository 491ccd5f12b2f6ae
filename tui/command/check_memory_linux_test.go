package command

import (
	"os/exec"
	"syscall"
	"testing"

	"quorumlab/tui/command/internal/cli"
)

// TestCheckObeysMemory checks the peak resident size of a search that ends at --memory, and of the
// walks that follow it.
func TestCheckObeysMemory(t *testing.T) {
	t.Parallel()
	const limit, undecided = 120e6, 3
	cmd := exec.Command(cli.ProgramName, "check", "zab", "--run", "two-crashes", "--memory", "120MB", "--walks", "100")
	if output, _ := cmd.CombinedOutput(); cmd.ProcessState.ExitCode() != undecided {
		t.Fatalf("%v\n%s", cmd.ProcessState, output)
	}
	if peak := cmd.ProcessState.SysUsage().(*syscall.Rusage).Maxrss << 10; peak > limit {
		t.Errorf("%d bytes were resident, with a limit of %.0f", peak, limit)
	}
}
