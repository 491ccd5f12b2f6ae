package predicate

import (
	"slices"

	"quorumlab/checker/history"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
)

// This file refutes conditions by counting nodes. Each function whose name begins with "why" returns the zero
// Message if its argument does not apply.

// HasLeaders reports whether some node of the protocol leads.
func (c *Context) HasLeaders() bool { return c.Board.TermName != "" }

// whyNotElected says why the node with the given index never becomes a new leader.
func (c *Context) whyNotElected(node int) i18n.Message {
	reached := len(c.Reachable[node])
	switch {
	case reached == 0:
		return i18n.New("predicate.no.down", "Node", c.Names[node])
	case c.Quorums.Election == 0:
		return i18n.New("predicate.no.fixed-leader")
	case reached < c.Quorums.Election:
		return i18n.New("predicate.no.election-quorum", "Node", c.Names[node], "Needed", c.Quorums.Election, "Reached", reached)
	}
	return i18n.Message{}
}

// whyNeverLeads is whyNotElected for a node that does not lead already.
func (c *Context) whyNeverLeads(node int) i18n.Message {
	if c.Start[node].Leads && c.Reachable[node] != nil {
		return i18n.Message{}
	}
	return c.whyNotElected(node)
}

// mayLead reports whether the node with the given index leads at the start, or reaches enough nodes to be elected.
func (c *Context) mayLead(node int) bool { return c.whyNeverLeads(node).IsZero() }

// whyOneLeader says why two nodes never lead at once. A leader steps down before it votes for another node.
func (c *Context) whyOneLeader() i18n.Message {
	if c.Quorums.Election == 0 {
		return i18n.New("predicate.no.fixed-leader")
	}
	for first := range c.Names {
		for second, reached := range c.Reachable {
			voters := len(reached)
			if slices.Contains(reached, first) {
				voters--
			}
			bothLead := c.Start[first].Leads && c.Start[second].Leads
			if first != second && c.mayLead(first) && (bothLead || voters >= c.Quorums.Election) {
				return i18n.Message{}
			}
		}
	}
	return i18n.New("predicate.no.second-leader", "Needed", c.Quorums.Election)
}

// whyUnavailable says why a request never succeeds.
func (c *Context) whyUnavailable(r Request) i18n.Message {
	if r.Node != "" {
		return c.whyUnavailableAt(slices.Index(c.Names, r.Node), r.Kind)
	}
	return c.whyNowhere(func(node int) i18n.Message { return c.whyUnavailableAt(node, r.Kind) })
}

// whyNowhere returns the reason of the best connected node, if whyNotAt has a reason for every node.
func (c *Context) whyNowhere(whyNotAt func(node int) i18n.Message) i18n.Message {
	best := 0
	for node := range c.Names {
		if whyNotAt(node).IsZero() {
			return i18n.Message{}
		}
		if len(c.Reachable[node]) > len(c.Reachable[best]) {
			best = node
		}
	}
	return i18n.New("predicate.no.nowhere", "Reason", whyNotAt(best))
}

// whyUnavailableAt says why a read or a write never succeeds at the node with the given index.
func (c *Context) whyUnavailableAt(node int, kind history.Kind) i18n.Message {
	needed, id := c.Quorums.Write, "predicate.no.write-quorum"
	needsLeader := c.HasLeaders()
	if kind == history.Read {
		needed, id = c.Quorums.Read, "predicate.no.read-quorum"
		hasJoined := slices.ContainsFunc(c.Start, func(s protocols.Sketch) bool { return s.Leads })
		needsLeader = c.Quorums.ReadsAskLeader || c.Quorums.JoinsBeforeReading && !hasJoined
	}
	replicas := 0
	for _, peer := range c.Reachable[node] {
		if peer < c.Quorums.Replicas || c.Quorums.IsSloppy {
			replicas++
		}
	}
	switch {
	case c.Reachable[node] == nil:
		return i18n.New("predicate.no.down", "Node", c.Names[node])
	case replicas < needed:
		return i18n.New(id, "Node", c.Names[node], "Needed", needed, "Reached", replicas)
	case needsLeader && !slices.ContainsFunc(c.Reachable[node], c.mayLead):
		return i18n.New("predicate.no.leader-in-reach", "Node", c.Names[node])
	}
	return i18n.Message{}
}

// whyLinearizable says that the protocol promises linearizability.
func (c *Context) whyLinearizable() i18n.Message {
	if !c.IsLinearizable {
		return i18n.Message{}
	}
	return i18n.New("predicate.no.linearizable")
}

// whySessionsAreOrdered says why a client never misses a write that it has made or read. Every node applies the same
// committed writes in the same order, so one that has applied as many as the client has seen has that write too.
func (c *Context) whySessionsAreOrdered() i18n.Message {
	if !c.Quorums.RefusesNewerClients {
		return i18n.Message{}
	}
	return i18n.New("predicate.no.session")
}

// whyReadsAreFresh says that in a protocol without leaders every read meets the latest write among the requests of p.
func (c *Context) whyReadsAreFresh(p *Predicate) i18n.Message {
	q := c.Quorums
	if c.HasLeaders() || q.IsSloppy || q.OrdersByClock && p.CountRequests(history.Write) > 1 {
		return i18n.Message{}
	}
	running := 0
	for _, reached := range c.Reachable[:q.Replicas] {
		if reached != nil || p.MayWriteBeforeFaults() {
			running++
		}
	}
	if q.Read+q.Write <= running || q.Write > running {
		return i18n.Message{}
	}
	return i18n.New("predicate.no.overlap", "R", q.Read, "W", q.Write, "N", running)
}

// whyReadsAreMonotonic says why no read misses what an earlier one has returned.
func (c *Context) whyReadsAreMonotonic(p *Predicate) i18n.Message {
	if c.Quorums.Read == c.Quorums.Replicas && !c.whyReadsAreFresh(p).IsZero() {
		return i18n.New("predicate.no.reads-all")
	}
	return c.whyLinearizable()
}

// whyWritesSurvive says why none of the writes of p is lost once it is acknowledged.
func (c *Context) whyWritesSurvive(p *Predicate) i18n.Message {
	q := c.Quorums
	survivesConflicts := q.KeepsSiblings || p.CountRequests(history.Write) == 1 || !c.whyReadsAreFresh(p).IsZero()
	crashes := p.CrashesMax
	for _, node := range c.Start {
		if node.IsDown && p.MayWriteBeforeFaults() {
			crashes++
		}
	}
	switch {
	case !c.HasLeaders() && survivesConflicts && crashes == 0:
		return i18n.New("predicate.no.not-overwritten", "W", q.Write)
	case !c.HasLeaders() && survivesConflicts && q.Write > crashes:
		return i18n.New("predicate.no.copies-left", "W", q.Write)
	case c.HasLeaders() && q.Election == 0:
		return i18n.New("predicate.no.fixed-leader")
	case c.HasLeaders() && q.Write+q.Election > q.Replicas:
		return i18n.New("predicate.no.leader-has-write", "W", q.Write, "N", q.Replicas)
	}
	return i18n.Message{}
}
