package stepper

import (
	"context"
	"maps"
	"slices"
	"time"

	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/spec"
)

// CommandName identifies a kind of user command in the interactive debugger, such as moving to a
// step of a run or crashing a node.
type CommandName string

// These are the debugger's commands for moving through the runs of a scenario. Number, Time and
// Text refer to the fields of Command. A stop is a place where the scenario shows commentary or
// asks the reader a question. A key step is one with such commentary, a fault or a violation. An
// intervention is a change that the user makes to a run, such as a crash.
const (
	GoToStep CommandName = "go"   // GoToStep moves to step Number.
	GoToTime CommandName = "time" // GoToTime moves to the last step before Time.
	GoToStop CommandName = "stop" // GoToStop moves to the narration or question with position Number, from 1.
	// Move moves by Number steps, counting only those that match the user's filter.
	Move CommandName = "move"
	// MoveShown moves by Number of the steps that the level of messages shows, in both runs if there are two.
	MoveShown CommandName = "move-shown"
	// Next reveals the answer to an open question, or else moves to the next stop, key step, run or
	// lesson.
	Next          CommandName = "next"
	Previous      CommandName = "previous"       // Previous moves to the previous stop or key step.
	NextViolation CommandName = "next-violation" // NextViolation moves to the next violation, or else to the first.
	ShowRun       CommandName = "run"            // ShowRun moves to the start of the scenario's run with index Number.
	ShowBranch    CommandName = "branch"         // ShowBranch moves to the same step of Tree.Branches()[Number], or acts as ReturnToLesson for that run.
	ShowWork      CommandName = "work"           // ShowWork moves to the last intervention of Tree.Work, unless that run is being viewed.
	JumpToMark    CommandName = "jump"           // JumpToMark moves to the bookmark named Text.
	Undo          CommandName = "undo"           // Undo returns to the position before the last intervention.
	Redo          CommandName = "redo"           // Redo reverses Undo.
	// ReturnToLesson leaves a lesson that the user has changed for its own run, at the caption that the user has read last.
	ReturnToLesson CommandName = "return"
)

// The debugger commands that change what is shown, and not the run itself. Text refers to the field
// of Command.
const (
	// Predict picks the answer with position Number, from 1, to the question that the scenario is
	// asking. With Number 0 it only reveals the right answer.
	Predict CommandName = "predict"
	// SetLevel selects the spec.Level in Text.
	SetLevel CommandName = "level"
	// SetMark bookmarks the step that the user is viewing, under the name Text.
	SetMark CommandName = "mark"
	// RenameBranch gives the name Text to the current variation of the run (a branch).
	RenameBranch CommandName = "rename"
	SetFilter    CommandName = "filter" // SetFilter shows only the steps that match the query Text.
	// NextBaseline selects the next bookmark or run as the one with which the current state is
	// compared.
	NextBaseline CommandName = "next-baseline"
	Cancel       CommandName = "cancel" // Cancel stops the task in progress, or else clears the filter.
)

// The debugger commands that change a run, and thereby create a variation of it (a branch). The
// inbox is the list of pending events, such as messages in flight and timers. Number, Node, Peer
// and Links refer to the fields of Command.
const (
	Deliver   CommandName = "deliver"   // Deliver makes inbox item Number happen now.
	Drop      CommandName = "drop"      // Drop keeps inbox item Number from ever happening.
	Duplicate CommandName = "duplicate" // Duplicate duplicates the message that is inbox item Number.
	Delay     CommandName = "delay"     // Delay postpones inbox item Number by half a second.
	// PreventFault replays the run without the most recent of the scenario's faults.
	PreventFault CommandName = "prevent"
	Crash        CommandName = "crash"      // Crash crashes Node.
	Restart      CommandName = "restart"    // Restart restarts Node.
	Pause        CommandName = "pause"      // Pause pauses Node.
	Resume       CommandName = "resume"     // Resume resumes Node.
	Isolate      CommandName = "isolate"    // Isolate cuts all links of Node.
	Disconnect   CommandName = "disconnect" // Disconnect breaks the connection between Node and Peer.
	CutLinks     CommandName = "cut"        // CutLinks cuts Links.
	Partition    CommandName = "partition"  // Partition replaces all cuts by those between Sides.
	MoveNode     CommandName = "move-node"  // MoveNode moves Node to the side of Peer, or to a side of its own if Peer is 0.
	HealLinks    CommandName = "heal"       // HealLinks heals Links, or all links if Links is empty, and releases held messages.
	FireTimer    CommandName = "fire"       // FireTimer fires the timer named Text of Node.
	Write        CommandName = "write"      // Write sends a new value to Node, or to the leader if Node is 0.
	Read         CommandName = "read"       // Read reads the key Text, or else the one that Write writes, at Node or the leader.
	Transfer     CommandName = "transfer"   // Transfer sends a transfer between two accounts to Node or the leader.
	AimFailure   CommandName = "aim"        // AimFailure sends a transfer, which meets failure Number of Source.AimedFailures, from 1.
	Repair       CommandName = "repair"     // Repair heals all links, and lets all nodes run.
)

// The commands that choose the designs. They keep the user's requests and faults. Playground and Text refer to the fields of Command.
const (
	ChangePlayground CommandName = "playground" // ChangePlayground plays the experiment in Playground. Another size starts a new one.
	ShowBeside       CommandName = "beside"     // ShowBeside shows the run named Text beside the current one, or none if Text is "".
)

// Command is a request from the user to the interactive debugger, such as moving to a step of a run
// or crashing a node. The documentation of each CommandName says which of the other fields it uses.
// The browser front end sends commands as JSON.
type Command struct {
	// Name says what to do.
	Name CommandName `json:"do"`
	// Number is the command's numeric argument. Depending on Name, it is a step or a number of
	// steps, or it selects a run, a piece of commentary, an answer to a question or a pending
	// event.
	Number int `json:"number,omitempty"`
	// Time is a virtual time.
	Time time.Duration `json:"time,omitempty"`
	// Text is a name or a search query.
	Text string `json:"text,omitempty"`
	// Node is the node to act on.
	Node protocols.NodeID `json:"node,omitempty"`
	// Peer is the other end of a connection of Node.
	Peer protocols.NodeID `json:"peer,omitempty"`
	// Links lists directed links.
	Links []network.Pair `json:"links,omitempty"`
	// Sides holds a number for each node. Nodes with the same number are on one side of a partition.
	Sides []int `json:"sides,omitempty"`
	// Client is one of Tree.MovableClients, which moves to Node for a request, or "" for the client that is there.
	Client string `json:"client,omitempty"`
	// Playground selects the designs and their settings.
	Playground Playground `json:"playground,omitzero"`
}

// Do executes a user's command to the debugger, such as moving to a step or crashing a node. It
// returns any slow work that remains, for the caller to run. If the command is impossible, Do
// changes nothing and gives the reason in c.Notice. A run must be open.
func (c *Controller) Do(command Command) []Task {
	c.Notice, c.Err, c.hasJustIntervened = i18n.Message{}, nil, false
	defer c.recordProgress()
	t := c.Tree
	if _, number := c.currentStop(); number != c.selectedStop.number || !c.Narration().IsAtStop {
		c.selectedStop = stopID{} // The user has left the step of that stop.
	}
	switch command.Name {
	case GoToStep:
		if t.GoToStep(command.Number); t.IsPlayground() && c.Level() == spec.Values && t.Now() < t.Moments()[0] {
			t.GoToTime(t.Moments()[0]) // Before that, the first leader is still being elected.
		}
	case GoToTime:
		t.GoToTime(command.Time)
	case Move:
		c.move(command.Number)
	case MoveShown:
		t.moveAmongShown(command.Number)
	case Next:
		return c.next()
	case Previous:
		c.previous()
	case GoToStop:
		c.goToStop(command.Number)
	case NextViolation:
		c.goToViolation()
	case ShowRun:
		return c.showRun(command.Number)
	case ShowBranch, ShowWork, JumpToMark, Undo, Redo, ReturnToLesson:
		c.Notice = c.switchBranch(command)
		return c.applyFilter()
	case ChangePlayground:
		return c.changePlayground(command.Playground)
	case ShowBeside:
		return c.showBeside(command.Text)
	default:
		return c.adjustOrIntervene(command)
	}
	return nil
}

// adjustOrIntervene executes a command that changes what is shown of the current step, or else the run.
func (c *Controller) adjustOrIntervene(command Command) []Task {
	switch t := c.Tree; command.Name {
	case Predict:
		c.predict(command.Number)
	case SetLevel:
		c.ChosenLevel = spec.Level(command.Text)
	case SetMark:
		if command.Text != "" {
			t.Marks[command.Text], c.Notice = t.Position(), i18n.New("stepper.notice.marked", "Mark", command.Text)
		}
	case RenameBranch:
		if !t.Rename(command.Text) {
			c.Notice = i18n.New("stepper.notice.name-taken", "Name", command.Text)
		}
	case SetFilter:
		c.filter = command.Text
		return c.applyFilter()
	case NextBaseline:
		c.nextBaseline()
	case Cancel:
		if c.activity.IsZero() {
			c.filter, c.filteredSteps = "", nil
		} else {
			c.CancelTask()
			c.Notice = i18n.New("stepper.notice.cancelled")
		}
	default:
		at, interventions, refusal := t.Translate(command)
		if refusal.IsZero() {
			return c.Intervene(at, interventions...)
		}
		c.Refuse(refusal)
	}
	return nil
}

// Refuse shows the user a status message that says why the debugger cannot do what was asked.
func (c *Controller) Refuse(reason i18n.Message) {
	c.Notice = i18n.New("stepper.notice.refused", "Reason", reason)
}

// Target returns the number of the step to which the given command would move the debugger, without
// moving it. The command must be Next, Previous or NextViolation. For the last
// of these, the result is 0 if the run violates no property.
func (c *Controller) Target(command CommandName) int {
	t := c.Tree
	switch {
	case command == Next && c.stopOnSameStep(1) > 0, command == Previous && c.stopOnSameStep(-1) > 0:
		return t.Step()
	case command == Next && c.nextMoment() > 0:
		return t.Branch().StepAt(c.nextMoment())
	case command == Previous && c.followsMoments():
		return t.Branch().StepAt(c.previousMoment())
	case command == Next:
		return firstAbove(t.Branch().KeySteps(), t.Step(), t.StepCount())
	case command == Previous:
		return lastBelow(t.Branch().KeySteps(), t.Step())
	}
	var steps []int
	for _, v := range t.Violations() {
		steps = append(steps, v.ViolatedAt)
	}
	if len(steps) == 0 {
		return 0
	}
	return firstAbove(steps, t.Step(), steps[0])
}

// firstAbove returns the smallest element of a sorted slice that is greater than n, or else fallback.
func firstAbove(sorted []int, n, fallback int) int {
	if i, _ := slices.BinarySearch(sorted, n+1); i < len(sorted) {
		return sorted[i]
	}
	return fallback
}

// lastBelow returns the largest element of a sorted slice that is less than n, or else 0.
func lastBelow[T int | time.Duration](sorted []T, n T) T {
	if i, _ := slices.BinarySearch(sorted, n); i > 0 {
		return sorted[i-1]
	}
	return 0
}

// move shows the user the step that is n steps later in the current run, or earlier if n is
// negative. If the user has set a search filter, only the matching steps count.
func (c *Controller) move(n int) {
	t := c.Tree
	if c.filter == "" {
		t.GoToStep(t.Step() + n)
		return
	}
	for ; n > 0 && t.Step() < t.StepCount(); n-- {
		t.GoToStep(firstAbove(c.filteredSteps, t.Step(), t.StepCount()))
	}
	for ; n < 0 && t.Step() > 0; n++ {
		t.GoToStep(lastBelow(c.filteredSteps, t.Step()))
	}
}

// next advances a lesson of the built-in course, in response to the debugger command Next. If the
// lesson is asking a question, next reveals the answer. Otherwise it moves to the next piece of
// commentary, or to the next notable step of the run, such as a fault. At the end of a run it opens
// the lesson's next run, or else the next lesson.
func (c *Controller) next() []Task {
	t := c.Tree
	switch {
	case c.NextLeavesLesson():
		return c.OpenScenario(c.nextLesson())
	case c.Narration().AwaitsPrediction:
		c.predict(0)
	case c.stopOnSameStep(1) > 0:
		c.goToStop(c.stopOnSameStep(1))
	case c.nextMoment() > 0:
		t.GoToTime(c.nextMoment())
	case t.IsPlayground():
		c.Notice = i18n.New("stepper.notice.your-turn")
	case t.Step() < t.StepCount():
		t.GoToStep(c.Target(Next))
	case t.RunIndex()+1 < len(t.Runs()):
		return c.showRun(t.RunIndex() + 1)
	default:
		c.Notice = i18n.New("stepper.notice.end")
	}
	return nil
}

// NextLeavesLesson reports whether the command Next would close this lesson and open the one that follows.
func (c *Controller) NextLeavesLesson() bool {
	t := c.Tree
	isAtEnd := !t.IsPlayground() && t.Step() == t.StepCount() && t.RunIndex()+1 == len(t.Runs())
	return isAtEnd && c.nextLesson() != nil && !c.Narration().AwaitsPrediction && c.stopOnSameStep(1) == 0 && c.nextMoment() == 0
}

// previous moves the debugger back to the previous comment or question of the scenario, or to the
// previous important step (see Branch.KeySteps). If that step has several comments, it shows the
// last.
func (c *Controller) previous() {
	if number := c.stopOnSameStep(-1); number > 0 {
		c.goToStop(number)
		return
	}
	if c.followsMoments() {
		c.Tree.GoToTime(c.previousMoment())
		return
	}
	from := c.Tree.Step()
	c.Tree.GoToStep(c.Target(Previous))
	for from > 0 && c.stopOnSameStep(1) > 0 {
		c.goToStop(c.stopOnSameStep(1))
	}
}

// goToStop moves the debugger to one of the comments or questions that the scenario shows to the
// reader. They are numbered from 1 through the run.
func (c *Controller) goToStop(number int) {
	b := c.Tree.Branch()
	stops := b.Stops()
	if number < 1 || number > len(stops) {
		c.Notice = i18n.New("timeline.no-such-stop", "Number", number)
		return
	}
	c.Tree.GoToStep(stops[number-1].Step)
	c.selectedStop = stopID{b, number}
}

// nextLesson returns the lesson of the course that follows the open scenario, or nil.
func (c *Controller) nextLesson() *spec.Scenario {
	if at := c.lessonIndex(); at >= 0 && at+1 < len(c.Lessons) {
		return c.Lessons[at+1]
	}
	return nil
}

// goToViolation moves to the next step at which the current run violates a property, or else to the first.
func (c *Controller) goToViolation() {
	switch {
	case c.Tree.Branch().Result() == nil:
		c.Notice = i18n.New("stepper.notice.still-checking")
	case len(c.Tree.Violations()) == 0:
		c.Notice = i18n.New("stepper.notice.no-violation")
	default:
		c.Tree.GoToStep(c.Target(NextViolation))
		c.soughtViolation = c.Tree.Position()
	}
}

// showRun moves to the start of the scenario's run with the given index, and executes that run
// first if necessary.
func (c *Controller) showRun(run int) []Task {
	t := c.Tree
	if run < 0 || run >= len(t.Runs()) || t.IsPlayground() {
		c.Notice = i18n.New("stepper.notice.no-such-branch")
		return nil
	}
	if b := t.Runs()[run]; b != nil {
		t.Enter(b)
		return c.applyFilter()
	}
	execute := func(ctx context.Context) (*Branch, error) { return t.ExecuteRun(ctx, run) }
	return StartTask(c, i18n.New("stepper.activity.executing", "Name", t.Scenario.Runs[run].Name), execute, c.enterBranch)
}

// switchBranch executes a debugger command, such as Undo or a jump to a bookmark, that may switch
// from the run being viewed to another run that was executed earlier. If there is nowhere to go, it
// returns the reason, and otherwise the zero Message.
func (c *Controller) switchBranch(command Command) (failure i18n.Message) {
	t := c.Tree
	switch command.Name {
	case ShowBranch:
		branches := t.Branches()
		if command.Number < 0 || command.Number >= len(branches) {
			return i18n.New("stepper.notice.no-such-branch")
		}
		if b := branches[command.Number]; b == t.Branch().leftAt.branch {
			c.returnToLesson()
		} else {
			t.GoTo(Position{b, t.Step()})
		}
	case ReturnToLesson:
		if !c.CanReturnToLesson() {
			return i18n.New("stepper.notice.no-lesson-left")
		}
		c.returnToLesson()
	case ShowWork:
		if b := t.Work(); b != nil && b != t.Branch() {
			t.Enter(b)
		}
	case JumpToMark:
		mark, ok := t.Marks[command.Text]
		if !ok {
			return i18n.New("stepper.notice.no-such-mark", "Mark", command.Text)
		}
		t.GoTo(mark)
	case Undo:
		if !t.Undo() {
			return i18n.New("stepper.notice.nothing-to-undo")
		}
	case Redo:
		if !t.Redo() {
			return i18n.New("stepper.notice.nothing-to-redo")
		}
	}
	return failure
}

// predict stores the number of the user's answer to the question that the lesson is asking, and
// reveals the right answer. If choice is 0, it only reveals the answer.
func (c *Controller) predict(choice int) {
	switch n := c.Narration(); {
	case !n.IsQuestion:
		c.Notice = i18n.New("stepper.notice.no-question")
	case choice < 0 || choice > len(n.Choices):
		c.Notice = i18n.New("timeline.no-such-choice", "Number", choice)
	default:
		c.predictions[stopID{c.Tree.Branch(), n.Number}] = choice
	}
}

// applyFilter returns the background task that finds the steps of the current run which match the
// user's search filter, and moves to the next of them. It returns nil if there is no filter.
func (c *Controller) applyFilter() []Task {
	c.filteredSteps = nil // They may belong to another branch.
	if c.filter == "" {
		return nil
	}
	clone, query, render := c.Tree.CloneCurrent(), c.filter, c.Render
	search := func(ctx context.Context) ([]int, error) { return clone.Search(ctx, query, render) }
	return StartTask(c, i18n.New("stepper.activity.searching", "Query", query), search, func(steps []int, _ error) []Task {
		if c.filteredSteps = steps; steps == nil {
			c.Notice = i18n.New("stepper.notice.no-match")
		} else {
			c.Tree.GoToStep(firstAbove(steps, c.Tree.Step()-1, steps[len(steps)-1]))
		}
		return nil
	})
}

// nextBaseline switches to the next baseline, the state against which the debugger compares the
// cluster's current state to show what has changed. The baseline cycles through the previous step,
// each step that the user has bookmarked, and each other run that is open in the debugger.
func (c *Controller) nextBaseline() {
	names := append([]string{""}, slices.Sorted(maps.Keys(c.Tree.Marks))...)
	for _, b := range c.Tree.Branches() {
		if b != c.Tree.Branch() {
			names = append(names, b.Name)
		}
	}
	c.baseline = names[(slices.Index(names, c.baseline)+1)%len(names)]
}
