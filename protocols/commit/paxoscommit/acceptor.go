package paxoscommit

import (
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/commit/internal/txnmanager"
	"quorumlab/protocols/notes"
)

// This file holds the acceptor. It batches all instances of a transaction, so that a promise or an
// acceptance is one record and one message. In ballot 0 it waits until all resource managers have
// proposed. It must not forget a transaction while any node may still ask for the outcome.

// Promised is the log record that an acceptor has promised a ballot.
type Promised Phase1a

// Accepted is the log record that an acceptor has accepted a value in each instance of a
// transaction.
type Accepted Phase2a

// Forgotten is the log record that an acceptor has forgotten a transaction. It is not forced: if it
// is lost, the acceptor sends AskFinished again.
type Forgotten struct {
	// Transaction identifies the transaction.
	Transaction resource.ID
}

// acceptorFor returns the node's acceptor state for a transaction, and creates it if necessary. It
// returns nil if the node is not one of the transaction's acceptors.
func (n *Node) learn(id resource.ID, managers []protocols.NodeID, out *protocols.Effects) *Acceptance {
	if !slices.Contains(n.Settings.acceptors(id), n.Self) {
		return nil
	}
	known := n.Acceptances.Find(id)
	if known == nil {
		known = n.Acceptances.Add(Acceptance{Transaction: id, Managers: managers, Floor: n.floor(id)})
		n.settleLater(id, out)
	}
	return known
}

// setForgetTimer sets the timer at which the acceptor asks whether it may forget a transaction.
func (n *Node) settleLater(id resource.ID, out *protocols.Effects) {
	patience := 4 * n.Settings.Timeout()
	out.SetTimer(txnmanager.TimerOf(timerSettle, id), patience, patience+n.Settings.Timeout())
}

// onProposePrepared records a resource manager's proposal for ballot 0. The acceptor accepts once
// all resource managers have proposed, unless it has promised a higher ballot.
func (n *Node) onProposePrepared(from protocols.NodeID, m Offered, out *protocols.Effects) {
	id := m.Transaction
	n.forgetBelow(id.Coordinator(), m.Watermark, m.Born, out)
	if n.Coordinates(id) {
		// The coordinator accepts only for transactions it is still waiting for, so that a
		// late vote cannot commit one it has aborted.
		if l := n.Leads.Find(id); l == nil || l.Phase != Preparing {
			return
		}
	}
	a := n.learn(id, m.Managers, out)
	switch {
	case a == nil || a.bound() > 0 || !slices.Contains(a.Managers, from):
		return
	case a.Values != nil:
		n.tellAccepted(a, out)
		return
	case slices.ContainsFunc(a.Offers, func(o Offer) bool { return o.Manager == from }):
		return
	}
	a.Offers = append(a.Offers, Offer{Manager: from, Answer: m.Answer})
	if len(a.Offers) < len(a.Managers) {
		return
	}
	slices.SortFunc(a.Offers, func(x, y Offer) int { return int(x.Manager) - int(y.Manager) })
	a.Values = slices.Repeat([]Value{Prepared}, len(a.Managers))
	n.forceAcceptance(a, Accepted{Transaction: id, Managers: a.Managers, Values: a.Values}, whatAccepted, out)
	n.tellAccepted(a, out)
}

// sendPhase2b reports the accepted values to the leader of their ballot once they are durable. For
// ballot 0 that is the coordinator, and in Faster Paxos Commit the resource managers get the
// message too.
func (n *Node) tellAccepted(a *Acceptance, out *protocols.Effects) {
	id := a.Transaction
	m := Phase2b{Transaction: id, Ballot: a.Ballot, Values: a.Values}
	if a.Ballot > 0 {
		n.Say(&a.Pending, a.Ballot.Leader(), m, out)
		return
	}
	for _, o := range a.Offers {
		m.Answers = append(m.Answers, o.Answer)
	}
	n.Say(&a.Pending, id.Coordinator(), m, out)
	if !n.Settings.Faster {
		return
	}
	m.Answers = nil
	for _, manager := range a.Managers {
		if manager != id.Coordinator() {
			n.Say(&a.Pending, manager, m, out)
		}
	}
}

// onPhase1a forces a promise for the leader's ballot and responds with Phase1b. It rejects a ballot
// below an earlier promise with Nack.
func (n *Node) onPhase1a(from protocols.NodeID, m Phase1a, out *protocols.Effects) {
	a := n.learn(m.Transaction, m.Managers, out)
	switch {
	case a == nil:
		return
	case m.Ballot < a.bound():
		n.Say(&a.Pending, from, a.higher(), out)
		return
	case m.Ballot > a.Promised:
		a.Promised = m.Ballot
		n.forceAcceptance(a, Promised{Transaction: m.Transaction, Managers: a.Managers, Ballot: m.Ballot}, whatPromised, out)
	}
	n.Say(&a.Pending, from, Phase1b{Transaction: m.Transaction, Ballot: m.Ballot, Accepted: a.Ballot, Values: a.Values}, out)
}

// onPhase2a forces the leader's proposal as accepted and responds with Phase2b. It rejects a ballot
// below an earlier promise with Nack.
func (n *Node) onPhase2a(from protocols.NodeID, m Phase2a, out *protocols.Effects) {
	a := n.learn(m.Transaction, m.Managers, out)
	switch {
	case a == nil:
		return
	case m.Ballot < a.bound():
		n.Say(&a.Pending, from, a.higher(), out)
		return
	case a.Values == nil || a.Ballot < m.Ballot:
		a.Promised, a.Ballot, a.Values = m.Ballot, m.Ballot, m.Values
		record := Accepted{Transaction: m.Transaction, Managers: a.Managers, Ballot: m.Ballot, Values: m.Values}
		n.forceAcceptance(a, record, whatAccepted, out)
	}
	n.tellAccepted(a, out)
}

// forceAcceptorRecord forces a Promised or Accepted record, and remembers to emit its note when it
// is durable.
func (n *Node) forceAcceptance(a *Acceptance, record protocols.Record, what string, out *protocols.Effects) {
	n.Force(&a.Pending, a.Transaction, record, what, out)
	u := Undertaken{Ballot: a.Promised, Mark: a.Mark}
	if what == whatAccepted {
		u.Ballot, u.Values = a.Ballot, a.Values
	}
	a.Underway = append(a.Underway, u)
}

// onAcceptorRecordForced emits the note for a promise or an acceptance that has become durable, and
// sends the messages that waited for it.
func (n *Node) onAcceptanceForced(a *Acceptance, out *protocols.Effects) {
	if len(a.Underway) > 0 && a.Underway[0].Mark <= n.Written {
		a.note(a.Underway[0].Ballot, a.Underway[0].Values, out)
		a.Underway = a.Underway[1:]
	}
	n.Release(&a.Pending, out)
}

// emitNotes emits one note for each instance: that the ballot is promised if values is nil, and
// that the values are accepted otherwise.
func (a *Acceptance) note(ballot Ballot, values []Value, out *protocols.Effects) {
	for i, manager := range a.Managers {
		note := protocols.Note{Kind: notes.Promised, Term: uint64(ballot), Slot: instance(a.Transaction, manager)}
		if values != nil {
			note.Kind, note.Value = notes.Accepted, values[i]
		}
		out.Note(note)
	}
}

// emitRecoveredNotes emits the notes for a recovered promise and acceptance, because the node may
// have crashed between writing a record and reporting it.
func (a *Acceptance) noteKept(out *protocols.Effects) {
	if a.Values != nil {
		a.note(a.Ballot, a.Values, out)
	}
	if a.Promised > 0 {
		a.note(a.Promised, nil, out)
	}
}

// forgetBelow makes the acceptor forget a coordinator's transactions with sequence numbers from
// firstSeq up to, but not including, watermark. They have finished at all resource managers.
func (n *Node) forgetBelow(coordinator protocols.NodeID, watermark, born uint64, out *protocols.Effects) {
	from, _ := n.Acceptances.Place(resource.NewID(coordinator, max(born, 1)))
	to, _ := n.Acceptances.Place(resource.NewID(coordinator, max(watermark, 1)))
	for i := from; i < to; i++ {
		n.forget(&n.Acceptances[i], out)
	}
	if from < to {
		n.Acceptances = slices.Delete(n.Acceptances, from, to)
	}
}

// forget logs that the acceptor forgets a transaction, raises its floor and cancels its timer. The
// caller removes a from Node.Acceptors.
func (n *Node) forget(a *Acceptance, out *protocols.Effects) {
	if a.Promised > 0 || a.Values != nil {
		n.Journal.Keep(Forgotten{Transaction: a.Transaction})
	}
	n.raiseFloor(a)
	out.CancelTimer(txnmanager.TimerOf(timerSettle, a.Transaction))
}

// raiseFloor adds the promise of a transaction that is being forgotten to its coordinator's Floor.
// An old leader's message may still be in flight, and must not get a promise for a lower ballot.
func (n *Node) raiseFloor(a *Acceptance) {
	if a.bound() == 0 {
		return
	}
	coordinator := a.Transaction.Coordinator()
	at := slices.IndexFunc(n.Floors, func(f Floor) bool { return f.Coordinator == coordinator })
	if at < 0 {
		at = len(n.Floors)
		n.Floors = append(n.Floors, Floor{Coordinator: coordinator})
	}
	f := &n.Floors[at]
	f.Count, f.Ballot = max(f.Count, a.Transaction.Count()), max(f.Ballot, a.bound())
}

// floorBallot returns the highest ballot that the acceptor may have promised in a transaction for
// which it has no state, or 0.
func (n *Node) floor(id resource.ID) Ballot {
	for _, f := range n.Floors {
		if f.Coordinator == id.Coordinator() && id.Count() <= f.Count {
			return f.Ballot
		}
	}
	return 0
}

// minBallot returns the lowest ballot that the acceptor may take part in.
func (a *Acceptance) bound() Ballot { return max(a.Promised, a.Floor) }

// nack returns the message that rejects a ballot below minBallot.
func (a *Acceptance) higher() Higher {
	return Higher{Transaction: a.Transaction, Ballot: a.bound(), Floor: a.Floor > a.Promised}
}

// onForgetTimer asks the resource managers and the coordinator whether a transaction has finished.
// The timer fires when no watermark has covered the transaction, because the coordinator has
// crashed or is idle.
func (n *Node) onSettleDue(id resource.ID, out *protocols.Effects) {
	a := n.Acceptances.Find(id)
	if a == nil {
		return
	}
	if a.Promised == 0 && a.Values == nil {
		// The acceptor has promised and accepted nothing, so no node relies on its state.
		n.Acceptances.Remove(id)
		return
	}
	n.settleLater(id, out)
	for _, node := range a.concerned() {
		if !slices.Contains(a.Settled, node) {
			n.Send(node, Forgettable{Transaction: id, Manager: slices.Contains(a.Managers, node)}, out)
		}
	}
}

// possibleLeaders returns the nodes that may still lead a ballot of the transaction: the resource
// managers and the coordinator, which may only have been paused.
func (a *Acceptance) concerned() []protocols.NodeID {
	return txnmanager.Union(a.Managers, a.Transaction.Coordinator())
}

// onFinished records that a transaction has finished at a node. The acceptor forgets the
// transaction once it has finished at all possible leaders.
func (n *Node) onFinished(from protocols.NodeID, m Settled, out *protocols.Effects) {
	a := n.Acceptances.Find(m.Transaction)
	if a == nil || slices.Contains(a.Settled, from) || !slices.Contains(a.concerned(), from) {
		return
	}
	a.Settled = append(a.Settled, from)
	if len(a.Settled) == len(a.concerned()) && a.Mark <= n.Written {
		n.forget(a, out)
		n.Acceptances.Remove(m.Transaction)
	}
}
