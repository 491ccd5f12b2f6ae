package raft

// Entry is one record of the replicated log.
type Entry struct {
	Term    int
	Command any
}

func (rf *Raft) offset(index int) int {
	return index - rf.snapshotIndex
}

func (rf *Raft) termAt(index int) int {
	return rf.log[rf.offset(index)].Term
}

func (rf *Raft) lastIndex() int {
	return rf.snapshotIndex + len(rf.log) - 1
}

func (rf *Raft) lastTerm() int {
	return rf.termAt(rf.lastIndex())
}

// holds reports whether this peer has the leader's entry of that index and term.
func (rf *Raft) holds(index, term int) bool {
	// Compacted entries are committed, so the current leader agrees with them.
	if index < rf.snapshotIndex {
		return true
	}
	return index <= rf.lastIndex() && rf.termAt(index) == term
}

// merge truncates only at a conflict, because a delayed request must not remove
// entries that this peer has acknowledged in the meantime.
func (rf *Raft) merge(first int, entries []Entry) {
	for i, entry := range entries {
		if !rf.holds(first+i, entry.Term) {
			rf.log = append(rf.log[:rf.offset(first+i)], entries[i:]...)
			rf.persist()
			return
		}
	}
}
