package stats

import (
	"slices"
	"time"

	"quorumlab/checker/history"
	"quorumlab/checker/record"
	"quorumlab/protocols"
)

// Latencies returns the time from scheduled start to reply of each successful operation of the
// given kind by the named group of clients. An empty clientGroup or kind matches all.
func Latencies(r *record.Recording, clientGroup string, kind history.Kind) (latencies []time.Duration) {
	for op := range r.ScheduledOperations() {
		if op.Outcome == history.OK && (clientGroup == "" || clientGroup == op.Side) && (kind == "" || kind == op.Kind) {
			latencies = append(latencies, time.Duration(op.Return-op.Intended))
		}
	}
	return latencies
}

// PropagationTimes returns how long each update took to reach each node. It matches two kinds of
// event that nodes report: startKind when an update is made, and arrivalKind when a node receives
// it. Updates are numbered, and a node that receives a later update counts as having the earlier
// ones. An update that never arrives is timed to the end of the run.
func PropagationTimes(r *record.Recording, startKind, arrivalKind protocols.NoteKind) (times []time.Duration) {
	arrivalsByNode := map[string][]record.Note{}
	for _, note := range r.Notes {
		if note.Kind == arrivalKind {
			arrivalsByNode[note.Node] = append(arrivalsByNode[note.Node], note)
		}
	}
	isStarted := map[uint64]bool{}
	for _, start := range r.Notes {
		if start.Kind != startKind || isStarted[start.Slot] {
			continue
		}
		isStarted[start.Slot] = true
		for _, arrivals := range arrivalsByNode {
			end := r.Duration
			if i := slices.IndexFunc(arrivals, func(n record.Note) bool { return n.Slot >= start.Slot }); i >= 0 {
				end = max(arrivals[i].At, start.At) // A subscriber may learn of an update before its publisher gets the reply.
			}
			times = append(times, end-start.At)
		}
	}
	return times
}
