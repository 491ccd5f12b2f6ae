package nodes

import (
	"cmp"
	"slices"
	"strings"

	"quorumlab/protocols"
	"quorumlab/sim"
)

// clientState is the part of a model state that belongs to one client.
type clientState struct {
	invoked         uint8  // the number of commands that the client has invoked
	isOpen          bool   // the last invoked command has not returned yet
	attempt         uint8  // the number of nodes that the client has tried for its unfinished command
	mayHaveExecuted bool   // an earlier attempt may have taken effect
	phase           phase  // how far the current request to a node has got
	refusal         string // why the node refused the request, if the reply in flight is a refusal
	isDisconnected  bool   // the connection broke while the client was waiting for the reply
	result          uint32 // the ID of the reply in flight, in Model.replies
	ticksWaited     uint8  // the clock ticks spent waiting for the reply; counted only with Config.RoundRobinClocks
	// late holds the requests that timed out but are still in flight.
	late [maxLateRequests]lateRequest
	// members holds the current and the requested cluster membership. It is set only for the
	// operator, the client that requests membership changes.
	members operatorView
}

// lateRequest is a request that is still in flight although its client has timed out. The zero
// value marks an unused slot.
type lateRequest struct{ node, request uint8 }

// maxLateRequests is how many of one client's requests can still be in flight after the client has
// timed out on them.
const maxLateRequests = 4

// phase is how far a client's current request to a node has got, from sending it to receiving the
// reply.
type phase uint8

// These are the stages that a client's request to a node goes through.
const (
	phaseIdle            phase = iota // The client has no open command.
	phaseRequestInFlight              // The request is in flight.
	phaseAwaitingReply                // The node has received the request and has not replied.
	phaseReplyInFlight                // The reply is in flight.
	phaseBackingOff                   // Every node has refused the command, and the client retries when time passes.
	// The request or its reply was lost in the simulation that led up to the model checker's
	// initial state, so the client can only time out.
	phaseLost
)

// requestNumber returns the sequence number that this client attaches to its n-th command during
// model checking, where n counts from 1. If model checking starts from the end of a simulation, the
// numbers continue after those that the client used in the simulation.
func (c *Client) requestNumber(n int) uint64 { return uint64(c.earlierRequests + n) }

// clientIndex returns the index in Config.Clients of the client with the given ID, or -1.
func (m *Model) clientIndex(id protocols.ClientID) int {
	return slices.IndexFunc(m.config.Clients, func(c Client) bool { return c.id == id })
}

// contact returns the node to which a client sends its current request. The client moves on to the
// next node in its list with each retry.
func (m *Model) contact(client int, c *clientState) protocols.NodeID {
	contacts := m.config.Clients[client].Contacts
	return contacts[int(c.attempt-1)%len(contacts)]
}

// invoke starts the client's next command, and puts the request in flight.
func (m *Model) invoke(s *mutableState, client int) {
	c := m.clients.At(s.client(client))
	s.setClient(client, m.clients.Intern(clientState{invoked: c.invoked + 1, isOpen: true, attempt: 1, phase: phaseRequestInFlight, late: c.late, members: c.members}))
	s.recordEntry(historyEntry{client: uint8(client), invoked: true})
}

// deliverRequest delivers a client's request in flight to the node that it is addressed to. If that
// node is down, the request is refused.
func (m *Model) deliverRequest(s *mutableState, client int) {
	c := m.clients.At(s.client(client))
	node := m.contact(client, &c)
	if !s.isUp(node) {
		c.phase, c.refusal = phaseReplyInFlight, sim.Crashed
		m.sendReply(s, client, c)
		return
	}
	c.phase = phaseAwaitingReply
	s.setClient(client, m.clients.Intern(c))
	s.apply(node, s.transitionOf(node, inputEvent{
		Kind: inputRequest, Client: protocols.ClientID(client + 1), Request: uint64(c.invoked), Members: c.members.wanted,
	}))
}

// deliverReply delivers the reply in flight to its client. A result completes the command, and a
// refusal makes the client try the next node.
func (m *Model) deliverReply(s *mutableState, client int) {
	c := m.clients.At(s.client(client))
	if c.refusal == "" {
		if client == m.operator {
			c.members.current = c.members.wanted
		}
		s.setClient(client, m.clients.Intern(clientState{invoked: c.invoked, late: c.late, members: c.members.withoutRequest()}))
		s.recordEntry(historyEntry{client: uint8(client), outcome: okOutcome, result: c.result})
		if m.checksDurability && client != m.operator && int(m.contact(client, &c)) <= m.setup.Servers() {
			s.observeAcknowledgement(client, c.invoked)
		}
		return
	}
	c.mayHaveExecuted = c.mayHaveExecuted || c.isDisconnected || strings.HasPrefix(c.refusal, protocols.Indefinite)
	m.retry(s, client, c)
}

// timeOut makes a client stop waiting for a reply and try the next node. If its request is still in
// flight, that request may yet arrive later.
func (m *Model) timeOut(s *mutableState, client int) {
	c := m.clients.At(s.client(client))
	c.mayHaveExecuted = true
	if c.phase == phaseRequestInFlight {
		at := slices.Index(c.late[:], lateRequest{})
		c.late[at] = lateRequest{uint8(m.contact(client, &c)), c.invoked}
		slices.SortFunc(c.late[:], func(a, b lateRequest) int {
			return cmp.Or(cmp.Compare(b.node, a.node), cmp.Compare(b.request, a.request))
		})
	}
	m.retry(s, client, c)
}

// deliverLateRequest delivers to a node a request whose client has already timed out. The request
// is the one at lateIndex in the given client's list of timed-out requests (clientState.late). If
// the node is up, it handles the request, but no client waits for the reply.
func (m *Model) deliverLateRequest(s *mutableState, client, lateIndex int) {
	c := m.clients.At(s.client(client))
	late := c.late[lateIndex]
	copy(c.late[lateIndex:], c.late[lateIndex+1:])
	c.late[maxLateRequests-1] = lateRequest{}
	s.setClient(client, m.clients.Intern(c))
	if node := protocols.NodeID(late.node); s.isUp(node) {
		s.apply(node, s.transitionOf(node, inputEvent{
			Kind: inputRequest, Client: protocols.ClientID(client + 1), Request: uint64(late.request),
		}))
	}
}

// retry updates the model state s so that a client resends its command to the next of the nodes
// that it is configured to contact. c is the client's current state. If all those nodes have been
// tried, the client gives up. The exception is a check that every client is eventually served, in
// which the client backs off and starts over.
func (m *Model) retry(s *mutableState, client int, c clientState) {
	mayRepeat := !c.mayHaveExecuted || !m.retriesOnlyRefusals
	if mayRepeat && int(c.attempt) < len(m.config.Clients[client].Contacts) {
		s.setClient(client, m.clients.Intern(clientState{
			invoked: c.invoked, isOpen: true, attempt: c.attempt + 1, mayHaveExecuted: c.mayHaveExecuted, phase: phaseRequestInFlight, late: c.late, members: c.members,
		}))
		return
	}
	if m.checksService {
		s.setClient(client, m.clients.Intern(clientState{
			invoked: c.invoked, isOpen: true, attempt: c.attempt, mayHaveExecuted: c.mayHaveExecuted, phase: phaseBackingOff, late: c.late,
		}))
		return
	}
	s.setClient(client, m.clients.Intern(clientState{invoked: c.invoked, late: c.late, members: c.members.withoutRequest()}))
	outcome := failOutcome
	if c.mayHaveExecuted {
		outcome = infoOutcome
	}
	s.recordEntry(historyEntry{client: uint8(client), outcome: outcome})
}

// reply updates the model state s so that r, a node's reply, is on its way to the client. It does
// nothing unless the client is still waiting for that node to answer that request.
func (m *Model) reply(s *mutableState, node protocols.NodeID, r reply) {
	client := m.clientIndex(r.client)
	if client < 0 {
		return
	}
	c := m.clients.At(s.client(client))
	if c.phase != phaseAwaitingReply || m.config.Clients[client].requestNumber(int(c.invoked)) != r.request || m.contact(client, &c) != node {
		return
	}
	c.phase, c.result, c.refusal = phaseReplyInFlight, r.result, m.replies.At(r.result).Refusal
	m.sendReply(s, client, c)
}

// sendReply puts a reply in flight to a client in the model state s. A reply in flight is part of
// the client's state, so the caller passes c, the client's new state including the reply. If
// Limits.InstantCalls is set, the reply is delivered at once.
func (m *Model) sendReply(s *mutableState, client int, c clientState) {
	s.setClient(client, m.clients.Intern(c))
	if m.config.Limits.InstantCalls {
		m.deliverReply(s, client)
	}
}

// disconnectClients breaks the connections of the clients that are waiting at a node which has
// crashed.
func (m *Model) disconnectClients(s *mutableState, node protocols.NodeID) {
	for client := range m.config.Clients {
		c := m.clients.At(s.client(client))
		if c.phase == phaseAwaitingReply && m.contact(client, &c) == node {
			c.phase, c.isDisconnected, c.refusal = phaseReplyInFlight, true, sim.Crashed
			m.sendReply(s, client, c)
		}
	}
}

// requestsArriveAtOnce reports whether the model merges the sending and the arrival of a client's
// request into one step. They are merged if Limits.InstantCalls is set and no more client timeouts
// are allowed on this path of the search. faultCounts is the element of the model state that counts
// the timeouts and faults so far.
func (m *Model) requestsArriveAtOnce(faultCounts uint32) bool {
	return m.config.Limits.InstantCalls && budgetUsed(faultCounts, usedClientTimeouts) >= m.config.Budgets.ClientTimeouts
}

// expandClient adds a successor state for each step that one client can take: invoking a command,
// the arrival of its request or of the reply, and a timeout.
func (x *expander) expandClient(client int) {
	c := x.clients.At(x.current[x.clientWordIndex(client)])
	switch {
	case client == x.operator && !c.isOpen && int(c.invoked) < x.budgets.MembershipChanges:
		x.expandOperator(c)
	case !c.isOpen && int(c.invoked) < len(x.config.Clients[client].Commands):
		s := x.beginStep()
		x.invoke(s, client)
		if x.requestsArriveAtOnce(x.current[len(x.current)-1]) {
			x.deliverRequest(s, client)
		}
		x.finishStep(kindInvoke, client, int(c.invoked), 0)
	case c.phase == phaseRequestInFlight:
		x.deliverRequest(x.beginStep(), client)
		x.finishStep(kindRequest, client, int(x.contact(client, &c)), 0)
	case c.phase == phaseReplyInFlight:
		x.deliverReply(x.beginStep(), client)
		x.finishStep(kindReply, client, int(x.contact(client, &c)), 0)
	}
	for i, late := range c.late {
		if late.node != 0 {
			x.deliverLateRequest(x.beginStep(), client, i)
			x.finishStep(kindLate, client, int(late.node), uint32(late.request))
		}
	}
	if c.isOpen && c.phase != phaseBackingOff && client != x.operator && x.hasBudget(usedClientTimeouts, x.budgets.ClientTimeouts) {
		x.timeOut(x.beginStep(), client)
		x.useBudget(usedClientTimeouts)
		x.finishStep(kindTimeout, client, int(x.contact(client, &c)), 0)
	}
}
