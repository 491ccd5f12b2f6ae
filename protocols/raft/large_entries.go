package raft

import (
	"time"

	"quorumlab/protocols/kv"
)

// If an entry needs more than an election timeout to cross a link, its term is over when it arrives, so it is
// discarded. The next leader sends it again. To end that, each such term lengthens the timeouts (flow.Grace).

// observeSizes records that the next leader may have to send the given entries. Their total size does
// not matter, because batches adapt to the link.
func (n *Node) observeSizes(entries []Entry) {
	for i := range entries {
		n.Grace.Observe(kv.SizeOf(entries[i].Value))
	}
}

// extendGrace lengthens the timeouts for a new term, if its leader has to send a large entry. The node's own
// entries count only if it is the candidate. As a follower it need not wait for them, and may be the only one
// that can replace a leader who keeps failing.
func (n *Node) extendGrace(candidate Server) {
	if candidate == n.Self {
		n.observeSizes(n.Log.entriesAfter(n.CommitIndex))
	}
	n.Grace.Extend(n.Options.ElectionTicks, n.Options.Tick)
}

// shortenGrace runs at each heartbeat, and shortens the timeouts once the leader has committed an entry.
func (n *Node) shortenGrace() {
	if n.Log.positionAt(n.CommitIndex).Term == n.Meta.Term {
		n.Grace.Shorten()
	}
}

// gracePeriod returns the time that is added to the timeouts.
func (n *Node) gracePeriod() time.Duration { return time.Duration(n.Grace.Intervals) * n.Options.Tick }

// silenceTicks returns the number of ticks after which a leader presumes that a silent server is down.
func (n *Node) silenceTicks() uint64 { return n.Options.ElectionTicks + n.Grace.Intervals }
