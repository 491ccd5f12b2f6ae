package paxos

import (
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/support/grayfailure"
)

// Deposed is the kind of trace note that a leader or candidate emits when it steps down. The note's
// text gives the reason.
const Deposed protocols.NoteKind = "deposed"

// These texts explain in the trace why a leader proposes a value that does not come from a client's
// request.
const (
	textNoop       = "no-op"       // fills a slot that would otherwise stay empty
	textReproposed = "re-proposed" // an earlier leader left the slot undecided
)

// These texts say in the trace how a lagging node caught up: from another node's log, or from a
// snapshot.
const (
	// textFromLog says in the trace that a lagging node caught up from another node's log.
	textFromLog = "log"
	// textFromSnapshot says in the trace that a lagging node caught up from a snapshot.
	textFromSnapshot = "snapshot"
)

// The names of the timers.
const (
	timerTick     = "tick"     // fires every half tick, for heartbeats, retransmissions and timeouts
	timerElection = "election" // fires after a random delay, and starts an attempt to lead
)

// Step handles one event, such as a message, a timer or a completed disk write, and appends the
// node's reactions to out. Timeouts are counted in timer ticks. The current time is used only for
// leases and flow control, to give each ballot a unique nonce, and to detect a stalled disk or leader.
func (n *Node) Step(now time.Duration, event protocols.Event, out *protocols.Effects) {
	promised := n.Promised
	chosen := n.Chosen
	hadDiverged := n.DivergedFrom != 0
	switch e := event.(type) {
	case protocols.Received:
		position, known := n.positionOf(e.From)
		if m, ok := e.Message.(message); ok && known && e.From != n.Self && n.shouldHandle(e) && !n.DiskHealth.Stalled && n.isWellFormed(e.Message) {
			m.handle(n, now, position, out)
		}
	case protocols.Receiving:
		if position, known := n.positionOf(e.From); known && !n.DiskHealth.Stalled {
			n.onReceiving(now, position, out)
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
			n.onElectionTimer(now, out)
		case grayfailure.ForgetFailuresTimer:
			n.Candidacy = grayfailure.Candidacy{}
		}
	case protocols.Recovered:
		n.onRecovered(now, e.Disk, out)
	case protocols.Disconnected: // Lost messages are retransmitted on a later tick.
		n.onDisconnected(e.Peer)
	}
	if n.DivergedFrom == 0 {
		n.serveClients(now, out)
	}
	n.flush(out)
	n.checkHealth(now, out)
	protocols.Assert(n.Promised >= promised, "the promised ballot never decreases")
	protocols.Assert(n.Chosen >= chosen || hadDiverged, "a chosen slot stays chosen")
	n.assertProposer()
}

// assertProposer asserts what holds for a candidate or leader between any two steps.
func (n *Node) assertProposer() {
	proposer := &n.Proposer
	if proposer.Stage < Preparing {
		return
	}
	protocols.Assert(proposer.Ballot == n.Promised, "a proposer has promised its own ballot, and no higher one")
	protocols.Assert(n.DivergedFrom == 0, "a node whose log has diverged does not lead")
	if proposer.Stage == Preparing {
		return
	}
	protocols.Assert(proposer.Next == n.Chosen+1+uint64(len(proposer.Open)), "a leader's open slots follow the chosen ones without a gap")
	protocols.Assert(len(proposer.Inherited) == 0 || proposer.Inherited[0].Slot >= proposer.Next, "a leader skips no value that a promise has reported")
}

// message is implemented by every message between Paxos nodes.
type message interface {
	// handle processes the message at the receiver n. The sender is n.Nodes[from], which may be n
	// itself.
	handle(n *Node, now time.Duration, from int, out *protocols.Effects)
}

// onTick drives the node's periodic work: catching up, retrying client requests, sending heartbeats
// and detecting a failed leader. It runs once per heartbeat interval. That interval is half of
// Config.Tick, the unit in which timeouts are configured.
func (n *Node) onTick(now time.Duration, out *protocols.Effects) {
	n.setTickTimer(out)
	if n.DivergedFrom != 0 {
		n.divergedOnTick(out)
		return
	}
	n.learnerOnTick(out)
	n.clientsOnTick(now, out)
	if n.DiskHealth.Stalled {
		return
	}
	n.leaderOnTick(now, out)
	n.electionOnTick(now, out)
}

// setTickTimer sets the timer for the node's periodic work to fire in half a tick, which is the
// heartbeat interval.
func (n *Node) setTickTimer(out *protocols.Effects) {
	half := n.Options.Tick / 2
	out.SetTimer(protocols.Timer{Name: timerTick}, half, half)
}

// allNodes is the bit set that contains every node. Bit i stands for Node.Nodes[i].
const allNodes = ^uint64(0)

// broadcast sends message to each node in receivers except this node. receivers is a bit set in
// which bit i stands for n.Nodes[i].
func (n *Node) broadcast(receivers uint64, message protocols.Message, out *protocols.Effects) {
	for p, id := range n.Nodes {
		if p != n.Position && receivers&bit(p) != 0 {
			out.Send(id, message)
		}
	}
}
