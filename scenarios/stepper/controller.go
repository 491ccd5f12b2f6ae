package stepper

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"quorumlab/protocols/codec"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/library"
	"quorumlab/scenarios/spec"
	"quorumlab/sim/trace"
)

// Config says which scenario or trace the interactive debugger opens first, which lessons it
// offers, and in which language.
type Config struct {
	// Source is the scenario or trace to open first. Lessons that are opened later use the same
	// protocols, seed and planted bug. Its Scenario is nil if the user has yet to choose one.
	Source *Source
	// Lessons holds scenarios in the order in which they follow each other, already translated.
	Lessons []*spec.Scenario
	// CompletedLessons names the lessons that the user finished earlier.
	CompletedLessons []string
	// SaveProgress, if not nil, is called with all completed lessons whenever there is a new one.
	SaveProgress func(completed []string) error
	// Render translates a message into the user's language. When the user searches for steps, the
	// query is matched against the translated text.
	Render func(i18n.Message) string
	// ChosenLevel is the level of detail that the user has chosen, or "" for that of the run. Another scenario resets it.
	ChosenLevel spec.Level
	// SkipsReactions is for a front end without animation. In a playground, the controller then moves past the
	// cluster's start and its reaction to each action at the level of messages too.
	SkipsReactions bool
}

// Controller holds the state of the interactive debugger, and is the only code that changes that
// state. A front end passes each of the user's commands to Do, runs the background tasks that Do
// returns, and draws what the controller and its Tree report. A Controller is not safe for
// concurrent use.
type Controller struct {
	// Config holds the debugger's settings. Its fields Source and CompletedLessons are updated as
	// the user opens scenarios and finishes lessons of the built-in course.
	Config
	// Tree holds the run that the user has opened, and the runs that branch off from it through the
	// user's actions. It is nil while nothing is open. Front ends only read it.
	Tree *Tree
	// Notice is the status message that the last command or task produced, if any. A front end
	// clears it when the user has seen it.
	Notice i18n.Message
	// Err is the error of the last task that opened a scenario or executed a run, or nil.
	Err error

	ctx        context.Context
	activity   i18n.Message // activity describes the cancellable task in progress, if there is one.
	cancelTask context.CancelFunc

	// saved is the run whose interventions the user has last saved or opened.
	saved *Branch
	// hasJustIntervened is true if the last command has changed the run.
	hasJustIntervened bool
	// soughtViolation is where the user has last gone to see a violation.
	soughtViolation Position

	ownView, otherView *Tree // These keep the cached states for Values.

	openAtViolation bool // Move to the first violation once it is known.
	// predictions holds the number of the user's answer to each quiz question, or 0 if the user
	// only asked to see the solution.
	predictions map[stopID]int
	// selectedStop is the comment or question to show if the step being viewed has several.
	selectedStop  stopID
	filter        string // the search query that steps must match to be shown, or ""
	filteredSteps []int  // the steps that match filter
	baseline      string // the name of the bookmark or run to compare with, or "" for the previous step

	settings cached[*Source, []Setting]
	values   cached[valuesKey, *Values]
	inbox    cached[Position, []InboxItem]
	scene    cached[Position, *Scene]
	summary  cached[Position, []SummaryRow]
	changes  cached[[2]Position, []codec.Change]
}

// NewController returns the controller of the interactive debugger, which shows no scenario yet.
// Cancelling ctx cancels all of the controller's background work.
func NewController(ctx context.Context, config Config) *Controller {
	return &Controller{Config: config, ctx: ctx, cancelTask: func() {}, predictions: map[stopID]int{}}
}

// Task is slow work of the interactive debugger, such as executing a run or checking its
// properties. It does not touch the Controller, which holds the debugger's state, so it may run on
// any goroutine. The Completion that it returns must then be called on the controller's goroutine.
type Task func() Completion

// Completion is a function that applies the result of a background task to the debugger's state. It
// returns any further tasks that must be run.
type Completion func() []Task

// RunTasks runs tasks, and all tasks that follow from them, on the calling goroutine. It is for
// front ends that have nothing else to do in the meantime.
func RunTasks(tasks []Task) {
	for _, task := range tasks {
		RunTasks(task()())
	}
}

// StartTask returns a task that runs the function work in the background, while the debugger shows
// statusText. The function's result is then passed to the function apply, on the goroutine that
// owns c. Only one such task is active at a time. If another starts, or the user cancels, the first
// task's context is cancelled and its result is discarded.
func StartTask[T any](c *Controller, statusText i18n.Message, work func(context.Context) (T, error), apply func(T, error) []Task) []Task {
	c.CancelTask()
	ctx, cancel := context.WithCancel(c.ctx)
	c.activity, c.cancelTask = statusText, cancel
	return []Task{func() Completion {
		result, err := work(ctx)
		return func() []Task {
			if ctx.Err() != nil {
				return nil
			}
			c.CancelTask()
			defer c.recordProgress()
			return apply(result, err)
		}
	}}
}

// CancelTask cancels the background work that StartTask began, if it is still in progress.
func (c *Controller) CancelTask() {
	c.cancelTask()
	c.activity = i18n.Message{}
}

// Activity describes, for the user, the background work in progress, such as executing a run. It
// returns the zero Message if there is none.
func (c *Controller) Activity() i18n.Message { return c.activity }

// AtViolation can be passed to Controller.Open in place of a step number, to open a run at the
// first step that violates a property.
const AtViolation = -1

// Open returns the background tasks that execute one of the scenario's runs, selected by runIndex,
// and then show that run in the debugger. The second argument is the number of the step to show, or
// AtViolation for the first violation. If the tasks fail, c.Err is set and c.Tree stays nil.
func (c *Controller) Open(runIndex, step int) []Task {
	source := c.Source
	c.Close()
	execute := func(ctx context.Context) (*Tree, error) {
		if source.IsPlayground() {
			return NewCheckedTree(ctx, source, runIndex)
		}
		return NewTree(ctx, source, runIndex)
	}
	return StartTask(c, i18n.New("stepper.activity.executing", "Name", source.Scenario.Name), execute, func(t *Tree, err error) []Task {
		if c.setError(err) {
			return nil
		}
		c.Tree, c.openAtViolation = t, step == AtViolation
		t.GoToStep(step)
		c.MarkSaved()
		if moment := source.Scenario.Moment; step == 0 && moment > 0 {
			t.GoToTime(moment)
		} else if step == 0 && t.IsPlayground() {
			t.GoToTime(t.Branch().lastActionTime() + time.Nanosecond)
			c.settle()
		}
		return c.checkBranch(t.Branch())
	})
}

// OpenTree makes the debugger show t, a set of runs that have already been executed. The view
// starts at the run and step that are selected in t.
func (c *Controller) OpenTree(t *Tree) {
	c.Close()
	c.Tree, c.Source = t, t.Source
	c.MarkSaved()
}

// OpenScenario switches the debugger to the start of another scenario. It keeps the random seed,
// and the bug, if any, that was deliberately injected into the protocol. It returns the background
// tasks that the caller must run to do the work.
func (c *Controller) OpenScenario(scenario *spec.Scenario) []Task {
	source := *c.Source
	source.Scenario, source.Interventions = scenario, nil
	source.experiment, source.title = nil, i18n.Message{}
	c.Source, c.ChosenLevel = &source, ""
	return c.Open(0, 0)
}

// OpenFromLibrary returns the background tasks that load the named built-in scenario, translate it
// into the language lang, and open it at its start.
func (c *Controller) OpenFromLibrary(name, lang string) []Task {
	lab := c.Source.Lab
	c.Close()
	load := func(context.Context) (*spec.Scenario, error) {
		scenario, err := lab.LoadBuiltin(name)
		if err != nil {
			return nil, err
		}
		return library.Translate(scenario, lang)
	}
	return StartTask(c, i18n.New("stepper.activity.executing", "Name", name), load, func(scenario *spec.Scenario, err error) []Task {
		if c.setError(err) {
			return nil
		}
		return c.OpenScenario(scenario)
	})
}

// Close resets the interactive debugger. It discards the open runs, the user's bookmarks, quiz
// answers and search filter, and cancels any background task.
func (c *Controller) Close() {
	c.CancelTask()
	*c = *NewController(c.ctx, c.Config)
}

// setError stores the error of a background task and shows it as the status message. It reports
// whether err is not nil.
func (c *Controller) setError(err error) bool {
	c.Err = err
	switch {
	case errors.Is(err, errRecorded):
		c.Notice = i18n.New("stepper.notice.recording")
	case errors.Is(err, errOutsideModel):
		c.Notice = i18n.New("stepper.notice.outside-model")
	case errors.Is(err, ErrImpossible):
		c.Notice = i18n.New("stepper.notice.no-effect")
	case err != nil:
		c.Notice = i18n.Plain(err.Error())
	}
	return err != nil
}

// Intervene applies a user's manual changes, such as a crash, to the run at.Branch after step
// at.Step. It returns the background tasks that execute the changed run and then show it. If they
// fail, c.Err is set and the debugger stays where it was.
func (c *Controller) Intervene(at Position, interventions ...trace.Intervention) []Task {
	b := c.Tree.NewBranch(at, interventions...)
	b.leftAt = c.lastCaption()
	return StartTask(c, i18n.New("stepper.activity.branching"), c.executor(b), c.enterBranch)
}

// executor returns the work that executes b. Where the user is to see answers at once, it also checks b.
func (c *Controller) executor(b *Branch) func(context.Context) (*Branch, error) {
	if !c.showsResultsAtOnce() && !b.source.IsPlayground() {
		return b.Execute
	}
	return b.executeAndCheck
}

func (b *Branch) executeAndCheck(ctx context.Context) (*Branch, error) {
	if _, err := b.Execute(ctx); err != nil {
		return nil, err
	}
	return b, b.Check(ctx)
}

// enterBranch makes the debugger show b, a run that a background task has just executed. If err is
// not nil, it shows that error instead. It returns the follow-up tasks, which check the run's
// properties and find the steps that match the user's current search.
func (c *Controller) enterBranch(b *Branch, err error) []Task {
	if c.setError(err) {
		return nil
	}
	c.Tree.Enter(b)
	if b.Parent == nil {
		return append(c.checkBranch(b), c.applyFilter()...)
	}
	c.settle()
	switch c.hasJustIntervened = true; {
	case b.Parent.beside != nil && b.beside == nil:
		c.Notice = i18n.New("stepper.notice.alone")
	case c.Tree.IsPlayground() && b.Parent.lastActionTime() > b.lastActionTime():
		c.Notice = i18n.New("stepper.notice.later-actions")
	case !c.Tree.IsPlayground() && c.Level() == spec.Messages: // The other level lists the user's actions instead.
		c.Notice = i18n.New("stepper.notice.branched", "Branch", b.Title())
	}
	return append(c.checkBranch(b), c.applyFilter()...)
}

// Level returns the level of detail to show.
func (c *Controller) Level() spec.Level {
	if cmp.Or(c.ChosenLevel, c.Tree.Branch().Run.Level) == spec.Values && c.Tree.HasValues() {
		return spec.Values
	}
	return spec.Messages
}

// MarkSaved records that the user has a file or a link with the experiment as it is now.
func (c *Controller) MarkSaved() { c.saved = c.Tree.Branch() }

// HasJustIntervened reports whether the last command has changed the run, so that Undo would reverse that command.
func (c *Controller) HasJustIntervened() bool { return c.hasJustIntervened }

// HasUnsavedWork reports whether closing the playground or the scenario would discard the user's requests or faults.
func (c *Controller) HasUnsavedWork() bool {
	return c.Tree != nil && c.Tree.Work() != nil && c.Tree.Work() != c.saved
}

// checkBranch returns the background task that checks properties, such as linearizability, of the
// simulated run b. The debugger's other tasks neither wait for this task nor cancel it, so the user
// can go on stepping until the results arrive.
func (c *Controller) checkBranch(b *Branch) []Task {
	if b.Result() != nil {
		c.onChecked(b)
		return nil
	}
	ctx, check := c.ctx, b.prepareCheck()
	return []Task{func() Completion {
		record, err := check(ctx)
		return func() []Task {
			if err == nil {
				record()
				c.onChecked(b)
			}
			return nil
		}
	}}
}

// onChecked updates the debugger once the properties of run b have been checked. If the user asked
// to open b at its first violation, it moves there. Otherwise it tells the user whether their last
// manual change, such as a crash, has caused or prevented a violation. It does nothing if the user
// is now viewing another run.
func (c *Controller) onChecked(b *Branch) {
	switch {
	case c.Tree == nil || c.Tree.Branch() != b:
	case c.openAtViolation:
		c.openAtViolation = false
		c.Tree.GoToStep(0)
		c.goToViolation()
	case !c.Tree.IsPlayground() && (c.Level() == spec.Messages || len(b.Violations()) == 0): // The verdict names a violation.
		c.Notice = i18n.First(b.describeConsequence(), c.Notice)
	}
}

// recordProgress tracks the user's progress through the built-in course. It marks the current
// lesson as completed once the user has seen the end of the lesson's last simulated run.
func (c *Controller) recordProgress() {
	if c.Tree != nil && c.Tree.IsFinished() && c.lessonIndex() >= 0 {
		c.Complete(c.Tree.Scenario.Name)
	}
}

// lessonIndex returns the position of the open scenario in c.Lessons, or -1.
func (c *Controller) lessonIndex() int {
	return slices.IndexFunc(c.Lessons, func(lesson *spec.Scenario) bool { return lesson.Name == c.Tree.Scenario.Name })
}

// Complete records that the user has finished the lesson with the given name, and saves the list of
// finished lessons. It does nothing if the lesson is in that list already.
func (c *Controller) Complete(name string) {
	if slices.Contains(c.CompletedLessons, name) {
		return
	}
	c.CompletedLessons = append(c.CompletedLessons, name)
	if c.SaveProgress == nil {
		return
	}
	if err := c.SaveProgress(c.CompletedLessons); err != nil {
		c.Notice = i18n.New("stepper.notice.progress-not-saved", "Error", err)
	}
}
