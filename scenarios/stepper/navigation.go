package stepper

import (
	"maps"
	"slices"
	"time"

	"quorumlab/protocols/i18n"
)

// Position is a point between two steps of one run in the interactive debugger.
type Position struct {
	// Branch is the run.
	Branch *Branch
	// Step is the number of steps that have been executed; 0 is the start.
	Step int
}

// Position returns the run and the step that the user is viewing.
func (t *Tree) Position() Position { return t.at }

// Branch returns the run that the user is viewing.
func (t *Tree) Branch() *Branch { return t.at.Branch }

// Step returns the number of the step that the user is viewing, which is 0 at the start of the run.
func (t *Tree) Step() int { return t.at.Step }

// StepCount returns the number of steps in the run that the user is viewing.
func (t *Tree) StepCount() int { return t.at.Branch.Len() }

// RunIndex returns the index, among the scenario's runs, of the one that the user is viewing. If
// the user has changed a run by hand, it is the index of the original.
func (t *Tree) RunIndex() int { return t.at.Branch.runIndex }

// Properties returns, for each checked property, whether it holds, is violated or is undecided at
// the step that the user is viewing.
func (t *Tree) Properties() []PropertyProgress { return t.at.Branch.Properties(t.at.Step) }

// Violations returns the properties that are violated in the run that the user is viewing, the
// earliest first.
func (t *Tree) Violations() []PropertyProgress { return t.at.Branch.Violations() }

// GoToStep moves to a step of the current run, or to its start or end if the step is out of range.
func (t *Tree) GoToStep(step int) {
	t.at.Step, t.until = max(0, min(step, t.at.Branch.Len())), 0
	t.at.Branch.maxVisitedStep = max(t.at.Branch.maxVisitedStep, t.at.Step)
}

// GoToTime moves past all steps that happen before the given time.
func (t *Tree) GoToTime(until time.Duration) {
	t.GoToStep(t.at.Branch.StepAt(until))
	t.until = max(0, min(until, t.at.Branch.endTime))
}

// Now returns the first instant that the user has not seen.
func (t *Tree) Now() time.Duration { return max(t.until, t.at.Branch.Time(t.at.Step)+time.Nanosecond) }

// viewOf returns view, or a new Tree if that is nil, at the position p. It serves only to look at the run.
func viewOf(view *Tree, p Position, until time.Duration) *Tree {
	if view == nil {
		view = &Tree{}
	}
	view.Source, view.at, view.until = p.Branch.source, p, until
	return view
}

// GoTo makes the debugger show step p.Step of the run p.Branch, which must have been executed
// already. To save memory, it discards the cached copies of the cluster's state for all but the
// most recently viewed runs.
func (t *Tree) GoTo(p Position) {
	t.at.Branch, t.Source = p.Branch, p.Branch.source
	t.recentBranches = append(slices.DeleteFunc(t.recentBranches, func(b *Branch) bool { return b == p.Branch }), p.Branch)
	if len(t.recentBranches) > maxBranchesWithSnapshots {
		for b := t.recentBranches[0]; b != nil; b = b.beside {
			clear(b.snapshots.worlds[1:])
		}
		t.recentBranches = t.recentBranches[1:]
	}
	t.GoToStep(p.Step)
}

// IsFinished reports whether the user is viewing the final step of the scenario's last run, with or
// without manual changes to that run.
func (t *Tree) IsFinished() bool {
	return t.Step() == t.StepCount() && t.at.Branch.runIndex == len(t.plannedRuns)-1
}

// Origin returns the position being viewed, traced back to a run that the user has not changed by
// hand. For example, if the user crashed a node after step 10 and is now viewing step 25, Origin
// returns step 10 of the run without that crash. In an unchanged run it returns the position being
// viewed.
func (t *Tree) Origin() Position {
	p := t.at
	for b := p.Branch; b.Parent != nil; b = p.Branch {
		p = Position{b.Parent, min(p.Step, b.Fork)}
	}
	return p
}

// Branches returns the executed runs that the user can switch between, oldest first. Each manual
// change, such as a crash, creates a run. If the user makes two changes in a row, the run that has
// only the first is left out, unless it is being viewed.
func (t *Tree) Branches() []*Branch {
	return slices.DeleteFunc(slices.Clone(t.branches), func(b *Branch) bool { return b.replaced && b != t.at.Branch })
}

// BranchByName returns the executed run with the given name, or nil if there is none.
func (t *Tree) BranchByName(name string) *Branch {
	for _, b := range t.branches {
		if b.Name == name && !b.replaced {
			return b
		}
	}
	return nil
}

// Rename gives the run that the user is viewing a new name. It reports false, and changes nothing,
// if the name is empty or another run has it.
func (t *Tree) Rename(name string) bool {
	if other := t.BranchByName(name); other != nil && other != t.at.Branch || name == "" {
		return false
	}
	t.at.Branch.Name, t.at.Branch.number = name, 0
	return true
}

// Undo takes the debugger back to the run and step that the user was viewing before last changing a
// run by hand or switching to another run. It returns false if there is nothing to undo. The run
// that was on view until now remains available.
func (t *Tree) Undo() bool { return t.popPosition(&t.undoStack, &t.redoStack) }

// Redo reverses the last Undo, and reports whether there was one.
func (t *Tree) Redo() bool { return t.popPosition(&t.redoStack, &t.undoStack) }

// popPosition is the common part of the debugger's undo and redo. It pushes the run and step being
// viewed onto toStack, then pops one off fromStack and moves there. It returns false if fromStack
// is empty.
func (t *Tree) popPosition(fromStack, toStack *[]place) bool {
	n := len(*fromStack)
	if n == 0 {
		return false
	}
	*toStack = append(*toStack, place{t.at, t.until})
	t.GoTo((*fromStack)[n-1].Position)
	t.until = (*fromStack)[n-1].until
	*fromStack = (*fromStack)[:n-1]
	return true
}

// Symbol is a glyph with its meaning, on the progress bar of a run or in the legend of a diagram.
type Symbol struct {
	// Step is the step that the symbol marks on the progress bar, or 0 in a legend.
	Step int
	// Glyph is one character.
	Glyph string
	// Text says what the symbol stands for, such as "fault".
	Text i18n.Message
}

// Landmarks returns the symbols for the progress bar of the current run. They mark its faults, the
// lesson's questions, the user's bookmarks, the user's last manual change and the violations, in
// that order. Where two fall on the same spot of a screen, the later one should be shown.
func (t *Tree) Landmarks() (landmarks []Symbol) {
	b := t.at.Branch
	for _, faults := range b.faultStates {
		if faults.Step > len(t.NodeNames()) { // The earlier steps are the first starts of the nodes.
			landmarks = append(landmarks, Symbol{faults.Step, string(StepFault.Glyph()), i18n.New("stepper.landmark.fault")})
		}
	}
	for _, stop := range b.Stops() {
		if stop.IsQuestion() {
			landmarks = append(landmarks, Symbol{stop.Step, "?", i18n.New("stepper.landmark.question")})
		}
	}
	for _, name := range slices.Sorted(maps.Keys(t.Marks)) {
		if p := t.Marks[name]; p.Branch == b {
			landmarks = append(landmarks, Symbol{p.Step, string([]rune(name)[0]), i18n.New("stepper.landmark.mark")})
		}
	}
	if b.Parent != nil {
		landmarks = append(landmarks, Symbol{b.Fork, "↳", i18n.New("stepper.landmark.fork")})
	}
	for _, v := range b.Violations() {
		landmarks = append(landmarks, Symbol{v.ViolatedAt, "✗", i18n.New("stepper.landmark.violation")})
	}
	return landmarks
}
