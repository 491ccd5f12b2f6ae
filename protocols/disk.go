package protocols

import (
	"fmt"
	"slices"
)

// Disk is the content of one node's stable storage: a log of records, one metadata record that
// is replaced as a whole, and one snapshot.
type Disk struct {
	// Serial identifies the disk among those that the node has had. It is 0 for the disk with which
	// the cluster was bootstrapped. A replacement disk, or a disk whose metadata was lost, has a
	// new serial, which tells the protocol that the node has forgotten its earlier promises.
	Serial uint64
	// Meta is the latest metadata record, or nil if none was ever written.
	Meta Record
	// First is the index of Log[0]. The first record ever appended has index 1.
	First uint64
	// Log holds the records that have not been truncated or compacted.
	Log []Record
	// Snapshot is the latest snapshot, or nil if there is none.
	Snapshot Record
	// Damaged holds, in increasing order, the indices of the log records that fail their checksum.
	// Those records are nil in Log. A last record that was torn by a crash is not listed: the
	// storage layer recognizes it by its length and drops it.
	Damaged []uint64
	// MetaDamaged is true if the metadata fails its checksum. Meta is then nil, and a node that took
	// the disk for a new one would forget its promises.
	MetaDamaged bool
	// SnapshotDamaged is true if the snapshot fails its checksum. Snapshot is then nil.
	SnapshotDamaged bool
	// Label is the record that identifies the disk and its cluster, or nil if none was ever
	// written. Only the code that forms a new cluster (package bootstrap) uses it; the consensus
	// protocol never sees it.
	Label Record
	// Writes counts the writes to the disk since it first got a Label. Changes of Label, and
	// snapshots written in the background, do not count. Peers remember the count; if it goes down,
	// the disk has lost writes, as after a restore from a backup (see package bootstrap).
	Writes uint64
	// Salvaged is true if the disk only serves to read the data: Meta may be older than the log, or nil,
	// and nothing that the node does is performed.
	Salvaged bool
}

// DescribeDamage says in English which part of the disk is unreadable. It returns "" if the disk is
// intact.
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

// IsEmpty reports whether the disk holds no data, because it is new or has been wiped.
func (d Disk) IsEmpty() bool {
	return d.Meta == nil && d.Snapshot == nil && d.First <= 1 && len(d.Log) == 0 && d.DescribeDamage() == ""
}

// NextIndex returns the index that the next record appended will have.
func (d Disk) NextIndex() uint64 { return max(d.First, 1) + uint64(len(d.Log)) }

// Apply changes d in place as write says, so slices of d.Log that were taken earlier may change. It
// panics if write refers to an index outside the log, which is a bug in the node.
func (d *Disk) Apply(write Write) {
	d.First = max(d.First, 1)
	if snapshot, _ := write.(SaveSnapshot); d.Label != nil && !snapshot.Redundant {
		if _, isLabel := write.(SetLabel); !isLabel {
			d.Writes++
		}
	}
	switch w := write.(type) {
	case SetLabel:
		d.Label = w.Label
	case Append:
		d.Log = append(d.Log, w.Record)
	case SetMeta:
		d.Meta, d.MetaDamaged = w.Meta, false
	case Truncate:
		if w.From < d.First || w.From > d.NextIndex() {
			panic("protocols: Truncate outside the log")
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

// Write is one change of a Disk: one of Append, SetMeta, Truncate, SaveSnapshot and SetLabel.
type Write interface{ isWrite() }

// Append adds one record to the end of the log.
type Append struct {
	// Record is the record to append.
	Record Record
}

// SetMeta replaces the metadata record.
type SetMeta struct {
	// Meta is the new metadata.
	Meta Record
}

// Truncate removes a suffix of the log.
type Truncate struct {
	// From is the index of the first record to remove.
	From uint64
}

// SaveSnapshot replaces the snapshot and compacts the log.
type SaveSnapshot struct {
	// Snapshot is the new snapshot.
	Snapshot Record
	// Before is the index of the first log record to keep. All earlier records are removed.
	Before uint64
	// Redundant is true if the previous snapshot and the log already hold the same state. The
	// snapshot may then be written in the background: the write is reported as complete without
	// waiting for it, and a crash may lose it while keeping later writes. It may also lose all
	// later ones that are redundant. One that is not redundant waits for those before it.
	Redundant bool
}

// SetLabel is the disk write that replaces Disk.Label, the record that identifies the disk and its
// cluster. Only the code that forms a new cluster (package bootstrap) uses it; a consensus protocol
// does not.
type SetLabel struct {
	// Label is the new record that identifies the disk and its cluster.
	Label Record
}

// isWrite marks SetLabel as a kind of disk write.
func (SetLabel) isWrite() {}

// isWrite marks Append as a kind of disk write.
func (Append) isWrite() {}

// isWrite marks SetMeta as a kind of disk write.
func (SetMeta) isWrite() {}

// isWrite marks Truncate as a kind of disk write.
func (Truncate) isWrite() {}

// isWrite marks SaveSnapshot as a kind of disk write.
func (SaveSnapshot) isWrite() {}

// GroupCommit batches a node's disk writes. One batch is in flight at a time, and all writes queued
// meanwhile share the next fsync. Writes are numbered from 1 in the order in which they are queued.
type GroupCommit struct {
	// Mark is the sequence number of the latest batch of writes that was sent to the disk.
	Mark uint64
	// Writing is true while a batch of writes has been sent to the disk but is not synced yet.
	Writing bool
	// Waiting holds the writes for the next batch, which have not been sent to the disk yet.
	Waiting []Write
	// Queued is the sequence number of the last write that was queued.
	Queued uint64
	// Submitted is the sequence number of the last write that was sent to the disk.
	Submitted uint64
	// Durable is the sequence number of the last write that is on stable storage.
	Durable uint64
}

// Queue adds a disk write to the next batch, and returns the write's sequence number.
func (g *GroupCommit) Queue(write Write) uint64 {
	g.Waiting = append(g.Waiting, write)
	g.Queued++
	return g.Queued
}

// Due reports whether the next batch of writes should be started: writes are waiting and the disk
// is idle.
func (g *GroupCommit) Due() bool { return !g.Writing && len(g.Waiting) > 0 }

// Flush appends to out a request to write and sync all waiting disk writes as one batch. It may be
// called only if writes are waiting and the disk is idle, as Due reports.
func (g *GroupCommit) Flush(out *Effects) {
	g.Mark++
	out.Persist(g.Mark, g.Waiting...)
	g.Writing = true
	g.Submitted = g.Queued
	g.Waiting = nil
}

// Done records that the disk has fsynced a batch of writes. The parameter mark is the batch's
// sequence number. Done reports false, and does nothing, if that is not the batch in flight.
func (g *GroupCommit) Done(mark uint64) bool {
	if !g.Writing || mark != g.Mark {
		return false
	}
	g.Writing, g.Durable = false, g.Submitted
	return true
}
