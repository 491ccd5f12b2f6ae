// Package workload generates the random client operations of a scenario from a seed.
package workload

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// Generate returns a copy of a scenario's run with its random client operations written out. It
// replaces the generators in run.Random with the operations that they produce, so that run.Script
// holds all operations, sorted by start time. Each client draws from its own random stream.
func Generate(run spec.Run, seed uint64) spec.Run {
	if len(run.Random) == 0 {
		return run
	}
	script := slices.Grow(slices.Clone(run.Script), EstimateOperations(run.Random))
	for i := range run.Random {
		generator := &run.Random[i]
		name := fmt.Sprintf("workload %d", i)
		for _, client := range generator.Clients {
			random := sim.Stream(seed, name, uint64(client))
			if run.Service != nil {
				script = appendRequests(script, generator, client, run.Service, &random)
			} else {
				script = appendOperations(script, generator, client, i, &random)
			}
		}
	}
	scripted := len(run.Script)
	script = append(script[:scripted], run.Requests(script[scripted:], seed)...)
	run.Script, run.Random = SortByStart(script), nil
	return run
}

// EstimateOperations returns a generous estimate of how many client operations the given generators
// of random workload produce. The result is capped at maxEstimate.
func EstimateOperations(random []spec.Generator) int {
	operations := 0
	for i := range random {
		g := &random[i]
		each := int(min(max(g.Until-g.From, 0)/max(g.Interval, 1), maxEstimate))
		operations += len(g.Clients) * (each + each/8 + 1)
	}
	return min(operations, maxEstimate)
}

// maxEstimate caps the estimate of how many random client operations a scenario will generate. The
// estimate is only used to reserve memory for them.
const maxEstimate = 1 << 16

// SortByStart returns the operations stably sorted by start time, in the same slice. It sorts
// indexes, and moves each operation once, because operations are large.
func SortByStart(operations []spec.Operation) []spec.Operation {
	places := make([]int, len(operations))
	for i := range places {
		places[i] = i
	}
	slices.SortFunc(places, func(a, b int) int {
		if x, y := operations[a].At, operations[b].At; x != y {
			return cmp.Compare(x, y)
		}
		return a - b
	})
	for start := range places { // Each cycle of the permutation is rotated.
		first, i := operations[start], start
		for places[i] != start {
			operations[i] = operations[places[i]]
			places[i], i = i, places[i]
		}
		operations[i], places[i] = first, i
	}
	return operations
}

// maxTransferAmount is the largest amount of a random transfer between accounts.
const maxTransferAmount = 9

// appendOperations appends to script the random operations that generator g produces for client.
// generatorIndex is g's index in the run. Start times are g.Interval apart on average. A CAS
// expects the value that this client wrote last.
func appendOperations(script []spec.Operation, g *spec.Generator, client protocols.ClientID, generatorIndex int, random network.Source) []spec.Operation {
	before := len(script)
	written, padding := map[string]string{}, strings.Repeat("_", g.Size)
	weights := 0
	for _, w := range g.Mix {
		weights += w.Weight
	}
	for at := drawFirstStart(g, random); at < g.Until; at += drawGap(g, random) {
		o := spec.Operation{At: at, Client: client}
		o.Key = g.Keys[network.Below(random, uint64(len(g.Keys)))]
		o.Kind = kindAt(g.Mix, int(network.Below(random, uint64(weights))))
		switch o.Kind {
		case spec.Write:
			o.Value = uniqueValue(client, generatorIndex, len(script)-before)
			o.Value += padding[min(len(o.Value), len(padding)):]
		case spec.CAS:
			o.Value, o.Expect = uniqueValue(client, generatorIndex, len(script)-before), written[o.Key]
			o.Absent = o.Expect == ""
		case spec.Transfer:
			other := network.Below(random, uint64(len(g.Keys)-1)) // The index skips the source key.
			if o.To = g.Keys[other]; slices.Index(g.Keys, o.Key) <= int(other) {
				o.To = g.Keys[other+1]
			}
			o.Amount = 1 + int64(network.Below(random, maxTransferAmount))
			if g.AlsoRead > 0 && network.Below(random, uint64(network.Certain)) < uint64(g.AlsoRead) {
				o.AlsoRead = drawThirdKey(g.Keys, o.Key, o.To, random)
			}
		case spec.Transaction:
			o.Lists = drawListSteps(g.Keys, o.Key, uniqueValue(client, generatorIndex, len(script)-before), random)
			o.Key = ""
		}
		if o.Kind == spec.Write || o.Kind == spec.CAS || o.Kind == spec.Delete {
			written[o.Key] = o.Value
		}
		script = append(script, o)
	}
	return script
}

// appendRequests is like appendOperations, for a protocol that draws requests of its own.
func appendRequests(script []spec.Operation, g *spec.Generator, client protocols.ClientID, service *protocols.Service, random network.Source) []spec.Operation {
	below := func(n int) int { return int(network.Below(random, uint64(n))) }
	for at := drawFirstStart(g, random); at < g.Until; at += drawGap(g, random) {
		body, err := service.FormatRequest(service.Draw(len(script)+1, below))
		if err != nil {
			panic(protocols.ContractError("Service.Draw: " + err.Error()))
		}
		script = append(script, spec.Operation{At: at, Client: client, Kind: spec.Request, Body: spec.Body(body)})
	}
	return script
}

// drawFirstStart returns the time of a client's first operation.
func drawFirstStart(g *spec.Generator, random network.Source) time.Duration {
	return g.From + network.Between(random, 0, g.Interval)
}

// drawGap returns the time between two operations of a client. The extra nanosecond makes time advance even if the
// interval is 0.
func drawGap(g *spec.Generator, random network.Source) time.Duration {
	return time.Nanosecond + network.Between(random, g.Interval/2, g.Interval+g.Interval/2)
}

// drawThirdKey returns a random element of keys other than key1 and key2.
func drawThirdKey(keys []string, key1, key2 string, random network.Source) string {
	rest := slices.DeleteFunc(slices.Clone(keys), func(key string) bool { return key == key1 || key == key2 })
	return rest[network.Below(random, uint64(len(rest)))]
}

// uniqueValue returns a value to write that no other client operation of the run writes, such as
// "2.0.17". generatorIndex identifies the run's generator of random operations, and operationCount
// is how many operations that generator has already produced for client.
func uniqueValue(client protocols.ClientID, generatorIndex, operationCount int) string {
	value := append(strconv.AppendUint(make([]byte, 0, 32), uint64(client), 10), '.')
	value = append(strconv.AppendInt(value, int64(generatorIndex), 10), '.')
	return string(strconv.AppendInt(value, int64(operationCount)+1, 10))
}

// kindAt makes a weighted choice of a kind of operation. The caller supplies a random number that
// is at least 0 and less than the sum of the weights in mix. For example, with the weights read 50
// and write 40, the numbers 0 to 49 select a read, and 50 to 89 a write.
func kindAt(mix []spec.Weight, number int) spec.OperationKind {
	for _, w := range mix {
		if number < w.Weight {
			return w.Kind
		}
		number -= w.Weight
	}
	panic("scenarios: a number beyond all weights")
}

// drawListSteps generates the random reads and appends of a list-append transaction. The first of
// them accesses the given key, and the others access random elements of the slice keys. The
// appended elements begin with elementPrefix, which no other transaction of the run may use.
func drawListSteps(keys []string, key, elementPrefix string, random network.Source) []spec.ListStep {
	steps := make([]spec.ListStep, 1+network.Below(random, maxListSteps))
	for i := range steps {
		if i > 0 {
			key = keys[network.Below(random, uint64(len(keys)))]
		}
		steps[i].Key = key
		if network.Below(random, 2) == 0 {
			steps[i].Element = fmt.Sprintf("%s.%d", elementPrefix, i+1)
		}
	}
	return steps
}

// maxListSteps is the largest number of reads and appends in a random list-append transaction.
const maxListSteps = 4
