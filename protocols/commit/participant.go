package commit

import "quorumlab/protocols"

// AllKeys stands among the keys of a transaction if that is a backup or a restore, which locks all keys of a node.
const AllKeys = "\x00all"

// Participant is a node that owns part of the data and takes part in atomic commitment. Checkers
// use the interface to inspect the node's locks and its integer values (account balances), and must
// not change anything through it.
type Participant interface {
	protocols.Node
	// Resource returns the data that the node owns, or nil if the node has halted because it cannot
	// read its disk.
	Resource() Resource
}

// Resource is a read-only view of the data and locks of one participant in atomic commitment. A
// transaction is identified by the same number as in the trace.
type Resource interface {
	// Locked returns the number of locks that the transaction holds at this participant.
	Locked(transaction uint64) int
	// Balance returns the sum of this participant's committed values that are integers. Checkers
	// treat them as account balances, whose total a transfer must preserve.
	Balance() int64
	// Pending returns the amount by which the sum of this participant's integer values will change
	// if the transaction commits. It returns 0 if the transaction is not in progress at this
	// participant.
	Pending(transaction uint64) int64
}

// Unisolated is a Resource that shows each step of a transaction at once. What Resource.Locked counts there are
// reservations, for which no reader waits.
type Unisolated interface {
	Resource
	// IsApplied reports whether the values include this participant's part of the transaction.
	IsApplied(transaction uint64) bool
}

// BalancePreserving is implemented by client commands that can say whether they preserve the sum of
// all integer values (account balances). The invariant that this sum stays constant is checked only
// while all commands do.
type BalancePreserving interface {
	// PreservesBalance reports whether the command only reads, or only moves an amount between keys.
	PreservesBalance() bool
}

// OnePhaseRecord is the log record with which a single participant commits or aborts a transaction
// without a vote. The outcome holds once the record is durable.
type OnePhaseRecord interface {
	// CommittedRequest returns the client and the number of the request that the record commits. The
	// client is 0 if the record aborts it.
	CommittedRequest() (protocols.ClientID, uint64)
}
