package notes

import "quorumlab/protocols"

// The kinds of Paxos. Term is the ballot as a number, Slot the log slot (or the
// instance) from 1, Value the value that it is about.
const (
	// Proposed: the leader of the ballot asks acceptors to accept Value.
	Proposed protocols.NoteKind = "proposed"
	// Accepted: an acceptor has Value on its disk as accepted in the ballot. When it
	// boots it notes this again for everything on its disk: the last entries may have
	// been written without its knowledge.
	Accepted protocols.NoteKind = "accepted"
	// Chosen: the node knows that Value is chosen.
	Chosen protocols.NoteKind = "chosen"
	// Promised: an acceptor has durably promised to accept nothing below the ballot, in
	// Slot or, if that is 0, in any slot.
	Promised protocols.NoteKind = "promised"
)
