package protocols

import "fmt"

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

// Originated is a value that represents a client's request, and says whose.
type Originated interface {
	Origin() (ClientID, uint64)
}

// Carrier is an Originated value that contains the request's command: a node that
// delivers it applies the command, unless the request was executed before.
type Carrier interface {
	Originated
	Carries() Command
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
	// HandingOver: the leader of Term hands over to the node Slot; Text says why.
	HandingOver NoteKind = "handing-over"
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

// The kinds of atomic commitment. Slot is the number of the transaction. Timers for a
// transaction have that number as their Key.
const (
	// Begun: a coordinator asks the participants in Value, an Undertaking, for
	// their votes for the first time.
	Begun NoteKind = "begun"
	// Voted: a participant casts its vote, which Text names.
	Voted NoteKind = "voted"
	// Decided: the node knows the transaction's outcome, named by Text, for good: a
	// participant has applied it, a coordinator may announce it.
	Decided NoteKind = "decided"
	// Blocked: at a participant the request in Value, an Asker, runs into a lock of the
	// transaction, which is in doubt there; it waits or is refused, as Text says.
	Blocked NoteKind = "blocked"
	// Heuristic: a participant in doubt has waited long enough and decides on its own, as
	// Text says.
	Heuristic NoteKind = "heuristic"
	// Damage: a participant that decided on its own learns that the transaction was
	// decided otherwise, as Text says.
	Damage NoteKind = "heuristic-damage"
)

// Undertaking is the Value of Begun: the client and the participants.
type Undertaking struct {
	Client       ClientID
	Request      uint64
	Participants []NodeID // in growing order
}

// Origin implements Originated.
func (u Undertaking) Origin() (ClientID, uint64) { return u.Client, u.Request }

// Asker is the Value of Blocked: whose request it is.
type Asker struct {
	Client  ClientID
	Request uint64
}

// Origin implements Originated.
func (a Asker) Origin() (ClientID, uint64) { return a.Client, a.Request }

// The Texts of Voted and Decided.
const (
	VoteYes      = "yes"
	VoteNo       = "no"
	VoteReadOnly = "read-only"
	Commit       = "commit"
	Abort        = "abort"
)

// The kinds of Paxos. Term is the ballot as a number, Slot the log slot (or the
// instance) from 1, Value the value that it is about.
const (
	// Proposed: the leader of the ballot asks acceptors to accept Value.
	Proposed NoteKind = "proposed"
	// Accepted: an acceptor has Value on its disk as accepted in the ballot. When it
	// boots it notes this again for everything on its disk: the last entries may have
	// been written without its knowledge.
	Accepted NoteKind = "accepted"
	// Chosen: the node knows that Value is chosen.
	Chosen NoteKind = "chosen"
	// Promised: an acceptor has durably promised to accept nothing below the ballot, in
	// Slot or, if that is 0, in any slot.
	Promised NoteKind = "promised"
	// Lost: the node has lost what it promised and accepted. From now on it is another
	// acceptor, whose votes count only once that has been agreed. With a Value it is
	// MostLost.
	Lost NoteKind = "lost"
)

// MostLost returns the Note of a node that waits, whatever the state of its own disk,
// because so many voting disks are lost or damaged that the rest are not a quorum. Value
// lists the nodes whose disks are needed.
func MostLost(whose []NodeID) Note {
	return Note{Kind: Lost, Value: whose, Text: "most voting disks are missing or damaged: the nodes wait for them"}
}

// The kinds of leases. Term is the ballot or epoch of the holder.
const (
	// Leased: the node holds the lease until its own clock reads Value, an
	// int64 of nanoseconds.
	Leased NoteKind = "leased"
	// Lapsed: the node gives up its lease.
	Lapsed NoteKind = "lapsed"
)

// The kinds of coordination. Text names the lock, the resource or the job.
const (
	// Acquired: the session with the number Slot, 0 for the node itself, now holds the
	// lock; Term is its fencing token, 0 if it has none.
	Acquired NoteKind = "acquired"
	// Released: it no longer holds the lock.
	Released NoteKind = "released"
	// Admitted: the resource accepts a request with the token Term.
	Admitted NoteKind = "admitted"
	// Due: the job must run for the scheduled time Slot, in milliseconds.
	Due NoteKind = "due"
	// Performed: the run for that time has taken effect.
	Performed NoteKind = "performed"
)

// The kinds of a configuration that subscribers follow. Slot is its version.
const (
	// Published: the version is in force.
	Published NoteKind = "published"
	// Learned: a subscriber uses the version from now on, 0 if it has just booted. Term is how many
	// milliseconds out of date it may be, 0 if nothing is promised.
	Learned NoteKind = "learned"
)

// The kinds of membership.
const (
	// Configured: from Slot on the node uses the members in Value, a Reconfigure. Term is
	// the slot that decided it, 0 if it held from the start.
	Configured NoteKind = "configured"
)

// Ballot numbers an attempt to lead: a count in the high 48 bits, the node that makes the
// attempt in the low 16, so that two nodes never make the same one. 0 precedes all others.
type Ballot uint64

// NewBallot puts a ballot together.
func NewBallot(count uint64, leader NodeID) Ballot { return Ballot(count<<16 | uint64(leader)) }

// Count returns the ballot's count.
func (b Ballot) Count() uint64 { return uint64(b >> 16) }

// Leader returns whose ballot it is.
func (b Ballot) Leader() NodeID { return NodeID(b & 0xffff) }

// After returns a node's ballot with the next count.
func (b Ballot) After(leader NodeID) Ballot { return NewBallot(b.Count()+1, leader) }

// String shows the count and the node, as in 3.1.
func (b Ballot) String() string { return fmt.Sprintf("%d.%d", b.Count(), b.Leader()) }

// TermText formats a term as its protocol writes it: an epoch as a number, a Ballot as 3.1.
func TermText(term uint64) string {
	if b := Ballot(term); b.Count() != 0 {
		return b.String()
	}
	return fmt.Sprint(term)
}

// SlotText formats a slot as its protocol writes it: one of a log as a number, a zxid as
// 2:5 (epoch and counter), a transaction over several participants as 3.17 (its
// coordinator, in the upper 16 bits, and a count), and a vote on it, which Paxos Commit
// decides separately, as 3.17 of n2.
func SlotText(slot uint64) string {
	switch manager := slot >> 40 & 0xff; {
	case slot>>48 != 0 && manager != 0:
		return fmt.Sprintf("%d.%d of n%d", slot>>52, slot&(1<<40-1), manager)
	case slot>>48 != 0:
		return fmt.Sprintf("%d.%d", slot>>48, slot&(1<<48-1))
	case slot>>32 != 0:
		return fmt.Sprintf("%d:%d", slot>>32, slot&(1<<32-1))
	}
	return fmt.Sprint(slot)
}

// Word returns the word for an enumerated value, or the first word if the value has none.
func Word(number uint8, words ...string) string {
	if int(number) >= len(words) {
		return words[0]
	}
	return words[number]
}

// TimerText formats a timer, with its purpose if there are several of its kind: a
// transaction as SlotText does, anything else as a number.
func TimerText(timer Timer) string {
	switch {
	case timer.Key == 0:
		return timer.Name
	case timer.Key>>48 != 0:
		return timer.Name + " " + SlotText(timer.Key)
	}
	return fmt.Sprintf("%s %d", timer.Name, timer.Key)
}
