package threepc

import (
	"quorumlab/protocols"
	"quorumlab/protocols/mutant"
)

// mutantSet gives package mutant access to the known bugs that can be planted in three-phase
// commit.
type mutantSet struct{}

// Mutants returns the known bugs that can be planted in three-phase commit to test that the
// checkers find them.
func (mutantSet) Mutants() []protocols.Mutant { return mutants }

// mutants lists known bugs of three-phase commit that can be planted in a node.
var mutants = []protocols.Mutant{
	{
		Name: "threepc-obeys-deposed", Property: "ac1",
		Bug:      "a process accepts a PreCommit from an old coordinator although it has joined a higher ballot",
		Source:   "Keidar and Dolev (1998), section 6: without Last_Elected a connected quorum may split",
		Scenario: "3pc-deposed-coordinator", Seeds: 100,
		Check: protocols.MutantCheck{
			Violates: "ac1", Steps: 14, Bounds: protocols.ParseSettings("termination=e3pc timers=3 cuts=0 idle=0 contacts=own"),
		},
		Rule: mutant.Around(obeyDeposed),
	},
}

// obeyDeposed is a planted bug that makes a participant accept a PreCommit even though it has
// joined a higher ballot.
func obeyDeposed(n *Node, s mutant.Step) {
	order, _ := mutant.ReceivedMessage[PreCommit](s.Event)
	elected := Ballot(0)
	if p := n.Processes.Find(order.Transaction); p != nil && order.Ballot < p.LastElected {
		elected, p.LastElected = p.LastElected, order.Ballot
	}
	s.Run()
	if p := n.Processes.Find(order.Transaction); p != nil {
		p.LastElected = max(p.LastElected, elected)
	}
}
