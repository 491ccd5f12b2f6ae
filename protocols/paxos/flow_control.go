package paxos

import (
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/internal/catchup"
	"quorumlab/protocols/internal/flow"
	"quorumlab/protocols/internal/pending"
)

// A full link must carry new data, not copies of what waits in it. Otherwise an overload outlasts its
// cause (Bronson et al., "Metastable failures in distributed systems", HotOS 2021).
//
//   - The leader sends each peer the log as fast as that peer's window allows, so a thin link holds
//     up no other.
//   - Each node limits the writes that it has submitted (package pending).
//   - Much data is repeated only when the first copy has left the link. A proposal has when the
//     peer answers a later heartbeat, and a reply has when the peer echoes a Probe.

// Peer is what a leader has sent to one other node.
type Peer struct {
	// Next is the first slot that has not been sent to the node.
	Next uint64
	// Window holds the messages with values that may still be in the link, each under the last slot sent by then.
	Window flow.Window
	// Round is the round of heartbeats that preceded the last of those messages, if they are large.
	Round uint64
	// Age counts the heartbeat intervals since that message.
	Age uint64
	// Received is the slot up to which the node is known to have the log, on disk or not.
	Received uint64
	// FirstUnsynced is as in its last HeartbeatReply.
	FirstUnsynced uint64
	// Durability says whether its disk keeps up with the chosen slots.
	Durability catchup.Durability
}

// recordSent records that the leader has sent the peer p a message with values of the given size.
func (n *Node) recordSent(now time.Duration, p *Peer, bytes int) {
	p.Window.Add(now, p.Next-1, bytes)
	if flow.MaxTransmission(p.Window.Bytes) > 0 {
		p.Round = n.Proposer.Round
		p.Age = 0
	}
}

// lastReceivedSlot returns the value of HeartbeatReply.Received.
func (n *Node) lastReceivedSlot() uint64 {
	slot := n.Chosen
	for n.hasProposal(slot + 1) {
		slot++
	}
	return slot
}

// firstUnsyncedSlot returns the value of HeartbeatReply.FirstUnsynced.
func (n *Node) firstUnsyncedSlot() uint64 {
	for _, held := range n.Storage.Deferred {
		if m, ok := held.Message.(Accepted); ok {
			return m.First
		}
	}
	return 0
}

// unsyncedSlots returns the value of HeartbeatReply.Unsynced.
func (n *Node) unsyncedSlots(received uint64) uint64 {
	first := lowestSlot(n.Storage.FirstQueuedSlot, n.Storage.FirstWritingSlot)
	return received + 1 - lowestSlot(first, received+1)
}

// recordArrival records that the messages up to the given slot have left the link to n.Nodes[from], and sends more.
func (n *Node) recordArrival(now time.Duration, from int, slot uint64, out *protocols.Effects) {
	n.Proposer.Peers[from].Window.AckThrough(now, slot, n.Options.electionTimeout())
	n.recordSlotsReceived(from, n.Proposer.Peers[from].Received)
	n.sendBacklog(now, from, out)
}

// skipLearnedSlots moves on if n.Nodes[from] has more chosen slots than it has been sent, as after a snapshot. It would
// seem to acknowledge those at once, while they still wait in the link, and its window would grow far beyond the link.
func (n *Node) skipLearnedSlots(from int, received uint64) {
	p := &n.Proposer.Peers[from]
	if learned := min(received, n.Chosen); learned >= p.Next {
		p.Next = learned + 1
		p.Window.Clear()
	}
}

// recordAccepted is recordArrival for the values that m acknowledges. Earlier ones may be missing.
func (n *Node) recordAccepted(now time.Duration, from int, m Accepted, out *protocols.Effects) {
	if p := &n.Proposer.Peers[from]; m.First <= p.Received+1 {
		p.Received = max(p.Received, m.Last)
	}
	n.recordArrival(now, from, m.Last, out)
}

// isCaughtUp reports whether n.Nodes[position] could vote or lead without delaying the clients.
func (n *Node) isCaughtUp(position int) bool {
	p := &n.Proposer.Peers[position]
	isResponsive := n.Proposer.Silence[position] <= n.Options.ElectionTimeout
	return isResponsive && p.Received+1 >= n.Log.First &&
		p.Durability.IsCaughtUp(catchup.UnreceivedBytes(n.Log.valuesBetween(p.Received, n.Chosen), &p.Window), &p.Window)
}

// issueReceipt returns the receipt for the next heartbeats.
func (n *Node) issueReceipt(now time.Duration) pending.Receipt {
	proposer := &n.Proposer
	c := n.configurationAt(n.Chosen + 1)
	received := make([]uint64, 0, 8) // With a constant capacity, the slice needs no allocation.
	for p := range proposer.Peers {
		if p == n.Position && c.Voters&bit(p) != 0 {
			received = append(received, proposer.Next-1)
		} else if c.Voters&bit(p) != 0 {
			received = append(received, min(proposer.Peers[p].Received, proposer.Next-1))
		}
	}
	slices.Sort(received)
	last := received[len(received)-n.phase2Quorum(c)]
	receipt := n.Writes.IssueReceipt(now, n.Log.valuesBetween(max(proposer.LastReceipted, n.Chosen), last))
	if receipt != nil {
		proposer.LastReceipted = last
	}
	return receipt
}

// sendBacklog sends n.Nodes[to] the slots that it has not been sent, as far as its window allows. An
// acceptor gets proposals, and any other node gets the values once they are chosen.
func (n *Node) sendBacklog(now time.Duration, to int, out *protocols.Effects) {
	p := &n.Proposer.Peers[to]
	if p.Next < n.Log.First {
		p.Next = n.Chosen + 1 // The node will ask for a snapshot.
	}
	for to != n.Position && p.Next < n.Proposer.Next && !p.Window.IsFull() {
		var values []protocols.Record
		switch {
		case n.isMember(to, p.Next):
			values = n.batchFrom(p.Next, p.Window.BatchBytes(), func(uint64) bool { return true })
			out.Send(n.Nodes[to], n.newAccept(p.Next, values))
		case p.Next <= n.Chosen:
			m := n.newLearn(p.Next, p.Window.BatchBytes())
			values = m.Values
			m.Chosen = p.Next + uint64(len(values)) - 1 // The node need not ask for the rest.
			out.Send(n.Nodes[to], m)
		default:
			return
		}
		p.Next += uint64(len(values))
		n.recordSent(now, p, catchup.Bytes(slices.Values(values)))
	}
}

// batchFrom returns the proposed values for one Accept that begins at the slot first. It ends at maxBytes,
// at a slot that is not wanted, or where the configuration changes.
func (n *Node) batchFrom(first uint64, maxBytes int, isWanted func(slot uint64) bool) (values []protocols.Record) {
	last := min(n.Proposer.Next-1, first+uint64(n.Options.MaxBatchSize)-1, n.lastProposableSlot(n.configurationAt(first)))
	for slot, bytes := first, 0; slot <= last && bytes < maxBytes && isWanted(slot); slot++ {
		value := n.Log.entryAt(slot).Value
		values = append(values, value)
		bytes += catchup.SizeOf(value)
	}
	return values
}

// resendAccepts proposes the undecided slots again to the acceptors that have not voted for them. It
// runs once per heartbeat interval.
func (n *Node) resendAccepts(now time.Duration, out *protocols.Effects) {
	proposer := &n.Proposer
	for i := range proposer.Open {
		proposer.Open[i].Age++
	}
	for to := range proposer.Peers {
		p := &proposer.Peers[to]
		delay := p.Window.ResendDelay(n.Options.electionTimeout())
		if delay > 0 {
			p.Age++
			if proposer.AckedRound[to] <= p.Round || n.Options.duration(p.Age) < delay {
				continue // The values may still wait in the link.
			}
			p.Window.Clear()
			p.Next = max(p.Next, n.Chosen+1) // The node will ask for the chosen values.
		}
		if to != n.Position {
			n.resendTo(now, to, out)
			n.sendBacklog(now, to, out)
		}
	}
}

// resendTo repeats the proposals that n.Nodes[to] has not accepted within a heartbeat interval.
func (n *Node) resendTo(now time.Duration, to int, out *protocols.Effects) {
	p := &n.Proposer.Peers[to]
	isMissing := func(slot uint64) bool {
		open := &n.Proposer.Open[slot-n.Chosen-1]
		awaitsDisk := p.FirstUnsynced != 0 && p.FirstUnsynced <= slot && slot <= p.Received
		isOverdue := slot < p.Next && open.Age > 1 && !awaitsDisk
		return isOverdue && !open.Chosen && open.Votes&bit(to) == 0 && n.isMember(to, slot)
	}
	for slot := n.Chosen + 1; slot < p.Next && !p.Window.IsFull(); {
		values := n.batchFrom(slot, p.Window.BatchBytes(), isMissing)
		if len(values) > 0 {
			out.Send(n.Nodes[to], n.newAccept(slot, values))
			n.recordSent(now, p, catchup.Bytes(slices.Values(values)))
		}
		slot += max(uint64(len(values)), 1)
	}
}

// Subject says what a peer has asked for: a promise, chosen values, or a part of a snapshot.
type Subject struct {
	// Ballot is the ballot of the promise, or 0.
	Ballot Ballot
	// Slot is the first slot of the votes or values, or the last slot of the snapshot.
	Slot uint64
	// Part is the number of the snapshot's part, from 1, or 0.
	Part uint32
	// Values is the number of chosen values in the reply.
	Values uint64
}

// isPromise reports whether the peer has asked for a promise.
func (s Subject) isPromise() bool { return s.Ballot != 0 }

// covers reports whether the reply about s has the first thing that next asks for.
func (s Subject) covers(next Subject) bool {
	return s.Ballot == next.Ballot && s.Part == next.Part && s.Slot <= next.Slot && next.Slot < s.Slot+max(s.Values, 1)
}

// LargeReply is the last large reply to a peer, which repeats its request until the reply arrives. A
// candidate asks for a promise and for chosen values at the same time, so it may have one of each.
type LargeReply struct {
	// To is the index of the peer in Node.Nodes.
	To int
	// Subject is what the peer has asked for.
	Subject Subject
	// Window holds the reply until the peer asks for something else, and sets the size of the next.
	Window flow.Window
	// Copy numbers the large replies to the peer.
	Copy uint64
	// MayBeInLink is true until a Probe has shown that the last of them has left the link.
	MayBeInLink bool
}

// largeReplyTo returns the last large promise, or the last other large reply, to n.Nodes[to]. It may be nil.
func (n *Node) largeReplyTo(to int, isPromise bool) *LargeReply {
	for i := range n.LargeReplies {
		if r := &n.LargeReplies[i]; r.To == to && r.Subject.isPromise() == isPromise {
			return r
		}
	}
	return nil
}

// replyBytes returns the size at which a reply to n.Nodes[to] takes no more votes or chosen values.
func (n *Node) replyBytes(to int, isPromise bool) int {
	if r := n.largeReplyTo(to, isPromise); r != nil {
		return r.Window.BatchBytes()
	}
	return new(flow.Window).BatchBytes()
}

// admitReply reports whether a reply of the given size may be sent to n.Nodes[to], and records it if so. It
// may not while an earlier copy can still be in the link.
func (n *Node) admitReply(now time.Duration, to int, subject Subject, bytes int, out *protocols.Effects) bool {
	if flow.MaxTransmission(bytes) == 0 {
		return true
	}
	r := n.largeReplyTo(to, subject.isPromise())
	if r == nil {
		n.LargeReplies = append(n.LargeReplies, LargeReply{To: to})
		r = &n.LargeReplies[len(n.LargeReplies)-1]
	}
	switch {
	case !r.Subject.covers(subject):
		r.Window.Ack(now, 0, n.Options.electionTimeout())
		r.Window.Add(now, 0, bytes)
	case r.MayBeInLink: // A promise waits for the disk, and the probe must not overtake it.
		n.sendWhenDurable(to, Probe{Subject: r.Subject, Copy: r.Copy}, nil, out)
		return false
	}
	r.Subject = subject
	r.Copy++
	r.MayBeInLink = true
	return true
}

// handle echoes a Probe.
func (m Probe) handle(n *Node, _ time.Duration, from int, out *protocols.Effects) {
	out.Send(n.Nodes[from], ProbeReply(m))
}

// handle records that a large reply has left the link. If the peer asks for it again, it was lost.
func (m ProbeReply) handle(n *Node, _ time.Duration, from int, _ *protocols.Effects) {
	if r := n.largeReplyTo(from, m.Subject.isPromise()); r != nil && r.Subject == m.Subject && r.Copy == m.Copy {
		r.MayBeInLink = false
	}
}
