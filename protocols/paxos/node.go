package paxos

import (
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/grayfailure"
)

// Deposed is the kind of note of a leader or candidate that gives up; Text says
// why.
const Deposed protocols.NoteKind = "deposed"

// The Texts of Proposed that give the reason, unless it is a client request.
const (
	noOp = "no-op"       // the slot would stay a hole, or a new configuration is to come into force
	anew = "re-proposed" // another leader left it open
)

// The Texts of Synchronized, that say how a node got what it lacked.
const (
	fromLog      = "log"
	fromSnapshot = "snapshot"
)

// The timers.
const (
	timerTick     = "tick"     // heartbeats, repetitions and time-outs, every half tick
	timerElection = "election" // who tries first to lead is chosen by its range
)

// Step implements protocols.Node. The clock is read for leases, nonces and gray failures.
func (n *Node) Step(now time.Duration, event protocols.Event, out *protocols.Effects) {
	switch e := event.(type) {
	case protocols.Received:
		position, known := n.lookup(e.From)
		if m, ok := e.Message.(message); ok && known && e.From != n.Self && n.heeds(e) && !n.DiskHealth.Stalled {
			m.arrive(n, now, position, out)
		}
	case protocols.Persisted:
		n.onPersisted(now, e.Mark, out)
	case protocols.Requested:
		n.onRequested(now, e, out)
	case protocols.TimerFired:
		switch e.Timer.Name {
		case timerTick:
			n.onTick(now, out)
		case timerElection:
			n.onElection(now, out)
		case grayfailure.ForgetFailuresTimer:
			n.Candidacy = grayfailure.Candidacy{}
		}
	case protocols.Recovered:
		n.onRecovered(now, e.Disk, out)
	case protocols.Disconnected: // whatever was lost is asked for again
	}
	n.flush(out)
	n.checkHealth(now, out)
}

// message is sent between nodes and defines how it is handled on arrival. From is the
// sender's position; a node may send to itself.
type message interface {
	arrive(n *Node, now time.Duration, from int, out *protocols.Effects)
}

// onTick is called every half tick.
func (n *Node) onTick(now time.Duration, out *protocols.Effects) {
	n.tick(out)
	if n.Apart != 0 {
		n.apartOnTick(out)
		return
	}
	n.learnerOnTick(out)
	n.clientsOnTick(now, out)
	if n.DiskHealth.Stalled {
		return
	}
	n.watchForwardedWrites()
	n.leaderOnTick(now, out)
	n.electionOnTick(out)
}

// tick sets the timer of the next half tick.
func (n *Node) tick(out *protocols.Effects) {
	half := n.Options.Tick / 2
	out.SetTimer(protocols.Timer{Name: timerTick}, half, half)
}
