package paxos

import (
	"quorumlab/protocols"
	"quorumlab/protocols/internal/catchup"
)

// A few large commands can keep links and disks busy for seconds. So few are in progress at a time,
// and an attempt to lead is given the time it needs.

// maxOpenBytes limits the total size of the values that are proposed but not yet applied. At this size the leader stops proposing.
const maxOpenBytes = 16 << 20

// stageTimeout returns how many heartbeat intervals a candidate may spend on one stage of becoming
// the leader (pre-vote, phase 1, or finishing earlier leaders' slots).
func (n *Node) stageTimeout() uint64 { return n.Proposer.Timeout + n.Grace.Intervals }

// extendGrace lengthens the timeouts for a new ballot, if it has to transmit large values.
func (n *Node) extendGrace() {
	n.Grace.Observe(catchup.Bytes(n.Log.valuesBetween(n.Chosen, n.Log.nextSlot()-1)))
	n.Grace.Extend(n.Options.ElectionTimeout, n.Options.duration(1))
}

// graceOnTick shortens the grace period while the node is the established leader, or hears a leader.
func (n *Node) graceOnTick() {
	hearsLeader := n.Leader != 0 && n.Leader != n.Self && n.Silence == 0
	if hearsLeader || n.isLeader() {
		n.Grace.Shorten()
	}
}

// silenceTimeout returns the number of heartbeat intervals after which a silent leader is presumed dead.
func (n *Node) silenceTimeout() uint64 { return n.Options.ElectionTimeout + n.Grace.Intervals }

// onValueApplied updates the leader's bookkeeping after a value has been applied. It subtracts the
// value's size from the count of bytes that are proposed but not yet applied.
//
// It also restarts the timeout within which a new leader must finish the slots that earlier leaders left
// undecided. The next ballot would have to collect their values again.
func (n *Node) onValueApplied(value protocols.Record) {
	n.Proposer.OpenBytes -= catchup.SizeOf(value)
	n.Proposer.Age = 0
}
