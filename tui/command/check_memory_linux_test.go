package command

import (
	"os/exec"
	"testing"
	"time"

	"github.com/prometheus/procfs"

	"quorumlab/tui/command/internal/cli"
)

// TestCheckObeysMemory checks the peak resident size of a search that ends at --memory, and of the
// walks that follow it. It asks while the process runs, because the figure that Linux gives for an ended
// process includes the size of its parent when that forked.
func TestCheckObeysMemory(t *testing.T) {
	t.Parallel()
	const limit, undecided = 120e6, 3
	cmd := exec.Command(cli.ProgramName, "check", "zab", "--run", "two-crashes", "--memory", "120MB", "--walks", "100")
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	process, err := procfs.NewProc(cmd.Process.Pid)
	if err != nil {
		t.Fatal(err)
	}
	var peak uint64
	for range time.Tick(5 * time.Millisecond) {
		status, err := process.NewStatus()
		if err != nil || status.VmHWM == 0 { // The process has ended.
			break
		}
		peak = status.VmHWM
	}
	if _ = cmd.Wait(); cmd.ProcessState.ExitCode() != undecided || peak < limit/2 || peak > limit {
		t.Errorf("%v; %d bytes were resident, with a limit of %.0f", cmd.ProcessState, peak, limit)
	}
}
