package zookeeper

import "quorumlab/protocols/zookeeper/tree"

// A follower forwards its batches to the leader without going through the replicator, so the
// replicator cannot notice that large batches never arrive. The server reports this gray failure to
// it.

// watchSubmittedBatch tells the consensus node the size of the oldest batch that this follower has
// forwarded to the leader and that is still uncommitted. A follower calls it at every tick. The consensus
// node can then detect that large writes get lost although the leader's heartbeats arrive.
func (s *Server) watchSubmittedBatch() {
	if len(s.InFlight) > 0 {
		s.writes().Starvation.OnTick(s.Leader, sizeOfEntries(s.Queue[:s.InFlight[0]]))
	}
}

// sizeOfEntries returns the approximate size in bytes of a list of operations that are to be
// replicated.
func sizeOfEntries(entries []tree.Entry) int { return tree.Batch{Entries: entries}.Size() }
