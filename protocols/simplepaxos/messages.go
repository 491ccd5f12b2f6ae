package simplepaxos

import "quorumlab/protocols"

// Request is a client's request. Via is the node that the client contacted.
type Request struct {
	Via     protocols.NodeID
	Client  protocols.ClientID
	Number  uint64
	Command protocols.Command
}

// Origin implements protocols.ClientRequest.
func (r Request) Origin() (protocols.ClientID, uint64) { return r.Client, r.Number }

func (r Request) same(other Request) bool {
	return r.Client == other.Client && r.Number == other.Number
}

// Held is a message that waits until the write with the given mark is durable.
type Held struct {
	Mark    uint64
	To      protocols.NodeID
	Message protocols.Message
}

// Meta holds the highest round that the proposer has used.
type Meta struct{ Round uint64 }

// Acceptor is the acceptor's state in one slot, and its record on disk. Accepted is 0 if it has accepted nothing.
type Acceptor struct {
	Slot     int
	Promised protocols.Ballot
	Accepted protocols.Ballot
	Value    []Request
}

// Prepare is phase 1a.
type Prepare struct {
	Slot   int
	Ballot protocols.Ballot
}

// Promise is phase 1b.
type Promise struct {
	Slot     int
	Ballot   protocols.Ballot
	Accepted protocols.Ballot
	Value    []Request
}

// Accept is phase 2a.
type Accept struct {
	Slot   int
	Ballot protocols.Ballot
	Value  []Request
}

// Accepted is phase 2b.
type Accepted struct {
	Slot   int
	Ballot protocols.Ballot
}

// Reject tells a proposer of a higher ballot.
type Reject struct{ Promised protocols.Ballot }

// Chosen tells a learner the value of a slot. It is also a record on disk.
type Chosen struct {
	Slot  int
	Value []Request
}

// Status asks for the chosen values after slot Applied.
type Status struct{ Applied int }
