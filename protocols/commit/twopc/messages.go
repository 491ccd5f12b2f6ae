package twopc

import (
	"cmp"
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/commit/internal/txnmanager"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/kv"
)

// Prepare is the coordinator's request for a participant's vote, the first phase of two-phase
// commit. The participant first executes its commands of the transaction, unless it has already
// done so.
type Prepare struct {
	// Request holds the participant's commands.
	Request resource.Request
	// Executed is true if the participant has already reported that it executed its commands and
	// holds their locks. If it has lost them since, it must vote NO.
	Executed bool
	// Watermark is a sequence number below which the coordinator has forgotten all its
	// transactions, so that the participant can forget them too.
	Watermark uint64
	// AboveWatermark holds the later transactions that have finished too (see resource.Watermark).
	AboveWatermark []resource.Range
}

// Vote is a participant's response to Prepare.
type Vote txnmanager.Response

func (m Vote) isValid() bool {
	return m.Vote == resource.Yes || m.Vote == resource.No || m.Vote == resource.ReadOnly
}

// CheckDurable verifies that durable, the fsynced part of the sender's disk, holds the
// transaction's prepared record if m is a YES. It returns a description of what is missing, or an
// empty text.
func (m Vote) CheckDurable(durable protocols.Disk) i18n.Message {
	if m.Vote != resource.Yes {
		return i18n.Message{}
	}
	return txnmanager.CheckPrepared(durable, m.Transaction)
}

// Decide announces the decision on a transaction. It comes from the coordinator or, in cooperative
// termination, from another participant.
type Decide struct {
	// Transaction identifies the transaction.
	Transaction resource.ID
	// Decision is Commit or Abort.
	Decision resource.Decision
	// Logged is true if the sender claims to have the decision on its disk. It is false if the
	// coordinator has no record and only presumes the decision (as in presumed abort), or if a
	// participant passes on the coordinator's decision.
	Logged bool
}

// CheckDurable verifies that durable, the fsynced part of the sender's disk, holds the decision
// that m announces. It checks nothing unless m.Logged is true. It returns a description of what is
// missing, or an empty text.
func (m Decide) CheckDurable(durable protocols.Disk) i18n.Message {
	switch {
	case !m.Logged || hasDecisionRecord(durable, m.Transaction, m.Decision):
		return i18n.Message{}
	case m.Decision == resource.Abort: // The sender may be a participant that aborted unilaterally.
		return txnmanager.CheckResolved(durable, m.Transaction, resource.Abort)
	}
	return i18n.New("commit.missing.commit", "Transaction", m.Transaction)
}

// Ack tells the coordinator that a participant has logged the outcome of a transaction, and will
// never ask about it again.
type Ack struct {
	// Transaction identifies the transaction.
	Transaction resource.ID
	// Decision is the decision that the participant applied, or Undecided if it has forgotten the
	// transaction at the coordinator's request.
	Decision resource.Decision
	// Global is the coordinator's decision if the participant has unilaterally decided the opposite
	// (heuristic damage), and Undecided otherwise.
	Global resource.Decision
}

// CheckDurable verifies that durable, the fsynced part of the sender's disk, holds the decision
// that m acknowledges. It returns a description of what is missing, or an empty text.
func (m Ack) CheckDurable(durable protocols.Disk) i18n.Message {
	if m.Decision == resource.Undecided {
		return i18n.Message{}
	}
	return txnmanager.CheckResolved(durable, m.Transaction, cmp.Or(m.Global, m.Decision))
}

// Inquire asks for the decision on a transaction that the sender is in doubt about.
type Inquire struct {
	// Transaction identifies the transaction.
	Transaction resource.ID
	// Watermark passes that of the transaction's coordinator on to another participant. One that is cut off from
	// the coordinator would otherwise remember every abort that an inquiry causes.
	Watermark resource.Watermark
}

// Collecting is the log record that a coordinator force-writes (fsyncs) before it requests votes
// under presumed commit. If recovery finds the record without a decision, the coordinator aborts
// the transaction.
type Collecting struct {
	// Transaction identifies the transaction.
	Transaction resource.ID
	// Participants lists the nodes that must be told if the coordinator, after a restart, aborts
	// the undecided transaction.
	Participants []protocols.NodeID
}

// Decision is the log record that a coordinator force-writes (fsyncs) before it announces a
// decision.
type Decision struct {
	// Transaction identifies the transaction.
	Transaction resource.ID
	// Decision is Commit or Abort.
	Decision resource.Decision
	// Recipients lists the participants that must be told the decision.
	Recipients []protocols.NodeID
	// Client is the client that requested the transaction. It is set only for a commit.
	Client protocols.ClientID
	// Request is the number of the client's request. It is set only for a commit.
	Request uint64
	// Result is the client's result, for answering a retry. It is set only for a commit.
	Result protocols.Result
}

// End is the log record, written without an fsync, that all participants have acknowledged a
// decision.
type End struct {
	// Transaction identifies the transaction.
	Transaction resource.ID
}

// Checkpoint is the state of two-phase commit that a snapshot holds in addition to the key-value
// store.
type Checkpoint struct {
	// Collecting holds the undecided transactions under presumed commit, sorted by ID.
	Collecting []Collecting
	// Decisions holds the decisions that some participant has not acknowledged, sorted by ID.
	Decisions []Decision
	// Replies holds the result of each client's last request that this coordinator committed,
	// oldest first.
	Replies []kv.Session
	// Heuristics is set only by earlier versions, which lacked resource.Snapshot.Heuristics.
	Heuristics []resource.Heuristic
}

// OldHeuristics lets package resource recover the heuristic decisions of an earlier version.
func (c Checkpoint) OldHeuristics() []resource.Heuristic { return c.Heuristics }

// hasDecisionRecord reports whether a coordinator's disk has the given decision on a transaction,
// in its log or its snapshot.
func hasDecisionRecord(disk protocols.Disk, id resource.ID, decision resource.Decision) bool {
	is := func(d Decision) bool { return d.Transaction == id && d.Decision == decision }
	snapshot, _ := disk.Snapshot.(resource.Snapshot)
	checkpoint, _ := snapshot.OwnCheckpoint().(Checkpoint)
	return slices.ContainsFunc(checkpoint.Decisions, is) || resource.LogContains(disk, is)
}
