package resource

import (
	"errors"
	"maps"
	"slices"

	"quorumlab/protocols"
)

// Recovered holds the data that Store.Recover found on disk and that does not belong in the store.
type Recovered struct {
	// Reserved is the first sequence number that the node had not reserved: see IDAllocator.
	Reserved uint64
	// Checkpoint is the commit protocol's own part of the snapshot, or nil if there is no snapshot.
	Protocol protocols.Record
	// Heuristics holds the log records of heuristic decisions, oldest first.
	Heuristics []Resolved
	// Records holds the commit protocol's own log records, oldest first. The snapshot may already
	// reflect some of them.
	Records []protocols.Record
}

// Recover rebuilds a new store from a disk, and takes the locks of all prepared branches again. It
// returns an error if the disk is damaged or was replaced. The node must then halt, because no
// other node has the lost data.
func (s *Store) Recover(disk protocols.Disk) (Recovered, error) {
	if damage := disk.DescribeDamage(); damage != "" {
		return Recovered{}, errors.New(damage)
	}
	if disk.Serial != 0 {
		return Recovered{}, errors.New("the disk was replaced")
	}
	var found Recovered
	if snapshot, ok := disk.Snapshot.(Snapshot); ok {
		s.restore(snapshot)
		found.Reserved, found.Protocol = snapshot.Reserved, snapshot.Protocol
	}
	for _, record := range disk.Log {
		s.replay(record, &found)
	}
	// Replay does not maintain the lock table, so rebuild it from the prepared branches.
	s.Locks = map[string]Lock{}
	for _, branch := range s.Undecided() {
		s.lock(&branch)
	}
	return found, nil
}

// restore loads a snapshot into a new store.
func (s *Store) restore(snapshot Snapshot) {
	s.Committed.Values = maps.Clone(snapshot.Values)
	s.Sessions, s.Over = maps.Clone(snapshot.Sessions), maps.Clone(snapshot.Over)
	s.Ended, s.Forgotten = slices.Clone(snapshot.Ended), snapshot.Forgotten
	s.Watermarks = maps.Clone(snapshot.Watermarks)
	for i := range snapshot.Branches {
		s.Branches[snapshot.Branches[i].Transaction] = snapshot.Branches[i]
	}
}

// replay applies one log record to the store, or adds it to found if the caller has to handle it.
func (s *Store) replay(record protocols.Record, found *Recovered) {
	switch r := record.(type) {
	case Prepared:
		s.Branches[r.Branch.Transaction] = r.Branch
	case Resolved:
		s.Resolve(r.Transaction, r.Decision)
		if r.Heuristic {
			found.Heuristics = append(found.Heuristics, r)
		}
	case Finished:
		s.Finish(r)
	case Reservation:
		found.Reserved = max(found.Reserved, r.UpTo)
	default:
		found.Records = append(found.Records, record)
	}
}

// Snapshot returns a snapshot that replaces the log up to the index through, which comes from
// Journal.SnapshotDue. It includes the reserved sequence numbers and the commit protocol's
// checkpoint.
func (s *Store) Snapshot(through, reserved uint64, protocol protocols.Record) Snapshot {
	return Snapshot{
		Through: through, Values: maps.Clone(s.Committed.Values), Sessions: maps.Clone(s.Sessions),
		Ended: slices.Clone(s.Ended), Forgotten: s.Forgotten,
		Branches: s.Undecided(), Over: maps.Clone(s.Over), Watermarks: maps.Clone(s.Watermarks),
		Reserved: reserved, Protocol: protocol,
	}
}

// IsPrepared reports whether the disk shows that the transaction is prepared, or has already been
// resolved.
func IsPrepared(disk protocols.Disk, id ID) bool {
	snapshot, _ := disk.Snapshot.(Snapshot)
	return slices.ContainsFunc(snapshot.Branches, func(b Branch) bool { return b.Transaction == id }) ||
		Logged(disk, func(r Prepared) bool { return r.Branch.Transaction == id }) ||
		IsResolved(disk, id, Commit) || IsResolved(disk, id, Abort)
}

// IsResolved reports whether the disk shows that the transaction has the given decision. A
// transaction below the snapshot's watermark matches either decision.
func IsResolved(disk protocols.Disk, id ID, decision Decision) bool {
	snapshot, saved := disk.Snapshot.(Snapshot)
	return saved && (snapshot.Over[id] == decision || id.Count() < snapshot.Watermarks[id.Coordinator()]) ||
		Logged(disk, func(r Resolved) bool { return r.Transaction == id && r.Decision == decision }) ||
		Logged(disk, func(r Finished) bool { return r.Branch.Transaction == id && (r.Refusal == "") == (decision == Commit) })
}

// LogContains reports whether the disk's log has a record of type R for which matches returns true.
// It searches from the end.
func Logged[R any](disk protocols.Disk, matches func(R) bool) bool {
	for _, record := range slices.Backward(disk.Log) {
		if r, ok := record.(R); ok && matches(r) {
			return true
		}
	}
	return false
}
