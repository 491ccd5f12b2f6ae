package txnmanager

import (
	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/i18n"
)

// CheckPrepared verifies that disk holds the prepared record of transaction id, as it must before a
// participant sends a YES vote. It returns a description of the missing record, or an empty text if
// the record is there.
func CheckPrepared(disk protocols.Disk, id resource.ID) i18n.Message {
	if resource.IsPrepared(disk, id) {
		return i18n.Message{}
	}
	return i18n.New("commit.missing.prepared", "Transaction", id)
}

// CheckResolved verifies that the disk holds a record of the given decision (commit or abort) on
// the given transaction. A node must have that record before it acknowledges the decision.
// CheckResolved returns a description of the missing record, or an empty text if the record is
// there.
func CheckResolved(disk protocols.Disk, id resource.ID, decision resource.Decision) i18n.Message {
	switch {
	case resource.IsResolved(disk, id, decision):
		return i18n.Message{}
	case decision == resource.Commit:
		return i18n.New("commit.missing.commit", "Transaction", id)
	}
	return i18n.New("commit.missing.abort", "Transaction", id)
}
