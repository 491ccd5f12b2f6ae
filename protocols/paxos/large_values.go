package paxos

import (
	"cmp"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/internal/catchup"
	"quorumlab/protocols/support/grayfailure"
)

// A few large commands can keep links and disks busy for seconds. So few are in progress at a time. Heartbeats
// wait behind such a command, so its bytes count as heartbeats, and its receiver answers them.

// maxOpenBytes limits the total size of the values that are proposed but not yet applied. At this size the leader stops proposing.
const maxOpenBytes = 16 << 20

// onReceiving handles the arrival of some bytes of a long message from n.Nodes[from]. A candidate sends no
// heartbeats yet, so it tells all nodes that its attempt goes on.
func (n *Node) onReceiving(now time.Duration, from int, out *protocols.Effects) {
	receivers := bit(from)
	if n.Proposer.Stage == Preparing {
		receivers = allNodes
	}
	n.broadcast(receivers, StillReceiving{}, out)
	n.onBytes(now, from, out)
}

// handle records that n.Nodes[from] is receiving a long message.
func (StillReceiving) handle(n *Node, now time.Duration, from int, out *protocols.Effects) {
	n.onBytes(now, from, out)
}

// onBytes records that a long message is crossing a link of n.Nodes[peer], which is therefore not silent.
func (n *Node) onBytes(now time.Duration, peer int, out *protocols.Effects) {
	if r := n.receiverAt(peer); r != nil {
		r.OnBytes()
	}
	switch proposer := &n.Proposer; {
	case proposer.Stage >= Preparing:
		proposer.Silence[peer] = 0
		n.Writes.OnBytes(now)
		if n.openSlotVoters()&bit(peer) != 0 {
			proposer.Age = 0
			proposer.Progress = grayfailure.Watchdog{}
		}
	case proposer.Stage == 0 && n.Nodes[peer] == cmp.Or(n.Leader, n.Promised.Leader()) && !n.IsSuccessor:
		n.resetElectionTimer(out)
		n.Writes.OnBytes(now)
	}
}

// onValueApplied updates the leader's bookkeeping after a value has been applied. It subtracts the
// value's size from the count of bytes that are proposed but not yet applied.
//
// It also restarts the timeout within which a new leader must finish the slots that earlier leaders left
// undecided. The next ballot would have to collect their values again.
func (n *Node) onValueApplied(value protocols.Record) {
	n.Proposer.OpenBytes -= catchup.SizeOf(value)
	n.Proposer.Age = 0
}
