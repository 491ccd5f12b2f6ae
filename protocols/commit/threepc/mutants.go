package threepc

import (
	"quorumlab/protocols"
	"quorumlab/protocols/mutant"
)

// zoo has the known bugs of this package (see package mutant).
type zoo struct{}

func (zoo) Mutants() []protocols.Mutant { return mutants }

// mutants are errors of three-phase commit.
var mutants = []protocols.Mutant{
	{
		Name: "threepc-obeys-deposed", Property: "ac1",
		Bug:      "a node obeys a PreCommit from a coordinator that it knows to be deposed",
		Source:   "Keidar and Dolev (1998), section 6: without Last_Elected a connected quorum may split",
		Scenario: "3pc-deposed-coordinator", Seeds: 100, Seed: 1,
		Check: protocols.MutantCheck{
			Violates: "ac1", Steps: 14, Bounds: protocols.ParseSettings("termination=e3pc timers=3 cuts=0 idle=0 contacts=own"),
		},
		Rule: mutant.Around(obeyDeposed),
	},
}

// obeyDeposed has a process forget, when it is told to precommit, that it takes part in
// a higher ballot.
func obeyDeposed(n *Node, s mutant.Step) {
	order, _ := mutant.Gets[PreCommit](s.Event)
	elected := Ballot(0)
	if p := n.Processes.Find(order.Transaction); p != nil && order.Ballot < p.Elected {
		elected, p.Elected = p.Elected, order.Ballot
	}
	s.Take()
	if p := n.Processes.Find(order.Transaction); p != nil {
		p.Elected = max(p.Elected, elected)
	}
}
