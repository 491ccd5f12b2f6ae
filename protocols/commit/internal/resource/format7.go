package resource

// Logs and snapshots of format 7 may hold heuristic decisions in an earlier form. This file reads them.

// HeuristicResolved is the log record with which earlier versions of two-phase commit saved the real outcome
// after a heuristic decision. It is only read.
type HeuristicResolved struct {
	// Transaction identifies the transaction.
	Transaction ID
	// Decision is the real outcome.
	Decision Decision
}

// oldCheckpoint is a protocol's checkpoint in which earlier versions saved their heuristic decisions.
type oldCheckpoint interface{ OldHeuristics() []Heuristic }

func (s *Store) restoreOldHeuristics(snapshot *Snapshot) {
	old, isOld := snapshot.OwnCheckpoint().(oldCheckpoint)
	if !isOld {
		return
	}
	for _, h := range old.OldHeuristics() { // Those versions took the guess for the end of the branch.
		id := h.Transaction
		s.Heuristics[id] = Heuristic{Transaction: id, Local: h.Local}
		s.Branches[id] = Branch{Transaction: id, Prepared: true}
		delete(s.Finished, id)
		if h.Global != Undecided {
			s.Resolve(id, h.Global)
		}
	}
}
