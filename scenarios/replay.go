package scenarios

import (
	"context"
	"errors"
	"io"
	"reflect"

	"quorumlab/scenarios/language"
	"quorumlab/sim/trace"
)

// section is one section of a trace, run again.
type section struct {
	header   trace.Header
	scenario *language.Scenario
	result   *Result
}

// Replay re-executes a trace and compares the result with it, line by line. The error is a
// *trace.Problem if the file is not a valid trace or the runs diverge.
func (l *Lab) Replay(ctx context.Context, r io.Reader) (*Report, error) {
	sections, err := l.replay(ctx, r)
	if err != nil {
		return nil, err
	}
	first := sections[0].header
	report := &Report{Schema: ReportVersion, Scenario: first.Scenario, Seed: first.Seed, Mutant: first.Mutant}
	for _, s := range sections {
		report.add(*s.result)
	}
	return report, nil
}

// Sections returns a trace's headers without reading its steps. The error is a
// *trace.Problem if the input is not a trace.
func (l *Lab) Sections(r io.Reader) ([]trace.Header, error) {
	reader := trace.NewReader(r)
	var headers []trace.Header
	for {
		header, err := reader.Next()
		if errors.Is(err, io.EOF) {
			return headers, nil
		}
		if err == nil {
			headers = append(headers, header)
			err = reader.Skip(header)
		}
		if err != nil {
			return nil, err
		}
	}
}

func (l *Lab) replay(ctx context.Context, r io.Reader) ([]section, error) {
	reader := trace.NewReader(r)
	var sections []section
	for {
		header, err := reader.Next()
		if errors.Is(err, io.EOF) {
			return sections, nil
		}
		if err != nil {
			return nil, err
		}
		s, err := l.replaySection(ctx, reader, header)
		if err != nil {
			return nil, err
		}
		sections = append(sections, *s)
	}
}

func (l *Lab) replaySection(ctx context.Context, reader *trace.Reader, read trace.Header) (*section, error) {
	scenario, err := language.Parse("the trace's scenario", read.Document, l.vocabulary)
	if err != nil {
		return nil, reader.Damaged(err)
	}
	run, err := runNamed(scenario, read.Run)
	if err != nil {
		return nil, reader.Damaged(err)
	}
	if _, err := l.program(run); err != nil {
		return nil, err // the trace is not to blame
	}
	options := Options{Seed: read.Seed, Mutant: read.Mutant, Interventions: read.Interventions, Refine: read.Refine}
	if !fits(read, scenario, run, options) {
		return nil, reader.Damaged(errors.New("its names are not those of the scenario that it holds"))
	}
	comparer, err := trace.NewComparer(reader, read)
	if err != nil {
		return nil, err
	}
	options.Trace = comparer
	result, err := l.Execute(ctx, scenario, run, options)
	if _, parted := errors.AsType[*trace.Problem](err); err != nil && !parted && ctx.Err() == nil {
		err = reader.Damaged(err) // a mutant that there is not, say
	}
	if err != nil {
		return nil, err
	}
	return &section{header: read, scenario: scenario, result: result}, nil
}

// fits reports whether a header matches the one its scenario yields, ignoring the program's
// version.
func fits(read trace.Header, scenario *language.Scenario, run *language.Run, options Options) bool {
	made := header(scenario, run, options)
	made.Document, made.Code = read.Document, read.Code
	return reflect.DeepEqual(read, made)
}
