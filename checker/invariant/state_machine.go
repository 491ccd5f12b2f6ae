package invariant

import (
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
)

// compareWithReplay compares a node's state machine with a reference copy that has executed the
// transactions that the node delivered. It returns the difference, or an empty message if there is
// none or if the comparison is impossible. Each comparison is counted in m, the checker of the
// invariant, as evidence that the invariant was tested.
func (s *Set) compareWithReplay(m *baseMonitor, node protocols.NodeID) i18n.Message {
	n := s.tree.cursorOf(node)
	if n.unknown || !s.replay.canReplay(s) || !m.beginCheck() {
		return i18n.Message{}
	}
	return s.replay.describeDifference(s, node, n.at)
}

// snapshotMonitor checks "snapshot": after restoring a snapshot, a node has the same state as a
// replay of the transactions that the snapshot covers.
type snapshotMonitor struct{ baseMonitor }

// onStepEnd checks a node that has just restored a snapshot. Its state must equal the result of
// executing the transactions that the snapshot covers.
func (m *snapshotMonitor) onStepEnd(s *Set, node protocols.NodeID) {
	if !s.summary.restored {
		return
	}
	if difference := s.compareWithReplay(&m.baseMonitor, node); !difference.IsZero() {
		m.violate(s, i18n.New("invariant.snapshot.wrong-state",
			"Node", s.nodeName(node), "Count", s.tree.cursorOf(node).at.depth, "Difference", difference))
	}
}

// compareInterval is the number of delivered transactions between two routine checks that a node's
// state equals the result of executing those transactions.
const compareInterval = 16

// exactlyOnceMonitor checks "exactly-once": if a request is delivered more than once, only the
// first delivery changes the state, and every reply carries the result of that delivery.
type exactlyOnceMonitor struct{ baseMonitor }

// onStepEnd checks that each client request takes effect exactly once. The checker executes the
// delivered transactions on its own copy of the state machine, and compares the results with the
// replies that the node has just sent. After a duplicate request, and at regular intervals, it also
// compares that copy with the node's state.
func (m *exactlyOnceMonitor) onStepEnd(s *Set, node protocols.NodeID) {
	if !s.replay.canReplay(s) {
		return
	}
	if s.summary.replied {
		for i := range s.step.Effects {
			if e, ok := s.step.Effects[i].(protocols.Reply); ok && e.Refusal == "" {
				m.checkReply(s, node, &e)
			}
		}
	}
	if s.summary.delivered {
		m.checkMembershipChanges(s, node)
	}
	at := s.tree.cursorOf(node).at
	routine := s.summary.delivered && at.depth > 0 && at.depth%compareInterval == 0 && at == s.tree.tip(int(at.branch))
	if !s.summary.deliveredRetry && !routine {
		return
	}
	if difference := s.compareWithReplay(&m.baseMonitor, node); !difference.IsZero() {
		m.violate(s, i18n.New("invariant.exactly-once.wrong-state",
			"Node", s.nodeName(node), "Count", at.depth, "Difference", difference))
	}
}

// checkMembershipChanges checks that the node has not changed the members for a request that was
// executed before, or that its client has replaced by a later one. The members are not part of the state
// machine, so the comparison of states would miss that. A node reports a change directly after the
// delivery that causes it.
func (m *exactlyOnceMonitor) checkMembershipChanges(s *Set, node protocols.NodeID) {
	var previous protocols.Note
	for _, effect := range s.step.Effects {
		note, isNote := effect.(protocols.Note)
		if !isNote {
			continue
		}
		if note.Kind == protocols.MembershipChanged && previous.Kind == protocols.Delivered {
			m.checkMembershipChange(s, node, previous)
		}
		previous = note
	}
}

// checkMembershipChange checks one delivery after which the node has reported new members.
func (m *exactlyOnceMonitor) checkMembershipChange(s *Set, node protocols.NodeID, delivered protocols.Note) {
	carrier, ok := delivered.Value.(protocols.CommandCarrier)
	if !ok || s.tree.cursorOf(node).unknown {
		return
	}
	client, request := carrier.Origin()
	_, isChange := carrier.ClientCommand().(protocols.Reconfigure)
	if !isChange || client == 0 || !m.beginCheck() {
		return
	}
	tx := s.tree.findOrAdd(&delivered)
	if int(tx) >= len(s.replay.executions) || !s.replay.executions[tx].executed {
		m.violate(s, i18n.New("invariant.exactly-once.members", "Node", s.nodeName(node), "Client", s.clientName(client), "Request", request))
	}
}

// checkReply compares a node's reply to a client with the result of a reference execution of the
// delivered transactions. It does nothing if the node has not delivered the request.
func (m *exactlyOnceMonitor) checkReply(s *Set, node protocols.NodeID, e *protocols.Reply) {
	n := s.tree.cursorOf(node)
	if n.unknown {
		return
	}
	for tx := s.replay.firstExecution(s.tree.requestNumber(requestID{e.Client, e.Request})); tx != 0; tx = s.replay.executions[tx].next {
		if !s.tree.contains(n.at, tx) || !m.beginCheck() {
			continue
		}
		if result := s.replay.executions[tx].result; !equal(result, e.Result) && !replacesLargeResult(e.Result, result) {
			m.violate(s, i18n.New("invariant.exactly-once.wrong-reply", "Node", s.nodeName(node), "Client", s.clientName(e.Client),
				"Request", e.Request, "Got", formatValue(e.Result), "Want", formatValue(result)))
		}
		return
	}
}
