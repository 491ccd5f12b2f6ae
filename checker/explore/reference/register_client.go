package reference

import (
	"fmt"
	"strings"

	"quorumlab/checker/explore"
	"quorumlab/protocols/i18n"
)

// An event is what a delivery to a client records in the history: the client,
// the answer that it got, and whether it goes on to read.
const invokesRead = 1 << 16

func event(client int, answer uint32) uint32 { return uint32(client) | answer<<8 }

// handleClient lets a client handle an envelope: on the answer to its write it reads from
// the next server; on the answer to its read it stops. Every answer is recorded, even one
// that the client is not waiting for.
func (m *Register) handleClient(self int, c *cell, e envelope, out *outbox) (touched bool, recorded uint32) {
	client := self - m.servers
	awaited := c.awaited != 0 && e.request() == c.awaited
	switch e.kind() {
	case putOkMessage:
		if awaited && c.awaited == uint32(self) {
			c.awaited = 2 * uint32(self)
			out.send((self+1)%m.servers, getMessage, payload(c.awaited, 0))
			return true, event(client, wroteAnswer) | invokesRead
		}
		return false, event(client, wroteAnswer)
	case getOkMessage:
		if awaited && c.awaited == 2*uint32(self) {
			c.awaited = 0
			touched = true
		}
		return touched, event(client, readAnswer+e.value())
	}
	panic("reference: a client gets a message of servers")
}

// Kinds implements explore.Model.
func (m *Register) Kinds() []string {
	return append([]string{"Put", "Get", "PutOk", "GetOk"}, m.protocol.kinds()...)
}

// DescribeStep implements explore.Model.
func (m *Register) DescribeStep(label explore.Label) i18n.Message {
	e := m.envelopes.At(uint32(label >> 8))
	return i18n.Plain(fmt.Sprintf("%s → %s: %s", m.actor(e.from()), m.actor(e.to()), m.tellEnvelope(e)))
}

func (m *Register) actor(number int) string {
	if number < m.servers {
		return fmt.Sprintf("server %d", number)
	}
	return fmt.Sprintf("client %d", number)
}

// valueName returns the name of a value, as a client writes it.
func valueName(value uint32) string {
	if value == 0 {
		return "nothing"
	}
	return string(rune('A' + value - 1))
}

func (m *Register) tellEnvelope(e envelope) string {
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
	return m.protocol.tellMessage(e)
}

// DescribeState implements explore.StateDescriber.
func (m *Register) DescribeState(state []uint32) []string {
	actors := m.servers + m.clients
	var lines []string
	for actor, id := range state[:actors] {
		at := m.sites.Key(id)
		c := m.cells.At(at.cell)
		told := "done"
		switch {
		case actor < m.servers:
			told = m.protocol.tell(&c)
		case c.awaited != 0:
			told = fmt.Sprintf("waits for %d", c.awaited)
		}
		lines = append(lines, m.actor(actor)+": "+told)
		var under []string
		for _, e := range m.under(at) {
			under = append(under, fmt.Sprintf("%s from %d", m.tellEnvelope(e), e.from()))
		}
		lines = append(lines, fmt.Sprintf("under way to %d: [%s]", actor, strings.Join(under, ", ")))
	}
	h := m.histories.Key(state[actors])
	for client := range m.clients {
		lines = append(lines, fmt.Sprintf("history of client %d: %s", m.servers+client, h.tell(client)))
	}
	return lines
}

// tell tells a client's operations.
func (h *history) tell(client int) string {
	var told []string
	known := h.completed[client]
	if h.open[client] {
		known++
	}
	for _, op := range h.operations[client][:known] {
		name := "write " + valueName(uint32(client)+1)
		if op.read {
			name = "read"
		}
		switch {
		case op.answer == wroteAnswer:
			name += " → ok"
		case op.answer >= readAnswer:
			name += " → " + valueName(uint32(op.answer-readAnswer))
		default:
			name += " …"
		}
		told = append(told, name)
	}
	return strings.Join(told, "; ")
}
