package protocols

// These are the kinds of note, a milestone that a node reports to the checkers, for leader leases.
// The note's Term is the ballot or epoch of the leader.
const (
	// LeaseAcquired reports that the node holds the lease until its own clock reads Value, an int64
	// in nanoseconds.
	LeaseAcquired NoteKind = "leased"
	// LeaseExpired reports that the node no longer holds the lease.
	LeaseExpired NoteKind = "lapsed"
)

// These are the kinds of note, a milestone that a node reports to the checkers, for locks and
// scheduled jobs. The note's Text names the lock, the protected resource or the job.
const (
	// LockAcquired reports that the session whose ID is in Slot now holds the lock. Slot is 0 if
	// the node itself holds it. Term is the fencing token, or 0 if there is none.
	LockAcquired NoteKind = "acquired"
	// LockReleased reports that the session in Slot no longer holds the lock.
	LockReleased NoteKind = "released"
	// TokenAccepted reports that the protected resource accepts a request with the fencing token in
	// Term.
	TokenAccepted NoteKind = "admitted"
	// JobDue reports that the job must run for the scheduled time in Slot, in milliseconds.
	JobDue NoteKind = "due"
	// JobDone reports that the job's run for the scheduled time in Slot has taken effect.
	JobDone NoteKind = "performed"
)

// These are the kinds of event (Note) that simulated applications report to the checkers when they
// share a configuration. One application publishes numbered versions of the configuration, and the
// others subscribe to them. The field Note.Slot holds the version number.
const (
	// ConfigPublished reports that a new version of a shared configuration is now the current one.
	// The note's Slot holds the version.
	ConfigPublished NoteKind = "published"
	// ConfigLearned reports that a subscriber now uses the configuration version in the note's
	// Slot, which is 0 just after a restart. The note's Term bounds how stale the subscriber may
	// be, in milliseconds, or is 0 if there is no bound.
	ConfigLearned NoteKind = "learned"
)

// The notes of the clients of a service with sessions. Term is the ID of the session.
const (
	// Suspended is the event that a client has lost its connection.
	Suspended NoteKind = "suspended"
	// ExpiryLearned is the event that a client has been told that its session has expired.
	ExpiryLearned NoteKind = "expiry-learned"
)
