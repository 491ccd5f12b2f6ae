package explore

import (
	"context"
	"math"
	"slices"

	"quorumlab/checker/explore/internal/fingerprint"
	"quorumlab/checker/verdict"
)

// stateGraph stores all reachable states of a model in full, whereas the main search keeps only
// their hashes. It is built after the main search, for one of two checks.
//
// The liveness check verifies that some condition, the goal, eventually holds. It looks for a cycle
// on which the goal is always false, so the graph keeps only the edges between such states. The
// other check starts simulations from the stored states, to test properties that depend on time.
type stateGraph struct {
	stepper *Stepper
	// fair gives the model's fairness constraints, and is nil if the model has none.
	fair Fair
	// property is the index in Model.Properties of the liveness property being checked.
	property int
	// width is the number of uint32 values in a state.
	width int

	// words holds the states, one after the other.
	words []uint32
	// numbers maps the fingerprint of a state to its number.
	numbers fingerprintTable
	// parents holds the parent of each state. An initial state is its own parent.
	parents []uint32
	// labels identifies, for each state, the step that leads to it from its parent.
	labels []Label
	// starts holds the index in steps of each state's first edge.
	starts []uint32
	// steps holds the edges, grouped by the state that they leave.
	steps []edge
	// obligations holds, for each state, a bit mask of the fairness constraints that are in force
	// there (see Fair).
	obligations []uint64
	// deadlock is the number of the first state that has no successor and in which the goal of the
	// liveness property is false, or -1 if there is none.
	deadlock int
}

// edge is a step between two states in both of which the liveness property being checked is false.
// Such steps can form the cycle of a counterexample.
type edge struct {
	label Label
	// discharges is a bit mask of the fairness constraints that the step fulfills.
	discharges uint64
	to         uint32
}

// target returns the number of the state to which this edge of the model checker's state graph
// leads.
func (e edge) target() int { return int(e.to) }

// newStateGraph returns a graph that contains only the model's initial states.
func newStateGraph(m Model) *stateGraph {
	g := &stateGraph{stepper: NewStepper(m), width: m.Width(), numbers: fingerprintTable{wide: true, numbered: true}, deadlock: -1}
	for _, state := range g.stepper.Initial() {
		g.addState(state, uint32(g.count()), 0)
	}
	return g
}

// checkEventually checks the liveness property with the given index in m.Properties(). It returns
// the verdict, a counterexample if there is one, and the resource limit that ended the check early,
// if any.
func checkEventually(ctx context.Context, m Model, property int, o *Options) (verdict.Status, *Path, Bound) {
	g := newStateGraph(m)
	g.property = property
	g.fair, _ = g.stepper.expander.(Fair)
	if bound := g.explore(ctx, o, m); bound != Unbounded && g.deadlock < 0 {
		return verdict.Unknown, nil, bound
	}
	if g.deadlock >= 0 {
		return verdict.Violated, g.pathTo(uint32(g.deadlock)), Unbounded
	}
	if path := g.findFairLasso(); path != nil {
		return verdict.Violated, path, Unbounded
	}
	return verdict.Holds, nil, Unbounded
}

// satisfies reports whether a state meets the condition that the liveness property being checked
// requires to become true eventually.
func (g *stateGraph) satisfies(state []uint32) bool {
	return g.stepper.expander.Matches(state)>>g.property&1 != 0
}

// explore adds the model's reachable states to the graph, breadth first, for checking a liveness
// property ("eventually P"). If a resource limit stops the search, explore returns that limit. It
// also stops at a state that has no successor and in which P is false, because such a state is
// already a counterexample.
func (g *stateGraph) explore(ctx context.Context, o *Options, m Model) Bound {
	const checkInterval = 1 << 10
	for at := uint32(0); int(at) < g.count(); at++ {
		switch {
		case at%checkInterval == 0 && ctx.Err() != nil:
			return Interrupted
		case o.MaxStates > 0 && uint64(at) >= o.MaxStates:
			return StatesBound
		case o.MaxMemory > 0 && g.bytes()+m.Bytes() > o.MaxMemory || uint64(g.count()) >= math.MaxUint32 || uint64(len(g.steps)) >= math.MaxUint32:
			return MemoryBound
		}
		if g.expand(at) {
			g.deadlock = int(at)
			return Unbounded
		}
	}
	g.starts = append(g.starts, uint32(len(g.steps)))
	return Unbounded
}

// expand adds to the graph the successors of the state numbered stateNumber. It reports whether
// that state is a counterexample to the liveness property being checked: the state has no
// successor, and the property's goal is false in it.
func (g *stateGraph) expand(stateNumber uint32) (isCounterexample bool) {
	here := g.state(stateNumber)
	isUnsatisfied := !g.satisfies(here)
	g.starts = append(g.starts, uint32(len(g.steps)))
	next, labels := g.stepper.Successors(here)
	if g.fair != nil {
		g.obligations[stateNumber] = g.fair.Obligations(here)
	}
	for i, state := range next {
		to := g.addState(state, stateNumber, labels[i])
		if isUnsatisfied && !g.satisfies(state) {
			g.steps = append(g.steps, edge{labels[i], g.stepper.batch.discharged[i], to})
		}
	}
	return isUnsatisfied && len(next) == 0
}

// count returns the number of states in the graph.
func (g *stateGraph) count() int { return len(g.parents) }

// state returns the state with the given number. States are numbered in the order in which they
// were added.
func (g *stateGraph) state(number uint32) []uint32 {
	return g.words[int(number)*g.width : (int(number)+1)*g.width : (int(number)+1)*g.width]
}

// edges returns the transitions that leave one state, in the graph of the states that the model
// checker has explored. The argument `number` identifies that state.
func (g *stateGraph) edges(number uint32) []edge { return g.steps[g.starts[number]:g.starts[number+1]] }

// bytes returns the memory that the graph uses.
func (g *stateGraph) bytes() uint64 {
	return g.numbers.bytes() + uint64(4*(cap(g.words)+cap(g.parents)+cap(g.starts))+8*(cap(g.labels)+cap(g.obligations))+24*cap(g.steps))
}

// addState adds state to the graph if it is new, and returns its number in the graph. For a new
// state it also records how the state was reached: from the state numbered parent, by the
// transition that label identifies.
func (g *stateGraph) addState(state []uint32, parent uint32, label Label) uint32 {
	slot, isNew := g.numbers.insert(max(fingerprint.Hash(state, 0), 1), fingerprint.SecondHash(state, 0))
	number := slotIn(g.numbers.numbers, slot)
	if isNew {
		*number = uint64(g.count())
		g.words = append(g.words, state...)
		g.parents, g.labels, g.obligations = append(g.parents, parent), append(g.labels, label), append(g.obligations, 0)
	}
	return uint32(*number)
}

// pathTo returns a shortest path from an initial state to the state with the given number.
func (g *stateGraph) pathTo(to uint32) *Path {
	numbers := []uint32{to}
	for g.parents[to] != to {
		to = g.parents[to]
		numbers = append(numbers, to)
	}
	slices.Reverse(numbers)
	path := &Path{States: [][]uint32{slices.Clone(g.state(numbers[0]))}}
	for _, number := range numbers[1:] {
		path.Extend(g.labels[number], g.state(number))
	}
	return path
}
