package stepper

import (
	"fmt"
	"maps"
	"slices"
)

// Position is a place on a line: after the given number of steps.
type Position struct {
	Line *Line
	Step int
}

// At returns the current position.
func (t *Timeline) At() Position { return t.at }

// Line returns the current line, Step the current step, and Last the line's number of
// steps.
func (t *Timeline) Line() *Line { return t.at.Line }
func (t *Timeline) Step() int   { return t.at.Step }
func (t *Timeline) Last() int   { return t.at.Line.Len() }

// Properties returns the status of all properties at the current step; Violations returns
// what the line violates.
func (t *Timeline) Properties() []Property { return t.at.Line.Properties(t.at.Step) }
func (t *Timeline) Violations() []Property { return t.at.Line.Violations() }

// Go moves to a step of the line, or to the nearest one that exists.
func (t *Timeline) Go(step int) {
	t.at.Step = max(0, min(step, t.at.Line.Len()))
	t.at.Line.seen = max(t.at.Line.seen, t.at.Step)
}

// GoTo moves to any place.
func (t *Timeline) GoTo(p Position) {
	t.at.Line = p.Line
	t.viewed = append(slices.DeleteFunc(t.viewed, func(l *Line) bool { return l == p.Line }), p.Line)
	if len(t.viewed) > linesKept {
		clear(t.viewed[0].snapshots.kept[1:])
		t.viewed = t.viewed[1:]
	}
	t.Go(p.Step)
}

// Finished reports whether this is the end of the scenario's last run, or of a branch of it.
func (t *Timeline) Finished() bool { return t.Step() == t.Last() && t.at.Line.root == len(t.roots)-1 }

// Origin returns the current position or, on a branch, the point where it forks from one of
// the original lines.
func (t *Timeline) Origin() Position {
	p := t.at
	for b := p.Line; b.Parent != nil; b = p.Line {
		p = Position{b.Parent, min(p.Step, b.Fork)}
	}
	return p
}

// Branches returns the lines shown to the user: those that were not continued, and the
// current one.
func (t *Timeline) Branches() []*Line {
	return slices.DeleteFunc(slices.Clone(t.lines), func(l *Line) bool { return l.continued && l != t.at.Line })
}

// Named returns the named branch; nil if there is none.
func (t *Timeline) Named(name string) *Line {
	for _, l := range t.lines {
		if l.Name == name && !l.continued {
			return l
		}
	}
	return nil
}

// Rename gives the current branch another name.
func (t *Timeline) Rename(name string) error {
	if other := t.Named(name); other != nil && other != t.at.Line || name == "" {
		return fmt.Errorf("there is a branch %q already", name)
	}
	t.at.Line.Name = name
	return nil
}

// Undo returns to the position before the last action. It reports false if there was none.
// The undone action remains as a branch.
func (t *Timeline) Undo() bool { return t.swap(&t.back, &t.forth) }

// Redo takes Undo back.
func (t *Timeline) Redo() bool { return t.swap(&t.forth, &t.back) }

func (t *Timeline) swap(from, to *[]Position) bool {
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
func (t *Timeline) Landmarks() (all []Landmark) {
	l := t.at.Line
	for _, b := range l.bands {
		if b.Step > len(t.Nodes()) { // not the first boots
			all = append(all, Landmark{b.Step, Faults.Glyph(), "fault"})
		}
	}
	for _, c := range l.Cues() {
		if c.Answer != "" {
			all = append(all, Landmark{c.Step, '?', "question"})
		}
	}
	for _, name := range slices.Sorted(maps.Keys(t.Marks)) {
		if p := t.Marks[name]; p.Line == l {
			all = append(all, Landmark{p.Step, []rune(name)[0], "mark"})
		}
	}
	if l.Parent != nil {
		all = append(all, Landmark{l.Fork, '↳', "fork"})
	}
	for _, v := range l.Violations() {
		all = append(all, Landmark{v.First, '✗', "violation"})
	}
	return all
}
