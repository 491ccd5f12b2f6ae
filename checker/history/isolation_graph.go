package history

import (
	"cmp"
	"slices"

	"quorumlab/checker/internal/cycles"
	"quorumlab/protocols/i18n"
)

// dependencyKind is the reason why one transaction must precede another. The kinds are bits, so a
// dependencyKind can also be a set of kinds.
type dependencyKind uint8

// The kinds of dependency between transactions.
const (
	// ww (write-write) is a dependency from the transaction that wrote a version of a key to the
	// one that wrote the next version.
	ww dependencyKind = 1 << iota
	// wr (write-read) is a dependency from the transaction that wrote a version of a key to one
	// that read it.
	wr
	// rw (read-write, or anti-dependency) is a dependency from a transaction that read a version of
	// a key to the one that wrote the next version.
	rw
	// rt (real time) is a dependency from a transaction to one that was invoked after it returned.
	rt
)

// dependency is an edge of the dependency graph: it says that the transaction `from` must precede
// the transaction `to`. Both are indexes into the list of transactions that are being checked.
type dependency struct {
	from, to int
	kind     dependencyKind
	// version is the version of a key that causes the dependency: the one that the later
	// transaction wrote or, for a write-read dependency, read. It is nil for a real-time
	// dependency.
	version *version
}

// dependencyGraph is the part of Adya's direct serialization graph that a history reveals.
type dependencyGraph struct {
	*isolationChecker
	// orders holds the version order of each key, from which the edges were derived.
	orders []versionOrder
	// out holds the outgoing edges of each vertex. The first vertices are the transactions. Any
	// others stand for points in time, and express real-time order with few edges.
	out [][]dependency
	// suffix is appended to the names of the anomalies found in this graph. It is "-realtime" if
	// the graph includes real-time order, "-process" if it includes session order, and ""
	// otherwise.
	suffix Anomaly
}

// buildGraph returns the graph of the write-write, write-read and read-write dependencies between
// transactions. It derives them from the given order of each key's versions.
func (t *isolationChecker) buildGraph(orders []versionOrder) *dependencyGraph {
	g := &dependencyGraph{isolationChecker: t, orders: orders, out: make([][]dependency, len(t.txns))}
	for _, order := range orders {
		for at, group := range order {
			for _, v := range group {
				for _, reader := range v.readers {
					g.addDependency(v.writer, reader, wr, v)
				}
				if at+1 == len(order) {
					continue
				}
				for _, next := range order[at+1] {
					g.addDependency(v.writer, next.writer, ww, next)
					for _, reader := range v.readers {
						g.addDependency(reader, next.writer, rw, next)
					}
				}
			}
		}
	}
	return g
}

// addDependency adds an edge between two transactions, given by their vertex numbers, to record
// that the first must precede the second. v is the version of a key that causes the dependency. No
// edge is added from a transaction to itself, or from the imaginary writer of the initial values.
func (g *dependencyGraph) addDependency(from, to int, kind dependencyKind, v *version) {
	if from != initialWriter && from != to {
		g.out[from] = append(g.out[from], dependency{from, to, kind, v})
	}
}

// addRealTimeEdges adds the real-time order of the given transactions to the graph: T1 precedes T2
// if T1 returned before T2 was invoked. The edges go through a chain with one vertex per return
// time, so that there are O(n) of them instead of O(n²).
func (g *dependencyGraph) addRealTimeEdges(txns []int) {
	ends := slices.DeleteFunc(slices.Clone(txns), func(i int) bool { return g.txns[i].Outcome != OK })
	slices.SortStableFunc(ends, func(a, b int) int { return cmp.Compare(g.txns[a].Return, g.txns[b].Return) })
	first := len(g.out)
	g.out = append(g.out, make([][]dependency, len(ends))...)
	for at, i := range ends {
		g.addDependency(i, first+at, rt, nil)
		if at > 0 {
			g.addDependency(first+at-1, first+at, rt, nil)
		}
	}
	for _, i := range txns {
		// Touching intervals are concurrent.
		over, _ := slices.BinarySearchFunc(ends, g.txns[i].Invoke, func(end int, invoke int64) int {
			return cmp.Compare(g.txns[end].Return, invoke)
		})
		if over > 0 {
			g.addDependency(first+over-1, i, rt, nil)
		}
	}
}

// components returns the strongly connected component of each vertex, considering only edges of the
// given kinds.
func (g *dependencyGraph) components(kinds dependencyKind) []int {
	return cycles.Components(g.out, func(d dependency) int {
		if d.kind&kinds == 0 {
			return d.from // An edge of another kind becomes a self-loop, which connects nothing.
		}
		return d.to
	})
}

// findCycle looks for a short cycle of transaction dependencies of the given kinds. It returns the
// cycle as an isolation anomaly, or nil if there is none.
func (g *dependencyGraph) findCycle(kinds dependencyKind) *finding {
	component := g.components(kinds)
	var closing []dependency
	for i := range g.txns {
		for _, d := range g.out[i] {
			if d.kind&kinds&^rt != 0 && component[d.from] == component[d.to] {
				closing = append(closing, d)
			}
		}
	}
	// Try edges that point backwards in time first, because they tend to lie on short cycles.
	slices.SortStableFunc(closing, func(a, b dependency) int {
		return cmp.Compare(g.txns[a.to].Return-g.txns[a.from].Invoke, g.txns[b.to].Return-g.txns[b.from].Invoke)
	})
	return g.shortestCycle(closing, kinds, component)
}

// shortestCycle finds the shortest cycle of transaction dependencies that passes through one of the
// candidate edges. It returns the cycle as an isolation anomaly, or nil if there are no candidates.
// The cycle's other edges must be of the given kinds, and every candidate must lie on such a cycle.
// component[i] is the strongly connected component of vertex i.
func (g *dependencyGraph) shortestCycle(candidates []dependency, kinds dependencyKind, component []int) *finding {
	best := lightestCycle(candidates, func(d dependency) []dependency { return g.shortestPath(d.to, d.from, kinds, component) }, g.countTxns)
	if best == nil {
		return nil
	}
	return g.explain(best)
}

// countTxns returns the number of transactions on a path in the dependency graph. It does not count
// the auxiliary vertices that stand for points in time.
func (g *dependencyGraph) countTxns(path []dependency) int {
	n := 0
	for _, d := range path {
		if d.to < len(g.txns) {
			n++
		}
	}
	return n
}

// shortestPath returns a path with the fewest transactions between two vertices of the dependency
// graph, using only edges of the given kinds. Such a path must exist. component[i] is the strongly
// connected component of vertex i, and must be the same for both ends.
func (g *dependencyGraph) shortestPath(from, to int, kinds dependencyKind, component []int) []dependency {
	came := map[int]dependency{}
	var next []int // the vertices that are one transaction further away
	for queue := []int{from}; queue[0] != to; {
		for _, d := range g.out[queue[0]] {
			if _, been := came[d.to]; been || d.to == from || d.kind&kinds == 0 || component[d.to] != component[to] {
				continue
			}
			if came[d.to] = d; d.to < len(g.txns) {
				next = append(next, d.to)
			} else {
				queue = append(queue, d.to)
			}
		}
		if queue = queue[1:]; len(queue) == 0 {
			queue, next = next, nil
		}
	}
	var path []dependency
	for at := to; at != from; at = came[at].from {
		path = append(path, came[at])
	}
	slices.Reverse(path)
	return path
}

// explain names the isolation anomaly that a dependency cycle represents, and describes the cycle
// with one sentence per edge. The description starts at an anti-dependency, if the cycle has one.
func (g *dependencyGraph) explain(cycle []dependency) *finding {
	if at := slices.IndexFunc(cycle, func(d dependency) bool { return d.kind == rw }); at > 0 {
		cycle = slices.Concat(cycle[at:], cycle[:at])
	}
	var txns []int
	var names, reasons []i18n.Message
	var direct []dependency
	for at := 0; at < len(cycle); at++ {
		d := cycle[at]
		for d.to >= len(g.txns) { // Skip the vertices that are points in time.
			at++
			d.to = cycle[at].to
		}
		direct = append(direct, d)
		txns = append(txns, d.from)
		names, reasons = append(names, g.describeTxn(d.from)), append(reasons, g.explainDependency(d))
	}
	detail := i18n.New("history.isolation.cycle", "Txns", i18n.And(names...), "Reasons", i18n.Sentences(reasons...))
	// The suffix shows that the cycle violates only the level that respects time or sessions.
	return g.newFinding(classifyCycle(direct)+g.suffix, detail, txns...)
}

// classifyCycle returns the anomaly that a cycle represents, according to the kinds of its edges.
func classifyCycle(cycle []dependency) Anomaly {
	var kinds dependencyKind
	anti, adjacent := 0, false
	for i, d := range cycle {
		kinds |= d.kind
		if d.kind == rw {
			anti++
			adjacent = adjacent || cycle[(i+1)%len(cycle)].kind == rw
		}
	}
	name := g2Item
	switch {
	case anti == 0 && kinds&wr == 0:
		name = g0
	case anti == 0:
		name = g1c
	case anti == 1 && len(cycle) == 2 && kinds == rw|ww && cycle[0].version.key == cycle[1].version.key:
		name = lostUpdate
	case anti == 1:
		name = gSingle
	case !adjacent:
		name = gNonadjacent
	}
	return name
}

// explainDependency returns a sentence that says why one transaction must precede another.
func (g *dependencyGraph) explainDependency(d dependency) i18n.Message {
	first, second := g.txnName(d.from), g.txnName(d.to)
	if d.kind == rt {
		return i18n.New("history.dependency.rt", "First", first, "Second", second, "At", g.clock.at(g.txns[d.to].Invoke))
	}
	value, key := Some(d.version.text).describe(), g.model.keyName(d.version.key)
	switch d.kind {
	case ww:
		return i18n.New("history.dependency.ww", "First", first, "Second", second, "Value", value, "Key", key)
	case wr:
		return i18n.New("history.dependency.wr", "First", first, "Second", second, "Value", value, "Key", key)
	}
	return i18n.New("history.dependency.rw", "First", first, "Second", second, "Value", value, "Key", key)
}
