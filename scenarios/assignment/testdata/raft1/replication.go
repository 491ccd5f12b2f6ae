package raft

import (
	"slices"
	"time"
)

const heartbeatInterval = 100 * time.Millisecond

// noTerm is the conflicting term of a follower whose log is too short.
const noTerm = -1

type AppendEntriesArgs struct {
	Term         int
	PrevLogIndex int
	PrevLogTerm  int
	Entries      []Entry
	LeaderCommit int
}

type AppendEntriesReply struct {
	Term          int
	Success       bool
	ConflictTerm  int
	ConflictIndex int
}

// AppendEntries handles the leader's entries and heartbeats.
func (rf *Raft) AppendEntries(args *AppendEntriesArgs, reply *AppendEntriesReply) {
	rf.mu.Lock()
	defer rf.mu.Unlock()
	accepted := rf.acceptLeader(args.Term)
	reply.Term = rf.currentTerm
	if !accepted {
		return
	}
	if !rf.holds(args.PrevLogIndex, args.PrevLogTerm) {
		reply.ConflictTerm, reply.ConflictIndex = rf.describeConflict(args.PrevLogIndex)
		return
	}
	rf.merge(args.PrevLogIndex+1, args.Entries)
	lastNew := args.PrevLogIndex + len(args.Entries)
	rf.commitTo(min(args.LeaderCommit, lastNew))
	reply.Success = true
}

// describeConflict lets the leader skip a whole term in one round trip.
func (rf *Raft) describeConflict(index int) (term, first int) {
	if index > rf.lastIndex() {
		return noTerm, rf.lastIndex() + 1
	}
	term, first = rf.termAt(index), index
	for first-1 > rf.snapshotIndex && rf.termAt(first-1) == term {
		first--
	}
	return term, first
}

func (rf *Raft) sendHeartbeats(term int) {
	rf.mu.Lock()
	defer rf.mu.Unlock()
	for rf.leads(term) {
		rf.broadcast()
		rf.mu.Unlock()
		time.Sleep(heartbeatInterval)
		rf.mu.Lock()
	}
}

func (rf *Raft) broadcast() {
	for peer := range rf.peers {
		if peer != rf.me {
			go rf.replicate(peer)
		}
	}
}

func (rf *Raft) replicate(peer int) {
	rf.mu.Lock()
	// This peer may have been deposed since the goroutine was started.
	if rf.role != leader {
		rf.mu.Unlock()
		return
	}
	if rf.nextIndex[peer] <= rf.snapshotIndex {
		args := rf.snapshotArgs()
		rf.mu.Unlock()
		rf.sendSnapshot(peer, args)
		return
	}
	args := rf.appendArgs(rf.nextIndex[peer])
	rf.mu.Unlock()
	rf.sendEntries(peer, args)
}

func (rf *Raft) appendArgs(next int) AppendEntriesArgs {
	// The request is encoded without the lock, while the log may be overwritten.
	entries := slices.Clone(rf.log[rf.offset(next):])
	return AppendEntriesArgs{
		Term:         rf.currentTerm,
		PrevLogIndex: next - 1,
		PrevLogTerm:  rf.termAt(next - 1),
		Entries:      entries,
		LeaderCommit: rf.commitIndex,
	}
}

func (rf *Raft) sendEntries(peer int, args AppendEntriesArgs) {
	var reply AppendEntriesReply
	if !rf.peers[peer].Call("Raft.AppendEntries", &args, &reply) {
		return
	}
	rf.mu.Lock()
	defer rf.mu.Unlock()
	rf.observeTerm(reply.Term)
	if !rf.leads(args.Term) {
		return
	}
	if reply.Success {
		rf.recordMatch(peer, args.PrevLogIndex+len(args.Entries))
		return
	}
	// A delayed rejection must not undo progress that is already confirmed.
	next := max(rf.backUp(args.PrevLogIndex, reply), rf.matchIndex[peer]+1)
	if next < rf.nextIndex[peer] {
		rf.nextIndex[peer] = next
		go rf.replicate(peer)
	}
}

func (rf *Raft) backUp(rejected int, reply AppendEntriesReply) int {
	if reply.ConflictTerm != noTerm {
		for index := rejected - 1; index >= rf.snapshotIndex; index-- {
			if rf.termAt(index) == reply.ConflictTerm {
				return index + 1
			}
		}
	}
	return reply.ConflictIndex
}

func (rf *Raft) recordMatch(peer, index int) {
	rf.matchIndex[peer] = max(rf.matchIndex[peer], index)
	rf.nextIndex[peer] = max(rf.nextIndex[peer], index+1)
	rf.advanceCommit()
}

func (rf *Raft) advanceCommit() {
	for index := rf.lastIndex(); index > rf.commitIndex; index-- {
		// A majority does not make an entry of an earlier term safe (figure 8).
		if rf.termAt(index) != rf.currentTerm {
			return
		}
		if rf.isMajority(rf.countReplicas(index)) {
			rf.commitTo(index)
			return
		}
	}
}

func (rf *Raft) countReplicas(index int) int {
	count := 0
	for peer, match := range rf.matchIndex {
		if peer == rf.me || match >= index {
			count++
		}
	}
	return count
}
