package tree

import "slices"

// BatchWithPromises is a Batch in which a CreateSession may name, in Operation.Session, the ID that a
// server has promised to its client. Operation.TTL then holds the time of the request in Unix
// milliseconds. A plain Batch ignores both fields.
//
// It is a type of its own so that a build that would assign another ID stops, and does not diverge.
type BatchWithPromises struct {
	// Batch holds the operations.
	Batch
}

// createPromisedSession replaces such a CreateSession while it is executed. It is in no log.
const createPromisedSession Op = -22

// HasPromisedSession reports whether the entry opens a session whose ID is already chosen.
func (e *Entry) HasPromisedSession() bool {
	return e.Operation.Op == CreateSession && e.Operation.Session > 0
}

// Resolve returns the batch that Tree.Execute takes.
func (b BatchWithPromises) Resolve() Batch {
	b.Entries = slices.Clone(b.Entries)
	for i := range b.Entries {
		if b.Entries[i].HasPromisedSession() {
			b.Entries[i].Operation.Op = createPromisedSession
		}
	}
	return b.Batch
}

// createPromisedSession opens the session o.Session. A copy of the operation may be executed much later,
// and must not revive the session after its expiry. So one that is older than the session's timeout
// fails with SessionMoved, upon which a server that still waits for it tries again.
func (c *txn) createPromisedSession(o Operation) Result {
	if _, isOpen := c.Sessions[o.Session]; isOpen {
		return Result{Code: Throttled}
	}
	if c.Time-o.TTL >= int64(o.Timeout) {
		return Result{Code: SessionMoved}
	}
	// If the client has closed the session already, copies of its requests have lower attachments.
	return c.openSession(o.Session, uint64(c.Zxid), o)
}
