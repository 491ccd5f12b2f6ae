// Package property names and describes the properties of a whole run, which package checker
// checks when the run has ended. The properties that are checked after every step are the
// invariants of each protocol (package checker/invariant).
package property

import (
	"slices"
	"strings"

	"quorumlab/checker/history"
	"quorumlab/checker/invariant"
)

// The properties that a scenario can expect to hold or to be violated. [All] has their definitions.
const (
	Linearizable   = "linearizable"
	Sequential     = "sequential"
	Causal         = "causal"
	Eventual       = "eventual"
	Convergence    = "convergence"
	Liveness       = "liveness"
	BoundedCost    = "bounded-cost"
	LockAvailable  = "lock-available"
	SessionExpiry  = "session-expiry"
	ZooKeeperModel = "zookeeper-model"
	Workload       = "workload"
	NoFailure      = "no-failure"
	FinalReads     = "final-reads"
)

// The names under which verdicts on measurements are reported. A scenario can give expected ranges
// for Availability, Waits, InDoubt and Happens.
const (
	// Availability is the share of operations that succeeded in time while faults lasted.
	Availability = "availability"
	// Waits is the longest latency of successful operations, or the time that an update took to spread.
	Waits = "waits"
	// InDoubt is the cost of waiting for the outcome of an atomic commit after voting yes.
	InDoubt = "in-doubt"
	// Stats names the verdicts on an external program's messages per operation and stable latencies.
	Stats = "stats"
	// Happens names the verdicts on how often an event, such as a successful write, occurred in a
	// run.
	Happens = "happens"
	// Lost names the property that no acknowledged write is missing at the end of a run. Only the
	// model checker uses this name; a simulation reports lost writes as an event count, under
	// Happens.
	Lost = "lost"
	// Timeline holds if every entry of a scenario's timeline took place in order, and everything
	// that its narration claims is true.
	Timeline = "timeline"
	// EnoughWork holds if a real cluster served enough requests between faults for the other
	// verdicts to be meaningful.
	EnoughWork = "enough-work"
)

// StrictestIsolation returns the name of the strictest isolation level. Every run with list-append
// transactions is checked against that level.
func StrictestIsolation() string { return history.StrictSerializable }

// NeedsEnd reports whether the named property can be decided only once a run has ended. The model
// checker cannot check such a property by looking at a single state.
func NeedsEnd(name string) bool {
	return name == Liveness || name == Convergence || name == Eventual || name == LockAvailable
}

// All returns the definitions of the session guarantees, the isolation levels and the other
// properties that a scenario can expect to hold or to be violated.
func All() []invariant.Description {
	return slices.Concat(sessionGuarantees(), isolationLevels(), consistencyModels(), propertiesOfTime(), propertiesOfWholeRuns())
}

// isolationLevels returns the definitions of the isolation levels, from the weakest to the strictest.
func isolationLevels() []invariant.Description {
	var all []invariant.Description
	for _, level := range history.Levels() {
		if level.Name == Causal { // One definition covers single keys and transactions.
			continue
		}
		names := history.AnomalyNames(level.Forbids)
		all = append(all, invariant.Description{
			Name:      level.Name,
			Forbids:   strings.Join(names, ", "),
			Statement: "No transaction shows any of the anomalies " + strings.Join(names, ", ") + ".",
			Source:    "Adya: Weak consistency, 1999; Kingsbury, Alvaro: Elle: inferring isolation anomalies from experimental observations, VLDB 2020",
		})
	}
	return all
}

// consistencyModels returns the definitions of the properties that say which results clients may see.
func consistencyModels() []invariant.Description {
	return []invariant.Description{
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
	}
}

// propertiesOfTime returns the definitions of the properties that limit the time and the resources that nodes need.
func propertiesOfTime() []invariant.Description {
	return []invariant.Description{
		{
			Name:      Liveness,
			Statement: "While no fault begins or ends, each node of the healthy core serves every kind of request in time, finds the leader, catches up and learns the outcomes of its transactions. A halt, a failed request and a change of leader each need a cause.",
			Source:    "Dwork, Lynch, Stockmeyer: Consensus in the presence of partial synchrony, JACM 1988; TigerBeetle: Simulation Testing for Liveness, 2023",
		},
		{
			Name:      BoundedCost,
			Statement: "Neither a list or map of a node, nor its log on disk, nor its rate of messages grows steadily with the length of the run.",
			Source:    "Ongaro: Consensus: Bridging Theory and Practice, 2014, chapter 5",
		},
	}
}

// propertiesOfWholeRuns returns the definitions of the remaining properties.
func propertiesOfWholeRuns() []invariant.Description {
	return []invariant.Description{
		{
			Name:      LockAvailable,
			Statement: "Once the last fault is over, some application holds the lock again: it is not stuck with an owner that has crashed.",
			Source:    "Redis: Distributed Locks with Redis, liveness property A (deadlock free)",
		},
		{
			Name:      ZooKeeperModel,
			Statement: "Every response and watch event, every server's tree, and the life of every session agree with a sequential model of ZooKeeper.",
			Source:    "Apache ZooKeeper: Programmer's Guide",
		},
		{
			Name:      SessionExpiry,
			Statement: "While the servers are healthy, the session of a client that has crashed ends within four thirds of its timeout plus three ticks and 3 s, however many clients crash together. Only a new leader or a backlog of earlier writes may delay that.",
			Source:    "Apache ZooKeeper: Programmer's Guide, ZooKeeper Sessions",
		},
		{
			Name:      Workload,
			Statement: "The clients of a foreign program see what its workload requires: ids are unique, no message or increment is lost, offsets are consistent.",
			Source:    "Kingsbury: Maelstrom, doc/workloads.md",
		},
		{
			Name:      FinalReads,
			Statement: "After the faults, each node of the healthy core answers a read of every key, or refers to a node that does. No list lacks an acknowledged element, and no register is empty or back at a value that its own writer has replaced.",
			Source:    "Kingsbury: Jepsen, the checkers set and set-full",
		},
		{
			Name:      NoFailure,
			Statement: "No node panics, each is deterministic, and no message storm exhausts the run's limit on steps.",
			Source:    "this project: the code that was checked is the code that runs",
		},
	}
}

// sessionGuarantees returns the definitions of the four session guarantees.
func sessionGuarantees() []invariant.Description {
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
