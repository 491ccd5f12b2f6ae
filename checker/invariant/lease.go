package invariant

import (
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
)

// leaseMonitor checks "lease": no two nodes hold a lease at the same real time. A node holds a
// lease from when it reports acquiring it until its own clock reaches the reported expiry time, or
// until it gives up the lease or stops. Unlike a node, the monitor can read all clocks.
type leaseMonitor struct {
	baseMonitor
	holders []leaseHolder
}

// leaseHolder records a lease that a node has acquired in some term.
type leaseHolder struct {
	nodeTerm
	// until is the time at which the lease expires, on the holder's clock.
	until time.Duration
	// step is the number of the simulator step in which the node first acquired the lease.
	step uint64
}

// onNote records that a node has acquired, renewed or given up a lease.
func (m *leaseMonitor) onNote(s *Set, node protocols.NodeID, note *protocols.Note) {
	switch note.Kind {
	case protocols.LeaseExpired:
		m.removeHolder(node)
	case protocols.LeaseAcquired:
		until, ok := note.Value.(int64)
		if !ok || !m.beginCheck() {
			return
		}
		for i := range m.holders {
			if m.holders[i].node == node {
				m.holders[i].until, m.holders[i].term = time.Duration(until), note.Term
				m.checkOverlap(s)
				return
			}
		}
		m.holders = append(m.holders, leaseHolder{nodeTerm{node, note.Term}, time.Duration(until), s.step.Number})
		m.checkOverlap(s)
	}
}

// removeHolder forgets the lease of a node, if it has one.
func (m *leaseMonitor) removeHolder(node protocols.NodeID) {
	m.holders = slices.DeleteFunc(m.holders, func(h leaseHolder) bool { return h.node == node })
}

// onFault removes the lease of a node that has stopped. After an injected fault it checks the
// leases again, because setting a clock back can revive an expired lease.
func (m *leaseMonitor) onFault(s *Set) {
	if s.step.Stopped != 0 {
		m.removeHolder(s.step.Stopped)
	}
	if s.step.Fault != nil {
		m.checkOverlap(s)
	}
}

// checkOverlap reports a violation if two nodes currently hold an unexpired lease.
func (m *leaseMonitor) checkOverlap(s *Set) {
	var before *leaseHolder
	for i := range m.holders {
		h := &m.holders[i]
		if s.view.Clock(h.node, s.step.Time) >= h.until {
			continue
		}
		if before != nil {
			m.violate(s, i18n.New("invariant.lease.overlap",
				"Peer", s.nodeName(before.node), "PeerTerm", s.narrator().Term(before.term), "PeerStep", i18n.Step(before.step),
				"Node", s.nodeName(h.node), "Term", s.narrator().Term(h.term), "Step", i18n.Step(h.step)))
			return
		}
		before = h
	}
}
