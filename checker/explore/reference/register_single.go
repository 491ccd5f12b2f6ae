package reference

import (
	"quorumlab/checker/explore"
	"quorumlab/checker/explore/modeldef"
)

// singleCopy is a register protocol without replication, in which each server answers from its own
// copy. It is not linearizable with more than one server.
type singleCopy struct{}

func newSingle(p modeldef.Values) (explore.Model, error) { return newRegister(p, singleCopy{}), nil }

func (singleCopy) start(int) actorState { return actorState{} }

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

func (singleCopy) kinds() []string { return nil }

func (singleCopy) describeServer(c *actorState) string { return valueName(c.value) }

func (singleCopy) describeMessage(envelope) string { return "" }
