package measure

import (
	"slices"

	"quorumlab/protocols"
)

// Transaction says what has become of a transaction with several participants. Times are in nanoseconds, and a period
// that lasts until the end of the run ends at history.Never.
type Transaction struct {
	// ID is the number that its notes have.
	ID uint64
	// Operation is the ID of the client's request in the history, or 0.
	Operation int
	// StartedAt is when its coordinator began it.
	StartedAt int64
	// Participants lists the nodes that store the keys which it changes.
	Participants []protocols.NodeID
	// Half lists the periods in which clients could read one participant's keys with its changes, and another's without them.
	// Locked keys cannot be read. A node that does not run counts with what it last showed, unless it holds the keys.
	Half []Window
	// Locks lists the periods in which a running participant kept readers waiting.
	Locks []Hold
	// Reservations lists those in which one had set an amount aside, and let readers go on.
	Reservations []Hold
	// SplitAt is when one node had committed it and another aborted it, both for good, or 0.
	SplitAt int64
	// UndoneAt is when a participant first took back a change that clients could read, or 0.
	UndoneAt int64
	// SettledAt is when it was decided, and its participants came to agree and to hold nothing, or 0.
	SettledAt int64
	// Applied lists the participants that have its changes at the end.
	Applied []protocols.NodeID
}

// Hold is a period in which a participant holds keys for a transaction.
type Hold struct {
	// Node is the participant.
	Node protocols.NodeID
	// Window is the period.
	Window
}

// IsHalfAt reports whether half of the transaction is visible at the given time.
func (t *Transaction) IsHalfAt(at int64) bool {
	return slices.ContainsFunc(t.Half, func(w Window) bool { return w.From <= at && at < w.To })
}

// HoldersAt returns the nodes that have one of the holds at the given time, and have had it for at least minLength.
func HoldersAt(holds []Hold, at, minLength int64) (nodes []protocols.NodeID) {
	for _, h := range holds {
		if h.From+minLength <= at && at < h.To {
			nodes = append(nodes, h.Node)
		}
	}
	slices.Sort(nodes)
	return nodes
}
