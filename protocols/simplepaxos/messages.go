package simplepaxos

import "quorumlab/protocols"

// Request is a client's request.
type Request struct {
	Via     protocols.NodeID   // The node that the client contacted.
	Client  protocols.ClientID // The client that sent it.
	Number  uint64             // The client's number for it.
	Command protocols.Command  // What to execute.
}

// Origin implements protocols.ClientRequest.
func (r Request) Origin() (protocols.ClientID, uint64) { return r.Client, r.Number }

func (r Request) same(other Request) bool {
	return r.Client == other.Client && r.Number == other.Number
}

// Held is a message that waits until the write with the given mark is durable.
type Held struct {
	Mark    uint64            // The last write before it.
	To      protocols.NodeID  // The receiver.
	Message protocols.Message // What to send.
}

// Meta holds the highest round that the proposer has used.
type Meta struct {
	Round uint64 // A restarted proposer begins above it.
}

// Acceptor is the acceptor's state in one slot, and its record on disk.
type Acceptor struct {
	Slot     int              // The position in the log.
	Promised protocols.Ballot // No lower ballot is accepted.
	Accepted protocols.Ballot // The ballot of Value, or 0 if nothing was accepted.
	Value    []Request        // The value that was accepted last.
}

// Prepare is phase 1a.
type Prepare struct {
	Slot   int              // The position in the log.
	Ballot protocols.Ballot // The paper's proposal number.
}

// Promise is phase 1b.
type Promise struct {
	Slot     int              // As in Prepare.
	Ballot   protocols.Ballot // The ballot that is promised.
	Accepted protocols.Ballot // The ballot of Value, or 0 if nothing was accepted.
	Value    []Request        // The value that was accepted last.
}

// Accept is phase 2a.
type Accept struct {
	Slot   int              // As in Prepare.
	Ballot protocols.Ballot // The ballot that a majority has promised.
	Value  []Request        // The value to accept.
}

// Accepted is phase 2b.
type Accepted struct {
	Slot   int              // As in Accept.
	Ballot protocols.Ballot // The ballot that was accepted.
}

// Reject tells a proposer of a higher ballot.
type Reject struct {
	Promised protocols.Ballot // The acceptor's promise.
}

// Chosen tells a learner the value of a slot. It is also a record on disk.
type Chosen struct {
	Slot  int       // The position in the log.
	Value []Request // The value that a majority has accepted.
}

// Status asks for the chosen values after slot Applied.
type Status struct {
	Applied int // The last slot that the sender has executed.
}
