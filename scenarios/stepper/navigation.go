package stepper

import (
	"fmt"
	"maps"
	"slices"
)

// Position is a place on a line: after the given number of steps.
type Position struct {
	Branch *Branch
	Step   int
}

// Position returns the current position.
func (t *Tree) Position() Position { return t.at }

// Branch returns the current line, Step the current step, and Last the line's number of
// steps.
func (t *Tree) Branch() *Branch { return t.at.Branch }
func (t *Tree) Step() int       { return t.at.Step }
func (t *Tree) StepCount() int  { return t.at.Branch.Len() }

// Properties returns the status of all properties at the current step; Violations returns
// what the line violates.
func (t *Tree) Properties() []PropertyProgress { return t.at.Branch.Properties(t.at.Step) }
func (t *Tree) Violations() []PropertyProgress { return t.at.Branch.Violations() }

// GoToStep moves to a step of the line, or to the nearest one that exists.
func (t *Tree) GoToStep(step int) {
	t.at.Step = max(0, min(step, t.at.Branch.Len()))
	t.at.Branch.seen = max(t.at.Branch.seen, t.at.Step)
}

// GoTo moves to any place.
func (t *Tree) GoTo(p Position) {
	t.at.Branch = p.Branch
	t.viewed = append(slices.DeleteFunc(t.viewed, func(l *Branch) bool { return l == p.Branch }), p.Branch)
	if len(t.viewed) > linesKept {
		clear(t.viewed[0].snapshots.kept[1:])
		t.viewed = t.viewed[1:]
	}
	t.GoToStep(p.Step)
}

// IsFinished reports whether this is the end of the scenario's last run, or of a branch of it.
func (t *Tree) IsFinished() bool {
	return t.Step() == t.StepCount() && t.at.Branch.root == len(t.roots)-1
}

// Origin returns the current position or, on a branch, the point where it forks from one of
// the original lines.
func (t *Tree) Origin() Position {
	p := t.at
	for b := p.Branch; b.Parent != nil; b = p.Branch {
		p = Position{b.Parent, min(p.Step, b.Fork)}
	}
	return p
}

// Branches returns the lines shown to the user: those that were not continued, and the
// current one.
func (t *Tree) Branches() []*Branch {
	return slices.DeleteFunc(slices.Clone(t.lines), func(l *Branch) bool { return l.continued && l != t.at.Branch })
}

// BranchByName returns the named branch; nil if there is none.
func (t *Tree) BranchByName(name string) *Branch {
	for _, l := range t.lines {
		if l.Name == name && !l.continued {
			return l
		}
	}
	return nil
}

// Rename gives the current branch another name.
func (t *Tree) Rename(name string) error {
	if other := t.BranchByName(name); other != nil && other != t.at.Branch || name == "" {
		return fmt.Errorf("there is a branch %q already", name)
	}
	t.at.Branch.Name = name
	return nil
}

// Undo returns to the position before the last action. It reports false if there was none.
// The undone action remains as a branch.
func (t *Tree) Undo() bool { return t.swap(&t.back, &t.forth) }

// Redo takes Undo back.
func (t *Tree) Redo() bool { return t.swap(&t.forth, &t.back) }

func (t *Tree) swap(from, to *[]Position) bool {
	n := len(*from)
	if n == 0 {
		return false
	}
	*to = append(*to, t.at)
	t.GoTo((*from)[n-1])
	*from = (*from)[:n-1]
	return true
}

// Landmark is a sign on the scrubber.
type Landmark struct {
	Step  int
	Glyph rune
	Name  string
}

// Landmarks returns the faults, questions, marks, fork and violations of the current line, in
// that order: where two meet on a screen, the later one matters more.
func (t *Tree) Landmarks() (all []Landmark) {
	l := t.at.Branch
	for _, b := range l.bands {
		if b.Step > len(t.NodeNames()) { // not the first boots
			all = append(all, Landmark{b.Step, StepFault.Glyph(), "fault"})
		}
	}
	for _, c := range l.Cues() {
		if c.Answer != "" {
			all = append(all, Landmark{c.Step, '?', "question"})
		}
	}
	for _, name := range slices.Sorted(maps.Keys(t.Marks)) {
		if p := t.Marks[name]; p.Branch == l {
			all = append(all, Landmark{p.Step, []rune(name)[0], "mark"})
		}
	}
	if l.Parent != nil {
		all = append(all, Landmark{l.Fork, '↳', "fork"})
	}
	for _, v := range l.Violations() {
		all = append(all, Landmark{v.ViolatedAt, '✗', "violation"})
	}
	return all
}
