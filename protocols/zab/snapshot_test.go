package zab

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
)

// TestSnapshotBoundsLog checks that the log stays within the bounds of the parameters, in memory
// and on disk, and that a restart restores the snapshot and the log.
func TestSnapshotBoundsLog(t *testing.T) {
	w := newServingCluster(t, 3, map[string]string{"snapCount": "10", "commitLogCount": "4"})
	for i := range 100 {
		w.mustIncrement(t, 2, uint64(i+1), i+1)
		for _, id := range w.IDs {
			if n, disk := w.Node(id), w.Machine(id).Disk.AfterCrash(true); len(n.History.Entries) > 16 || len(disk.Log) > 16 {
				t.Fatalf("node %d keeps %d transactions, %d on disk", id, len(n.History.Entries), len(disk.Log))
			}
		}
	}
	w.run(time.Second)
	for _, id := range w.IDs {
		w.crash(id, 0)
	}
	w.Boot(w.IDs...)
	for _, id := range w.IDs {
		n := w.Node(id)
		if want := int(n.SavedSnapshot.Zxid.Counter()); n.Sessions.Machine.(*counterMachine).Count != want || want < 80 {
			t.Fatalf("node %d restores %d transactions of the snapshot's %d", id, n.Sessions.Machine.(*counterMachine).Count, want)
		}
		if n.History.Last() != makeZxid(1, 100) {
			t.Fatalf("node %d has a log up to %v", id, n.History.Last())
		}
	}
	if !w.runUntil(5*time.Second, w.allServe) {
		t.Fatal("no epoch was established")
	}
	w.mustIncrement(t, 3, 100, 100) // the last request again: sessions are in the snapshot
	w.mustIncrement(t, 3, 101, 101)
}

// TestNoSnapshotBeforeLeading checks that a failover does not wait for a snapshot, however many
// transactions it delivers.
func TestNoSnapshotBeforeLeading(t *testing.T) {
	log := []Transaction{}
	for i := range uint32(50) {
		log = append(log, txn(1, i+1))
	}
	p := newNodeDriver(t, 3, diskOf(1, 1, log...), map[string]string{"snapCount": "10"})
	p.finishWrite()
	p.lead(2)
	for _, write := range p.persist.Writes {
		t.Fatalf("%v is written when leading begins", write)
	}
	p.step(protocols.Requested{Client: 1, Request: 1, Command: increment{}})
	p.finishWrite()
	p.receive(1, Ack{Epoch: 2, Zxid: makeZxid(2, 1)})
	if len(p.persist.Writes) != 2 || len(effectsOf[protocols.Reply](p)) != 1 { // They are the checkpoint and the snapshot.
		t.Fatalf("after a write there go to disk %v, and %v is answered", p.persist.Writes, effectsOf[protocols.Reply](p))
	}
}

// TestSnapshotCrashes checks that a node recovers the same state whether or not a snapshot's write
// survives a crash.
func TestSnapshotCrashes(t *testing.T) {
	set := map[string]string{"snapCount": "5", "commitLogCount": "2"}
	p := newNodeDriver(t, 3, protocols.Disk{}, set)
	p.finishWrite()
	p.lead(1)
	for i := range uint64(4) {
		p.step(protocols.Requested{Client: 1, Request: i + 1, Command: increment{}})
		p.finishWrite()
		p.receive(1, Ack{Epoch: 1, Zxid: makeZxid(1, uint32(i+1))})
	}
	if len(p.persist.Writes) != 2 {
		t.Fatalf("no checkpoint and snapshot, but %v", p.persist.Writes)
	}
	for keep := range 3 {
		disk := copyDisk(p.disk)
		for _, write := range p.persist.Writes[:keep] {
			applyWrite(&disk, write)
		}
		again := newNodeDriver(t, 3, disk, set)
		again.finishWrite()
		h := &again.node.History
		if h.Last() != makeZxid(1, 4) || h.Base != []Zxid{0, 0, makeZxid(1, 2)}[keep] {
			t.Fatalf("with %d writes the log goes from %v to %v", keep, h.Base, h.Last())
		}
		if again.disk.First != h.First || len(again.disk.Log) != len(h.Entries) {
			t.Fatalf("with %d writes the disk has %d records from %d on, the log %v", keep, len(again.disk.Log), again.disk.First, h)
		}
		again.lead(2)
		if count := again.node.Sessions.Machine.(*counterMachine).Count; count != 4 {
			t.Fatalf("with %d writes the state counts %d", keep, count)
		}
	}
}

// chunkedSnapshot returns a snapshot of one write by each of forty clients, and its chunks.
func chunkedSnapshot(p *nodeDriver) (protocols.Record, []kv.Chunk) {
	sessions := kv.NewSessions(&counterMachine{})
	for i := range protocols.ClientID(40) {
		sessions.Apply(i+1, 1, increment{})
	}
	intact := sessions.Snapshot()
	return intact, p.node.Sessions.Split(intact, 128)
}

// TestSnap checks that a follower replaces its log by a leader's snapshot, and survives a crash
// after each of the writes.
func TestSnap(t *testing.T) {
	p := newNodeDriver(t, 1, diskOf(1, 1, txn(1, 1), txn(1, 2)), nil)
	p.finishWrite()
	p.electLeader(3)
	attempt := p.node.Following.Attempt
	p.receive(3, LeaderInfo{Attempt: attempt, Epoch: 3})
	p.finishWrite()
	_, chunks := chunkedSnapshot(p)
	if len(chunks) < 3 {
		t.Fatalf("%d chunks", len(chunks))
	}
	p.receive(3, Snap{Attempt: attempt, Epoch: 3, Zxid: makeZxid(2, 40)})
	for _, chunk := range chunks {
		if p.node.History.Last() != makeZxid(1, 2) {
			t.Fatal("half a snapshot has an effect")
		}
		p.receive(3, SnapPart{Attempt: attempt, Epoch: 3, Chunk: chunk})
	}
	p.receive(3, Propose{Epoch: 3, Transaction: txn(2, 41)})
	p.receive(3, NewLeader{Attempt: attempt, Epoch: 3, Zxid: makeZxid(2, 41)})
	for keep := range len(p.persist.Writes) + 1 {
		disk := copyDisk(p.disk)
		for _, write := range p.persist.Writes[:keep] {
			applyWrite(&disk, write)
		}
		again := newNodeDriver(t, 1, disk, nil)
		want, count := makeZxid(1, 2), 0
		if keep > 1 { // The checkpoint comes first.
			want, count = makeZxid(2, 40), 40
		}
		if n := again.node; n.History.Last() != want || n.Sessions.Machine.(*counterMachine).Count != count || n.CurrentEpoch != 1 {
			t.Fatalf("after %d writes the log ends at %v, the state counts %d, the epoch is %d",
				keep, n.History.Last(), n.Sessions.Machine.(*counterMachine).Count, n.CurrentEpoch)
		}
	}
	for p.node.Following.Stage != NewLeaderAcked {
		p.finishWrite()
	}
	p.receive(3, UpToDate{Attempt: attempt, Epoch: 3, Committed: makeZxid(2, 41)})
	if count := p.node.Sessions.Machine.(*counterMachine).Count; count != 41 || len(p.disk.Log) != 1 {
		t.Fatalf("the state counts %d, the log on disk has %d records", count, len(p.disk.Log))
	}
}

// TestInterruptedSnap checks that an incomplete snapshot transfer leaves no trace.
func TestInterruptedSnap(t *testing.T) {
	for name, interrupt := range map[string]func(p *nodeDriver, chunks []kv.Chunk, attempt uint64){
		"broken link": func(p *nodeDriver, _ []kv.Chunk, _ uint64) { p.step(protocols.Disconnected{Peer: 3}) },
		"missing part": func(p *nodeDriver, chunks []kv.Chunk, attempt uint64) {
			p.receive(3, SnapPart{Attempt: attempt, Epoch: 3, Chunk: chunks[2]})
		},
		"foreign part": func(p *nodeDriver, chunks []kv.Chunk, attempt uint64) {
			chunks[1].Part = "no part of a snapshot"
			for _, chunk := range chunks[1:] {
				p.receive(3, SnapPart{Attempt: attempt, Epoch: 3, Chunk: chunk})
			}
			p.expectSent(Close{Attempt: attempt})
			for range p.node.Options.InitLimit + 1 {
				if p.node.Role == Looking {
					t.Error("the node asks for the next snapshot without a pause")
				}
				p.step(protocols.TimerFired{Timer: protocols.Timer{Name: timerTick}})
			}
		},
		"proposal": func(p *nodeDriver, _ []kv.Chunk, _ uint64) {
			p.receive(3, Propose{Epoch: 3, Transaction: txn(1, 3)})
		},
	} {
		t.Run(name, func(t *testing.T) {
			p := newNodeDriver(t, 1, diskOf(1, 1, txn(1, 1)), nil)
			p.finishWrite()
			p.electLeader(3)
			attempt := p.node.Following.Attempt
			p.receive(3, LeaderInfo{Attempt: attempt, Epoch: 3})
			p.finishWrite()
			_, chunks := chunkedSnapshot(p)
			p.receive(3, Snap{Attempt: attempt, Epoch: 3, Zxid: makeZxid(2, 40)})
			p.receive(3, SnapPart{Attempt: attempt, Epoch: 3, Chunk: chunks[0]})
			interrupt(p, chunks, attempt)
			n := p.node
			if n.Role != Looking || n.History.Last() != makeZxid(1, 1) || n.SavedSnapshot.State != nil ||
				len(n.Following.Parts.Parts) != 0 || n.Sessions.Machine.(*counterMachine).Count != 0 {
				t.Fatalf("there is left %v %+v %+v", n.Role, n.History, n.Following)
			}
		})
	}
}

// TestSyncModes checks the table of synchronization modes in synchronization.go.
func TestSyncModes(t *testing.T) {
	for _, c := range []struct {
		last Zxid
		want string
	}{
		{makeZxid(2, 7), "DIFF 2:7 +0"},
		{makeZxid(2, 5), "DIFF 2:5 +2"},
		{makeZxid(2, 4), "DIFF 2:4 +3"}, // Base
		{makeZxid(2, 9), "TRUNC 2:7 +0"},
		{makeZxid(2, 3), "SNAP 2:7 +0"},
		{makeZxid(1, 9), "SNAP 2:7 +0"},
		{0, "SNAP 2:7 +0"},
	} {
		p := newNodeDriver(t, 3, protocols.Disk{
			Meta: Meta{AcceptedEpoch: 2, CurrentEpoch: 2}, First: 5,
			Log:      []protocols.Record{txn(2, 5), txn(2, 6), txn(2, 7)},
			Snapshot: Snapshot{Zxid: makeZxid(2, 6), Base: makeZxid(2, 4), State: kv.NewSessions(&counterMachine{}).Snapshot()},
		}, nil)
		p.finishWrite()
		p.lead(3)
		p.receive(2, FollowerInfo{Attempt: 8})
		p.receive(2, AckEpoch{Attempt: 8, Epoch: 3, LastZxid: c.last})
		got := ""
		for _, m := range sent[Diff](p) {
			got = "DIFF " + m.Zxid.String()
		}
		for _, m := range sent[Trunc](p) {
			got = "TRUNC " + m.Zxid.String()
		}
		for _, m := range sent[Snap](p) {
			got = "SNAP " + m.Zxid.String()
		}
		if got += fmt.Sprintf(" +%d", len(sent[Propose](p))); got != c.want {
			t.Errorf("a follower at %v gets %s, not %s", c.last, got, c.want)
		}
	}
}

// TestDamagedLog checks how a node recovers and votes with damaged records at various places in its
// log.
func TestDamagedLog(t *testing.T) {
	snapshot := Snapshot{Zxid: makeZxid(1, 3), Base: makeZxid(1, 1), State: kv.NewSessions(&counterMachine{Count: 3}).Snapshot()}
	for name, c := range map[string]struct {
		damaged  []uint64
		snapshot protocols.Record
		had      Zxid
		last     Zxid
		records  int
	}{
		"the end":                    {[]uint64{5}, snapshot, makeZxid(1, 5), makeZxid(1, 4), 4},
		"after the snapshot":         {[]uint64{4, 5}, snapshot, makeZxid(1, 5), makeZxid(1, 3), 4},
		"under the snapshot":         {[]uint64{2}, snapshot, 0, makeZxid(1, 5), 2},
		"before the base":            {[]uint64{1}, snapshot, 0, makeZxid(1, 5), 3},
		"the snapshot's own":         {[]uint64{3}, snapshot, 0, makeZxid(1, 5), 2},
		"everywhere":                 {[]uint64{1, 2, 3, 4, 5}, snapshot, makeZxid(1, 6), makeZxid(1, 3), 5},
		"the first, with a snapshot": {[]uint64{1, 5}, snapshot, makeZxid(1, 5), makeZxid(1, 4), 3},
		"without a snapshot":         {[]uint64{2}, nil, makeZxid(1, 5), makeZxid(1, 1), 5},
		"the first":                  {[]uint64{1}, nil, makeZxid(1, 5), 0, 5},
	} {
		t.Run(name, func(t *testing.T) {
			disk := diskOf(1, 1, txn(1, 1), txn(1, 2), txn(1, 3), txn(1, 4), txn(1, 5))
			disk.Damaged, disk.Snapshot = c.damaged, c.snapshot
			disk.First = 1
			p := newNodeDriver(t, 1, copyDisk(disk), nil)
			p.disk = disk
			vote := sent[Notification](p)[0]
			if (vote.Vote.Leader == 0) != (c.had != 0) || vote.Disk != 0 || p.node.LastZxidBeforeDamage != c.had || (sent[RepairRequest](p) != nil) != (c.had != 0) || p.node.History.Last() != c.last {
				t.Fatalf("it votes %+v, with a log up to %v", vote, p.node.History.Last())
			}
			for keep := range len(p.persist.Writes) + 1 {
				part := disk
				part.Log, part.Damaged = slices.Clone(disk.Log), slices.Clone(disk.Damaged)
				for _, write := range p.persist.Writes[:keep] {
					applyWrite(&part, write)
				}
				again := newNodeDriver(t, 1, copyDisk(part), nil)
				if n := again.node; n.LastZxidBeforeDamage != c.had || n.History.Last() != c.last || n.Halted {
					t.Fatalf("after %d of its writes a log up to %v, which had %v", keep, n.History.Last(), n.LastZxidBeforeDamage)
				}
			}
			p.finishWrite()
			if len(p.disk.Log) != c.records || len(p.disk.Damaged) > 0 != (c.had != 0) {
				t.Fatalf("the disk keeps %v, damaged %v", p.disk.Log, p.disk.Damaged)
			}
		})
	}
}

// TestLogRepair checks that a node fills the gaps in its log from any peer that has the records. If
// no peer has them, the disk stays unchanged.
func TestLogRepair(t *testing.T) {
	damaged := func(indices ...uint64) protocols.Disk {
		disk := diskOf(2, 2, txn(1, 1), txn(1, 2), txn(1, 3), txn(2, 1), txn(2, 2))
		disk.Damaged = indices
		return disk
	}
	for name, c := range map[string]struct {
		other protocols.Disk
		last  Zxid
		lacks []uint64 // The indexes that are still damaged at the end.
	}{
		"another that is damaged elsewhere": {damaged(3), makeZxid(2, 2), nil},
		"one that lags behind":              {diskOf(1, 1, txn(1, 1), txn(1, 2)), makeZxid(1, 1), []uint64{2, 4}},
		"one that knows nothing":            {protocols.Disk{}, makeZxid(1, 1), []uint64{2, 4}},
	} {
		t.Run(name, func(t *testing.T) {
			p, q := newNodeDriver(t, 1, copyDisk(damaged(2, 4)), nil), newNodeDriver(t, 2, copyDisk(c.other), nil)
			p.disk = damaged(2, 4)
			asked := sent[RepairRequest](p)[0]
			p.finishWrite()
			for more := []RepairRequest{asked}; more != nil; more = sent[RepairRequest](p) {
				q.receive(1, more[0])
				p.receive(3, RepairReply{Before: more[0].Before})
				p.receive(2, sent[RepairReply](q)[0])
			}
			for len(p.persist.Writes) > 0 {
				p.finishWrite()
			}
			intact := c.lacks == nil
			if n := p.node; (n.LastZxidBeforeDamage == 0) != intact || n.History.Last() != c.last || (metaOf(p.disk).LastZxidBeforeDamage == 0) != intact || !slices.Equal(p.disk.Damaged, c.lacks) {
				t.Errorf("it had %v, has %v; on disk %+v", n.LastZxidBeforeDamage, n.History.Last(), p.disk)
			}
		})
	}
}

// TestDamagedSnapshot checks that a node with a damaged snapshot does not use its log, but keeps it
// on disk until a leader synchronizes the node.
func TestDamagedSnapshot(t *testing.T) {
	disk := protocols.Disk{
		Meta: Meta{AcceptedEpoch: 1, CurrentEpoch: 1, Incarnation: 1}, SnapshotDamaged: true,
		First: 4, Log: []protocols.Record{txn(1, 4), txn(1, 5)},
	}
	first := newNodeDriver(t, 1, disk, nil)
	for keep := range len(first.persist.Writes) + 1 {
		part := disk
		part.Log = slices.Clone(disk.Log)
		for _, write := range first.persist.Writes[:keep] {
			applyWrite(&part, write)
		}
		p := newNodeDriver(t, 1, part, nil)
		if n := p.node; n.LastZxidBeforeDamage != makeZxid(1, 5) || n.Halted || n.History.Last() != 0 {
			t.Fatalf("after %d writes it had %v, with a log up to %v", keep, n.LastZxidBeforeDamage, n.History.Last())
		}
		p.disk = part
		p.finishWrite()
		if len(p.disk.Log) != 2 || !p.disk.SnapshotDamaged {
			t.Fatalf("after %d writes the disk keeps %v", keep, p.disk)
		}
		p.electLeader(3)
		attempt := p.node.Following.Attempt
		p.receive(3, LeaderInfo{Attempt: attempt, Epoch: 3})
		p.finishWrite()
		p.receive(3, Diff{Attempt: attempt, Epoch: 3})
		p.finishWrite()
		if len(p.disk.Log) != 0 || p.disk.SnapshotDamaged {
			t.Fatalf("with a leader the disk keeps %v", p.disk)
		}
	}
}

// TestDamagedNodeVotes checks that a node with a damaged record supports only candidates whose log
// is as long as its own was, and cannot lead until it is repaired.
func TestDamagedNodeVotes(t *testing.T) {
	disk := diskOf(1, 1, txn(1, 1), txn(1, 2))
	disk.Damaged = []uint64{2}
	p := newNodeDriver(t, 1, copyDisk(disk), nil)
	p.disk = disk
	p.finishWrite()
	p.receive(2, Notification{State: Looking, Vote: Vote{Leader: 2, Zxid: makeZxid(1, 1), Round: 1, PeerEpoch: 1}})
	if p.node.Role != Looking || p.node.Election.Vote.Leader != 0 || len(p.out) > 0 {
		t.Fatalf("it backs one that lacks what it had: %v", p.out)
	}
	p.receive(2, Notification{State: Looking, Vote: Vote{Leader: 1, Zxid: makeZxid(1, 2), Round: 1, PeerEpoch: 1}})
	if p.node.Election.Vote.Leader != 0 {
		t.Fatalf("it takes a vote that it got when its log was intact: %v", p.out)
	}
	p.receive(2, Notification{State: Looking, Vote: Vote{Leader: 2, Zxid: makeZxid(1, 2), Round: 1, PeerEpoch: 1}})
	if p.node.Election.Vote.Leader != 2 {
		t.Fatalf("it does not back one that has all: %v", p.out)
	}
	p.electLeader(3)
	attempt := p.node.Following.Attempt
	p.receive(3, LeaderInfo{Attempt: attempt, Epoch: 3})
	p.finishWrite()
	p.expectSent(AckEpoch{Attempt: attempt, Epoch: 3, CountsForQuorum: true, CurrentEpoch: 1, LastZxid: makeZxid(1, 1), LastZxidBeforeDamage: makeZxid(1, 2)})
	p.receive(3, Diff{Attempt: attempt, Epoch: 3, Zxid: makeZxid(1, 1)})
	p.finishWrite()
	if again := newNodeDriver(t, 1, copyDisk(p.disk), nil); again.node.LastZxidBeforeDamage != makeZxid(1, 2) {
		t.Fatalf("after a crash it had %v", again.node.LastZxidBeforeDamage)
	}
	p.receive(3, Propose{Epoch: 3, Transaction: txn(1, 2)})
	p.receive(3, NewLeader{Attempt: attempt, Epoch: 3, Zxid: makeZxid(1, 2)})
	for p.node.Following.Stage != NewLeaderAcked {
		p.finishWrite()
	}
	if meta := metaOf(p.disk); meta.LastZxidBeforeDamage != 0 || !p.node.isEligible() {
		t.Fatalf("the node stays damaged: %v", meta)
	}
}

// TestAcknowledgementNeedsContiguousLog checks that CheckDurable rejects an ACK if there is a gap
// between the snapshot and the log.
func TestAcknowledgementNeedsContiguousLog(t *testing.T) {
	meta := Meta{AcceptedEpoch: 2, CurrentEpoch: 2}
	snapshot := Snapshot{Zxid: makeZxid(1, 5), Base: makeZxid(1, 5)}
	for _, c := range []struct {
		snapshot protocols.Record
		log      []protocols.Record
		kept     bool
	}{
		{snapshot, []protocols.Record{txn(1, 6)}, true},
		{snapshot, []protocols.Record{txn(1, 4), txn(1, 5), txn(1, 6)}, true}, // the cut is to come
		{snapshot, []protocols.Record{txn(1, 7)}, false},
		{nil, []protocols.Record{txn(1, 6)}, false},
		{nil, []protocols.Record{txn(2, 1)}, true},
	} {
		disk := protocols.Disk{Meta: meta, Snapshot: c.snapshot, First: 1, Log: c.log}
		last := c.log[len(c.log)-1].(Transaction).Zxid
		for _, claim := range []protocols.DurableClaim{Ack{Epoch: 2, Zxid: last}, AckNewLeader{Epoch: 2, Zxid: last}} {
			if missing := claim.CheckDurable(disk); missing.IsZero() != c.kept {
				t.Errorf("%T of %v with snapshot %v: %q", claim, c.log, c.snapshot, missing)
			}
		}
	}
}
