package history

import (
	"slices"

	"quorumlab/checker/internal/cycles"
	"quorumlab/checker/verdict"
)

// polygraph is a graph with fixed edges and with choices between edges (Papadimitriou, "The
// serializability of concurrent database updates", 1979). Each choice is the order of two versions
// of a key, and a solution makes all choices without creating a cycle. Finding one is NP-complete,
// but in practice the fixed edges force most choices.
type polygraph struct {
	// edges holds the outgoing edges of each vertex. Once the polygraph has been solved, they
	// include the edges of all choices that were made.
	edges [][]edge
	// choices holds the pairs of versions of a key whose order is still undecided.
	choices [][2]*version
}

// version is one value of a key, with the indices of the operations that wrote and read it.
type version struct {
	writer  int
	readers []int
}

// orderVersions decides that version a of a key precedes version b. It adds edges to the dependency
// graph, so that the writer and the readers of a come before the writer of b.
func (p *polygraph) orderVersions(a, b *version) {
	add := func(from int) { p.edges[from] = append(p.edges[from], edge{from: from, to: b.writer}) }
	add(a.writer)
	for _, reader := range a.readers {
		if reader != b.writer {
			add(reader)
		}
	}
}

// withoutChoices returns a copy of the dependency graph with only the edges that are certain. It
// drops the choices, which are pairs of writes to one key that could be in either order. Adding
// edges to the copy does not change p.
func (p *polygraph) withoutChoices() *polygraph {
	edges := slices.Clone(p.edges)
	for i := range edges {
		edges[i] = slices.Clip(edges[i])
	}
	return &polygraph{edges: edges}
}

// withChoice returns a copy of the graph in which version a of a key is ordered before version b.
func (p *polygraph) withChoice(a, b *version) *polygraph {
	next := p.withoutChoices()
	for _, pair := range p.choices {
		if pair != [2]*version{a, b} && pair != [2]*version{b, a} {
			next.choices = append(next.choices, pair)
		}
	}
	next.orderVersions(a, b)
	return next
}

// mustPrecede reports whether version a of a key must be older than version b, given the partial
// order o of the transactions. That is so if the transaction that wrote a precedes the one that
// wrote b, or one that read b.
func mustPrecede(o *partialOrder, a, b *version) bool {
	return o.before(a.writer, b.writer) || slices.ContainsFunc(b.readers, func(reader int) bool { return o.before(a.writer, reader) })
}

// solve tries to order all versions of each key so that the dependencies between operations form no
// cycle. It first orders the pairs of versions for which only one
// order is possible, and then searches over the rest. It returns Holds if it finds a solution,
// Violated if there is none, and Unknown if it exceeds b, the limit on search steps.
func (p *polygraph) solve(b *budget) verdict.Status {
	var o *partialOrder
	for progress := true; progress; {
		if !b.spend(p.cost()) {
			return verdict.Unknown
		}
		if o = newPartialOrder(p.edges); o.hasCycle() {
			return verdict.Violated
		}
		o.computeClosure()
		progress = false
		var open [][2]*version
		for i, pair := range p.choices {
			if i%choicesPerBudgetCheck == 0 && b.exhausted() {
				return verdict.Unknown
			}
			ab, ba := mustPrecede(o, pair[0], pair[1]), mustPrecede(o, pair[1], pair[0])
			switch {
			case ab && ba:
				return verdict.Violated
			case ab:
				p.orderVersions(pair[0], pair[1])
			case ba:
				p.orderVersions(pair[1], pair[0])
			default:
				open = append(open, pair)
			}
			progress = progress || ab || ba
		}
		p.choices = open
	}
	if len(p.choices) == 0 {
		return verdict.Holds
	}
	return p.guess(o, b)
}

// choicesPerBudgetCheck says how often the search looks whether it has been
// cancelled. The check has to choose an order for pairs of versions of a key, and looks once per
// this many pairs.
const choicesPerBudgetCheck = 1 << 10

// cost estimates the work of one pass over this graph during the search for an acyclic order of
// each key's writes. The result is a number of search steps, which counts against the checker's
// limit on steps.
func (p *polygraph) cost() int {
	edges := len(p.edges)
	for i := range p.edges {
		edges += len(p.edges[i])
	}
	return 1 + edges*len(p.edges)/(1<<12) + len(p.choices)/(1<<4)
}

// guess is a step in the search for an order of writes without a cycle. It takes
// all pairs of writes to the same key whose order is still open, and orders them as a topological
// sort of o does. If that creates a dependency cycle, it picks one of the pairs involved
// and tries both of its orders recursively. b limits the work.
func (p *polygraph) guess(o *partialOrder, b *budget) verdict.Status {
	place := make([]int, len(p.edges))
	for at, i := range o.topological {
		place[i] = at
	}
	trial := p.withoutChoices()
	for i, pair := range p.choices {
		if i%choicesPerBudgetCheck == 0 && b.exhausted() {
			return verdict.Unknown
		}
		if place[pair[0].writer] > place[pair[1].writer] {
			pair[0], pair[1] = pair[1], pair[0]
			p.choices[i] = pair
		}
		trial.orderVersions(pair[0], pair[1])
	}
	if !b.spend(trial.cost()) {
		return verdict.Unknown
	}
	if !newPartialOrder(trial.edges).hasCycle() {
		p.edges = trial.edges
		return verdict.Holds
	}
	component := cycles.Components(trial.edges, edge.target)
	at := slices.IndexFunc(p.choices, func(pair [2]*version) bool { // Does an edge of this choice lie on a cycle?
		first, second := pair[0], pair[1].writer
		isOnCycle := func(i int) bool { return i != second && component[i] == component[second] }
		return component[first.writer] == component[second] || slices.ContainsFunc(first.readers, isOnCycle)
	})
	x, y := p.choices[at][0], p.choices[at][1]
	status := verdict.Violated
	for _, next := range [...]*polygraph{p.withChoice(y, x), p.withChoice(x, y)} {
		switch next.solve(b) {
		case verdict.Holds:
			p.edges = next.edges
			return verdict.Holds
		case verdict.Unknown:
			status = verdict.Unknown
		}
	}
	return status
}

// edge says that the operation or transaction with index from must precede the one with index to.
type edge struct {
	from, to int
	// read is set only on an edge between two writes that the check of causal consistency inferred.
	// It is the index of the read that shows their order. That read causally follows the edge's
	// first write, but returned the value of its second.
	read int
	// round is the iteration in which the check of causal consistency inferred the edge from a
	// read, or 0 for a direct edge.
	round int
}

// target returns the vertex to which the edge leads.
func (e edge) target() int { return e.to }

// partialOrder is a "must precede" relation on operations, together with its transitive closure.
type partialOrder struct {
	// edges holds the outgoing edges of each operation.
	edges [][]edge
	// predecessors holds, for each operation, the bit set of all operations that must precede it.
	// It is filled by computeClosure.
	predecessors [][]uint64
	// topological lists the operations in a topological order. It is filled by hasCycle.
	topological []int
}

// newPartialOrder returns a "must come before" relation on operations. edges[i] holds the edges
// that start at operation i.
func newPartialOrder(edges [][]edge) *partialOrder { return &partialOrder{edges: slices.Clone(edges)} }

// hasCycle reports whether the ordering constraints in o form a cycle. If they do not, it leaves a
// topological order in o.topological.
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

// computeClosure computes the transitive closure of the "must precede" edges in o, so that the
// order of any two operations can be looked up quickly. It panics if the edges form a cycle.
func (o *partialOrder) computeClosure() {
	if o.hasCycle() {
		panic("history: the relation has a cycle")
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

// before reports whether operation a must precede operation b, directly or transitively. It
// requires an earlier call of computeClosure.
func (o *partialOrder) before(a, b int) bool { return o.predecessors[b][a/64]>>(a%64)&1 != 0 }

// path returns a shortest path of edges between two operations, or nil if there is none.
func (o *partialOrder) path(from, to int) []edge {
	return cycles.ShortestPath(o.edges, edge.target, from, func(last edge) bool { return last.to == to })
}
