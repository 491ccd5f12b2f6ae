package door

import (
	"context"
	"sync"

	"quorumlab/network/tcp"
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

// observe takes note of roles. Only steps with notes of that kind cost anything.
func (v *view) observe(step tcp.Step) {
	for _, effect := range step.Effects {
		note, ok := effect.(protocols.Note)
		if !ok {
			continue
		}
		switch note.Kind {
		case protocols.Role, protocols.Leading, protocols.Synchronized, protocols.Promised, protocols.Lapsed, protocols.Configured:
			v.take(note)
		}
	}
}

func (v *view) take(note protocols.Note) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if note.Term > v.epoch && note.Kind != protocols.Configured { // whose Term is no epoch
		v.epoch = note.Term
		v.elections++
		v.end()
		v.reign, v.end = context.WithCancel(context.Background())
	}
	switch note.Kind {
	case protocols.Role:
		v.name, v.leading = note.Text, false
	case protocols.Leading:
		v.leading = true
	case protocols.Configured:
		v.members = note.Value.(protocols.Reconfigure).Members
	}
}

// now returns the node's role.
func (v *view) now() role {
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.role
}
