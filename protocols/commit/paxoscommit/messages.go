package paxoscommit

import (
	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/commit/internal/txnmanager"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/kv"
)

// Prepare is the coordinator's request for a participant's vote. The participant first executes its
// commands of the transaction, unless it has already done so.
type Prepare struct {
	// Request holds the participant's commands.
	Request resource.Request
	// Watermark is a transaction sequence number. The coordinator is no longer running any
	// transaction with a lower number.
	Watermark uint64
	// FirstSeq is the sequence number of the coordinator's first transaction since its latest
	// restart. The transactions from there up to Watermark have finished at all participants that
	// write, and so may be forgotten.
	FirstSeq uint64
	// Managers lists the resource managers, which are the participants that write.
	Managers []protocols.NodeID
	// Executed is true if the participant has already reported that it executed its commands and
	// holds their locks. If it has lost them since, it must vote NO.
	Executed bool
	// AboveWatermark holds the later transactions that have finished too (see resource.Watermark).
	AboveWatermark []resource.Range
	// Quorum lists the acceptors that are to get the vote first, or is nil for the usual ones.
	Quorum []protocols.NodeID
}

// Vote carries a NO or a read-only vote to the coordinator. A YES goes to the acceptors instead, as
// ProposePrepared.
type Vote struct {
	// Transaction identifies the transaction.
	Transaction resource.ID
	// Vote is NO or read-only.
	Vote resource.Vote
	// Answer holds the results of the commands that the participant executed, or the reason for a
	// NO.
	Answer txnmanager.Answer
	// Forced is true if the sender has written its abort to disk, so that its NO can never become a
	// YES.
	Forced bool
}

// ProposePrepared carries a participant's YES vote to an acceptor. In Paxos terms it is the phase
// 2a message of ballot 0, in the instance of Paxos that chooses this participant's vote.
type ProposePrepared struct {
	// Transaction identifies the transaction.
	Transaction resource.ID
	// Managers lists the transaction's resource managers (the participants that write) in
	// increasing order.
	Managers []protocols.NodeID
	// Answer holds the results of the sender's commands.
	Answer txnmanager.Answer
	// Watermark tells the acceptor which transactions it may forget. All of this coordinator's
	// transactions with FirstSeq <= sequence number < Watermark have finished.
	Watermark uint64
	// FirstSeq is the sequence number of the coordinator's first transaction since its latest
	// restart. The acceptor may forget the transactions from there up to Watermark.
	FirstSeq uint64
	// AboveWatermark holds the later transactions that have finished too (see resource.Watermark).
	AboveWatermark []resource.Range
}

// Phase1a asks an acceptor to promise a ballot in all of a transaction's Paxos instances (there is
// one per participant that writes).
type Phase1a struct {
	// Transaction identifies the transaction.
	Transaction resource.ID
	// Managers lists the transaction's resource managers (the participants that write) in
	// increasing order.
	Managers []protocols.NodeID
	// Ballot is the leader's ballot.
	Ballot Ballot
	// Watermark is as in ProposePrepared. An acceptor outside the usual quorum gets no other message that has it.
	Watermark uint64
	// FirstSeq is as in ProposePrepared.
	FirstSeq uint64
	// AboveWatermark is as in ProposePrepared.
	AboveWatermark []resource.Range
}

// Phase1b is an acceptor's promise to ignore all ballots below Ballot.
type Phase1b struct {
	// Transaction identifies the transaction.
	Transaction resource.ID
	// Ballot is the promised ballot.
	Ballot Ballot
	// Accepted is the ballot in which the acceptor accepted Values.
	Accepted Ballot
	// Values holds the vote, prepared or aborted, that the acceptor last accepted for each
	// participant that writes. It is nil if the acceptor has accepted none.
	Values []Value
}

// Phase2a asks an acceptor to accept a value in each of a transaction's Paxos instances (there is
// one per participant that writes).
type Phase2a struct {
	// Transaction identifies the transaction.
	Transaction resource.ID
	// Managers lists the transaction's resource managers (the participants that write) in
	// increasing order.
	Managers []protocols.NodeID
	// Ballot is the ballot of the proposal.
	Ballot Ballot
	// Values holds the proposed vote, prepared or aborted, for each participant that writes, in the
	// order of Managers.
	Values []Value
}

// Phase2b reports that an acceptor has accepted a value in each of a transaction's Paxos instances
// (there is one per participant that writes).
type Phase2b struct {
	// Transaction identifies the transaction.
	Transaction resource.ID
	// Ballot is the ballot in which the values were accepted.
	Ballot Ballot
	// Values holds the accepted vote, prepared or aborted, for each participant that writes.
	Values []Value
	// Answers holds the results of each participant's commands. It is set only in ballot 0, and
	// only in the message that goes to the coordinator.
	Answers []txnmanager.Answer
}

// Nack tells a leader that an acceptor has rejected its ballot because of a higher promise.
type Nack struct {
	// Transaction identifies the transaction.
	Transaction resource.ID
	// Ballot is the lowest ballot that the acceptor would take part in.
	Ballot Ballot
	// IsFloor is true if Ballot is not a real promise. It is then the acceptor's upper bound on the
	// ballots that it promised in transactions that it has forgotten. No node is leading that
	// ballot, so the rejected leader can retry at once.
	IsFloor bool
}

// Decide announces the decision on a transaction.
type Decide struct {
	// Transaction identifies the transaction.
	Transaction resource.ID
	// Decision is Commit or Abort.
	Decision resource.Decision
	// NeedsDone is true if the sender is the coordinator and wants the receiver to acknowledge the
	// decision.
	NeedsDone bool
	// ResultsFor is the transaction's client if the acknowledgement is to carry the results, and otherwise 0.
	ResultsFor protocols.ClientID
}

// Done is a participant's acknowledgement of the decision on a transaction, sent once the decision
// is durable.
type Done struct {
	// Transaction identifies the transaction.
	Transaction resource.ID
	// Decision is the acknowledged decision.
	Decision resource.Decision
	// HasResults is true if the message answers a Decide that asked for the results.
	HasResults bool
	// Results then holds them, or nil if the client has since made another request.
	Results []kv.Result
}

// AskFinished is an acceptor's question whether a transaction has finished at a resource manager (a
// participant that writes) or at the coordinator. The acceptor forgets the transaction when all of
// them have answered.
type AskFinished struct {
	// Transaction identifies the transaction.
	Transaction resource.ID
	// IsManager is true if the recipient is one of the transaction's resource managers (the
	// participants that write).
	IsManager bool
}

// Finished is the reply to an acceptor that asked whether a transaction is over (AskFinished). It
// says that the sender, a participant or the coordinator, has finished the transaction and will
// never lead a Paxos ballot for it.
type Finished struct {
	// Transaction identifies the transaction.
	Transaction resource.ID
	// IsManager is true if the sender is one of the transaction's resource managers.
	IsManager bool
}

// CheckDurable verifies that durable, the fsynced part of a resource manager's disk, shows that the
// transaction has finished. It returns a description of what is missing, or an empty text.
func (m Finished) CheckDurable(durable protocols.Disk) i18n.Message {
	id := m.Transaction
	switch {
	case !m.IsManager:
		return i18n.Message{}
	case resource.IsInDoubt(durable, id):
		return i18n.New("commit.missing.abort", "Transaction", id)
	case resource.LogContains(durable, func(r Closed) bool { return r.Transaction == id }), resource.IsResolved(durable, id, resource.Commit):
		return i18n.Message{}
	}
	return txnmanager.CheckResolved(durable, id, resource.Abort)
}

// CheckDurable verifies that durable, the fsynced part of the sender's disk, holds the abort record
// for its NO vote. It checks nothing unless m.Forced says that the record was written. It returns a
// description of what is missing, or an empty text.
func (m Vote) CheckDurable(durable protocols.Disk) i18n.Message {
	if !m.Forced {
		return i18n.Message{}
	}
	return txnmanager.CheckResolved(durable, m.Transaction, resource.Abort)
}

// CheckDurable verifies that durable, the fsynced part of the participant's disk, holds the
// prepared record that must precede its YES vote. It returns a description of what is missing, or
// an empty text.
func (m ProposePrepared) CheckDurable(durable protocols.Disk) i18n.Message {
	return txnmanager.CheckPrepared(durable, m.Transaction)
}

// CheckDurable verifies that the sender has saved m.Ballot, so that it cannot reuse that ballot
// after a restart. The argument `durable` is the fsynced part of the sender's disk. The check
// applies only if the sender has prepared the transaction and does not know the outcome. It returns
// a description of what is missing, or an empty text.
func (m Phase1a) CheckDurable(durable protocols.Disk) i18n.Message {
	id := m.Transaction
	if !resource.IsInDoubt(durable, id) {
		return i18n.Message{}
	}
	if _, lastLed := readDurableState(durable, id); lastLed < m.Ballot {
		return i18n.New("commit.missing.ballot", "Ballot", m.Ballot, "Transaction", id)
	}
	return i18n.Message{}
}

// CheckDurable verifies that durable, the fsynced part of the acceptor's disk, holds the promise
// and the accepted values that m reports. It returns a description of what is missing, or an empty
// text.
func (m Phase1b) CheckDurable(durable protocols.Disk) i18n.Message {
	a, _ := readDurableState(durable, m.Transaction)
	switch {
	case a.Promised < m.Ballot:
		return i18n.New("commit.missing.promise", "Ballot", m.Ballot, "Transaction", m.Transaction)
	case m.Values != nil && (a.Values == nil || a.Ballot < m.Accepted):
		return i18n.New("commit.missing.accepted", "Ballot", m.Accepted, "Transaction", m.Transaction)
	}
	return i18n.Message{}
}

// CheckDurable verifies that durable, the fsynced part of the acceptor's disk, holds the accepted
// values that m reports. It returns a description of what is missing, or an empty text.
func (m Phase2b) CheckDurable(durable protocols.Disk) i18n.Message {
	if a, _ := readDurableState(durable, m.Transaction); a.Values == nil || a.Ballot < m.Ballot {
		return i18n.New("commit.missing.accepted", "Ballot", m.Ballot, "Transaction", m.Transaction)
	}
	return i18n.Message{}
}

// CheckDurable verifies that durable, the fsynced part of the sender's disk, holds the decision
// that m acknowledges. A participant that never prepared needs no record of an abort. It returns a
// description of what is missing, or an empty text.
func (m Done) CheckDurable(durable protocols.Disk) i18n.Message {
	if m.Decision == resource.Abort && !resource.IsPrepared(durable, m.Transaction) {
		return i18n.Message{}
	}
	return txnmanager.CheckResolved(durable, m.Transaction, m.Decision)
}

// readDurableState reads a node's state for one transaction from its disk. It returns the node's
// state as an acceptor, and the highest ballot that the node has led as a participant.
func readDurableState(disk protocols.Disk, id resource.ID) (a Acceptor, lastLed Ballot) {
	snapshot, _ := disk.Snapshot.(resource.Snapshot)
	checkpoint, _ := snapshot.OwnCheckpoint().(Checkpoint)
	for i := range checkpoint.Acceptors {
		if checkpoint.Acceptors[i].Transaction == id {
			a = checkpoint.Acceptors[i]
		}
	}
	for i := range checkpoint.Processes {
		if checkpoint.Processes[i].Transaction == id {
			lastLed = checkpoint.Processes[i].Ballot
		}
	}
	for _, record := range disk.Log {
		switch r := record.(type) {
		case BallotStarted:
			if r.Transaction == id {
				lastLed = max(lastLed, r.Ballot)
			}
		case Promised:
			if r.Transaction == id {
				a.Promised = max(a.Promised, r.Ballot)
			}
		case Accepted:
			if r.Transaction == id {
				a.Promised = max(a.Promised, r.Ballot)
				a.Ballot = r.Ballot
				a.Values = r.Values
			}
		}
	}
	return a, lastLed
}
