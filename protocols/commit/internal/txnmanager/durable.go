package txnmanager

import (
	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/i18n"
)

// CheckPrepared returns a message that names the missing record if the disk does not show the
// transaction as prepared, and the zero Message otherwise. It helps to implement
// protocols.DurableClaim.
func CheckPrepared(disk protocols.Disk, id resource.ID) i18n.Message {
	if resource.IsPrepared(disk, id) {
		return i18n.Message{}
	}
	return i18n.New("commit.missing.prepared", "Transaction", id)
}

// CheckResolved returns a message that names the missing record if the disk does not show the given
// decision on the transaction, and the zero Message otherwise. It helps to implement
// protocols.DurableClaim.
func CheckResolved(disk protocols.Disk, id resource.ID, decision resource.Decision) i18n.Message {
	switch {
	case resource.IsResolved(disk, id, decision):
		return i18n.Message{}
	case decision == resource.Commit:
		return i18n.New("commit.missing.commit", "Transaction", id)
	}
	return i18n.New("commit.missing.abort", "Transaction", id)
}
