package raft

import (
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/notes"
)

// A read must see every write that was acknowledged before it began (section 6.4). Any node
// may answer it, once it has applied the log up to a read index: the commit index of a
// leader that was still in office after the read arrived. The leader confirms that with a
// round of heartbeats, which all reads that arrive in the meantime share.
//
// With reads=lease (section 6.4.1) it needs no round. A follower ignores candidates for an
// election timeout T after each message from its leader, so when a quorum has answered a
// heartbeat, no other leader is elected until T after it was sent. This assumes that every
// clock runs at between 1-drift and 1+drift times the true rate, and is never set. The
// leader therefore relies on T·(1-drift)/(1+drift) by its own clock. If the assumption
// fails, reads may be stale; writes stay safe.

// Read is a query that waits for its read index, and then for the log.
type Read struct {
	Request protocols.Requested
	Number  uint64 // of its Ticket
	Index   uint64 // 0 until it is known
	Age     uint64 // in ticks
}

// Ticket names a read. It is never reused, not even after a restart, so that a late reply
// cannot give a read an index from before it began.
type Ticket struct{ Disk, Boots, Number uint64 }

// Unconfirmed is a read index that the leader gives out once a quorum has answered Round.
type Unconfirmed struct {
	From         protocols.NodeID
	Ticket       Ticket
	Index, Round uint64
}

// onRead takes a query, to which the node's current state gives the result local.
func (n *Node) onRead(now time.Duration, e protocols.Requested, local protocols.Result, out *protocols.Effects) {
	if n.Options.LocalReads {
		out.Reply(e.Client, e.Request, local)
		return
	}
	n.Clients.Tickets++
	n.Clients.Reads = append(n.Clients.Reads, Read{Request: e, Number: n.Clients.Tickets})
	n.askReadIndex(now, out)
}

func (n *Node) ticket(number uint64) Ticket { return Ticket{n.Self.Disk, n.Meta.Boots, number} }

// askReadIndex asks for one index for all reads that lack one.
func (n *Node) askReadIndex(now time.Duration, out *protocols.Effects) {
	switch reads := n.Clients.Reads; {
	case len(reads) == 0 || reads[len(reads)-1].Index != 0 || n.Leader == 0:
	case n.Role == Leader:
		n.onReadIndex(now, n.Self.Node, n.ticket(n.Clients.Tickets), out)
	case n.Storage.Durable > 0: // the first write, which counts this boot, is done
		out.Send(n.Leader, ReadIndex{Ticket: n.ticket(n.Clients.Tickets)})
	}
}

func (n *Node) onReadIndex(now time.Duration, from protocols.NodeID, ticket Ticket, out *protocols.Effects) {
	if n.Role != Leader || n.peer(from) == nil {
		return
	}
	// A new leader does not know the commit index yet, but it is below that of its no-op.
	l := &n.Leadership
	read := Unconfirmed{From: from, Ticket: ticket, Index: max(n.Commit, l.First), Round: n.peer(n.Self.Node).Round + 1}
	if l.Lease != 0 && now < l.Lease {
		n.giveIndex(read, out)
	} else {
		l.Reads = append(l.Reads, read)
	}
}

// confirmReads extends the lease, gives out the indices whose round is complete, and starts
// the next round if reads wait for it.
func (n *Node) confirmReads(out *protocols.Effects) {
	l, own := &n.Leadership, n.peer(n.Self.Node)
	if lease := agreed(n, func(p *Peer) time.Duration { return p.Lease }); lease > l.Lease {
		l.Lease = lease
		out.Note(protocols.Note{Kind: notes.LeaseAcquired, Term: n.Meta.Term, Value: int64(lease)})
	}
	for len(l.Reads) > 0 {
		switch read := l.Reads[0]; {
		case read.Round <= agreed(n, func(p *Peer) uint64 { return p.Round }):
			l.Reads = l.Reads[1:]
			n.giveIndex(read, out)
		case read.Round > own.Round:
			own.Round++
			for id := range n.others {
				n.sendAppend(n.peer(id), n.peer(id).Match, nil, out)
			}
		default:
			return
		}
	}
}

func (n *Node) giveIndex(read Unconfirmed, out *protocols.Effects) {
	reply := ReadIndexReply{Ticket: read.Ticket, Index: read.Index}
	if read.From == n.Self.Node {
		n.onReadIndexReply(reply)
		return
	}
	p := n.peer(read.From)
	p.Awaits = max(p.Awaits, read.Index)
	out.Send(read.From, reply)
}

func (n *Node) onReadIndexReply(m ReadIndexReply) {
	for i := range n.Clients.Reads {
		if r := &n.Clients.Reads[i]; r.Index == 0 && r.Number <= m.Ticket.Number && m.Ticket == n.ticket(m.Ticket.Number) {
			r.Index = m.Index
		}
	}
}

func (n *Node) answerReads(out *protocols.Effects) {
	n.Clients.Reads = slices.DeleteFunc(n.Clients.Reads, func(r Read) bool {
		if r.Index == 0 || r.Index > n.Commit {
			return false
		}
		result, _ := n.Sessions.Query(r.Request.Command)
		out.Reply(r.Request.Client, r.Request.Request, result)
		return true
	})
}

// retryReads refuses the reads that have waited for too many ticks, and asks again for the rest.
func (n *Node) retryReads(now time.Duration, patience uint64, out *protocols.Effects) {
	c := &n.Clients
	for i := range c.Reads {
		c.Reads[i].Age++
	}
	for ; len(c.Reads) > 0 && c.Reads[0].Age > patience; c.Reads = c.Reads[1:] {
		out.Refuse(c.Reads[0].Request.Client, c.Reads[0].Request.Request, protocols.NoQuorum)
	}
	n.askReadIndex(now, out)
}

// renewLease has the following heartbeats ask for a lease that starts now.
func (n *Node) renewLease(now time.Duration) {
	if n.Options.Lease > 0 {
		n.peer(n.Self.Node).Lease = now + n.Options.Lease
	}
}

// boundByLease reports whether a leader may be relying on this node not to vote.
func (n *Node) boundByLease(now time.Duration) bool {
	return n.Options.Lease > 0 && (n.Role == Leader || n.LoyalUntil != 0 && now < n.LoyalUntil)
}
