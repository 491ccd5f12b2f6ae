package trace

import (
	"fmt"
	"strings"
	"time"
	"unicode"

	"quorumlab/protocols"
	"quorumlab/sim"
)

// Intervention is an action that a user took while stepping through a simulation in the interactive
// debugger, such as injecting a fault. Afterwards the simulation continues with the same seed and
// its remaining scheduled faults. Exactly one of Choose, InjectFault, Delay, Cancel and Request is set.
type Intervention struct {
	// After is the number of simulation steps that precede the intervention. If a scheduled fault
	// that takes several steps is being injected at that point, it is completed first.
	After uint64 `json:"after"`
	// At is the virtual time of the intervention, or 0 if After alone says when it happens. A request or a
	// fault waits for that time, because a cluster that is idle may take no step to count.
	At time.Duration `json:"at,omitempty"`
	// Choose is an event, such as a delivery, that the user makes happen at once, ahead of its
	// time.
	Choose *sim.Choice `json:"choose,omitempty"`
	// InjectFault is a fault that is injected at once.
	InjectFault *sim.Fault `json:"fault,omitempty"`
	// Delay postpones a scheduled event, such as a delivery.
	Delay *Delay `json:"delay,omitempty"`
	// Cancel skips one entry of the scenario's timeline, its list of scheduled faults and other
	// actions. It is the entry's number, from 1.
	Cancel int `json:"cancel,omitempty"`
	// Request is a request that the user sends to a node.
	Request *Request `json:"request,omitempty"`
}

// Request is a read, a write or a transfer that a user has sent by hand.
type Request struct {
	// Client names the client that sends the request. If it is at another node, it moves. If the run has no such client, one is added.
	Client string `json:"client"`
	// Node is the node that gets the request.
	Node protocols.NodeID `json:"node"`
	// Key is the key to read or write, or the source of a transfer.
	Key string `json:"key"`
	// Value, if not "", makes the request a write of that value.
	Value string `json:"value,omitempty"`
	// To, if not "", makes the request a transfer to that key.
	To string `json:"to,omitempty"`
	// Amount is that of a transfer. 0 stands for 1.
	Amount int64 `json:"amount,omitempty"`
	// Aim, if not nil, makes a failure meet the transfer.
	Aim *Aim `json:"aim,omitempty"`
}

// Aim is a failure that comes right after a step of a transfer, which the node of its request coordinates.
type Aim struct {
	// Failure is CrashCoordinator or IsolatePayee.
	Failure string `json:"failure"`
	// Step is BeforeVotes, AfterVotes or AfterDecision.
	Step string `json:"step"`
	// Payer is the node with the source account. Its answer must be the last vote.
	Payer protocols.NodeID `json:"payer"`
	// Payee is the node with the other account.
	Payee protocols.NodeID `json:"payee"`
}

// These are the values of Aim.Failure and Aim.Step.
const (
	CrashCoordinator = "crash"
	IsolatePayee     = "cut"

	BeforeVotes   = "before-votes"
	AfterVotes    = "after-votes"
	AfterDecision = "after-decision"
)

func (a *Aim) isValid(nodeCount int) bool {
	hasNodes := min(a.Payer, a.Payee) >= 1 && int(max(a.Payer, a.Payee)) <= nodeCount
	return hasNodes && (a.Failure == CrashCoordinator || a.Failure == IsolatePayee) && (a.Step == BeforeVotes || a.Step == AfterVotes || a.Step == AfterDecision)
}

// isValid reports whether r is exactly one kind of request, to one of nodeCount nodes.
func (r *Request) isValid(nodeCount int) bool {
	hasNode := r.Node >= 1 && int(r.Node) <= nodeCount
	isPrintable := !strings.ContainsFunc(r.Client+r.Key+r.Value+r.To, unicode.IsControl)
	fitsKind := r.Amount >= 0 && (r.Aim == nil || r.Aim.isValid(nodeCount)) && (r.To != "" || r.Amount == 0 && r.Aim == nil)
	return hasNode && isPrintable && fitsKind && r.Client != "" && r.Key != "" && r.Key != r.To && (r.Value == "" || r.To == "")
}

// Delay is a user's action in the interactive debugger that postpones a scheduled event, such as
// the delivery of a message.
type Delay struct {
	// Choice is the event that is postponed, such as the delivery of a message.
	Choice sim.Choice `json:"choice"`
	// By is how much later it happens.
	By time.Duration `json:"by"`
}

// Check returns an error if this action of a user in the debugger is malformed, or refers to
// something that the simulation lacks. The simulation has nodeCount nodes, clientCount clients, and
// actionCount scheduled actions such as faults.
func (in *Intervention) Check(nodeCount, clientCount, actionCount int) error {
	set := 0
	for _, is := range []bool{in.Choose != nil, in.InjectFault != nil, in.Delay != nil, in.Cancel != 0, in.Request != nil} {
		if is {
			set++
		}
	}
	switch {
	case set != 1:
		return fmt.Errorf("an intervention is one of choose, fault, delay, cancel and request, found %d of them", set)
	case in.At < 0:
		return fmt.Errorf("the time %v is negative", in.At)
	case in.Request != nil && !in.Request.isValid(nodeCount):
		return fmt.Errorf("no such request: %#v", *in.Request)
	case in.Choose != nil && !inRange(*in.Choose, nodeCount, clientCount):
		return fmt.Errorf("no such choice: %+v", *in.Choose)
	case in.InjectFault != nil:
		return checkFault(in.InjectFault, nodeCount)
	case in.Delay != nil && (in.Delay.By <= 0 || !inRange(in.Delay.Choice, nodeCount, clientCount)):
		return fmt.Errorf("cannot delay %+v by %v", in.Delay.Choice, in.Delay.By)
	case in.Cancel < 0 || in.Cancel > actionCount:
		return fmt.Errorf("the timeline has no entry %d, it has %d", in.Cancel, actionCount)
	}
	return nil
}

// inRange reports whether the event c has a kind, and refers to no node above nodeCount and no
// client above clientCount.
func inRange(c sim.Choice, nodeCount, clientCount int) bool {
	return c.Kind != 0 && int(c.Node) <= nodeCount && int(c.Peer) <= nodeCount && int(c.Client) <= clientCount
}

// checkFault returns an error if a user of the interactive debugger may not inject f's kind of
// fault, or if f is invalid in a cluster of nodeCount nodes.
func checkFault(f *sim.Fault, nodeCount int) error {
	traits := f.Kind.Traits()
	there := func(id protocols.NodeID) bool { return id >= 1 && int(id) <= nodeCount }
	switch {
	case !traits.IsManual:
		return fmt.Errorf("the fault %q cannot be injected by hand", f.Kind)
	case strings.ContainsFunc(f.Cut, unicode.IsControl):
		return fmt.Errorf("no such cut: %q", f.Cut)
	case !traits.IsOnLinks && !there(f.Node), f.By < 0 && f.Kind != sim.JumpClock, f.Keep < -1:
		return fmt.Errorf("no such fault: %+v", *f)
	case !traits.IsOnLinks:
		return nil
	}
	for _, p := range f.Pairs {
		if !there(p.From) || !there(p.To) || p.From == p.To {
			return fmt.Errorf("no link from node %d to node %d among %d nodes", p.From, p.To, nodeCount)
		}
	}
	return nil
}
