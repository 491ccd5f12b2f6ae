package threepc

import (
	"time"

	"quorumlab/protocols"
)

// zoo has the known bugs of this package (see package mutant).
type zoo struct{}

func (zoo) Mutants() []protocols.Mutant { return mutants }

// mutants are errors of three-phase commit.
var mutants = []protocols.Mutant{
	{
		Name: "threepc-obeys-deposed", Property: "ac1",
		Error:    "a node obeys a PreCommit from a coordinator that it knows to be deposed",
		Source:   "Keidar and Dolev (1998), section 6: without Last_Elected a connected quorum may split",
		Scenario: "3pc-deposed-coordinator", Seeds: 100, Seed: 1,
		World: protocols.World{
			Breaks: "ac1", Steps: 14, Set: protocols.Settings("termination=e3pc timers=3 cuts=0 idle=0 contacts=own"),
		},
		Rule: obeyDeposed,
	},
}

// obeyDeposed has a process forget, when it is told to precommit, that it takes part in
// a higher ballot.
func obeyDeposed(m *protocols.Mutated, now time.Duration, event protocols.Event, out *protocols.Effects) {
	received, _ := event.(protocols.Received)
	order, precommit := received.Message.(PreCommit)
	node, ok := m.Inner.(*Node)
	if !precommit || !ok {
		m.Inner.Step(now, event, out)
		return
	}
	elected := Ballot(0)
	find := func() *Process {
		for i := range node.Processes {
			if p := &node.Processes[i]; p.Transaction == order.Transaction {
				return p
			}
		}
		return nil
	}
	if p := find(); p != nil && order.Ballot < p.Elected {
		elected, p.Elected = p.Elected, order.Ballot
	}
	m.Inner.Step(now, event, out)
	if p := find(); p != nil {
		p.Elected = max(p.Elected, elected)
	}
}
