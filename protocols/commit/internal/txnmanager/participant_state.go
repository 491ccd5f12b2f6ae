package txnmanager

import (
	"slices"
	"sort"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
)

// ParticipantState is a participant's state for one transaction, until the decision is durable at
// the participant. Three-phase commit and Paxos Commit embed it in their own per-transaction state.
type ParticipantState struct {
	// Transaction identifies the transaction.
	Transaction resource.ID
	// State says how far the participant has got with the transaction, from not having voted to
	// having committed or aborted.
	State State
	// Task says what the coordinator last asked for: a one-phase commit, execution only, or a vote.
	Task Task
	// Timeouts counts how often the participant has timed out waiting for the coordinator, or for a
	// node that took over.
	Timeouts int
	// Backoff lengthens the timeouts when they have proved too short: this node tried to decide the
	// transaction in the coordinator's place, gave up, and then received the answers.
	Backoff Backoff
	// Outbox holds the messages that wait for the transaction's log records to reach the disk.
	Outbox
	// OnePhase is the commit or abort record that is being written to disk. It is set only if this
	// node is the transaction's only participant.
	OnePhase resource.OnePhase
}

// TransactionID returns the ID of the transaction. It implements Keyed.
func (s ParticipantState) TransactionID() resource.ID { return s.Transaction }

// participantState returns s. It lets generic code reach the ParticipantState that is embedded in a
// protocol's own per-transaction struct.
func (s *ParticipantState) participantState() *ParticipantState { return s }

// WithoutVolatile returns a copy of s to store in a snapshot. It clears what need not survive a
// restart: the unsent messages, the count of timeouts and the backoff.
func (s ParticipantState) WithoutVolatile() ParticipantState {
	s.Outbox = Outbox{}
	s.Timeouts = 0
	s.Backoff = Backoff{}
	return s
}

// TimerTimeout names the timer that fires when a participant has not heard for too long from a
// transaction's coordinator, or from a node that has taken over. The timer's key is the
// transaction.
const TimerTimeout = "timeout"

// maxTimeoutExtensions limits a participant's backoff. Each time that the participant times out on
// a transaction, it waits longer the next time, but the wait grows at most this many times.
const maxTimeoutExtensions = 2

// ResetLeaderTimeout restarts the timer after which this participant takes over a transaction from
// a silent coordinator. candidates lists the nodes that could take over. The later this node is in
// that list, the longer the timeout, so that two nodes seldom take over at once. The timeout also
// grows if it has already expired before.
func (s *Site) ResetLeaderTimeout(state *ParticipantState, candidates []protocols.NodeID, timing Timing, out *protocols.Effects) {
	rank := max(slices.Index(candidates, s.Self), 0)
	half := timing.WithBackoff(state.Backoff).Timeout() / 2
	shortest := time.Duration(4+rank+min(state.Timeouts, maxTimeoutExtensions)) * half
	out.SetTimer(TimerOf(TimerTimeout, state.Transaction), shortest, shortest+half)
}

// LoggedDecision returns the decision on a transaction according to a log, or Undecided. Recovery
// needs it because the in-memory store forgets the decisions on old transactions.
func LoggedDecision(log []protocols.Record, id resource.ID) resource.Decision {
	for _, record := range log {
		if r, ok := record.(resource.Resolved); ok && r.Transaction == id && !r.Heuristic {
			return r.Decision
		}
	}
	return resource.Undecided
}

// State is the state of a participant in one transaction. Each protocol defines further states
// between the initial one (not yet voted) and the final ones (committed and aborted).
type State string

// These are the initial state and the two final states of a participant in a transaction.
const (
	// Working means that the participant has not voted, and may abort unilaterally.
	Working State = "working"
	// Committed means that the participant knows that the transaction commits. The record may not
	// be durable yet.
	Committed State = "committed"
	// Aborted means that the participant knows that the transaction aborts. The record may not be
	// durable yet.
	Aborted State = "aborted"
)

// IsDecided reports whether s is Committed or Aborted.
func (s State) IsDecided() bool { return s == Committed || s == Aborted }

// Decision returns Commit if the participant's state s is committed, Abort if it is aborted, and
// otherwise Undecided.
func (s State) Decision() resource.Decision {
	switch s {
	case Committed:
		return resource.Commit
	case Aborted:
		return resource.Abort
	}
	return resource.Undecided
}

// FinalState returns Committed for the decision Commit, and Aborted otherwise.
func FinalState(decision resource.Decision) State {
	if decision == resource.Commit {
		return Committed
	}
	return Aborted
}

// Task is the kind of request that a coordinator has sent to a participant.
type Task string

// These are the kinds of request that a coordinator sends to a participant.
const (
	// TaskPerform asks the only participant to execute and commit in one phase.
	TaskPerform Task = "perform"
	// TaskExecute asks a participant to execute and keep its locks, without voting yet.
	TaskExecute Task = "execute"
	// TaskVote asks a participant to execute, unless it has done so, and to vote.
	TaskVote Task = "vote"
)

// ExecuteRequest asks a participant to execute its part of a transaction.
type ExecuteRequest struct {
	// Request holds the participant's commands.
	Request resource.Request
	// Watermark is a sequence number below which all of the coordinator's transactions have
	// finished, so that the participant can forget their decisions.
	Watermark uint64
	// AboveWatermark holds the later transactions that have finished too (see resource.Watermark).
	AboveWatermark []resource.Range
}

// Response is a participant's response to an ExecuteRequest, or to a request for its vote.
type Response struct {
	// Transaction identifies the transaction.
	Transaction resource.ID
	// Vote is the vote that the participant gives, or would give if it were asked now.
	Vote resource.Vote
	// Answer holds the results of the commands, or the reason for a NO.
	Answer Answer
	// Incarnation is the sender's Site.Incarnation in a response to Execute, and otherwise 0.
	Incarnation uint64
}

// Outbox holds the messages about one transaction that may be sent only after the log records
// written before them are on disk.
type Outbox struct {
	// Mark is the sequence number of the latest disk write that the transaction's messages must
	// wait for.
	Mark uint64
	// Messages holds the waiting messages, oldest first.
	Messages []DeferredMessage
}

// DeferredMessage is a message that may be sent only after a disk write has completed.
type DeferredMessage struct {
	// Mark is the sequence number of the disk write that must complete first.
	Mark uint64
	// To is the destination.
	To protocols.NodeID
	// Message is the message to send.
	Message protocols.Message
}

// Force starts to write and fsync a log record about the given transaction. Messages that are later
// put in outbox are held back until the record is durable. The parameter reason is a tag, such as
// "prepared". When the fsync completes, Protocol.OnForced gets that tag, to tell which record is
// now durable.
func (s *Site) Force(outbox *Outbox, id resource.ID, record protocols.Record, reason string, out *protocols.Effects) {
	s.Journal.Force(record, id, reason, out)
	outbox.Mark = s.Journal.Mark
}

// Decide marks this participant's part of a transaction as committed or aborted, and starts to
// write and fsync that decision. It panics if the participant has not voted.
func (s *Site) Decide(state *ParticipantState, decision resource.Decision, out *protocols.Effects) {
	protocols.Assert(state.State != Working, "a participant votes before it decides")
	protocols.Assert(!state.State.IsDecided(), "a participant's decision never changes")
	branch := s.Store.Branches[state.Transaction]
	protocols.Assert(decision == resource.Abort || branch.Prepared || len(branch.Images) == 0, "writes are prepared before they are committed")
	state.State = FinalState(decision)
	s.Force(&state.Outbox, state.Transaction, resource.Resolved{Transaction: state.Transaction, Decision: decision}, ReasonResolved, out)
}

// SendWhenDurable sends message to recipient as soon as the log records written so far for outbox's
// transaction are on disk, which may be at once.
func (s *Site) SendWhenDurable(outbox *Outbox, recipient protocols.NodeID, message protocols.Message, out *protocols.Effects) {
	if outbox.Mark <= s.DurableMark {
		s.Send(recipient, message, out)
		return
	}
	outbox.Messages = append(outbox.Messages, DeferredMessage{Mark: outbox.Mark, To: recipient, Message: message})
}

// FlushOutbox sends those messages in outbox that were waiting for a disk write that has now
// completed.
func (s *Site) FlushOutbox(outbox *Outbox, out *protocols.Effects) {
	done := 0
	for done < len(outbox.Messages) && outbox.Messages[done].Mark <= s.DurableMark {
		s.Send(outbox.Messages[done].To, outbox.Messages[done].Message, out)
		done++
	}
	outbox.Messages = slices.Delete(outbox.Messages, 0, done)
}

// Keyed is a value that belongs to one transaction, and so can be stored in a Table under the
// transaction's ID.
type Keyed interface {
	// TransactionID returns the transaction that the entry belongs to.
	TransactionID() resource.ID
}

// Table holds at most one entry for each transaction, sorted by transaction ID.
type Table[T Keyed] []T

// Find returns a transaction's entry, or nil if there is none. The pointer is valid until an entry
// is added or removed.
func (s Table[T]) Find(id resource.ID) *T {
	at, found := s.Search(id)
	if !found {
		return nil
	}
	return &s[at]
}

// Search returns the index of a transaction's entry, or the index at which it would be inserted,
// and reports whether the entry exists.
func (s Table[T]) Search(id resource.ID) (at int, found bool) {
	// slices.BinarySearchFunc would copy the entries, which are large.
	at = sort.Search(len(s), func(i int) bool { return s[i].TransactionID() >= id })
	return at, at < len(s) && s[at].TransactionID() == id
}

// Add inserts an entry for a transaction that has none yet, and returns a pointer to it.
func (s *Table[T]) Add(t T) *T {
	at, found := s.Search(t.TransactionID())
	protocols.Assert(!found, "a node has one state for each transaction and role")
	*s = slices.Insert(*s, at, t)
	return &(*s)[at]
}

// Remove removes the state that this table holds for transaction id, and reports whether there was
// any.
func (s *Table[T]) Remove(id resource.ID) bool {
	at, found := s.Search(id)
	if found {
		*s = slices.Delete(*s, at, at+1)
	}
	return found
}

// RemoveAndCancel removes the state that this table holds for transaction id, if there is any, and
// cancels that transaction's timer named timerName.
func (s *Table[T]) RemoveAndCancel(id resource.ID, timerName string, out *protocols.Effects) {
	if s.Remove(id) {
		out.CancelTimer(TimerOf(timerName, id))
	}
}
