package labcmd

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"maps"
	"path/filepath"
	"slices"

	"quorumlab/checker/explore"
	"quorumlab/protocols/hint"
	"quorumlab/scenarios/course"
	"quorumlab/scenarios/spec"
	"quorumlab/scenarios/stepper"
	"quorumlab/tui/command/internal/cli"
)

// stepped is what an argument of `step` or `export` means.
type stepped struct {
	*stepper.Source
	// runs are a trace's runs; nil means all the scenario's runs.
	runs []string
	// verify re-executes a scenario's trace and compares; nil for anything else.
	verify func(context.Context) error
}

// stepOpen opens a cluster's folder, a trace, a scenario or, if none has that name, a model.
func (l *lab) stepOpen(argument string, p *played) (s stepped, err error) {
	file, err := l.openTrace(argument)
	if err == nil {
		defer file.Close()
	}
	traces, named := clusterTraces(argument), filepath.Ext(argument) == ".jsonl"
	switch isTrace := err == nil && file.kind != ofNothing; {
	case (isTrace || traces != nil) && slices.ContainsFunc([]string{"seed", "set", "mutant"}, l.Command.Flags().Changed):
		return s, cli.UsageError("it opens without --seed, --set and --mutant", "%s is a trace: it has its own parameters, seed and mutant", argument)
	case traces != nil:
		return l.stepLives(traces)
	case isTrace:
		return l.stepTrace(file)
	case named:
		return s, cmp.Or(err, cli.UsageError("run … --trace FILE writes one", "%s is not the trace of a scenario", argument))
	case !slices.Contains(l.BuiltinNames(), argument) && slices.Contains(l.checkedNames(), argument):
		t := &explore.Trace{Check: explore.TraceVersion, Model: argument, Mutant: p.mutant, Steps: []string{}}
		if t.Parameters, err = parameters(p.sets); err != nil {
			return s, err
		}
		return l.stepModel(argument, t)
	}
	scenario, err := l.scenario(argument, p)
	return stepped{Source: &stepper.Source{Lab: l.Lab, Scenario: scenario, Seed: p.seed, Mutant: p.mutant}}, err
}

// stepTrace opens a trace of any kind.
func (l *lab) stepTrace(file *traceFile) (s stepped, err error) {
	if file.kind == ofCheck {
		t, err := explore.ReadTrace(file)
		if err != nil {
			return s, cli.WithFileName(file.name, err)
		}
		return l.stepModel(file.name, t)
	}
	data, err := keptWhole(file)
	if err != nil {
		return s, cli.FileError(file.name, err)
	}
	if file.kind == ofNode {
		s.Source, err = stepper.NewRecordedSource(l.Lab, []stepper.TraceFile{{Name: file.name, Data: data}})
		return s, err
	}
	if s.Source, s.runs, err = stepper.NewTraceSource(l.Lab, bytes.NewReader(data)); err != nil {
		return s, cli.WithFileName(file.name, err)
	}
	s.verify = func(ctx context.Context) error {
		_, err := l.Replay(ctx, bytes.NewReader(data))
		return err
	}
	s.Scenario, err = course.Translate(s.Scenario, l.Lang)
	return s, err
}

// keptWhole reads a trace into memory, unless it is too long for that.
func keptWhole(r io.Reader) ([]byte, error) {
	const bytesMax = 256 << 20
	data, err := io.ReadAll(io.LimitReader(r, bytesMax+1))
	if len(data) > bytesMax {
		return nil, fmt.Errorf("it is longer than %d MiB", bytesMax>>20)
	}
	return data, err
}

// stepLives opens what the nodes of one cluster did.
func (l *lab) stepLives(traces []string) (s stepped, err error) {
	files := make([]stepper.TraceFile, len(traces))
	for i, name := range traces {
		files[i].Name = name
		if files[i].Data, err = cli.ReadFile(name, keptWhole); err != nil {
			return s, err
		}
	}
	s.Source, err = stepper.NewRecordedSource(l.Lab, files)
	return s, err
}

// stepModel opens a run of a model.
func (l *lab) stepModel(name string, t *explore.Trace) (s stepped, err error) {
	model, err := l.modelOf(name, t)
	if err != nil {
		return s, err
	}
	s.Source, err = stepper.NewModelSource(l.Lab, model, t)
	return s, cli.InternalError(cli.WithFileName(name, err))
}

// modelOf builds a trace's model, and completes the trace's parameters.
func (l *lab) modelOf(name string, t *explore.Trace) (model explore.Model, err error) {
	var entry *explore.Entry
	if document := t.Parameters["scenario"]; document != "" {
		entry, err = l.ParseScenarioModel(document, t.Parameters["run"], t.Mutant)
	} else {
		entry, err = l.checkedEntry(t.Model, t.Mutant)
	}
	if err == nil {
		model, t.Parameters, err = entry.Make(t.Parameters)
	}
	return model, cli.WithFileName(name, wrongModel("", err))
}

// chosenRuns finds the named run or, without a name, all runs, and picks the one to show
// first: the first or, if it is to open at a violation, one that has it.
func (s *stepped) chosenRuns(name string, start int) (first int, all []int, err error) {
	var names []string
	for i, run := range s.Scenario.Runs {
		if s.runs != nil && !slices.Contains(s.runs, run.Name) {
			continue
		}
		if name == run.Name {
			return i, []int{i}, nil
		}
		names, all = append(names, run.Name), append(all, i)
	}
	if name != "" {
		return 0, nil, cli.UsageError("", "%s has no run %q; %s", s.Scenario.Name, name, hint.For(name, names))
	}
	violated := slices.IndexFunc(all, func(i int) bool {
		return start == stepper.AtViolation && slices.Contains(slices.Collect(maps.Values(s.Scenario.Runs[i].Expect.Properties)), spec.Violated)
	})
	return all[max(violated, 0)], all, nil
}
