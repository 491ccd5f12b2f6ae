package zab

import "quorumlab/protocols"

// Discovery must find an epoch higher than any that a quorum took part in, and bind a
// quorum to it: a node that sent ACKEPOCH no longer takes part in lower epochs, so they can
// commit nothing behind the new leader's back. It must also make sure that the leader's
// history is at least as good as that of every node in the quorum, because it becomes the
// epoch's initial history.

// introduce begins the attempt to follow once the boot number is on disk, so that no
// attempt reuses the number of an earlier one.
func (n *Node) introduce(out *protocols.Effects) {
	f := &n.Following
	if f.Stage != Connecting || n.Stable.Durable == 0 {
		return // the first write of a life is that of its number
	}
	n.Attempts++
	f.Attempt = uint64(n.Life)<<32 | uint64(n.Attempts)
	f.Stage = Introduced
	info := FollowerInfo{
		Disk: n.Disks[n.Position], Attempt: f.Attempt, AcceptedEpoch: n.AcceptedEpoch, Version: n.Active.Configuration.Version,
		HandedOver: n.HandedOver, StarvedBytes: n.starvedBytes(),
	}
	if n.Role == ObservingLeader {
		out.Send(f.Leader, ObserverInfo(info))
		return
	}
	out.Send(f.Leader, info)
}

func (m ObserverInfo) arrive(n *Node, position int, out *protocols.Effects) {
	FollowerInfo(m).arrive(n, position, out)
}

func (m FollowerInfo) arrive(n *Node, position int, out *protocols.Effects) {
	switch n.Role {
	case Looking:
		if n.BackingOff { // The sender would wait for it until the others' election is over.
			out.Send(n.Nodes[position], Close{Attempt: m.Attempt})
			return
		}
		n.Parked[position] = m // the others may have settled sooner
	case FollowingLeader, ObservingLeader:
		if m.HandedOver != 0 && m.HandedOver == n.Following.Epoch {
			n.Parked[position] = m // it has heard of the hand-over sooner
			return
		}
		out.Send(n.Nodes[position], Close{Attempt: m.Attempt})
	case LeadingFollowers:
		n.admit(position, m)
		switch {
		case m.Version > n.seen():
			// The deciding transaction is not in this log: another must lead.
			n.look("a follower knows of a newer configuration", out)
		case n.Leading.Epoch == 0:
			n.chooseEpoch(out)
		case m.AcceptedEpoch > n.Leading.Epoch:
			// It could never join this epoch. A new one lets it in.
			n.look("a follower accepted a higher epoch", out)
		case n.Leading.Promised:
			n.invite(position, out)
		}
	}
}

// admit connects a learner. Any earlier connection is over: the learner itself gave it up.
func (n *Node) admit(position int, m FollowerInfo) {
	g := &n.Leading
	l := &g.Learners[position]
	if n.Disks[position] != m.Disk {
		n.Disks[position], *l = m.Disk, Learner{} // what it promised was promised by another
	}
	tick := g.HalfTicks / 2
	*l = Learner{
		Stage: Joined, Attempt: m.Attempt, Joined: tick,
		Deadline: tick + n.Options.InitLimit + n.Options.SyncLimit,
		Informed: l.Informed, Promised: l.Promised, Synced: l.Synced,
	}
	n.suspectLoss(m.StarvedBytes)
	if g.Epoch == 0 {
		g.EpochSeen = max(g.EpochSeen, m.AcceptedEpoch)
		l.Informed = true
	}
}

// chooseEpoch fixes the epoch once a quorum has reported its accepted epochs. The leader is
// the first to accept it.
func (n *Node) chooseEpoch(out *protocols.Effects) {
	g := &n.Leading
	switch {
	case g.Epoch != 0:
		return
	case n.DiskHealth.Fsync.Waited > n.Options.syncTimeout():
		// A disk that hangs would collect one epoch for each attempt. When it recovers, an epoch
		// above that of the working leader would depose it.
		return
	case n.quorum(func(p int) bool { return g.Learners[p].Informed }):
		g.Epoch = g.EpochSeen + 1
	default:
		return
	}
	g.Since = g.HalfTicks / 2
	n.AcceptedEpoch = g.Epoch
	n.writeMeta()
	g.EpochWrite = n.Stable.MetaWrite
}

// promise lets the leader's own acceptance count, once it is on disk, and asks
// the others.
func (n *Node) promise(out *protocols.Effects) {
	g := &n.Leading
	if g.Promised || g.Epoch == 0 || n.Stable.Durable < g.EpochWrite {
		return
	}
	g.Promised = true
	g.Learners[n.Position].Promised = n.Had == 0 // whatever an election came to
	for p := range g.Learners {
		if g.Learners[p].Stage == Joined {
			n.invite(p, out)
		}
	}
	n.countPromises(out)
}

func (n *Node) invite(position int, out *protocols.Effects) {
	l := &n.Leading.Learners[position]
	l.Stage = Invited
	out.Send(n.Nodes[position], LeaderInfo{Attempt: l.Attempt, Epoch: n.Leading.Epoch})
}

func (m LeaderInfo) arrive(n *Node, position int, out *protocols.Effects) {
	f := &n.Following
	if !n.learns() || n.Nodes[position] != f.Leader || m.Attempt != f.Attempt || f.Stage != Introduced {
		return
	}
	if m.Epoch < n.AcceptedEpoch {
		n.look("the leader's epoch is behind the accepted one", out)
		return
	}
	f.Silence = 0
	f.Epoch = m.Epoch
	if m.Epoch > n.AcceptedEpoch {
		n.AcceptedEpoch = m.Epoch
		n.writeMeta()
		f.Counted = true
	}
	f.Stage = Accepting
	f.Await = n.Stable.MetaWrite
	n.accept(out)
}

// accept sends ACKEPOCH once acceptedEpoch is on disk.
func (n *Node) accept(out *protocols.Effects) {
	f := &n.Following
	if f.Stage != Accepting || n.Stable.Durable < f.Await {
		return
	}
	f.Stage = Promised
	out.Send(f.Leader, AckEpoch{
		Attempt: f.Attempt, Epoch: f.Epoch, Counted: f.Counted && !n.Disks[n.Position].Damaged(),
		CurrentEpoch: n.CurrentEpoch, LastZxid: n.History.Last(), Had: n.Had, Diverged: n.Diverged,
	})
}

func (m AckEpoch) atLeader(n *Node, position int, out *protocols.Effects) {
	l := &n.Leading.Learners[position]
	if l.Stage != Invited {
		return
	}
	l.Stage = Waiting
	l.LastZxid, l.Diverged = m.LastZxid, m.Diverged
	if n.Phase != Discovery {
		n.synchronize(position, out) // a latecomer
		return
	}
	if m.CurrentEpoch > n.CurrentEpoch ||
		m.CurrentEpoch == n.CurrentEpoch && max(m.LastZxid, m.Had) > n.History.Last() {
		// The epoch must form without this learner. ZooKeeper closes its connection, and it
		// reconnects as fast as the network allows until the epoch has formed; here it waits.
		l.Stage = Ahead
		n.needQuorum(out)
		return
	}
	l.Promised = l.Promised || m.Counted
	n.countPromises(out)
}

// countPromises ends discovery when a quorum accepted the epoch.
func (n *Node) countPromises(out *protocols.Effects) {
	g := &n.Leading
	if n.Phase != Discovery || !n.quorum(func(p int) bool { return g.Learners[p].Promised }) {
		return
	}
	n.Phase = Synchronization
	g.Since = g.HalfTicks / 2
	g.HistoryWrite = n.Stable.LogWrite
	for p := range g.Learners {
		if stage := g.Learners[p].Stage; stage == Waiting || stage == Ahead {
			n.synchronize(p, out)
		}
	}
	n.leaderAdopt(out)
}
