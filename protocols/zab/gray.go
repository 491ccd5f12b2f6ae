package zab

import (
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/grayfailure"
	"quorumlab/protocols/kv"
)

// A sick minority must not stop a healthy majority. Fast leader election prefers the longest log,
// and a leader that can no longer write to its disk, or send large messages, has the longest: it
// would win every election. So:
//
//   - A node whose fsync takes longer than syncLimit (protocols.StallTimeout) gives up its role,
//     and is silent until the fsync returns. It takes no proposals, so its memory is bounded.
//   - A leader that twice in a row loses its quorum while it waits to establish its epoch or to
//     commit gives way: for the first syncLimit of an election, or longer, it votes for others only.
//   - A leader gives way too if it commits nothing although it never lacks followers, because they
//     break off and come back in turn.
//   - If a learner reports lost writes or breaks off a long synchronization, either it or the leader
//     may be sick. The leader pads its pings, and gives way if no quorum answers those.

func (o *Options) syncTimeout() time.Duration { return time.Duration(o.SyncLimit) * o.Tick }

// commitTimeout is how long an established leader waits for its next commit. A follower that it
// needs may first have to join, or to finish an earlier fsync.
func (o *Options) commitTimeout() time.Duration {
	return max(time.Duration(o.InitLimit)*o.Tick, grayfailure.StallTimeout(o.syncTimeout())+o.syncTimeout())
}

// awaitsSnapshot reports whether a voter has fetched parts of a snapshot in this attempt, and is
// still within the time that this has earned it.
func (n *Node) awaitsSnapshot() bool {
	for p, l := range n.Leading.Learners {
		if l.Fetched && n.voter(p) {
			return true
		}
	}
	return false
}

func (n *Node) giveWay(why string, out *protocols.Effects) {
	n.Candidacy.GiveWay(why, n.Options.syncTimeout(), out)
	n.look(why, out)
}

// checkHealth runs at the end of every step.
func (n *Node) checkHealth(now time.Duration, out *protocols.Effects) {
	if g := &n.Leading; n.Role == LeadingFollowers {
		waiting := n.Phase != Broadcast || g.Committed < n.History.Last()
		if g.Progress.Check(now, waiting, n.Options.commitTimeout()) && n.Phase == Broadcast && !n.awaitsSnapshot() {
			n.giveWay(grayfailure.CannotCommit, out)
		}
	}
	// A learner that is being synchronized may have a large snapshot to write. Its leader
	// decides how long that may take.
	synchronizing := n.learns() && n.Phase == Synchronization
	if n.DiskHealth.Check(now, n.Stable.Writing && !synchronizing, grayfailure.StallTimeout(n.Options.syncTimeout()), out) {
		n.closeParked(out)
		n.look("an fsync has not returned within syncLimit", out)
	}
}

// receiveWhileStalled sends away a node that has elected this one, so that it does not wait for
// initLimit. All other messages are ignored.
func (n *Node) receiveWhileStalled(from protocols.NodeID, message protocols.Message, out *protocols.Effects) {
	switch m := message.(type) {
	case FollowerInfo:
		out.Send(from, Close{Attempt: m.Attempt})
	case ObserverInfo:
		out.Send(from, Close{Attempt: m.Attempt})
	}
}

// stands reports whether the node votes for itself.
func (n *Node) stands() bool { return n.eligible() && !n.BackingOff }

// loseQuorum ends the term of a leader that has no quorum. That is a failure of the leader only if
// it has been waiting for one: an idle leader is not to blame when its followers go away.
func (n *Node) loseQuorum(why string, out *protocols.Effects) {
	switch g := &n.Leading; {
	case g.Probe.Round != 0:
		n.Candidacy.GiveWay(grayfailure.LosesLargeMessages, n.Options.syncTimeout(), out)
	case g.Progress.Waited > 0:
		n.Candidacy.Fail(n.Options.syncTimeout(), out)
	}
	n.look(why, out)
}

// backOff is called before an election. If the node gives way, it does not stand yet.
func (n *Node) backOff(out *protocols.Effects) {
	if wait := n.Candidacy.Backoff(n.Options.syncTimeout()); wait > 0 {
		n.BackingOff = true
		out.SetTimer(protocols.Timer{Name: timerBackoff}, wait, wait)
	}
}

func (n *Node) onBackoffTimeout(out *protocols.Effects) {
	n.BackingOff = false
	if n.Role == Looking && n.Election.Vote.Leader == 0 {
		n.elect(out)
	}
}

// reviewTerm runs at every tick of an established leader. It reports whether the node still leads.
func (n *Node) reviewTerm(tick uint64, out *protocols.Effects) bool {
	g := &n.Leading
	if g.Probe.Round != 0 && tick > g.Probe.Deadline && !n.awaitsSnapshot() {
		n.giveWay(grayfailure.LosesLargeMessages, out)
		return false
	}
	// A leader that cannot commit has given way before this.
	if tick > g.Since+2*n.Options.InitLimit+2*n.Options.SyncLimit {
		n.Candidacy.OnLeaderWorks()
	}
	return true
}

// ForwardedWrites implements protocols.StarvationReporter.
func (n *Node) ForwardedWrites() *grayfailure.Starvation { return &n.Starvation }

// watchForwardedWrites runs at every tick of a learner.
func (n *Node) watchForwardedWrites() {
	largest := 0
	for i := range n.Writes {
		if w := &n.Writes[i]; w.Sent {
			largest = max(largest, kv.SizeOf(w.Command))
		}
	}
	n.Starvation.OnTick(n.Following.Leader, largest)
}

// starvedBytes returns FollowerInfo.StarvedBytes. A lost write blocks the stream, and so ends the
// attempt after about syncLimit. Half of that tells it from a write that was merely in flight.
func (n *Node) starvedBytes() int {
	return n.Starvation.Report(n.Following.Leader, n.Options.SyncLimit/2)
}

// Probe is a leader's test of whether a quorum can exchange large messages with it.
type Probe struct {
	// Padding goes into every ping of the established leader. It is empty if there is no test.
	Padding grayfailure.Padding
	// Round is the first round of pings that was padded, or 0 if none was yet.
	Round uint64
	// Deadline is the tick by which a quorum must have answered that round or a later one.
	Deadline uint64
}

// suspectLoss begins a Probe with so many bytes, unless one is running or bytes is 0.
func (n *Node) suspectLoss(bytes int) {
	if probe := &n.Leading.Probe; probe.Padding == "" {
		probe.Padding = grayfailure.NewPadding(bytes)
	}
}

// suspectLossIfSynchronizing is called when a learner's connection ends.
func (n *Node) suspectLossIfSynchronizing(l *Learner) {
	if (l.Stage == Fetching || l.Stage == Syncing) && n.Phase == Broadcast && n.Leading.HalfTicks/2 > l.Joined+n.Options.SyncLimit/2 {
		n.suspectLoss(grayfailure.MaxPadding)
	}
}

// padding returns the padding for the round of pings that has just begun.
func (n *Node) padding() grayfailure.Padding {
	g := &n.Leading
	switch {
	case g.Probe.Padding == "" || n.Phase != Broadcast:
		return ""
	case g.Probe.Round == 0:
		g.Probe.Round, g.Probe.Deadline = g.Round, g.HalfTicks/2+n.Options.SyncLimit+1
	}
	return g.Probe.Padding
}
