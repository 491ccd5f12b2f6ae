package plan

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"quorumlab/checker/invariant"
	"quorumlab/checker/property"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// This file makes generated runs fit the user's overrides. Correct code must pass whatever they are,
// so a run gives up the expectations that rested on a value which the generator no longer chooses.

// latencyPaths lists the paths of a scenario that decide whether links and disks are fast and reliable
// enough for the protocol's timeouts.
var latencyPaths = []string{"links", "cluster.disk", "cluster.tick", "cluster.clocks"}

// recoveryPaths lists the other paths that decide whether a cluster can recover, and show that it has,
// before the run ends.
var recoveryPaths = []string{"until", "deadline", "clients", "workload", "swarm.gray"}

// SafetyOnlyOverride returns the first override under which a correct cluster may make no progress,
// so that the runs check only safety. It returns "" if there is none, or if the user has set
// `liveness` and thereby claims that progress is possible.
func (g *Generator) SafetyOnlyOverride() string {
	if g.fixed.IsFixed("liveness") {
		return ""
	}
	for _, override := range g.fixed.Overrides {
		// An edit may give a node a tick that does not suit the timeouts of the others.
		hasEdits := SetsAny(override, "swarm.faults") && strings.Contains(override, string(sim.FaultEdit))
		if hasEdits || SetsAny(override, latencyPaths...) || SetsAny(override, recoveryPaths...) || g.own.MaySlow != nil && g.own.MaySlow(g.fixed, override) {
			return override
		}
	}
	return ""
}

// RequiresLiveness reports whether an override sets the time limit for recovery, and thereby asks
// for a verdict on liveness.
func (g *Generator) RequiresLiveness() bool { return g.fixed.IsFixed("liveness") }

// commitTermination is the built-in invariant that every participant of a transaction decides in time.
const commitTermination = "ac5"

// progressProperties returns the properties that a correct cluster violates if it is too slow.
func (d *protocolDraft) progressProperties() []string {
	names := []string{property.Liveness, property.Convergence, commitTermination}
	for _, i := range d.combined.Lab.Invariants {
		if invariant.IsCheckedAtEnd(i) {
			names = append(names, i.Name)
		}
	}
	return names
}

// explain returns the error for a draft that cannot be built. Only its text can show where the problem is. The user has never
// seen that, so the error names the overrides without which the problem does not occur.
func (d *Draft) explain(built *spec.Problem) error {
	parse := func(overrides []string) error {
		_, err := spec.Parse("generated:"+d.Protocol.Name, []byte(d.document.YAML()), *d.planner.vocabulary, overrides...)
		return err
	}
	problem, _ := errors.AsType[*spec.Problem](parse(d.Overrides))
	problem = cmp.Or(problem, built)
	if strings.HasPrefix(problem.File, "--set ") || len(d.Overrides) == 0 {
		return problem
	}
	var culprits []string
	for i, override := range d.Overrides {
		remaining, _ := errors.AsType[spec.Problems](parse(slices.Delete(slices.Clone(d.Overrides), i, i+1)))
		if !slices.ContainsFunc(remaining, func(p *spec.Problem) bool { return *p == *problem }) {
			culprits = append(culprits, override)
		}
	}
	if culprits == nil {
		culprits = d.Overrides
	}
	return fmt.Errorf("--set %s: no generated run fits this: %s\n%s\n  hint: correct the value, or write a scenario to choose all values yourself",
		strings.Join(culprits, " --set "), problem.Message, problem.Excerpt)
}

// maxOverlappingFaults is about the number of faults that are in effect at once if the user has made
// them frequent. Many more would keep every link and node out of service, and make each step slow.
const maxOverlappingFaults = 8

// fitSwarm adapts the settings of the swarm to the overrides.
func (d *protocolDraft) fitSwarm(swarm *spec.Swarm) {
	if d.guarantees.NeedsClocks { // The swarm would let clocks jump; see drawDrift for what is safe.
		swarm.Faults = slices.DeleteFunc(slices.Clone(swarm.Faults), func(kind sim.FaultClass) bool { return kind == sim.FaultClock })
	}
	if d.IsFixed("swarm.every") && !d.IsFixed("swarm.last") {
		swarm.Length.Max = min(swarm.Length.Max, maxOverlappingFaults*swarm.Every.Max)
		swarm.Length.Min = min(swarm.Length.Min, swarm.Length.Max)
	}
	if d.IsFixed("swarm.nodes") { // The size has been drawn within this limit, and the parameters fit only that size.
		swarm.MaxNodes = 0
	}
}
