package paxos

import (
	"quorumlab/protocols"
	"quorumlab/protocols/kv"
)

// A few large commands can keep links and disks busy for seconds. If they were resent as
// often as small ones during that time, nothing else would get done, and the overload would
// persist after the clients are gone (Bronson, Aghayev, Charapko, Zhu, "Metastable failures
// in distributed systems", HotOS 2021). So large commands are resent less often; few are in
// flight at a time, or the heartbeats behind them would be late; and an attempt to lead is
// given the time it needs.

// maxBatchBytes is the total size of commands at which a message takes no more of them, so that it
// fits in a transport frame.
const maxBatchBytes = 256 << 10

// sizeOf returns the approximate size of a value in bytes.
func sizeOf(value protocols.Record) int {
	if carrier, ok := value.(protocols.CommandCarrier); ok {
		return kv.SizeOf(carrier.ClientCommand())
	}
	return 0
}

// These constants limit how much data a leader has in flight, and scale its timeouts to that
// amount.
const (
	// maxOpenBytes limits the total size of the values that are proposed but not yet applied. At
	// this size the leader stops proposing.
	maxOpenBytes = 16 << 20
	// minBytesPerHalfTick is the throughput, in bytes per heartbeat interval, that disks and links
	// are assumed to reach in the worst case.
	minBytesPerHalfTick = 64 << 10
)

// resendInterval returns the number of heartbeat intervals between retransmissions of a value that
// is bytes long.
func resendInterval(bytes int) uint64 { return 1 + uint64(bytes/maxBatchBytes) }

// shouldForward reports whether a client's pending write should be forwarded to the leader now, for
// the first time or as a retransmission. A command without a session is never retransmitted,
// because every copy would be executed.
func (n *Node) shouldForward(w *PendingWrite) bool {
	if !w.Submitted {
		return true
	}
	if n.starvedBytes() > 0 {
		return false // On a stream the command would block the report of its loss.
	}
	pause := resendInterval(kv.SizeOf(w.Command))
	return w.Client != 0 && (w.Age%pause == 0 || pause > 1 && w.ForwardedTo != n.Leader)
}

// openBytes returns the total size of the values that this node has accepted but not yet applied.
func (n *Node) openBytes() (bytes int) {
	for slot := max(n.Chosen+1, n.Log.First); slot < n.Log.nextSlot(); slot++ {
		if e := n.Log.entryAt(slot); e != nil {
			bytes += sizeOf(e.Value)
		}
	}
	return bytes
}

// stageTimeout returns how many heartbeat intervals a candidate may spend on one stage of becoming
// the leader (pre-vote, phase 1, or finishing earlier leaders' slots). The timeout grows with the
// size of the values that are accepted but not yet applied.
func (n *Node) stageTimeout() uint64 {
	return n.Proposer.Timeout + uint64(n.Proposer.OpenBytes/minBytesPerHalfTick)
}

// onValueApplied updates the leader's bookkeeping after a value has been applied. It subtracts the
// value's size from the count of bytes that are proposed but not yet applied.
//
// If the value is large, it also restarts the timeout within which a new leader must finish the
// slots that earlier leaders left undecided. Large values are slow to replicate, and must not make
// a working leader time out.
func (n *Node) onValueApplied(value protocols.Record) {
	proposer := &n.Proposer
	bytes := sizeOf(value)
	proposer.OpenBytes -= bytes
	if bytes >= minBytesPerHalfTick {
		proposer.Age = 0
	}
}
