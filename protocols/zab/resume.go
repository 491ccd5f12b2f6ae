package zab

import (
	"slices"

	"quorumlab/protocols"
)

// If most voting disks are lost, all nodes together may still form an epoch (the rule is in
// protocols/resume.go). An election counts only voting disks, so a roll call selects the
// leader instead. Like an election it guarantees nothing: safety rests on discovery and
// synchronization, which now need every node. The epoch's first transaction readmits the new
// disks, and every member must acknowledge it. The specification (zab-spec) has no such quorum, so a
// run that resumes does not refine it.

// RollCall travels from node to node in search of the best history, and only looking nodes
// pass it on. The last one sends it to all, with nobody Left.
type RollCall struct {
	// Best is the best history so far. Its Leader is 0 if that log is damaged.
	Best Vote
	Left []protocols.NodeID
}

// callRoll begins a roll call, if the node has one of the few voting disks that are left.
func (n *Node) callRoll(out *protocols.Effects) {
	if n.Bereft && n.eligible() {
		RollCall{Left: n.Nodes}.pass(n, out)
	}
}

func (m RollCall) arrive(n *Node, _ int, out *protocols.Effects) {
	switch _, known := n.lookup(m.Best.Leader); {
	case n.Role != Looking:
	case len(m.Left) > 0:
		m.pass(n, out)
	case known:
		n.settle(m.Best, out)
	}
}

// pass adds the node's history to the roll call, and sends it on.
func (m RollCall) pass(n *Node, out *protocols.Effects) {
	if !n.Options.Resume || n.Had == unknown {
		return
	}
	own := Vote{Zxid: n.Had, PeerEpoch: n.CurrentEpoch}
	if n.Had == 0 {
		own.Leader, own.Zxid = n.Self, n.History.Last()
	}
	if own.better(m.Best) {
		m.Best = own
	}
	m.Left = slices.DeleteFunc(slices.Clone(m.Left), func(id protocols.NodeID) bool { return id == n.Self })
	switch {
	case len(m.Left) > 0:
		out.Send(m.Left[0], m)
	case m.Best.Leader != 0:
		out.SendOthers(n.Self, n.Nodes, m)
		n.settle(m.Best, out)
	}
}

// unanimous reports whether the leader resumes, and all nodes back something. Once the epoch
// is established the members are enough: the others acknowledge nothing.
func (n *Node) unanimous(backs func(position int) bool) bool {
	if !n.Leading.Resuming {
		return false
	}
	for p := range n.Nodes {
		if !backs(p) && (n.Phase != Broadcast || n.member(p)) {
			return false
		}
	}
	return true
}

// mayResume reports whether all nodes have come to this leader, and know how long their logs are.
func (n *Node) mayResume() bool {
	for p, l := range n.Leading.Learners {
		if !l.Informed || n.Disks[p].Damaged() {
			return false
		}
	}
	return n.Options.Resume
}
