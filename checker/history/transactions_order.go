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

// checkLevel reports whether the transactions satisfy a level under some order of all versions,
// and if not, why.
//
// Most transactions of a real store follow each other in real time, and an order that also
// respects real time is found quickly. So it is tried first, ignoring the times of
// transactions known to contradict it (late); each round may add more.
func (g *dependencyGraph) checkLevel(level int, committed []bool, late History, b *budget) (verdict.Status, *FoundAnomaly) {
	before, open := ww|wr|rw, g2Item // what must not lead in a cycle
	switch level {
	case strictSerializable:
		if g.sessionOrder {
			return g.withSessionOrder(committed).solve(before|rt, g2Item+processSuffix, b)
		}
		return g.withRealTime(committed, nil).solve(before|rt, g2Item+realtimeSuffix, b)
	case consistentView: // likewise, and a single rw must not close one
		before, open = ww|wr, gSingle
		if found := g.findLostUpdate(); found != nil {
			return verdict.Violated, found
		}
	}
	timeless := map[int]bool{}
	for range maxRealTimeRounds {
		for i := range late {
			timeless[late[i].ID] = true
		}
		status, found := g.withRealTime(committed, timeless).solve(before|rt, open, b)
		if status == verdict.Holds {
			return verdict.Holds, nil
		}
		if status == verdict.Unknown {
			break
		}
		late = found.Counterexample
		if part := g.indicesOf(late); g.buildPolygraph(part, before).solve(b) == verdict.Violated {
			return verdict.Violated, g.explainUnsolvable(part, before, open, b) // without any time
		}
		if !slices.ContainsFunc(late, func(op Operation) bool { return !timeless[op.ID] }) {
			break
		}
	}
	return g.solve(before, open, b)
}

// maxRealTimeRounds bounds the rounds of judge.
const maxRealTimeRounds = 5

// solve looks for an order of the versions, part by part.
func (g *dependencyGraph) solve(before dependencyKind, open Anomaly, b *budget) (verdict.Status, *FoundAnomaly) {
	if found := g.findCycle(before); found != nil {
		return verdict.Violated, found
	}
	status := verdict.Holds
	for _, part := range g.independentParts() {
		// A stricter order is found sooner, because more of it follows from the rest.
		if before&rw == 0 && g.buildPolygraph(part, before|rw).solve(b) == verdict.Holds {
			continue
		}
		switch g.buildPolygraph(part, before).solve(b) {
		case verdict.Unknown:
			status = verdict.Unknown
		case verdict.Violated:
			return verdict.Violated, g.explainUnsolvable(part, before, open, b)
		}
	}
	return status, nil
}

// indicesOf returns where transactions are in the graph, in order.
func (g *dependencyGraph) indicesOf(counterexample History) []int {
	var places []int
	in := counterexample.idSet()
	for i := range g.txns {
		if in[g.txns[i].ID] {
			places = append(places, i)
		}
	}
	return places
}

// explainUnsolvable says why no order of versions explains a part of the transactions: by a cycle if
// there is one in any order.
func (g *dependencyGraph) explainUnsolvable(part []int, before dependencyKind, open Anomaly, b *budget) *FoundAnomaly {
	if found := g.findCycle(before); found != nil {
		return found
	}
	if found := g.findGSingle(part, before); found != nil {
		return found
	}
	return g.minimizeUnsolvable(open, part, before, b)
}

// findLostUpdate looks for two transactions that read the same version and replaced it:
// whichever was first, the other did not see it.
func (g *dependencyGraph) findLostUpdate() *FoundAnomaly {
	for _, order := range g.orders {
		for _, v := range slices.Concat(order...) {
			first := initialWriter
			for _, reader := range v.readers {
				if _, writes := lastWrite(g.txns[reader].MicroOps, v.key); !writes {
					continue
				}
				if first == initialWriter {
					first = reader
					continue
				}
				saw := "nothing of " + g.model.nameOf(v.key)
				if v.writer != initialWriter {
					saw = fmt.Sprintf("%q as the last of %s", v.text, g.model.nameOf(v.key))
				}
				return g.newFinding(lostUpdate, fmt.Sprintf("%s and %s both read %s and then wrote to it; whichever was first, the other did not see that",
					g.who(first), g.who(reader), saw), first, reader)
			}
		}
	}
	return nil
}

// withRealTime returns the graph with real time, as links and as an order of versions, except for
// the transactions with the given IDs.
func (g *dependencyGraph) withRealTime(committed []bool, timeless map[int]bool) *dependencyGraph {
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
	timed := g.buildGraph(orders)
	timed.suffix = realtimeSuffix
	var counted []int
	for i := range g.txns {
		if committed[i] && !timeless[g.txns[i].ID] {
			counted = append(counted, i)
		}
	}
	timed.addRealTimeEdges(counted)
	return timed
}

// withSessionOrder returns the graph with the order of each session.
func (g *dependencyGraph) withSessionOrder(committed []bool) *dependencyGraph {
	ordered := g.buildGraph(g.orders)
	ordered.suffix = processSuffix
	sessions := map[uint64][]int{}
	for i := range g.txns {
		if committed[i] {
			sessions[g.txns[i].Session] = append(sessions[g.txns[i].Session], i)
		}
	}
	for _, session := range slices.Sorted(maps.Keys(sessions)) {
		ordered.addRealTimeEdges(sessions[session])
	}
	return ordered
}

// independentParts returns the sets of transactions within which there can be a cycle, whatever
// the order of the versions: each can be judged by itself.
func (g *dependencyGraph) independentParts() [][]int {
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

// polygraph asks for an order of versions. Its transactions are numbered from 0. Once it is
// solved, its links give the order.
type polygraph struct {
	edges [][]edge // what comes before what
	// forbiddenBackPaths holds links that must not close a cycle: the second transaction must not
	// lead to the first.
	forbiddenBackPaths [][2]int
	choices            [][2]*version // pairs of one key that can come in either order
	// antiDependenciesAreEdges means that anti-dependencies are links; otherwise they are in never.
	antiDependenciesAreEdges bool
}

func (g *dependencyGraph) buildPolygraph(part []int, before dependencyKind) *polygraph {
	p := &polygraph{edges: make([][]edge, len(part)), antiDependenciesAreEdges: before&rw != 0}
	local := make(map[int]int, len(part))
	for n, i := range part {
		local[i] = n
	}
	for n, i := range part {
		for _, d := range g.out[i] {
			if to, inside := local[d.to]; inside && d.kind&before != 0 {
				p.edges[n] = append(p.edges[n], edge{from: n, to: to})
			} else if inside {
				p.forbiddenBackPaths = append(p.forbiddenBackPaths, [2]int{n, to})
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
					p.choices = append(p.choices, [2]*version{other, own})
				}
				versions = append(versions, own)
			}
		}
	}
	return p
}

// orderVersions puts one version before another one.
func (p *polygraph) orderVersions(a, b *version) {
	add := func(from int) { p.edges[from] = append(p.edges[from], edge{from: from, to: b.writer}) }
	add(a.writer)
	for _, reader := range a.readers {
		switch {
		case reader == b.writer:
		case p.antiDependenciesAreEdges:
			add(reader)
		default:
			p.forbiddenBackPaths = append(p.forbiddenBackPaths, [2]int{reader, b.writer})
		}
	}
}

// withoutChoices returns the puzzle without its open pairs. What is decided there does not change p.
func (p *polygraph) withoutChoices() *polygraph {
	links := slices.Clone(p.edges)
	for i := range links {
		links[i] = slices.Clip(links[i])
	}
	return &polygraph{edges: links, forbiddenBackPaths: slices.Clip(p.forbiddenBackPaths), antiDependenciesAreEdges: p.antiDependenciesAreEdges}
}

// withChoice returns the puzzle with one more pair decided.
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

// mustPrecede reports whether the known order forces one version before another: its writer has a
// path to the other's writer, or to a reader of the other.
func mustPrecede(o *partialOrder, a, b *version) bool {
	return o.before(a.writer, b.writer) || slices.ContainsFunc(b.readers, func(reader int) bool { return o.before(a.writer, reader) })
}

// solve reports whether there is an order: Holds, if so.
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
		if slices.ContainsFunc(p.forbiddenBackPaths, func(n [2]int) bool { return o.before(n[1], n[0]) }) {
			return verdict.Violated
		}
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

// choicesPerBudgetCheck is how many pairs are decided between checks for remaining time.
const choicesPerBudgetCheck = 1 << 10

// cost estimates the work of a round, in steps.
func (p *polygraph) cost() int {
	links := len(p.edges)
	for i := range p.edges {
		links += len(p.edges[i])
	}
	return 1 + links*len(p.edges)/(1<<12) + len(p.choices)/(1<<4)
}

// guess orders the still-open versions by some order that all links allow. If that leads to
// a contradiction, it tries both orders of a pair involved in it.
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
	part := trial.findConflict()
	if part == nil {
		p.edges = trial.edges
		return verdict.Holds
	}
	at := slices.IndexFunc(p.choices, func(pair [2]*version) bool { return part(pair[0], pair[1]) })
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

// findConflict returns nil if a puzzle without open pairs is consistent; otherwise a function that
// reports whether ordering one version before another contributes to the contradiction.
func (p *polygraph) findConflict() func(a, b *version) bool {
	o := newPartialOrder(p.edges)
	if o.hasCycle() {
		component := cycles.Components(p.edges, edge.target)
		return func(a, b *version) bool {
			in := func(i int) bool { return component[i] == component[b.writer] }
			return in(a.writer) || slices.ContainsFunc(a.readers, func(r int) bool { return r != b.writer && in(r) })
		}
	}
	o.computeClosure()
	at := slices.IndexFunc(p.forbiddenBackPaths, func(n [2]int) bool { return o.before(n[1], n[0]) })
	if at < 0 {
		return nil
	}
	from, to := p.forbiddenBackPaths[at][1], p.forbiddenBackPaths[at][0]
	return func(a, b *version) bool {
		return (from == a.writer || o.before(from, a.writer)) && (to == b.writer || o.before(b.writer, to))
	}
}

// findGSingle returns a cycle with one anti-dependency that needs no open order.
func (g *dependencyGraph) findGSingle(part []int, before dependencyKind) *FoundAnomaly {
	if before&rw != 0 {
		return nil // would have been found already
	}
	o := newPartialOrder(g.buildPolygraph(part, before).edges)
	o.computeClosure()
	var closing []dependency
	for n, i := range part {
		for _, d := range g.out[i] {
			if to, inside := slices.BinarySearch(part, d.to); inside && d.kind == rw && o.before(to, n) {
				closing = append(closing, d)
			}
		}
	}
	return g.shortestCycle(closing, before, g.components(before|rw))
}

// maxIsolationShrinkTests bounds how often a part of the transactions is looked at.
const maxIsolationShrinkTests = 2000

// minimizeUnsolvable returns a small part of the transactions that no order of versions
// explains.
func (g *dependencyGraph) minimizeUnsolvable(anomaly Anomaly, part []int, before dependencyKind, b *budget) *FoundAnomaly {
	again := b.withLimit(b.limit)
	small := shrink.Minimize(part, func(part []int) bool {
		return g.buildPolygraph(part, before).solve(again) == verdict.Violated
	}, shrink.Options{MaxTests: maxIsolationShrinkTests}).Items
	small = slices.DeleteFunc(small, func(i int) bool { return i >= len(g.txns) })
	words := make([]string, len(small))
	for n, i := range small {
		words[n] = fmt.Sprintf("%s (%s)", g.who(i), did(&g.txns[i]))
	}
	return g.newFinding(anomaly, "whatever the order of the writes that no read tells, one of these comes before itself: "+strings.Join(words, ", "), small...)
}

// did says what a transaction read and wrote.
func did(op *Operation) string {
	words := make([]string, len(op.MicroOps))
	for i, step := range op.MicroOps {
		if step.Read {
			words[i] = "read " + Model{}.told(step.Key, step.Out)
		} else {
			words[i] = fmt.Sprintf("wrote %q to %s", step.In, nameOfKey(step.Key))
		}
	}
	return strings.Join(words, ", ")
}
