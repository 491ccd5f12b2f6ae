package zab

import (
	"quorumlab/protocols"
	"quorumlab/protocols/grayfailure"
	"quorumlab/protocols/kv"
)

// Synchronization must make the follower's log equal to the leader's before the follower
// says so, and must not let an epoch begin until a quorum has said so: history on disk,
// then currentEpoch on disk, then ACK. In the opposite order a node with a short log could
// win the next election by its epoch, and cut committed transactions (ZOOKEEPER-3911,
// 4643). Once a quorum has acknowledged, the leader's whole initial history is committed.
//
// The point where the logs diverge is found from the end of the follower's log alone. A
// zxid names one transaction and the log before it: its primary broadcast it on top of its
// own initial history, which any node that logged it had adopted. So if the follower's last
// zxid is in the leader's log, the follower's log is a prefix (DIFF). Otherwise let e be
// its epoch. That epoch was established, hence its initial history is a prefix of the
// leader's log, and the rest of that log is from epoch e or later; so they diverge at the
// leader's last zxid below the follower's (TRUNC), if the leader still has it. ZooKeeper
// resorts to a snapshot rather than cut across an epoch's start; here the follower checks
// that it has the zxid it must cut after. A snapshot (SNAP) replaces a log that ends before
// the leader's begins. So, with the leader's log running from Base (exclusive) to its last
// zxid:
//
//	the follower's last is    the leader sends
//	the leader's last         DIFF
//	in the log, or Base       DIFF, what comes after
//	above Base, not in it     TRUNC to the zxid before, what comes after
//	below Base                SNAP, what comes after the snapshot

// The ways to bring a follower up to date.
const (
	howDiff      = "DIFF"
	howTrunc     = "TRUNC"
	howTruncDiff = "TRUNC+DIFF"
	howSnap      = "SNAP"
)

// synchronize sends a learner all that it lacks, and NEWLEADER. From now on it
// gets every proposal, in the same order: nothing can come in between.
func (n *Node) synchronize(position int, out *protocols.Effects) {
	g := &n.Leading
	l := &g.Learners[position]
	id := n.Nodes[position]
	h := &n.History
	common := h.Base
	if count := h.upTo(l.LastZxid); count > 0 {
		common = h.Entries[count-1].Zxid
	}
	nonce, _ := h.find(common)
	switch told := (Diff{Attempt: l.Attempt, Epoch: g.Epoch, Zxid: common, Nonce: nonce}); {
	case l.LastZxid < h.Base || l.Diverged:
		n.sendSnapshot(position, out)
		return
	case l.LastZxid == common:
		out.Send(id, told)
	default:
		out.Send(id, Trunc(told))
	}
	n.sendHistory(position, common, out)
}

// sendHistory sends a learner what comes after what it has, and NEWLEADER.
func (n *Node) sendHistory(position int, common Zxid, out *protocols.Effects) {
	g := &n.Leading
	l := &g.Learners[position]
	id := n.Nodes[position]
	h := &n.History
	for _, entry := range h.Entries[h.upTo(common):] {
		out.Send(id, Propose{Epoch: g.Epoch, Transaction: entry.Transaction})
	}
	out.Send(id, NewLeader{Attempt: l.Attempt, Epoch: g.Epoch, Zxid: h.Last()})
	l.Stage = Syncing
	l.Sent = h.Last()
}

// snapWindow is the SnapWindow of a node: with parts of 64 KiB, 2 MiB are on their way.
const snapWindow = 32

// sendSnapshot sends what is delivered as a snapshot, or the beginning of a long one. The log
// goes on from there.
func (n *Node) sendSnapshot(position int, out *protocols.Effects) {
	l := &n.Leading.Learners[position]
	s := n.present()
	nonce, _ := n.History.find(s.Zxid)
	out.Send(n.Nodes[position], Snap{
		Attempt: l.Attempt, Epoch: n.Leading.Epoch, Zxid: s.Zxid, Nonce: nonce, Configuration: s.Configuration,
	})
	l.Stage, l.Snap = Fetching, s.Zxid
	l.Chunks = n.Sessions.Split(s.State, n.Options.SnapChunk)
	n.sendParts(position, n.Options.SnapWindow, out)
}

// sendParts sends the parts up to upTo and, after the final part, whatever follows it.
func (n *Node) sendParts(position int, upTo uint32, out *protocols.Effects) {
	l := &n.Leading.Learners[position]
	for len(l.Chunks) > 0 && l.Chunks[0].Position <= upTo {
		out.Send(n.Nodes[position], SnapPart{Attempt: l.Attempt, Epoch: n.Leading.Epoch, Chunk: l.Chunks[0]})
		l.Chunks = l.Chunks[1:]
	}
	if len(l.Chunks) == 0 {
		l.Chunks = nil
		n.sendHistory(position, l.Snap, out)
	}
}

// partsPerTick is how many parts a learner writes to its disk in a tick, at the least:
// with parts of 64 KiB and ticks of 100 ms, 10 MB a second.
const partsPerTick = 16

// atLeader: the leader sends more parts. Progress on a long snapshot earns more time, and
// so does writing it: a quorum may be waiting for it.
func (m SnapNext) atLeader(n *Node, position int, out *protocols.Effects) {
	g := &n.Leading
	l := &g.Learners[position]
	if l.Stage != Fetching {
		return
	}
	if l.Snap < n.History.Base || m.Received >= l.Chunks[0].Position {
		n.reject(position, out)
		return
	}
	l.Joined, l.Fetched = g.HalfTicks/2+uint64(m.Received)/partsPerTick, true
	if n.Phase != Broadcast {
		g.Since = max(g.Since, l.Joined)
	}
	n.sendParts(position, m.Received+n.Options.SnapWindow, out)
}

func (m Diff) atLearner(n *Node, out *protocols.Effects) {
	if n.Following.Stage != Promised || m.Zxid != n.History.Last() {
		n.look("DIFF does not fit", out)
		return
	}
	if !n.shares(m, out) {
		return
	}
	n.letGo()
	n.receiveHistory(howDiff)
}

func (m Trunc) atLearner(n *Node, out *protocols.Effects) {
	if n.Following.Stage != Promised {
		n.look("TRUNC does not fit", out)
		return
	}
	if !n.shares(Diff(m), out) {
		return
	}
	n.letGo()
	n.cut(n.History.upTo(m.Zxid))
	n.receiveHistory(howTrunc)
}

func (m Snap) atLearner(n *Node, out *protocols.Effects) {
	f := &n.Following
	if f.Stage != Promised || m.Zxid <= n.History.Last() && !n.Diverged {
		n.look("SNAP does not fit", out)
		return
	}
	n.Phase = Synchronization
	f.Stage, f.Snap = Loading, m
}

// atLearner: the learner collects the parts. An interrupted SNAP leaves nothing behind: they
// are kept in Following, which ends with the attempt, until all are there.
func (m SnapPart) atLearner(n *Node, out *protocols.Effects) {
	f := &n.Following
	complete, err := f.Parts.Add(m.Chunk)
	if f.Stage != Loading || err != nil {
		n.look("a part of a snapshot does not fit", out)
		return
	}
	if !complete {
		n.askForParts(out)
		return
	}
	whole, err := n.Sessions.Join(f.Parts)
	if err != nil {
		n.look("the parts make no snapshot", out)
		return
	}
	n.install(Snapshot{
		Zxid: f.Snap.Zxid, Base: f.Snap.Zxid, BaseNonce: f.Snap.Nonce, Configuration: f.Snap.Configuration, State: whole,
	}, out)
	f.Snap, f.Parts = Snap{}, kv.Assembly{}
	n.receiveHistory(howSnap)
}

// askForParts asks for more as soon as half of the window has come, if there is more.
func (n *Node) askForParts(out *protocols.Effects) {
	f := &n.Following
	step, received := max(n.Options.SnapWindow/2, 1), f.Parts.Next()-1
	if received%step == 0 && received+n.Options.SnapWindow-step < f.Parts.Total {
		out.Send(f.Leader, SnapNext{Attempt: f.Attempt, Epoch: f.Epoch, Received: received})
	}
}

func (n *Node) receiveHistory(how string) {
	n.Phase = Synchronization
	n.Following.Stage = Receiving
	n.Following.How = how
}

func (m NewLeader) atLearner(n *Node, out *protocols.Effects) {
	f := &n.Following
	if f.Stage != Receiving || m.Zxid != n.History.Last() {
		n.look("NEWLEADER does not fit", out)
		return
	}
	if _, found := n.History.find(n.Pending.Configuration.Version); n.Pending.Quorum > 0 && !found {
		panic("zab: the pending configuration is not in the synchronized log")
	}
	f.Stage = Recording
	f.Await = n.Stable.LogWrite
	n.followerAdopt(out)
}

// followerAdopt adopts the leader's epoch once its history is on disk, and acknowledges
// once the epoch is too.
func (n *Node) followerAdopt(out *protocols.Effects) {
	f := &n.Following
	if f.Stage == Recording && n.Stable.Durable >= f.Await {
		n.adopt(f.Epoch)
		f.Stage = Adopting
		f.Await = n.Stable.MetaWrite
	}
	if f.Stage == Adopting && n.Stable.Durable >= f.Await {
		f.Stage = Adopted
		f.Acked = n.zxidDurable()
		out.Send(f.Leader, AckNewLeader{Disk: n.Serial, Attempt: f.Attempt, Epoch: f.Epoch, Zxid: f.Acked})
	}
}

// adopt makes an epoch the current one. The history it goes with is on disk.
func (n *Node) adopt(epoch Epoch) {
	if n.CurrentEpoch < epoch || n.Had != 0 {
		n.CurrentEpoch, n.Had = epoch, 0
		n.identify()
		n.writeMeta()
	}
}

// leaderAdopt does for the leader what followerAdopt does for a follower.
func (n *Node) leaderAdopt(out *protocols.Effects) {
	g := &n.Leading
	if n.Phase != Synchronization || g.Adopted {
		return
	}
	if !g.Recorded && n.Stable.Durable >= g.HistoryWrite {
		g.Recorded = true
		n.adopt(g.Epoch)
		g.EpochWrite = n.Stable.MetaWrite
	}
	if g.Recorded && n.Stable.Durable >= g.EpochWrite {
		g.Adopted = true
		g.Learners[n.Position].Synced = true
		n.establish(out)
	}
}

func (m AckNewLeader) atLeader(n *Node, position int, out *protocols.Effects) {
	l := &n.Leading.Learners[position]
	if l.Stage != Syncing {
		return
	}
	if n.Disks[position] != m.Disk { // it was damaged
		if n.Disks[position] = m.Disk; n.voter(position) {
			n.enlist(position, out)
		}
	}
	l.Stage, l.Fetched = Serving, false
	l.Synced = true
	l.Acked = m.Zxid
	if n.Phase == Broadcast {
		n.welcome(position, out)
		n.commit(out)
		return
	}
	n.establish(out)
}

// establish begins the broadcast once a quorum, the leader among it, adopted
// the epoch. The initial history is delivered before anything is broadcast
// (primary integrity).
func (n *Node) establish(out *protocols.Effects) {
	g := &n.Leading
	if !g.Adopted || !n.quorum(func(p int) bool { return g.Learners[p].Synced }) {
		return
	}
	n.Phase, n.Bereft = Broadcast, false
	n.Election.Vote.PeerEpoch = g.Epoch
	g.Committed, g.Progress = n.History.Last(), grayfailure.Watchdog{}
	out.Note(protocols.Note{Kind: protocols.Leading, Term: uint64(g.Epoch)})
	n.deliver(g.Committed, out)
	for p := range g.Learners {
		if g.Learners[p].Stage == Serving {
			n.welcome(p, out)
		}
	}
	n.readmit(out) // before clients use the epoch up
	n.resume(out)
	n.handOverIfDue(out)
}

// welcome lets a learner serve.
func (n *Node) welcome(position int, out *protocols.Effects) {
	g := &n.Leading
	out.Send(n.Nodes[position], UpToDate{
		Attempt: g.Learners[position].Attempt, Epoch: g.Epoch, Committed: g.Committed,
	})
}

func (m UpToDate) atLearner(n *Node, out *protocols.Effects) {
	f := &n.Following
	if f.Stage != Adopted || n.Phase != Synchronization || m.Committed > n.History.Last() {
		n.look("UPTODATE does not fit", out)
		return
	}
	n.Phase, n.Bereft = Broadcast, false
	n.Election.Vote.PeerEpoch = f.Epoch
	n.Candidacy.OnLeaderWorks()
	out.Note(protocols.Note{
		Kind: protocols.Synchronized, Term: uint64(f.Epoch), Slot: uint64(n.History.Last()), Text: f.How,
	})
	f.Committed = m.Committed
	n.deliver(f.Committed, out)
	n.takeLearnerRole(out)
	n.resume(out)
}
