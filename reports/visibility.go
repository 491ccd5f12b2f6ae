package reports

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"quorumlab/checker/history"
	"quorumlab/checker/measure"
	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/scenarios"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// These constants define the experiment that measures how soon a write becomes visible, while nothing fails. Each write has
// a key of its own, which is read once, a random time later. All pairs of places take turns.
//
// The ordinary workload cannot measure this. Its early and late reads after a write fall into different periods of the fault.
const (
	// visibilityPoints is the number of intervals after a write's acknowledgement that are reported.
	visibilityPoints = 8
	visibilityWrites = 400
	// visibilityGap is the time between two writes.
	visibilityGap = 25 * time.Millisecond
	// trialWritesPerPlace is the number of writes that show beforehand when an acknowledgement can be expected.
	trialWritesPerPlace = 8
	// startupTicks is the time that a cluster gets to elect its first leader.
	startupTicks = 40
)

// visibilityInterval returns a round length of time, of which visibilityPoints cover about a round trip on the slowest link.
func visibilityInterval(run *spec.Run) time.Duration {
	delays := []network.Distribution{run.Links.Default.Delay, run.Cluster.Disk.Latency}
	for _, link := range run.Links.Between {
		delays = append(delays, link.Conditions.Delay)
	}
	var longest time.Duration
	for _, delay := range delays {
		longest = max(longest, delay.Typical(), delay.Longest()/3)
	}
	for unit := time.Millisecond; ; unit *= 10 {
		for _, factor := range []time.Duration{1, 2, 5} {
			if factor*unit >= longest/(visibilityPoints/2) {
				return factor * unit
			}
		}
	}
}

// registerClients returns one client for each place from which a run reads or writes single keys at random.
func registerClients(run *spec.Run) (clients []spec.Client) {
	for _, g := range run.Random {
		hasOtherKeys := slices.ContainsFunc(g.Mix, func(w spec.Weight) bool { return w.Kind == spec.Transfer || w.Kind == spec.Transaction })
		for _, id := range g.Clients {
			c := run.Clients[id-1]
			if isKeyValue(run) && !hasOtherKeys {
				findOrAppend(&clients, func(other *spec.Client) bool { return slices.Equal(other.Nodes, c.Nodes) && other.Region == c.Region }, c)
			}
		}
	}
	return clients
}

// newExperiment returns a copy of a run with only its set-up, the given clients and no requests, and the time at which
// its cluster is ready.
func newExperiment(run spec.Run, name string, clients []spec.Client) (experiment spec.Run, ready time.Duration) {
	run = *withoutFailure(run)
	run.Name, run.Clients = name, slices.Clone(clients)
	for i := range run.Clients {
		run.Clients[i].ID, run.Clients[i].SameAs = protocols.ClientID(i+1), ""
	}
	run.Workload, run.Targets = spec.Workload{}, spec.ServiceTargets{}
	run.Liveness, run.MaxSteps = 0, 0
	for _, e := range run.Timeline {
		ready = max(ready, e.At)
	}
	return run, ready + startupTicks*run.Cluster.Tick
}

// newVisibilityRun returns the experiment for one seed.
func (r *Row) newVisibilityRun(ctx context.Context, lab *scenarios.Lab, seed uint64) (*streamedRun, error) {
	design := r.Phases[0].Run
	clients := registerClients(design)
	run, ready := newExperiment(*design, "fresh-reads", clients)
	var writes []spec.Operation
	for i := range visibilityWrites {
		key := fmt.Sprint("fresh", i)
		writes = append(writes, spec.Operation{
			At: ready + time.Duration(i)*visibilityGap, Client: protocols.ClientID(1 + i%len(clients)), Kind: spec.Write,
			Key: key, Value: key + strings.Repeat("_", max(0, design.Random[0].Size-len(key))),
		})
	}
	trialWrites := writes[:min(len(writes), trialWritesPerPlace*len(clients))]
	trial, err := lab.Execute(ctx, r.Scenario, &withRequests(run, trialWrites).Run, runner.Options{Seed: seed, SkipHash: true, SkipEvents: true})
	if err != nil {
		return nil, err
	}
	latencies := make([][]time.Duration, len(clients))
	for op := range trial.ScheduledOperations() {
		if i := (op.ID - 1) % len(clients); op.Outcome == history.OK {
			latencies[i] = append(latencies[i], time.Duration(op.Wait()))
		}
	}
	random, span, stream := sim.Stream(seed, "visibility", 0), visibilityPoints*visibilityInterval(&run), writes
	for i, write := range writes {
		if expected := latencies[i%len(clients)]; expected != nil {
			at := write.At + network.Between(&random, slices.Min(expected), slices.Max(expected)+span)
			stream = append(stream, spec.Operation{At: at, Client: protocols.ClientID(1 + i/len(clients)%len(clients)), Kind: spec.Read, Key: write.Key})
		}
	}
	slices.SortStableFunc(stream, func(a, b spec.Operation) int { return cmp.Compare(a.At, b.At) })
	return withRequests(run, stream), nil
}

// withRequests returns a copy of a run with the given stream, which lasts until all of its requests have ended.
func withRequests(base spec.Run, stream []spec.Operation) *streamedRun {
	run := addStream(base, stream)
	run.Until = 0
	for _, op := range stream {
		run.Until = max(run.Until, op.At+longestWait(&run.Clients[op.Client-1]))
	}
	return run
}

// summarizeVisibility adds up, over all seeds, how many reads saw a write at each delay after its acknowledgement.
func (r *Row) summarizeVisibility() []VisibilityBucket {
	buckets := []VisibilityBucket{}
	for i := range visibilityPoints {
		var sum measure.Share
		for _, s := range samplesOf(r.experiments) {
			if s.visibility != nil {
				sum.Add(s.visibility[i])
			}
		}
		if sum.Total > 0 {
			width := toMillis(int64(visibilityInterval(r.Phases[0].Run)))
			buckets = append(buckets, VisibilityBucket{FromMillis: float64(i) * width, ToMillis: float64(i+1) * width, Reads: sum.Total, Fresh: sum.Answered})
		}
	}
	return buckets
}
