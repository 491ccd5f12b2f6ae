package paxos

import (
	"math/bits"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/support/grayfailure"
)

// A degraded minority must not stop a healthy majority. Heartbeats are small and need no disk, so
// they prove little:
//
//   - A node whose fsync takes longer than grayfailure.StallTimeout gives up its ballot and ignores
//     all messages until the fsync returns. It takes no values, so its memory is bounded.
//   - A leader whose heartbeats are answered but whose values are not chosen steps down and backs
//     off: its election timer runs longer. So does a node that twice in a row gets no quorum of
//     promises or votes, because its Prepare messages keep the others from trying.
//   - If a follower reports lost writes, either it or the leader may be at fault. The leader pads
//     its heartbeats, and backs off if no quorum answers those.

// electionTimeout returns the election timeout as a duration.
func (o *Options) electionTimeout() time.Duration { return o.duration(o.ElectionTimeout) }

// duration returns the length of the given number of heartbeat intervals.
func (o *Options) duration(intervals uint64) time.Duration {
	return time.Duration(intervals) * o.Tick / 2
}

// intervals returns the number of whole heartbeat intervals in d.
func (o *Options) intervals(d time.Duration) uint64 { return uint64(2 * d / o.Tick) }

// initialBackoff returns the extra election delay for a node that has just failed as a leader for
// the first time, for example by getting no value chosen. It is long enough for the other nodes'
// election timers to fire first.
func (o *Options) initialBackoff() time.Duration { return 2 * o.electionTimeout() }

// setElectionTimer sets the election timer to a random delay between 0 and maxDelay. A node that
// has recently failed as a leader waits an extra time, so that other candidates go first. That
// time begins when the leases that were granted to the node have expired. Until then no other node
// can be elected, while the holder of the leases can.
func (n *Node) setElectionTimer(now, maxDelay time.Duration, out *protocols.Effects) {
	backoff := n.Candidacy.Backoff(n.Options.initialBackoff())
	if backoff > 0 {
		backoff += n.timeUntilGrantsExpire(now)
	}
	out.SetTimer(protocols.Timer{Name: timerElection}, backoff, backoff+maxDelay)
}

// checkHealth makes the node step down if its disk has stalled, or if it leads and gets no value
// chosen in time. It runs after every event that the node handles.
func (n *Node) checkHealth(now time.Duration, out *protocols.Effects) {
	if n.DiskHealth.Check(now, n.Storage.Writing, grayfailure.StallTimeout(n.Options.electionTimeout()), out) {
		n.stepDown("an fsync has not returned in time", out)
		n.Leader = 0
	}
	proposer := &n.Proposer
	if proposer.Stage < Preparing {
		return
	}
	timeout := grayfailure.CommitTimeout(n.Options.electionTimeout())
	isWaiting := proposer.Stage == Preparing || len(proposer.Open) > 0
	if proposer.Progress.Check(now, isWaiting, timeout) && proposer.Stage != Preparing {
		n.Candidacy.GiveWay(grayfailure.CannotCommit, n.Options.initialBackoff(), out)
		n.stepDown(grayfailure.CannotCommit, out)
	}
}

// stepDownWithoutQuorum makes a candidate or leader give up because no quorum has answered in time,
// and records reason in the trace. The fault may be the node's own if it was waiting for promises,
// for votes, or for replies to the oversized messages with which it tests the network. The node may
// then delay its next attempt to lead, so that another node goes first.
func (n *Node) stepDownWithoutQuorum(reason string, out *protocols.Effects) {
	proposer := &n.Proposer
	switch {
	case proposer.Padding != "":
		n.Candidacy.GiveWay(grayfailure.LosesLargeMessages, n.Options.initialBackoff(), out)
	case proposer.Stage == Preparing && (!n.Options.Backoff || n.Candidacy.Backoff(n.Options.initialBackoff()) > 0):
		// With backoff=off a failed attempt costs nothing. And every node that is cut off fails
		// like this, so the back-off does not grow.
	case proposer.Progress.Waited > 0:
		n.Candidacy.Fail(n.Options.initialBackoff(), out)
	}
	n.stepDown(reason, out)
}

// starvedBytes reports whether the network seems to lose the large writes that this follower
// forwards to the leader. It returns the size in bytes from which writes get lost, or 0 if none do.
func (n *Node) starvedBytes() int {
	return n.Writes.Starvation.Report(n.Leader, n.Options.ElectionTimeout)
}

// probeLargeMessages lets the leader test whether large messages get through. m is a heartbeat
// reply from n.Nodes[from]. If m reports that forwarded writes were lost, the leader begins to pad
// its heartbeats to the size of those writes. It stops once a quorum has echoed the padding.
func (n *Node) probeLargeMessages(from int, m *HeartbeatReply) {
	proposer := &n.Proposer
	switch {
	case proposer.Padding == "" && m.StarvedBytes > 0 && !proposer.Peers[from].Window.IsBusy(): // A busy link explains the wait.
		proposer.Padding, proposer.PaddingEchoes = grayfailure.NewPadding(m.StarvedBytes), bit(n.Position)
	case proposer.Padding != "" && m.Padding == proposer.Padding:
		proposer.PaddingEchoes |= bit(from)
		if c := n.configurationAt(n.Chosen + 1); bits.OnesCount64(c.Voters&proposer.PaddingEchoes) >= n.phase2Quorum(c) {
			proposer.Padding = ""
			proposer.PaddingEchoes = 0
		}
	}
}

// mustPacePadding reports whether n.Nodes[to] gets no heartbeat now. A silent peer gets only four padded ones in a timeout,
// or they would fill a thin link.
func (n *Node) mustPacePadding(to int) bool {
	silence := n.Proposer.Silence[to]
	return n.Proposer.Padding != "" && (silence == 0 || (silence-1)%max(n.Options.ElectionTimeout/4, 1) != 0)
}
