package zookeeper

import (
	"quorumlab/protocols/grayfailure"
	"quorumlab/protocols/zookeeper/tree"
)

// A follower forwards its batches to the leader without going through the replicator, so the
// replicator cannot notice that large batches never arrive. The server reports this gray failure to
// it.

// watchSubmittedBatch tells the replicator's gray-failure detector the size of the batch in flight.
// A follower calls it at every tick.
func (s *Server) watchSubmittedBatch() {
	if reporter, ok := s.Replicator.(grayfailure.StarvationReporter); ok {
		reporter.ForwardedWrites().OnTick(s.Leader, sizeOfEntries(s.Queue[:s.InFlight]))
	}
}

// recordApplied tells the replicator's gray-failure detector that entries submitted by this server
// have been applied.
func (s *Server) recordApplied(entries []tree.Entry) {
	if reporter, ok := s.Replicator.(grayfailure.StarvationReporter); ok && len(entries) > 0 {
		reporter.ForwardedWrites().OnApplied(sizeOfEntries(entries))
	}
}

// sizeOfEntries returns the approximate size of the entries in bytes.
func sizeOfEntries(entries []tree.Entry) int { return tree.Batch{Entries: entries}.Size() }
