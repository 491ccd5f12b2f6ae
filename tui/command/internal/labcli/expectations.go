package labcli

import (
	"slices"
	"strings"

	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/spec"
)

// MarkRequiredExpectations marks as required each expected result of scenario that the user gave
// with --set. A command must check a required expectation or refuse to run; it may not skip it.
func (e *Env) MarkRequiredExpectations(scenario *spec.Scenario, sets []string) {
	if !slices.ContainsFunc(sets, spec.OverridesExpectation) {
		return
	}
	text, others := scenario.Text, slices.DeleteFunc(slices.Clone(sets), spec.OverridesExpectation)
	original, _ := e.Parse(scenario.Name, strings.NewReader(text), others...) // The scenario may be invalid without those overrides; original is then nil.
	spec.MarkRequired(scenario, original, sets)
}

// PrintUnchecked says which of a scenario's expected results were not checked, and why. It prints
// one paragraph for each run of the scenario and reason. If withRuns is true, each paragraph begins
// with the run's name.
func (e *Env) PrintUnchecked(unchecked []spec.Unchecked, withRuns bool) {
	for len(unchecked) > 0 {
		first := unchecked[0]
		var group []i18n.Message
		unchecked = slices.DeleteFunc(slices.Clone(unchecked), func(u spec.Unchecked) bool {
			same := u.Run == first.Run && u.Reason.Equal(first.Reason)
			if same {
				group = append(group, i18n.First(u.Description, i18n.Plain(u.Expectation)))
			}
			return same
		})
		text := i18n.New("command.not-checked", "Expectations", i18n.Clauses(group...), "Reason", first.Reason)
		if first.Reason.Has("run.unchecked.model-moves-faults") || first.Reason.Has("run.unchecked.model-moves-requests") { // These get a verdict, which cannot fail the check.
			text = i18n.New("command.not-required", "Expectations", i18n.Clauses(group...), "Reason", first.Reason)
		}
		if withRuns {
			text = i18n.New("command.labelled", "Label", first.Run, "Text", text)
		}
		e.PrintParagraph(text)
	}
}
