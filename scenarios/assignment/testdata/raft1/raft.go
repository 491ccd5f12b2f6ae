// Package raft implements the Raft consensus algorithm with log compaction.
//
// One mutex guards all state. Unexported methods expect the caller to hold it,
// unless they take it themselves. It is never held during an RPC or a send on
// the apply channel.
package raft

import (
	"sync"
	"time"

	"6.5840/labrpc"
	"6.5840/raftapi"
	tester "6.5840/tester1"
)

type role int

const (
	follower role = iota
	candidate
	leader
)

const noVote = -1

// Raft is one peer of a cluster.
type Raft struct {
	mu        sync.Mutex
	peers     []*labrpc.ClientEnd
	me        int
	persister *tester.Persister
	applyCh   chan raftapi.ApplyMsg
	applyCond *sync.Cond
	dead      bool

	currentTerm   int
	votedFor      int
	log           []Entry // log[0] stands for the last entry in the snapshot.
	snapshotIndex int
	snapshot      []byte

	role             role
	electionDeadline time.Time
	votes            int
	commitIndex      int
	lastApplied      int

	nextIndex  []int
	matchIndex []int
}

// Make starts a peer, which resumes from its persisted state if it has any.
func Make(peers []*labrpc.ClientEnd, me int, persister *tester.Persister, applyCh chan raftapi.ApplyMsg) raftapi.Raft {
	rf := &Raft{
		peers:      peers,
		me:         me,
		persister:  persister,
		applyCh:    applyCh,
		votedFor:   noVote,
		log:        []Entry{{}},
		nextIndex:  make([]int, len(peers)),
		matchIndex: make([]int, len(peers)),
	}
	rf.applyCond = sync.NewCond(&rf.mu)
	rf.restore()
	rf.resetElectionTimer()

	go rf.ticker()
	go rf.applier()
	return rf
}

// GetState returns the current term and whether this peer believes it leads.
func (rf *Raft) GetState() (int, bool) {
	rf.mu.Lock()
	defer rf.mu.Unlock()
	return rf.currentTerm, rf.role == leader
}

// Start proposes a command. It returns the index that the command will have if
// it is ever committed, the current term, and whether this peer is the leader.
func (rf *Raft) Start(command any) (int, int, bool) {
	rf.mu.Lock()
	defer rf.mu.Unlock()
	if rf.role != leader {
		return -1, rf.currentTerm, false
	}
	rf.log = append(rf.log, Entry{Term: rf.currentTerm, Command: command})
	rf.persist()
	rf.advanceCommit() // A cluster of one peer receives no replies.
	rf.broadcast()
	return rf.lastIndex(), rf.currentTerm, true
}

// Kill asks the peer's goroutines to stop.
func (rf *Raft) Kill() {
	rf.mu.Lock()
	defer rf.mu.Unlock()
	rf.dead = true
	rf.role = follower
	rf.applyCond.Signal()
}

func (rf *Raft) observeTerm(term int) {
	if term > rf.currentTerm {
		rf.currentTerm = term
		rf.votedFor = noVote
		rf.role = follower
		rf.persist()
	}
}

func (rf *Raft) leads(term int) bool {
	return rf.role == leader && rf.currentTerm == term
}

func (rf *Raft) isMajority(count int) bool {
	return count > len(rf.peers)/2
}

func (rf *Raft) commitTo(index int) {
	if index > rf.commitIndex {
		rf.commitIndex = index
		rf.applyCond.Signal()
	}
}

// applier is the only sender on applyCh, so entries and snapshots stay in order.
func (rf *Raft) applier() {
	rf.mu.Lock()
	defer rf.mu.Unlock()
	for !rf.dead {
		if rf.lastApplied >= rf.commitIndex {
			rf.applyCond.Wait()
			continue
		}
		msg := rf.takeNextMessage()
		// The service may call Snapshot before it receives again.
		rf.mu.Unlock()
		rf.applyCh <- msg
		rf.mu.Lock()
	}
}

func (rf *Raft) takeNextMessage() raftapi.ApplyMsg {
	if rf.lastApplied < rf.snapshotIndex {
		rf.lastApplied = rf.snapshotIndex
		return raftapi.ApplyMsg{
			SnapshotValid: true,
			Snapshot:      rf.snapshot,
			SnapshotTerm:  rf.termAt(rf.snapshotIndex),
			SnapshotIndex: rf.snapshotIndex,
		}
	}
	rf.lastApplied++
	return raftapi.ApplyMsg{
		CommandValid: true,
		Command:      rf.log[rf.offset(rf.lastApplied)].Command,
		CommandIndex: rf.lastApplied,
	}
}
