package stepper

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"quorumlab/checker/explore"
	"quorumlab/checker/explore/nodes"
	"quorumlab/checker/history"
	"quorumlab/checker/verdict"
	"quorumlab/network"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
	"quorumlab/sim/trace"
)

// ModelRun is the run of a check. Its steps are the model's, so the user may do only what
// the model's bounds allow; nothing happens by itself, and no time passes.
type ModelRun struct {
	model explore.Model
	nodes *nodes.Model // the same, if it is one of nodes
	trace explore.Trace
	path  *explore.Path
}

// NewModelSource returns the subject for a run of a check. An error means that the run is not
// one of the model's, or that the simulator executes it differently.
func NewModelSource(lab *scenarios.Lab, model explore.Model, t *explore.Trace) (*Source, error) {
	c := &ModelRun{model: model, trace: *t}
	var err error
	if c.path, err = explore.Retrace(model, t); err != nil {
		return nil, err
	}
	if c.nodes, _ = model.(*nodes.Model); c.nodes != nil {
		if err := c.nodes.Replay(c.path); err != nil {
			return nil, err
		}
	}
	w, err := c.boot()
	if err != nil {
		return nil, err
	}
	run := spec.Run{Name: "check", Title: "a run that check found", Protocol: w.Setup().Protocol.Name}
	for i, name := range w.Setup().Names {
		run.Cluster.Nodes = append(run.Cluster.Nodes, spec.Node{ID: w.Nodes[i].ID, Name: name})
	}
	scenario := &spec.Scenario{Heading: spec.Heading{Name: t.Model, Title: "check of " + t.Model}, Runs: []spec.Run{run}}
	return &Source{Lab: lab, Scenario: scenario, Mutant: t.Mutant, Model: c}, nil
}

// execute makes a line: the whole run, or another line's run up to and including an
// intervention.
func (c *ModelRun) execute(l *Branch) (*Branch, error) {
	w, err := c.boot()
	if err != nil {
		return nil, err
	}
	l.Run, l.path, l.ends, l.snapshots = &l.subject.Scenario.Runs[0], c.path, []int{0}, newSnapshots(w.Clone())
	if p := l.Parent; p != nil {
		// One model step may be several world steps; only the first is a choice.
		upTo, _ := slices.BinarySearch(p.ends, l.Fork)
		from := Branch{steps: p.steps, unseen: p.unseen, again: p.again, snapshots: newSnapshots(w)} // those of p may change meanwhile
		if l.path, err = c.onward(from.worldAt(p.ends[upTo]), p.path, upTo, &l.Interventions[len(l.Interventions)-1]); err != nil {
			return nil, err
		}
	}
	if c.nodes == nil {
		l.again = c.again(l.path)
	}
	watch := recording{line: l}
	for i := range l.path.Steps {
		number, err := c.make(l, w, i, &watch)
		if err != nil {
			return nil, err
		}
		l.ends = append(l.ends, number)
	}
	if l.Parent != nil {
		l.frontier = l.ends[len(l.path.Steps)]
	}
	if l.result = c.judge(l); c.nodes != nil {
		c.recordHistory(l)
	}
	return l, nil
}

// recordHistory gives a judged line the clients' operations, as a simulated one has them.
func (c *ModelRun) recordHistory(l *Branch) {
	initial, ops := c.nodes.History(l.path)
	for _, op := range ops {
		// A step of the model may be several here: an operation begins with the first of them, and ends with the last.
		step := int(op.Invoke / history.TicksPerStep)
		moment := runner.StepRange{Invoke: uint64(l.ends[max(step, 1)-1] + min(step, 1))}
		if op.Return != history.Never {
			moment.Return = uint64(max(1, l.ends[op.Return/history.TicksPerStep]))
		}
		l.result.History, l.result.OperationSteps = append(l.result.History, op), append(l.result.OperationSteps, moment)
	}
	all, options := append(initial, ops...), history.Options{MaxSteps: pointsSteps}
	l.points, _ = history.LinearizationPoints(context.Background(), all, history.KV(), options) // there are none of transactions
	if found, err := history.Check(context.Background(), all, history.KV(), options); err == nil {
		for i := range l.result.Verdicts {
			if v := &l.result.Verdicts[i]; v.Property == runner.Linearizable {
				v.Operation = found.OffendingID
			}
		}
	}
}

// make executes a model step, which may be several steps of the line. It returns the number
// of the last.
func (c *ModelRun) make(l *Branch, w *sim.World, i int, watch *recording) (number int, err error) {
	var step sim.Step
	label, number := l.path.Steps[i], l.ends[i]
	if c.nodes == nil {
		l.again(w, number+1, &step)
		watch.Observe(w, &step)
		return number + 1, nil
	}
	if asked := c.nodes.Asked(label); asked != nil {
		l.unseen = append(l.unseen, sim.Unseen{After: uint64(number), Asked: asked})
	}
	err = c.nodes.Make(w, label, l.path.States[i], l.path.States[i+1], func(choice sim.Choice, fault *sim.Fault) {
		number++
		step.Number = uint64(number)
		w.Redo(0, choice, fault, &step)
		watch.Observe(w, &step)
	})
	return number, err
}

// onward returns the prefix of a path that leads to world w, followed by the step that
// matches an intervention. The error is ErrImpossible if the model has no such step there.
func (c *ModelRun) onward(w *sim.World, path *explore.Path, upTo int, intervention *trace.Intervention) (*explore.Path, error) {
	states, labels := explore.NewStepper(c.model).Next(path.States[upTo])
	for i, label := range labels {
		choice, fault, err := stepChoice(i), (*sim.Fault)(nil), error(nil)
		if c.nodes != nil {
			choice, fault, err = c.nodes.Act(w, label)
		}
		if err == nil && isIntervention(intervention, choice, fault) {
			return &explore.Path{
				States: append(slices.Clone(path.States[:upTo+1]), states[i]),
				Steps:  append(slices.Clone(path.Steps[:upTo]), label),
			}, nil
		}
	}
	return nil, fmt.Errorf("%w within the bounds of the model", ErrImpossible)
}

// isIntervention reports whether a step of the model matches an intervention.
func isIntervention(intervention *trace.Intervention, choice sim.Choice, fault *sim.Fault) bool {
	want := intervention.InjectFault
	switch {
	case intervention.Choose != nil:
		return fault == nil && choice == *intervention.Choose
	case want == nil:
		return false
	case fault != nil:
		return want.Kind == fault.Kind && (fault.Kind == sim.HealLinks || samePairs(want.Pairs, fault.Pairs))
	case want.Kind == sim.CrashNode:
		return choice.Kind == sim.Crash && choice.Node == want.Node && choice.Keep == 0
	case want.Kind == sim.RestartNode:
		return choice.Kind == sim.Restart && choice.Node == want.Node
	}
	return false
}

func samePairs(a, b []network.Pair) bool {
	return len(a) == len(b) && !slices.ContainsFunc(a, func(p network.Pair) bool { return !slices.Contains(b, p) })
}

// judge reports which of the model's properties a run violates, and at which step.
func (c *ModelRun) judge(l *Branch) *runner.Result {
	result := &runner.Result{Steps: uint64(l.ends[len(l.path.Steps)])}
	expander, expected := c.model.Expander(), string(spec.Holds)
	if c.trace.Parameters["scenario"] != "" {
		expected = "" // that is for the scenario to say
	}
	for i, p := range c.model.Properties() {
		never := p.Expectation == explore.Again && explore.Breaks(c.model, l.path, i)
		if p.Expectation != explore.Never && !never {
			continue
		}
		v := verdict.Verdict{Run: "check", Property: p.Name, Status: verdict.Holds, Expected: expected, Invariant: true, AsExpected: true}
		if never {
			v.Status, v.AsExpected, v.Step = verdict.Violated, false, result.Steps
			v.Detail = i18n.Plain("nothing else can happen, against the rule: " + p.Sentence)
			if l.path.Loop > 0 {
				v.Detail = i18n.Plain(fmt.Sprintf("the steps from %d on repeat forever, against the rule: %s", l.ends[l.path.Loop-1]+1, p.Sentence))
			}
			result.Verdicts = append(result.Verdicts, v)
			continue
		}
		for step, state := range l.path.States {
			if expander.Hits(state)>>i&1 != 0 {
				v.Status, v.AsExpected, v.Step = verdict.Violated, false, uint64(l.ends[step])
				v.Detail = i18n.Plain("the rule is: " + p.Sentence)
				break
			}
		}
		result.Verdicts = append(result.Verdicts, v)
	}
	return result
}

// save writes a line as the trace of a check.
func (c *ModelRun) save(l *Branch, w io.Writer) error {
	t := &c.trace
	return explore.NewTrace(t.Model, c.model, t.Parameters, t.Mutant, t.Property, l.path).Write(w)
}

// origin describes the model's parameters.
func (c *ModelRun) origin() string {
	var all []string
	for _, name := range slices.Sorted(maps.Keys(c.trace.Parameters)) {
		if name != "scenario" { // its text
			all = append(all, name+"="+c.trace.Parameters[name])
		}
	}
	return cmp.Or(strings.Join(all, " "), "no parameters")
}
