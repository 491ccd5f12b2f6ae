package history

import (
	"maps"
	"math"
	"slices"

	"quorumlab/checker/internal/cycles"
	"quorumlab/checker/shrink"
	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
)

// This file checks the isolation levels that forbid anti-dependency cycles. Where the reads do not
// reveal the order of all versions, it builds a polygraph and searches for an order without a
// forbidden cycle.

// checkLevel checks whether the writes to each key can be ordered so that the transactions satisfy
// an isolation level. If no order works, the second result describes an anomaly. level is an index
// into the result of [Levels], committed[i] says whether transaction i committed, and b limits the
// search.
//
// For speed, checkLevel first tries to order the writes by real time, which nearly always works for
// a real database. That attempt ignores the times of the transactions in outOfOrder, because those
// are already known to contradict real time.
func (g *dependencyGraph) checkLevel(level int, committed []bool, outOfOrder History, b *budget) (verdict.Status, *finding) {
	kinds, fallback := ww|wr|rw, g2Item // the kinds of edge that must not form a cycle, and the anomaly to report
	switch level {
	case strictSerializable:
		if g.sessionOrder {
			return g.withSessionOrder(committed).solve(kinds|rt, g2Item+processSuffix, b)
		}
		return g.withRealTime(committed, nil).solve(kinds|rt, g2Item+realtimeSuffix, b)
	case consistentView: // A cycle may not contain exactly one rw edge either.
		kinds, fallback = ww|wr, gSingle
		if found := g.findLostUpdate(); found != nil {
			return verdict.Violated, found
		}
	}
	untimed := map[int]bool{}
	for range maxRealTimeRounds {
		for i := range outOfOrder {
			untimed[outOfOrder[i].ID] = true
		}
		status, found := g.withRealTime(committed, untimed).solve(kinds|rt, fallback, b)
		if status == verdict.Holds {
			return verdict.Holds, nil
		}
		if status == verdict.Unknown {
			break
		}
		outOfOrder = found.Counterexample
		if part := g.indicesOf(outOfOrder); g.buildPolygraph(part, kinds).solve(b) == verdict.Violated {
			return verdict.Violated, g.explainUnsolvable(part, kinds, fallback, b) // The violation does not depend on real time.
		}
		if !slices.ContainsFunc(outOfOrder, func(op Operation) bool { return !untimed[op.ID] }) {
			break
		}
	}
	return g.solve(kinds, fallback, b)
}

// maxRealTimeRounds limits how often the check of an isolation level tries to order the writes by
// real time, which is fast, before it falls back to the general search.
const maxRealTimeRounds = 5

// solve searches for a version order (an order of the writes to each key) under which the
// dependencies between transactions form no cycle. Only dependencies of the given kinds count. If
// every order has a cycle, solve returns Violated and the isolation anomaly. If one cycle occurs in
// all orders, that cycle determines the type of anomaly; otherwise the type is `fallback`. b limits
// the work of the search.
func (g *dependencyGraph) solve(kinds dependencyKind, fallback Anomaly, b *budget) (verdict.Status, *finding) {
	if found := g.findCycle(kinds); found != nil {
		return verdict.Violated, found
	}
	status := verdict.Holds
	for _, part := range g.independentParts() {
		// Try the stricter problem with rw edges first. It is solved faster, because more of its
		// order is forced.
		if kinds&rw == 0 && g.buildPolygraph(part, kinds|rw).solve(b) == verdict.Holds {
			continue
		}
		switch g.buildPolygraph(part, kinds).solve(b) {
		case verdict.Unknown:
			status = verdict.Unknown
		case verdict.Violated:
			return verdict.Violated, g.explainUnsolvable(part, kinds, fallback, b)
		}
	}
	return status, nil
}

// indicesOf returns the indices in g.txns of the given transactions, in increasing order.
func (g *dependencyGraph) indicesOf(txns History) []int {
	var places []int
	in := txns.idSet()
	for i := range g.txns {
		if in[g.txns[i].ID] {
			places = append(places, i)
		}
	}
	return places
}

// explainUnsolvable builds the report for transactions that violate an isolation level however
// their writes are ordered. part holds their indices in g, and kinds says which dependencies must
// not form a cycle. If the same cycle exists in every order, the report shows that cycle. Otherwise
// the report lists a small subset of the transactions, and names the anomaly `fallback`. b limits
// the work.
func (g *dependencyGraph) explainUnsolvable(part []int, kinds dependencyKind, fallback Anomaly, b *budget) *finding {
	if found := g.findCycle(kinds); found != nil {
		return found
	}
	if found := g.findGSingle(part, kinds); found != nil {
		return found
	}
	return g.minimizeUnsolvable(fallback, part, kinds, b)
}

// findLostUpdate returns an anomaly if two transactions read the same version of a key and both
// wrote that key, and nil otherwise. Whichever of them came second missed the other's write.
func (g *dependencyGraph) findLostUpdate() *finding {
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
				detail := i18n.New("history.isolation.lost-update", "First", g.describeTxn(first), "Second", g.describeTxn(reader),
					"Key", g.model.keyName(v.key), "Value", Value{Text: v.text, Present: v.writer != initialWriter}.describeState())
				return g.newFinding(lostUpdate, detail, first, reader)
			}
		}
	}
	return nil
}

// withRealTime returns a new dependency graph with the additional constraints of real time: a
// transaction that ended before another began must precede it. Real time also orders those versions
// of a key whose order no read reveals. committed says which transactions count as committed. The
// times of the transactions whose IDs are in untimed are ignored.
func (g *dependencyGraph) withRealTime(committed []bool, untimed map[int]bool) *dependencyGraph {
	over := make([]int64, len(g.txns)) // the time by which each transaction had certainly taken effect
	for i := range g.txns {
		if over[i] = Never; g.txns[i].Outcome == OK {
			over[i] = g.txns[i].Return
		}
	}
	for _, order := range g.orders {
		for _, v := range slices.Concat(order[1:]...) {
			for _, reader := range v.readers {
				if !untimed[g.txns[reader].ID] {
					over[v.writer] = min(over[v.writer], g.txns[reader].Return)
				}
			}
		}
	}
	var orders []versionOrder
	for _, order := range g.orders {
		var timed versionOrder
		for _, group := range order {
			if len(group) == 1 || slices.ContainsFunc(group, func(v *version) bool { return untimed[g.txns[v.writer].ID] }) {
				timed = append(timed, group)
				continue
			}
			latest := int64(math.MinInt64)
			for i, v := range group { // The group is sorted by invocation.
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
		if committed[i] && !untimed[g.txns[i].ID] {
			counted = append(counted, i)
		}
	}
	timed.addRealTimeEdges(counted)
	return timed
}

// withSessionOrder returns a copy of the dependency graph with extra edges that order each client
// session's committed transactions. committed[i] says whether transaction i committed.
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

// independentParts splits the dependency graph into sets of vertices that can be checked
// separately. No dependency cycle can span two sets, however the keys' versions are ordered.
func (g *dependencyGraph) independentParts() [][]int {
	out := slices.Clone(g.out)
	for i := range out {
		out[i] = slices.Clip(out[i])
	}
	for _, order := range g.orders {
		for _, group := range order {
			for i, v := range group {
				if len(group) > 1 { // A ring of edges stands for every possible order of the group.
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

// buildPolygraph expresses the search for an order of each key's writes as a polygraph: a graph
// with fixed edges, plus open choices between edges. The polygraph covers a subset of g's vertices,
// and part[i] becomes its vertex i. A dependency from a to b becomes a fixed edge if it is of one
// of the given kinds. Any other dependency from a to b only forbids a path from b to a.
func (g *dependencyGraph) buildPolygraph(part []int, kinds dependencyKind) *polygraph {
	p := &polygraph{edges: make([][]edge, len(part)), antiDependenciesAreEdges: kinds&rw != 0}
	local := make(map[int]int, len(part))
	for n, i := range part {
		local[i] = n
	}
	for n, i := range part {
		for _, d := range g.out[i] {
			if to, inside := local[d.to]; inside && d.kind&kinds != 0 {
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

// findGSingle looks for Adya's anomaly G-single, a dependency cycle with exactly one
// anti-dependency. part holds the indices of the transactions to search, and kinds selects the
// types of the cycle's other edges. The cycle must exist however the keys' versions are ordered.
// findGSingle returns nil if there is none.
func (g *dependencyGraph) findGSingle(part []int, kinds dependencyKind) *finding {
	if kinds&rw != 0 {
		return nil // findCycle would have found such a cycle already.
	}
	o := newPartialOrder(g.buildPolygraph(part, kinds).edges)
	o.computeClosure()
	var closing []dependency
	for n, i := range part {
		for _, d := range g.out[i] {
			if to, inside := slices.BinarySearch(part, d.to); inside && d.kind == rw && o.before(to, n) {
				closing = append(closing, d)
			}
		}
	}
	return g.shortestCycle(closing, kinds, g.components(kinds|rw))
}

// maxIsolationShrinkTests limits the number of subsets of transactions that are tested while
// shrinking a counterexample to an isolation level.
const maxIsolationShrinkTests = 2000

// minimizeUnsolvable shrinks a counterexample to an isolation level. part holds the indices of
// transactions that have a dependency cycle however their writes are ordered; kinds says which
// dependencies count. The result is a small subset that still has such a cycle, labelled with the
// given anomaly. b limits the work.
func (g *dependencyGraph) minimizeUnsolvable(anomaly Anomaly, part []int, kinds dependencyKind, b *budget) *finding {
	again := b.withLimit(b.limit)
	small := shrink.Minimize(part, func(part []int) bool {
		return g.buildPolygraph(part, kinds).solve(again) == verdict.Violated
	}, shrink.Options{MaxTests: maxIsolationShrinkTests}).Items
	small = slices.DeleteFunc(small, func(i int) bool { return i >= len(g.txns) })
	txns := make([]i18n.Message, len(small))
	for n, i := range small {
		txns[n] = i18n.New("history.txn-actions", "Txn", g.describeTxn(i), "Actions", describeMicroOps(&g.txns[i]))
	}
	return g.newFinding(anomaly, i18n.New("history.isolation.no-version-order", "Txns", i18n.Clauses(txns...)), small...)
}

// describeMicroOps lists the reads and writes of a transaction, as in "read x = [1], wrote 2 to y".
func describeMicroOps(txn *Operation) i18n.Message {
	actions := make([]i18n.Message, len(txn.MicroOps))
	for i, micro := range txn.MicroOps {
		if micro.Read {
			actions[i] = i18n.New("history.action.read", "Result", Model{}.describeRead(micro.Key, micro.Out))
		} else {
			actions[i] = i18n.New("history.action.write", "Value", Some(micro.In).describe(), "Key", keyName(micro.Key))
		}
	}
	return i18n.List(actions...)
}
