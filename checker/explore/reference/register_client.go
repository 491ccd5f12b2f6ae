package reference

import (
	"fmt"
	"strings"

	"quorumlab/checker/explore"
	"quorumlab/protocols/i18n"
)

// invokesRead is a flag in the number with which the register model records that a client's
// operation has completed. Bits 0 to 7 of that number hold the client's index, and bits 8 to 15 the
// operation's result. The flag says that the operation was the client's write, and that the client
// now begins its read.
const invokesRead = 1 << 16

// event packs a client's index and the encoded result of its completed read or write into one
// number, for recording in the history of operations.
func event(client int, answer uint32) uint32 { return uint32(client) | answer<<8 }

// handleClient lets one client of the register handle a server's reply. self is the client's
// process number, c is its state, and e is the reply. A client writes once, then reads from the
// next server, and then stops. Its read request is added to out.
//
// The first result says whether c was modified. The second encodes the completed operation, to be
// added to the history of operations. As in the Stateright model checker, even an unexpected reply
// is added.
func (m *Register) handleClient(self int, c *actorState, e envelope, out *outbox) (changed bool, recorded uint32) {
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
			changed = true
		}
		return changed, event(client, readOK+e.value())
	}
	panic("reference: a client received a message that is meant for servers")
}

// Kinds returns the names of the model's kinds of step. Each step delivers a message, so these are
// the names of the message types.
func (m *Register) Kinds() []string {
	return append([]string{"Put", "Get", "PutOk", "GetOk"}, m.protocol.kinds()...)
}

// DescribeStep describes a step, the delivery of one message, as "sender → receiver: message". The
// label is the step's encoded identifier.
func (m *Register) DescribeStep(label explore.Label) i18n.Message {
	e := m.envelopes.At(uint32(label >> 8))
	return i18n.Plain(fmt.Sprintf("%s → %s: %s", m.actorName(e.from()), m.actorName(e.to()), m.describeEnvelope(e)))
}

// actorName returns "server N" or "client N" for the process with the given number. The servers
// come first.
func (m *Register) actorName(number int) string {
	if number < m.servers {
		return fmt.Sprintf("server %d", number)
	}
	return fmt.Sprintf("client %d", number)
}

// valueName formats a value of the modeled register for display: "A" for 1, "B" for 2 and so on, or
// "nothing" for the initial value 0.
func valueName(value uint32) string {
	if value == 0 {
		return "nothing"
	}
	return string(rune('A' + value - 1))
}

// describeEnvelope formats a message's type and contents, without its sender and receiver.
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

// DescribeState formats a state vector for showing a counterexample. It returns one line for each
// process or variable of the model.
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

// describe returns, as text, one client's reads and writes of the register and their results.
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

// Actor returns the number of the server or client that takes the given step, which is the receiver
// of the delivered message.
func (m *Register) Actor(label explore.Label) int {
	return m.envelopes.At(uint32(label >> 8)).to()
}
