package paxoscommit

import (
	"quorumlab/protocols"
	"quorumlab/protocols/internal/compaction"
)

// This file guides the runs that `sweep` generates: which configurations they have, what each of
// those promises, and which messages the runs should reach.

// sweepValues returns the values of the parameters that generated runs draw from.
func sweepValues() map[string]string {
	return map[string]string{
		"faults":         "0 1 1 1 2",
		"variant":        "plain faster",
		"timeout":        "2 3 5",
		"snapshot_every": "0 1 2 5 20 1000",
	}
}

// guarantees returns what Paxos Commit promises with the given configuration.
func guarantees(config protocols.Config) protocols.Guarantees {
	g := compaction.Guarantees(config)
	g.IsSilentWhenIdle = true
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
