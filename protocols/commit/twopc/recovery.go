package twopc

import (
	"maps"
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/commit/internal/txnmanager"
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
	n.recoverCoordinator(found, out)
}

// recoverCoordinator rebuilds the coordinator's state and the heuristic decisions from the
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
	n.recoverHeuristics(found, checkpoint, out)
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
	for _, id := range slices.Sorted(maps.Keys(n.Heuristics)) {
		checkpoint.Heuristics = append(checkpoint.Heuristics, n.Heuristics[id])
	}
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

// The termination protocol lets a participant in doubt learn the decision. The participant asks the
// coordinator, which answers from its table or, if it has forgotten the transaction, with the
// presumed decision. With inquiry=cooperative it also asks the other participants (Bernstein,
// Hadzilacos and Goodman, section 7.4). A participant that knows the decision reports it, and one
// that has not voted YES aborts. If all reachable participants are in doubt, two-phase commit
// blocks.

// onDoubtTimeout asks for the decision on a transaction that the participant is in doubt about or
// has decided heuristically.
func (n *Node) onDoubtTimeout(id resource.ID, out *protocols.Effects) {
	_, inDoubt := n.InDoubt[id]
	if h, isHeuristic := n.Heuristics[id]; !inDoubt && (!isHeuristic || h.Global != resource.Undecided) {
		return
	}
	n.Store.MarkStalled(id)
	n.Send(id.Coordinator(), Inquire{Transaction: id}, out)
	if n.Settings.Cooperative {
		for _, peer := range n.Store.Branches[id].Writers {
			if peer != n.Self && peer != id.Coordinator() {
				n.Send(peer, Inquire{Transaction: id, Watermark: n.Store.Watermarks[id.Coordinator()]}, out)
			}
		}
	}
	n.setTimer(timerDoubt, id, n.Settings.DoubtAfter, out)
}

// onInquire answers a participant in doubt. The coordinator sends its decision, or the presumed one
// if it does not know the transaction. It stays silent while it has not decided.
func (n *Node) onInquire(from protocols.NodeID, m Inquire, out *protocols.Effects) {
	switch t := n.Transactions.Find(m.Transaction); {
	case !n.Coordinates(m.Transaction):
		if !m.Watermark.Covers(m.Transaction.Seq()) { // Otherwise this node would forget the answer.
			n.advanceWatermark(m.Transaction.Coordinator(), m.Watermark)
		}
		n.answerPeerInquiry(from, m.Transaction, out)
	case t == nil:
		n.Send(from, Decide{Transaction: m.Transaction, Decision: n.Settings.presumedDecision()}, out)
	case t.Stage == StageAnnouncing:
		n.Send(from, n.decideMessage(t), out)
	}
}

// presumedDecision returns the decision that a coordinator reports for a transaction that it does
// not know.
func (s *Settings) presumedDecision() resource.Decision {
	if s.Presume == presumeCommit {
		return resource.Commit
	}
	// Under presumed nothing, an unknown transaction is one that was undecided when the coordinator
	// crashed. The coordinator will never commit it.
	return resource.Abort
}

// answerPeerInquiry answers another participant in cooperative termination. If this participant has
// not voted, it aborts. It reports an abort only once that is durable, so that a crash and a late
// Prepare cannot make it vote YES.
func (n *Node) answerPeerInquiry(from protocols.NodeID, id resource.ID, out *protocols.Effects) {
	branch, executed := n.Store.Branches[id]
	decision, finished := n.Store.IsFinished(id)
	h, isHeuristic := n.Heuristics[id]
	switch {
	case isHeuristic && h.Global == resource.Undecided:
		return // A heuristic decision is not the transaction's decision.
	case isHeuristic:
		n.Send(from, Decide{Transaction: id, Decision: h.Global}, out)
		return
	case executed && branch.Prepared, finished && decision == resource.Undecided:
		return // This node is in doubt too, or has forgotten the decision.
	case finished && decision == resource.Commit:
		n.Send(from, Decide{Transaction: id, Decision: resource.Commit}, out)
		return
	case !finished:
		n.resolve(id, resource.Abort, out)
	}
	if !slices.Contains(n.Inquirers[id], from) {
		n.Inquirers[id] = append(n.Inquirers[id], from)
	}
	if !n.isForcing(id, reasonResolved) {
		n.Journal.Force(resource.Resolved{Transaction: id, Decision: resource.Abort}, id, reasonResolved, out)
	}
}

// A heuristic decision (IBM LU 6.2; X/Open XA) releases locks that have been held in doubt for too
// long, and may be wrong. The participant keeps asking the coordinator for the real decision, and
// forgets the transaction only after logging the answer. It never passes its heuristic decision to
// other participants. It reports to the coordinator if the two decisions differ, or if the
// coordinator expects an acknowledgement.

// Heuristic records a decision that a participant made unilaterally while it was in doubt.
type Heuristic struct {
	// Transaction identifies the transaction.
	Transaction resource.ID
	// Local is the decision that the participant made and applied.
	Local resource.Decision
	// Global is the coordinator's decision, or Undecided until the participant learns it.
	Global resource.Decision
}

// isDamaged reports whether the participant's unilateral decision has turned out wrong (heuristic
// damage): the coordinator's decision is now known, and differs from it.
func (h *Heuristic) isDamaged() bool { return h.Global != resource.Undecided && h.Global != h.Local }

// startHeuristicTimer starts the timeout after which a participant in doubt decides unilaterally,
// if that is enabled. A coordinator never does so for its own part of a transaction, because that
// part waits for no other node.
func (n *Node) startHeuristicTimer(id resource.ID, out *protocols.Effects) {
	if n.Settings.Heuristic != resource.Undecided && !n.Coordinates(id) {
		n.setTimer(timerHeuristic, id, n.Settings.HeuristicAfter, out)
	}
}

// onHeuristicTimeout force-writes (fsyncs) a heuristic decision on a transaction that has been in
// doubt for too long. The participant stays in doubt, and keeps its locks, until the record is
// durable.
func (n *Node) onHeuristicTimeout(id resource.ID, out *protocols.Effects) {
	if _, inDoubt := n.InDoubt[id]; !inDoubt {
		return
	}
	record := resource.Resolved{Transaction: id, Decision: n.Settings.Heuristic, Heuristic: true}
	n.Journal.Force(record, id, reasonHeuristic, out)
}

// onHeuristicForced commits or aborts an in-doubt transaction at this participant, once its
// unilateral (heuristic) decision is on disk. The participant keeps asking for the coordinator's
// decision, to find out whether the two agree.
func (n *Node) onHeuristicForced(id resource.ID, out *protocols.Effects) {
	decision := n.Settings.Heuristic
	txnmanager.Note(protocols.Heuristic, id, string(decision), out)
	n.Heuristics[id] = Heuristic{Transaction: id, Local: decision}
	n.resolve(id, decision, out)
	n.setTimer(timerDoubt, id, n.Settings.DoubtAfter, out)
}

// learnGlobalDecision handles the coordinator's decision on a transaction that this participant had
// already decided unilaterally; h is the record of that unilateral decision. The participant starts
// to write and fsync the coordinator's decision. If that is on disk already, the participant
// acknowledges it again.
func (n *Node) learnGlobalDecision(h Heuristic, decision resource.Decision, out *protocols.Effects) {
	id := h.Transaction
	if h.Global != resource.Undecided {
		if !n.isForcing(id, reasonHeuristicResolved) {
			n.ackHeuristic(&h, out)
		}
		return
	}
	h.Global = decision
	n.Heuristics[id] = h
	n.Journal.Force(HeuristicResolved{Transaction: id, Decision: decision}, id, reasonHeuristicResolved, out)
}

// onHeuristicResolvedForced runs at a participant that had committed or aborted a transaction
// unilaterally (a heuristic decision), once the coordinator's real decision has arrived and been
// fsynced. The participant stops asking for the decision. If the two decisions differ, it reports
// the conflict as heuristic damage.
func (n *Node) onHeuristicResolvedForced(id resource.ID, out *protocols.Effects) {
	h := n.Heuristics[id]
	out.CancelTimer(txnmanager.TimerOf(timerDoubt, id))
	if h.isDamaged() {
		txnmanager.Note(protocols.HeuristicDamage, id, string(h.Global), out)
	}
	n.ackHeuristic(&h, out)
}

// ackHeuristic answers the coordinator's decision on a transaction that this participant had
// already committed or aborted on its own (a heuristic decision). It sends an Ack if the two
// decisions differ, or if the coordinator expects an acknowledgement.
func (n *Node) ackHeuristic(h *Heuristic, out *protocols.Effects) {
	if h.isDamaged() || n.Settings.mustLog(h.Global) {
		n.Send(h.Transaction.Coordinator(), Ack{Transaction: h.Transaction, Decision: h.Local, Global: h.Global}, out)
	}
}

// recoverHeuristics restores the participant's unilateral (heuristic) decisions after a restart. It
// takes them from the snapshot (checkpoint) and from the log's records (found). It reports them in
// the trace again, because the node may have crashed between writing a record and reporting it.
func (n *Node) recoverHeuristics(found resource.Recovered, checkpoint Checkpoint, out *protocols.Effects) {
	for _, h := range checkpoint.Heuristics {
		n.Heuristics[h.Transaction] = h
	}
	for _, r := range found.Heuristics {
		if _, known := n.Heuristics[r.Transaction]; !known {
			n.Heuristics[r.Transaction] = Heuristic{Transaction: r.Transaction, Local: r.Decision}
		}
	}
	for _, record := range found.Records {
		if r, ok := record.(HeuristicResolved); ok {
			if h, known := n.Heuristics[r.Transaction]; known {
				h.Global = r.Decision
				n.Heuristics[r.Transaction] = h
			}
		}
	}
	for _, id := range slices.Sorted(maps.Keys(n.Heuristics)) {
		if h := n.Heuristics[id]; h.Global == resource.Undecided {
			txnmanager.Note(protocols.Heuristic, id, string(h.Local), out)
			txnmanager.NoteDecision(id, h.Local, out)
			n.setTimer(timerDoubt, id, n.Settings.Retry, out)
		} else {
			n.onHeuristicResolvedForced(id, out)
		}
	}
}
