package history

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"quorumlab/checker/internal/cycles"
)

// contradiction explains why no order exists.
type contradiction struct {
	// cycle is a shortest cycle of links; empty if stale is set.
	cycle []edge
	// stalePath: a read returned the initial value, though a chain leading to it begins with a
	// write of its key.
	stalePath []edge
	order     *partialOrder
}

// findContradiction looks for a contradiction, session by session.
func (c *causalChecker) findContradiction() *contradiction {
	reads := map[uint64][]readFrom{}
	for _, r := range c.reads {
		session := c.ops[r.read].Session
		reads[session] = append(reads[session], r)
	}
	if o := newPartialOrder(c.edges); o.hasCycle() {
		return &contradiction{cycle: o.shortestCycle(), order: o}
	}
	for _, session := range slices.Sorted(maps.Keys(reads)) {
		if wrong := c.checkSession(reads[session]); wrong != nil {
			return wrong
		}
	}
	return nil
}

// checkSession draws the conclusions from what one session read, until there are
// no more. Each says which of two writes it must have seen first.
func (c *causalChecker) checkSession(reads []readFrom) *contradiction {
	o := newPartialOrder(c.edges)
	for round := 1; ; round++ {
		o.computeClosure()
		var fresh []edge
		for _, r := range reads {
			for _, w := range c.writes[c.ops[r.read].Key] {
				if w == r.writer || w == r.read || !o.before(w, r.read) {
					continue
				}
				if r.writer == initialWriter {
					return &contradiction{stalePath: o.path(w, r.read), order: o}
				}
				if !o.before(w, r.writer) {
					fresh = append(fresh, edge{from: w, to: r.writer, read: r.read, round: round})
				}
			}
		}
		if len(fresh) == 0 {
			return nil
		}
		for _, l := range fresh {
			o.edges[l.from] = append(slices.Clip(o.edges[l.from]), l)
		}
		if o.hasCycle() {
			return &contradiction{cycle: o.shortestCycle(), order: o}
		}
	}
}

// partialOrder is a relation and, once closed, its transitive closure.
type partialOrder struct {
	edges        [][]edge
	predecessors [][]uint64 // of each operation a bit for those that must come before it
	topological  []int      // a topological order
}

func newPartialOrder(links [][]edge) *partialOrder { return &partialOrder{edges: slices.Clone(links)} }

// hasCycle sorts topologically and reports whether that is impossible.
func (o *partialOrder) hasCycle() bool {
	waits := make([]int, len(o.edges))
	for _, out := range o.edges {
		for _, l := range out {
			waits[l.to]++
		}
	}
	o.topological = o.topological[:0]
	for i, n := range waits {
		if n == 0 {
			o.topological = append(o.topological, i)
		}
	}
	for at := 0; at < len(o.topological); at++ {
		for _, l := range o.edges[o.topological[at]] {
			if waits[l.to]--; waits[l.to] == 0 {
				o.topological = append(o.topological, l.to)
			}
		}
	}
	return len(o.topological) < len(o.edges)
}

// computeClosure computes what comes before what. The relation must not be circular.
func (o *partialOrder) computeClosure() {
	if o.hasCycle() {
		panic("linear: the order leads in a cycle")
	}
	if o.predecessors == nil {
		o.predecessors = make([][]uint64, len(o.edges))
		for i := range o.predecessors {
			o.predecessors[i] = make([]uint64, (len(o.edges)+63)/64)
		}
	}
	for _, i := range o.topological {
		for _, l := range o.edges[i] {
			for word, before := range o.predecessors[i] {
				o.predecessors[l.to][word] |= before
			}
			o.predecessors[l.to][i/64] |= 1 << (i % 64)
		}
	}
}

// before reports whether one operation comes before another one.
func (o *partialOrder) before(a, b int) bool { return o.predecessors[b][a/64]>>(a%64)&1 != 0 }

// path returns the shortest chain of links from one operation to another one, nil
// if there is none.
func (o *partialOrder) path(from, to int) []edge {
	return cycles.ShortestPath(o.edges, edge.target, from, func(last edge) bool { return last.to == to })
}

// shortestCycle returns a shortest cycle; one must exist. Ties go to the cycle that rests
// on the fewest reads.
func (o *partialOrder) shortestCycle() []edge {
	component := cycles.Components(o.edges, edge.target)
	var closing []edge
	for _, l := range slices.Concat(o.edges...) {
		if component[l.from] == component[l.to] {
			closing = append(closing, l)
		}
	}
	return lightestCycle(closing, func(l edge) []edge { return o.path(l.to, l.from) }, cycleWeight)
}

// cycleWeight of a cycle: its length, and what its links rest on.
func cycleWeight(cycle []edge) int {
	n := 0
	for _, l := range cycle {
		n++
		if l.round > 0 {
			n += 2
		}
	}
	return n
}

// counterexample returns the operations that the contradiction rests on.
func (w *contradiction) counterexample(c *causalChecker) History {
	rests, expanded := []int{}, map[edge]bool{}
	pending := slices.Concat(w.cycle, w.stalePath)
	for len(pending) > 0 {
		l := pending[0]
		pending = pending[1:]
		rests = append(rests, l.from, l.to)
		if l.round > 0 && !expanded[l] {
			expanded[l], rests = true, append(rests, l.read)
			pending = append(pending, w.justification(l)...)
		}
	}
	return c.operationsAt(rests)
}

// justification returns the chain by which the read behind an inferred link had seen the link's
// source.
func (w *contradiction) justification(l edge) []edge {
	earlier := partialOrder{edges: make([][]edge, len(w.order.edges))}
	for i, out := range w.order.edges {
		for _, other := range out {
			if other.round < l.round {
				earlier.edges[i] = append(earlier.edges[i], other)
			}
		}
	}
	return earlier.path(l.from, l.read)
}

// explain says it in words.
func (w *contradiction) explain(c *causalChecker) string {
	if len(w.cycle) == 0 {
		read := w.stalePath[len(w.stalePath)-1].to
		return fmt.Sprintf("causal: %s, the value with which it began, though a write had led to that: %s", c.tell(read), c.chain(w.stalePath))
	}
	first := slices.IndexFunc(w.cycle, func(l edge) bool { return l.round > 0 })
	if first < 0 {
		return "causal: each of these depends on the one before, and the first on the last: " + c.chain(w.cycle)
	}
	cycle := slices.Concat(w.cycle[first:], w.cycle[:first])
	var reasons []string
	for at := 0; at < len(cycle); {
		if l := cycle[at]; l.round > 0 {
			reasons = append(reasons, fmt.Sprintf("%s, so that for it %s before %s (%s)",
				c.tell(l.read), c.tell(l.from), c.tell(l.to), c.chain(w.justification(l))))
			at++
			continue
		}
		end := at
		for end < len(cycle) && cycle[end].round == 0 {
			end++
		}
		reasons = append(reasons, "for all "+c.chain(cycle[at:end]))
		at = end
	}
	return "causal: " + strings.Join(reasons, ", but ")
}

// chain tells what led to what.
func (c *causalChecker) chain(links []edge) string {
	words := []string{c.tell(links[0].from)}
	for _, l := range links {
		words = append(words, c.tell(l.to))
	}
	return strings.Join(words, ", then ")
}

func (c *causalChecker) tell(i int) string { return c.clock.tell(&c.ops[i]) }
