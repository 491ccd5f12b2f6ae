package depgraph

import "slices"

// This file finds the cycles that Rule.Forbids selects. If a rule allows a severe anomaly but
// forbids a milder one, the shortest cycle may be allowed while a longer one is not. So the search
// lists the simple cycles, the shortest first.

// cycleSearch lists the simple cycles of one strongly connected component.
type cycleSearch struct {
	*solver
	rule Rule
	// members holds the transactions of the component.
	members []int32
	// out holds, for each transaction, its most severe dependency to each other one in its component.
	out map[int32][]Dependency
	// between holds all WW, WR and RW dependencies between two transactions of a component.
	between map[[2]int32][]Dependency
	// path is the beginning of a cycle, and isOnPath marks its transactions.
	path     []Dependency
	isOnPath []bool
	// isCut is true if a path was abandoned because of its length.
	isCut bool
}

// excludeSelectedCycles excludes the current order of the open versions in each strongly connected
// component in which it leads to a cycle that rule.Forbids selects.
func (s *solver) excludeSelectedCycles(rule Rule) {
	full := &graph{History: s.History, kinds: WW | WR | RW | rule.Order, spend: s.spend}
	if full.build(true); full.isStopped {
		s.isStopped = true
		return
	}
	component := full.components()
	c := &cycleSearch{solver: s, rule: rule, out: map[int32][]Dependency{}, between: map[[2]int32][]Dependency{}, isOnPath: make([]bool, len(s.Txns))}
	full.eachDependency(true, func(d Dependency) {
		if component[d.From] != component[d.To] {
			return
		}
		ends, out := [2]int32{d.From, d.To}, c.out[d.From]
		if c.between[ends] = append(c.between[ends], d); len(c.between[ends]) == 1 {
			c.out[d.From] = append(out, d)
		} else if at := slices.IndexFunc(out, func(o Dependency) bool { return o.To == d.To }); d.Kind < out[at].Kind {
			out[at] = d
		}
	})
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
	for length := 2; len(open) > 0 && s.isRunning(); length++ {
		open = slices.DeleteFunc(open, func(members []int32) bool { return !s.isRunning() || c.searchComponent(members, length) })
	}
}

// searchComponent looks for a forbidden cycle of the given length, and excludes the order that leads
// to it. It reports whether it is done with the component.
func (c *cycleSearch) searchComponent(members []int32, length int) bool {
	c.members, c.isCut = members, false
	for _, first := range members {
		if cycle := c.extend(first, first, length); cycle != nil {
			c.exclude(cycle, c.pairsBehind(cycle))
			return true
		}
	}
	return !c.isCut
}

// extend returns a forbidden cycle that continues the path from the transaction last with the given
// number of dependencies, or nil. first is the start of the path, and the least of its transactions.
func (c *cycleSearch) extend(first, last int32, length int) []Dependency {
	c.isOnPath[last] = true
	defer func() { c.isOnPath[last] = false }()
	for _, d := range c.successors(last) {
		var cycle []Dependency
		c.path = append(c.path, d)
		switch {
		case !c.charge(2):
		case d.To == first && length == 1:
			c.charge(assignmentCost)
			cycle = slices.Clone(c.path)
			if preferOneKey(cycle, c.between); !c.rule.Forbids(cycle) {
				cycle = nil
			}
		case d.To < first || c.isOnPath[d.To]:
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

// successors returns the dependencies that lead from a transaction to others in its component. It
// omits the order in time where a WW or WR says the same.
func (c *cycleSearch) successors(txn int32) []Dependency {
	out, from := slices.Clip(c.out[txn]), &c.Txns[txn]
	if c.rule.Order == 0 || !from.IsOK || !c.charge(len(c.members)) {
		return out
	}
	for _, to := range c.members {
		if from.Return >= c.Txns[to].Invoke || slices.ContainsFunc(c.between[[2]int32{txn, to}], func(d Dependency) bool { return d.Kind != RW }) {
			continue
		}
		if c.rule.Order&Process != 0 && from.Session == c.Txns[to].Session {
			out = append(out, Dependency{From: txn, To: to, Kind: Process})
		}
		if c.rule.Order&Realtime != 0 {
			out = append(out, Dependency{From: txn, To: to, Kind: Realtime})
		}
	}
	return out
}

// pairsBehind returns the current order of all open versions of the keys that the transactions of a
// cycle wrote. The kinds of the cycle's dependencies depend on which versions are neighbors, so no
// smaller set of pairs is certain to lead to the same anomaly.
func (c *cycleSearch) pairsBehind(cycle []Dependency) []pair {
	var orders []int32
	var pairs []pair
	for _, d := range cycle {
		for _, v := range c.written.of(d.From) {
			if !c.isOpen(v) || slices.Contains(orders, v.order) {
				continue
			}
			orders = append(orders, v.order)
			order := c.Orders[v.order]
			for i := order.Known + 1; i < len(order.Versions); i++ {
				pairs = append(pairs, pair{order.Versions[i-1], order.Versions[i]})
			}
		}
	}
	return pairs
}
