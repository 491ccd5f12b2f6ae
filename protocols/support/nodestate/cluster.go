package nodestate

import (
	"cmp"
	"fmt"
	"strings"

	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/support/display"
)

// cluster is what the nodes have reported so far. A node that has crashed keeps its last report, as if it were only slow.
type cluster struct {
	// Nodes holds node i at index i-1.
	Nodes []node
	// Committed holds the first entry that a node has committed at each index.
	Committed map[uint64]firstEntry
	// LastCommitted is the highest index in Committed.
	LastCommitted uint64
	// HighestTerm is the highest term of any node or entry so far.
	HighestTerm uint64
}

// node is what one node has reported.
type node struct {
	// Name is the node's name in the scenario.
	Name string
	// Term is its term.
	Term uint64
	// Leads is true if it is the leader of that term.
	Leads bool
	// Log is its log.
	Log Log
	// FirstNewlyCommitted is the index from which its last change may have committed or replaced entries.
	FirstNewlyCommitted uint64
}

// firstEntry is an entry as the first node that reported it had it.
type firstEntry struct {
	Entry
	// Node is the name of that node.
	Node string
	// PreviousTerm is the term of the entry before it, or 0 if that is unknown.
	PreviousTerm uint64
}

func newCluster() cluster { return cluster{Committed: map[uint64]firstEntry{}} }

// isKnown reports whether the node's log is as it has been reported.
func (n *node) isKnown() bool { return n.Log.IsReported && !n.Log.IsOutdated }

// observe records a note of the kind protocols.Role or LogChanged, and returns its node.
func (c *cluster) observe(note protocols.NoteEvent) *node {
	for len(c.Nodes) < int(note.Node) {
		c.Nodes = append(c.Nodes, node{})
	}
	n := &c.Nodes[note.Node-1]
	n.Name = note.Name
	change, isChange := note.Value.(Change)
	if !isChange {
		n.Term, n.Leads = note.Term, note.Text == Leader
		c.HighestTerm = max(c.HighestTerm, n.Term)
		return n
	}
	n.FirstNewlyCommitted = max(min(n.Log.Commit+1, change.From), change.Snapshot+1)
	n.Log.Apply(change)
	for _, entry := range change.Entries {
		c.HighestTerm = max(c.HighestTerm, entry.Term)
	}
	for index := n.FirstNewlyCommitted; index <= min(n.Log.Commit, n.Log.Last()) && c.Committed != nil; index++ {
		if _, isKnown := c.Committed[index]; !isKnown {
			entry, _ := n.Log.At(index)
			c.Committed[index] = firstEntry{Entry: entry, Node: n.Name}
			c.LastCommitted = max(c.LastCommitted, index)
		}
	}
	return n
}

// lacks reports whether a node has neither the committed entry at an index nor a snapshot that covers it.
func (c *cluster) lacks(n *node, index uint64) bool {
	entry, ok := n.Log.At(index)
	return index > n.Log.Snapshot && (!ok || entry.Term != c.Committed[index].Term)
}

// lastPosition returns the index and the term with which a node's log ends, and whether they are known.
func (c *cluster) lastPosition(n *node) (last position, ok bool) {
	last.Index = n.Log.Last()
	if entry, isInLog := n.Log.At(last.Index); isInLog {
		return position{last.Index, entry.Term}, n.isKnown()
	}
	committed, ok := c.Committed[last.Index]
	return position{last.Index, committed.Term}, n.isKnown() && (ok || last.Index == 0)
}

// possibleVoters returns the names of the nodes that Raft's election restriction lets vote for a candidate.
func (c *cluster) possibleVoters(candidate *node) (names []string) {
	own, ok := c.lastPosition(candidate)
	for i := 0; ok && i < len(c.Nodes); i++ {
		theirs, isKnown := c.lastPosition(&c.Nodes[i])
		if isKnown && cmp.Or(cmp.Compare(own.Term, theirs.Term), cmp.Compare(own.Index, theirs.Index)) >= 0 {
			names = append(names, c.Nodes[i].Name)
		}
	}
	return names
}

// describeLogs lists the terms of each node's entries, or returns the zero Message if no node has reported a log.
func (c *cluster) describeLogs() i18n.Message {
	var logs []i18n.Message
	for i := range c.Nodes {
		if n := &c.Nodes[i]; n.isKnown() {
			logs = append(logs, i18n.Plain(n.Name+" ["+formatTerms(&n.Log)+"]"))
		}
	}
	if logs == nil {
		return i18n.Message{}
	}
	return i18n.New("nodestate.logs", "Logs", i18n.List(logs...))
}

// formatTerms returns the runs of entries of one term, as in "…4 5–7@1 8@3", where a snapshot ends at index 4.
func formatTerms(log *Log) string {
	var runs []string
	if log.Snapshot > 0 {
		runs = append(runs, fmt.Sprint("…", log.Snapshot))
	}
	first := log.Snapshot + 1
	for i, entry := range log.Entries {
		if index := log.Snapshot + 1 + uint64(i); i+1 == len(log.Entries) || log.Entries[i+1].Term != entry.Term {
			runs = append(runs, fmt.Sprint(display.Range(first, index), "@", entry.Term))
			first = index + 1
		}
	}
	return strings.Join(runs, " ")
}
