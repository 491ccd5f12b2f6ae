package paxos

import (
	"math"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/internal/catchup"
	"quorumlab/protocols/internal/pending"
)

// Heartbeats keep the followers from starting an election. Their replies confirm reads, grant leases, and tell the leader
// how much of the log has arrived.

// anyRoundsBehind is for the periodic heartbeats, which go to every node. Rounds for reads have flow.MaxRoundsBehind.
const anyRoundsBehind = math.MaxUint64

// sendHeartbeats makes the leader send a new round of heartbeats to the nodes that lag by at most roundsBehind. The leader counts
// itself as having acknowledged the round.
func (n *Node) sendHeartbeats(now time.Duration, roundsBehind uint64, receipt pending.Receipt, out *protocols.Effects) {
	proposer := &n.Proposer
	proposer.Round++
	proposer.AckedRound[n.Position], proposer.AckedDisk[n.Position] = proposer.Round, n.Incarnation.Disk
	n.grantOwnLease(now)
	for to, id := range n.Nodes {
		if to != n.Position && proposer.Round-proposer.AckedRound[to] <= roundsBehind && !n.mustPacePadding(to) {
			chosen := min(n.Chosen, proposer.Peers[to].Next-1) // The peer would ask for the slots that wait for its window.
			out.Send(id, Heartbeat{Ballot: proposer.Ballot, Round: proposer.Round, Chosen: chosen, Lineage: n.lineageAt(chosen), Padding: proposer.Padding, Receipt: receipt})
		}
	}
	n.renewLease(out)
	n.confirmReads(now, out)
}

// handle accepts the heartbeat's sender as the leader and replies, which grants it a lease if
// leases are on. It also applies newly chosen slots.
func (m Heartbeat) handle(n *Node, now time.Duration, from int, out *protocols.Effects) {
	if n.rejectIfStale(from, m.Ballot, out) {
		return
	}
	n.follow(from, m.Ballot, out)
	n.grantLease(now, n.Nodes[from])
	n.Writes.Starvation.OnHeartbeat(m.Padding)
	n.Writes.OnReceipt(now, m.Receipt)
	received := n.lastReceivedSlot()
	out.Send(n.Nodes[from], HeartbeatReply{
		Ballot: m.Ballot, Round: m.Round, Disk: n.Incarnation.Disk, LastLostSlot: n.openLostVotes().Slot,
		StarvedBytes: n.starvedBytes(), Padding: m.Padding, Received: received, FirstUnsynced: n.firstUnsyncedSlot(), Unsynced: n.unsyncedSlots(received),
	})
	n.learnCommit(now, from, Commit{m.Ballot, m.Chosen, m.Lineage}, out)
}

// handle records at the leader n that the follower n.Nodes[from] has answered a heartbeat. This may
// extend the leader's lease, and confirm its leadership for waiting reads.
func (m HeartbeatReply) handle(n *Node, now time.Duration, from int, out *protocols.Effects) {
	proposer := &n.Proposer
	if proposer.Stage < Recovering || m.Ballot != proposer.Ballot || m.Round > proposer.Round {
		return
	}
	proposer.Silence[from] = 0
	proposer.Disconnected &^= bit(from)
	n.probeLargeMessages(from, &m)
	n.skipLearnedSlots(from, m.Received)
	n.recordArrival(now, from, m.Received, out)
	proposer.FillUpTo = max(proposer.FillUpTo, m.LastLostSlot)
	if proposer.Disks[from] != m.Disk && n.configurationAt(n.Chosen+1).hasAcceptor(n.Nodes[from], m.Disk) {
		proposer.Responders &^= bit(from) // The new disk does not have the promise of the lost disk.
	}
	if m.Round <= proposer.AckedRound[from] {
		return
	}
	p := &proposer.Peers[from]
	if proposer.AckedDisk[from] != m.Disk {
		p.Durability = catchup.Durability{}
	}
	proposer.AckedRound[from], proposer.AckedDisk[from] = m.Round, m.Disk
	p.Received, p.FirstUnsynced = m.Received, m.FirstUnsynced
	p.Durability.OnReport(now, m.Received-min(m.Unsynced, m.Received), n.Chosen, n.Options.electionTimeout())
	n.recordGrant(from, m.Round)
	n.renewLease(out)
	n.confirmReads(now, out)
}

// leaderOnTick sends heartbeats and retransmits unanswered messages. The leader steps down if it
// has not heard a phase 2 quorum within its timeout.
func (n *Node) leaderOnTick(now time.Duration, out *protocols.Effects) {
	proposer := &n.Proposer
	if proposer.Stage < Recovering {
		return
	}
	c := n.configurationAt(n.Chosen + 1)
	heard := 0
	for p := range n.Nodes {
		proposer.Silence[p]++
		if p == n.Position || proposer.Silence[p] <= proposer.Timeout && (proposer.AckedRound[p] == 0 || c.hasAcceptor(n.Nodes[p], proposer.AckedDisk[p])) {
			heard += int(c.Voters >> uint(p) & 1)
		}
	}
	if heard < n.phase2Quorum(c) {
		n.stepDownWithoutQuorum("no contact with a quorum", out)
		return
	}
	proposer.Batches = nil
	receipt := n.issueReceipt(now)
	n.proposeReadmissions(now, out)
	n.resendAccepts(now, out)
	n.requestPromises(out)
	n.sendHeartbeats(now, anyRoundsBehind, receipt, out)
}
