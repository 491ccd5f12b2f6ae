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

	"quorumlab/checker/expect"
	"quorumlab/checker/explore"
	"quorumlab/checker/explore/modeldef"
	"quorumlab/checker/explore/tracefile"
	"quorumlab/protocols/hint"
	"quorumlab/scenarios/course"
	"quorumlab/scenarios/stepper"
	"quorumlab/tui/command/internal/cli"
)

// openedSource is a scenario, trace or model that has been opened for stepping through or for
// export, with the names of the runs that it contains.
type openedSource struct {
	*stepper.Source
	// runs names the scenario's runs that an opened trace file contains. If it is nil, all of the
	// scenario's runs are available.
	runs []string
	// verify replays the opened trace file, and returns an error if a step differs from the
	// recording. It is nil unless the source is a trace of the simulator.
	verify func(context.Context) error
}

// openSource loads what the user wants to see in the interactive debugger. target names a real
// cluster's folder, a trace file, a scenario or, if no scenario has that name, one of the model
// checker's models.
func (l *lab) openSource(target string, p *scenarioFlags) (s openedSource, err error) {
	file, err := l.openTrace(target)
	if err == nil {
		defer file.Close()
	}
	traces, hasTraceExtension := clusterTraces(target), filepath.Ext(target) == ".jsonl"
	switch isTrace := err == nil && file.kind != unknownTrace; {
	case (isTrace || traces != nil) && slices.ContainsFunc([]string{"seed", "set", "mutant", "mode", "refine"}, l.Command.Flags().Changed):
		return s, cli.UsageError("leave out --seed, --set, --mutant, --mode and --refine", "%s is a trace: it has its own parameters, seed and mutant", target)
	case traces != nil:
		return l.openRecordedSource(traces)
	case isTrace:
		return l.openTraceSource(file)
	case hasTraceExtension:
		return s, cmp.Or(err, cli.UsageError("run … --trace FILE writes one", "%s is not the trace of a scenario", target))
	case !slices.Contains(l.BuiltinNames(), target) && slices.Contains(l.modelNames(), target):
		if l.Command.Flags().Changed("seed") {
			return s, cli.UsageError("leave out --seed, or write generated:PROTOCOL for a run of `sweep PROTOCOL`", "%s is a model, which has no seed", target)
		}
		for _, flag := range []string{"refine", "mode"} {
			if l.Command.Flags().Changed(flag) {
				return s, cli.UsageError("leave out --"+flag, "%s is a model, and --%s applies to simulated runs", target, flag)
			}
		}
		t := &tracefile.Trace{Version: tracefile.Version, Model: target, Mutant: p.mutant, Steps: []string{}}
		if t.Parameters, err = parseSettings(p.sets); err != nil {
			return s, err
		}
		return l.openModelSource(target, t)
	}
	scenario, err := l.loadScenario(target, p)
	if err != nil {
		return s, err
	}
	// The lessons are about the effects of a bug, not about its first deviation from the specification.
	refine := p.refine && (l.Command.Flags().Changed("refine") || p.mode != "" || !slices.Contains(l.BuiltinNames(), target))
	s.Source = &stepper.Source{Lab: l.Lab, Scenario: scenario, Seed: p.seed, Mutant: p.mutant, Refine: refine}
	return s, l.checkRefineFlag(p.refine, scenario)
}

// openTraceSource loads a trace file for the interactive debugger or for export. The trace may come
// from the simulator, the model checker or a real node.
func (l *lab) openTraceSource(file *traceFile) (s openedSource, err error) {
	if file.kind == counterexampleTrace {
		t, err := tracefile.Read(file)
		if err != nil {
			return s, cli.WithFileName(file.name, err)
		}
		return l.openModelSource(file.name, t)
	}
	data, err := readTraceIntoMemory(file)
	if err != nil {
		return s, cli.FileError(file.name, err)
	}
	if file.kind == nodeTrace {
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

// readTraceIntoMemory reads a whole trace file from r. It returns an error if the file is larger
// than 256 MiB.
func readTraceIntoMemory(r io.Reader) ([]byte, error) {
	const maxBytes = 256 << 20
	data, err := io.ReadAll(io.LimitReader(r, maxBytes+1))
	if len(data) > maxBytes {
		return nil, fmt.Errorf("the trace is longer than %d MiB", maxBytes>>20)
	}
	return data, err
}

// openRecordedSource loads the trace files of the nodes of one real cluster, for the interactive
// debugger or for export.
func (l *lab) openRecordedSource(traces []string) (s openedSource, err error) {
	files := make([]stepper.TraceFile, len(traces))
	for i, name := range traces {
		files[i].Name = name
		if files[i].Data, err = cli.ReadFile(name, readTraceIntoMemory); err != nil {
			return s, err
		}
	}
	s.Source, err = stepper.NewRecordedSource(l.Lab, files)
	return s, err
}

// openModelSource opens t, a path through one of the model checker's models, for the interactive
// debugger. name identifies the file or model in errors.
func (l *lab) openModelSource(name string, t *tracefile.Trace) (s openedSource, err error) {
	model, err := l.modelOf(name, t)
	if err != nil {
		return s, err
	}
	s.Source, err = stepper.NewModelSource(l.Lab, model, t)
	return s, cli.InternalError(cli.WithFileName(name, err))
}

// modelOf builds the model in which the saved counterexample t was found. It also adds to t the
// model parameters that were left at their defaults. The name identifies the file in errors.
func (l *lab) modelOf(name string, t *tracefile.Trace) (model explore.Model, err error) {
	var entry *modeldef.Definition
	if document := t.Parameters["scenario"]; document != "" {
		entry, err = l.ParseScenarioModel(document, t.Parameters["run"], t.Mutant)
	} else if entry, err = l.findModel(t.Model, t.Mutant); err == nil && t.Mutant != "" && t.Property != "" {
		entry, err = l.ColdModel(t.Model, t.Mutant) // A counterexample has all its settings, and no other start.
	}
	if err == nil {
		model, t.Parameters, err = entry.Build(t.Parameters)
	}
	return model, cli.WithFileName(name, explainParameterError("", err))
}

// selectRuns chooses the runs of a scenario or trace that the debugger offers. It returns the run
// to open first, and the list of all offered runs, as indices into s.Scenario.Runs. If name is not
// "", only the run with that name is offered. start is the step to open at; if it is
// stepper.AtViolation, a run that expects a violation is opened by preference.
func (s *openedSource) selectRuns(name string, start int) (first int, all []int, err error) {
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
		return start == stepper.AtViolation && slices.Contains(slices.Collect(maps.Values(s.Scenario.Runs[i].Expect.Properties)), expect.Violated)
	})
	return all[max(violated, 0)], all, nil
}
