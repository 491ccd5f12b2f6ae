package external

import (
	"math/bits"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/support/guest"
)

// Faults find most if they aim at the leader. A program that is being marked could dodge them if it named its leader itself, so
// the lab infers that from the traffic. In any protocol with a leader, that node broadcasts, hears from a majority, and soon
// broadcasts again. A wrong guess only makes a fault less likely to find a bug.

// roundTime is the longest time between two broadcasts of a leader. One broadcast may take as long, because each peer may have a
// timer of its own. It is shorter than a usual election timeout, so that a candidate which tries again does not count.
const roundTime = 250 * time.Millisecond

// roundTracker follows the broadcasts of one node. Its times are uptimes of the program, and each set has one bit for each peer.
type roundTracker struct {
	// Addressed holds the receivers of the broadcast that began at SendingSince.
	Addressed    uint64
	SendingSince time.Duration
	// Heard holds the peers that have sent a message since the last complete broadcast.
	Heard uint64
	// RoundEnds is when that broadcast stops counting as the start of a round.
	RoundEnds time.Duration
	// LeadsUntil is when the node stops counting as a leader, unless it completes another round.
	LeadsUntil time.Duration
}

// onReceive records a message from a peer.
func (t *roundTracker) onReceive(peer protocols.NodeID) { t.Heard |= 1 << (peer - 1) }

// onSend records a message to a peer in a cluster of the given size. It reports whether the node has thereby become the presumed leader.
func (t *roundTracker) onSend(now time.Duration, peer protocols.NodeID, nodes int) bool {
	if t.Addressed == 0 || now > t.SendingSince+roundTime {
		t.Addressed = 0
		t.SendingSince = now
	}
	t.Addressed |= 1 << (peer - 1)
	if bits.OnesCount64(t.Addressed) < nodes-1 {
		return false
	}
	endsRound := now < t.RoundEnds && bits.OnesCount64(t.Heard) >= nodes/2
	hasLed := now < t.LeadsUntil
	*t = roundTracker{RoundEnds: now + roundTime, LeadsUntil: t.LeadsUntil}
	if endsRound {
		t.LeadsUntil = now + roundTime
	}
	return endsRound && !hasLed
}

// trackRounds is called when the program has sent a message to another node.
func (n *programNode) trackRounds(to protocols.NodeID, out *protocols.Effects) {
	if c := n.cluster(); c.PresumesLeader && int(to) <= len(c.Names) && n.Rounds.onSend(n.Uptime, to, len(c.Names)) {
		out.Note(protocols.Note{Kind: guest.PresumedLeader})
	}
}
