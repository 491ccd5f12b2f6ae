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

// Proposal is the proposer's current attempt. Slot is 0 if there is none.
type Proposal struct {
	Slot     int
	Ballot   protocols.Ballot
	Value    []Request
	Highest  protocols.Ballot // The highest accepted ballot among the promises.
	Promises map[protocols.NodeID]bool
	Accepts  map[protocols.NodeID]bool
}

// Node is a proposer, an acceptor and a learner.
type Node struct {
	Self         protocols.NodeID
	Nodes        []protocols.NodeID
	Tick         time.Duration
	KeepsPromise bool

	// The proposer. Round is the highest round that it has used or seen.
	Round    uint64
	Waiting  []Request
	Proposal Proposal

	// The acceptor, by slot.
	Acceptors map[int]Acceptor

	// The learner.
	Learned  map[int][]Request
	Applied  int    // Slots.
	Executed uint64 // Requests.
	Sessions kv.Sessions
	Halted   bool

	// Written and Synced count the writes that were started and finished. Outbox waits for the disk.
	Written, Synced uint64
	Outbox          []Held
}

// StateMachine implements protocols.Replica.
func (n *Node) StateMachine() protocols.StateMachine { return n.Sessions.Machine }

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

func (n *Node) majority() int { return len(n.Nodes)/2 + 1 }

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

// propose starts a new ballot in the first open slot, for all the requests that are waiting.
func (n *Node) propose(out *protocols.Effects) {
	if len(n.Waiting) == 0 {
		n.Proposal = Proposal{}
		out.CancelTimer(retry)
		return
	}
	n.Round++
	n.persist(protocols.SetMeta{Meta: Meta{Round: n.Round}}, out)
	n.Proposal = Proposal{
		Slot: n.Applied + 1, Ballot: protocols.NewBallot(n.Round, n.Self), Value: slices.Clone(n.Waiting),
		Promises: map[protocols.NodeID]bool{}, Accepts: map[protocols.NodeID]bool{},
	}
	out.SetTimer(retry, 2*n.Tick, 4*n.Tick)
	n.sendAll(Prepare{Slot: n.Proposal.Slot, Ballot: n.Proposal.Ballot}, out)
}

func (n *Node) onPrepare(from protocols.NodeID, m Prepare, out *protocols.Effects) {
	n.Round = max(n.Round, m.Ballot.Count())
	acceptor := n.Acceptors[m.Slot]
	if m.Ballot < acceptor.Promised {
		n.send(from, Reject{Promised: acceptor.Promised}, out)
		return
	}
	acceptor.Promised = m.Ballot
	n.store(m.Slot, acceptor, out)
	n.send(from, Promise{Slot: m.Slot, Ballot: m.Ballot, Accepted: acceptor.Accepted, Value: acceptor.Value}, out)
}

func (n *Node) onPromise(from protocols.NodeID, m Promise, out *protocols.Effects) {
	proposal := &n.Proposal
	if m.Slot != proposal.Slot || m.Ballot != proposal.Ballot || len(proposal.Promises) >= n.majority() {
		return
	}
	proposal.Promises[from] = true
	if m.Accepted > proposal.Highest {
		proposal.Highest = m.Accepted
		proposal.Value = m.Value
	}
	if len(proposal.Promises) == n.majority() {
		// This goes to all acceptors, not only to those that promised.
		n.sendAll(Accept{Slot: m.Slot, Ballot: m.Ballot, Value: proposal.Value}, out)
	}
}

func (n *Node) onAccept(from protocols.NodeID, m Accept, out *protocols.Effects) {
	acceptor := n.Acceptors[m.Slot]
	if m.Ballot < acceptor.Promised {
		n.send(from, Reject{Promised: acceptor.Promised}, out)
		return
	}
	if !n.KeepsPromise { // The paper does not mention this step.
		acceptor.Promised = m.Ballot
	}
	acceptor.Accepted = m.Ballot
	acceptor.Value = m.Value
	n.store(m.Slot, acceptor, out)
	n.send(from, Accepted{Slot: m.Slot, Ballot: m.Ballot}, out)
}

func (n *Node) store(slot int, acceptor Acceptor, out *protocols.Effects) {
	acceptor.Slot = slot
	n.Acceptors[slot] = acceptor
	n.persist(protocols.Append{Record: acceptor}, out)
}

func (n *Node) onAccepted(from protocols.NodeID, m Accepted, out *protocols.Effects) {
	proposal := &n.Proposal
	if m.Slot != proposal.Slot || m.Ballot != proposal.Ballot {
		return
	}
	proposal.Accepts[from] = true
	if len(proposal.Accepts) == n.majority() {
		chosen := Chosen{Slot: m.Slot, Value: proposal.Value}
		out.SendOthers(n.Self, n.Nodes, chosen)
		n.learn(chosen, out)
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

func (n *Node) learn(m Chosen, out *protocols.Effects) {
	if _, known := n.Learned[m.Slot]; known {
		return
	}
	n.Learned[m.Slot] = m.Value
	n.persist(protocols.Append{Record: m}, out)
	n.apply(out)
	if n.Proposal.Slot != 0 && n.Proposal.Slot <= n.Applied {
		n.propose(out)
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
