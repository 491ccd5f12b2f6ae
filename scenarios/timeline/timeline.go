package timeline

import (
	"context"
	"slices"

	"quorumlab/sim"
	"quorumlab/sim/trace"
)

// Timeline is the tree of all lines of a subject, and the current position in it.
type Timeline struct {
	*Subject
	lines []*Line
	at    Position
	// back and forth are where one stood before what one did, and undid.
	back, forth []Position
	marks       map[string]Position
	roots       []*Line // by the run's place; nil if it was not executed yet
	visits      int
	view        view
	rows        rowCache
}

// New returns a timeline that stands at the start of a run of a subject.
func New(ctx context.Context, subject *Subject, run int) (*Timeline, error) {
	t := &Timeline{Subject: subject, roots: make([]*Line, len(subject.Scenario.Runs))}
	root, err := t.DraftRun(ctx, run)
	if err != nil {
		return nil, err
	}
	t.Adopt(root)
	return t, nil
}

// visited takes note of a visit.
func (t *Timeline) visited() {
	l := t.at.Line
	l.seen = max(l.seen, t.at.Step)
	t.visits++
	l.used = t.visits
	t.forget()
}

// forget keeps what all lines keep together within its bound.
func (t *Timeline) forget() {
	for {
		kept := 0
		var oldest *Line
		for _, l := range t.lines {
			kept += len(l.snapshots.kept)
			if l != t.at.Line && len(l.snapshots.kept) > 1 && (oldest == nil || l.used < oldest.used) {
				oldest = l
			}
		}
		if kept <= SnapshotsAll || oldest == nil {
			return
		}
		oldest.snapshots.forget()
	}
}

// DraftRun executes a run of the scenario as planned, with the interventions that the
// subject has for it. It changes nothing: Adopt adds the line. A run that was
// adopted before is returned as it is.
func (t *Timeline) DraftRun(ctx context.Context, run int) (*Line, error) {
	if t.roots[run] != nil {
		return t.roots[run], nil
	}
	interventions := slices.Clone(t.Interventions[t.Scenario.Runs[run].Name])
	l, err := t.draft(run, Position{}, interventions).Execute(ctx)
	if err == nil {
		l.Name = l.Run.Name
	}
	return l, err
}

// Draft prepares to do something where p is, and to let the run go on from there:
// a line that leaves p's. It changes nothing: Execute makes the line, Adopt takes
// it up.
func (t *Timeline) Draft(p Position, intervention trace.Intervention) *Draft {
	intervention.After = uint64(p.Step)
	return t.draft(p.Line.root, p, append(p.Line.interventionsUpTo(p.Step), intervention))
}

// Adopt adds a line that was drafted, and goes to it: to the start of a run,
// or behind the intervention by which it leaves its parent. A line that was adopted
// before is only gone to.
func (t *Timeline) Adopt(l *Line) {
	if t.at.Line != nil {
		t.Leave()
	}
	if !slices.Contains(t.lines, l) {
		t.place(l)
		t.Add(l)
	}
	t.GoTo(Position{l, l.arrival()})
}

// arrival is at the current step after the intervention by which a line came to be.
func (l *Line) arrival() int {
	if l.Parent == nil {
		return 0
	}
	return min(l.frontier, l.Len())
}

// place finds out whose a new line is. Where somebody goes on acting, and never looked at
// what would have come of it otherwise, the branch goes on; elsewhere a new one begins.
func (t *Timeline) place(l *Line) {
	switch p := l.Parent; {
	case p == nil:
		t.roots[l.root] = l
	case p.Parent != nil && !p.continued && l.Fork == p.frontier && p.seen <= p.frontier:
		p.continued, l.Name = true, p.Name
	}
}

// Runs returns the lines of the scenario's runs by their places; nil where one was
// not executed yet.
func (t *Timeline) Runs() []*Line { return t.roots }

// Hash returns the hash of all that the world is at the current step.
func (t *Timeline) Hash() uint64 { return t.view.hash(t.at) }

// Hashed returns Hash if it is known, or is known quickly: that of a large world
// takes some milliseconds.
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
