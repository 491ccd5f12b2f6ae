package zab

import "quorumlab/protocols"

// A change of role must leave nothing of the old one behind: both ends of every attempt
// learn that it is over, and clients are told only about requests that certainly had no
// effect.

// look gives up whatever the node was doing, and begins an election.
func (n *Node) look(why string, out *protocols.Effects) {
	switch n.Role {
	case FollowingLeader, ObservingLeader:
		if n.Following.Stage > Connecting && n.Following.Leader != 0 {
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
		out.Note(protocols.Note{Kind: Left, Text: why})
		out.CancelTimer(protocols.Timer{Name: timerTick})
	}
	n.giveUpClients(out)
	n.Role = Looking
	n.Phase = 0
	n.HandedOver = 0
	n.Following = Following{}
	n.Leading = Leading{}
	out.Note(protocols.Note{Kind: protocols.Role, Text: Looking.String()})
	n.backOff(out)
	n.elect(out)
}

// follow takes up the role of a follower or an observer; a node that is to follow itself leads.
func (n *Node) follow(leader protocols.NodeID, out *protocols.Effects) {
	if leader == n.Self {
		n.lead(out)
		return
	}
	n.Role = n.learnerRole()
	n.Phase = Discovery
	n.Following = Following{Leader: leader, Stage: Connecting}
	out.Note(protocols.Note{Kind: protocols.Role, Text: n.Role.String()})
	out.SetTimer(protocols.Timer{Name: timerTick}, n.Options.Tick, n.Options.Tick)
	n.closeParked(out)
	n.introduce(out)
}

// closeParked tells the nodes that wait for this one to lead that it will not.
func (n *Node) closeParked(out *protocols.Effects) {
	for p := range n.Parked {
		if n.Parked[p].Attempt != 0 {
			out.Send(n.Nodes[p], Close{Attempt: n.Parked[p].Attempt})
			n.Parked[p] = FollowerInfo{}
		}
	}
}

// lead takes up the role of a leader, at first of an unknown epoch.
func (n *Node) lead(out *protocols.Effects) {
	n.Role = LeadingFollowers
	n.Phase = Discovery
	n.Leading = Leading{Learners: make([]Learner, len(n.Nodes)), EpochSeen: n.AcceptedEpoch}
	n.Leading.Learners[n.Position].Informed = true
	out.Note(protocols.Note{Kind: protocols.Role, Text: LeadingFollowers.String()})
	half := n.Options.Tick / 2
	out.SetTimer(protocols.Timer{Name: timerTick}, half, half)
	for p := range n.Parked {
		if n.Parked[p].Attempt != 0 {
			n.admit(p, n.Parked[p])
			n.Parked[p] = FollowerInfo{}
		}
	}
	n.chooseEpoch(out)
}

func (n *Node) onDisconnected(peer protocols.NodeID, out *protocols.Effects) {
	// A possibly lost vote is resent on timeout; resending at once would be a busy loop
	// while the peer is away.
	if position, ok := n.lookup(peer); ok {
		n.onGone(position, func(uint64) bool { return true }, "the link to the leader broke", out)
	}
}

func (m Close) arrive(n *Node, position int, out *protocols.Effects) {
	n.onGone(position, func(attempt uint64) bool { return attempt == m.Attempt }, "the leader closed the connection", out)
}

// onGone ends what was under way with a node, if its attempt is over.
func (n *Node) onGone(position int, over func(attempt uint64) bool, why string, out *protocols.Effects) {
	if over(n.Parked[position].Attempt) {
		n.Parked[position] = FollowerInfo{}
	}
	switch f := &n.Following; n.Role {
	case FollowingLeader, ObservingLeader:
		if n.Nodes[position] == f.Leader && f.Stage > Connecting && over(f.Attempt) {
			f.Leader = 0 // it knows
			n.look(why, out)
		}
	case LeadingFollowers:
		if l := &n.Leading.Learners[position]; l.Stage != 0 && over(l.Attempt) {
			n.drop(position, out)
		}
	}
}

// reject closes the connection of a learner, from the leader's side.
func (n *Node) reject(position int, out *protocols.Effects) {
	out.Send(n.Nodes[position], Close{Attempt: n.Leading.Learners[position].Attempt})
	n.drop(position, out)
}

// drop forgets the connection of a learner. What the learner promised stays.
func (n *Node) drop(position int, out *protocols.Effects) {
	l := &n.Leading.Learners[position]
	n.suspectLossIfSynchronizing(l)
	*l = Learner{Informed: l.Informed, Promised: l.Promised, Synced: l.Synced}
	n.needQuorum(out)
}

// needQuorum makes a leader whose epoch is chosen give up as soon as too few nodes are
// connected to give it a quorum: the others are already looking, and cannot elect without
// it.
func (n *Node) needQuorum(out *protocols.Effects) {
	if n.Leading.Epoch == 0 {
		return
	}
	helps := func(p int) bool {
		stage := n.Leading.Learners[p].Stage
		return p == n.Position || stage != 0 && stage != Ahead
	}
	if !n.quorum(helps) {
		n.loseQuorum("too few followers are connected", out)
	}
}

// Loss of contact must be noticed: a leader that a quorum does not hear must make room for
// another, and a follower must not wait for a dead leader. Both count ticks of their own
// clock, which matters only for liveness.

// leaderOnTick is called every half tick. It sends heartbeats; on every other
// call a tick has passed.
func (n *Node) leaderOnTick(out *protocols.Effects) {
	g := &n.Leading
	half := n.Options.Tick / 2
	out.SetTimer(protocols.Timer{Name: timerTick}, half, half)
	g.HalfTicks++
	if g.HalfTicks%2 == 1 {
		n.ping(out)
		return
	}
	tick := g.HalfTicks / 2
	if n.Phase != Broadcast && tick >= g.Since+n.Options.InitLimit {
		n.loseQuorum("no quorum within initLimit", out)
		return
	}
	inContact := func(p int) bool { return p == n.Position || g.Learners[p].Stage != 0 && g.Learners[p].Deadline >= tick }
	if n.Phase == Broadcast && !n.quorum(inContact) {
		n.loseQuorum("no contact to a quorum within syncLimit", out)
		return
	}
	if n.Phase == Broadcast && !n.reviewTerm(tick, out) {
		return
	}
	for p := range g.Learners {
		if p != n.Position && n.late(p, tick) {
			n.reject(p, out)
			if n.Role != LeadingFollowers {
				return
			}
		}
	}
	n.ping(out)
	n.expire(out)
	n.readmit(out)
}

// late reports whether a learner takes too long: to be heard at all, to join, or
// to acknowledge the oldest of its proposals.
func (n *Node) late(position int, tick uint64) bool {
	l := &n.Leading.Learners[position]
	switch {
	case l.Stage == 0:
		return false
	case n.Phase == Broadcast && l.Deadline < tick:
		return true
	case l.Stage == Fetching && l.Snap < n.History.Base:
		return true // it was too slow: the log begins after that
	case l.Stage < Serving:
		return tick > max(l.Joined, n.Leading.Since)+n.Options.InitLimit+n.Options.SyncLimit
	case !n.voter(position):
		return false // an observer acknowledges nothing
	case l.Acked >= l.Due:
		l.Due = n.History.Last()
		l.DueTick = tick + n.Options.SyncLimit
		return false
	}
	return tick > l.DueTick
}

// followerOnTick counts the leader's silence.
func (n *Node) followerOnTick(out *protocols.Effects) {
	f := &n.Following
	limit := n.Options.SyncLimit
	if n.Phase != Broadcast {
		limit = n.Options.InitLimit
	}
	n.watchForwardedWrites()
	f.Silence++
	if f.Silence > limit {
		n.look("the leader was not heard in time", out)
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

// closing reports whether the leader has stopped proposing in its epoch.
func (n *Node) closing() bool {
	return n.Leading.Counter >= n.Options.CounterMax || n.Leading.Successor != 0 ||
		n.Pending.Quorum > 0 && !n.Pending.has(n.Disks, n.Position) || !n.Active.has(n.Disks, n.Position)
}

// handOverIfDue hands over when the leader is closing and all is committed.
func (n *Node) handOverIfDue(out *protocols.Effects) {
	g := &n.Leading
	if n.Role != LeadingFollowers || n.Phase != Broadcast || !n.closing() || g.Committed != n.History.Last() {
		return
	}
	why, successor := "the epoch's zxids are used up", n.Self
	switch {
	case !n.Active.has(n.Disks, n.Position):
		why, successor = "the leader is no longer a member", n.successor()
	case g.Successor != 0:
		why, successor = "an operator requested it", g.Successor
	}
	if successor == 0 {
		n.look("the leader is no longer a member", out)
		return
	}
	epoch := g.Epoch
	out.Note(protocols.Note{Kind: protocols.TransferringLeadership, Term: uint64(epoch), Slot: uint64(successor), Text: why})
	for p := range g.Learners {
		switch l := &g.Learners[p]; l.Stage {
		case Serving:
			out.Send(n.Nodes[p], HandOver{Epoch: epoch, Leader: successor})
		case 0:
		default:
			out.Send(n.Nodes[p], Close{Attempt: l.Attempt})
		}
	}
	n.succeed(epoch, successor, out)
}

// transfer hands over to the node that an operator names, or to the best one.
func (n *Node) transfer(e protocols.Requested, to protocols.NodeID, out *protocols.Effects) {
	if to == 0 {
		to = n.successor()
	}
	position, known := n.lookup(to)
	switch {
	case n.Role != LeadingFollowers || n.Phase != Broadcast:
		out.Refuse(e.Client, e.Request, protocols.NotLeader)
	case to == n.Self:
		out.Reply(e.Client, e.Request, nil)
	case !known || !n.succeeds(position):
		out.Refuse(e.Client, e.Request, protocols.NoQuorum)
	case n.closing():
		out.Refuse(e.Client, e.Request, protocols.Conflict)
	default:
		out.Reply(e.Client, e.Request, nil)
		n.Leading.Successor = to
		n.handOverIfDue(out)
	}
}

// succeeds reports whether a node can take over.
func (n *Node) succeeds(position int) bool {
	return n.Leading.Learners[position].Stage == Serving && n.Active.has(n.Disks, position)
}

// successor returns the member that has acknowledged most, 0 if none is there.
func (n *Node) successor() protocols.NodeID {
	best := -1
	for p := range n.Leading.Learners {
		if n.succeeds(p) && (best < 0 || n.Leading.Learners[p].Acked >= n.Leading.Learners[best].Acked) {
			best = p
		}
	}
	if best < 0 {
		return 0
	}
	return n.Nodes[best]
}

func (m HandOver) atLearner(n *Node, out *protocols.Effects) {
	if _, ok := n.lookup(m.Leader); !ok || n.Phase != Broadcast {
		n.look("a hand-over does not fit", out)
		return
	}
	n.succeed(m.Epoch, m.Leader, out)
}

// succeed begins discovery with the successor of the leader of an epoch. Writes
// and Reads stay.
func (n *Node) succeed(epoch Epoch, leader protocols.NodeID, out *protocols.Effects) {
	n.HandedOver = epoch
	n.Touched = nil
	n.Following = Following{}
	n.Leading = Leading{}
	n.Election.Vote = Vote{
		Leader: leader, Zxid: n.History.Last(), Round: n.Election.Round, PeerEpoch: epoch,
	}
	out.Note(protocols.Note{Kind: Elected, Term: uint64(epoch), Slot: uint64(leader), Text: "by hand-over"})
	n.follow(leader, out)
}

// resume resubmits earlier client requests once the epoch after a handover is established.
// A write in flight may have been proposed in the old epoch; if so, it has been delivered
// by now or never will be. Anonymous requests are not repeated, since duplicates could not
// be detected.
func (n *Node) resume(out *protocols.Effects) {
	if n.HandedOver == 0 {
		return
	}
	n.HandedOver = 0
	writes := n.Writes
	n.Writes = nil
	for i := range writes {
		w := &writes[i]
		result, answered, over := n.Sessions.CachedResult(w.Client, w.Request)
		switch {
		case answered:
			out.Reply(w.Client, w.Request, result)
		case !over && (w.Client != 0 || !w.Sent):
			w.Sent = false
			n.handOn(*w, out)
		}
	}
	if len(n.Reads) > 0 {
		n.askReadIndex(n.Reads[len(n.Reads)-1], out)
	}
}
