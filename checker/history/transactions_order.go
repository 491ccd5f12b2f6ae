package history

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"quorumlab/checker/internal/cycles"
	"quorumlab/checker/shrink"
	"quorumlab/checker/verdict"
)

// This file decides levels when reads do not reveal the order of all versions: it looks for
// an order that explains them. That is NP-complete (Papadimitriou: The serializability of
// concurrent database updates, 1979), but most of the order follows from the rest: if one
// writer has a path to another, or to a reader of the other's version, its own version
// comes first.

// judge reports whether the transactions satisfy a level under some order of all versions,
// and if not, why.
//
// Most transactions of a real store follow each other in real time, and an order that also
// respects real time is found quickly. So it is tried first, ignoring the times of
// transactions known to contradict it (late); each round may add more.
func (g *serialization) judge(level int, committed []bool, late History, b *budget) (verdict.Status, *FoundAnomaly) {
	before, open := ww|wr|rw, G2 // what must not lead in a cycle
	switch level {
	case strictSerializable:
		if g.sessions {
			return g.inSessions(committed).solve(before|rt, G2+process, b)
		}
		return g.inTime(committed, nil).solve(before|rt, G2+realtime, b)
	case consistentView: // likewise, and a single rw must not close one
		before, open = ww|wr, GSingle
		if found := g.lostUpdate(); found != nil {
			return verdict.Violated, found
		}
	}
	timeless := map[int]bool{}
	for range lateMax {
		for i := range late {
			timeless[late[i].ID] = true
		}
		judged, found := g.inTime(committed, timeless).solve(before|rt, open, b)
		if judged == verdict.Holds {
			return verdict.Holds, nil
		}
		if judged == verdict.Unknown {
			break
		}
		late = found.Witness
		if part := g.places(late); g.puzzle(part, before).solve(b) == verdict.Violated {
			return verdict.Violated, g.why(part, before, open, b) // without any time
		}
		if !slices.ContainsFunc(late, func(op Operation) bool { return !timeless[op.ID] }) {
			break
		}
	}
	return g.solve(before, open, b)
}

// lateMax bounds the rounds of judge.
const lateMax = 5

// solve looks for an order of the versions, part by part.
func (g *serialization) solve(before dependencyKind, open Anomaly, b *budget) (verdict.Status, *FoundAnomaly) {
	if found := g.cycle(before); found != nil {
		return verdict.Violated, found
	}
	judged := verdict.Holds
	for _, part := range g.parts() {
		// A stricter order is found sooner, because more of it follows from the rest.
		if before&rw == 0 && g.puzzle(part, before|rw).solve(b) == verdict.Holds {
			continue
		}
		switch g.puzzle(part, before).solve(b) {
		case verdict.Unknown:
			judged = verdict.Unknown
		case verdict.Violated:
			return verdict.Violated, g.why(part, before, open, b)
		}
	}
	return judged, nil
}

// places returns where transactions are in the graph, in order.
func (g *serialization) places(witness History) []int {
	var places []int
	in := witness.ids()
	for i := range g.txns {
		if in[g.txns[i].ID] {
			places = append(places, i)
		}
	}
	return places
}

// why says why no order of versions explains a part of the transactions: by a cycle if
// there is one in any order.
func (g *serialization) why(part []int, before dependencyKind, open Anomaly, b *budget) *FoundAnomaly {
	if found := g.cycle(before); found != nil {
		return found
	}
	if found := g.single(part, before); found != nil {
		return found
	}
	return g.unexplained(open, part, before, b)
}

// lostUpdate looks for two transactions that read the same version and replaced it:
// whichever was first, the other did not see it.
func (g *serialization) lostUpdate() *FoundAnomaly {
	for _, order := range g.orders {
		for _, v := range slices.Concat(order...) {
			first := initially
			for _, reader := range v.readers {
				if _, writes := lastWrite(g.txns[reader].Steps, v.key); !writes {
					continue
				}
				if first == initially {
					first = reader
					continue
				}
				saw := "nothing of " + g.model.nameOf(v.key)
				if v.writer != initially {
					saw = fmt.Sprintf("%q as the last of %s", v.text, g.model.nameOf(v.key))
				}
				return g.found(LostUpdate, fmt.Sprintf("%s and %s both read %s and then wrote to it; whichever was first, the other did not see that",
					g.who(first), g.who(reader), saw), first, reader)
			}
		}
	}
	return nil
}

// inTime returns the graph with real time, as links and as an order of versions, except for
// the transactions with the given IDs.
func (g *serialization) inTime(committed []bool, timeless map[int]bool) *serialization {
	over := make([]int64, len(g.txns)) // by when a transaction had surely happened
	for i := range g.txns {
		if over[i] = Never; g.txns[i].Outcome == OK {
			over[i] = g.txns[i].Return
		}
	}
	for _, order := range g.orders {
		for _, v := range slices.Concat(order[1:]...) {
			for _, reader := range v.readers {
				if !timeless[g.txns[reader].ID] {
					over[v.writer] = min(over[v.writer], g.txns[reader].Return)
				}
			}
		}
	}
	var orders []versionOrder
	for _, order := range g.orders {
		var timed versionOrder
		for _, group := range order {
			if len(group) == 1 || slices.ContainsFunc(group, func(v *version) bool { return timeless[g.txns[v.writer].ID] }) {
				timed = append(timed, group)
				continue
			}
			latest := int64(math.MinInt64)
			for i, v := range group { // by invocation
				if i == 0 || g.txns[v.writer].Invoke > latest {
					timed = append(timed, nil)
				}
				timed[len(timed)-1] = append(timed[len(timed)-1], v)
				latest = max(latest, over[v.writer])
			}
		}
		orders = append(orders, timed)
	}
	timed := g.serialize(orders)
	timed.needs = realtime
	var counted []int
	for i := range g.txns {
		if committed[i] && !timeless[g.txns[i].ID] {
			counted = append(counted, i)
		}
	}
	timed.inTurn(counted)
	return timed
}

// inSessions returns the graph with the order of each session.
func (g *serialization) inSessions(committed []bool) *serialization {
	ordered := g.serialize(g.orders)
	ordered.needs = process
	sessions := map[uint64][]int{}
	for i := range g.txns {
		if committed[i] {
			sessions[g.txns[i].Session] = append(sessions[g.txns[i].Session], i)
		}
	}
	for _, session := range slices.Sorted(maps.Keys(sessions)) {
		ordered.inTurn(sessions[session])
	}
	return ordered
}

// parts returns the sets of transactions within which there can be a cycle, whatever
// the order of the versions: each can be judged by itself.
func (g *serialization) parts() [][]int {
	out := slices.Clone(g.out)
	for i := range out {
		out[i] = slices.Clip(out[i])
	}
	for _, order := range g.orders {
		for _, group := range order {
			for i, v := range group {
				if len(group) > 1 { // each can come before any other one
					next := dependency{to: group[(i+1)%len(group)].writer}
					out[v.writer] = append(out[v.writer], next)
					for _, reader := range v.readers {
						out[reader] = append(out[reader], next)
					}
				}
			}
		}
	}
	component := cycles.Components(out, func(d dependency) int { return d.to })
	members := map[int][]int{}
	for i, c := range component {
		members[c] = append(members[c], i)
	}
	var parts [][]int
	for i, c := range component {
		if len(members[c]) > 1 && members[c][0] == i {
			parts = append(parts, members[c])
		}
	}
	return parts
}

// puzzle asks for an order of versions. Its transactions are numbered from 0. Once it is
// solved, its links give the order.
type puzzle struct {
	links [][]link // what comes before what
	// never holds links that must not close a cycle: the second transaction must not
	// lead to the first.
	never [][2]int
	open  [][2]*version // pairs of one key that can come in either order
	// anti means that anti-dependencies are links; otherwise they are in never.
	anti bool
}

func (g *serialization) puzzle(part []int, before dependencyKind) *puzzle {
	p := &puzzle{links: make([][]link, len(part)), anti: before&rw != 0}
	local := make(map[int]int, len(part))
	for n, i := range part {
		local[i] = n
	}
	for n, i := range part {
		for _, d := range g.out[i] {
			if to, inside := local[d.to]; inside && d.kind&before != 0 {
				p.links[n] = append(p.links[n], link{from: n, to: to})
			} else if inside {
				p.never = append(p.never, [2]int{n, to})
			}
		}
	}
	for _, order := range g.orders {
		for _, group := range order {
			var versions []*version
			for _, v := range group {
				writer, inside := local[v.writer]
				if len(group) == 1 || !inside {
					continue
				}
				own := &version{writer: writer}
				for _, reader := range v.readers {
					if reader, inside := local[reader]; inside {
						own.readers = append(own.readers, reader)
					}
				}
				for _, other := range versions {
					p.open = append(p.open, [2]*version{other, own})
				}
				versions = append(versions, own)
			}
		}
	}
	return p
}

// decide puts one version before another one.
func (p *puzzle) decide(a, b *version) {
	add := func(from int) { p.links[from] = append(p.links[from], link{from: from, to: b.writer}) }
	add(a.writer)
	for _, reader := range a.readers {
		switch {
		case reader == b.writer:
		case p.anti:
			add(reader)
		default:
			p.never = append(p.never, [2]int{reader, b.writer})
		}
	}
}

// known returns the puzzle without its open pairs. What is decided there does not change p.
func (p *puzzle) known() *puzzle {
	links := slices.Clone(p.links)
	for i := range links {
		links[i] = slices.Clip(links[i])
	}
	return &puzzle{links: links, never: slices.Clip(p.never), anti: p.anti}
}

// after returns the puzzle with one more pair decided.
func (p *puzzle) after(a, b *version) *puzzle {
	next := p.known()
	for _, pair := range p.open {
		if pair != [2]*version{a, b} && pair != [2]*version{b, a} {
			next.open = append(next.open, pair)
		}
	}
	next.decide(a, b)
	return next
}

// first reports whether the known order forces one version before another: its writer has a
// path to the other's writer, or to a reader of the other.
func first(o *order, a, b *version) bool {
	return o.before(a.writer, b.writer) || slices.ContainsFunc(b.readers, func(reader int) bool { return o.before(a.writer, reader) })
}

// solve reports whether there is an order: Holds, if so.
func (p *puzzle) solve(b *budget) verdict.Status {
	var o *order
	for progress := true; progress; {
		if !b.spend(p.cost()) {
			return verdict.Unknown
		}
		if o = newOrder(p.links); o.circular() {
			return verdict.Violated
		}
		o.close()
		if slices.ContainsFunc(p.never, func(n [2]int) bool { return o.before(n[1], n[0]) }) {
			return verdict.Violated
		}
		progress = false
		var open [][2]*version
		for i, pair := range p.open {
			if i%pairsAtOnce == 0 && b.spent() {
				return verdict.Unknown
			}
			ab, ba := first(o, pair[0], pair[1]), first(o, pair[1], pair[0])
			switch {
			case ab && ba:
				return verdict.Violated
			case ab:
				p.decide(pair[0], pair[1])
			case ba:
				p.decide(pair[1], pair[0])
			default:
				open = append(open, pair)
			}
			progress = progress || ab || ba
		}
		p.open = open
	}
	if len(p.open) == 0 {
		return verdict.Holds
	}
	return p.guess(o, b)
}

// pairsAtOnce is how many pairs are decided between checks for remaining time.
const pairsAtOnce = 1 << 10

// cost estimates the work of a round, in steps.
func (p *puzzle) cost() int {
	links := len(p.links)
	for i := range p.links {
		links += len(p.links[i])
	}
	return 1 + links*len(p.links)/(1<<12) + len(p.open)/(1<<4)
}

// guess orders the still-open versions by some order that all links allow. If that leads to
// a contradiction, it tries both orders of a pair involved in it.
func (p *puzzle) guess(o *order, b *budget) verdict.Status {
	place := make([]int, len(p.links))
	for at, i := range o.sorts {
		place[i] = at
	}
	trial := p.known()
	for i, pair := range p.open {
		if i%pairsAtOnce == 0 && b.spent() {
			return verdict.Unknown
		}
		if place[pair[0].writer] > place[pair[1].writer] {
			pair[0], pair[1] = pair[1], pair[0]
			p.open[i] = pair
		}
		trial.decide(pair[0], pair[1])
	}
	if !b.spend(trial.cost()) {
		return verdict.Unknown
	}
	part := trial.wrong()
	if part == nil {
		p.links = trial.links
		return verdict.Holds
	}
	at := slices.IndexFunc(p.open, func(pair [2]*version) bool { return part(pair[0], pair[1]) })
	x, y := p.open[at][0], p.open[at][1]
	judged := verdict.Violated
	for _, next := range [...]*puzzle{p.after(y, x), p.after(x, y)} {
		switch next.solve(b) {
		case verdict.Holds:
			p.links = next.links
			return verdict.Holds
		case verdict.Unknown:
			judged = verdict.Unknown
		}
	}
	return judged
}

// wrong returns nil if a puzzle without open pairs is consistent; otherwise a function that
// reports whether ordering one version before another contributes to the contradiction.
func (p *puzzle) wrong() func(a, b *version) bool {
	o := newOrder(p.links)
	if o.circular() {
		component := cycles.Components(p.links, link.end)
		return func(a, b *version) bool {
			in := func(i int) bool { return component[i] == component[b.writer] }
			return in(a.writer) || slices.ContainsFunc(a.readers, func(r int) bool { return r != b.writer && in(r) })
		}
	}
	o.close()
	at := slices.IndexFunc(p.never, func(n [2]int) bool { return o.before(n[1], n[0]) })
	if at < 0 {
		return nil
	}
	from, to := p.never[at][1], p.never[at][0]
	return func(a, b *version) bool {
		return (from == a.writer || o.before(from, a.writer)) && (to == b.writer || o.before(b.writer, to))
	}
}

// single returns a cycle with one anti-dependency that needs no open order.
func (g *serialization) single(part []int, before dependencyKind) *FoundAnomaly {
	if before&rw != 0 {
		return nil // would have been found already
	}
	o := newOrder(g.puzzle(part, before).links)
	o.close()
	var closing []dependency
	for n, i := range part {
		for _, d := range g.out[i] {
			if to, inside := slices.BinarySearch(part, d.to); inside && d.kind == rw && o.before(to, n) {
				closing = append(closing, d)
			}
		}
	}
	return g.shortest(closing, before, g.within(before|rw))
}

// unexplainedTests bounds how often a part of the transactions is looked at.
const unexplainedTests = 2000

// unexplained returns a small part of the transactions that no order of versions
// explains.
func (g *serialization) unexplained(anomaly Anomaly, part []int, before dependencyKind, b *budget) *FoundAnomaly {
	again := b.of(b.all)
	small := shrink.Minimize(part, func(part []int) bool {
		return g.puzzle(part, before).solve(again) == verdict.Violated
	}, shrink.Options{Budget: unexplainedTests}).Items
	small = slices.DeleteFunc(small, func(i int) bool { return i >= len(g.txns) })
	words := make([]string, len(small))
	for n, i := range small {
		words[n] = fmt.Sprintf("%s (%s)", g.who(i), did(&g.txns[i]))
	}
	return g.found(anomaly, "whatever the order of the writes that no read tells, one of these comes before itself: "+strings.Join(words, ", "), small...)
}

// did says what a transaction read and wrote.
func did(op *Operation) string {
	words := make([]string, len(op.Steps))
	for i, step := range op.Steps {
		if step.Read {
			words[i] = "read " + Model{}.told(step.Key, step.Out)
		} else {
			words[i] = fmt.Sprintf("wrote %q to %s", step.In, nameOfKey(step.Key))
		}
	}
	return strings.Join(words, ", ")
}
