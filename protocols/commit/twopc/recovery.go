package twopc

import (
	"maps"
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/commit/internal/txnmanager"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/notes"
)

// Recovery must restore every promise: each in-doubt branch with its locks, and each
// decision that some node may not have heard. A coordinator aborts whatever it had not
// decided: silently, by the presumption, or, under presumed commit, by an explicit
// decision.

// Recover implements commitment.Protocol.
func (n *Node) Recover(found resource.Recovered, _ protocols.Disk, out *protocols.Effects) {
	n.Reserve(out)
	for _, branch := range n.Store.Undecided() {
		n.Doubts[branch.Transaction] = Doubt{}
		n.setTimer(timerDoubt, branch.Transaction, n.Settings.Retry, out)
		n.waitPatiently(branch.Transaction, out)
	}
	n.redrive(found, out)
}

// redrive resumes the work that the coordinator had on disk.
func (n *Node) redrive(found resource.Recovered, out *protocols.Effects) {
	table, _ := found.Protocol.(Table)
	for _, kept := range table.Outcomes {
		n.Outcomes.Remember(kept.Client, kept.Request, kept.Result)
	}
	for _, c := range table.Collecting {
		n.recall(c.Transaction, resource.Undecided, c.Participants)
	}
	for _, d := range table.Decisions {
		n.recall(d.Transaction, d.Decision, d.Tell)
	}
	for _, record := range found.Records {
		switch r := record.(type) {
		case Collecting:
			n.recall(r.Transaction, resource.Undecided, r.Participants)
		case Decision:
			n.recall(r.Transaction, r.Decision, r.Tell)
			if r.Result != nil {
				n.Outcomes.Remember(r.Client, r.Request, r.Result)
			}
		case End:
			n.Transactions.Remove(r.Transaction)
		}
	}
	n.recallHeuristics(found, table, out)
	for _, open := range slices.Clone(n.Transactions) {
		if t := n.Transactions.Find(open.ID); t.Decision == resource.Undecided {
			n.decide(t, resource.Abort, out)
		} else {
			n.tell(t, out)
		}
	}
}

// recall restores a transaction of which only the participants to tell are known. One with
// the presumed decision is over.
func (n *Node) recall(id resource.ID, decision resource.Decision, tell []protocols.NodeID) {
	n.Transactions.Remove(id)
	if decision == resource.Undecided || n.Settings.logs(decision) {
		t := n.Transactions.Add(Transaction{ID: id, Decision: decision})
		for _, node := range tell {
			t.Ballots = append(t.Ballots, Ballot{Node: node, Tell: true})
		}
	}
}

// Table implements commitment.Protocol.
func (n *Node) Table() protocols.Record {
	table := Table{Outcomes: append([]kv.Kept{}, n.Outcomes.Open...)}
	for _, id := range slices.Sorted(maps.Keys(n.Heuristics)) {
		table.Heuristics = append(table.Heuristics, n.Heuristics[id])
	}
	for _, t := range n.Transactions {
		if t.Stage == StagePerforming {
			continue
		}
		var tell, all []protocols.NodeID
		for i := range t.Ballots {
			b := &t.Ballots[i]
			all = append(all, b.Node)
			if b.Tell && !b.Acked {
				tell = append(tell, b.Node)
			}
		}
		switch {
		case t.Decision != resource.Undecided && n.Settings.logs(t.Decision):
			table.Decisions = append(table.Decisions, Decision{Transaction: t.ID, Decision: t.Decision, Tell: tell})
		case t.Decision == resource.Undecided && n.Settings.Presume == presumeCommit:
			table.Collecting = append(table.Collecting, Collecting{Transaction: t.ID, Participants: all})
		}
	}
	return table
}

// Termination: how a participant in doubt learns the outcome. It asks the coordinator,
// which answers from its table or, if it has forgotten the transaction, by the presumption.
// With inquiry=cooperative it also asks the other participants (Bernstein, Hadzilacos and
// Goodman, section 7.4: cooperative termination): one that knows the outcome reports it,
// and one that has not voted YES makes sure it never will. If all reachable participants
// are in doubt, they stay in doubt: this is the window in which two-phase commit blocks.

// onDoubtful: the decision is late.
func (n *Node) onDoubtful(id resource.ID, out *protocols.Effects) {
	_, inDoubt := n.Doubts[id]
	if h, alone := n.Heuristics[id]; !inDoubt && (!alone || h.Decided != resource.Undecided) {
		return
	}
	n.Send(id.Coordinator(), Inquire{Transaction: id}, out)
	if n.Settings.Cooperative {
		for _, peer := range n.Store.Branches[id].Voters {
			if peer != n.Self && peer != id.Coordinator() {
				n.Send(peer, Inquire{Transaction: id}, out)
			}
		}
	}
	n.setTimer(timerDoubt, id, n.Settings.DoubtAfter, out)
}

func (m Inquire) arrive(n *Node, from protocols.NodeID, out *protocols.Effects) {
	switch t := n.Transactions.Find(m.Transaction); {
	case !n.Coordinates(m.Transaction):
		n.inquiredPeer(from, m.Transaction, out)
	case t == nil:
		n.Send(from, Decide{Transaction: m.Transaction, Decision: n.Settings.presumed()}, out)
	case t.Stage == StageTelling:
		n.Send(from, n.decision(t), out)
	}
}

// presumed is what became of a transaction that the coordinator does not know.
func (s *Settings) presumed() resource.Decision {
	if s.Presume == presumeCommit {
		return resource.Commit
	}
	// A coordinator that presumes nothing forgets undecided transactions in a crash; it
	// will never decide to commit them.
	return resource.Abort
}

// inquiredPeer: an abort is reported only once it is on disk. A participant that aborts
// because it has not voted must still know this if it crashes and then gets a late Prepare.
func (n *Node) inquiredPeer(from protocols.NodeID, id resource.ID, out *protocols.Effects) {
	branch, executed := n.Store.Branches[id]
	decision, over := n.Store.IsOver(id)
	h, alone := n.Heuristics[id]
	switch {
	case alone && h.Decided == resource.Undecided:
		return // what it did by itself is nobody's decision
	case alone:
		n.Send(from, Decide{Transaction: id, Decision: h.Decided}, out)
		return
	case executed && branch.Prepared, over && decision == resource.Undecided:
		return // in doubt itself, or so long ago that it has forgotten
	case over && decision == resource.Commit:
		n.Send(from, Decide{Transaction: id, Decision: resource.Commit}, out)
		return
	case !over:
		n.resolve(id, resource.Abort, out)
	}
	if !slices.Contains(n.Inquirers[id], from) {
		n.Inquirers[id] = append(n.Inquirers[id], from)
	}
	if !n.awaits(id, awaitResolved) {
		n.Journal.Force(resource.Resolved{Transaction: id, Decision: resource.Abort}, id, awaitResolved, out)
	}
}

// A heuristic decision (IBM LU 6.2; X/Open XA) frees locks that were held in doubt for too
// long, and may be wrong. The participant must find out whether it was, however long that
// takes, and report it: it keeps asking the coordinator, and forgets the transaction only
// once the answer is on its disk. Until then it tells nobody else what it did, since that
// is not the transaction's decision. The coordinator is also told if it awaits an
// acknowledgement or the participant was wrong.

// Heuristic is a participant's unilateral decision: Did. Decided is the coordinator's
// decision, as far as the participant knows.
type Heuristic struct {
	Transaction  resource.ID
	Did, Decided resource.Decision
}

// damaged reports whether it was wrong.
func (h *Heuristic) damaged() bool { return h.Decided != resource.Undecided && h.Decided != h.Did }

// waitPatiently starts the timeout after which a participant decides alone. The coordinator
// has none: its own branch waits only for itself.
func (n *Node) waitPatiently(id resource.ID, out *protocols.Effects) {
	if n.Settings.Heuristic != resource.Undecided && !n.Coordinates(id) {
		n.setTimer(timerHeuristic, id, n.Settings.HeuristicAfter, out)
	}
}

// onPatienceEnds: the locks were held for too long. They are freed once the participant's
// unilateral decision is on disk; until then it is in doubt, also after a crash.
func (n *Node) onPatienceEnds(id resource.ID, out *protocols.Effects) {
	if _, inDoubt := n.Doubts[id]; !inDoubt {
		return
	}
	record := resource.Resolved{Transaction: id, Decision: n.Settings.Heuristic, Heuristic: true}
	n.Journal.Force(record, id, awaitAlone, out)
}

// onAlone: that is on disk.
func (n *Node) onAlone(id resource.ID, out *protocols.Effects) {
	decision := n.Settings.Heuristic
	txnmanager.Note(notes.Heuristic, id, string(decision), out)
	n.Heuristics[id] = Heuristic{Transaction: id, Did: decision}
	n.resolve(id, decision, out)
	n.setTimer(timerDoubt, id, n.Settings.DoubtAfter, out)
}

// onTruth: the participant learns the real outcome of a transaction it decided on its own.
func (n *Node) onTruth(h Heuristic, decision resource.Decision, out *protocols.Effects) {
	id := h.Transaction
	if h.Decided != resource.Undecided {
		if !n.awaits(id, awaitSettled) {
			n.acknowledge(&h, out)
		}
		return
	}
	h.Decided = decision
	n.Heuristics[id] = h
	n.Journal.Force(Settled{Transaction: id, Decision: decision}, id, awaitSettled, out)
}

// onSettled: that is on disk.
func (n *Node) onSettled(id resource.ID, out *protocols.Effects) {
	h := n.Heuristics[id]
	out.CancelTimer(txnmanager.TimerOf(timerDoubt, id))
	if h.damaged() {
		txnmanager.Note(notes.HeuristicDamage, id, string(h.Decided), out)
	}
	n.acknowledge(&h, out)
}

func (n *Node) acknowledge(h *Heuristic, out *protocols.Effects) {
	if h.damaged() || n.Settings.logs(h.Decided) {
		n.Send(h.Transaction.Coordinator(), Ack{Transaction: h.Transaction, Decision: h.Did, Told: h.Decided}, out)
	}
}

// recallHeuristics restores heuristic decisions from disk. The node may have failed before
// it could report what it had just written, so it reports it now.
func (n *Node) recallHeuristics(found resource.Recovered, table Table, out *protocols.Effects) {
	for _, h := range table.Heuristics {
		n.Heuristics[h.Transaction] = h
	}
	for _, r := range found.Heuristics {
		if _, known := n.Heuristics[r.Transaction]; !known {
			n.Heuristics[r.Transaction] = Heuristic{Transaction: r.Transaction, Did: r.Decision}
		}
	}
	for _, record := range found.Records {
		if r, ok := record.(Settled); ok {
			if h, known := n.Heuristics[r.Transaction]; known {
				h.Decided = r.Decision
				n.Heuristics[r.Transaction] = h
			}
		}
	}
	for _, id := range slices.Sorted(maps.Keys(n.Heuristics)) {
		if h := n.Heuristics[id]; h.Decided == resource.Undecided {
			txnmanager.Note(notes.Heuristic, id, string(h.Did), out)
			txnmanager.NoteDecision(id, h.Did, out)
			n.setTimer(timerDoubt, id, n.Settings.Retry, out)
		} else {
			n.onSettled(id, out)
		}
	}
}
