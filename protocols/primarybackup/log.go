package primarybackup

import (
	"fmt"
	"slices"

	"quorumlab/protocols"
)

// This file keeps the log: in memory and, by Persist, on disk. The log must
// stay one chain (each entry names the term of the one before), also after a
// crash between any two writes.

// lastEntry returns the ID of the last entry, which is the snapshot's last entry if the log is
// empty.
func (n *Node) lastEntry() EntryID { return n.entryIDAt(n.Snapshot.Last.Index + uint64(len(n.Log))) }

// hasEntry reports whether the entry with the given id is in the log or is the last entry that the
// snapshot covers.
func (n *Node) hasEntry(id EntryID) bool {
	return id.Index >= n.Snapshot.Last.Index && id.Index <= n.lastEntry().Index && n.entryIDAt(id.Index) == id
}

// entryIDAt returns the ID of the entry at index, which must be in the log or be the last index of
// the snapshot.
func (n *Node) entryIDAt(index uint64) EntryID {
	if index == n.Snapshot.Last.Index {
		return n.Snapshot.Last
	}
	return EntryID{Index: index, Term: n.Log[n.offsetOf(index)].Term}
}

// offsetOf returns the position in n.Log of the entry with the given index.
func (n *Node) offsetOf(index uint64) int { return int(index - n.Snapshot.Last.Index - 1) }

// entriesBetween returns the log entries with after < index <= to. The slice shares memory with the
// log. It is still safe to put in a message, because those elements are never overwritten.
func (n *Node) entriesBetween(after, to uint64) []Entry {
	from := n.offsetOf(after + 1)
	end := n.offsetOf(to + 1)
	return n.Log[from:end:end]
}

// recordIndexOf returns the index of the disk record that holds, or will hold, the entry with the
// given index.
func (n *Node) recordIndexOf(index uint64) uint64 {
	return n.DiskNext - (n.lastEntry().Index + 1 - index)
}

// persist starts the given disk writes as one batch. It remembers the node's current term and last
// log index, so that both can be marked as durable when the batch completes.
func (n *Node) persist(out *protocols.Effects, writes ...protocols.Write) {
	n.Mark++
	n.DiskWrites = append(n.DiskWrites, DiskWrite{Mark: n.Mark, Last: n.lastEntry().Index, Term: n.Term, LogTerm: n.LogTerm})
	out.Persist(n.Mark, writes...)
}

// markDurable updates the log index and the term that are known to be on disk, now that all disk
// writes up to sequence number mark have completed.
func (n *Node) markDurable(mark uint64) {
	done := 0
	for done < len(n.DiskWrites) && n.DiskWrites[done].Mark <= mark {
		n.Durable = n.DiskWrites[done].Last
		n.DurableTerm = n.DiskWrites[done].Term
		n.DurableLogTerm = n.DiskWrites[done].LogTerm
		done++
	}
	n.DiskWrites = slices.Delete(n.DiskWrites, 0, done)
}

// appendEntries appends entries to the log in memory and on disk. It panics unless they continue
// the log.
func (n *Node) appendEntries(entries []Entry, out *protocols.Effects) {
	writes := make([]protocols.Write, 0, len(entries))
	for _, entry := range entries {
		if end := n.lastEntry(); entry.Index != end.Index+1 || entry.PrevTerm != end.Term {
			panic(fmt.Sprintf("primarybackup: entry %d after term %d does not follow entry %d of term %d",
				entry.Index, entry.PrevTerm, end.Index, end.Term))
		}
		n.Log = append(n.Log, entry)
		n.DiskNext++
		writes = append(writes, protocols.Append{Record: entry})
	}
	n.persist(out, writes...)
}

// truncate discards all log entries after index lastKept, and rolls the state machine back if it
// has applied any of them.
func (n *Node) truncate(lastKept uint64, out *protocols.Effects) {
	if lastKept == n.lastEntry().Index {
		return
	}
	for _, entry := range n.Log[n.offsetOf(lastKept+1):] {
		text := "entry discarded"
		if entry.Index <= n.Applied {
			text = "applied entry discarded"
		}
		out.Note(protocols.Note{Kind: protocols.Discarded, Term: entry.Term, Slot: entry.Index, Value: entry, Text: text})
	}
	cut := n.recordIndexOf(lastKept + 1)
	// Clipped because messages share the array: the next append makes a new one.
	n.Log = slices.Clip(n.Log[:n.offsetOf(lastKept+1)])
	n.DiskNext = cut
	n.lowerDurable(lastKept)
	n.persist(out, protocols.Truncate{From: cut})
	n.Commit = min(n.Commit, lastKept)
	if n.Applied > lastKept {
		n.rollBack(lastKept, out)
	}
}

// lowerDurable is called when the log has been truncated after index lastKept. It keeps the removed
// entries from counting as being on disk, now or when a write in flight completes.
func (n *Node) lowerDurable(lastKept uint64) {
	n.Durable = min(n.Durable, lastKept)
	for i := range n.DiskWrites {
		n.DiskWrites[i].Last = min(n.DiskWrites[i].Last, lastKept)
	}
}

// rollBack resets the state machine to its state at the given log index, by loading the snapshot
// and applying the entries up to that index again.
func (n *Node) rollBack(index uint64, out *protocols.Effects) {
	n.Sessions.Restore(n.Snapshot.Machine)
	for _, entry := range n.entriesBetween(n.Snapshot.Last.Index, index) {
		n.Sessions.Apply(entry.Client, entry.Request, entry.Command)
	}
	n.Applied = index
	n.noteRestored("rolled back", out)
}

// noteRestored reports in the trace that the state machine was rebuilt as of the last applied
// entry. cause is a short text such as "rolled back".
func (n *Node) noteRestored(cause string, out *protocols.Effects) {
	end := n.entryIDAt(n.Applied)
	out.Note(protocols.Note{Kind: protocols.Restored, Term: end.Term, Slot: end.Index, Text: cause})
}

// installSnapshot replaces the whole log and the state machine with a snapshot from the primary.
func (n *Node) installSnapshot(snapshot Snapshot, out *protocols.Effects) {
	n.Log = nil
	n.Snapshot = snapshot
	n.lowerDurable(0)
	n.persist(out, protocols.SaveSnapshot{Snapshot: snapshot, Before: n.DiskNext})
	n.Commit = snapshot.Last.Index
	n.Applied = snapshot.Last.Index
	n.Sessions.Restore(snapshot.Machine)
	n.Compaction.Reset(snapshot.Machine)
	n.noteRestored("snapshot received", out)
}

// compact replaces the applied entries with a snapshot when one is due. It
// runs at the end of each event, after the entries that backups need have been sent to them.
func (n *Node) compact(out *protocols.Effects) {
	every := n.Settings.SnapshotEvery
	if every == 0 || !n.Compaction.Due(n.Applied-n.Snapshot.Last.Index >= every) {
		return
	}
	snapshot := Snapshot{Last: n.entryIDAt(n.Applied), Machine: n.Sessions.Snapshot()}
	before := n.recordIndexOf(n.Applied + 1)
	n.Log = slices.Clone(n.Log[n.offsetOf(n.Applied+1):])
	n.Snapshot = snapshot
	n.Compaction.Reset(snapshot.Machine)
	n.persist(out, protocols.SaveSnapshot{Snapshot: snapshot, Before: before, Redundant: true})
}

// termEnds returns the last entry of each term in the log, oldest first, beginning with the
// snapshot's term.
func (n *Node) termEnds() []EntryID {
	ends := []EntryID{n.Snapshot.Last}
	for _, entry := range n.Log {
		end := EntryID{Index: entry.Index, Term: entry.Term}
		if ends[len(ends)-1].Term == end.Term {
			ends[len(ends)-1] = end
		} else {
			ends = append(ends, end)
		}
	}
	return ends
}

// lastCommonEntry returns the last entry that this primary's log shares with a backup's. The
// backup's request lists the last entry of each term in its log. The result lies in the highest
// term that both logs contain, at the lower of the two logs' last indices for that term. The
// boolean is false if there is no common entry, or if either node has replaced that entry with a
// snapshot.
func (n *Node) lastCommonEntry(request Follow) (EntryID, bool) {
	own := n.termEnds()
	for i := len(own) - 1; i >= 0; i-- {
		for _, theirs := range request.TermEnds {
			if theirs.Term != own[i].Term {
				continue
			}
			common := EntryID{Index: min(theirs.Index, own[i].Index), Term: theirs.Term}
			return common, common.Index >= request.SnapshotIndex && n.hasEntry(common)
		}
	}
	return EntryID{}, false
}
