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

// serialization is Adya's direct serialization graph, as far as it is known.
type serialization struct {
	*transactions
	orders []versionOrder
	// out holds each transaction's outgoing links; the transactions are followed by
	// vertices for the instants at which one completed.
	out [][]dependency
	// needs is the suffix of a cycle's name if some links or versions are ordered by real
	// time or by sessions.
	needs Anomaly
}

// serialize makes the graph of transactions that left versions in these orders.
func (t *transactions) serialize(orders []versionOrder) *serialization {
	g := &serialization{transactions: t, orders: orders, out: make([][]dependency, len(t.txns))}
	for _, order := range orders {
		for at, group := range order {
			for _, v := range group {
				for _, reader := range v.readers {
					g.link(v.writer, reader, wr, v)
				}
				if at+1 == len(order) {
					continue
				}
				for _, next := range order[at+1] {
					g.link(v.writer, next.writer, ww, next)
					for _, reader := range v.readers {
						g.link(reader, next.writer, rw, next)
					}
				}
			}
		}
	}
	return g
}

func (g *serialization) link(from, to int, kind dependencyKind, v *version) {
	if from != initially && from != to {
		g.out[from] = append(g.out[from], dependency{from, to, kind, v})
	}
}

// inTurn links each of the given transactions to those that began after it ended, through
// one vertex per end: n links instead of n squared.
func (g *serialization) inTurn(txns []int) {
	ends := slices.DeleteFunc(slices.Clone(txns), func(i int) bool { return g.txns[i].Outcome != OK })
	slices.SortStableFunc(ends, func(a, b int) int { return cmp.Compare(g.txns[a].Return, g.txns[b].Return) })
	first := len(g.out)
	g.out = append(g.out, make([][]dependency, len(ends))...)
	for at, i := range ends {
		g.link(i, first+at, rt, nil)
		if at > 0 {
			g.link(first+at-1, first+at, rt, nil)
		}
	}
	for _, i := range txns {
		// Touching intervals are concurrent.
		over, _ := slices.BinarySearchFunc(ends, g.txns[i].Invoke, func(end int, invoke int64) int {
			return cmp.Compare(g.txns[end].Return, invoke)
		})
		if over > 0 {
			g.link(first+over-1, i, rt, nil)
		}
	}
}

// within returns the components of the graph of links of some kinds.
func (g *serialization) within(kinds dependencyKind) []int {
	return cycles.Components(g.out, func(d dependency) int {
		if d.kind&kinds == 0 {
			return d.from // of others no cycle is made
		}
		return d.to
	})
}

// cycle returns the shortest cycle of links of some kinds, nil if there is none.
func (g *serialization) cycle(kinds dependencyKind) *FoundAnomaly {
	component := g.within(kinds)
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
	return g.shortest(closing, kinds, component)
}

// shortest returns the shortest cycle that begins with one of the given links, each of
// which is in a cycle, and continues with links of the given kinds.
func (g *serialization) shortest(closing []dependency, kinds dependencyKind, component []int) *FoundAnomaly {
	best := lightest(closing, func(d dependency) []dependency { return g.way(d.to, d.from, kinds, component) }, g.length)
	if best == nil {
		return nil
	}
	return g.explain(best)
}

// length counts the transactions on a path.
func (g *serialization) length(way []dependency) int {
	n := 0
	for _, d := range way {
		if d.to < len(g.txns) {
			n++
		}
	}
	return n
}

// way returns the path over the given link kinds with the fewest transactions, not counting
// instants. A path must exist.
func (g *serialization) way(from, to int, kinds dependencyKind, component []int) []dependency {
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
func (g *serialization) explain(cycle []dependency) *FoundAnomaly {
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
	name := nameOfCycle(direct)
	// Without the needs suffix, a weaker level would forbid it.
	return g.found(name+g.needs, strings.Join(words, ", ")+", and so before itself", txns...)
}

// nameOfCycle returns the anomaly that a cycle is.
func nameOfCycle(cycle []dependency) Anomaly {
	var kinds dependencyKind
	anti, adjacent := 0, false
	for i, d := range cycle {
		kinds |= d.kind
		if d.kind == rw {
			anti++
			adjacent = adjacent || cycle[(i+1)%len(cycle)].kind == rw
		}
	}
	name := G2
	switch {
	case anti == 0 && kinds&wr == 0:
		name = G0
	case anti == 0:
		name = G1c
	case anti == 1 && len(cycle) == 2 && kinds == rw|ww && cycle[0].version.key == cycle[1].version.key:
		name = LostUpdate
	case anti == 1:
		name = GSingle
	case !adjacent:
		name = GNonadjacent
	}
	return name
}

// because says why one transaction comes before another one.
func (g *serialization) because(d dependency) string {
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
