package zab

import (
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/support/grayfailure"
)

// A gray failure of a minority must not stop a healthy majority. Fast leader election prefers the
// longest log, and a leader that can no longer write to its disk, or send large messages, has the
// longest log and would win every election. These rules prevent that:
//
//   - A node whose fsync takes too long (grayfailure.StallTimeout) gives up its role, and is silent
//     until the fsync returns. It accepts no proposals, so its memory is bounded.
//   - A leader that twice in a row loses its quorum while it waits to establish its epoch or to
//     commit backs off: for the first syncLimit of an election, or longer, it votes only for
//     others.
//   - A leader also backs off if it commits nothing although it never lacks followers, because they
//     disconnect and reconnect in turn.
//   - If a learner reports lost writes, the fault may be the learner's or the leader's. The leader
//     pads its pings, and backs off if no quorum answers.

// syncTimeout returns how long a leader or follower waits without hearing from the other side
// before it gives up. It is the option SyncLimit, converted from ticks to a duration.
func (o *Options) syncTimeout() time.Duration { return time.Duration(o.SyncLimit) * o.Tick }

// awaitsSync reports whether this leader is waiting for a voting follower to finish installing
// a snapshot or history: the follower has acknowledged some parts of it, but not yet NEWLEADER.
func (n *Node) awaitsSync() bool {
	for p, l := range n.Leading.Learners {
		if l.IsSyncing && n.isVoter(p) {
			return true
		}
	}
	return false
}

// stepDownAndBackOff makes a leader that cannot make progress start an election, and records reason
// in the trace. For a while the node does not vote for itself, so that another node can win.
func (n *Node) stepDownAndBackOff(reason string, out *protocols.Effects) {
	n.Candidacy.GiveWay(reason, n.Options.syncTimeout(), out)
	n.startLooking(reason, out)
}

// checkHealth makes the node give up its role and return to the election if its disk has stalled,
// or if it leads and cannot commit. It runs after every event that the node handles.
func (n *Node) checkHealth(now time.Duration, out *protocols.Effects) {
	if leading := &n.Leading; n.Role == LeadingFollowers {
		waiting := n.Phase != Broadcast || leading.Committed < n.History.Last()
		if leading.Progress.Check(now, waiting, grayfailure.CommitTimeout(n.Options.syncTimeout())) && n.Phase != Discovery && !n.awaitsSync() {
			n.stepDownAndBackOff(grayfailure.CannotCommit, out)
		}
	}
	// A learner that is being synchronized may have a large snapshot to write. Its leader decides how long
	// that may take. The time counts all the same, so that the learner does not join again, and queue ever
	// more proposals, while the same fsync hangs.
	timeout := grayfailure.StallTimeout(n.Options.syncTimeout())
	if n.isLearner() && n.Phase == Synchronization {
		n.DiskHealth.Fsync.Check(now, n.Storage.Writing, timeout)
	} else if n.DiskHealth.Check(now, n.Storage.Writing, timeout, out) {
		n.rejectEarlyFollowers(out)
		n.startLooking("an fsync has not returned in time", out)
	}
}

// isCandidate reports whether this node is currently willing to become the leader, and so votes for
// itself in elections.
func (n *Node) isCandidate() bool { return n.isEligible() && !n.BackingOff }

// stepDownWithoutQuorum makes a leader that has no quorum start an election, and records reason in
// the trace. If the leader was waiting to establish its epoch or to commit, the step-down counts as
// a failure. After repeated failures, the node does not vote for itself for a while. An idle leader
// is not to blame when its followers go away.
func (n *Node) stepDownWithoutQuorum(reason string, out *protocols.Effects) {
	leading := &n.Leading
	switch {
	case leading.Probe.Round != 0:
		n.Candidacy.GiveWay(grayfailure.LosesLargeMessages, n.Options.syncTimeout(), out)
	case leading.Progress.Waited > 0:
		n.Candidacy.Fail(n.Options.syncTimeout(), out)
	}
	n.startLooking(reason, out)
}

// startBackoff keeps a node that has failed as a leader from voting for itself until the backoff
// timer fires. It is called before each election.
func (n *Node) startBackoff(out *protocols.Effects) {
	if wait := n.Candidacy.Backoff(n.Options.syncTimeout()); wait > 0 {
		n.BackingOff = true
		out.SetTimer(protocols.Timer{Name: timerBackoff}, wait, wait)
	}
}

// onBackoffTimeout ends the period in which a node that failed as a leader votes only for others.
// It starts a new round of election if the node has found no other candidate to support.
func (n *Node) onBackoffTimeout(out *protocols.Effects) {
	n.BackingOff = false
	if n.Role == Looking && n.Election.Vote.Leader == 0 {
		n.startElectionRound(out)
	}
}

// checkLeadership runs periodically on a leader, and reports whether the node still leads
// afterwards. tick is the number of ticks since its election. The leader steps down if it has sent
// large pings to test its links and no quorum has answered in time.
func (n *Node) checkLeadership(tick uint64, out *protocols.Effects) bool {
	leading := &n.Leading
	if leading.Probe.Round != 0 && tick > leading.Probe.Deadline && !n.awaitsSync() {
		n.stepDownAndBackOff(grayfailure.LosesLargeMessages, out)
		return false
	}
	return true
}

// starvedBytes detects a link to the leader that loses large messages. It returns the size from
// which on the writes that this node forwards seem to get lost, or 0 if none were lost. A write
// counts as lost after SyncLimit/2 ticks without an answer, so that the loss is noticed before the
// connection itself times out.
func (n *Node) starvedBytes() int {
	return n.Writes.Starvation.Report(n.Following.Leader, n.Options.SyncLimit/2)
}

// Probe is a leader's test of whether a quorum can exchange large messages with it.
type Probe struct {
	// Padding is the filler that makes one ping on each connection large during the test. It is
	// empty if no test is running.
	Padding grayfailure.Padding
	// Round is the number of the first round of pings that carried Padding, or 0 if no padded ping
	// has been sent yet.
	Round uint64
	// Deadline is the tick by which a quorum must have answered a padded ping.
	Deadline uint64
}

// startProbe makes the leader test whether large messages reach a quorum, by padding its pings with
// the given number of bytes. It does nothing if such a test is already running or the number is 0.
func (n *Node) startProbe(bytes int) {
	if probe := &n.Leading.Probe; probe.Padding == "" {
		probe.Padding = grayfailure.NewPadding(bytes)
	}
}

// pingPadding returns the filler bytes that the leader adds to its current round of pings, to test
// whether large messages still reach its followers. The result is empty unless such a test is
// running. The first padded round sets the deadline of that test.
func (n *Node) pingPadding() grayfailure.Padding {
	leading := &n.Leading
	switch {
	case leading.Probe.Padding == "" || n.Phase != Broadcast:
		return ""
	case leading.Probe.Round == 0:
		leading.Probe.Round = leading.Round
		leading.Probe.Deadline = leading.HalfTicks/2 + 3*n.Options.SyncLimit // The ping may wait behind writes.
	}
	return leading.Probe.Padding
}
