package threepc

import (
	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/commit/internal/txnmanager"
	"quorumlab/protocols/i18n"
)

// CanCommit asks a process to execute its part, unless it has done so, and to vote.
type CanCommit struct {
	// Request holds the process's commands. There are none for a coordinator that owns no key of the
	// transaction.
	Request resource.Request
	// Watermark is a sequence number below which all of the coordinator's transactions have finished.
	Watermark uint64
	// Cohort lists the nodes that must agree on the decision, in increasing order.
	Cohort []protocols.NodeID
	// Executed is true if the process has already reported that it executed its commands and holds
	// their locks. If it has lost them since, it must vote NO.
	Executed bool
}

// Vote is a process's response to CanCommit.
type Vote txnmanager.Response

// VoteMessage returns the Vote that carries a NO or read-only vote. It implements txnmanager.Voter.
func (*Node) VoteMessage(vote txnmanager.Response) protocols.Message { return Vote(vote) }

// PreCommit tells a process that all have voted YES, and asks it to move to Precommitted.
type PreCommit struct {
	// Transaction identifies the transaction.
	Transaction resource.ID
	// Ballot is the sender's ballot.
	Ballot Ballot
	// Up lists the participants, including the coordinator, that the sender has not seen fail.
	Up []protocols.NodeID
}

// PreAbort asks a process to move to Preaborted.
type PreAbort struct {
	// Transaction identifies the transaction.
	Transaction resource.ID
	// Ballot is the sender's ballot.
	Ballot Ballot
}

// Ack is a process's response to PreCommit or PreAbort, sent once the new state is durable.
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

// Done is a process's response to DoCommit or DoAbort, sent once the decision is durable.
type Done struct {
	// Transaction identifies the transaction.
	Transaction resource.ID
	// Decision is the process's own decision, or Undecided if it has forgotten it. It contradicts the
	// announced decision only if termination has decided inconsistently.
	Decision resource.Decision
}

// Poll asks a process for its state (STATE-REQ in Bernstein, Hadzilacos and Goodman).
type Poll struct {
	// Transaction identifies the transaction.
	Transaction resource.ID
	// Ballot numbers the sender's attempt to decide the transaction. A process that answers ignores
	// lower ballots from then on. Ballot 0 only asks for the state, and binds no process.
	Ballot Ballot
}

// Report is a process's response to Poll, sent once the reported state is durable.
type Report struct {
	// Transaction identifies the transaction.
	Transaction resource.ID
	// Ballot is the ballot of the request.
	Ballot Ballot
	// State is the state of the process.
	State State
	// LastElected is the highest ballot that the process has joined. It is set only in enhanced
	// three-phase commit (E3PC).
	LastElected Ballot
	// LastAttempt is the ballot in which the process last precommitted or preaborted, or 0.
	LastAttempt Ballot
	// Up lists the participants that the sender did not know to have failed when it last
	// precommitted (Skeen's UP set). After a total failure, these sets identify the last process to
	// fail.
	Up []protocols.NodeID
	// Recovered is true if the sender has restarted since it voted.
	Recovered bool
	// Forgotten is true if the transaction has finished at the sender and its decision is no longer
	// known there. State is then Aborted: if a process is still in doubt, none can have committed.
	Forgotten bool
}

// CheckDurable requires a YES to be on the sender's disk. It describes what is missing, or returns
// the zero Message.
func (m Vote) CheckDurable(durable protocols.Disk) i18n.Message {
	if m.Vote != resource.Yes {
		return i18n.Message{}
	}
	return checkStateDurable(durable, m.Transaction, Waiting)
}

// CheckDurable requires the acknowledged state to be on the sender's disk. It describes what is
// missing, or returns the zero Message.
func (m Ack) CheckDurable(durable protocols.Disk) i18n.Message {
	return checkStateDurable(durable, m.Transaction, m.State)
}

// CheckDurable requires the commit to be on the sender's disk. It describes what is missing, or
// returns the zero Message.
func (m DoCommit) CheckDurable(durable protocols.Disk) i18n.Message {
	return checkStateDurable(durable, m.Transaction, Committed)
}

// CheckDurable requires the abort to be on the sender's disk. It describes what is missing, or
// returns the zero Message.
func (m DoAbort) CheckDurable(durable protocols.Disk) i18n.Message {
	return checkStateDurable(durable, m.Transaction, Aborted)
}

// CheckDurable requires the acknowledged decision to be on the sender's disk. A process that never
// voted YES needs no record of an abort. It describes what is missing, or returns the zero Message.
func (m Done) CheckDurable(durable protocols.Disk) i18n.Message {
	if m.Decision == resource.Undecided {
		return i18n.Message{}
	}
	if votedYes, _, _ := readDurableState(durable, m.Transaction, Waiting); !votedYes && m.Decision == resource.Abort {
		return i18n.Message{}
	}
	return txnmanager.CheckResolved(durable, m.Transaction, m.Decision)
}

// CheckDurable requires the reported state, and in E3PC the reported ballot, to be on the sender's
// disk. It describes what is missing, or returns the zero Message.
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

// checkStateDurable returns a message that names the missing record if the disk does not show that
// its process has reached the given state in a transaction, and the zero Message otherwise.
func checkStateDurable(disk protocols.Disk, id resource.ID, state State) i18n.Message {
	if state.IsDecided() {
		return txnmanager.CheckResolved(disk, id, state.Decision())
	}
	switch votedYes, reached, _ := readDurableState(disk, id, state); {
	case !votedYes:
		return i18n.New("commit.missing.prepared", "Transaction", id)
	case reached || state == Waiting:
		return i18n.Message{}
	case state == Precommitted:
		return i18n.New("commit.missing.precommit", "Transaction", id)
	}
	return i18n.New("commit.missing.preabort", "Transaction", id)
}

// readDurableState reports whether a disk shows that its process has voted YES on a transaction,
// and whether it has reached the given state. It also returns the highest ballot that the process
// has durably joined.
func readDurableState(disk protocols.Disk, id resource.ID, state State) (yes, reached bool, elected Ballot) {
	yes = resource.IsPrepared(disk, id)
	snapshot, _ := disk.Snapshot.(resource.Snapshot)
	checkpoint, _ := snapshot.Checkpoint.(Checkpoint)
	for i := range checkpoint.Processes {
		if p := &checkpoint.Processes[i]; p.Transaction == id {
			yes, reached, elected = true, p.State == state, p.LastElected
		}
	}
	for _, record := range disk.Log {
		switch r := record.(type) {
		case Joined:
			yes = yes || r.Transaction == id && r.NoWrites
		case StateChange:
			if r.Transaction == id {
				reached, elected = reached || r.State == state, max(elected, r.LastElected)
			}
		}
	}
	return yes, reached, elected
}
