package paxoscommit

import (
	"quorumlab/protocols"
	"quorumlab/protocols/mutant"
)

// mutantSet gives package mutant access to the known bugs that can be planted in Paxos Commit.
type mutantSet struct{}

// Mutants returns the known bugs that can be planted in Paxos Commit to test that the checkers find
// them.
func (mutantSet) Mutants() []protocols.Mutant { return mutants }

// mutants lists known bugs of Paxos Commit that can be planted in a node.
var mutants = []protocols.Mutant{
	{
		Name: "paxoscommit-aborts-unasked", Property: "ac1",
		Bug:      "the leader of a higher ballot proposes abort, whatever the acceptors have accepted",
		Source:   "the presumed abort of two-phase commit, applied to Paxos Commit contrary to Gray and Lamport (2006), section 4.2",
		Scenario: "paxoscommit-coordinator-cut", Seeds: 100,
		Check: protocols.MutantCheck{DefaultModel: "early-timeouts"},
		Rule:  mutant.Around(ignoreAcceptedValues),
	},
}

// ignoreAcceptedValues is a planted bug that makes a leader ignore the accepted values that the
// acceptors report in phase 1, so that it always proposes to abort.
func ignoreAcceptedValues(n *Node, s mutant.Step) {
	s.Event = mutant.ForgeReceived(s.Event, func(promise *Phase1b) {
		promise.Accepted = 0
		promise.Values = nil
	})
	s.Run()
	// The leader also ignores the values that its own node has accepted.
	for i := range n.Leaders {
		if l := &n.Leaders[i]; l.Phase == Promising {
			l.Values = nil
			l.MaxAccepted = 0
		}
	}
}
