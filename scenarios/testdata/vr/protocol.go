// Package vr is Viewstamped Replication Revisited (Liskov and Cowling, 2012), as a new user has written it.
//
// The state transfer of section 5.2 cuts a log to its commit number, and the short log can win the next view change
// (Vanlightly, "VR Revisited - An analysis with TLA+", 2022).
package vr

import (
	"fmt"

	p "quorumlab/protocols"
	"quorumlab/protocols/kv"
)

// Protocol returns VR. truncates is the state transfer of section 5.2; diskless the recovery of section 4.3.
func Protocol(name string, truncates, diskless bool) p.Protocol {
	return p.Protocol{
		Name: name, Links: p.Datagram,
		Types: p.Types{"vr.Node": (*Node)(nil), "vr.Entry": Entry{}, "vr.Prepare": Prepare{}, "vr.PrepareOK": PrepareOK{},
			"vr.StartViewChange": StartViewChange{}, "vr.DoViewChange": DoViewChange{}, "vr.StartView": StartView{}, "vr.GetState": GetState{},
			"vr.Recovery": Recovery{}, "vr.RecoveryResponse": RecoveryResponse{}, "vr.Meta": Meta{}},
		New: func(c p.Config) (p.Node, error) {
			read := c.ReadParameters(nil)
			return read.Result(&Node{Self: c.Self, Nodes: c.Nodes, Tick: c.Tick, Truncates: truncates, Diskless: diskless, Sessions: kv.SessionsFromConfig(read)})
		},
		Lab: p.Lab{
			SummaryFields: []string{"status=Status", "view=View", "log=Log", "commit=Commit"},
			Milestones:    p.Milestones(p.Leading, p.Delivered),
			Invariants:    []p.Invariant{{Name: "commits-survive", Statement: "A primary has all that is committed up to its view.", Always: survive}},
		},
	}
}

func survive(c p.Cluster) (bool, string) {
	for bn, b := range p.Running[*Node](c) {
		if !b.leads() {
			continue
		}
		for an, a := range p.Running[*Node](c) {
			if i := a.Commit - 1; i >= 0 && a.LastNormal <= b.View && (i >= len(b.Log) || i >= len(a.Log) || a.Log[i].Client != b.Log[i].Client || a.Log[i].Request != b.Log[i].Request) {
				return false, fmt.Sprintf("%s leads view %d without op %d, which %s has committed", bn, b.View, a.Commit, an)
			}
		}
	}
	return true, ""
}
