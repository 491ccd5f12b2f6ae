package zab

import (
	"testing"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
)

func TestFollowerWaitsForEachWrite(t *testing.T) {
	p := newNodeDriver(t, 1, protocols.Disk{}, nil)
	p.electLeader(3)
	if got := sent[FollowerInfo](p); got != nil {
		t.Fatalf("%v sent before the incarnation number is on disk", got)
	}
	p.finishWrite()
	attempt := p.node.Following.Attempt
	p.expectSent(FollowerInfo{Attempt: attempt})

	p.receive(3, LeaderInfo{Attempt: attempt, Epoch: 2})
	if got := sent[AckEpoch](p); got != nil {
		t.Fatalf("%v sent before acceptedEpoch is on disk", got)
	}
	p.finishWrite()
	p.expectSent(AckEpoch{Attempt: attempt, Epoch: 2, CountsForQuorum: true})

	p.receive(3, Diff{Attempt: attempt, Epoch: 2})
	p.receive(3, Propose{Epoch: 2, Transaction: txn(1, 1)})
	p.receive(3, Propose{Epoch: 2, Transaction: txn(1, 2)})
	p.receive(3, NewLeader{Attempt: attempt, Epoch: 2, Zxid: makeZxid(1, 2)})
	for len(p.disk.Log) < 2 {
		for _, write := range p.persist.Writes {
			if meta, ok := write.(protocols.SetMeta); ok {
				t.Fatalf("%v goes to disk while the log there has %d records", meta, len(p.disk.Log))
			}
		}
		p.finishWrite()
	}
	if want := (protocols.SetMeta{Meta: Meta{AcceptedEpoch: 2, CurrentEpoch: 2, Incarnation: 1, Checkpoint: makeZxid(1, 2)}}); len(p.persist.Writes) != 1 || p.persist.Writes[0] != want {
		t.Fatalf("after the history goes %v to disk, not currentEpoch", p.persist.Writes)
	}
	if got := sent[AckNewLeader](p); got != nil {
		t.Fatalf("%v sent before currentEpoch is on disk", got)
	}
	p.finishWrite()
	p.expectSent(AckNewLeader{Attempt: attempt, Epoch: 2, Zxid: makeZxid(1, 2)})
	if p.node.isServing() || p.hasNote(protocols.Delivered) {
		t.Fatal("the follower serves before UPTODATE")
	}
	p.receive(3, UpToDate{Attempt: attempt, Epoch: 2, Committed: makeZxid(1, 2)})
	if !p.node.isServing() || p.node.Sessions.Machine.(*counterMachine).Count != 2 {
		t.Fatal("the follower does not serve, or has not applied, after UPTODATE")
	}
}

func TestFollowerCountsForOneLeaderAnEpoch(t *testing.T) {
	p := newNodeDriver(t, 1, diskOf(4, 3, txn(3, 1)), nil)
	p.finishWrite()
	p.electLeader(3)
	attempt := p.node.Following.Attempt
	p.receive(3, LeaderInfo{Attempt: attempt, Epoch: 4})
	p.expectSent(AckEpoch{Attempt: attempt, Epoch: 4, CurrentEpoch: 3, LastZxid: makeZxid(3, 1)})
}

func TestFollowerRejectsLowerEpoch(t *testing.T) {
	p := newNodeDriver(t, 1, diskOf(4, 3, txn(3, 1)), nil)
	p.finishWrite()
	p.electLeader(3)
	attempt := p.node.Following.Attempt
	p.receive(3, LeaderInfo{Attempt: attempt, Epoch: 3})
	p.expectSent(Close{Attempt: attempt})
	if p.node.Role != Looking {
		t.Fatalf("the follower is %v", p.node.Role)
	}
}

func TestAttemptsAreNeverNumberedTwice(t *testing.T) {
	seen := map[uint64]bool{}
	disk := protocols.Disk{}
	for range 3 {
		p := newNodeDriver(t, 1, disk, nil)
		p.finishWrite()
		for range 2 {
			p.electLeader(3)
			attempt := p.node.Following.Attempt
			if attempt == 0 || seen[attempt] {
				t.Fatalf("attempt %d again", attempt)
			}
			seen[attempt] = true
			p.step(protocols.Disconnected{Peer: 3})
		}
		disk = p.disk
	}
}

func TestFollowerIgnoresItsFormerAttempt(t *testing.T) {
	p := newNodeDriver(t, 1, protocols.Disk{}, nil)
	p.finishWrite()
	p.join(1)
	former := p.node.Following.Attempt
	p.step(protocols.Disconnected{Peer: 3})
	p.electLeader(3)
	for _, message := range []protocols.Message{
		LeaderInfo{Attempt: former, Epoch: 1},
		Diff{Attempt: former, Epoch: 1},
		Trunc{Attempt: former, Epoch: 1},
		Propose{Epoch: 1, Transaction: txn(1, 1)},
		Commit{Epoch: 1, Zxid: makeZxid(1, 1)},
		NewLeader{Attempt: former, Epoch: 1},
		UpToDate{Attempt: former, Epoch: 1},
		ReadIndexReply{Epoch: 1, Number: 1},
		Ping{Epoch: 1, Round: 1},
		Close{Attempt: former},
	} {
		p.receive(3, message)
		if len(p.out) != 0 || p.node.Following.Stage != AwaitingLeaderInfo {
			t.Errorf("%#v of the former attempt has an effect: %v", message, p.out)
		}
	}
}

func TestFollowerLeavesOnUnexpectedMessage(t *testing.T) {
	for _, message := range []protocols.Message{
		Propose{Epoch: 1, Transaction: txn(1, 2)},
		Propose{Epoch: 1, Transaction: txn(2, 2)},
		Propose{Epoch: 1, Transaction: "no transaction"},
		Commit{Epoch: 1, Zxid: makeZxid(1, 1)},
		ReadIndexReply{Epoch: 1, Number: 1, Zxid: makeZxid(1, 1)},
	} {
		p := newNodeDriver(t, 1, protocols.Disk{}, nil)
		p.finishWrite()
		p.join(1)
		p.receive(3, message)
		if p.node.Role != Looking || len(p.node.History.Entries) != 0 {
			t.Errorf("after %#v the follower is %v with %v", message, p.node.Role, p.node.History)
		}
	}
}

func TestBrokenDiskHalts(t *testing.T) {
	alien := diskOf(1, 1)
	alien.Log = append(alien.Log, "another protocol's")
	short := diskOf(1, 1, txn(1, 1))
	short.Snapshot = Snapshot{Zxid: makeZxid(1, 3), Base: makeZxid(1, 0)}
	strange := diskOf(1, 1)
	strange.Snapshot = "another protocol's"
	foreign := diskOf(1, 1)
	foreign.Meta = "another protocol's"
	for _, c := range []struct {
		disk protocols.Disk
		why  string
	}{
		{alien, "the disk was written by another protocol"},
		{strange, "the disk was written by another protocol"},
		{foreign, "the disk was written by another protocol"},
		{short, "the log does not reach the snapshot"},
		{diskOf(1, 1, txn(1, 1), txn(1, 3)), "the log has a hole"},
		{diskOf(1, 2), "the epochs on disk contradict one another"},
		{diskOf(1, 1, txn(2, 1)), "the log is ahead of the accepted epoch"},
	} {
		t.Run(c.why, func(t *testing.T) {
			p := newNodeDriver(t, 1, c.disk, nil)
			if want := (protocols.Note{Kind: protocols.Halted, Text: c.why}); len(p.out) != 1 || p.out[0] != want {
				t.Fatalf("the node does not halt, but %v", p.out)
			}
			p.receive(2, Notification{State: Looking, Vote: Vote{Leader: 2, Round: 9}})
			p.step(protocols.Requested{Client: 1, Request: 1, Command: increment{}})
			if len(p.out) != 0 {
				t.Fatalf("a halted node does %v", p.out)
			}
		})
	}
}

func TestSalvagedDiskHasTheEpochOfItsRecords(t *testing.T) {
	for _, disk := range []protocols.Disk{diskOf(0, 0, txn(2, 1)), diskOf(2, 1, txn(2, 1))} {
		disk.Salvaged = true
		p := newNodeDriver(t, 1, disk, nil)
		if log, epoch := p.node.UncommittedEntries(); p.node.Halted || len(log) != 1 || epoch != 2 {
			t.Errorf("with %+v, the node has %d records and the epoch %d; halted: %t", disk.Meta, len(log), epoch, p.node.Halted)
		}
	}
}

// TestRejoinWithWritesInFlight checks that a follower can rejoin the same leader in the same epoch
// while the transactions that it must truncate are still being written.
func TestRejoinWithWritesInFlight(t *testing.T) {
	p := newNodeDriver(t, 1, protocols.Disk{}, nil)
	p.finishWrite()
	p.join(1)
	p.receive(3, Propose{Epoch: 1, Transaction: txn(1, 1)})
	p.receive(3, Propose{Epoch: 1, Transaction: txn(1, 2)})
	p.step(protocols.Disconnected{Peer: 3})
	p.electLeader(3)
	attempt := p.node.Following.Attempt
	p.receive(3, LeaderInfo{Attempt: attempt, Epoch: 1})
	p.expectSent(AckEpoch{Attempt: attempt, Epoch: 1, CurrentEpoch: 1, LastZxid: makeZxid(1, 2)})
	p.receive(3, Trunc{Attempt: attempt, Epoch: 1})
	p.receive(3, NewLeader{Attempt: attempt, Epoch: 1})
	p.finishWrite()
	if got := p.node.Storage.DurableIndex; got != 0 || sent[AckNewLeader](p) != nil {
		t.Fatalf("with the cut to come the node believes %d records on disk, and sends %v", got, p.out)
	}
	p.finishWrite()
	p.expectSent(AckNewLeader{Attempt: attempt, Epoch: 1})
	if len(p.disk.Log) != 0 {
		t.Fatalf("left on disk: %v", p.disk.Log)
	}
}

func TestDeadLeaderIsNotElected(t *testing.T) {
	for name, votes := range map[string]map[protocols.NodeID]Vote{
		"another": {2: {Leader: 3, Round: 7}, 3: {Leader: 3, Round: 7}},
		"itself":  {2: {Leader: 1, Round: 7}, 3: {Leader: 1, Round: 7}},
	} {
		p := newNodeDriver(t, 1, protocols.Disk{}, nil)
		for _, from := range []protocols.NodeID{2, 3} {
			p.receive(from, Notification{State: FollowingLeader, Vote: votes[from]})
		}
		if p.node.Role != Looking {
			t.Errorf("%s: elected though it does not say that it leads", name)
		}
	}
}

// TestDivergedHistory checks that a node requests a snapshot, even with a longer log, if the leader
// has different transactions under the same zxids or lacks transactions that the node has
// delivered.
func TestDivergedHistory(t *testing.T) {
	for name, c := range map[string]struct {
		message   func(Diff) protocols.Message
		zxid      Zxid
		nonce     protocols.Nonce
		delivered Zxid
	}{
		"another transaction at the end": {diff, makeZxid(1, 2), 8, 0},
		"another transaction before":     {trunc, makeZxid(1, 1), 8, 0},
		"none that the log has":          {trunc, makeZxid(1, 9), 7, 0},
		"a cut of what is delivered":     {trunc, makeZxid(1, 1), 7, makeZxid(1, 2)},
	} {
		t.Run(name, func(t *testing.T) {
			first, second := txn(1, 1), txn(1, 2)
			first.Nonce, second.Nonce = 7, 7
			disk := diskOf(1, 1, first, second)
			disk.Snapshot = Snapshot{Zxid: c.delivered, State: kv.NewSessions(&counterMachine{}).Snapshot()}
			p := newNodeDriver(t, 1, disk, nil)
			p.finishWrite()
			promise := func() AckEpoch {
				p.electLeader(3)
				p.receive(3, LeaderInfo{Attempt: p.node.Following.Attempt, Epoch: 3})
				if len(p.persist.Writes) > 0 {
					p.finishWrite()
				}
				return sent[AckEpoch](p)[0]
			}
			asked := promise()
			p.receive(3, c.message(Diff{Attempt: asked.Attempt, Epoch: 3, Zxid: c.zxid, Nonce: c.nonce}))
			if !p.hasNote(protocols.Diverged) || p.node.Role != Looking || asked.Diverged {
				t.Fatalf("the node goes on: %v", p.out)
			}
			if asked = promise(); !asked.Diverged {
				t.Fatalf("it asks for no snapshot: %+v", asked)
			}
			p.receive(3, Snap{Attempt: asked.Attempt, Epoch: 3, Zxid: makeZxid(1, 1), Nonce: 8})
			_, chunks := chunkedSnapshot(p)
			for _, chunk := range chunks {
				p.receive(3, SnapPart{Attempt: asked.Attempt, Epoch: 3, Chunk: chunk})
			}
			p.finishWrite()
			if nonce, found := p.node.History.findNonce(makeZxid(1, 1)); nonce != 8 || !found || p.node.History.Last() != makeZxid(1, 1) || p.node.Diverged {
				t.Fatalf("it has %+v after the snapshot", p.node.History)
			}
		})
	}
}

func diff(m Diff) protocols.Message  { return m }
func trunc(m Diff) protocols.Message { return Trunc(m) }
