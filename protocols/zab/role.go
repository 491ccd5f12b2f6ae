package zab

import (
	"cmp"
	"slices"

	"quorumlab/protocols"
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
	n.probeIfSyncAborted(l)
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

// leaderOnTick runs twice per tick (ZooKeeper's tickTime), and pings the followers and observers.
// On every second call it also checks whether the quorum, any connected node or any client session
// has timed out.
func (n *Node) leaderOnTick(out *protocols.Effects) {
	leading := &n.Leading
	half := n.Options.Tick / 2
	out.SetTimer(protocols.Timer{Name: timerTick}, half, half)
	leading.HalfTicks++
	if leading.HalfTicks%2 == 1 {
		n.ping(anyRoundsBehind, out)
		return
	}
	tick := leading.HalfTicks / 2
	if n.Phase != Broadcast && tick >= leading.PhaseStartTick+n.Options.InitLimit {
		n.stepDownWithoutQuorum("no quorum within initLimit", out)
		return
	}
	inContact := func(p int) bool {
		return p == n.Position || leading.Learners[p].Stage != 0 && !n.isSilent(&leading.Learners[p], tick)
	}
	if n.Phase == Broadcast && !n.hasQuorum(inContact) {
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
	n.ping(anyRoundsBehind, out)
	n.expireSessions(out)
	n.readmitReplacedDisks(out)
}

// isSilent reports whether the leader has waited too long for a message from l. A padded ping and its
// echo may each occupy the link for up to syncLimit.
func (n *Node) isSilent(l *Learner, tick uint64) bool {
	if l.AnsweredRound < l.PaddedRound {
		return tick > l.Deadline+n.Options.SyncLimit
	}
	return tick > l.Deadline
}

// learnerTimedOut reports whether the leader should drop the follower or observer
// n.Nodes[position], because that node has been silent, has taken too long to join, or lags far behind
// the quorum. tick is the current time, in ticks since the leader was elected. As a side effect, a
// follower that has sent the ACK that was due gets a deadline for acknowledging the latest committed
// transaction. Uncommitted ones are never due, because under load all followers are late with those.
func (n *Node) learnerTimedOut(position int, tick uint64) bool {
	l := &n.Leading.Learners[position]
	switch {
	case l.Stage == 0:
		return false
	case n.Phase == Broadcast && n.isSilent(l, tick):
		return true
	case l.Stage == SendingSnapshot && l.SnapshotZxid < n.History.Base:
		return true // The log no longer reaches back to the snapshot that is being sent.
	case l.Stage < Serving:
		return tick > max(l.JoinTick, n.Leading.PhaseStartTick)+n.Options.InitLimit+n.Options.SyncLimit
	case n.isVoter(position) && l.Acked >= l.DueZxid, !n.isVoter(position) && l.AnsweredRound >= l.DueRound:
		l.DueZxid = n.Leading.Committed
		l.DueRound = n.Leading.ConfirmedRound
		l.DueTick = tick + n.Options.InitLimit + n.Options.SyncLimit
		return false
	}
	return tick > l.DueTick
}

// followerOnTick runs at every tick of a follower or observer, and starts an election if the leader
// has been silent for too long.
func (n *Node) followerOnTick(out *protocols.Effects) {
	f := &n.Following
	limit := n.Options.SyncLimit
	if n.Phase != Broadcast {
		limit = n.Options.InitLimit
	}
	n.watchForwardedWrites()
	n.reportSyncProgress(out)
	n.reportTouchedClients(out)
	f.SilentTicks++
	if f.SilentTicks > limit {
		n.startLooking(cmp.Or(f.Failure, "the leader was not heard in time"), out)
		return
	}
	out.SetTimer(protocols.Timer{Name: timerTick}, n.Options.Tick, n.Options.Tick)
}

// Hand-over must change the epoch, or the leader, without an election and without waiting
// for a timeout: when an epoch's zxids are used up, when the leader is no longer a member,
// and when an operator wants another leader. The leader stops proposing, commits its
// proposals, and names its successor: itself, if possible. All notified nodes begin
// discovery with the successor as if they had elected it; any failure on the way ends in an
// election as usual. Clients notice only a pause: requests made meanwhile, and those on
// their way to the old epoch, go to the new one. (ZooKeeper names a successor when members
// change, and relies on timeouts when the zxids run out, ZOOKEEPER-1277.)

// isHandingOver reports whether the leader has stopped proposing, because its zxids are used up, an
// operator has named a successor, or the leader is being removed from the configuration.
func (n *Node) isHandingOver() bool {
	return n.Leading.Counter >= n.Options.CounterMax || n.Leading.Successor != 0 ||
		n.PendingConfig.Quorum > 0 && !n.PendingConfig.isVoter(n.Disks, n.Position) || !n.ActiveConfig.isVoter(n.Disks, n.Position)
}

// handOverIfDue completes a leadership transfer. Once the leader has stopped proposing for the
// transfer and all its proposals are committed, it announces its successor and ends its epoch.
func (n *Node) handOverIfDue(out *protocols.Effects) {
	leading := &n.Leading
	if n.Role != LeadingFollowers || n.Phase != Broadcast || !n.isHandingOver() || leading.Committed != n.History.Last() {
		return
	}
	why := "the epoch's zxids are used up"
	successor := n.Self
	switch {
	case !n.ActiveConfig.isVoter(n.Disks, n.Position):
		why = "the leader is no longer a member"
		successor = n.bestSuccessor()
	case leading.Successor != 0:
		why = "an operator requested it"
		if position, _ := n.positionOf(leading.Successor); n.canTakeOver(position) { // It may have failed or been removed since.
			successor = leading.Successor
		}
	case leading.Probe.Round != 0: // A new epoch discards the test of this node's links, which may be about to fail.
		successor = cmp.Or(n.bestSuccessor(), n.Self)
	}
	if successor == 0 {
		n.startLooking("the leader is no longer a member", out)
		return
	}
	epoch := leading.Epoch
	out.Note(protocols.Note{Kind: protocols.TransferringLeadership, Term: uint64(epoch), Slot: uint64(successor), Text: why})
	for p := range leading.Learners {
		l := &leading.Learners[p]
		switch l.Stage {
		case Serving:
			out.Send(n.Nodes[p], HandOver{Epoch: epoch, Leader: successor})
		case 0:
		default:
			out.Send(n.Nodes[p], Close{Attempt: l.Attempt})
		}
	}
	n.joinSuccessor(epoch, successor, out)
}

// onTransferRequested handles and answers an operator's request e to transfer leadership to
// successor. If successor is 0, the most up-to-date follower is chosen.
func (n *Node) onTransferRequested(e protocols.Requested, successor protocols.NodeID, out *protocols.Effects) {
	if successor == 0 {
		successor = cmp.Or(n.Leading.Successor, n.bestSuccessor())
	}
	position, known := n.positionOf(successor)
	switch {
	case n.Role != LeadingFollowers || n.Phase != Broadcast:
		out.Refuse(e.Client, e.Request, protocols.NotLeader)
	case successor == n.Self && n.Leading.Successor == 0:
		out.Reply(e.Client, e.Request, nil)
	case successor != n.Self && (!known || !n.canTakeOver(position)):
		out.Refuse(e.Client, e.Request, protocols.NoQuorum)
	case n.isHandingOver() && successor != n.Leading.Successor:
		out.Refuse(e.Client, e.Request, protocols.Conflict)
	default:
		out.Reply(e.Client, e.Request, nil)
		n.Leading.Successor = successor
		n.handOverIfDue(out)
	}
}

// canTakeOver reports whether n.Nodes[position] is a synchronized voter, and so can become the next
// leader.
func (n *Node) canTakeOver(position int) bool {
	return n.Leading.Learners[position].Stage == Serving && n.ActiveConfig.isVoter(n.Disks, position)
}

// bestSuccessor returns the follower to which this leader should hand over: the synchronized voter
// that has acknowledged the highest zxid. It returns 0 if there is none.
func (n *Node) bestSuccessor() protocols.NodeID {
	best := -1
	for p := range n.Leading.Learners {
		if n.canTakeOver(p) && (best < 0 || n.Leading.Learners[p].Acked >= n.Leading.Learners[best].Acked) {
			best = p
		}
	}
	if best < 0 {
		return 0
	}
	return n.Nodes[best]
}

// handleAtLearner leaves the current epoch and joins the designated next leader, m.Leader, without
// an election.
func (m HandOver) handleAtLearner(n *Node, out *protocols.Effects) {
	n.joinSuccessor(m.Epoch, m.Leader, out)
}

// joinSuccessor handles a leadership transfer: the leader of the given epoch has handed over to the
// node successor, which may be this node. This node leaves that epoch and, without an election,
// begins Zab's discovery phase with the successor as its leader. Waiting writes and reads are kept
// for the next epoch.
func (n *Node) joinSuccessor(epoch Epoch, successor protocols.NodeID, out *protocols.Effects) {
	n.HandoverEpoch = epoch
	n.TouchedClients = nil
	n.Following = FollowerState{}
	n.Leading = LeaderState{}
	n.Election.Vote = Vote{
		Leader: successor, Zxid: n.History.Last(), Round: n.Election.Round, PeerEpoch: epoch,
	}
	out.Note(protocols.Note{Kind: Elected, Term: uint64(epoch), Slot: uint64(successor), Text: "by handover"})
	n.follow(successor, out)
}

// resubmitRequests submits the waiting client requests again after a planned change of leader, once
// the new epoch is established. If a write was proposed in the old epoch, then by now it has either
// been delivered or been discarded for good. Writes that belong to no client session are not
// repeated, because their duplicates could not be detected.
func (n *Node) resubmitRequests(out *protocols.Effects) {
	if n.HandoverEpoch == 0 {
		return
	}
	n.HandoverEpoch = 0
	repeatable := slices.DeleteFunc(n.Writes, func(w Write) bool { return w.Client == 0 })
	writes := slices.Concat(repeatable, n.Backlog)
	n.Writes = nil
	n.Backlog = nil
	n.Window.Clear()
	for _, w := range writes {
		if !n.answerFromSession(w, out) {
			n.Backlog = append(n.Backlog, w)
		}
	}
	if len(n.Reads) > 0 {
		n.requestReadIndex(n.Reads[len(n.Reads)-1], out)
	}
}
