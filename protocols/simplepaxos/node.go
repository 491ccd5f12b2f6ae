package simplepaxos

import (
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
)

var (
	retry  = protocols.Timer{Name: "retry"}
	gossip = protocols.Timer{Name: "gossip"}
)

// burstMax is the most chosen values or requests that a node sends in answer to one message.
const burstMax = 16

// Proposal is the proposer's current attempt.
type Proposal struct {
	Slot     int                       // The position in the log, or 0 if there is no attempt.
	Ballot   protocols.Ballot          // The paper's proposal number.
	Value    []Request                 // The waiting requests, unless a promise reports a value.
	Highest  protocols.Ballot          // The highest accepted ballot among the promises.
	Promises map[protocols.NodeID]bool // The acceptors that have promised.
	Accepts  map[protocols.NodeID]bool // The acceptors that have accepted.
}

// Node is a proposer, an acceptor and a learner.
type Node struct {
	Self  protocols.NodeID   // This node.
	Nodes []protocols.NodeID // All nodes; each is an acceptor.
	Tick  time.Duration      // The unit of the timers.

	// The proposer.
	Round    uint64    // The highest round that it has used or seen.
	Waiting  []Request // The requests that are not yet executed.
	Proposal Proposal  // Its current attempt.

	// The acceptor, by slot.
	Acceptors map[int]Acceptor

	// The learner.
	Learned     map[int][]Request // The chosen values, by slot.
	Applied     int               // The number of executed slots.
	Executed    uint64            // The number of executed requests.
	kv.Sessions                   // The state machine, which executes each request once.
	Halted      bool              // Whether the disk was lost or damaged.

	// The disk.
	Written uint64 // The number of writes that were started.
	Synced  uint64 // The number of writes that are durable.
	Outbox  []Held // The messages that wait for the disk.
}

// Step handles one event.
func (n *Node) Step(_ time.Duration, event protocols.Event, out *protocols.Effects) {
	if n.Halted {
		return
	}
	switch e := event.(type) {
	case protocols.Recovered:
		n.onRecovered(e.Disk, out)
	case protocols.Requested:
		n.onRequest(Request{Via: n.Self, Client: e.Client, Number: e.Request, Command: e.Command}, out)
	case protocols.Persisted:
		n.onPersisted(e.Mark, out)
	case protocols.TimerFired:
		if e.Timer == retry {
			n.propose(out)
		} else {
			out.SendOthers(n.Self, n.Nodes, Status{Applied: n.Applied})
			out.SetTimer(gossip, n.Tick, n.Tick)
		}
	case protocols.Received:
		n.receive(e.From, e.Message, out)
	}
}

func (n *Node) receive(from protocols.NodeID, message protocols.Message, out *protocols.Effects) {
	switch m := message.(type) {
	case Prepare:
		n.onPrepare(from, m, out)
	case Promise:
		n.onPromise(from, m, out)
	case Accept:
		n.onAccept(from, m, out)
	case Accepted:
		n.onAccepted(from, m, out)
	case Reject:
		n.Round = max(n.Round, m.Promised.Count())
	case Chosen:
		n.onChosen(from, m, out)
	case Request:
		n.onRequest(m, out)
	case Status:
		for slot := m.Applied + 1; slot <= min(n.Applied, m.Applied+burstMax); slot++ {
			out.Send(from, Chosen{Slot: slot, Value: n.Learned[slot]})
		}
	}
}

func (n *Node) onRecovered(disk protocols.Disk, out *protocols.Effects) {
	if disk.Serial != 0 || disk.DescribeDamage() != "" {
		n.Halted = true
		out.Note(protocols.Note{Kind: protocols.Halted, Text: "the disk was replaced or is damaged"})
		return
	}
	meta, _ := disk.Meta.(Meta)
	n.Round = meta.Round
	for _, record := range disk.Log {
		switch r := record.(type) {
		case Acceptor:
			n.Acceptors[r.Slot] = r
		case Chosen:
			n.Learned[r.Slot] = r.Value
		}
	}
	n.apply(out)
	out.SetTimer(gossip, n.Tick, n.Tick)
}

func (n *Node) persist(write protocols.Write, out *protocols.Effects) {
	n.Written++
	out.Persist(n.Written, write)
}

// send sends a message, also to this node itself, once all earlier writes are durable.
func (n *Node) send(to protocols.NodeID, message protocols.Message, out *protocols.Effects) {
	switch {
	case n.Synced < n.Written:
		n.Outbox = append(n.Outbox, Held{Mark: n.Written, To: to, Message: message})
	case to == n.Self:
		n.receive(to, message, out)
	default:
		out.Send(to, message)
	}
}

func (n *Node) onPersisted(mark uint64, out *protocols.Effects) {
	n.Synced = mark
	for len(n.Outbox) > 0 && n.Outbox[0].Mark <= mark {
		held := n.Outbox[0]
		n.Outbox = n.Outbox[1:]
		if held.To == n.Self {
			n.receive(n.Self, held.Message, out)
		} else {
			out.Send(held.To, held.Message)
		}
	}
}

func (n *Node) sendAll(message protocols.Message, out *protocols.Effects) {
	for _, to := range n.Nodes {
		n.send(to, message, out)
	}
}

func (n *Node) onRequest(request Request, out *protocols.Effects) {
	known := func(r Request) bool { return r.Via == request.Via && r.same(request) }
	if !slices.ContainsFunc(n.Waiting, known) {
		n.Waiting = append(n.Waiting, request)
	}
	if n.Proposal.Slot == 0 {
		n.propose(out)
	}
}

// onChosen learns a value. A proposer that has lost the slot also hands its clients' requests to the
// winner, which has a head start in the next slot and could otherwise starve it.
func (n *Node) onChosen(from protocols.NodeID, m Chosen, out *protocols.Effects) {
	lost := m.Slot == n.Proposal.Slot
	n.learn(m, out)
	for _, request := range n.Waiting[:min(len(n.Waiting), burstMax)] {
		if lost && request.Via == n.Self {
			out.Send(from, request)
		}
	}
}

// apply executes the chosen slots in order.
func (n *Node) apply(out *protocols.Effects) {
	for {
		batch, known := n.Learned[n.Applied+1]
		if !known {
			return
		}
		n.Applied++
		for _, request := range batch {
			n.execute(request, out)
		}
	}
}

// execute applies a request, and answers its client if it waits at this node.
func (n *Node) execute(request Request, out *protocols.Effects) {
	n.Executed++
	out.Note(protocols.Note{Kind: protocols.Delivered, Term: 1, Slot: n.Executed, Value: request})
	result, _ := n.Sessions.Apply(request.Client, request.Number, request.Command)
	local := func(r Request) bool { return r.Via == n.Self && r.same(request) }
	if result != nil && slices.ContainsFunc(n.Waiting, local) {
		out.Reply(request.Client, request.Number, result)
	}
	n.Waiting = slices.DeleteFunc(n.Waiting, request.same)
}
