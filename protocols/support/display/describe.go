package display

import (
	"fmt"
	"strings"

	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
)

// This file holds the optional interfaces through which a protocol says how its nodes and messages
// appear in a picture of a run. Their methods must not modify anything.

// Describer is a node that can say what a picture shows of it.
type Describer interface {
	protocols.Node
	// DescribeNode returns the node's role, term and log. The argument disk serves protocols that
	// keep no log in memory, such as two-phase commit.
	DescribeNode(disk DiskLog, f Formatter) Node
}

// MessageDescriber is a node that can say what a picture shows of its protocol's messages.
type MessageDescriber interface {
	// DescribeMessage returns a short label with the message's name and content, such as "Accept
	// 1.1: x=A". If it returns the zero i18n.Message, the caller builds a label from the message's
	// fields. The method must not use its receiver, because it is called on the nil pointer with
	// which the node's type is registered in Protocol.Types.
	DescribeMessage(message protocols.Message, f Formatter) i18n.Message
}

// DiskLog holds the log records that a node has written, in order.
type DiskLog struct {
	// Synced holds the records that survive a crash.
	Synced []protocols.Record
	// Unsynced holds the later records, which wait for an fsync.
	Unsynced []protocols.Record
}

// Abbreviator is implemented by commands and messages that have a short text for pictures of a run.
// A command's text appears in its log entry. A message's text is its label, unless the protocol's
// Describer supplies one.
type Abbreviator interface {
	// Abbreviate returns the command or message in one or two words.
	Abbreviate() string
}

// TermNamer is implemented by a node that has its own word for the number in protocols.Note.Term. A
// Note is an event that a node reports, such as an election won. Zab, for example, wants the number
// displayed as "epoch".
type TermNamer interface {
	// TermName returns a word such as "epoch", or "" if the node has no word for this kind of note.
	// It is called on a nil pointer, and must not use its receiver.
	TermName(kind protocols.NoteKind) string
}

// EntryNamer is implemented by a node whose log has entries at indexes, and not slots or zxids.
type EntryNamer interface {
	// EntryName returns the notation for the entry with the given index and term. It is called on a nil
	// pointer, and must not use its receiver.
	EntryName(index, term uint64) string
}

// ValueAbbreviator is implemented by a program that runs on top of the replicated store, such as a
// job scheduler, and stores values that are too long for a picture, such as JSON records.
type ValueAbbreviator interface {
	// AbbreviateValue returns one word for a stored value, or "" if the value is not in this
	// program's format. It is called on a nil pointer, and must not use its receiver.
	AbbreviateValue(value string, f Formatter) string
}

// Routine is implemented by a message that may be sent only to show that its sender is alive, such
// as a heartbeat. Diagrams of a run hide such messages unless they change something.
type Routine interface {
	// IsRoutine reports whether this message carries nothing that a student needs to see.
	IsRoutine() bool
}

// Response marks a type of reply that pictures of the cluster hide only if they also hide the
// request that it answers. An example is an acknowledgement that serves both for heartbeats, which
// are hidden, and for new log entries, which are shown. The type must also implement Routine.
type Response interface {
	// IsResponse is a marker method and is never called.
	IsResponse()
}

// Formatter formats the values that a protocol cannot format itself.
type Formatter struct {
	// NodeName returns the name that the scenario gives to a node.
	NodeName func(protocols.NodeID) string
	// Command returns the short form of a client's command, such as "x=A" for a write. It also
	// accepts a log entry that is a protocols.CommandCarrier, and returns NoOp for nil.
	Command func(protocols.Command) string
	// Value returns the short form of a stored value; see ValueAbbreviator.
	Value func(string) string
}

// Node describes one node for drawing in a diagram of the cluster: its role, its term and its log.
type Node struct {
	// Role is the node's role as the protocol's paper calls it, such as "leader" or "acceptor", or "".
	// Function Word translates it.
	Role string
	// ContactRole, if it is set, is shown in place of Role once a client has sent a request to the
	// node. For example, the node that a client contacts in a commit protocol is the coordinator,
	// even if a crash has erased that fact from the node's own state.
	ContactRole string
	// Leads is true if the node believes that it is the leader, primary or coordinator.
	Leads bool
	// IsEstablishing is true if the node has been elected, but must still win a quorum before it may lead.
	IsEstablishing bool
	// Term is the node's term, epoch or view, or the ballot that it has promised. Function Term
	// formats it. It is 0 in a protocol without terms.
	Term uint64
	// State is the line below the role, such as "term 2", "promised 1.1" or "voted yes".
	State i18n.Message
	// HasLog is true if the node keeps a log, even if Log is empty.
	HasLog bool
	// Log holds the cells of the node's log in order. Of a long log it holds the last MaxCells.
	Log []Cell
	// Facts holds a few further values, such as the keys of a node that has no log.
	Facts []Fact
	// Values holds the values that a node without a log stores. It is data for questions, and is not drawn.
	Values []string
	// Transaction is the node's state in its latest transaction, such as VotedYes, or "" if only its log tells. It
	// is data for questions, and is not drawn.
	Transaction string
}

// These are the states of a node in a transaction.
const (
	NotVoted     = "not voted"    // The participant has not heard of the transaction.
	VotedYes     = "voted yes"    // The participant is prepared, and does not know the outcome.
	VotedNo      = "voted no"     // The participant has refused, and so has aborted.
	Precommitted = "precommitted" // The node knows that all have voted YES (three-phase commit).
	Committed    = "committed"    // The node has committed or, as the coordinator, decided to.
	Aborted      = "aborted"      // The node has aborted or, as the coordinator, decided to.
	Undecided    = "undecided"    // The coordinator collects votes.
)

// Cell is one entry of a node's log.
type Cell struct {
	// Index is the cell's column in a grid of all nodes' logs. It increases along a log, and skips the
	// slots that a Paxos node knows nothing about.
	Index uint64
	// Position is the name of the entry's place: an index or a slot such as "3", or a zxid such as "1:2".
	Position string
	// Term is the term or epoch in which the entry was created, or the ballot in which it was accepted.
	// It selects the cell's colour.
	Term uint64
	// Text is the content of the entry, such as "x=A", NoOp or "prepared".
	Text string
	// Value is the value that the entry writes, or "". It is data for questions, and is not drawn.
	Value string
	// Transaction is the state that a record of a commit protocol stands for, or "". It is not drawn either.
	Transaction string
	// Committed is true if the node knows that the entry is committed or chosen. In a commit protocol
	// it is true for a commit record that is on disk.
	Committed bool
	// CommittedElsewhere is true if the entry is committed or chosen, but this node does not know it yet. No
	// node can tell that, so the stepper sets it.
	CommittedElsewhere bool
	// Unsynced is true for a record of a commit protocol that a crash would lose.
	Unsynced bool
	// Snapshot is true if the cell stands for a snapshot of all entries up to and including Position.
	Snapshot bool
}

// These are the texts that the picture of a log shows for entries that hold no command from a
// client.
const (
	NoOp     = "no-op"    // NoOp is an entry that changes nothing.
	Members  = "members"  // Members is an entry that changes the cluster's members.
	Joint    = "joint"    // Joint is an entry that makes both the old and the new members vote.
	Snapshot = "snapshot" // Snapshot is the text of a cell that stands for a snapshot.
)

// Fact is one named value that the debugger's picture of the cluster shows for a node, such as a
// key of the node's store.
type Fact struct {
	// Name is the name of the value.
	Name i18n.Message
	// Value is the value.
	Value i18n.Message
}

// Word returns the translatable form of a role or a state, such as "follower" or "voted yes". A word
// without a translation is shown as it is.
func Word(english string) i18n.Message {
	if english == "" {
		return i18n.Message{}
	}
	return i18n.Lookup("display.word."+strings.ReplaceAll(english, " ", "-"), english)
}

// Colours is the number of colours in which drawings of a cluster show log entries. An entry's
// colour depends on its term, epoch or ballot.
const Colours = 6

// Colour returns the number, from 0 to Colours-1, of the colour in which pictures draw the log
// entries of a term, an epoch or a Paxos ballot. Successive terms get different colours. With three
// Paxos proposers, the six ballots of their first two rounds all do too.
func Colour(term uint64) int {
	if b := protocols.Ballot(term); b.Count() != 0 {
		term = b.Count() + 2*uint64(b.Leader()) - 2
	}
	return int((max(term, 1) - 1) % Colours)
}

// NumberedCell returns the cell of an entry in a log whose positions are consecutive numbers.
// commitIndex is the last index that the node knows to be committed.
func NumberedCell(index, term uint64, text string, commitIndex uint64) Cell {
	return Cell{Index: index, Position: fmt.Sprint(index), Term: term, Text: text, Committed: index <= commitIndex}
}

// SnapshotCell returns the box that stands for a snapshot in the picture of a node's log. index and
// term are those of the last entry that the snapshot covers, and position is that entry's place as
// the protocol writes it, such as a zxid.
func SnapshotCell(index, term uint64, position string) Cell {
	return Cell{Index: index, Position: position, Term: term, Text: Snapshot, Committed: true, Snapshot: true}
}

// Range formats the consecutive positions from first to last, as in "3" or "3–5".
func Range(first, last uint64) string {
	if last <= first {
		return fmt.Sprint(first)
	}
	return fmt.Sprintf("%d–%d", first, last)
}

// MaxCells is the largest number of log entries in the description of a node (Node.Log). Of a
// longer log, only the last entries are included.
const MaxCells = 64

// FirstShown returns how many entries to skip at the start of a log of the given length, so that a
// picture of the node shows only the last MaxCells.
func FirstShown(length int) int { return max(0, length-MaxCells) }

// maxListed is how many of the log entries in a message are spelled out when the message is
// labelled in a diagram. A longer list is abbreviated.
const maxListed = 3

// List formats the entries that a message carries, as in "x=A, x=B". Of a long list it shows the first
// and the last entry. format returns the text of one entry.
func List[T any](entries []T, format func(T) string) string {
	if len(entries) > maxListed {
		return format(entries[0]) + ", …, " + format(entries[len(entries)-1])
	}
	texts := make([]string, len(entries))
	for i, entry := range entries {
		texts[i] = format(entry)
	}
	return strings.Join(texts, ", ")
}

// YesOrNo formats a boolean for the user as the translatable word "yes" or "no".
func YesOrNo(yes bool) i18n.Message {
	if yes {
		return Word("yes")
	}
	return Word("no")
}
