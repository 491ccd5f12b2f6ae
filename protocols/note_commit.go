package protocols

// These are the kinds of note that the nodes of atomic commit protocols emit. A note is a report of
// an important event to the invariant checkers, with fields such as Slot, Text and Value. In these
// notes, Slot is the number of the transaction. The transaction's timers carry the same number in
// Timer.Key.
const (
	// TxnStarted reports that a coordinator asks for votes for the first time. Value is a TxnInfo.
	TxnStarted NoteKind = "begun"
	// Voted reports that a participant casts the vote named in Text.
	Voted NoteKind = "voted"
	// Decided reports that the node knows the final outcome, which Text names. A participant has
	// applied the outcome, and a coordinator may now announce it.
	Decided NoteKind = "decided"
	// Blocked reports that a request needs a lock that an in-doubt transaction holds. The note's
	// Value is a BlockedRequest, and its Text says whether the request waits or is refused.
	Blocked NoteKind = "blocked"
	// Heuristic reports that a participant in doubt has timed out and decides on its own. Text names
	// its decision.
	Heuristic NoteKind = "heuristic"
	// HeuristicDamage reports that a participant's heuristic decision differs from the real outcome,
	// which Text names.
	HeuristicDamage NoteKind = "heuristic-damage"
)

// TxnInfo describes a distributed transaction. A coordinator attaches it when it reports to the
// checkers that it has started the transaction.
type TxnInfo struct {
	// Client is the client that submitted the transaction.
	Client ClientID
	// Request is the number of the client's request.
	Request uint64
	// Participants holds the nodes that must vote, in increasing order.
	Participants []NodeID
}

// Origin returns the client that submitted the transaction, and the number of the client's request.
func (t TxnInfo) Origin() (ClientID, uint64) { return t.Client, t.Request }

// BlockedRequest identifies a client's request that needs a lock held by an in-doubt transaction. A
// node attaches it when it reports that situation to the checkers.
type BlockedRequest struct {
	// Client is the client whose request is blocked.
	Client ClientID
	// Request is the client's number for the blocked request.
	Request uint64
}

// Origin returns the client whose request is blocked by a lock, and the number of that request.
func (b BlockedRequest) Origin() (ClientID, uint64) { return b.Client, b.Request }

// These are the votes and the outcomes of atomic commit, as nodes name them in their reports to the
// checkers.
const (
	VoteYes      = "yes"
	VoteNo       = "no"
	VoteReadOnly = "read-only"
	Commit       = "commit"
	Abort        = "abort"
)
