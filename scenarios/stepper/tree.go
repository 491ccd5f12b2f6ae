package stepper

import (
	"context"
	"fmt"
	"hash/fnv"
	"slices"

	"quorumlab/sim"
	"quorumlab/sim/trace"
)

// Tree is the tree of all lines of a subject, and the current position in it.
type Tree struct {
	*Source
	// Marks are the positions that the user has named.
	Marks map[string]Position

	lines []*Branch
	at    Position
	// back and forth are the positions for undo and redo.
	back, forth []Position
	roots       []*Branch // by the run's place; nil if it was not executed yet
	viewed      []*Branch // that have their snapshots, the current one last
	view        view
	rows        map[Position]Row
}

// NewTree returns a timeline positioned at the start of a run of a subject.
func NewTree(ctx context.Context, subject *Source, run int) (*Tree, error) {
	t := &Tree{Source: subject, Marks: map[string]Position{}, roots: make([]*Branch, len(subject.Scenario.Runs))}
	root, err := t.ExecuteRun(ctx, run)
	if err != nil {
		return nil, err
	}
	t.Enter(root)
	return t, nil
}

// NewCheckedTree is like New, and also judges the run.
func NewCheckedTree(ctx context.Context, subject *Source, run int) (*Tree, error) {
	t, err := NewTree(ctx, subject, run)
	if err != nil {
		return nil, err
	}
	return t, t.Branch().Check(ctx)
}

// ExecuteRun executes a run of the scenario as planned, with the interventions that the
// subject has for it. It changes nothing: Adopt adds the line. A run that was
// adopted before is returned as it is.
func (t *Tree) ExecuteRun(ctx context.Context, run int) (*Branch, error) {
	if t.roots[run] != nil {
		return t.roots[run], nil
	}
	name := t.Scenario.Runs[run].Name
	return (&Branch{subject: t.Source, root: run, Name: name, Interventions: slices.Clone(t.Interventions[name])}).Execute(ctx)
}

// NewBranch prepares a line that branches off at p with an intervention, after which the run
// continues. It changes nothing: Execute makes the line, Adopt adds it.
func (t *Tree) NewBranch(p Position, intervention trace.Intervention) *Branch {
	intervention.After = uint64(p.Step)
	return &Branch{subject: t.Source, root: p.Branch.root, Parent: p.Branch, Fork: p.Step, Interventions: append(p.Branch.interventionsUpTo(p.Step), intervention)}
}

// Enter adds a drafted line and moves to it: to the start of a run, or just after the
// intervention at which it leaves its parent. If the line was adopted before, Enter only
// moves to it.
func (t *Tree) Enter(l *Branch) {
	if t.at.Branch != nil {
		t.back, t.forth = append(t.back, t.at), nil
	}
	if !slices.Contains(t.lines, l) {
		t.add(l)
	}
	t.GoTo(Position{l, l.frontier})
}

// add decides which branch a new line belongs to. If the user acts again without having looked at
// what would have happened otherwise, the branch continues; else a new one begins.
func (t *Tree) add(l *Branch) {
	switch p := l.Parent; {
	case p == nil:
		t.roots[l.root] = l
	case p.Parent != nil && !p.continued && l.Fork == p.frontier && p.seen <= p.frontier:
		p.continued, l.Name = true, p.Name
	}
	for n := 1; l.Name == ""; n++ {
		if name := fmt.Sprintf("branch %d", n); t.BranchByName(name) == nil {
			l.Name = name
		}
	}
	t.lines = append(t.lines, l)
}

// Runs returns the lines of the scenario's runs by index; nil for a run not yet executed.
func (t *Tree) Runs() []*Branch { return t.roots }

// Hash returns the hash of the canonical bytes of the whole world at the current step.
func (t *Tree) Hash() uint64 {
	if v := &t.view; v.hashed != t.at {
		hash, state := fnv.New64a(), t.World().Setup().Codec.Canonical(t.World().State)
		hash.Write(state)
		v.hashed, v.sum, v.size = t.at, hash.Sum64(), len(state)
	}
	return t.view.sum
}

// CachedHash returns Hash if it is known or quick to compute: hashing a large world takes a few
// milliseconds.
func (t *Tree) CachedHash() (hash uint64, ok bool) {
	if t.view.hashed != t.at && t.view.size > heavy {
		return 0, false
	}
	return t.Hash(), true
}

// NodeNames returns the names of the nodes.
func (t *Tree) NodeNames() []string { return t.World().Setup().Names }

// World returns the world at the current step. It is not to be changed.
func (t *Tree) World() *sim.World { return t.view.now(t.at).after }

// PreviousWorld returns the world before the step that led here; nil at the start.
func (t *Tree) PreviousWorld() *sim.World { return t.view.now(t.at).before }

// LastStep returns the step that led here; nil at the start.
func (t *Tree) LastStep() *sim.Step {
	if t.at.Step == 0 {
		return nil
	}
	return &t.view.now(t.at).step
}
