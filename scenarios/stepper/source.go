package stepper

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"

	"quorumlab/checker/expect"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/support/hint"
	"quorumlab/scenarios"
	"quorumlab/scenarios/internal/nemesis"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
	"quorumlab/sim/trace"
)

// Source is the origin of the runs that the interactive debugger shows: a scenario with a seed, a
// trace of the model checker, or the traces of real nodes.
type Source struct {
	// Lab provides the protocols and the library of scenarios.
	Lab *scenarios.Lab
	// Scenario defines the runs. If Model or Recorded is set, it is a placeholder with one run.
	Scenario *spec.Scenario
	// Seed is the simulator's seed.
	Seed uint64
	// Mutant is the name of a bug to plant in the protocol, or "".
	Mutant string
	// Refine enables the check of each step against the protocol's specification.
	Refine bool
	// MaxSteps, if it is not 0, makes a longer run of the simulator fail with ErrTooLong.
	MaxSteps int
	// Interventions holds the actions, such as crashing a node, that a user made by hand and saved
	// in a trace file. The key is the name of the run to which they apply.
	Interventions map[string][]trace.Intervention
	// Model is the model checker's run, or nil.
	Model *ModelRun
	// Recorded is the run of real nodes, or nil.
	Recorded *RecordedRun
	// TracedRuns names the runs that a trace of the simulator contains. If it is nil, all of the
	// scenario's runs are available.
	TracedRuns []string
	// Verify replays the trace, and returns an error if a step differs from the recording. It is nil
	// unless the source is a trace of the simulator.
	Verify func(context.Context) error

	title      i18n.Message // title replaces the title of a placeholder Scenario.
	experiment *experiment  // experiment is nil unless the source is a playground.
}

// IsSimulated reports whether the runs that s gives the debugger come from the simulator, and not
// from the model checker or from real nodes.
func (s *Source) IsSimulated() bool { return s.Model == nil && s.Recorded == nil }

// Title returns the heading that the debugger shows. It is the scenario's title, unless the run
// comes from the model checker or was recorded on real nodes.
func (s *Source) Title() i18n.Message {
	if s.Model != nil {
		return i18n.First(s.title, i18n.New("stepper.source.model-title", "Model", s.Scenario.Name))
	}
	return i18n.First(s.title, i18n.Plain(s.Scenario.Title), i18n.Plain(s.Scenario.Name))
}

// Describe returns a short text that says how the runs shown in the debugger were produced: the
// simulator's seed, the model checker's parameters, or "real nodes".
func (s *Source) Describe() i18n.Message {
	switch {
	case s.Recorded != nil:
		return i18n.New("stepper.source.real-nodes")
	case s.Model != nil:
		return s.Model.describeParameters()
	}
	return i18n.New("stepper.source.seed", "Seed", s.Seed)
}

// ErrImpossible is returned for a manual action of the user that is not possible at the chosen
// step, such as the delivery of a message that is not in flight.
var ErrImpossible = errors.New("the intervention is not possible at this step")

// ErrTooLong is returned for a run that has more steps than Source.MaxSteps.
var ErrTooLong = errors.New("the run has too many steps to be opened from a link; save it as a file, and give that to `quorumlab step`")

// The errors that say more precisely why a manual action of the user, such as a crash, is
// impossible. They wrap ErrImpossible.
var (
	errOutsideModel = fmt.Errorf("%w within the bounds of the model", ErrImpossible)
	errRecorded     = fmt.Errorf("%w: a recording of real nodes cannot be changed", ErrImpossible)
)

// maxNodes is the size of the largest cluster that the interactive debugger opens. The memory for
// its copies of the cluster's state grows with the square of the number of nodes.
const maxNodes = 500

// Execute simulates the run b from its first step to its last, and returns b. The run must come
// from Tree.NewBranch. Execute may be called on a background goroutine. The error is ErrImpossible
// if the user's last manual action in the run, such as crashing a node, had no effect. Other errors
// come from the scenario or from ctx.
func (b *Branch) Execute(ctx context.Context) (*Branch, error) {
	s := b.source
	switch {
	case s.Model != nil:
		return s.Model.execute(b)
	case s.Recorded != nil:
		return s.Recorded.execute(ctx, b)
	}
	if err := b.simulate(ctx); err != nil || b.beside == nil {
		return b, err
	}
	if err := b.beside.simulate(ctx); err != nil {
		return nil, err
	}
	return b, errors.Join(b.Check(ctx), b.beside.Check(ctx)) // The two are compared by their answers.
}

// maxTracedOperations is the length of the longest script whose lost writes are found without a request by hand.
const maxTracedOperations = 200

// simulate executes b in the simulator.
func (b *Branch) simulate(ctx context.Context) error {
	s := b.source
	run := &s.Scenario.Runs[b.runIndex]
	if n := len(run.Cluster.Nodes); n > maxNodes {
		return fmt.Errorf("%d nodes are too many for the stepper (at most %d); use `run` or `sweep`, or reduce them with --set, such as applications.subscriber=100", n, maxNodes)
	}
	options := s.runOptions(b.Interventions)
	options.IgnoreExpectations = len(b.Interventions) > 0 // They were stated for the run as planned.
	isSmall := len(run.Script) <= maxTracedOperations && len(run.Random) == 0 && takesRequests(run)
	options.GroundTruth = isSmall || slices.ContainsFunc(b.Interventions, func(i trace.Intervention) bool { return i.Request != nil })
	execution, err := s.Lab.Prepare(s.Scenario, run, options)
	if err != nil {
		return err
	}
	b.Run, b.execution, b.snapshots = execution.Run(), execution, newSnapshots(execution.World().Clone())
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	execution.Watch(&branchRecorder{branch: b, cancel: cancel})
	if err := execution.Execute(ctx); err != nil {
		return cmp.Or(context.Cause(ctx), err)
	}
	b.unseen, b.endTime, b.playback = execution.Unseen(), execution.World().Now, execution.Playback()
	if err := b.locateInterventions(execution.Interventions()); err != nil {
		return err
	}
	b.openingStep = b.findOpeningStep()
	return nil
}

// findOpeningStep returns Branch.openingStep. A lesson whose first words follow a request or a fault is not about
// how its cluster began, and so opens just before that.
func (b *Branch) findOpeningStep() (started int) {
	for started < min(len(b.Run.Cluster.Nodes), b.Len()) && b.Outline(started+1).Kind == StepStart {
		started++
	}
	switch {
	case b.Parent != nil:
		return min(b.Parent.openingStep, b.Fork)
	case len(b.Run.Applications) > 0 || !b.Run.HasNarration(): // Applications act without a request.
		return started
	}
	stops := b.Stops()
	at := slices.IndexFunc(stops, func(s Stop) bool { return s.Step > started })
	for step := started + 1; at >= 0 && step <= stops[at].Step; step++ {
		if b.Outline(step).Kind == StepInvoke || b.Time(step) > 0 && b.FaultsAt(step).Step == step {
			return step - 1
		}
	}
	return started
}

// runOptions returns the options for simulating one of the scenario's runs with the given manual
// actions of the user.
func (s *Source) runOptions(interventions []trace.Intervention) runner.Options {
	return runner.Options{Seed: s.Seed, Mutant: s.Mutant, SkipHash: true, Interventions: interventions, Refine: s.Refine}
}

// locateInterventions sets the field After of each intervention that has waited for its time, and finds where b
// branches off from its parent. results says when each was applied. The error is ErrImpossible if the last
// one of a branch had no effect.
func (b *Branch) locateInterventions(results []nemesis.InterventionResult) error {
	for i := range results {
		if in := &b.Interventions[i]; waitsForTime(in) && b.stepOf(in) > 0 {
			in.After = uint64(b.stepOf(in) - 1)
		}
	}
	if b.Parent == nil { // A trace may contain interventions that had no effect.
		return nil
	}
	last := &b.Interventions[len(b.Interventions)-1]
	if len(results) < len(b.Interventions) || !results[len(results)-1].TookEffect || waitsForTime(last) && b.stepOf(last) == 0 {
		return ErrImpossible
	}
	if !waitsForTime(last) {
		last.After = results[len(results)-1].After
	}
	b.Fork = int(b.Interventions[len(b.Interventions)-b.added].After)
	b.resumeStep = b.Fork + b.added*minStepsOf(last)
	return nil
}

// waitsForTime reports whether an intervention happens at its time, and not right after its step.
func waitsForTime(intervention *trace.Intervention) bool {
	return intervention.Request != nil || intervention.InjectFault != nil && intervention.At > 0
}

// stepOf returns the step that an intervention has added to this run, or 0 if it has added none.
func (b *Branch) stepOf(intervention *trace.Intervention) int {
	if !waitsForTime(intervention) {
		if minStepsOf(intervention) == 0 || intervention.After >= uint64(b.Len()) {
			return 0
		}
		return int(intervention.After) + 1
	}
	for step := b.StepAt(intervention.At) + 1; step <= b.Len() && b.Time(step) == intervention.At; step++ {
		choice, request := b.steps.at(step).choice, intervention.Request
		if request == nil && b.FaultsAt(step).Step == step {
			return step
		}
		if request != nil && choice.Kind == sim.Invoke && choice.Client == b.Run.Script[b.operationID(intervention)-1].Client {
			return step
		}
	}
	return 0
}

// minStepsOf returns the least number of steps that a user's action in the debugger adds to a run:
// 0 if the action only cancels or delays a future event, and otherwise 1.
func minStepsOf(intervention *trace.Intervention) int {
	if intervention.Cancel != 0 || intervention.Delay != nil {
		return 0
	}
	return 1
}

// interventionsUpTo returns the user's manual changes to this run, such as crashing a node, that
// took effect at or before the given step number.
func (b *Branch) interventionsUpTo(step int) []trace.Intervention {
	return slices.DeleteFunc(slices.Clone(b.Interventions), func(d trace.Intervention) bool { return int(d.After)+minStepsOf(&d) > step })
}

// Save writes b, a run that is open in the interactive debugger, to w as a trace file that
// `quorumlab replay` accepts. It may be called on a background goroutine.
func (s *Source) Save(ctx context.Context, b *Branch, w io.Writer) error {
	switch {
	case s.Model != nil:
		return s.Model.save(b, w)
	case s.Recorded != nil:
		return s.Recorded.save(w)
	}
	options := s.runOptions(slices.Clone(b.Interventions))
	options.SkipHash, options.Trace = false, w
	_, err := s.Lab.Execute(ctx, s.Scenario, &s.Scenario.Runs[b.runIndex], options)
	return err
}

// SelectRuns chooses the runs of a scenario or trace that the debugger offers. It returns the run
// to open first, and the list of all offered runs, as indices into s.Scenario.Runs. If name is not
// "", only the run with that name is offered. start is the step to open at; if it is
// AtViolation, a run that expects a violation is opened by preference.
func (s *Source) SelectRuns(name string, start int) (first int, all []int, err error) {
	var names []string
	for i, run := range s.Scenario.Runs {
		if s.TracedRuns != nil && !slices.Contains(s.TracedRuns, run.Name) || s.IsPlayground() && i > 0 {
			continue
		}
		if name == run.Name {
			return i, []int{i}, nil
		}
		names, all = append(names, run.Name), append(all, i)
	}
	if name != "" {
		return 0, nil, fmt.Errorf("%s has no run %q; %s", s.Scenario.Name, name, hint.For(name, names))
	}
	violated := slices.IndexFunc(all, func(i int) bool {
		return start == AtViolation && slices.Contains(slices.Collect(maps.Values(s.Scenario.Runs[i].Expect.Properties)), expect.Violated)
	})
	return all[max(violated, 0)], all, nil
}

// NewTraceSource prepares a trace of the simulator for viewing in the interactive debugger. It
// returns an error unless the trace holds different runs of one scenario with one seed.
func NewTraceSource(lab *scenarios.Lab, data []byte) (*Source, error) {
	var headers []trace.Header
	reader := trace.NewReader(bytes.NewReader(data))
	err := reader.Sections(func(h trace.Header) error {
		headers = append(headers, h)
		return reader.Skip()
	})
	if err != nil {
		return nil, err
	}
	first := headers[0]
	scenario, err := lab.Parse("the trace's scenario", bytes.NewReader(first.Document))
	if err != nil {
		return nil, err
	}
	s := &Source{Lab: lab, Scenario: scenario, Seed: first.Seed, Mutant: first.Mutant, Refine: first.Refine, Interventions: map[string][]trace.Intervention{}}
	s.Verify = func(ctx context.Context) error {
		_, err := lab.Replay(ctx, bytes.NewReader(data))
		return err
	}
	for i, h := range headers {
		if h.Seed != s.Seed || h.Mutant != s.Mutant || string(h.Document) != string(first.Document) || slices.Contains(s.TracedRuns, h.Run) {
			return nil, fmt.Errorf("section %d of the trace is not another run of scenario %s with seed %d", i+1, scenario.Name, s.Seed)
		}
		if scenario.RunIndex(h.Run) < 0 {
			return nil, fmt.Errorf("section %d of the trace is of run %q, which its scenario does not have", i+1, h.Run)
		}
		s.TracedRuns = append(s.TracedRuns, h.Run)
		s.Interventions[h.Run] = h.Interventions
	}
	return s, nil
}
