package stepper

import (
	"context"
	"fmt"
	"hash/fnv"
	"slices"
	"time"

	"quorumlab/sim"
	"quorumlab/sim/trace"
)

// Tree holds the runs that the interactive debugger has executed for one scenario or trace, and the
// step that the user is viewing. They form a tree because each manual action of the user, such as a
// crash, makes a new run branch off an existing one.
type Tree struct {
	// Source is where the runs come from.
	*Source
	// Marks holds the positions that the user has bookmarked, by name.
	Marks map[string]Position

	branches []*Branch
	at       Position // the run and step that the user is viewing
	// until, if it is not 0, is the time up to which the user has let the run go on, although no step has followed at.
	until          time.Duration
	undoStack      []place   // the places that Undo returns to
	redoStack      []place   // the places that Redo returns to
	plannedRuns    []*Branch // each of the scenario's runs without interventions, or nil if not yet executed
	recentBranches []*Branch // the runs viewed last, which keep their cached cluster states; the current one is last
	worlds         worldCache
	rowCache       map[Position]Row
	// opened and besideView keep the cached states of the views that Started and Beside return.
	opened, besideView *Tree
}

// place is a Position with Tree.until.
type place struct {
	Position
	until time.Duration
}

// NewTree starts a debugging session. A scenario or trace (source) can have several runs, and the
// argument `run` is the index of the one to execute. The returned Tree holds only that run, and is
// positioned at its start.
func NewTree(ctx context.Context, source *Source, run int) (*Tree, error) {
	t := &Tree{Source: source, Marks: map[string]Position{}, plannedRuns: make([]*Branch, len(source.Scenario.Runs))}
	if source.IsPlayground() { // Its second design is shown only beside the first.
		t.plannedRuns = t.plannedRuns[:1]
	}
	root, err := t.ExecuteRun(ctx, run)
	if err != nil {
		return nil, err
	}
	t.Enter(root)
	return t, nil
}

// NewCheckedTree executes one run of a scenario or trace, selected by its index, and checks its
// properties. It returns the debugger's collection of runs (a Tree) with only that run, positioned
// at its start.
func NewCheckedTree(ctx context.Context, source *Source, run int) (*Tree, error) {
	t, err := NewTree(ctx, source, run)
	if err != nil {
		return nil, err
	}
	return t, t.Branch().Check(ctx)
}

// ExecuteRun executes the scenario's run with the given index, including any manual actions of a
// user that a loaded trace recorded for it. It does not change t; pass the result to Enter to view
// it. If the run has been executed before, ExecuteRun returns that result.
func (t *Tree) ExecuteRun(ctx context.Context, run int) (*Branch, error) {
	if t.plannedRuns[run] != nil {
		return t.plannedRuns[run], nil
	}
	return t.newRoot(run, t.Scenario.Runs[run].Beside, t.Interventions[t.Scenario.Runs[run].Name]).Execute(ctx)
}

// newRoot returns a run of the scenario that has no parent and no steps yet. beside names the run to show beside it, or is "".
func (s *Source) newRoot(run int, beside string, interventions []trace.Intervention) *Branch {
	b := &Branch{source: s, runIndex: run, Name: s.Scenario.Runs[run].Name, Interventions: slices.Clone(interventions)}
	b.placeBeside(s.Scenario.RunIndex(beside))
	return b
}

// NewBranch returns a new run that follows the run p.Branch up to step p.Step, and then applies
// interventions, manual changes such as a crash. The new run has no steps until Branch.Execute is
// called, and is not part of t until it is passed to Enter.
func (t *Tree) NewBranch(p Position, interventions ...trace.Intervention) *Branch {
	b := &Branch{
		source: p.Branch.source, runIndex: p.Branch.runIndex, Parent: p.Branch, Fork: p.Step,
		Interventions: p.Branch.interventionsUpTo(p.Step), added: len(interventions),
	}
	for _, intervention := range interventions {
		intervention.After = uint64(p.Step)
		b.Interventions = append(b.Interventions, intervention)
	}
	if other := p.Branch.beside; other != nil {
		b.placeBeside(other.runIndex)
	}
	return b
}

// Enter switches the debugger to the run b, which must have been simulated already. It adds b to
// this tree of alternative runs if b is new. The view moves to just after the user's last manual
// change in b, such as crashing a node, or to the start of b if there is none.
func (t *Tree) Enter(b *Branch) {
	if t.at.Branch != nil {
		t.undoStack, t.redoStack = append(t.undoStack, place{t.at, t.until}), nil
	}
	if !slices.Contains(t.branches, b) {
		t.addBranch(b)
	}
	t.GoTo(Position{b, b.resumeStep})
}

// addBranch adds run b to the runs that the user can switch between in the debugger. If b has no
// name, it gets the first free name of the form "branch N".
//
// Each action of the user, such as crashing a node, creates a new run. If the user takes two
// actions in a row, only the run with both is kept: b replaces the run with just the first action,
// and takes its name.
func (t *Tree) addBranch(b *Branch) {
	switch p := b.Parent; {
	case p == nil && (t.plannedRuns[b.runIndex] == nil || len(b.Interventions) == 0):
		t.plannedRuns[b.runIndex] = b
	case p == nil: // The user's changes are played on other designs.
	case p.Parent != nil && !p.replaced && b.Fork == p.resumeStep && p.maxVisitedStep <= p.resumeStep:
		p.replaced, b.Name, b.number = true, p.Name, p.number
	}
	for n := 1; b.Name == ""; n++ {
		if name := fmt.Sprintf("branch %d", n); t.BranchByName(name) == nil {
			b.Name, b.number = name, n
		}
	}
	t.branches = append(t.branches, b)
}

// Runs returns each of the scenario's runs as the scenario defines it, without manual changes by
// the user. An element is nil if that run has not been executed yet.
func (t *Tree) Runs() []*Branch { return t.plannedRuns }

// Work returns the run with the user's requests and faults: the current one if it has any, or else the latest that the user
// has changed and not undone. It returns nil if there is none.
func (t *Tree) Work() *Branch {
	for _, b := range slices.Backward(append(slices.Clone(t.branches), t.Branch())) {
		isChanged := len(b.Interventions) > 0 && !slices.Contains(t.plannedRuns, b) // A file may bring interventions of its own.
		isUndone := b != t.Branch() && slices.ContainsFunc(t.redoStack, func(p place) bool { return p.Branch == b })
		if isChanged && !isUndone {
			return b
		}
	}
	return nil
}

// Hash returns the FNV-1a hash of the canonical encoding of the cluster's state at the current
// step.
func (t *Tree) Hash() uint64 {
	if v := &t.worlds; v.hashAt != t.at {
		hash, state := fnv.New64a(), t.World().Setup().Codec.Canonical(t.World().State)
		hash.Write(state)
		v.hashAt, v.hash, v.encodedSize = t.at, hash.Sum64(), len(state)
	}
	return t.worlds.hash
}

// CachedHash returns the hash of the cluster's current state if it is already known or the state is
// small. Otherwise ok is false, because hashing a large state takes a few milliseconds.
func (t *Tree) CachedHash() (hash uint64, ok bool) {
	if t.worlds.hashAt != t.at && t.worlds.encodedSize > maxQuickHashBytes {
		return 0, false
	}
	return t.Hash(), true
}

// NodeNames returns the names of the nodes, in the order of their IDs.
func (t *Tree) NodeNames() []string { return t.World().Setup().Names }

// World returns the state of the cluster at the step that the user is viewing. The caller must not
// modify it.
func (t *Tree) World() *sim.World { return t.worlds.moveTo(t.at).after }

// PreviousWorld returns the state of the cluster one step before the one that the user is viewing,
// or nil at the start of the run.
func (t *Tree) PreviousWorld() *sim.World { return t.worlds.moveTo(t.at).before }

// LastStep returns the simulator step that led to the state that the user is viewing, or nil at the
// start of the run.
func (t *Tree) LastStep() *sim.Step {
	if t.at.Step == 0 {
		return nil
	}
	return &t.worlds.moveTo(t.at).step
}
