package depgraph

import (
	"cmp"
	"math"
	"slices"
	"sort"

	"quorumlab/checker/internal/cycles"
)

// arc is an edge as one of its ends stores it: the vertex at the other end, and in the low bits the
// kind. The edge from a transaction's start to its commit has the kind 0.
type arc uint32

// kindBits is the number of bits of an arc that hold its kind.
const kindBits = 5

func newArc(vertex int32, kind Kind) arc { return arc(vertex)<<kindBits | arc(kind) }
func (a arc) vertex() int32              { return int32(a >> kindBits) }
func (a arc) kind() Kind                 { return Kind(a & (1<<kindBits - 1)) }

// addedArc is an edge that exists because of an assignment of the search.
type addedArc struct {
	arc
	cause *assignment
}

// addedArcs holds the added edges that leave and enter one vertex.
type addedArcs struct{ out, in []addedArc }

// step is an edge on a path.
type step struct {
	from int32
	kind Kind
	// cause is nil if the edge exists in every order of the open versions.
	cause *assignment
}

// graph is a dependency graph with a topological order. The first vertices are the transactions.
// Then come points in time, which express the order of n transactions with O(n) edges, and then one
// vertex for each bundle.
type graph struct {
	*History
	// kinds holds the kinds of the dependencies that are edges.
	kinds Kind
	// shift is 1 if each transaction has two vertices, its start and its commit, and otherwise 0.
	// RW leads from a start to a commit, and all other kinds from a commit to a start, so that no
	// path has two RW in a row.
	shift int32
	// isUntimed, if not nil, marks the transactions that the order in time does not constrain.
	isUntimed []bool
	// guess, if not nil, is a graph of the same history whose order sortTopologically starts from.
	guess *graph
	// out and in hold the edges that exist in every order of the open versions.
	out, in table[arc]
	// added holds the other edges of each vertex, or nil.
	added []*addedArcs
	// position holds each vertex's place in the topological order.
	position []int32
	// visited[v] equals visit if the current traversal has reached v.
	visited []int32
	visit   int32
	// arrival holds the edge by which findPath reached each vertex.
	arrival []step
	// spend is the argument of Check, and isStopped is true once it has returned false.
	spend     func(work int) bool
	isStopped bool
	// work counts the edges that findPath has visited.
	work int
}

// newGraph returns a graph for the dependencies of the given kinds, whose edges build creates. If
// isSplit is true, each transaction gets two vertices.
func newGraph(h *History, kinds Kind, isSplit bool, spend func(int) bool) *graph {
	g := &graph{History: h, kinds: kinds, spend: spend}
	if isSplit {
		g.shift = 1
	}
	return g
}

// build creates the edges. inCurrentOrder is as for eachDependency.
func (g *graph) build(inCurrentOrder bool) {
	if !g.charge(0) {
		return
	}
	ends := g.endsInOrder()
	bundles := slices.DeleteFunc(g.bundles(inCurrentOrder), func(b bundle) bool { return b.kind&g.kinds == 0 })
	n := len(g.Txns)<<g.shift + len(ends) + len(bundles)
	latest := g.latestEnds(ends)
	g.out = newTable(n, func(add func(int32, arc)) {
		if !g.charge(0) {
			return
		}
		g.eachDependency(inCurrentOrder, func(d Dependency) {
			if d.Kind&g.kinds != 0 {
				from, to := g.ends(d)
				add(from, newArc(to, d.Kind))
			}
		})
		for i := range bundles {
			g.addBundleEdges(&bundles[i], int32(n-len(bundles)+i), add)
		}
		for txn := range int32(len(g.Txns)) * g.shift {
			add(g.start(txn), newArc(g.commit(txn), 0))
		}
		g.addTimeEdges(ends, latest, add)
	})
	if !g.charge(0) {
		return
	}
	g.in = newTable(n, func(add func(int32, arc)) {
		for from := range int32(n) {
			for _, a := range g.out.of(from) {
				add(a.vertex(), newArc(from, a.kind()))
			}
		}
	})
	g.position, g.visited = make([]int32, n), make([]int32, n)
}

// charge reports the given work, and returns whether the check may go on.
func (g *graph) charge(work int) bool {
	g.isStopped = g.isStopped || !g.spend(work)
	return !g.isStopped
}

func (g *graph) start(txn int32) int32  { return txn << g.shift }
func (g *graph) commit(txn int32) int32 { return txn<<g.shift + g.shift }
func (g *graph) isTxn(v int32) bool     { return int(v>>g.shift) < len(g.Txns) }

// ends returns the vertices that a dependency connects.
func (g *graph) ends(d Dependency) (from, to int32) {
	if d.Kind == RW {
		return g.start(d.From), g.commit(d.To)
	}
	return g.commit(d.From), g.start(d.To)
}

// chain returns the number of the chain of points in time to which a transaction belongs. Real time
// has one chain, and session order has one for each session.
func (g *graph) chain(txn int32) uint64 {
	if g.kinds&Realtime != 0 {
		return 0
	}
	return g.Txns[txn].Session
}

// isTimed reports whether the order in time constrains a transaction.
func (g *graph) isTimed(txn int32) bool {
	return g.Txns[txn].IsCommitted && (g.isUntimed == nil || !g.isUntimed[txn])
}

// endsInOrder returns the transactions whose return is a point in time, sorted by chain and time.
func (g *graph) endsInOrder() []int32 {
	var ends []int32
	for i := range g.Txns {
		if g.Txns[i].IsOK && g.isTimed(int32(i)) && g.kinds&(Process|Realtime) != 0 {
			ends = append(ends, int32(i))
		}
	}
	slices.SortFunc(ends, func(a, b int32) int {
		return cmp.Or(cmp.Compare(g.chain(a), g.chain(b)), cmp.Compare(g.Txns[a].Return, g.Txns[b].Return), cmp.Compare(a, b))
	})
	return ends
}

// latestEnds returns, for each transaction, the index in ends of the last return in its chain
// before its invocation, or -1. Intervals that touch are concurrent.
func (g *graph) latestEnds(ends []int32) []int32 {
	if len(ends) == 0 {
		return nil
	}
	latest := make([]int32, len(g.Txns))
	for txn := range int32(len(g.Txns)) {
		chain, invoke := g.chain(txn), g.Txns[txn].Invoke
		at := sort.Search(len(ends), func(i int) bool {
			return g.chain(ends[i]) > chain || g.chain(ends[i]) == chain && g.Txns[ends[i]].Return >= invoke
		}) - 1
		if latest[txn] = -1; at >= 0 && g.isTimed(txn) && g.chain(ends[at]) == chain {
			latest[txn] = int32(at)
		}
	}
	return latest
}

// addTimeEdges adds the edges to, between and from the points in time.
func (g *graph) addTimeEdges(ends, latest []int32, add func(int32, arc)) {
	first, kind := int32(len(g.Txns))<<g.shift, Process
	if g.kinds&Realtime != 0 {
		kind = Realtime
	}
	for txn, at := range latest {
		if at >= 0 {
			add(first+at, newArc(g.start(int32(txn)), kind))
		}
	}
	for i, txn := range ends {
		point := first + int32(i)
		add(g.commit(txn), newArc(point, kind))
		if i > 0 && g.chain(ends[i-1]) == g.chain(txn) {
			add(point-1, newArc(point, kind))
		}
	}
}

// likelyOrder returns all vertices in the order in which they probably took effect. A transaction
// with an unknown outcome comes last, so that sortTopologically puts it just before its first reader.
func (g *graph) likelyOrder() []int32 {
	times, vertices := make([]int64, len(g.Txns)<<g.shift), make([]int32, len(g.position))
	for v := range vertices {
		vertices[v] = int32(v)
	}
	for i, txn := range g.Txns {
		start, commit := g.start(int32(i)), g.commit(int32(i))
		if times[start], times[commit] = math.MaxInt64, math.MaxInt64; g.guess != nil {
			times[start] = int64(g.guess.position[g.guess.start(int32(i))])
			times[commit] = int64(g.guess.position[g.guess.commit(int32(i))])
		} else if txn.IsOK {
			times[start] = txn.Invoke
			times[commit] = txn.Return
		}
	}
	slices.SortFunc(vertices[:len(times)], func(a, b int32) int { return cmp.Or(cmp.Compare(times[a], times[b]), cmp.Compare(a, b)) })
	return vertices
}

// sortTopologically sets the positions of the vertices to an order that is close to likelyOrder. If
// there are cycles, it returns vertices that lie on cycles, among them one of every cycle.
func (g *graph) sortTopologically() (onCycles []int32) {
	const unseen, active, reported, placed = 0, 1, 2, 3
	type frame struct{ vertex, next int32 }
	state := make([]uint8, len(g.position))
	var stack []frame
	var count int32
	for _, root := range g.likelyOrder() {
		if state[root] == unseen {
			stack, state[root] = append(stack, frame{vertex: root}), active
		}
		for len(stack) > 0 {
			top := &stack[len(stack)-1]
			in := g.in.of(top.vertex)
			if int(top.next) == len(in) {
				g.position[top.vertex], state[top.vertex] = count, placed
				stack, count = stack[:len(stack)-1], count+1
				continue
			}
			before := in[top.next].vertex()
			top.next++
			switch state[before] {
			case unseen:
				stack, state[before] = append(stack, frame{vertex: before}), active
			case active:
				onCycles, state[before] = append(onCycles, before), reported
			}
		}
	}
	return onCycles
}

// components returns the number of each vertex's strongly connected component.
func (g *graph) components() []int {
	out := make([][]arc, len(g.position))
	for v := range out {
		out[v] = g.out.of(int32(v))
	}
	return cycles.Components(out, func(a arc) int { return int(a.vertex()) })
}

// shortestCycleWorkMax limits the edges that are visited to find a shorter cycle than the best so far.
const shortestCycleWorkMax = 20_000_000

// shortestCycle returns a cycle with the fewest transactions through one of the given vertices,
// each of which lies on a cycle. If it is stopped, it returns the best cycle so far, or nil.
func (g *graph) shortestCycle(onCycles []int32) []Dependency {
	if !g.charge(0) {
		return nil
	}
	component := g.components()
	var best []Dependency
	lengthMax := math.MaxInt
	for _, v := range onCycles {
		isInside := func(u int32) bool { return component[u] == component[v] }
		if path := g.findPath(v, func(u int32) bool { return u == v }, isInside, lengthMax); path != nil {
			best = g.toCycle(path)
			lengthMax = len(best) - 1
		}
		component[v] = 0 // All cycles through v have been considered.
		if len(best) == 2 || g.work > shortestCycleWorkMax || !g.charge(0) {
			break
		}
	}
	return best
}

// findPath returns a nonempty path with the fewest dependencies, and at most lengthMax, from a
// vertex to a goal. It uses only vertices that are inside, and returns nil if there is no such path.
func (g *graph) findPath(from int32, isGoal, isInside func(int32) bool, lengthMax int) []step {
	if g.arrival == nil {
		g.arrival = make([]step, len(g.position))
	}
	g.visit++
	current, next := []int32{from}, []int32(nil)
	// Each round follows first the edges that are part of the dependency before them, and then
	// those that begin a new one.
	for length := 0; len(current) > 0; length, current, next = length+1, next, current[:0] {
		for _, isNew := range [...]bool{false, true} {
			reached := &current
			if isNew {
				if reached = &next; length == lengthMax {
					return nil
				}
			}
			for i := 0; i < len(current); i++ {
				if last, isFound := g.expand(current[i], isNew, reached, isGoal, isInside); isFound {
					path := []step{last}
					for last.from != from {
						last = g.arrival[last.from]
						path = append(path, last)
					}
					slices.Reverse(path)
					return path
				}
			}
		}
	}
	return nil
}

// expand follows those edges of a vertex that begin a new dependency, or else the others, and
// appends the new vertices to reached. It stops at an edge that leads to a goal, and returns it.
func (g *graph) expand(v int32, isNew bool, reached *[]int32, isGoal, isInside func(int32) bool) (last step, isFound bool) {
	isTxn := g.isTxn(v)
	if isNew && !isTxn || !isNew && isTxn && g.shift == 0 {
		return step{}, false
	}
	follow := func(a arc, cause *assignment) bool {
		to := a.vertex()
		if g.work++; isNew != (isTxn && a.kind() != 0) || g.visited[to] == g.visit || !isInside(to) {
			return false
		}
		last = step{v, a.kind(), cause}
		g.visited[to], g.arrival[to], *reached = g.visit, last, append(*reached, to)
		return isGoal(to)
	}
	for _, a := range g.out.of(v) {
		if follow(a, nil) {
			return last, true
		}
	}
	if g.added != nil && g.added[v] != nil {
		for _, a := range g.added[v].out {
			if follow(a.arc, a.cause) {
				return last, true
			}
		}
	}
	return step{}, false
}

// toCycle converts a closed path to the dependencies between its transactions.
func (g *graph) toCycle(path []step) []Dependency {
	var cycle []Dependency
	for _, s := range path {
		if g.isTxn(s.from) && s.kind != 0 {
			d := Dependency{From: s.from >> g.shift, Kind: s.kind}
			if s.cause != nil {
				d.Version = s.cause.second
			}
			cycle = append(cycle, d)
		}
	}
	for i := range cycle {
		cycle[i].To = cycle[(i+1)%len(cycle)].From
	}
	return cycle
}

// addEdge adds an edge that closes no cycle, and repairs the topological order (Pearce and Kelly,
// "A dynamic topological sort algorithm for directed acyclic graphs", 2007). It returns the
// vertices that may have moved.
func (g *graph) addEdge(from, to int32, kind Kind, cause *assignment) []int32 {
	for _, v := range [...]int32{from, to} {
		if g.added[v] == nil {
			g.added[v] = &addedArcs{}
		}
	}
	g.added[from].out = append(g.added[from].out, addedArc{newArc(to, kind), cause})
	g.added[to].in = append(g.added[to].in, addedArc{newArc(from, kind), cause})
	low, high := g.position[to], g.position[from]
	if high < low {
		return nil
	}
	moved := slices.Concat(g.reachable(from, false, low, high), g.reachable(to, true, low, high))
	positions := make([]int32, len(moved))
	for i, v := range moved {
		positions[i] = g.position[v]
	}
	slices.Sort(positions)
	for i, v := range moved {
		g.position[v] = positions[i]
	}
	return moved
}

// reachable returns a vertex and its descendants, or else its ancestors, between two positions, in
// topological order.
func (g *graph) reachable(from int32, isForward bool, low, high int32) []int32 {
	g.visit++
	g.visited[from] = g.visit
	found, work := []int32{from}, 0
	follow := func(a arc) {
		v := a.vertex()
		if work++; g.visited[v] != g.visit && low <= g.position[v] && g.position[v] <= high {
			g.visited[v], found = g.visit, append(found, v)
		}
	}
	for i := 0; i < len(found); i++ {
		var added addedArcs
		if g.added[found[i]] != nil {
			added = *g.added[found[i]]
		}
		fixed, others := &g.in, added.in
		if isForward {
			fixed, others = &g.out, added.out
		}
		for _, a := range fixed.of(found[i]) {
			follow(a)
		}
		for _, a := range others {
			follow(a.arc)
		}
	}
	g.charge(work + 4*len(found)) // Sorting and moving a vertex costs as much as several edges.
	slices.SortFunc(found, func(a, b int32) int { return cmp.Compare(g.position[a], g.position[b]) })
	return found
}

// removeEdges removes the edges between two vertices that an assignment added. The topological
// order remains valid.
func (g *graph) removeEdges(from, to int32, cause *assignment) {
	hasCause := func(a addedArc) bool { return a.cause == cause }
	g.added[from].out = slices.DeleteFunc(g.added[from].out, hasCause)
	g.added[to].in = slices.DeleteFunc(g.added[to].in, hasCause)
}
