package reference

import (
	"quorumlab/checker/explore"
)

// All returns the definitions of all reference models: small built-in models, most of whose state
// counts are known from other model checkers.
func All() []explore.Definition {
	return []explore.Definition{
		{
			Name: "twophase", Summary: "Two-phase commit as an abstract specification",
			Parameters: []explore.Parameter{explore.IntParameter("rms", 3, 1, maxTwoPhaseRMs, "resource managers")},
			New:        newTwoPhase,
		},
		{
			Name: "tcommit", Summary: "The definition of transaction commit",
			Parameters: []explore.Parameter{explore.IntParameter("rms", 3, 1, maxTCommitRMs, "resource managers")},
			New:        newTCommit,
		},
		{
			Name: "paxos-spec", Summary: "Single-decree Paxos as an abstract specification",
			New: newPaxosSpec,
			Parameters: []explore.Parameter{
				explore.IntParameter("acceptors", 3, 1, maxPaxosAcceptors, "acceptors"),
				explore.IntParameter("values", 2, 1, maxPaxosValues, "values"),
				explore.IntParameter("ballots", 2, 1, maxBallots, "ballots: 0…ballots-1"),
				quorumParameter("majorities"),
			},
		},
		{
			Name: "paxoscommit-spec", Summary: "Paxos Commit as an abstract specification",
			New: newPaxosCommit,
			Parameters: []explore.Parameter{
				explore.IntParameter("rms", 2, 1, maxPaxosCommitRMs, "resource managers"),
				explore.IntParameter("acceptors", 3, 1, maxPaxosCommitAcceptors, "acceptors"),
				explore.IntParameter("ballots", 2, 1, maxBallots, "ballots: 0…ballots-1"),
				quorumParameter("minimal"),
			},
		},
		{
			Name: "zab-spec", Summary: "Zab as an abstract specification, with an oracle for the election",
			New: newZabSpec,
			Parameters: []explore.Parameter{
				explore.IntParameter("servers", 3, 1, maxZabServers, "servers"),
				explore.IntParameter("txns", 1, 0, 8, "MaxTransactionNum: length of the longest history"),
				explore.IntParameter("timeouts", 0, 0, 8, "MaxTimeoutFailures: timeouts and restarts"),
				explore.IntParameter("restarts", 0, 0, 8, "MaxRestarts: restarts, which count as timeouts too"),
				explore.IntParameter("epochs", 0, 0, maxZabEpoch, "MaxEpoch: the highest epoch; 0: no bound"),
				{Name: "edition", Default: zabEditions[0], Choices: zabEditions, Help: "ZooKeeper's own specification, or its authors' variant that starts with a committed transaction"},
			},
		},
		{
			Name: "cap-strategies", Summary: "Every strategy of answering in the figures of the CAP proof",
			New: newCapStrategies,
		},
		registerDefinition("register-single", "A register of which each server keeps its own copy", 1, newSingle),
		registerDefinition("register-abd", "A register kept by majorities (Attiya, Bar-Noy, Dolev)", 2, newABD),
		registerDefinition("register-paxos", "A register decided by single-decree Paxos", 3, newPaxos),
	}
}

// registerDefinition returns the catalog entry for a model of a replicated read/write register. Its
// parameters are the number of clients, the number of servers (by default defaultServers) and the
// kind of network. create builds the model from their values.
func registerDefinition(name, summary string, defaultServers int, create func(explore.Values) (explore.Model, error)) explore.Definition {
	return explore.Definition{
		Name: name, Summary: summary, New: create,
		Parameters: []explore.Parameter{
			explore.IntParameter("clients", 2, 1, maxClients, "clients, each of which writes and then reads"),
			explore.IntParameter("servers", defaultServers, 1, maxServers, "servers"),
			{
				Name: "network", Default: networkNames[unorderedNonDuplicating], Choices: networkNames,
				Help: "how messages are delivered: once in any order (nondup), any number of times (dup; register-abd then has infinitely many states), or in order",
			},
		},
	}
}
