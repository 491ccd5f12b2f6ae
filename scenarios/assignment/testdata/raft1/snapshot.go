package raft

import "slices"

type InstallSnapshotArgs struct {
	Term              int
	LastIncludedIndex int
	LastIncludedTerm  int
	Data              []byte
}

type InstallSnapshotReply struct {
	Term int
}

// Snapshot replaces the log up to and including index with the service's state.
func (rf *Raft) Snapshot(index int, snapshot []byte) {
	rf.mu.Lock()
	defer rf.mu.Unlock()
	// The leader may have installed a newer snapshot in the meantime.
	if index <= rf.snapshotIndex {
		return
	}
	rf.compact(index, rf.termAt(index), snapshot)
}

// InstallSnapshot handles the snapshot that the leader sends to a lagging peer.
func (rf *Raft) InstallSnapshot(args *InstallSnapshotArgs, reply *InstallSnapshotReply) {
	rf.mu.Lock()
	defer rf.mu.Unlock()
	accepted := rf.acceptLeader(args.Term)
	reply.Term = rf.currentTerm
	if !accepted || args.LastIncludedIndex <= rf.commitIndex {
		return
	}
	rf.compact(args.LastIncludedIndex, args.LastIncludedTerm, args.Data)
	rf.commitTo(args.LastIncludedIndex)
}

func (rf *Raft) compact(index, term int, snapshot []byte) {
	log := []Entry{{Term: term}}
	// The leader may already have counted the entries that follow the snapshot.
	if rf.holds(index, term) {
		log = append(log, rf.log[rf.offset(index)+1:]...)
	}
	rf.log = log
	rf.snapshotIndex = index
	rf.snapshot = slices.Clone(snapshot)
	rf.persist()
}

func (rf *Raft) snapshotArgs() InstallSnapshotArgs {
	return InstallSnapshotArgs{
		Term:              rf.currentTerm,
		LastIncludedIndex: rf.snapshotIndex,
		LastIncludedTerm:  rf.termAt(rf.snapshotIndex),
		Data:              rf.snapshot,
	}
}

func (rf *Raft) sendSnapshot(peer int, args InstallSnapshotArgs) {
	var reply InstallSnapshotReply
	if !rf.peers[peer].Call("Raft.InstallSnapshot", &args, &reply) {
		return
	}
	rf.mu.Lock()
	defer rf.mu.Unlock()
	rf.observeTerm(reply.Term)
	if rf.leads(args.Term) {
		rf.recordMatch(peer, args.LastIncludedIndex)
	}
}
