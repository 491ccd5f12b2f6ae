package threepc

import (
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/commit/internal/txnmanager"
)

// Recovery must restore every promise and hold its locks. A process that has failed since
// it voted may not conclude anything from its own state: those that went on without it may
// have decided. It asks; and if all have failed, those that have come back wait until the
// last to fail is among them.

// Enrolled is the record that the node takes part in a transaction. With Bare it is the
// node's YES, because the node owns no key; otherwise the accompanying record
// resource.Prepared is the YES.
type Enrolled struct {
	Transaction resource.ID
	Cohort      []protocols.NodeID
	Bare        bool
}

// Shift is the record that a process has moved on; see Process for the fields.
type Shift struct {
	Transaction      resource.ID
	State            State
	Elected, Attempt Ballot
	Up               []protocols.NodeID
}

// Ended is the record that all know the decision on one of the node's own
// transactions. It need not be forced: they would be told once more.
type Ended struct{ Transaction resource.ID }

// Table is what a snapshot holds besides the store: the undecided processes, and the node's
// own transactions whose decision some do not know yet.
type Table struct {
	Processes []Process
	Untold    []Untold
}

// Untold is a decision that some may not know yet.
type Untold struct {
	Transaction resource.ID
	Cohort      []protocols.NodeID
}

// Recover implements commitment.Protocol.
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

// recall restores a process as it was on disk.
func (n *Node) recall(p Process) {
	n.Processes.Remove(p.Transaction)
	n.Processes.Add(p)
	n.own(p.Transaction, p.Cohort)
}

// own restores the node's role as coordinator.
func (n *Node) own(id resource.ID, cohort []protocols.NodeID) {
	if n.Coordinates(id) && n.Leads.Find(id) == nil {
		n.Leads.Add(Lead{Lead: txnmanager.Lead{Transaction: id, Phase: Deposed}, Cohort: cohort})
	}
}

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

// sift keeps only the unfinished entries on disk: processes in doubt, and decisions that
// must still be announced. The node may have failed before it could announce what it had
// just written, so it does that now.
func (n *Node) sift(disk protocols.Disk, out *protocols.Effects) {
	n.Processes = slices.DeleteFunc(n.Processes, func(p Process) bool {
		if decision := txnmanager.Resolved(disk.Log, p.Transaction); decision != resource.Undecided {
			txnmanager.NoteDecision(p.Transaction, decision, out)
		}
		if p.Bare {
			_, over := n.Store.IsOver(p.Transaction)
			return over
		}
		// Even one below its coordinator's watermark may be in doubt here: the coordinator
		// failed before it voted, and does not know the transaction.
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

// takeUp resumes from the state on disk.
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

// judgeFailed draws conclusions from the answers to a non-binding poll. As long as some
// live process has not failed since it voted, the decision is up to that process. If all
// have failed, the state of the last to fail counts: the earlier ones may not have known
// what it decided. It is among those that no recovered process saw fail, so all of those
// must be back (Skeen, "Determining the last process to fail", 1985). With quorums no
// process needs to wait for another like this.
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

// Table implements commitment.Protocol.
func (n *Node) Table() protocols.Record {
	var table Table
	for _, p := range n.Processes {
		// The record of a decision that is on its way to the disk stays in the log.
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
