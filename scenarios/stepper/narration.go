package stepper

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/sim/render"
)

// Cue is a line of narration: it is told from Step on.
type Cue struct {
	Step int
	At   time.Duration
	Text string
	// Answer is not "" if the text asks something.
	Answer string
}

// inStepper shortens suggestions that were written for readers of `run`.
var inStepper = strings.NewReplacer("Try in `step`: ", "Try: ", "在 `step` 里试试：", "试试：")

// Cues returns the narration of a line up to its first intervention: what the scenario says of
// later events may be false on a branch, and so may the answer to any question. Lines of
// narration that fall on the same step are joined into one cue.
func (l *Branch) Cues() []Cue {
	var cues []Cue
	for _, entry := range l.Run.Timeline {
		text, answer, ok := entry.Narration()
		if !ok {
			continue
		}
		cue := Cue{At: entry.At, Text: inStepper.Replace(text), Answer: answer}
		// Narration at the instant of a fault describes it, so it is told once the fault has struck.
		for cue.Step = l.StepAt(cue.At); cue.At > 0 && l.Time(min(cue.Step+1, l.Len())) == cue.At && l.FaultsAt(cue.Step+1).Step == cue.Step+1; {
			cue.Step++
		}
		switch last := len(cues) - 1; {
		case l.forked(cue.Step) || cue.Answer != "" && len(l.Interventions) > 0:
		case last < 0 || cues[last].Step != cue.Step:
			cues = append(cues, cue)
		case cues[last].Answer != "": // it must not give the answer away
			cues[last].Answer = strings.TrimSpace(cues[last].Answer + " " + cue.Text + " " + cue.Answer)
		default:
			cue.Text = cues[last].Text + " " + cue.Text
			cues[last] = cue
		}
	}
	return cues
}

// forked reports whether a step lies at or after the line's first intervention.
func (l *Branch) forked(step int) bool {
	return len(l.Interventions) > 0 && step >= int(l.Interventions[0].After)
}

// CueAt returns the cue that is on display after a step. ok is false before the first cue and
// after an intervention. A question and its answer are gone with the next moment that matters.
func (l *Branch) CueAt(step int) (cue Cue, ok bool) {
	for _, c := range l.Cues() {
		if c.Step <= step && !l.forked(step) {
			cue, ok = c, true
		}
	}
	if cue.Answer != "" && slices.ContainsFunc(l.KeySteps(), func(m int) bool { return cue.Step < m && m <= step }) {
		return Cue{}, false
	}
	return cue, ok
}

// DescribeLastStep describes the step that led here or, where the user prevented a planned fault, that fault.
func (t *Tree) DescribeLastStep() string {
	l := t.at.Branch
	for _, d := range slices.Backward(l.Interventions) {
		if d.Cancel != 0 && int(d.After) == t.at.Step {
			entry := &l.Run.Timeline[d.Cancel-1]
			return fmt.Sprintf("You prevented what was planned for %s: %s", FormatTime(entry.At), entry.Notation(l.Run))
		}
	}
	if t.at.Step == 0 {
		return ""
	}
	if _, boots := t.LastStep().Event.(protocols.Recovered); boots && l.Time(t.at.Step) > 0 {
		return t.Row(t.at.Step).Label + ". What it had in memory is gone, and has to be rebuilt."
	}
	return t.Row(t.at.Step).Text
}

// answersMost is the largest workload in which each answer to a client counts as a moment.
const answersMost = 40

// KeySteps returns the steps that matter to a reader, in order: narration, questions, faults,
// violations, the end and, on a branch, the answers to clients after the intervention.
func (l *Branch) KeySteps() []int {
	moments := []int{0, l.Len()}
	for _, cue := range l.Cues() {
		moments = append(moments, cue.Step)
	}
	for _, b := range l.faultStates {
		if b.Step > 0 && l.Time(b.Step) > 0 { // else it is the first boot of a node
			moments = append(moments, b.Step)
		}
	}
	for _, v := range l.Violations() {
		moments = append(moments, v.ViolatedAt)
	}
	if len(l.Interventions) > 0 && len(l.Run.Script) <= answersMost {
		for step := int(l.Interventions[0].After) + 1; step <= l.Len(); step++ {
			if l.outline(step).Kind == StepResponse {
				moments = append(moments, step)
			}
		}
	}
	slices.Sort(moments)
	return slices.Compact(moments)
}

// DecisiveStep returns the step that shows most about a judged line: its first violation; else the
// narration that explains why; else, unless the story leads up to the end, the last outage.
func (l *Branch) DecisiveStep() int {
	if v := l.Violations(); len(v) > 0 {
		return v[0].ViolatedAt
	}
	cues := l.Cues()
	if at := slices.IndexFunc(cues, func(c Cue) bool { return explains.MatchString(c.Text + c.Answer) }); at >= 0 {
		return cues[at].Step
	}
	if len(cues) > 0 {
		return l.Len()
	}
	return l.lastBroken()
}

var explains = regexp.MustCompile(`Why:|原因：`)

// lastBroken returns the last step at which a link is cut or a node is down or paused; the end if
// that never happens once the nodes have booted.
func (l *Branch) lastBroken() int {
	for i := len(l.faultStates) - 1; i > 0 && !l.faultStates[i].HasFaults() && l.Time(l.faultStates[i].Step) > 0; i-- {
		if l.faultStates[i-1].HasFaults() {
			return l.faultStates[i].Step - 1
		}
	}
	return l.Len()
}

// Suggestion is something to try: a key of the stepper, and what it shows.
type Suggestion struct{ Key, Text string }

// Ending sums up a judged run in one sentence, and suggests two things to try. It is empty for
// runs of models and of real nodes.
func (t *Tree) Ending() (givenUp string, try []Suggestion) {
	if !t.IsSimulated() {
		return "", nil
	}
	if _, _, fault := t.Branch().PreventLastFault(t.StepCount()); fault > 0 {
		try = append(try, Suggestion{"X", "What if this had never happened: " + t.Row(fault).Text})
	}
	try = append(try, Suggestion{"c", "Go back with N and crash a node. Who notices?"})
	if len(t.NodeNames()) > 1 {
		try = append(try, Suggestion{"P", "Go back with N and partition the nodes. Who still answers?"})
	}
	return "Given up: " + render.English(i18n.Clauses(t.Branch().Result().Tradeoffs(1)...)), try[:min(len(try), 2)]
}

// Consequence says what a judged branch changed in the verdicts; "" if there is nothing to say.
func (l *Branch) Consequence() string {
	if l.Parent == nil {
		return ""
	}
	switch was, is := l.Parent.Violations(), l.Violations(); {
	case len(is) > 0:
		return fmt.Sprintf("%s on this branch %s is violated at step %d", verdict.SymbolViolated, is[0].Property, is[0].ViolatedAt)
	case len(was) > 0:
		return fmt.Sprintf("%s nothing is violated any more; before, %s was", verdict.SymbolHolds, was[0].Property)
	}
	return ""
}
