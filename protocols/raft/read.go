package raft

import (
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/internal/flow"
	"quorumlab/protocols/internal/queue"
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

// maxReadRequests is the number of waiting reads for which a follower sends a request each. Further reads
// share one, or the links would fill with requests whose reads have timed out.
const maxReadRequests = 8

// Read is a client's query that waits for its read index, and then for the log to be applied that
// far.
type Read struct {
	// Request is the client's request.
	Request protocols.Requested
	// Number is the read's sequence number among the reads that this node has received since it
	// started.
	Number uint64
	// Index is the read index, or 0 until it is known.
	Index uint64
	// Age is the number of ticks for which the read has waited.
	Age uint64
}

// ReadID identifies a client's read at one node. It is never reused, not even after a restart.
// Otherwise a late reply from the leader could give a new read an outdated read index.
type ReadID struct {
	// Disk is the serial number of the node's disk, which changes when the disk is replaced.
	Disk uint64
	// Incarnation counts how often the node has started with this disk.
	Incarnation uint64
	// Number counts the reads since the node started.
	Number uint64
}

// UnconfirmedRead is a read for which the leader must still confirm, by a round of heartbeats,
// that it leads.
type UnconfirmedRead struct {
	// From is the node that received the read from its client.
	From protocols.NodeID
	// ID identifies the read at node From.
	ID ReadID
	// Index is the read index: the log index that node From must apply before it answers the read.
	Index uint64
	// Round is the round of heartbeats that a quorum must answer.
	Round uint64
}

// onRead handles a client's read e. localResult is the answer according to the node's current
// state; it is sent at once if the node is configured for local (possibly stale) reads. Otherwise
// the node requests a read index.
func (n *Node) onRead(now time.Duration, e protocols.Requested, localResult protocols.Result, out *protocols.Effects) {
	if n.Options.LocalReads {
		out.Reply(e.Client, e.Request, localResult)
		return
	}
	c := &n.Clients
	c.ReadCount++
	c.Reads = append(c.Reads, Read{Request: e, Number: c.ReadCount})
	if earlier := len(c.Reads) - 1 - maxReadRequests; n.Role != Leader && earlier >= 0 && c.Reads[earlier].Index == 0 {
		c.DeferredReads++
		return
	}
	n.requestReadIndex(now, out)
}

// requestForDeferredReads asks for the read index of the deferred reads, if the leader has answered the
// last request before them.
func (n *Node) requestForDeferredReads(now time.Duration, answered ReadID, out *protocols.Effects) {
	if c := &n.Clients; c.DeferredReads > 0 && answered == n.readID(c.ReadCount-c.DeferredReads) {
		n.requestReadIndex(now, out)
	}
}

// readID returns an ID for a client's read that stays unique across restarts. The argument is the
// read's sequence number at this node since the node last started.
func (n *Node) readID(number uint64) ReadID { return ReadID{n.Self.Disk, n.Meta.Incarnation, number} }

// requestReadIndex asks the leader, which may be this node, for one read index for all reads that
// lack one.
func (n *Node) requestReadIndex(now time.Duration, out *protocols.Effects) {
	n.Clients.DeferredReads = 0
	reads := n.Clients.Reads
	switch {
	case len(reads) == 0 || reads[len(reads)-1].Index != 0 || n.Leader == 0:
	case n.Role == Leader:
		n.onReadIndex(now, n.Self.Node, n.readID(n.Clients.ReadCount), out)
	case n.Storage.DurableMark > 0: // The incarnation number, which is written first, is on disk.
		out.Send(n.Leader, ReadIndex{ID: n.readID(n.Clients.ReadCount)})
	}
}

// onReadIndex handles a request for a read index at the leader. Under a lease it replies at once;
// otherwise the read waits for the next round of heartbeats.
func (n *Node) onReadIndex(now time.Duration, from protocols.NodeID, id ReadID, out *protocols.Effects) {
	if n.Role != Leader || n.progressOf(from) == nil {
		return
	}
	// A new leader does not know the commit index yet, but it is below that of its no-op.
	l := &n.Leadership
	read := UnconfirmedRead{From: from, ID: id, Index: max(n.CommitIndex, l.NoopIndex), Round: n.progressOf(n.Self.Node).Round + 1}
	if l.Lease != 0 && now < l.Lease {
		n.sendReadIndex(read, out)
	} else {
		l.Reads = append(l.Reads, read)
	}
}

// confirmReads extends the leader's lease, sends the read indexes whose round of heartbeats a
// quorum has answered, and starts the next round if reads wait for it.
func (n *Node) confirmReads(out *protocols.Effects) {
	l := &n.Leadership
	own := n.progressOf(n.Self.Node)
	if lease := quorumValue(n, l.Lease, func(p *Progress) time.Duration { return p.Lease }); lease > l.Lease {
		l.Lease = lease
		out.Note(protocols.Note{Kind: protocols.LeaseAcquired, Term: n.Meta.Term, Value: int64(lease)})
	}
	for len(l.Reads) > 0 {
		read := l.Reads[0]
		switch {
		case n.hasQuorum(n.configuration(), func(p *Progress) bool { return p.Round >= read.Round }):
			l.Reads = queue.DropFirst(l.Reads)
			n.sendReadIndex(read, out)
		case read.Round > own.Round:
			own.Round++
			for id := range n.otherNodes {
				if p := n.progressOf(id); own.Round <= p.Round+flow.MaxRoundsBehind {
					n.sendAppend(p, p.Match, nil, out)
				}
			}
		default:
			return
		}
	}
}

// sendReadIndex sends a confirmed read index to the node that requested it, which may be this node.
func (n *Node) sendReadIndex(read UnconfirmedRead, out *protocols.Effects) {
	reply := ReadIndexReply{ID: read.ID, Index: read.Index}
	if read.From == n.Self.Node {
		n.onReadIndexReply(reply)
		return
	}
	p := n.progressOf(read.From)
	p.AwaitedIndex = max(p.AwaitedIndex, read.Index)
	out.Send(read.From, reply)
}

// onReadIndexReply sets the read index of the waiting reads that m covers. It ignores a reply to a
// request from before this node's last restart.
func (n *Node) onReadIndexReply(m ReadIndexReply) {
	for i := range n.Clients.Reads {
		if r := &n.Clients.Reads[i]; r.Index == 0 && r.Number <= m.ID.Number && m.ID == n.readID(m.ID.Number) {
			r.Index = m.Index
		}
	}
}

// answerReads answers the waiting client reads for which the state machine has applied the log up
// to their read index.
func (n *Node) answerReads(out *protocols.Effects) {
	n.Clients.Reads = slices.DeleteFunc(n.Clients.Reads, func(r Read) bool {
		if r.Index == 0 || r.Index > n.CommitIndex {
			return false
		}
		result, _ := n.Sessions.Query(r.Request.Command)
		out.Reply(r.Request.Client, r.Request.Request, result)
		return true
	})
}

// retryReads refuses the client reads that have waited for more than timeoutTicks. For the others
// it asks the leader for a read index again.
func (n *Node) retryReads(now time.Duration, timeoutTicks uint64, out *protocols.Effects) {
	c := &n.Clients
	for i := range c.Reads {
		c.Reads[i].Age++
	}
	for ; len(c.Reads) > 0 && c.Reads[0].Age > timeoutTicks; c.Reads = queue.DropFirst(c.Reads) {
		out.Refuse(c.Reads[0].Request.Client, c.Reads[0].Request.Request, protocols.NoQuorum)
	}
	n.requestReadIndex(now, out)
}

// renewLease makes the leader's next heartbeats ask the followers for a read lease that starts at
// now.
func (n *Node) renewLease(now time.Duration) {
	if n.Options.Lease > 0 {
		n.progressOf(n.Self.Node).Lease = now + n.Options.Lease
	}
}

// isBoundByLease reports whether this node must refuse its vote to candidates because a leader may
// still hold a read lease. That is so if leases are on, and the node leads or has heard from a
// leader within the last election timeout.
func (n *Node) isBoundByLease(now time.Duration) bool {
	return n.Options.Lease > 0 && (n.Role == Leader || n.LeaderLeaseEnd != 0 && now < n.LeaderLeaseEnd)
}
