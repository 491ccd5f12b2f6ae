package paxos

import (
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/internal/flow"
	"quorumlab/protocols/internal/queue"
)

// A read must see every write that was acknowledged before the read began. The leader records its
// last applied slot when the read reaches it, and then confirms that no other leader was
// established by that time: a new round of heartbeats must be answered by enough members to
// intersect every phase 1 quorum. The node that received the read replies when it has applied that
// slot (read index: Ongaro's thesis, section 6.4). With reads=lease a valid lease replaces the
// round of heartbeats.
//
// A node asks for one index at a time, for all reads that arrived earlier; reads that
// arrive while it waits go into the next request, under a new number. An answer is never
// used for a read that arrived after the request (etcd #20418), nor after a restart, which
// resets the numbers (a sweep found a late answer being used that way).

// PendingRead is a client's read that waits for its read index to be known and applied.
type PendingRead struct {
	// Number is the read's sequence number among the reads that the node has received since it
	// started, from 1.
	Number uint64
	// Client is the client that sent the read.
	Client protocols.ClientID
	// Request is the sequence number that the client gave to its request.
	Request uint64
	// Command is the read-only command.
	Command protocols.Command
	// Index is the read index: the slot that this node must apply before it answers. It is valid
	// only if HasIndex is true.
	Index uint64
	// HasIndex is true once the leader has said up to which slot the log must be applied before the
	// read is answered.
	HasIndex bool
	// Age counts the half ticks (heartbeat intervals) since the read arrived.
	Age uint64
}

// UnconfirmedRead is a ReadIndex request that waits at the leader for a round of heartbeats.
type UnconfirmedRead struct {
	// From is the index of the requesting node in Node.Nodes.
	From int
	// Incarnation identifies the requesting node's current process lifetime, from one restart to
	// the next. The reply echoes it, so that a reply from before a restart can be ignored.
	Incarnation Incarnation
	// Number is the requesting node's sequence number for the last read that the request covers.
	// The reply echoes it.
	Number uint64
	// Index is the leader's last applied slot when the request arrived.
	Index uint64
	// Round is the first round of heartbeats that began after the read arrived. Only answers to
	// that round or a later one confirm that this node still leads.
	Round uint64
}

// onRead answers a read at once if reads are local or the node holds a lease. Otherwise it queues
// the read and requests a read index.
func (n *Node) onRead(now time.Duration, e protocols.Requested, out *protocols.Effects) {
	if n.Options.Reads == ReadLocal || n.isLeader() && n.holdsLease(now) {
		if result, ok := n.Sessions.Query(e.Command); ok {
			out.Reply(e.Client, e.Request, result)
		}
		return
	}
	n.LastRead++
	n.Reads = append(n.Reads, PendingRead{Number: n.LastRead, Client: e.Client, Request: e.Request, Command: e.Command})
	if n.RequestedRead == 0 {
		n.requestReadIndex(now, out)
	}
}

// requestReadIndex asks the leader, which may be this node, for a read index: the slot up to which
// the log must be applied before a read is answered. One request covers all pending reads that lack
// a read index.
func (n *Node) requestReadIndex(now time.Duration, out *protocols.Effects) {
	n.RequestedRead = 0
	if len(n.Reads) == 0 || n.Reads[len(n.Reads)-1].HasIndex {
		return
	}
	if n.Storage.Durable == 0 {
		return // The incarnation is not on disk yet, so a crash could reuse it.
	}
	number := n.Reads[len(n.Reads)-1].Number
	switch {
	case n.isLeader():
		n.RequestedRead = number
		ReadIndex{Incarnation: n.Incarnation, Number: number}.handle(n, now, n.Position, out)
	case n.Leader != 0 && n.Leader != n.Self:
		n.RequestedRead = number
		out.Send(n.Leader, ReadIndex{Incarnation: n.Incarnation, Number: number})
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
	if n.holdsLease(now) {
		n.sendReadIndex(UnconfirmedRead{From: from, Incarnation: m.Incarnation, Number: m.Number, Index: n.Chosen}, out)
		return
	}
	idle := len(proposer.Reads) == 0
	proposer.Reads = append(proposer.Reads, UnconfirmedRead{From: from, Incarnation: m.Incarnation, Number: m.Number, Index: n.Chosen, Round: proposer.Round + 1})
	if idle {
		n.sendHeartbeats(now, n.promptPeers(), out)
	}
}

// confirmReads replies to the ReadIndex requests whose round of heartbeats has been answered. If
// other requests are waiting, it begins the next round.
func (n *Node) confirmReads(now time.Duration, out *protocols.Effects) {
	proposer := &n.Proposer
	if !n.isLeader() {
		return
	}
	for len(proposer.Reads) > 0 && n.isConfirmed(&proposer.Reads[0]) {
		read := proposer.Reads[0]
		proposer.Reads = queue.DropFirst(proposer.Reads)
		n.sendReadIndex(read, out)
	}
	if len(proposer.Reads) > 0 && proposer.Reads[0].Round > proposer.Round {
		n.sendHeartbeats(now, n.promptPeers(), out)
	}
}

// promptPeers returns the bit set of the nodes that keep up with the rounds of heartbeats.
func (n *Node) promptPeers() (peers uint64) {
	for p, acked := range n.Proposer.AckedRound {
		if n.Proposer.Round < acked+flow.MaxRoundsBehind {
			peers |= bit(p)
		}
	}
	return peers
}

// isConfirmed reports whether the leader may answer read r, because no other node can have become
// the leader before r arrived. That is certain once enough members have answered a heartbeat sent
// after r arrived (round r.Round or later). They are enough if every phase 1 quorum for the slot
// after r.Index includes one of them.
func (n *Node) isConfirmed(r *UnconfirmedRead) bool {
	proposer := &n.Proposer
	c := n.configurationAt(n.Chosen + 1)
	if r.Index+1 < c.From {
		// The members of that slot have been replaced and may never answer. The read starts again, as if
		// it had arrived only now.
		r.Index = n.Chosen
		r.Round = proposer.Round + 1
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
func (n *Node) sendReadIndex(r UnconfirmedRead, out *protocols.Effects) {
	protocols.Assert(n.isLeader(), "only an established leader gives out a read index")
	reply := ReadIndexReply{Incarnation: r.Incarnation, Number: r.Number, Index: r.Index}
	if r.From == n.Position {
		n.assignReadIndex(reply, out)
	} else {
		out.Send(n.Nodes[r.From], reply)
	}
}

// handle gives this node's pending client reads the leader's read index, the log position that the
// node must apply before it answers them. It ignores a reply to a request from before this node's
// last restart.
func (m ReadIndexReply) handle(n *Node, _ time.Duration, _ int, out *protocols.Effects) {
	if n.Options.Reads != ReadLog && m.Incarnation == n.Incarnation && m.Number <= n.LastRead {
		n.assignReadIndex(m, out)
	}
}

// assignReadIndex records the leader's read index, m.Index, for the client reads that were already
// waiting when this node requested it. It then answers the reads whose read index this node has
// applied.
func (n *Node) assignReadIndex(m ReadIndexReply, out *protocols.Effects) {
	for i := range n.Reads {
		if r := &n.Reads[i]; r.Number <= m.Number && !r.HasIndex {
			r.Index = m.Index
			r.HasIndex = true
		}
	}
	if m.Number >= n.RequestedRead {
		n.RequestedRead = 0
	}
	n.answerReads(out)
}

// answerReads answers the pending reads whose read index has been applied.
func (n *Node) answerReads(out *protocols.Effects) {
	n.Reads = slices.DeleteFunc(n.Reads, func(r PendingRead) bool {
		if !r.HasIndex || r.Index > n.Chosen {
			return false
		}
		if result, ok := n.Sessions.Query(r.Command); ok {
			out.Reply(r.Client, r.Request, result)
		}
		return true
	})
}

// readsOnTick refuses the reads that have timed out, and repeats the request for a read index.
func (n *Node) readsOnTick(now time.Duration, out *protocols.Effects) {
	n.Reads = slices.DeleteFunc(n.Reads, func(r PendingRead) bool {
		// While there is a leader, the answer may only be slow: it takes two round trips.
		if r.Age <= n.requestTimeout() || n.Leader != 0 && r.Age <= 8*n.requestTimeout() {
			return false
		}
		out.Refuse(r.Client, r.Request, protocols.NoQuorum)
		return true
	})
	for i := range n.Reads {
		n.Reads[i].Age++
	}
	if !n.isLeader() || n.RequestedRead == 0 {
		n.requestReadIndex(now, out)
	}
}

// sendHeartbeats makes the leader send a new round of heartbeats to the receivers. The leader counts
// itself as having acknowledged the round.
func (n *Node) sendHeartbeats(now time.Duration, receivers uint64, out *protocols.Effects) {
	proposer := &n.Proposer
	proposer.Round++
	proposer.AckedRound[n.Position], proposer.AckedDisk[n.Position] = proposer.Round, n.Incarnation.Disk
	n.grantOwnLease(now)
	n.announce(receivers, func(chosen uint64) protocols.Message {
		return Heartbeat{Ballot: proposer.Ballot, Round: proposer.Round, Chosen: chosen, Lineage: n.lineageAt(chosen), Padding: proposer.Padding}
	}, out)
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
	n.Starvation.OnHeartbeat(m.Padding)
	reply := HeartbeatReply{
		Ballot: m.Ballot, Round: m.Round, Disk: n.Incarnation.Disk, LastLostSlot: n.openLostVotes().Slot,
		StarvedBytes: n.starvedBytes(), Padding: m.Padding,
	}
	if !n.isAcceptor(n.Chosen + 1) {
		reply.Learned = n.Chosen
	}
	out.Send(n.Nodes[from], reply)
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
	proposer.Peers[from].Window.AckThrough(now, m.Learned, n.Options.electionTimeout())
	n.sendBacklog(now, from, out)
	proposer.FillUpTo = max(proposer.FillUpTo, m.LastLostSlot)
	if proposer.Disks[from] != m.Disk && n.configurationAt(n.Chosen+1).hasAcceptor(n.Nodes[from], m.Disk) {
		proposer.Responders &^= bit(from) // The new disk does not have the promise of the lost disk.
	}
	if m.Round <= proposer.AckedRound[from] {
		return
	}
	proposer.AckedRound[from], proposer.AckedDisk[from] = m.Round, m.Disk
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
	timeout := proposer.Timeout + n.Grace.Intervals
	heard := 0
	for p := range n.Nodes {
		if !n.isLinkBusy(now, p) {
			proposer.Silence[p]++
		}
		if p == n.Position || proposer.Silence[p] <= timeout && (proposer.AckedRound[p] == 0 || c.hasAcceptor(n.Nodes[p], proposer.AckedDisk[p])) {
			heard += int(c.Voters >> uint(p) & 1)
		}
	}
	if heard < n.phase2Quorum(c) {
		n.stepDownWithoutQuorum("no contact with a quorum", out)
		return
	}
	n.proposeReadmissions(now, out)
	n.resendAccepts(now, out)
	n.requestPromises(out)
	n.sendHeartbeats(now, allNodes, out)
}

// A lease lets the leader answer reads without a round of heartbeats. A node grants a lease by
// answering a heartbeat: for GranterLease on its own clock it promises no other node a ballot. The
// leader relies on a grant for HolderLease on its own clock, from the instant it sent the
// heartbeat. While it holds grants from enough members to intersect every phase 1 quorum, no other
// leader can be established.
//
// Leases assume that in true time t every clock advances by between (1-d)·t and (1+d)·t, where d is
// the drift bound, and is never set while it runs (use the monotonic clock). A grant then lasts at
// least GranterLease/(1+d) in true time, and is relied on for at most HolderLease/(1-d); so
// HolderLease = GranterLease·(1-d)/(1+d). A clock that breaks the assumption can cause stale reads,
// but cannot change a chosen value.
//
// A grant does not end an earlier one to another node. The heartbeat may be a late one of a former
// leader. Even a higher ballot proves nothing, because former members may have promised it.
//
// Grants are not on disk, so a node that restarts makes no promises for GranterLease.

// LeaseGrant is a node's commitment to promise ballots only to one leader for a time.
type LeaseGrant struct {
	// To is the leader that holds the lease. It is 0 after a restart, when the holder is unknown.
	To protocols.NodeID
	// Until is the time on the granting node's clock at which the lease expires.
	Until time.Duration
	// EarlierUntil is the time at which the leases that were granted to other nodes expire, or 0 if
	// none was running when To got its lease. Until then not even To is promised a ballot.
	EarlierUntil time.Duration
}

// maxTrackedRounds is the number of heartbeat rounds whose start times the leader remembers for its
// lease.
const maxTrackedRounds = 8

// leaseForbids reports whether this node must not promise a ballot to candidate, because it has
// granted another node a read lease that is still valid at now.
func (n *Node) leaseForbids(now time.Duration, candidate protocols.NodeID) bool {
	if n.Lease.To == candidate {
		return n.Lease.EarlierUntil != 0 && now < n.Lease.EarlierUntil
	}
	return n.Lease != (LeaseGrant{}) && now < n.Lease.Until
}

// timeUntilGrantsExpire returns for how long, by this node's clock, other nodes may still be bound
// by the leases that they granted to it. The delay of the last heartbeat is not included.
func (n *Node) timeUntilGrantsExpire(now time.Duration) time.Duration {
	if n.Lease.To != n.Self {
		return 0
	}
	lastHeartbeat := n.Lease.Until - n.Options.GranterLease
	return max(n.Options.GrantDurationMax-max(now-lastHeartbeat, 0), 0)
}

// grantLease grants the given leader a read lease that starts now, if leases are on.
func (n *Node) grantLease(now time.Duration, leader protocols.NodeID) {
	if n.Options.Reads != ReadLease {
		return
	}
	if !n.leaseForbids(now, leader) {
		n.Lease.EarlierUntil = 0
	} else if n.Lease.To != leader {
		n.Lease.EarlierUntil = n.Lease.Until
	}
	n.Lease.To = leader
	n.Lease.Until = now + n.Options.GranterLease
}

// grantOwnLease records now as the start time of the current round of heartbeats, and makes the
// leader grant itself a read lease like any other member.
func (n *Node) grantOwnLease(now time.Duration) {
	if n.Options.Reads != ReadLease {
		return
	}
	n.grantLease(now, n.Self)
	proposer := &n.Proposer
	if proposer.GrantExpiry == nil {
		proposer.SentAt = make([]time.Duration, maxTrackedRounds)
		proposer.GrantExpiry = make([]time.Duration, len(n.Nodes))
		for p := range proposer.GrantExpiry {
			proposer.GrantExpiry[p] = now
		}
	}
	proposer.SentAt[proposer.Round%maxTrackedRounds] = now
	proposer.GrantExpiry[n.Position] = now + n.Options.HolderLease
}

// recordGrant records at the leader that the node n.Nodes[from] has answered a heartbeat, and has
// thereby renewed the leader's read lease. The argument `round` is the heartbeat's sequence number.
func (n *Node) recordGrant(from int, round uint64) {
	proposer := &n.Proposer
	if n.Options.Reads == ReadLease && round+maxTrackedRounds > proposer.Round {
		proposer.GrantExpiry[from] = max(proposer.GrantExpiry[from], proposer.SentAt[round%maxTrackedRounds]+n.Options.HolderLease)
	}
}

// quorumLeaseExpiry returns the local time until which the leader holds read leases from enough
// members to intersect every phase 1 quorum. It returns 0 if too few members have granted one.
func (n *Node) quorumLeaseExpiry() time.Duration {
	proposer := &n.Proposer
	c := n.configurationAt(n.Chosen + 1)
	until := make([]time.Duration, 0, 8) // With a constant capacity, the slice needs no allocation.
	for _, m := range c.Members {
		if p, ok := n.positionOf(m.Node); ok && proposer.AckedDisk[p] == m.Disk {
			until = append(until, proposer.GrantExpiry[p])
		}
	}
	wanted := n.intersectionSize(c)
	if len(until) < wanted {
		return 0
	}
	slices.Sort(until)
	return until[len(until)-wanted]
}

// holdsLease reports whether the leader has a valid lease, and so may answer reads from its own
// state.
func (n *Node) holdsLease(now time.Duration) bool {
	return n.Options.Reads == ReadLease && n.Proposer.LeaseExpiry != 0 && now < n.Proposer.LeaseExpiry && now < n.quorumLeaseExpiry()
}

// renewLease extends the leader's read lease if enough acceptors have renewed their commitment not
// to promise a ballot to another node. It reports the extension in the trace.
func (n *Node) renewLease(out *protocols.Effects) {
	proposer := &n.Proposer
	if n.Options.Reads != ReadLease || !n.isLeader() {
		return
	}
	if until := n.quorumLeaseExpiry(); until > proposer.LeaseExpiry {
		proposer.LeaseExpiry = until
		out.Note(protocols.Note{Kind: protocols.LeaseAcquired, Term: uint64(proposer.Ballot), Value: int64(until)})
	}
}
