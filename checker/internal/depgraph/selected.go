package depgraph

import "slices"

// This file finds the cycles that Rule.Selects forbids. If a rule allows a severe anomaly but
// forbids a milder one, the shortest cycle may be allowed while a longer one is not. So the search
// lists the simple cycles, the shortest first. As in Adya's graph, WW and RW lead only to the next
// version of a key. Where one transaction depends on another in several ways, only the most severe
// counts: WW, then WR, and then either RW or the order in time. The exception is that a cycle of only
// WW and the order in time counts although a WR runs beside it, because G0 is defined without reads.

// cycleSearch lists the simple cycles of the strongly connected components.
type cycleSearch struct {
	*solver
	rule Rule
	// members holds the transactions of the component that is being searched, in ascending order.
	members []int32
	// out holds, for each transaction, its most severe dependency to each other one in its component.
	out [][]Dependency
	// between holds all WW, WR and RW dependencies between two transactions of a component.
	between map[[2]int32][]Dependency
	// path is the beginning of a cycle, and isOnPath marks its transactions.
	path     []Dependency
	isOnPath []bool
	// isCut is true if a path was abandoned because of its length.
	isCut bool
}

// rebuildCost is the work, in visited edges, that one read or write adds to a new cycleSearch.
const rebuildCost = 32

// excludeSelectedCycles excludes the current order of the open versions in each strongly connected
// component in which it leads to a cycle that rule.Selects forbids.
func (s *solver) excludeSelectedCycles(rule Rule) {
	full := &graph{History: s.History, kinds: WW | WR | RW | rule.SelectedOrder, spend: s.spend}
	if full.build(true); full.isStopped {
		s.isStopped = true
		return
	}
	component := full.components()
	c := newCycleSearch(s, rule, component)
	members := newTable(len(component)+1, func(add func(int32, int32)) {
		for txn := range s.Txns {
			add(int32(component[txn]), int32(txn))
		}
	})
	// All components are searched for short cycles first, so that a large one cannot use up the
	// work before a small one is looked at.
	var open [][]int32
	for i := range int32(len(component) + 1) {
		if len(members.of(i)) > 1 {
			open = append(open, members.of(i))
		}
	}
	before := s.numAssignments
	for length := 2; len(open) > 0 && s.isRunning(); length++ {
		open = slices.DeleteFunc(open, func(members []int32) bool { return !s.isRunning() || c.searchComponent(members, length) })
	}
	if s.numAssignments != before && s.refutation == nil {
		s.charge(rebuildCost * (len(s.written.items) + len(s.read.items)))
	}
}

// newCycleSearch returns a search in the current order of the open versions. component holds the
// number of each transaction's strongly connected component.
func newCycleSearch(s *solver, rule Rule, component []int) *cycleSearch {
	c := &cycleSearch{
		solver: s, rule: rule, out: make([][]Dependency, len(s.Txns)), between: map[[2]int32][]Dependency{}, isOnPath: make([]bool, len(s.Txns)),
	}
	record := func(d Dependency) {
		if component[d.From] != component[d.To] {
			return
		}
		ends, out := [2]int32{d.From, d.To}, c.out[d.From]
		if c.between[ends] = append(c.between[ends], d); len(c.between[ends]) == 1 {
			c.out[d.From] = append(out, d)
		} else if at := slices.IndexFunc(out, func(o Dependency) bool { return o.To == d.To }); d.Kind < out[at].Kind {
			out[at] = d
		}
	}
	s.eachDependency(true, record)
	for _, b := range s.bundles(true) {
		for i := 0; i < len(b.versions) && s.charge(len(b.readers)); i++ {
			for _, reader := range b.readers {
				record(b.dependency(reader, b.versions[i]))
			}
		}
	}
	return c
}

// searchComponent looks for forbidden cycles of the given length, and excludes the orders that lead
// to them. It goes on after the first, because a later one may exist in every order and end the whole
// search. It reports whether it is done with the component.
func (c *cycleSearch) searchComponent(members []int32, length int) bool {
	c.members, c.isCut = members, false
	isFound := false
	for i := 0; i < len(members) && c.refutation == nil && !c.isStopped; i++ {
		if cycle := c.extend(members[i], members[i], length); cycle != nil {
			c.exclude(cycle, c.pairsBehind(cycle))
			isFound = true
		}
	}
	return isFound || !c.isCut
}

// extend returns a forbidden cycle that continues the path from the transaction last with the given
// number of dependencies, or nil. first is the start of the path, and was invoked after all its other
// transactions. That leaves few transactions to which the order in time can lead.
func (c *cycleSearch) extend(first, last int32, length int) []Dependency {
	c.isOnPath[last] = true
	defer func() { c.isOnPath[last] = false }()
	lowest := int32(0)
	if length == 1 && c.isCut {
		lowest = first // Only a dependency that closes the cycle is still of interest.
	}
	for _, d := range c.successors(last, lowest, first) {
		var cycle []Dependency
		c.path = append(c.path, d)
		switch {
		case !c.charge(pathCost):
		case d.To == first && length == 1:
			c.charge(assignmentCost)
			cycle = slices.Clone(c.path)
			if preferOneKey(cycle, c.between); c.bypassesRead(cycle) || !c.rule.Selects(cycle) {
				cycle = nil
			}
		case d.To > first || c.isOnPath[d.To]:
		case length == 1:
			c.isCut = true
		default:
			cycle = c.extend(first, d.To, length-1)
		}
		if c.path = c.path[:len(c.path)-1]; cycle != nil || c.isStopped {
			return cycle
		}
	}
	return nil
}

// hasDependency reports whether a dependency of the given kind leads from one transaction to another.
func (c *cycleSearch) hasDependency(from, to int32, kind Kind) bool {
	return slices.ContainsFunc(c.between[[2]int32{from, to}], func(d Dependency) bool { return d.Kind == kind })
}

// bypassesRead reports whether a cycle uses the order in time where a WR has to count instead.
func (c *cycleSearch) bypassesRead(cycle []Dependency) bool {
	return ClassOf(cycle) != WriteCycles && slices.ContainsFunc(cycle, func(d Dependency) bool {
		return d.Kind >= Process && c.hasDependency(d.From, d.To, WR)
	})
}

// pathCost is the work, in visited edges, of extending a path by one dependency.
const pathCost = 4

// successors returns the dependencies that lead from a transaction to others in its component. It
// includes the order in time only toward the transactions from lowest to highest, and only where no WW
// says the same.
func (c *cycleSearch) successors(txn, lowest, highest int32) []Dependency {
	out, from := slices.Clip(c.out[txn]), &c.Txns[txn]
	if c.rule.SelectedOrder == 0 || !from.IsOK {
		return out
	}
	start, _ := slices.BinarySearch(c.members, max(lowest, txn))
	for _, to := range c.members[start:] {
		if to > highest || !c.charge(pathCost) {
			break
		}
		if from.Return >= c.Txns[to].Invoke || c.hasDependency(txn, to, WW) {
			continue
		}
		if c.rule.SelectedOrder&Process != 0 && from.Session == c.Txns[to].Session {
			out = append(out, Dependency{From: txn, To: to, Kind: Process})
		}
		if c.rule.SelectedOrder&Realtime != 0 {
			out = append(out, Dependency{From: txn, To: to, Kind: Realtime})
		}
	}
	return out
}

// pairsBehind returns pairs of open versions such that every order with these pairs has the same
// dependencies from each transaction of the cycle to the next, and so the same anomaly.
func (c *cycleSearch) pairsBehind(cycle []Dependency) []pair {
	var pairs []pair
	for _, d := range cycle {
		for _, v := range slices.Concat(c.read.of(d.From), c.written.of(d.From)) {
			for _, w := range c.written.of(d.To) {
				if v.order == w.order && v != w {
					pairs = append(pairs, c.openPairs(c.adjacencyPairs(v, w)...)...)
				}
			}
		}
	}
	return pairs
}

// adjacencyPairs returns pairs in their current order that settle whether w is the next version after v.
func (c *cycleSearch) adjacencyPairs(v, w *Version) []pair {
	order := c.Orders[v.order]
	switch {
	case w.index < v.index:
		return []pair{{w, v}}
	case w.index > v.index+1:
		between := order.Versions[v.index+1]
		return []pair{{v, between}, {between, w}}
	}
	pairs := []pair{{v, w}}
	for _, other := range order.Versions[order.Known:] {
		if other.index < v.index {
			pairs = append(pairs, pair{other, v})
		} else if other.index > w.index {
			pairs = append(pairs, pair{w, other})
		}
	}
	c.charge(len(pairs))
	return pairs
}
