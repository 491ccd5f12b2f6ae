package raft

import (
	"time"

	"quorumlab/protocols"
)

// An entry may need more than an election timeout to cross a link, and heartbeats wait behind it. So its bytes count as
// heartbeats, and its receiver answers them.

// onReceiving handles the arrival of some bytes of a long message.
func (n *Node) onReceiving(now time.Duration, from protocols.NodeID, out *protocols.Effects) {
	out.Send(from, StillReceiving{Term: n.Meta.Term})
	n.onBytes(now, from, out)
}

// onBytes records that a long message is crossing the link to or from a peer, which is therefore not silent.
func (n *Node) onBytes(now time.Duration, peer protocols.NodeID, out *protocols.Effects) {
	if p := n.progressOf(peer); n.Role == Leader && p != nil {
		p.MissedHeartbeats = 0
		p.CatchUp.OnBytes()
		n.resetCommitWatchdog(p)
		n.Writes.OnBytes(now)
	} else if peer == n.Leader {
		n.followLeader(now, peer, out)
		n.Writes.OnBytes(now)
	}
}
