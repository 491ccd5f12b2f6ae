package invariant

import (
	"time"

	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/commit"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/support/display"
	"quorumlab/sim"
)

// ac1Monitor checks the atomic-commit invariant "ac1": no two nodes decide a transaction
// differently. A decision still counts after its node has crashed.
type ac1Monitor struct{ baseMonitor }

// onDecision reports a violation if a commit or abort decision differs from the first decision that
// any node made on the same transaction.
func (m *ac1Monitor) onDecision(s *Set, t *distributedTxn, d txnDecision) {
	if !m.beginCheck() || len(t.decisions) == 0 {
		return
	}
	if other := t.decisions[0]; other.outcome != d.outcome {
		m.violate(s, i18n.New("invariant.ac1.split", "Txn", transactionName(t), "Node", s.nodeName(d.node), "Outcome", describeOutcome(d.outcome),
			"Peer", s.nodeName(other.node), "PeerOutcome", describeOutcome(other.outcome), "Step", i18n.Step(other.step)))
	}
}

// ac2Monitor checks the atomic-commit invariant "ac2": no node changes its decision on a
// transaction.
type ac2Monitor struct{ baseMonitor }

// onDecision reports a violation if a node commits a transaction that it had aborted, or aborts one
// that it had committed.
func (m *ac2Monitor) onDecision(s *Set, t *distributedTxn, d txnDecision) {
	if !m.beginCheck() {
		return
	}
	for _, other := range t.decisions {
		if other.node == d.node {
			m.violate(s, i18n.New("invariant.ac2.reversed", "Txn", transactionName(t), "Node", s.nodeName(d.node),
				"Outcome", describeOutcome(d.outcome), "EarlierOutcome", describeOutcome(other.outcome), "Step", i18n.Step(other.step)))
			return
		}
	}
}

// ac3Monitor checks the atomic-commit invariant "ac3": a transaction commits only after every
// participant has voted YES or read-only.
type ac3Monitor struct{ baseMonitor }

// onDecision reports a violation if a node commits a transaction on which some participant has
// voted NO or has not voted.
func (m *ac3Monitor) onDecision(s *Set, t *distributedTxn, d txnDecision) {
	if d.outcome != protocols.Commit || !m.beginCheck() {
		return
	}
	if !t.started {
		m.violate(s, i18n.New("invariant.ac3.not-started", "Node", s.nodeName(d.node), "Txn", transactionName(t)))
		return
	}
	for _, node := range t.participants {
		switch b := t.voteOf(node); {
		case b == nil:
			m.violate(s, i18n.New("invariant.ac3.missing-vote",
				"Node", s.nodeName(d.node), "Txn", transactionName(t), "Participant", s.nodeName(node)))
			return
		case b.vote == protocols.VoteNo:
			m.violate(s, i18n.New("invariant.ac3.voted-no",
				"Node", s.nodeName(d.node), "Txn", transactionName(t), "Participant", s.nodeName(node), "Step", i18n.Step(b.step)))
			return
		}
	}
}

// ac4Monitor checks "ac4": a transaction does not abort if all participants voted YES and no fault
// or timeout occurred. Only the first decision on a transaction is checked, because the other nodes
// follow it.
type ac4Monitor struct{ baseMonitor }

// onDecision reports a violation if the first decision on a transaction is to abort, although no NO
// vote, missing vote, timeout or fault justifies that.
func (m *ac4Monitor) onDecision(s *Set, t *distributedTxn, d txnDecision) {
	if len(t.decisions) > 0 || !t.started || t.timedOut || s.commits.hadFault {
		return
	}
	for _, node := range t.participants {
		if b := t.voteOf(node); b == nil || b.vote == protocols.VoteNo {
			return
		}
	}
	if m.beginCheck() && d.outcome == protocols.Abort {
		m.violate(s, i18n.New("invariant.ac4.needless-abort",
			"Node", s.nodeName(d.node), "Txn", transactionName(t), "Participants", s.describeNodes(t.participants)))
	}
}

// minSettleTicks is the time, in timer ticks, that a protocol gets to make progress after the last
// fault. Only then can a liveness invariant be violated.
const minSettleTicks = 50

// decisionTimeout returns how long a distributed transaction may stay undecided after it starts.
// That is minSettleTicks ticks of the protocol's timer, or more if the protocol declares that it
// needs more.
func decisionTimeout(setup *sim.Setup) time.Duration {
	ticks := minSettleTicks
	if setup.Protocol.Lab.SettleTicks != nil {
		ticks = max(ticks, setup.Protocol.Lab.SettleTicks(setup.Parameters))
	}
	return time.Duration(ticks) * setup.Tick
}

// ac5Monitor checks "ac5": once all faults are over, every participant that voted YES decides, and
// every participant that has not voted releases the transaction's locks.
type ac5Monitor struct{ baseMonitor }

// finalVerdict checks termination of atomic commitment (property AC5) at the end of the run. It
// reports a violation if a participant is still blocked by a transaction, provided that the last
// fault ended long enough ago for the transaction to be decided.
func (m *ac5Monitor) finalVerdict(s *Set) verdict.Verdict {
	f, c := m.result, s.commits
	timeout, faultEnd := decisionTimeout(s.view.Setup()), s.view.HealthySince()
	clusterSettled, now := c.hasSettled(s)
	isExcused := false
	reportBlocked := func(detail i18n.Message) {
		f.Exercised++
		if f.Status != verdict.Violated {
			f.Status, f.Step, f.Detail = verdict.Violated, s.step.Number, detail
		}
	}
	for _, t := range c.transactions {
		settled := clusterSettled && now >= t.startTime+timeout
		for i := range t.votes {
			b := &t.votes[i]
			switch {
			case b.vote != protocols.VoteYes:
			case b.decided:
				f.Exercised++
			case settled:
				reportBlocked(i18n.New("invariant.ac5.undecided", "Node", s.nodeName(b.node), "Txn", transactionName(t),
					"Step", i18n.Step(b.step), "Time", now, "FaultEnd", faultEnd))
			case (faultEnd == sim.Forever || len(c.halted) > 0) && s.view.Node(b.node) != nil:
				isExcused = true
			}
		}
		for _, node := range t.participants {
			// Transactions whose coordinator has crashed get a lock one after the other, and each keeps it
			// until it times out. So the protocol's own time counts from the last fault here.
			if !settled || now < faultEnd+timeout || t.voteOf(node) != nil {
				continue
			}
			if p := ResourceOf(s.view.Node(node)); p != nil && p.Locked(t.id) > 0 {
				reportBlocked(i18n.New("invariant.ac5.locks-held", "Node", s.nodeName(node), "Txn", transactionName(t),
					"Count", p.Locked(t.id), "Time", now, "FaultEnd", faultEnd))
			}
		}
	}
	if isExcused { // The run does not show that the participant would decide once the fault ends.
		f.Exercised = 0
	}
	return f
}

// inDoubtLocksMonitor checks "in-doubt-locks": from its YES vote until its decision, a participant
// holds at least as many locks for the transaction as when it voted.
type inDoubtLocksMonitor struct{ baseMonitor }

// onTxnStep checks that a participant still holds its locks for every transaction on which it has
// voted YES and whose decision it has not learned.
func (m *inDoubtLocksMonitor) onTxnStep(s *Set, node protocols.NodeID) {
	p := ResourceOf(s.view.Node(node))
	if p == nil {
		return
	}
	for _, t := range s.commits.unfinished {
		b := t.voteOf(node)
		if b == nil || !b.isInDoubt() || !m.beginCheck() {
			continue
		}
		if !b.asYesVote(t).HoldsEnoughLocks(p.Locked(t.id)) {
			m.violate(s, i18n.New("invariant.in-doubt-locks.released", "Node", s.nodeName(node), "Txn", transactionName(t),
				"Held", p.Locked(t.id), "Needed", max(b.locks, 1), "Step", i18n.Step(b.step)))
		}
	}
}

// conservationMonitor checks the invariant "conservation": the sum of all bank account balances
// stays the same. It reads a node's balances after each step that involves a transaction, and keeps
// the last values while the node is down. Nodes without accounts are ignored.
type conservationMonitor struct {
	baseMonitor
	// disabled turns the check off. It is set once a client has sent a request that may
	// legitimately change the sum of all account balances.
	disabled bool
	// balances holds the latest total of the account balances on each node, indexed by node ID
	// minus 1.
	balances []int64
	// hasBalance[i] is true once the account balances of node i+1 have been read.
	hasBalance []bool
	// total is the sum of all account balances that must be conserved.
	total int64
	// hasTotal is true once total, the sum of balances that must be conserved, has been computed.
	hasTotal bool
}

// onRequest is called with each command that a client sends. If the command may change the sum of
// all account balances, which a transfer does not, onRequest turns off the check that money is
// conserved.
func (m *conservationMonitor) onRequest(command protocols.Command) {
	c, ok := command.(commit.BalancePreserving)
	m.disabled = m.disabled || !ok || !c.PreservesBalance()
}

// onTxnStep reads the account balances of a node that has just worked on a transaction. It checks
// that the sum over all nodes is unchanged.
func (m *conservationMonitor) onTxnStep(s *Set, node protocols.NodeID) {
	c := s.commits
	p := ResourceOf(s.view.Node(node))
	if p == nil || m.disabled {
		return
	}
	if m.balances == nil {
		m.balances, m.hasBalance = make([]int64, len(s.view.Setup().Names)), make([]bool, len(s.view.Setup().Names))
	}
	m.hasTotal = m.hasTotal && m.hasBalance[node-1] // A node's first balance adds to the expected sum.
	m.balances[node-1], m.hasBalance[node-1] = p.Balance(), true
	sum, unapplied := m.sum(c)
	if !m.hasTotal {
		m.total, m.hasTotal = sum, true
		return
	}
	if !m.beginCheck() || sum == m.total {
		return
	}
	if unapplied == 0 {
		m.violate(s, i18n.New("invariant.conservation.changed", "Sum", sum, "Initial", m.total))
	} else {
		m.violate(s, i18n.New("invariant.conservation.changed-with-unapplied", "Sum", sum, "Initial", m.total, "Unapplied", unapplied))
	}
}

// sum adds up the balances of all bank accounts. Its first result includes the amounts of
// transactions that are committed but that a participant has not yet applied. Its second result is
// the total of those amounts alone.
func (m *conservationMonitor) sum(c *commitTracker) (sum, unapplied int64) {
	for _, t := range c.unfinished {
		if !t.isCommitted() {
			continue
		}
		for i := range t.votes {
			unapplied += t.votes[i].pendingAmount
		}
	}
	sum = unapplied
	for _, balance := range m.balances {
		sum += balance
	}
	return sum, unapplied
}

// finalVerdict returns the verdict on the invariant that bank transfers never change the sum of all
// account balances. A violation also says whether the sum has since returned to its initial value.
// If no violation was found but a node has stopped itself, the invariant counts as untested,
// because that node's balance is unknown.
func (m *conservationMonitor) finalVerdict(s *Set) verdict.Verdict {
	f := m.result
	if sum, _ := m.sum(s.commits); f.Status == verdict.Violated && !m.disabled && sum == m.total {
		f.Detail = i18n.Sentences(f.Detail, i18n.New("invariant.conservation.temporary"))
	}
	for i, name := range s.view.Setup().Names {
		if f.Status == verdict.Holds && s.commits.halted[protocols.NodeID(i+1)] {
			f.Exercised, f.Detail = 0, i18n.New("invariant.conservation.balance-lost", "Node", name)
		}
	}
	return f
}

// transactionName formats the ID of a transaction as its coordinator and sequence number, such as
// "1.7".
func transactionName(t *distributedTxn) string {
	return display.Slot(t.id)
}

// describeOutcome returns the translatable word for a transaction's outcome, commit or abort.
func describeOutcome(outcome string) i18n.Message {
	return i18n.Lookup("invariant.outcome."+outcome, outcome)
}
