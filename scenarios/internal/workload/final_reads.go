package workload

import (
	"cmp"
	"slices"
	"strconv"
	"time"

	"quorumlab/checker/history"
	"quorumlab/checker/history/workloads"
	"quorumlab/protocols"
	"quorumlab/scenarios/spec"
)

// AddFinalReads adds a final reader at each of the given nodes, which reads every key that the script writes, from the time at on.
// If mayBeReferred is true, a reader that its node refuses asks the others. run must be a result of Generate. AddFinalReads reports
// false, and changes nothing, if the script writes no key. Sets, counters and logs have final requests of their own.
func AddFinalReads(run *spec.Run, nodes []protocols.NodeID, mayBeReferred bool, at time.Duration) bool {
	reads := readsOfWrittenKeys(run.Script)
	if len(run.Applications["fuzzer"]) > 0 { // A model checks what fuzzers read. It is left to show that each node serves.
		reads = []spec.Operation{{Kind: spec.Read, Key: "final"}}
	}
	if reads == nil {
		return false
	}
	timeout := run.Deadline
	for _, c := range run.Clients {
		timeout = max(timeout, c.Timeout)
	}
	run.Clients, run.Script = slices.Clip(run.Clients), slices.Clone(run.Script)
	for i, id := range nodes {
		node, region := run.Cluster.Nodes[id-1].Name, run.RegionOf(id)
		reader := spec.Client{
			ID: protocols.ClientID(len(run.Clients) + 1), Name: "final-" + node, Nodes: []protocols.NodeID{id},
			Region: region, Side: cmp.Or(region, node), Timeout: timeout, IsFinalReader: true,
		}
		if mayBeReferred {
			reader.Nodes = slices.Concat(nodes[i:], nodes[:i])
		}
		run.Clients = append(run.Clients, reader)
		for _, read := range reads {
			read.At, read.Client = at, reader.ID
			run.Script = append(run.Script, read)
		}
	}
	run.Script = SortByStart(run.Script)
	return true
}

// AddUniqueKeys repeats some of the updates before the given time on a key that is never changed again. The next write to a busy
// register would hide the loss of the one before. run must be a result of Generate.
func AddUniqueKeys(run *spec.Run, until time.Duration) {
	const (
		intervalMin = 100 * time.Millisecond
		keysMax     = 2000
		firstKey    = 1_000_000_000 // It is above all generated keys, and fits into 32 bits.
	)
	interval := max(intervalMin, until/keysMax)
	var next time.Duration
	var extended []spec.Operation
	for i, o := range run.Script {
		extended = append(extended, o)
		if o.Kind != spec.Write && o.Kind != spec.CAS || o.At < next || o.At >= until {
			continue
		}
		first := spec.Operation{At: o.At, Client: o.Client, Kind: spec.Write, Key: strconv.Itoa(firstKey + i), Value: "1"}
		second := spec.Operation{At: o.At, Client: o.Client, Kind: o.Kind, Key: first.Key, Value: "2"}
		if o.Kind == spec.CAS {
			second.Expect = first.Value
		}
		extended = append(extended, first, second)
		next = o.At + interval
	}
	run.Script = extended
}

// readsOfWrittenKeys returns one read, without a time or a client, for each key that a script writes.
func readsOfWrittenKeys(script []spec.Operation) (reads []spec.Operation) {
	isRead := map[string]bool{"": true} // That is the key of a set.
	add := func(key string, read spec.Operation) {
		if !isRead[key] {
			isRead[key] = true
			reads = append(reads, read)
		}
	}
	for _, o := range script {
		switch o.Kind {
		case spec.Write, spec.CAS, spec.Delete:
			add(o.Key, spec.Operation{Kind: spec.Read, Key: o.Key})
		case spec.Transaction:
			for _, step := range o.Lists {
				if step.Element != "" {
					add(step.Key, spec.Operation{Kind: spec.Transaction, Lists: []spec.ListStep{{Key: step.Key}}})
				}
			}
		case spec.Request:
			for _, access := range workloads.Accesses(&history.Operation{Kind: history.Request, In: history.Some(string(o.Body))}) {
				if !access.Read {
					add(access.Key, spec.Operation{Kind: spec.Request, Body: spec.Body(workloads.ReadTransaction(access.Key))})
				}
			}
		}
	}
	return reads
}
