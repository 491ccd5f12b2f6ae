package scenarios

import (
	"context"
	"errors"

	"quorumlab/scenarios/language"
	"quorumlab/sim"
)

// Running is a run executed in stages, so that callers can inspect it in between: Begin,
// Watch, CarryOut, Judge.
type Running struct {
	x       *execution
	run     language.Run
	failure error // of a node
}

// Begin prepares the run that Execute would execute. The error is a usage error or comes
// from the Trace's writer.
func (l *Lab) Begin(scenario *language.Scenario, run *language.Run, options Options) (*Running, error) {
	r := &Running{run: Concrete(*run, options.Seed)}
	var err error
	r.x, err = l.prepare(scenario, &r.run, options)
	return r, err
}

// Run returns the run, its random operations drawn.
func (r *Running) Run() *language.Run { return &r.run }

// World returns the current world. It belongs to the run: clone it to keep or change it.
func (r *Running) World() *sim.World { return r.x.sim.World }

// Watch adds an observer.
func (r *Running) Watch(o sim.Observer) { r.x.sim.Watch(o) }

// CarryOut executes the run to its end. A node failure ends it early but is not an error:
// Judge reports it.
func (r *Running) CarryOut(ctx context.Context) error {
	err := r.x.agenda.carryOut(ctx, r.run.Until)
	if _, failed := errors.AsType[*sim.Failure](err); failed {
		r.failure, err = err, nil
	}
	if r.x.programs != nil {
		r.x.programs.Stop()
	}
	var ended error
	r.x.conclusion, ended = r.x.stage.Conclude(ctx)
	return errors.Join(err, ended)
}

// Unseen returns the changes to the world that no step records, in order.
func (r *Running) Unseen() []sim.Unseen { return r.x.sim.Unseen() }

// Interventions returns the outcome of each intervention that was reached, in order.
func (r *Running) Interventions() []Done { return r.x.agenda.interventionsDone }

// Done is what became of an intervention.
type Done struct {
	// After is the number of steps that preceded it.
	After uint64
	// Done is false if there was nothing (any more) to be done.
	Done bool
}

// Judge judges what was carried out.
func (r *Running) Judge(ctx context.Context) (*Result, error) {
	x := r.x
	result := &Result{
		Run: r.run, Steps: x.sim.Steps, Virtual: x.sim.World.Now, Failure: r.failure,
		History: x.clients.history, Moments: x.clients.moments, Story: x.story(), Milestones: x.tally.reached(),
		Faults: x.spansOf(), Unplayed: append(x.agenda.missed(), x.conclusion.Unplayed...), Maintenance: x.conclusion.Maintenance,
	}
	if x.truth != nil {
		result.Truth = x.truth.concluded(x)
	}
	if x.cost != nil {
		cost := x.cost.Cost()
		result.Cost = &cost
	}
	x.judge(ctx, result)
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
