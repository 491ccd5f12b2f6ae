package paxoscommit

import (
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
)

// This file holds the acceptor. It batches all instances of a transaction, so that a promise or an
// acceptance is one record and one message. In ballot 0 it waits until all resource managers have
// proposed. It must not forget a transaction while any node may still ask for the outcome.

// onProposePrepared records, at an acceptor, a participant's YES vote, which is its Paxos proposal
// in ballot 0. The acceptor accepts the votes once all participants that write have sent theirs,
// unless it has promised a higher ballot.
func (n *Node) onProposePrepared(from protocols.NodeID, m ProposePrepared, out *protocols.Effects) {
	id := m.Transaction
	n.forgetBelow(id.Coordinator(), resource.Watermark{Below: m.Watermark, Above: m.AboveWatermark}, m.FirstSeq, out)
	if n.Coordinates(id) {
		// The coordinator accepts only for transactions it is still waiting for, so that a
		// late vote cannot commit one it has aborted.
		if l := n.Leaders.Find(id); l == nil || l.Phase != Preparing {
			return
		}
	}
	a := n.acceptorFor(id, m.Managers, out)
	switch {
	case a == nil || a.minBallot() > 0 || !slices.Contains(a.Managers, from):
		return
	case a.Values != nil:
		if from == a.Managers[0] && a.Mark <= n.DurableMark { // All managers repeat their votes, and one answer is enough.
			n.sendPhase2b(a, out)
		}
		return
	case slices.ContainsFunc(a.Proposals, func(o Proposal) bool { return o.Manager == from }):
		return
	}
	a.Proposals = append(a.Proposals, Proposal{Manager: from, Answer: m.Answer})
	if len(a.Proposals) < len(a.Managers) {
		return
	}
	slices.SortFunc(a.Proposals, func(x, y Proposal) int { return int(x.Manager) - int(y.Manager) })
	protocols.Assert(a.Values == nil && a.Promised == 0, "ballot 0 is accepted only before any other ballot")
	a.Values = slices.Repeat([]Value{Prepared}, len(a.Managers))
	n.forceAcceptorRecord(a, Accepted{Transaction: id, Managers: a.Managers, Values: a.Values}, reasonAccepted, out)
	n.sendPhase2b(a, out)
}

// onPhase1a force-writes (fsyncs) a promise for the leader's ballot and responds with Phase1b. It
// rejects a ballot below an earlier promise with Nack.
func (n *Node) onPhase1a(from protocols.NodeID, m Phase1a, out *protocols.Effects) {
	a := n.acceptorFor(m.Transaction, m.Managers, out)
	switch {
	case a == nil:
		return
	case m.Ballot < a.minBallot():
		n.SendWhenDurable(&a.Outbox, from, a.nack(), out)
		return
	case m.Ballot > a.Promised:
		a.Promised = m.Ballot
		if p := n.Processes.Find(m.Transaction); p != nil && from != n.Self { // That leader gets time to finish.
			n.ResetTimeout(p, out)
		}
		n.forceAcceptorRecord(a, Promised{Transaction: m.Transaction, Managers: a.Managers, Ballot: m.Ballot}, reasonPromised, out)
	}
	n.SendWhenDurable(&a.Outbox, from, Phase1b{Transaction: m.Transaction, Ballot: m.Ballot, Accepted: a.Ballot, Values: a.Values}, out)
	n.forgetBelow(m.Transaction.Coordinator(), resource.Watermark{Below: m.Watermark, Above: m.AboveWatermark}, m.FirstSeq, out)
}

// onPhase2a force-writes (fsyncs) the leader's proposal as accepted and responds with Phase2b. It
// rejects a ballot below an earlier promise with Nack.
func (n *Node) onPhase2a(from protocols.NodeID, m Phase2a, out *protocols.Effects) {
	a := n.acceptorFor(m.Transaction, m.Managers, out)
	switch {
	case a == nil || len(m.Values) != len(a.Managers):
		return
	case m.Ballot < a.minBallot():
		n.SendWhenDurable(&a.Outbox, from, a.nack(), out)
		return
	case a.Values == nil || a.Ballot < m.Ballot:
		protocols.Assert(m.Ballot >= a.Promised, "an acceptor accepts nothing below the ballot that it has promised")
		a.Promised = m.Ballot
		a.Ballot = m.Ballot
		a.Values = m.Values
		record := Accepted{Transaction: m.Transaction, Managers: a.Managers, Ballot: m.Ballot, Values: m.Values}
		n.forceAcceptorRecord(a, record, reasonAccepted, out)
	}
	n.sendPhase2b(a, out)
}

// sendPhase2b reports the votes that acceptor a has accepted, once they are on disk. The Phase2b
// message goes to the leader of their ballot, which for ballot 0 is the coordinator. In Faster
// Paxos Commit, the message for ballot 0 also goes to the participants that write.
func (n *Node) sendPhase2b(a *Acceptor, out *protocols.Effects) {
	id := a.Transaction
	m := Phase2b{Transaction: id, Ballot: a.Ballot, Values: a.Values}
	if a.Ballot > 0 {
		n.SendWhenDurable(&a.Outbox, a.Ballot.Leader(), m, out)
		return
	}
	for _, o := range a.Proposals {
		m.Answers = append(m.Answers, o.Answer)
	}
	n.SendWhenDurable(&a.Outbox, id.Coordinator(), m, out)
	if n.Settings.Faster {
		n.informManagers(a, out)
	}
}

// minBallot returns the lowest ballot that the acceptor may take part in.
func (a *Acceptor) minBallot() Ballot { return max(a.Promised, a.Floor) }

// nack returns the message with which the acceptor rejects a ballot as too low. That happens if the
// acceptor has promised a higher ballot, or cannot rule out that it has.
func (a *Acceptor) nack() Nack {
	return Nack{Transaction: a.Transaction, Ballot: a.minBallot(), IsFloor: a.Floor > a.Promised}
}

// acceptorFor returns this node's acceptor state for the transaction with the given ID, and creates
// that state if necessary. The result is nil if the node is not one of the transaction's acceptors.
// managers lists the participants that write in the transaction.
func (n *Node) acceptorFor(id resource.ID, managers []protocols.NodeID, out *protocols.Effects) *Acceptor {
	if !slices.Contains(n.Settings.acceptors(id), n.Self) {
		return nil
	}
	known := n.Acceptors.Find(id)
	if known == nil {
		known = n.Acceptors.Add(Acceptor{Transaction: id, Managers: managers, Floor: n.floorBallot(id)})
		n.setForgetTimer(id, out)
	}
	return known
}

// forceAcceptorRecord starts to write and fsync a log record of the acceptor a. The record is a
// promise or an acceptance, and the argument `reason` says which: reasonPromised or reasonAccepted.
// Once the record is durable, the node reports it in the trace.
func (n *Node) forceAcceptorRecord(a *Acceptor, record protocols.Record, reason string, out *protocols.Effects) {
	protocols.Assert(a.Ballot <= a.Promised, "accepting a value promises its ballot")
	n.Force(&a.Outbox, a.Transaction, record, reason, out)
	u := AcceptorWrite{Ballot: a.Promised, Mark: a.Mark}
	if reason == reasonAccepted {
		u.Ballot = a.Ballot
		u.Values = a.Values
	}
	a.Forcing = append(a.Forcing, u)
}

// onAcceptorRecordForced reports in the trace that a promise or an acceptance has become durable,
// and sends the messages that waited for it.
func (n *Node) onAcceptorRecordForced(a *Acceptor, out *protocols.Effects) {
	if len(a.Forcing) > 0 && a.Forcing[0].Mark <= n.DurableMark {
		a.emitNotes(a.Forcing[0].Ballot, a.Forcing[0].Values, out)
		a.Forcing = a.Forcing[1:]
	}
	n.FlushOutbox(&a.Outbox, out)
}

// emitNotes reports to the trace and the checkers that this acceptor has accepted the given values
// in the given ballot. If there are no values (nil), it reports a promise of that ballot instead.
// There is one report for each participant that writes, because each has its own instance of Paxos.
func (a *Acceptor) emitNotes(ballot Ballot, values []Value, out *protocols.Effects) {
	for i, manager := range a.Managers {
		note := protocols.Note{Kind: protocols.Promised, Term: uint64(ballot), Slot: instanceSlot(a.Transaction, manager)}
		if values != nil {
			note.Kind = protocols.Accepted
			note.Value = values[i]
		}
		out.Note(note)
	}
}

// emitRecoveredNotes reports the promise and the acceptance recovered from disk to the trace and
// the checkers, because the node may have crashed between writing a record and reporting it.
func (a *Acceptor) emitRecoveredNotes(out *protocols.Effects) {
	if a.Values != nil {
		a.emitNotes(a.Ballot, a.Values, out)
	}
	if a.Promised > 0 {
		a.emitNotes(a.Promised, nil, out)
	}
}
