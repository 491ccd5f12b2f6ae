package stepper

import (
	"context"
	"io"
	"maps"
	"slices"
	"strings"

	"quorumlab/checker/expect"
	"quorumlab/checker/explore"
	"quorumlab/checker/explore/nodes"
	"quorumlab/checker/history"
	"quorumlab/checker/record"
	"quorumlab/network"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios"
	"quorumlab/scenarios/internal/nemesis"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
	"quorumlab/sim/trace"
)

// ModelRun is a run that the model checker found, usually a counterexample. Its steps are those
// of the model, so the user can only do what the model's bounds allow. Nothing happens by itself,
// and no time passes.
type ModelRun struct {
	model explore.Model
	nodes nodeModel // the same as model if that consists of real protocol nodes, and otherwise nil
	trace explore.Trace
	path  *explore.Path
	// captions holds what Source.Narrate was given.
	captions []Caption
}

// nodeModel is what the stepper needs of a nodes.Model. A field of that type would make the compiler
// translate the model's generic tables again in every package that uses the stepper.
type nodeModel interface {
	StartWorld() (*sim.World, error)
	ReplayStep(w *sim.World, label explore.Label, stateBefore, stateAfter []uint32, apply func(sim.Choice, *sim.Fault)) error
	SimulatorAction(w *sim.World, label explore.Label) (sim.Choice, *sim.Fault, error)
	OperatorRequest(label explore.Label) *sim.Submission
	History(path *explore.Path) (initial, ops history.History)
}

// Caption is a line of commentary on a run of a model.
type Caption struct {
	// After is the number of the model's steps after which the line is shown.
	After int
	// Text is the line, in the user's language.
	Text string
}

// Narrate gives the run of a model a title and commentary, so that it is shown like a lesson. The captions must be in
// the order of their steps.
func (s *Source) Narrate(title i18n.Message, captions []Caption) {
	s.title, s.Model.captions = title, captions
	for _, caption := range captions {
		run := &s.Scenario.Runs[0]
		run.Timeline = append(run.Timeline, spec.Entry{Action: spec.Say{Text: caption.Text}, Claims: spec.Claims{Explains: true}})
	}
}

// NewModelSource prepares a trace of the model checker for viewing in the interactive debugger. It
// returns an error if the trace is not a run of the model, or if the simulator executes it
// differently.
func NewModelSource(lab *scenarios.Lab, model explore.Model, t *explore.Trace) (*Source, error) {
	c := &ModelRun{model: model, trace: *t}
	var err error
	if c.path, err = explore.ReplayTrace(model, t); err != nil {
		return nil, err
	}
	if cluster, ok := model.(*nodes.Model); ok {
		if err := cluster.Replay(c.path); err != nil {
			return nil, err
		}
		c.nodes = cluster
	}
	w, err := c.initialWorld()
	if err != nil {
		return nil, err
	}
	run := spec.Run{Name: "check", Protocol: w.Setup().Protocol.Name}
	for i, name := range w.Setup().Names {
		run.Cluster.Nodes = append(run.Cluster.Nodes, spec.Node{ID: w.Nodes[i].ID, Name: name})
	}
	scenario := &spec.Scenario{Name: t.Model, Runs: []spec.Run{run}}
	return &Source{Lab: lab, Scenario: scenario, Mutant: t.Mutant, Model: c}, nil
}

// execute replays a path that the model checker found, for display in the debugger. It stores the
// steps and the verdicts in the run b, and returns b. If the user has changed b, for example by
// crashing a node, the replay follows the path only up to that change, and the change is its last
// step.
func (c *ModelRun) execute(b *Branch) (*Branch, error) {
	w, err := c.initialWorld()
	if err != nil {
		return nil, err
	}
	b.Run, b.path, b.simSteps, b.snapshots = &b.source.Scenario.Runs[0], c.path, []int{0}, newSnapshots(w.Clone())
	if p := b.Parent; p != nil {
		// One model step may consist of several simulator steps. Only the first of them is a
		// choice.
		upTo, _ := slices.BinarySearch(p.simSteps, b.Fork)
		// Replay on a copy of the parent, because another goroutine may change its snapshots.
		from := Branch{steps: p.steps, unseen: p.unseen, customReplay: p.customReplay, snapshots: newSnapshots(w)}
		if b.path, err = c.extendPath(from.worldAt(p.simSteps[upTo]), p.path, upTo, &b.Interventions[len(b.Interventions)-1]); err != nil {
			return nil, err
		}
	}
	if c.nodes == nil {
		b.customReplay = c.abstractReplayer(b.path)
	}
	recorder := branchRecorder{branch: b}
	for i := range b.path.Steps {
		number, err := c.executeStep(b, w, i, &recorder)
		if err != nil {
			return nil, err
		}
		b.simSteps = append(b.simSteps, number)
	}
	if b.Parent != nil {
		b.resumeStep = b.simSteps[len(b.path.Steps)]
	}
	for _, caption := range c.captions {
		b.playback.Firings = append(b.playback.Firings, nemesis.Firing{HasFired: true, Step: uint64(b.simSteps[min(caption.After, len(b.path.Steps))])})
	}
	b.playback.ValidEntries = len(c.captions)
	c.check(b)
	return b, nil
}

// check evaluates the properties of a model-checker model, such as its invariants, on the steps of
// b, a run that is open in the debugger. It stores the verdicts in b.
func (c *ModelRun) check(b *Branch) {
	b.result = &runner.Result{}
	b.result.Steps = uint64(b.Len())
	path := nodes.Path{Model: c.model, Path: b.path, StepNumbers: b.simSteps}
	if !c.hasDocument() { // A scenario or a question may expect violations, but a model alone does not.
		path.Expected = expect.Holds
	}
	if c.nodes != nil {
		path.History = c.recordHistory(b)
	}
	b.result.Verdicts = nodes.CheckPath(path)
}

// recordHistory collects the client operations of run b, which the model checker found, and stores
// them in b with their linearization points. It returns these operations, preceded by a write of
// each key's initial value.
func (c *ModelRun) recordHistory(b *Branch) history.History {
	initial, ops := c.nodes.History(b.path)
	for _, op := range ops {
		// A model step may consist of several simulator steps. An operation is invoked in the first
		// of them and returns in the last.
		step := int(op.Invoke / history.TicksPerStep)
		steps := record.StepRange{Invoke: uint64(b.simSteps[max(step, 1)-1] + min(step, 1))}
		if op.Return != history.Never {
			steps.Return = uint64(max(1, b.simSteps[op.Return/history.TicksPerStep]))
		}
		b.result.History, b.result.OperationSteps = append(b.result.History, op), append(b.result.OperationSteps, steps)
	}
	all := append(initial, ops...)
	// The search fails for a history of transactions, which is then shown without points.
	b.linearizationPoints, _ = history.LinearizationPoints(context.Background(), all, history.KV(), history.Options{MaxSteps: maxLinearizationSteps})
	return all
}

// executeStep replays step i of a path that the model checker found, in the simulated cluster w.
// One such step may take several simulator steps, and recorder adds each of them to b, the run
// shown in the debugger. The result is the number of the last simulator step.
func (c *ModelRun) executeStep(b *Branch, w *sim.World, i int, recorder *branchRecorder) (number int, err error) {
	var step sim.Step
	label, number := b.path.Steps[i], b.simSteps[i]
	if c.nodes == nil {
		b.customReplay(w, number+1, &step)
		recorder.Observe(w, &step)
		return number + 1, nil
	}
	if asked := c.nodes.OperatorRequest(label); asked != nil {
		b.unseen = append(b.unseen, sim.ExternalChange{After: uint64(number), Submitted: asked})
	}
	err = c.nodes.ReplayStep(w, label, b.path.States[i], b.path.States[i+1], func(choice sim.Choice, fault *sim.Fault) {
		number++
		step.Number = uint64(number)
		w.Redo(w.Now, choice, fault, &step)
		recorder.Observe(w, &step)
	})
	return number, err
}

// extendPath lets a user branch off from a path that the model checker found. It returns the first
// stepCount steps of the path, followed by one step for the user's action (intervention), such as a
// crash. w is the cluster's state after those first steps. It returns errOutsideModel if the model
// does not allow the action in that state.
func (c *ModelRun) extendPath(w *sim.World, path *explore.Path, stepCount int, intervention *trace.Intervention) (*explore.Path, error) {
	states, labels := explore.NewStepper(c.model).Successors(path.States[stepCount])
	for i, label := range labels {
		choice, fault, err := abstractChoice(i), (*sim.Fault)(nil), error(nil)
		if c.nodes != nil {
			choice, fault, err = c.nodes.SimulatorAction(w, label)
		}
		if err == nil && matchesIntervention(intervention, choice, fault) {
			return &explore.Path{
				States: append(slices.Clone(path.States[:stepCount+1]), states[i]),
				Steps:  append(slices.Clone(path.Steps[:stepCount]), label),
			}, nil
		}
	}
	return nil, errOutsideModel
}

// matchesIntervention reports whether a step of the model checker is the action that the user asked
// for in the debugger (intervention), such as the delivery of a certain message. The step is
// described by the argument `fault` if that is not nil, and otherwise by the simulator event
// `choice`.
func matchesIntervention(intervention *trace.Intervention, choice sim.Choice, fault *sim.Fault) bool {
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

// samePairs reports whether a and b contain the same directed links, in any order.
func samePairs(a, b []network.Pair) bool {
	return len(a) == len(b) && !slices.ContainsFunc(a, func(p network.Pair) bool { return !slices.Contains(b, p) })
}

// save writes b, a run of the model that is open in the interactive debugger, to w in the model
// checker's trace format.
func (c *ModelRun) save(b *Branch, w io.Writer) error {
	t := &c.trace
	return explore.NewTrace(t.Model, c.model, t.Parameters, t.Mutant, t.Property, b.path).Write(w)
}

// describeParameters lists, as name=value, the parameters of the model-checker model that is open
// in the debugger.
func (c *ModelRun) describeParameters() i18n.Message {
	var settings []string
	for _, name := range slices.Sorted(maps.Keys(c.trace.Parameters)) {
		if !slices.Contains(documentParameters, name) {
			settings = append(settings, name+"="+c.trace.Parameters[name])
		}
	}
	return i18n.First(i18n.Plain(strings.Join(settings, " ")), i18n.New("stepper.source.no-parameters"))
}

// documentParameters lists the parameters of a model that hold the complete text of a scenario or a question.
var documentParameters = []string{"scenario", "question"}

// hasDocument reports whether the model was built from a scenario or a question.
func (c *ModelRun) hasDocument() bool {
	return slices.ContainsFunc(documentParameters, func(name string) bool { return c.trace.Parameters[name] != "" })
}
