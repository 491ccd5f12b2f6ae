package reference

import (
	"quorumlab/checker/explore"
)

// singleCopy is a register protocol without replication, in which each server answers from its own
// copy. It is not linearizable with more than one server.
type singleCopy struct{}

// newSingle returns the model of a register without replication, in which each server keeps its own
// copy.
func newSingle(p explore.Values) (explore.Model, error) { return newRegister(p, singleCopy{}), nil }

// start returns the initial state of a server, whose copy of the register is empty.
func (singleCopy) start(int) actorState { return actorState{} }

// handle answers a client's request e, a write or a read, from the server's own copy of the
// register. c is the server's state, which holds that copy. The result is true if handle assigned
// to c, which it does for a write.
func (singleCopy) handle(_ int, c *actorState, e envelope, out *outbox) bool {
	switch e.kind() {
	case putMessage:
		c.value = e.value()
		out.send(e.from(), putOkMessage, payload(e.request(), 0))
		return true
	case getMessage:
		out.send(e.from(), getOkMessage, payload(e.request(), c.value))
	}
	return false
}

// kinds returns the names of the messages between servers. There are none without replication.
func (singleCopy) kinds() []string { return nil }

// describeServer formats the value in a server's copy of the register.
func (singleCopy) describeServer(c *actorState) string { return valueName(c.value) }

// describeMessage formats a message between two servers. It always returns "", because the servers
// of an unreplicated register send each other no messages.
func (singleCopy) describeMessage(envelope) string { return "" }
