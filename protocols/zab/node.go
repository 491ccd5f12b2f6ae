package zab

import (
	"fmt"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/grayfailure"
)

// These are the kinds of note that Zab adds to those of package protocols.
const (
	// RoleAbandoned notes that the node stops leading, following or observing. Text gives the
	// reason.
	RoleAbandoned protocols.NoteKind = "left"
	// Elected notes that an election or handover has chosen a leader. Slot is the leader's ID.
	Elected protocols.NoteKind = "elected"
	// LogRepaired notes that the damaged records of the log were restored from peers.
	LogRepaired protocols.NoteKind = "log-repaired"
)

// These are the names of a node's timers.
const (
	timerNotification = "notification" // Resends the node's vote.
	timerFinalize     = "finalize"     // Ends the wait for a better vote.
	timerTick         = "tick"         // Sends heartbeats and counts timeouts.
	timerBackoff      = "backoff"      // Lets a node that backed off vote for itself again.
)

// Step implements protocols.Node. Zab's timeouts count timers; it uses the clock only to make a
// nonce and to detect gray failures.
func (n *Node) Step(now time.Duration, event protocols.Event, out *protocols.Effects) {
	if n.Halted {
		return
	}
	switch e := event.(type) {
	case protocols.Received:
		n.receive(e.From, e.Message, out)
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
	if n.UnknownMember != 0 && !n.Halted {
		// The node could neither count that member's votes nor reach it.
		n.halt(fmt.Sprintf("node %d is a member, but this node does not know its address: add it to the peers", n.UnknownMember), out)
	}
	if !n.Halted {
		n.flush(out)
		n.checkHealth(now, out)
	}
}

// Each message type handles its own arrival, through one of these three interfaces. The method
// epochAndAttempt returns the epoch and the attempt that a message belongs to, so that stale
// messages can be dropped. The attempt is 0 in messages of the broadcast phase.
type (
	// leaderMessage is a message that a leader sends to a learner.
	leaderMessage interface {
		epochAndAttempt() (epoch Epoch, attempt uint64)
		handleAtLearner(n *Node, out *protocols.Effects)
	}
	// learnerMessage is a message that a learner sends to its leader.
	learnerMessage interface {
		of() (epoch Epoch, attempt uint64)
		handleAtLeader(n *Node, position int, out *protocols.Effects)
	}
	// peerMessage is a message that any node may receive, whatever its role and epoch.
	peerMessage interface {
		handle(n *Node, position int, out *protocols.Effects)
	}
)

// receive dispatches a message to its handler, unless the message belongs to an earlier epoch or
// attempt.
func (n *Node) receive(from protocols.NodeID, message protocols.Message, out *protocols.Effects) {
	position, ok := n.positionOf(from)
	if !ok || from == n.Self {
		return
	}
	if n.DiskHealth.Stalled {
		n.receiveWhileStalled(from, message, out)
		return
	}
	switch m := message.(type) {
	case leaderMessage:
		epoch, attempt := m.epochAndAttempt()
		if n.checkFromLeader(from, epoch) && (attempt == 0 || attempt == n.Following.Attempt) {
			m.handleAtLearner(n, out)
		}
	case learnerMessage:
		epoch, attempt := m.of()
		if l := n.checkFromLearner(position, epoch); l != nil && (attempt == 0 || attempt == l.Attempt) {
			m.handleAtLeader(n, position, out)
		}
	case peerMessage:
		m.handle(n, position, out)
	}
}

// checkFromLeader reports whether a message from the given node and epoch comes from this node's
// current leader. If so, it resets the leader's timeout.
func (n *Node) checkFromLeader(from protocols.NodeID, epoch Epoch) bool {
	f := &n.Following
	if !n.isLearner() || from != f.Leader || epoch != f.Epoch || epoch == 0 {
		return false
	}
	f.SilentTicks = 0
	return true
}

// checkFromLearner returns the connected learner at position and extends its deadline. It returns
// nil if that learner is not connected, or if this node does not lead epoch.
func (n *Node) checkFromLearner(position int, epoch Epoch) *Learner {
	if n.Role != LeadingFollowers || epoch != n.Leading.Epoch || epoch == 0 {
		return nil
	}
	l := &n.Leading.Learners[position]
	if l.Stage == 0 {
		return nil
	}
	l.Deadline = n.Leading.HalfTicks/2 + n.Options.SyncLimit
	if l.Stage < Serving {
		l.Deadline += n.Options.InitLimit
	}
	return l
}

// onTimer dispatches a timer to its handler, unless the timer belongs to an earlier role.
func (n *Node) onTimer(timer protocols.Timer, out *protocols.Effects) {
	switch {
	case timer.Name == timerTick && n.Role == LeadingFollowers:
		n.leaderOnTick(out)
	case timer.Name == timerTick && n.isLearner():
		n.followerOnTick(out)
	case timer.Name == timerNotification && n.Role == Looking:
		n.onNotificationTimeout(out)
	case timer.Name == timerFinalize && n.Role == Looking:
		n.onFinalizeTimeout(out)
	case timer.Name == timerBackoff:
		n.onBackoffTimeout(out)
	case timer.Name == grayfailure.ForgetFailuresTimer:
		n.Candidacy = grayfailure.Candidacy{}
	}
}
