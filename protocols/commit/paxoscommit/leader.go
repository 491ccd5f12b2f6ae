package paxoscommit

import (
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/commit/internal/txnmanager"
)

// A transaction whose coordinator is silent is finished by Paxos. The leader of a higher ballot
// proposes the values that may have been chosen, or Aborted if none can have been. Any resource
// manager may lead, and no two leaders use the same ballot.

// onLeaderTimeout runs when a participant has not heard in time from a transaction's coordinator,
// or from a node that has taken over. A participant that has not voted aborts; a prepared one
// starts a ballot of its own.
func (n *Node) onLeaderTimeout(id resource.ID, out *protocols.Effects) {
	p := n.Processes.Find(id)
	if p == nil || p.State.IsDecided() {
		return
	}
	n.OnStalled(n, id, out)
	if n.Store.HasGuessed(id) { // The acceptors may never return to expose a wrong guess.
		n.AskWitnesses(n, id, out)
	}
	switch {
	case n.Leaders.Find(id) != nil:
		n.ResetTimeout(p, out) // This node is the leader.
	case p.State == txnmanager.Working:
		// The participant has not voted, so it may abort unilaterally.
		n.participant().AbortUnprepared(id, out)
	default:
		p.Timeouts++
		n.ResetTimeout(p, out)
		n.startBallot(n.Leaders.Add(Leader{Transaction: id, Backoff: p.Backoff, Managers: p.Managers}), out)
	}
}

// startBallot starts a ballot above all that the node knows for the transaction. A prepared
// participant writes and fsyncs the ballot before phase 1. If the node already knows the decision,
// it announces that instead.
func (n *Node) startBallot(l *Leader, out *protocols.Effects) {
	p := n.Processes.Find(l.Transaction)
	decision, _ := n.Store.IsFinished(l.Transaction)
	if p != nil && p.State.IsDecided() {
		decision = p.State.Decision()
	}
	if decision != resource.Undecided {
		n.announce(l, decision, out)
		return
	}
	highest := max(l.Ballot, l.MaxPreempting)
	if p != nil {
		highest = max(highest, p.Ballot)
	}
	l.Ballot = highest.After(n.Self)
	l.MaxAccepted = 0
	l.Values = nil
	l.HasRival = false
	out.Note(protocols.Note{Kind: Recovering, Term: uint64(l.Ballot), Slot: uint64(l.Transaction)})
	if p == nil || p.State != StatePrepared {
		// This is the coordinator. It forgets the transaction in a crash, so it cannot reuse the
		// ballot.
		n.enterPhase(l, Promising, n.Settings.acceptors(l.Transaction), out)
		return
	}
	p.Ballot = l.Ballot
	n.Force(&p.Outbox, p.Transaction, BallotStarted{Transaction: l.Transaction, Ballot: l.Ballot}, reasonBallot, out)
	n.enterPhase(l, Waiting, nil, out)
}

// onBallotForced continues this participant's takeover of a transaction from its coordinator, once
// the participant's new ballot number is on disk. p is the participant's state for the transaction.
// Paxos phase 1 now starts in that ballot, unless the decision has arrived in the meantime.
func (n *Node) onBallotForced(p *Process, out *protocols.Effects) {
	if l := n.Leaders.Find(p.Transaction); l != nil && l.Phase == Waiting && l.Ballot == p.Ballot && p.State == StatePrepared && p.Mark <= n.DurableMark {
		n.enterPhase(l, Promising, n.Settings.acceptors(l.Transaction), out)
	}
}

// onPhase1b records a promise. With a quorum of promises, the leader proposes the votes that were
// accepted in the highest ballot. If no acceptor has accepted any, it proposes Aborted for every
// participant that writes.
func (n *Node) onPhase1b(from protocols.NodeID, m Phase1b, out *protocols.Effects) {
	n.adaptTimeout(m.Transaction, m.Ballot)
	l := n.Leaders.Find(m.Transaction)
	if l == nil || l.Phase != Promising || m.Ballot != l.Ballot {
		return
	}
	if isMalformed := m.Values != nil && len(m.Values) != len(l.Managers); isMalformed || !l.MarkAnswered(from) {
		return
	}
	l.Responders = append(l.Responders, from)
	if m.Values != nil && (l.Values == nil || m.Accepted > l.MaxAccepted) {
		l.MaxAccepted = m.Accepted
		l.Values = m.Values
	}
	if len(l.Responders) < n.Settings.quorum() {
		n.yieldIfRejected(l, out)
		return
	}
	if l.Values == nil {
		l.Values = slices.Repeat([]Value{Aborted}, len(l.Managers))
	}
	for i, manager := range l.Managers {
		out.Note(protocols.Note{
			Kind: protocols.Proposed, Term: uint64(l.Ballot), Slot: instanceSlot(l.Transaction, manager), Value: l.Values[i],
		})
	}
	n.enterPhase(l, Accepting, n.Settings.acceptors(l.Transaction), out)
}

// onNack handles an acceptor's rejection of this leader's ballot.
func (n *Node) onNack(from protocols.NodeID, m Nack, out *protocols.Effects) {
	l := n.Leaders.Find(m.Transaction)
	p := n.Processes.Find(m.Transaction)
	if l == nil && p != nil {
		// The rejection that ended the ballot need not have named the highest rival. Each
		// rival that the node overlooks costs it a whole timeout.
		p.Ballot = max(p.Ballot, m.Ballot)
	}
	if l == nil || m.Ballot <= l.Ballot || l.Phase != Promising && l.Phase != Accepting {
		return
	}
	n.adaptTimeout(l.Transaction, l.Ballot)
	l.MaxPreempting = max(l.MaxPreempting, m.Ballot)
	l.HasRival = l.HasRival || !m.IsFloor
	l.MarkAnswered(from)
	n.yieldIfRejected(l, out)
}

// yieldIfRejected ends a rejected ballot once a quorum has answered, one way or the other. A leader that hears no
// quorum thus never outbids one that does. The node starts its next ballot after a timeout, or at once if it has no rival.
func (n *Node) yieldIfRejected(l *Leader, out *protocols.Effects) {
	answers := len(n.Settings.acceptors(l.Transaction)) - len(l.Unanswered)
	switch {
	case !l.isRejected() || answers < n.Settings.quorum():
	case !l.HasRival:
		n.startBallot(l, out)
	case n.Coordinates(l.Transaction):
		n.enterPhase(l, Waiting, nil, out)
	default:
		if p := n.Processes.Find(l.Transaction); p != nil {
			p.Ballot = max(p.Ballot, l.MaxPreempting)
		}
		n.Leaders.RemoveAndCancel(l.Transaction, txnmanager.TimerRetry, out)
	}
}

// isRejected reports whether an acceptor has rejected the leader's current ballot.
func (l *Leader) isRejected() bool { return l.MaxPreempting > l.Ballot }

// phase1a returns the message that opens a leader's ballot, with the coordinator's watermark as far as this node knows it.
func (n *Node) phase1a(l *Leader) Phase1a {
	m := Phase1a{Transaction: l.Transaction, Managers: l.Managers, Ballot: l.Ballot}
	if n.Coordinates(l.Transaction) {
		watermark := n.watermark()
		m.Watermark = watermark.Below
		m.AboveWatermark = watermark.Above
		m.FirstSeq = n.FirstSeq
	} else if p := n.Processes.Find(l.Transaction); p != nil {
		m.Watermark = p.Watermark
		m.AboveWatermark = p.AboveWatermark
		m.FirstSeq = p.FirstSeq
	}
	return m
}
