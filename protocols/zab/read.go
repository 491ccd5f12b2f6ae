package zab

import (
	"math"

	"quorumlab/protocols"
	"quorumlab/protocols/internal/flow"
	"quorumlab/protocols/internal/queue"
)

// A read must see every write that was acknowledged before the read began. The leader records its
// last committed zxid when the read reaches it (the read index). It then makes sure that no other
// leader was established by that time: a quorum must answer a round of pings that began after the
// read arrived. A node that answers a ping still follows in this epoch and so has not accepted a
// higher one, and a higher epoch needs a node of that quorum. The node that received the read
// answers it after applying the log up to the read index. (This is Raft's method; ZooKeeper's own
// sync leaves out the quorum.)
//
// One round serves all reads that arrived before it began. Reads that arrive while a round is in
// flight wait for the next. Likewise, a learner with readWindow unanswered requests for a read index
// waits for an answer, and then sends one request for all further reads.

// Read is a client's read that waits for its read index: the zxid, confirmed by the leader, up to
// which the node must apply transactions before it answers.
type Read struct {
	// Number is this node's sequence number for the read.
	Number uint64
	// Client is the client that sent the read.
	Client protocols.ClientID
	// Request is the client's sequence number for the read.
	Request uint64
	// Command is the query to run on the state machine.
	Command protocols.Command
}

// UnconfirmedRead is a read for which the leader must still confirm, by a round of pings, that it
// leads.
type UnconfirmedRead struct {
	// From is the index in Node.Nodes of the node that received the read from its client.
	From int
	// Number is the sequence number that the node which received the read gave to it.
	Number uint64
	// Zxid is the read index: the last committed zxid when the read reached the leader.
	Zxid Zxid
	// Round is the round of pings that a quorum must answer.
	Round uint64
}

// onRead handles a client's read e. localResult is the answer according to the node's current
// state; it is sent at once if the node is configured for local (possibly stale) reads. Otherwise
// the node asks the leader for a read index.
func (n *Node) onRead(e protocols.Requested, localResult protocols.Result, out *protocols.Effects) {
	if n.Options.LocalReads {
		n.touchSession(e.Client)
		out.Reply(e.Client, e.Request, localResult)
		return
	}
	n.ReadCount++
	read := Read{Number: n.ReadCount, Client: e.Client, Request: e.Request, Command: e.Command}
	n.Reads = append(n.Reads, read)
	if n.isServing() {
		n.requestReadIndex(read, out)
	}
}

// requestReadIndex asks the leader, which may be this node, for a read index. That is the zxid up
// to which this node must apply transactions before it may answer the given read, and all earlier
// reads.
func (n *Node) requestReadIndex(read Read, out *protocols.Effects) {
	if n.Role == LeadingFollowers {
		n.touchSession(read.Client)
		n.queueRead(n.Position, read.Number, out)
		return
	}
	f := &n.Following
	f.HasUnsentRead = f.ReadsInFlight >= n.Options.ReadWindow
	if f.HasUnsentRead {
		n.touchSession(read.Client) // The shared request will name only one client.
		return
	}
	f.ReadsInFlight++
	out.Send(f.Leader, ReadIndex{Epoch: f.Epoch, Number: read.Number, Client: read.Client})
}

// handleAtLeader holds the read of the follower or observer n.Nodes[position] until the next round
// of pings has confirmed that this node still leads.
func (m ReadIndex) handleAtLeader(n *Node, position int, out *protocols.Effects) {
	if n.Phase == Broadcast && n.Leading.Learners[position].Stage == Serving {
		n.touchSession(m.Client)
		n.queueRead(position, m.Number, out)
	}
}

// queueRead makes the leader hold a client's read until a quorum has answered the next round of
// pings, which confirms that it still leads. It starts that round unless one is in flight.
// n.Nodes[position] is the node that the client contacted, and readNumber is that node's sequence
// number for the read.
func (n *Node) queueRead(position int, readNumber uint64, out *protocols.Effects) {
	protocols.Assert(n.Phase == Broadcast, "only an established leader confirms reads")
	leading := &n.Leading
	leading.Reads = append(leading.Reads, UnconfirmedRead{
		From: position, Number: readNumber, Zxid: leading.Committed, Round: leading.Round + 1,
	})
	if leading.ConfirmedRound == leading.Round {
		n.ping(flow.MaxRoundsBehind, out)
	}
}

// anyRoundsBehind is for heartbeats, which go to every learner. Rounds for reads have flow.MaxRoundsBehind.
const anyRoundsBehind = math.MaxUint64

// ping makes the leader send a new round of pings to the learners that lag by at most roundsBehind. The
// leader counts itself toward the quorum that must answer the round.
func (n *Node) ping(roundsBehind uint64, out *protocols.Effects) {
	leading := &n.Leading
	leading.Round++
	leading.Learners[n.Position].AnsweredRound = leading.Round
	padding := n.pingPadding()
	var plain protocols.Message = Ping{Epoch: leading.Epoch, Round: leading.Round}
	for p := range leading.Learners {
		l := &leading.Learners[p]
		switch {
		case l.Stage < NewLeaderSent:
		case l.PaddedRound < leading.Probe.Round:
			l.PaddedRound = leading.Round
			out.Send(n.Nodes[p], Ping{Epoch: leading.Epoch, Round: leading.Round, Padding: padding})
		case leading.Round-l.AnsweredRound <= roundsBehind:
			out.Send(n.Nodes[p], plain)
		}
	}
	n.confirmRound(out)
}

// handleAtLearner answers the leader's ping.
func (m Ping) handleAtLearner(n *Node, out *protocols.Effects) {
	n.Starvation.OnHeartbeat(m.Padding)
	out.Send(n.Following.Leader, Pong(m))
}

// handleAtLeader records, at the leader, that the follower or observer n.Nodes[position] has
// answered the round of pings numbered m.Round.
func (m Pong) handleAtLeader(n *Node, position int, out *protocols.Effects) {
	n.Leading.Learners[position].AnsweredRound = m.Round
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
	for len(leading.Reads) > 0 && leading.Reads[0].Round <= leading.ConfirmedRound {
		read := leading.Reads[0]
		leading.Reads = queue.DropFirst(leading.Reads)
		n.releaseRead(read, out)
	}
	if len(leading.Reads) > 0 && leading.ConfirmedRound == leading.Round {
		n.ping(flow.MaxRoundsBehind, out)
	}
}

// releaseRead completes a read for which the leader has confirmed that it still leads. It answers
// the read if it came from one of the leader's own clients. Otherwise it sends the read index to
// the follower or observer that received the read.
func (n *Node) releaseRead(read UnconfirmedRead, out *protocols.Effects) {
	if read.From == n.Position {
		n.answerReads(read.Number, out)
		return
	}
	if n.Leading.Learners[read.From].Stage == Serving {
		out.Send(n.Nodes[read.From], ReadIndexReply{
			Epoch: n.Leading.Epoch, Number: read.Number, Zxid: read.Zxid,
		})
	}
}

// handleAtLearner handles, at a follower or observer, the leader's permission to answer reads. It
// answers the waiting reads whose sequence number is at most m.Number. The node's state is recent
// enough, because the leader sent all commits up to m.Zxid ahead of m on the same connection.
func (m ReadIndexReply) handleAtLearner(n *Node, out *protocols.Effects) {
	f := &n.Following
	f.ReadsInFlight--
	if f.HasUnsentRead && len(n.Reads) > 0 {
		n.requestReadIndex(n.Reads[len(n.Reads)-1], out)
	}
	if n.IsSealed() && n.History.Committed() < m.Zxid {
		f.ConfirmedRead = m.Number
		return
	}
	n.answerReads(m.Number, out)
}

// answerReads answers, from the node's current state, all waiting reads whose sequence number is at
// most upTo.
func (n *Node) answerReads(upTo uint64, out *protocols.Effects) {
	for len(n.Reads) > 0 && n.Reads[0].Number <= upTo {
		read := n.Reads[0]
		n.Reads = queue.DropFirst(n.Reads)
		if result, ok := n.Sessions.Query(read.Command); ok {
			out.Reply(read.Client, read.Request, result)
		}
	}
}
