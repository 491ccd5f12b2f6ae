package zookeeper

import (
	"maps"

	"quorumlab/protocols"
)

// This file says which configurations `sweep` generates, and what each of them promises.

// sweepValues returns the values of the parameters that generated runs draw from: those of the
// consensus protocol (replicator), of the service and of its applications.
func sweepValues(replicator protocols.Protocol) map[string]string {
	values := map[string]string{}
	maps.Copy(values, replicator.Lab.SweepValues)
	maps.Copy(values, map[string]string{
		"minSessionTimeout":  "10 20",
		"operationsPerEntry": "1 2 1000",
		"ttl":                "10 20",
		"hold":               "1 5 25",
		// All clients reconnect in each epoch, which takes many zxids.
		"counterMax": "300 4294967295",
		// A tree is large, and must arrive before the next snapshot replaces it.
		"part": "2000 65536",
		// Without these, the service has the guarantees that the function guarantees returns.
		"replication": "sync", "wait": "all", "slots": "0",
	})
	return values
}

// sweepApplications returns the sets of applications that generated runs draw from.
func sweepApplications() []map[string]int {
	return []map[string]int{{"web": 3}, {"web": 2, "lock": 3, "resource": 1}}
}

// guarantees returns a function that says what the service promises with a given configuration, if
// it runs on the given consensus protocol (replicator).
func guarantees(replicator protocols.Protocol) func(protocols.Config) protocols.Guarantees {
	return func(config protocols.Config) (g protocols.Guarantees) {
		if replicator.Lab.Guarantees != nil {
			g = replicator.Lab.Guarantees(config)
		}
		// An application that is paused, or whose clock is wrong, may not know that it has lost its lock.
		g.Conditional = append(g.Conditional, "lock")
		g.ToleratedFaults = []string{"crash", "partition", "slow", "disk", "links", "membership", "handover"}
		return g
	}
}
