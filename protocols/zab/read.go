package zab

import (
	"math"

	"quorumlab/protocols"
	"quorumlab/protocols/internal/flow"
	"quorumlab/protocols/internal/pending"
)

// The read index is the leader's last committed zxid when a request reaches it. It then makes sure that no other
// leader was established by that time: a quorum must answer a round of pings that began after the
// request arrived. A node that answers a ping still follows in this epoch and so has not accepted a
// higher one, and a higher epoch needs a node of that quorum. (This is Raft's method; ZooKeeper's own
// sync leaves out the quorum.) Package pending keeps the reads meanwhile.

// onRead handles a client's read e. localResult is the answer according to the node's current
// state; it is sent at once if the node is configured for local (possibly stale) reads. Otherwise
// the node asks the leader for a read index.
func (n *Node) onRead(e protocols.Requested, localResult protocols.Result, out *protocols.Effects) {
	if n.Options.LocalReads {
		n.touchSession(e.Client)
		out.Reply(e.Client, e.Request, localResult)
		return
	}
	n.Reads.Add(e)
	if n.Reads.Unanswered >= n.Options.ReadWindow {
		n.touchSession(e.Client) // The shared request will name only one client.
	}
}

// requestReadIndex asks the leader, which may be this node, for one read index for all reads that lack one.
func (n *Node) requestReadIndex(out *protocols.Effects) {
	if n.Role == LeadingFollowers {
		if read, ok := n.Reads.NextRequest(math.MaxInt); ok {
			n.queueRead(n.Self, read.Client, read.Number, out)
		}
	} else if read, ok := n.Reads.NextRequest(n.Options.ReadWindow); ok {
		out.Send(n.Following.Leader, ReadIndex{Epoch: n.Following.Epoch, Number: read.Number, Client: read.Client})
	}
}

// handleAtLeader holds the read of the follower or observer n.Nodes[position] until the next round
// of pings has confirmed that this node still leads.
func (m ReadIndex) handleAtLeader(n *Node, position int, out *protocols.Effects) {
	if n.Phase == Broadcast && n.Leading.Learners[position].Stage == Serving {
		n.queueRead(n.Nodes[position], m.Client, m.Number, out)
	}
}

// queueRead makes the leader hold a node's request for a read index until a quorum has answered the next round of
// pings. It starts that round unless one is in flight.
func (n *Node) queueRead(from protocols.NodeID, client protocols.ClientID, readNumber uint64, out *protocols.Effects) {
	protocols.Assert(n.Phase == Broadcast, "only an established leader confirms reads")
	n.touchSession(client)
	leading := &n.Leading
	leading.Reads = append(leading.Reads, pending.IndexRequest{
		From: from, ID: pending.ReadID{Number: readNumber}, Index: uint64(leading.Committed), Round: leading.Round + 1,
	})
	if leading.ConfirmedRound == leading.Round {
		n.ping(flow.MaxRoundsBehind, nil, out)
	}
}

// anyRoundsBehind is for heartbeats, which go to every learner. Rounds for reads have flow.MaxRoundsBehind.
const anyRoundsBehind = math.MaxUint64

// ping makes the leader send a new round of pings to the learners that lag by at most roundsBehind. The
// leader counts itself toward the quorum that must answer the round.
func (n *Node) ping(roundsBehind uint64, receipt pending.Receipt, out *protocols.Effects) {
	leading := &n.Leading
	leading.Round++
	leading.Learners[n.Position].AnsweredRound = leading.Round
	padding := n.pingPadding()
	var plain protocols.Message = Ping{Epoch: leading.Epoch, Round: leading.Round, Receipt: receipt}
	for p := range leading.Learners {
		l := &leading.Learners[p]
		switch {
		case l.Stage < NewLeaderSent: // Its answer would confirm no read.
			if l.Stage != 0 && leading.Epoch != 0 && roundsBehind == anyRoundsBehind {
				out.Send(n.Nodes[p], plain)
			}
		case l.PaddedRound < leading.Probe.Round:
			l.PaddedRound = leading.Round
			out.Send(n.Nodes[p], Ping{Epoch: leading.Epoch, Round: leading.Round, Padding: padding, Receipt: receipt})
		case leading.Round-l.AnsweredRound <= roundsBehind:
			if roundsBehind == anyRoundsBehind {
				l.Contact.onPing(n.Now, leading.Round)
			}
			out.Send(n.Nodes[p], plain)
		}
	}
	n.confirmRound(out)
}

// handleAtLearner answers the leader's ping.
func (m Ping) handleAtLearner(n *Node, out *protocols.Effects) {
	if n.Following.Stage < PersistingHistory {
		out.Send(n.Following.Leader, Pong{Epoch: m.Epoch})
		return
	}
	n.Writes.Starvation.OnHeartbeat(m.Padding)
	n.Writes.OnReceipt(n.Now, m.Receipt)
	pong := Pong{Epoch: m.Epoch, Round: m.Round, Padding: m.Padding, Zxid: n.History.Last()}
	if n.Following.Stage == NewLeaderAcked && !n.isVoter(n.Position) {
		pong.Durable = n.lastDurableZxid()
	}
	out.Send(n.Following.Leader, pong)
}

// handleAtLeader records, at the leader, that the follower or observer n.Nodes[position] has
// answered the round of pings numbered m.Round.
func (m Pong) handleAtLeader(n *Node, position int, out *protocols.Effects) {
	l := &n.Leading.Learners[position]
	l.AnsweredRound = m.Round
	l.Contact.onPong(m.Round)
	if l.Stage == Serving { // Until then it must make progress on its disk.
		n.recordDurable(l, max(l.Acked, m.Durable))
		n.recordArrival(l, m.Zxid)
	}
	if change := l.HeldChange; change.Client != 0 {
		l.HeldChange = Request{}
		change.handleAtLeader(n, position, out)
	}
	n.confirmRound(out)
}

// confirmRound lets linearizable reads proceed once a quorum has confirmed that this node still
// leads. It finds the last round of pings that a quorum has answered, and completes the reads that
// waited for that round. If other reads are waiting, it begins the next round.
func (n *Node) confirmRound(out *protocols.Effects) {
	leading := &n.Leading
	for i := range leading.Learners {
		ponged := leading.Learners[i].AnsweredRound
		if ponged > leading.ConfirmedRound && n.hasQuorum(func(p int) bool { return leading.Learners[p].AnsweredRound >= ponged }) {
			leading.ConfirmedRound = ponged
		}
	}
	if leading.Probe.Round != 0 && leading.ConfirmedRound >= leading.Probe.Round {
		leading.Probe = Probe{}
	}
	for read := range leading.Reads.Confirmed(func(r *pending.IndexRequest) bool { return r.Round <= leading.ConfirmedRound }) {
		n.sendReadIndex(read, out)
	}
	if len(leading.Reads) > 0 && leading.ConfirmedRound == leading.Round {
		n.ping(flow.MaxRoundsBehind, nil, out)
	}
}

// sendReadIndex gives a confirmed read index to the node that has asked for it, which may be this node.
func (n *Node) sendReadIndex(read pending.IndexRequest, out *protocols.Effects) {
	if position, _ := n.positionOf(read.From); position == n.Position {
		n.Reads.OnIndex(read.ID.Number, read.Index)
	} else if n.Leading.Learners[position].Stage == Serving {
		out.Send(read.From, ReadIndexReply{Epoch: n.Leading.Epoch, Number: read.ID.Number, Zxid: Zxid(read.Index)})
	}
}

// handleAtLearner gives the waiting reads up to m.Number their read index.
func (m ReadIndexReply) handleAtLearner(n *Node, _ *protocols.Effects) {
	n.Reads.OnIndex(m.Number, uint64(m.Zxid))
}
