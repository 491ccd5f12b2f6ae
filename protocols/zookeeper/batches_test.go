package zookeeper

import (
	"slices"
	"strings"
	"testing"

	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper/tree"
)

// proposedLengths returns the number of operations in each batch that waits to be committed.
func (b *fixture) proposedLengths() (lengths []int) {
	for _, command := range b.log.Held {
		lengths = append(lengths, len(command.(tree.Batch).Entries))
	}
	return lengths
}

// commitOnly applies the proposed command with the given index, ahead of the others.
func (b *fixture) commitOnly(index int) {
	b.log.Replica.Apply(b.log.Held[index])
	b.log.Held = slices.Delete(b.log.Held, index, index+1)
	b.step(protocols.Persisted{})
}

// awaitResubmission lets the time pass in ticks, with clients 5 and 6 alive, until a batch that was
// submitted just now is presumed lost.
func (b *fixture) awaitResubmission() {
	for end := b.now + b.server.resubmitTimeout(); b.now <= end; {
		b.now += b.server.Options.Tick
		b.step(protocols.Received{From: 5, Message: Backlogged{}})
		b.step(protocols.Received{From: 6, Message: Backlogged{}})
		b.step(protocols.TimerFired{Timer: protocols.Timer{Name: timerTick}})
	}
}

// A write does not wait for the commit of an earlier one, unless the queue is long or large.
func TestShortQueueIsPipelined(t *testing.T) {
	for name, c := range map[string]struct {
		writes, bytes, maxBatchLength int
		want                          []int
	}{
		"two writes":              {writes: 2, maxBatchLength: 1000, want: []int{1, 1}},
		"a burst":                 {writes: 200, maxBatchLength: 1000, want: []int{1, 1, 1, 2, 3, 4, 6, 9, 14}},
		"large writes":            {writes: 4, bytes: 30_000, maxBatchLength: 1000, want: []int{1, 1}},
		"one operation per entry": {writes: 2, maxBatchLength: 1, want: []int{1}},
	} {
		b := newFixture(t)
		b.connect(5, "a")
		b.server.Options.MaxBatchLength = c.maxBatchLength
		for range c.writes {
			b.call(5, tree.Operation{Op: tree.SetData, Path: "/", Data: strings.Repeat("x", c.bytes), Version: -1}, false)
		}
		if got := b.proposedLengths(); !slices.Equal(got, c.want) {
			t.Errorf("%s: the batches in flight have the lengths %v, want %v", name, got, c.want)
		}
		if b.commit(); len(b.got[5]) != c.writes || len(b.server.Queue)+len(b.server.InFlight) > 0 {
			t.Errorf("%s: %d answers, and %d operations are still queued", name, len(b.got[5]), len(b.server.Queue))
		}
	}
}

// A batch may overtake an earlier one, which is delayed or lost. Every write is still executed once and
// in its client's order, and none stays in the queue.
func TestBatchOvertakesAnother(t *testing.T) {
	for _, secondClient := range []protocols.NodeID{5, 6} {
		for _, isLost := range []bool{false, true} {
			b := newFixture(t)
			b.connect(5, "a")
			b.connect(6, "b")
			b.call(5, tree.Operation{Op: tree.SetData, Path: "/", Version: -1}, false)
			b.call(secondClient, tree.Operation{Op: tree.SetData, Path: "/", Version: -1}, false)
			if b.commitOnly(1); isLost {
				b.log.Held = nil
			}
			b.commit()
			b.awaitResubmission()
			b.commit()
			first, second := b.next(5).(Response), b.next(secondClient).(Response)
			root, _ := b.server.tree().Stat("/")
			if first.Xid != 1 || second.Xid != 2 || root.Version != 2 || len(b.server.Queue) > 0 {
				t.Errorf("second client %d, lost %v: the xids are %d and %d, the version is %d, and the queue is %+v",
					secondClient, isLost, first.Xid, second.Xid, root.Version, b.server.Queue)
			}
		}
	}
}

// The timeout belongs to the oldest batch. Later batches do not postpone it, and a commit starts it again.
func TestOldestBatchTimesOut(t *testing.T) {
	b := newFixture(t)
	b.connect(5, "a")
	write := tree.Operation{Op: tree.SetData, Path: "/", Version: -1}
	b.call(5, write, false)
	deadline := b.server.ResubmitAt
	b.now += b.server.Options.Tick
	if b.call(5, write, false); b.server.ResubmitAt != deadline {
		t.Errorf("a second batch has moved the deadline from %v to %v", deadline, b.server.ResubmitAt)
	}
	if b.commitOnly(0); b.server.ResubmitAt != b.now+b.server.resubmitTimeout() {
		t.Errorf("after a commit at %v, the deadline is %v", b.now, b.server.ResubmitAt)
	}
}
