package stepper

import (
	"slices"
	"strings"
	"time"

	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
)

// Cue is a piece of the commentary that a scenario gives on its run, or a question to the reader,
// with the step from which it is shown. Its text is already translated.
type Cue struct {
	// Step is the step from which the cue is shown.
	Step int
	// At is the virtual time of the cue in the scenario's timeline.
	At time.Duration
	// Text is the narration or the question.
	Text string
	// Answer is the answer if Text is a question, and otherwise "".
	Answer string
}

// Cues returns the commentary and the questions that the scenario shows to the reader during this
// run, with at most one Cue per step. A manual change by the user, such as a crash, may make these
// texts untrue. For a changed run, Cues therefore omits all questions, and all commentary from the
// first change on.
func (b *Branch) Cues() []Cue {
	var cues []Cue
	for _, entry := range b.Run.Timeline {
		text, answer, ok := entry.Narration()
		if !ok {
			continue
		}
		cue := Cue{Step: b.StepAt(entry.At), At: entry.At, Text: text, Answer: answer}
		// Narration at the same time as a fault describes that fault, so it is shown after it.
		for cue.At > 0 && b.Time(min(cue.Step+1, b.Len())) == cue.At && b.FaultsAt(cue.Step+1).Step == cue.Step+1 {
			cue.Step++
		}
		switch last := len(cues) - 1; {
		case b.isAfterIntervention(cue.Step) || cue.Answer != "" && len(b.Interventions) > 0:
		case last < 0 || cues[last].Step != cue.Step:
			cues = append(cues, cue)
		case cues[last].Answer != "": // Text that follows a question might give away the answer.
			cues[last].Answer = strings.TrimSpace(cues[last].Answer + " " + cue.Text + " " + cue.Answer)
		default:
			cue.Text = cues[last].Text + " " + cue.Text
			cues[last] = cue
		}
	}
	return cues
}

// isAfterIntervention reports whether the given step number is at or after the user's first manual
// change to this run, such as crashing a node.
func (b *Branch) isAfterIntervention(step int) bool {
	return len(b.Interventions) > 0 && step >= int(b.Interventions[0].After)
}

// CueAt returns the scenario's commentary or question that is shown after the given step. It
// returns false before the first commentary, and once the user has changed the run by hand. A
// question and its answer are shown only until the next step with commentary, a fault or a
// violation.
func (b *Branch) CueAt(step int) (cue Cue, ok bool) {
	for _, c := range b.Cues() {
		if c.Step <= step && !b.isAfterIntervention(step) {
			cue, ok = c, true
		}
	}
	if cue.Answer != "" && slices.ContainsFunc(b.KeySteps(), func(key int) bool { return cue.Step < key && key <= step }) {
		return Cue{}, false
	}
	return cue, ok
}

// DescribeLastStep describes the step of the run that the user is viewing. If the user has
// cancelled one of the scenario's faults at that step, it says so instead. At the start of the run
// it returns the zero Message.
func (t *Tree) DescribeLastStep() i18n.Message {
	b := t.at.Branch
	for _, intervention := range slices.Backward(b.Interventions) {
		if intervention.Cancel != 0 && int(intervention.After) == t.at.Step {
			entry := &b.Run.Timeline[intervention.Cancel-1]
			return i18n.New("stepper.step.prevented", "Time", entry.At, "Fault", b.describeEntry(entry))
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

// maxKeyResponses keeps the debugger's command Next from stopping too often. In a run that the user
// has changed, for example by crashing a node, Next also stops at each response to a client,
// provided that the run has at most this many client operations.
const maxKeyResponses = 40

// KeySteps returns the notable steps of this run, at which the debugger's Next and Previous
// commands stop, in ascending order. They are the start, the steps with commentary, faults or
// violations, and the end. If the user has changed the run by hand, the later responses to clients
// are included too.
func (b *Branch) KeySteps() []int {
	steps := []int{0, b.Len()}
	for _, cue := range b.Cues() {
		steps = append(steps, cue.Step)
	}
	for _, state := range b.faultStates {
		if b.Time(state.Step) > 0 { // At time 0 the nodes start for the first time.
			steps = append(steps, state.Step)
		}
	}
	for _, v := range b.Violations() {
		steps = append(steps, v.ViolatedAt)
	}
	if len(b.Interventions) > 0 && len(b.Run.Script) <= maxKeyResponses {
		for step := int(b.Interventions[0].After) + 1; step <= b.Len(); step++ {
			if b.outline(step).Kind == StepResponse {
				steps = append(steps, step)
			}
		}
	}
	slices.Sort(steps)
	return slices.Compact(steps)
}

// DecisiveStep returns the step to show if there is room for only one picture of this run. In order
// of preference, that is the first violation of a property, the commentary that follows the
// scenario's last question to the reader, or the last step at which a link is cut or a node is
// down. The run's properties must have been checked.
func (b *Branch) DecisiveStep() int {
	if violations := b.Violations(); len(violations) > 0 {
		return violations[0].ViolatedAt
	}
	cues := b.Cues()
	for i, cue := range slices.Backward(cues) {
		if cue.Answer != "" {
			return cues[min(i+1, len(cues)-1)].Step
		}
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
