package question

import (
	"slices"
	"strings"

	"quorumlab/checker/explore/nodes"
	"quorumlab/checker/predicate"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/stepper"
)

// The model knows nothing of a partition. The search loses each datagram that would cross it, and holds back each
// stream.

// partition holds the number of each node's side, by the node's ID. The zero value is a whole network.
type partition [MaxNodes + 1]uint8

// isWhole reports whether there is no partition.
func (p partition) isWhole() bool { return p == partition{} }

// separates reports whether two nodes are on different sides.
func (p partition) separates(a, b protocols.NodeID) bool { return p[a] != p[b] }

// splitSides returns the names on each side of a partition such as "n1 n2 | n3".
func splitSides(text string) (sides [][]string) {
	for side := range strings.SplitSeq(strings.ToLower(text), "|") {
		sides = append(sides, strings.Fields(strings.ReplaceAll(side, ",", " ")))
	}
	return sides
}

// readPartition reads the key `partition`.
func (q *Question) readPartition(lines map[string]line) error {
	l, isGiven := lines["partition"]
	if !isGiven {
		return nil
	}
	invalid := l.fail(i18n.New("question.error.partition", "Nodes", i18n.List(q.context.Names...)))
	sides := splitSides(l.text)
	for i, side := range sides {
		if len(side) == 0 {
			return invalid
		}
		for _, name := range side {
			id := q.context.NodeNamed(name)
			if id == 0 || q.sides[id] != 0 {
				return invalid
			}
			q.sides[id] = uint8(i + 1)
		}
	}
	if len(sides) < 2 || len(slices.Concat(sides...)) < len(q.context.Names) {
		return invalid
	}
	return nil
}

// sideOf returns the names of the nodes that are on the same side of a partition as the given one.
func (q *Question) sideOf(sides partition, node protocols.NodeID) (names []string) {
	for _, id := range q.ids {
		if !sides.separates(id, node) {
			names = append(names, q.context.Names[id-1])
		}
	}
	return names
}

// describePartition returns a partition as a question would write it.
func (q *Question) describePartition(sides partition) string {
	return stepper.NameSides(q.context.Names, sides[1:len(q.ids)+1])
}

// findReachable returns the predicate.Context.Reachable of the question.
func (q *Question) findReachable() [][]int {
	mayRun := func(id protocols.NodeID) bool { return !q.given[id-1].IsDown || q.needs(protocols.RestartEvents) }
	mayHeal := q.needs(protocols.HealEvents) && (q.Goals[0].Requests == nil || slices.Contains(q.allowed, protocols.HealEvents))
	reachable := make([][]int, len(q.given))
	for _, id := range q.ids {
		for _, peer := range q.ids {
			if mayRun(id) && mayRun(peer) && (mayHeal || !q.sides.separates(id, peer)) {
				reachable[id-1] = append(reachable[id-1], int(peer)-1)
			}
		}
	}
	return reachable
}

// mayIsolate reports whether a run may cut a node off. With datagrams, lost messages have the same effect.
func (c *cluster) mayIsolate(goal *predicate.Predicate) bool {
	return c.hasStreams() && goal.IsAboutService && c.sides.isWhole()
}

// partitionEvents yields the positions of a quiet cluster after a partition has begun, has ended, or has been noticed.
func (c *cluster) partitionEvents(p *position, goal *predicate.Predicate, yield func(*position)) {
	if !p.sides.isWhole() && c.needs(protocols.HealEvents) {
		next := p.child(healEvent)
		next.sides = partition{}
		yield(next)
	}
	for _, id := range c.ids {
		if p.sides.isWhole() && c.mayIsolate(goal) {
			next := p.child(partitionEvent)
			next.sides[id] = 1
			yield(next)
		}
		isFirstOfSide := !slices.Contains(p.sides[1:id], p.sides[id])
		if !p.sides.isWhole() && c.hasStreams() && isFirstOfSide {
			if next, ok := c.noticePartition(p, id); ok {
				yield(next)
			}
		}
	}
}

// noticePartition returns the position after the nodes on the side of the given one have found their streams to all
// other sides broken. ok is false if they have none.
func (c *cluster) noticePartition(p *position, node protocols.NodeID) (next *position, ok bool) {
	next = p.child(noticeEvent)
	for _, id := range c.ids {
		for _, peer := range c.ids {
			if p.sides.separates(id, node) || !p.sides.separates(id, peer) || !c.driver.IsUp(p.state, id) {
				continue
			}
			if step, isConnected := c.driver.Break(next.state, id, peer); isConnected {
				next.take(step)
			}
			notice := nodes.Packet{From: peer, To: id}
			if slices.Contains(c.driver.AppendPackets(nil, next.state), notice) {
				next.take(c.driver.Deliver(next.state, notice))
				ok = true
			}
		}
	}
	return next, ok && p.delayed.To == 0 // A break might lose the message that is held back.
}
