package raft

import (
	"bytes"

	"6.5840/labgob"
)

type persistentState struct {
	CurrentTerm   int
	VotedFor      int
	SnapshotIndex int
	Log           []Entry
}

// PersistBytes returns the size of the persisted state without the snapshot.
func (rf *Raft) PersistBytes() int {
	rf.mu.Lock()
	defer rf.mu.Unlock()
	return rf.persister.RaftStateSize()
}

func (rf *Raft) persist() {
	state := persistentState{
		CurrentTerm:   rf.currentTerm,
		VotedFor:      rf.votedFor,
		SnapshotIndex: rf.snapshotIndex,
		Log:           rf.log,
	}
	var buf bytes.Buffer
	if err := labgob.NewEncoder(&buf).Encode(state); err != nil {
		panic(err)
	}
	rf.persister.Save(buf.Bytes(), rf.snapshot)
}

func (rf *Raft) restore() {
	data := rf.persister.ReadRaftState()
	if len(data) == 0 {
		return
	}
	var state persistentState
	if err := labgob.NewDecoder(bytes.NewBuffer(data)).Decode(&state); err != nil {
		panic(err)
	}
	rf.currentTerm = state.CurrentTerm
	rf.votedFor = state.VotedFor
	rf.snapshotIndex = state.SnapshotIndex
	rf.log = state.Log
	rf.snapshot = rf.persister.ReadSnapshot()

	// The service loads the snapshot itself after a restart.
	rf.commitIndex = rf.snapshotIndex
	rf.lastApplied = rf.snapshotIndex
}
