package sim

import (
	"time"

	"quorumlab/protocols"
)

// ExternalChange is a change to the world between two steps that no Step records. A replay of the
// steps must repeat it.
type ExternalChange struct {
	// After is the number of steps that precede the change.
	After uint64
	// Submitted is the operation that Simulator.Submit gave to a client, or nil.
	Submitted *Submission
	// FailureCancelled is the node whose pending fsync failure was cancelled by a restart, or 0.
	FailureCancelled protocols.NodeID
}

// Submission is an operation that was given to a client during the run.
type Submission struct {
	// Client is the client that performs the operation.
	Client protocols.ClientID
	// Contacts holds the nodes that the client tries, in order.
	Contacts []protocols.NodeID
	// Operation is the operation.
	Operation Operation
}

// ExternalChanges returns, in order, the changes to the world so far that no Step records.
func (s *Simulator) ExternalChanges() []ExternalChange { return s.externalChanges }

// Redo repeats a step that a simulator made in an equal world: the fault if that is not nil, and
// otherwise the choice. It records the result in step. An observer can thus store only choices and
// faults, and reconstruct the run from them.
func (w *World) Redo(at time.Duration, c Choice, fault *Fault, step *Step) {
	w.Now = at
	step.Time = at
	if fault != nil {
		w.injectFault(fault, step)
		return
	}
	w.Apply(c, step)
}

// RedoExternal repeats a change that a simulator made between two steps.
func (w *World) RedoExternal(u ExternalChange) {
	if u.Submitted != nil {
		w.submit(u.Submitted)
	}
	if u.FailureCancelled != 0 {
		w.machine(u.FailureCancelled).Disk.Failing = false
	}
}

func (w *World) submit(a *Submission) {
	client := w.client(a.Client)
	client.Contacts = a.Contacts
	client.Script = append(client.Script, a.Operation)
}
