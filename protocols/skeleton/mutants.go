package skeleton

import (
	"quorumlab/protocols"
	"quorumlab/protocols/mutant"
)

// mutantList provides this protocol's mutants, which are bugs planted on purpose to test the
// scenarios. If `sweep --mutants NAME` fails to detect a mutant, the scenario would miss a real bug
// of that kind too. Package mutant (`go doc ./protocols/mutant`) has helpers for writing mutants.
type mutantList struct{}

// Mutants returns the bugs that can be planted in this protocol to test the checkers.
func (mutantList) Mutants() []protocols.Mutant { return mutants }

// mutants lists the bugs that can be planted in this protocol to test the checkers.
var mutants = []protocols.Mutant{{
	Name: "skeleton-local-reads", Property: "linearizable",
	Bug:      "every node answers reads from its own copy, which may be stale",
	Source:   "etcd before 2.0 and Consul; Kingsbury: Jepsen: etcd and Consul, 2014",
	Scenario: "skeleton", Seeds: 100,
	Check: protocols.MutantCheck{Violates: "linearizable", Bounds: protocols.ParseSettings("clients=2 operations=1 crashes=0")},
	Rule: mutant.Around(func(n *Node, s mutant.Step) {
		r, _ := s.Event.(protocols.Requested)
		if result, reads := n.Sessions.Query(r.Command); reads {
			s.Out.Reply(r.Client, r.Request, result)
		} else {
			s.Run()
		}
	}),
}}
