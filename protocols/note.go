package protocols

// Note reports a milestone to people and checkers. It changes nothing.
type Note struct {
	Kind NoteKind
	// Term is the epoch, ballot or view that the milestone belongs to, 0 if
	// it has none.
	Term uint64
	// Slot is the zxid, log slot or transaction number, 0 if it has none.
	Slot uint64
	// Value is what was broadcast, delivered or decided; nil if nothing was. A value that
	// represents a client's request implements Originated.
	Value any
	// Text is a short constant phrase for people, or "".
	Text string
}

// Nonce is a number used once, which distinguishes things that are otherwise numbered
// alike. It means nothing to people.
type Nonce uint64

// ClientRequest is a value that represents a client's request, and says whose.
type ClientRequest interface {
	Origin() (ClientID, uint64)
}

// CommandCarrier is an Originated value that contains the request's command: a node that
// delivers it applies the command, unless the request was executed before.
type CommandCarrier interface {
	ClientRequest
	ClientCommand() Command
}

// NoteKind is the kind of a milestone.
type NoteKind string

// The kinds that checkers know. A protocol may add its own for people.
const (
	// Role: the node takes up the role named in Text.
	Role NoteKind = "role"
	// Leading: the node is the established leader (primary) of Term: from
	// now on it may broadcast in it.
	Leading NoteKind = "leading"
	// TransferringLeadership: the leader of Term hands over to the node Slot; Text says why.
	TransferringLeadership NoteKind = "handing-over"
	// Broadcast: as primary of Term, the node hands Value to its peers
	// for the first time, at Slot.
	Broadcast NoteKind = "broadcast"
	// Delivered: the node applies Value of Slot to its state machine. Term is that of its
	// broadcast, which may be over. After Recovered or Restored the node delivers again
	// from there.
	Delivered NoteKind = "delivered"
	// Restored: other than by delivery, the node's state machine is now in the state after
	// Slot, a transaction number (0: the initial state). Term is the term of that
	// transaction's broadcast; 0: only one transaction has this Slot.
	Restored NoteKind = "restored"
	// Synchronized: a peer was brought up to date, or the node was; Text
	// says how (DIFF, TRUNC, SNAP).
	Synchronized NoteKind = "synchronized"
	// Diverged: the node's history conflicts with that of the others, and gives way to
	// it. Whatever only this node had is lost.
	Diverged NoteKind = "diverged"
	// Halted: the node stops for good until it is restarted; Text says why.
	Halted NoteKind = "halted"
)

const (
	// VotesLost: the node has lost what it promised and accepted.
	VotesLost NoteKind = "lost"
)

// QuorumLostNote returns the Note of a node that waits, whatever the state of its own disk,
// because so many voting disks are lost or damaged that the rest are not a quorum. Value
// lists the nodes whose disks are needed.
func QuorumLostNote(whose []NodeID) Note {
	return Note{Kind: VotesLost, Value: whose, Text: "most voting disks are missing or damaged: the nodes wait for them"}
}

// The kinds of membership.
const (
	// MembershipChanged: from Slot on the node uses the members in Value, a Reconfigure. Term is
	// the slot that decided it, 0 if it held from the start.
	MembershipChanged NoteKind = "configured"
)
