package twopc

import (
	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/txnmanager"
)

// This file guides the runs that `sweep` generates: which configurations they have, what each of
// those promises, and which messages the runs should reach.

// sweepValues returns the values of the parameters that generated runs draw from.
func sweepValues() map[string]string {
	return txnmanager.SweepValues(map[string]string{
		"presume":         "nothing abort commit",
		"inquiry":         "coordinator cooperative",
		"heuristic":       "off off off off off off off off commit abort",
		"heuristic_after": "2 10",
		"vote_timeout":    "1 2 5 20",
		"doubt_after":     "1 3",
		"retry":           "1 2",
	})
}

// guarantees returns what two-phase commit promises with the given configuration. A heuristic
// decision may contradict the coordinator's, and then breaks the transaction's atomicity.
func guarantees(config protocols.Config) protocols.Guarantees {
	g := txnmanager.Guarantees(config)
	if config.Parameters["heuristic"] != heuristicOff {
		g.Waived = txnmanager.WaivedByGuesses()
	}
	return g
}

// latencies implements protocols.Timeouts.Latencies.
func latencies(map[string]string) map[string]int { return map[string]int{"vote_timeout": 2} }

// messages returns a value of each type of message.
func messages() []protocols.Message {
	return []protocols.Message{
		Prepare{}, Vote{}, Decide{}, Ack{}, Inquire{},
	}
}
