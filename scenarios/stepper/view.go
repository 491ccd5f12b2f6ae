package stepper

import (
	"cmp"
	"slices"

	"quorumlab/checker/property"
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/codec"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
	"quorumlab/sim/narrate"
	"quorumlab/sim/trace"
)

// This file has the parts of the view model that depend on the controller's state or are cached
// by it. The rest are methods of Tree and Branch. The view model is a set of methods and not one
// struct, so that a terminal computes only the panels that are visible.

// cached remembers the value that was computed for the most recent key.
type cached[K comparable, V any] struct {
	key   K
	value V
}

// get returns the value for a key, and calls compute if the key differs from the previous one.
func (c *cached[K, V]) get(key K, compute func() V) V {
	if c.key != key {
		c.key, c.value = key, compute()
	}
	return c.value
}

// Inbox returns the events that are pending at the step that the user is viewing, such as messages
// in flight and timers. The result is cached until the user moves to another step, and the caller
// must not modify it.
func (c *Controller) Inbox() []InboxItem { return c.inbox.get(c.Tree.Position(), c.Tree.Inbox) }

// Summary returns the table that shows the main fields of all nodes at the step that the user is
// viewing. The result is cached until the user moves to another step or run, and the caller must
// not modify it.
func (c *Controller) Summary() []SummaryRow { return c.summary.get(c.Tree.Position(), c.Tree.Summary) }

// Filter returns the search query with which the user has filtered the steps of the current run,
// and the numbers of the matching steps. The query is "" if all steps are shown.
func (c *Controller) Filter() (query string, steps []int) { return c.filter, c.filteredSteps }

// Baseline returns the point in a run against which the debugger shows a diff of the cluster's
// state, and a heading for that diff. By default the point is the previous step, whose number is -1
// if the user is at the start of the run. The user may instead choose a bookmarked step, or another
// run at the same simulated time.
func (c *Controller) Baseline() (Position, i18n.Message) {
	here := c.Tree.Position()
	if mark, ok := c.Tree.Marks[c.baseline]; ok {
		return mark, i18n.New("stepper.baseline.mark", "Mark", c.baseline)
	}
	if b := c.Tree.BranchByName(c.baseline); b != nil {
		return Position{b, b.StepAt(here.Branch.Time(here.Step) + 1)}, i18n.New("stepper.baseline.branch", "Branch", b.Title())
	}
	return Position{here.Branch, here.Step - 1}, i18n.New("stepper.baseline.previous-step")
}

// Changes returns the fields of the cluster's state that changed in the step that the user is
// viewing. If the user has chosen a bookmarked step or another run for comparison, it returns the
// differences from that state instead.
func (c *Controller) Changes() []codec.Change {
	baseline, _ := c.Baseline()
	if baseline.Step < 0 {
		return nil
	}
	return c.changes.get([2]Position{baseline, c.Tree.Position()}, func() []codec.Change { return c.Tree.Difference(baseline) })
}

// Narration is the commentary or the question that the scenario shows to the reader at the current
// step.
type Narration struct {
	// Text is the narration or question that is shown, or "" if there is none.
	Text string
	// Number is the position of Text among all comments and questions of the run, from 1. It is 0
	// if Text is "".
	Number int
	// Count is the number of comments and questions in the run.
	Count int
	// IsAtStop is true if Text belongs to the step being viewed, and false if it remains from an
	// earlier step.
	IsAtStop bool
	// IsQuestion is true if Text is a question.
	IsQuestion bool
	// Choices holds the possible answers. It is empty for a question in the older file format,
	// which has no multiple choice.
	Choices []string
	// AwaitsPrediction is true if the question is asked at this step and the user has neither
	// answered it nor asked to see the answer. The remaining fields are then zero.
	AwaitsPrediction bool
	// Chosen is the number of the user's answer, from 1, or 0 if the user has chosen none.
	Chosen int
	// Correct is the number of the right answer, from 1.
	Correct int
	// Explanation says whether the user's answer is right, and why.
	Explanation i18n.Message
}

// Narration returns the commentary or the question that the scenario shows to the reader at the
// current step.
func (c *Controller) Narration() Narration {
	stops, number := c.currentStop()
	n := Narration{Number: number, Count: len(stops)}
	if number == 0 {
		return n
	}
	stop := stops[number-1]
	n.Text, n.IsAtStop, n.IsQuestion = stop.Text, stop.Step == c.Tree.Step(), stop.IsQuestion()
	if !n.IsQuestion {
		return n
	}
	for _, choice := range stop.Choices {
		if choice.Text != "" {
			n.Choices = append(n.Choices, choice.Text)
		}
	}
	chosen, isAnswered := c.predictions[stopID{c.Tree.Branch(), number}]
	if n.AwaitsPrediction = n.IsAtStop && !isAnswered; !n.AwaitsPrediction {
		n.Chosen, n.Correct, n.Explanation = chosen, stop.correctChoice(), stop.Explain(chosen)
	}
	return n
}

// stopID identifies one piece of commentary or one question (a Stop). branch is the run that shows
// it, and number is its position among that run's stops, from 1.
type stopID struct {
	branch *Branch
	number int
}

// currentStop returns the scenario's comments and questions (stops) for the current run, and the
// position among them, from 1, of the one that is shown. The position is 0 if none is shown.
func (c *Controller) currentStop() (stops []Stop, number int) {
	b, step := c.Tree.Branch(), c.Tree.Step()
	stops = b.Stops()
	if s := c.selectedStop; s.branch == b && s.number <= len(stops) && stops[s.number-1].Step == step {
		return stops, s.number
	}
	return stops, b.stopNumberAt(stops, step)
}

// stopOnSameStep helps to page through several comments or questions (stops) that a scenario
// attaches to one step. It returns the number, from 1, of the stop after the one shown (offset 1)
// or before it (offset -1). It returns 0 unless both stops belong to the current step.
func (c *Controller) stopOnSameStep(offset int) int {
	stops, number := c.currentStop()
	other, step := number+offset, c.Tree.Step()
	if number == 0 || other < 1 || other > len(stops) || stops[number-1].Step != step || stops[other-1].Step != step {
		return 0
	}
	return other
}

// NewViolations is like Tree.NewViolations, but a lesson has its own words for a violation, so there it is
// described only after the commands that go to one.
func (c *Controller) NewViolations() []i18n.Message {
	if c.Tree.Branch().isUnchangedLesson() && c.soughtViolation != c.Tree.Position() {
		return nil
	}
	return c.Tree.NewViolations()
}

// NewViolations describes the properties that become violated at the step that the user is viewing.
func (t *Tree) NewViolations() (descriptions []i18n.Message) {
	for _, v := range t.Violations() {
		if v.ViolatedAt == t.Step() {
			descriptions = append(descriptions, v.Line())
		}
	}
	return descriptions
}

// StopsPlayback reports whether automatic playback should pause at the step that the user is
// viewing. It should if the step is the run's last, violates a property, has an unanswered
// question, or has more commentary that the user has not seen yet.
func (c *Controller) StopsPlayback() bool {
	return c.Tree.Step() == c.Tree.StepCount() || c.NewViolations() != nil || c.Narration().AwaitsPrediction || c.stopOnSameStep(1) > 0
}

// CanPreventFault reports whether one of the scenario's faults has happened by the current step, so
// that the user can ask to see the run without it.
func (c *Controller) CanPreventFault() bool {
	_, _, faultStep := c.Tree.Branch().PreventLastFault(c.Tree.Step())
	return faultStep > 0
}

// MenuEntry is one item in a menu of the interactive debugger, such as crashing a certain node or
// switching to another run.
type MenuEntry struct {
	// Label is the text of the entry.
	Label i18n.Message
	// Detail is further information about the entry. It may be empty.
	Detail i18n.Message
	// Command is the command that the entry stands for.
	Command Command
	// Refusal is the reason why the command is impossible, or empty if it is possible.
	Refusal i18n.Message
	// IsCurrent is true for the entry that stands for the run being viewed.
	IsCurrent bool
}

// NodeMenu returns a menu with an entry for each node. Choosing an entry applies the given debugger
// command to that node. The command must be one that has a Node. For a node that is down, Restart takes the place of Crash.
func (c *Controller) NodeMenu(command Command) (menu []MenuEntry) {
	t := c.Tree.Started()
	for i, name := range t.NodeNames() {
		entry := MenuEntry{Command: command}
		entry.Command.Node = protocols.NodeID(i + 1)
		status := t.NodeStatus(entry.Command.Node)
		if command.Name == Crash && status == NodeDown {
			entry.Command.Name = Restart
		}
		entry.Label = i18n.New("stepper.node.with-status", "Node", name, "Status", status.Describe())
		_, _, entry.Refusal = t.Translate(entry.Command)
		menu = append(menu, entry)
	}
	return menu
}

// BranchMenu returns a menu entry for each run of the scenario, followed by one for each variation
// that the user has created, for example by crashing a node. Switching to a run that has already
// been executed keeps the current step number, so that the user can compare the two.
func (c *Controller) BranchMenu() []MenuEntry {
	t := c.Tree
	menu := make([]MenuEntry, len(t.Runs()))
	for i, run := range t.Scenario.Runs[:len(menu)] {
		menu[i] = MenuEntry{Label: i18n.Plain(cmp.Or(run.Title, run.Name)), Detail: i18n.New("stepper.branch.not-executed"), Command: Command{Name: ShowRun, Number: i}}
	}
	for i, b := range t.Branches() {
		entry := MenuEntry{Label: b.Heading(), Detail: b.describeOutcome(), Command: Command{Name: ShowBranch, Number: i}, IsCurrent: b == t.Branch()}
		if b == t.Runs()[b.runIndex] {
			menu[b.runIndex] = entry
		} else {
			menu = append(menu, entry)
		}
	}
	return menu
}

// describeOutcome summarizes this run for a menu: the step at which the user last changed it by
// hand, how many steps it has and which properties it violates.
func (b *Branch) describeOutcome() i18n.Message {
	var parts, violated []i18n.Message
	if b.Parent != nil {
		parts = append(parts, i18n.New("stepper.branch.fork", "Parent", b.Parent.Heading(), "Step", i18n.Step(b.Fork)))
	}
	parts = append(parts, i18n.New("stepper.branch.steps", "Count", b.Len()))
	for _, v := range b.Violations() {
		violated = append(violated, verdict.PropertyName(v.Property))
	}
	if violated != nil {
		parts = append(parts, i18n.New("stepper.branch.violates", "Properties", i18n.List(violated...)))
	} else if b.Result() != nil {
		parts = append(parts, i18n.New("stepper.branch.all-hold"))
	}
	return i18n.List(parts...)
}

// maxExperiments is the number of further experiments, such as crashing a node, that are suggested
// to the user at the end of a run.
const maxExperiments = 2

// Ending returns what the debugger shows after the last step of a simulated run: a summary (see
// Branch.Summary), and suggestions of what the user might try next, such as crashing a node. Both are empty at
// any other step, and until the run's properties have been checked.
func (c *Controller) Ending() (summary i18n.Message, suggestions []MenuEntry) {
	t := c.Tree
	if !t.IsSimulated() || t.IsPlayground() || t.Step() < t.StepCount() || t.Branch().Result() == nil || c.stopOnSameStep(1) > 0 {
		return summary, nil
	}
	suggest := func(command CommandName, label i18n.Message) {
		suggestions = append(suggestions, MenuEntry{Label: label, Command: Command{Name: command}})
	}
	if _, _, faultStep := t.Branch().PreventLastFault(t.Step()); faultStep > 0 {
		suggest(PreventFault, i18n.New("stepper.ending.prevent"))
	}
	if !t.Branch().hasCrashByHand() {
		suggest(Crash, i18n.New("stepper.ending.crash"))
	}
	if len(t.NodeNames()) > 1 && len(suggestions) < maxExperiments {
		suggest(CutLinks, i18n.New("stepper.ending.partition"))
	}
	if next := t.RunIndex() + 1; next < len(t.Runs()) {
		run := &t.Scenario.Runs[next]
		suggest(Next, i18n.New("stepper.ending.next-run", "Title", cmp.Or(run.Title, run.Name)))
	} else if lesson := c.nextLesson(); lesson != nil {
		suggest(Next, i18n.New("stepper.ending.next-lesson", "Title", lesson.Title))
	}
	return t.Branch().Summary(), suggestions
}

// Summary returns the closing words on a checked run of the simulator. After the last run of a lesson they are
// its conclusion, and after an intervention in a lesson they say how the cluster is left. A lesson's few requests
// are no measure of availability, so only other scenarios end with the guarantees that the protocol gave up.
// The summary is empty if the run shows a bug, which is no trade-off.
func (b *Branch) Summary() i18n.Message {
	scenario := b.source.Scenario
	_, hasDeparted := b.departureStep()
	switch {
	case !b.source.IsSimulated() || b.showsBug():
		return i18n.Message{}
	case !b.result.FinalState.IsZero():
		return b.result.FinalState
	case scenario.Conclusion != "" && !hasDeparted && b.runIndex == len(scenario.Runs)-1:
		return i18n.Plain(scenario.Conclusion)
	case scenario.Conclusion != "" && !hasDeparted && !slices.ContainsFunc(b.Stops(), func(s Stop) bool { return s.Step == b.Len() }):
		return i18n.New("stepper.ending.run-over")
	case scenario.Conclusion != "", b.Run.IsAnchored() && len(b.Interventions) == 0 && len(b.Violations()) == 0:
		return i18n.Message{}
	}
	return i18n.New("stepper.ending.given-up", "Guarantees", i18n.Clauses(b.result.Tradeoffs(1)...))
}

// Code returns the functions that a lesson has shown, if its conclusion is the summary at the step being viewed.
func (c *Controller) Code() []spec.Function {
	if summary, _ := c.Ending(); summary.IsZero() || !summary.Equal(i18n.Plain(c.Tree.Scenario.Conclusion)) {
		return nil
	}
	return c.Tree.Scenario.Code
}

// hasCrashByHand reports whether the user has crashed a node in this run.
func (b *Branch) hasCrashByHand() bool {
	return slices.ContainsFunc(b.Interventions, func(i trace.Intervention) bool { return i.InjectFault != nil && i.InjectFault.Kind == sim.CrashNode })
}

// showsBug reports whether a checked run has a result that its scenario does not expect. The
// expectations are not meant for a run that the user has changed, so there only a node's panic counts.
func (b *Branch) showsBug() bool {
	return slices.ContainsFunc(b.Result().Verdicts, func(v verdict.Verdict) bool {
		return v.Fails() && (len(b.Interventions) == 0 || v.Property == property.NoFailure)
	})
}

// InspectLastStep describes in full the step that the user is viewing. facts gives its time, its
// cause and the node's clock. content gives the event that was handled and each resulting output,
// such as a message, with complete values. Both are empty at the start of the run.
func (t *Tree) InspectLastStep() (facts, content []i18n.Message) {
	step := t.LastStep()
	if step == nil {
		return nil, nil
	}
	b, row, narrator := t.Branch(), t.Row(t.Step()), narrate.Of(t.World().Setup())
	now := b.Time(row.Step)
	facts = append(facts, i18n.New("stepper.inspect.step", "Step", i18n.Step(row.Step), "Time", FormatTime(now), "Label", row.Label))
	if row.From != 0 && row.Node != 0 {
		facts = append(facts, i18n.New("stepper.inspect.link", "From", narrator.NodeName(row.From), "To", narrator.NodeName(row.Node)))
	}
	if row.Cause > 0 {
		sent := b.Time(row.Cause)
		facts = append(facts, i18n.New("stepper.inspect.cause", "Step", i18n.Step(row.Cause), "Time", FormatTime(sent), "Delay", now-sent))
	}
	if step.Node != 0 {
		facts = append(facts, i18n.New("stepper.inspect.clock", "Node", narrator.NodeName(step.Node), "Clock", FormatTime(step.Clock), "Offset", step.Clock-step.Time))
	}
	narrator.MaxValueLength = 0
	return facts, append([]i18n.Message{narrator.Event(step)}, narrator.Effects(step.Effects)...)
}
