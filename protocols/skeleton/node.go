package skeleton

import (
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
)

// Node is one server of the cluster. Its fields must be exported and hold no functions or channels,
// so that quorumlab can copy, compare and show them. A crash loses all fields; the node gets back
// only what it wrote to disk, in the event Recovered.
type Node struct {
	// Self is the ID of this node.
	Self protocols.NodeID
	// Nodes holds the IDs of all nodes. The first is the leader.
	Nodes []protocols.NodeID
	// Tick is the interval at which the leader resends entries.
	Tick time.Duration
	// Batch is the maximum number of entries in one Append.
	Batch uint64

	// Log holds the entries. The first has index 1.
	Log []Entry
	// Durable is the number of entries that are on this node's disk.
	Durable uint64
	// Committed is the number of entries that are on a majority of disks and have been applied.
	Committed uint64
	// Acked holds, on the leader, the number of entries that each follower has acknowledged.
	Acked map[protocols.NodeID]uint64
	// Sessions is the state machine. It executes a request once, however often it is in the log.
	// Embedding it tells the lab that clients may repeat their requests.
	kv.Sessions
	// Halted is true if the node has stopped because its disk is lost or damaged.
	Halted bool
}

// resend is the timer on which the leader resends unacknowledged entries, once per tick.
var resend = protocols.Timer{Name: "resend"}

// Step processes one event and appends the effects to out. It must be deterministic: it may not
// read a clock, draw random numbers, start goroutines or depend on the order of a map.
func (n *Node) Step(_ time.Duration, event protocols.Event, out *protocols.Effects) {
	if n.Halted {
		return
	}
	switch e := event.(type) {
	case protocols.Recovered:
		n.onRecovered(e.Disk, out)
	case protocols.Requested:
		n.onEntry(Entry{Via: n.Self, Client: e.Client, Request: e.Request, Command: e.Command}, out)
	case protocols.Persisted:
		n.onPersisted(e.Mark, out)
	case protocols.TimerFired:
		n.sendAll(out)
		out.SetTimer(resend, n.Tick, n.Tick)
	case protocols.Received:
		switch m := e.Message.(type) {
		case Entry:
			n.onEntry(m, out)
		case Append:
			n.onAppend(m, out)
		case Ack:
			n.onAck(e.From, m, out)
		case Answer:
			out.Reply(m.Client, m.Request, m.Result)
		}
	}
}

// leader returns the ID of the fixed leader, which is the first node.
func (n *Node) leader() protocols.NodeID { return n.Nodes[0] }

// onRecovered initializes the node from the contents of its disk. It is called at the first boot
// and at every restart.
func (n *Node) onRecovered(disk protocols.Disk, out *protocols.Effects) {
	if disk.Serial != 0 || disk.DescribeDamage() != "" { // The node has lost entries that it acknowledged.
		n.Halted = true
		out.Note(protocols.Note{Kind: protocols.Halted, Text: "the disk was replaced or is damaged"})
		return
	}
	for _, record := range disk.Log {
		n.Log = append(n.Log, record.(Entry))
	}
	n.Durable = uint64(len(n.Log))
	if n.Self == n.leader() {
		out.Note(protocols.Note{Kind: protocols.Leading, Term: 1})
		out.SetTimer(resend, n.Tick, n.Tick)
	}
}

// onEntry appends a request to the log or forwards it to the leader. Reads go through the log too,
// which makes them linearizable.
func (n *Node) onEntry(entry Entry, out *protocols.Effects) {
	if n.Self == n.leader() {
		n.append(entry, out)
	} else {
		out.Send(n.leader(), entry)
	}
}

// append adds entry to the log and starts to write it to disk. The entry is durable only once the
// disk confirms it, with a Persisted event whose field Mark is at least the entry's index.
func (n *Node) append(entry Entry, out *protocols.Effects) {
	n.Log = append(n.Log, entry)
	out.Persist(uint64(len(n.Log)), protocols.Append{Record: entry})
}

// onPersisted records that the log is durable up to index mark. A follower then acknowledges those
// entries, and the leader replicates them.
func (n *Node) onPersisted(mark uint64, out *protocols.Effects) {
	n.Durable = mark
	if n.Self != n.leader() {
		out.Send(n.leader(), Ack{Durable: n.Durable})
		return
	}
	n.sendAll(out)
	n.commit(out)
}

// sendAll sends each follower its next batch.
func (n *Node) sendAll(out *protocols.Effects) {
	for _, follower := range n.Nodes[1:] {
		n.send(follower, out)
	}
}

// send sends a follower the first entries that it has not acknowledged. It sends only entries that
// are on the leader's disk, so a follower never has one that the leader could lose in a crash.
func (n *Node) send(follower protocols.NodeID, out *protocols.Effects) {
	after := n.Acked[follower]
	entries := slices.Clone(n.Log[after:min(after+n.Batch, n.Durable)])
	out.Send(follower, Append{After: after, Entries: entries, Committed: n.Committed})
}

// onAppend adds the leader's new entries to a follower's log, and applies those that are committed.
func (n *Node) onAppend(m Append, out *protocols.Effects) {
	before := len(n.Log)
	for i, entry := range m.Entries {
		if m.After+uint64(i) == uint64(len(n.Log)) {
			n.append(entry, out)
		}
	}
	if len(m.Entries) > 0 && len(n.Log) == before { // The leader has missed an Ack.
		out.Send(n.leader(), Ack{Durable: n.Durable})
	}
	n.apply(min(m.Committed, uint64(len(n.Log))), out)
}

// onAck records on the leader how many entries a follower has on disk, and commits what a majority
// has. A follower that is behind gets the next batch at once: with one batch a tick, it might never catch up.
func (n *Node) onAck(from protocols.NodeID, m Ack, out *protocols.Effects) {
	if m.Durable <= n.Acked[from] {
		return
	}
	n.Acked[from] = m.Durable
	n.commit(out)
	if m.Durable < n.Durable {
		n.send(from, out)
	}
}

// commit applies the entries that are on a majority of disks.
func (n *Node) commit(out *protocols.Effects) {
	durable := []uint64{n.Durable}
	for _, follower := range n.Nodes[1:] {
		durable = append(durable, n.Acked[follower])
	}
	slices.Sort(durable)
	majority := len(n.Nodes)/2 + 1
	n.apply(durable[len(durable)-majority], out)
}

// apply executes the log entries up to and including index on the state machine. The leader also
// answers their clients.
func (n *Node) apply(index uint64, out *protocols.Effects) {
	for n.Committed < index {
		entry := n.Log[n.Committed]
		n.Committed++
		out.Note(protocols.Note{Kind: protocols.Delivered, Term: 1, Slot: n.Committed, Value: entry})
		result, _ := n.Sessions.Apply(entry.Client, entry.Request, entry.Command)
		switch {
		case n.Self != n.leader() || result == nil: // A nil result means that no client is waiting any more.
		case entry.Via == n.Self:
			out.Reply(entry.Client, entry.Request, result)
		default:
			out.Send(entry.Via, Answer{Client: entry.Client, Request: entry.Request, Result: result})
		}
	}
}
