package zab

import (
	"fmt"
	"reflect"

	"quorumlab/protocols"
)

// invariantChecker checks Zab's invariants while a testCluster runs. It panics at the first
// violation.
type invariantChecker struct {
	// history is the longest sequence that any node delivered.
	history []Transaction
	// delivered counts the transactions that each node has delivered since it started.
	delivered map[protocols.NodeID]int
	leaders   map[uint64]protocols.NodeID
	broadcast map[uint64]Transaction
	// established is the epoch that was established in the current step, or 0.
	established uint64
	// notes counts notes by kind and text.
	notes map[string]int
}

func newInvariantChecker() *invariantChecker {
	return &invariantChecker{
		delivered: map[protocols.NodeID]int{}, leaders: map[uint64]protocols.NodeID{},
		broadcast: map[uint64]Transaction{}, notes: map[string]int{},
	}
}

func (j *invariantChecker) event(id protocols.NodeID, event protocols.Event) {
	if _, ok := event.(protocols.Recovered); ok {
		j.delivered[id] = 0
	}
}

func (j *invariantChecker) note(id protocols.NodeID, note protocols.Note) {
	j.notes[string(note.Kind)+" "+note.Text]++
	switch note.Kind {
	case protocols.Leading:
		if other := j.leaders[note.Term]; other != 0 {
			panic(fmt.Sprintf("one leader an epoch: %d and %d lead %d", other, id, note.Term))
		}
		j.leaders[note.Term] = id
		j.established = note.Term
	case protocols.Broadcast:
		t := note.Value.(Transaction)
		if _, twice := j.broadcast[note.Slot]; twice || uint64(t.Zxid) != note.Slot || j.leaders[note.Term] != id {
			panic(fmt.Sprintf("node %d broadcasts %v twice, wrongly numbered or without leading", id, t))
		}
		j.broadcast[note.Slot] = t
		j.checkPrimaryIntegrity(id, note.Term)
	case protocols.Delivered:
		j.deliver(id, note.Value.(Transaction))
	case protocols.Restored:
		j.restore(id, Zxid(note.Slot))
	}
}

// checkPrimaryIntegrity panics unless the leader id of epoch has delivered every transaction of
// earlier epochs that any node has delivered.
func (j *invariantChecker) checkPrimaryIntegrity(id protocols.NodeID, epoch uint64) {
	for _, t := range j.history[j.delivered[id]:] {
		if uint64(t.Zxid.Epoch()) < epoch {
			panic(fmt.Sprintf("primary integrity: %d leads %d and has not delivered %v", id, epoch, t))
		}
	}
}

// deliver checks integrity, agreement and order for node id's delivery of t.
func (j *invariantChecker) deliver(id protocols.NodeID, t Transaction) {
	if b, ok := j.broadcast[uint64(t.Zxid)]; !ok || !reflect.DeepEqual(b, t) {
		panic(fmt.Sprintf("integrity: %d delivers %v, broadcast was %v", id, t, b))
	}
	at := j.delivered[id]
	j.delivered[id]++
	switch {
	case at < len(j.history):
		if !reflect.DeepEqual(j.history[at], t) {
			panic(fmt.Sprintf("prefix: %d delivers %v at %d, another %v", id, t, at, j.history[at]))
		}
	default:
		if at > 0 && j.history[at-1].Zxid >= t.Zxid {
			panic(fmt.Sprintf("primary order: %v after %v", t, j.history[at-1]))
		}
		j.history = append(j.history, t)
	}
}

// restore records that node id has restored the state as of zxid, and panics if no node has
// delivered that transaction.
func (j *invariantChecker) restore(id protocols.NodeID, zxid Zxid) {
	at := 0
	for at < len(j.history) && j.history[at].Zxid <= zxid {
		at++
	}
	if zxid != 0 && (at == 0 || j.history[at-1].Zxid != zxid) {
		panic(fmt.Sprintf("node %d takes over a state after %v, which nobody delivered", id, zxid))
	}
	j.delivered[id] = at
}

// afterStep checks that a leader whose epoch was established in this step has delivered all
// committed transactions.
func (j *invariantChecker) afterStep(id protocols.NodeID) {
	if j.established != 0 {
		j.checkPrimaryIntegrity(id, j.established)
		j.established = 0
	}
}
