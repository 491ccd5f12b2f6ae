package twopc

import (
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/commit/internal/txnmanager"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/kv"
)

// Oldest, in a coordinator's messages, is the lowest count that it has not forgotten: all
// its earlier transactions are over.

// Work asks a participant to execute its part and keep the locks. It is sent only if some
// participant is read-only: see package resource.
type Work struct {
	Request resource.Request
	Oldest  uint64
}

// Worked answers Work. Refusal is why it could not be executed, "" if it was.
type Worked struct {
	Transaction resource.ID
	Refusal     string
	// Earlier and Superseded are as in resource.Outcome.
	Earlier, Superseded bool
	Results             []kv.Result
}

// Answer returns the outcome of the participant's part.
func (m Worked) Answer() txnmanager.Answer {
	return txnmanager.Answer{Results: m.Results, Refusal: m.Refusal, Earlier: m.Earlier, Superseded: m.Superseded}
}

// Prepare asks a participant for its vote. With Executed it has the branch from
// Work, or must vote NO; else it executes its part now.
type Prepare struct {
	Request  resource.Request
	Executed bool
	Oldest   uint64
}

// Ballotted is a participant's vote. Refusal is why it votes NO.
type Ballotted struct {
	Transaction resource.ID
	Vote        resource.Vote
	Refusal     string
	// Earlier and Superseded are as in resource.Outcome.
	Earlier, Superseded bool
	Results             []kv.Result
}

// Answer returns the outcome of the participant's part.
func (m Ballotted) Answer() txnmanager.Answer {
	return txnmanager.Answer{Results: m.Results, Refusal: m.Refusal, Earlier: m.Earlier, Superseded: m.Superseded}
}

// CheckDurable implements protocols.DurableClaim: a YES is true only if the branch is prepared.
func (m Ballotted) CheckDurable(durable protocols.Disk) i18n.Message {
	return protocols.Unless(m.Vote != resource.Yes || resource.IsPrepared(durable, m.Transaction),
		"transaction %v is not prepared on its disk", m.Transaction)
}

// Decide announces a decision. Logged: the sender has it on disk (otherwise nobody needs it
// there, or it is presumed, or a participant is passing on a commit).
type Decide struct {
	Transaction resource.ID
	Decision    resource.Decision
	Logged      bool
}

// CheckDurable implements protocols.DurableClaim.
func (m Decide) CheckDurable(durable protocols.Disk) i18n.Message {
	aborted := m.Decision == resource.Abort && resource.IsResolved(durable, m.Transaction, resource.Abort)
	return protocols.Unless(!m.Logged || aborted || decidedOn(durable, m.Transaction, m.Decision),
		"the decision to %s transaction %v is not on its disk", m.Decision, m.Transaction)
}

// Ack tells the coordinator that the participant will never ask again. Decision
// is what it did. After a heuristic decision Told is what it was told, which may be
// something else.
type Ack struct {
	Transaction resource.ID
	Decision    resource.Decision
	Told        resource.Decision
}

// CheckDurable implements protocols.DurableClaim.
func (m Ack) CheckDurable(durable protocols.Disk) i18n.Message {
	return protocols.Unless(resource.IsResolved(durable, m.Transaction, m.Decision),
		"that transaction %v was resolved to %s is not on its disk", m.Transaction, m.Decision)
}

// Inquire asks what became of a transaction that the sender is in doubt about.
type Inquire struct{ Transaction resource.ID }

// Perform asks the only participant to execute and commit (one-phase commit).
type Perform struct {
	Request resource.Request
	Oldest  uint64
}

// Performed answers Perform. Refusal is why it was not done; Silent: nothing is
// to be said to the client. Logged: the participant has committed, or refused, the
// transaction on disk (else it only read, or answers as it did before).
type Performed struct {
	Transaction resource.ID
	Results     []kv.Result
	Refusal     string
	Silent      bool
	Logged      bool
}

// CheckDurable implements protocols.DurableClaim.
func (m Performed) CheckDurable(durable protocols.Disk) i18n.Message {
	decision := resource.Commit
	if m.Refusal != "" {
		decision = resource.Abort
	}
	return protocols.Unless(!m.Logged || resource.IsResolved(durable, m.Transaction, decision),
		"the %s of transaction %v is not on its disk", decision, m.Transaction)
}

// Collecting is the record that a coordinator that presumes commit forces before
// it asks for votes: if it finds no decision beside it, it aborts.
type Collecting struct {
	Transaction  resource.ID
	Participants []protocols.NodeID
}

// Decision is the record that is forced before a decision is told. Tell lists
// who must acknowledge it before it may be forgotten.
type Decision struct {
	Transaction resource.ID
	Decision    resource.Decision
	Tell        []protocols.NodeID
	// Client, Request and Result are the client, its request and its answer, if the
	// transaction commits.
	Client  protocols.ClientID
	Request uint64
	Result  protocols.Result
}

// End is the record that all have acknowledged; it is not forced.
type End struct{ Transaction resource.ID }

// Settled is the record that a participant knows the real decision on a transaction that it
// had decided on its own.
type Settled struct {
	Transaction resource.ID
	Decision    resource.Decision
}

// Table is what a snapshot keeps of the coordinator: what Collecting and
// Decision said of transactions that are not forgotten, by ID, and what clients were
// answered, the oldest first. Heuristics are those of the participant, by ID.
type Table struct {
	Collecting []Collecting
	Decisions  []Decision
	Outcomes   []kv.Kept
	Heuristics []Heuristic
}

// decidedOn reports whether a disk has a decision.
func decidedOn(disk protocols.Disk, id resource.ID, decision resource.Decision) bool {
	is := func(d Decision) bool { return d.Transaction == id && d.Decision == decision }
	snapshot, _ := disk.Snapshot.(resource.Snapshot)
	table, _ := snapshot.Protocol.(Table)
	return slices.ContainsFunc(table.Decisions, is) || resource.Logged(disk, is)
}
