package raft

import (
	"math/rand"
	"time"
)

const (
	tickInterval       = 20 * time.Millisecond
	minElectionTimeout = 400 * time.Millisecond
	electionJitter     = 400 * time.Millisecond
)

type RequestVoteArgs struct {
	Term         int
	CandidateID  int
	LastLogIndex int
	LastLogTerm  int
}

type RequestVoteReply struct {
	Term        int
	VoteGranted bool
}

// RequestVote handles a candidate's request for this peer's vote.
func (rf *Raft) RequestVote(args *RequestVoteArgs, reply *RequestVoteReply) {
	rf.mu.Lock()
	defer rf.mu.Unlock()
	rf.observeTerm(args.Term)
	reply.Term = rf.currentTerm
	if args.Term < rf.currentTerm {
		return
	}
	mayVote := rf.votedFor == noVote || rf.votedFor == args.CandidateID
	if mayVote && rf.isUpToDate(args.LastLogIndex, args.LastLogTerm) {
		rf.votedFor = args.CandidateID
		rf.persist()
		rf.resetElectionTimer()
		reply.VoteGranted = true
	}
}

func (rf *Raft) isUpToDate(lastIndex, lastTerm int) bool {
	if lastTerm != rf.lastTerm() {
		return lastTerm > rf.lastTerm()
	}
	return lastIndex >= rf.lastIndex()
}

func (rf *Raft) resetElectionTimer() {
	jitter := time.Duration(rand.Int63n(int64(electionJitter)))
	rf.electionDeadline = time.Now().Add(minElectionTimeout + jitter)
}

func (rf *Raft) ticker() {
	for rf.tick() {
		time.Sleep(tickInterval)
	}
}

func (rf *Raft) tick() (alive bool) {
	rf.mu.Lock()
	defer rf.mu.Unlock()
	if rf.dead {
		return false
	}
	if rf.role == leader {
		// Otherwise a deposed leader would challenge its successor at once.
		rf.resetElectionTimer()
	} else if time.Now().After(rf.electionDeadline) {
		rf.startElection()
	}
	return true
}

func (rf *Raft) startElection() {
	rf.role = candidate
	rf.currentTerm++
	rf.votedFor = rf.me
	rf.persist()
	rf.resetElectionTimer()
	rf.votes = 0
	rf.countVote()

	args := RequestVoteArgs{
		Term:         rf.currentTerm,
		CandidateID:  rf.me,
		LastLogIndex: rf.lastIndex(),
		LastLogTerm:  rf.lastTerm(),
	}
	for peer := range rf.peers {
		if peer != rf.me {
			go rf.askForVote(peer, args)
		}
	}
}

func (rf *Raft) askForVote(peer int, args RequestVoteArgs) {
	var reply RequestVoteReply
	if !rf.peers[peer].Call("Raft.RequestVote", &args, &reply) {
		return
	}
	rf.mu.Lock()
	defer rf.mu.Unlock()
	rf.observeTerm(reply.Term)
	if reply.VoteGranted && rf.role == candidate && rf.currentTerm == args.Term {
		rf.countVote()
	}
}

func (rf *Raft) countVote() {
	rf.votes++
	if rf.isMajority(rf.votes) {
		rf.becomeLeader()
	}
}

func (rf *Raft) becomeLeader() {
	rf.role = leader
	for peer := range rf.peers {
		rf.nextIndex[peer] = rf.lastIndex() + 1
		rf.matchIndex[peer] = 0
	}
	go rf.sendHeartbeats(rf.currentTerm)
}

// acceptLeader reports whether a request comes from the current leader, and
// makes this peer its follower if so.
func (rf *Raft) acceptLeader(term int) bool {
	rf.observeTerm(term)
	if term < rf.currentTerm {
		return false
	}
	rf.role = follower
	rf.resetElectionTimer()
	return true
}
