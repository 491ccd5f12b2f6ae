package plan

import (
	"cmp"
	"slices"
	"time"

	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// Run is a generated run.
type Run struct {
	// Scenario has one run, whose faults and operations are written out. Its field Canonical is
	// empty, because it is expensive; runner.SingleRun fills it in.
	Scenario *spec.Scenario
	Sweep
}

// Sweep holds what a sweep must know of a generated run.
type Sweep struct {
	// Required names the properties that an override expects. A sweep must decide them in some run.
	Required []string
	// FaultKinds lists the kinds of fault from which the run's faults were drawn.
	FaultKinds []sim.FaultClass
	// EarlyLiveness is the time after the faults within which a cluster usually serves again.
	EarlyLiveness time.Duration
	// EarlyEnd is the time by which a cluster has usually converged, or 0 if the run cannot be
	// checked before its end.
	EarlyEnd time.Duration
	// EarlyTick, if not 0, replaces the tick in a run that ends early. It is only for nodes that
	// ignore the tick, and shortens the time limits of their invariants.
	EarlyTick time.Duration
}

// Attempts returns the forms in which a sweep executes the run, until one passes. The last is the
// run itself. One before it ends early and has tighter limits, so its failure proves nothing.
func (r *Run) Attempts() []spec.Run {
	full := r.Scenario.Runs[0]
	if r.EarlyEnd == 0 {
		return []spec.Run{full}
	}
	early := full
	early.Until, early.Liveness = r.EarlyEnd, min(full.Liveness, r.EarlyLiveness)
	if r.EarlyTick != 0 {
		early.Cluster.Tick = r.EarlyTick
	}
	if late := slices.IndexFunc(full.Script, func(o spec.Operation) bool { return o.At >= r.EarlyEnd }); late >= 0 {
		early.Script = full.Script[:late]
	}
	return []spec.Run{early, full}
}

// These constants set the limit on the steps of a run.
const (
	// stepsPerEvent is the number of steps that each node may take for a tick of any node, and for an
	// operation of any client.
	stepsPerEvent = 40
	// spareSteps is added to the limit, for the bursts of messages after faults.
	spareSteps = 100_000
)

// maxSteps returns a number of steps that only a message storm lets run reach. perSecond is Outline.StepsPerSecond.
func maxSteps(run *spec.Run, perSecond int) int {
	nodes := len(run.Cluster.Nodes)
	idle := cmp.Or(perSecond*int(1+run.Until/time.Second), stepsPerEvent*nodes*int(run.Until/run.Cluster.Tick))
	return spareSteps + nodes*(idle+stepsPerEvent*len(run.Script))
}
