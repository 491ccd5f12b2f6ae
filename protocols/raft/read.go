package raft

import (
	"math"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/internal/flow"
	"quorumlab/protocols/internal/pending"
)

// A leader gives out a read index once a quorum has answered a round of heartbeats that began after the
// request (section 6.4). Package pending keeps the reads meanwhile.
//
// With reads=lease (section 6.4.1) it needs no round. A follower ignores candidates for an
// election timeout T after each message from its leader, so when a quorum has answered a
// heartbeat, no other leader is elected until T after it was sent. This assumes that every
// clock runs at between 1-drift and 1+drift times the true rate, and is never set. The
// leader therefore relies on T·(1-drift)/(1+drift) by its own clock. If the assumption
// fails, reads may be stale; writes stay safe.

// maxReadRequests is the number of a follower's unanswered requests for a read index at which further reads share one.
const maxReadRequests = 8

// onRead handles a client's read e. localResult is the answer according to the node's current state.
func (n *Node) onRead(e protocols.Requested, localResult protocols.Result, out *protocols.Effects) {
	if n.Options.LocalReads {
		out.Reply(e.Client, e.Request, localResult)
	} else {
		n.Reads.Add(e)
	}
}

// readID returns the ID of this node's read with the given number.
func (n *Node) readID(number uint64) pending.ReadID {
	return pending.ReadID{Disk: n.Self.Disk, Incarnation: n.Meta.Incarnation, Number: number}
}

// requestReadIndex asks the leader, which may be this node, for one read index for all reads that
// lack one.
func (n *Node) requestReadIndex(now time.Duration, out *protocols.Effects) {
	if n.Role == Leader {
		if read, ok := n.Reads.NextRequest(math.MaxInt); ok {
			n.onReadIndex(now, n.Self.Node, n.readID(read.Number), out)
		}
	} else if n.Leader != 0 && n.Storage.DurableMark > 0 { // The incarnation, which is written first, is on disk.
		if read, ok := n.Reads.NextRequest(maxReadRequests); ok {
			out.Send(n.Leader, ReadIndex{ID: n.readID(read.Number)})
		}
	}
}

// onReadIndex handles a request for a read index at the leader. Under a lease it replies at once;
// otherwise the read waits for the next round of heartbeats.
func (n *Node) onReadIndex(now time.Duration, from protocols.NodeID, id pending.ReadID, out *protocols.Effects) {
	if n.Role != Leader || n.progressOf(from) == nil {
		return
	}
	// A new leader does not know the commit index yet, but it is below that of its no-op.
	l := &n.Leadership
	read := pending.IndexRequest{From: from, ID: id, Index: max(n.CommitIndex, l.NoopIndex), Round: n.progressOf(n.Self.Node).Round + 1}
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
	for read := range l.Reads.Confirmed(n.isConfirmed) {
		n.sendReadIndex(read, out)
	}
	if !l.Reads.NeedsRound(own.Round) {
		return
	}
	own.Round++
	for id := range n.otherNodes {
		if p := n.progressOf(id); own.Round <= p.Round+flow.MaxRoundsBehind {
			n.sendAppend(p, p.Match, nil, out)
		}
	}
	n.confirmReads(out) // The leader may be a quorum by itself.
}

// isConfirmed reports whether a quorum has answered a round of heartbeats that began after the request.
func (n *Node) isConfirmed(read *pending.IndexRequest) bool {
	return n.hasQuorum(n.configuration(), func(p *Progress) bool { return p.Round >= read.Round })
}

// sendReadIndex sends a confirmed read index to the node that requested it, which may be this node.
func (n *Node) sendReadIndex(read pending.IndexRequest, out *protocols.Effects) {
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
	if m.ID == n.readID(m.ID.Number) {
		n.Reads.OnIndex(m.ID.Number, m.Index)
	}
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
