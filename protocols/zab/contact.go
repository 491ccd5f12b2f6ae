package zab

import (
	"time"

	"quorumlab/protocols"
)

// A ZooKeeper server may serve its clients only while it knows that no other leader was established until recently.
// It learns that from rounds of pings, which wait behind a long message. The arrival of StillReceiving proves nothing, because
// that may have been delayed. But each says how much later it was sent than the one before, or than the answer to the
// ping before the long message.

// Contact is a lower bound on the time until which a learner has followed its leader, by the leader's clock.
type Contact struct {
	// Round is the round of pings that is being timed, or 0.
	Round uint64
	// PingedAt is when that round was sent.
	PingedAt time.Duration
	// Until is the bound.
	Until time.Duration
	// IsKnown is false until a timed round has been answered.
	IsKnown bool
}

// onPing times the given round, unless an earlier one is being timed.
func (c *Contact) onPing(now time.Duration, round uint64) {
	if c.Round == 0 {
		c.Round, c.PingedAt = round, now
	}
}

// onPong records that the learner has answered the given round.
func (c *Contact) onPong(round uint64) {
	if c.Round != 0 && round >= c.Round {
		if !c.IsKnown || c.Until < c.PingedAt {
			c.Until = c.PingedAt
		}
		*c = Contact{Until: c.Until, IsKnown: true}
	}
}

// HasLedSince reports whether this node leads, and a quorum is known to have followed it at the given time or later.
func (n *Node) HasLedSince(since time.Duration) bool {
	return n.Role == LeadingFollowers && n.Phase == Broadcast && n.hasQuorum(func(p int) bool {
		c := &n.Leading.Learners[p].Contact
		return p == n.Position || c.IsKnown && c.Until >= since
	})
}

// handle records that n.Nodes[position] is receiving a long message from this node.
func (m StillReceiving) handle(n *Node, position int, _ *protocols.Effects) {
	if n.onBytes(position, m.Epoch) && n.Role == LeadingFollowers {
		if c := &n.Leading.Learners[position].Contact; c.IsKnown {
			c.Until = min(c.Until+m.Elapsed, n.Now)
		}
	}
}
