package predicate

import (
	"cmp"
	"slices"

	"quorumlab/checker/history"
	"quorumlab/protocols"
)

// This file estimates how far a cluster is from a goal. The estimate only orders a search. If it is wrong, a run
// may be missed and the question remains undecided, but no answer becomes false.

// These are the weights in Distance. A search adds 1 for each event and each lost message.
const (
	weightOfDeadEnd = 100_000
	weightOfTerm    = 1000
	weightOfMissing = 6
	weightOfSurplus = 2
	weightOfTimeout = 3
)

// termHistory is the likely history of one term of a picture.
type termHistory struct {
	term uint64
	// leader is the index of the node that has most entries of the term.
	leader int
	// before is the log with which it was elected, and entries are those that it appended.
	before, entries []protocols.SketchEntry
}

// findTerms fills in p.terms.
func (p *Picture) findTerms() {
	for _, e := range p.entries {
		if len(p.terms) == 0 || p.terms[len(p.terms)-1].term != e.Term {
			p.terms = append(p.terms, termHistory{term: e.Term})
		}
	}
	for k := range p.terms {
		r := &p.terms[k]
		for i := range p.Nodes {
			log := p.Nodes[i].Log
			isOfTerm := func(e protocols.SketchEntry) bool { return e.Term == r.term }
			first := slices.IndexFunc(log, isOfTerm)
			if first < 0 {
				continue
			}
			end := first
			for end < len(log) && isOfTerm(log[end]) {
				end++
			}
			if end-first > len(r.entries) || end-first == len(r.entries) && p.Nodes[i].Leads {
				r.leader, r.before, r.entries = i, log[:first], log[first:end]
			}
		}
	}
}

// Distance estimates how far the nodes are from the picture. Entries are created in the order of their terms, so
// it rewards no progress in a term while an earlier one is incomplete.
func (p *Picture) Distance(nodes []*protocols.Sketch) (distance int) {
	if p.hasBallots() {
		return weightOfMissing * p.countMisplacedBallots(nodes)
	}
	isReached := true
	for k := range p.terms {
		r := &p.terms[k]
		hasBegun := slices.ContainsFunc(nodes, func(s *protocols.Sketch) bool { return hasEntry(s.Log, r.entries[0]) })
		if !hasBegun && !p.canBeElected(nodes, r) || hasBegun && isReached && p.hasUsurper(nodes, r) {
			distance += weightOfDeadEnd
		}
		if !isReached {
			distance += weightOfTerm
			continue
		}
		urgent, deferred := p.countMisplaced(nodes, k)
		if distance += weightOfMissing * (urgent + deferred); urgent > 0 {
			distance, isReached = distance+weightOfTerm, false
		}
		if own := nodes[r.leader].Term; !hasBegun && own < r.term { // It must reach the term itself by a timeout.
			distance += weightOfTimeout * int(min(r.term-1-own, weightOfTerm))
		}
	}
	for i, s := range nodes {
		if want := &p.Nodes[i]; want.HasLog {
			distance += weightOfSurplus * (len(s.Log) - commonPrefix(s.Log, want.Log))
		} else {
			distance += len(s.Log) // A node with a short log can vote for anyone.
		}
	}
	return distance
}

// canBeElected reports whether a majority could still vote for the leader of a term that has no entries yet.
func (p *Picture) canBeElected(nodes []*protocols.Sketch, r *termHistory) bool {
	voters, own := 0, lastEntry(r.before)
	for i, s := range nodes {
		other := lastEntry(s.Log)
		if s.Term <= r.term && (i == r.leader || cmp.Or(cmp.Compare(other.Term, own.Term), cmp.Compare(other.Index, own.Index)) <= 0) {
			voters++
		}
	}
	return nodes[r.leader].Term <= r.term && voters >= p.context.majority()
}

// hasUsurper reports whether a term has another leader than the likely one. Zab's election leaves no choice.
func (p *Picture) hasUsurper(nodes []*protocols.Sketch, r *termHistory) bool {
	at := slices.IndexFunc(nodes, func(s *protocols.Sketch) bool { return s.Leads && s.Term == r.term })
	return at >= 0 && at != r.leader && !p.context.usesZxids() && !p.context.Start[at].Leads
}

// countMisplaced counts the entries of p.terms[k] that a node lacks although the picture gives them to it. They are
// deferred if a later leader can still send them, and otherwise urgent. So is an entry that a node has gained
// against the picture, because it may never get rid of it.
func (p *Picture) countMisplaced(nodes []*protocols.Sketch, k int) (urgent, deferred int) {
	for _, e := range p.terms[k].entries {
		var laterLeaders uint
		for _, later := range p.terms[k+1:] {
			if hasEntry(later.before, e) {
				laterLeaders |= 1 << later.leader
			}
		}
		for i, s := range nodes {
			switch has, isWanted := hasEntry(s.Log, e), hasEntry(p.Nodes[i].Log, e); {
			case has == isWanted || has && (!p.Nodes[i].HasLog || hasEntry(p.context.Start[i].Log, e)):
			case isWanted && i != p.terms[k].leader && laterLeaders != 0 && laterLeaders>>i&1 == 0:
				deferred++
			default:
				urgent++
			}
		}
	}
	return urgent, deferred
}

// distanceToTwoValues estimates how far the acceptors are from choosing two values. First a node must learn one, and
// then a majority must not report it.
func (c *Context) distanceToTwoValues(s *State) int {
	learner := slices.IndexFunc(s.Nodes, func(node *protocols.Sketch) bool { return node.Committed > 0 })
	if learner < 0 {
		return weightOfMissing*(2*c.majority()-len(s.Nodes)) + 1 // This is a little more than after a bare majority has chosen one.
	}
	others := 0
	for _, node := range s.Nodes {
		if node.Log == nil || node.Log[0].Value != s.Nodes[learner].Log[0].Value {
			others++
		}
	}
	return weightOfMissing * max(0, c.majority()-others)
}

// distanceOfRequests estimates how far a state is from a condition on p.Requests. They should succeed, the writes
// should come first, and a write that is to be missed or lost should have few copies.
func (p *Predicate) distanceOfRequests(s *State) int {
	weightOfRequest := weightOfMissing * len(s.Nodes)
	distance := weightOfRequest * len(p.Requests)
	writes, readsLeft := p.CountRequests(history.Write), p.CountRequests(history.Read)
	writesLeft := writes
	for _, op := range s.History { // A read may be listed before a write that began earlier, so the writes come first.
		if op.Kind == history.Write {
			writesLeft--
		}
	}
	for _, op := range s.History {
		if op.Outcome == history.OK {
			distance -= weightOfRequest
		}
		if op.Kind == history.Read && op.Outcome == history.OK && p.needsWrite {
			readsLeft--
			// The last read would have made the condition true. An earlier one must see a write.
			if writesLeft > 0 || readsLeft == 0 || !op.Out.Present {
				distance += weightOfDeadEnd
			}
		}
	}
	holders := 0
	for _, node := range s.Nodes {
		if p.needsWrite && node.Values != nil {
			holders++
		}
	}
	q := &p.context.Quorums
	meetsEveryRead := holders == len(s.Nodes) || !p.context.HasLeaders() && !q.IsSloppy && holders+q.Read > q.Replicas
	if readsLeft > 0 && meetsEveryRead && (writes == 1 || !q.OrdersByClock) && p.Properties == nil {
		distance += weightOfDeadEnd
	}
	if p.needsWrite && p.context.HasLeaders() { // No read sees a write before it is on a quorum.
		return distance + max(holders-q.Write, q.Write-holders)
	}
	return distance + holders
}
