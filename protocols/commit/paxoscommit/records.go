package paxoscommit

import (
	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
)

// Joined is the log record that the node is a resource manager (a participant that writes) of a
// transaction. It is written together with resource.Prepared.
type Joined struct {
	// Transaction identifies the transaction.
	Transaction resource.ID
	// Managers lists the transaction's resource managers (the participants that write) in
	// increasing order.
	Managers []protocols.NodeID
}

// LoggedWriters implements resource.WritersRecord.
func (r Joined) LoggedWriters() (resource.ID, []protocols.NodeID) { return r.Transaction, r.Managers }

// BallotStarted is the log record that a participant writes before it leads a ballot for a
// transaction. The record keeps the node from leading the same ballot again after a restart.
type BallotStarted struct {
	// Transaction identifies the transaction.
	Transaction resource.ID
	// Ballot is the ballot that the node leads.
	Ballot Ballot
}

// Promised is the log record which states that an acceptor has promised a ballot.
type Promised struct {
	// Transaction identifies the transaction.
	Transaction resource.ID
	// Managers lists the participants that write, in increasing order.
	Managers []protocols.NodeID
	// Ballot is the promised ballot.
	Ballot Ballot
}

// Accepted is the log record which states that an acceptor has accepted a vote, prepared or
// aborted, for each participant that writes in a transaction.
type Accepted Phase2a

// Forgotten is the log record that an acceptor has discarded its state for a finished transaction.
// It needs no fsync: if it is lost, the acceptor asks again whether the transaction has finished.
type Forgotten struct {
	// Transaction identifies the transaction.
	Transaction resource.ID
}

// Closed is the log record that a transaction has finished at a resource manager which no longer knows
// the decision, or never knew it, because its coordinator's watermark covers the transaction.
type Closed struct {
	// Transaction identifies the transaction.
	Transaction resource.ID
}

// Checkpoint is the state of Paxos Commit that a snapshot holds in addition to the key-value store.
type Checkpoint struct {
	// Processes holds the node's state as a participant for each transaction in which it is
	// prepared and has no durable decision.
	Processes []Process
	// Acceptors holds the node's promises and accepted values.
	Acceptors []Acceptor
	// Floors holds, for each coordinator, an upper bound on the ballots that this acceptor promised
	// in transactions that it has since forgotten.
	Floors []Floor
}
