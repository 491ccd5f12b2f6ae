package trace

import (
	"fmt"
	"time"

	"quorumlab/protocols"
	"quorumlab/sim"
)

// Intervention is an action that a user took while stepping through a simulation in the interactive
// debugger, such as injecting a fault. Afterwards the simulation continues with the same seed and
// its remaining scheduled faults. Exactly one of Choose, InjectFault, Delay and Cancel is set.
type Intervention struct {
	// After is the number of steps that precede the intervention. If the timeline is in the middle
	// of an action at that step, the action completes first.
	After uint64 `json:"after"`
	// Choose is a scheduling choice that is made at once, ahead of its time.
	Choose *sim.Choice `json:"choose,omitempty"`
	// InjectFault is a fault that is injected at once.
	InjectFault *sim.Fault `json:"fault,omitempty"`
	// Delay postpones a scheduled choice.
	Delay *Delay `json:"delay,omitempty"`
	// Cancel is the number, from 1, of an entry of the timeline that is skipped.
	Cancel int `json:"cancel,omitempty"`
}

// Delay is a user's action in the interactive debugger that postpones a scheduled event, such as
// the delivery of a message.
type Delay struct {
	// Choice is the scheduled choice, such as the delivery of a message.
	Choice sim.Choice `json:"choice"`
	// By is how much later it happens.
	By time.Duration `json:"by"`
}

// Check returns an error if this action of a user in the debugger is malformed, or refers to
// something that the simulation lacks. The arguments are the simulation's numbers of nodes, of
// clients, and of scheduled actions such as faults.
func (d *Intervention) Check(nodes, clients, entries int) error {
	set := 0
	for _, is := range []bool{d.Choose != nil, d.InjectFault != nil, d.Delay != nil, d.Cancel != 0} {
		if is {
			set++
		}
	}
	switch {
	case set != 1:
		return fmt.Errorf("an intervention is one of choose, fault, delay and cancel, found %d of them", set)
	case d.Choose != nil && !inRange(*d.Choose, nodes, clients):
		return fmt.Errorf("no such choice: %+v", *d.Choose)
	case d.InjectFault != nil:
		return checkFault(d.InjectFault, nodes)
	case d.Delay != nil && (d.Delay.By <= 0 || !inRange(d.Delay.Choice, nodes, clients)):
		return fmt.Errorf("cannot delay %+v by %v", d.Delay.Choice, d.Delay.By)
	case d.Cancel < 0 || d.Cancel > entries:
		return fmt.Errorf("the timeline has no entry %d, it has %d", d.Cancel, entries)
	}
	return nil
}

// inRange reports whether the event c refers only to nodes and clients that exist, given how many
// there are.
func inRange(c sim.Choice, nodes, clients int) bool {
	return c.Kind != 0 && int(c.Node) <= nodes && int(c.Peer) <= nodes && int(c.Client) <= clients
}

// checkFault returns an error if a user of the interactive debugger may not inject this kind of
// fault, or if the fault refers to a node that does not exist. The second argument is the number of
// nodes.
func checkFault(f *sim.Fault, nodes int) error {
	traits := f.Kind.Traits()
	there := func(id protocols.NodeID) bool { return id >= 1 && int(id) <= nodes }
	switch {
	case !traits.IsManual:
		return fmt.Errorf("the fault %q cannot be injected by hand", f.Kind)
	case !traits.IsOnLinks && !there(f.Node), f.By < 0 && f.Kind != sim.JumpClock, f.Keep < -1:
		return fmt.Errorf("no such fault: %+v", *f)
	case !traits.IsOnLinks:
		return nil
	}
	for _, p := range f.Pairs {
		if !there(p.From) || !there(p.To) || p.From == p.To {
			return fmt.Errorf("no link from node %d to node %d among %d nodes", p.From, p.To, nodes)
		}
	}
	return nil
}
