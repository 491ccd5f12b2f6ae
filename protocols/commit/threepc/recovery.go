package threepc

import (
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/commit/internal/txnmanager"
)

// Recovery restores each process in doubt with its locks. A recovered process must not decide from
// its own state, because the others may have decided without it, so it asks them. After a total
// failure, the recovered processes wait until the last process to fail is among them.

// Joined is the log record that the node belongs to a transaction's cohort. It is written together
// with resource.Prepared, or alone if the node has no writes.
type Enrolled struct {
	// Transaction identifies the transaction.
	Transaction resource.ID
	// Cohort lists the processes that must agree on the decision, in increasing order.
	Cohort []protocols.NodeID
	// NoWrites is true if the node has no branch to prepare. This record is then its YES vote.
	Bare bool
}

// StateChange is the log record that a process has precommitted, preaborted or joined a ballot.
type Shift struct {
	// Transaction identifies the transaction.
	Transaction resource.ID
	// State is the new value of Process.State.
	State State
	// LastElected is the new value of Process.LastElected.
	Elected Ballot
	// LastAttempt is the new value of Process.LastAttempt.
	Attempt Ballot
	// Up is the new value of Process.Up.
	Up []protocols.NodeID
}

// End is the coordinator's log record that all nodes have acknowledged a decision. It is not
// forced:
// if it is lost, the coordinator announces the decision again.
type Ended struct {
	// Transaction identifies the transaction.
	Transaction resource.ID
}

// Checkpoint is the state of three-phase commit that a snapshot holds in addition to the store.
type Table struct {
	// Processes holds the processes that have voted YES and have no durable decision.
	Processes []Process
	// Open holds the transactions that the node coordinates and has not yet ended.
	Untold []Untold
}

// OpenTransaction describes a transaction whose coordinator may still have to announce the
// decision.
type Untold struct {
	// Transaction identifies the transaction.
	Transaction resource.ID
	// Cohort lists the processes that must learn the decision.
	Cohort []protocols.NodeID
}

// Recover rebuilds the processes and leaders from the checkpoint and the log, and resumes the
// unfinished transactions. It implements txnmanager.Protocol.
func (n *Node) Recover(found resource.Recovered, disk protocols.Disk, out *protocols.Effects) {
	table, _ := found.Protocol.(Table)
	for _, p := range table.Processes {
		n.recall(p)
	}
	for _, u := range table.Untold {
		n.own(u.Transaction, u.Cohort)
	}
	for _, record := range found.Records {
		n.replay(record)
	}
	n.sift(disk, out)
	n.Store.Advance(n.Self, n.watermark())
	n.Reserve(out)
	n.takeUp(out)
}

// restoreProcess adds a process that was read from the disk, replacing any earlier version of it.
func (n *Node) recall(p Process) {
	n.Processes.Remove(p.Transaction)
	n.Processes.Add(p)
	n.own(p.Transaction, p.Cohort)
}

// restoreCoordinator adds an idle leader for a transaction, if this node is its coordinator and has
// no leader for it yet.
func (n *Node) own(id resource.ID, cohort []protocols.NodeID) {
	if n.Coordinates(id) && n.Leads.Find(id) == nil {
		n.Leads.Add(Lead{Lead: txnmanager.Lead{Transaction: id, Phase: Deposed}, Cohort: cohort})
	}
}

// replay applies one of the protocol's own log records during recovery.
func (n *Node) replay(record protocols.Record) {
	switch r := record.(type) {
	case Enrolled:
		n.recall(Process{
			Share: txnmanager.Share{Transaction: r.Transaction, State: Waiting, Task: txnmanager.TaskVote},
			Bare:  r.Bare, Cohort: r.Cohort, Elected: first(r.Transaction), Up: r.Cohort,
		})
	case Shift:
		if p := n.Processes.Find(r.Transaction); p != nil {
			p.State, p.Elected, p.Attempt, p.Up = r.State, r.Elected, r.Attempt, r.Up
		}
	case Ended:
		n.Leads.Remove(r.Transaction)
	}
}

// dropFinished removes the recovered processes that are not in doubt, and the leaders that have
// nothing left to announce. It emits the notes about votes and decisions again, because the node
// may have crashed between writing a record and reporting it.
func (n *Node) sift(disk protocols.Disk, out *protocols.Effects) {
	n.Processes = slices.DeleteFunc(n.Processes, func(p Process) bool {
		if decision := txnmanager.Resolved(disk.Log, p.Transaction); decision != resource.Undecided {
			txnmanager.NoteDecision(p.Transaction, decision, out)
		}
		if p.Bare {
			_, over := n.Store.IsOver(p.Transaction)
			return over
		}
		// A transaction may be in doubt here even below its coordinator's watermark, if the
		// coordinator crashed before its own vote and forgot the transaction.
		_, doubtful := n.Store.Branches[p.Transaction]
		if doubtful {
			txnmanager.NoteVote(p.Transaction, resource.Yes, out)
		}
		return !doubtful
	})
	n.Leads = slices.DeleteFunc(n.Leads, func(l Lead) bool {
		decision, _ := n.Store.IsOver(l.Transaction)
		return decision == resource.Undecided && n.Processes.Find(l.Transaction) == nil
	})
}

// resumeTransactions announces the recovered decisions again, and asks the cohort about each
// transaction in doubt.
func (n *Node) takeUp(out *protocols.Effects) {
	for i := range n.Leads {
		l := &n.Leads[i]
		if decision, _ := n.Store.IsOver(l.Transaction); decision != resource.Undecided {
			l.Decision = decision
			n.enter(l, Telling, n.Others(l.Cohort), out)
		}
	}
	n.Leads = slices.DeleteFunc(n.Leads, func(l Lead) bool { return l.Phase == Telling && len(l.Awaited) == 0 })
	for i := range n.Processes {
		p := &n.Processes[i]
		p.Recovered = true
		n.Await(p, out)
		n.poll(p, 0, out)
	}
}

// terminateAfterRecovery evaluates the answers to a recovered process's poll with ballot 0. If some
// process has not crashed since it voted, the decision is left to that process. After a total
// failure, the state of the last process to fail determines the decision. That process is in every
// UP set, so all processes in the intersection of the UP sets must have answered (Skeen,
// "Determining the last process to fail", 1985). The quorum protocols do not need this rule.
func (n *Node) judgeFailed(l *Lead, out *protocols.Effects) {
	if n.Settings.Termination != terminationSimple {
		n.giveUp(l, out)
		return
	}
	last := slices.Clone(l.Cohort)
	ready := false
	for _, told := range l.Reports {
		if !told.Report.Recovered {
			n.giveUp(l, out)
			return
		}
		last = slices.DeleteFunc(last, func(node protocols.NodeID) bool { return !slices.Contains(told.Report.Up, node) })
	}
	back := 0
	for _, told := range l.Reports {
		if slices.Contains(last, told.From) {
			back++
			ready = ready || told.Report.State == Precommitted
		}
	}
	switch {
	case back < len(last):
		n.stuck(l, lastIsAway, out)
	case ready:
		n.conclude(l, resource.Commit, out)
	default:
		n.conclude(l, resource.Abort, out)
	}
}

// Checkpoint returns the protocol state that a snapshot must hold. It implements
// txnmanager.Protocol.
func (n *Node) Table() protocols.Record {
	var table Table
	for _, p := range n.Processes {
		// A decision that is still being forced stays in the log, and is replayed over the
		// snapshot.
		if p.State != Working && len(p.Cohort) > 0 {
			p.Share = p.ToKeep()
			table.Processes = append(table.Processes, p)
		}
	}
	for i := range n.Leads {
		if l := &n.Leads[i]; n.Coordinates(l.Transaction) && len(l.Cohort) > 0 {
			table.Untold = append(table.Untold, Untold{Transaction: l.Transaction, Cohort: l.Cohort})
		}
	}
	return table
}
