package zab

import (
	"math"

	"quorumlab/protocols"
)

// This file guides the runs that `sweep` generates: which configurations they have, and what each of
// those promises.

// sweepValues returns the values of the parameters that generated runs draw from.
func sweepValues() map[string]string {
	return map[string]string{
		"reads":          "sync sync sync sync sync sync sync local",
		"syncLimit":      "2 2 2 3 3 5 5 20",
		"initLimit":      "4 5 10 40 200 60000",
		"finalizeWait":   "tick 0s 2ms 10ms 10ms",
		"counterMax":     "8 5 25 4294967295 4294967295 4294967295 4294967295",
		"snapCount":      "0 1 2 3 8 20 10000",
		"commitLogCount": "0 1 3 10 500",
		"sessionTimeout": "0 5 20 600 600",
		"snapChunk":      "128 300 65536",
		"readWindow":     "1 16",
	}
}

// guarantees returns what Zab promises with the given configuration.
func guarantees(config protocols.Config) protocols.Guarantees {
	g := protocols.Guarantees{ForwardsRequests: true, ToleratesGrayFailures: true, DetectsDivergence: true, Extra: []string{"bounded-cost"}}
	r := config.ReadParameters(nil)
	retained := int(r.Number("commitLogCount", 0))
	between := int(r.Number("snapCount", 0))
	if between == 0 {
		retained = math.MaxInt32
	}
	g.LengthsMax = map[string]int{"History.Entries": retained, "Disk.Log": retained + between}
	g.ToleratesOverload = true
	g.ToleratesPartialPartitions = true
	g.ElectsWithoutFault = r.Between("counterMax", 1, math.MaxUint32) < math.MaxUint32 // An epoch ends when its zxids are used up.
	if config.Parameters["reads"] == "local" {
		g.Waived = []string{"linearizable"}
	}
	return g
}
