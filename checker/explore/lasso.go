package explore

import (
	"context"
	"slices"

	"quorumlab/checker/internal/cycles"
	"quorumlab/checker/verdict"
)

// Fair is implemented by a model's successor generator to rule out unfair runs, such as one in
// which a message is never delivered. Such runs do not count as violations of liveness.
//
// The model declares up to 64 obligations, such as "this message must be delivered". Obligations
// says which are in force in a state, and Batch.SetDischarged says which ones a step fulfills. A
// run is unfair if an obligation stays in force forever and is never fulfilled. For weak fairness,
// keep an obligation in force while a step that fulfills it is enabled.
//
// Without Fair, the only assumption is that a run continues while some step is enabled.
type Fair interface {
	Expander
	// Obligations returns the obligations that are in force in a state, with obligation i as bit i.
	Obligations(state []uint32) uint64
}

// SetDischarged declares which of the model's fairness constraints, such as "this message must be
// delivered", are fulfilled by the transition that is added next. Constraint i is bit i of
// constraintMask.
func (b *Batch) SetDischarged(constraintMask uint64) { b.nextDischarged = constraintMask }

// A counterexample to an Eventually property ends in a terminal state, or is a lasso whose cycle
// has only states in which the property is false.
//
// Every cycle lies in one strongly connected component. A component has a fair cycle if and only if
// the cycle through all its states and steps is fair, because a smaller cycle discharges no other
// obligations and visits no other states in which they lapse.

// findFairLasso returns a counterexample to the liveness property: a path to the nearest strongly
// connected component that has a fair cycle, followed by that cycle. It returns nil if there is
// none.
func (g *stateGraph) findFairLasso() *Path {
	out := make([][]edge, g.count())
	for state := range out {
		out[state] = g.edges(uint32(state))
	}
	component := cycles.Components(out, edge.target)
	obligations, done := make([]uint64, len(out)+1), make([]uint64, len(out)+1) // by component
	for state, c := range component {
		out[state] = slices.DeleteFunc(out[state], func(e edge) bool { return component[e.to] != c })
		obligations[c] |= g.obligations[state]
		done[c] |= ^g.obligations[state]
		for _, e := range out[state] {
			done[c] |= e.discharges
		}
	}
	for state, c := range component {
		if len(out[state]) > 0 && done[c] == ^uint64(0) {
			return g.buildLasso(out, uint32(state), obligations[c])
		}
	}
	return nil
}

// buildLasso returns a counterexample to a liveness property: a path from an initial state to the
// state numbered loopStart, followed by a cycle back to that state. outEdges[i] lists the edges
// from state i that the cycle may use.
//
// The cycle must be fair. constraintMask has a bit for each fairness constraint to meet, such as
// "this message must be delivered". For each constraint, the cycle includes a step that fulfills
// it, or a state in which it does not apply.
func (g *stateGraph) buildLasso(outEdges [][]edge, loopStart uint32, constraintMask uint64) *Path {
	path := g.pathTo(loopStart)
	path.Loop = len(path.States)
	for at := loopStart; constraintMask != 0 || at != loopStart || len(path.States) == path.Loop; {
		for _, step := range cycles.ShortestPath(outEdges, edge.target, int(at), func(e edge) bool {
			return constraintMask == 0 && e.to == loopStart || (e.discharges|^g.obligations[e.to])&constraintMask != 0
		}) {
			path.Extend(step.label, g.state(step.to))
			constraintMask &^= step.discharges | ^g.obligations[step.to]
			at = step.to
		}
	}
	return path
}

// checkLiveness checks the model's liveness properties after the main search, and stores their
// verdicts and counterexamples in r. The verdicts are Unknown unless the search explored every
// reachable state.
func (r *Result) checkLiveness(ctx context.Context, m Model, o *Options) {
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
		if f.Verdict, f.Path, bound = checkEventually(ctx, m, i, o); bound != Unbounded {
			r.Bound = bound
		}
	}
}
