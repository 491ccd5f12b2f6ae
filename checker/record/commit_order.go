package record

import (
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/commit"
	"quorumlab/sim"
)

// commitOrder lists the clients' operations in the order in which the nodes deliver or commit them.
// It is only a hint for the linearizability check, which verifies it.
type commitOrder struct {
	// clients holds the clients with their planned operations.
	clients []sim.Client
	// ids holds the IDs of the operations so far. A 0 keeps a place for a transaction that has not
	// committed.
	ids []int
	// isListed is true at the index of each ID in ids.
	isListed []bool
	// undecided holds the distributed transactions that have started, by their IDs.
	undecided map[uint64]undecidedTxn
	// unsynced holds the one-phase commits whose records are being written.
	unsynced []unsyncedCommit
}

// undecidedTxn is a distributed transaction that has started.
type undecidedTxn struct {
	requestID
	// place is the index in commitOrder.ids that is kept for the transaction, or -1.
	place int
}

// unsyncedCommit is a one-phase commit that takes effect when its node's disk reaches mark.
type unsyncedCommit struct {
	requestID
	node protocols.NodeID
	mark uint64
}

// newCommitOrder returns an empty order for the given clients, which have the given total number of
// planned operations.
func newCommitOrder(clients []sim.Client, operations int) commitOrder {
	return commitOrder{clients: clients, isListed: make([]bool, operations+1), undecided: map[uint64]undecidedTxn{}}
}

// operations returns the IDs of the operations that have been delivered or committed, in order.
func (o *commitOrder) operations() []int {
	return slices.DeleteFunc(slices.Clone(o.ids), func(id int) bool { return id == 0 })
}

// ObserveNote lists the operation that a note reports as delivered or committed, if there is one.
func (o *commitOrder) observeNote(note *protocols.Note) {
	switch note.Kind {
	case protocols.Delivered:
		if delivered, ok := note.Value.(protocols.ClientRequest); ok {
			client, request := delivered.Origin()
			o.add(requestID{client, request}, -1)
		}
	case protocols.TxnStarted:
		if info, ok := note.Value.(protocols.TxnInfo); ok {
			o.undecided[note.Slot] = undecidedTxn{requestID{info.Client, info.Request}, -1}
		}
	case protocols.Voted:
		// A reader releases its locks when it votes, so a later transaction may commit first.
		if t, ok := o.undecided[note.Slot]; ok && note.Text == protocols.VoteReadOnly && t.place < 0 {
			o.undecided[note.Slot], o.ids = undecidedTxn{t.requestID, len(o.ids)}, append(o.ids, 0)
		}
	case protocols.Decided:
		if t, ok := o.undecided[note.Slot]; ok {
			delete(o.undecided, note.Slot)
			if note.Text == protocols.Commit {
				o.add(t.requestID, t.place)
			}
		}
	}
}

// observeDisk lists the one-phase commits that become durable in a step. No note reports those.
func (o *commitOrder) observeDisk(step *sim.Step) {
	switch e := step.Event.(type) {
	case protocols.Persisted:
		o.unsynced = slices.DeleteFunc(o.unsynced, func(c unsyncedCommit) bool {
			isDurable := c.node == step.Node && c.mark <= e.Mark
			if isDurable {
				o.add(c.requestID, -1)
			}
			return isDurable
		})
	case protocols.Recovered:
		o.unsynced = slices.DeleteFunc(o.unsynced, func(c unsyncedCommit) bool { return c.node == step.Node })
		for _, record := range e.Disk.Log {
			o.add(committedBy(record), -1)
		}
	}
	for _, effect := range step.Effects {
		persist, _ := effect.(protocols.Persist)
		for _, write := range persist.Writes {
			appended, _ := write.(protocols.Append)
			if id := committedBy(appended.Record); id.client != 0 {
				o.unsynced = append(o.unsynced, unsyncedCommit{id, step.Node, persist.Mark})
			}
		}
	}
}

// committedBy returns the request that a log record commits in one phase, or the zero requestID.
func committedBy(record protocols.Record) (id requestID) {
	if r, ok := record.(commit.OnePhaseRecord); ok {
		id.client, id.request = r.CommittedRequest()
	}
	return id
}

// add lists the operation of a request at the index `place`, or at the end if that is -1. It does
// nothing if the operation is listed already, or is not one of the planned operations.
func (o *commitOrder) add(r requestID, place int) {
	if r.client == 0 || int(r.client) > len(o.clients) || r.request == 0 || r.request > uint64(len(o.clients[r.client-1].Script)) {
		return
	}
	id := o.clients[r.client-1].Script[r.request-1].Number
	switch {
	case o.isListed[id]:
	case place < 0:
		o.ids = append(o.ids, id)
	default:
		o.ids[place] = id
	}
	o.isListed[id] = true
}
