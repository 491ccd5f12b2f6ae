package protocols

// Note is an effect that reports a milestone of the protocol, such as an election won or a command
// applied. Invariants are checked against notes, and the interactive debugger shows them. A note
// has no influence on the run.
type Note struct {
	// Kind says what happened.
	Kind NoteKind
	// Term is the term, epoch, ballot or view that the milestone belongs to, or 0.
	Term uint64
	// Slot is the log index, zxid or transaction number that the milestone belongs to, or 0.
	Slot uint64
	// Value is the value that was broadcast, delivered or decided, or nil. A value that stands for a
	// client's request should implement ClientRequest.
	Value any
	// Text is a short constant phrase that qualifies Kind, or "". Scenarios can match on it.
	Text string
}

// Nonce is a number that is used only once, for example to tell the requests of a restarted node
// from its earlier ones. Fields of this type are left out when a message is described briefly to
// the user.
type Nonce uint64

// NoteKind says which milestone of a protocol, such as an election won or a command applied, a node
// reports in a Note.
type NoteKind string

// These are the kinds of event that the nodes of a replicated log report to the built-in invariant
// checks. Term, Slot, Value and Text below are fields of the reported Note. Paxos, atomic commit
// and coordination have further kinds, and a protocol may define its own.
const (
	// Role reports that the node takes the role named in Text.
	Role NoteKind = "role"
	// Leading reports that the node is the established leader of Term and may broadcast in it.
	Leading NoteKind = "leading"
	// TransferringLeadership reports that the leader of Term hands over to the node whose ID is in
	// Slot. Text gives the reason.
	TransferringLeadership NoteKind = "handing-over"
	// Broadcast reports that the leader of Term proposes Value at Slot for the first time.
	Broadcast NoteKind = "broadcast"
	// Delivered reports that the node applies Value, the entry at Slot, to its state machine. Term is
	// the term in which the entry was broadcast. After a restart or a Restored note, the node delivers
	// entries again from that point. Slot counts from 1 in one log that all nodes share; a protocol without such a log leaves it 0.
	Delivered NoteKind = "delivered"
	// Discarded reports that the node removes Value, the entry at Slot, and undoes it if it has applied it.
	Discarded NoteKind = "discarded"
	// Restored reports that the node has loaded its state machine from a snapshot of the state after
	// Slot, where 0 means the initial state. Term is the term in which that entry was broadcast, or 0
	// if Slot alone identifies the entry.
	Restored NoteKind = "restored"
	// Synchronized reports that a follower has caught up with its leader. Text names the method, such
	// as DIFF, TRUNC or SNAP.
	Synchronized NoteKind = "synchronized"
	// Diverged reports that the node discards entries that conflict with the history of the other
	// nodes. Writes that only this node had are lost.
	Diverged NoteKind = "diverged"
	// Started reports that a wrapper now passes the event Recovered to the node inside it. The remaining
	// effects of the step are those of a starting node.
	Started NoteKind = "started"
	// SendDeferred stands in the place of a Send that a wrapper holds back. Value is that Send.
	SendDeferred NoteKind = "send-deferred"
	// SendReleased reports that the next effect is a Send that a wrapper has held back until now.
	SendReleased NoteKind = "send-released"
	// Halted reports that the node stops working until it is restarted. Text gives the reason.
	Halted NoteKind = "halted"
	// VotesLost reports that the node's disk has lost its promises and votes. The node counts as a new
	// voter, whose votes are ignored until the cluster has readmitted it. See also QuorumLostNote.
	VotesLost NoteKind = "lost"
	// MembershipChanged reports that the members in Value, a Reconfigure, are in effect from Slot on.
	// Term is the slot in which the change was decided, or 0 for the initial members.
	MembershipChanged NoteKind = "configured"
)

// QuorumLostNote returns the trace event by which a node reports that no quorum can form, because
// too many voters' disks are lost or damaged. missing lists those voters. The cluster is then
// unavailable until the disks return or an operator restores a backup.
func QuorumLostNote(missing []NodeID) Note {
	return Note{Kind: VotesLost, Value: missing, Text: "most voting disks are missing or damaged: the nodes wait for them"}
}

// Milestone is a coverage goal: an event that some node must report (as a Note) when the protocol
// is tested. A protocol lists milestones to verify that its tests reach each of its phases and
// recovery paths.
type Milestone struct {
	// Kind is the kind of the matching notes.
	Kind NoteKind
	// Text is the text of the matching notes. If it is "", any text matches.
	Text string
}

// Milestones returns one coverage goal for each of the given kinds of event. A goal is met when, in
// the protocol's tests, some node reports an event (a Note) of that kind, such as an election won.
func Milestones(kinds ...NoteKind) []Milestone {
	list := make([]Milestone, len(kinds))
	for i, kind := range kinds {
		list[i].Kind = kind
	}
	return list
}

// Milestones returns a list of coverage goals, one for each of texts. A goal is met when, in the
// protocol's tests, some node reports an event (a Note) of kind k with that text.
func (k NoteKind) Milestones(texts ...string) []Milestone {
	list := make([]Milestone, len(texts))
	for i, text := range texts {
		list[i] = Milestone{Kind: k, Text: text}
	}
	return list
}

// String returns m.Kind, followed by a space and m.Text if that is not empty.
func (m Milestone) String() string {
	if m.Text == "" {
		return string(m.Kind)
	}
	return string(m.Kind) + " " + m.Text
}
