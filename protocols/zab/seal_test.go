package zab

import (
	"testing"
	"time"

	"quorumlab/protocols"
)

// seal asks the node to seal its log, and completes that write.
func (p *nodeDriver) seal() {
	p.t.Helper()
	var out protocols.Effects
	p.node.SealLog(&out)
	if len(out) != 1 {
		p.t.Fatalf("sealing has the effects %v", out)
	}
	p.persist = out[0].(protocols.Persist)
	p.finishWrite()
}

func (p *nodeDriver) count() int { return p.node.Sessions.Machine.(*counterMachine).Count }

// newSealedFollower returns a follower in epoch 2 that has sealed a log of two transactions.
func newSealedFollower(t *testing.T) *nodeDriver {
	p := newNodeDriver(t, 1, diskOf(1, 1, txn(1, 1), txn(1, 2)), nil)
	p.finishWrite()
	p.join(2)
	p.seal()
	return p
}

func TestRestartDeliversOnlyASealedLog(t *testing.T) {
	for name, test := range map[string]struct {
		change func(*protocols.Disk)
		want   int
	}{
		"unchanged":      {func(*protocols.Disk) {}, 2},
		"grown":          {func(d *protocols.Disk) { d.Log = append(d.Log, txn(2, 1)) }, 0},
		"grown and torn": {func(d *protocols.Disk) { d.Log, d.Damaged = append(d.Log, nil), []uint64{3} }, 0},
		"an older copy":  {func(d *protocols.Disk) { d.Serial = 7 }, 0},
		"emptied":        {func(d *protocols.Disk) { *d = protocols.Disk{} }, 0},
	} {
		disk := copyDisk(newSealedFollower(t).disk)
		test.change(&disk)
		for range 2 {
			p := newNodeDriver(t, 1, disk, nil)
			if p.count() != test.want || p.node.IsSealed() != (test.want > 0) {
				t.Errorf("%s: %d transactions are delivered, and IsSealed is %t", name, p.count(), p.node.IsSealed())
			}
			p.finishWrite()
			disk = p.disk
		}
	}
}

func TestUncommittedLogIsNotSealed(t *testing.T) {
	p := newSealedFollower(t)
	p.receive(3, Propose{Epoch: 2, Transaction: txn(2, 1)})
	p.finishWrite()
	var out protocols.Effects
	if p.node.SealLog(&out); len(out) > 0 {
		t.Errorf("sealing has the effects %v", out)
	}
}

func TestFollowerBreaksItsSealBeforeItDelivers(t *testing.T) {
	p := newSealedFollower(t)
	p.receive(3, Propose{Epoch: 2, Transaction: txn(2, 1)})
	p.receive(3, Commit{Epoch: 2, Zxid: makeZxid(2, 1)})
	p.step(protocols.Requested{Client: 5, Request: 1, Command: readCount{}})
	p.receive(3, ReadIndexReply{Epoch: 2, Number: 1, Zxid: makeZxid(2, 1)})
	if p.count() != 2 || len(effectsOf[protocols.Reply](p)) > 0 {
		t.Fatalf("before the write, the count is %d and the replies are %v", p.count(), effectsOf[protocols.Reply](p))
	}
	p.finishWrite()
	p.expectReply(protocols.Reply{Client: 5, Request: 1, Result: 3})
}

func TestLeaderBreaksItsSealBeforeItCommits(t *testing.T) {
	w := newServingCluster(t, 3, nil)
	leader := w.leader()
	w.mustIncrement(t, leader, 1, 1)
	w.run(time.Second)
	n, disk := w.Node(leader), &w.Machine(leader).Disk
	var out protocols.Effects
	n.SealLog(&out)
	disk.Pending = append(disk.Pending, out[0].(protocols.Persist))
	disk.StartSync()
	w.Sync(leader)
	w.run(time.Second)
	w.hangDisk(leader, true)
	w.Step(leader, protocols.Requested{Client: 1, Request: 2, Command: increment{}})
	w.run(100 * time.Millisecond)
	if committed := n.Leading.Committed; committed != n.Seal.Zxid {
		t.Fatalf("%v is committed while the disk has a seal", committed)
	}
	w.hangDisk(leader, false)
	w.run(100 * time.Millisecond)
	if count := n.Sessions.Machine.(*counterMachine).Count; count != 2 {
		t.Errorf("after the write, the count is %d", count)
	}
}
