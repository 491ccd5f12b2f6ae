package zab

import (
	"math"
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/internal/catchup"
	"quorumlab/protocols/internal/pending"
	"quorumlab/protocols/support/grayfailure"
)

// Discovery must find an epoch higher than any that a quorum took part in, and bind a
// quorum to it: a node that sent ACKEPOCH no longer takes part in lower epochs, so they can
// commit nothing behind the new leader's back. It must also make sure that the leader's
// history is at least as good as that of every node in the quorum, because it becomes the
// epoch's initial history. Node.isAheadOfLeader describes the one exception.

// sendFollowerInfo begins an attempt to join the elected leader by sending it FOLLOWERINFO. The
// message carries an attempt number that includes the node's restart count. Nothing is sent until
// that count is on disk, so that no attempt number is reused after a crash.
func (n *Node) sendFollowerInfo(out *protocols.Effects) {
	f := &n.Following
	if f.Stage != PersistingIncarnation || n.Storage.Durable == 0 {
		return // The first write after a start stores the incarnation number.
	}
	n.Attempts++
	f.Attempt = uint64(n.Incarnation)<<32 | uint64(n.Attempts)
	f.Stage = AwaitingLeaderInfo
	info := FollowerInfo{
		Disk: n.Disks[n.Position], Attempt: f.Attempt, AcceptedEpoch: n.AcceptedEpoch, Version: n.ActiveConfig.Configuration.Version,
		HandoverEpoch: n.HandoverEpoch, StarvedBytes: n.starvedBytes(),
	}
	if n.Role == ObservingLeader {
		out.Send(f.Leader, ObserverInfo(info))
		return
	}
	out.Send(f.Leader, info)
}

// handle processes the request of n.Nodes[position] to follow this node. A leader admits the
// sender. A node that may still become the leader keeps the request for later, and any other node
// rejects it.
func (m FollowerInfo) handle(n *Node, position int, out *protocols.Effects) {
	switch n.Role {
	case Looking:
		n.EarlyFollowers[position] = m // The sender may have finished the election earlier.
	case FollowingLeader, ObservingLeader:
		if m.HandoverEpoch != 0 && m.HandoverEpoch == n.Following.Epoch {
			n.EarlyFollowers[position] = m // The sender received HandOver before this node.
			return
		}
		out.Send(n.Nodes[position], Close{Attempt: m.Attempt})
	case LeadingFollowers:
		n.admitLearner(position, m)
		switch {
		case m.Version > n.lastSeenVersion():
			// This log lacks the transaction of that configuration, so another node must lead.
			n.startLooking("a follower knows of a newer configuration", out)
		case n.Leading.Epoch == 0:
			n.chooseEpoch(out)
		case m.AcceptedEpoch > n.Leading.Epoch:
			// The sender could never join this epoch, but it can join the next one.
			n.startLooking("a follower accepted a higher epoch", out)
		case n.Leading.AcceptedEpochDurable:
			n.sendLeaderInfo(position, out)
		}
	}
}

// chooseEpoch picks the prospective leader's new epoch, once a quorum of nodes have reported their
// acceptedEpoch values. The new epoch is the highest reported value plus one. The leader writes it
// to disk as its own acceptedEpoch.
func (n *Node) chooseEpoch(out *protocols.Effects) {
	leading := &n.Leading
	switch {
	case leading.Epoch != 0:
		return
	case n.DiskHealth.Fsync.Waited > n.Options.syncTimeout():
		// A disk that hangs would collect one epoch for each attempt. When it recovers, an epoch
		// above that of the working leader would depose it.
		return
	case leading.MaxAcceptedEpoch == math.MaxUint32:
		return // The epochs are used up.
	case n.hasQuorum(func(p int) bool { return leading.Learners[p].ReportedEpoch }):
		leading.Epoch = leading.MaxAcceptedEpoch + 1
	default:
		return
	}
	leading.PhaseStartTick = leading.HalfTicks / 2
	protocols.Assert(leading.Epoch > n.AcceptedEpoch, "a new epoch is higher than every accepted one")
	n.AcceptedEpoch = leading.Epoch
	n.writeMeta()
	leading.EpochWrite = n.Storage.MetaWrite
}

// proposeEpoch sends the leader's new epoch (LEADERINFO) to the connected followers and observers,
// and counts the leader's own acceptance toward the quorum. It does nothing until the epoch is on
// the leader's disk.
func (n *Node) proposeEpoch(out *protocols.Effects) {
	leading := &n.Leading
	if leading.AcceptedEpochDurable || leading.Epoch == 0 || n.Storage.Durable < leading.EpochWrite {
		return
	}
	leading.AcceptedEpochDurable = true
	leading.PhaseStartTick = leading.HalfTicks / 2
	leading.Learners[n.Position].AckedEpoch = n.LastZxidBeforeDamage == 0 // A damaged leader does not count, although it was elected.
	for p := range leading.Learners {
		if leading.Learners[p].Stage == FollowerInfoReceived {
			n.sendLeaderInfo(p, out)
		}
	}
	n.finishDiscoveryIfQuorum(out)
}

// sendLeaderInfo asks the follower or observer n.Nodes[position] to accept the leader's epoch.
func (n *Node) sendLeaderInfo(position int, out *protocols.Effects) {
	l := &n.Leading.Learners[position]
	l.Stage = LeaderInfoSent
	l.HeardTick = n.Leading.HalfTicks / 2
	out.Send(n.Nodes[position], LeaderInfo{Attempt: l.Attempt, Epoch: n.Leading.Epoch})
}

// handle accepts the leader's epoch and starts to write it to disk. If the node has accepted a
// higher epoch, it starts an election instead.
func (m LeaderInfo) handle(n *Node, position int, out *protocols.Effects) {
	f := &n.Following
	if !n.isLearner() || n.Nodes[position] != f.Leader || m.Attempt != f.Attempt || f.Stage != AwaitingLeaderInfo {
		return
	}
	if m.Epoch < n.AcceptedEpoch {
		n.startLooking("the leader's epoch is behind the accepted one", out)
		return
	}
	f.SilentTicks = 0
	f.Epoch = m.Epoch
	if m.Epoch > n.AcceptedEpoch {
		n.AcceptedEpoch = m.Epoch
		n.writeMeta()
		f.CountsForQuorum = true
	}
	f.Stage = PersistingAcceptedEpoch
	f.AwaitedWrite = n.Storage.MetaWrite
	n.sendAckEpoch(out)
}

// sendAckEpoch tells the leader that this node has accepted its epoch (ACKEPOCH), once that epoch
// is on disk.
func (n *Node) sendAckEpoch(out *protocols.Effects) {
	f := &n.Following
	if f.Stage != PersistingAcceptedEpoch || n.Storage.Durable < f.AwaitedWrite {
		return
	}
	f.Stage = AwaitingSyncMode
	out.Send(f.Leader, AckEpoch{
		Attempt: f.Attempt, Epoch: f.Epoch, CountsForQuorum: f.CountsForQuorum,
		CurrentEpoch: n.CurrentEpoch, LastZxid: n.History.Last(), LastZxidBeforeDamage: n.LastZxidBeforeDamage, Diverged: n.Diverged,
	})
}

// handleAtLeader handles ACKEPOCH, by which the follower n.Nodes[position] accepts the new epoch.
// The follower counts toward the quorum that ends Zab's discovery phase, unless its history is more
// recent than the leader's. If that phase has already ended, the leader synchronizes the follower's
// log at once.
func (m AckEpoch) handleAtLeader(n *Node, position int, out *protocols.Effects) {
	l := &n.Leading.Learners[position]
	l.Stage = AckEpochReceived
	l.LastZxid = m.LastZxid
	l.Diverged = m.Diverged
	if m.CountsForQuorum { // The learner has yet to write this epoch as its currentEpoch, which tests its disk.
		n.recordDurable(l, 0)
	}
	if n.Phase != Discovery {
		n.synchronize(position, out) // The learner joins late.
		return
	}
	if n.isAheadOfLeader(position, m) {
		// The epoch must form without this learner. ZooKeeper closes its connection, and it
		// reconnects as fast as the network allows until the epoch has formed; here it waits.
		l.Stage = AheadOfLeader
		n.stepDownUnlessQuorum(out)
		return
	}
	l.AckedEpoch = l.AckedEpoch || m.CountsForQuorum
	n.finishDiscoveryIfQuorum(out)
}

// isAheadOfLeader reports whether n.Nodes[position], the sender of m, may have helped to commit a
// transaction that this leader lacks. In general, that is so if its history is more recent.
//
// The exception is a node that votes only in the pending configuration, and whose log ends before
// that configuration. The quorum of the active configuration vouches for everything that was
// committed until the change took effect, and whoever has acknowledged a later commit has the change
// in its log. Such a node may still have a later currentEpoch, from an epoch that was never
// established. It cannot lead, so a quorum that needs it could otherwise never form.
func (n *Node) isAheadOfLeader(position int, m AckEpoch) bool {
	last := max(m.LastZxid, m.LastZxidBeforeDamage)
	if last < n.PendingConfig.Configuration.Version && n.isVoter(position) && !n.ActiveConfig.isVoter(n.Disks, position) {
		return false
	}
	return m.CurrentEpoch > n.CurrentEpoch || m.CurrentEpoch == n.CurrentEpoch && last > n.History.Last()
}

// finishDiscoveryIfQuorum starts the synchronization phase once a quorum has acknowledged the
// epoch.
func (n *Node) finishDiscoveryIfQuorum(out *protocols.Effects) {
	leading := &n.Leading
	if n.Phase != Discovery || !n.hasQuorum(func(p int) bool { return leading.Learners[p].AckedEpoch }) {
		return
	}
	protocols.Assert(leading.AcceptedEpochDurable, "a leader's epoch is on its disk before discovery ends")
	n.Phase = Synchronization
	leading.Progress = grayfailure.Watchdog{}
	leading.PhaseStartTick = leading.HalfTicks / 2
	leading.HistoryWrite = n.Storage.LogWrite
	for p := range leading.Learners {
		if stage := leading.Learners[p].Stage; stage == AckEpochReceived || stage == AheadOfLeader {
			n.synchronize(p, out)
		}
	}
	n.advanceLeaderSync(out)
}

// handle processes an observer's request to join the leader (OBSERVERINFO) exactly like that of a
// follower (FOLLOWERINFO).
func (m ObserverInfo) handle(n *Node, position int, out *protocols.Effects) {
	FollowerInfo(m).handle(n, position, out)
}

// admitLearner records, at the leader, that the follower or observer n.Nodes[position] has
// connected. m is the first message of its handshake. The leader discards its state for any earlier
// connection of that node, because the node has evidently abandoned that connection.
func (n *Node) admitLearner(position int, m FollowerInfo) {
	leading := &n.Leading
	l := &leading.Learners[position]
	if n.Disks[position] != m.Disk {
		// Promises made with another disk no longer count.
		n.Disks[position] = m.Disk
		*l = Learner{}
	}
	*l = Learner{
		Stage: FollowerInfoReceived, Attempt: m.Attempt, CatchUp: catchup.Begin(0, false),
		ReportedEpoch: l.ReportedEpoch, AckedEpoch: l.AckedEpoch, AckedNewLeader: l.AckedNewLeader,
	}
	// The learner has abandoned its reads. If it has restarted, it will use their numbers again.
	leading.Reads = slices.DeleteFunc(leading.Reads, func(r pending.IndexRequest) bool { return r.From == n.Nodes[position] })
	n.startProbe(m.StarvedBytes)
	if leading.Epoch == 0 {
		leading.MaxAcceptedEpoch = max(leading.MaxAcceptedEpoch, m.AcceptedEpoch)
		l.ReportedEpoch = true
	}
}
