package predicate

import (
	"cmp"
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/support/display"
)

// Picture is a goal that gives the states of some nodes, such as their logs. Besides testing for them, it
// estimates how far a state is from them, which guides a search.
type Picture struct {
	// Nodes holds what is demanded of each node.
	Nodes []protocols.Sketch

	context *Context
	// entries holds the distinct entries of all logs, ordered by term and then by index.
	entries []protocols.SketchEntry
	// terms holds what the logs tell of each term in which they have entries, in the order of the terms.
	terms []termHistory
	// highestTerm is the highest term that the picture mentions.
	highestTerm uint64
}

// newPicture returns the goal that the nodes are in the given states.
func (c *Context) newPicture(nodes []protocols.Sketch) *Picture {
	p := &Picture{Nodes: nodes, context: c}
	for i := range nodes {
		p.entries = append(p.entries, nodes[i].Log...)
		p.highestTerm = max(p.highestTerm, nodes[i].Term)
	}
	slices.SortFunc(p.entries, func(a, b protocols.SketchEntry) int {
		return cmp.Or(cmp.Compare(a.Term, b.Term), cmp.Compare(a.Index, b.Index))
	})
	if p.entries = slices.Compact(p.entries); p.entries != nil {
		p.highestTerm = max(p.highestTerm, p.entries[len(p.entries)-1].Term)
	}
	p.findTerms()
	return p
}

// hasBallots reports whether the picture shows acceptors. A proposer cannot choose the number of its ballot, so
// only the order of their ballots is compared.
func (p *Picture) hasBallots() bool { return p.context.Board.Notation == protocols.BallotAndValue }

// matches reports whether the nodes are in the states of the picture.
func (p *Picture) matches(nodes []*protocols.Sketch) bool {
	for i, s := range nodes {
		want := &p.Nodes[i]
		if want.HasLog && !slices.EqualFunc(want.Log, s.Log, p.isSameEntry) || want.Leads && !s.Leads || s.Committed < want.Committed ||
			want.Term != 0 && !p.hasBallots() && want.Term != s.Term || !MatchesState(want.State, s.State) {
			return false
		}
	}
	return !p.hasBallots() || p.countMisplacedBallots(nodes) == 0
}

// MatchesState reports whether a node in a transaction has the wanted state. "" matches every state.
func MatchesState(wanted, state string) bool {
	return wanted == "" || wanted == state || wanted == display.VotedNo && state == display.Aborted
}

// isSameEntry reports whether a node's entry is the one that the picture wants.
func (p *Picture) isSameEntry(want, e protocols.SketchEntry) bool {
	if p.hasBallots() {
		return want.Value == e.Value
	}
	return want.Index == e.Index && want.Term == e.Term
}

// countMisplacedBallots returns how many of the picture's promises and accepted values the nodes lack, or have in
// ballots whose order differs from the picture's.
func (p *Picture) countMisplacedBallots(nodes []*protocols.Sketch) (count int) {
	type pair struct{ wanted, actual uint64 }
	pairs := make([]pair, 0, 16)
	add := func(next pair) {
		isMisplaced := next.actual == 0 || slices.ContainsFunc(pairs, func(other pair) bool {
			return cmp.Compare(next.wanted, other.wanted) != cmp.Compare(next.actual, other.actual)
		})
		if isMisplaced {
			count++
		} else {
			pairs = append(pairs, next)
		}
	}
	for i, s := range nodes {
		want := &p.Nodes[i]
		switch {
		case want.Log == nil:
		case s.Log == nil || s.Log[0].Value != want.Log[0].Value:
			count++
		default:
			add(pair{want.Log[0].Term, s.Log[0].Term})
		}
		if want.Term != 0 {
			add(pair{want.Term, s.Term})
		}
	}
	return count
}

// IsComplete reports whether the picture gives the log of every node. Otherwise a run may need entries that it lacks.
func (p *Picture) IsComplete() bool {
	return !slices.ContainsFunc(p.Nodes, func(s protocols.Sketch) bool { return !s.HasLog })
}

// Excludes reports whether a search for the picture leaves out the given state: a node has an entry that neither the
// picture nor the start has, a term beyond the picture's, or a value although the picture says that it has none.
func (p *Picture) Excludes(nodes []*protocols.Sketch) bool {
	for i, s := range nodes {
		switch {
		case p.hasBallots() && s.Log != nil && p.Nodes[i].HasLog && p.Nodes[i].Log == nil:
			return true
		case p.context.Board.Notation == protocols.LogOfTerms && s.Term > max(p.highestTerm+p.spareTerms(), p.context.Start[i].Term):
			return true
		case s.Log != nil && p.context.Board.Notation != protocols.TransactionStates && !p.hasLog(s.Log):
			return true
		}
	}
	return false
}

// spareTerms returns how many terms beyond the picture's a run may need. A leader of Zab adds no entry of its
// own, so it can change other logs and leave no trace.
func (p *Picture) spareTerms() uint64 {
	if p.context.usesZxids() {
		return 1
	}
	return 0
}

// hasLog reports whether a log of the picture or of the start begins with log, which is not empty.
func (p *Picture) hasLog(log []protocols.SketchEntry) bool {
	last := log[len(log)-1]
	for _, nodes := range [][]protocols.Sketch{p.Nodes, p.context.Start} {
		for i := range nodes {
			other := nodes[i].Log
			if len(other) >= len(log) && p.isSameEntry(other[len(log)-1], last) && (p.hasBallots() || commonPrefix(other, log) == len(log)) {
				return true
			}
		}
	}
	return false
}

// NewEntries returns how many of the picture's entries the start does not have, and in how many terms they are.
func (p *Picture) NewEntries() (entries, terms int) {
	var last uint64
	for _, e := range p.entries {
		if countNodes(p.context.Start, func(s *protocols.Sketch) bool { return hasEntry(s.Log, e) }) > 0 {
			continue
		}
		if entries++; e.Term != last {
			terms, last = terms+1, e.Term
		}
	}
	return entries, terms
}

// eventsMin estimates how many events a run to the picture needs if there is one.
func (p *Picture) eventsMin() int {
	entries, terms := p.NewEntries()
	if p.context.Board.Notation != protocols.LogOfTerms {
		return max(terms, 2)
	}
	var highestAtStart uint64
	for i := range p.context.Start {
		highestAtStart = max(highestAtStart, p.context.Start[i].Term)
	}
	return int(p.highestTerm-min(p.highestTerm, highestAtStart)) + entries + terms + 1
}
