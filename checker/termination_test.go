package checker

import (
	"testing"
	"time"

	"quorumlab/checker/history"
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/sim"
)

// A node must repair its disk within the time limit. It is excused if it had done so, and only late
// in that time counts as unrepaired again.
func TestRepairIsDueUnlessTheNodeRelapsesLate(t *testing.T) {
	for _, test := range []struct {
		name string
		loss DiskLoss
		want verdict.Status
	}{
		{"repaired in time", DiskLoss{Node: 3, RepairedAt: 9 * time.Second}, verdict.Holds},
		{"never repaired", DiskLoss{Node: 3, RepairedAt: sim.Forever}, verdict.Violated},
		{"early relapse", DiskLoss{Node: 3, RepairedAt: sim.Forever, RelapsedAt: 4 * time.Second}, verdict.Violated},
		{"late relapse", DiskLoss{Node: 3, RepairedAt: sim.Forever, RelapsedAt: 6 * time.Second}, verdict.Holds},
	} {
		c := &runChecker{run: newReplicatedRecording(t, "v", "v", "v"), expect: &Expectations{Liveness: 10 * time.Second}}
		c.run.Health.DiskLosses = []DiskLoss{test.loss}
		if status, detail := c.termination(); status != test.want {
			t.Errorf("%s: termination is %s (%s), want %s", test.name, status, detail.ID, test.want)
		}
	}
}

// During a gray failure, a write shows progress if it succeeds in the second half of the time limit,
// even if it began earlier. An earlier success may have come before the cluster stalled.
func TestSlowWriteShowsProgressDuringAGrayFailure(t *testing.T) {
	for _, test := range []struct {
		name     string
		returned time.Duration
		want     verdict.Status
	}{
		{"first half", 4 * time.Second, verdict.Violated},
		{"second half", 6 * time.Second, verdict.Holds},
		{"after the limit", 11 * time.Second, verdict.Violated},
	} {
		c := &runChecker{run: newReplicatedRecording(t, "v", "v", "v"), expect: &Expectations{Liveness: 10 * time.Second}}
		c.run.Health.HungDisks = []protocols.NodeID{1}
		c.run.History[0].Return = int64(test.returned)
		c.run.History = append(c.run.History, newOperation("A", history.Write, 7000, 1000, history.Info))
		if status, detail := c.termination(); status != test.want {
			t.Errorf("%s: termination is %s (%s), want %s", test.name, status, detail.ID, test.want)
		}
	}
}

// A write that first waited for the node with the gray failure does not show that the others have stalled.
func TestRetryFromTheFaultyNodeShowsNoStall(t *testing.T) {
	for first, want := range []verdict.Status{verdict.Violated, verdict.Violated, verdict.Unknown} {
		c := &runChecker{run: newReplicatedRecording(t, "v", "v", "v"), expect: &Expectations{Liveness: 10 * time.Second}}
		c.run.Health.HungDisks = []protocols.NodeID{1}
		c.run.World.Nodes[2].Up = false
		late := newOperation("A", history.Write, 7000, 4000, history.OK)
		late.ID = 2
		c.run.History = append(c.run.History, late)
		c.run.EarlierNodes = map[int][]string{late.ID: {c.run.World.Setup().Names[first]}}
		if status, detail := c.termination(); status != want {
			t.Errorf("first attempt at node %d: termination is %s (%s), want %s", first+1, status, detail.ID, want)
		}
	}
}
