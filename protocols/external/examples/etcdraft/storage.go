package main

import (
	"slices"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
)

// A record on disk is a MsgStorageAppend, which has fields for a snapshot, entries and the hard state.
// A snapshot that the node has taken itself is a MsgSnap instead.

// write is a record that waits for the disk. ready is set only with synchronous writes.
type write struct {
	number uint64
	record *pb.Message
	ready  raft.Ready
}

// initialRecord returns a snapshot at index 1 with the initial members, as NewRawNode recommends.
func (s *server) initialRecord() *pb.Message {
	members, one := &pb.ConfState{}, arg(new(uint64(1)))
	for _, id := range s.env.Config.Nodes {
		if slices.Contains(s.env.Config.Voters(), id) {
			members.Voters = append(members.Voters, uint64(id))
		} else {
			members.Learners = append(members.Learners, uint64(id))
		}
	}
	metadata := &pb.SnapshotMetadata{ConfState: arg(members), Index: one, Term: one}
	return &pb.Message{Term: one, Commit: one, Snapshot: &pb.Snapshot{Data: s.env.Snapshot(), Metadata: arg(metadata)}}
}

// writeReady writes a Ready (Usage, step 1). It waits for the disk only if the library requires that.
func (s *server) writeReady(ready raft.Ready) {
	record := &pb.Message{Type: arg(new(pb.MsgStorageAppend)), Entries: ready.Entries}
	if !raft.IsEmptyHardState(ready.HardState) {
		record.Term, record.Vote, record.Commit = ready.Term, ready.Vote, ready.Commit
	}
	if !raft.IsEmptySnap(ready.Snapshot) {
		record.Snapshot = ptr(ready.Snapshot)
	}
	if ready.MustSync || record.Snapshot != nil {
		s.writes = append(s.writes, write{s.env.AppendAsync(encode(record)), record, ready})
		return
	}
	if get(record.Term) != 0 {
		s.env.AppendAsync(encode(record))
	}
	s.finishWrite(write{record: record, ready: ready})
}

// Synced implements adapter.SyncHandler.
func (s *server) Synced(number uint64) {
	for len(s.writes) > 0 && s.writes[0].number <= number {
		first := s.writes[0]
		s.writes = s.writes[1:]
		s.finishWrite(first)
	}
	s.handleReady()
}

// finishWrite does what had to wait for a write (Usage, steps 2 to 4).
func (s *server) finishWrite(w write) {
	if s.store(w.record); w.record.Snapshot != nil {
		s.restore(w.record.Snapshot)
	}
	if s.config.AsyncStorageWrites {
		s.send(w.record.Responses)
		return
	}
	s.send(w.ready.Messages)
	s.apply(w.ready.CommittedEntries)
	s.node.Advance(w.ready)
}

// store puts a record into the storage from which the library reads.
func (s *server) store(record *pb.Message) {
	if snapshot := record.Snapshot; get(record.Type) == pb.MsgSnap {
		index := get(snapshot.Metadata.Index)
		must(s.storage.CreateSnapshot(index, ptr(snapshot.Metadata.ConfState), snapshot.Data))
		if index >= must(s.storage.FirstIndex())+s.retainedEntries {
			check(s.storage.Compact(index - s.retainedEntries))
		}
	} else if snapshot != nil {
		check(s.storage.ApplySnapshot(arg(snapshot)))
	}
	check(s.storage.Append(record.Entries))
	if get(record.Term) != 0 {
		check(s.storage.SetHardState(arg(&pb.HardState{Term: record.Term, Vote: record.Vote, Commit: record.Commit})))
	}
}

// restore loads a snapshot into the state machine.
func (s *server) restore(snapshot *pb.Snapshot) {
	s.env.Restore(snapshot.Data)
	s.snapshotIndex, s.members = get(snapshot.Metadata.Index), ptr(snapshot.Metadata.ConfState)
}

// takeSnapshotIfDue takes a snapshot and compacts the log, unless a newer snapshot is being written.
func (s *server) takeSnapshotIfDue() {
	index := s.env.AppliedIndex()
	if index < s.snapshotIndex+s.snapshotEntries || slices.ContainsFunc(s.writes, func(w write) bool { return w.record.Snapshot != nil }) {
		return
	}
	metadata := &pb.SnapshotMetadata{ConfState: arg(s.members), Index: arg(new(index))}
	record := &pb.Message{Type: arg(new(pb.MsgSnap)), Snapshot: &pb.Snapshot{Data: s.env.Snapshot(), Metadata: arg(metadata)}}
	s.env.AppendAsync(encode(record))
	s.store(record)
	s.snapshotIndex = index
}
