package threepc

import (
	"cmp"
	"slices"

	"quorumlab/protocols"
)

// terminateByQuorum lets a backup coordinator move the participants to Precommitted or Preaborted, if that can
// complete a quorum. Otherwise the transaction stays blocked.
func (n *Node) terminateByQuorum(l *Leader, out *protocols.Effects) {
	l.Target = n.chooseTarget(l)
	switch {
	case l.Target == "":
		n.abandonBallot(l, noQuorum, out)
	case n.Settings.Termination == terminationQuorum:
		l.InTarget = l.processesIn(l.Target)
		n.startPredeciding(l, l.processesIn(Waiting), out)
	default:
		latest := slices.MaxFunc(l.Reports, func(a, b ReceivedReport) int { return cmp.Compare(a.Report.LastAttempt, b.Report.LastAttempt) }).Report
		isLatest := latest.LastAttempt == 0 || latest.State == l.Target
		protocols.Assert(2*len(l.Reports) > len(l.Cohort) && isLatest, "a leader proposes the latest attempt that a majority reports")
		n.startPredeciding(l, slices.Concat(l.processesIn(Waiting), l.processesIn(Precommitted), l.processesIn(Preaborted)), out)
	}
}

// chooseTarget returns the state, Precommitted or Preaborted, for which the processes that have reported to l can
// form a quorum, or "". With termination=quorum no process ever switches between those two states, so only one of the
// two quorums can form (Skeen, "A quorum-based commit protocol", 1982).
func (n *Node) chooseTarget(l *Leader) State {
	if n.Settings.Termination == terminationE3PC {
		return n.chooseLatestAttempt(l)
	}
	waiting := len(l.processesIn(Waiting))
	precommitted := len(l.processesIn(Precommitted))
	switch {
	case precommitted > 0 && precommitted+waiting >= n.Settings.quorum(Precommitted, len(l.Cohort)):
		return Precommitted
	case len(l.processesIn(Preaborted))+waiting >= n.Settings.quorum(Preaborted, len(l.Cohort)):
		return Preaborted
	}
	return ""
}

// chooseLatestAttempt applies the rule of enhanced three-phase commit (Keidar and Dolev, 1998). It returns "" unless
// a majority has reported to l. Otherwise it returns the state that a process has entered in the highest ballot, or
// Preaborted if all are waiting. A process may switch sides, because a later ballot overrides earlier ones.
func (n *Node) chooseLatestAttempt(l *Leader) State {
	if len(l.Reports) < n.Settings.quorum(Precommitted, len(l.Cohort)) {
		return ""
	}
	latest := Ballot(0)
	target := Preaborted
	for _, received := range l.Reports {
		if r := &received.Report; r.LastAttempt > latest {
			latest = r.LastAttempt
			target = r.State
		}
	}
	return target
}

// startPredeciding begins the last round before the decision in three-phase commit. It asks the
// given nodes to precommit or to preabort, as l.Target says, and decides at once if enough
// participants are in that state already. l is this node's state as the transaction's coordinator
// or backup coordinator.
func (n *Node) startPredeciding(l *Leader, nodes []protocols.NodeID, out *protocols.Effects) {
	slices.Sort(nodes)
	l.Group = nodes
	n.enterPhase(l, Predeciding, nodes, out)
	n.decideIfReady(l, out)
}

// quorum returns the size of the commit quorum if target is Precommitted, and of the abort quorum
// if target is Preaborted. That many participants must be in the state target before the
// transaction may be decided. cohortSize is the number of nodes that must agree on the decision.
func (s *Settings) quorum(target State, cohortSize int) int {
	commit := cohortSize/2 + 1
	if s.CommitQuorum > 0 && s.Termination == terminationQuorum {
		commit = min(s.CommitQuorum, cohortSize)
	}
	if target == Precommitted || s.Termination == terminationE3PC {
		return commit
	}
	return cohortSize + 1 - commit
}

// isForcingBallot reports whether a backup coordinator of E3PC still waits for its own report, which shows that its
// ballot is on its disk. Until then it polls nobody else: after a crash it would lead the same ballot again, perhaps
// with the opposite proposal.
func (n *Node) isForcingBallot(l *Leader) bool {
	return n.Settings.Termination == terminationE3PC && l.Phase == Polling && l.Ballot != 0 && slices.Contains(l.Unanswered, n.Self)
}
