package nodestate

import (
	"fmt"
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/codec"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/support/maelstrom"
)

const raftPaper = "Ongaro and Ousterhout: In Search of an Understandable Consensus Algorithm, 2014"

// ElectionSafety returns the invariant that a term has at most one leader. Unlike the standard invariant
// "one-leader-an-epoch", it counts a leader that has committed nothing.
func ElectionSafety() protocols.Invariant {
	return protocols.Invariant{
		Name: "election-safety", Statement: "At most one leader is elected in a term.", Source: raftPaper + ", figure 3",
		Notes:      []protocols.NoteKind{protocols.Role},
		NewWatcher: func() protocols.Watcher { return &leadersWatcher{Leaders: map[uint64]string{}} },
	}
}

// RaftInvariants returns the invariants of Raft that are about logs. They rely on each node reporting a change of its
// log before it sends a message that depends on it. voters is the number of nodes, all of which vote, or 0 if the
// voters can change.
func RaftInvariants(voters int) []protocols.Invariant {
	notes := []protocols.NoteKind{protocols.Role, LogChanged}
	all := []protocols.Invariant{
		{
			Name: "log-matching", Source: raftPaper + ", figure 3", Notes: []protocols.NoteKind{LogChanged},
			Statement:  "If two logs have an entry with the same index and term, they are identical up to it.",
			NewWatcher: func() protocols.Watcher { return &matchingWatcher{Entries: map[position]firstEntry{}} },
		},
		{
			Name: "leader-completeness", Source: raftPaper + ", figure 3", Notes: notes,
			Statement:  "An entry committed in a term is in the log of the leader of every later term.",
			NewWatcher: func() protocols.Watcher { return &completenessWatcher{Cluster: newCluster()} },
		},
		{
			Name: "state-machine-safety", Source: raftPaper + ", figure 3", Notes: []protocols.NoteKind{protocols.Delivered, LogChanged},
			Statement: "No two nodes apply different entries at the same index.",
			NewWatcher: func() protocols.Watcher {
				return &appliedWatcher{Cluster: newCluster(), Applied: map[uint64]firstEntry{}}
			},
		},
	}
	if voters == 0 {
		return all
	}
	return append(all, protocols.Invariant{
		Name: "commit-safety", Source: raftPaper + ", section 5.4 and figure 8", Notes: []protocols.NoteKind{LogChanged},
		Statement:  "No node that lacks a committed entry has a log with which it could win an election.",
		NewWatcher: func() protocols.Watcher { return &electableWatcher{Cluster: newCluster(), Voters: voters} },
	})
}

// leadersWatcher checks the invariant "election-safety".
type leadersWatcher struct {
	// Leaders holds the name of the first leader of each term.
	Leaders map[uint64]string
}

// Observe compares a new leader with the first leader of its term.
func (w *leadersWatcher) Observe(note protocols.NoteEvent) (exercised bool, violation i18n.Message) {
	if note.Text != Leader || note.Term == 0 {
		return false, violation
	}
	if first, isKnown := w.Leaders[note.Term]; !isKnown {
		w.Leaders[note.Term] = note.Name
	} else if first != note.Name {
		violation = i18n.New("nodestate.second-leader", "Node", note.Name, "Term", note.Term, "First", first)
	}
	return true, violation
}

// position identifies an entry.
type position struct{ Index, Term uint64 }

// matchingWatcher checks the invariant "log-matching". It compares only each entry's value and the term before it.
// The rest follows by induction.
type matchingWatcher struct {
	// Cluster holds the logs.
	Cluster cluster
	// Entries holds the first entry that any node has had at each position.
	Entries map[position]firstEntry
}

// Observe compares the entries that a node has added with those that other logs have had at the same positions.
func (w *matchingWatcher) Observe(note protocols.NoteEvent) (exercised bool, violation i18n.Message) {
	log, change := &w.Cluster.observe(note).Log, note.Value.(Change)
	for i, entry := range change.Entries {
		at := position{change.From + uint64(i), entry.Term}
		previous, _ := log.At(at.Index - 1)
		first, isKnown := w.Entries[at]
		exercised = exercised || isKnown
		switch {
		case isKnown && first.Value != entry.Value:
			return true, i18n.New("nodestate.other-command", "Node", note.Name, "Index", at.Index, "Term", at.Term,
				"Value", describe(entry.Value), "First", first.Node, "FirstValue", describe(first.Value))
		case first.PreviousTerm == 0:
			w.Entries[at] = firstEntry{Entry: entry, Node: note.Name, PreviousTerm: previous.Term}
		case previous.Term != 0 && previous.Term != first.PreviousTerm:
			return true, i18n.New("nodestate.other-predecessor", "Node", note.Name, "Index", at.Index, "Term", at.Term,
				"Previous", previous.Term, "First", first.Node, "FirstPrevious", first.PreviousTerm)
		}
	}
	return exercised, violation
}

// appliedWatcher checks the invariant "state-machine-safety".
type appliedWatcher struct {
	// Cluster holds the logs, and the committed entries.
	Cluster cluster
	// Applied holds the first value that a node has applied at each index.
	Applied map[uint64]firstEntry
}

// Observe compares what a node applies or commits with what the first node had at that index.
func (w *appliedWatcher) Observe(note protocols.NoteEvent) (exercised bool, violation i18n.Message) {
	if note.Kind == protocols.Delivered {
		first, isKnown := w.Applied[note.Slot]
		if !isKnown {
			w.Applied[note.Slot] = firstEntry{Value: note.Value, Node: note.Name}
		} else if !codec.Equal(first.Value, note.Value) {
			violation = i18n.New("nodestate.other-applied", "Node", note.Name, "Index", note.Slot, "Value", describe(note.Value),
				"First", first.Node, "FirstValue", describe(first.Value))
			violation = i18n.Sentences(violation, w.Cluster.describeLogs())
		}
		return isKnown, violation
	}
	n := w.Cluster.observe(note)
	for index := n.FirstNewlyCommitted; index <= min(n.Log.Commit, n.Log.Last()); index++ {
		if entry, _ := n.Log.At(index); entry.Term != w.Cluster.Committed[index].Term {
			first := w.Cluster.Committed[index]
			return true, i18n.Sentences(i18n.New("nodestate.other-committed", "Node", note.Name, "Index", index, "Term", entry.Term,
				"First", first.Node, "FirstTerm", first.Term), w.Cluster.describeLogs())
		}
	}
	return false, violation
}

// completenessWatcher checks the invariant "leader-completeness".
type completenessWatcher struct {
	// Cluster holds the roles, the logs, and the committed entries.
	Cluster cluster
	// Commits holds, by increasing term, the last index that was committed in that term or before. A follower may
	// learn of a commit before it reports the term, so the term is the highest that any node had then.
	Commits []position
}

// Observe looks for a leader that lacks an entry which was committed before its term ended.
func (w *completenessWatcher) Observe(note protocols.NoteEvent) (exercised bool, violation i18n.Message) {
	c := &w.Cluster
	c.observe(note)
	if !slices.ContainsFunc(c.Nodes, func(n node) bool { return n.Log.IsOutdated }) && c.LastCommitted > 0 {
		if last := len(w.Commits) - 1; last >= 0 && w.Commits[last].Term == c.HighestTerm {
			w.Commits = w.Commits[:last]
		}
		w.Commits = append(w.Commits, position{c.LastCommitted, c.HighestTerm})
	}
	for i := range c.Nodes {
		n := &c.Nodes[i]
		var due uint64
		for _, commit := range w.Commits {
			if commit.Term <= n.Term {
				due = commit.Index
			}
		}
		if !n.Leads || !n.isKnown() || due == 0 {
			continue
		}
		exercised = true
		if c.lacks(n, due) {
			return true, i18n.Sentences(i18n.New("nodestate.incomplete-leader", "Node", n.Name, "Term", n.Term, "Index", due,
				"EntryTerm", c.Committed[due].Term, "First", c.Committed[due].Node), c.describeLogs())
		}
	}
	return exercised, violation
}

// electableWatcher checks the invariant "commit-safety". It notices a wrong commit at once, although the entry
// would be lost only after a rare sequence of elections.
type electableWatcher struct {
	// Cluster holds the logs, and the committed entries.
	Cluster cluster
	// Voters is the number of nodes.
	Voters int
}

// Observe looks for a node that lacks the last committed entry, and whose log is as up to date as those of a majority.
func (w *electableWatcher) Observe(note protocols.NoteEvent) (exercised bool, violation i18n.Message) {
	c := &w.Cluster
	before := c.LastCommitted
	c.observe(note)
	for i := range c.Nodes {
		candidate := &c.Nodes[i]
		if c.LastCommitted == 0 || !candidate.isKnown() || !c.lacks(candidate, c.LastCommitted) {
			continue
		}
		exercised = true
		if voters := c.possibleVoters(candidate); len(voters) > w.Voters/2 {
			entry := c.Committed[c.LastCommitted]
			danger := i18n.New("nodestate.electable", "Node", candidate.Name, "Index", c.LastCommitted, "Term", entry.Term,
				"First", entry.Node, "Voters", i18n.List(voters...))
			return true, i18n.Sentences(danger, w.explain(note.Name, c.LastCommitted > before), c.describeLogs())
		}
	}
	return exercised, violation
}

// explain says which rule the named node has broken by its latest change, which may be a commit.
func (w *electableWatcher) explain(name string, isCommit bool) i18n.Message {
	c, copies := &w.Cluster, 0
	for i := range c.Nodes {
		if n := &c.Nodes[i]; n.Log.IsReported && !c.lacks(n, c.LastCommitted) {
			copies++
		}
	}
	switch {
	case copies > w.Voters/2:
		return i18n.New("nodestate.old-term")
	case isCommit:
		return i18n.New("nodestate.no-majority", "Count", copies, "Voters", w.Voters)
	}
	return i18n.New("nodestate.entry-lost", "Node", name)
}

// describe returns a command as text.
func describe(value any) string {
	if described, ok := value.(interface{ Describe() string }); ok {
		return maelstrom.Abridge(described.Describe(), 400)
	}
	return fmt.Sprint(value)
}
