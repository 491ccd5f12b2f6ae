package twopc

import (
	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
)

// A coordinator answers with a presumed decision about a transaction that it does not know, so that decision
// needs fewer forced writes and no acknowledgements (Mohan, Lindsay and Obermarck, 1986).

// presumedDecision returns the decision that a coordinator reports for a transaction that it does
// not know.
func (s *Settings) presumedDecision() resource.Decision {
	if s.Presume == presumeCommit {
		return resource.Commit
	}
	// Under presumed nothing, an unknown transaction is one that was undecided when the coordinator
	// crashed. The coordinator will never commit it.
	return resource.Abort
}

// mustLog reports whether participants must write, fsync and acknowledge the given decision. They
// must unless it is the presumed outcome, that is, an abort under presumed abort or a commit under
// presumed commit.
func (s *Settings) mustLog(decision resource.Decision) bool {
	switch s.Presume {
	case presumeAbort:
		return decision == resource.Commit
	case presumeCommit:
		return decision == resource.Abort
	}
	return true
}

// mustCollect reports whether the coordinator must log the participants before it asks them. Under presumed
// commit it must, or a transaction that it forgets in a crash would count as committed.
func (s *Settings) mustCollect(parts []resource.Part) bool {
	return s.Presume == presumeCommit && len(resource.Writers(parts)) > 0
}

// mayAnnounceUnlogged reports whether the coordinator needs no record of its decision. That holds for an abort
// that is presumed, or that no participant needs. A commit is logged even if it is presumed, because recovery
// would otherwise find only the list of participants, and abort.
func (s *Settings) mayAnnounceUnlogged(decision resource.Decision, recipients []protocols.NodeID) bool {
	return decision == resource.Abort && (s.Presume == presumeAbort || len(recipients) == 0)
}

// needsDecision reports whether the coordinator must send its decision to participant p. A
// read-only participant never needs the decision.
//
// A participant that voted NO needs it only in the variant presumed commit, so that it logs the
// abort. Without that record, a late duplicate of Prepare could make the participant vote YES. The
// coordinator, having forgotten the transaction, would then tell it to commit.
func (n *Node) needsDecision(p *ParticipantStatus) bool {
	switch p.Vote {
	case resource.ReadOnly:
		return false
	case resource.No:
		return n.Settings.Presume == presumeCommit
	}
	return true
}
