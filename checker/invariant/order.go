package invariant

import (
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
)

// This file holds the invariants that compare the nodes' deliveries with each other. They are
// checked only when the delivery tree grows, because a delivery that follows an existing path
// cannot violate them.

// integrityMonitor checks "zab-integrity": a node delivers a transaction only if some primary has
// broadcast it.
type integrityMonitor struct{ baseMonitor }

// onNewDelivery counts a delivery as an occasion on which the invariant was tested, so that its
// verdict is not vacuous.
func (r *integrityMonitor) onNewDelivery(*Set, newDelivery) { r.result.Exercised++ }

// onUnknownDelivery reports a violation, because the node has delivered a transaction that no node
// has broadcast.
func (r *integrityMonitor) onUnknownDelivery(s *Set, node protocols.NodeID, tx int32) {
	r.violate(s, i18n.New("invariant.integrity.not-broadcast", "Node", s.nodeName(node), "Txn", s.describeTxn(tx)))
}

// totalOrderMonitor checks "zab-total-order": if one node delivers a before b, every node that
// delivers b has delivered a first, and no node delivers a transaction twice.
//
// This holds exactly if no transaction is ever delivered after two different prefixes. Suppose that
// two different sequences end in b. Where they diverge, at least one continues with some a other
// than b. Either the other sequence lacks a, which violates total order, or it has a later, in
// which case a follows two different prefixes and was reported earlier.
type totalOrderMonitor struct{ baseMonitor }

// onNewDelivery reports a violation if the transaction just delivered had already been delivered
// after a different prefix, by this node or another.
func (r *totalOrderMonitor) onNewDelivery(s *Set, g newDelivery) {
	h := &s.tree
	if !r.beginCheck() || !h.occursElsewhere(g) {
		return
	}
	first := h.transactions[g.tx].firstPosition
	other := h.deliveryAt(first, first.depth)
	if h.isPrefix(first, g.at) {
		r.violate(s, i18n.New("invariant.total-order.duplicate", "Node", s.nodeName(g.node), "Txn", s.describeTxn(g.tx),
			"Peer", s.nodeName(other.node), "Step", i18n.Step(other.step)))
		return
	}
	fork := h.commonPrefixLen(first, g.at)
	if missing := h.deliveryAt(first, fork+1); missing.tx != g.tx {
		r.violate(s, i18n.New("invariant.total-order.skipped", "Node", s.nodeName(g.node), "Txn", s.describeTxn(g.tx),
			"Earlier", s.describeTxn(missing.tx), "Peer", s.nodeName(other.node), "Step", i18n.Step(other.step)))
		return
	}
	r.violate(s, i18n.New("invariant.total-order.inserted", "Node", s.nodeName(g.node), "Txn", s.describeTxn(g.tx),
		"Earlier", s.describeTxn(h.deliveryAt(g.at, fork+1).tx), "Peer", s.nodeName(other.node), "Step", i18n.Step(other.step)))
}

// prefixMonitor checks "prefix": of the sequences of transactions that any two nodes deliver, one
// is a prefix of the other.
type prefixMonitor struct{ baseMonitor }

// onNewDelivery reports a violation if a different transaction had already been delivered after the
// same prefix.
func (r *prefixMonitor) onNewDelivery(s *Set, g newDelivery) {
	if !r.beginCheck() || !g.forked {
		return
	}
	other, _ := s.tree.deliveryAfter(g.from)
	r.violate(s, i18n.New("invariant.prefix.diverged", "Position", g.at.depth, "Node", s.nodeName(g.node), "Txn", s.describeTxn(g.tx),
		"Peer", s.nodeName(other.node), "PeerTxn", s.describeTxn(other.tx), "Step", i18n.Step(other.step)))
}

// zabAgreementMonitor checks "zab-agreement": if one node delivers a and another delivers b, then
// the first also delivers b or the second also delivers a. So if two delivered sequences diverge,
// one must still contain all transactions of the other.
type zabAgreementMonitor struct{ baseMonitor }

// onNewDelivery reports a violation if the node's delivered sequence and some other delivered
// sequence now each contain a transaction that the other lacks.
func (r *zabAgreementMonitor) onNewDelivery(s *Set, g newDelivery) {
	h := &s.tree
	if !r.beginCheck() || len(h.branches) == 1 {
		return
	}
	for i := range h.branches {
		tip := h.tip(i)
		if !g.forked && h.contains(tip, g.tx) {
			continue // The new transaction is in this branch too, so the comparison has not changed.
		}
		own, differs := h.firstMissing(g.at, tip)
		other, both := h.firstMissing(tip, g.at)
		if differs && both {
			r.violate(s, i18n.New("invariant.zab-agreement.diverged", "Node", s.nodeName(g.node), "Txn", s.describeTxn(own.tx),
				"Peer", s.nodeName(other.node), "PeerTxn", s.describeTxn(other.tx), "Step", i18n.Step(other.step)))
			return
		}
	}
}
