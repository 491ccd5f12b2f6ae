package history

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"quorumlab/checker/internal/cycles"
)

// dependencyKind says why one transaction precedes another.
type dependencyKind uint8

// The kinds: ww, the other wrote the next version; wr, the other read what it wrote; rw, it
// read the version before the one that the other wrote (an anti-dependency); rt, it was
// over when the other began. They are bits, to form sets.
const (
	ww dependencyKind = 1 << iota
	wr
	rw
	rt
)

// dependency is a link from a transaction to one that comes after it.
type dependency struct {
	from, to int
	kind     dependencyKind
	version  *version // that the later one wrote or, of wr, read; nil for rt
}

// dependencyGraph is Adya's direct serialization graph, as far as it is known.
type dependencyGraph struct {
	*isolationChecker
	orders []versionOrder
	// out holds each transaction's outgoing links; the transactions are followed by
	// vertices for the instants at which one completed.
	out [][]dependency
	// suffix is the suffix of a cycle's name if some links or versions are ordered by real
	// time or by sessions.
	suffix Anomaly
}

// buildGraph makes the graph of transactions that left versions in these orders.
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

func (g *dependencyGraph) addDependency(from, to int, kind dependencyKind, v *version) {
	if from != initialWriter && from != to {
		g.out[from] = append(g.out[from], dependency{from, to, kind, v})
	}
}

// addRealTimeEdges links each of the given transactions to those that began after it ended, through
// one vertex per end: n links instead of n squared.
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

// components returns the components of the graph of links of some kinds.
func (g *dependencyGraph) components(kinds dependencyKind) []int {
	return cycles.Components(g.out, func(d dependency) int {
		if d.kind&kinds == 0 {
			return d.from // of others no cycle is made
		}
		return d.to
	})
}

// findCycle returns the shortest cycle of links of some kinds, nil if there is none.
func (g *dependencyGraph) findCycle(kinds dependencyKind) *FoundAnomaly {
	component := g.components(kinds)
	var closing []dependency
	for i := range g.txns {
		for _, d := range g.out[i] {
			if d.kind&kinds&^rt != 0 && component[d.from] == component[d.to] {
				closing = append(closing, d)
			}
		}
	}
	// A link back in time is likely to be in a short cycle.
	slices.SortStableFunc(closing, func(a, b dependency) int {
		return cmp.Compare(g.txns[a.to].Return-g.txns[a.from].Invoke, g.txns[b.to].Return-g.txns[b.from].Invoke)
	})
	return g.shortestCycle(closing, kinds, component)
}

// shortestCycle returns the shortest cycle that begins with one of the given links, each of
// which is in a cycle, and continues with links of the given kinds.
func (g *dependencyGraph) shortestCycle(closing []dependency, kinds dependencyKind, component []int) *FoundAnomaly {
	best := lightestCycle(closing, func(d dependency) []dependency { return g.shortestPath(d.to, d.from, kinds, component) }, g.countTxns)
	if best == nil {
		return nil
	}
	return g.explain(best)
}

// countTxns counts the transactions on a path.
func (g *dependencyGraph) countTxns(way []dependency) int {
	n := 0
	for _, d := range way {
		if d.to < len(g.txns) {
			n++
		}
	}
	return n
}

// shortestPath returns the path over the given link kinds with the fewest transactions, not counting
// instants. A path must exist.
func (g *dependencyGraph) shortestPath(from, to int, kinds dependencyKind, component []int) []dependency {
	came := map[int]dependency{}
	var next []int // one transaction further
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
	var way []dependency
	for at := to; at != from; at = came[at].from {
		way = append(way, came[at])
	}
	slices.Reverse(way)
	return way
}

// explain names a cycle and says it in words, beginning with what a transaction did not
// see.
func (g *dependencyGraph) explain(cycle []dependency) *FoundAnomaly {
	if at := slices.IndexFunc(cycle, func(d dependency) bool { return d.kind == rw }); at > 0 {
		cycle = slices.Concat(cycle[at:], cycle[:at])
	}
	var txns []int
	var words []string
	var direct []dependency
	for at := 0; at < len(cycle); at++ {
		d := cycle[at]
		for d.to >= len(g.txns) { // by way of instants
			at++
			d.to = cycle[at].to
		}
		direct = append(direct, d)
		txns = append(txns, d.from)
		words = append(words, g.because(d))
	}
	name := classifyCycle(direct)
	// Without the needs suffix, a weaker level would forbid it.
	return g.newFinding(name+g.suffix, strings.Join(words, ", ")+", and so before itself", txns...)
}

// classifyCycle returns the anomaly that a cycle is.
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

// because says why one transaction comes before another one.
func (g *dependencyGraph) because(d dependency) string {
	a, b := g.who(d.from), g.who(d.to)
	if d.kind == rt {
		return fmt.Sprintf("%s comes before %s, which began %s, when it was over", a, b, g.clock.at(g.txns[d.to].Invoke))
	}
	text, key := d.version.text, g.model.nameOf(d.version.key)
	switch d.kind {
	case ww:
		return fmt.Sprintf("%s comes before %s, which wrote %q to %s after it", a, b, text, key)
	case wr:
		return fmt.Sprintf("%s comes before %s, which read its %q of %s", a, b, text, key)
	}
	return fmt.Sprintf("%s comes before %s, whose %q it did not see in %s", a, b, text, key)
}
