package ssr

import (
	"fmt"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
)

// Protocol returns Raft as in the thesis, or with the repair that Ongaro posted to raft-dev in 2015. If reports is false,
// the nodes do not say who their members are.
func Protocol(name string, fixed, reports bool) protocols.Protocol {
	p := protocols.Protocol{
		Name: name, Summary: "Raft with single-server changes", Links: protocols.Datagram,
		SupportsLearners: true, SupportsReconfigure: true,
		Types: protocols.Types{
			"ssr.Node": (*Node)(nil), "ssr.Entry": Entry{}, "ssr.Meta": Meta{}, "ssr.RequestVote": RequestVote{},
			"ssr.Vote": Vote{}, "ssr.Append": Append{}, "ssr.Ack": Ack{},
		},
		New: func(c protocols.Config) (protocols.Node, error) {
			read := c.ReadParameters(nil)
			return read.Result(&Node{Self: c.Self, Nodes: c.Nodes, Initial: c.Voters(), Tick: c.Tick, Fixed: fixed, Reports: reports, Sessions: kv.SessionsFromConfig(read)})
		},
		Lab: protocols.Lab{
			SummaryFields: []string{"term=Meta.Term", "leader=Leader", "commit=Commit"},
			Milestones:    protocols.Milestones(protocols.Leading, protocols.Delivered),
			OtherNotes:    []protocols.NoteKind{protocols.Halted},
			Invariants:    []protocols.Invariant{{Name: "leader-has-committed", Statement: "The leader of a later term has every committed entry.", Always: complete}},
		},
	}
	if reports {
		p.Lab.OtherNotes = append(p.Lab.OtherNotes, protocols.MembershipChanged)
	}
	return p
}

func complete(cluster protocols.Cluster) (bool, string) {
	for a, leader := range protocols.Running[*Node](cluster) {
		if leader.Leader != leader.Self {
			continue
		}
		for b, n := range protocols.Running[*Node](cluster) {
			if n.Commit > 0 && n.Meta.Term <= leader.Meta.Term && (leader.last() < n.Commit || leader.termAt(n.Commit) != n.termAt(n.Commit)) {
				return false, fmt.Sprintf("%s leads term %d without entry %d, which %s has committed", a, leader.Meta.Term, n.Commit, b)
			}
		}
	}
	return true, ""
}
