package zab

import (
	"cmp"

	"quorumlab/protocols"
	"quorumlab/protocols/support/grayfailure"
)

// A change of role must leave nothing of the old one behind: both ends of every attempt
// learn that it is over, and clients are told only about requests that certainly had no
// effect.

// startLooking abandons the node's role, closes its connections and begins an election. It records
// reason in the trace.
func (n *Node) startLooking(reason string, out *protocols.Effects) {
	n.abandonRole(reason, out)
	n.startElectionRound(out)
}

// abandonRole closes the node's connections and makes it a looking node, which has yet to vote. It
// records reason in the trace.
func (n *Node) abandonRole(reason string, out *protocols.Effects) {
	switch n.Role {
	case FollowingLeader, ObservingLeader:
		if n.Following.Stage > PersistingIncarnation && n.Following.Leader != 0 {
			out.Send(n.Following.Leader, Close{Attempt: n.Following.Attempt})
		}
	case LeadingFollowers:
		for p, l := range n.Leading.Learners {
			if l.Stage != 0 {
				out.Send(n.Nodes[p], Close{Attempt: l.Attempt})
			}
		}
	}
	if n.Role != 0 && n.Role != Looking {
		out.Note(protocols.Note{Kind: RoleAbandoned, Text: reason})
		out.CancelTimer(protocols.Timer{Name: timerTick})
	}
	n.abandonRequests(out)
	n.Role = Looking
	n.Phase = 0
	n.HandoverEpoch = 0
	n.Following = FollowerState{}
	n.Leading = LeaderState{}
	out.Note(protocols.Note{Kind: protocols.Role, Text: Looking.String()})
	n.startBackoff(out)
}

// follow makes this node a follower or observer of the given leader. If the given leader is this
// node itself, it starts to lead.
func (n *Node) follow(leader protocols.NodeID, out *protocols.Effects) {
	if leader == n.Self {
		n.lead(out)
		return
	}
	n.Role = n.learnerRole()
	n.Phase = Discovery
	n.Following = FollowerState{Leader: leader, Stage: PersistingIncarnation}
	out.Note(protocols.Note{Kind: protocols.Role, Text: n.Role.String()})
	out.SetTimer(protocols.Timer{Name: timerTick}, n.Options.Tick, n.Options.Tick)
	n.rejectEarlyFollowers(out)
	n.sendFollowerInfo(out)
}

// rejectEarlyFollowers turns away the nodes that asked to follow this node before it knew whether
// it would lead.
func (n *Node) rejectEarlyFollowers(out *protocols.Effects) {
	for p := range n.EarlyFollowers {
		if n.EarlyFollowers[p].Attempt != 0 {
			out.Send(n.Nodes[p], Close{Attempt: n.EarlyFollowers[p].Attempt})
			n.EarlyFollowers[p] = FollowerInfo{}
		}
	}
}

// lead makes the node a prospective leader, which has yet to choose its epoch in discovery.
func (n *Node) lead(out *protocols.Effects) {
	n.Role = LeadingFollowers
	n.Phase = Discovery
	n.Leading = LeaderState{Learners: make([]Learner, len(n.Nodes)), MaxAcceptedEpoch: n.AcceptedEpoch}
	n.Leading.Learners[n.Position].ReportedEpoch = true
	out.Note(protocols.Note{Kind: protocols.Role, Text: LeadingFollowers.String()})
	half := n.Options.Tick / 2
	out.SetTimer(protocols.Timer{Name: timerTick}, half, half)
	for p := range n.EarlyFollowers {
		if n.EarlyFollowers[p].Attempt != 0 {
			n.admitLearner(p, n.EarlyFollowers[p])
			n.EarlyFollowers[p] = FollowerInfo{}
		}
	}
	n.chooseEpoch(out)
}

// onDisconnected handles a broken connection to peer. A follower that has lost its leader starts an
// election, and a leader drops the follower that it has lost.
func (n *Node) onDisconnected(peer protocols.NodeID, out *protocols.Effects) {
	n.DamagedTail.awaitRepair(peer, 0)
	// A possibly lost vote is resent on timeout; resending at once would be a busy loop
	// while the peer is away.
	if position, ok := n.positionOf(peer); ok {
		n.closeConnection(position, func(uint64) bool { return true }, "the link to the leader broke", out)
	}
}

// handle reacts to the sender's closing of a connection between leader and follower. If n is the
// follower, it starts an election. If n is the leader, it drops the follower n.Nodes[position].
func (m Close) handle(n *Node, position int, out *protocols.Effects) {
	n.closeConnection(position, func(attempt uint64) bool { return attempt == m.Attempt }, "the leader closed the connection", out)
}

// closeConnection ends the leader-follower connection between this node and n.Nodes[position]. If
// this node is the leader, it drops the follower. If it is the follower, it starts an election and
// records the given reason in the trace.
//
// A follower numbers its successive connections (attempts). The callback `matches` gets the current
// connection's number, and nothing happens unless it returns true. That keeps a late message from
// closing a newer connection.
func (n *Node) closeConnection(position int, matches func(attempt uint64) bool, reason string, out *protocols.Effects) {
	if matches(n.EarlyFollowers[position].Attempt) {
		n.EarlyFollowers[position] = FollowerInfo{}
	}
	f := &n.Following
	switch n.Role {
	case FollowingLeader, ObservingLeader:
		if n.Nodes[position] == f.Leader && f.Stage > PersistingIncarnation && matches(f.Attempt) {
			f.Leader = 0 // The leader needs no Close.
			n.startLooking(reason, out)
		}
	case LeadingFollowers:
		if l := &n.Leading.Learners[position]; l.Stage != 0 && matches(l.Attempt) {
			n.dropLearner(position, out)
		}
	}
}

// rejectLearner makes the leader disconnect the follower or observer n.Nodes[position], and tell it
// so.
func (n *Node) rejectLearner(position int, out *protocols.Effects) {
	out.Send(n.Nodes[position], Close{Attempt: n.Leading.Learners[position].Attempt})
	n.dropLearner(position, out)
}

// dropLearner makes the leader forget its connection to the follower or observer n.Nodes[position].
// What that node acknowledged while the epoch was being established still counts. The leader steps
// down if no quorum is left.
func (n *Node) dropLearner(position int, out *protocols.Effects) {
	l := &n.Leading.Learners[position]
	*l = Learner{ReportedEpoch: l.ReportedEpoch, AckedEpoch: l.AckedEpoch, AckedNewLeader: l.AckedNewLeader}
	n.stepDownUnlessQuorum(out)
}

// stepDownUnlessQuorum makes a leader step down if too few followers are connected to form a
// quorum. It does not wait for a timeout, because the nodes that have left may need its vote to
// elect a new leader. It does nothing before the leader has chosen its epoch.
func (n *Node) stepDownUnlessQuorum(out *protocols.Effects) {
	if n.Leading.Epoch == 0 {
		return
	}
	helps := func(p int) bool {
		stage := n.Leading.Learners[p].Stage
		return p == n.Position || stage != 0 && stage != AheadOfLeader
	}
	if !n.hasQuorum(helps) {
		n.stepDownWithoutQuorum("too few followers are connected", out)
	}
}

// Loss of contact must be noticed: a leader that a quorum does not hear must make room for
// another, and a follower must not wait for a dead leader. Both count ticks of their own
// clock, which matters only for liveness.
//
// Silence is measured on bytes, and its limit is syncLimit in every phase. A leader that has an epoch pings all its
// learners. Pings wait behind a long message, so its bytes count as pings, and its receiver answers them. initLimit
// bounds something else: the time for which a node that is heard may make no progress.

// onReceiving handles the arrival of some bytes of a long message.
func (n *Node) onReceiving(e protocols.Receiving, out *protocols.Effects) {
	n.DamagedTail.awaitRepair(e.From, n.Options.SyncLimit)
	position, isKnown := n.positionOf(e.From)
	if epoch := max(n.Leading.Epoch, n.Following.Epoch); isKnown && epoch != 0 && n.onBytes(position, epoch) {
		out.Send(e.From, StillReceiving{Epoch: epoch, Elapsed: e.Elapsed})
	}
}

// onBytes records that a long message is crossing the link to or from n.Nodes[position]. It reports whether that
// node is the leader or a learner of this one, in the given epoch.
func (n *Node) onBytes(position int, epoch Epoch) bool {
	if n.checkFromLeader(n.Nodes[position], epoch) {
		n.Writes.OnBytes(n.Now)
		return true
	}
	l := n.checkFromLearner(position, epoch)
	if l == nil {
		return false
	}
	l.CatchUp.OnBytes()
	n.Writes.OnBytes(n.Now)
	if leading := &n.Leading; n.isVoter(position) {
		leading.Progress = grayfailure.Watchdog{}
		leading.PhaseStartTick = max(leading.PhaseStartTick, l.HeardTick)
		if probe := &leading.Probe; probe.Round != 0 {
			probe.Deadline = max(probe.Deadline, l.HeardTick+n.Options.SyncLimit)
		}
	}
	return true
}

// discoveryLimit returns the number of ticks that a step of discovery may take. ZooKeeper allows initLimit, which operators
// raise to minutes for the sake of large snapshots. Two healthy nodes may then wait that long for each other.
// Once both know the epoch, they wait for disks, which get as long as in broadcast.
func (o *Options) discoveryLimit(epoch Epoch) uint64 {
	const electionTicks = 2 // The nodes of a quorum do not end their election at the same time.
	if epoch == 0 {
		return min(o.InitLimit, o.SyncLimit+electionTicks)
	}
	return min(o.InitLimit, 2*o.SyncLimit+electionTicks)
}

// leaderOnTick runs twice per tick (ZooKeeper's tickTime), and pings the followers and observers.
// On every second call it also checks whether the quorum, any connected node or any client session
// has timed out.
func (n *Node) leaderOnTick(out *protocols.Effects) {
	leading := &n.Leading
	half := n.Options.Tick / 2
	out.SetTimer(protocols.Timer{Name: timerTick}, half, half)
	leading.HalfTicks++
	if leading.HalfTicks%2 == 1 {
		n.ping(anyRoundsBehind, n.issueReceipt(), out)
		return
	}
	tick := leading.HalfTicks / 2
	n.Writes.Tick(n.Now, n.Options.Tick, n.isServing(), out)
	limit := n.Options.InitLimit
	if n.Phase == Discovery {
		limit = n.Options.discoveryLimit(leading.Epoch)
	}
	if n.Phase != Broadcast && tick >= leading.PhaseStartTick+limit {
		n.stepDownWithoutQuorum("no quorum has joined in time", out)
		return
	}
	inContact := func(p int) bool {
		return p == n.Position || leading.Learners[p].Stage != 0 && !n.isSilent(&leading.Learners[p], tick)
	}
	if n.Phase != Discovery && !n.hasQuorum(inContact) {
		n.stepDownWithoutQuorum("no contact to a quorum within syncLimit", out)
		return
	}
	if n.Phase == Broadcast && !n.checkLeadership(tick, out) {
		return
	}
	for p := range leading.Learners {
		if p != n.Position && n.learnerTimedOut(p, tick) {
			n.rejectLearner(p, out)
			if n.Role != LeadingFollowers {
				return
			}
		}
	}
	n.ping(anyRoundsBehind, n.issueReceipt(), out)
	n.expireSessions(out)
	n.readmitReplacedDisks(out)
}

// isSilent reports whether the leader has waited too long for bytes from l. A learner cannot answer while it
// installs a snapshot, which is one step.
func (n *Node) isSilent(l *Learner, tick uint64) bool {
	limit := n.Options.SyncLimit
	if l.Stage == NewLeaderSent && l.CatchUp.AwaitsSnapshot {
		limit += uint64(l.CatchUp.Parts) / minPartsPerTick
	}
	return tick > l.HeardTick+limit
}

// learnerTimedOut runs at each tick, and reports whether the leader should drop the follower or observer
// n.Nodes[position], because that node has been silent or does not catch up.
func (n *Node) learnerTimedOut(position int, tick uint64) bool {
	l := &n.Leading.Learners[position]
	return l.Stage != 0 && (n.Phase != Discovery && n.isSilent(l, tick) || !n.trackCatchUp(l))
}

// followerOnTick runs at every tick of a follower or observer, and starts an election if the leader
// has been silent for too long.
func (n *Node) followerOnTick(out *protocols.Effects) {
	f := &n.Following
	limit := n.Options.SyncLimit
	switch {
	case f.Failure != "":
		limit = n.Options.InitLimit
	case f.Epoch == 0: // The leader may still wait for a quorum.
		limit = n.Options.discoveryLimit(0)
	}
	n.Writes.Tick(n.Now, n.Options.Tick, n.isServing(), out)
	n.Writes.WatchLargeWrites(f.Leader)
	n.reportSyncProgress(out)
	n.reportTouchedClients(out)
	f.SilentTicks++
	if f.SilentTicks > limit {
		n.startLooking(cmp.Or(f.Failure, "the leader was not heard in time"), out)
		return
	}
	out.SetTimer(protocols.Timer{Name: timerTick}, n.Options.Tick, n.Options.Tick)
}
