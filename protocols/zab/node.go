package zab

import (
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/support/grayfailure"
)

// These are the kinds of note (an event that a node reports for traces and checkers) that Zab adds
// to those of package protocols.
const (
	// RoleAbandoned is the kind of trace note that a node emits when it stops leading, following or
	// observing. The note's Text gives the reason.
	RoleAbandoned protocols.NoteKind = "left"
	// Elected is the kind of trace note that a node emits when an election or a handover has chosen
	// a leader. The note's Slot field holds the leader's ID.
	Elected protocols.NoteKind = "elected"
	// LogRepaired is the kind of trace note that a node emits when it has restored the damaged
	// records of its log from peers.
	LogRepaired protocols.NoteKind = "log-repaired"
)

// These are the names of a node's timers.
const (
	timerNotification = "notification" // Resends the node's vote.
	timerFinalize     = "finalize"     // Ends the wait for a better vote.
	timerTick         = "tick"         // Sends heartbeats and counts timeouts.
	timerBackoff      = "backoff"      // Lets a node that failed as a leader vote for itself again.
)

// Step handles one event, such as a message, a timer or a completed disk write, and appends the
// node's reactions to out. Timeouts are counted in timer ticks. now is used only to detect a
// stalled disk or leader, to limit the writes in flight, and to tag each new epoch with a unique value.
func (n *Node) Step(now time.Duration, event protocols.Event, out *protocols.Effects) {
	if n.Halted {
		return
	}
	n.Now = now
	accepted := n.AcceptedEpoch
	current := n.CurrentEpoch
	switch e := event.(type) {
	case protocols.Received:
		n.receive(e.From, e.Message, out)
	case protocols.Receiving:
		n.onReceiving(e, out)
	case protocols.Persisted:
		n.onPersisted(e.Mark, out)
	case protocols.Requested:
		n.onRequested(e, out)
	case protocols.TimerFired:
		n.onTimer(e.Timer, out)
	case protocols.Disconnected:
		n.onDisconnected(e.Peer, out)
	case protocols.Recovered:
		n.onRecovered(e.Disk, out)
	}
	if leading := &n.Leading; leading.Epoch != 0 && leading.Nonce == 0 {
		leading.Nonce = protocols.Nonce(now)
	}
	if !n.Halted {
		n.serveClients(out)
		n.flush(out)
		n.checkHealth(now, out)
		protocols.Assert(n.AcceptedEpoch >= accepted, "the accepted epoch never decreases")
		protocols.Assert(n.CurrentEpoch >= current, "the current epoch never decreases")
		n.assertState()
	}
	n.Now = 0
}

// assertState asserts what holds between any two steps.
func (n *Node) assertState() {
	h := &n.History
	protocols.Assert(n.CurrentEpoch <= n.AcceptedEpoch, "the current epoch has been accepted")
	protocols.Assert(h.First <= h.Applied+1, "only delivered transactions are compacted")
	protocols.Assert(h.Applied < h.nextIndex(), "the log reaches the last delivered transaction")
	protocols.Assert(n.Storage.DurableIndex < h.nextIndex(), "only transactions in the log count as durable")
	protocols.Assert(n.Following.Epoch == 0 || n.Following.Epoch == n.AcceptedEpoch, "a learner follows only the epoch that it has accepted last")
}

// These are the three interfaces through which messages handle their own arrival. Messages between
// a leader and a follower also name their epoch and the number of the follower's attempt to join,
// so that stale ones can be dropped. That number is 0 in messages of the broadcast phase.
type (
	// leaderMessage is a message that a leader sends to a follower or observer.
	leaderMessage interface {
		// epochAndAttempt returns the message's epoch and the number of the receiver's attempt to
		// join the leader, or 0 if it names none. Messages with stale values are dropped.
		epochAndAttempt() (epoch Epoch, attempt uint64)
		// handleAtLearner processes the message at n, a follower or observer of its sender.
		handleAtLearner(n *Node, out *protocols.Effects)
	}
	// learnerMessage is a message that a learner (follower or observer) sends to its leader.
	learnerMessage interface {
		// senderEpochAndAttempt returns the message's epoch and the number of the sender's attempt
		// to join the leader, or 0 if the message carries no such number. Messages with stale
		// values are dropped.
		senderEpochAndAttempt() (epoch Epoch, attempt uint64)
		// handleAtLeader processes the message at the leader n. The sender is n.Nodes[position].
		handleAtLeader(n *Node, position int, out *protocols.Effects)
	}
	// peerMessage is a message that any node may receive, whatever its role and epoch.
	peerMessage interface {
		// handle processes the message at n. The sender is n.Nodes[position].
		handle(n *Node, position int, out *protocols.Effects)
	}
)

// receive dispatches a message to its handler, unless the message is left over from an earlier
// epoch or from an earlier attempt of a follower to join the leader, or is out of order.
func (n *Node) receive(from protocols.NodeID, message protocols.Message, out *protocols.Effects) {
	if from == n.Self || from == 0 || from > protocols.MaxNodeID {
		return
	}
	position := n.addNode(from) // The program around the node decides who may connect.
	if n.DiskHealth.Stalled {
		return
	}
	switch m := message.(type) {
	case leaderMessage:
		epoch, attempt := m.epochAndAttempt()
		if !n.checkFromLeader(from, epoch) || attempt != 0 && attempt != n.Following.Attempt {
			return
		}
		if ok, reason := n.expectsFromLeader(m); !ok {
			n.startLooking(reason, out)
			return
		}
		m.handleAtLearner(n, out)
	case learnerMessage:
		epoch, attempt := m.senderEpochAndAttempt()
		if l := n.checkFromLearner(position, epoch); l != nil && (attempt == 0 || attempt == l.Attempt) && n.expectsFromLearner(l, m) {
			m.handleAtLeader(n, position, out)
		}
	case peerMessage:
		m.handle(n, position, out)
	}
}

// expectsFromLeader reports whether a correct leader could send the message to this follower or
// observer now. The link keeps the order of messages, so any other message shows that the leader or
// the link is faulty. The node must then leave the leader, and reason says why.
func (n *Node) expectsFromLeader(message leaderMessage) (ok bool, reason string) {
	f := &n.Following
	last := n.History.Last()
	switch m := message.(type) {
	case Diff:
		return f.Stage == AwaitingSyncMode && m.Zxid == last, "unexpected DIFF"
	case Trunc:
		return f.Stage == AwaitingSyncMode, "unexpected TRUNC"
	case Snap:
		return f.Stage == AwaitingSyncMode && (m.Zxid > last || n.Diverged) && m.Zxid.Epoch() <= m.Epoch && m.Configuration.isWellFormed(), "unexpected SNAP"
	case NewLeader:
		return f.Stage == ReceivingHistory && m.Zxid == last, "unexpected NEWLEADER"
	case UpToDate:
		return f.Stage == NewLeaderAcked && n.Phase == Synchronization && m.Committed <= last, "unexpected UPTODATE"
	case Propose:
		return f.Stage >= ReceivingHistory && canFollow(m.Transaction, last, m.Epoch), "unexpected PROPOSAL"
	case Inform:
		return f.Stage >= PersistingHistory && canFollow(m.Transaction, last, m.Epoch), "unexpected INFORM"
	case InformAndActivate:
		return n.expectsFromLeader(Inform(m))
	case Commit:
		return f.Stage >= PersistingHistory && m.Zxid <= last, "unexpected COMMIT"
	case CommitAndActivate:
		return n.expectsFromLeader(Commit(m))
	case ReadIndexReply:
		return n.Phase == Broadcast && m.Zxid <= f.Committed, "unexpected read index"
	case HandOver:
		_, isKnown := n.positionOf(m.Leader)
		return n.Phase == Broadcast && isKnown, "unexpected handover"
	}
	return true, ""
}

// expectsFromLearner reports whether this leader is waiting for the message, if that is a reply of
// the follower or observer l. A reply to nothing is ignored.
func (n *Node) expectsFromLearner(l *Learner, message learnerMessage) bool {
	switch m := message.(type) {
	case AckEpoch:
		return l.Stage == LeaderInfoSent
	case SnapNext:
		return (l.Stage == SendingSnapshot && m.Zxid == 0 || l.Stage == NewLeaderSent) && m.Zxid <= n.History.Last()
	case AckNewLeader:
		return l.Stage == NewLeaderSent && m.Zxid <= n.History.Last()
	case Pong:
		return l.Stage >= NewLeaderSent && l.AnsweredRound < m.Round && m.Round <= n.Leading.Round && m.Zxid <= n.History.Last()
	}
	return true
}

// checkFromLeader reports whether sender is this node's current leader and epoch is that leader's
// epoch. Any message of the leader restarts the timeout after which this node would give it up.
func (n *Node) checkFromLeader(sender protocols.NodeID, epoch Epoch) bool {
	f := &n.Following
	if !n.isLearner() || sender != f.Leader {
		return false
	}
	f.SilentTicks = 0
	return epoch == f.Epoch && epoch != 0
}

// checkFromLearner validates a message that the leader has received from a learner (a follower or
// observer), n.Nodes[position]. epoch is the epoch in the message. The function postpones the
// sender's timeout and returns the leader's record of the sender. It returns nil if the sender is
// not connected, or if this node is not the leader of that epoch.
func (n *Node) checkFromLearner(position int, epoch Epoch) *Learner {
	if n.Role != LeadingFollowers || epoch != n.Leading.Epoch || epoch == 0 {
		return nil
	}
	l := &n.Leading.Learners[position]
	if l.Stage == 0 {
		return nil
	}
	l.HeardTick = n.Leading.HalfTicks / 2
	return l
}

// onTimer passes a timer that has fired to its handler. It ignores a timer that is left over from a
// role that the node no longer has, or from a wait that has ended.
func (n *Node) onTimer(timer protocols.Timer, out *protocols.Effects) {
	switch {
	case timer.Name == timerTick && n.Role == LeadingFollowers:
		n.leaderOnTick(out)
	case timer.Name == timerTick && n.isLearner():
		n.followerOnTick(out)
	case timer.Name == timerNotification && n.Role == Looking:
		n.onNotificationTimeout(out)
	case timer.Name == timerFinalize && n.Role == Looking && n.Election.Finalizing:
		n.onFinalizeTimeout(out)
	case timer.Name == timerBackoff:
		n.onBackoffTimeout(out)
	case timer.Name == grayfailure.ForgetFailuresTimer:
		n.Candidacy = grayfailure.Candidacy{}
	}
}
