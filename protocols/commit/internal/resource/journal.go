package resource

import (
	"slices"

	"quorumlab/protocols"
)

// Journal writes a node's log. A record that must be durable before a message is sent is forced.
// Any other record is buffered until the next force, so it costs no disk write of its own and may
// be lost in a crash (Gray, "Notes on Data Base Operating Systems", 1978).
type Journal struct {
	// Next is the index that the next record will have, counting the records in Unforced.
	Next uint64
	// Mark is the mark of the latest Persist effect.
	Mark uint64
	// Unforced holds the records that will be written with the next force.
	Unforced []protocols.Record
	// Forcing describes the forced records that are not yet durable, oldest first.
	Forcing []PendingForce
	// FirstIndex is the index of the first record after the latest snapshot.
	FirstIndex uint64
}

// PendingForce describes a forced record whose write has not completed yet.
type PendingForce struct {
	// Mark is the mark of the Persist effect that writes the record.
	Mark uint64
	// Index is the record's index in the log.
	Index uint64
	// Transaction is the transaction that the record is about, or 0.
	Transaction ID
	// Reason is the label that the caller of Force chose. It tells the caller how to continue.
	Reason string
}

// Init resets the journal so that it continues the log on the given disk.
func (j *Journal) Init(disk protocols.Disk) {
	*j = Journal{Next: disk.NextIndex(), FirstIndex: max(disk.First, 1)}
}

// Append adds a record without forcing it. The record is written with the next force.
func (j *Journal) Append(record protocols.Record) {
	j.Unforced = append(j.Unforced, record)
	j.Next++
}

// Force appends a record and starts writing it, together with all unforced records. When the write
// completes, Persisted returns the transaction and the reason.
func (j *Journal) Force(record protocols.Record, transaction ID, reason string, out *protocols.Effects) {
	index := j.Next
	j.Append(record)
	j.flush(out)
	j.Forcing = append(j.Forcing, PendingForce{Mark: j.Mark, Index: index, Transaction: transaction, Reason: reason})
}

// flush emits one Persist effect with all unforced records, followed by the given writes.
func (j *Journal) flush(out *protocols.Effects, more ...protocols.Write) {
	writes := make([]protocols.Write, 0, len(j.Unforced)+len(more))
	for _, record := range j.Unforced {
		writes = append(writes, protocols.Append{Record: record})
	}
	j.Mark++
	out.Persist(j.Mark, append(writes, more...)...)
	j.Unforced = nil
}

// Persisted removes and returns the forces that are complete now that the write with the given mark
// is durable, oldest first.
func (j *Journal) Persisted(mark uint64) []PendingForce {
	done := 0
	for done < len(j.Forcing) && j.Forcing[done].Mark <= mark {
		done++
	}
	ready := slices.Clone(j.Forcing[:done])
	j.Forcing = slices.Delete(j.Forcing, 0, done)
	return ready
}

// SnapshotDue returns the last index that a snapshot could replace now, and reports whether that
// covers at least every records. If every is 0, a snapshot is never due. A record that is still
// being forced has not taken effect in memory, so it and all later records stay in the log.
func (j *Journal) SnapshotDue(every uint64) (through uint64, due bool) {
	through = j.Next - 1
	if len(j.Forcing) > 0 {
		through = j.Forcing[0].Index - 1
	}
	return through, every > 0 && through+1 >= j.FirstIndex+every
}

// Compact replaces the log up to snapshot.Through with the snapshot. It must be called at the end
// of a step, after all forces that Persisted returned have been handled.
func (j *Journal) Compact(snapshot Snapshot, out *protocols.Effects) {
	j.FirstIndex = snapshot.Through + 1
	j.flush(out, protocols.SaveSnapshot{Snapshot: snapshot, Before: j.FirstIndex, Redundant: true})
}

// reservationSize is the number of sequence numbers that one Reservation record reserves.
const reservationSize = 1 << 12

// IDAllocator assigns IDs to a coordinator's transactions. It issues only sequence numbers that are
// reserved on disk, and continues above all reserved numbers after a restart, so that no ID is
// issued twice.
type IDAllocator struct {
	// Next is the next sequence number to issue.
	Next uint64
	// Reserved is the first sequence number that is not reserved on disk.
	Reserved uint64
	// Requested is the value that Reserved will have once the pending reservation is durable.
	Requested uint64
}

// Init resets the allocator after a restart. All sequence numbers below reserved may have been
// issued before.
func (n *IDAllocator) Init(reserved uint64) {
	n.Next = max(reserved, 1)
	n.Reserved, n.Requested = n.Next, n.Next
}

// Allocate returns a new ID. It returns false if the reserved numbers are used up, in which case
// the coordinator must wait for the pending reservation.
func (n *IDAllocator) Allocate(self protocols.NodeID) (ID, bool) {
	if n.Next >= n.Reserved {
		return 0, false
	}
	n.Next++
	return NewID(self, n.Next-1), true
}

// Reserve returns a Reservation to force, and true, if at most half a block of sequence numbers is
// left and no reservation is pending.
func (n *IDAllocator) Reserve() (Reservation, bool) {
	if n.Requested > n.Reserved || n.Reserved-n.Next > reservationSize/2 {
		return Reservation{}, false
	}
	n.Requested = n.Next + reservationSize
	return Reservation{UpTo: n.Requested}, true
}

// ConfirmReservation records that the pending reservation is durable.
func (n *IDAllocator) ConfirmReservation() { n.Reserved = n.Requested }
