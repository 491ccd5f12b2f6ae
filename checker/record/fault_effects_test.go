package record

import (
	"testing"
	"time"

	"quorumlab/checker/faultlog"
	"quorumlab/checker/history"
	"quorumlab/sim"
)

func TestServiceBeforeALateKillIsNoBypass(t *testing.T) {
	const planned, restart = 10 * time.Second, 14 * time.Second
	servedAt := func(at time.Duration) history.Operation {
		return history.Operation{Outcome: history.OK, Invoke: int64(at), Return: int64(at + time.Millisecond)}
	}
	for injected, want := range map[time.Duration]int{planned: 2, 12 * time.Second: 1, restart: 0} {
		r := &Recording{
			History:    history.History{servedAt(11500 * time.Millisecond), servedAt(13 * time.Second)},
			InjectedAt: map[time.Duration]time.Duration{planned: injected},
		}
		if got := len(r.servedWithin(planned, restart)); got != want {
			t.Errorf("after a kill at %v, %d operations count, not %d", injected, got, want)
		}
	}
}

func TestPartitionThatWasOverBeforeItBeganProvesNothing(t *testing.T) {
	const planned, healed = 10 * time.Second, 11 * time.Second
	for injected, isLate := range map[time.Duration]bool{planned: false, healed - 1: false, healed: true} {
		r := &Recording{InjectedAt: map[time.Duration]time.Duration{planned: injected}}
		r.Faults = []faultlog.FaultSpan{{Kind: sim.FaultPartition, From: planned, To: healed}, {Kind: sim.FaultCrash, To: healed}, {Kind: sim.FaultCrash, To: healed}}
		if why := r.WhyFaultsProveNothing(); why.IsZero() == isLate || (r.DescribeLateFaults() != nil) != isLate {
			t.Errorf("a cut at %v is reported as %v, and %v", injected, why, r.DescribeLateFaults())
		}
	}
}
