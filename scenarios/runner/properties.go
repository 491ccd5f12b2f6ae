package runner

import (
	"quorumlab/checker/history"
	"quorumlab/checker/invariant"
)

// Properties describes what a scenario may expect besides its protocol's invariants. These
// properties concern a whole run and are judged at its end.
func Properties() []invariant.Description {
	return append(append(guarantees(), levels()...), []invariant.Description{
		{
			Name:      Linearizable,
			Statement: "Clients see what a single copy of the data would show, with each operation taking effect between its start and its end.",
			Source:    "Herlihy, Wing: Linearizability: A correctness condition for concurrent objects, TOPLAS 1990",
		},
		{
			Name:      Sequential,
			Statement: "All operations fit a single order that keeps each session's own order and explains what each operation saw, regardless of real time.",
			Source:    "Lamport: How to make a multiprocessor computer that correctly executes multiprocess programs, IEEE Transactions on Computers, 1979",
		},
		{
			Name:      Causal,
			Statement: "Whatever an operation may depend on, in its session or through what it read, comes before it for every session; sessions may order independent operations differently.",
			Source:    "Ahamad et al.: Causal memory: definitions, implementation, and programming, 1995",
		},
		{
			Name:      Eventual,
			Statement: "Some time after the faults are over and writing has stopped, all clients read the same value, and it is one that was written.",
			Source:    "Vogels: Eventually consistent, 2009",
		},
		{
			Name:      Convergence,
			Statement: "At the end of the run, when all is quiet, all nodes that are up and connected hold the same data.",
			Source:    "Terry et al.: Managing update conflicts in Bayou, SOSP 1995; Vogels: Eventually consistent, 2008",
		},
		{
			Name:      Termination,
			Statement: "Once the last fault is over and a quorum is up, some operation succeeds within the scenario's time limit.",
			Source:    "without a bound and a majority it is impossible: Fischer, Lynch, Paterson: Impossibility of distributed consensus with one faulty process, JACM 1985",
		},
		{
			Name:      LockAvailable,
			Statement: "Once the last fault is over, some application holds the lock again: it is not stuck with an owner that has crashed.",
			Source:    "Redis: Distributed Locks with Redis, liveness property A (deadlock free)",
		},
		{
			Name:      Stability,
			Statement: "Without a fault, no client is disconnected, no session expires and no leader is deposed, however slow links and disks are within the timeouts.",
			Source:    "Aguilera, Delporte-Gallet, Fauconnier, Toueg: Stable leader election, DISC 2001",
		},
		{
			Name:      SessionExpiry,
			Statement: "While the servers are healthy, the session of a client that has crashed ends within four thirds of its timeout plus three ticks and 3 s, however many clients crash together.",
			Source:    "Apache ZooKeeper: Programmer's Guide, ZooKeeper Sessions",
		},
		{
			Name:      Workload,
			Statement: "The clients of a foreign program see what its workload requires: ids are unique, no message or increment is lost, offsets are consistent.",
			Source:    "Kingsbury: Maelstrom, doc/workloads.md",
		},
		{
			Name:      NoFailure,
			Statement: "No node panics, and each is deterministic.",
			Source:    "this project: the code that was checked is the code that runs",
		},
	}...)
}

// guarantees describes the session guarantees.
func guarantees() []invariant.Description {
	const source = "Terry et al.: Session guarantees for weakly consistent replicated data, PDIS 1994"
	return []invariant.Description{
		{
			Name:      string(history.ReadYourWrites),
			Statement: "A session never reads anything older than its own earlier writes.",
			Source:    source,
		},
		{
			Name:      string(history.MonotonicReads),
			Statement: "A session never reads anything older than what it has read before.",
			Source:    source,
		},
		{
			Name:      string(history.MonotonicWrites),
			Statement: "A client that has seen a session's write has also seen the session's earlier writes.",
			Source:    source,
		},
		{
			Name:      string(history.WritesFollowReads),
			Statement: "A client that has seen a session's write has also seen what the session had read before it.",
			Source:    source,
		},
	}
}
