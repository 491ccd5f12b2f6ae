package txnmanager

import (
	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/i18n"
)

// CheckPrepared verifies that the disk shows the transaction as prepared. The result is a text that
// names the missing record, and is empty if none is missing. Messages use it to check that their
// sender wrote to disk before sending them.
func CheckPrepared(disk protocols.Disk, id resource.ID) i18n.Message {
	if resource.IsPrepared(disk, id) {
		return i18n.Message{}
	}
	return i18n.New("commit.missing.prepared", "Transaction", id)
}

// CheckResolved verifies that the disk shows the given decision on the transaction. The result is a
// text that names the missing record, and is empty if none is missing. Messages use it to check
// that their sender wrote to disk before sending them.
func CheckResolved(disk protocols.Disk, id resource.ID, decision resource.Decision) i18n.Message {
	switch {
	case resource.IsResolved(disk, id, decision):
		return i18n.Message{}
	case decision == resource.Commit:
		return i18n.New("commit.missing.commit", "Transaction", id)
	}
	return i18n.New("commit.missing.abort", "Transaction", id)
}
