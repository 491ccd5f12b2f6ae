package nodes

import (
	"slices"

	"quorumlab/checker/explore"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
)

// This file supports partial-order reduction. The actors are the nodes and the clients. The search
// may explore a node's enabled steps before all others if no other actor can first give that node
// a request or a new packet at the head of a queue. Steps of different nodes are independent
// because of these rules:
//
//   - On a stream, a newly sent packet queues behind those that the receiver can already take.
//   - The invariants combine the nodes' notes regardless of their order.
//   - A send to a node that is down depends on the restart, so neither step goes first.
//   - A step that uses a budget depends on all other uses of that budget, and a partition depends
//     on every step, so such steps never go first.
//   - While time can pass, no step goes first, because any step may read the clock.
//
// The client history depends on the order of invocations and returns. A client's step therefore
// goes first only when all other clients have finished. The same holds for a node's step in which
// an operation begins or ends, as happens with Limits.InstantCalls.

// WhyIrreducible explains why partial-order reduction cannot skip any step of this model. It returns
// the zero Message if the reduction can have an effect.
func (m *Model) WhyIrreducible() i18n.Message {
	if len(m.predicates) > 0 {
		return i18n.New("state.irreducible")
	}
	if m.config.Limits.AdvisoryFirst {
		return i18n.New("explore.irreducible.advisory-first")
	}
	return i18n.Message{}
}

// ActorCount returns the number of actors for partial-order reduction. The nodes come first, then the
// clients.
func (x *expander) ActorCount() int { return x.nodeCount + len(x.config.Clients) }

// ExpandActor adds to b the successors of a state that result from the steps of one actor (a node
// or a client). It reports whether partial-order reduction may explore these steps before those of
// all other actors.
func (x *expander) ExpandActor(state []uint32, actor int, b *explore.Batch) bool {
	x.load(state, b)
	x.affectsActor = false
	n := len(state)
	if x.monitors.At(state[n-2]).hits&bitPanic != 0 || state[n-1]>>isolatedField != 0 || !x.noGlobalEventsLeft() {
		return false
	}
	if actor >= x.nodeCount {
		if client := actor - x.nodeCount; x.nextRecipient(client, state[x.clientWordIndex(client)]) == 0 { // Otherwise the step belongs to that node.
			x.testingActor = true
			x.expandClient(client)
			x.testingActor = false
		}
		return !x.affectsActor
	}
	id := protocols.NodeID(actor + 1)
	if x.upNodes>>actor&1 == 0 || x.canUseBudget(id) {
		return false
	}
	x.onlyNode, x.testingActor = id, true
	x.expandNode(id)
	for _, peer := range x.ids {
		if peer != id {
			x.expandLink(min(id, peer), max(id, peer))
		}
	}
	for client := range x.config.Clients {
		if x.nextRecipient(client, state[x.clientWordIndex(client)]) == id {
			x.expandClient(client)
		}
	}
	x.onlyNode, x.testingActor = 0, false
	return !x.affectsActor
}

// noGlobalEventsLeft reports whether no partition can begin, no time can pass, no client can time
// out and no timed-out request is in flight. Any of these would conflict with the transitions of
// every node and client, and so rule out partial-order reduction in this state.
func (x *expander) noGlobalEventsLeft() bool {
	if x.hasBudget(usedPartitions, x.budgets.Partitions) || x.timeCanPass(x.current) {
		return false
	}
	if len(x.config.Clients) > 0 && x.hasBudget(usedClientTimeouts, x.budgets.ClientTimeouts) {
		return false
	}
	for client := range x.config.Clients {
		if x.clients.At(x.current[x.clientWordIndex(client)]).late[0].node != 0 {
			return false
		}
	}
	return true
}

// canUseBudget reports whether a crash, a timeout or a network fault can still happen at the given
// running node. The search allows only a limited number (a budget) of each in one run.
func (x *expander) canUseBudget(id protocols.NodeID) bool {
	b := &x.budgets
	if x.hasBudget(usedCrashes, b.Crashes) || len(x.node(id).Timers) > 0 && x.hasBudget(usedTimers, b.Timers) {
		return true
	}
	disturbed := x.hasBudget(usedDrops, b.Drops) || x.hasBudget(usedDuplicates, b.Duplicates)
	breaks := x.hasBudget(usedBreaks, b.Breaks)
	if !disturbed && !breaks {
		return false
	}
	for _, peer := range x.ids {
		if peer == id {
			continue
		}
		p := x.linkOf(x.current[x.linkIndex(min(id, peer), max(id, peer))])
		if breaks && p.established || disturbed && len(p.queues[directionTo(id, peer)]) > 0 {
			return true
		}
	}
	return false
}

// directionTo returns which of a link's two queues holds the packets from peer to node: 0 if peer
// has the lower ID, and 1 otherwise.
func directionTo(node, peer protocols.NodeID) int {
	if node > peer {
		return 0
	}
	return 1
}

// Project simplifies state in place for partial-order reduction, which asks whether anybody can
// affect actor (a node or a client) while actor waits. It erases what is irrelevant to that
// question, so that fewer states must be visited to answer it.
//
// For a node, it erases the node's own state, the contents of the packets to it, the client history
// and the invariant checkers' state. For a client, it keeps only the clients' states.
func (x *expander) Project(state []uint32, actor int) {
	if actor >= x.nodeCount { // For a client, only the client states matter.
		clear(state[:x.clientWordIndex(0)])
		clear(state[x.clientWordIndex(len(x.config.Clients)):])
		return
	}
	s := &mutableState{m: x.Model, words: state}
	id := protocols.NodeID(actor + 1)
	state[actor] = x.Model.internNode(&nodeState{ID: id, Up: true})
	*s.history(), *s.monitor() = 0, 0
	for _, peer := range x.ids {
		if peer != id {
			x.abstractIncoming(state, id, peer)
		}
	}
}

// abstractIncoming replaces, in state, the packets in flight from peer to node id with a single
// placeholder. States that differ only in these packets then become equal, which saves work in
// partial-order reduction.
func (x *expander) abstractIncoming(state []uint32, id, peer protocols.NodeID) {
	at, direction := x.linkIndex(min(id, peer), max(id, peer)), directionTo(id, peer)
	state[at] = x.abstractionCache.GetOrCompute(state[at], uint32(direction), func() uint32 {
		blurred := *x.linkOf(state[at])
		if len(blurred.queues[direction]) > 0 {
			blurred.queues[direction] = []uint32{1}
		}
		return x.internLink(&blurred)
	})
}

// ExpandOthers adds to the buffer b the successors of a state, leaving out the steps of one node or
// client, which the parameter actor identifies. It reports whether any of the added steps affects
// that node or client. Partial-order reduction needs to know this.
func (x *expander) ExpandOthers(state []uint32, actor int, b *explore.Batch) (touched bool) {
	x.load(state, b)
	x.affectsActor = false
	if actor >= x.nodeCount {
		return x.otherClientsActive(actor - x.nodeCount)
	}
	x.frozenNode = protocols.NodeID(actor + 1)
	for i, id := range x.ids {
		if id != x.frozenNode {
			x.expandNode(id)
		}
		for j := range i {
			x.expandLink(protocols.NodeID(j+1), protocols.NodeID(i+1))
		}
	}
	for client := range x.config.Clients {
		if x.nextRecipient(client, state[x.clientWordIndex(client)]) != x.frozenNode {
			x.expandClient(client)
		}
	}
	x.hasRoutineStep = true // The waiting actor has a step to take, so the cluster is not idle.
	x.expandTimers()
	x.frozenNode = 0
	return x.affectsActor
}

// nextRecipient returns the node to which the given client's request is about to be delivered, or 0
// if the client's next step is not such a delivery. state is the ID of the client's local state.
func (x *expander) nextRecipient(client int, state uint32) protocols.NodeID {
	switch c := x.clients.At(state); {
	case c.phase == phaseRequestInFlight:
		return x.contact(client, &c)
	case !c.isOpen && int(c.invoked) < len(x.config.Clients[client].Commands) && x.requestsArriveAtOnce(x.current[len(x.current)-1]):
		return x.config.Clients[client].Contacts[0]
	}
	return 0
}

// otherClientsActive reports whether any client other than the one with the given index has an
// operation that is in progress or still to be started.
func (x *expander) otherClientsActive(client int) bool {
	for other := range x.config.Clients {
		c := x.clients.At(x.current[x.clientWordIndex(other)])
		if other != client && (c.isOpen || int(c.invoked) < len(x.config.Clients[other].Commands)) {
			return true
		}
	}
	return false
}

// checkAffectsFrozen supports partial-order reduction, which holds one node, x.frozenNode, still
// and explores the steps of the others to see whether they can affect it. checkAffectsFrozen sets
// x.affectsActor if the step being generated changes which packets or requests that node can
// receive next. It also erases from the successor state the parts that do not matter for this
// question, such as the client history, so that fewer states are visited.
func (x *expander) checkAffectsFrozen() {
	id, next := x.frozenNode, x.next.words
	for _, peer := range x.ids {
		if peer == id {
			continue
		}
		at, direction := x.linkIndex(min(id, peer), max(id, peer)), directionTo(id, peer)
		if next[at] == x.current[at] {
			continue
		}
		was, is := x.linkOf(x.current[at]).queues[direction], x.linkOf(next[at]).queues[direction]
		datagrams := x.config.Protocol.Links == protocols.Datagram
		if len(is) > len(was) && (datagrams || len(was) == 0) || len(is) < len(was) {
			x.affectsActor = true
		}
		x.abstractIncoming(next, id, peer)
	}
	for client := range x.config.Clients {
		at := x.clientWordIndex(client)
		if next[at] == x.current[at] {
			continue
		}
		if x.nextRecipient(client, next[at]) == id {
			x.affectsActor = true
		}
	}
	*x.next.history(), *x.next.monitor() = 0, 0
}

// declareActor tells partial-order reduction which actor (node or client) takes the transition that
// is being generated, and which other actors the transition affects. kind is the transition's kind,
// such as kindDeliver. The parameters a and b identify the nodes or the client involved.
//
// A delivery, an fsync or the arrival of a request is taken by its node. An invocation or the
// arrival of a reply is taken by its client. Any other transition gets no actor, so the search
// treats it as dependent on all others.
func (x *expander) declareActor(kind, a, b int) {
	if !x.batch.NeedsActors() {
		return
	}
	var actor int
	switch kind {
	case kindDeliver, kindDisconnect, kindRequest:
		actor = b - 1
	case kindSync:
		actor = a - 1
	case kindInvoke, kindReply:
		if x.config.Limits.InstantCalls {
			return // The node handles the request within the same step.
		}
		actor = x.nodeCount + a
	default:
		return
	}
	n := len(x.current)
	if x.next.isOrderDependent || x.next.words[n-1] != x.current[n-1] {
		return
	}
	touched, own := x.affectedActors(actor)
	if own {
		x.batch.SetActor(actor, touched)
	}
}

// affectedActors tells partial-order reduction which processes (nodes and clients) are affected by
// the step being generated. actor is the process that takes the step. The result touched is a bit
// set of the affected processes, found by comparing the states before and after the step. isLocal
// is false if the step changes another node, or a link between two other nodes.
//
// Sending a message does not count as affecting the receiver, because the message queues behind
// earlier ones. Replies from different nodes to one client never conflict, because a client waits
// for only one node at a time.
func (x *expander) affectedActors(actor int) (touched uint32, isLocal bool) {
	now, next := x.current, x.next.words
	for i := range x.nodeCount {
		if i != actor && next[i] != now[i] {
			return 0, false
		}
		for j := range i {
			at := x.linkIndex(protocols.NodeID(j+1), protocols.NodeID(i+1))
			if next[at] == now[at] {
				continue
			}
			if i != actor && j != actor {
				return 0, false
			}
			peer := i + j - actor
			if !x.sameIncoming(now[at], next[at], protocols.NodeID(peer+1), protocols.NodeID(actor+1)) {
				touched |= 1 << peer
			}
		}
	}
	for client := range x.config.Clients {
		at := x.clientWordIndex(client)
		if next[at] == now[at] {
			continue
		}
		touched |= 1 << (x.nodeCount + client)
		if c := x.clients.At(next[at]); c.phase == phaseRequestInFlight {
			touched |= 1 << (x.contact(client, &c) - 1)
		}
	}
	if history := len(now) - 3; next[history] != now[history] {
		touched |= (1<<len(x.config.Clients) - 1) << x.nodeCount
	}
	return touched, true
}

// sameIncoming reports whether the link states a and b have the same connection status and the same
// packets in flight from peer to node.
func (x *expander) sameIncoming(a, b uint32, node, peer protocols.NodeID) bool {
	was, is := x.linkOf(a), x.linkOf(b)
	if was.established != is.established {
		return false
	}
	direction := directionTo(node, peer)
	return slices.Equal(was.queues[direction], is.queues[direction])
}
