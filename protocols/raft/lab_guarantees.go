package raft

import (
	"quorumlab/protocols"
)

// This file guides the runs that `sweep` generates: which configurations they have, and what each of
// those promises.

// sweepValues returns the values of the parameters that generated runs draw from.
func sweepValues() map[string]string {
	return map[string]string{
		"reads":           "index index index index lease lease lease local",
		"drift":           "0% 1% 30% 30%",
		"electionTimeout": "2 2 3 3 3 3 5 5 10",
		"prevote":         "on off",
		"membership":      "joint single",
		"batch":           "1 2 3 64 64",
		"pipeline":        "1 2 8 8",
		"snapshot":        "1 2 3 8 20 10000 10000",
		"retain":          "0 0 1 3 500",
		"chunk":           "100 300 65536",
	}
}

// guarantees returns what Raft promises with the given configuration.
func guarantees(config protocols.Config) protocols.Guarantees {
	g := protocols.Guarantees{ForwardsRequests: true, ToleratesGrayFailures: true, HaltsOnDivergence: true, Extra: []string{"bounded-cost"}}
	r := config.ReadParameters(nil)
	entries := int(r.Number("snapshot", 1))
	kept := entries + int(r.Number("retain", 0))
	g.LengthsMax = map[string]int{"Log.Entries": kept, "Node.Configurations": kept, "Disk.Log": entries}
	g.ToleratesOverload = true
	g.ToleratesPartialPartitions = config.Parameters["prevote"] == "on" // Otherwise a node that hears no leader deposes each.
	switch config.Parameters["reads"] {
	case "local":
		g.Waived = append(g.Waived, "linearizable")
	case "lease":
		g.NeedsClocks, g.DriftMax = true, config.ReadParameters(nil).Percent("drift")
	}
	return g
}
