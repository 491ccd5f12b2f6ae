package twopc

import (
	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/commit/internal/txnmanager"
)

// ListInDoubt implements protocols.Resolver.
func (n *Node) ListInDoubt() []protocols.InDoubt { return n.DescribeInDoubt(n) }

// Deciders returns the coordinator. It implements txnmanager.Protocol.
func (*Node) Deciders(id resource.ID) []protocols.NodeID { return []protocols.NodeID{id.Coordinator()} }

// Witnesses returns the coordinator and the participants that write. It implements txnmanager.Protocol.
func (n *Node) Witnesses(id resource.ID) []protocols.NodeID {
	return txnmanager.Union(n.Store.Branches[id].Writers, id.Coordinator())
}

// Tentative returns nothing, because a participant logs no step between its vote and the decision. It implements txnmanager.Protocol.
func (*Node) Tentative(resource.ID) (resource.Decision, bool) { return resource.Undecided, false }

// LoggedDecisions implements resource.DecisionRecord.
func (d Decision) LoggedDecisions() map[resource.ID]resource.Decision {
	return Checkpoint{Decisions: []Decision{d}}.LoggedDecisions()
}

// LoggedDecisions implements resource.DecisionRecord.
func (c Checkpoint) LoggedDecisions() map[resource.ID]resource.Decision {
	decisions := map[resource.ID]resource.Decision{}
	for i := range c.Decisions {
		decisions[c.Decisions[i].Transaction] = c.Decisions[i].Decision
	}
	return decisions
}

// TellOutcome answers as in cooperative termination. It implements txnmanager.Protocol.
func (n *Node) TellOutcome(to protocols.NodeID, id resource.ID, out *protocols.Effects) {
	n.onInquire(to, Inquire{Transaction: id}, out)
}

// startHeuristicTimer starts the timeout after which a participant in doubt decides unilaterally,
// if that is enabled. A coordinator never does so for its own part of a transaction, because that
// part waits for no other node.
func (n *Node) startHeuristicTimer(id resource.ID, out *protocols.Effects) {
	if n.Settings.Heuristic != resource.Undecided && !n.Coordinates(id) && !n.Store.HasGuessed(id) {
		n.setTimer(timerHeuristic, id, n.Settings.HeuristicAfter, out)
	}
}

// noteReportedDamage reports in the trace if the sender of m had unilaterally decided the opposite.
func noteReportedDamage(m Ack, out *protocols.Effects) {
	if m.Global != resource.Undecided && m.Global != m.Decision {
		txnmanager.Note(protocols.HeuristicDamage, m.Transaction, string(m.Global), out)
	}
}
