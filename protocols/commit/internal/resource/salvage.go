package resource

import (
	"maps"
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/commit"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/support/restore"
)

// Salvage loads what is readable on a disk into the empty store s. It takes no locks, so s can only be read.
func (s *Store) Salvage(disk protocols.Disk) {
	if snapshot, ok := disk.Snapshot.(Snapshot); ok {
		s.restore(snapshot)
	}
	var beforeGap []Branch // Their decisions may have been in the unreadable records.
	for i, record := range disk.Log {
		if record == nil {
			s.skipLostRestore(disk.Log[i:])
			beforeGap = s.PreparedBranches()
		}
		branch := branchIn(record)
		s.inferDecisions(beforeGap, &branch)
		for _, image := range branch.Images { // It shows a lost write, whatever becomes of its own transaction.
			s.setValue(image.Key, image.Before)
		}
		s.replay(record, &Recovered{})
	}
}

// branchIn returns the branch that a record holds, or the zero value.
func branchIn(record protocols.Record) Branch {
	switch r := record.(type) {
	case Prepared:
		return r.Branch
	case OnePhase:
		return r.Branch
	}
	return Branch{}
}

// LockedKeys implements commit.Shard.
func LockedKeys(record protocols.Record) []string { return branchIn(record).Exclusive }

// LastWrites implements commit.Shard.
func LastWrites(disk protocols.Disk) map[string]uint64 {
	indices := map[string]uint64{}
	for i, record := range disk.Log {
		for _, image := range branchIn(record).Images {
			indices[image.Key] = max(disk.First, 1) + uint64(i)
		}
	}
	return indices
}

// inferDecisions resolves those of the earlier branches that change a key which the later one changes too. They have
// given up their locks, and the later before image shows whether they have committed.
func (s *Store) inferDecisions(earlier []Branch, later *Branch) {
	for i := range earlier {
		id := earlier[i].Transaction
		for _, image := range s.Branches[id].Images {
			at := slices.IndexFunc(later.Images, func(other Image) bool { return other.Key == image.Key })
			if at < 0 || id == later.Transaction {
				continue
			}
			if later.Images[at].Before == image.Before {
				s.Resolve(id, Abort)
			} else {
				s.Resolve(id, Commit)
			}
			break
		}
	}
}

// Contents returns what the store of the given node holds.
func (s *Store) Contents(self protocols.NodeID) commit.Contents {
	c := commit.Contents{Values: s.Committed.Values, Outcomes: map[uint64]string{}, Guesses: map[uint64]string{}}
	addOutcomes(c.Outcomes, s.Finished)
	for _, h := range s.SortedHeuristics() {
		c.Guesses[uint64(h.Transaction)] = string(h.Local)
	}
	for _, branch := range s.PreparedBranches() {
		part := commit.PreparedWrites{Transaction: uint64(branch.Transaction), Node: self}
		for _, image := range branch.Images {
			write := kv.Command{Op: kv.Delete, Key: image.Key}
			if image.After.Present {
				write = kv.Command{Op: kv.Put, Key: image.Key, Value: image.After.Text}
			}
			part.Writes = append(part.Writes, write)
		}
		if share, isRestore := branch.Restore.(restore.Part); isRestore {
			values := s.restoredKeys(share)
			for _, key := range slices.Sorted(maps.Keys(values)) {
				part.Writes = append(part.Writes, kv.Command{Op: kv.Put, Key: key, Value: values[key]})
			}
		}
		if len(part.Writes) > 0 {
			c.Prepared = append(c.Prepared, part)
		}
	}
	return c
}

// A DecisionRecord is a log record or a checkpoint of a commit protocol that holds decisions.
type DecisionRecord interface {
	// LoggedDecisions returns them by transaction.
	LoggedDecisions() map[ID]Decision
}

// LoggedOutcomes implements commit.Shard.
func LoggedOutcomes(disk protocols.Disk) map[uint64]string {
	outcomes := map[uint64]string{}
	snapshot, _ := disk.Snapshot.(Snapshot)
	addOutcomes(outcomes, snapshot.Finished)
	for _, record := range append([]protocols.Record{snapshot.OwnCheckpoint()}, disk.Log...) {
		switch r := record.(type) {
		case Resolved:
			if !r.Heuristic && r.Decision.IsFinal() {
				outcomes[uint64(r.Transaction)] = string(r.Decision)
			}
		case DecisionRecord:
			addOutcomes(outcomes, r.LoggedDecisions())
		}
	}
	return outcomes
}

// A WritersRecord is a log record that names nodes which must log a vote on a transaction before it commits.
type WritersRecord interface {
	// LoggedWriters returns the transaction and those nodes.
	LoggedWriters() (ID, []protocols.NodeID)
}

// LoggedWriters implements WritersRecord. Only two-phase commit names them here.
func (r Prepared) LoggedWriters() (ID, []protocols.NodeID) {
	return r.Branch.Transaction, r.Branch.Writers
}

// A VoteRecord is a log record or a checkpoint that holds the votes of a node without a prepared branch.
type VoteRecord interface {
	// HasVoteOn reports whether it holds one on the transaction.
	HasVoteOn(ID) bool
}

// IsBehind implements commit.Shard for the given node.
func IsBehind(node protocols.NodeID, own, peer protocols.Disk) bool {
	outcomes := LoggedOutcomes(peer)
	for _, record := range slices.Backward(peer.Log) {
		if r, namesWriters := record.(WritersRecord); namesWriters {
			if id, writers := r.LoggedWriters(); slices.Contains(writers, node) && outcomes[uint64(id)] == protocols.Commit {
				snapshot, _ := own.Snapshot.(Snapshot)
				return !IsPrepared(own, id) && !slices.ContainsFunc(append([]protocols.Record{snapshot.OwnCheckpoint()}, own.Log...), func(r protocols.Record) bool {
					vote, mayHoldVote := r.(VoteRecord)
					return mayHoldVote && vote.HasVoteOn(id)
				})
			}
		}
	}
	return false
}

func addOutcomes(outcomes map[uint64]string, decisions map[ID]Decision) {
	for _, id := range slices.Sorted(maps.Keys(decisions)) {
		if decisions[id].IsFinal() {
			outcomes[uint64(id)] = string(decisions[id])
		}
	}
}
