package reference

import (
	"quorumlab/checker/explore"
	"quorumlab/checker/explore/modeldef"
)

// All lists the reference models.
func All() []modeldef.Definition {
	return []modeldef.Definition{
		{
			Name: "twophase", Summary: "Two-phase commit as an abstract specification",
			Parameters: []modeldef.Parameter{modeldef.IntParameter("rms", 3, 1, managersMax, "resource managers")},
			New:        newTwoPhase,
		},
		{
			Name: "tcommit", Summary: "The definition of transaction commit",
			Parameters: []modeldef.Parameter{modeldef.IntParameter("rms", 3, 1, tcommitMax, "resource managers")},
			New:        newTCommit,
		},
		{
			Name: "paxos-spec", Summary: "Single-decree Paxos as an abstract specification",
			New: newPaxosSpec,
			Parameters: []modeldef.Parameter{
				modeldef.IntParameter("acceptors", 3, 1, specAcceptorsMax, "acceptors"),
				modeldef.IntParameter("values", 2, 1, specValuesMax, "values"),
				modeldef.IntParameter("ballots", 2, 1, specBallotsMax, "ballots: 0…ballots-1"),
				quorumParameter("majorities"),
			},
		},
		{
			Name: "paxoscommit-spec", Summary: "Paxos Commit as an abstract specification",
			New: newPaxosCommit,
			Parameters: []modeldef.Parameter{
				modeldef.IntParameter("rms", 2, 1, pcManagersMax, "resource managers"),
				modeldef.IntParameter("acceptors", 3, 1, pcAcceptorsMax, "acceptors"),
				modeldef.IntParameter("ballots", 2, 1, specBallotsMax, "ballots: 0…ballots-1"),
				quorumParameter("minimal"),
			},
		},
		{
			Name: "zab-spec", Summary: "Zab as an abstract specification, with an oracle for the election",
			New: newZabSpec,
			Parameters: []modeldef.Parameter{
				modeldef.IntParameter("servers", 3, 1, zbServersMax, "servers"),
				modeldef.IntParameter("txns", 1, 0, 8, "MaxTransactionNum: length of the longest history"),
				modeldef.IntParameter("timeouts", 0, 0, 8, "MaxTimeoutFailures: timeouts and restarts"),
				modeldef.IntParameter("restarts", 0, 0, 8, "MaxRestarts: restarts, which count as timeouts too"),
				modeldef.IntParameter("epochs", 0, 0, zbEpochMax, "MaxEpoch: the highest epoch; 0: no bound"),
				{Name: "edition", Default: zbEditions[0], Choices: zbEditions, Help: "ZooKeeper's own, or that of its authors, which begins with a committed transaction"},
			},
		},
		{
			Name: "cap-strategies", Summary: "Every strategy of answering in the figures of the CAP proof",
			New: newCapStrategies,
		},
		register("register-single", "A register of which each server keeps its own copy", 1, newSingle),
		register("register-abd", "A register kept by majorities (Attiya, Bar-Noy, Dolev)", 2, newABD),
		register("register-paxos", "A register decided by single-decree Paxos", 3, newPaxos),
	}
}

// register is the entry of a system of servers and clients.
func register(name, summary string, servers int, create func(modeldef.Values) (explore.Model, error)) modeldef.Definition {
	return modeldef.Definition{
		Name: name, Summary: summary, New: create,
		Parameters: []modeldef.Parameter{
			modeldef.IntParameter("clients", 2, 1, clientsMax, "clients, each of which writes and then reads"),
			modeldef.IntParameter("servers", servers, 1, serversMax, "servers"),
			{
				Name: "network", Default: networkNames[nondup], Choices: networkNames,
				Help: "what is under way: a multiset, a set that never shrinks (with which register-abd has endlessly many states), or queues",
			},
		},
	}
}
