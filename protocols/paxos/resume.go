package paxos

import (
	"math/bits"

	"quorumlab/protocols"
)

// If most voting disks are lost, a ballot that all nodes have promised may still go on (the
// rule is in protocols/resume.go). Its first phase collects the votes that any disk has kept.
// In the slots of a configuration without a quorum, every member must then accept a value, with
// the disk that made the promise. The readmissions go through the log as usual, and alpha slots
// later there is a quorum again.

// stranded reports whether all nodes have answered the attempt and know their votes, and some of
// a configuration's disks are left, but no majority and too few for its quorums.
func (n *Node) stranded(c *Configuration) bool {
	g := &n.Leading
	if !g.Resuming || bits.OnesCount64(g.Answered) < len(n.Nodes) {
		return false
	}
	for _, unsure := range g.Unsure {
		if unsure.Slot > n.Chosen {
			return false
		}
	}
	count, _ := n.answered(c)
	return count > 0 && count <= len(c.Members)/2 && count < max(n.q1(c), n.q2(c))
}

// counts reports whether a vote cast with a disk counts in a configuration.
func (n *Node) counts(c *Configuration, position int, disk uint64) bool {
	if n.stranded(c) {
		return n.Leading.Disks[position] == disk
	}
	return c.has(n.Nodes[position], disk)
}

// needed returns how many votes choose a value in a configuration.
func (n *Node) needed(c *Configuration) int {
	if n.stranded(c) {
		return len(c.Members)
	}
	return n.q2(c)
}

// changed ends a reign that began by resuming, and reports true, if a node has lost its disk or
// some votes since it promised: votes counted so far rely on all those promises.
func (n *Node) changed(position int, disk uint64, unsure Bound, out *protocols.Effects) bool {
	g := &n.Leading
	if !g.Resuming || g.Stage < Recovering || g.Answered&bit(position) == 0 || g.Disks[position] == disk && unsure.Slot <= n.Chosen {
		return false
	}
	n.depose("another disk has failed since it resumed", out)
	return true
}

// tellResumed warns, at the end of the first phase, if it was completed without a quorum of voting disks.
func (n *Node) tellResumed(out *protocols.Effects) {
	g, last := &n.Leading, n.Chosen
	if len(g.Inherited) > 0 {
		last = g.Inherited[len(g.Inherited)-1].Slot
	}
	if n.stranded(n.at(n.Chosen + 1)) {
		out.Note(protocols.Note{Kind: protocols.Resumed, Term: uint64(g.Ballot), Slot: last})
	}
}

// invited returns the positions of those whose promises the attempt needs.
func (n *Node) invited() uint64 {
	if n.Leading.Resuming {
		return everybody
	}
	return n.electorate()
}
