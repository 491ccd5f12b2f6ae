package raft

import (
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/grayfailure"
)

// A sick minority must not stop a healthy majority. Check-quorum only notices a leader whose
// heartbeats fail, so:
//
//   - A node whose fsync takes longer than protocols.StallTimeout becomes a follower, and ignores
//     all messages until the fsync returns. It takes no entries, so its memory is bounded.
//   - A leader whose heartbeats are answered but whose entries never arrive steps down and gives
//     way: its election timer runs longer. So does one that twice in a row loses its quorum
//     while it waits to commit.
//   - If a follower reports lost writes, either it or the leader may be sick. The leader pads its
//     heartbeats, and gives way if no quorum answers those.

// commitTimeout is how long a leader waits for any progress of replication. An entry may have to
// wait for the fsync before its own, and for a retransmission.
func (o *Options) commitTimeout() time.Duration {
	return grayfailure.StallTimeout(o.timeout()) + 2*o.timeout()
}

// backoff is how long a node gives way at first: by then the others' election timers have fired.
func (o *Options) backoff() time.Duration { return 2 * o.timeout() }

// checkHealth runs at the end of every step.
func (n *Node) checkHealth(now time.Duration, out *protocols.Effects) {
	if n.DiskHealth.Check(now, n.Storage.Durable < n.Storage.Issued, grayfailure.StallTimeout(n.Options.timeout()), out) {
		if n.Role == Leader {
			out.Note(protocols.Note{Kind: SteppedDown, Term: n.Meta.Term, Text: "an fsync has not returned in time"})
		}
		n.become(Follower, out)
	}
	if n.Role == Leader && n.Leadership.Progress.Check(now, n.Commit < n.Log.last().Index, n.Options.commitTimeout()) {
		out.Note(protocols.Note{Kind: SteppedDown, Term: n.Meta.Term, Text: grayfailure.CannotCommit})
		n.Candidacy.GiveWay(grayfailure.CannotCommit, n.Options.backoff(), out)
		n.become(Follower, out)
	}
}

// recordProgress gives the leader more time, because a server that lags behind is catching up.
func (n *Node) recordProgress(p *Peer) {
	if n.configuration().has(p.Server) {
		n.Leadership.Progress = grayfailure.Watchdog{}
	}
}

// ForwardedWrites implements protocols.StarvationReporter.
func (n *Node) ForwardedWrites() *grayfailure.Starvation { return &n.Starvation }

// watchForwardedWrites runs at every tick at which clients wait.
func (n *Node) watchForwardedWrites() {
	if n.Role != Follower || n.Leader == 0 {
		return
	}
	largest := 0
	for i := range n.Clients.Writes {
		if w := &n.Clients.Writes[i]; w.Sent {
			largest = max(largest, w.Command.Size())
		}
	}
	n.Starvation.OnTick(n.Leader, largest)
}

// starvedBytes returns AppendReply.StarvedBytes.
func (n *Node) starvedBytes() int {
	return n.Starvation.Report(n.Leader, n.Options.Election)
}

// probeLargeMessages begins to pad heartbeats if a reply reports lost writes, and stops when a
// quorum has echoed the padding.
func (n *Node) probeLargeMessages(p *Peer, m *AppendReply) {
	switch l := &n.Leadership; {
	case l.Padding == "" && m.StarvedBytes > 0:
		l.Padding = grayfailure.NewPadding(m.StarvedBytes)
		for i := range n.Peers {
			n.Peers[i].Echoed = n.Peers[i].Server == n.Self
		}
	case l.Padding != "" && m.Padding == l.Padding:
		p.Echoed = true
		if n.quorum(n.configuration(), func(p *Peer) bool { return p.Echoed }) {
			l.Padding = ""
		}
	}
}

// recordLostQuorum decides whether a leader is to blame for the loss of its quorum. An idle one is not.
func (n *Node) recordLostQuorum(out *protocols.Effects) {
	switch l := &n.Leadership; {
	case l.Padding != "":
		n.Candidacy.GiveWay(grayfailure.LosesLargeMessages, n.Options.backoff(), out)
	case l.Progress.Waited > 0:
		n.Candidacy.Fail(n.Options.backoff(), out)
	}
}
