package depgraph

import "slices"

// This file finds the cycles with a single RW: a transaction missed a write, although it depends on
// the writer. The classes differ in what counts as depending. For monotonic atomic view, read atomic
// and causal consistency these are the axioms of Biswas and Enea, "On the complexity of checking
// transactional consistency", OOPSLA 2019, who call the first of them read committed.

// link is a way in which a transaction depends on an earlier one.
type link struct {
	// Dependency leads from the earlier transaction, or from another kind of vertex, to the later one.
	Dependency
	// assumed is the order of open versions that the dependency needs. It is zero if it needs none.
	assumed pair
}

// missedSearch searches backward from a reader for the writer of a version that it missed.
type missedSearch struct {
	*solver
	class Class
	// seesSession is true if a transaction also depends on the earlier ones of its session.
	seesSession bool
	// toward holds, for each vertex that was reached, the link by which it was reached.
	toward []link
	queue  []int32
}

// excludeLostUpdates excludes the current order of the open versions wherever a transaction read a
// version of a key and wrote that key, but another transaction's version lies between the two.
func (s *solver) excludeLostUpdates() {
	for txn := int32(0); int(txn) < len(s.Txns) && s.isRunning(); txn++ {
		for _, read := range s.read.of(txn) {
			for _, own := range s.written.of(txn) {
				if own.order != read.order || own.index <= read.index || s.refutation != nil {
					continue
				}
				if missed := s.Orders[read.order].Versions[read.index+1]; missed.Writer != txn {
					cycle := []Dependency{{txn, missed.Writer, RW, missed}, {missed.Writer, txn, WW, own}}
					s.exclude(cycle, s.openPairs(pair{read, missed}, pair{missed, own}))
				}
			}
		}
	}
}

// openPairs returns those of the pairs whose order is not known. Each pair must be in its current order.
func (s *solver) openPairs(pairs ...pair) []pair {
	return slices.DeleteFunc(pairs, func(p pair) bool { return !s.isOpen(p.first) })
}

// excludeMissedWrites looks at every read, and excludes the current order of the open versions
// wherever it leads to a cycle of m's class.
func (s *solver) excludeMissedWrites(rule Rule, m *missedSearch) {
	m.solver, m.toward = s, make([]link, len(s.position))
	var shortest []Dependency // the shortest cycle so far that exists in every order
	for reader := int32(0); int(reader) < len(s.Txns) && s.isRunning(); reader++ {
		if rule.ExemptsUpdaters && s.isUpdater(reader) {
			continue
		}
		for _, v := range s.read.of(reader) {
			switch cycle, pairs := m.find(reader, v); {
			case cycle == nil || s.refutation != nil:
			case len(pairs) > 0 && shortest == nil:
				s.exclude(cycle, pairs)
			case len(pairs) == 0 && (shortest == nil || len(cycle) < len(shortest)):
				shortest = cycle
			}
		}
		if len(shortest) == 2 {
			break
		}
	}
	if shortest != nil {
		s.refutation, s.isStopped = newProof(shortest), false
	}
}

// isUpdater reports whether a transaction wrote a key of which it also read another's version.
func (s *solver) isUpdater(txn int32) bool {
	return slices.ContainsFunc(s.read.of(txn), func(read *Version) bool {
		return slices.ContainsFunc(s.written.of(txn), func(own *Version) bool { return own.Key == read.Key })
	})
}

// find returns a cycle in which the reader of a version missed a later one, together with the pairs
// whose order the cycle needs. It returns nil if there is none.
func (m *missedSearch) find(reader int32, read *Version) ([]Dependency, []pair) {
	versions := m.Orders[read.order].Versions
	if int(read.index)+1 == len(versions) {
		return nil, nil
	}
	// The writers of all later versions come after this position, and so does any path from them.
	low := m.committedAt(versions[read.index+1])
	if low >= m.position[reader] {
		return nil, nil
	}
	m.visit++
	m.visited[reader], m.queue, m.work = m.visit, append(m.queue[:0], reader), 0
	defer func() { m.charge(m.work) }()
	for i := 0; i < len(m.queue); i++ {
		v := m.queue[i]
		if i > 0 && m.isTxn(v) {
			for _, missed := range m.written.of(v) {
				if missed.order == read.order && missed.index > read.index {
					return m.cycle(reader, read, missed)
				}
			}
		}
		if m.class == SingleCycles {
			m.followDependencies(v, low)
		} else if !m.isTxn(v) {
			m.followSession(v, low)
		} else if i == 0 || m.class == CausalCycles {
			m.followReads(v, read, low)
			m.followSession(v, low)
		}
	}
	return nil, nil
}

// follow adds the start of a link to the queue, and reports whether it is at or after position low.
func (m *missedSearch) follow(l link, low int32) bool {
	if m.work++; l.From == NoWriter || m.position[l.From] < low {
		return false
	}
	if m.visited[l.From] != m.visit {
		m.visited[l.From], m.toward[l.From], m.queue = m.visit, l, append(m.queue, l.From)
	}
	return true
}

// followReads follows the links to the transactions whose writes txn saw. For VanishedTxns, only
// what it saw before it read the version stale counts.
func (m *missedSearch) followReads(txn int32, stale *Version, low int32) {
	see := func(v *Version) {
		if m.class == VanishedTxns && !m.ReadsBefore(txn, v, stale) {
			return
		}
		for m.follow(link{Dependency: Dependency{v.Writer, txn, WR, v}}, low) && m.IsLists {
			v = m.Orders[v.order].Versions[v.index-1]
		}
	}
	for _, v := range m.read.of(txn) {
		see(v)
	}
	for _, v := range m.written.of(txn) {
		if v.IsReadByWriter && m.IsLists {
			see(v)
		}
	}
}

// followSession follows the edges of session order that enter a vertex, if those count.
func (m *missedSearch) followSession(v, low int32) {
	for _, a := range m.in.of(v) {
		if m.seesSession && a.kind() == Process {
			m.follow(link{From: a.vertex(), To: v, Kind: Process}, low)
		}
	}
}

// followDependencies follows all edges that enter a vertex, and the WW of the current order.
func (m *missedSearch) followDependencies(v, low int32) {
	for _, a := range m.in.of(v) {
		m.follow(link{From: a.vertex(), To: v, Kind: a.kind()}, low)
	}
	if !m.isTxn(v) {
		return
	}
	for _, written := range m.written.of(v) {
		if previous := m.Orders[written.order].Versions[written.index-1]; m.isOpen(previous) {
			m.follow(link{Dependency{previous.Writer, v, WW, written}, pair{previous, written}}, low)
		}
	}
}

// cycle returns the result of find, once the search has reached the writer of the missed version.
func (m *missedSearch) cycle(reader int32, read, missed *Version) ([]Dependency, []pair) {
	cycle := []Dependency{{reader, missed.Writer, RW, missed}}
	var pairs []pair
	if m.isOpen(read) {
		pairs = append(pairs, pair{read, missed})
	}
	for v := missed.Writer; v != reader; v = m.toward[v].To {
		l := m.toward[v]
		if m.isTxn(v) {
			cycle = append(cycle, l.Dependency)
		}
		if cycle[len(cycle)-1].To = l.To; l.assumed.first != nil && !slices.Contains(pairs, l.assumed) {
			pairs = append(pairs, l.assumed)
		}
	}
	return cycle, pairs
}
