package threepc

import (
	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/commit/internal/txnmanager"
	"quorumlab/protocols/i18n"
)

// Perform asks the only participant to execute its part and to commit.
type Perform txnmanager.Order

// Execute asks a participant to execute its part and to wait. It is sent only
// where one of several participants changes nothing.
type Execute txnmanager.Order

// CanCommit asks a process for its vote; one that owns no key of the transaction
// (the coordinator) has no commands. Executed: an Execute went before.
type CanCommit struct {
	Request   resource.Request
	Watermark uint64
	Cohort    []protocols.NodeID
	Executed  bool
}

// Performed answers Perform. By then an update is committed, or refused for good.
type Performed txnmanager.Reported

// Executed answers Execute.
type Executed txnmanager.Reported

// Vote answers CanCommit.
type Vote txnmanager.Reported

// Answer implements commitment.Voter.
func (*Node) Answer(task txnmanager.Task, answer txnmanager.Reported) protocols.Message {
	switch task {
	case txnmanager.TaskPerform:
		return Performed(answer)
	case txnmanager.TaskExecute:
		return Executed(answer)
	}
	return Vote(answer)
}

// PreCommit tells a process that all have voted YES. Up are those of the cohort
// that the leader has not found to have failed.
type PreCommit struct {
	Transaction resource.ID
	Ballot      Ballot
	Up          []protocols.NodeID
}

// PreAbort makes a process ready to abort.
type PreAbort struct {
	Transaction resource.ID
	Ballot      Ballot
}

// Ack tells the leader of a ballot that the process is in a state, on disk.
type Ack struct {
	Transaction resource.ID
	Ballot      Ballot
	State       State
}

// DoCommit announces that the transaction is committed. Answer: the sender, the
// coordinator, must be told when that is on disk.
type DoCommit struct {
	Transaction resource.ID
	Answer      bool
}

// DoAbort announces that the transaction is aborted.
type DoAbort DoCommit

// Done answers DoCommit and DoAbort. Decision is the one that the process has on disk,
// which differs only if the protocol was split; Undecided if the transaction is over there
// and its outcome is forgotten.
type Done struct {
	Transaction resource.ID
	Decision    resource.Decision
}

// Poll asks what state a process is in. A ballot binds the process: it no longer takes part
// in lower ones. Ballot 0 only asks.
type Poll struct {
	Transaction resource.ID
	Ballot      Ballot
}

// Report answers Poll, from the disk.
type Report struct {
	Transaction resource.ID
	Ballot      Ballot
	State       State
	// Elected, Attempt, Up and Recovered are as in Process.
	Elected, Attempt Ballot
	Up               []protocols.NodeID
	Recovered        bool
	// Over: the coordinator has said that the transaction is over, and the process has
	// forgotten it. It cannot have committed anywhere.
	Over bool
}

// CheckDurable reports whether a YES is on the sender's disk.
func (m Vote) CheckDurable(durable protocols.Disk) i18n.Message {
	if m.Vote != resource.Yes {
		return i18n.Message{}
	}
	return keptYes(durable, m.Transaction)
}

// CheckDurable reports whether what was performed is on the sender's disk.
func (m Performed) CheckDurable(durable protocols.Disk) i18n.Message {
	if m.Vote != resource.Yes {
		return i18n.Message{}
	}
	return keptState(durable, m.Transaction, Committed)
}

// CheckDurable reports whether the state is on the sender's disk.
func (m Ack) CheckDurable(disk protocols.Disk) i18n.Message {
	return keptState(disk, m.Transaction, m.State)
}

// CheckDurable reports whether the decision is on the coordinator's disk.
func (m DoCommit) CheckDurable(disk protocols.Disk) i18n.Message {
	return keptState(disk, m.Transaction, Committed)
}

// CheckDurable is as for DoCommit.
func (m DoAbort) CheckDurable(disk protocols.Disk) i18n.Message {
	return keptState(disk, m.Transaction, Aborted)
}

// CheckDurable reports whether the sender's disk supports it: a process that never voted YES has
// nothing to abort.
func (m Done) CheckDurable(durable protocols.Disk) i18n.Message {
	if m.Decision == resource.Undecided || m.Decision == resource.Abort && !keptYes(durable, m.Transaction).IsZero() {
		return i18n.Message{}
	}
	return keptState(durable, m.Transaction, txnmanager.StateOf(m.Decision))
}

// CheckDurable reports whether the state that is reported is on the sender's disk, and so
// is the ballot that it is bound to, where that must outlive a crash.
func (m Report) CheckDurable(durable protocols.Disk) i18n.Message {
	if m.Over {
		return i18n.Message{}
	}
	_, _, elected := kept(durable, m.Transaction, m.State)
	return i18n.First(keptState(durable, m.Transaction, m.State), protocols.Unless(m.Elected <= max(first(m.Transaction), elected),
		"that it takes part in ballot %d of transaction %v is not on disk", m.Elected, m.Transaction))
}

// keptYes reports whether a process's YES is on its disk.
func keptYes(disk protocols.Disk, id resource.ID) i18n.Message { return keptState(disk, id, Waiting) }

// keptState reports whether a process was in a state, as its disk says.
func keptState(disk protocols.Disk, id resource.ID, state State) i18n.Message {
	if state.Decided() {
		return protocols.Unless(resource.IsResolved(disk, id, state.Decision()), "that transaction %v is %s is not on disk", id, state)
	}
	yes, reached, _ := kept(disk, id, state)
	if !yes || state == Waiting {
		return protocols.Unless(yes, "its YES to transaction %v is not on disk", id)
	}
	return protocols.Unless(reached, "that it is %s in transaction %v is not on disk", state, id)
}

// kept returns what a disk says of a process: whether it has voted YES and was in a state,
// and the highest ballot that it takes part in.
func kept(disk protocols.Disk, id resource.ID, state State) (yes, reached bool, elected Ballot) {
	yes = resource.IsPrepared(disk, id)
	snapshot, _ := disk.Snapshot.(resource.Snapshot)
	table, _ := snapshot.Protocol.(Table)
	for i := range table.Processes {
		if p := &table.Processes[i]; p.Transaction == id {
			yes, reached, elected = true, p.State == state, p.Elected
		}
	}
	for _, record := range disk.Log {
		switch r := record.(type) {
		case Enrolled:
			yes = yes || r.Transaction == id && r.Bare
		case Shift:
			if r.Transaction == id {
				reached, elected = reached || r.State == state, max(elected, r.Elected)
			}
		}
	}
	return yes, reached, elected
}
