package reports

import (
	"context"
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/scenarios"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// step is a step of a transfer that meets no failure.
type step struct {
	// trigger is its event, counted from the client's request on.
	trigger spec.Event
	// offset is the time since that request.
	offset time.Duration
	stage  string
	// isWriting is true if the step begins a write to the disk.
	isWriting bool
}

// These are the values of Outcome.Stage. A design without votes has its debit in their place.
const (
	stageBeforeVotes   = "before-votes"
	stageAfterVotes    = "after-votes"
	stageAfterDecision = "after-decision"
)

var stages = []string{stageBeforeVotes, stageAfterVotes, stageAfterDecision}

// findSteps returns the steps of the transfer that begins at the time start in a run without a failure, from the one in which
// its coordinator begins it to the last decision.
func findSteps(ctx context.Context, lab *scenarios.Lab, run *spec.Run, start time.Duration, seed uint64) ([]step, error) {
	run.Script = run.Script[:1]
	execution, err := lab.Prepare(scenarioOf(spec.Heading{}), run, runner.Options{Seed: seed, SkipHash: true, SkipEvents: true})
	if err != nil {
		return nil, err
	}
	finder := &stepFinder{start: start, lastVote: -1, firstDecision: -1, reply: -1}
	execution.Watch(finder)
	err = execution.Execute(ctx)
	steps := finder.steps[:finder.end]
	for i := range steps {
		switch {
		case finder.reply >= 0 && i >= finder.reply:
			steps[i].stage = stageAfterDecision
		case finder.lastVote >= 0 && i >= finder.lastVote, finder.lastVote < 0 && i >= finder.firstDecision:
			steps[i].stage = stageAfterVotes
		}
	}
	return steps, err
}

// stepFinder records the steps of a transfer.
type stepFinder struct {
	start            time.Duration
	steps            []step
	receives, fsyncs int
	// These are indexes in steps, or -1.
	lastVote, firstDecision, reply int
	// end is the index after the last decision.
	end int
}

// Observe implements sim.Observer.
func (f *stepFinder) Observe(_ *sim.World, s *sim.Step) {
	if s.Time < f.start || s.Node == 0 {
		return
	}
	var trigger spec.Event
	switch s.Event.(type) {
	case protocols.Received:
		f.receives++
		trigger = spec.Event{Receive: spec.AnyName, Count: f.receives}
	case protocols.Persisted:
		f.fsyncs++
		trigger = spec.Event{Fsync: spec.AnyName, Count: f.fsyncs}
	}
	at := len(f.steps)
	for _, effect := range s.Effects {
		note, _ := effect.(protocols.Note)
		switch _, isReply := effect.(protocols.Reply); {
		case isReply && f.reply < 0:
			f.reply = at
		case note.Kind == protocols.TxnStarted:
			trigger = spec.Event{Note: string(protocols.TxnStarted)}
		case note.Kind == protocols.Voted:
			f.lastVote = at
		case note.Kind == protocols.Decided && f.firstDecision < 0:
			f.firstDecision, f.end = at, at+1
		case note.Kind == protocols.Decided:
			f.end = at + 1
		}
	}
	if trigger.Note != "" || at > 0 && trigger.Count > 0 {
		isWriting := slices.ContainsFunc(s.Effects, func(e protocols.Effect) bool {
			_, is := e.(protocols.Persist)
			return is
		})
		f.steps = append(f.steps, step{trigger, s.Time - f.start, stageBeforeVotes, isWriting})
	}
	f.end = min(f.end, len(f.steps))
}
