package runner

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

// Concrete returns a run in which all random operations are drawn: Random is empty, and
// Script holds them along with the scripted ones, by start time. Each client draws from its
// own stream.
func Concrete(run spec.Run, seed uint64) spec.Run {
	if len(run.Random) == 0 {
		return run
	}
	script := slices.Grow(slices.Clone(run.Script), expected(run.Random))
	for i := range run.Random {
		generator := &run.Random[i]
		name := fmt.Sprintf("workload %d", i)
		for _, client := range generator.Clients {
			random := sim.Stream(seed, name, uint64(client))
			script = generate(script, generator, client, i, &random)
		}
	}
	if scripted := len(run.Script); run.Program != nil {
		script = append(script[:scripted], requested(&run, script[scripted:], seed)...)
	}
	run.Script, run.Random = byStart(script), nil
	return run
}

// expected estimates how many operations will be drawn, erring high but at most
// expectedMax: this avoids copying them as the list grows.
func expected(random []spec.Generator) int {
	operations := 0
	for i := range random {
		g := &random[i]
		each := int(min(max(g.Until-g.From, 0)/max(g.Gap, 1), expectedMax))
		operations += len(g.Clients) * (each + each/8 + 1)
	}
	return min(operations, expectedMax)
}

const expectedMax = 1 << 16

// byStart sorts operations by start time, keeping the order of ties. It sorts indexes:
// moving whole operations takes far longer.
func byStart(operations []spec.Operation) []spec.Operation {
	places := make([]int, len(operations))
	for i := range places {
		places[i] = i
	}
	slices.SortFunc(places, func(a, b int) int { return cmp.Or(cmp.Compare(operations[a].At, operations[b].At), a-b) })
	sorted := make([]spec.Operation, len(operations))
	for i, place := range places {
		sorted[i] = operations[place]
	}
	return sorted
}

// transferMax is the largest amount that is drawn.
const transferMax = 9

// generate draws the operations of one client, and appends them to a script: an
// open loop with a uniform gap of mean Gap. A CAS expects what the client itself put there last.
func generate(script []spec.Operation, g *spec.Generator, client protocols.ClientID, number int, random network.Source) []spec.Operation {
	before := len(script)
	written := map[string]string{}
	weights := 0
	for _, w := range g.Mix {
		weights += w.Weight
	}
	at := g.From + network.Between(random, 0, g.Gap)
	// Time goes on even if the gap is drawn as 0.
	for ; at < g.Until; at += time.Nanosecond + network.Between(random, g.Gap/2, g.Gap+g.Gap/2) {
		o := spec.Operation{At: at, Client: client}
		o.Key = g.Keys[network.Below(random, uint64(len(g.Keys)))]
		o.Kind = kindAt(g.Mix, int(network.Below(random, uint64(weights))))
		switch o.Kind {
		case spec.Write:
			o.Value = unique(client, number, len(script)-before)
			o.Value += strings.Repeat("_", max(0, g.Size-len(o.Value)))
		case spec.CAS:
			o.Value, o.Expect = unique(client, number, len(script)-before), written[o.Key]
			o.Absent = o.Expect == ""
		case spec.Transfer:
			other := network.Below(random, uint64(len(g.Keys)-1)) // among the other keys
			if o.To = g.Keys[other]; slices.Index(g.Keys, o.Key) <= int(other) {
				o.To = g.Keys[other+1]
			}
			o.Amount = 1 + int64(network.Below(random, transferMax))
			if g.Look > 0 && network.Below(random, uint64(network.Certain)) < uint64(g.Look) {
				o.Look = third(g.Keys, o.Key, o.To, random)
			}
		case spec.Transaction:
			o.Lists = drawLists(g.Keys, o.Key, unique(client, number, len(script)-before), random)
			o.Key = ""
		}
		if o.Kind == spec.Write || o.Kind == spec.CAS || o.Kind == spec.Delete {
			written[o.Key] = o.Value
		}
		script = append(script, o)
	}
	return script
}

// third draws a key other than the two given.
func third(keys []string, one, other string, random network.Source) string {
	rest := slices.DeleteFunc(slices.Clone(keys), func(key string) bool { return key == one || key == other })
	return rest[network.Below(random, uint64(len(rest)))]
}

// unique returns a value that is written once in a run.
func unique(client protocols.ClientID, generator, before int) string {
	value := append(strconv.AppendUint(nil, uint64(client), 10), '.')
	value = append(strconv.AppendInt(value, int64(generator), 10), '.')
	return string(strconv.AppendInt(value, int64(before)+1, 10))
}

// kindAt returns the kind whose share of the total weight contains a number.
func kindAt(mix []spec.Weight, number int) spec.OperationKind {
	for _, w := range mix {
		if number < w.Weight {
			return w.Kind
		}
		number -= w.Weight
	}
	panic("scenarios: a number beyond all weights")
}
