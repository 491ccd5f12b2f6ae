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

// onNewDelivery counts one more delivered transaction to which the integrity invariant (only
// broadcast transactions are delivered) applied. If the count stays 0, the invariant is reported as
// not exercised by the run.
func (m *integrityMonitor) onNewDelivery(*Set, newDelivery) { m.result.Exercised++ }

// onUnknownDelivery reports a violation, because the node has delivered a transaction that no node
// has broadcast.
func (m *integrityMonitor) onUnknownDelivery(s *Set, node protocols.NodeID, tx int32) {
	m.violate(s, i18n.New("invariant.integrity.not-broadcast", "Node", s.nodeName(node), "Txn", s.describeTxn(tx)))
}

// totalOrderMonitor checks Zab's total order ("zab-total-order"): if one node delivers transaction
// A before B, then every node that delivers B has delivered A first. Also, no node may deliver a
// transaction twice.
//
// The monitor tests an equivalent condition: each transaction is always delivered after the same
// sequence of earlier ones. To see why, suppose that B follows two different sequences. Then some A
// precedes B in only one of them, or two earlier transactions are swapped, and either case violates
// total order.
type totalOrderMonitor struct{ baseMonitor }

// onNewDelivery reports a violation if the transaction of d had already been delivered, by any
// node, after a different sequence of earlier transactions.
func (m *totalOrderMonitor) onNewDelivery(s *Set, d newDelivery) {
	h := &s.tree
	if !m.beginCheck() || !h.occursElsewhere(d) {
		return
	}
	first := h.transactions[d.tx].firstPosition
	other := h.deliveryAt(first, first.depth)
	if h.isPrefix(first, d.at) {
		m.violate(s, i18n.New("invariant.total-order.duplicate", "Node", s.nodeName(d.node), "Txn", s.describeTxn(d.tx),
			"Peer", s.nodeName(other.node), "Step", i18n.Step(other.step)))
		return
	}
	fork := h.commonPrefixLen(first, d.at)
	if missing := h.deliveryAt(first, fork+1); missing.tx != d.tx {
		m.violate(s, i18n.New("invariant.total-order.skipped", "Node", s.nodeName(d.node), "Txn", s.describeTxn(d.tx),
			"Earlier", s.describeTxn(missing.tx), "Peer", s.nodeName(other.node), "Step", i18n.Step(other.step)))
		return
	}
	m.violate(s, i18n.New("invariant.total-order.inserted", "Node", s.nodeName(d.node), "Txn", s.describeTxn(d.tx),
		"Earlier", s.describeTxn(h.deliveryAt(d.at, fork+1).tx), "Peer", s.nodeName(other.node), "Step", i18n.Step(other.step)))
}

// prefixMonitor checks "prefix": of the sequences of transactions that any two nodes deliver, one
// is a prefix of the other.
type prefixMonitor struct{ baseMonitor }

// onNewDelivery checks that the nodes deliver transactions in the same order. d describes a
// transaction that a node has just delivered. It is a violation if some node has delivered a
// different transaction after the same sequence of earlier ones.
func (m *prefixMonitor) onNewDelivery(s *Set, d newDelivery) {
	if !m.beginCheck() || !d.forked {
		return
	}
	other, _ := s.tree.deliveryAfter(d.from)
	m.violate(s, i18n.New("invariant.prefix.diverged", "Position", d.at.depth, "Node", s.nodeName(d.node), "Txn", s.describeTxn(d.tx),
		"Peer", s.nodeName(other.node), "PeerTxn", s.describeTxn(other.tx), "Step", i18n.Step(other.step)))
}

// zabAgreementMonitor checks Zab's agreement property ("zab-agreement"): if node P delivers
// transaction A and node Q delivers B, then P also delivers B or Q also delivers A. So of any two
// nodes, one must have delivered everything that the other has.
type zabAgreementMonitor struct{ baseMonitor }

// onNewDelivery reports a violation if the node's delivered sequence and some other delivered
// sequence now each contain a transaction that the other lacks.
func (m *zabAgreementMonitor) onNewDelivery(s *Set, d newDelivery) {
	h := &s.tree
	if !m.beginCheck() || len(h.branches) == 1 {
		return
	}
	for i := range h.branches {
		tip := h.tip(i)
		if !d.forked && h.contains(tip, d.tx) {
			continue // The new transaction is in this branch too, so the comparison has not changed.
		}
		own, differs := h.firstMissing(d.at, tip)
		other, both := h.firstMissing(tip, d.at)
		if differs && both {
			if other.node == d.node {
				m.violate(s, i18n.New("invariant.zab-agreement.diverged-from-itself", "Node", s.nodeName(d.node), "Txn", s.describeTxn(own.tx),
					"EarlierTxn", s.describeTxn(other.tx), "Step", i18n.Step(other.step)))
				return
			}
			m.violate(s, i18n.New("invariant.zab-agreement.diverged", "Node", s.nodeName(d.node), "Txn", s.describeTxn(own.tx),
				"Peer", s.nodeName(other.node), "PeerTxn", s.describeTxn(other.tx), "Step", i18n.Step(other.step)))
			return
		}
	}
}
