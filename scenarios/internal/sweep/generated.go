package sweep

import (
	"context"
	"reflect"
	"slices"

	"quorumlab/checker"
	"quorumlab/checker/expect"
	"quorumlab/checker/history"
	"quorumlab/checker/property"
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/scenarios/internal/generate"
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

// terminationKey names the event that a run decided termination, in Report.Reached. It is counted only
// if the user has asked for that property.
const terminationKey = "a verdict on termination"

// runGenerated executes the run that generator draws from a seed, and adds it to report.
//
// A generated run ends with a long healthy period, so that a slow recovery is no false alarm. Most
// clusters recover at once, so the run is first executed without most of that period. Only if that
// fails is it executed in full, and then only the full run counts.
func (s *sweeper) runGenerated(ctx context.Context, generator *generate.Generator, seed uint64, report *Report) error {
	drawn, err := generator.Draw(seed)
	if err != nil {
		return err
	}
	options, sent := s.options.runOptions(seed), sentMessages{}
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
		execution.Watch(&sent)
		if err := execution.Execute(ctx); err != nil {
			return err
		}
		if result, err = execution.Check(ctx); err != nil {
			return err
		}
		if !slices.ContainsFunc(result.Verdicts, func(v verdict.Verdict) bool { return !v.AsExpected && v.Status != verdict.Unknown }) {
			break
		}
		if slices.ContainsFunc(result.Verdicts, func(v verdict.Verdict) bool { return v.Property == property.Linearizable && v.Fails() }) {
			options.MaxSearchSteps = 0 // The longer history of the full run must not leave the violation undecided.
		}
	}
	failedBefore := len(report.Failed)
	report.addResult(drawn.Scenario, result, Generated, options)
	if len(report.Failed) > failedBefore {
		report.Failed[failedBefore].Protocol = result.Run.Protocol
	}
	report.addCoverage(result, drawn.FaultKinds, sent)
	if generator.RequiresTermination() {
		countIf(report.Reached, result.Run.Protocol+": "+terminationKey, slices.ContainsFunc(result.Verdicts, func(v verdict.Verdict) bool {
			return v.Property == property.Termination && v.Status != verdict.Unknown
		}))
	}
	return nil
}

// addCoverage counts what occurred in a generated run: a successful operation, a successful read, each
// of the given kinds of fault, and each of the protocol's types of message.
func (r *Report) addCoverage(result *runner.Result, kinds []sim.FaultClass, sent sentMessages) {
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
		countIf(r.Reached, prefix+"fault "+string(kind), slices.ContainsFunc(result.Faults, func(f checker.FaultSpan) bool { return string(f.Kind) == string(kind) }))
	}
	for _, message := range result.World.Setup().Protocol.Lab.Messages {
		countIf(r.Reached, prefix+"message "+protocols.MessageType(message), slices.Contains(sent, typeOf(message)))
	}
}

// sentMessages lists the types of the messages that the nodes have sent in a run.
type sentMessages []messageType

// messageType identifies a type of message. It is cheaper to compute than the name of a Go type.
type messageType struct {
	goType reflect.Type
	// opaqueType is set only for a protocols.OpaqueMessage.
	opaqueType string
}

// typeOf returns the type of a message.
func typeOf(message protocols.Message) messageType {
	if opaque, ok := message.(protocols.OpaqueMessage); ok {
		return messageType{opaqueType: opaque.MessageType()}
	}
	return messageType{goType: reflect.TypeOf(message)}
}

// Observe adds the types of the messages that a node sent in step. It implements sim.Observer.
func (s *sentMessages) Observe(_ *sim.World, step *sim.Step) {
	for _, effect := range step.Effects {
		send, ok := effect.(protocols.Send)
		if !ok {
			continue
		}
		switch i := slices.Index(*s, typeOf(send.Message)); {
		case i < 0:
			*s = append(*s, typeOf(send.Message))
		case i > 0: // Frequent types move to the front, where they are found sooner.
			(*s)[i-1], (*s)[i] = (*s)[i], (*s)[i-1]
		}
	}
}
