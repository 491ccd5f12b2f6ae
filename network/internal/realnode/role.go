package realnode

import (
	"context"

	"quorumlab/protocols"
)

// Role holds what a node has reported about itself.
type Role struct {
	// Name is the protocol's name for the role, such as "following".
	Name string
	// IsLeader is true if the node is the established leader.
	IsLeader bool
	// Epoch is the highest epoch, term or ballot that the node has seen.
	Epoch uint64
	// Elections counts how often the node has seen a higher epoch.
	Elections uint64
	// Members holds the nodes that vote. It must not be modified.
	Members []protocols.NodeID

	// epochCtx is canceled when the node sees a higher epoch.
	epochCtx context.Context
}

// Role returns the node's current role.
func (c *Client) Role() Role {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.role
}

// SetInitialMembers says which nodes voted when the cluster was formed. It must be called before the node's first event.
func (c *Client) SetInitialMembers(members []protocols.NodeID) {
	c.Observe(protocols.Note{Kind: protocols.MembershipChanged, Value: protocols.Reconfigure{Members: members}})
}

// Observe updates the role from one of the node's notes. The event loop must pass it all of them.
func (c *Client) Observe(note protocols.Note) {
	switch note.Kind {
	case protocols.Role, protocols.Leading, protocols.Synchronized, protocols.Promised, protocols.LeaseExpired, protocols.MembershipChanged:
	default:
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if note.Term > c.role.Epoch && note.Kind != protocols.MembershipChanged { // That note's Term is not an epoch.
		c.role.Epoch = note.Term
		c.role.Elections++
		c.endEpoch()
		c.role.epochCtx, c.endEpoch = context.WithCancel(context.Background())
	}
	switch note.Kind {
	case protocols.Role:
		c.role.Name = note.Text
		c.role.IsLeader = false
	case protocols.Leading:
		c.role.IsLeader = true
	case protocols.MembershipChanged:
		c.role.Members = note.Value.(protocols.Reconfigure).Members
	}
}
