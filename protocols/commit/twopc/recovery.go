package twopc

import (
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/kv"
)

// Recovery restores each branch in doubt with its locks, and each decision that a participant may
// not have received. A coordinator aborts the transactions that it had not decided: implicitly
// through the presumption or, under presumed commit, by an explicit decision.

// Recover resumes two-phase commit after a restart. As a participant, the node sets timers to ask
// for the decision on each transaction in doubt. As a coordinator, it continues the transactions in
// found, the protocol's records read from disk. It implements txnmanager.Protocol.
func (n *Node) Recover(found resource.Recovered, _ protocols.Disk, out *protocols.Effects) {
	n.ReserveIDs(out)
	for _, branch := range n.Store.PreparedBranches() {
		n.InDoubt[branch.Transaction] = Doubt{}
		n.setTimer(timerDoubt, branch.Transaction, n.Settings.Retry, out)
		n.startHeuristicTimer(branch.Transaction, out)
	}
	for _, h := range n.Store.SortedHeuristics() {
		if h.IsDamaged() { // The node may have crashed before it told the coordinator.
			n.ack(h.Transaction, h.Global, out)
		}
	}
	n.recoverCoordinator(found, out)
}

// recoverCoordinator rebuilds the coordinator's state from the
// checkpoint and the log. It then announces the logged decisions again, and aborts the undecided
// transactions.
func (n *Node) recoverCoordinator(found resource.Recovered, out *protocols.Effects) {
	checkpoint, _ := found.Checkpoint.(Checkpoint)
	for _, kept := range checkpoint.Replies {
		n.Replies.Remember(kept.Client, kept.Request, kept.Result)
	}
	for _, c := range checkpoint.Collecting {
		n.restoreTransaction(c.Transaction, resource.Undecided, c.Participants)
	}
	for _, d := range checkpoint.Decisions {
		n.restoreTransaction(d.Transaction, d.Decision, d.Recipients)
	}
	for _, record := range found.Records {
		switch r := record.(type) {
		case Collecting:
			n.restoreTransaction(r.Transaction, resource.Undecided, r.Participants)
		case Decision:
			n.restoreTransaction(r.Transaction, r.Decision, r.Recipients)
			if r.Result != nil {
				n.Replies.Remember(r.Client, r.Request, r.Result)
			}
		case End:
			n.Transactions.Remove(r.Transaction)
		}
	}
	for _, open := range slices.Clone(n.Transactions) {
		if t := n.Transactions.Find(open.ID); t.Decision == resource.Undecided {
			n.decide(t, resource.Abort, out)
		} else {
			n.announce(t, out)
		}
	}
}

// restoreTransaction recreates the coordinator's state for a decided transaction after a restart.
// recipients lists the participants that must still be told the decision. No state is kept if the
// decision is the presumed outcome (an abort under presumed abort, a commit under presumed commit),
// because a participant that asks gets that answer anyway.
func (n *Node) restoreTransaction(id resource.ID, decision resource.Decision, recipients []protocols.NodeID) {
	n.Transactions.Remove(id)
	if decision == resource.Undecided || n.Settings.mustLog(decision) {
		t := n.Transactions.Add(Transaction{ID: id, Decision: decision})
		for _, node := range recipients {
			t.Participants = append(t.Participants, ParticipantStatus{Node: node, NeedsDecision: true})
		}
	}
}

// Checkpoint returns the commit protocol's own durable state, which a snapshot must hold in
// addition to the keys and values. It implements txnmanager.Protocol.
func (n *Node) Checkpoint() protocols.Record {
	checkpoint := Checkpoint{Replies: append([]kv.Session{}, n.Replies.Open...)}
	for _, t := range n.Transactions {
		if t.Stage == StagePerforming {
			continue
		}
		var recipients, all []protocols.NodeID
		for i := range t.Participants {
			p := &t.Participants[i]
			all = append(all, p.Node)
			if p.NeedsDecision && !p.Acked {
				recipients = append(recipients, p.Node)
			}
		}
		switch {
		case t.Decision != resource.Undecided && n.Settings.mustLog(t.Decision):
			checkpoint.Decisions = append(checkpoint.Decisions, Decision{Transaction: t.ID, Decision: t.Decision, Recipients: recipients})
		case t.Decision == resource.Undecided && n.Settings.Presume == presumeCommit:
			checkpoint.Collecting = append(checkpoint.Collecting, Collecting{Transaction: t.ID, Participants: all})
		}
	}
	return checkpoint
}
