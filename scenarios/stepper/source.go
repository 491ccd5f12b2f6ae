package stepper

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"quorumlab/scenarios"
	"quorumlab/scenarios/internal/nemesis"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
	"quorumlab/sim/trace"
)

// Source is what a Timeline is about: the runs of a scenario with one seed.
type Source struct {
	Lab      *scenarios.Lab
	Scenario *spec.Scenario
	Seed     uint64
	Mutant   string
	// Refine is as in runner.Options.
	Refine bool
	// Interventions are the interventions, from a trace, that each run begins with, by run name.
	Interventions map[string][]trace.Intervention
	// Model, if not nil, is the run of a check; Scenario is then derived from it, and
	// Seed and Mutant are ignored.
	Model *ModelRun
	// Recorded, if not nil, is what real nodes did, likewise.
	Recorded *RecordedRun
}

// IsSimulated reports whether the runs are the simulator's, not those of a check or of real nodes.
func (s *Source) IsSimulated() bool { return s.Model == nil && s.Recorded == nil }

// Describe says where a run comes from: its seed, or its model's parameters.
func (s *Source) Describe() string {
	switch {
	case s.Recorded != nil:
		return "real nodes"
	case s.Model != nil:
		return s.Model.origin()
	}
	return fmt.Sprintf("seed %d", s.Seed)
}

// ErrImpossible says that an intervention could not be done.
var ErrImpossible = errors.New("it is not possible (any more)")

// nodesMost is the most nodes a run may have: its memory use is quadratic in that number.
const nodesMost = 500

// Execute executes a drafted line from its start. It may be called from a goroutine other than
// the Timeline's. The error is ErrImpossible, a usage error, or the context's.
func (l *Branch) Execute(ctx context.Context) (*Branch, error) {
	s := l.subject
	switch {
	case s.Model != nil:
		return s.Model.execute(l)
	case s.Recorded != nil:
		return s.Recorded.execute(ctx, l)
	}
	if n := len(s.Scenario.Runs[l.root].Cluster.Nodes); n > nodesMost {
		return nil, fmt.Errorf("%d nodes are too many to walk through, %d at most; `run` and `sweep` take them, and --set makes them fewer, such as applications.subscriber=100", n, nodesMost)
	}
	running, err := s.Lab.Prepare(s.Scenario, &s.Scenario.Runs[l.root], s.options(l.Interventions))
	if err != nil {
		return nil, err
	}
	l.Run, l.running, l.snapshots = running.Run(), running, newSnapshots(running.World().Clone())
	running.Watch(&recording{line: l})
	if err := running.Execute(ctx); err != nil {
		return nil, err
	}
	l.unseen, l.until = running.Unseen(), running.World().Now
	return l, l.settle(running.Interventions())
}

func (s *Source) options(interventions []trace.Intervention) runner.Options {
	return runner.Options{Seed: s.Seed, Mutant: s.Mutant, SkipHash: true, Interventions: interventions, Refine: s.Refine}
}

// settle records what became of the interventions: the last one must have been done.
func (l *Branch) settle(done []nemesis.InterventionResult) error {
	switch {
	case l.Parent == nil: // a trace may tell of what came to nothing
		return nil
	case len(done) < len(l.Interventions) || !done[len(done)-1].TookEffect:
		return ErrImpossible
	}
	last := &l.Interventions[len(l.Interventions)-1]
	last.After = done[len(done)-1].After
	l.Fork = int(last.After)
	l.frontier = int(last.After) + effectOf(last)
	return nil
}

// effectOf returns the minimum number of steps an intervention takes: one, unless it only
// changes future events.
func effectOf(d *trace.Intervention) int {
	if d.Cancel != 0 || d.Delay != nil {
		return 0
	}
	return 1
}

// interventionsUpTo returns a line's interventions that precede the position after a step;
// one made at that very step counts only if it took no step.
func (l *Branch) interventionsUpTo(step int) []trace.Intervention {
	return slices.DeleteFunc(slices.Clone(l.Interventions), func(d trace.Intervention) bool { return int(d.After)+effectOf(&d) > step })
}

// Save writes a line as a trace that `replay` accepts. It may be called from a goroutine
// other than the Timeline's.
func (s *Source) Save(ctx context.Context, l *Branch, w io.Writer) error {
	switch {
	case s.Model != nil:
		return s.Model.save(l, w)
	case s.Recorded != nil:
		return s.Recorded.save(w)
	}
	options := s.options(slices.Clone(l.Interventions))
	options.SkipHash, options.Trace = false, w
	_, err := s.Lab.Execute(ctx, s.Scenario, &s.Scenario.Runs[l.root], options)
	return err
}

// NewTraceSource returns the subject of a trace: its sections must be runs of one
// scenario with one seed, each run at most once.
func NewTraceSource(lab *scenarios.Lab, r io.Reader) (*Source, []string, error) {
	var headers []trace.Header
	reader := trace.NewReader(r)
	err := reader.Sections(func(h trace.Header) error {
		headers = append(headers, h)
		return reader.Skip()
	})
	if err != nil {
		return nil, nil, err
	}
	first := headers[0]
	scenario, err := lab.Parse("the trace's scenario", bytes.NewReader(first.Document))
	if err != nil {
		return nil, nil, err
	}
	s := &Source{Lab: lab, Scenario: scenario, Seed: first.Seed, Mutant: first.Mutant, Refine: first.Refine, Interventions: map[string][]trace.Intervention{}}
	var runs []string
	for i, h := range headers {
		if h.Seed != s.Seed || h.Mutant != s.Mutant || string(h.Document) != string(first.Document) || slices.Contains(runs, h.Run) {
			return nil, nil, fmt.Errorf("section %d of the trace is not another run of scenario %s with seed %d", i+1, scenario.Name, s.Seed)
		}
		if !slices.ContainsFunc(scenario.Runs, func(r spec.Run) bool { return r.Name == h.Run }) {
			return nil, nil, fmt.Errorf("section %d of the trace is of run %q, which its scenario does not have", i+1, h.Run)
		}
		runs = append(runs, h.Run)
		s.Interventions[h.Run] = h.Interventions
	}
	return s, runs, nil
}
