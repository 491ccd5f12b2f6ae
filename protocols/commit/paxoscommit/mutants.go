package paxoscommit

import (
	"quorumlab/protocols"
	"quorumlab/protocols/mutant"
)

// zoo has the known bugs of this package (see package mutant).
type zoo struct{}

func (zoo) Mutants() []protocols.Mutant { return mutants }

// mutants are errors of Paxos Commit.
var mutants = []protocols.Mutant{
	{
		Name: "paxoscommit-aborts-unasked", Property: "ac1",
		Bug:      "the leader of a higher ballot proposes abort, whatever the acceptors have accepted",
		Source:   "the presumed abort of two-phase commit, taken over into Paxos Commit against Gray and Lamport (2006), section 4.2",
		Scenario: "paxoscommit-coordinator-cut", Seeds: 100, Seed: 1,
		Check: protocols.MutantCheck{Violates: "p2c", Steps: 7, Bounds: protocols.ParseSettings("ranges=hash idle=1 timers=1 contacts=own")},
		Rule:  mutant.Around(abortUnasked),
	},
}

// abortUnasked makes a Paxos Commit leader ignore what the acceptors tell it in phase 1.
func abortUnasked(n *Node, s mutant.Step) {
	s.Event = mutant.ForgeReceived(s.Event, func(promise *Phase1b) { promise.Accepted, promise.Values = 0, nil })
	s.Take()
	// It also ignores what it has accepted itself.
	for i := range n.Leads {
		if l := &n.Leads[i]; l.Phase == Promising {
			l.Values, l.Latest = nil, 0
		}
	}
}
