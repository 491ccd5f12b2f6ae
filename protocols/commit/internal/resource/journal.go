package resource

import (
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/internal/compaction"
	"quorumlab/protocols/internal/ordered"
	"quorumlab/protocols/kv"
)

// Journal writes a node's log. A record that must be durable before a message is sent is forced,
// that is, written and fsynced at once. Any other record is buffered until the next forced one, so
// it costs no disk write of its own and may be lost in a crash (Gray, "Notes on Data Base Operating
// Systems", 1978).
type Journal struct {
	// Next is the index that the next log record will have, counting the records that are still
	// buffered in memory.
	Next uint64
	// Mark is the sequence number of the latest disk write that was started.
	Mark uint64
	// Unforced holds the buffered records, which will go to disk together with the next record that
	// must be fsynced.
	Unforced []protocols.Record
	// Forcing describes the records whose write and fsync have been started but are not complete,
	// oldest first.
	Forcing []PendingForce
	// FirstIndex is the index of the first record after the latest snapshot.
	FirstIndex uint64
	// Compaction decides when the log has grown enough for a snapshot.
	Compaction compaction.Trigger
	// IsGrouping is true during a call of Group.
	IsGrouping bool
}

// PendingForce describes a log record whose write and fsync have been started but are not complete.
type PendingForce struct {
	// Mark is the sequence number of the disk write that holds the record.
	Mark uint64
	// Index is the record's index in the log.
	Index uint64
	// Transaction is the transaction that the record is about, or 0.
	Transaction ID
	// Reason is a tag, such as "prepared", that the caller of Journal.Force chose for the record.
	// It tells the caller how to continue once the record is durable.
	Reason string
}

// Init resets the journal so that it continues the log on the given disk.
func (j *Journal) Init(disk protocols.Disk) {
	*j = Journal{Next: disk.NextIndex(), FirstIndex: max(disk.First, 1)}
	j.Compaction.Reset(disk.Snapshot)
	for _, record := range disk.Log {
		j.Compaction.Add(record)
	}
}

// Append adds a record to the log's buffer. It goes to disk only with the next record that must be
// fsynced, and may be lost in a crash until then.
func (j *Journal) Append(record protocols.Record) {
	j.Unforced = append(j.Unforced, record)
	j.Next++
	j.Compaction.Add(record)
}

// Force appends the record to the log, and starts to write and fsync it together with all buffered
// records. The arguments `transaction` and `reason` are tags of the caller's choice. When the write
// completes, the method Persisted hands them back, so that the caller knows how to continue.
func (j *Journal) Force(record protocols.Record, transaction ID, reason string, out *protocols.Effects) {
	index := j.Next
	j.Append(record)
	j.Mark++
	if !j.IsGrouping {
		j.flush(out)
	}
	j.Forcing = append(j.Forcing, PendingForce{Mark: j.Mark, Index: index, Transaction: transaction, Reason: reason})
}

// Group calls work, and writes all the records that it forces with one fsync (group commit).
func (j *Journal) Group(work func(), out *protocols.Effects) {
	mark := j.Mark
	j.IsGrouping = true
	work()
	j.IsGrouping = false
	if j.Mark > mark {
		j.flush(out)
	}
}

// flush starts the disk write j.Mark with all buffered log records, followed by extraWrites.
func (j *Journal) flush(out *protocols.Effects, extraWrites ...protocols.Write) {
	writes := make([]protocols.Write, 0, len(j.Unforced)+len(extraWrites))
	for _, record := range j.Unforced {
		writes = append(writes, protocols.Append{Record: record})
	}
	out.Persist(j.Mark, append(writes, extraWrites...)...)
	j.Unforced = slices.Delete(j.Unforced, 0, len(j.Unforced))
}

// IsForcing reports whether a record about transaction id is still waiting for its fsync. If reasons are given, only
// a record with one of those tags counts.
func (j *Journal) IsForcing(id ID, reasons ...string) bool {
	return slices.ContainsFunc(j.Forcing, func(f PendingForce) bool {
		return f.Transaction == id && (len(reasons) == 0 || slices.Contains(reasons, f.Reason))
	})
}

// Persisted is called when the disk write with sequence number mark has completed. It returns the
// records that were waiting for an fsync and are now durable, oldest first, and stops tracking
// them.
func (j *Journal) Persisted(mark uint64) []PendingForce {
	done := 0
	for done < len(j.Forcing) && j.Forcing[done].Mark <= mark {
		done++
	}
	ready := slices.Clone(j.Forcing[:done])
	j.Forcing = slices.Delete(j.Forcing, 0, done)
	return ready
}

// SnapshotDue reports whether it is time for a snapshot. The parameter interval is the number of
// log records between snapshots, or 0 for no snapshots. The first result is the last log index that
// the snapshot may replace. That index lies before any record that still waits for its fsync,
// because such a record has not taken effect in memory.
func (j *Journal) SnapshotDue(interval uint64) (through uint64, due bool) {
	through = j.Next - 1
	if len(j.Forcing) > 0 {
		through = j.Forcing[0].Index - 1
	}
	return through, interval > 0 && through >= j.FirstIndex && j.Compaction.Due(through+1 >= j.FirstIndex+interval)
}

// Compact writes the snapshot to disk and discards the log records that it covers, those up to the
// index snapshot.Through. Call it only after the node has completely handled an event, so that
// every durable record has taken effect in memory.
func (j *Journal) Compact(snapshot Snapshot, out *protocols.Effects) {
	j.FirstIndex = snapshot.Through + 1
	j.Compaction.Reset(snapshot)
	j.Mark++
	j.flush(out, protocols.SaveSnapshot{Snapshot: snapshot, Before: j.FirstIndex, Redundant: true})
}

// Size returns the approximate size in bytes of the values that the branch writes and has read.
func (b *Branch) Size() (bytes int) {
	for _, image := range b.Images {
		bytes += len(image.Key) + len(image.Before.Text) + len(image.After.Text)
	}
	for _, result := range b.Results {
		bytes += result.Size()
	}
	return bytes + kv.SizeOf(b.Restore)
}

// Size implements protocols.Sized.
func (r Prepared) Size() int { return r.Branch.Size() }

// Size implements protocols.Sized.
func (r OnePhase) Size() int { return r.Branch.Size() }

// Size returns the approximate size in bytes of the committed keys and values.
func (s Snapshot) Size() int { return ordered.Bytes(s.Values) + s.Restoring.Staged.Size() }

// reservationSize is how many transaction sequence numbers a coordinator reserves with one log
// record.
const reservationSize = 1 << 12

// IDAllocator assigns IDs to a coordinator's transactions. It issues only sequence numbers that are
// reserved on disk, and continues above all reserved numbers after a restart, so that no ID is
// issued twice.
type IDAllocator struct {
	// Next is the sequence number that the coordinator's next transaction will get.
	Next uint64
	// Reserved is the first transaction sequence number that is not yet reserved on disk. Only
	// lower numbers may be issued.
	Reserved uint64
	// Requested is the first transaction sequence number beyond the block whose reservation is
	// being written to disk. Once that write completes, Reserved takes this value.
	Requested uint64
}

// Init resets the allocator of transaction IDs after a restart. A coordinator reserves sequence
// numbers on disk before it uses them. reserved is the first number that the disk does not show as
// reserved; any lower one may have been issued before.
func (a *IDAllocator) Init(reserved uint64) {
	a.Next = max(reserved, 1)
	a.Reserved = a.Next
	a.Requested = a.Next
}

// Allocate returns an ID for a new transaction that the given node coordinates. To avoid reusing an
// ID after a restart, it issues only sequence numbers from a block that was reserved on disk
// beforehand. It returns false if that block is used up. The coordinator must then wait until the
// next reservation is durable.
func (a *IDAllocator) Allocate(coordinator protocols.NodeID) (ID, bool) {
	if a.Next >= a.Reserved {
		return 0, false
	}
	a.Next++
	return NewID(coordinator, a.Next-1), true
}

// Reserve returns a log record that reserves the next block of transaction IDs, which the caller
// must write to disk. It returns false if none is needed, because more than half a block is left or
// a reservation is already being written.
func (a *IDAllocator) Reserve() (Reservation, bool) {
	if a.Requested > a.Reserved || a.Reserved-a.Next > reservationSize/2 {
		return Reservation{}, false
	}
	a.Requested = a.Next + reservationSize
	return Reservation{UpTo: a.Requested}, true
}

// ConfirmReservation records that the log record reserving the next block of transaction IDs is on
// disk, so that those IDs may be issued.
func (a *IDAllocator) ConfirmReservation() { a.Reserved = a.Requested }

// HasAllocated reports whether the coordinator has issued a transaction ID since it last asked to
// reserve a block of IDs on disk.
func (a *IDAllocator) HasAllocated() bool {
	return a.Requested > a.Next && a.Requested-a.Next < reservationSize
}
