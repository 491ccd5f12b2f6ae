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

// Recover rebuilds the node's state as a participant and as a coordinator from the snapshot and the
// log, and resumes the unfinished transactions. It implements txnmanager.Protocol.
func (n *Node) Recover(found resource.Recovered, disk protocols.Disk, out *protocols.Effects) {
	checkpoint, _ := found.Checkpoint.(Checkpoint)
	for _, p := range checkpoint.Processes {
		n.restoreProcess(p)
	}
	for _, u := range checkpoint.Open {
		n.restoreCoordinator(u.Transaction, u.Cohort)
	}
	for _, record := range found.Records {
		n.replay(record)
	}
	n.dropFinished(disk, out)
	n.Store.AdvanceWatermark(n.Self, n.watermark())
	n.ReserveIDs(out)
	n.resumeTransactions(out)
}

// resumeTransactions continues unfinished transactions after a restart. It announces again the
// commit and abort decisions that the node has recovered from disk, and asks the other participants
// about each transaction in doubt.
func (n *Node) resumeTransactions(out *protocols.Effects) {
	for i := range n.Leaders {
		l := &n.Leaders[i]
		if decision, _ := n.Store.IsFinished(l.Transaction); decision != resource.Undecided {
			l.Decision = decision
			n.enterPhase(l, Announcing, n.Others(l.Cohort), out)
		}
	}
	n.Leaders = slices.DeleteFunc(n.Leaders, func(l Leader) bool { return l.Phase == Announcing && len(l.Unanswered) == 0 })
	for i := range n.Processes {
		p := &n.Processes[i]
		p.Recovered = true
		n.ResetTimeout(p, out)
		n.poll(p, 0, out)
	}
}

// countsAsFailed reports whether p has crashed since its YES, and so may only wait for the decision.
// With quorums it takes part again.
func (n *Node) countsAsFailed(p *Process) bool {
	return n.Settings.Termination == terminationSimple && p.Recovered
}

// terminateAfterRecovery lets a restarted participant decide a transaction after a total failure,
// from the states that the others have reported in l.Reports. If some participant has not crashed
// since it voted, the decision is left to that one.
//
// Otherwise the participant that failed last determines the decision (Skeen, "Determining the last
// process to fail", 1985). Each report lists the nodes that its sender had not seen fail, so the
// last to fail is in every list. Once all nodes that are in every list have reported, the
// transaction commits if one of them has precommitted, and aborts if none has.
//
// With quorum-based termination this function decides nothing.
func (n *Node) terminateAfterRecovery(l *Leader, out *protocols.Effects) {
	if n.Settings.Termination != terminationSimple {
		n.stopLeading(l, out)
		return
	}
	last := slices.Clone(l.Cohort)
	precommitted := false
	for _, received := range l.Reports {
		if !received.Report.Recovered {
			n.stopLeading(l, out)
			return
		}
		last = slices.DeleteFunc(last, func(node protocols.NodeID) bool { return !slices.Contains(received.Report.Up, node) })
	}
	answered := 0
	for _, received := range l.Reports {
		if slices.Contains(last, received.From) {
			answered++
			precommitted = precommitted || received.Report.State == Precommitted
		}
	}
	switch {
	case answered < len(last):
		n.abandonBallot(l, lastToFailIsDown, out)
	case precommitted:
		n.decide(l, resource.Commit, out)
	default:
		n.decide(l, resource.Abort, out)
	}
}

// restoreProcess restores p, this node's state as a participant in one transaction, as read from
// the disk. It replaces any earlier state for that transaction.
func (n *Node) restoreProcess(p Process) {
	n.Processes.Remove(p.Transaction)
	n.Processes.Add(p)
	n.restoreCoordinator(p.Transaction, p.Cohort)
}

// restoreCoordinator runs during crash recovery, for the transaction with the given ID. If this
// node is that transaction's coordinator, it recreates the state needed to announce the decision to
// the participants, which `cohort` lists. It does nothing if that state exists already.
func (n *Node) restoreCoordinator(id resource.ID, cohort []protocols.NodeID) {
	if n.Coordinates(id) && n.Leaders.Find(id) == nil {
		n.Leaders.Add(Leader{Transaction: id, Phase: Idle, Cohort: cohort})
	}
}

// replay applies one log record to the commit protocol's state during recovery. The key-value store
// replays its own records separately.
func (n *Node) replay(record protocols.Record) {
	switch r := record.(type) {
	case Joined:
		n.restoreProcess(Process{
			Transaction: r.Transaction, State: Waiting, Task: txnmanager.TaskVote,
			NoWrites: r.NoWrites, Cohort: r.Cohort, LastElected: firstBallot(r.Transaction), Up: r.Cohort,
		})
	case StateChange:
		if p := n.Processes.Find(r.Transaction); p != nil {
			p.State = r.State
			p.LastElected = r.LastElected
			p.LastAttempt = r.LastAttempt
			p.Up = r.Up
		}
	case End:
		n.Leaders.Remove(r.Transaction)
	}
}

// dropFinished cleans up after the log has been replayed at a restart. It drops the node's
// participant state for transactions that are not in doubt, and its coordinator state for those
// with nothing left to announce. It also reports the logged votes and decisions to the checkers
// again, because the node may have crashed between writing a record and reporting it.
func (n *Node) dropFinished(disk protocols.Disk, out *protocols.Effects) {
	n.Processes = slices.DeleteFunc(n.Processes, func(p Process) bool {
		if decision := txnmanager.LoggedDecision(disk.Log, p.Transaction); decision != resource.Undecided {
			txnmanager.NoteDecision(p.Transaction, decision, out)
		}
		if p.NoWrites {
			_, finished := n.Store.IsFinished(p.Transaction)
			return finished
		}
		// A transaction may be in doubt here even below its coordinator's watermark, if the
		// coordinator crashed before its own vote and forgot the transaction.
		_, inDoubt := n.Store.Branches[p.Transaction]
		if inDoubt {
			txnmanager.NoteVote(p.Transaction, resource.Yes, out)
		}
		return !inDoubt
	})
	n.Leaders = slices.DeleteFunc(n.Leaders, func(l Leader) bool {
		decision, _ := n.Store.IsFinished(l.Transaction)
		return decision == resource.Undecided && n.Processes.Find(l.Transaction) == nil
	})
}

// Checkpoint returns the commit protocol's own durable state, which a snapshot must hold in
// addition to the keys and values. It implements txnmanager.Protocol.
func (n *Node) Checkpoint() protocols.Record {
	var checkpoint Checkpoint
	for _, p := range n.Processes {
		// A decision that is still being forced stays in the log, and is replayed over the
		// snapshot.
		if p.State != Working && len(p.Cohort) > 0 {
			p.ParticipantState = p.WithoutVolatile()
			checkpoint.Processes = append(checkpoint.Processes, p)
		}
	}
	for i := range n.Leaders {
		if l := &n.Leaders[i]; n.Coordinates(l.Transaction) && len(l.Cohort) > 0 {
			checkpoint.Open = append(checkpoint.Open, OpenTransaction{Transaction: l.Transaction, Cohort: l.Cohort})
		}
	}
	return checkpoint
}
