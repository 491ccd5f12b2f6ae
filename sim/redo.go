package sim

import (
	"time"

	"quorumlab/protocols"
)

// ExternalChange is a change to the simulated system that is made between two steps and is not a
// step itself, such as giving a client an extra operation. A replay of the steps must repeat it.
type ExternalChange struct {
	// After is the number of steps that precede the change.
	After uint64
	// Submitted is the operation that Simulator.Submit gave to a client, or nil.
	Submitted *Submission
	// FailureCancelled is the node whose pending fsync failure was cancelled by a restart, or 0.
	FailureCancelled protocols.NodeID
}

// Submission is an extra operation that was given to a simulated client during the run, besides
// those planned for it.
type Submission struct {
	// Client is the client that performs the operation.
	Client protocols.ClientID
	// Contacts holds the nodes that the client tries, in order.
	Contacts []protocols.NodeID
	// Operation holds the command to send and the time at which it was given.
	Operation Operation
}

// ExternalChanges returns, in order, the changes made to the simulated system between steps so far,
// such as extra operations given to clients. A replay of the steps must repeat them.
func (s *Simulator) ExternalChanges() []ExternalChange { return s.externalChanges }

// Redo replays one recorded step on a copy of the state in which it first happened. At the given
// simulated time it injects the fault if that is not nil, and otherwise makes the event c happen.
// It records the result in step. An observer can thus store only events and faults, and reconstruct
// the run from them.
func (w *World) Redo(at time.Duration, c Choice, fault *Fault, step *Step) {
	w.Now = at
	step.Time = at
	if fault != nil {
		w.injectFault(fault, step)
		return
	}
	w.Apply(c, step)
}

// RedoExternal replays a change that was made between two steps of a recorded run: it gives a
// client an extra operation, or cancels a pending fsync failure.
func (w *World) RedoExternal(u ExternalChange) {
	if u.Submitted != nil {
		w.submit(u.Submitted)
	}
	if u.FailureCancelled != 0 {
		w.machine(u.FailureCancelled).Disk.Failing = false
	}
}

// submit adds an extra operation to those that a client will perform, and sets the nodes that the
// client tries.
func (w *World) submit(a *Submission) {
	client := w.client(a.Client)
	client.Contacts = a.Contacts
	client.Script = append(client.Script, a.Operation)
}
