package synod

import (
	"maps"
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
)

// batch limits the entries in a Learn, so that catching up needs no huge message.
const batch = 64

// Node is a proposer, an acceptor and a learner in one.
type Node struct {
	kv.Sessions // Sessions executes a request once, although a retry may fill a second slot.
	Self        protocols.NodeID
	Nodes       []protocols.NodeID
	Tick        time.Duration
	Bug         Bug

	Log   []Entry         // Log holds the chosen entries, all of which have been applied.
	Votes map[uint64]Vote // Votes holds the acceptor's state for the slots after Log.

	Written, Synced uint64 // Written counts the disk writes begun, and Synced those completed.
	Outbox          []Held // Outbox holds the messages that wait for the disk, oldest first.

	Queue   []Entry          // Queue holds the unanswered requests of this node's clients.
	Highest protocols.Ballot // Highest is the highest ballot that the node has used or seen.
	Attempt Attempt
}

// Held is a message that may be sent once the write Mark is durable.
type Held struct {
	Mark    uint64
	To      protocols.NodeID
	Message protocols.Message
}

// Step handles one event, and appends what the node wants done to out.
func (n *Node) Step(_ time.Duration, event protocols.Event, out *protocols.Effects) {
	switch e := event.(type) {
	case protocols.Recovered:
		n.onRecovered(e.Disk, out)
	case protocols.Requested:
		n.onRequested(Entry{Client: e.Client, Request: e.Request, Command: e.Command}, out)
	case protocols.Received:
		n.receive(e.From, e.Message, out)
	case protocols.Persisted:
		n.Synced = e.Mark
	case protocols.TimerFired:
		n.propose(min(n.Attempt.Failures+1, maxDoublings), out)
	}
	n.release(out)
}

// onRecovered restores the last ballot, the log and the votes.
func (n *Node) onRecovered(disk protocols.Disk, out *protocols.Effects) {
	last, _ := disk.Meta.(Round)
	n.Highest = last.Ballot
	for _, record := range disk.Log {
		switch r := record.(type) {
		case Vote:
			n.Votes[r.Slot] = r
		case Entry:
			n.apply(r, out)
		}
	}
	// The node may have crashed before it could report its last votes.
	for _, slot := range slices.Sorted(maps.Keys(n.Votes)) {
		if v := n.Votes[slot]; v.Accepted != 0 {
			out.Note(protocols.Note{Kind: protocols.Accepted, Term: uint64(v.Accepted), Slot: slot, Value: v.Entry})
		}
	}
}

// receive handles a message from another node, or from this one.
func (n *Node) receive(from protocols.NodeID, message protocols.Message, out *protocols.Effects) {
	switch m := message.(type) {
	case Prepare:
		if v, ok := n.admit(from, m.Round, out); ok {
			n.Votes[v.Slot] = v
			if n.Bug != VolatilePromise {
				n.write(protocols.Append{Record: v}, out)
			}
			n.hold(from, Promise{Round: m.Round, Accepted: v.Accepted, Entry: v.Entry})
		}
	case Accept:
		if v, ok := n.admit(from, m.Round, out); ok {
			v.Accepted, v.Entry = m.Round.Ballot, m.Entry
			n.Votes[v.Slot] = v
			n.write(protocols.Append{Record: v}, out)
			n.hold(from, Accepted(m))
		}
	case Promise:
		n.onPromise(from, m, out)
	case Accepted:
		n.onAccepted(from, m, out)
	case Reject:
		n.Highest = max(n.Highest, m.Promised) // The retry waits for the timer: that is the back-off.
	case Learn:
		n.onLearn(m, out)
	}
}

// admit returns the slot's vote with its promise raised to the round's ballot. If the slot is decided,
// or a higher ballot has been promised, it tells the proposer so and reports false.
func (n *Node) admit(from protocols.NodeID, r Round, out *protocols.Effects) (Vote, bool) {
	n.Highest = max(n.Highest, r.Ballot)
	v := n.Votes[r.Slot]
	switch length := uint64(len(n.Log)); {
	case r.Slot <= length:
		n.send(from, Learn{First: r.Slot, Entries: slices.Clone(n.Log[r.Slot-1 : min(r.Slot-1+batch, length)])}, out)
		return v, false
	case r.Ballot < v.Promised:
		n.send(from, Reject{Promised: v.Promised}, out)
		return v, false
	}
	v.Slot, v.Promised = r.Slot, r.Ballot
	return v, true
}

// onLearn applies the entries that extend the log. It ignores those beyond a gap, which the node
// fills when it next proposes. Nothing waits for the writes, since the votes already decide each slot.
func (n *Node) onLearn(m Learn, out *protocols.Effects) {
	before := len(n.Log)
	for i, entry := range m.Entries {
		if m.First+uint64(i) == uint64(len(n.Log))+1 {
			n.write(protocols.Append{Record: entry}, out)
			n.apply(entry, out)
		}
	}
	if len(n.Log) > before {
		n.propose(0, out)
	}
}

// apply executes the entry of the next slot, and answers its client if that waits here.
func (n *Node) apply(entry Entry, out *protocols.Effects) {
	n.Log = append(n.Log, entry)
	delete(n.Votes, uint64(len(n.Log)))
	out.Note(protocols.Note{Kind: protocols.Delivered, Slot: uint64(len(n.Log)), Value: entry})
	result, _ := n.Sessions.Apply(entry.Client, entry.Request, entry.Command)
	if i := n.queued(entry.Client); i >= 0 && n.Queue[i].Request <= entry.Request {
		if n.Queue[i].Request == entry.Request && result != nil {
			out.Reply(entry.Client, entry.Request, result)
		}
		n.Queue = slices.Delete(n.Queue, i, i+1)
	}
}

// write starts a disk write.
func (n *Node) write(w protocols.Write, out *protocols.Effects) {
	n.Written++
	out.Persist(n.Written, w)
}

// hold delays a message until all writes so far are durable, so that no crash can make it untrue.
func (n *Node) hold(to protocols.NodeID, message protocols.Message) {
	n.Outbox = append(n.Outbox, Held{Mark: n.Written, To: to, Message: message})
}

// release sends the messages whose writes are durable, and reports the promises and votes among them.
func (n *Node) release(out *protocols.Effects) {
	for len(n.Outbox) > 0 && n.Outbox[0].Mark <= n.Synced {
		held := n.Outbox[0]
		n.Outbox = n.Outbox[1:]
		switch m := held.Message.(type) {
		case Promise:
			out.Note(protocols.Note{Kind: protocols.Promised, Term: uint64(m.Round.Ballot), Slot: m.Round.Slot})
		case Accepted:
			out.Note(protocols.Note{Kind: protocols.Accepted, Term: uint64(m.Round.Ballot), Slot: m.Round.Slot, Value: m.Entry})
		}
		n.send(held.To, held.Message, out)
	}
}

// send sends a message. There is no link from a node to itself, so such a message is a call.
func (n *Node) send(to protocols.NodeID, message protocols.Message, out *protocols.Effects) {
	if to == n.Self {
		n.receive(to, message, out)
	} else {
		out.Send(to, message)
	}
}
