package zookeeper

import (
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/internal/ordered"
)

// The budget of a request travels in its log entry, so every replica refuses the same requests, also when
// it replays the log or is configured differently. Entries before the first budget are executed whatever they
// cost, as the version that wrote them did.
//
// That version stops at an entry with a budget. A leader therefore writes none until every server of the
// ensemble has reported that it accepts them. The tree remembers the first, so that the budget stays in
// force when servers are down later. The sessions that are promised to unauthenticated clients came with the same
// version, and begin at the same entry.

// AcceptsBudget is a server's report to the leader that it can execute a tree.BudgetedBatch.
type AcceptsBudget struct{}

// hasBudget reports whether the batches that this server proposes have a budget.
func (s *Server) hasBudget() bool {
	return s.Options.Budget > 0 && (s.IsBudgetAgreed || s.tree().HasBudget())
}

// upgradeTicks is how long after the election a server expects the budget. If it has not come by then, some
// server is of an earlier version.
const upgradeTicks = 10

// awaitBudget repeats this server's report at each tick, until the tree has a budget.
func (s *Server) awaitBudget(now time.Duration, out *protocols.Effects) {
	if s.Options.Budget > 0 && !s.tree().HasBudget() {
		s.TicksWithoutBudget = min(s.TicksWithoutBudget+1, upgradeTicks)
	}
	s.reportBudget(now, out)
}

// expectsBudget reports whether the tree has no budget yet, but may get one in a moment: because the
// ensemble is about to agree on it, or because no probe sent after since has shown that the tree is current.
func (s *Server) expectsBudget(since time.Duration) bool {
	if s.Options.Budget == 0 || s.tree().HasBudget() {
		return false
	}
	return s.TicksWithoutBudget < upgradeTicks || s.LeaderConfirmedAt <= since
}

// reportBudget tells the leader, which may be this server, that this server accepts budgets.
func (s *Server) reportBudget(now time.Duration, out *protocols.Effects) {
	switch {
	case s.Options.Budget == 0 || s.Leader == 0 || s.tree().HasBudget():
	case s.Leader == s.Self:
		s.agreeOnBudget(now, out)
	default:
		out.Send(s.Leader, AcceptsBudget{})
	}
}

// agreeOnBudget puts the budget in force if no server's report is missing. An empty batch tells the others.
func (s *Server) agreeOnBudget(now time.Duration, out *protocols.Effects) {
	isMissing := func(id protocols.NodeID) bool { return id != s.Self && !s.BudgetReports[id] }
	if slices.ContainsFunc(s.Members, isMissing) || slices.ContainsFunc(s.currentServers(), isMissing) { // The first is cheap.
		return
	}
	s.IsBudgetAgreed = true
	if s.Leader == s.Self && s.hasBudget() && !s.tree().HasBudget() {
		s.proposeBatch(now, nil, out)
	}
}

// currentServers returns the voters, the observers in the ensemble's configuration, and the connected
// servers, some more than once. s.Servers also has those that have left for good, and will never report.
func (s *Server) currentServers() []protocols.NodeID {
	servers := slices.Concat(s.Members, ordered.Keys(s.BudgetReports))
	for _, spec := range s.wantedConfig() {
		isInFile := slices.ContainsFunc(s.Options.Specs, func(own ServerSpec) bool { return own.ID == spec.ID })
		if isInFile || s.Options.AddsServers {
			servers = append(servers, spec.ID)
		}
	}
	return servers
}

// expectBudgetReport records that a server is connected, so that the budget waits for its report.
func (s *Server) expectBudgetReport(from protocols.NodeID) {
	if s.Options.Budget > 0 && !s.tree().HasBudget() && !s.BudgetReports[from] {
		put(&s.BudgetReports, from, false)
	}
}
