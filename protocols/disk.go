package protocols

import (
	"fmt"
	"slices"
)

// Disk is the content of one node's stable storage: a log of records, one
// record of metadata that is replaced as a whole, and one snapshot.
type Disk struct {
	// Serial is 0 for the disk that the node had when its cluster began. Every other
	// disk, and one whose metadata was lost, has a number that no earlier disk of the
	// node had: the node no longer knows what it promised with an earlier one.
	Serial uint64
	// Meta is the latest metadata, nil if none was ever written.
	Meta Record
	// First is the index of Log[0]; the first record ever has index 1.
	First uint64
	Log   []Record
	// Snapshot is the latest snapshot, nil if there is none.
	Snapshot Record
	// Damaged holds the indices, in increasing order, of records of Log that were written
	// but can no longer be read (their checksum fails); they are nil in Log. A record
	// torn by a crash is not among them: the driver recognizes it by its length, and
	// drops it.
	Damaged []uint64
	// MetaDamaged and SnapshotDamaged say the same of Meta and Snapshot, which are then
	// nil, too. A node that mistakes such a disk for a new one forgets what it vowed.
	MetaDamaged, SnapshotDamaged bool
}

// DescribeDamage says what on the disk can no longer be read, "" if nothing.
func (d Disk) DescribeDamage() string {
	switch {
	case d.MetaDamaged:
		return "the metadata is damaged"
	case d.SnapshotDamaged:
		return "the snapshot is damaged"
	case len(d.Damaged) > 0:
		return fmt.Sprintf("record %d of the log is damaged", d.Damaged[0])
	}
	return ""
}

// IsEmpty reports whether nothing was ever written, or all of it is gone.
func (d Disk) IsEmpty() bool {
	return d.Meta == nil && d.Snapshot == nil && d.First <= 1 && len(d.Log) == 0 && d.DescribeDamage() == ""
}

// NextIndex returns the index that the next record appended will have.
func (d Disk) NextIndex() uint64 { return max(d.First, 1) + uint64(len(d.Log)) }

// Apply makes one write. Indices outside the log are an error of the node, not of the
// disk, and panic. It works in place: slices of Log taken earlier may change.
func (d *Disk) Apply(write Write) {
	d.First = max(d.First, 1)
	switch w := write.(type) {
	case Append:
		d.Log = append(d.Log, w.Record)
	case SetMeta:
		d.Meta, d.MetaDamaged = w.Meta, false
	case Truncate:
		if w.From < d.First || w.From > d.NextIndex() {
			panic("protocols: CutTail outside the log")
		}
		d.Log = slices.Delete(d.Log, int(w.From-d.First), len(d.Log))
		d.Damaged = slices.DeleteFunc(d.Damaged, func(i uint64) bool { return i >= w.From })
	case SaveSnapshot:
		before := max(w.Before, d.First)
		if before > d.NextIndex() {
			panic("protocols: SaveSnapshot cuts outside the log")
		}
		d.Snapshot, d.SnapshotDamaged = w.Snapshot, false
		d.Log = slices.Delete(d.Log, 0, int(before-d.First))
		d.First = before
		d.Damaged = slices.DeleteFunc(d.Damaged, func(i uint64) bool { return i < before })
	default:
		panic(fmt.Sprintf("protocols: a write of type %T", write))
	}
}

// Write is one change of a Disk: one of Append, SetMeta, Truncate and SaveSnapshot.
type Write interface{ isWrite() }

// Append adds one record at the log's end.
type Append struct{ Record Record }

// SetMeta replaces the metadata.
type SetMeta struct{ Meta Record }

// Truncate removes the records from index From on.
type Truncate struct{ From uint64 }

// SaveSnapshot replaces the snapshot, and removes what is left of the records before index
// Before.
type SaveSnapshot struct {
	Snapshot Record
	Before   uint64
	// Redundant: the earlier snapshot and the log have the same content. Such a snapshot
	// may be large, and delays nothing: Persisted does not wait for it, and a crash may
	// keep later writes but lose this one, until the next SaveSnapshot, which finds it
	// completed.
	Redundant bool
}

func (Append) isWrite()       {}
func (SetMeta) isWrite()      {}
func (Truncate) isWrite()     {}
func (SaveSnapshot) isWrite() {}

// GroupCommit lets a node have one Persist in progress at a time: whatever it writes
// meanwhile shares the next. Writes are numbered from 1 in the order in which they are queued.
type GroupCommit struct {
	// Mark is that of the last Persist; Writing says that it is in progress.
	Mark    uint64
	Writing bool
	// Waiting are the writes for the next Persist.
	Waiting []Write
	// Queued, Submitted and Durable are the numbers of the last write that was queued, given
	// to the disk, and finished.
	Queued, Submitted, Durable uint64
}

// Queue adds a write to the next Persist, and returns its number.
func (g *GroupCommit) Queue(write Write) uint64 {
	g.Waiting = append(g.Waiting, write)
	g.Queued++
	return g.Queued
}

// Due reports whether writes are waiting and the disk is idle.
func (g *GroupCommit) Due() bool { return !g.Writing && len(g.Waiting) > 0 }

// Flush gives the disk the waiting writes, which must be Due.
func (g *GroupCommit) Flush(out *Effects) {
	g.Mark++
	out.Persist(g.Mark, g.Waiting...)
	g.Writing, g.Submitted, g.Waiting = true, g.Queued, nil
}

// Done takes the mark of Persisted, and reports whether it is that of the Persist in progress.
func (g *GroupCommit) Done(mark uint64) bool {
	if !g.Writing || mark != g.Mark {
		return false
	}
	g.Writing, g.Durable = false, g.Submitted
	return true
}
