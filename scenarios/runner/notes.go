package runner

import (
	"quorumlab/protocols"
	"quorumlab/sim"
)

// listener hears every note of a run. It must not keep the note.
type listener interface {
	Heard(w *sim.World, step *sim.Step, note *protocols.Note)
}

// noteWatcher is an observer that scans each step for notes once, on behalf of all listeners: few
// steps have any.
type noteWatcher struct {
	listeners []listener
	said      protocols.Note
}

// Observe implements sim.Observer.
func (n *noteWatcher) Observe(w *sim.World, step *sim.Step) {
	for i := range step.Effects {
		note, ok := step.Effects[i].(protocols.Note)
		if !ok {
			continue
		}
		n.said = note // they get it by reference: it is to cost no memory
		for _, l := range n.listeners {
			l.Heard(w, step, &n.said)
		}
	}
}
