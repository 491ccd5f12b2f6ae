package explore

import (
	"context"
	"slices"

	"quorumlab/checker/internal/cycles"
	"quorumlab/checker/verdict"
)

// Fair is an Expander of a model that says what cannot be postponed forever. It reports
// which classes of steps are owed in a state and, through Batch.SetDischarged, which of them each
// step serves. Liveness is required only of fair behaviours: those in which no class stays
// owed from some point on without being served. For weak fairness a class is owed while one
// of its steps is enabled; but a timer that fires only when nothing else can happen is owed
// as long as it is set. Without Fair, the only assumption is that a run goes on while it can.
type Fair interface {
	Expander
	// Obligations returns the classes of what is owed in a state, class i as bit i.
	Obligations(state []uint32) uint64
}

// SetDischarged declares which owed classes the next successor added serves, class i as bit i.
func (b *Batch) SetDischarged(classes uint64) { b.serves = classes }

// A behaviour in which a property never holds again ends in a final state or cycles forever
// through states that lack the property. So all states are stored in full, with the steps
// between those that lack it, as in the model, without reductions.
//
// A cycle lies in a strongly connected component. The component has a fair cycle if and
// only if the cycle through all its states and steps is fair: a smaller cycle takes no
// other steps, and classes are disabled in fewer of its states.

// cycle returns a run into the nearest component with a fair cycle and around that cycle,
// or nil if none.
func (g *graph) cycle() *Path {
	out := make([][]edge, g.count())
	for state := range out {
		out[state] = g.edges(uint32(state))
	}
	component := cycles.Components(out, edge.end)
	owed, done := make([]uint64, len(out)+1), make([]uint64, len(out)+1) // by component
	for state, c := range component {
		out[state] = slices.DeleteFunc(out[state], func(e edge) bool { return component[e.to] != c })
		owed[c] |= g.owed[state]
		done[c] |= ^g.owed[state]
		for _, e := range out[state] {
			done[c] |= e.serves
		}
	}
	for state, c := range component {
		if len(out[state]) > 0 && done[c] == ^uint64(0) {
			return g.around(out, uint32(state), owed[c])
		}
	}
	return nil
}

// around returns a run to a state and back to it, using the given steps, that is fair to what is owed: it
// repeatedly takes the shortest path to a step that serves an owed class, until none is left.
func (g *graph) around(out [][]edge, first uint32, owed uint64) *Path {
	path := g.way(first)
	path.Loop = len(path.States)
	for at := first; owed != 0 || at != first || len(path.States) == path.Loop; {
		for _, step := range cycles.ShortestPath(out, edge.end, int(at), func(e edge) bool {
			return owed == 0 && e.to == first || (e.serves|^g.owed[e.to])&owed != 0
		}) {
			path.States, path.Steps = append(path.States, g.state(step.to)), append(path.Steps, step.label)
			owed &^= step.serves | ^g.owed[step.to]
			at = step.to
		}
	}
	return path
}

// judgeLast adds the verdicts on the liveness properties.
func (r *Result) judgeLast(ctx context.Context, m Model, o *Options) {
	for i := range r.Findings {
		f := &r.Findings[i]
		if f.Property.Expectation != Eventually {
			continue
		}
		f.Verdict = verdict.Unknown
		if r.Bound != Unbounded {
			continue
		}
		var bound Bound
		if f.Verdict, f.Path, bound = comesEventually(ctx, m, i, o); bound != Unbounded {
			r.Bound = bound
		}
	}
}
