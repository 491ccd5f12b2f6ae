package paxoscommit

import (
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/commit/internal/txnmanager"
)

// Recover rebuilds the node's state as a participant and as an acceptor from the snapshot and the
// log. For each transaction in doubt it sends its YES vote to the acceptors again. It implements
// txnmanager.Protocol.
func (n *Node) Recover(found resource.Recovered, disk protocols.Disk, out *protocols.Effects) {
	n.FirstSeq = n.IDs.Next
	checkpoint, _ := found.Checkpoint.(Checkpoint)
	for _, p := range checkpoint.Processes {
		n.Processes.Add(p)
	}
	n.Acceptors = slices.Clone(checkpoint.Acceptors)
	n.Floors = slices.Clone(checkpoint.Floors)
	for _, record := range found.Records {
		n.replay(record, out)
	}
	n.dropFinished(disk, out)
	n.ReserveIDs(out)
	for i := range n.Acceptors {
		n.Acceptors[i].emitRecoveredNotes(out)
		n.setForgetTimer(n.Acceptors[i].Transaction, out)
	}
	for i := range n.Processes {
		p := &n.Processes[i]
		n.ResetTimeout(p, out)
		n.onPreparedForced(p, n.Settings.acceptors(p.Transaction), out)
	}
}

// replay applies one log record to the commit protocol's state during recovery. The key-value store
// replays its own records separately.
func (n *Node) replay(record protocols.Record, out *protocols.Effects) {
	switch r := record.(type) {
	case Joined:
		if n.Processes.Find(r.Transaction) == nil {
			n.Processes.Add(Process{
				Transaction: r.Transaction, State: StatePrepared, Task: txnmanager.TaskVote,
				Managers: r.Managers,
			})
		}
	case BallotStarted:
		if p := n.Processes.Find(r.Transaction); p != nil {
			p.Ballot = max(p.Ballot, r.Ballot)
		}
	case Closed:
		seq := r.Transaction.Seq()
		n.Store.AdvanceWatermark(r.Transaction.Coordinator(), resource.Watermark{Above: []resource.Range{{From: seq, To: seq + 1}}})
	case Promised:
		if a := n.acceptorFor(r.Transaction, r.Managers, out); a != nil {
			a.Promised = max(a.Promised, r.Ballot)
		}
	case Accepted:
		if a := n.acceptorFor(r.Transaction, r.Managers, out); a != nil {
			a.Promised = max(a.Promised, r.Ballot)
			a.Ballot = r.Ballot
			a.Values = r.Values
		}
	case Forgotten:
		if a := n.Acceptors.Find(r.Transaction); a != nil {
			n.raiseFloor(a)
		}
		n.Acceptors.Remove(r.Transaction)
	}
}

// dropFinished runs during recovery, and drops this participant's state for the transactions that
// are no longer in doubt. It reports their decisions in the trace again, because the node may have
// crashed between writing a record and reporting it.
func (n *Node) dropFinished(disk protocols.Disk, out *protocols.Effects) {
	n.Processes = slices.DeleteFunc(n.Processes, func(p Process) bool {
		if decision := txnmanager.LoggedDecision(disk.Log, p.Transaction); decision != resource.Undecided {
			txnmanager.NoteDecision(p.Transaction, decision, out)
		}
		_, branch := n.Store.Branches[p.Transaction]
		return !branch
	})
}

// Checkpoint returns the commit protocol's own durable state, which a snapshot must hold in
// addition to the keys and values. It implements txnmanager.Protocol.
func (n *Node) Checkpoint() protocols.Record {
	checkpoint := Checkpoint{Floors: slices.Clone(n.Floors)}
	for _, p := range n.Processes {
		// A decision that is still being forced stays in the log, and is replayed over the
		// snapshot.
		if p.State != txnmanager.Working && len(p.Managers) > 0 {
			p.ParticipantState = p.WithoutVolatile()
			p.AcceptedBy = nil
			checkpoint.Processes = append(checkpoint.Processes, p)
		}
	}
	for _, a := range n.Acceptors {
		if a.Promised > 0 || a.Values != nil {
			a.Proposals = nil
			a.FinishedAt = nil
			a.Outbox = txnmanager.Outbox{}
			a.Forcing = nil
			checkpoint.Acceptors = append(checkpoint.Acceptors, a)
		}
	}
	return checkpoint
}
