package notes

import "quorumlab/protocols"

// The kinds of leases. Term is the ballot or epoch of the holder.
const (
	// LeaseAcquired: the node holds the lease until its own clock reads Value, an
	// int64 of nanoseconds.
	LeaseAcquired protocols.NoteKind = "leased"
	// LeaseExpired: the node gives up its lease.
	LeaseExpired protocols.NoteKind = "lapsed"
)

// The kinds of coordination. Text names the lock, the resource or the job.
const (
	// LockAcquired: the session with the number Slot, 0 for the node itself, now holds the
	// lock; Term is its fencing token, 0 if it has none.
	LockAcquired protocols.NoteKind = "acquired"
	// LockReleased: it no longer holds the lock.
	LockReleased protocols.NoteKind = "released"
	// TokenAccepted: the resource accepts a request with the token Term.
	TokenAccepted protocols.NoteKind = "admitted"
	// JobDue: the job must run for the scheduled time Slot, in milliseconds.
	JobDue protocols.NoteKind = "due"
	// JobDone: the run for that time has taken effect.
	JobDone protocols.NoteKind = "performed"
)

// The kinds of a configuration that subscribers follow. Slot is its version.
const (
	// ConfigPublished: the version is in force.
	ConfigPublished protocols.NoteKind = "published"
	// ConfigLearned: a subscriber uses the version from now on, 0 if it has just booted. Term is how many
	// milliseconds out of date it may be, 0 if nothing is promised.
	ConfigLearned protocols.NoteKind = "learned"
)
