package runner

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"quorumlab/checker/explore"
	"quorumlab/checker/explore/nodes"
	"quorumlab/checker/invariant"
	"quorumlab/checker/property"
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/scenarios/internal/workload"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
	"quorumlab/sim/render"
)

// What needs time or the end of a run is judged by `check` on endings (world.Ending). An
// ending is an execution like any other, with the same judges: its first steps are the
// explored ones, and take the place of the scenario's crashes and cuts.

// ended returns the properties that a run has judged on endings: its figures, and those
// that it names and that need time or an end.
func (l *Runner) ended(run *spec.Run) (properties []explore.Property) {
	protocol, _ := l.vocabulary.Protocol(run)
	described := append(invariant.All(protocol), property.All()...)
	for _, name := range slices.Sorted(maps.Keys(run.Expect.Properties)) {
		at := protocols.IndexOfInvariant(protocol.Lab.Invariants, name)
		if run.Expect.Properties[name] != spec.Any && (property.NeedsEnd(name) || at >= 0 && invariant.IsCheckedAtEnd(protocol.Lab.Invariants[at])) {
			d := described[slices.IndexFunc(described, func(d invariant.Description) bool { return d.Name == name })]
			properties = append(properties, explore.Property{Name: name, Sentence: d.Statement})
		}
	}
	expected := Expectations(run)
	for _, f := range expected.BoundProperties(run.Deadline) {
		properties = append(properties, explore.Property{Name: f.Name, Sentence: render.English(f.Statement)})
	}
	return properties
}

// endings returns how many runs are played on by default: some seconds' worth, guessing a
// step for each node in each tick, and ten for each operation.
func endings(run *spec.Run) int {
	const stepsInAll, least = 5_000_000, 100
	steps := len(run.Cluster.Nodes)*int(run.Until/run.Cluster.Tick) + 10*(len(run.Script)+workload.EstimateOperations(run.Random))
	return min(max(least, stepsInAll/(1+steps)), endingsMax)
}

// ending returns the run as it goes on when exploration is over. All that was explored has
// happened at time 0, so a crash or cut that still lasts has begun earlier than in the
// scenario, and the run is longer by as much. It is repaired when the scenario repairs its last
// one, and never if it repairs none, or leaves that node down. Faults that are not explored are played as written.
// The explored clients come first, by their numbers.
func (c *course) ending(from time.Duration, numbers map[protocols.ClientID]int) *spec.Run {
	run, ids := *c.run, maps.Clone(numbers)
	run.Clients = make([]spec.Client, len(run.Clients))
	for _, client := range c.run.Clients {
		if _, explored := ids[client.ID]; !explored {
			ids[client.ID] = len(ids)
		}
		client.ID = protocols.ClientID(ids[client.ID] + 1)
		run.Clients[client.ID-1] = client
	}
	earlier := slices.DeleteFunc(slices.Clone(run.Script), func(o spec.Operation) bool { return o.At > from })
	run.Script, run.Random = append(earlier, c.later(from)...), nil
	for i := range run.Script {
		o := &run.Script[i]
		if o.Client = protocols.ClientID(ids[o.Client] + 1); i < len(earlier) {
			o.At = 0
		}
	}
	run.Timeline, run.Cluster.Clocks = nil, nil
	var repaired time.Duration
	down := map[spec.Target]bool{} // for good
	for _, entry := range c.entries {
		written := false // exploration lacks the fault, or its length
		switch a := entry.Action.(type) {
		case spec.Crash:
			down[a.Node] = true
		case spec.Heal:
			repaired = entry.At
		case spec.Restart:
			repaired, down[a.Node] = entry.At, false
		case spec.Partition:
			_, explored := c.isolated(a)
			written = !explored
		case spec.LinksChange, spec.Pause, spec.Slow, spec.Handover:
			written = true
		case spec.DiskFault:
			written = a.Slow != nil || a.Hung
		}
		if written && entry.At > from {
			run.Timeline = append(run.Timeline, entry)
		}
	}
	if repaired > from {
		run.Timeline, run.Until = append(run.Timeline, spec.Entry{At: repaired, Action: spec.Heal{All: true}}), run.Until+from
		for _, node := range run.Cluster.Nodes {
			if target := (spec.Target{Node: node.ID}); !down[target] {
				run.Timeline = append(run.Timeline, spec.Entry{At: repaired, Action: spec.Restart{Node: target}})
			}
		}
	}
	run.Expect.Happens = nil // UncheckedByExploration reports them, and playOn checks lost writes itself.
	return &run
}

// playOn executes an ending, and returns its verdicts on the given properties.
func (l *Runner) playOn(ctx context.Context, run *spec.Run, options Options, lead nodes.Lead, wanted []explore.Property) ([]verdict.Verdict, error) {
	x, err := l.prepare(nil, run, options)
	if err == nil {
		err = x.follow(lead)
	}
	if err != nil {
		return nil, fmt.Errorf("a run cannot be played on to its end (endings=0 does without): %w", err)
	}
	if err := x.Execute(ctx); err != nil {
		return nil, err
	}
	result, err := x.Check(ctx)
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(result.Verdicts, func(v verdict.Verdict) bool {
		return v.Property != property.NoFailure && !slices.ContainsFunc(wanted, func(p explore.Property) bool { return p.Name == v.Property })
	}), nil
}

// follow makes the explored steps. They take no time, so the history gets their numbers as
// its first nanoseconds: the judges need to know what came first.
func (x *Execution) follow(lead nodes.Lead) (failed error) {
	clients := x.sim.World.Clients
	placed := slices.Clone(clients)
	for i := range clients {
		clients[i].Place = 0 // explored clients are never cut off
	}
	err := lead(x.sim.World, func(c sim.Choice, f *sim.Fault) {
		if f != nil {
			failed = cmp.Or(failed, x.sim.InjectFault(*f))
		} else if done, err := x.sim.Choose(c); !done || err != nil {
			failed = cmp.Or(failed, err, fmt.Errorf("the simulator cannot make the choice %+v", c))
		}
	})
	for i := range clients {
		clients[i].Place = placed[i].Place
	}
	x.recorder.EndExploredPrefix()
	return cmp.Or(err, failed)
}
