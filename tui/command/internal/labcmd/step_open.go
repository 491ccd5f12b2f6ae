package labcmd

import (
	"cmp"
	"fmt"
	"io"
	"path/filepath"
	"slices"

	"quorumlab/checker/explore"
	"quorumlab/scenarios/cluster/supervisor"
	"quorumlab/scenarios/library"
	"quorumlab/scenarios/stepper"
	"quorumlab/tui/command/internal/cli"
)

// openSource loads what the user wants to see in the interactive debugger. target names a real
// cluster's folder, a trace file, a scenario or, if no scenario has that name, one of the model
// checker's models.
func (l *lab) openSource(target string, p *scenarioFlags) (s *stepper.Source, err error) {
	if target == stepper.PlaygroundName {
		return l.openPlayground(p)
	}
	file, err := l.openTrace(target)
	if err == nil {
		defer file.Close()
	}
	traces, hasTraceExtension := supervisor.TraceFiles(target), filepath.Ext(target) == ".jsonl"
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
		t := &explore.Trace{Version: explore.TraceVersion, Model: target, Mutant: p.mutant, Steps: []string{}}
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
	s = &stepper.Source{Lab: l.Lab, Scenario: scenario, Seed: p.seed, Mutant: p.mutant, Refine: refine}
	return s, l.checkRefineFlag(p.refine, scenario)
}

// openTraceSource loads a trace file for the interactive debugger or for export. The trace may come
// from the simulator, the model checker or a real node.
func (l *lab) openTraceSource(file *traceFile) (s *stepper.Source, err error) {
	if file.kind == counterexampleTrace {
		t, err := explore.ReadTrace(file)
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
		return stepper.NewRecordedSource(l.Lab, []stepper.TraceFile{{Name: file.name, Data: data}})
	}
	if s, err = stepper.NewTraceSource(l.Lab, data); err != nil {
		return s, cli.WithFileName(file.name, err)
	}
	s.Scenario, err = library.Translate(s.Scenario, l.Lang)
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
func (l *lab) openRecordedSource(traces []string) (s *stepper.Source, err error) {
	files := make([]stepper.TraceFile, len(traces))
	for i, name := range traces {
		files[i].Name = name
		if files[i].Data, err = cli.ReadFile(name, readTraceIntoMemory); err != nil {
			return s, err
		}
	}
	return stepper.NewRecordedSource(l.Lab, files)
}

// openModelSource opens t, a path through one of the model checker's models, for the interactive
// debugger. name identifies the file or model in errors.
func (l *lab) openModelSource(name string, t *explore.Trace) (s *stepper.Source, err error) {
	model, err := l.modelOf(name, t)
	if err != nil {
		return s, err
	}
	s, err = stepper.NewModelSource(l.Lab, model, t)
	return s, cli.InternalError(cli.WithFileName(name, err))
}

// modelOf builds the model in which the saved counterexample t was found. It also adds to t the
// model parameters that were left at their defaults. The name identifies the file in errors.
func (l *lab) modelOf(name string, t *explore.Trace) (model explore.Model, err error) {
	if l.Course.IsAnswer(t) {
		model, err = l.Course.ModelOfAnswer(t)
		return model, l.Explain(name, err)
	}
	var entry *explore.Definition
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
