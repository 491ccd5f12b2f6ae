// Package lwt is Cassandra's lightweight transactions: one Paxos register for each key. It has no leader and no sessions.
package lwt

import (
	"maps"
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
)

// Proposal is a state of a key, proposed in a ballot.
type Proposal struct {
	Ballot protocols.Ballot
	Value  string
	Found  bool
}

// Register is a replica's state of one key, and the record on disk.
type Register struct {
	Key                 string
	Promised            protocols.Ballot
	Accepted, Committed Proposal
}

type Prepare struct {
	Key    string
	Ballot protocols.Ballot
}
type Promise struct {
	Ballot   protocols.Ballot
	Register Register
}
type Propose struct {
	Key      string
	Proposal Proposal
}
type Accept struct {
	Key              string
	Ballot, Promised protocols.Ballot
}
type Commit Propose

// Held is a message that waits for the disk.
type Held struct {
	Mark    uint64
	To      protocols.NodeID
	Message protocols.Message
}

// Operation is a client's request at its coordinator.
type Operation struct {
	Client              protocols.ClientID
	Request             uint64
	Command             kv.Command
	Phase               string // prepare, repair, propose or wait
	Ballot, Seen        protocols.Ballot
	Answered            []protocols.NodeID
	Accepted, Committed Proposal
	Proposal            Proposal
	Result              kv.Result
	Changes             bool
}

type Node struct {
	Self         protocols.NodeID
	Nodes        []protocols.NodeID
	Tick         time.Duration
	Bug          Bug
	Halted       bool
	Registers    map[string]Register
	Mark, Synced uint64
	Held         []Held
	Operations   map[protocols.ClientID]Operation
	Conflicts    int // since the last answer
}

var retry = protocols.Timer{Name: "retry"}

func (n *Node) Step(_ time.Duration, event protocols.Event, out *protocols.Effects) {
	if n.Halted {
		return
	}
	switch e := event.(type) {
	case protocols.Recovered:
		if e.Disk.Serial != 0 || e.Disk.DescribeDamage() != "" {
			n.Halted = true
			out.Note(protocols.Note{Kind: protocols.Halted, Text: "the disk was replaced or is damaged"})
			return
		}
		for _, record := range e.Disk.Log {
			n.Registers[record.(Register).Key] = record.(Register)
		}
	case protocols.Requested:
		c, _ := e.Command.(kv.Command)
		if c.Op != kv.Get && c.Op != kv.Put && c.Op != kv.CAS {
			out.Refuse(e.Client, e.Request, protocols.Unsupported)
		} else if n.Operations[e.Client].Request < e.Request {
			n.prepare(Operation{Client: e.Client, Request: e.Request, Command: c}, out)
		}
	case protocols.Received:
		n.receive(e.From, e.Message, out)
	case protocols.Persisted:
		n.Synced = e.Mark
		for len(n.Held) > 0 && n.Held[0].Mark <= n.Synced {
			held := n.Held[0]
			n.Held = n.Held[1:]
			n.send(held.To, held.Message, out)
		}
	case protocols.TimerFired:
		for _, client := range slices.Sorted(maps.Keys(n.Operations)) {
			if op, ok := n.Operations[client]; ok && op.Phase == "wait" {
				n.prepare(op, out)
			} else if ok {
				n.ask(op, out)
			}
		}
	}
}

func (n *Node) send(to protocols.NodeID, m protocols.Message, out *protocols.Effects) {
	if to == n.Self {
		n.receive(to, m, out)
	} else {
		out.Send(to, m)
	}
}

// sendDurable sends once everything written so far is on the disk.
func (n *Node) sendDurable(to protocols.NodeID, m protocols.Message, out *protocols.Effects) {
	if n.Synced == n.Mark {
		n.send(to, m, out)
	} else {
		n.Held = append(n.Held, Held{n.Mark, to, m})
	}
}

func (n *Node) save(key string, r Register, out *protocols.Effects) {
	if r.Key = key; n.Registers[key] != r {
		n.Registers[key] = r
		n.Mark++
		out.Persist(n.Mark, protocols.Append{Record: r})
	}
}

func (n *Node) receive(from protocols.NodeID, message protocols.Message, out *protocols.Effects) {
	switch m := message.(type) {
	case Prepare:
		r := n.Registers[m.Key]
		r.Key, r.Promised = m.Key, max(r.Promised, m.Ballot)
		answer := Promise{m.Ballot, r}
		if n.Bug == OneBallot && r.Accepted.Ballot > r.Committed.Ballot {
			r.Accepted.Ballot = r.Promised
		}
		n.save(m.Key, r, out)
		n.sendDurable(from, answer, out)
	case Propose:
		r := n.Registers[m.Key]
		if m.Proposal.Ballot >= r.Promised {
			r.Promised, r.Accepted = m.Proposal.Ballot, m.Proposal
			n.save(m.Key, r, out)
		}
		n.sendDurable(from, Accept{m.Key, m.Proposal.Ballot, r.Promised}, out)
	case Commit:
		if r := n.Registers[m.Key]; m.Proposal.Ballot > r.Committed.Ballot {
			r.Committed = m.Proposal
			n.save(m.Key, r, out)
		}
	case Promise:
		if op, ok := n.find(m.Register.Key, m.Ballot); ok && op.Phase == "prepare" {
			n.onPromise(op, from, m.Register, out)
		}
	case Accept:
		if op, ok := n.find(m.Key, m.Ballot); ok && (op.Phase == "propose" || op.Phase == "repair") {
			n.onAccept(op, from, m, out)
		}
	}
}

func (n *Node) find(key string, b protocols.Ballot) (Operation, bool) {
	for _, op := range n.Operations {
		if op.Ballot == b && op.Command.Key == key {
			return op, true
		}
	}
	return Operation{}, false
}

// prepare begins a round. The ballot is on the own disk before anybody hears of it.
func (n *Node) prepare(op Operation, out *protocols.Effects) {
	r := n.Registers[op.Command.Key]
	r.Promised = max(r.Promised, op.Seen).After(n.Self)
	n.save(op.Command.Key, r, out)
	n.ask(Operation{Client: op.Client, Request: op.Request, Command: op.Command, Phase: "prepare", Ballot: r.Promised}, out)
}

func (n *Node) ask(op Operation, out *protocols.Effects) {
	n.Operations[op.Client] = op
	out.SetTimer(retry, n.Tick/2, 2*n.Tick)
	for _, to := range n.Nodes {
		if slices.Contains(op.Answered, to) {
			continue
		} else if op.Phase == "prepare" {
			n.sendDurable(to, Prepare{op.Command.Key, op.Ballot}, out)
		} else {
			n.send(to, Propose{op.Command.Key, op.Proposal}, out)
		}
	}
}

func (n *Node) count(op *Operation, from protocols.NodeID) bool {
	if !slices.Contains(op.Answered, from) {
		op.Answered = append(slices.Clone(op.Answered), from)
		slices.Sort(op.Answered)
	}
	n.Operations[op.Client] = *op
	return len(op.Answered) > len(n.Nodes)/2
}

// backOff waits the longer, the more rounds were lost. With a fixed wait, six proposers can interrupt each other for ever.
func (n *Node) backOff(op Operation, seen protocols.Ballot, out *protocols.Effects) {
	n.Operations[op.Client] = Operation{Client: op.Client, Request: op.Request, Command: op.Command, Phase: "wait", Seen: seen}
	n.Conflicts = min(n.Conflicts+1, 4)
	out.SetTimer(retry, n.Tick/10, 2*n.Tick*time.Duration(n.Conflicts))
}

func (n *Node) onPromise(op Operation, from protocols.NodeID, r Register, out *protocols.Effects) {
	if r.Promised > op.Ballot {
		n.backOff(op, r.Promised, out)
		return
	}
	if r.Accepted.Ballot > op.Accepted.Ballot {
		op.Accepted = r.Accepted
	}
	if r.Committed.Ballot > op.Committed.Ballot {
		op.Committed = r.Committed
	}
	if !n.count(&op, from) {
		return
	}
	op.Answered, op.Phase, op.Proposal = nil, "propose", op.Committed
	c, now := op.Command, op.Committed
	switch {
	case op.Accepted.Ballot > now.Ballot: // Finish somebody's round first.
		op.Phase, op.Proposal = "repair", op.Accepted
	case c.Op == kv.Put:
		op.Changes = true
	case c.Op == kv.CAS:
		op.Changes = c.Absent && !now.Found || !c.Absent && now.Found && now.Value == c.Expect
		op.Result = kv.Result{Value: now.Value, Found: now.Found, Swapped: op.Changes}
	default:
		op.Result = kv.Result{Value: now.Value, Found: now.Found}
	}
	if op.Changes {
		op.Proposal = Proposal{Value: c.Value, Found: true}
	}
	op.Proposal.Ballot = op.Ballot
	n.ask(op, out)
}

func (n *Node) onAccept(op Operation, from protocols.NodeID, m Accept, out *protocols.Effects) {
	switch {
	case m.Promised > op.Ballot && op.Changes && n.Bug != RetriesUnknownOutcome:
		delete(n.Operations, op.Client) // Somebody may finish the proposal: the outcome is unknown.
	case m.Promised > op.Ballot:
		n.backOff(op, m.Promised, out)
	case n.count(&op, from):
		for _, to := range n.Nodes {
			n.send(to, Commit{op.Command.Key, op.Proposal}, out)
		}
		if op.Phase == "repair" {
			n.prepare(op, out)
		} else {
			n.finish(op, out)
		}
	}
}

func (n *Node) finish(op Operation, out *protocols.Effects) {
	n.Conflicts = 0
	out.Reply(op.Client, op.Request, op.Result)
	delete(n.Operations, op.Client)
}
