package protocols

// These are the kinds of note that Paxos nodes emit. A note is a report of an important event to
// the invariant checkers. In these notes, the field Term is the ballot, Slot is the log slot or
// instance, counted from 1, and Value is the proposed value.
const (
	// Proposed reports that the leader of the ballot asks the acceptors to accept Value (phase 2a).
	Proposed NoteKind = "proposed"
	// Accepted reports that an acceptor has durably accepted Value in the ballot (phase 2b). After
	// a restart the acceptor reports all votes on its disk again, because it may have crashed
	// before learning that the last ones were written.
	Accepted NoteKind = "accepted"
	// Chosen reports that the node has learned that Value is chosen.
	Chosen NoteKind = "chosen"
	// Promised reports that an acceptor has durably promised to accept no lower ballot (phase 1b).
	// The promise covers Slot, or all slots if Slot is 0. If several nodes can stand in one term, as in
	// Raft, it is a vote, and Value is the NodeID of the candidate.
	Promised NoteKind = "promised"
)
