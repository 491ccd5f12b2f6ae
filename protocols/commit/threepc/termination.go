package threepc

import (
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/commit/internal/txnmanager"
)

// The termination protocol finishes a transaction whose coordinator is silent. A process becomes a
// backup coordinator: it collects the states of the others, moves them to a common state, and
// decides. The three variants differ in the rule that they apply to the collected states.

// onLeaderTimeout runs when a participant has not heard from a transaction's coordinator in time.
// If it has not voted, it aborts. Otherwise it starts the termination protocol, to decide without
// the coordinator.
func (n *Node) onLeaderTimeout(id resource.ID, out *protocols.Effects) {
	p := n.Processes.Find(id)
	if p == nil || p.State.IsDecided() {
		return
	}
	n.OnStalled(n, id, out)
	if l := n.Leaders.Find(id); l != nil && l.Phase != Idle && !n.isPreVoting(l, p) {
		n.ResetTimeout(p, out) // This node is the leader.
		return
	}
	if p.State == Working {
		// The process has not voted, so it may abort unilaterally.
		n.participant().AbortUnprepared(id, out)
		return
	}
	p.Timeouts++
	n.ResetTimeout(p, out)
	if n.countsAsFailed(p) || n.needsPreVote(p) {
		n.poll(p, 0, out) // Ballot 0 binds nobody.
		return
	}
	n.takeOver(p, p.LastElected, out)
}

// takeOver makes this node the backup coordinator of p's transaction, in a ballot above the given one.
func (n *Node) takeOver(p *Process, highest Ballot, out *protocols.Effects) {
	ballot := highest.After(n.Self)
	out.Note(protocols.Note{Kind: Elected, Term: uint64(ballot), Slot: uint64(p.Transaction), Text: "takes over as coordinator"})
	n.poll(p, ballot, out)
}

// poll starts the termination protocol for the transaction of p, with this node as the backup
// coordinator in the given ballot. It asks the transaction's other nodes (p.Cohort) for their
// states.
func (n *Node) poll(p *Process, ballot Ballot, out *protocols.Effects) {
	l := n.Leaders.Find(p.Transaction)
	if l == nil {
		l = n.Leaders.Add(Leader{Transaction: p.Transaction, Cohort: p.Cohort})
	}
	l.Backoff = p.Backoff
	l.Ballot = ballot
	l.Reports = nil
	l.InTarget = nil
	l.Group = nil
	n.enterPhase(l, Polling, l.Cohort, out)
}

// onPoll answers a backup coordinator's request for this participant's state in a transaction. The
// participant adopts the sender's ballot, like a Paxos acceptor making a promise, and ignores the
// request if it has adopted a higher one. If the participant has not voted yet, it aborts before it
// answers.
func (n *Node) onPoll(from protocols.NodeID, m Poll, out *protocols.Effects) {
	p := n.Processes.Find(m.Transaction)
	switch {
	case p == nil:
		n.reportWithoutProcess(from, m, out)
		return
	case p.Task == txnmanager.TaskPerform:
		return // A one-phase transaction has no other process.
	case p.State == Working:
		n.participant().AbortUnprepared(m.Transaction, out)
		n.reportWithoutProcess(from, m, out)
		return
	case m.Ballot != 0 && m.Ballot < p.LastElected:
		return
	}
	if m.Ballot > p.LastElected && !p.State.IsDecided() {
		n.joinBallot(p, from, m.Ballot, out)
	}
	report := Report{
		Transaction: m.Transaction, Ballot: m.Ballot, State: p.State,
		LastAttempt: p.LastAttempt, Up: p.Up, Recovered: p.Recovered,
	}
	if n.Settings.Termination == terminationE3PC {
		report.LastElected = p.LastElected
	}
	n.SendWhenDurable(&p.Outbox, from, report, out)
}

// joinBallot makes this participant take part in the given ballot, an attempt by the node leader to
// decide a transaction. p is the participant's state for that transaction. From now on the
// participant ignores lower ballots, and abandons any lower ballot that it leads itself. In
// enhanced three-phase commit (E3PC) it also writes the ballot to disk.
func (n *Node) joinBallot(p *Process, leader protocols.NodeID, ballot Ballot, out *protocols.Effects) {
	protocols.Assert(ballot > p.LastElected, "a process joins only higher ballots")
	p.LastElected = ballot
	n.ResetTimeout(p, out)
	if n.Settings.Termination == terminationE3PC {
		n.Force(&p.Outbox, p.Transaction, p.stateRecord(), reasonElected, out)
	}
	l := n.Leaders.Find(p.Transaction)
	if l == nil || l.Phase == Announcing {
		return
	}
	isOwnBallot := l.Ballot == ballot && leader == n.Self
	onlyAsks := l.Ballot == 0 && !n.needsPreVote(p)
	if !isOwnBallot && !onlyAsks {
		n.stopLeading(l, out)
	}
}

// reportWithoutProcess answers m, a backup coordinator's request for this node's state in a
// transaction that is not in progress here. If the node has aborted the transaction or has never
// seen it, the node writes an abort to disk before it answers. This ensures that it cannot vote YES
// if a delayed vote request arrives later.
func (n *Node) reportWithoutProcess(to protocols.NodeID, m Poll, out *protocols.Effects) {
	id := m.Transaction
	report := Report{Transaction: id, Ballot: m.Ballot, State: Aborted}
	decision, finished := n.Store.IsFinished(id)
	switch {
	case finished && decision == resource.Undecided:
		report.Forgotten = true
		n.Send(to, report, out)
	case finished && decision == resource.Commit:
		report.State = Committed
		n.Send(to, report, out)
	default:
		n.participant().AbortDurably(id, to, report, out)
	}
}

// onReport handles a participant's report of its state to a backup coordinator. A reported decision
// is adopted at once. Other states are collected, and the termination rule runs when all
// participants have answered.
func (n *Node) onReport(from protocols.NodeID, m Report, out *protocols.Effects) {
	p := n.Processes.Find(m.Transaction)
	if m.State.IsDecided() && p != nil {
		switch {
		case p.State == Working: // Only a process that has voted polls.
		case !p.State.IsDecided():
			n.Decide(&p.ParticipantState, m.State.Decision(), out)
		case p.State != m.State:
			noteSplit(m.Transaction, m.State.Decision(), out)
		}
		return
	}
	l := n.Leaders.Find(m.Transaction)
	wasForcing := l != nil && n.isForcingBallot(l)
	isCurrent := l != nil && l.Phase == Polling && l.Ballot == m.Ballot
	if !isCurrent || !l.MarkAnswered(from) {
		n.onLateAnswer(m.Transaction, m.Ballot)
		return
	}
	l.Reports = append(l.Reports, ReceivedReport{From: from, Report: m})
	switch {
	case n.isPreVoting(l, p):
		n.countPreVotes(l, p, out)
	case len(l.Unanswered) == 0:
		n.terminate(l, out)
	case wasForcing:
		n.sendRequests(l, out)
	}
}

// terminate lets a backup coordinator try to decide a transaction, by applying the configured
// termination rule to the states that the participants have reported. None of those states is
// Committed or Aborted, because a reported decision is adopted at once.
func (n *Node) terminate(l *Leader, out *protocols.Effects) {
	p := n.Processes.Find(l.Transaction)
	if p == nil || p.State.IsDecided() {
		n.enterPhase(l, Idle, nil, out) // The decision is already being forced.
		return
	}
	switch {
	case n.isPreVoting(l, p):
		txnmanager.Note(Stuck, l.Transaction, noQuorum, out) // The polls stop, but late reports still count.
	case l.Ballot == 0:
		n.terminateAfterRecovery(l, out)
	case n.Settings.Termination == terminationSimple:
		n.terminateSimple(l, out)
	default:
		n.terminateByQuorum(l, out)
	}
}

// terminateSimple lets a backup coordinator decide a transaction by Skeen's original rule, which
// assumes that silent participants have failed. If a responding participant has precommitted, none
// can have aborted, so the coordinator has the rest precommit and then commits. If none has
// precommitted, none can have committed, so it aborts. Reports from participants that have
// restarted since they voted are ignored (Skeen, 1981; Bernstein, Hadzilacos and Goodman, section
// 7.5).
func (n *Node) terminateSimple(l *Leader, out *protocols.Effects) {
	l.Reports = slices.DeleteFunc(l.Reports, func(t ReceivedReport) bool { return t.Report.Recovered })
	if len(l.processesIn(Precommitted)) == 0 {
		n.decide(l, resource.Abort, out)
		return
	}
	l.Target, l.Group = Precommitted, txnmanager.Union(l.processesIn(Waiting), l.processesIn(Precommitted)...)
	n.enterPhase(l, Predeciding, l.Group, out)
}

// onPredecideTimeout handles a timeout on the acknowledgements of PreCommit or PreAbort, and
// reports whether the phase has ended. Under Skeen's original termination protocol the transaction
// commits without the silent participants. Under the quorum-based ones, a backup coordinator
// abandons its ballot and the original coordinator keeps retrying.
func (n *Node) onPredecideTimeout(l *Leader, out *protocols.Effects) bool {
	if n.Settings.Termination == terminationSimple {
		// The silent processes count as failed, but the leader's own precommit must be durable.
		if slices.Contains(l.Unanswered, n.Self) {
			return false
		}
		n.decide(l, resource.Commit, out)
		return true
	}
	if n.Coordinates(l.Transaction) && l.Ballot == firstBallot(l.Transaction) {
		return false
	}
	n.abandonBallot(l, noQuorum, out)
	return true
}

// abandonBallot gives up this node's attempt to decide a transaction, and reports the given reason
// in the trace. The node starts a new ballot at its next timeout.
func (n *Node) abandonBallot(l *Leader, reason string, out *protocols.Effects) {
	out.Note(protocols.Note{Kind: Stuck, Term: uint64(l.Ballot), Slot: uint64(l.Transaction), Text: reason})
	if p := n.Processes.Find(l.Transaction); p != nil {
		p.Backoff.RecordTimeout(l.Ballot)
	}
	n.stopLeading(l, out)
}

// stopLeading ends this node's attempt to decide a transaction. The original coordinator keeps its
// state for the transaction, because it must still announce the decision.
func (n *Node) stopLeading(l *Leader, out *protocols.Effects) {
	if n.Coordinates(l.Transaction) {
		n.enterPhase(l, Idle, nil, out)
	} else {
		n.Leaders.RemoveAndCancel(l.Transaction, txnmanager.TimerRetry, out)
	}
}

// processesIn returns the participants that have told this backup coordinator that they are in the
// given state, such as Precommitted.
func (l *Leader) processesIn(state State) []protocols.NodeID {
	var nodes []protocols.NodeID
	for _, received := range l.Reports {
		if received.Report.State == state {
			nodes = append(nodes, received.From)
		}
	}
	return nodes
}
