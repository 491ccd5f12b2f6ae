package site

import (
	"context"
	"encoding/json"
	"fmt"
	"iter"
	"maps"
	"reflect"
	"slices"
	"strconv"

	"quorumlab/protocols/i18n"
	"quorumlab/scenarios"
	"quorumlab/scenarios/spec"
	"quorumlab/scenarios/stepper"
)

// recording is a run that plays without the simulator: in an exported page, or as a lesson of the site. It holds every
// screen (view) precomputed, and the view to which each navigation command leads.
type recording struct {
	// Labels holds the Labels of an exported page. It is nil for a lesson, as are Rows.
	Labels json.RawMessage `json:",omitempty"`
	// At is the step at which the page opens.
	At int
	// Rows holds all rows of the space-time diagram.
	Rows []Row
	// Patches holds the views in order, each as its difference from the one before (see makePatch).
	// A step has one view for each of the scenario's comments on it, and at least one.
	Patches []any
	// Targets[command][i] is the index of the view to which a command leads from view i.
	Targets map[stepper.CommandName][]int
	// Answers[question][i] is the commentary that is shown after the reader has answered a quiz
	// question with choice i, counted from 1. The key is the question's text. Index 0 is for
	// revealing the answer without choosing.
	Answers map[string][]json.RawMessage
}

// recordedCommands returns the debugger's navigation commands that work without a simulator, apart from jumping to a
// step by its number. The recording of a lesson holds no descriptions of violations.
func (b *viewBuilder) recordedCommands() []stepper.CommandName {
	commands := []stepper.CommandName{Advance, stepper.Next, stepper.Previous}
	if b.isExport {
		commands = append(commands, stepper.NextViolation)
	}
	return commands
}

// record moves a debugger through the part of a run that is being exported, and returns what the
// web page shows at each step.
func (e *excerpt) record() *recording {
	c := stepper.NewController(context.Background(), stepper.Config{Source: e.tree.Source, Render: e.render})
	c.OpenTree(e.tree)
	views := viewBuilder{controller: c, lang: e.Lang, detail: withFullState, isExport: true}
	r := views.record(slices.Values(e.commandsToVisit()), func(view *View) {
		if view.Link.Step == e.At && !e.Reason.IsZero() {
			view.Violations = []i18n.Message{e.Reason}
		}
	})
	r.Labels, r.At, r.Rows = marshalIn(e.Lang, newLabels(e.tree.Lab, e.Lang)), e.At, views.rows(e.From, e.To)
	return r
}

// recordMoments returns the views to which Next leads from the start of the run.
func (e *excerpt) recordMoments() *recording {
	c := stepper.NewController(context.Background(), stepper.Config{Source: e.tree.Source, Render: e.render})
	c.OpenTree(e.tree)
	views := viewBuilder{controller: c, lang: e.Lang, isExport: true}
	r := views.record(func(yield func(stepper.Command) bool) {
		command := stepper.Command{Name: stepper.GoToStep}
		for range replayViewsMax {
			if !yield(command) || isAtEnd(c) {
				return
			}
			command = stepper.Command{Name: stepper.Next}
		}
	}, func(view *View) { view.IsStop = true })
	r.Labels = marshalIn(e.Lang, newLabels(e.tree.Lab, e.Lang))
	return r
}

// isAtEnd reports whether the controller shows the last step of its run, and the last words about it.
func isAtEnd(c *stepper.Controller) bool {
	n := c.Narration()
	return c.Tree.Step() == c.Tree.StepCount() && (!n.IsAtStop || n.Number == n.Count)
}

// record executes the commands, and returns the view after each. adjust may change a view before it is stored.
func (b *viewBuilder) record(commands iter.Seq[stepper.Command], adjust func(*View)) *recording {
	c, r := b.controller, &recording{Answers: map[string][]json.RawMessage{}, Targets: map[stepper.CommandName][]int{}}
	var steps []int                                // steps[i] is the step of view i.
	targetSteps := map[stepper.CommandName][]int{} // targetSteps is like r.Targets, but holds steps.
	var patches patchList
	for command := range commands {
		stepper.RunTasks(c.Do(command))
		view := b.view()
		b.previous, steps = view, append(steps, view.Link.Step)
		adjust(view)
		patches.add(marshalIn(b.lang, view))
		if view.Narration.AwaitsPrediction {
			r.Answers[view.Narration.Text] = nil
			for choice := range len(view.Narration.Choices) + 1 {
				stepper.RunTasks(c.Do(stepper.Command{Name: stepper.Predict, Number: choice}))
				r.Answers[view.Narration.Text] = append(r.Answers[view.Narration.Text], marshalIn(b.lang, c.Narration()))
			}
		}
		for _, name := range b.recordedCommands() {
			targetSteps[name] = append(targetSteps[name], b.playback.target(c, name))
		}
	}
	r.Patches = patches.patches
	for name, targets := range targetSteps {
		for from, step := range targets {
			r.Targets[name] = append(r.Targets[name], targetView(steps, from, name, step))
		}
	}
	return r
}

// lessonScript returns a script that passes the page a recording of each run of a lesson, with the views that playback shows.
func lessonScript(lab *scenarios.Lab, lessons []*spec.Scenario, lesson *spec.Scenario, lang string) ([]byte, error) {
	var runs []*recording
	for _, run := range lesson.Runs {
		s := &Session{lab: lab, lessons: lessons, views: viewBuilder{lang: lang}}
		if err := s.openLink(&Link{Scenario: lesson.Name, Run: run.Name, Seed: lessonSeed}); err != nil {
			return nil, err
		}
		c := s.views.controller
		runs = append(runs, s.views.record(func(yield func(stepper.Command) bool) {
			for command := (stepper.Command{Name: stepper.GoToStep}); yield(command); {
				if isAtEnd(c) {
					return
				}
				command = s.views.playback.resolve(c, stepper.Command{Name: Advance})
			}
		}, func(*View) {}))
	}
	data, err := json.Marshal(runs)
	return fmt.Appendf(nil, "lessonRecordings.set(%q, %s);\n", lesson.Name, data), err
}

// lessonSeed is the seed of the links to the lessons.
const lessonSeed = 1

// commandsToVisit returns the debugger commands that visit, in order, everything that a static
// export of the steps e.From to e.To must show. There is one command for each step, or, if a step
// has commentary, one for each comment or question.
func (e *excerpt) commandsToVisit() (commands []stepper.Command) {
	first, stops := e.From, e.tree.Branch().Stops()
	if first == 1 {
		first = 0 // Step 0 shows the introduction.
	}
	for step := first; step <= e.To; step++ {
		before := len(commands)
		for i, stop := range stops {
			if stop.Step == step {
				commands = append(commands, stepper.Command{Name: stepper.GoToStop, Number: i + 1})
			}
		}
		if len(commands) == before {
			commands = append(commands, stepper.Command{Name: stepper.GoToStep, Number: step})
		}
	}
	return commands
}

// targetView returns the index of the screen to which a navigation command leads in an exported
// page, which holds a list of precomputed screens (views). A step of the run may have several
// screens, and steps[i] is the step of screen i. The command is given on the screen with the index
// `from`, and leads to the step targetStep.
func targetView(steps []int, from int, command stepper.CommandName, targetStep int) int {
	last := len(steps) - 1
	first, _ := slices.BinarySearch(steps, targetStep)
	after, _ := slices.BinarySearch(steps, targetStep+1)
	switch {
	case command == stepper.Previous:
		return max(0, min(after, from)-1)
	case command != stepper.NextViolation:
		return min(max(first, from+1), last)
	case targetStep == 0: // The run violates nothing.
		return from
	}
	return min(first, last)
}

// patchList stores a sequence of similar values compactly, each as a patch to the one before.
type patchList struct {
	patches []any
	last    any // last is the latest value, as decoded JSON.
}

// add appends a value to the sequence that l stores as patches.
func (l *patchList) add(value json.RawMessage) {
	var decoded any
	if err := json.Unmarshal(value, &decoded); err != nil {
		panic(err)
	}
	l.patches, l.last = append(l.patches, makePatch(l.last, decoded)), decoded
}

// makePatch returns a patch that turns before into after, both of which are decoded JSON values.
// The patch is either an array whose only element replaces the whole value, or an object that holds
// a nested patch for each member that differs. Arrays are compared like objects, with their indices
// and "length" as members.
func makePatch(before, after any) any {
	oldMembers, newMembers := jsonMembers(before), jsonMembers(after)
	_, isArray := after.([]any)
	needsRemoval := !isArray && slices.ContainsFunc(slices.Collect(maps.Keys(oldMembers)), func(name string) bool {
		_, kept := newMembers[name]
		return !kept
	})
	if len(oldMembers) == 0 || len(newMembers) == 0 || needsRemoval {
		return []any{after}
	}
	patches := map[string]any{}
	for name, value := range newMembers {
		if old, existed := oldMembers[name]; !existed || !reflect.DeepEqual(old, value) {
			patches[name] = makePatch(old, value)
		}
	}
	return patches
}

// jsonMembers returns the members of a decoded JSON object, or the elements of an array by their
// indices together with "length". For any other value it returns nil.
func jsonMembers(value any) map[string]any {
	array, ok := value.([]any)
	if !ok {
		object, _ := value.(map[string]any)
		return object
	}
	object := map[string]any{"length": len(array)}
	for i, element := range array {
		object[strconv.Itoa(i)] = element
	}
	return object
}
