package notes

import "quorumlab/protocols"

// The kinds of atomic commitment. Slot is the number of the transaction. Timers for a
// transaction have that number as their Key.
const (
	// TxnStarted: a coordinator asks the participants in Value, an Undertaking, for
	// their votes for the first time.
	TxnStarted protocols.NoteKind = "begun"
	// Voted: a participant casts its vote, which Text names.
	Voted protocols.NoteKind = "voted"
	// Decided: the node knows the transaction's outcome, named by Text, for good: a
	// participant has applied it, a coordinator may announce it.
	Decided protocols.NoteKind = "decided"
	// Blocked: at a participant the request in Value, an Asker, runs into a lock of the
	// transaction, which is in doubt there; it waits or is refused, as Text says.
	Blocked protocols.NoteKind = "blocked"
	// Heuristic: a participant in doubt has waited long enough and decides on its own, as
	// Text says.
	Heuristic protocols.NoteKind = "heuristic"
	// HeuristicDamage: a participant that decided on its own learns that the transaction was
	// decided otherwise, as Text says.
	HeuristicDamage protocols.NoteKind = "heuristic-damage"
)

// TxnInfo is the Value of Begun: the client and the participants.
type TxnInfo struct {
	Client       protocols.ClientID
	Request      uint64
	Participants []protocols.NodeID // in growing order
}

// Origin implements Originated.
func (u TxnInfo) Origin() (protocols.ClientID, uint64) { return u.Client, u.Request }

// BlockedRequest is the Value of Blocked: whose request it is.
type BlockedRequest struct {
	Client  protocols.ClientID
	Request uint64
}

// Origin implements Originated.
func (a BlockedRequest) Origin() (protocols.ClientID, uint64) { return a.Client, a.Request }

// The Texts of Voted and Decided.
const (
	VoteYes      = "yes"
	VoteNo       = "no"
	VoteReadOnly = "read-only"
	Commit       = "commit"
	Abort        = "abort"
)
