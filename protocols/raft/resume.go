package raft

import (
	"slices"

	"quorumlab/protocols"
)

// If most voters have lost their disks, all nodes together may still elect a leader and commit
// its entries, among them the change of members that admits the new disks (the rule is in
// protocols/resume.go). A node votes only for a log as up to date as its own, so the best log
// wins. If that is on a disk without a vote, its node stands for election and then hands over.

// mayResume reports whether all nodes have granted their pre-votes, at least one with a voting disk.
func (n *Node) mayResume() bool {
	return n.Options.Resume && !slices.ContainsFunc(n.Peers, func(p Peer) bool { return !p.Granted }) &&
		slices.ContainsFunc(n.Peers, func(p Peer) bool { return n.configuration().has(p.Server) })
}

// resume starts an election that needs the votes of the servers that granted the pre-votes.
func (n *Node) resume(out *protocols.Effects) {
	var all []Server
	for _, p := range n.Peers {
		all = append(all, p.Server)
	}
	n.Meta.Term += protocols.ResumeLeap
	n.campaign(false, out)
	n.Resuming = all
}

// unanimous reports whether the node resumes, and something holds for all those servers.
func (n *Node) unanimous(holds func(*Peer) bool) bool {
	for i, server := range n.Resuming {
		if p := &n.Peers[i]; p.Server != server || !holds(p) {
			return false
		}
	}
	return n.Resuming != nil
}
