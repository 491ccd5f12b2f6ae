package predicate

import (
	"slices"
	"strconv"
	"strings"

	"quorumlab/checker/history"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/kv"
)

// This file holds the conditions on what clients see.

// Request is a request that a client sends in the runs for a predicate.
type Request struct {
	// Kind is history.Read or history.Write.
	Kind history.Kind
	// Node is the name of the node that gets the request, or "" if any node may.
	Node string
	// MayPrecedeFaults is true for a write that the goal only implies. It may have been made before the faults of the start.
	MayPrecedeFaults bool
}

// succeeds reports whether op is such a request, and has succeeded.
func (r Request) succeeds(op history.Operation) bool {
	return op.Kind == r.Kind && op.Outcome == history.OK && (r.Node == "" || r.Node == op.Node)
}

// CountRequests returns how many of p.Requests have the given kind.
func (p *Predicate) CountRequests(kind history.Kind) (count int) {
	for _, r := range p.Requests {
		if r.Kind == kind {
			count++
		}
	}
	return count
}

// MayWriteBeforeFaults reports whether one of p.Requests may precede the faults of the start.
func (p *Predicate) MayWriteBeforeFaults() bool {
	return slices.ContainsFunc(p.Requests, func(r Request) bool { return r.MayPrecedeFaults })
}

// addRequest adds a request that must succeed at the named node, or at any if the name is "".
func (c *Context) addRequest(p *Predicate, kind history.Kind, name string) (r Request, problem i18n.Message) {
	r.Kind = kind
	if name != "" {
		var node int
		node, problem = c.node(name)
		r.Node = c.Names[node]
	}
	p.IsAboutService = true
	p.Requests = append(p.Requests, r)
	p.refuteBy(func() i18n.Message { return c.whyUnavailable(r) })
	return r, problem
}

// completeRequests adds the writes that the conditions of p need, unless other conditions have named enough.
func (c *Context) completeRequests(p *Predicate) {
	writes := 1
	if c.Quorums.AsksAboutConflicts {
		writes = 2
	}
	for p.needsWrite && p.CountRequests(history.Write) < writes {
		p.Requests = append(p.Requests, Request{Kind: history.Write, MayPrecedeFaults: true})
	}
	p.EventsMin = max(p.EventsMin, len(p.Requests))
}

// describeAt returns the goal with the given ID, together with the node of a request if that is given.
func describeAt(id string, r Request) i18n.Message {
	if r.Node == "" {
		return i18n.New(id)
	}
	return i18n.New("predicate.goal.at", "Goal", i18n.New(id), "Node", r.Node)
}

// addSucceeds adds the condition that a read or a write succeeds.
func (c *Context) addSucceeds(p *Predicate, match []string) (text, problem i18n.Message) {
	kind, id := history.Write, "predicate.goal.write-succeeds"
	if strings.EqualFold(match[0], "read") {
		kind, id = history.Read, "predicate.goal.read-succeeds"
	}
	r, problem := c.addRequest(p, kind, match[1])
	p.add(func(s *State) bool { return slices.ContainsFunc(s.History, r.succeeds) })
	return describeAt(id, r), problem
}

// readTest tests a read that has succeeded, together with some operation on its key.
type readTest func(ops history.History, read, other *history.Operation) bool

// findRead returns a read such as r and another operation of which test is true, or nil.
func findRead(ops history.History, r Request, test readTest) (read, other *history.Operation) {
	for i := range ops {
		for j := range ops {
			if r.succeeds(ops[i]) && ops[i].Key == ops[j].Key && test(ops, &ops[i], &ops[j]) {
				return &ops[i], &ops[j]
			}
		}
	}
	return nil, nil
}

// addReadIf adds the condition that a read succeeds, and that test is true of it and some operation on its key.
func (p *Predicate) addReadIf(r Request, test readTest, detail i18n.Message) {
	p.needsWrite = true
	p.conditions = append(p.conditions, func(s *State) (bool, i18n.Message) {
		read, _ := findRead(s.History, r, test)
		return read != nil, detail
	})
}

// addReadAfter is addReadIf for a test that is true only if the other operation precedes the read. The nodes do not
// remember what a client has seen, so the same run serves whether one client sends both requests or two do.
// ownGoal is the goal that says it of one client.
func (c *Context) addReadAfter(p *Predicate, r Request, test readTest, isOneClient bool, ownGoal string) {
	if !isOneClient {
		advice := i18n.First(c.whySessionsAreOrdered(), i18n.New("predicate.detail.ask-one-client", "Goal", ownGoal))
		p.addReadIf(r, test, i18n.Sentences(i18n.New("predicate.detail.two-clients"), advice))
		return
	}
	p.refuteBy(c.whySessionsAreOrdered)
	p.addReadIf(r, test, i18n.New("predicate.detail.one-client"))
	p.sessions = append(p.sessions, func(ops history.History) (read, other *history.Operation) { return findRead(ops, r, test) })
}

// SameClient returns the pairs of operations that stem from one client, in a history of which p is true. The first of
// a pair precedes the second. Every other operation has a client of its own.
func (p *Predicate) SameClient(ops history.History) (pairs [][2]*history.Operation) {
	for _, find := range p.sessions {
		read, earlier := find(ops)
		pairs = append(pairs, [2]*history.Operation{earlier, read})
	}
	return pairs
}

// returnedValues returns the value of a read, or its siblings.
func returnedValues(read *history.Operation) []string {
	return strings.Split(read.Out.Text, kv.SiblingSeparator)
}

// hasRead reports whether a read has returned the value of a write.
func hasRead(read, write *history.Operation) bool {
	return write.Kind == history.Write && write.Key == read.Key && slices.Contains(returnedValues(read), write.In.Text)
}

// reflects reports whether one of the values stems from a write, or from an operation that may have replaced it.
func reflects(ops history.History, values []string, write *history.Operation) bool {
	return slices.ContainsFunc(ops, func(op history.Operation) bool {
		if op.Key != write.Key || op.Kind == history.Read || op.Precedes(write) {
			return false
		}
		return op.Kind != history.Write || slices.Contains(values, op.In.Text)
	})
}

// These goals are the negations of two session guarantees (Terry et al., 1994), which are about one client.
const (
	ownWriteMissed = "a client misses its own write"
	notMonotonic   = "reads are not monotonic"
)

// staleRead returns the form.add for the condition that a read misses a write which was acknowledged before it began.
func staleRead(isOneClient bool) func(*Context, *Predicate, []string) (text, problem i18n.Message) {
	return func(c *Context, p *Predicate, match []string) (text, problem i18n.Message) {
		r, problem := c.addRequest(p, history.Read, match[0])
		p.refuteBy(func() i18n.Message { return i18n.First(c.whyReadsAreFresh(p), c.whyLinearizable()) })
		c.addReadAfter(p, r, missesWrite, isOneClient, ownWriteMissed)
		if isOneClient {
			return describeAt("predicate.goal.own-write-missed", r), problem
		}
		return describeAt("predicate.goal.stale-read", r), problem
	}
}

// missesWrite reports whether a read misses a write that precedes it.
func missesWrite(ops history.History, read, write *history.Operation) bool {
	return write.Kind == history.Write && write.Precedes(read) && !reflects(ops, returnedValues(read), write)
}

// olderRead returns the form.add for the condition that a read misses a write which an earlier read has returned.
func olderRead(isOneClient bool) func(*Context, *Predicate, []string) (text, problem i18n.Message) {
	return func(c *Context, p *Predicate, _ []string) (text, problem i18n.Message) {
		r, problem := c.addRequest(p, history.Read, "")
		p.Requests = append(p.Requests, r)
		p.refuteBy(func() i18n.Message { return c.whyReadsAreMonotonic(p) })
		c.addReadAfter(p, r, goesBack, isOneClient, notMonotonic)
		if isOneClient {
			return i18n.New("predicate.goal.not-monotonic"), problem
		}
		return i18n.New("predicate.goal.older-than-another"), problem
	}
}

// goesBack reports whether a read misses a write that a read which precedes it has returned.
func goesBack(ops history.History, read, earlier *history.Operation) bool {
	return earlier.Kind == history.Read && earlier.Precedes(read) && slices.ContainsFunc(ops, func(write history.Operation) bool {
		return hasRead(earlier, &write) && !reflects(ops, returnedValues(read), &write)
	})
}

// addFailedWriteRead adds the condition that a read returns the value of a write which has not been acknowledged.
func (c *Context) addFailedWriteRead(p *Predicate, _ []string) (text, problem i18n.Message) {
	r, problem := c.addRequest(p, history.Read, "")
	p.addReadIf(r, func(_ history.History, read, write *history.Operation) bool {
		return write.Outcome != history.OK && hasRead(read, write)
	}, i18n.Message{})
	return i18n.New("predicate.goal.failed-write-read"), problem
}

// addLostWrite adds the condition that the latest leader lacks an acknowledged write or, in a protocol without
// leaders, that all running nodes do.
func (c *Context) addLostWrite(p *Predicate, match []string) (text, problem i18n.Message) {
	p.IsAboutService = true
	p.needsWrite = true
	p.refuteBy(func() i18n.Message { return c.whyWritesSurvive(p) })
	p.conditions = append(p.conditions, func(s *State) (bool, i18n.Message) {
		for i := range s.History {
			if write := &s.History[i]; write.Kind == history.Write && write.Outcome == history.OK {
				if how := c.describeLostWrite(s, write); !how.IsZero() {
					return true, how
				}
			}
		}
		return false, i18n.Message{}
	})
	if c.HasLeaders() {
		return i18n.New("predicate.goal.lost-write"), problem
	}
	p.Needs = append(p.Needs, protocols.HealEvents)
	if len(match) > 0 {
		p.CrashesMax, _ = strconv.Atoi(match[0]) // The pattern matches one digit.
	} else if !c.Quorums.AsksAboutConflicts {
		p.CrashesMax = 1
	}
	if slices.ContainsFunc(c.Start, func(s protocols.Sketch) bool { return s.IsDown }) {
		return i18n.New("predicate.goal.lost-with-given-nodes", "More", p.CrashesMax), problem
	}
	if p.CrashesMax == 0 {
		return i18n.New("predicate.goal.lost-without-crash"), problem
	}
	return i18n.New("predicate.goal.lost-in-crashes", "Count", p.CrashesMax), problem
}

// describeLostWrite says how an acknowledged write is lost in a state, or returns the zero Message.
func (c *Context) describeLostWrite(s *State, write *history.Operation) i18n.Message {
	if !c.HasLeaders() {
		if slices.ContainsFunc(s.Nodes, func(n *protocols.Sketch) bool { return !n.IsDown && reflects(s.History, n.Values, write) }) {
			return i18n.Message{}
		}
		return i18n.New("predicate.detail.no-copy", "Value", write.In.Text)
	}
	for i, node := range s.Nodes {
		isDeposed := slices.ContainsFunc(s.Nodes, func(other *protocols.Sketch) bool { return !other.IsDown && other.Term > node.Term })
		if node.Leads && !isDeposed && !slices.Contains(node.Values, write.In.Text) {
			return i18n.New("predicate.detail.leader-lacks-write", "Node", c.Names[i], "Value", write.In.Text)
		}
	}
	return i18n.Message{}
}
