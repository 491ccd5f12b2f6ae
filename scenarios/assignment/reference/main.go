// This is the reference solution of the assignment kv: Raft without snapshots, in one goroutine. The names are those of
// figure 2 in Ongaro and Ousterhout: In Search of an Understandable Consensus Algorithm, 2014.
package main

import (
	"math/rand/v2"
	"time"
)

const (
	tick            = 25 * time.Millisecond
	heartbeatPeriod = 75 * time.Millisecond
	electionTimeout = 300 * time.Millisecond
)

// command is a client's request. It is zero in the entry with which a leader begins its term.
type command struct {
	Client string `json:"client,omitempty"`
	Header
	Request
}

type entry struct {
	Term    int     `json:"term"`
	Command command `json:"command"`
}

// body has the fields of all messages. Index and LogTerm identify the last entry in a request for a vote, and the
// entry before Entries in an append. In the reply to that, Index is the last entry that matches, or may match.
type body struct {
	Header
	Request
	Command *command `json:"command,omitempty"`
	Term    int      `json:"term,omitempty"`
	Index   int      `json:"index,omitempty"`
	LogTerm int      `json:"log_term,omitempty"`
	Entries []entry  `json:"entries,omitempty"`
	Commit  int      `json:"commit,omitempty"`
	Success bool     `json:"success,omitempty"`
}

// record is a change of the persistent state. Entries replace the log from the index From on.
type record struct {
	Term     int
	VotedFor string
	From     int
	Entries  []entry
}

type server struct {
	*Node[body]
	journal *Journal[record]

	currentTerm int
	votedFor    string
	log         []entry // log[0] is a placeholder.

	role, leader             string
	deadline                 time.Time // This is when the next election or heartbeat is due.
	votes                    map[string]bool
	nextIndex, matchIndex    map[string]int
	commitIndex, lastApplied int

	store Store
	// lastRequest holds the msg_id of each client's last applied request.
	lastRequest map[string]int

	// reported and reportedLog are what the lab knows of this node.
	reported    state
	reportedLog []entry
}

func main() {
	s := &server{Node: StartNode[body](), log: make([]entry, 1), role: "follower", store: Store{}, lastRequest: map[string]int{}}
	var records []record
	s.journal, records = OpenJournal[record]("data/journal")
	for _, r := range records {
		s.currentTerm, s.votedFor = r.Term, r.VotedFor
		s.log = append(s.log[:r.From], r.Entries...)
	}
	s.resetElectionTimer()
	for ticks := time.Tick(tick); ; {
		select {
		case m := <-s.Messages:
			s.receive(m.Src, m.Body)
		case <-ticks:
			s.onTick()
		}
		s.report()
	}
}

// persist makes the term, the vote and the log from an index on durable.
func (s *server) persist(from int) {
	s.journal.Append(record{Term: s.currentTerm, VotedFor: s.votedFor, From: from, Entries: s.log[from:]})
	s.journal.Sync()
}

func (s *server) lastIndex() int { return len(s.log) - 1 }

func (s *server) resetElectionTimer() {
	s.deadline = time.Now().Add(electionTimeout + rand.N(electionTimeout))
}

func (s *server) onTick() {
	switch {
	case time.Now().Before(s.deadline):
	case s.role == "leader":
		s.replicateToAll()
	default:
		s.campaign()
	}
}

func (s *server) receive(from string, m body) {
	if m.Term > s.currentTerm {
		if s.role == "leader" {
			s.resetElectionTimer()
		}
		s.currentTerm, s.votedFor, s.role, s.leader = m.Term, "", "follower", ""
		s.persist(len(s.log))
	}
	switch m.Type {
	case "read", "write", "cas":
		s.onCommand(command{Client: from, Header: m.Header, Request: m.Request}, true)
	case "forward":
		s.onCommand(*m.Command, false)
	case "request_vote":
		s.onRequestVote(from, m)
	case "vote":
		s.onVote(from, m)
	case "append":
		s.onAppend(from, m)
	case "appended":
		s.onAppended(from, m)
	}
}

// onCommand appends a request to the leader's log, also if it only reads. It is forwarded at most once, so that it cannot circle.
func (s *server) onCommand(c command, mayForward bool) {
	if s.role == "leader" {
		s.propose(c)
	} else if mayForward && s.leader != "" {
		s.Send(s.leader, body{Type: "forward", Command: &c})
	}
}

// commit applies the log up to an index. A forwarded request may be in it twice, even after the client's next one.
func (s *server) commit(index int) {
	for s.commitIndex = max(s.commitIndex, index); s.lastApplied < s.commitIndex; {
		s.lastApplied++
		c := s.log[s.lastApplied].Command
		if c.Client == "" || c.MsgID <= s.lastRequest[c.Client] {
			continue
		}
		s.lastRequest[c.Client] = c.MsgID
		if reply := s.store.Apply(c.Header, c.Request); s.role == "leader" {
			s.Send(c.Client, reply)
		}
	}
}
