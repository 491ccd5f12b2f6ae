package paxos

import (
	"quorumlab/protocols"
)

// This file guides the runs that `sweep` generates: which configurations they have, and what each of
// those promises.

// sweepValues returns the values of the parameters that generated runs draw from.
func sweepValues() map[string]string {
	return map[string]string{
		"reads":           "index index index index lease lease lease lease log local",
		"lease":           "1 2 5 10",
		"drift":           "0% 1% 30% 30%",
		"electionTimeout": "1 1 2 2 3 3 3 3 5 5 10",
		"prevote":         "on off",
		"backoff":         "on on on on on on on off",
		"proposers":       "leader leader leader leader leader leader leader all",
		"slots":           "0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 1 20",
		"alpha":           "1 2 5 16 64",
		"batch":           "1 2 3 64 64",
		"pipeline":        "1 2 8 8",
		"q1":              "majority majority majority majority majority majority 1 2 3 4",
		"q2":              "majority majority majority majority majority majority 1 2 3 4",
		"snapshot":        "1 2 3 8 20 1000 1000",
		"retain":          "0 0 1 3 200",
		"part":            "100 300 65536",
		"session":         "0 0 0 5 20",
	}
}

// guarantees returns what Paxos promises with the given configuration.
func guarantees(config protocols.Config) protocols.Guarantees {
	// Proposers may preempt each other forever if all of them propose or none backs off, and a log
	// with a last slot fills up.
	isLive := latencies(config.Parameters) != nil && config.Parameters["slots"] == "0"
	g := protocols.Guarantees{ForwardsRequests: true, ToleratesGrayFailures: isLive, DetectsDivergence: isLive, Extra: []string{"bounded-cost"}}
	r := config.ReadParameters(nil)
	slots := int(r.Number("snapshot", 1)) + int(r.Number("retain", 0))
	// The journal is in the order of writing. A vote that is still retained may precede the slots that the node
	// lacked when it voted, which are at most as many as another node's log holds.
	g.LengthsMax = map[string]int{"Log.Entries": slots, "Disk.Log": 2 * slots, "Node.Configurations": slots}
	if !isLive {
		g.Waived = []string{"liveness", "convergence"}
	}
	g.ToleratesOverload = true
	g.ToleratesPartialPartitions = isLive && config.Parameters["prevote"] == "on" // Otherwise a node that hears no leader deposes each.
	switch config.Parameters["reads"] {
	case "local":
		g.Waived = append(g.Waived, "linearizable")
	case "lease":
		g.NeedsClocks, g.DriftMax = true, config.ReadParameters(nil).Percent("drift")
	}
	return g
}
