package raft

import (
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/support/grayfailure"
)

// A gray failure of a minority must not stop a healthy majority. Check-quorum only notices a leader
// whose heartbeats fail, so there are three more rules:
//
//   - A node whose fsync takes longer than grayfailure.StallTimeout becomes a follower, and ignores
//     all messages until the fsync returns. It accepts no entries, so its memory is bounded.
//   - A leader whose heartbeats are answered but whose entries never arrive steps down and backs
//     off: its election timer runs longer. So does a leader that twice in a row loses its quorum
//     while it waits to commit.
//   - If a follower reports lost writes, the fault may be the follower's or the leader's. The
//     leader pads its heartbeats, and backs off if no quorum answers them.

// initialBackoff returns the extra election delay for a node that has just failed as a leader for
// the first time, for example by being unable to commit. It is long enough for the other nodes'
// election timers to fire first.
func (o *Options) initialBackoff() time.Duration { return 2 * o.electionTimeout() }

// checkHealth makes the node a follower if its disk has stalled, or if it leads and cannot commit.
// It runs after every event that the node handles.
func (n *Node) checkHealth(now time.Duration, out *protocols.Effects) {
	if n.DiskHealth.Check(now, n.Storage.DurableMark < n.Storage.IssuedMark, grayfailure.StallTimeout(n.Options.electionTimeout()), out) {
		if n.Role == Leader {
			out.Note(protocols.Note{Kind: SteppedDown, Term: n.Meta.Term, Text: "an fsync has not returned in time"})
		}
		n.becomeRole(Follower, out)
	}
	if n.Role == Leader && n.Leadership.CommitWatchdog.Check(now, n.CommitIndex < n.Log.last().Index, grayfailure.CommitTimeout(n.Options.electionTimeout())) {
		out.Note(protocols.Note{Kind: SteppedDown, Term: n.Meta.Term, Text: grayfailure.CannotCommit})
		n.Candidacy.GiveWay(grayfailure.CannotCommit, n.Options.initialBackoff(), out)
		n.becomeRole(Follower, out)
	}
}

// resetCommitWatchdog restarts the timeout after which a leader that commits nothing steps down. It
// is called when the follower p makes progress in catching up, and does nothing unless p is a
// voter.
func (n *Node) resetCommitWatchdog(p *Progress) {
	if n.configuration().hasVoter(p.Server) {
		n.Leadership.CommitWatchdog = grayfailure.Watchdog{}
	}
}

// starvedBytes detects that large writes which this follower forwards are not reaching the leader.
// It returns the size in bytes of a write that seems to get lost, or 0 if there is no such
// suspicion.
func (n *Node) starvedBytes() int {
	return n.Writes.Starvation.Report(n.Leader, n.Options.ElectionTicks)
}

// probeLargeMessages lets the leader test whether large messages get through. If m, a reply from
// the follower p, reports that forwarded writes were lost, the leader begins to pad its heartbeats
// to the size of those writes. It stops once a quorum has echoed the padding.
func (n *Node) probeLargeMessages(p *Progress, m *AppendReply) {
	l := &n.Leadership
	switch {
	case l.Padding == "" && m.StarvedBytes > 0 && !p.Window.IsBusy(): // A busy link explains the wait.
		l.Padding = grayfailure.NewPadding(m.StarvedBytes)
		for i := range n.Peers {
			n.Peers[i].EchoedPadding = n.Peers[i].Server == n.Self
		}
	case l.Padding != "" && m.Padding == l.Padding:
		p.EchoedPadding = true
		if n.hasQuorum(n.configuration(), func(p *Progress) bool { return p.EchoedPadding }) {
			l.Padding = ""
		}
	}
}

// recordLostQuorum counts the loss of contact with a quorum as this leader's failure, so that the
// node waits longer before it runs for election again. It does nothing unless the leader was
// waiting to commit or was testing whether large messages get through: an idle leader is not to
// blame.
func (n *Node) recordLostQuorum(out *protocols.Effects) {
	l := &n.Leadership
	switch {
	case l.Padding != "":
		n.Candidacy.GiveWay(grayfailure.LosesLargeMessages, n.Options.initialBackoff(), out)
	case l.CommitWatchdog.Waited > 0:
		n.Candidacy.Fail(n.Options.initialBackoff(), out)
	}
}
