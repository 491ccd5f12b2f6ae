package record

import (
	"quorumlab/protocols"
	"quorumlab/sim"
)

// LeaderTracker finds the current leader from the nodes' notes and crashes.
type LeaderTracker struct {
	node protocols.NodeID
	term uint64
}

// Observe forgets the leader when it stops. It implements sim.Observer.
func (l *LeaderTracker) Observe(_ *sim.World, step *sim.Step) {
	if step.Stopped != 0 && step.Stopped == l.node {
		l.node = 0
	}
}

// ObserveNote updates the leader from a note that a node emitted in the given step.
func (l *LeaderTracker) ObserveNote(step *sim.Step, note *protocols.Note) {
	if note.Kind == protocols.Leading && note.Term >= l.term {
		l.node, l.term = step.Node, note.Term
	}
}

// Leader returns the node that announced itself as leader in the highest term. It returns 0 if no
// node has, or if that node has crashed since.
func (l *LeaderTracker) Leader() protocols.NodeID { return l.node }
