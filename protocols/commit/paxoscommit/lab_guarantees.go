package paxoscommit

import (
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/txnmanager"
)

// This file guides the runs that `sweep` generates: which configurations they have, what each of
// those promises, and which messages the runs should reach.

// sweepValues returns the values of the parameters that generated runs draw from.
func sweepValues() map[string]string {
	return txnmanager.SweepValues(map[string]string{
		"faults":  "0 1 1 1 2",
		"variant": "plain faster",
		"timeout": "2 3 5",
	})
}

// guarantees returns what Paxos Commit promises with the given configuration.
func guarantees(config protocols.Config) protocols.Guarantees {
	g := txnmanager.Guarantees(config)
	if faults := int(config.ReadParameters(nil).Number("faults", 0)); faults > 0 {
		g.CanDecide = func(healthy []protocols.NodeID) bool {
			isNoAcceptor := func(id protocols.NodeID) bool { return slices.Index(config.Nodes, id) > 2*faults }
			return len(slices.DeleteFunc(slices.Clone(healthy), isNoAcceptor)) > faults
		}
	}
	return g
}

// messages returns a value of each type of message.
func messages() []protocols.Message {
	return []protocols.Message{
		Prepare{},
		Vote{},
		ProposePrepared{},
		Phase1a{},
		Phase1b{},
		Phase2a{},
		Phase2b{},
		Nack{},
		Decide{},
		Done{},
		AskFinished{},
		Finished{},
	}
}
