package trace

import (
	"fmt"
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/sim"
)

// Intervention is a manual action in a run, neither drawn by the seed nor planned by the
// scenario. Afterwards the run continues on its own, with the same seed and the rest of the
// plan. Exactly one of Choose, InjectFault, Delay and Cancel is set.
type Intervention struct {
	// After is the number of steps before it: it is applied as soon as that many are done,
	// but whatever the scenario is then doing completes first.
	After uint64 `json:"after"`
	// Choose is made now, out of turn.
	Choose *sim.Choice `json:"choose,omitempty"`
	// InjectFault strikes now.
	InjectFault *sim.Fault `json:"fault,omitempty"`
	// Delay puts off what is to come.
	Delay *Delay `json:"delay,omitempty"`
	// Cancel prevents an entry of the scenario's timeline, numbered from 1.
	Cancel int `json:"cancel,omitempty"`
}

// Delay postpones a scheduled choice.
type Delay struct {
	Choice sim.Choice    `json:"choice"`
	By     time.Duration `json:"by"`
}

// Check reports why an intervention is impossible in a run with the given numbers of nodes,
// clients and timeline entries.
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
	case d.Choose != nil && !within(*d.Choose, nodes, clients):
		return fmt.Errorf("no such choice: %+v", *d.Choose)
	case d.InjectFault != nil:
		return checkFault(d.InjectFault, nodes)
	case d.Delay != nil && (d.Delay.By <= 0 || !within(d.Delay.Choice, nodes, clients)):
		return fmt.Errorf("nothing can be delayed like this: %+v by %v", d.Delay.Choice, d.Delay.By)
	case d.Cancel < 0 || d.Cancel > entries:
		return fmt.Errorf("the timeline has no entry %d, it has %d", d.Cancel, entries)
	}
	return nil
}

// within reports whether a choice names only things that exist.
func within(c sim.Choice, nodes, clients int) bool {
	return c.Kind != 0 && int(c.Node) <= nodes && int(c.Peer) <= nodes && int(c.Client) <= clients
}

// checkFault reports an error if a fault cannot be injected by hand, or names something
// that does not exist.
func checkFault(f *sim.Fault, nodes int) error {
	ofLinks := []sim.FaultKind{sim.CutLinks, sim.HealLinks, sim.BreakStream}
	ofNodes := []sim.FaultKind{
		sim.CrashNode, sim.RestartNode, sim.PauseNode, sim.ResumeNode, sim.SlowNode, sim.JumpClock, sim.SlowDisk,
		sim.HangDisk, sim.FillDisk, sim.FailForce, sim.RotRecord, sim.RotMeta, sim.RotSnapshot,
	}
	there := func(id protocols.NodeID) bool { return id >= 1 && int(id) <= nodes }
	switch {
	case slices.Contains(ofNodes, f.Kind) && !there(f.Node), f.By < 0 && f.Kind != sim.JumpClock, f.Keep < -1:
		return fmt.Errorf("no such fault: %+v", *f)
	case slices.Contains(ofNodes, f.Kind):
		return nil
	case !slices.Contains(ofLinks, f.Kind):
		return fmt.Errorf("nobody injects %q by hand", f.Kind)
	}
	for _, p := range f.Pairs {
		if !there(p.From) || !there(p.To) || p.From == p.To {
			return fmt.Errorf("no link from node %d to node %d among %d nodes", p.From, p.To, nodes)
		}
	}
	return nil
}
