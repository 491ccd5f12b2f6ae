package predicate

import (
	"cmp"
	"slices"
	"strconv"

	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
)

// This file holds the conditions on leaders and their logs.

// isNewLeader reports whether the node with the given index leads, and did not lead that term at the start.
func (c *Context) isNewLeader(node int, s *protocols.Sketch) bool {
	return s.Leads && !(c.Start[node].Leads && c.Start[node].Term == s.Term)
}

// eventsToElect returns how many events may be needed before any node that can be the next leader is. A candidate
// may first have to learn the current term. Zab elects the best node that is up, so the better ones must crash.
func (c *Context) eventsToElect() int {
	if c.usesZxids() {
		return max(1, countNodes(c.Start, func(s *protocols.Sketch) bool { return !s.IsDown })-c.majority())
	}
	if slices.ContainsFunc(c.Start, func(s protocols.Sketch) bool { return s.Term != c.Start[0].Term || s.Leads }) {
		return 2
	}
	return 1
}

// addLeads adds the condition that a node is the next to be elected.
func (c *Context) addLeads(p *Predicate, match []string) (text, problem i18n.Message) {
	node, problem := c.node(match[0])
	p.NextLeader, p.EventsMin = protocols.NodeID(node+1), max(p.EventsMin, c.eventsToElect())
	p.refuteBy(func() i18n.Message { return c.whyNotElected(node) })
	p.add(func(s *State) bool { return c.isNewLeader(node, s.Nodes[node]) })
	return i18n.New("predicate.goal.leads-next", "Node", c.Names[node]), problem
}

// addAnyElected adds the condition that a node leads which did not at the start.
func (c *Context) addAnyElected(p *Predicate, _ []string) (text, problem i18n.Message) {
	p.EventsMin = max(p.EventsMin, c.eventsToElect())
	p.refuteBy(func() i18n.Message { return c.whyNowhere(c.whyNotElected) })
	p.add(func(s *State) bool {
		for i, node := range s.Nodes {
			if node.Leads && !c.Start[i].Leads {
				return true
			}
		}
		return false
	})
	return i18n.New("predicate.goal.any-elected"), problem
}

// addLeadsLater adds the condition that a node leads, in a given term or in any.
func (c *Context) addLeadsLater(p *Predicate, match []string) (text, problem i18n.Message) {
	node, problem := c.node(match[0])
	term, isValid := parseNumber(match[1])
	if match[1] != "" && !isValid {
		return text, c.unreadable(match[1])
	}
	p.EventsMin = max(p.EventsMin, c.eventsToElect()+1, int(term)-int(c.Start[node].Term))
	p.refuteBy(func() i18n.Message { return c.whyNeverLeads(node) })
	p.add(func(s *State) bool { return s.Nodes[node].Leads && (term == 0 || s.Nodes[node].Term == term) })
	if c.usesZxids() { // A node that loses the ties must first get the best history, by a write and several crashes.
		p.Needs = append(p.Needs, protocols.WriteEvents)
		p.EventsMin += len(c.Names)
	}
	if term == 0 {
		p.Leaders = append(p.Leaders, protocols.NodeID(node+1))
		p.IsAboutService = p.IsAboutService || len(p.Leaders) > 1
		return i18n.New("predicate.goal.leads-later", "Node", c.Names[node]), problem
	}
	return i18n.New("predicate.goal.leads-term", "Node", c.Names[node], "Term", c.describeTerm(term)), problem
}

// addTwoLeaders adds the condition that two nodes lead in the same term.
func (c *Context) addTwoLeaders(p *Predicate, _ []string) (text, problem i18n.Message) {
	p.Invariant, p.EventsMin = i18n.New("predicate.invariant.election-safety"), max(p.EventsMin, 2)
	p.conditions = append(p.conditions, func(s *State) (bool, i18n.Message) {
		for i, a := range s.Nodes {
			for j, b := range s.Nodes[:i] {
				if a.Leads && b.Leads && a.Term == b.Term {
					return true, i18n.New("predicate.detail.two-leaders", "Node", c.Names[j], "Other", c.Names[i], "Term", c.describeTerm(a.Term))
				}
			}
		}
		return false, i18n.Message{}
	})
	return i18n.New("predicate.goal.two-leaders"), problem
}

// addSplitBrain adds the condition that two nodes believe that they lead, in whichever terms.
func (c *Context) addSplitBrain(p *Predicate, _ []string) (text, problem i18n.Message) {
	p.IsAboutService = true
	p.refuteBy(c.whyOneLeader)
	leads := func(s *protocols.Sketch) bool { return s.Leads }
	p.add(func(s *State) bool {
		first := slices.IndexFunc(s.Nodes, leads)
		return slices.ContainsFunc(s.Nodes[first+1:], leads)
	})
	return i18n.New("predicate.goal.split-brain"), problem
}

// startEntry is an entry of the logs at the start.
type startEntry struct {
	protocols.SketchEntry
	name    string
	holders int
}

// startEntries returns the distinct entries at the start, ordered by index and then by term.
func (c *Context) startEntries() (entries []startEntry) {
	for i := range c.Start {
		log := c.Start[i].Log
		for at, e := range log {
			holders := countNodes(c.Start, func(s *protocols.Sketch) bool { return hasEntry(s.Log, e) })
			entries = append(entries, startEntry{protocols.SketchEntry{Index: e.Index, Term: e.Term}, c.entryName(log, at), holders})
		}
	}
	slices.SortFunc(entries, func(a, b startEntry) int { return cmp.Or(cmp.Compare(a.Index, b.Index), cmp.Compare(a.Term, b.Term)) })
	return slices.Compact(entries)
}

// entryNames returns the names of the entries at the start.
func (c *Context) entryNames() (names []string) {
	for _, e := range c.startEntries() {
		names = append(names, e.name)
	}
	return names
}

// findEntry returns the entry at the start that has the given name. A mere index stands for the entry that most
// nodes have there.
func (c *Context) findEntry(name string) (found startEntry, problem i18n.Message) {
	isTied := false
	for _, e := range c.startEntries() {
		switch {
		case e.name == name:
			return e, problem
		case strconv.FormatUint(e.Index, 10) != name || e.holders < found.holders:
		default:
			found, isTied = e, e.holders == found.holders
		}
	}
	if found.holders == 0 || isTied {
		return found, i18n.New("predicate.unknown-entry", "Entry", name, "Entries", i18n.First(i18n.List(c.entryNames()...), i18n.Plain("–")))
	}
	return found, problem
}

// addOverwritten adds the condition that a node no longer has an entry that it had at the start.
func (c *Context) addOverwritten(p *Predicate, match []string) (text, problem i18n.Message) {
	e, problem := c.findEntry(match[0])
	p.EventsMin = max(p.EventsMin, c.eventsToElect())
	if problem.IsZero() && hasEntry(c.committedAtStart(), e.SketchEntry) {
		p.refuteBy(func() i18n.Message { return i18n.New("predicate.no.entry-is-safe", "Entry", e.name) })
	}
	p.Needs = append(p.Needs, protocols.HealEvents)
	p.conditions = append(p.conditions, func(s *State) (bool, i18n.Message) {
		for i, node := range s.Nodes {
			if hasEntry(c.Start[i].Log, e.SketchEntry) && lacksEntry(node.Log, e.SketchEntry) {
				return true, i18n.New("predicate.detail.overwritten", "Node", c.Names[i], "Entry", e.name)
			}
		}
		return false, i18n.Message{}
	})
	return i18n.New("predicate.goal.overwritten", "Entry", e.name), problem
}

// lacksEntry reports whether log has neither the entry e nor a snapshot beyond it.
func lacksEntry(log []protocols.SketchEntry, e protocols.SketchEntry) bool {
	return !hasEntry(log, e) && (log == nil || log[0].Index <= e.Index)
}

// addCommitted adds the condition that a given node, or any, knows an entry of the start to be committed.
func (c *Context) addCommitted(p *Predicate, match []string) (text, problem i18n.Message) {
	e, problem := c.findEntry(match[1])
	knows := func(s *protocols.Sketch) bool { return s.Committed >= e.Index && hasEntry(s.Log, e.SketchEntry) }
	p.Needs, p.EventsMin = append(p.Needs, protocols.HeartbeatEvents), max(p.EventsMin, c.eventsToElect())
	if match[0] == "" {
		p.add(func(s *State) bool { return slices.ContainsFunc(s.Nodes, knows) })
		return i18n.New("predicate.goal.committed", "Entry", e.name), problem
	}
	node, unknown := c.node(match[0])
	p.add(func(s *State) bool { return knows(s.Nodes[node]) })
	return i18n.New("predicate.goal.commits", "Node", c.Names[node], "Entry", e.name), i18n.First(unknown, problem)
}

// committedAtStart returns the longest log that is committed at the start, whether or not a node knows that. An
// entry is if a majority has it, and every other log ends before its term or within it, and is no
// later leader's.
func (c *Context) committedAtStart() (committed []protocols.SketchEntry) {
	for i := range c.Start {
		log := c.Start[i].Log
		for at := len(committed); at < len(log); at++ {
			e := log[at]
			holders := countNodes(c.Start, func(s *protocols.Sketch) bool { return hasEntry(s.Log, e) })
			rivals := countNodes(c.Start, func(s *protocols.Sketch) bool {
				return !hasEntry(s.Log, e) && (s.Leads && s.Term > e.Term || lastEntry(s.Log).Term > e.Term)
			})
			if e.Index <= c.Start[i].Committed || holders >= c.majority() && rivals == 0 {
				committed = log[:at+1]
			}
		}
	}
	return committed
}

// addLostEntry adds the condition that a leader lacks an entry which was committed before its term, or that two
// nodes have committed different entries at one index.
func (c *Context) addLostEntry(p *Predicate, _ []string) (text, problem i18n.Message) {
	p.Invariant, p.EventsMin = i18n.New("predicate.invariant.leader-completeness"), max(p.EventsMin, c.eventsToElect())
	if !slices.ContainsFunc(c.Start, func(s protocols.Sketch) bool { return s.Log != nil }) {
		p.EventsMin = max(p.EventsMin, 2)
	}
	atStart := c.committedAtStart()
	p.conditions = append(p.conditions, func(s *State) (bool, i18n.Message) {
		for i, node := range s.Nodes {
			if at := firstLacked(node, atStart, c.isNewLeader(i, node)); at >= 0 {
				return true, c.describeLoss(i, node, atStart, at)
			}
			for _, other := range s.Nodes {
				if other.Committed == 0 {
					continue
				}
				committed := other.Log[:entryAt(other.Log, other.Committed)+1]
				if at := firstLacked(node, committed, node.Leads && node.Term >= other.Term); at >= 0 {
					return true, c.describeLoss(i, node, committed, at)
				}
			}
		}
		return false, i18n.Message{}
	})
	return i18n.New("predicate.goal.lost-entry"), problem
}

// firstLacked returns the place of the first of the committed entries that a node must have but lacks, or -1. A node
// must have those at the indexes that it has committed itself, and all if mustHaveAll is true.
func firstLacked(node *protocols.Sketch, committed []protocols.SketchEntry, mustHaveAll bool) int {
	return slices.IndexFunc(committed, func(e protocols.SketchEntry) bool {
		return (mustHaveAll || e.Index <= node.Committed) && lacksEntry(node.Log, e)
	})
}

// describeLoss says that the node with the given index lacks committed[at].
func (c *Context) describeLoss(index int, node *protocols.Sketch, committed []protocols.SketchEntry, at int) i18n.Message {
	if node.Leads {
		return i18n.New("predicate.detail.leads-without", "Node", c.Names[index], "Term", c.describeTerm(node.Term), "Entry", c.entryName(committed, at))
	}
	return i18n.New("predicate.detail.commits-another", "Node", c.Names[index], "Entry", c.entryName(committed, at))
}
