package paxoscommit

import (
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/commit/internal/txnmanager"
)

// A transaction whose coordinator is silent is finished by Paxos. The leader of a higher ballot
// proposes the values that may have been chosen, or Aborted if none can have been. Any resource
// manager may lead, and no two leaders use the same ballot.

// Joined is the log record that the node is a resource manager (a participant that writes) of a
// transaction. It is written together with resource.Prepared.
type Joined struct {
	// Transaction identifies the transaction.
	Transaction resource.ID
	// Managers lists the transaction's resource managers (the participants that write) in
	// increasing order.
	Managers []protocols.NodeID
}

// BallotStarted is the log record that a participant writes before it leads a ballot for a
// transaction. The record keeps the node from leading the same ballot again after a restart.
type BallotStarted struct {
	// Transaction identifies the transaction.
	Transaction resource.ID
	// Ballot is the ballot that the node leads.
	Ballot Ballot
}

// Checkpoint is the state of Paxos Commit that a snapshot holds in addition to the key-value store.
type Checkpoint struct {
	// Processes holds the node's state as a participant for each transaction in which it is
	// prepared and has no durable decision.
	Processes []Process
	// Acceptors holds the node's promises and accepted values.
	Acceptors []Acceptor
	// Floors holds, for each coordinator, an upper bound on the ballots that this acceptor promised
	// in transactions that it has since forgotten.
	Floors []Floor
}

// startBallot starts a ballot above all that the node knows for the transaction. A prepared
// participant writes and fsyncs the ballot before phase 1. If the node already knows the decision,
// it announces that instead.
func (n *Node) startBallot(l *Leader, out *protocols.Effects) {
	p := n.Processes.Find(l.Transaction)
	decision, _ := n.Store.IsFinished(l.Transaction)
	if p != nil && p.State.IsDecided() {
		decision = p.State.Decision()
	}
	if decision != resource.Undecided {
		n.announce(l, decision, out)
		return
	}
	highest := max(l.Ballot, l.MaxPreempting)
	if p != nil {
		highest = max(highest, p.Ballot)
	}
	l.Ballot = highest.After(n.Self)
	l.MaxAccepted = 0
	l.Values = nil
	l.HasRival = false
	out.Note(protocols.Note{Kind: Recovering, Term: uint64(l.Ballot), Slot: uint64(l.Transaction)})
	if p == nil || p.State != StatePrepared {
		// This is the coordinator. It forgets the transaction in a crash, so it cannot reuse the
		// ballot.
		n.enterPhase(l, Promising, n.Settings.acceptors(l.Transaction), out)
		return
	}
	p.Ballot = l.Ballot
	n.Force(&p.Outbox, p.Transaction, BallotStarted{Transaction: l.Transaction, Ballot: l.Ballot}, reasonBallot, out)
	n.enterPhase(l, Waiting, nil, out)
}

// onBallotForced continues this participant's takeover of a transaction from its coordinator, once
// the participant's new ballot number is on disk. p is the participant's state for the transaction.
// Paxos phase 1 now starts in that ballot, unless the decision has arrived in the meantime.
func (n *Node) onBallotForced(p *Process, out *protocols.Effects) {
	if l := n.Leaders.Find(p.Transaction); l != nil && l.Phase == Waiting && l.Ballot == p.Ballot && p.State == StatePrepared && p.Mark <= n.DurableMark {
		n.enterPhase(l, Promising, n.Settings.acceptors(l.Transaction), out)
	}
}

// recordBallotTimeout records that too few acceptors have answered in time. The leader keeps asking in the same
// ballot: a higher one would reach no more of them, and would preempt a leader that does reach a quorum.
func (n *Node) recordBallotTimeout(l *Leader) {
	l.Backoff.RecordTimeout(l.Ballot)
	if p := n.Processes.Find(l.Transaction); p != nil {
		p.Backoff.RecordTimeout(l.Ballot)
	}
}

// isRejected reports whether an acceptor has rejected the leader's current ballot.
func (l *Leader) isRejected() bool { return l.MaxPreempting > l.Ballot }

// onNack handles an acceptor's rejection of this leader's ballot.
func (n *Node) onNack(from protocols.NodeID, m Nack, out *protocols.Effects) {
	l := n.Leaders.Find(m.Transaction)
	p := n.Processes.Find(m.Transaction)
	if l == nil && p != nil {
		// The rejection that ended the ballot need not have named the highest rival. Each
		// rival that the node overlooks costs it a whole timeout.
		p.Ballot = max(p.Ballot, m.Ballot)
	}
	if l == nil || m.Ballot <= l.Ballot || l.Phase != Promising && l.Phase != Accepting {
		return
	}
	n.adaptTimeout(l.Transaction, l.Ballot)
	l.MaxPreempting = max(l.MaxPreempting, m.Ballot)
	l.HasRival = l.HasRival || !m.IsFloor
	l.MarkAnswered(from)
	n.yieldIfRejected(l, out)
}

// yieldIfRejected ends a rejected ballot once a quorum has answered, one way or the other. A leader that hears no
// quorum thus never outbids one that does. The node starts its next ballot after a timeout, or at once if it has no rival.
func (n *Node) yieldIfRejected(l *Leader, out *protocols.Effects) {
	answers := len(n.Settings.acceptors(l.Transaction)) - len(l.Unanswered)
	switch {
	case !l.isRejected() || answers < n.Settings.quorum():
	case !l.HasRival:
		n.startBallot(l, out)
	case n.Coordinates(l.Transaction):
		n.enterPhase(l, Waiting, nil, out)
	default:
		if p := n.Processes.Find(l.Transaction); p != nil {
			p.Ballot = max(p.Ballot, l.MaxPreempting)
		}
		n.Leaders.RemoveAndCancel(l.Transaction, txnmanager.TimerRetry, out)
	}
}

// adaptTimeout is called for each reply of an acceptor. If the ballot has outlasted the timeout, that is
// too short for a rival to finish, so the node doubles it.
func (n *Node) adaptTimeout(id resource.ID, ballot Ballot) {
	if l := n.Leaders.Find(id); l != nil {
		l.Backoff.RecordLateAnswer(ballot)
	}
	if p := n.Processes.Find(id); p != nil {
		p.Backoff.RecordLateAnswer(ballot)
	}
}

// onPhase1b records a promise. With a quorum of promises, the leader proposes the votes that were
// accepted in the highest ballot. If no acceptor has accepted any, it proposes Aborted for every
// participant that writes.
func (n *Node) onPhase1b(from protocols.NodeID, m Phase1b, out *protocols.Effects) {
	n.adaptTimeout(m.Transaction, m.Ballot)
	l := n.Leaders.Find(m.Transaction)
	if l == nil || l.Phase != Promising || m.Ballot != l.Ballot || m.Values != nil && len(m.Values) != len(l.Managers) || !l.MarkAnswered(from) {
		return
	}
	l.Responders = append(l.Responders, from)
	if m.Values != nil && (l.Values == nil || m.Accepted > l.MaxAccepted) {
		l.MaxAccepted = m.Accepted
		l.Values = m.Values
	}
	if len(l.Responders) < n.Settings.quorum() {
		n.yieldIfRejected(l, out)
		return
	}
	if l.Values == nil {
		l.Values = slices.Repeat([]Value{Aborted}, len(l.Managers))
	}
	for i, manager := range l.Managers {
		out.Note(protocols.Note{
			Kind: protocols.Proposed, Term: uint64(l.Ballot), Slot: instanceSlot(l.Transaction, manager), Value: l.Values[i],
		})
	}
	n.enterPhase(l, Accepting, n.Settings.acceptors(l.Transaction), out)
}

// onPhase2b records an acceptance. When a quorum has accepted in the same ballot, the values are
// chosen and the leader announces the decision.
func (n *Node) onPhase2b(from protocols.NodeID, m Phase2b, out *protocols.Effects) {
	n.adaptTimeout(m.Transaction, m.Ballot)
	l := n.Leaders.Find(m.Transaction)
	if l == nil {
		n.learnFromAcceptors(from, m, out)
		return
	}
	if len(m.Values) != len(l.Managers) || len(m.Answers) > len(l.Managers) {
		return
	}
	for i := range m.Answers {
		l.ClientRequest.RecordAnswer(l.Managers[i], m.Answers[i])
	}
	first := l.Phase == Preparing && m.Ballot == 0
	if !first && (l.Phase != Accepting || m.Ballot != l.Ballot) || slices.Contains(l.Responders, from) {
		return
	}
	l.Responders = append(l.Responders, from)
	if !first { // In ballot 0 the requests go to the resource managers, whose votes other acceptors may still lack.
		l.MarkAnswered(from)
	}
	if len(l.Responders) < n.Settings.quorum() {
		n.yieldIfRejected(l, out)
		return
	}
	if first && n.IsCongested() {
		n.ChosenSeq = m.Transaction.Seq()
	}
	if first && (l.Retries > 0 || len(n.Quorum) > len(l.Responders)) {
		n.Quorum = txnmanager.Union(l.Responders)
	}
	n.announce(l, n.learnChosen(m.Transaction, l.Managers, m, out), out)
}

// learnChosen returns the decision on the transaction with the given ID, once a quorum of acceptors
// has accepted the participants' votes in m.Values. The decision is Commit if all votes are
// Prepared, and Abort otherwise. The argument `managers` lists the participants that cast the
// votes. Each vote is reported in the trace as chosen by Paxos.
func (n *Node) learnChosen(id resource.ID, managers []protocols.NodeID, m Phase2b, out *protocols.Effects) resource.Decision {
	for i, manager := range managers {
		out.Note(protocols.Note{
			Kind: protocols.Chosen, Term: uint64(m.Ballot), Slot: instanceSlot(id, manager), Value: m.Values[i],
		})
	}
	if slices.Contains(m.Values, Aborted) {
		return resource.Abort
	}
	return resource.Commit
}

// learnFromAcceptors lets a participant learn the decision directly from the acceptors (Faster
// Paxos Commit). It counts one acceptor's Phase2b for ballot 0, and decides once it has a quorum of
// them.
func (n *Node) learnFromAcceptors(from protocols.NodeID, m Phase2b, out *protocols.Effects) {
	p := n.Processes.Find(m.Transaction)
	if p == nil || p.State != StatePrepared || m.Ballot != 0 || len(m.Values) != len(p.Managers) || slices.Contains(p.AcceptedBy, from) {
		return
	}
	p.AcceptedBy = append(p.AcceptedBy, from)
	if len(p.AcceptedBy) >= n.Settings.quorum() {
		n.Decide(&p.ParticipantState, n.learnChosen(m.Transaction, p.Managers, m, out), out)
		n.SendWhenDurable(&p.Outbox, m.Transaction.Coordinator(), Done{Transaction: m.Transaction, Decision: p.State.Decision()}, out)
	}
}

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
				ParticipantState: txnmanager.ParticipantState{Transaction: r.Transaction, State: StatePrepared, Task: txnmanager.TaskVote},
				Managers:         r.Managers,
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
