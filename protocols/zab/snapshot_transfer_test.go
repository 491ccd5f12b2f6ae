package zab

import (
	"fmt"
	"testing"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
)

// diskWithLargeSnapshot returns a disk with an empty log and a snapshot of the given number of
// sessions.
func diskWithLargeSnapshot(sessions int) protocols.Disk {
	state := kv.NewSessions(&counterMachine{})
	for i := range protocols.ClientID(sessions) {
		state.Apply(i+1, 1, increment{})
	}
	return protocols.Disk{
		Meta: Meta{AcceptedEpoch: 2, CurrentEpoch: 2}, First: 1,
		Snapshot: Snapshot{Zxid: makeZxid(2, 40), Base: makeZxid(2, 40), State: state.Snapshot()},
	}
}

// leadWithSnapshot returns node 3 as the leader of node 1, just after it has begun to send a large
// snapshot to node 2.
func leadWithSnapshot(t *testing.T) *nodeDriver {
	t.Helper()
	p := newNodeDriver(t, 3, diskWithLargeSnapshot(200), map[string]string{"snapChunk": "128", "snapCount": "10", "commitLogCount": "2"})
	p.finishWrite()
	p.electLeader(3)
	p.receive(1, FollowerInfo{Attempt: 7, AcceptedEpoch: 2})
	p.finishWrite()
	p.receive(1, AckEpoch{Attempt: 7, Epoch: 3, CountsForQuorum: true, CurrentEpoch: 2, LastZxid: makeZxid(2, 40)})
	p.finishWrite()
	p.receive(1, AckNewLeader{Attempt: 7, Epoch: 3, Zxid: makeZxid(2, 40)})
	if !p.node.isServing() {
		t.Fatal("the epoch is not established")
	}
	p.receive(2, FollowerInfo{Attempt: 8})
	p.receive(2, AckEpoch{Attempt: 8, Epoch: 3})
	return p
}

// commitWrite makes the leader commit a write with follower 1, and fails the test if anything is
// sent to node 2.
func (p *nodeDriver) commitWrite(counter uint32) {
	p.t.Helper()
	p.step(protocols.Requested{Client: 300, Request: uint64(counter), Command: increment{}})
	for _, e := range p.out {
		if send, ok := e.(protocols.Send); ok && send.To == 2 {
			p.t.Fatalf("%#v is sent into the middle of a snapshot", send.Message)
		}
	}
	p.receive(1, Ack{Epoch: 3, Zxid: makeZxid(3, counter)})
	for len(p.persist.Writes) > 0 {
		p.finishWrite()
	}
}

// TestSnapshotFlowControl checks that a leader sends only the requested parts of a snapshot, and
// afterwards sends the later transactions once.
func TestSnapshotFlowControl(t *testing.T) {
	p := leadWithSnapshot(t)
	if len(sent[Snap](p)) != 1 || len(sent[SnapPart](p)) != 1 || len(sent[NewLeader](p)) != 0 {
		t.Fatalf("it begins with %#v", p.out)
	}
	total := sent[SnapPart](p)[0].Chunk.Total
	for counter := range uint32(30) { // more than snapCount: the log is needed from the snapshot on
		p.commitWrite(counter + 1)
	}
	position := uint32(1)
	for received := uint32(1); len(sent[NewLeader](p)) == 0; received++ {
		if received > total {
			t.Fatal("there is no end")
		}
		p.receive(2, SnapNext{Attempt: 8, Epoch: 3, Received: received})
		for _, part := range sent[SnapPart](p) {
			if position++; part.Chunk.Position != position || position > received+1 {
				t.Fatalf("part %d comes after %d have come", part.Chunk.Position, received)
			}
		}
	}
	if position != total || len(sent[Propose](p)) != 30 || len(sent[Snap](p)) != 0 {
		t.Fatalf("%d of %d parts were sent, and then %#v", position, total, p.out)
	}
	p.receive(2, SnapNext{Attempt: 8, Epoch: 3, Received: 2}) // one too many has no effect
	if len(p.out) > 0 {
		t.Fatalf("there comes %#v", p.out)
	}
}

// A learner whose link loses every part starts again and again. Only its latest attempt needs the log.
func TestAbandonedTransfersHoldNoLog(t *testing.T) {
	const writesPerAttempt = 30
	p := leadWithSnapshot(t)
	for counter := range uint32(10 * writesPerAttempt) {
		if counter%writesPerAttempt == 0 {
			attempt := uint64(9 + counter)
			p.receive(2, FollowerInfo{Attempt: attempt})
			p.receive(2, AckEpoch{Attempt: attempt, Epoch: 3})
		}
		p.commitWrite(counter + 1)
		history := &p.node.History
		if sent := Zxid(p.node.Leading.Learners[1].CatchUp.Index); sent < history.Base {
			t.Fatalf("the log begins after %v, but the snapshot ends at %v", history.Base, sent)
		}
		inMemory, onDisk := len(history.Entries), history.nextIndex()-p.node.Storage.FirstIndex
		if inMemory > writesPerAttempt+2 || onDisk > 2*writesPerAttempt {
			t.Fatalf("after %d writes the log has %d entries in memory and %d on disk", counter+1, inMemory, onDisk)
		}
	}
}

// TestSlowReceiver checks that a leader keeps its log for a learner that makes no progress on its
// snapshot, but only until it has waited for initLimit.
func TestSlowReceiver(t *testing.T) {
	p := leadWithSnapshot(t)
	waitMax := uint32(p.node.maxSyncStallTicks(&p.node.Leading.Learners[1]))
	for tick := range waitMax + 2 {
		p.commitWrite(tick + 1)
		if entries := len(p.node.History.Entries); (entries > int(tick)) != (tick <= waitMax) {
			t.Fatalf("after %d ticks, with a write in each, the log has %d entries", tick, entries)
		}
		if p.node.learnerTimedOut(1, 0) {
			p.node.dropLearner(1, new(protocols.Effects))
		}
	}
	p = leadWithSnapshot(t)
	p.receive(2, SnapNext{Attempt: 8, Epoch: 3, Received: 5}) // which was not sent
	if len(sent[Close](p)) != 1 {
		t.Fatalf("the node did not stop: %#v", p.out)
	}
}

func TestTransferKeepsNoLogThatIsLargerThanTheState(t *testing.T) {
	const stateBytes = 256 << 20
	p := leadWithSnapshot(t)
	h := &p.node.History
	h.Compaction.SnapshotSize = stateBytes
	for _, h.DeliveredBytes = range []int{stateBytes / 2, stateBytes + 1} {
		if isKept := !p.node.learnerTimedOut(1, 0); isKept != (h.DeliveredBytes < stateBytes) {
			t.Errorf("a log of %d bytes is kept: %t", h.DeliveredBytes, isKept)
		}
	}
}

// expensiveMachine reports that each of its commands takes as long as extraBytes of ordinary ones.
type expensiveMachine struct {
	protocols.StateMachine
	extraBytes int
}

func (m expensiveMachine) TakeExtraBytes() int { return m.extraBytes }

func TestHistoryKeepsNoMoreWorkThanAFollowerCanReplay(t *testing.T) {
	const writes, affordable = 20, 5
	p := leadWithSnapshot(t)
	p.receive(2, Close{Attempt: 8})
	p.node.Options.CommitLogCount = writes
	h := &p.node.History
	p.node.Sessions.Machine = expensiveMachine{p.node.Sessions.Machine, h.Compaction.ReplayLimit() / affordable}
	for counter := range uint32(writes) {
		p.commitWrite(counter + 1)
		if got, want := len(h.Entries), min(int(counter+1), affordable); got != want {
			t.Fatalf("after %d writes the history has %d entries, want %d", counter+1, got, want)
		}
	}
}

// TestSnapshotProgressExtendsTimeout checks that a learner may exceed the time to join as long as
// it requests parts of a snapshot, and is dropped once it stops.
func TestSnapshotProgressExtendsTimeout(t *testing.T) {
	p := leadWithSnapshot(t)
	limit := p.node.Options.InitLimit + p.node.Options.SyncLimit
	tick := func() (closed bool) {
		for range 2 {
			p.receive(1, Pong{Epoch: 3, Round: p.node.Leading.Round})
			p.receive(2, Pong{Epoch: 3})
			p.step(protocols.TimerFired{Timer: protocols.Timer{Name: timerTick}})
			closed = closed || len(sent[Close](p)) > 0
		}
		return closed
	}
	received := uint32(1)
	for n := range 3 * limit {
		if n%limit == limit-1 {
			p.receive(2, SnapNext{Attempt: 8, Epoch: 3, Received: received})
			received++
		}
		if tick() {
			t.Fatalf("given up after %d ticks, with %d parts", n, received)
		}
	}
	for range 2 * limit {
		if tick() {
			return
		}
	}
	t.Fatal("a learner that asks for nothing is waited for")
}

func TestSilentLearnerIsDroppedDuringItsSnapshot(t *testing.T) {
	p := leadWithSnapshot(t)
	p.node.Options.InitLimit = 60000
	for range 2 * (p.node.Options.SyncLimit + 1) {
		p.receive(1, Pong{Epoch: 3, Round: p.node.Leading.Round})
		p.fireTick()
	}
	if stage := p.node.Leading.Learners[1].Stage; stage != 0 || !p.node.isServing() {
		t.Errorf("the learner is in stage %d, and the leader is %v", stage, p.node.Role)
	}
}

// TestLargeSnapshotInCluster checks that a follower that is needed for the quorum can rejoin
// through a large snapshot sent in small parts.
func TestLargeSnapshotInCluster(t *testing.T) {
	for seed := range uint64(4) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			w := newTestCluster(t, seed, 3, map[string]string{"snapChunk": "128", "snapCount": "20", "commitLogCount": "2"})
			maxSeen := 0
			asked := 0
			w.onSend = func(_ protocols.NodeID, send protocols.Send) {
				switch m := send.Message.(type) {
				case SnapPart:
					maxSeen = max(maxSeen, int(m.Chunk.Total))
				case SnapNext:
					asked++
				}
			}
			w.Boot(w.IDs...)
			if !w.runUntil(5*time.Second, w.allServe) {
				t.Fatal("no epoch was established")
			}
			w.crash(1, 0)
			c := newClientGroup(w, 40)
			w.run(3 * time.Second)
			c.stopped = true
			w.crash(2, 0)
			w.Boot(1) // with node 3 alone, it has to get the snapshot before there is an epoch
			if !w.runUntil(20*time.Second, func() bool { return w.Node(1).isServing() && w.Node(3).isServing() }) {
				t.Fatal("no epoch with a node that was away")
			}
			if maxSeen < 5 || asked == 0 {
				t.Fatalf("%d parts at most, asked for %d times", maxSeen, asked)
			}
		})
	}
}
