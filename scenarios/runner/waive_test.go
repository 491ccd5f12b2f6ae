package runner

import (
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"

	"quorumlab/checker/expect"
	"quorumlab/checker/property"
	"quorumlab/checker/refine"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/spec"
)

// expectingEverything sets every field of spec.Expectation; TestNoExpectationIsDroppedSilently
// fails until a new field is added here.
const expectingEverything = `
name: everything
protocol: twopc
timeline: [{at: 2s, crash: n1}]
swarm: {faults: [crash]}
liveness: {within: 5s}
expect:
  all:
    linearizable: violated
    availability: {n1: 100%}
    waits: [{longest: "< 1s"}]
    in-doubt: {longest: "< 1s"}
    happens: [{operation: write, count: ">= 500"}]
`

func parseExpecting(t *testing.T, text string, overrides ...string) (*Runner, *spec.Scenario) {
	t.Helper()
	lab := newTestLab(t)
	scenario, err := lab.Parse("expecting.yaml", strings.NewReader(text), overrides...)
	if err != nil {
		t.Fatal(err)
	}
	return lab, scenario
}

func TestNoExpectationIsDroppedSilently(t *testing.T) {
	lab, scenario := parseExpecting(t, expectingEverything)
	section := &scenario.Runs[0].Expect
	section.Stats = []expect.Stat{{Name: expect.OKFraction, Bound: section.Availability[0].Bound}} // Only the scenario of a program may have these.
	for field, value := range reflect.ValueOf(*section).Fields() {
		name, path := field.Name, field.Index
		if value.IsZero() {
			t.Errorf("%s: add it to expectingEverything, and to waive", name)
			continue
		}
		run := scenario.Runs[0]
		run.Expect, run.Liveness = spec.Expectation{}, 0
		reflect.ValueOf(&run.Expect).Elem().FieldByIndex(path).Set(value)

		if listed := AllUnchecked(run, i18n.Plain("a test")); len(listed) != 1 {
			t.Errorf("%s: waive lists %v", name, listed)
		}
		required := spec.Scenario{Runs: []spec.Run{run}}
		spec.MarkRequired(&required, nil, []string{"expect.all={}"})
		if drawn := lab.Swarm(required.Runs[0], 1); !reflect.DeepEqual(drawn.Expect, run.Expect) || drawn.Unchecked != nil {
			t.Errorf("%s: it was given with --set, yet a swarm expects %+v", name, drawn.Expect)
		}
		for how, derived := range map[string]spec.Run{
			"swarm": lab.Swarm(run, 1), "torture": lab.SwarmInEpisodes(run, 1), "shrink": ExpectOnly(run, ""),
		} {
			if kept := reflect.DeepEqual(derived.Expect, run.Expect); kept == (len(derived.Unchecked) > 0) {
				t.Errorf("%s in %s: kept is %v, and %v is reported", name, how, kept, derived.Unchecked)
			}
		}
		explored := len(lab.UncheckedByExploration(run)) == 0
		exploration := lab.Exploration(&run)
		demanded := slices.ContainsFunc(slices.Collect(maps.Values(exploration.Expected())), func(e string) bool { return e != expect.Any })
		if explored != demanded {
			t.Errorf("%s in check: demanded is %v, and %v is reported", name, demanded, lab.UncheckedByExploration(run))
		}
	}
}

func TestRequireMarksOnlyWhatOverridesGave(t *testing.T) {
	_, original := parseExpecting(t, expectingEverything)
	for override, want := range map[string]int{
		"expect.main.happens=[{fault: crash}]":        1, // The file's own condition stands beside it.
		"expect.all.linearizable=violated":            1, // It is the same as in the file.
		"expect.all.in-doubt.longest=< 3s":            1,
		"expect.all={availability: {n2: 1%, n3: 1%}}": 2,
		"liveness.within=3s":                          1,
		"until=20s":                                   0,
	} {
		_, scenario := parseExpecting(t, expectingEverything, override)
		if spec.MarkRequired(scenario, original, []string{override}); len(scenario.Runs[0].Required) != want {
			t.Errorf("%s requires %q", override, scenario.Runs[0].Required)
		}
	}
}

func TestSectionsOfExpectHideOnlyWhatTheyReplace(t *testing.T) {
	const text = `{name: layers, protocol: zab, expect: {
		main: {linearizable: violated, availability: {n1: {read: 0%}}},
		all: {linearizable: holds, availability: {n1: {read: 100%, write: 100%}}}}}`
	_, scenario := parseExpecting(t, strings.ReplaceAll(text, "\n\t\t", " "))
	if e := scenario.Runs[0].Expect; e.Properties[property.Linearizable] != expect.Violated || len(e.Availability) != 2 {
		t.Errorf("the run expects %+v", e)
	}
	_, scenario = parseExpecting(t, strings.ReplaceAll(text, "\n\t\t", " "), "expect.all={linearizable: holds}")
	if e := scenario.Runs[0].Expect; e.Properties[property.Linearizable] != expect.Holds {
		t.Errorf("the run's own section hides --set: %+v", e)
	}
}

// An unnoticed rollback ends the refinement check, but does not erase a deviation that came before it.
func TestRollbackKeepsAnEarlierDeviation(t *testing.T) {
	text := scenarioHead("zab", 3) + "workload: {random: {rate: 5/s, until: 3s}}, timeline: [{at: 4s, disk: n1, older: 1s, unnoticed: true}]}"
	result := runScenario(t, text, Options{Seed: 1, Refine: true, SkipHash: true, Mutant: "zab-ack-before-durable"})
	if v := findVerdict(t, result, refine.Property, ""); !v.Fails() {
		t.Errorf("the refinement check %s", v.Status)
	}
}
