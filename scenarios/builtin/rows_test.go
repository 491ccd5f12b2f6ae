package builtin_test

import (
	"maps"
	"slices"
	"sync"
	"testing"

	"quorumlab/checker/effort"
	"quorumlab/checker/expect"
	"quorumlab/checker/explore"
	"quorumlab/checker/explore/nodes"
	"quorumlab/checker/verdict"
	"quorumlab/scenarios"
	"quorumlab/scenarios/builtin"
	"quorumlab/scenarios/spec"
	"quorumlab/sim/render"
)

// Every topic is demonstrated by a run that has expectations, and the rows are in the order of the
// topics.
func TestRows(t *testing.T) {
	rows, err := libraryRows()
	if err != nil {
		t.Fatal(err)
	}
	var shown []string
	for _, r := range rows {
		if shown = append(shown, r.Topic); r.Lesson == "" || len(r.Expected) == 0 {
			t.Errorf("%s, run %s, teaches %q of %s and expects %v", r.Scenario, r.Run, r.Lesson, r.Topic, r.Expected)
		}
	}
	if shown = slices.Compact(shown); !slices.Equal(shown, spec.TopicNames()) {
		t.Errorf("the library shows\n%q of\n%q", shown, spec.TopicNames())
	}
}

// If a run with a topic violates a property, the model checker must find a violation too, or say
// why it could not. The short test run explores few states, and only verifies that no such property
// is reported to hold.
func TestRowsExplored(t *testing.T) {
	lab, err := builtin.NewLab()
	if err != nil {
		t.Fatal(err)
	}
	rows, err := libraryRows()
	if err != nil {
		t.Fatal(err)
	}
	explored := map[[2]string]bool{}
	for _, row := range rows {
		scenario, err := lab.LoadBuiltin(row.Scenario)
		if err != nil {
			t.Fatal(err)
		}
		run := &scenario.Runs[slices.IndexFunc(scenario.Runs, func(r spec.Run) bool { return r.Name == row.Run })]
		violated := slices.DeleteFunc(slices.Sorted(maps.Keys(run.Expect.Properties)), func(property string) bool {
			return run.Expect.Properties[property] != expect.Violated
		})
		if explored[[2]string{row.Scenario, row.Run}] || len(violated) == 0 {
			continue
		}
		explored[[2]string{row.Scenario, row.Run}] = true
		entry, err := lab.ScenarioModel(scenario, run, "")
		if err != nil {
			t.Fatal(err)
		}
		// Small bounds come first: a search goes on long after it has found the violations.
		var missed []string
		complete := false
		for _, states := range []int{1_000, 2_000, 20_000, 200_000, 1_000_000, 5_000_000}[:effort.Of(1, 2, 6)] {
			if missed, complete = findMissedViolations(t, lab, entry, run, violated, states); missed == nil || complete {
				break
			}
		}
		if missed != nil && (complete || effort.Long()) {
			t.Errorf("%s, run %s: not violated are %v", row.Scenario, row.Run, missed)
		}
	}
}

// findMissedViolations explores at most the given number of states. It returns those of the given
// properties for which there is neither a violation nor an explanation, and whether the search was
// complete.
func findMissedViolations(t *testing.T, lab *scenarios.Lab, entry *explore.Definition, run *spec.Run, properties []string, states int) (missed []string, complete bool) {
	model, _, err := entry.Build(nil)
	if err != nil {
		t.Fatal(err)
	}
	r, err := explore.Run(t.Context(), model, explore.Options{Workers: 2, MaxStates: uint64(states)})
	if err != nil {
		t.Fatal(err)
	}
	verdicts := lab.CheckFindings(run, r.Findings)
	for _, property := range properties {
		at := slices.IndexFunc(verdicts, func(v verdict.Verdict) bool { return v.Property == property })
		why := render.English(verdicts[at].Detail)
		if at < len(r.Findings) && r.Findings[at].Verdict == verdict.Vacuous {
			why = render.English(model.(*nodes.Model).WhyVacuous(property))
		}
		if verdicts[at].Status != verdict.Violated && why == "" {
			missed = append(missed, property)
		}
	}
	return missed, r.IsComplete()
}

// libraryRows returns the rows of the built-in scenarios. Parsing those takes seconds, so the tests
// share the result.
var libraryRows = sync.OnceValues(func() ([]builtin.Row, error) {
	lab, err := builtin.NewLab()
	if err != nil {
		return nil, err
	}
	return builtin.Rows(lab)
})
