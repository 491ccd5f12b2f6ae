package zkport

import (
	"sync"
	"time"

	"quorumlab/network/server/internal/metric"
	"quorumlab/network/tcp"
	"quorumlab/protocols"
	"quorumlab/protocols/zab"
	"quorumlab/protocols/zookeeper/tree"
)

// nodeStats measures the node's elections, proposals and disk writes for ZooKeeper's metrics. It is
// fed from outside the protocol, which therefore needs no state for monitoring.
type nodeStats struct {
	mu sync.Mutex
	// lookingSince is when the current election began, or zero if there is none.
	lookingSince time.Time
	// followingSince is when the node began to join a leader, or zero if it is not doing that.
	followingSince time.Time
	// leadingSince is when the node became the established leader, or zero if it is not.
	leadingSince time.Time

	lookingCount, proposalCount, commitCount, diffCount, snapCount uint64
	// The proposal sizes are in bytes, and 0 until the node has made a proposal as the current leader.
	lastProposalSize, minProposalSize, maxProposalSize int

	electionTime, followerSyncTime, fsyncTime, snapshotTime metric.Distribution
	// waitingSessions samples, at each commit, the number of sessions that wait for one.
	waitingSessions metric.Distribution
}

// ObserveFsync records how long the node's log took to make a batch of writes durable.
func (p *Port) ObserveFsync(took time.Duration) {
	p.nodeStats.addDuration(&p.nodeStats.fsyncTime, took)
}

// ObserveSnapshot records how long the node took to write a snapshot.
func (p *Port) ObserveSnapshot(took time.Duration) {
	p.nodeStats.addDuration(&p.nodeStats.snapshotTime, took)
}

// addDuration adds an observation to one of the distributions of s.
func (s *nodeStats) addDuration(to *metric.Distribution, took time.Duration) {
	now := time.Now()
	s.mu.Lock()
	defer s.mu.Unlock()
	to.AddDuration(took, now)
}

// observe updates the statistics after a step of the node. A step that only answers a read takes no lock.
func (s *nodeStats) observe(step *tcp.Step, waitingSessions int64) {
	for _, effect := range step.Effects {
		switch e := effect.(type) {
		case protocols.Note:
			s.observeNote(&e, step.At, waitingSessions)
		case protocols.Send:
			switch e.Message.(type) {
			case zab.Diff, zab.Trunc: // ZooKeeper counts everything but a snapshot as a DIFF.
				s.increment(&s.diffCount)
			case zab.Snap:
				s.increment(&s.snapCount)
			}
		}
	}
}

// increment adds one to one of the counters of s.
func (s *nodeStats) increment(counter *uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	*counter++
}

// observeNote updates the statistics from one of the node's reports about itself.
func (s *nodeStats) observeNote(note *protocols.Note, now time.Time, waitingSessions int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch note.Kind {
	case protocols.Role:
		s.changeRole(note.Text, now)
	case protocols.Leading:
		s.leadingSince, s.lastProposalSize, s.minProposalSize, s.maxProposalSize = now, 0, 0, 0
	case protocols.Synchronized:
		if !s.followingSince.IsZero() {
			s.followerSyncTime.AddDuration(now.Sub(s.followingSince), now)
			s.followingSince = time.Time{}
		}
	case protocols.Broadcast:
		forEachWrite(note.Value, s.addProposal)
	case protocols.Delivered:
		s.waitingSessions.Add(uint64(waitingSessions), now)
		if !s.leadingSince.IsZero() {
			forEachWrite(note.Value, func(*tree.Operation) { s.commitCount++ })
		}
	}
}

// changeRole records that the node has entered the named role. The caller holds s.mu.
func (s *nodeStats) changeRole(role string, now time.Time) {
	s.leadingSince, s.followingSince = time.Time{}, time.Time{}
	if role == zab.Looking.String() {
		s.lookingCount++
		if s.lookingSince.IsZero() {
			s.lookingSince = now
		}
		return
	}
	if !s.lookingSince.IsZero() {
		s.electionTime.AddDuration(now.Sub(s.lookingSince), now)
		s.lookingSince = time.Time{}
	}
	if role == zab.FollowingLeader.String() {
		s.followingSince = now
	}
}

// addProposal counts a write that the leader has proposed. The caller holds s.mu.
func (s *nodeStats) addProposal(operation *tree.Operation) {
	size := proposalSize(operation)
	if s.minProposalSize == 0 || size < s.minProposalSize {
		s.minProposalSize = size
	}
	s.proposalCount, s.lastProposalSize, s.maxProposalSize = s.proposalCount+1, size, max(s.maxProposalSize, size)
}

// transactionHeaderBytes is the size of the header of a transaction in ZooKeeper.
const transactionHeaderBytes = 32

// proposalSize returns the size of a write's paths and data, plus a header for each of its parts.
func proposalSize(operation *tree.Operation) int {
	size := transactionHeaderBytes + len(operation.Path) + len(operation.Data)
	for i := range operation.Parts {
		size += proposalSize(&operation.Parts[i])
	}
	return size
}

// entriesOf returns the operations in an entry of the replicated log.
func entriesOf(record any) []tree.Entry {
	if carrier, ok := record.(protocols.CommandCarrier); ok {
		batch, _ := tree.BatchOf(carrier.ClientCommand())
		return batch.Entries
	}
	return nil
}

// forEachWrite calls visit for each operation in an entry of the replicated log, except for syncs.
// ZooKeeper makes one proposal for each of these, whereas this server batches them.
func forEachWrite(record any, visit func(*tree.Operation)) {
	entries := entriesOf(record)
	for i := range entries {
		if operation := &entries[i].Operation; operation.Op != tree.Sync {
			visit(operation)
		}
	}
}

// metrics returns the metrics that the node has in every role.
func (s *nodeStats) metrics(now time.Time) []metric.Metric {
	s.mu.Lock()
	defer s.mu.Unlock()
	return []metric.Metric{
		metric.NewCounter("looking_count", s.lookingCount),
		metric.NewCounter("proposal_count", s.proposalCount),
		metric.NewCounter("commit_count", s.commitCount),
		metric.NewCounter("diff_count", s.diffCount),
		metric.NewCounter("snap_count", s.snapCount),
		s.electionTime.Milliseconds("election_time", now),
		s.followerSyncTime.Milliseconds("follower_sync_time", now),
		s.fsyncTime.Milliseconds("fsynctime", now),
		s.snapshotTime.Milliseconds("snapshottime", now),
		s.waitingSessions.Summary("pending_session_queue_size", now),
	}
}

// leaderMetrics returns the metrics that only an established leader has.
func (s *nodeStats) leaderMetrics(now time.Time) []metric.Metric {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.leadingSince.IsZero() {
		return nil
	}
	size := func(name string, bytes int) metric.Metric {
		if bytes == 0 {
			bytes = -1 // This is ZooKeeper's value before the first proposal.
		}
		return metric.NewGauge(name, bytes)
	}
	return []metric.Metric{
		metric.NewGauge("leader_uptime", now.Sub(s.leadingSince).Milliseconds()),
		size("last_proposal_size", s.lastProposalSize), size("min_proposal_size", s.minProposalSize), size("max_proposal_size", s.maxProposalSize),
	}
}
