package raft

import (
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/internal/flow"
	"quorumlab/protocols/internal/pending"
)

// The leader sends each follower the log as fast as that follower's link carries it (section 10.2.2), so a thin link holds
// up no other. Replies to AppendEntries wait for the disk, so a follower whose disk is busy reports the arrival of entries first.

// hasRoom reports whether the link to the follower p takes another batch. MaxInFlight lets entries gather in
// batches. It applies only until the next heartbeat, or it would leave the link idle whenever replies are slow.
func (n *Node) hasRoom(p *Progress) bool {
	return min(len(p.Window.InFlight), p.Batches) < n.Options.MaxInFlight && !p.Window.IsFull()
}

// sendHeartbeat sends the follower p a heartbeat, which it rejects if a batch was lost. It would also
// reject one that overtakes a batch, and get the whole window again. So batches that are on time are
// not tested.
func (n *Node) sendHeartbeat(now time.Duration, p *Progress, receipt pending.Receipt, out *protocols.Effects) {
	prevIndex := p.Next - 1
	if p.Window.IsOnTime(now) {
		prevIndex = p.Match
	}
	m := n.newAppend(p, prevIndex, nil)
	isLoaded := p.Window.Bytes*len(n.Nodes) > flow.LightLoad
	m.WantsArrival = isLoaded || p.MissedHeartbeats > n.Options.ElectionTicks/2 || p.Server.Node == n.Leadership.Transferee
	m.Receipt = receipt
	out.Send(p.Server.Node, m)
}

// observeLink handles the fields of m that concern the links, and not the log.
func (n *Node) observeLink(now time.Duration, m *AppendEntries, out *protocols.Effects) {
	n.Writes.Starvation.OnHeartbeat(m.Padding)
	n.Writes.OnReceipt(now, m.Receipt)
	if isWriting := n.Storage.DurableMark < n.Storage.IssuedMark; m.WantsArrival && isWriting {
		out.Send(n.Leader, Arrival{Term: m.Term, Last: n.Log.last()})
	}
}

// onArrival records that a follower is alive, and makes room in its window.
func (n *Node) onArrival(now time.Duration, from protocols.NodeID, m Arrival) {
	p := n.progressOf(from)
	if n.Role != Leader || p == nil {
		return
	}
	p.MissedHeartbeats = 0
	p.Durability.OnReport(now, p.Match, n.CommitIndex, n.Options.electionTimeout())
	if m.Last.Term == m.Term && m.Last.Index < p.Next { // Its log then matches the leader's.
		p.Received = max(p.Received, m.Last.Index)
		p.Window.AckThrough(now, m.Last.Index, n.Options.electionTimeout())
	}
}

// issueReceipt returns the receipt for the next heartbeats.
func (n *Node) issueReceipt(now time.Duration) pending.Receipt {
	l := &n.Leadership
	after := max(l.LastReceipted, n.CommitIndex)
	last := quorumValue(n, after, func(p *Progress) uint64 {
		if p.Server == n.Self {
			return n.Log.last().Index
		}
		return max(p.Match, p.Received)
	})
	receipt := n.Writes.IssueReceipt(now, n.Log.valuesBetween(after, last))
	if receipt != nil {
		l.LastReceipted = last
	}
	return receipt
}
