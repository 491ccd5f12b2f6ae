package predicate

import (
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/support/display"
)

// Contradiction says which rule of the protocol forbids the nodes to be in the given states. It returns the zero
// Message if it knows of none, which does not mean that the states can occur. What a sketch leaves out may be
// anything.
func (c *Context) Contradiction(nodes []protocols.Sketch) i18n.Message {
	switch why := c.Malformation(nodes); {
	case !why.IsZero():
		return why
	case c.Board.Notation == protocols.StoredValues:
		return i18n.Message{}
	case c.Board.Notation == protocols.TransactionStates:
		return c.transactionContradiction(nodes)
	case c.Board.Notation == protocols.BallotAndValue:
		return i18n.First(c.ballotContradiction(nodes), c.tooManyValues(nodes), c.termWithoutMajority(nodes), c.proposerContradiction(nodes))
	}
	return i18n.First(c.logMismatch(nodes), c.termWithoutMajority(nodes), c.leaderContradiction(nodes), c.commitContradiction(nodes), c.outdatedLeader(nodes))
}

// Malformation is like Contradiction, but knows only the rules without which a node cannot even load its state.
func (c *Context) Malformation(nodes []protocols.Sketch) (why i18n.Message) {
	for i := range nodes {
		why = i18n.First(why, c.malformed(i, &nodes[i]))
	}
	return why
}

// malformed says why the node with the given index cannot have the state s, whatever the others have.
func (c *Context) malformed(node int, s *protocols.Sketch) i18n.Message {
	name := c.Names[node]
	for i, e := range s.Log {
		switch {
		case e.Index != uint64(i+1):
			return i18n.New("predicate.no.hole", "Node", name, "Index", i+1)
		case i > 0 && e.Term < s.Log[i-1].Term:
			return i18n.New("predicate.no.terms-fall", "Node", name, "Earlier", c.describeTerm(s.Log[i-1].Term), "Later", c.describeTerm(e.Term))
		case s.Term != 0 && e.Term > s.Term:
			return i18n.New("predicate.no.ahead-of-term", "Node", name, "Entry", c.describeTerm(e.Term), "Own", c.describeTerm(s.Term))
		}
	}
	if s.Leads && s.Vote != 0 && int(s.Vote) != node+1 {
		return i18n.New("predicate.no.leader-voted-for-other", "Node", name)
	}
	return i18n.Message{}
}

// logMismatch finds two logs that share an entry but differ before it (log matching), or in which the entries of
// one term begin after different entries.
func (c *Context) logMismatch(nodes []protocols.Sketch) i18n.Message {
	for i := range nodes {
		for j := range i {
			a, b := nodes[j].Log, nodes[i].Log
			common := commonPrefix(a, b)
			for at := common; at < len(a) && !c.usesZxids(); at++ {
				if hasEntry(b, a[at]) {
					return i18n.New("predicate.no.log-matching", "Node", c.Names[j], "Other", c.Names[i], "Entry", c.entryName(a, at), "Index", common+1)
				}
			}
			for _, e := range a[common:] {
				if slices.ContainsFunc(b[common:], func(other protocols.SketchEntry) bool { return other.Term == e.Term }) {
					return i18n.New("predicate.no.one-leader", "Node", c.Names[j], "Other", c.Names[i], "Term", c.describeTerm(e.Term))
				}
			}
		}
	}
	return i18n.Message{}
}

// commonPrefix returns the number of entries with which both logs begin.
func commonPrefix(a, b []protocols.SketchEntry) (length int) {
	for length < min(len(a), len(b)) && a[length].Term == b[length].Term && a[length].Index == b[length].Index {
		length++
	}
	return length
}

// termWithoutMajority finds a term that has had a leader although no majority can have voted in it.
func (c *Context) termWithoutMajority(nodes []protocols.Sketch) i18n.Message {
	var highest uint64
	for i := range nodes {
		for _, e := range nodes[i].Log {
			highest = max(highest, e.Term)
		}
		if nodes[i].Leads {
			highest = max(highest, nodes[i].Term)
		}
	}
	if countNodes(nodes, func(s *protocols.Sketch) bool { return s.Term == 0 || s.Term >= highest }) < c.majority() {
		return i18n.New("predicate.no.term-without-majority", "Term", c.describeTerm(highest))
	}
	return i18n.Message{}
}

// leaderContradiction finds a leader that shares its term, lacks an entry of its own term, or lacks the votes.
func (c *Context) leaderContradiction(nodes []protocols.Sketch) i18n.Message {
	for i := range nodes {
		leader := &nodes[i]
		if !leader.Leads || leader.Term == 0 {
			continue
		}
		term, opponents := c.describeTerm(leader.Term), 0
		for j := range nodes {
			other := &nodes[j]
			if j != i && other.Leads && other.Term == leader.Term {
				return i18n.New("predicate.no.two-leaders", "Node", c.Names[i], "Other", c.Names[j], "Term", term)
			}
			for at, e := range other.Log {
				if leader.HasLog && e.Term == leader.Term && !hasEntry(leader.Log, e) {
					return i18n.New("predicate.no.leader-lacks-own-entry", "Node", c.Names[i], "Other", c.Names[j], "Entry", c.entryName(other.Log, at))
				}
			}
			if other.Term != 0 && other.Term < leader.Term || other.Term == leader.Term && other.Vote != 0 && int(other.Vote) != i+1 {
				opponents++
			}
		}
		if len(nodes)-opponents < c.majority() {
			return i18n.New("predicate.no.leader-without-votes", "Node", c.Names[i], "Term", term)
		}
	}
	return i18n.Message{}
}

// outdatedLeader finds a term whose leader cannot have been elected, because too many logs were more recent than its
// own (section 5.4.1 of the Raft paper).
func (c *Context) outdatedLeader(nodes []protocols.Sketch) i18n.Message {
	for i := range nodes {
		s := &nodes[i]
		term := lastEntry(s.Log).Term
		if s.Leads && s.HasLog {
			term = max(term, s.Term)
		}
		var last protocols.SketchEntry // The leader's log ended here when it was elected.
		for _, e := range s.Log {
			if e.Term < term {
				last = e
			}
		}
		opponents := countNodes(nodes, func(voter *protocols.Sketch) bool {
			own := lastEntry(voter.Log).Term
			isMoreRecent := own > last.Term || own == last.Term && uint64(len(voter.Log)) > last.Index
			// A node in a later term may have got its entries from a later leader, after it had voted.
			return isMoreRecent && own < term && voter.Term != 0 && voter.Term <= term
		})
		if len(nodes)-opponents < c.majority() {
			return i18n.New("predicate.no.outdated-leader", "Node", c.Names[i], "Term", c.describeTerm(term))
		}
	}
	return i18n.Message{}
}

// commitContradiction finds an entry that is said to be committed, but that no majority has, or that a leader lacks
// or a node that could become one.
func (c *Context) commitContradiction(nodes []protocols.Sketch) i18n.Message {
	for i := range nodes {
		s := &nodes[i]
		if s.Committed == 0 || !s.HasLog {
			continue
		}
		at := int(s.Committed) - 1
		mayHave := func(other *protocols.Sketch) bool { return !other.HasLog || hasEntry(other.Log, s.Log[at]) }
		if countNodes(nodes, mayHave) < c.majority() {
			return i18n.New("predicate.no.committed-without-majority", "Entry", c.entryName(s.Log, at))
		}
		for j := range nodes {
			if other := &nodes[j]; other.Leads && s.Term != 0 && other.Term >= s.Term && !mayHave(other) {
				return i18n.New("predicate.no.leader-completeness", "Node", c.Names[j], "Entry", c.entryName(s.Log, at))
			}
			if rival := &nodes[j]; !mayHave(rival) && lastEntry(rival.Log).Term > s.Log[at].Term && countNodes(nodes, func(voter *protocols.Sketch) bool {
				return !voter.HasLog || mayHave(voter) && lastEntry(voter.Log).Term > lastEntry(rival.Log).Term
			}) < c.majority() {
				return i18n.New("predicate.no.committed-despite-rival", "Node", c.Names[j], "Entry", c.entryName(s.Log, at))
			}
		}
	}
	return i18n.Message{}
}

// lastEntry returns the last entry of a log, or the zero entry.
func lastEntry(log []protocols.SketchEntry) protocols.SketchEntry {
	if len(log) == 0 {
		return protocols.SketchEntry{}
	}
	return log[len(log)-1]
}

// ballotContradiction finds two values in one ballot, or a value above a ballot in which another was chosen.
func (c *Context) ballotContradiction(nodes []protocols.Sketch) i18n.Message {
	for i := range nodes {
		for j := range nodes {
			if nodes[i].Log == nil || nodes[j].Log == nil || nodes[i].Log[0].Value == nodes[j].Log[0].Value {
				continue
			}
			a, b := nodes[i].Log[0], nodes[j].Log[0]
			switch {
			case a.Term == b.Term:
				return i18n.New("predicate.no.one-value-a-ballot", "Ballot", termText(a.Term), "Value", a.Value, "Other", b.Value)
			case a.Term < b.Term && countNodes(nodes, func(s *protocols.Sketch) bool { return hasEntry(s.Log, a) }) >= c.majority():
				return i18n.New("predicate.no.after-chosen", "Value", a.Value, "Ballot", termText(a.Term), "Other", b.Value, "Later", termText(b.Term))
			}
		}
	}
	return i18n.Message{}
}

// tooManyValues finds more values than can have been proposed. When the last of them was first proposed, a majority
// had accepted nothing. Each of the others must have been the latest value of a different acceptor outside it.
func (c *Context) tooManyValues(nodes []protocols.Sketch) i18n.Message {
	if count, most := len(valuesOf(nodes)), len(nodes)-c.majority()+1; count > most {
		return i18n.New("predicate.no.too-many-values", "Values", count, "Most", most)
	}
	return i18n.Message{}
}

// proposerContradiction finds a proposer that is said to be free to propose any value, although every quorum
// has reported one to it, or its ballot has a value already.
func (c *Context) proposerContradiction(nodes []protocols.Sketch) i18n.Message {
	for i := range nodes {
		ballot := nodes[i].Term
		mayHaveReportedNothing := func(s *protocols.Sketch) bool {
			return (s.Term == 0 || s.Term >= ballot) && (s.Log == nil || s.Log[0].Term > ballot)
		}
		hasValue := func(s *protocols.Sketch) bool { return s.Log != nil && s.Log[0].Term == ballot }
		if nodes[i].Leads && (countNodes(nodes, mayHaveReportedNothing) < c.majority() || countNodes(nodes, hasValue) > 0) {
			return i18n.New("predicate.no.proposer-is-bound", "Node", c.Names[i], "Ballot", termText(ballot))
		}
	}
	return i18n.Message{}
}

// transactionContradiction finds a commit beside an abort, or beside a participant that has not voted YES.
func (c *Context) transactionContradiction(nodes []protocols.Sketch) i18n.Message {
	committed := slices.IndexFunc(nodes, func(s protocols.Sketch) bool { return s.State == display.Committed })
	for i := range nodes {
		switch state := nodes[i].State; {
		case committed < 0:
		case state == display.Aborted && !c.Board.MayDisagree:
			return i18n.New("predicate.no.disagreement", "Node", c.Names[committed], "Other", c.Names[i])
		case i > 0 && (state == display.NotVoted || state == display.VotedNo):
			return i18n.New("predicate.no.commit-without-vote", "Node", c.Names[committed], "Other", c.Names[i])
		}
	}
	return i18n.Message{}
}
