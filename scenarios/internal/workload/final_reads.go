package workload

import (
	"slices"
	"strconv"
	"time"

	"quorumlab/checker/history"
	"quorumlab/checker/history/workloads"
	"quorumlab/protocols"
	"quorumlab/scenarios/spec"
)

// AddFinalReads adds a client at each node, which reads every key that the script writes, from the time at on. run must be a
// result of Generate. It reports false, and changes nothing, unless the script writes registers or has Maelstrom's transactions.
func AddFinalReads(run *spec.Run, faultsEnd, at time.Duration) bool {
	script := withUniqueKeys(run.Script, faultsEnd)
	reads := readsOfWrittenKeys(script)
	if reads == nil {
		return false
	}
	run.Clients = slices.Clip(run.Clients)
	for _, node := range run.Cluster.Nodes {
		reader := spec.Client{
			ID: protocols.ClientID(len(run.Clients) + 1), Name: "final-" + node.Name, Nodes: []protocols.NodeID{node.ID},
			Side: "final-" + node.Name, Timeout: run.Clients[0].Timeout,
		}
		run.Clients = append(run.Clients, reader)
		for _, read := range reads {
			read.At, read.Client = at, reader.ID
			script = append(script, read)
		}
	}
	run.Script = script
	return true
}

// withUniqueKeys returns a script in which some updates before the given time are repeated on a key that is never changed again. The next
// write to a busy register would hide the loss of the one before.
func withUniqueKeys(script []spec.Operation, until time.Duration) (extended []spec.Operation) {
	const (
		intervalMin = 100 * time.Millisecond
		keysMax     = 2000
		firstKey    = 1_000_000_000 // It is above all generated keys, and fits into 32 bits.
	)
	interval := max(intervalMin, until/keysMax)
	var next time.Duration
	for i, o := range script {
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
	return extended
}

// readsOfWrittenKeys returns one read, without a time or a client, for each key that a script writes.
func readsOfWrittenKeys(script []spec.Operation) (reads []spec.Operation) {
	isRead := map[string]bool{"": true} // Sets have final reads of their own.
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
