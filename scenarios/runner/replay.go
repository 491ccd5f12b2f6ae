package runner

import (
	"context"
	"errors"
	"io"
	"reflect"

	"quorumlab/scenarios/spec"
	"quorumlab/sim/trace"
)

// Replay re-executes a trace and compares the result with it, line by line. The error is a
// *trace.Problem if the file is not a valid trace or the runs diverge.
func (l *Runner) Replay(ctx context.Context, r io.Reader) (*Report, error) {
	var report *Report
	reader := trace.NewReader(r)
	err := reader.Sections(func(h trace.Header) error {
		if report == nil {
			report = &Report{Schema: ReportVersion, Scenario: h.Scenario, Seed: h.Seed, Mutant: h.Mutant}
		}
		_, result, err := l.ReplaySection(ctx, reader, h)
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

// ReplaySection executes the section whose header was read last.
func (l *Runner) ReplaySection(ctx context.Context, reader *trace.Reader, read trace.Header) (*spec.Scenario, *Result, error) {
	scenario, err := spec.Parse("the trace's scenario", read.Document, l.vocabulary)
	if err != nil {
		return nil, nil, reader.BadHeader(err)
	}
	run, err := runNamed(scenario, read.Run)
	if err != nil {
		return nil, nil, reader.BadHeader(err)
	}
	if _, err := l.program(run); err != nil {
		return nil, nil, err // the trace is not to blame
	}
	options := Options{Seed: read.Seed, Mutant: read.Mutant, Interventions: read.Interventions, Refine: read.Refine}
	made := header(scenario, run, options)
	made.Document, made.Code = read.Document, read.Code // another version may have written it
	if !reflect.DeepEqual(read, made) {
		return nil, nil, reader.BadHeader(errors.New("its names are not those of the scenario that it holds"))
	}
	options.Trace = reader.Comparer()
	result, err := l.Execute(ctx, scenario, run, options)
	if _, parted := errors.AsType[*trace.Problem](err); err != nil && !parted && ctx.Err() == nil {
		err = reader.BadHeader(err) // a mutant that there is not, say
	}
	return scenario, result, err
}
