package main

import (
	"slices"
	"time"
)

func (s *server) campaign() {
	s.currentTerm++
	s.role, s.leader, s.votedFor, s.votes = "candidate", "", s.ID, map[string]bool{s.ID: true}
	s.persist(len(s.log))
	s.resetElectionTimer()
	for _, peer := range s.IDs {
		if peer != s.ID {
			s.Send(peer, body{Type: "request_vote", Term: s.currentTerm, Index: s.lastIndex(), LogTerm: s.log[s.lastIndex()].Term})
		}
	}
}

func (s *server) onRequestVote(from string, m body) {
	lastTerm := s.log[s.lastIndex()].Term
	isUpToDate := m.LogTerm > lastTerm || m.LogTerm == lastTerm && m.Index >= s.lastIndex()
	grants := m.Term == s.currentTerm && isUpToDate && (s.votedFor == "" || s.votedFor == from)
	if grants {
		s.votedFor = from
		s.persist(len(s.log))
		s.resetElectionTimer()
	}
	s.Send(from, body{Type: "vote", Term: s.currentTerm, Success: grants})
}

func (s *server) onVote(from string, m body) {
	if s.role != "candidate" || m.Term != s.currentTerm || !m.Success {
		return
	}
	if s.votes[from] = true; len(s.votes) <= len(s.IDs)/2 {
		return
	}
	s.role, s.leader = "leader", s.ID
	s.nextIndex, s.matchIndex = map[string]int{}, map[string]int{}
	for _, peer := range s.IDs {
		s.nextIndex[peer] = len(s.log)
	}
	s.propose(command{})
}

func (s *server) propose(c command) {
	s.log = append(s.log, entry{Term: s.currentTerm, Command: c})
	s.persist(s.lastIndex())
	s.matchIndex[s.ID] = s.lastIndex()
	s.replicateToAll()
}

func (s *server) replicateToAll() {
	s.deadline = time.Now().Add(heartbeatPeriod)
	for _, peer := range s.IDs {
		if peer != s.ID {
			s.replicate(peer)
		}
	}
}

// replicate sends a peer the entries that it has not been sent. If they are lost, it rejects the next message.
func (s *server) replicate(peer string) {
	previous := s.nextIndex[peer] - 1
	s.Send(peer, body{
		Type: "append", Term: s.currentTerm,
		Index: previous, LogTerm: s.log[previous].Term, Entries: s.log[previous+1:], Commit: s.commitIndex,
	})
	s.nextIndex[peer] = len(s.log)
}

func (s *server) onAppend(from string, m body) {
	reply := body{Type: "appended", Term: s.currentTerm, Index: s.commitIndex}
	if m.Term == s.currentTerm {
		s.role, s.leader = "follower", from
		s.resetElectionTimer()
		reply.Success = m.Index <= s.lastIndex() && s.log[m.Index].Term == m.LogTerm
	}
	if reply.Success {
		for i, e := range m.Entries {
			// Only a conflict truncates the log, because the message may be older than what has been acknowledged.
			if index := m.Index + 1 + i; index > s.lastIndex() || s.log[index].Term != e.Term {
				s.log = append(s.log[:index], m.Entries[i:]...)
				s.persist(index)
				break
			}
		}
		reply.Index = m.Index + len(m.Entries)
		s.commit(min(m.Commit, reply.Index))
	}
	s.Send(from, reply)
}

func (s *server) onAppended(from string, m body) {
	if s.role != "leader" || m.Term != s.currentTerm {
		return
	}
	if !m.Success {
		s.nextIndex[from] = min(max(m.Index, s.matchIndex[from]), s.lastIndex()) + 1 // The next heartbeat tries from there.
		return
	}
	s.matchIndex[from] = max(s.matchIndex[from], m.Index)
	var matches []int
	for _, peer := range s.IDs {
		matches = append(matches, s.matchIndex[peer])
	}
	slices.Sort(matches)
	if index := matches[(len(matches)-1)/2]; s.log[index].Term == s.currentTerm {
		s.commit(index)
	}
}
