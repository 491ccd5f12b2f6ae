package resource

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/support/restore"
)

// ID identifies a transaction. The upper 16 bits hold the coordinator and the lower 48 a sequence
// number; 0 means no transaction. The same number identifies the transaction in the trace and in
// its timers.
type ID uint64

// seqBits is how many low bits of a transaction ID hold the sequence number. The bits above them
// identify the coordinator.
const seqBits = 48

// NewID returns the ID of a coordinator's transaction with the given sequence number. It panics if
// the number is 0 or does not fit in 48 bits.
func NewID(coordinator protocols.NodeID, seq uint64) ID {
	if seq == 0 || seq >= 1<<seqBits {
		panic(fmt.Sprintf("resource: the sequence number %d is out of range", seq))
	}
	return ID(uint64(coordinator)<<seqBits | seq)
}

// Coordinator returns the node that began the transaction.
func (id ID) Coordinator() protocols.NodeID { return protocols.NodeID(id >> seqBits) }

// Seq returns the transaction's sequence number at its coordinator, which starts at 1.
func (id ID) Seq() uint64 { return uint64(id) & (1<<seqBits - 1) }

// String returns the coordinator and the sequence number, as in "3.17".
func (id ID) String() string { return fmt.Sprintf("%d.%d", id.Coordinator(), id.Seq()) }

// Vote is a participant's vote on a transaction.
type Vote string

// These are the possible votes.
const (
	// Yes is the vote of a participant that is prepared to commit.
	Yes Vote = protocols.VoteYes
	// No is the vote of a participant that cannot commit, which aborts the transaction.
	No Vote = protocols.VoteNo
	// ReadOnly is the vote of a participant that has changed nothing, and so needs no decision.
	ReadOnly Vote = protocols.VoteReadOnly
)

// Decision is the outcome of a transaction: commit or abort.
type Decision string

// The possible decisions. Undecided means that the outcome is not known.
const (
	Undecided Decision = ""
	Commit    Decision = protocols.Commit
	Abort     Decision = protocols.Abort
)

// IsFinal reports whether d is Commit or Abort.
func (d Decision) IsFinal() bool { return d == Commit || d == Abort }

// Request describes the part of a transaction that a coordinator asks one participant to execute.
type Request struct {
	// Transaction identifies the transaction.
	Transaction ID
	// StartTime is the coordinator's clock reading when the transaction began. In a lock conflict
	// only an older transaction may wait, which prevents deadlock (wait-die).
	StartTime time.Duration
	// Client is the client that requested the transaction.
	Client protocols.ClientID
	// RequestNumber is the number of the client's request.
	RequestNumber uint64
	// Participants lists all nodes that own keys of the transaction, in increasing order.
	Participants []protocols.NodeID
	// Writers lists the participants that are not read-only. A participant in doubt can ask them for
	// the decision. Only two-phase commit sets the field.
	Writers []protocols.NodeID
	// Commands holds the commands on the keys that this participant owns.
	Commands []kv.Command
	// Conditional is true if the whole transaction aborts when the condition of one command, such
	// as an expected value, fails. It is false if the client sent a single command, whose result
	// then reports the failure.
	Conditional bool
	// Incarnation is that of the participant when it reported that it had executed the commands, or 0 if it
	// has not reported that.
	Incarnation uint64
	// Reply is the client's result if the transaction commits. It is set if this participant writes and another only
	// reads. A reader logs nothing, so the writers must keep what it has read in order to answer a retry.
	Reply protocols.Result
	// Priority is the number of conflicts in a row that the coordinator has lost on one of the transaction's keys.
	Priority int
	// Restore is that of the participant's Part.
	Restore protocols.Command
}

// hasOneParticipant reports whether all keys of the transaction belong to one node.
func (r *Request) hasOneParticipant() bool { return len(r.Participants) == 1 }

// IsReadOnly reports whether all commands of the request are reads.
func (r *Request) IsReadOnly() bool { return isReadOnly(r.Commands) }

// isReadOnly reports whether all commands are reads.
func isReadOnly(commands []kv.Command) bool {
	return !slices.ContainsFunc(commands, isWrite)
}

// isWrite reports whether c may change its key.
func isWrite(c kv.Command) bool { return c.Op != kv.Get && c.Op != kv.Mark && c.Op != kv.ReadCopy }

// Branch is the part of a transaction that one participant has executed and not yet committed or
// aborted. The term comes from X/Open XA.
type Branch struct {
	// Transaction identifies the transaction.
	Transaction ID
	// StartTime is the coordinator's clock reading when the transaction began.
	StartTime time.Duration
	// Client is the client that requested the transaction.
	Client protocols.ClientID
	// RequestNumber is the number of the client's request.
	RequestNumber uint64
	// Participants lists all nodes that own keys of the transaction, in increasing order.
	Participants []protocols.NodeID
	// Writers lists the participants that are not read-only. A participant in doubt can ask them
	// for the decision.
	Writers []protocols.NodeID
	// Shared lists the keys on which the transaction holds read locks at this participant.
	Shared []string
	// Exclusive lists the keys on which the transaction holds write locks at this participant.
	Exclusive []string
	// Images holds the old and the new value of each key that the transaction changes at this
	// participant.
	Images []Image
	// Results holds the result of each command that this participant executed.
	Results []kv.Result
	// Prepared is true once the participant may no longer abort unilaterally. It is always true in a
	// log record.
	Prepared bool
	// Reply is that of the Request.
	Reply protocols.Result
	// Priority is that of the Request.
	Priority int
	// Restore is that of the Request.
	Restore protocols.Command
}

// isOlder reports whether r counts as older than other in wait-die: by priority, then by start time, then by ID.
func (r *Request) isOlder(other *Request) bool {
	return cmp.Or(
		cmp.Compare(other.Priority, r.Priority),
		cmp.Compare(r.StartTime, other.StartTime),
		cmp.Compare(r.Transaction.Seq(), other.Transaction.Seq()),
		cmp.Compare(r.Transaction, other.Transaction),
	) < 0
}

// Image records how a transaction changes one key.
type Image struct {
	// Key is the key that changes.
	Key string
	// Before is the value before the transaction (the undo image).
	Before Value
	// After is the value after the transaction (the redo image).
	After Value
}

// Value is the value of a key. The zero Value means that the key is absent.
type Value struct {
	// Text is the stored string.
	Text string
	// Present is true if the key exists.
	Present bool
}

// Session holds the answer to a client's last writing request that this participant executed.
type Session struct {
	// RequestNumber is the number of the client's request.
	RequestNumber uint64
	// Transaction is the transaction that executed the request.
	Transaction ID
	// StartTime is the time at which the transaction began. It orders the sessions that have no Serial.
	StartTime time.Duration
	// Results holds the results of the commands that this participant executed.
	Results []kv.Result
	// Refusal is the reason why the request was refused, or "" if it was committed.
	Refusal string
	// Reply is that of the Request.
	Reply protocols.Result
	// Serial numbers the updates of all sessions at this participant. The lowest expire first. StartTime would not
	// do, because the clocks of different coordinators may be days apart.
	Serial uint64
}

// Prepared is the log record that a participant force-writes (fsyncs) before it votes YES.
type Prepared struct {
	// Branch is the participant's part of the transaction. It holds everything needed to commit or
	// abort after a crash, and the nodes to ask for the decision.
	Branch Branch
}

// Resolved is the log record which states that a participant has committed or aborted its part of a
// transaction.
type Resolved struct {
	// Transaction identifies the transaction.
	Transaction ID
	// Decision is Commit or Abort.
	Decision Decision
	// Heuristic is true if the participant decided unilaterally while it was in doubt. Another record with
	// the real outcome follows.
	Heuristic bool
}

// OnePhase is the only log record of a transaction with a single participant. It commits or aborts
// the transaction without a vote.
type OnePhase struct {
	// Branch is this participant's part of the transaction (a branch, in XA's terms): its changes
	// to the data and the results of its commands.
	Branch Branch
	// Refusal is the reason why the transaction aborted, or "" if it committed.
	Refusal string
}

// CommittedRequest implements commit.OnePhaseRecord.
func (r OnePhase) CommittedRequest() (protocols.ClientID, uint64) {
	if r.Refusal != "" {
		return 0, 0
	}
	return r.Branch.Client, r.Branch.RequestNumber
}

// Reservation is the log record that reserves sequence numbers for a coordinator's transactions.
type Reservation struct {
	// UpTo is the first transaction sequence number beyond the reserved block.
	UpTo uint64
}

// Snapshot is the durable state of a node. It replaces a prefix of the log.
type Snapshot struct {
	// Through is the index of the last log record that the snapshot replaces.
	Through uint64
	// Values holds the committed value of each key.
	Values map[string]string
	// Sessions holds the answer to each client's last request.
	Sessions map[protocols.ClientID]Session
	// ExpiredSessions holds the last request number of each client whose session has expired,
	// sorted by client.
	ExpiredSessions []kv.EndedSession
	// MaxForgottenClient is the highest client ID whose expired session has been forgotten
	// completely.
	MaxForgottenClient protocols.ClientID
	// Branches holds the node's part of each transaction that is prepared but undecided, sorted by
	// ID.
	Branches []Branch
	// Finished holds the decisions on the finished transactions that the node still has to
	// remember.
	Finished map[ID]Decision
	// Watermarks holds, for each coordinator, the sequence number below which all its transactions
	// have finished.
	Watermarks map[protocols.NodeID]uint64
	// Reserved is the end, exclusive, of the sequence numbers that the node has reserved on disk
	// for the transactions that it coordinates. The reservation keeps it from using a number again
	// after a restart.
	Reserved uint64
	// Checkpoint holds the commit protocol's own durable state, inside a GuardedCheckpoint if AboveWatermarks has
	// any entry. Read it with OwnCheckpoint.
	Checkpoint protocols.Record
	// AboveWatermarks holds, for each coordinator that has any, the later transactions that have finished too.
	AboveWatermarks map[protocols.NodeID][]Range
	// Heuristics holds the guesses that are unconfirmed or wrong, sorted by ID.
	Heuristics []Heuristic
	// HasDeleted is Store.HasDeleted.
	HasDeleted bool
	// Restoring is Store.Restoring.
	Restoring restore.State
}

// GuardedCheckpoint keeps a version that does not know Snapshot.AboveWatermarks from starting on a snapshot that
// needs it, because an unknown type stops a node and an unknown field does not. That version would take the
// transactions in those ranges as never seen, and could tell another participant to abort one that has committed.
type GuardedCheckpoint struct {
	// Checkpoint is the commit protocol's own durable state.
	Checkpoint protocols.Record
}

// OwnCheckpoint returns the commit protocol's own durable state.
func (s *Snapshot) OwnCheckpoint() protocols.Record {
	if guarded, ok := s.Checkpoint.(GuardedCheckpoint); ok {
		return guarded.Checkpoint
	}
	return s.Checkpoint
}

// Types returns the types that the commit protocols share, keyed by their names on the wire and on
// disk. They are this package's log records, the clients' commands and results, and the values that
// appear in traces.
func Types() protocols.Types {
	return kv.Types().With(protocols.Types{
		"resource.Prepared":          Prepared{},
		"resource.Resolved":          Resolved{},
		"resource.OnePhase":          OnePhase{},
		"resource.Reservation":       Reservation{},
		"resource.Snapshot":          Snapshot{},
		"resource.GuardedCheckpoint": GuardedCheckpoint{},
		"resource.DamageForgotten":   DamageForgotten{},
	})
}
