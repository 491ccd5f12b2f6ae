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
	members []protocols.NodeID // who vote, as far as the node knows
	// lasts ends when a higher epoch is known.
	lasts context.Context
	end   context.CancelFunc
}

// role is what a node is in its cluster.
type role struct {
	name    string // that the protocol gives it
	leading bool   // it is the established leader
	epoch   uint64 // the highest that it knows
	// elections is how often it learned of a higher epoch.
	elections uint64
}

// observe takes note of roles. Only steps with notes of that kind cost anything.
func (v *view) observe(step tcp.Step) {
	for _, effect := range step.Effects {
		note, ok := effect.(protocols.Note)
		if !ok {
			continue
		}
		switch note.Kind {
		case protocols.Role, protocols.Leading, protocols.Synchronized, protocols.Promised, protocols.Lapsed:
			v.take(note)
		case protocols.Configured:
			v.configure(note.Value.(protocols.Reconfigure).Members)
		}
	}
}

func (v *view) take(note protocols.Note) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if note.Term > v.epoch {
		v.epoch = note.Term
		v.elections++
		if v.end != nil {
			v.end()
			v.lasts, v.end = nil, nil
		}
	}
	switch note.Kind {
	case protocols.Role:
		v.name, v.leading = note.Text, false
	case protocols.Leading:
		v.leading = true
	}
}

// reign returns a context that ends when the node knows of a higher epoch than now.
func (v *view) reign() context.Context {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.lasts == nil {
		v.lasts, v.end = context.WithCancel(context.Background())
	}
	return v.lasts
}

// configure takes note of who votes.
func (v *view) configure(members []protocols.NodeID) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.members = members
}

// now returns the node's role, and who votes.
func (v *view) now() (role, []protocols.NodeID) {
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.role, v.members
}
