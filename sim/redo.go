package sim

import (
	"time"

	"quorumlab/protocols"
)

// Unseen is a change to the world between two steps that no step records.
type Unseen struct {
	// After is the number of steps before it.
	After uint64
	// Asked, if not nil, is the operation given to a client (Simulator.Ask).
	Asked *Asked
	// CalledOff is the node whose next force will not fail after all, because its restart
	// was requested; 0 if none.
	CalledOff protocols.NodeID
}

// Asked is an operation given to a client during the run.
type Asked struct {
	Client    protocols.ClientID
	Contacts  []protocols.NodeID
	Operation Operation
}

// Unseen returns the changes to the world so far that no step records, in order. There are
// few.
func (s *Simulator) Unseen() []Unseen { return s.unseen }

// Redo repeats a step that a simulator made in an equal world: its choice or, if it was a
// fault, that fault. step receives what it did. This lets an observer record a run
// compactly and replay it.
func (w *World) Redo(at time.Duration, c Choice, fault *Fault, step *Step) {
	w.Now = at
	step.Time = at
	if fault != nil {
		w.injectFault(fault, step)
		return
	}
	w.Apply(c, step)
}

// RedoUnseen repeats what a simulator did between two steps.
func (w *World) RedoUnseen(u Unseen) {
	if u.Asked != nil {
		w.entrust(u.Asked)
	}
	if u.CalledOff != 0 {
		w.cell(u.CalledOff).Disk.Failing = false
	}
}

func (w *World) entrust(a *Asked) {
	client := w.client(a.Client)
	client.Contacts = a.Contacts
	client.Script = append(client.Script, a.Operation)
}
