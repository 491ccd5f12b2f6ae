package zookeeper

import (
	"quorumlab/protocols/grayfailure"
	"quorumlab/protocols/zookeeper/tree"
)

// A follower submits its batches to the leader past the replicator, which therefore cannot notice
// that large ones never arrive. The server notices it on the replicator's behalf.

// watchSubmittedBatch runs at every tick of a follower.
func (s *Server) watchSubmittedBatch() {
	if reporter, ok := s.Replicator.(grayfailure.StarvationReporter); ok {
		reporter.ForwardedWrites().OnTick(s.Leader, sizeOfEntries(s.Queue[:s.InFlight]))
	}
}

// recordApplied takes the entries of this server that have come back through the log.
func (s *Server) recordApplied(entries []tree.Entry) {
	if reporter, ok := s.Replicator.(grayfailure.StarvationReporter); ok && len(entries) > 0 {
		reporter.ForwardedWrites().OnApplied(sizeOfEntries(entries))
	}
}

func sizeOfEntries(entries []tree.Entry) int { return tree.Batch{Entries: entries}.Size() }
