package resource

import (
	"errors"
	"maps"
	"slices"

	"quorumlab/protocols"
)

// Recovered is what Recover found beside the store.
type Recovered struct {
	// Reserved bounds the counts that transactions may have had: see Numbers.
	Reserved uint64
	// Protocol is what the protocol put into the snapshot, nil if nothing.
	Protocol protocols.Record
	// Heuristics are the transactions that the log says the participant decided
	// by itself, oldest first.
	Heuristics []Resolved
	// Records are those of the log that are not this package's, oldest first:
	// what the protocol wrote after the snapshot, or shortly before.
	Records []protocols.Record
}

// Recover rebuilds the store, fresh from NewStore, from a disk. All prepared, undecided
// branches hold their locks again. It reports a damaged or replaced disk: nobody else has
// what was lost, so the node must not continue.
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
	// Records replayed over a later snapshot took locks and left them behind.
	s.Locks = map[string]Lock{}
	for _, branch := range s.Undecided() {
		s.lock(&branch)
	}
	return found, nil
}

func (s *Store) restore(snapshot Snapshot) {
	s.Committed.Values = maps.Clone(snapshot.Values)
	s.Sessions, s.Over = maps.Clone(snapshot.Sessions), maps.Clone(snapshot.Over)
	s.Ended, s.Forgotten = slices.Clone(snapshot.Ended), snapshot.Forgotten
	s.Watermarks = maps.Clone(snapshot.Watermarks)
	for i := range snapshot.Branches {
		s.Branches[snapshot.Branches[i].Transaction] = snapshot.Branches[i]
	}
}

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

// Snapshot returns what stands for the log up to a record: see Journal.Through.
func (s *Store) Snapshot(through, reserved uint64, protocol protocols.Record) Snapshot {
	return Snapshot{
		Through: through, Values: maps.Clone(s.Committed.Values), Sessions: maps.Clone(s.Sessions),
		Ended: slices.Clone(s.Ended), Forgotten: s.Forgotten,
		Branches: s.Undecided(), Over: maps.Clone(s.Over), Watermarks: maps.Clone(s.Watermarks),
		Reserved: reserved, Protocol: protocol,
	}
}

// IsPrepared reports whether a disk says that a branch is prepared, or was.
func IsPrepared(disk protocols.Disk, id ID) bool {
	snapshot, _ := disk.Snapshot.(Snapshot)
	return slices.ContainsFunc(snapshot.Branches, func(b Branch) bool { return b.Transaction == id }) ||
		Logged(disk, func(r Prepared) bool { return r.Branch.Transaction == id }) ||
		IsResolved(disk, id, Commit) || IsResolved(disk, id, Abort)
}

// IsResolved reports whether a disk says that a transaction had this decision.
func IsResolved(disk protocols.Disk, id ID, decision Decision) bool {
	snapshot, saved := disk.Snapshot.(Snapshot)
	return saved && (snapshot.Over[id] == decision || id.Count() < snapshot.Watermarks[id.Coordinator()]) ||
		Logged(disk, func(r Resolved) bool { return r.Transaction == id && r.Decision == decision }) ||
		Logged(disk, func(r Finished) bool { return r.Branch.Transaction == id && (r.Refusal == "") == (decision == Commit) })
}

// Logged reports whether a disk's log has a record of type R that matches. It looks at the
// latest records first.
func Logged[R any](disk protocols.Disk, matches func(R) bool) bool {
	for _, record := range slices.Backward(disk.Log) {
		if r, ok := record.(R); ok && matches(r) {
			return true
		}
	}
	return false
}
