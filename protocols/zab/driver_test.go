package zab

import (
	"reflect"
	"slices"
	"testing"
	"time"

	"quorumlab/protocols"
)

// nodeDriver drives one node by hand. The test supplies the messages of the other nodes.
type nodeDriver struct {
	t    *testing.T
	node *Node
	disk protocols.Disk
	// out holds the effects of the last step.
	out     protocols.Effects
	persist protocols.Persist
	// now is the node's clock, which only the test advances.
	now time.Duration
}

// newNodeDriver starts node self of a cluster of three from disk. The write of its incarnation
// number is left in flight.
func newNodeDriver(t *testing.T, self protocols.NodeID, disk protocols.Disk, set map[string]string) *nodeDriver {
	t.Helper()
	config := testConfig(set)
	config.Self, config.Machine = self, &counterMachine{}
	node, err := Protocol().New(config)
	if err != nil {
		t.Fatal(err)
	}
	p := &nodeDriver{t: t, node: node.(*Node), disk: disk}
	p.step(protocols.Recovered{Disk: disk})
	return p
}

func (p *nodeDriver) step(event protocols.Event) {
	p.t.Helper()
	p.out = nil
	p.node.Step(p.now, event, &p.out)
	for _, effect := range p.out {
		switch e := effect.(type) {
		case protocols.Persist:
			p.persist = e
		case protocols.Send:
			if claim, ok := e.Message.(protocols.DurableClaim); ok {
				if missing := claim.CheckDurable(p.disk); !missing.IsZero() {
					p.t.Fatalf("%#v: %s", e.Message, missing)
				}
			}
		}
	}
}

func (p *nodeDriver) receive(from protocols.NodeID, message protocols.Message) {
	p.t.Helper()
	p.step(protocols.Received{From: from, Message: message})
}

// finishWrite completes the write in flight.
func (p *nodeDriver) finishWrite() {
	p.t.Helper()
	if len(p.persist.Writes) == 0 {
		p.t.Fatal("no write is in flight")
	}
	done := p.persist
	p.persist = protocols.Persist{}
	for _, write := range done.Writes {
		applyWrite(&p.disk, write)
	}
	p.step(protocols.Persisted{Mark: done.Mark})
}

// electLeader sends the node votes that end its election with the given leader.
func (p *nodeDriver) electLeader(leader protocols.NodeID) {
	p.t.Helper()
	for id := protocols.NodeID(1); id <= 3; id++ {
		if id == p.node.Self || p.node.Role != Looking {
			continue
		}
		state := FollowingLeader
		if id == leader {
			state = LeadingFollowers
		}
		p.receive(id, Notification{
			State: state, Vote: Vote{Leader: leader, Round: p.node.Election.Round},
		})
	}
	if p.node.Role == Looking {
		p.t.Fatal("the node does not settle")
	}
}

// lead makes node 3, whose first write must be complete, the established leader of epoch, with node
// 1 as its only follower.
func (p *nodeDriver) lead(epoch Epoch) {
	p.t.Helper()
	p.electLeader(p.node.Self)
	p.receive(1, FollowerInfo{Attempt: 7, AcceptedEpoch: epoch - 1})
	p.finishWrite()
	p.receive(1, AckEpoch{Attempt: 7, Epoch: epoch, CountsForQuorum: true})
	p.finishWrite()
	p.receive(1, AckNewLeader{Attempt: 7, Epoch: epoch, Zxid: p.node.History.Last()})
	if !p.node.isServing() {
		p.t.Fatal("the epoch is not established")
	}
}

// join makes node 1, whose first write must be complete, a serving follower of node 3 in epoch.
func (p *nodeDriver) join(epoch Epoch) {
	p.t.Helper()
	p.electLeader(3)
	attempt := p.node.Following.Attempt
	last := p.node.History.Last()
	p.receive(3, LeaderInfo{Attempt: attempt, Epoch: epoch})
	p.finishWrite()
	p.receive(3, Diff{Attempt: attempt, Epoch: epoch, Zxid: last})
	p.receive(3, NewLeader{Attempt: attempt, Epoch: epoch, Zxid: last})
	p.finishWrite()
	p.receive(3, UpToDate{Attempt: attempt, Epoch: epoch, Committed: last})
	if !p.node.isServing() {
		p.t.Fatal("the follower does not serve")
	}
}

// sent returns the messages of type M that the node sent in its last step.
func sent[M any](p *nodeDriver) []M {
	var found []M
	for _, e := range effectsOf[protocols.Send](p) {
		if m, ok := e.Message.(M); ok {
			found = append(found, m)
		}
	}
	return found
}

func (p *nodeDriver) expectSent(want protocols.Message) {
	p.t.Helper()
	if !slices.ContainsFunc(sent[protocols.Message](p), func(m protocols.Message) bool { return reflect.DeepEqual(m, want) }) {
		p.t.Fatalf("%#v was not sent, but %#v", want, p.out)
	}
}

func (p *nodeDriver) expectReply(want protocols.Reply) {
	p.t.Helper()
	if !slices.Contains(effectsOf[protocols.Reply](p), want) {
		p.t.Fatalf("no reply %#v, but %#v", want, p.out)
	}
}

// hasNote reports whether the node's last step emitted a note of the given kind.
func (p *nodeDriver) hasNote(kind protocols.NoteKind) bool {
	return slices.ContainsFunc(effectsOf[protocols.Note](p), func(note protocols.Note) bool { return note.Kind == kind })
}

// effectsOf returns the effects of type E of the node's last step.
func effectsOf[E protocols.Effect](p *nodeDriver) (found []E) {
	for _, effect := range p.out {
		if e, ok := effect.(E); ok {
			found = append(found, e)
		}
	}
	return found
}

// txn returns an increment with the given zxid, for logs built by hand.
func txn(epoch Epoch, counter uint32) Transaction {
	return Transaction{
		Zxid: makeZxid(epoch, counter), Client: 9, Request: uint64(makeZxid(epoch, counter)), Command: increment{},
	}
}

// diskOf returns a disk with the given accepted epoch, current epoch and log.
func diskOf(accepted, current Epoch, log ...Transaction) protocols.Disk {
	disk := protocols.Disk{Meta: Meta{AcceptedEpoch: accepted, CurrentEpoch: current, Incarnation: 1}, First: 1}
	for _, t := range log {
		disk.Log = append(disk.Log, t)
	}
	return disk
}
