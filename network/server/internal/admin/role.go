package admin

import (
	"context"
	"sync"

	"quorumlab/protocols"
)

// role holds what a node has reported about itself: whether it leads or follows, its epoch, and the
// voting members.
type role struct {
	// name is the protocol's name for the role, such as "following".
	name string
	// isLeader is true if the node is the established leader.
	isLeader bool
	// epoch is the highest epoch, term or ballot that the node has seen.
	epoch uint64
	// elections counts how often the node has seen a higher epoch.
	elections uint64
	// epochCtx is canceled when the node sees a higher epoch than its current one.
	epochCtx context.Context
	// members holds the nodes that vote.
	members []protocols.NodeID
}

// roleTracker holds the node's current role, which the event loop writes and HTTP handlers read.
type roleTracker struct {
	mu      sync.Mutex
	current role
	// endEpoch cancels the context that stands for the node's current epoch. It is called when the
	// node sees a higher epoch.
	endEpoch context.CancelFunc
}

// get returns the node's current role.
func (t *roleTracker) get() role {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.current
}

// trackRole updates the node's role, epoch or members from one of the node's reports about itself.
func (s *Service) trackRole(note protocols.Note) {
	s.roles.mu.Lock()
	defer s.roles.mu.Unlock()
	current := &s.roles.current
	if note.Term > current.epoch && note.Kind != protocols.MembershipChanged { // That note's Term is not an epoch.
		current.epoch = note.Term
		current.elections++
		s.roles.endEpoch()
		current.epochCtx, s.roles.endEpoch = context.WithCancel(context.Background())
	}
	switch note.Kind {
	case protocols.Role:
		current.name, current.isLeader = note.Text, false
		s.metrics.roleChanges.increment("role", note.Text)
	case protocols.Leading:
		current.isLeader = true
		s.metrics.electionsWon.increment()
	case protocols.MembershipChanged:
		current.members = note.Value.(protocols.Reconfigure).Members
	}
}
