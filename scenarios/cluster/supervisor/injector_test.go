package supervisor_test

import (
	"encoding/json"
	"errors"
	"strings"
	"syscall"
	"testing"
	"time"

	"quorumlab/scenarios/cluster/supervisor"
	"quorumlab/sim"
)

// TestInjector: a node applies the faults that are written to its standard input.
func TestInjector(t *testing.T) {
	i := supervisor.NewInjector()
	injectFault := func(faults ...sim.Fault) {
		t.Helper()
		var lines strings.Builder
		for _, f := range faults {
			if err := json.NewEncoder(&lines).Encode(f); err != nil {
				t.Fatal(err)
			}
		}
		i.Follow(strings.NewReader(lines.String()))
	}
	forced := func(want error) {
		t.Helper()
		if err := i.BeforeSync(); !errors.Is(err, want) {
			t.Errorf("a force ends with %v, want %v", err, want)
		}
	}
	forced(nil)
	injectFault(sim.Fault{Kind: sim.FillDisk, On: true}, sim.Fault{Kind: sim.FailFsync})
	forced(syscall.ENOSPC)
	injectFault(sim.Fault{Kind: sim.FillDisk})
	forced(syscall.EIO)
	injectFault(sim.Fault{Kind: sim.RestartNode})
	forced(nil)
	injectFault(sim.Fault{Kind: sim.CrashAtSync, Count: 2}, sim.Fault{Kind: sim.CrashAtSync, Count: 3, Before: true})
	forced(nil)
	i.AfterSync() // the next would be the end of this process
	injectFault(sim.Fault{Kind: sim.RestartNode})
	forced(nil)
	i.AfterSync()

	begin := i.Clock()
	injectFault(sim.Fault{Kind: sim.JumpClock, By: time.Hour})
	if now := i.Clock(); now < begin+time.Hour || now > begin+2*time.Hour {
		t.Errorf("an hour after %v it is %v", begin, now)
	}
	injectFault(sim.Fault{Kind: sim.SlowDisk, By: 30 * time.Millisecond}, sim.Fault{Kind: sim.SlowNode, By: 20 * time.Millisecond})
	started := time.Now()
	forced(nil)
	i.AfterStep()
	if took := time.Since(started); took < 50*time.Millisecond {
		t.Errorf("a slow disk and a slow node take %v", took)
	}
	i.Follow(strings.NewReader("nonsense\n"))
}
