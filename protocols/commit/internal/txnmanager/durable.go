package txnmanager

import (
	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/i18n"
)

// CheckPrepared verifies that disk shows transaction id as prepared. It returns a text that names
// the missing record, or an empty text if none is missing. The CheckDurable methods of messages
// call it.
func CheckPrepared(disk protocols.Disk, id resource.ID) i18n.Message {
	if resource.IsPrepared(disk, id) {
		return i18n.Message{}
	}
	return i18n.New("commit.missing.prepared", "Transaction", id)
}

// CheckResolved verifies that disk shows that transaction id ended with decision. It returns a text
// that names the missing record, or an empty text if none is missing. The CheckDurable methods of
// messages call it.
func CheckResolved(disk protocols.Disk, id resource.ID, decision resource.Decision) i18n.Message {
	switch {
	case resource.IsResolved(disk, id, decision):
		return i18n.Message{}
	case decision == resource.Commit:
		return i18n.New("commit.missing.commit", "Transaction", id)
	}
	return i18n.New("commit.missing.abort", "Transaction", id)
}
