package compaction_test

import (
	"strings"
	"testing"

	"quorumlab/protocols/internal/compaction"
	"quorumlab/protocols/kv"
)

// A log is full at 32 MiB, or later if the last snapshot was larger than that.
func TestTrigger(t *testing.T) {
	put := kv.Command{Op: kv.Put, Key: "k", Value: strings.Repeat("v", 1<<20)}
	fill := func(w *compaction.Trigger) (commands int) {
		for ; !w.Full() && commands < 1000; commands++ {
			w.Add(put)
		}
		return commands
	}
	var w compaction.Trigger
	if n := fill(&w); n != 32 {
		t.Errorf("the log is full after %d MiB", n)
	}
	w.Reset(kv.Command{Value: strings.Repeat("v", 100<<20)}) // Any Sized value can stand for a snapshot.
	large := w
	for !large.Due(true) {
		large.Add(put)
	}
	if large.Bytes>>20 != 25 || large.Due(false) {
		t.Errorf("after a large snapshot the next is due after %d bytes", large.Bytes)
	}
	if n := fill(&w); n != 100 {
		t.Errorf("after a large snapshot the log is full after %d MiB", n)
	}
	for position, want := range []int{32, 22, 11} {
		var w compaction.Trigger
		w.Stagger(position, 3)
		if n := fill(&w); n != want {
			t.Errorf("on node %d the log is full after %d MiB", position, n)
		}
	}
}

// A log on disk grows to eight times the last snapshot, between 32 and 128 MiB, and at least to the
// size of that snapshot. With enough commands a smaller log suffices.
func TestDueOnDisk(t *testing.T) {
	value := strings.Repeat("v", 200<<20)
	for _, c := range []struct {
		snapshotMiB, wantMiB int
		enoughCommands       bool
	}{
		{snapshotMiB: 0, wantMiB: 32},
		{snapshotMiB: 10, wantMiB: 80},
		{snapshotMiB: 50, wantMiB: 128},
		{snapshotMiB: 200, wantMiB: 200},
		{snapshotMiB: 0, enoughCommands: true, wantMiB: 0},
		{snapshotMiB: 10, enoughCommands: true, wantMiB: 10},
		{snapshotMiB: 50, enoughCommands: true, wantMiB: 32},
		{snapshotMiB: 200, enoughCommands: true, wantMiB: 50},
	} {
		var trigger compaction.Trigger
		trigger.Reset(kv.Command{Value: value[:c.snapshotMiB<<20]})
		for !trigger.DueOnDisk(c.enoughCommands) {
			trigger.Bytes += 1 << 10
		}
		if got := trigger.Bytes >> 20; got != c.wantMiB {
			t.Errorf("%+v: a snapshot is due after %d MiB", c, got)
		}
	}
}

// expensiveMachine is a state machine whose last command has taken as long as a megabyte of ordinary ones.
type expensiveMachine struct{ *kv.Journal }

func (expensiveMachine) TakeExtraBytes() int { return 1 << 20 }

func TestLargeStateAllowsLittleMoreWork(t *testing.T) {
	for stateMiB, wantMiB := range map[int]int{0: 32, 20: 32, 400: 32, 1024: 64} {
		trigger := compaction.Trigger{Limit: stateMiB << 20, SnapshotSize: stateMiB << 20}
		for !trigger.DueOnDisk(false) {
			trigger.AddWork(expensiveMachine{})
		}
		if got := trigger.Bytes >> 20; got != wantMiB {
			t.Errorf("with a state of %d MiB, a snapshot is due after work for %d MiB", stateMiB, got)
		}
	}
}
