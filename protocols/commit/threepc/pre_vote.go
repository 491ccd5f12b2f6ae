package threepc

import "quorumlab/protocols"

// needsPreVote reports whether the process must hear a quorum in ballot 0, which binds nobody, before it takes over.
// It must after its first attempt. One that can send but not receive would otherwise preempt every other leader
// (compare Ongaro, "Consensus: Bridging Theory and Practice", 2014, section 9.6).
func (n *Node) needsPreVote(p *Process) bool {
	return n.Settings.Termination != terminationSimple && p.Timeouts > 1
}

// isPreVoting reports whether l is collecting pre-votes. It does so until the next timeout of its process p.
func (n *Node) isPreVoting(l *Leader, p *Process) bool {
	return l.Phase == Polling && l.Ballot == 0 && p != nil && n.needsPreVote(p)
}

// countPreVotes takes over the transaction if the reports that l has would allow a decision.
func (n *Node) countPreVotes(l *Leader, p *Process, out *protocols.Effects) {
	if p.State.IsDecided() || n.chooseTarget(l) == "" {
		return
	}
	highest := p.LastElected
	for _, received := range l.Reports {
		highest = max(highest, received.Report.LastElected)
	}
	n.takeOver(p, highest, out)
}
