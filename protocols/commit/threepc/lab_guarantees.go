package threepc

import (
	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/txnmanager"
)

// This file guides the runs that `sweep` generates: which configurations they have, what each of
// those promises, and which messages the runs should reach.

// sweepValues returns the values of the parameters that generated runs draw from.
func sweepValues() map[string]string {
	return txnmanager.SweepValues(map[string]string{
		"termination":   "simple quorum e3pc",
		"timeout":       "2 3 5",
		"commit_quorum": "0 0 0 0 1 2 3",
	})
}

// guarantees returns what three-phase commit promises with the given configuration. With
// termination=simple, the decisions agree only if every silent node has crashed.
func guarantees(config protocols.Config) protocols.Guarantees {
	g := txnmanager.Guarantees(config)
	if config.Parameters["termination"] == terminationSimple {
		g.Conditional = []string{"linearizable", "strict-serializable", "ac1", "conservation", "heuristic-damage"}
		g.ToleratedFaults = []string{"crash"}
	}
	return g
}

// messages returns a value of each type of message.
func messages() []protocols.Message {
	return []protocols.Message{
		CanCommit{}, Vote{}, PreCommit{}, PreAbort{}, Ack{}, DoCommit{}, DoAbort{}, Done{}, Poll{}, Report{},
	}
}
