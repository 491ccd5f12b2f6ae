package stepper

import (
	"context"
	"fmt"
	"hash/fnv"
	"slices"

	"quorumlab/sim"
	"quorumlab/sim/trace"
)

// Timeline is the tree of all lines of a subject, and the current position in it.
type Timeline struct {
	*Subject
	// Marks are the positions that the user has named.
	Marks map[string]Position

	lines []*Line
	at    Position
	// back and forth are the positions for undo and redo.
	back, forth []Position
	roots       []*Line // by the run's place; nil if it was not executed yet
	viewed      []*Line // that have their snapshots, the current one last
	view        view
	rows        map[Position]Row
}

// New returns a timeline positioned at the start of a run of a subject.
func New(ctx context.Context, subject *Subject, run int) (*Timeline, error) {
	t := &Timeline{Subject: subject, Marks: map[string]Position{}, roots: make([]*Line, len(subject.Scenario.Runs))}
	root, err := t.DraftRun(ctx, run)
	if err != nil {
		return nil, err
	}
	t.Adopt(root)
	return t, nil
}

// Judged is like New, and also judges the run.
func Judged(ctx context.Context, subject *Subject, run int) (*Timeline, error) {
	t, err := New(ctx, subject, run)
	if err != nil {
		return nil, err
	}
	return t, t.Line().Judge(ctx)
}

// DraftRun executes a run of the scenario as planned, with the interventions that the
// subject has for it. It changes nothing: Adopt adds the line. A run that was
// adopted before is returned as it is.
func (t *Timeline) DraftRun(ctx context.Context, run int) (*Line, error) {
	if t.roots[run] != nil {
		return t.roots[run], nil
	}
	name := t.Scenario.Runs[run].Name
	return (&Line{subject: t.Subject, root: run, Name: name, Interventions: slices.Clone(t.Interventions[name])}).Execute(ctx)
}

// Draft prepares a line that branches off at p with an intervention, after which the run
// continues. It changes nothing: Execute makes the line, Adopt adds it.
func (t *Timeline) Draft(p Position, intervention trace.Intervention) *Line {
	intervention.After = uint64(p.Step)
	return &Line{subject: t.Subject, root: p.Line.root, Parent: p.Line, Fork: p.Step, Interventions: append(p.Line.interventionsUpTo(p.Step), intervention)}
}

// Adopt adds a drafted line and moves to it: to the start of a run, or just after the
// intervention at which it leaves its parent. If the line was adopted before, Adopt only
// moves to it.
func (t *Timeline) Adopt(l *Line) {
	if t.at.Line != nil {
		t.back, t.forth = append(t.back, t.at), nil
	}
	if !slices.Contains(t.lines, l) {
		t.add(l)
	}
	t.GoTo(Position{l, l.frontier})
}

// add decides which branch a new line belongs to. If the user acts again without having looked at
// what would have happened otherwise, the branch continues; else a new one begins.
func (t *Timeline) add(l *Line) {
	switch p := l.Parent; {
	case p == nil:
		t.roots[l.root] = l
	case p.Parent != nil && !p.continued && l.Fork == p.frontier && p.seen <= p.frontier:
		p.continued, l.Name = true, p.Name
	}
	for n := 1; l.Name == ""; n++ {
		if name := fmt.Sprintf("branch %d", n); t.Named(name) == nil {
			l.Name = name
		}
	}
	t.lines = append(t.lines, l)
}

// Runs returns the lines of the scenario's runs by index; nil for a run not yet executed.
func (t *Timeline) Runs() []*Line { return t.roots }

// Hash returns the hash of the canonical bytes of the whole world at the current step.
func (t *Timeline) Hash() uint64 {
	if v := &t.view; v.hashed != t.at {
		hash, state := fnv.New64a(), t.World().Setup().Codec.Canonical(t.World().State)
		hash.Write(state)
		v.hashed, v.sum, v.size = t.at, hash.Sum64(), len(state)
	}
	return t.view.sum
}

// Hashed returns Hash if it is known or quick to compute: hashing a large world takes a few
// milliseconds.
func (t *Timeline) Hashed() (hash uint64, ok bool) {
	if t.view.hashed != t.at && t.view.size > heavy {
		return 0, false
	}
	return t.Hash(), true
}

// Nodes returns the names of the nodes.
func (t *Timeline) Nodes() []string { return t.World().Setup().Names }

// World returns the world at the current step. It is not to be changed.
func (t *Timeline) World() *sim.World { return t.view.now(t.at).after }

// Before returns the world before the step that led here; nil at the start.
func (t *Timeline) Before() *sim.World { return t.view.now(t.at).before }

// Made returns the step that led here; nil at the start.
func (t *Timeline) Made() *sim.Step {
	if t.at.Step == 0 {
		return nil
	}
	return &t.view.now(t.at).step
}
