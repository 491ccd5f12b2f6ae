package stepper

import (
	"context"
	"errors"
	"slices"

	"quorumlab/protocols/codec"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/course"
	"quorumlab/scenarios/spec"
	"quorumlab/sim/trace"
)

// Config is the configuration of a Controller.
type Config struct {
	// Source is what the controller opens first. The lessons that follow use its Lab, Seed and
	// Mutant. Its Scenario is nil if the user has yet to choose one.
	Source *Source
	// Course lists the lessons, already translated. If it is empty, there is no next lesson.
	Course []course.Chapter
	// CompletedLessons names the lessons that the user finished earlier.
	CompletedLessons []string
	// SaveProgress, if not nil, is called with all completed lessons whenever there is a new one.
	SaveProgress func(completed []string) error
	// Language is the code of the language into which scenarios from the library are translated.
	Language string
	// Render puts a message into the user's language. The filter searches the resulting text.
	Render func(i18n.Message) string
}

// Controller is the state of one user's stepper, and the only code that changes that state. A
// front end passes each of the user's commands to Do, runs the tasks that Do returns, and draws
// what the controller and its Tree report. A Controller is not safe for concurrent use.
type Controller struct {
	// Config is the configuration. Its Source and CompletedLessons follow the user's progress.
	Config
	// Tree holds the open runs. It is nil while nothing is open. Front ends only read it.
	Tree *Tree
	// Notice is the status message that the last command or task produced, if any. A front end
	// clears it when the user has seen it.
	Notice i18n.Message
	// Err is the error of the last task that opened a scenario or executed a branch, or nil.
	Err error

	ctx        context.Context
	activity   i18n.Message // activity describes the cancellable task in progress, if there is one.
	cancelTask context.CancelFunc

	openAtViolation bool              // The controller moves to the first violation once it is known.
	predictions     map[string]string // predictions holds the user's answers, by questionKey.
	filter          string
	filteredSteps   []int
	baseline        string // baseline names the mark or branch that Changes compares with.

	inbox   cached[Position, []InboxItem]
	summary cached[Position, []SummaryRow]
	changes cached[[2]Position, []codec.Change]
}

// NewController returns a controller with nothing open. Cancelling ctx cancels all of its tasks.
func NewController(ctx context.Context, config Config) *Controller {
	return &Controller{Config: config, ctx: ctx, cancelTask: func() {}, predictions: map[string]string{}}
}

// Task is slow work, such as executing or checking a branch. It does not touch the controller,
// so it may run on any goroutine. The Completion that it returns must then be called on the
// controller's goroutine.
type Task func() Completion

// Completion applies the result of a Task to the controller, and returns any tasks that follow from it.
type Completion func() []Task

// RunTasks runs tasks, and all tasks that follow from them, on the calling goroutine. It is for
// front ends that have nothing else to do in the meantime.
func RunTasks(tasks []Task) {
	for _, task := range tasks {
		RunTasks(task()())
	}
}

// StartTask returns a task that calls work, and whose completion calls apply with the result.
// The activity is shown in the meantime. Only one such task is active: starting another one, or
// the command Cancel, cancels its context and discards its result.
func StartTask[T any](c *Controller, activity i18n.Message, work func(context.Context) (T, error), apply func(T, error) []Task) []Task {
	c.CancelTask()
	ctx, cancel := context.WithCancel(c.ctx)
	c.activity, c.cancelTask = activity, cancel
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

// CancelTask cancels the task from StartTask that is in progress, if there is one.
func (c *Controller) CancelTask() {
	c.cancelTask()
	c.activity = i18n.Message{}
}

// Activity describes the task in progress. It returns the zero Message if there is none.
func (c *Controller) Activity() i18n.Message { return c.activity }

// AtViolation is a value for the step of Controller.Open. It stands for the first violation.
const AtViolation = -1

// Open returns the tasks that execute the run of c.Source with the given index and move to a
// step of it, or to AtViolation. If they fail, c.Err is set and c.Tree stays nil.
func (c *Controller) Open(run, step int) []Task {
	source := c.Source
	c.Close()
	execute := func(ctx context.Context) (*Tree, error) { return NewTree(ctx, source, run) }
	return StartTask(c, i18n.New("stepper.activity.executing", "Name", source.Scenario.Name), execute, func(t *Tree, err error) []Task {
		if c.setError(err) {
			return nil
		}
		c.Tree, c.openAtViolation = t, step == AtViolation
		t.GoToStep(step)
		return c.checkBranch(t.Branch())
	})
}

// OpenTree makes an existing tree the controller's, at the tree's current position.
func (c *Controller) OpenTree(t *Tree) {
	c.Close()
	c.Tree, c.Source = t, t.Source
}

// OpenScenario is like Open for the start of another scenario, with the same seed and mutant.
func (c *Controller) OpenScenario(scenario *spec.Scenario) []Task {
	source := *c.Source
	source.Scenario, source.Interventions = scenario, nil
	c.Source = &source
	return c.Open(0, 0)
}

// OpenFromLibrary is like OpenScenario for a scenario of the library, which it loads and translates.
func (c *Controller) OpenFromLibrary(name string) []Task {
	lab, language := c.Source.Lab, c.Language
	c.Close()
	load := func(context.Context) (*spec.Scenario, error) {
		scenario, err := lab.LoadBuiltin(name)
		if err != nil {
			return nil, err
		}
		return course.Translate(scenario, language)
	}
	return StartTask(c, i18n.New("stepper.activity.executing", "Name", name), load, func(scenario *spec.Scenario, err error) []Task {
		if c.setError(err) {
			return nil
		}
		return c.OpenScenario(scenario)
	})
}

// Close discards the tree and everything that the user chose in it, and cancels the task in progress.
func (c *Controller) Close() {
	c.CancelTask()
	*c = *NewController(c.ctx, c.Config)
}

// setError stores the error of a task and shows it as the notice. It reports whether err is not nil.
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

// Intervene returns the tasks that execute and enter the branch that leaves a position with an
// intervention. If they fail, c.Err is set and the position stays the same.
func (c *Controller) Intervene(at Position, intervention trace.Intervention) []Task {
	return StartTask(c, i18n.New("stepper.activity.branching"), c.Tree.NewBranch(at, intervention).Execute, c.enterBranch)
}

// enterBranch moves to a branch that a task has executed, and returns the tasks that check it
// and apply the filter to it.
func (c *Controller) enterBranch(b *Branch, err error) []Task {
	if c.setError(err) {
		return nil
	}
	c.Tree.Enter(b)
	if b.Parent != nil {
		c.Notice = i18n.New("stepper.notice.branched", "Branch", b.Title(), "Parent", b.Parent.Title(), "Step", i18n.Step(b.Fork))
	}
	return append(c.checkBranch(b), c.applyFilter()...)
}

// checkBranch returns the task that computes the verdicts of a branch. The task runs beside any
// other work and is not cancelled by it, so the user can go on stepping until the verdicts arrive.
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

// onChecked reacts to the verdicts of a branch if the user is still on it. It moves to the first
// violation if Open was asked to, and otherwise reports how the verdicts differ from the parent's.
func (c *Controller) onChecked(b *Branch) {
	switch {
	case c.Tree == nil || c.Tree.Branch() != b:
	case c.openAtViolation:
		c.openAtViolation = false
		c.Tree.GoToStep(0)
		c.goToViolation(NextViolation)
	default:
		c.Notice = i18n.First(b.describeConsequence(), c.Notice)
	}
}

// recordProgress marks the open lesson as completed once the user has seen the end of its last run.
func (c *Controller) recordProgress() {
	if c.Tree == nil || !c.Tree.IsFinished() {
		return
	}
	name := c.Tree.Scenario.Name
	if lesson, _ := course.FindLesson(c.Course, name); lesson == nil || slices.Contains(c.CompletedLessons, name) {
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
