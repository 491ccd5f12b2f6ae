package harness

import (
	"path"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"time"
)

// deadlockInterval is the time between two checks for a deadlock. Checks are counted, and not the time, because the
// lab may pause the whole process.
const deadlockInterval = 500 * time.Millisecond

// watchForDeadlock reports where the solution's goroutines wait if GetState does not return, and nothing else happens for
// longer than any Call takes.
func (n *node) watchForDeadlock() {
	checksMax := int(n.rpcTimeout/deadlockInterval) + 4
	for checks, activity := 0, 0; checks < checksMax; {
		time.Sleep(deadlockInterval)
		wake(n.roleMayDiffer)
		n.mu.Lock()
		if checks++; !n.reported.isAsking || n.activity != activity {
			checks, activity = 0, n.activity
		}
		if checks == checksMax {
			dump := make([]byte, 1<<20)
			if waits, isPaused := describeWaits(string(dump[:runtime.Stack(dump, true)])); isPaused {
				checks = 0
			} else {
				n.breakRule("is deadlocked: GetState has not returned for %v. Its goroutines wait in %s. The service calls Snapshot "+
					"before it reads the apply channel again, so no lock may be held while sending there.", time.Duration(checks)*deadlockInterval, strings.Join(waits, ", "))
			}
		}
		n.mu.Unlock()
	}
}

// solutionModule begins the paths of the solution's files in a stack trace.
const solutionModule = "\tsolution@"

// solutionLines returns the lines of the solution in a stack trace, as in "raft/raft.go:12". The innermost comes first.
func solutionLines(stack string) (lines []string) {
	for _, frame := range strings.Split(stack, solutionModule)[1:] {
		file := strings.Fields(frame)[0]
		lines = append(lines, path.Join(path.Base(path.Dir(file)), path.Base(file)))
	}
	return lines
}

// describeCaller returns a sentence that says from where the solution has called the harness, or "" if it has not.
func describeCaller() string {
	const linesMax = 4
	lines := solutionLines(string(debug.Stack()))
	if len(lines) == 0 {
		return ""
	}
	return " The call is at " + strings.Join(lines[:min(len(lines), linesMax)], ", from ") + "."
}

// describeWaits returns where and for what the solution's goroutines wait, as in "chan send at raft/raft.go:12". Those that wait
// for a lock come last, because one of the others holds it. isPaused is true if the lab has preempted a goroutine.
func describeWaits(dump string) (waits []string, isPaused bool) {
	var lockWaits []string
	for stack := range strings.SplitSeq(dump, "\n\n") {
		_, rest, _ := strings.Cut(stack, "[")
		reason, rest, _ := strings.Cut(rest, "]")
		rest, _, _ = strings.Cut(rest, "\ncreated by ")
		isPaused = isPaused || strings.Contains(rest, "os/quorumlab.go")
		lines := solutionLines(rest)
		if len(lines) == 0 {
			continue
		}
		wait := strings.TrimPrefix(strings.Split(reason, ",")[0], "sync.") + " at " + lines[0]
		if strings.Contains(reason, "Mutex") {
			lockWaits = append(lockWaits, wait)
		} else {
			waits = append(waits, wait)
		}
	}
	slices.Sort(waits)
	slices.Sort(lockWaits)
	return append(slices.Compact(waits), slices.Compact(lockWaits)...), isPaused
}
