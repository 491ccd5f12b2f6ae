package resource

import (
	"maps"
	"slices"
)

// A heuristic decision (IBM LU 6.2; X/Open XA) is a guess that frees the keys of a transaction in doubt. It affects only
// the data. The branch stays prepared, without locks or writes, so the commit protocol goes on as if nothing had
// happened: it never takes the guess for the outcome, and it learns the outcome as soon as it can.

// Heuristic records a decision that a participant made unilaterally while it was in doubt.
type Heuristic struct {
	// Transaction identifies the transaction.
	Transaction ID
	// Local is the decision that the participant made and applied.
	Local Decision
	// Global is the real outcome, or Undecided until the participant learns it.
	Global Decision
	// Keys lists the keys that the transaction writes at this participant.
	Keys []string
}

// IsDamaged reports whether the real outcome is known and contradicts the guess (heuristic damage).
func (h Heuristic) IsDamaged() bool { return h.Global != Undecided && h.Global != h.Local }

// DamageForgotten is the log record that an operator has dealt with heuristic damage.
type DamageForgotten struct {
	// Transaction identifies the transaction.
	Transaction ID
}

// ApplyGuess commits or aborts the writes of a prepared transaction, and frees its keys.
func (s *Store) ApplyGuess(id ID, guess Decision) {
	branch := s.Branches[id]
	if len(branch.Exclusive) == 0 {
		return // The record is replayed over a snapshot that reflects it.
	}
	if guess == Commit {
		s.commitBranch(&branch)
	}
	s.Release(id)
	s.Heuristics[id] = Heuristic{Transaction: id, Local: guess, Keys: branch.Exclusive}
	branch.Shared = nil
	branch.Exclusive = nil
	branch.Images = nil
	s.Branches[id] = branch
}

// HasGuessed reports whether this participant has a guess on the transaction that is unconfirmed or wrong.
func (s *Store) HasGuessed(id ID) bool { return s.Heuristics[id].Local != Undecided }

// compareGuess drops a guess that the outcome confirms. A wrong one stays until an operator has seen it.
func (s *Store) compareGuess(id ID, outcome Decision) {
	h, hasGuessed := s.Heuristics[id]
	switch {
	case !hasGuessed || h.Global != Undecided:
	case h.Local == outcome:
		delete(s.Heuristics, id)
	default:
		h.Global = outcome
		s.Heuristics[id] = h
	}
}

// SortedHeuristics returns the guesses that are unconfirmed or wrong, sorted by ID.
func (s *Store) SortedHeuristics() (heuristics []Heuristic) {
	for _, id := range slices.Sorted(maps.Keys(s.Heuristics)) {
		heuristics = append(heuristics, s.Heuristics[id])
	}
	return heuristics
}
