package runner

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"quorumlab/checker"
	"quorumlab/checker/expect"
	"quorumlab/checker/property"
	"quorumlab/scenarios/internal/swarm"
	"quorumlab/scenarios/internal/workload"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// Final reads are part of a run's script, like the random operations. A saved failure therefore has them, and shrinking removes
// those that it does not need.

// needsFinalReads reports whether a simulated run with random operations should end with reads of all keys. It need not
// if the lab sees at each step what the nodes keep, if they do not promise to keep it, or if the run is meant to show a violation.
func (r *Runner) needsFinalReads(run *spec.Run) bool {
	protocol, isKnown := r.ProtocolOf(run)
	switch {
	case !isKnown, len(run.Applications) > 0:
		return false
	case run.Expect.Properties[property.FinalReads] != "":
		return run.Expect.Properties[property.FinalReads] != expect.Any
	case slices.Contains(slices.Collect(maps.Values(run.Expect.Properties)), expect.Violated):
		return false
	case run.Capabilities().IsOpaque:
		return !run.Capabilities().ReportsLog
	}
	return !r.ReliesOnStepRules(protocol) && new(Expectations(run)).IsStrict()
}

// FinalReadsTime returns the time after a run's planned end at which its last operation must be visible at every node. A fault
// that lasts much longer than the run counts as permanent.
func FinalReadsTime(run *spec.Run) time.Duration {
	var last time.Duration
	for i := range run.Script {
		last = max(last, run.Script[i].At)
	}
	for _, entry := range run.Timeline {
		end := entry.At + entry.Within + spec.LengthOf(entry.Action)
		if end > 2*run.Until {
			end = entry.At + entry.Within
		}
		last = max(last, end)
	}
	return max(run.Until, last+checker.FinalSettleTime(new(Expectations(run)), run.Deadline)) + time.Millisecond
}

// AddFinalReads makes a client at each server read every key that a run writes, from the time at on. The run's random
// operations must have been generated. It reports false if there is no such key.
func (r *Runner) AddFinalReads(run *spec.Run, at time.Duration) bool {
	protocol, _ := r.ProtocolOf(run)
	can := run.Capabilities()
	mayBeReferred := !can.IsOpaque && !can.IsRemote && !swarm.CapabilitiesOf(run, protocol).Forwarding
	return workload.AddFinalReads(run, run.Cluster.IDs()[:len(run.Servers())], mayBeReferred, at)
}

// WithFinalReads returns a simulated run with final reads from the given time on, if it needs any. With 0, the run is lengthened until they begin.
func (r *Runner) WithFinalReads(run spec.Run, at time.Duration) spec.Run {
	if at = cmp.Or(at, FinalReadsTime(&run)); r.needsFinalReads(&run) && r.AddFinalReads(&run, at) {
		run.Until = max(run.Until, at)
	}
	return run
}

// finalReadsAt returns the time at which a run's final reads begin, or 0 if it has none.
func finalReadsAt(run *spec.Run) time.Duration {
	for i := range run.Script {
		if o := &run.Script[i]; run.Clients[o.Client-1].IsFinalReader {
			return o.At
		}
	}
	return 0
}

// FinalReadLimit returns for how long a final read is repeated before its node counts as dead.
func FinalReadLimit(run *spec.Run) time.Duration { return cmp.Or(run.Liveness, 20*time.Second) }

// awaitFinalReads lets a simulated run go on until the final readers have finished whose nodes owe them an answer.
func (x *Execution) awaitFinalReads(ctx context.Context) error {
	if x.sim == nil || finalReadsAt(x.run) == 0 {
		return nil
	}
	for {
		nodes := x.recorder.NodesThatOweFinalReads()
		isAwaited := func(c sim.Client) bool {
			return c.IsFinalReader && (c.Open || c.Next < len(c.Script)) && slices.Contains(nodes, c.Contacts[0])
		}
		if !slices.ContainsFunc(x.World().Clients, isAwaited) {
			return nil
		}
		if err := x.nemesis.RunUntil(ctx, x.World().Now+finalReplyInterval); err != nil {
			return err
		}
	}
}
