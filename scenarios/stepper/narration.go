package stepper

import (
	"slices"
	"time"

	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/spec"
	"quorumlab/sim/narrate"
)

// Stop is a line of the commentary that a scenario gives on its run, or a question to the reader,
// with the step at which it is shown. Its text is already translated.
type Stop struct {
	// Step is the step from which the stop is shown. Several stops may share a step.
	Step int
	// At is the virtual time of the stop.
	At time.Duration
	// Text is the narration or the question.
	Text string
	// Choices holds the possible answers if Text is a question, and is nil otherwise.
	Choices []spec.Choice
}

// IsQuestion reports whether s is a question that asks the reader to predict what the run does, and
// not plain commentary.
func (s Stop) IsQuestion() bool { return s.Choices != nil }

// correctChoice returns the number, from 1, of the right answer to the multiple-choice question s.
func (s Stop) correctChoice() int {
	return 1 + slices.IndexFunc(s.Choices, func(c spec.Choice) bool { return c.Correct })
}

// Explain returns the feedback on the reader's answer to a multiple-choice question: whether the
// answer is right, and why. `chosen` is the number of the answer, from 1. If it is 0, the feedback
// only reveals the right answer. s must be a question.
func (s Stop) Explain(chosen int) i18n.Message {
	correct := s.Choices[s.correctChoice()-1]
	switch chosen {
	case 0:
		return i18n.New("timeline.answer.revealed", "Answer", correct.Text, "Why", correct.Why)
	case s.correctChoice():
		return i18n.New("timeline.answer.right", "Why", correct.Why)
	}
	return i18n.New("timeline.answer.wrong", "Answer", correct.Text, "Why", s.Choices[chosen-1].Why)
}

// Stops returns, in order, the comments and questions that the scenario shows to the reader during
// this run, each with the step at which it appears. The list ends where the run first contradicts
// such a text. If the user has changed the run by hand, for example by crashing a node, later texts
// may be untrue too. Stops then omits all questions, and all comments from the first change on.
func (b *Branch) Stops() []Stop {
	var stops []Stop
	isAnchored := b.Run.IsAnchored()
	for i, firing := range b.playback.Firings[:b.playback.ValidEntries] {
		text, choices, ok := b.Run.Timeline[i].Narration()
		if !ok {
			continue
		}
		stop := Stop{Step: int(firing.Step), At: firing.Time, Text: text, Choices: choices}
		if !isAnchored {
			stop.Step = b.stepAfterFaultsAt(stop.At)
		}
		if !b.isAfterIntervention(stop.Step) && (!stop.IsQuestion() || len(b.Interventions) == 0) {
			stops = append(stops, stop)
		}
	}
	return stops
}

// stepAfterFaultsAt returns the step that the run has reached at the virtual time `at`, once the
// faults scheduled for that time have been injected. The debugger shows a scenario's commentary for
// that time at this step, because the commentary describes those faults.
func (b *Branch) stepAfterFaultsAt(at time.Duration) int {
	step := b.StepAt(at)
	for at > 0 && b.Time(min(step+1, b.Len())) == at && b.FaultsAt(step+1).Step == step+1 {
		step++
	}
	return step
}

// plannedAt returns when the fault in entry i of the scenario's timeline is due: after how many
// steps, and at which virtual time. ok is false if the fault waits for an event that never happens
// in this run.
func (b *Branch) plannedAt(i int) (step int, at time.Duration, ok bool) {
	if entry := &b.Run.Timeline[i]; !entry.FollowsPrevious {
		return b.StepAt(entry.At), entry.At, true
	}
	firing := b.playback.Firings[i]
	return int(firing.Step), firing.Time, firing.HasFired
}

// isAfterIntervention reports whether the given step number is at or after the user's first manual
// change to this run, such as crashing a node.
func (b *Branch) isAfterIntervention(step int) bool {
	return len(b.Interventions) > 0 && step >= int(b.Interventions[0].After)
}

// stopNumberAt returns which of the scenario's comments and questions, listed in `stops`, the
// debugger shows after the given step. The result is a position in that list, counted from 1. It is
// 0 if nothing is shown: before the first comment or question, after the user has changed the run
// by hand, and once the commentary no longer matches the run. A question also disappears at the
// next of the steps that KeySteps returns.
func (b *Branch) stopNumberAt(stops []Stop, step int) int {
	number := 0
	for i, stop := range stops {
		if stop.Step == step {
			return i + 1
		}
		if stop.Step < step {
			number = i + 1
		}
	}
	if number == 0 || b.isAfterIntervention(step) || !b.playback.Failure.IsZero() && step >= int(b.playback.FailureStep) {
		return 0
	}
	if last := stops[number-1]; last.IsQuestion() && firstAbove(b.KeySteps(), last.Step, step+1) <= step {
		return 0
	}
	return number
}

// DescribeLastStep describes the step of the run that the user is viewing. If the user has
// cancelled one of the scenario's faults at that step, it says so instead. At the start of the run
// it returns the zero Message.
func (t *Tree) DescribeLastStep() i18n.Message {
	b := t.at.Branch
	for _, intervention := range slices.Backward(b.Interventions) {
		if intervention.Cancel != 0 && int(intervention.After) == t.at.Step {
			entry := &b.Run.Timeline[intervention.Cancel-1]
			_, at, _ := b.plannedAt(intervention.Cancel - 1)
			return i18n.New("stepper.step.prevented", "Time", at, "Fault", b.describeEntry(entry))
		}
	}
	if t.at.Step == 0 {
		return i18n.Message{}
	}
	if _, starts := t.LastStep().Event.(protocols.Recovered); starts && b.Time(t.at.Step) > 0 {
		return i18n.New("stepper.step.restart", "Event", t.Row(t.at.Step).Label)
	}
	return t.Row(t.at.Step).Text
}

// isOutcome reports whether a note announces a result that a reader would wait for, such as a new leader.
func isOutcome(note *protocols.Note) bool {
	switch note.Kind {
	case protocols.Leading, protocols.Synchronized, protocols.Decided, protocols.Halted, protocols.LockAcquired, protocols.MembershipChanged:
		return true
	}
	return false
}

// departureStep returns the first step that the scenario's narration does not describe, because the user
// has intervened, planted a bug or changed a setting. ok is false if the run has gone as described.
func (b *Branch) departureStep() (step int, ok bool) {
	step = b.Len() + 1
	if len(b.Interventions) > 0 {
		step = int(b.Interventions[0].After) + 1
	}
	if !b.playback.Failure.IsZero() {
		step = min(step, int(b.playback.FailureStep))
	}
	return step, len(b.Interventions) > 0 || !b.playback.Failure.IsZero()
}

// withOutcomes adds to event, the caption of the step being viewed, what the step has led to. That replaces
// the narration, so it is added only where the run has departed from it.
func (t *Tree) withOutcomes(event i18n.Message) i18n.Message {
	b, step := t.at.Branch, t.LastStep()
	if first, ok := b.departureStep(); !ok || t.at.Step < first || !b.Run.HasNarration() {
		return event
	}
	parts, narrator := []i18n.Message{event}, narrate.Of(t.World().Setup())
	for _, effect := range step.Effects {
		if note, _ := effect.(protocols.Note); isOutcome(&note) {
			parts = append(parts, narrator.NodeNote(step.Node, &protocols.Note{Kind: note.Kind, Text: note.Text, Term: note.Term}))
		}
	}
	if event = i18n.Clauses(parts...); b.playback.HasDeparted && t.at.Step == int(b.playback.FailureStep) && len(b.Interventions) == 0 {
		return i18n.Sentences(b.playback.Failure, event)
	}
	return event
}

// maxKeyResponses keeps the debugger's command Next from stopping too often. In a run that the user
// has changed, for example by crashing a node, Next also stops at each response to a client,
// provided that the run has at most this many client operations, and at this many outcomes.
const maxKeyResponses = 40

// KeySteps returns the notable steps of this run, at which the debugger's Next and Previous
// commands stop, in ascending order. They are the start, the steps with commentary, faults or
// violations, and the end. Once the run has departed from its narration, the responses to clients
// and the outcomes, such as elections, are included too.
//
// An unchanged lesson (a scenario whose commentary is tied to events of the run) has fewer key
// steps: the start, the steps with commentary or a question, and the end.
func (b *Branch) KeySteps() []int {
	steps := []int{0, b.Len()}
	stops := b.Stops()
	for _, stop := range stops {
		steps = append(steps, stop.Step)
	}
	isLesson := b.isUnchangedLesson()
	for _, state := range b.faultStates {
		if !isLesson && b.Time(state.Step) > 0 { // At time 0 the nodes start for the first time.
			steps = append(steps, state.Step)
		}
	}
	for _, v := range b.Violations() {
		if !isLesson {
			steps = append(steps, v.ViolatedAt)
		}
	}
	steps = append(steps, b.keyStepsAfterDeparture()...)
	slices.Sort(steps)
	return slices.Compact(steps)
}

// isUnchangedLesson reports whether the narration describes the whole run.
func (b *Branch) isUnchangedLesson() bool {
	return b.Run.HasNarration() && b.Run.IsAnchored() && len(b.Interventions) == 0 && b.playback.Failure.IsZero() && (b.result == nil || !b.showsBug())
}

// keyStepsAfterDeparture returns the steps that take the place of the stops once the narration has ended.
func (b *Branch) keyStepsAfterDeparture() (steps []int) {
	first, ok := b.departureStep()
	if !ok {
		return nil
	}
	for step := first; step <= b.Len() && len(b.Run.Script) <= maxKeyResponses; step++ {
		if b.Outline(step).Kind == StepResponse {
			steps = append(steps, step)
		}
	}
	for _, id := range b.requestIDs() {
		if f := b.outcomeOf(id); f != nil { // KeySteps sorts them, and has step 0 anyway.
			steps = append(steps, f.invokeStep, f.returnStep, f.lostStep)
		}
	}
	if b.playback.HasDeparted && first <= b.Len() {
		steps = append(steps, first)
	}
	at, _ := slices.BinarySearch(b.noteSteps, first)
	return append(steps, b.noteSteps[at:min(len(b.noteSteps), at+maxKeyResponses)]...)
}

// DecisiveStep returns the step to show if there is room for only one picture of this run. In order
// of preference, that is the first violation of a property, the commentary that follows the
// scenario's last question to the reader, or the last step at which a link is cut or a node is
// down. The run's properties must have been checked.
func (b *Branch) DecisiveStep() int {
	if violations := b.Violations(); len(violations) > 0 {
		return violations[0].ViolatedAt
	}
	stops := b.Stops()
	for i, stop := range slices.Backward(stops) {
		if !stop.IsQuestion() {
			continue
		}
		for _, later := range stops[i:] {
			if later.Step > stop.Step {
				return later.Step
			}
		}
		return stop.Step
	}
	return b.lastStepOfOutage()
}

// lastStepOfOutage returns the last step at which a link is cut or a node is down or paused. It
// returns the last step of the run if that never happens after the nodes have started.
func (b *Branch) lastStepOfOutage() int {
	states := b.faultStates
	for i := len(states) - 1; i > 0 && !states[i].HasFaults() && b.Time(states[i].Step) > 0; i-- {
		if states[i-1].HasFaults() {
			return states[i].Step - 1
		}
	}
	return b.Len()
}

// describeConsequence compares the violated properties with and without the user's last manual
// change to this run, such as a crash, and describes the result. It returns the zero Message if the
// user made no change, or if no property is violated in either case.
func (b *Branch) describeConsequence() i18n.Message {
	if b.Parent == nil {
		return i18n.Message{}
	}
	switch before, now := b.Parent.Violations(), b.Violations(); {
	case len(now) > 0:
		return i18n.New("stepper.notice.violated", "Property", verdict.PropertyName(now[0].Property), "Step", i18n.Step(now[0].ViolatedAt))
	case len(before) > 0:
		return i18n.New("stepper.notice.no-longer-violated", "Property", verdict.PropertyName(before[0].Property))
	}
	return i18n.Message{}
}
