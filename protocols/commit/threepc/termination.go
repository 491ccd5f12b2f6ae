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

// onLeaderTimeout handles a process's timeout on its leader. A process that has not voted aborts;
// any other starts the termination protocol.
func (n *Node) onProcessDue(id resource.ID, out *protocols.Effects) {
	p := n.Processes.Find(id)
	if p == nil || p.State.Decided() {
		return
	}
	if l := n.Leads.Find(id); l != nil && l.Phase != Deposed {
		n.Await(p, out) // This node is the leader.
		return
	}
	if p.State == Working {
		// The process has not voted, so it may abort unilaterally.
		n.participant().Leave(id, out)
		return
	}
	p.Tries++
	n.Await(p, out)
	ballot := Ballot(0)
	if n.Settings.Termination != terminationSimple || !p.Recovered {
		ballot = p.Elected.After(n.Self)
		out.Note(protocols.Note{Kind: Elected, Term: uint64(ballot), Slot: uint64(id), Text: "takes over as coordinator"})
	}
	n.poll(p, ballot, out)
}

// poll makes the node a leader of p's transaction in the given ballot, and asks the cohort for
// their states.
func (n *Node) poll(p *Process, ballot Ballot, out *protocols.Effects) {
	l := n.Leads.Find(p.Transaction)
	if l == nil {
		l = n.Leads.Add(Lead{Lead: txnmanager.Lead{Transaction: p.Transaction}, Cohort: p.Cohort})
	}
	l.Late = p.Late
	l.Ballot, l.Reports, l.Reached, l.Group = ballot, nil, nil, nil
	n.enter(l, Polling, l.Cohort, out)
}

// onPoll joins the sender's ballot, unless the process has joined a higher one, and reports the
// process's state. A process that has not voted aborts first.
func (n *Node) onPoll(from protocols.NodeID, m Poll, out *protocols.Effects) {
	p := n.Processes.Find(m.Transaction)
	switch {
	case p == nil:
		n.reportGone(from, m, out)
		return
	case p.Task == txnmanager.TaskPerform:
		return // A one-phase transaction has no other process.
	case p.State == Working:
		n.participant().Leave(m.Transaction, out)
		n.reportGone(from, m, out)
		return
	case m.Ballot != 0 && m.Ballot < p.Elected:
		return
	}
	if m.Ballot > p.Elected && !p.State.Decided() {
		n.elect(p, from, m.Ballot, out)
	}
	report := Report{
		Transaction: m.Transaction, Ballot: m.Ballot, State: p.State,
		Attempt: p.Attempt, Up: p.Up, Recovered: p.Recovered,
	}
	if n.Settings.Termination == terminationE3PC {
		report.Elected = p.Elected
	}
	n.Say(&p.Pending, from, report, out)
}

// joinBallot makes a process ignore all ballots below the given one, and stops any lower ballot
// that this node leads. E3PC forces the new ballot to the log.
func (n *Node) elect(p *Process, leader protocols.NodeID, ballot Ballot, out *protocols.Effects) {
	p.Elected = ballot
	n.Await(p, out)
	if n.Settings.Termination == terminationE3PC {
		n.Force(&p.Pending, p.Transaction, p.shift(), whatElected, out)
	}
	l := n.Leads.Find(p.Transaction)
	if l == nil || l.Ballot == ballot && leader == n.Self || l.Phase == Telling || l.Ballot == 0 {
		return
	}
	n.giveUp(l, out)
}

// reportWithoutProcess answers a poll about a transaction that has finished here, or that this node
// never voted on. In the second case it first forces an abort, so that a late CanCommit cannot make
// the node vote YES.
func (n *Node) reportGone(to protocols.NodeID, m Poll, out *protocols.Effects) {
	id := m.Transaction
	report := Report{Transaction: id, Ballot: m.Ballot, State: Aborted}
	decision, over := n.Store.IsOver(id)
	switch {
	case over && decision == resource.Undecided:
		report.Over = true
		n.Send(to, report, out)
	case over && decision == resource.Commit:
		report.State = Committed
		n.Send(to, report, out)
	default:
		n.participant().Cancel(id, to, report, out)
	}
}

// onReport adopts a reported decision at once. It collects any other state, and runs the
// termination rule when all processes have answered.
func (n *Node) onReport(from protocols.NodeID, m Report, out *protocols.Effects) {
	if p := n.Processes.Find(m.Transaction); m.State.Decided() && p != nil {
		switch {
		case !p.State.Decided():
			n.Decide(&p.Share, m.State.Decision(), out)
		case p.State != m.State:
			noteSplit(m.Transaction, m.State.Decision(), out)
		}
		return
	}
	l := n.Leads.Find(m.Transaction)
	if l == nil || l.Phase != Polling || l.Ballot != m.Ballot || !l.Answered(from) {
		n.onLate(m.Transaction, m.Ballot)
		return
	}
	l.Reports = append(l.Reports, Told{From: from, Report: m})
	if len(l.Awaited) == 0 {
		n.judge(l, out)
	}
}

// onLateAnswer handles an answer to a ballot that the node no longer leads. If that ballot timed
// out, the next one gets a longer timeout.
func (n *Node) onLate(id resource.ID, ballot Ballot) {
	if p := n.Processes.Find(id); p != nil {
		p.Late.Hear(ballot)
	}
}

// terminate applies the configured termination rule to the collected reports. None of them carries
// a decision, because onReport adopts a decision at once.
func (n *Node) judge(l *Lead, out *protocols.Effects) {
	if p := n.Processes.Find(l.Transaction); p == nil || p.State.Decided() {
		n.enter(l, Deposed, nil, out) // The decision is already being forced.
		return
	}
	switch {
	case l.Ballot == 0:
		n.judgeFailed(l, out)
	case n.Settings.Termination == terminationSimple:
		n.judgeSimply(l, out)
	case n.Settings.Termination == terminationQuorum:
		n.judgeByQuorums(l, out)
	default:
		n.judgeByAttempts(l, out)
	}
}

// processesIn returns the processes that have reported the given state.
func (l *Lead) in(state State) []protocols.NodeID {
	var nodes []protocols.NodeID
	for _, told := range l.Reports {
		if told.Report.State == state {
			nodes = append(nodes, told.From)
		}
	}
	return nodes
}

// terminateSimple applies Skeen's termination rule, which assumes that silent processes have
// failed. If an operational process has precommitted, no process has aborted, so the leader
// precommits the rest and commits. Otherwise no failed process can have committed, so the leader
// aborts (Skeen, 1981; Bernstein, Hadzilacos and Goodman, section 7.5). Recovered processes do not
// count as operational.
func (n *Node) judgeSimply(l *Lead, out *protocols.Effects) {
	l.Reports = slices.DeleteFunc(l.Reports, func(t Told) bool { return t.Report.Recovered })
	if len(l.in(Precommitted)) == 0 {
		n.conclude(l, resource.Abort, out)
		return
	}
	l.Target, l.Group = Precommitted, txnmanager.Union(l.in(Waiting), l.in(Precommitted)...)
	n.enter(l, Moving, l.Group, out)
}

// terminateByQuorum moves the waiting processes to Precommitted or Preaborted if that can complete
// a commit or an abort quorum, and blocks otherwise. A process never changes sides, so only one of
// the two quorums can form (Skeen, "A quorum-based commit protocol", 1982).
func (n *Node) judgeByQuorums(l *Lead, out *protocols.Effects) {
	size := len(l.Cohort)
	waiting, ready, against := l.in(Waiting), l.in(Precommitted), l.in(Preaborted)
	switch {
	case len(ready) > 0 && len(ready)+len(waiting) >= n.Settings.quorum(Precommitted, size):
		l.Target, l.Reached = Precommitted, ready
	case len(against)+len(waiting) >= n.Settings.quorum(Preaborted, size):
		l.Target, l.Reached = Preaborted, against
	default:
		n.stuck(l, noQuorum, out)
		return
	}
	n.move(l, waiting, out)
}

// terminateE3PC moves a majority to the state of the latest attempt that any of its members
// reports, or to Preaborted if there was none. Processes may change sides, because a later attempt
// overrides all earlier ones (Keidar and Dolev, "Increasing the resilience of distributed and
// replicated database systems", 1998).
func (n *Node) judgeByAttempts(l *Lead, out *protocols.Effects) {
	if len(l.Reports) < n.Settings.quorum(Precommitted, len(l.Cohort)) {
		n.stuck(l, noQuorum, out)
		return
	}
	latest := Ballot(0)
	l.Target = Preaborted
	var all []protocols.NodeID
	for _, told := range l.Reports {
		all = append(all, told.From)
		if r := &told.Report; r.Attempt > latest {
			latest, l.Target = r.Attempt, r.State
		}
	}
	l.Reached = nil
	n.move(l, all, out)
}

// startPredeciding asks the given processes to move to the leader's target state, and decides at
// once if enough processes are in that state already.
func (n *Node) move(l *Lead, nodes []protocols.NodeID, out *protocols.Effects) {
	slices.Sort(nodes)
	l.Group = nodes
	n.enter(l, Moving, nodes, out)
	n.proceed(l, out)
}

// quorum returns the number of processes, in a cohort of the given size, that must be in the state
// target before the leader may decide.
func (s *Settings) quorum(target State, size int) int {
	commit := size/2 + 1
	if s.CommitQuorum > 0 && s.Termination == terminationQuorum {
		commit = min(s.CommitQuorum, size)
	}
	if target == Precommitted || s.Termination == terminationE3PC {
		return commit
	}
	return size + 1 - commit
}

// onPredecideTimeout handles a timeout on the acknowledgements of PreCommit or PreAbort, and
// reports whether the phase has ended. Simple termination commits without the silent processes.
// With quorums, a backup coordinator abandons its ballot and the original coordinator keeps
// retrying.
func (n *Node) onSilent(l *Lead, out *protocols.Effects) bool {
	if n.Settings.Termination == terminationSimple {
		// The silent processes count as failed, but the leader's own precommit must be durable.
		if slices.Contains(l.Awaited, n.Self) {
			return false
		}
		n.conclude(l, resource.Commit, out)
		return true
	}
	if n.Coordinates(l.Transaction) && l.Ballot == first(l.Transaction) {
		return false
	}
	n.stuck(l, noQuorum, out)
	return true
}

// abandonBallot emits a Stuck note with the given reason and stops leading. The process starts a
// new ballot at its next timeout.
func (n *Node) stuck(l *Lead, why string, out *protocols.Effects) {
	out.Note(protocols.Note{Kind: Stuck, Term: uint64(l.Ballot), Slot: uint64(l.Transaction), Text: why})
	if p := n.Processes.Find(l.Transaction); p != nil {
		p.Late.GiveUp(l.Ballot)
	}
	n.giveUp(l, out)
}

// stopLeading ends the node's ballot. The original coordinator keeps an idle leader, because it
// must still announce the decision.
func (n *Node) giveUp(l *Lead, out *protocols.Effects) {
	if n.Coordinates(l.Transaction) {
		n.enter(l, Deposed, nil, out)
	} else {
		n.Leads.Drop(l.Transaction, txnmanager.TimerLead, out)
	}
}
