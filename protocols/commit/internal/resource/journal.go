package resource

import (
	"slices"

	"quorumlab/protocols"
)

// Journal is a node's log as it is being written. A record that must be on disk
// before something may be said is forced; one that need not is kept until then:
// it costs no force of its own, and may be lost (Gray, "Notes on Data Base
// Operating Systems", 1978).
type Journal struct {
	// Next is the index that the next record will have, counting those in Lazy.
	Next uint64
	// Mark is that of the latest Persist.
	Mark uint64
	// Lazy holds what waits for the next force.
	Lazy []protocols.Record
	// Awaited holds what is to be done once records are on disk, oldest first.
	Awaited []Awaited
	// Since is the index after the latest snapshot's.
	Since uint64
}

// Awaited is an action to take once a record is on disk. The field What is the protocol's
// own name for it.
type Awaited struct {
	Mark uint64
	// Index is that of the record.
	Index       uint64
	Transaction ID
	What        string
}

// Begin makes a Journal of a disk.
func (j *Journal) Begin(disk protocols.Disk) {
	*j = Journal{Next: disk.NextIndex(), Since: max(disk.First, 1)}
}

// Keep adds a record that need not be forced.
func (j *Journal) Keep(record protocols.Record) {
	j.Lazy = append(j.Lazy, record)
	j.Next++
}

// Force adds a record and has it forced, with all that was kept. Persisted will
// return what is given here.
func (j *Journal) Force(record protocols.Record, transaction ID, what string, out *protocols.Effects) {
	index := j.Next
	j.Keep(record)
	j.flush(out)
	j.Awaited = append(j.Awaited, Awaited{Mark: j.Mark, Index: index, Transaction: transaction, What: what})
}

func (j *Journal) flush(out *protocols.Effects, more ...protocols.Write) {
	writes := make([]protocols.Write, 0, len(j.Lazy)+len(more))
	for _, record := range j.Lazy {
		writes = append(writes, protocols.Append{Record: record})
	}
	j.Mark++
	out.Persist(j.Mark, append(writes, more...)...)
	j.Lazy = nil
}

// Persisted returns the actions whose records are now on disk, oldest first.
func (j *Journal) Persisted(mark uint64) []Awaited {
	done := 0
	for done < len(j.Awaited) && j.Awaited[done].Mark <= mark {
		done++
	}
	ready := slices.Clone(j.Awaited[:done])
	j.Awaited = slices.Delete(j.Awaited, 0, done)
	return ready
}

// Through returns the index up to which a snapshot may now replace the log, if there are
// enough records for one to be due (never, if every is 0). An awaited record has not yet
// taken effect in memory: it and the records after it stay in the log, and are replayed
// over the snapshot.
func (j *Journal) Through(every uint64) (through uint64, due bool) {
	through = j.Next - 1
	if len(j.Awaited) > 0 {
		through = j.Awaited[0].Index - 1
	}
	return through, every > 0 && through+1 >= j.Since+every
}

// Compact replaces the log with the snapshot, as far as that goes. It comes last in a step:
// all that Persisted returned must have been done.
func (j *Journal) Compact(snapshot Snapshot, out *protocols.Effects) {
	j.Since = snapshot.Through + 1
	j.flush(out, protocols.SaveSnapshot{Snapshot: snapshot, Before: j.Since, Redundant: true})
}

// block is how many counts are reserved with one write.
const block = 1 << 12

// Numbers assigns IDs to a coordinator's transactions. No count is issued twice, even
// across restarts: those below Reserved are reserved on disk, and each life starts above
// all that earlier ones may have issued.
type Numbers struct {
	// Next is the next count to issue; Reserved bounds those that may be issued, Asked
	// those being reserved.
	Next, Reserved, Asked uint64
}

// Begin initializes Numbers from what was recovered from disk.
func (n *Numbers) Begin(reserved uint64) {
	n.Next = max(reserved, 1)
	n.Reserved, n.Asked = n.Next, n.Next
}

// Take returns a fresh ID, or false if none is reserved: the coordinator must
// wait for its reservation.
func (n *Numbers) Take(self protocols.NodeID) (ID, bool) {
	if n.Next >= n.Reserved {
		return 0, false
	}
	n.Next++
	return NewID(self, n.Next-1), true
}

// Reserve returns the record to be forced if more counts will soon be needed.
// One reservation is under way at a time.
func (n *Numbers) Reserve() (Reservation, bool) {
	if n.Asked > n.Reserved || n.Reserved-n.Next > block/2 {
		return Reservation{}, false
	}
	n.Asked = n.Next + block
	return Reservation{UpTo: n.Asked}, true
}

// Granted takes note that the reservation is on disk.
func (n *Numbers) Granted() { n.Reserved = n.Asked }
