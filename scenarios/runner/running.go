package runner

import (
	"context"
	"errors"
	"slices"

	"quorumlab/scenarios/internal/nemesis"
	"quorumlab/scenarios/internal/workload"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
	"quorumlab/sim/render"
)

// Prepare prepares the run that Execute would execute. The error is a usage error or comes
// from the Trace's writer.
func (l *Runner) Prepare(scenario *spec.Scenario, run *spec.Run, options Options) (*Execution, error) {
	return l.prepare(scenario, new(workload.Concrete(*run, options.Seed)), options)
}

// Run returns the run, its random operations drawn.
func (x *Execution) Run() *spec.Run { return x.run }

// World returns the current world. It belongs to the run: clone it to keep or change it.
func (x *Execution) World() *sim.World { return x.sim.World }

// Watch adds an observer.
func (x *Execution) Watch(o sim.Observer) { x.sim.Watch(o) }

// Execute executes the run to its end. A node failure ends it early but is not an error:
// Judge reports it.
func (x *Execution) Execute(ctx context.Context) error {
	err := x.nemesis.RunUntil(ctx, x.run.Until)
	if _, failed := errors.AsType[*sim.Failure](err); failed {
		x.failure, err = err, nil
	}
	if x.programs != nil {
		x.programs.Stop()
	}
	var ended error
	x.conclusion, ended = x.stage.Conclude(ctx)
	return errors.Join(err, ended)
}

// Unseen returns the changes to the world that no step records, in order.
func (x *Execution) Unseen() []sim.Unseen { return x.sim.Unseen() }

// Interventions returns the outcome of each intervention that was reached, in order.
func (x *Execution) Interventions() []nemesis.InterventionResult {
	return x.nemesis.InterventionResults()
}

// Check judges what was carried out.
func (x *Execution) Check(ctx context.Context) (*Result, error) {
	var skipped []string
	for _, m := range x.nemesis.Skipped() {
		skipped = append(skipped, render.English(m))
	}
	result := &Result{
		Run: *x.run, Steps: x.sim.Steps, Duration: x.sim.World.Now, Failure: x.failure,
		History: x.clients.history, OperationSteps: x.clients.moments, Milestones: x.tally.reached(),
		Faults: x.spansOf(), Unplayed: append(skipped, x.conclusion.Unplayed...), Maintenance: x.conclusion.Maintenance,
		Unchecked: slices.Concat(x.run.Unchecked, x.conclusion.Unchecked),
	}
	if x.truth != nil {
		result.GroundTruth = x.truth.concluded(x)
	}
	if x.cost != nil {
		cost := x.cost.Cost()
		result.Cost = &cost
	}
	x.judge(ctx, result)
	result.Events = x.story(result.CitedSteps())
	if err := ctx.Err(); err != nil {
		return nil, err // some verdict may be unknown on that account
	}
	if x.trace == nil {
		return result, nil
	}
	result.Hash = x.trace.Hash()
	for _, v := range result.Verdicts {
		x.trace.Verdict(v)
	}
	return result, x.trace.Close()
}
