package threepc

import (
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
)

// Joined is a log record. It says that this node takes part in the decision on a transaction. A
// node that changes keys writes it together with its prepared record, and any other node writes it
// alone.
type Joined struct {
	// Transaction identifies the transaction.
	Transaction resource.ID
	// Cohort lists the nodes that must agree on the decision, in increasing order.
	Cohort []protocols.NodeID
	// NoWrites is true if the node changes no keys, and so writes no prepared record. This record
	// is then its YES vote.
	NoWrites bool
}

// LoggedWriters implements resource.WritersRecord.
func (r Joined) LoggedWriters() (resource.ID, []protocols.NodeID) { return r.Transaction, r.Cohort }

// HasVoteOn implements resource.VoteRecord.
func (r Joined) HasVoteOn(id resource.ID) bool { return r.Transaction == id }

// StateChange is the log record with which a participant in three-phase commit saves its progress
// on a transaction. It is written when the participant precommits, preaborts, or agrees to take
// part in a new attempt to decide the transaction.
type StateChange struct {
	// Transaction identifies the transaction.
	Transaction resource.ID
	// State is the participant's state from this record on: waiting, precommitted or preaborted.
	State State
	// LastElected is the highest ballot (attempt to decide the transaction) that the participant
	// has agreed to take part in.
	LastElected Ballot
	// LastAttempt is the ballot in which the participant last precommitted or preaborted, or 0.
	LastAttempt Ballot
	// Up lists the participants that were not known to have failed when the participant last
	// precommitted (Skeen's UP set).
	Up []protocols.NodeID
}

// End is the coordinator's log record that all nodes have acknowledged a decision. It needs no
// fsync: if it is lost, the coordinator announces the decision again.
type End struct {
	// Transaction identifies the transaction.
	Transaction resource.ID
}

// Checkpoint is the state of three-phase commit that a snapshot holds in addition to the key-value
// store.
type Checkpoint struct {
	// Processes holds the node's state for each transaction on which it has voted YES and has no
	// durable decision.
	Processes []Process
	// Open holds the transactions that the node coordinates and whose decision not all participants
	// have acknowledged.
	Open []OpenTransaction
}

// HasVoteOn implements resource.VoteRecord.
func (c Checkpoint) HasVoteOn(id resource.ID) bool {
	return slices.ContainsFunc(c.Processes, func(p Process) bool { return p.Transaction == id })
}

// OpenTransaction describes a transaction whose coordinator may still have to announce the
// decision.
type OpenTransaction struct {
	// Transaction identifies the transaction.
	Transaction resource.ID
	// Cohort lists the nodes that must learn the decision.
	Cohort []protocols.NodeID
}
