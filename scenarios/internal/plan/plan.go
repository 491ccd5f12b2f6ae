// Package plan draws a random run from a seed. It knows no protocol by name, and asks the subject what it can do.
//
// A run begins as an Outline, which holds what is fixed. A scenario with a section `swarm` is one, and a Generator draws one for a
// subject that has no scenario. The stages then fill in what is still open, and none changes what an earlier one has drawn:
//
//	workload and cluster (open.go) ─► faults (package swarm) ─► operations ─► expectations ─► final reads
//
// A slow run (slow.go) leaves this way after the first stage. It replaces the outline's latencies, timeouts and length.
//
// Everything is drawn from named streams of the seed. Changing the order of the draws changes the run that
// a seed produces, so a failure that must last is kept as a scenario.
package plan

import (
	"slices"
	"strings"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/support/registry"
	"quorumlab/scenarios/internal/swarm"
	"quorumlab/scenarios/internal/workload"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// A Planner draws runs. It is safe for concurrent use.
type Planner struct {
	lab        Lab
	catalog    *registry.Catalog
	vocabulary *spec.Vocabulary
	outliners  []Outliner
}

// Lab is what a Planner must know of the checks that its runs will get. A runner.Runner has these methods.
type Lab interface {
	ReliesOnStepRules(protocols.Protocol) bool
	WithFinalReads(run spec.Run, at time.Duration) spec.Run
}

// New returns the planner of a lab with the given protocols and the kits' outliners.
func New(lab Lab, catalog *registry.Catalog, vocabulary *spec.Vocabulary, outliners []Outliner) *Planner {
	return &Planner{lab, catalog, vocabulary, outliners}
}

// An Outline holds what is fixed of a run.
type Outline struct {
	// Run says in its section Swarm which faults are to be drawn. Those of its Timeline stay.
	Run spec.Run
	swarm.Limits
	// IsSlow gives the run high latencies and timeouts in place of faults (slow.go).
	IsSlow bool
	// HaltsAtDataLoss is true if no progress is required once a disk has lost data.
	HaltsAtDataLoss bool
	// MaxLoad limits the operations other than probes, unless it is 0.
	MaxLoad int
	// HasFinalReads is true if the run may have those. They begin at FinalReadsAt, or after its end if that is 0.
	HasFinalReads bool
	FinalReadsAt  time.Duration

	// The remaining fields are for a Generator.

	Sweep
	// StepsPerSecond is what each node may take without requests. If it is 0, that follows from the tick.
	StepsPerSecond int
	heading        spec.Heading
}

// Swarm returns a run with random faults in place of its scheduled ones, for swarm testing (Groce et al., ISSTA 2012). The
// cluster's size, parameters and timing may change too. The draws depend on the seed and on the names of the scenario and the run.
//
// The result expects only liveness, the properties that were to hold, and what is in run.Required. It lists the rest in Unchecked.
func (p *Planner) Swarm(run spec.Run, seed uint64) spec.Run { return p.complete(outlineOf(run), seed) }

// SwarmInEpisodes is Swarm for real processes. The faults come in episodes of a few seconds. After each, all are repaired, and the
// cluster gets as long to recover as the scenario's `liveness` allows, but at most 5 s.
func (p *Planner) SwarmInEpisodes(run spec.Run, seed uint64) spec.Run {
	run.Episodic = true
	return p.Swarm(run, seed)
}

// outlineOf returns a scenario's run without its scheduled faults, and without the expectations that rest on them.
func outlineOf(run spec.Run) Outline {
	waiveUnderDrawnFaults(&run)
	if run.Timeline = swarm.InitialEdits(&run); run.Episodic {
		run.Timeline = nil
	}
	return Outline{Run: run, HasFinalReads: len(run.Random) > 0 && !run.Episodic}
}

// stages draws what an outline leaves open.
type stages struct {
	Outline
	sim.Random
	lab      Lab
	protocol protocols.Protocol
	can      spec.Capabilities
	seed     uint64
	style    swarm.Style
}

// settle returns the stages of a run, and the run with its workload, its size and its parameters.
func (p *Planner) settle(o Outline, seed uint64) (*stages, spec.Run) {
	s := &stages{Outline: o, Random: swarm.StreamOf(&o.Run, seed, "swarm"), lab: p.lab, can: o.Run.Capabilities(), seed: seed}
	s.protocol, _ = p.vocabulary.Protocol(&o.Run)
	s.style.AimedQuarters, s.style.TransfersLeadership = s.Pick(0, 1, 2, 4), s.OneIn(4)
	run := s.withSize(s.withWorkload(o.Run))
	s.style.ExploresExtremes = s.OneIn(2)
	run.Parameters = s.drawParameters(run.Parameters)
	return s, run
}

// complete returns the run of an outline and a seed.
func (p *Planner) complete(o Outline, seed uint64) spec.Run {
	s, run := p.settle(o, seed)
	if o.IsSlow {
		return s.slow(run)
	}
	if !run.Episodic {
		run = s.withPatterns(s.withTiming(run))
	}
	run = swarm.Draw(run, s.protocol, s.style, o.Limits, seed, s.Random)
	run = s.withOperations(run)
	run = s.withExpectations(run)
	readsAfterEnd := o.FinalReadsAt == 0
	if o.HasFinalReads && (readsAfterEnd || run.Liveness > 0) { // Without time to spare, the cluster need not answer.
		run = p.lab.WithFinalReads(run, o.FinalReadsAt)
	}
	return run
}

// withOperations writes the random operations out. They are at most MaxLoad, taken at even distances, and the probes.
func (s *stages) withOperations(run spec.Run) spec.Run {
	if run = workload.Generate(run, s.seed); s.MaxLoad == 0 {
		return run
	}
	isProbe := func(o spec.Operation) bool { return strings.HasPrefix(run.Clients[o.Client-1].Name, probePrefix) }
	total, seen := len(slices.DeleteFunc(slices.Clone(run.Script), isProbe)), 0
	run.Script = slices.DeleteFunc(run.Script, func(o spec.Operation) bool {
		if isProbe(o) {
			return false
		}
		seen++
		return seen*s.MaxLoad/total == (seen-1)*s.MaxLoad/total
	})
	return run
}
