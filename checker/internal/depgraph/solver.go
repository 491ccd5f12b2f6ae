package depgraph

import (
	"cmp"
	"math"
	"slices"
)

// This file searches for an order of the open versions. The topological order of the graph always
// suggests one. Only where that order leads to a forbidden cycle does the search fix the order of a
// pair of versions, which adds edges to the graph. After a contradiction it takes back only the last
// decision that is to blame, and what followed from it (Ginsberg, "Dynamic backtracking", 1993), so
// that independent parts of a history do not multiply the work.

// pair says that one open version of a key precedes another.
type pair struct{ first, second *Version }

func (p pair) reversed() pair { return pair{p.second, p.first} }

// assignment is a pair whose order the search has fixed.
type assignment struct {
	pair
	// reason says why the pair has this order. The reason of a decision is the decision itself.
	reason *proof
	// serial numbers the assignments in the order in which they were made.
	serial int
	// dependents lists the assignments that must be taken back with this decision, including itself.
	dependents []*assignment
}

// proof shows that some order of versions leads to a forbidden cycle.
type proof struct {
	// cycle is nil if the proof only combines its premises.
	cycle []Dependency
	// premises holds the proofs that this one builds on.
	premises []*proof
	// decisions holds the decisions that the proof assumes, sorted by serial.
	decisions []*assignment
}

// newProof returns a proof that assumes the decisions of its premises.
func newProof(cycle []Dependency, premises ...*proof) *proof {
	p := &proof{cycle: cycle, premises: premises}
	for _, premise := range premises {
		p.decisions = append(p.decisions, premise.decisions...)
	}
	slices.SortFunc(p.decisions, func(a, b *assignment) int { return cmp.Compare(a.serial, b.serial) })
	p.decisions = slices.Compact(p.decisions)
	return p
}

// cycles returns the cycles of the proof and of all its premises, the nearest first.
func (p *proof) cycles() [][]Dependency {
	var all [][]Dependency
	isListed := map[*proof]bool{}
	for queue := []*proof{p}; len(queue) > 0; queue = queue[1:] {
		if next := queue[0]; !isListed[next] {
			isListed[next], queue = true, append(queue, next.premises...)
			if next.cycle != nil {
				all = append(all, next.cycle)
			}
		}
	}
	return all
}

// solver holds the state of the search.
type solver struct {
	*graph
	// assigned holds the current assignments, and numAssignments counts all that were ever made.
	assigned       map[pair]*assignment
	numAssignments int
	// onMove, if not nil, is called for each transaction that has moved in the topological order.
	onMove func(txn int32)
	// refutation is not nil once every order is known to lead to a forbidden cycle.
	refutation *proof
	// hasSkippedG0 is true if the search has passed over orders with a cycle of WW. It keeps the graph
	// acyclic, and it never interleaves the open appends of two transactions.
	hasSkippedG0 bool
}

// newSolver returns a solver for a graph that is sorted topologically.
func newSolver(g *graph) *solver {
	g.index()
	g.added = make([]*addedArcs, len(g.position))
	s := &solver{graph: g, assigned: map[pair]*assignment{}}
	s.sortOpenVersions()
	return s
}

// isRunning reports whether the search has neither failed nor been stopped.
func (s *solver) isRunning() bool { return s.refutation == nil && s.charge(0) }

// committedAt returns the position of the commit of a version's writer.
func (s *solver) committedAt(v *Version) int32 { return s.position[s.commit(v.Writer)] }

// sortOpenVersions arranges the open versions in the topological order of their writers.
func (s *solver) sortOpenVersions() {
	for _, order := range s.Orders {
		open := order.Versions[order.Known:]
		slices.SortFunc(open, func(a, b *Version) int { return cmp.Compare(s.committedAt(a), s.committedAt(b)) })
		for i, v := range open {
			v.index = int32(order.Known + i)
		}
	}
}

// eachEdge calls visit for the edges that follow from the order of a pair.
func (s *solver) eachEdge(p pair, visit func(from, to int32, kind Kind)) {
	writer := p.second.Writer
	visit(s.commit(p.first.Writer), s.start(writer), WW)
	for _, reader := range p.first.Readers {
		if s.kinds&RW != 0 && reader != writer {
			visit(s.start(reader), s.commit(writer), RW)
		}
	}
}

// refute returns a proof that the order of a pair closes a cycle, or nil if it does not.
func (s *solver) refute(p pair) *proof {
	for _, kind := range [...]Kind{WW, RW} {
		var sources []int32
		var target, high, source int32
		s.eachEdge(p, func(from, to int32, k Kind) {
			if k == kind && s.position[from] > s.position[to] {
				sources, target, high = append(sources, from), to, max(high, s.position[from])
			}
		})
		if len(sources) == 0 {
			continue
		}
		isSource := func(v int32) bool { // The readers are sorted, and so are the sources.
			_, isFound := slices.BinarySearch(sources, v)
			source = v
			return isFound
		}
		s.work = 0
		path := s.findPath(target, isSource, func(v int32) bool { return s.position[v] <= high }, math.MaxInt)
		if s.charge(s.work + len(p.first.Readers)); path == nil {
			continue
		}
		var premises []*proof
		for _, edge := range path {
			if edge.cause != nil {
				premises = append(premises, edge.cause.reason)
			}
		}
		s.hasSkippedG0 = true
		return newProof(s.toCycle(append(path, step{source, kind, &assignment{pair: p}})), premises...)
	}
	return nil
}

// assignmentCost is the work of an assignment, apart from its searches, in visited edges.
const assignmentCost = 128

// assign fixes the order of a pair, which must not close a cycle. A nil reason makes it a decision.
func (s *solver) assign(p pair, reason *proof) {
	s.numAssignments++
	a := &assignment{pair: p, reason: reason, serial: s.numAssignments}
	if reason == nil {
		a.reason = &proof{decisions: []*assignment{a}}
	}
	for _, decision := range a.reason.decisions {
		decision.dependents = append(decision.dependents, a)
	}
	s.assigned[p] = a
	s.charge(assignmentCost + 8*len(a.reason.decisions))
	s.eachEdge(p, func(from, to int32, kind Kind) {
		for _, v := range s.addEdge(from, to, kind, a) {
			if s.onMove != nil && s.isTxn(v) {
				s.onMove(v >> s.shift)
			}
		}
	})
}

// force fixes the order of a pair for the given reason, and backtracks if that closes a cycle.
func (s *solver) force(p pair, reason *proof) {
	if against := s.refute(p); against != nil {
		s.backtrack(newProof(nil, against, reason))
		return
	}
	s.assign(p, reason)
}

// backtrack reverses the last decision that a contradiction assumes. If it assumes none, the search
// has failed.
func (s *solver) backtrack(contradiction *proof) {
	last := len(contradiction.decisions) - 1
	if last < 0 {
		s.refutation = contradiction
		return
	}
	decision := contradiction.decisions[last]
	for _, a := range decision.dependents {
		if s.assigned[a.pair] == a {
			delete(s.assigned, a.pair)
			s.eachEdge(a.pair, func(from, to int32, _ Kind) { s.removeEdges(from, to, a) })
		}
	}
	decision.dependents = nil
	s.force(decision.reversed(), &proof{premises: []*proof{contradiction}, decisions: contradiction.decisions[:last]})
}

// neighborQueue holds the open versions that must be compared with the next version of their key.
type neighborQueue struct {
	*solver
	// pending holds the versions that may have changed, and undecided those at which both orders
	// were possible. The search decides only if pending is empty, since forced orders are never wrong.
	pending, undecided []*Version
	// isPending holds the versions in pending.
	isPending map[*Version]bool
}

// orderNeighbors searches for an order of the open versions in which the graph, which includes RW,
// has no cycle. That is so if all edges between neighboring versions agree with the topological order.
func (s *solver) orderNeighbors() {
	q := &neighborQueue{solver: s, isPending: map[*Version]bool{}}
	s.onMove = func(txn int32) {
		for _, v := range s.written.of(txn) {
			q.push(v)
			q.push(s.Orders[v.order].Versions[v.index-1])
		}
		for _, v := range s.read.of(txn) {
			q.push(v)
		}
	}
	for txn := int32(len(s.Txns)) - 1; txn >= 0; txn-- {
		for _, v := range s.written.of(txn) {
			if p, isOpen := q.pairAt(v); isOpen && !q.isSatisfied(p) {
				q.push(v)
			}
		}
	}
	for s.isRunning() {
		if last := len(q.pending) - 1; last >= 0 {
			v := q.pending[last]
			q.pending = q.pending[:last]
			delete(q.isPending, v)
			q.repair(v, false)
		} else if len(q.undecided) > 0 {
			v := q.undecided[0]
			q.undecided = q.undecided[1:]
			q.repair(v, true)
		} else {
			return
		}
	}
}

// push adds a version to the pending ones if it is open.
func (q *neighborQueue) push(v *Version) {
	if q.isOpen(v) && !q.isPending[v] {
		q.isPending[v], q.pending = true, append(q.pending, v)
	}
}

// pairAt returns a version with the next one, and whether there is a next one and both are open.
func (q *neighborQueue) pairAt(v *Version) (pair, bool) {
	versions := q.Orders[v.order].Versions
	if !q.isOpen(v) || int(v.index)+1 == len(versions) {
		return pair{}, false
	}
	return pair{v, versions[v.index+1]}, true
}

// isSatisfied reports whether all edges of a pair agree with the topological order.
func (q *neighborQueue) isSatisfied(p pair) bool {
	isForward := true
	q.eachEdge(p, func(from, to int32, _ Kind) { isForward = isForward && q.position[from] < q.position[to] })
	return isForward
}

// repair makes a version agree with the next one. If both of their orders are possible and
// mayDecide is false, it puts that off.
func (q *neighborQueue) repair(v *Version, mayDecide bool) {
	p, isOpen := q.pairAt(v)
	if q.charge(2); !isOpen || q.isSatisfied(p) {
		return
	}
	if q.committedAt(p.first) > q.committedAt(p.second) {
		versions := q.Orders[v.order].Versions
		versions[v.index], versions[v.index+1] = p.second, v
		p.second.index, v.index = v.index, v.index+1
		q.push(versions[p.second.index-1])
		q.push(p.second)
	} else if against := q.refute(p); against != nil {
		q.force(p.reversed(), against)
	} else if against := q.refute(p.reversed()); against != nil || mayDecide {
		q.assign(p, against)
	} else {
		q.undecided = append(q.undecided, v)
		return
	}
	q.push(v)
}

// exclude changes the assignments so that not all of the pairs keep their order, because together
// they lead to the given forbidden cycle.
func (s *solver) exclude(cycle []Dependency, pairs []pair) {
	var premises []*proof
	var free []pair
	s.hasSkippedG0 = s.hasSkippedG0 || s.IsLists && len(pairs) > 0
	for _, p := range pairs {
		if s.assigned[p.reversed()] != nil || !s.charge(1) {
			return // The search has changed the order since the cycle was found.
		}
		if a := s.assigned[p]; a != nil {
			premises = append(premises, a.reason)
		} else if against := s.refute(p.reversed()); against != nil {
			premises = append(premises, against)
		} else if !slices.Contains(free, p) {
			free = append(free, p)
		}
		if len(free) > 1 {
			break // The search has to decide, and needs no proof for that.
		}
	}
	switch len(free) {
	case 0:
		s.backtrack(newProof(cycle, premises...))
	case 1:
		s.assign(free[0].reversed(), newProof(cycle, premises...))
	default:
		s.assign(free[0].reversed(), nil)
	}
}

// removeCycles searches for an order of the open versions that satisfies a rule which allows some
// cycles with RW. The graph has no RW then, and those cycles are looked for separately.
func (s *solver) removeCycles(rule Rule) {
	for before := -1; before != s.numAssignments && s.isRunning(); {
		if before >= 0 {
			s.charge(len(s.written.items) + len(s.read.items))
			s.sortOpenVersions()
		}
		before = s.numAssignments
		if rule.ForbidsLostUpdates {
			s.excludeLostUpdates()
		}
		if rule.Class >= VanishedTxns && before == s.numAssignments {
			s.excludeMissedWrites(rule, &missedSearch{class: rule.Class})
		}
		if rule.SessionClass != NoCycles && before == s.numAssignments && s.isRunning() {
			s.excludeMissedWrites(rule, &missedSearch{class: rule.SessionClass, seesSession: true})
		}
		if rule.Selects != nil && before == s.numAssignments && s.isRunning() {
			s.excludeSelectedCycles(rule)
		}
	}
}
