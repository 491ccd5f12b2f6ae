package labcmd

import (
	"slices"
	"strings"

	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
	"quorumlab/sim/render"
	"quorumlab/tui/command/internal/cli"
)

// requireExpectations marks the expectations of a scenario that come from --set.
func (l *lab) requireExpectations(scenario *spec.Scenario, p *played) {
	if !slices.ContainsFunc(p.sets, runner.OverridesExpectation) {
		return
	}
	text, others := scenario.Text, slices.DeleteFunc(slices.Clone(p.sets), runner.OverridesExpectation)
	original, _ := l.Parse(scenario.Name, strings.NewReader(text), others...) // It may be invalid without them, and is nil then.
	runner.MarkRequired(scenario, original, p.sets)
}

// refuseUnplayedExpectations returns a usage error if --set gave an expectation only to runs that
// are not among those played.
func refuseUnplayedExpectations(all, played []spec.Run) error {
	for _, run := range all {
		for _, expectation := range run.Required {
			if !slices.ContainsFunc(played, func(r spec.Run) bool { return slices.Contains(r.Required, expectation) }) {
				return cli.UsageError("set it for a run that is played, or for all", "--set expects %q of the run %s, which is not played", expectation, run.Name)
			}
		}
	}
	return nil
}

// printUnchecked says which expectations were not checked, with one paragraph for each run and reason.
// The runs are named if withRuns is true.
func (l *lab) printUnchecked(unchecked []spec.Unchecked, withRuns bool) {
	for len(unchecked) > 0 {
		first := unchecked[0]
		var group []string
		unchecked = slices.DeleteFunc(slices.Clone(unchecked), func(u spec.Unchecked) bool {
			same := u.Run == first.Run && u.Reason.Equal(first.Reason)
			if same {
				group = append(group, u.Expectation)
			}
			return same
		})
		lead := ""
		if withRuns {
			lead = first.Run + ": "
		}
		cli.PrintParagraph(l.Out, "  ", "      ", l.Say(lead+"not checked: "+strings.Join(group, "; ")+" — "+render.English(first.Reason)))
	}
}

// uncheckedByReport lists what the scenario of `report --scenario` expects.
func (l *lab) uncheckedByReport(flags reportFlags) (unchecked []spec.Unchecked, err error) {
	if flags.scenario == "" {
		return nil, nil
	}
	scenario, err := l.scenario(flags.scenario, &played{})
	if err != nil {
		return nil, err
	}
	for _, run := range scenario.Runs {
		unchecked = append(unchecked, runner.AllUnchecked(run, i18n.Plain("a report only measures; `quorumlab sweep` checks expectations"))...)
	}
	return unchecked, nil
}
