package paxos

import (
	"math/bits"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/grayfailure"
	"quorumlab/protocols/kv"
)

// A sick minority must not stop a healthy majority. Heartbeats are small and need no disk, so they
// prove little:
//
//   - A node whose fsync takes longer than protocols.StallTimeout gives up its ballot, and ignores
//     all messages until the fsync returns. It takes no values, so its memory is bounded.
//   - A leader whose heartbeats are answered but whose values are not chosen gives way: its
//     election timer runs longer. So does one that twice in a row gets no quorum of
//     promises or votes: its PREPAREs keep the others from trying.
//   - If a follower reports lost writes, either it or the leader may be sick. The leader pads its
//     heartbeats, and gives way if no quorum answers those.
//   - A candidate that could not learn what a promise called chosen makes its next attempt without
//     that promise. The other acceptors have those values as votes.

func (o *Options) electionTimeout() time.Duration { return time.Duration(o.Election) * o.Tick / 2 }

// commitTimeout is how long a leader waits for the next slot to be chosen. A vote may have to wait
// for the fsync before its own, and for a retransmission.
func (o *Options) commitTimeout() time.Duration {
	return grayfailure.StallTimeout(o.electionTimeout()) + 2*o.electionTimeout()
}

// backoff is how long a node gives way at first: by then the others' election timers have fired.
func (o *Options) backoff() time.Duration { return 2 * o.electionTimeout() }

// setElectionTimer lets the node try to lead within a time, which begins later if it gives way.
func (n *Node) setElectionTimer(longest time.Duration, out *protocols.Effects) {
	backoff := n.Candidacy.Backoff(n.Options.backoff())
	out.SetTimer(protocols.Timer{Name: timerElection}, backoff, backoff+longest)
}

// checkHealth runs at the end of every step.
func (n *Node) checkHealth(now time.Duration, out *protocols.Effects) {
	if n.DiskHealth.Check(now, n.Stable.Writing, grayfailure.StallTimeout(n.Options.electionTimeout()), out) {
		n.depose("an fsync has not returned in time", out)
		n.Leader = 0
	}
	g := &n.Leading
	if g.Stage < Preparing {
		return
	}
	timeout := n.Options.commitTimeout() + time.Duration(g.OpenBytes/slowBytes)*n.Options.Tick/2
	if g.Progress.Check(now, g.Stage == Preparing || len(g.Open) > 0, timeout) && g.Stage != Preparing {
		n.Candidacy.GiveWay(grayfailure.CannotCommit, n.Options.backoff(), out)
		n.depose(grayfailure.CannotCommit, out)
	}
}

// loseQuorum ends an attempt or a term that has timed out. That is a failure of the leader only if
// it has been waiting for promises, votes or the echo of its padding.
func (n *Node) loseQuorum(why string, out *protocols.Effects) {
	g := &n.Leading
	switch {
	case g.Padding != "":
		n.Candidacy.GiveWay(grayfailure.LosesLargeMessages, n.Options.backoff(), out)
	case g.Stage == Preparing && (!n.Options.Backoff || n.Candidacy.Backoff(n.Options.backoff()) > 0):
		// With backoff=off a failed attempt costs nothing. And every node that is cut off fails
		// like this, so the back-off does not grow.
	case g.Progress.Waited > 0:
		n.Candidacy.Fail(n.Options.backoff(), out)
	}
	if n.Chosen < g.Known {
		n.Unhelpful |= g.Ahead
	} else if g.Stage > Canvassing {
		n.Unhelpful = 0 // There may be no quorum without them.
	}
	n.depose(why, out)
}

// ignoresPromise reports whether a promise would again make the attempt wait for slots that its
// sender failed to deliver.
func (n *Node) ignoresPromise(from int, chosen uint64) bool {
	return n.Unhelpful&bit(from) != 0 && chosen > n.Chosen
}

// ForwardedWrites implements protocols.StarvationReporter.
func (n *Node) ForwardedWrites() *grayfailure.Starvation { return &n.Starvation }

// watchForwardedWrites runs at every half tick.
func (n *Node) watchForwardedWrites() {
	if n.Leader == 0 || n.Leader == n.Self {
		return
	}
	largest := 0
	for i := range n.Waits {
		if w := &n.Waits[i]; w.Handed {
			largest = max(largest, kv.SizeOf(w.Command))
		}
	}
	n.Starvation.OnTick(n.Leader, largest)
}

// starvedBytes returns HeartbeatReply.StarvedBytes.
func (n *Node) starvedBytes() int {
	return n.Starvation.Report(n.Leader, n.Options.Election)
}

// probeLargeMessages begins to pad heartbeats if a reply reports lost writes, and stops when a
// quorum has echoed the padding.
func (n *Node) probeLargeMessages(from int, m *HeartbeatReply) {
	switch g := &n.Leading; {
	case g.Padding == "" && m.StarvedBytes > 0:
		g.Padding, g.Echoed = grayfailure.NewPadding(m.StarvedBytes), bit(n.Position)
	case g.Padding != "" && m.Padding == g.Padding:
		g.Echoed |= bit(from)
		if c := n.at(n.Chosen + 1); bits.OnesCount64(c.Voters&g.Echoed) >= n.q2(c) {
			g.Padding, g.Echoed = "", 0
		}
	}
}
