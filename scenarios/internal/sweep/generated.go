package sweep

import (
	"context"
	"reflect"
	"slices"

	"quorumlab/checker/expect"
	"quorumlab/checker/faultlog"
	"quorumlab/checker/history"
	"quorumlab/checker/liveness"
	"quorumlab/checker/property"
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/scenarios/internal/plan"
	"quorumlab/scenarios/runner"
	"quorumlab/sim"
)

// generatedSearchSteps is the step limit of the linearizability checker in a generated run. The few
// histories that need more are left undecided, because their time buys many other runs.
const generatedSearchSteps = 20_000

// successKey names the event that a client operation succeeded, in Report.Reached.
const successKey = "a successful operation"

// readSuccessKey names the event that a read succeeded, in Report.Reached. It is counted only in runs
// that have reads.
const readSuccessKey = "a successful read"

// livenessKey names the event that a run decided liveness, in Report.Reached. It is counted only
// if the user has asked for that property.
const livenessKey = "a verdict on liveness"

// runGenerated executes the run that generator draws from a seed, and adds it to report.
//
// A generated run ends with a long healthy period, so that a slow recovery is no false alarm. Most
// clusters recover at once, so the run is first executed without most of that period. Only if that
// fails is it executed in full, and then only the full run counts.
func (s *sweeper) runGenerated(ctx context.Context, generator *plan.Generator, seed uint64, report *Report) error {
	drawn, err := generator.Draw(seed)
	if err != nil {
		return err
	}
	options, seen := s.options.runOptions(seed), outputs{}
	options.MaxSearchSteps = generatedSearchSteps
	if drawn.Scenario.Runs[0].Expect.Properties[property.Linearizable] == expect.Any {
		options.MaxSearchSteps = quickSearchSteps
	}
	var result *runner.Result
	for _, run := range drawn.Attempts() {
		execution, err := s.runner.Prepare(drawn.Scenario, &run, options)
		if err != nil {
			return err
		}
		execution.Watch(&seen)
		if err := execution.Execute(ctx); err != nil {
			return err
		}
		if result, err = execution.Check(ctx); err != nil {
			return err
		}
		if !slices.ContainsFunc(result.Verdicts, func(v verdict.Verdict) bool {
			return !v.AsExpected && (v.Status != verdict.Unknown || liveness.IsUnfinished(v))
		}) {
			break
		}
		if slices.ContainsFunc(result.Verdicts, func(v verdict.Verdict) bool { return v.Property == property.Linearizable && v.Fails() }) {
			options.MaxSearchSteps = 0 // The longer history of the full run must not leave the violation undecided.
		}
	}
	report.addResult(drawn.Scenario, result, Generated, options)
	id := RunID{Scenario: drawn.Scenario.Name, Run: result.Run.Name, Protocol: result.Run.Protocol, Seed: seed, Mode: Generated}
	report.addGoals(result, id)
	s.planRepetition(id, drawn.Scenario, result, options)
	for _, v := range result.Verdicts {
		if v.Status == verdict.Unknown && !v.AsExpected && slices.Contains(drawn.Required, v.Property) {
			report.addUndecided(drawn.Scenario, result, v, Generated, options)
		}
	}
	report.addCoverage(result, drawn.FaultKinds)
	if protocol, err := s.runner.Catalog.Lookup(result.Run.Protocol); err == nil { // The real server is in no catalog.
		report.addDeclared(protocol, result.World.Setup().Parameters, &seen)
		if !s.runner.ReliesOnStepRules(protocol) && len(result.Run.Applications) == 0 { // Those emit notes of their own.
			report.addHints(protocol, seen.notes, result.Verdicts)
		}
	}
	if generator.RequiresLiveness() {
		countIf(report.Reached, result.Run.Protocol+": "+livenessKey, slices.ContainsFunc(result.Verdicts, func(v verdict.Verdict) bool {
			return v.Property == property.Liveness && v.Status != verdict.Unknown
		}))
	}
	return nil
}

// addCoverage counts what occurred in a generated run: a successful operation, a successful read, and
// each of the given kinds of fault.
func (r *Report) addCoverage(result *runner.Result, kinds []sim.FaultClass) {
	prefix := result.Run.Protocol + ": "
	succeeded := slices.ContainsFunc(result.History, func(op history.Operation) bool { return op.Outcome == history.OK })
	if len(result.Schedule) == 0 { // Only applications send requests, and the history lacks those.
		succeeded = slices.ContainsFunc(result.Verdicts, func(v verdict.Verdict) bool { return v.Named && v.Status == verdict.Holds })
	}
	countIf(r.Reached, prefix+successKey, succeeded)
	if slices.ContainsFunc(result.History, func(op history.Operation) bool { return op.Kind == history.Read }) {
		isGoodRead := func(op history.Operation) bool { return op.Kind == history.Read && op.Outcome == history.OK }
		countIf(r.Reached, prefix+readSuccessKey, slices.ContainsFunc(result.History, isGoodRead))
	}
	for _, kind := range kinds {
		countIf(r.Reached, prefix+"fault "+string(kind), slices.ContainsFunc(result.Faults, func(f faultlog.FaultSpan) bool { return string(f.Kind) == string(kind) }))
	}
}

// addDeclared counts the protocol's types of message and command, kinds of note and values of parameters that occurred in a
// generated run. It leaves out those of which the protocol says why they never do.
func (r *Report) addDeclared(protocol protocols.Protocol, parameters map[string]string, seen *outputs) {
	lab := &protocol.Lab
	count := func(key string, occurred bool) {
		countIf(r.Reached, protocol.Name+": "+key, occurred)
	}
	for _, message := range lab.Messages {
		name := protocols.MessageType(message)
		count("message "+name, slices.Contains(seen.messages, name))
	}
	for _, command := range lab.Commands {
		goType := reflect.TypeOf(command)
		count("command "+goType.Name(), slices.Contains(seen.commands, goType))
	}
	for _, kind := range lab.OtherNotes { // The other kinds are milestones, which every sweep counts.
		count("note "+string(kind), slices.Contains(seen.notes, kind))
	}
	for _, p := range protocol.Parameters {
		values := slices.Concat(p.Choices, p.SwarmValues)
		slices.Sort(values)
		for _, value := range slices.Compact(values) {
			isOwn := func(own map[string]string) bool { return own[p.Name] == value }
			count("parameter "+p.Name+"="+value, parameters[p.Name] == value || slices.ContainsFunc(seen.edits, isOwn))
		}
	}
	for key := range lab.NeverGenerated {
		if key = protocol.Name + ": " + key; r.Reached[key] == 0 {
			delete(r.Reached, key)
		}
	}
}

// outputs holds what the nodes have emitted in a run, and the parameters that some of them were given.
type outputs struct {
	// messages holds the names of the types of message, and goTypes those Go types that have only one name.
	messages []string
	goTypes  []reflect.Type
	commands []reflect.Type
	notes    []protocols.NoteKind
	edits    []map[string]string
}

// addMessage records the type of a message. Most types have been seen before, and that is quick to find out.
func (o *outputs) addMessage(message protocols.Message) {
	goType := reflect.TypeOf(message)
	if slices.Contains(o.goTypes, goType) {
		return
	}
	o.messages = addOnce(o.messages, protocols.MessageType(message))
	if _, hasManyTypes := message.(protocols.OpaqueMessage); !hasManyTypes {
		o.goTypes = append(o.goTypes, goType)
	}
}

// Observe implements sim.Observer.
func (o *outputs) Observe(_ *sim.World, step *sim.Step) {
	if step.Fault != nil && step.Fault.Kind == sim.EditConfig {
		o.edits = append(o.edits, step.Fault.Edit.Parameters)
	}
	for _, effect := range step.Effects {
		switch e := effect.(type) {
		case protocols.Send:
			o.addMessage(e.Message)
		case protocols.Note:
			o.notes = addOnce(o.notes, e.Kind)
			if carrier, ok := e.Value.(protocols.CommandCarrier); ok && e.Kind == protocols.Delivered {
				o.commands = addOnce(o.commands, reflect.TypeOf(carrier.ClientCommand()))
			}
		}
	}
}

// addOnce adds value to set unless it is there. Frequent values move to the front, where they are found sooner.
func addOnce[T comparable](set []T, value T) []T {
	switch i := slices.Index(set, value); {
	case i < 0:
		return append(set, value)
	case i > 0:
		set[i-1], set[i] = set[i], set[i-1]
	}
	return set
}
