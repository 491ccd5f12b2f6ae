package runner

import (
	"context"
	"errors"
	"io"
	"reflect"

	"quorumlab/scenarios/spec"
	"quorumlab/sim/trace"
)

// Replay reads a trace file from input, executes the runs recorded in it again, and compares every
// step with the recorded one. The error is a *trace.Problem if the input is not a valid trace or if
// a run diverges from it.
func (r *Runner) Replay(ctx context.Context, input io.Reader) (*Report, error) {
	var report *Report
	reader := trace.NewReader(input)
	err := reader.Sections(func(h trace.Header) error {
		if report == nil {
			report = &Report{Schema: ReportVersion, Scenario: h.Scenario, Seed: h.Seed, Mutant: h.Mutant}
		}
		_, result, err := r.ReplaySection(ctx, reader, h)
		if err == nil {
			report.add(*result)
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	return report, nil
}

// ReplaySection replays one run from a trace file, which may hold several. header is that run's
// header, which the caller has just read from reader. It returns the scenario that header contains,
// and the result of the run.
func (r *Runner) ReplaySection(ctx context.Context, reader *trace.Reader, header trace.Header) (*spec.Scenario, *Result, error) {
	scenario, err := spec.Parse("the trace's scenario", header.Document, r.vocabulary)
	if err != nil {
		return nil, nil, reader.BadHeader(err)
	}
	run, err := findRun(scenario, header.Run)
	if err != nil {
		return nil, nil, reader.BadHeader(err)
	}
	if err := SubjectOf(run).Open(run); err != nil {
		return nil, nil, err // The trace itself is valid.
	}
	options := Options{Seed: header.Seed, Mutant: header.Mutant, Interventions: header.Interventions, Refine: header.Refine}
	planned := r.generateOperations(run, options) // The final reads and the user's requests may add clients.
	if err := planInterventions(&planned, header.Interventions); err != nil {
		return nil, nil, reader.BadHeader(err)
	}
	expected := r.traceHeader(scenario, &planned, options)
	expected.Document, expected.Code = header.Document, header.Code // Another version may have written the trace.
	if !reflect.DeepEqual(header, expected) {
		return nil, nil, reader.BadHeader(errors.New("the names in the header do not match the scenario that it contains"))
	}
	waiveTimeline(run, "timeline.unchecked.replay")
	options.Trace = reader.Comparer()
	result, err := r.Execute(ctx, scenario, run, options)
	if _, diverged := errors.AsType[*trace.Problem](err); err != nil && !diverged && ctx.Err() == nil {
		err = reader.BadHeader(err) // For example, the header names an unknown mutant.
	}
	return scenario, result, err
}
