package zookeeper

import (
	"slices"
	"strconv"
	"strings"
	"testing"

	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper/tree"
)

// proposedLengths returns the number of operations in each batch that waits to be committed.
func (b *fixture) proposedLengths() (lengths []int) {
	for _, command := range b.log.Held {
		lengths = append(lengths, len(command.(tree.BudgetedBatch).Entries))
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

// setRoot returns a write with the given number of bytes.
func setRoot(bytes int) tree.Operation {
	return tree.Operation{Op: tree.SetData, Path: "/", Data: strings.Repeat("x", bytes), Version: -1}
}

// A write does not wait for the commit of another client's, unless the queue is long or large.
func TestShortQueueIsPipelined(t *testing.T) {
	for name, c := range map[string]struct {
		clients, writes, bytes, maxBatchLength int
		want                                   []int
	}{
		"two clients":             {clients: 2, writes: 2, maxBatchLength: 1000, want: []int{1, 1}},
		"one client":              {clients: 1, writes: 2, maxBatchLength: 1000, want: []int{1}},
		"a burst":                 {clients: 200, writes: 200, maxBatchLength: 1000, want: []int{1, 1, 1, 2, 3, 4, 6, 9, 14}},
		"large writes":            {clients: 4, writes: 4, bytes: 30_000, maxBatchLength: 1000, want: []int{1, 1}},
		"one operation per entry": {clients: 2, writes: 2, maxBatchLength: 1, want: []int{1}},
	} {
		b := newFixture(t)
		for i := range c.clients {
			b.connect(protocols.NodeID(5+i), strconv.Itoa(i))
		}
		b.server.Options.MaxBatchLength = c.maxBatchLength
		for i := range c.writes {
			b.call(protocols.NodeID(5+i%c.clients), setRoot(c.bytes), false)
		}
		if got := b.proposedLengths(); !slices.Equal(got, c.want) {
			t.Errorf("%s: the batches in flight have the lengths %v, want %v", name, got, c.want)
		}
		b.commit()
		if root, _ := b.server.tree().Stat("/"); int(root.Version) != c.writes || len(b.server.Queue)+len(b.server.InFlight) > 0 {
			t.Errorf("%s: %d writes were executed, and %d are still queued", name, root.Version, len(b.server.Queue))
		}
	}
}

// A batch may overtake an earlier one, which is delayed or lost. Its operation leaves the queue at once, so
// it neither holds up later ones nor is executed again.
func TestBatchOvertakesAnother(t *testing.T) {
	for name, submit := range map[string]func(*fixture){
		"a write":              func(b *fixture) { b.call(6, tree.Operation{Op: tree.Create, Path: "/x"}, false) },
		"the end of a session": func(b *fixture) { b.call(6, tree.Operation{Op: tree.CloseSession}, false) },
		"a new session": func(b *fixture) {
			b.step(protocols.Received{From: 7, Message: ConnectRequest{Timeout: 2000, Secret: "c"}})
		},
	} {
		for _, isLost := range []bool{false, true} {
			b := newFixture(t)
			b.connect(5, "a")
			b.connect(6, "b")
			b.call(5, setRoot(0), false)
			submit(b)
			if b.commitOnly(1); len(b.server.Queue) != 1 || !slices.Equal(b.server.InFlight, []int{1}) {
				t.Errorf("after %s, the queue is %+v, with the batches %v", name, b.server.Queue, b.server.InFlight)
			}
			if isLost {
				b.log.Held = nil
				b.awaitResubmission()
			}
			b.commit()
			if answer := b.next(5).(Response); answer.Result.Stat.Version != 1 || len(b.server.Queue) > 0 {
				t.Errorf("after %s, with isLost=%v: the answer is %+v, and the queue %+v", name, isLost, answer, b.server.Queue)
			}
		}
	}
}

// The timeout belongs to the oldest batch. Later batches do not postpone it, and each has its own.
func TestOldestBatchTimesOut(t *testing.T) {
	b := newFixture(t)
	b.connect(5, "a")
	b.connect(6, "b")
	b.call(5, setRoot(0), false)
	deadline := b.server.ResubmitAt
	b.now += b.server.Options.Tick
	if b.call(6, setRoot(0), false); b.server.ResubmitAt != deadline {
		t.Errorf("a second batch has moved the deadline from %v to %v", deadline, b.server.ResubmitAt)
	}
	deadline += b.server.Options.Tick
	b.now += b.server.Options.Tick
	if b.commitOnly(0); b.server.ResubmitAt != deadline {
		t.Errorf("after the commit of the first batch, the deadline is %v, want %v", b.server.ResubmitAt, deadline)
	}
}

// A batch must cross a thin link well within the failure timeout.
func TestBatchTakesHalfOfTheWindow(t *testing.T) {
	for limit, want := range map[int]int{0: 1, 100_000: 5, 1 << 30: 102, 2 * maxBatchBytes: 102} {
		b := newFixture(t)
		b.connect(5, "a")
		b.log.Writes.Window.Limit = limit
		for range 400 {
			b.call(5, setRoot(10_000), false)
		}
		b.commitOnly(0)
		if got := b.proposedLengths(); !slices.Equal(got, []int{want}) {
			t.Errorf("with a window of %d bytes the batches in flight have the lengths %v, want %d", limit, got, want)
		}
	}
}

// With slow disks, writes must not wait for the commit of earlier ones before they wait for their own.
func TestWritesFollowASlowCommitAtTheNextTick(t *testing.T) {
	for bytesInLinks, want := range map[int][]int{0: {1, 99}, 1 << 30: {1}} {
		b := newFixture(t)
		b.connect(5, "a")
		for range 100 {
			b.call(5, setRoot(0), false)
		}
		b.log.Writes.Window.Add(b.now, 1, bytesInLinks)
		b.step(protocols.TimerFired{Timer: protocols.Timer{Name: timerTick}})
		if got := b.proposedLengths(); !slices.Equal(got, want) {
			t.Errorf("with %d bytes in the links the batches in flight have the lengths %v, want %v", bytesInLinks, got, want)
		}
	}
}
