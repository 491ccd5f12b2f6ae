package sim

import (
	"time"

	"quorumlab/protocols"
)

// ExternalChange records a change that was made to a simulation from outside, between two of its
// steps, such as giving a client an extra operation. The steps do not show such a change, so a
// replay needs this record to repeat it.
type ExternalChange struct {
	// After is the number of simulation steps that precede the change.
	After uint64
	// Submitted is the extra operation that was given to a client, or nil.
	Submitted *Submission
	// FailureCancelled is the node whose next fsync was set to fail until a restart cancelled that
	// fault. It is 0 for other changes.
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

// ExternalChanges returns, in order, the changes to the simulated system so far that did not result
// from simulated events, such as extra operations given to clients. A replay of the events must
// repeat them.
func (s *Simulator) ExternalChanges() []ExternalChange { return s.externalChanges }

// Redo replays one recorded step of a simulation. w must be in the state in which the step first
// happened. Redo sets the simulated time to at, and injects fault or, if that is nil, makes the
// event c happen. It records what happened in step.
func (w *World) Redo(at time.Duration, c Choice, fault *Fault, step *Step) {
	w.Now = at
	step.Time = at
	if fault != nil {
		w.injectFault(fault, step)
		return
	}
	w.Apply(c, step)
}

// RedoExternal repeats, during the replay of a run, a change that was made to the simulation from
// outside between two steps. Such a change gives a client an extra operation, or cancels a pending
// fsync failure.
func (w *World) RedoExternal(change ExternalChange) {
	if change.Submitted != nil {
		w.submit(change.Submitted)
	}
	if change.FailureCancelled != 0 {
		w.machine(change.FailureCancelled).Disk.Failing = false
	}
}

// submit gives a simulated client one more operation to perform, besides those planned at the
// start. The argument also lists the nodes to which the client may send it.
func (w *World) submit(submission *Submission) {
	client := w.client(submission.Client)
	client.Contacts = submission.Contacts
	client.Script = append(client.Script, submission.Operation)
}
