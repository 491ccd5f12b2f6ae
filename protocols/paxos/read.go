package paxos

import (
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/internal/flow"
	"quorumlab/protocols/internal/pending"
)

// The read index is the leader's last applied slot when a request reaches it. It then confirms that no other leader was
// established by that time: a new round of heartbeats must be answered by enough members to intersect every phase 1
// quorum. With reads=lease a valid lease replaces that round. Package pending keeps the reads meanwhile.

// onRead answers a read at once if reads are local or the node holds a lease. Otherwise the read waits for its index.
func (n *Node) onRead(now time.Duration, e protocols.Requested, localResult protocols.Result, out *protocols.Effects) {
	if n.Options.Reads == ReadLocal || n.isLeader() && n.holdsLease(now) {
		out.Reply(e.Client, e.Request, localResult)
	} else {
		n.Reads.Add(e)
	}
}

// requestReadIndex asks the leader, which may be this node, for a read index. A node has one request at a time.
func (n *Node) requestReadIndex(now time.Duration, out *protocols.Effects) {
	hasLeader := n.isLeader() || n.Leader != 0 && n.Leader != n.Self
	if !hasLeader || n.Storage.Durable == 0 { // Until the incarnation is on disk, a crash could reuse it.
		return
	}
	read, ok := n.Reads.NextRequest(1)
	switch m := (ReadIndex{Incarnation: n.Incarnation, Number: read.Number}); {
	case ok && n.isLeader():
		m.handle(n, now, n.Position, out)
	case ok:
		out.Send(n.Leader, m)
	}
}

// handle makes the leader answer a request for a read index, the log position that a node must
// apply before it serves a read. The leader answers at once if it holds a lease, and otherwise
// after the next round of heartbeats.
func (m ReadIndex) handle(n *Node, now time.Duration, from int, out *protocols.Effects) {
	proposer := &n.Proposer
	if !n.isLeader() {
		return
	}
	id := pending.ReadID{Disk: m.Incarnation.Disk, Incarnation: uint64(m.Incarnation.Boots), Number: m.Number}
	request := pending.IndexRequest{From: n.Nodes[from], ID: id, Index: n.Chosen, Round: proposer.Round + 1}
	if n.holdsLease(now) {
		n.sendReadIndex(now, request, out)
		return
	}
	proposer.Reads = append(proposer.Reads, request)
	n.confirmReads(now, out)
}

// confirmReads replies to the ReadIndex requests whose round of heartbeats has been answered. If
// other requests are waiting, it begins the next round.
func (n *Node) confirmReads(now time.Duration, out *protocols.Effects) {
	proposer := &n.Proposer
	if !n.isLeader() {
		return
	}
	for request := range proposer.Reads.Confirmed(n.isConfirmed) {
		n.sendReadIndex(now, request, out)
	}
	if proposer.Reads.NeedsRound(proposer.Round) {
		n.sendHeartbeats(now, flow.MaxRoundsBehind, nil, out)
	}
}

// isConfirmed reports whether the leader may answer read r, because no other node can have become
// the leader before r arrived. That is certain once enough members have answered a heartbeat sent
// after r arrived (round r.Round or later). They are enough if every phase 1 quorum for the slot
// after r.Index includes one of them.
func (n *Node) isConfirmed(r *pending.IndexRequest) bool {
	proposer := &n.Proposer
	c := n.configurationAt(n.Chosen + 1)
	if r.Index+1 < c.From {
		// The members of that slot have been replaced and may never answer. The reads start again, as if
		// they had arrived only now.
		for i := range proposer.Reads {
			proposer.Reads[i].Index, proposer.Reads[i].Round = n.Chosen, proposer.Round+1
		}
		return false
	}
	count := 0
	for _, m := range c.Members {
		if p, ok := n.positionOf(m.Node); ok && proposer.AckedRound[p] >= r.Round && proposer.AckedDisk[p] == m.Disk {
			count++
		}
	}
	return count >= n.intersectionSize(c) || slices.Min(proposer.AckedRound) >= r.Round
}

// intersectionSize returns the smallest k such that any k members of c include a member of every
// phase 1 quorum. For example, with 5 members and a quorum of 4, k is 2. No new leader can be
// elected while k members still support the old one.
func (n *Node) intersectionSize(c *Configuration) int { return len(c.Members) - n.phase1Quorum(c) + 1 }

// sendReadIndex delivers a confirmed read index to the requesting node, which may be the leader
// itself.
func (n *Node) sendReadIndex(now time.Duration, r pending.IndexRequest, out *protocols.Effects) {
	protocols.Assert(n.isLeader(), "only an established leader gives out a read index")
	reply := ReadIndexReply{Incarnation: Incarnation{r.ID.Disk, uint32(r.ID.Incarnation)}, Number: r.ID.Number, Index: r.Index}
	if r.From == n.Self {
		reply.handle(n, now, n.Position, out)
	} else {
		out.Send(r.From, reply)
	}
}

// handle gives this node's pending client reads the leader's read index. It ignores a reply to a request from
// before this node's last restart.
func (m ReadIndexReply) handle(n *Node, _ time.Duration, _ int, _ *protocols.Effects) {
	if m.Incarnation == n.Incarnation && m.Number <= n.Reads.Count {
		n.Reads.OnIndex(m.Number, m.Index)
	}
}
