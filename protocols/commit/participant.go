package commit

import "quorumlab/protocols"

// Participant is a Node that holds a part of the data and takes part in atomic commitment
// with it: its current transactions, and what they would change, can be inspected.
// Callers must not change anything.
type Participant interface {
	protocols.Node
	// Resource is nil if the node cannot read its disk.
	Resource() Resource
}

// Resource is what a participant owns, as seen from outside. Transactions are
// named by their numbers, as in the Slot of a Note.
type Resource interface {
	// Locked returns how many locks a transaction holds.
	Locked(transaction uint64) int
	// Balance returns the sum of all committed whole numbers.
	Balance() int64
	// Pending returns by how much the Balance will change if a current transaction is
	// committed, 0 if it is not in progress.
	Pending(transaction uint64) int64
}

// BalancePreserving is a Command that reports whether it preserves the sum of all balances: it
// changes nothing, or only moves an amount.
type BalancePreserving interface{ PreservesBalance() bool }
