package spec

import (
	"strings"
	"time"

	"quorumlab/protocols"
	"quorumlab/sim"
)

// A NodeFault is an Action that needs nothing but a fault of the simulator at one node.
type NodeFault interface {
	Action
	Injection() Injection
}

// An Injection gives a node the fault Start and, if End has a Kind, that one after For.
type Injection struct {
	Node       Target
	Start, End sim.Fault
	For        time.Duration
}

// Injection implements NodeFault.
func (r Restart) Injection() Injection {
	return Injection{Node: r.Node, Start: sim.Fault{Kind: sim.RestartNode}}
}

// Injection implements NodeFault.
func (p Pause) Injection() Injection {
	return Injection{p.Node, sim.Fault{Kind: sim.PauseNode}, sim.Fault{Kind: sim.ResumeNode}, p.For}
}

// Injection implements NodeFault.
func (s Slow) Injection() Injection {
	return Injection{s.Node, sim.Fault{Kind: sim.SlowNode, By: s.By}, sim.Fault{Kind: sim.SlowNode}, s.For}
}

// Injection implements NodeFault.
func (p Preempt) Injection() Injection {
	preemption := protocols.Preemption{Lines: strings.Join(p.Lines, "\n"), Share: uint32(p.Share), Chance: uint32(p.Chance), Longest: p.By}
	return Injection{p.Node, sim.Fault{Kind: sim.PreemptNode, Preemption: preemption}, sim.Fault{Kind: sim.PreemptNode}, p.For}
}

// Injection implements NodeFault.
func (c ClockFault) Injection() Injection {
	if c.Jump != nil {
		return Injection{Node: c.Node, Start: sim.Fault{Kind: sim.JumpClock, By: *c.Jump}}
	}
	return Injection{Node: c.Node, Start: sim.Fault{Kind: sim.DriftClock, Drift: *c.Drift}}
}
