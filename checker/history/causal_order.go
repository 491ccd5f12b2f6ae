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
	cycle []link
	// stale: a read returned the initial value, though a chain leading to it begins with a
	// write of its key.
	stale []link
	order *order
}

// judge looks for a contradiction, session by session.
func (c *causality) judge() *contradiction {
	reads := map[uint64][]readFrom{}
	for _, r := range c.reads {
		session := c.ops[r.at].Session
		reads[session] = append(reads[session], r)
	}
	if o := newOrder(c.links); o.circular() {
		return &contradiction{cycle: o.shortestCycle(), order: o}
	}
	for _, session := range slices.Sorted(maps.Keys(reads)) {
		if wrong := c.judgeSession(reads[session]); wrong != nil {
			return wrong
		}
	}
	return nil
}

// judgeSession draws the conclusions from what one session read, until there are
// no more. Each says which of two writes it must have seen first.
func (c *causality) judgeSession(reads []readFrom) *contradiction {
	o := newOrder(c.links)
	for round := 1; ; round++ {
		o.close()
		var fresh []link
		for _, r := range reads {
			for _, w := range c.writes[c.ops[r.at].Key] {
				if w == r.writer || w == r.at || !o.before(w, r.at) {
					continue
				}
				if r.writer == initially {
					return &contradiction{stale: o.path(w, r.at), order: o}
				}
				if !o.before(w, r.writer) {
					fresh = append(fresh, link{from: w, to: r.writer, by: r.at, round: round})
				}
			}
		}
		if len(fresh) == 0 {
			return nil
		}
		for _, l := range fresh {
			o.links[l.from] = append(slices.Clip(o.links[l.from]), l)
		}
		if o.circular() {
			return &contradiction{cycle: o.shortestCycle(), order: o}
		}
	}
}

// order is a relation and, once closed, its transitive closure.
type order struct {
	links [][]link
	known [][]uint64 // of each operation a bit for those that must come before it
	sorts []int      // a topological order
}

func newOrder(links [][]link) *order { return &order{links: slices.Clone(links)} }

// circular sorts topologically and reports whether that is impossible.
func (o *order) circular() bool {
	waits := make([]int, len(o.links))
	for _, out := range o.links {
		for _, l := range out {
			waits[l.to]++
		}
	}
	o.sorts = o.sorts[:0]
	for i, n := range waits {
		if n == 0 {
			o.sorts = append(o.sorts, i)
		}
	}
	for at := 0; at < len(o.sorts); at++ {
		for _, l := range o.links[o.sorts[at]] {
			if waits[l.to]--; waits[l.to] == 0 {
				o.sorts = append(o.sorts, l.to)
			}
		}
	}
	return len(o.sorts) < len(o.links)
}

// close computes what comes before what. The relation must not be circular.
func (o *order) close() {
	if o.circular() {
		panic("linear: the order leads in a cycle")
	}
	if o.known == nil {
		o.known = make([][]uint64, len(o.links))
		for i := range o.known {
			o.known[i] = make([]uint64, (len(o.links)+63)/64)
		}
	}
	for _, i := range o.sorts {
		for _, l := range o.links[i] {
			for word, before := range o.known[i] {
				o.known[l.to][word] |= before
			}
			o.known[l.to][i/64] |= 1 << (i % 64)
		}
	}
}

// before reports whether one operation comes before another one.
func (o *order) before(a, b int) bool { return o.known[b][a/64]>>(a%64)&1 != 0 }

// path returns the shortest chain of links from one operation to another one, nil
// if there is none.
func (o *order) path(from, to int) []link {
	return cycles.Way(o.links, link.end, from, func(last link) bool { return last.to == to })
}

// shortestCycle returns a shortest cycle; one must exist. Ties go to the cycle that rests
// on the fewest reads.
func (o *order) shortestCycle() []link {
	component := cycles.Components(o.links, link.end)
	var closing []link
	for _, l := range slices.Concat(o.links...) {
		if component[l.from] == component[l.to] {
			closing = append(closing, l)
		}
	}
	return lightest(closing, func(l link) []link { return o.path(l.to, l.from) }, weight)
}

// weight of a cycle: its length, and what its links rest on.
func weight(cycle []link) int {
	n := 0
	for _, l := range cycle {
		n++
		if l.round > 0 {
			n += 2
		}
	}
	return n
}

// witness returns the operations that the contradiction rests on.
func (w *contradiction) witness(c *causality) History {
	rests, told := []int{}, map[link]bool{}
	pending := slices.Concat(w.cycle, w.stale)
	for len(pending) > 0 {
		l := pending[0]
		pending = pending[1:]
		rests = append(rests, l.from, l.to)
		if l.round > 0 && !told[l] {
			told[l], rests = true, append(rests, l.by)
			pending = append(pending, w.grounds(l)...)
		}
	}
	return c.at(rests)
}

// grounds returns the chain by which the read behind an inferred link had seen the link's
// source.
func (w *contradiction) grounds(l link) []link {
	earlier := order{links: make([][]link, len(w.order.links))}
	for i, out := range w.order.links {
		for _, other := range out {
			if other.round < l.round {
				earlier.links[i] = append(earlier.links[i], other)
			}
		}
	}
	return earlier.path(l.from, l.by)
}

// explain says it in words.
func (w *contradiction) explain(c *causality) string {
	if len(w.cycle) == 0 {
		read := w.stale[len(w.stale)-1].to
		return fmt.Sprintf("causal: %s, the value with which it began, though a write had led to that: %s", c.tell(read), c.chain(w.stale))
	}
	first := slices.IndexFunc(w.cycle, func(l link) bool { return l.round > 0 })
	if first < 0 {
		return "causal: each of these depends on the one before, and the first on the last: " + c.chain(w.cycle)
	}
	cycle := slices.Concat(w.cycle[first:], w.cycle[:first])
	var reasons []string
	for at := 0; at < len(cycle); {
		if l := cycle[at]; l.round > 0 {
			reasons = append(reasons, fmt.Sprintf("%s, so that for it %s before %s (%s)",
				c.tell(l.by), c.tell(l.from), c.tell(l.to), c.chain(w.grounds(l))))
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
func (c *causality) chain(links []link) string {
	words := []string{c.tell(links[0].from)}
	for _, l := range links {
		words = append(words, c.tell(l.to))
	}
	return strings.Join(words, ", then ")
}

func (c *causality) tell(i int) string { return c.clock.tell(&c.ops[i]) }
