package paxoscommit

import (
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/commit/internal/txnmanager"
)

// This file holds the acceptor. It batches all instances of a transaction, so that a promise or an
// acceptance is one record and one message. In ballot 0 it waits until all resource managers have
// proposed. It must not forget a transaction while any node may still ask for the outcome.

// Promised is the log record which states that an acceptor has promised a ballot.
type Promised struct {
	// Transaction identifies the transaction.
	Transaction resource.ID
	// Managers lists the participants that write, in increasing order.
	Managers []protocols.NodeID
	// Ballot is the promised ballot.
	Ballot Ballot
}

// Accepted is the log record which states that an acceptor has accepted a vote, prepared or
// aborted, for each participant that writes in a transaction.
type Accepted Phase2a

// Forgotten is the log record that an acceptor has discarded its state for a finished transaction.
// It needs no fsync: if it is lost, the acceptor asks again whether the transaction has finished.
type Forgotten struct {
	// Transaction identifies the transaction.
	Transaction resource.ID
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

// setForgetTimer starts a timer for the given transaction. When it fires, this acceptor asks the
// participants whether the transaction has finished, so that it can discard its state for it.
func (n *Node) setForgetTimer(id resource.ID, out *protocols.Effects) {
	delay := 4 * n.Settings.Timeout()
	out.SetTimer(txnmanager.TimerOf(timerForget, id), delay, delay+n.Settings.Timeout())
}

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
	if !n.Settings.Faster {
		return
	}
	m.Answers = nil
	for _, manager := range a.Managers {
		if manager != id.Coordinator() {
			n.SendWhenDurable(&a.Outbox, manager, m, out)
		}
	}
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

// forgetBelow makes the acceptor discard its state for those of the given coordinator's transactions
// from firstSeq on that watermark covers. The caller must know that each of them has finished at every
// participant at which it changes data, or can never commit.
func (n *Node) forgetBelow(coordinator protocols.NodeID, watermark resource.Watermark, firstSeq uint64, out *protocols.Effects) {
	at, _ := n.Acceptors.Search(resource.NewID(coordinator, max(firstSeq, 1)))
	for at < len(n.Acceptors) && n.Acceptors[at].Transaction.Coordinator() == coordinator {
		if a := &n.Acceptors[at]; watermark.Covers(a.Transaction.Seq()) && !n.owesAnswer(a) {
			n.forget(a, out)
			n.Acceptors = slices.Delete(n.Acceptors, at, at+1)
		} else {
			at++
		}
	}
}

// owesAnswer reports whether the acceptor's answer to the leader of a higher ballot waits for the disk. A participant
// that has missed an abort needs that answer, although the coordinator is done with the transaction.
func (n *Node) owesAnswer(a *Acceptor) bool { return a.Promised > 0 && a.Mark > n.DurableMark }

// forget discards a finished transaction at this acceptor; the argument `a` is the acceptor's state
// for that transaction. forget records this in the log and cancels the transaction's timer. All
// that remains is an upper bound on the promised ballot, in n.Floors. The caller must remove `a`
// from n.Acceptors.
func (n *Node) forget(a *Acceptor, out *protocols.Effects) {
	if a.Promised > 0 || a.Values != nil {
		n.Journal.Append(Forgotten{Transaction: a.Transaction})
	}
	n.raiseFloor(a)
	out.CancelTimer(txnmanager.TimerOf(timerForget, a.Transaction))
}

// raiseFloor keeps an acceptor's promise in force when the acceptor discards its state for a
// transaction. The parameter a is that state. n.Floors holds, for each coordinator, the lowest
// ballot that the acceptor still accepts for discarded transactions. raiseFloor raises that entry
// to at least the promised ballot, so that a late message from an old leader is rejected.
func (n *Node) raiseFloor(a *Acceptor) {
	if a.minBallot() == 0 {
		return
	}
	coordinator := a.Transaction.Coordinator()
	at := slices.IndexFunc(n.Floors, func(f Floor) bool { return f.Coordinator == coordinator })
	if at < 0 {
		at = len(n.Floors)
		n.Floors = append(n.Floors, Floor{Coordinator: coordinator})
	}
	f := &n.Floors[at]
	f.MaxSeq, f.Ballot = max(f.MaxSeq, a.Transaction.Seq()), max(f.Ballot, a.minBallot())
}

// floorBallot protects promises that this acceptor has forgotten by discarding its state for old
// transactions. It returns an upper bound on the ballots that the acceptor may have promised in the
// given transaction, or 0 if the transaction cannot be among the discarded ones.
func (n *Node) floorBallot(id resource.ID) Ballot {
	for _, f := range n.Floors {
		if f.Coordinator == id.Coordinator() && id.Seq() <= f.MaxSeq {
			return f.Ballot
		}
	}
	return 0
}

// minBallot returns the lowest ballot that the acceptor may take part in.
func (a *Acceptor) minBallot() Ballot { return max(a.Promised, a.Floor) }

// nack returns the message with which the acceptor rejects a ballot as too low. That happens if the
// acceptor has promised a higher ballot, or cannot rule out that it has.
func (a *Acceptor) nack() Nack {
	return Nack{Transaction: a.Transaction, Ballot: a.minBallot(), IsFloor: a.Floor > a.Promised}
}

// onForgetTimer makes an acceptor ask the coordinator and the participants that write whether a
// transaction has finished, so that it can discard its state. Normally the acceptor learns that
// from the messages of later transactions. The timer is for when the coordinator has crashed or is
// idle.
func (n *Node) onForgetTimer(id resource.ID, out *protocols.Effects) {
	a := n.Acceptors.Find(id)
	if a == nil {
		return
	}
	if a.Promised == 0 && a.Values == nil {
		// The acceptor has promised and accepted nothing, so no node relies on its state.
		n.Acceptors.Remove(id)
		return
	}
	n.setForgetTimer(id, out)
	for _, node := range a.possibleLeaders() {
		if !slices.Contains(a.FinishedAt, node) {
			n.Send(node, AskFinished{Transaction: id, IsManager: slices.Contains(a.Managers, node)}, out)
		}
	}
}

// possibleLeaders returns the nodes that may still lead a ballot of the transaction: the resource
// managers (the participants that write) and the coordinator, which may only have been paused.
func (a *Acceptor) possibleLeaders() []protocols.NodeID {
	return txnmanager.Union(a.Managers, a.Transaction.Coordinator())
}

// onFinished records, at an acceptor, that the sender of m is done with a transaction. The acceptor
// forgets the transaction once every node that could lead a ballot for it is done. Those nodes are
// the coordinator and the participants that write.
func (n *Node) onFinished(from protocols.NodeID, m Finished, out *protocols.Effects) {
	a := n.Acceptors.Find(m.Transaction)
	if a == nil || slices.Contains(a.FinishedAt, from) || !slices.Contains(a.possibleLeaders(), from) {
		return
	}
	if a.Mark > n.DurableMark {
		return // It could not forget yet, so it must ask again.
	}
	a.FinishedAt = append(a.FinishedAt, from)
	if len(a.FinishedAt) == len(a.possibleLeaders()) {
		n.forget(a, out)
		n.Acceptors.Remove(m.Transaction)
	}
}
