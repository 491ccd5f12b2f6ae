package explore

import (
	"context"
	"math"
	"slices"

	"quorumlab/checker/explore/internal/fingerprint"
	"quorumlab/checker/verdict"
)

// graph holds whole states, and the steps between those that lack a property.
type graph struct {
	stepper  *Stepper
	owing    Fair // nil if the model tells nothing
	property int
	width    int

	words   []uint32 // the states, one after the other
	known   table    // their numbers
	parents []uint32 // the first has itself
	labels  []Label  // of the steps from the parents
	starts  []uint32 // of each state: where its steps begin in steps
	steps   []edge
	owed    []uint64 // of each state: the classes of what is owed in it
	final   int      // the first final state without the property, less than 0 if there is none
}

// edge is a step between two states without the property.
type edge struct {
	label  Label
	serves uint64
	to     uint32
}

func (e edge) end() int { return int(e.to) }

// newGraph returns a graph of a model's initial states.
func newGraph(m Model) *graph {
	g := &graph{stepper: NewStepper(m), width: m.Width(), known: table{wide: true, numbered: true}, final: -1}
	for _, state := range g.stepper.Initial() {
		g.number(state, uint32(g.count()), 0)
	}
	return g
}

// comesEventually judges a property that must hold again and again.
func comesEventually(ctx context.Context, m Model, property int, o *Options) (verdict.Status, *Path, Bound) {
	g := newGraph(m)
	g.property = property
	g.owing, _ = g.stepper.expander.(Fair)
	if bound := g.explore(ctx, o, m); bound != Unbounded && g.final < 0 {
		return verdict.Unknown, nil, bound
	}
	if g.final >= 0 {
		return verdict.Violated, g.way(uint32(g.final)), Unbounded
	}
	if path := g.cycle(); path != nil {
		return verdict.Violated, path, Unbounded
	}
	return verdict.Holds, nil, Unbounded
}

func (g *graph) hits(state []uint32) bool {
	return g.stepper.expander.Matches(state)>>g.property&1 != 0
}

// explore visits the states breadth first, up to the first final one.
func (g *graph) explore(ctx context.Context, o *Options, m Model) Bound {
	const pace = 1 << 10
	for at := uint32(0); int(at) < g.count(); at++ {
		switch {
		case at%pace == 0 && ctx.Err() != nil:
			return Interrupted
		case o.MaxStates > 0 && uint64(at) >= o.MaxStates:
			return StatesBound
		case o.MaxMemory > 0 && g.bytes()+m.Bytes() > o.MaxMemory || uint64(g.count()) >= math.MaxUint32 || uint64(len(g.steps)) >= math.MaxUint32:
			return MemoryBound
		}
		if g.expand(at) {
			g.final = int(at)
			return Unbounded
		}
	}
	g.starts = append(g.starts, uint32(len(g.steps)))
	return Unbounded
}

// expand adds the successors of a state. It reports whether there are none while the
// property is still pending.
func (g *graph) expand(at uint32) (final bool) {
	here := g.state(at)
	without := !g.hits(here)
	g.starts = append(g.starts, uint32(len(g.steps)))
	next, labels := g.stepper.Successors(here)
	if g.owing != nil {
		g.owed[at] = g.owing.Obligations(here)
	}
	for i, state := range next {
		to := g.number(state, at, labels[i])
		if without && !g.hits(state) {
			g.steps = append(g.steps, edge{labels[i], g.stepper.batch.served[i], to})
		}
	}
	return without && len(next) == 0
}

func (g *graph) count() int { return len(g.parents) }

func (g *graph) state(number uint32) []uint32 {
	return g.words[int(number)*g.width : (int(number)+1)*g.width : (int(number)+1)*g.width]
}

func (g *graph) edges(number uint32) []edge { return g.steps[g.starts[number]:g.starts[number+1]] }

func (g *graph) bytes() uint64 {
	return g.known.bytes() + uint64(4*(cap(g.words)+cap(g.parents)+cap(g.starts))+8*(cap(g.labels)+cap(g.owed))+24*cap(g.steps))
}

// number returns the number of a state, a new one if it is new.
func (g *graph) number(state []uint32, parent uint32, label Label) uint32 {
	slot, fresh := g.known.insert(max(fingerprint.Hash(state, 0), 1), fingerprint.SecondHash(state, 0))
	number := in(g.known.number, slot)
	if fresh {
		*number = uint64(g.count())
		g.words = append(g.words, state...)
		g.parents, g.labels, g.owed = append(g.parents, parent), append(g.labels, label), append(g.owed, 0)
	}
	return uint32(*number)
}

// way returns a shortest run that leads to a state.
func (g *graph) way(to uint32) *Path {
	numbers := []uint32{to}
	for g.parents[to] != to {
		to = g.parents[to]
		numbers = append(numbers, to)
	}
	slices.Reverse(numbers)
	path := &Path{States: [][]uint32{slices.Clone(g.state(numbers[0]))}}
	for _, number := range numbers[1:] {
		path.States, path.Steps = append(path.States, g.state(number)), append(path.Steps, g.labels[number])
	}
	return path
}
