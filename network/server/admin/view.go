package admin

import (
	"context"
	"sync"

	"quorumlab/protocols"
)

// view is what the notes of the node say of its role.
type view struct {
	mu sync.Mutex
	role
	end context.CancelFunc // of the reign
}

// role is what a node is in its cluster.
type role struct {
	name    string // that the protocol gives it
	leading bool   // it is the established leader
	epoch   uint64 // the highest that it knows
	// elections is how often it learned of a higher epoch.
	elections uint64
	// reign ends when a higher epoch is known.
	reign   context.Context
	members []protocols.NodeID // who vote, as far as it knows
}

// take takes note of a role, an epoch, or who votes.
func (d *Door) take(note protocols.Note) {
	v := &d.view
	v.mu.Lock()
	defer v.mu.Unlock()
	if note.Term > v.epoch && note.Kind != protocols.MembershipChanged { // whose Term is no epoch
		v.epoch = note.Term
		v.elections++
		v.end()
		v.reign, v.end = context.WithCancel(context.Background())
	}
	switch note.Kind {
	case protocols.Role:
		v.name, v.leading = note.Text, false
		d.metrics.roles.count("role", note.Text)
	case protocols.Leading:
		v.leading = true
		d.metrics.led.count()
	case protocols.MembershipChanged:
		v.members = note.Value.(protocols.Reconfigure).Members
	}
}

// now returns the node's role.
func (v *view) now() role {
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.role
}

// recovering reports whether a node has yet to recover what its disk lost.
func recovering(n protocols.Node) bool {
	r, is := protocols.As[protocols.Repairable](n)
	return is && !r.Repaired()
}
