package reference

import (
	"fmt"
	"strings"

	"quorumlab/checker/explore"
	"quorumlab/protocols/i18n"
)

// A history event is a word with the client's index in its low byte and the operation's result in
// the next. The flag invokesRead says that the client then invokes its read.
const invokesRead = 1 << 16

func event(client int, answer uint32) uint32 { return uint32(client) | answer<<8 }

// handleClient processes an envelope at a client. After its write is acknowledged, the client reads
// from the next server, and after the read it stops. The results say whether the client's state
// changed, and which event to record in the history. As in Stateright, even an unexpected response
// is recorded.
func (m *Register) handleClient(self int, c *actorState, e envelope, out *outbox) (affected bool, recorded uint32) {
	client := self - m.servers
	awaited := c.pendingRequest != 0 && e.request() == c.pendingRequest
	switch e.kind() {
	case putOkMessage:
		if awaited && c.pendingRequest == uint32(self) {
			c.pendingRequest = 2 * uint32(self)
			out.send((self+1)%m.servers, getMessage, payload(c.pendingRequest, 0))
			return true, event(client, writeOK) | invokesRead
		}
		return false, event(client, writeOK)
	case getOkMessage:
		if awaited && c.pendingRequest == 2*uint32(self) {
			c.pendingRequest = 0
			affected = true
		}
		return affected, event(client, readOK+e.value())
	}
	panic("reference: a client received a message that is meant for servers")
}

// Kinds returns the names of the actions.
func (m *Register) Kinds() []string {
	return append([]string{"Put", "Get", "PutOk", "GetOk"}, m.protocol.kinds()...)
}

// DescribeStep returns the name and the arguments of the action that a label identifies.
func (m *Register) DescribeStep(label explore.Label) i18n.Message {
	e := m.envelopes.At(uint32(label >> 8))
	return i18n.Plain(fmt.Sprintf("%s → %s: %s", m.actorName(e.from()), m.actorName(e.to()), m.describeEnvelope(e)))
}

func (m *Register) actorName(number int) string {
	if number < m.servers {
		return fmt.Sprintf("server %d", number)
	}
	return fmt.Sprintf("client %d", number)
}

// valueName returns the letter that stands for a client's value, or "nothing" for the initial value
// 0.
func valueName(value uint32) string {
	if value == 0 {
		return "nothing"
	}
	return string(rune('A' + value - 1))
}

func (m *Register) describeEnvelope(e envelope) string {
	switch e.kind() {
	case putMessage:
		return fmt.Sprintf("Put(%d, %s)", e.request(), valueName(e.value()))
	case getMessage:
		return fmt.Sprintf("Get(%d)", e.request())
	case putOkMessage:
		return fmt.Sprintf("PutOk(%d)", e.request())
	case getOkMessage:
		return fmt.Sprintf("GetOk(%d, %s)", e.request(), valueName(e.value()))
	}
	return m.protocol.describeMessage(e)
}

// DescribeState formats a state with one line for each of its parts.
func (m *Register) DescribeState(state []uint32) []string {
	actors := m.servers + m.clients
	var lines []string
	for actor, id := range state[:actors] {
		at := m.endpoints.Key(id)
		c := m.actorStates.At(at.state)
		text := "done"
		switch {
		case actor < m.servers:
			text = m.protocol.describeServer(&c)
		case c.pendingRequest != 0:
			text = fmt.Sprintf("waits for %d", c.pendingRequest)
		}
		lines = append(lines, m.actorName(actor)+": "+text)
		var inFlight []string
		for _, e := range m.inboxOf(at) {
			inFlight = append(inFlight, fmt.Sprintf("%s from %d", m.describeEnvelope(e), e.from()))
		}
		lines = append(lines, fmt.Sprintf("in flight to %d: [%s]", actor, strings.Join(inFlight, ", ")))
	}
	h := m.histories.Key(state[actors])
	for client := range m.clients {
		lines = append(lines, fmt.Sprintf("history of client %d: %s", m.servers+client, h.describe(client)))
	}
	return lines
}

// describe formats a client's operations and their results.
func (h *history) describe(client int) string {
	var parts []string
	known := h.completed[client]
	if h.isPending[client] {
		known++
	}
	for _, op := range h.operations[client][:known] {
		name := "write " + valueName(uint32(client)+1)
		if op.isRead {
			name = "read"
		}
		switch {
		case op.result == writeOK:
			name += " → ok"
		case op.result >= readOK:
			name += " → " + valueName(uint32(op.result-readOK))
		default:
			name += " …"
		}
		parts = append(parts, name)
	}
	return strings.Join(parts, "; ")
}

// Processes returns the names of the servers and the clients.
func (m *Register) Processes() []string {
	var names []string
	for actor := range m.servers + m.clients {
		names = append(names, m.actorName(actor))
	}
	return names
}

// Actor implements explore.Model: the actor is the receiver.
func (m *Register) Actor(label explore.Label) int {
	return m.envelopes.At(uint32(label >> 8)).to()
}
