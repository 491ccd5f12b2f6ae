package zab

import (
	"fmt"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/grayfailure"
)

// The kinds of note that Zab adds, for people.
const (
	// Left: the node gives up its role; Text says why.
	Left protocols.NoteKind = "left"
	// Elected: fast leader election ended; Slot is the node that it picked.
	Elected protocols.NoteKind = "elected"
	// Mended: the damaged part of the log was restored from peers.
	Mended protocols.NoteKind = "mended"
)

// The timers.
const (
	timerNotification = "notification" // resend the vote
	timerFinalize     = "finalize"     // wait for a better vote
	timerTick         = "tick"         // heartbeats and time-outs
	timerBackoff      = "backoff"      // stand for election after giving way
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
	if g := &n.Leading; g.Epoch != 0 && g.Nonce == 0 {
		g.Nonce = protocols.Nonce(now)
	}
	if n.Unknown != 0 && !n.Halted {
		// It could neither count that member's votes nor reach it.
		n.halt(fmt.Sprintf("node %d is a member, but this node does not know its address: add it to the peers", n.Unknown), out)
	}
	if !n.Halted {
		n.flush(out)
		n.checkHealth(now, out)
	}
}

// Each message between nodes defines how it is handled on arrival. A message that belongs
// to an attempt to follow, or results from one, names the epoch and, until the learner
// serves, the attempt; otherwise the attempt is 0.
type (
	// fromLeader is a message that a leader sends to a learner.
	fromLeader interface {
		of() (epoch Epoch, attempt uint64)
		atLearner(n *Node, out *protocols.Effects)
	}
	// fromLearner is one that a learner sends to its leader.
	fromLearner interface {
		of() (epoch Epoch, attempt uint64)
		atLeader(n *Node, position int, out *protocols.Effects)
	}
	// fromAnybody is a message that precedes or ends an attempt.
	fromAnybody interface {
		arrive(n *Node, position int, out *protocols.Effects)
	}
)

func (n *Node) receive(from protocols.NodeID, message protocols.Message, out *protocols.Effects) {
	position, ok := n.lookup(from)
	if !ok || from == n.Self {
		return
	}
	if n.DiskHealth.Stalled {
		n.receiveWhileStalled(from, message, out)
		return
	}
	switch m := message.(type) {
	case fromLeader:
		epoch, attempt := m.of()
		if n.heard(from, epoch) && (attempt == 0 || attempt == n.Following.Attempt) {
			m.atLearner(n, out)
		}
	case fromLearner:
		epoch, attempt := m.of()
		if l := n.learner(position, epoch); l != nil && (attempt == 0 || attempt == l.Attempt) {
			m.atLeader(n, position, out)
		}
	case fromAnybody:
		m.arrive(n, position, out)
	}
}

// heard reports whether a message comes from the leader that this node follows,
// in its epoch, and if so notes the sign of life.
func (n *Node) heard(from protocols.NodeID, epoch Epoch) bool {
	f := &n.Following
	if !n.learns() || from != f.Leader || epoch != f.Epoch || epoch == 0 {
		return false
	}
	f.Silence = 0
	return true
}

// learner returns the connected learner that a message of this leader's epoch
// comes from, noting the sign of life, or nil.
func (n *Node) learner(position int, epoch Epoch) *Learner {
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

func (n *Node) onTimer(timer protocols.Timer, out *protocols.Effects) {
	switch {
	case timer.Name == timerTick && n.Role == LeadingFollowers:
		n.leaderOnTick(out)
	case timer.Name == timerTick && n.learns():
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
