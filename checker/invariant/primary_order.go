package invariant

import (
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/support/display"
)

// This file holds the invariants that distinguish primary-order broadcast from ordinary atomic
// broadcast, and those about the leaders of epochs.

// localOrderMonitor checks Zab's local primary order ("local-primary-order"): if a primary
// broadcasts transaction A before B, every node that delivers B has delivered A first. By
// induction, it is enough to check the transaction that was broadcast just before B.
type localOrderMonitor struct{ baseMonitor }

// onNewDelivery reports a violation if a node delivers a transaction without having delivered the
// one that the same primary broadcast just before.
func (m *localOrderMonitor) onNewDelivery(s *Set, d newDelivery) {
	h := &s.tree
	t := &h.transactions[d.tx]
	if t.previous == 0 || !m.beginCheck() || h.contains(d.from, t.previous) {
		return
	}
	p := &h.primaries[t.primary]
	m.violate(s, i18n.New("invariant.local-order.gap", "Node", s.nodeName(d.node), "Txn", s.describeTxn(d.tx),
		"Earlier", s.describeTxn(t.previous), "Primary", s.nodeName(p.node), "Epoch", p.term))
}

// globalOrderMonitor checks "global-primary-order": a node that delivers transactions of two epochs
// delivers the transaction of the earlier epoch first.
type globalOrderMonitor struct{ baseMonitor }

// onNewDelivery reports a violation if a node delivers a transaction of a lower epoch than the one
// that it delivered last.
func (m *globalOrderMonitor) onNewDelivery(s *Set, d newDelivery) {
	h := &s.tree
	t := &h.transactions[d.tx]
	if t.primary == 0 || d.from.depth == 0 || !m.beginCheck() {
		return
	}
	// The previous delivery has the highest epoch so far, because it passed the same check.
	// Transactions that no node broadcast are skipped.
	for depth := d.from.depth; depth > 0; depth-- {
		last := h.deliveryAt(d.from, depth)
		if before := &h.transactions[last.tx]; before.primary == 0 {
			continue
		} else if before.term > t.term {
			m.violate(s, i18n.New("invariant.global-order.reversed", "Node", s.nodeName(d.node), "Txn", s.describeTxn(d.tx),
				"Epoch", t.term, "Previous", s.describeTxn(last.tx), "PreviousEpoch", before.term))
		}
		return
	}
}

// primaryIntegrityMonitor checks "primary-integrity": before a primary broadcasts in its epoch, it
// has delivered every transaction of an earlier epoch that any node ever delivers.
type primaryIntegrityMonitor struct{ baseMonitor }

// onBroadcast checks Zab's primary integrity when a primary broadcasts its first transaction. By
// then the primary must have delivered every transaction of earlier epochs that any other node has
// delivered. tx is the number by which s identifies the broadcast transaction.
func (m *primaryIntegrityMonitor) onBroadcast(s *Set, tx int32) {
	h := &s.tree
	t := &h.transactions[tx]
	p := &h.primaries[t.primary]
	if t.previous != 0 || !p.startKnown || !m.beginCheck() {
		return
	}
	for i := range h.branches {
		tip := h.tip(i)
		// Skip the prefix that this branch shares with its parent, which the loop has already
		// covered.
		first := max(h.commonPrefixLen(tip, p.start), h.branches[i].from.depth) + 1
		for depth := first; depth <= tip.depth; depth++ {
			it := h.deliveryAt(tip, depth)
			if m.startedWithout(s, p, it.tx) {
				m.violate(s, i18n.New("invariant.primary-integrity.behind", "Primary", s.nodeName(p.node), "Epoch", p.term,
					"Txn", s.describeTxn(tx), "Earlier", s.describeTxn(it.tx), "Peer", s.nodeName(it.node), "Step", i18n.Step(it.step)))
				return
			}
		}
	}
}

// onNewDelivery checks Zab's primary integrity for d, a transaction that a node has just delivered.
// Every primary of an epoch later than the transaction's must have delivered that transaction
// before its own first broadcast.
func (m *primaryIntegrityMonitor) onNewDelivery(s *Set, d newDelivery) {
	h := &s.tree
	t := &h.transactions[d.tx]
	if t.term >= h.maxTerm {
		m.result.Exercised++
		return
	}
	for i := range h.primaries {
		p := &h.primaries[i]
		if !p.startKnown || p.term <= t.term || !m.beginCheck() {
			continue
		}
		if m.startedWithout(s, p, d.tx) {
			m.violate(s, i18n.New("invariant.primary-integrity.late-delivery", "Node", s.nodeName(d.node),
				"Txn", s.describeTxn(d.tx), "Primary", s.nodeName(p.node), "Epoch", p.term))
			return
		}
	}
}

// startedWithout reports whether the primary p began to broadcast without having delivered a
// certain transaction of an earlier epoch. tx is that transaction's index in
// deliveryTree.transactions. The result is false if the transaction is not from an epoch before
// p's.
func (m *primaryIntegrityMonitor) startedWithout(s *Set, p *primary, tx int32) bool {
	t := &s.tree.transactions[tx]
	return t.primary != 0 && t.term < p.term && !s.tree.contains(p.start, tx)
}

// epochLeaderMonitor checks "one-leader-an-epoch" (no two nodes lead the same epoch) or
// "epoch-established-once" (no epoch is established twice, even by the same node).
type epochLeaderMonitor struct {
	baseMonitor
	// leaders holds the first leader of each epoch.
	leaders map[uint64]leaderRecord
	// establishOnce makes it a violation for even the same node to become leader of an epoch twice.
	establishOnce bool
}

// leaderRecord holds a leader, its epoch, and the simulator step in which it announced its
// leadership.
type leaderRecord struct {
	nodeTerm
	step uint64
}

// onNote records the first leader of each epoch, and reports a violation if another node leads
// that epoch too. If m.establishOnce is set, it is a violation even for the same node to establish
// the epoch again.
func (m *epochLeaderMonitor) onNote(s *Set, node protocols.NodeID, note *protocols.Note) {
	leader := nodeTerm{node, note.Term}
	m.result.Exercised++
	before, hadLeader := m.leaders[leader.term]
	switch {
	case !hadLeader:
		m.leaders[leader.term] = leaderRecord{leader, s.step.Number}
	case m.establishOnce:
		m.violate(s, i18n.New("invariant.epoch.reused", "Node", s.nodeName(leader.node), "Epoch", display.Term(leader.term),
			"Peer", s.nodeName(before.node), "Step", i18n.Step(before.step)))
	case before.node != leader.node && leader.term != 0: // A protocol without terms leaves the number 0.
		m.violate(s, i18n.New("invariant.epoch.two-leaders", "Node", s.nodeName(leader.node), "Term", s.narrator().Term(leader.term),
			"Peer", s.nodeName(before.node), "Step", i18n.Step(before.step)))
	}
}
