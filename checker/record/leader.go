package record

import (
	"quorumlab/checker/invariant"
	"quorumlab/protocols"
	"quorumlab/sim"
)

// LeaderTracker keeps track of the current leader by watching nodes announce their leadership and
// crash.
type LeaderTracker struct {
	// node is the current leader, or 0 if there is none.
	node protocols.NodeID
	// term is the highest term in which a node has announced its leadership.
	term uint64
}

// Observe forgets the current leader if that node crashes in the given simulator step. It
// implements sim.Observer.
func (l *LeaderTracker) Observe(_ *sim.World, step *sim.Step) {
	if step.Stopped != 0 && step.Stopped == l.node {
		l.node = 0
	}
}

// ObserveNote handles a note, an event that a node reports. If the note announces that the node
// leads the highest term so far, that node becomes the current leader.
func (l *LeaderTracker) ObserveNote(step *sim.Step, note *protocols.Note) {
	if note.Kind == protocols.Leading && note.Term >= l.term {
		l.node, l.term = step.Node, note.Term
	}
}

// Leader returns the node that announced itself as leader in the highest term. It returns 0 if no
// node has, or if that node has crashed since.
func (l *LeaderTracker) Leader() protocols.NodeID { return l.node }

// LeaderOf returns the leader that a server follows, which may be itself, or 0 if it has none.
func LeaderOf(view invariant.View, server protocols.NodeID) protocols.NodeID {
	if replicator, ok := protocols.As[protocols.Replicator](view.Node(server)); ok {
		return replicator.CurrentLeader()
	}
	return 0
}
