package stepper

import (
	"maps"
	"slices"

	"quorumlab/protocols/i18n"
)

// Position is a point between two steps of a branch.
type Position struct {
	// Branch is the branch that the position lies on.
	Branch *Branch
	// Step is the number of steps that have been executed; 0 is the start.
	Step int
}

// Position returns the current position.
func (t *Tree) Position() Position { return t.at }

// Branch returns the current branch.
func (t *Tree) Branch() *Branch { return t.at.Branch }

// Step returns the number of steps before the current position.
func (t *Tree) Step() int { return t.at.Step }

// StepCount returns the number of steps in the current branch.
func (t *Tree) StepCount() int { return t.at.Branch.Len() }

// RunIndex returns the index in the scenario of the run that the current branch belongs to.
func (t *Tree) RunIndex() int { return t.at.Branch.runIndex }

// Properties returns the state of every property at the current position.
func (t *Tree) Properties() []PropertyProgress { return t.at.Branch.Properties(t.at.Step) }

// Violations returns the properties that the current branch violates, the earliest first.
func (t *Tree) Violations() []PropertyProgress { return t.at.Branch.Violations() }

// GoToStep moves to a step of the current branch, or to its start or end if the step is out of
// range.
func (t *Tree) GoToStep(step int) {
	t.at.Step = max(0, min(step, t.at.Branch.Len()))
	t.at.Branch.maxVisitedStep = max(t.at.Branch.maxVisitedStep, t.at.Step)
}

// GoTo moves to a position on any branch. Only the most recently viewed branches keep their
// snapshots.
func (t *Tree) GoTo(p Position) {
	t.at.Branch = p.Branch
	t.recentBranches = append(slices.DeleteFunc(t.recentBranches, func(b *Branch) bool { return b == p.Branch }), p.Branch)
	if len(t.recentBranches) > maxBranchesWithSnapshots {
		clear(t.recentBranches[0].snapshots.worlds[1:])
		t.recentBranches = t.recentBranches[1:]
	}
	t.GoToStep(p.Step)
}

// IsFinished reports whether the current position is the end of the scenario's last run, or of a
// branch of that run.
func (t *Tree) IsFinished() bool {
	return t.Step() == t.StepCount() && t.at.Branch.runIndex == len(t.plannedRuns)-1
}

// Origin returns the current position if it lies on a run as planned, and otherwise the position
// at which the current branch leaves that run.
func (t *Tree) Origin() Position {
	p := t.at
	for b := p.Branch; b.Parent != nil; b = p.Branch {
		p = Position{b.Parent, min(p.Step, b.Fork)}
	}
	return p
}

// Branches returns the branches that the user can choose from, in the order of their creation. It
// omits a branch that was replaced by a further intervention, unless that is the current branch.
func (t *Tree) Branches() []*Branch {
	return slices.DeleteFunc(slices.Clone(t.branches), func(b *Branch) bool { return b.replaced && b != t.at.Branch })
}

// BranchByName returns the branch with the given name, or nil if there is none.
func (t *Tree) BranchByName(name string) *Branch {
	for _, b := range t.branches {
		if b.Name == name && !b.replaced {
			return b
		}
	}
	return nil
}

// Rename gives the current branch a new name. It reports false, and changes nothing, if the name
// is empty or another branch has it.
func (t *Tree) Rename(name string) bool {
	if other := t.BranchByName(name); other != nil && other != t.at.Branch || name == "" {
		return false
	}
	t.at.Branch.Name, t.at.Branch.number = name, 0
	return true
}

// Undo returns to the position before the last intervention or change of run, and reports whether
// there was one. The branch that it leaves stays in the tree.
func (t *Tree) Undo() bool { return t.popPosition(&t.undoStack, &t.redoStack) }

// Redo reverses the last Undo, and reports whether there was one.
func (t *Tree) Redo() bool { return t.popPosition(&t.redoStack, &t.undoStack) }

// popPosition moves to the position on top of the stack from, and pushes the current position onto
// the stack to. It reports false if from is empty.
func (t *Tree) popPosition(from, to *[]Position) bool {
	n := len(*from)
	if n == 0 {
		return false
	}
	*to = append(*to, t.at)
	t.GoTo((*from)[n-1])
	*from = (*from)[:n-1]
	return true
}

// Landmark is a symbol on the scrubber, the bar that represents the whole branch.
type Landmark struct {
	// Step is the step that the symbol stands at.
	Step int
	// Glyph is the symbol.
	Glyph rune
	// Meaning names the kind of landmark, such as "fault".
	Meaning i18n.Message
}

// Landmarks returns the faults, questions, marks, fork and violations of the current branch, in
// that order. Where two fall on the same spot of a screen, the later one should be shown.
func (t *Tree) Landmarks() (landmarks []Landmark) {
	b := t.at.Branch
	for _, faults := range b.faultStates {
		if faults.Step > len(t.NodeNames()) { // The earlier steps are the first starts of the nodes.
			landmarks = append(landmarks, Landmark{faults.Step, StepFault.Glyph(), i18n.New("stepper.landmark.fault")})
		}
	}
	for _, cue := range b.Cues() {
		if cue.Answer != "" {
			landmarks = append(landmarks, Landmark{cue.Step, '?', i18n.New("stepper.landmark.question")})
		}
	}
	for _, name := range slices.Sorted(maps.Keys(t.Marks)) {
		if p := t.Marks[name]; p.Branch == b {
			landmarks = append(landmarks, Landmark{p.Step, []rune(name)[0], i18n.New("stepper.landmark.mark")})
		}
	}
	if b.Parent != nil {
		landmarks = append(landmarks, Landmark{b.Fork, '↳', i18n.New("stepper.landmark.fork")})
	}
	for _, v := range b.Violations() {
		landmarks = append(landmarks, Landmark{v.ViolatedAt, '✗', i18n.New("stepper.landmark.violation")})
	}
	return landmarks
}
