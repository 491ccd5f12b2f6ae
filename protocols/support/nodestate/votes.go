package nodestate

import (
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
)

// VoteChanged is the kind of note with which a node reports the vote that it has on disk. Its Text is the name of the candidate
// in its Term, or "" if the node has not voted.
const VoteChanged protocols.NoteKind = "vote-changed"

// VoteRules returns the invariant about the votes of a cluster with the given number of nodes, all of which vote. Two leaders
// of one term are rare, but the step that makes them possible is not.
func VoteRules(voters int) protocols.Invariant {
	return protocols.Invariant{
		Name: "vote-rules", Source: raftPaper + ", figure 2", Notes: []protocols.NoteKind{protocols.Role, VoteChanged},
		Statement: "A node keeps its vote in a term, also across a restart, and leads only with the votes of a majority in its term.",
		NewWatcher: func() protocols.Watcher {
			return &votesWatcher{Voters: voters, Votes: map[ballot]string{}, Unreported: map[ballot]bool{}}
		},
	}
}

// ballot identifies the vote of one node in one term.
type ballot struct {
	Voter protocols.NodeID
	Term  uint64
}

// votesWatcher checks the invariant "vote-rules".
type votesWatcher struct {
	// Voters is the number of nodes.
	Voters int
	// Votes holds the name of the candidate of each vote so far, or "".
	Votes map[ballot]string
	// Unreported holds the terms that a node has entered without reporting its vote, which may then be for anyone.
	Unreported map[ballot]bool
}

// Observe compares a vote with the node's earlier one in its term, and counts the votes of a new leader.
func (w *votesWatcher) Observe(note protocols.NoteEvent) (exercised bool, violation i18n.Message) {
	if note.Kind == protocols.Role {
		return w.countVotes(note)
	}
	earlier := w.Votes[ballot{note.Node, note.Term}]
	if earlier == "" {
		w.Votes[ballot{note.Node, note.Term}] = note.Text
	} else if note.Text != earlier {
		violation = i18n.New("nodestate.vote-lost", "Node", note.Name, "Term", note.Term, "Candidate", earlier)
	}
	return earlier != "", violation
}

// countVotes checks a change of role. A program that does not report its votes has not even reported the leader's own.
func (w *votesWatcher) countVotes(note protocols.NoteEvent) (exercised bool, violation i18n.Message) {
	if _, isReported := w.Votes[ballot{note.Node, note.Term}]; !isReported {
		w.Unreported[ballot{note.Node, note.Term}] = true
	}
	if note.Text != Leader || w.Votes[ballot{note.Node, note.Term}] == "" {
		return false, violation
	}
	count := 0
	for id := range protocols.NodeID(w.Voters) {
		if b := (ballot{id + 1, note.Term}); w.Votes[b] == note.Name || w.Votes[b] == "" && w.Unreported[b] {
			count++
		}
	}
	if count <= w.Voters/2 {
		violation = i18n.New("nodestate.too-few-votes", "Node", note.Name, "Term", note.Term, "Count", count, "Voters", w.Voters)
	}
	return true, violation
}
