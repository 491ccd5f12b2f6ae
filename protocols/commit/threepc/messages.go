package threepc

import (
	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/commit/internal/txnmanager"
	"quorumlab/protocols/i18n"
)

// CanCommit is the coordinator's request for a participant's vote, the first phase of three-phase
// commit. The participant first executes its commands of the transaction, unless it has already
// done so.
type CanCommit struct {
	// Request holds the participant's commands. There are none for a coordinator that owns no key
	// of the transaction.
	Request resource.Request
	// Watermark is a sequence number below which all of the coordinator's transactions have finished.
	Watermark uint64
	// Cohort lists the nodes that must agree on the decision, in increasing order.
	Cohort []protocols.NodeID
	// Executed is true if the participant has already reported that it executed its commands and
	// holds their locks. If it has lost them since, it must vote NO.
	Executed bool
	// AboveWatermark holds the later transactions that have finished too (see resource.Watermark).
	AboveWatermark []resource.Range
}

// Vote is a participant's response to CanCommit.
type Vote txnmanager.Response

// VoteMessage returns the Vote that carries a NO or read-only vote. It implements txnmanager.Voter.
func (*Node) VoteMessage(vote txnmanager.Response) protocols.Message { return Vote(vote) }

// PreCommit tells a participant that all have voted YES, and asks it to move to Precommitted.
type PreCommit struct {
	// Transaction identifies the transaction.
	Transaction resource.ID
	// Ballot numbers the sender's attempt to decide the transaction. A node that takes over from a
	// failed coordinator uses a higher one.
	Ballot Ballot
	// Up lists the participants, including the coordinator, that the sender has not seen fail.
	Up []protocols.NodeID
}

// PreAbort is a backup coordinator's request that a participant prepare to abort (the state
// Preaborted). It is the counterpart of PreCommit in the quorum-based termination protocols.
type PreAbort struct {
	// Transaction identifies the transaction.
	Transaction resource.ID
	// Ballot is the sender's ballot.
	Ballot Ballot
}

// Ack is a participant's response to PreCommit or PreAbort, sent once the new state is durable.
type Ack struct {
	// Transaction identifies the transaction.
	Transaction resource.ID
	// Ballot is the ballot of the request.
	Ballot Ballot
	// State is Precommitted or Preaborted.
	State State
}

// DoCommit announces that a transaction has committed.
type DoCommit struct {
	// Transaction identifies the transaction.
	Transaction resource.ID
	// NeedsDone is true if the sender is the original coordinator, which waits for an
	// acknowledgement.
	NeedsDone bool
}

// DoAbort announces that a transaction has aborted.
type DoAbort DoCommit

// Done is a participant's response to DoCommit or DoAbort, sent once the decision is durable.
type Done struct {
	// Transaction identifies the transaction.
	Transaction resource.ID
	// Decision is the participant's own decision, or Undecided if it has forgotten it. It
	// contradicts the announced decision only if backup coordinators have decided differently, as
	// can happen in a network partition.
	Decision resource.Decision
}

// Poll is a backup coordinator's request for a participant's state in a transaction, such as
// waiting or precommitted. It is STATE-REQ in the textbook of Bernstein, Hadzilacos and Goodman.
type Poll struct {
	// Transaction identifies the transaction.
	Transaction resource.ID
	// Ballot numbers the sender's attempt to decide the transaction. A participant that answers
	// ignores lower ballots from then on. Ballot 0 only asks for the state, and binds no
	// participant.
	Ballot Ballot
}

// Report is a participant's response to Poll, sent once the reported state is durable.
type Report struct {
	// Transaction identifies the transaction.
	Transaction resource.ID
	// Ballot is the ballot of the request.
	Ballot Ballot
	// State is the state of the participant.
	State State
	// LastElected is the highest ballot (attempt to decide the transaction) that the participant
	// has agreed to take part in. It is set only in enhanced three-phase commit (E3PC).
	LastElected Ballot
	// LastAttempt is the ballot in which the participant last precommitted or preaborted, or 0.
	LastAttempt Ballot
	// Up lists the participants that the sender did not know to have failed when it last
	// precommitted (Skeen's UP set). After a total failure, these sets identify the last process to
	// fail.
	Up []protocols.NodeID
	// Recovered is true if the sender has restarted since it voted.
	Recovered bool
	// Forgotten is true if the transaction has finished at the sender, which no longer knows the
	// decision. State is then Aborted. That is safe because a commit is forgotten only after all
	// participants have acknowledged it.
	Forgotten bool
}

// CheckDurable verifies that durable, the fsynced part of the sender's disk, holds the vote in m,
// if that is a YES. It returns a description of what is missing, or an empty text.
func (m Vote) CheckDurable(durable protocols.Disk) i18n.Message {
	if m.Vote != resource.Yes {
		return i18n.Message{}
	}
	return checkStateDurable(durable, m.Transaction, Waiting)
}

// CheckDurable verifies that durable, the fsynced part of the sender's disk, holds the precommit or
// preabort that m acknowledges. It returns a description of what is missing, or an empty text.
func (m Ack) CheckDurable(durable protocols.Disk) i18n.Message {
	return checkStateDurable(durable, m.Transaction, m.State)
}

// CheckDurable verifies that durable, the fsynced part of the sender's disk, holds the commit that
// m announces. It returns a description of what is missing, or an empty text.
func (m DoCommit) CheckDurable(durable protocols.Disk) i18n.Message {
	return checkStateDurable(durable, m.Transaction, Committed)
}

// CheckDurable verifies that durable, the fsynced part of the sender's disk, holds the abort that m
// announces. It returns a description of what is missing, or an empty text.
func (m DoAbort) CheckDurable(durable protocols.Disk) i18n.Message {
	return checkStateDurable(durable, m.Transaction, Aborted)
}

// CheckDurable verifies that durable, the fsynced part of the sender's disk, holds the decision
// that m acknowledges. A participant that never voted YES needs no record of an abort. It returns a
// description of what is missing, or an empty text.
func (m Done) CheckDurable(durable protocols.Disk) i18n.Message {
	if m.Decision == resource.Undecided {
		return i18n.Message{}
	}
	if m.Decision == resource.Abort {
		if votedYes, _, _ := readDurableState(durable, m.Transaction, Waiting); !votedYes {
			return i18n.Message{}
		}
	}
	return txnmanager.CheckResolved(durable, m.Transaction, m.Decision)
}

// CheckDurable verifies that durable, the fsynced part of the sender's disk, holds the state that m
// reports. In enhanced three-phase commit (E3PC) it must hold the ballot m.LastElected too. It
// returns a description of what is missing, or an empty text.
func (m Report) CheckDurable(durable protocols.Disk) i18n.Message {
	if m.Forgotten {
		return i18n.Message{}
	}
	if missing := checkStateDurable(durable, m.Transaction, m.State); !missing.IsZero() {
		return missing
	}
	if _, _, elected := readDurableState(durable, m.Transaction, m.State); m.LastElected > max(firstBallot(m.Transaction), elected) {
		return i18n.New("commit.missing.promise", "Ballot", m.LastElected, "Transaction", m.Transaction)
	}
	return i18n.Message{}
}

// checkStateDurable verifies that a participant's disk shows that it has reached the given state in
// a transaction. The result is a text that names the missing record, and is empty if none is
// missing.
func checkStateDurable(disk protocols.Disk, id resource.ID, state State) i18n.Message {
	if state.IsDecided() {
		return txnmanager.CheckResolved(disk, id, state.Decision())
	}
	votedYes, reached, _ := readDurableState(disk, id, state)
	switch {
	case !votedYes:
		return i18n.New("commit.missing.prepared", "Transaction", id)
	case reached || state == Waiting:
		return i18n.Message{}
	case state == Precommitted:
		return i18n.New("commit.missing.precommit", "Transaction", id)
	}
	return i18n.New("commit.missing.preabort", "Transaction", id)
}

// readDurableState reads from disk how far a participant has got in the given transaction. votedYes
// is true if the participant has voted YES. reached is true if it has reached the state that the
// last argument names. lastElected is the highest ballot in which it has durably agreed to take
// part.
func readDurableState(disk protocols.Disk, id resource.ID, state State) (votedYes, reached bool, lastElected Ballot) {
	votedYes = resource.IsPrepared(disk, id)
	snapshot, _ := disk.Snapshot.(resource.Snapshot)
	checkpoint, _ := snapshot.OwnCheckpoint().(Checkpoint)
	for i := range checkpoint.Processes {
		if p := &checkpoint.Processes[i]; p.Transaction == id {
			votedYes = true
			reached = p.State == state
			lastElected = p.LastElected
		}
	}
	for _, record := range disk.Log {
		switch r := record.(type) {
		case Joined:
			votedYes = votedYes || r.Transaction == id && r.NoWrites
		case StateChange:
			if r.Transaction == id {
				reached = reached || r.State == state
				lastElected = max(lastElected, r.LastElected)
			}
		}
	}
	return votedYes, reached, lastElected
}
