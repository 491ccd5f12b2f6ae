package labcmd

import (
	"maps"
	"slices"

	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios"
	"quorumlab/tui/command/internal/labcli"
)

// printSweepGoals prints how many runs of a sweep have reached each goal, and the first of them.
func (l *lab) printSweepGoals(report *scenarios.SweepReport) {
	for _, key := range slices.Sorted(maps.Keys(report.Goals)) {
		g := report.Goals[key]
		runs := labcli.Count("command.count.runs", g.Runs)
		if g.Reached == 0 {
			l.PrintWithSymbol(labcli.GoalSymbol(verdict.Unreachable), i18n.Plain(key), i18n.New("state.goal-in-no-run", "Runs", runs))
			continue
		}
		first := i18n.New("command.sweep.failed-in-generated", "Name", generatedPrefix+g.First.Protocol, "Seed", g.First.Seed)
		if g.First.Protocol == "" {
			first = i18n.New("command.sweep.failed-in", "Scenario", g.First.Scenario, "Run", g.First.Run, "Seed", g.First.Seed, "Faults", describeMode(g.First.Mode))
		}
		l.PrintWithSymbol(labcli.GoalSymbol(verdict.Reachable), i18n.Plain(key), i18n.New("state.goal-in-runs", "Reached", g.Reached, "Runs", runs, "First", first))
	}
}

// printGoal prints a path to the goal report.Properties[index], or says that the search has found none.
func (c *checkPrinter) printGoal(report *checkReport, index int) {
	l, f, v := c.lab, &report.Findings[index], &report.Properties[index]
	status := i18n.New("state.goal-unreachable")
	if f.Verdict != verdict.Unreachable {
		status = c.describeStatus(report, index)
	}
	l.PrintWithSymbol(labcli.GoalSymbol(f.Verdict), i18n.Plain(v.Property), i18n.New("verdict.with-detail", "Text", status, "Detail", v.Statement))
	l.PrintDetail(v.Detail)
	l.printSteps(v.Run, 0)
}
