package workload

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"quorumlab/checker/history/workloads"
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
	script := slices.Grow(slices.Clone(run.Script), EstimateOperations(run.Random))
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
func EstimateOperations(random []spec.Generator) int {
	operations := 0
	for i := range random {
		g := &random[i]
		each := int(min(max(g.Until-g.From, 0)/max(g.Interval, 1), expectedMax))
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
	at := g.From + network.Between(random, 0, g.Interval)
	// Time goes on even if the gap is drawn as 0.
	for ; at < g.Until; at += time.Nanosecond + network.Between(random, g.Interval/2, g.Interval+g.Interval/2) {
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
			if g.AlsoRead > 0 && network.Below(random, uint64(network.Certain)) < uint64(g.AlsoRead) {
				o.AlsoRead = third(g.Keys, o.Key, o.To, random)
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

// drawLists draws the steps of a transaction. The first step is on key; elements are built
// from a unique string.
func drawLists(keys []string, key, own string, random network.Source) []spec.ListStep {
	steps := make([]spec.ListStep, 1+network.Below(random, listStepsMax))
	for i := range steps {
		if i > 0 {
			key = keys[network.Below(random, uint64(len(keys)))]
		}
		steps[i].Key = key
		if network.Below(random, 2) == 0 {
			steps[i].Element = fmt.Sprintf("%s.%d", own, i+1)
		}
	}
	return steps
}

// requested turns the operations that were drawn for a run into those of its program's workload,
// and adds the final requests. Values are small numbers, as in Maelstrom.
func requested(run *spec.Run, drawn []spec.Operation, seed uint64) (script []spec.Operation) {
	w, random := workloads.ByName(run.Program.Workload), sim.Stream(seed, "requests", 0)
	turn := workloads.Turn{Random: &random}
	if len(run.Script) > 0 {
		turn.Number = 1000 // leaves the numbers below to the script
	}
	for i := range run.Random {
		turn.Keys = max(turn.Keys, len(run.Random[i].Keys))
	}
	ask := func(at time.Duration, client protocols.ClientID, bodies []string) {
		for _, body := range bodies {
			script = append(script, spec.Operation{At: at, Client: client, Kind: spec.Request, Body: spec.Body(body)})
		}
	}
	written := map[string][]string{}
	for _, o := range byStart(drawn) {
		turn.Number, turn.IsRead = turn.Number+1, o.Kind == spec.Read
		if w.Generate != nil {
			ask(o.At, o.Client, w.Generate(turn))
			continue
		}
		values, op := written[o.Key], spec.Operation{At: o.At, Client: o.Client, Kind: o.Kind, Key: o.Key}
		switch {
		case o.Kind != spec.CAS:
		case len(values) == 0 || turn.Number%8 == 0: // a cas must not create a key
			op.Key, op.Expect, op.Value = "0", "0", fmt.Sprint(turn.Number)
			script = append(script, op)
			continue
		default: // one of the last values, so that it often succeeds
			op.Expect = values[len(values)-1-int(network.Below(&random, uint64(min(len(values), 2))))]
		}
		if !turn.IsRead {
			op.Value = fmt.Sprint(turn.Number)
			written[o.Key] = append(values, op.Value)
		}
		script = append(script, op)
	}
	for i := 0; w.FinalRequests != nil && i < len(run.Clients); i++ {
		ask(max(0, run.Until-spec.FinalRequestLead), run.Clients[i].ID, w.FinalRequests(turn.Keys))
	}
	return script
}

// listStepsMax is the maximum number of steps in a random transaction.
const listStepsMax = 4
