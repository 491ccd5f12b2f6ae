package zab

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
)

// repairHistory has two epochs. The damaged node has had all of it.
var repairHistory = []Transaction{txn(1, 1), txn(1, 2), txn(1, 3), txn(2, 1), txn(2, 2), txn(2, 3), txn(2, 4)}

// compactedDisk returns a disk with a snapshot of the first `applied` transactions of repairHistory, and a log of those up to `logged`.
func compactedDisk(applied, logged int) protocols.Disk {
	disk := diskOf(2, 2, repairHistory[applied:logged]...)
	disk.First = uint64(applied + 1)
	if applied > 0 {
		last := repairHistory[applied-1].Zxid
		disk.Snapshot = Snapshot{Zxid: last, Base: last, State: kv.NewSessions(&counterMachine{Count: applied}).Snapshot()}
	}
	return disk
}

// repairFrom lets the node p ask the looking node q until it makes no more progress. It returns the number of replies.
func repairFrom(p, q *nodeDriver) (replies int) {
	requests := sent[RepairRequest](p)
	p.finishWrite()
	q.step(protocols.TimerFired{Timer: protocols.Timer{Name: timerNotification}})
	for ; requests != nil; requests = sent[RepairRequest](p) {
		q.receive(1, requests[0])
		p.receive(2, sent[RepairReply](q)[0])
		replies++
	}
	return replies
}

// Any one record, or the snapshot, is damaged. The peer has what is missing in its log, in its snapshot, or in both.
func TestRepairFromAPeerThatHasCompactedItsLog(t *testing.T) {
	all := len(repairHistory)
	for own := range all - 1 {
		for damaged := own; damaged < all; damaged++ {
			for applied := range all {
				disk := compactedDisk(own, all)
				if damaged > own {
					disk.Damaged = []uint64{uint64(damaged)}
				} else if own > 0 {
					disk.Snapshot, disk.SnapshotDamaged = nil, true
				} else {
					continue
				}
				t.Run(fmt.Sprintf("snapshot %d, damage %d, peer's snapshot %d", own, damaged, applied), func(t *testing.T) {
					checkRepair(t, disk, compactedDisk(applied, all-1))
				})
			}
		}
	}
}

// checkRepair checks that the damaged disk gets the whole history back, and that no crash on the way halts the node.
func checkRepair(t *testing.T, damaged, intact protocols.Disk) {
	p := newNodeDriver(t, 1, copyDisk(damaged), nil)
	p.disk = copyDisk(damaged)
	repairFrom(p, newNodeDriver(t, 2, intact, nil))
	disk, last := p.disk, repairHistory[len(repairHistory)-1].Zxid
	n := p.node
	for _, write := range p.persist.Writes {
		applyWrite(&disk, write)
		n = newNodeDriver(t, 1, copyDisk(disk), nil).node
		if n.Halted || max(n.History.Last(), n.LastZxidBeforeDamage) != last {
			t.Fatalf("after %T the node cannot use its disk %+v", write, disk)
		}
	}
	n.deliver(n.History.Last(), new(protocols.Effects))
	if count := n.Sessions.Machine.(*counterMachine).Count; !n.Repaired() || int(count) != len(repairHistory) {
		t.Errorf("the state has %d transactions, with the disk %+v", count, disk)
	}
}

func TestRepairRefusesAStateOfAnotherHistory(t *testing.T) {
	disk := diskOf(2, 1, txn(1, 1), txn(1, 2), txn(1, 3), txn(1, 4)) // The last of them was never committed.
	disk.Damaged = []uint64{2}
	p := newNodeDriver(t, 1, copyDisk(disk), nil)
	repairFrom(p, newNodeDriver(t, 2, compactedDisk(5, 6), nil))
	if n := p.node; n.Repaired() || n.History.Committed() != 0 {
		t.Errorf("the node has delivered up to %v", n.History.Committed())
	}
}

func TestRepairRefusesAMalformedSnapshot(t *testing.T) {
	disk := compactedDisk(0, 6)
	disk.Damaged = []uint64{2}
	p, q := newNodeDriver(t, 1, copyDisk(disk), nil), newNodeDriver(t, 2, compactedDisk(5, 6), nil)
	q.step(protocols.TimerFired{Timer: protocols.Timer{Name: timerNotification}})
	q.receive(1, sent[RepairRequest](p)[0])
	reply := sent[RepairReply](q)[0]
	reply.Chunks[0].Part = "no state"
	p.finishWrite()
	p.receive(2, reply)
	if n := p.node; n.Repaired() || n.History.Committed() != 0 {
		t.Errorf("the node has delivered up to %v", n.History.Committed())
	}
}

func TestLargeRepairComesInSeveralReplies(t *testing.T) {
	const keys = 8
	start := func(self protocols.NodeID, disk protocols.Disk) *nodeDriver {
		config := testConfig(nil)
		config.Self, config.Machine = self, kv.NewKV()
		node, _ := newNode(config)
		p := &nodeDriver{t: t, node: node.(*Node), disk: copyDisk(disk)}
		p.step(protocols.Recovered{Disk: copyDisk(disk)})
		return p
	}
	var history []Transaction
	state := kv.NewSessions(kv.NewKV())
	for i := range uint32(2*keys + 1) {
		write := kv.Command{Op: kv.Put, Key: fmt.Sprint(i), Value: strings.Repeat("x", maxRepairBytes/2)}
		history = append(history, Transaction{Zxid: makeZxid(1, i+1), Command: write})
		if i < keys {
			state.Apply(0, 0, write)
		}
	}
	damaged, intact := diskOf(1, 1, history...), diskOf(1, 1, history[keys:2*keys]...)
	intact.Snapshot = Snapshot{Zxid: makeZxid(1, keys), Base: makeZxid(1, keys), State: state.Snapshot()}
	for i := range uint64(2 * keys) {
		damaged.Damaged = append(damaged.Damaged, i+1)
	}
	p := start(1, damaged)
	replies := repairFrom(p, start(2, intact))
	isRestored := slices.Equal(slices.Collect(p.node.History.transactionsBetween(0, unknownZxid))[:keys], intact.Log)
	if !p.node.Repaired() || !isRestored || p.node.History.Committed() != makeZxid(1, keys) || replies < keys {
		t.Errorf("after %d replies the node has delivered %v of %v", replies, p.node.History.Committed(), p.node.History.Last())
	}
}

// The node has adopted epoch 3 with a history up to the checkpoint.
func TestEndOfADamagedLog(t *testing.T) {
	log := []Transaction{txn(1, 1), txn(1, 2), txn(1, 3), txn(3, 1), txn(3, 2)}
	for name, c := range map[string]struct {
		logged, damaged  int
		checkpoint, want Zxid
		lacksSnapshot    bool
	}{
		"an epoch without transactions":    {3, 1, makeZxid(1, 3), makeZxid(1, 3), false},
		"the first of an epoch":            {4, 1, makeZxid(1, 3), makeZxid(3, 1), false},
		"records of two epochs":            {5, 4, makeZxid(1, 3), makeZxid(3, 2), false},
		"a node that has joined late":      {5, 2, makeZxid(3, 1), makeZxid(3, 2), false},
		"format 7":                         {4, 1, 0, makeZxid(3, 1), false},
		"a snapshot alone":                 {0, 0, makeZxid(1, 3), makeZxid(1, 3), true},
		"a snapshot and its only record":   {1, 1, makeZxid(1, 3), makeZxid(3, 1), true},
		"a snapshot alone, under format 7": {0, 0, 0, unknownZxid, true},
	} {
		disk := diskOf(3, 3, log[:c.logged]...)
		meta := metaOf(disk)
		meta.Checkpoint = c.checkpoint
		disk.Meta, disk.SnapshotDamaged = meta, c.lacksSnapshot
		for i := c.logged - c.damaged; i < c.logged; i++ {
			disk.Damaged = append(disk.Damaged, uint64(i+1))
		}
		if got := newNodeDriver(t, 1, copyDisk(disk), nil).node.LastZxidBeforeDamage; got != c.want {
			t.Errorf("%s: the log has reached %v, want %v", name, got, c.want)
		}
	}
}

// The damaged log is 1:1, a gap, and 3:1. Only a peer that has adopted epoch 3 can tell that the gap is not an orphan of epoch 2.
func TestRepairOfTheLastRecordOfAnEpoch(t *testing.T) {
	for name, c := range map[string]struct {
		peer       protocols.Disk
		isRepaired bool
	}{
		"the same epoch":      {diskOf(3, 3, txn(1, 1), txn(1, 2)), true},
		"a later epoch":       {diskOf(4, 4, txn(1, 1), txn(1, 2), txn(4, 1)), true},
		"an orphan":           {diskOf(3, 2, txn(1, 1), txn(2, 1)), false},
		"an unknown position": {diskOf(3, 1, txn(1, 1), txn(1, 2), txn(1, 3)), false},
	} {
		disk := diskOf(3, 3, txn(1, 1), txn(1, 2), txn(3, 1))
		disk.Damaged = []uint64{2}
		p := newNodeDriver(t, 1, copyDisk(disk), nil)
		repairFrom(p, newNodeDriver(t, 2, c.peer, nil))
		if _, hasRecord := p.node.History.findNonce(makeZxid(1, 2)); p.node.Repaired() != c.isRepaired || hasRecord != c.isRepaired {
			t.Errorf("%s: the log is %v", name, p.node.History.Entries)
		}
	}
}
