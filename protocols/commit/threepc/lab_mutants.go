package threepc

import (
	"slices"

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
		Check: protocols.MutantCheck{DefaultModel: "e3pc"},
		Rule:  mutant.Around(obeyDeposed),
	},
	{
		Name: "threepc-ballot-before-durable", Property: "recovery",
		Bug:      "a backup coordinator of E3PC uses its ballot before that is on its disk, and may lead it again after a crash",
		Source:   "an earlier version of this package; Keidar and Dolev (1998) keep Last_Elected on stable storage",
		Scenario: "3pc-deposed-coordinator", Seeds: 100,
		Check: protocols.MutantCheck{DefaultModel: "e3pc"},
		Rule:  mutant.SkipFsync(writesOwnBallot),
	},
}

// writesOwnBallot reports whether the writes save a ballot that the node is about to lead.
func writesOwnBallot(m *protocols.MutantNode, writes []protocols.Write) bool {
	return slices.ContainsFunc(writes, func(w protocols.Write) bool {
		write, _ := w.(protocols.Append)
		record, _ := write.Record.(StateChange)
		return record.LastElected > record.LastAttempt && record.LastElected.Leader() == m.Inner.(*Node).Self
	})
}

// obeyDeposed is a planted bug that makes a participant accept a PreCommit even though it has
// joined a higher ballot.
func obeyDeposed(n *Node, s mutant.Step) {
	order, _ := mutant.ReceivedMessage[PreCommit](s.Event)
	elected := Ballot(0)
	if p := n.Processes.Find(order.Transaction); p != nil && order.Ballot < p.LastElected {
		elected = p.LastElected
		p.LastElected = order.Ballot
	}
	s.Run()
	if p := n.Processes.Find(order.Transaction); p != nil {
		p.LastElected = max(p.LastElected, elected)
	}
}
