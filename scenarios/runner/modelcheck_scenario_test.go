package runner

import (
	"context"
	"slices"
	"testing"

	"quorumlab/checker/explore"
	"quorumlab/checker/explore/nodes"
	"quorumlab/checker/property"
	"quorumlab/checker/verdict"
	"quorumlab/scenarios/spec"
)

// parseModel returns the model for the only run of a scenario document, with the given settings.
func parseModel(t *testing.T, document string, set map[string]string) (*nodes.Model, error) {
	t.Helper()
	lab := newTestLab(t)
	scenario := parseScenario(t, lab, "name: test\n"+document)
	entry, err := lab.ScenarioModel(scenario, &scenario.Runs[0], "")
	if err != nil {
		t.Fatal(err)
	}
	model, _, err := entry.Build(set)
	if err != nil {
		return nil, err
	}
	return model.(*nodes.Model), nil
}

// searchScenario searches the model of a run with its default settings, and returns the model and
// the result.
func searchScenario(t *testing.T, lab *Runner, scenario *spec.Scenario, run *spec.Run) (explore.Model, *explore.Result) {
	t.Helper()
	entry, err := lab.ScenarioModel(scenario, run, "")
	if err != nil {
		t.Fatal(err)
	}
	model := buildModel(t, entry, nil)
	r := searchModel(t, model, explore.Options{Workers: 1, MaxStates: 200_000})
	return model, r
}

// TestCheckBuiltinScenarios checks the verdicts and counterexample lengths for some built-in
// scenarios, and that the simulator can repeat each counterexample.
func TestCheckBuiltinScenarios(t *testing.T) {
	lab := newTestLab(t)
	for _, test := range []struct {
		scenario, run string
		violated      string // "": all holds
		steps         int
	}{
		{"zab-partition", "three-nodes", "", 0},
		{"cap-partition", "stale-answer", "linearizable", 2},
		{"cap-partition", "no-answer", "", 0},
		{"2pc-coordinator-crash", "undecided", "", 0},
		{"mysql-ab", "weak", "linearizable", 2},
		{"paxos-late-ballots", "main", "", 0},
	} {
		scenario := loadBuiltin(t, test.scenario)
		run, err := findRun(scenario, test.run)
		if err != nil {
			t.Fatal(err)
		}
		model, r := searchScenario(t, lab, scenario, run)
		if !r.IsComplete() {
			t.Errorf("%s %s: not all was explored", test.scenario, test.run)
		}
		for i, checked := range lab.CheckFindings(run, r.Findings)[:len(r.Findings)] {
			f := &r.Findings[i]
			if f.Property.CheckedOnSuffixes && checked.AsExpected {
				continue // TestSuffixes
			}
			if !checked.AsExpected || (f.Verdict == verdict.Violated) != (f.Property.Name == test.violated) {
				t.Errorf("%s %s: %+v", test.scenario, test.run, checked)
			}
			if f.Verdict != verdict.Violated {
				continue
			}
			if len(f.Path.Steps) != test.steps {
				t.Errorf("%s %s: %s in %d steps, want %d", test.scenario, test.run, f.Property.Name, len(f.Path.Steps), test.steps)
			}
			if err := model.(*nodes.Model).Replay(f.Path); err != nil {
				t.Errorf("%s %s: %v", test.scenario, test.run, err)
			}
		}
	}
}

// TestConservationWithoutAccounts checks that the sum of all balances is checked although some
// nodes have no accounts.
func TestConservationWithoutAccounts(t *testing.T) {
	lab := newTestLab(t)
	scenario := loadBuiltin(t, "tcc")
	for i, want := range []verdict.Status{verdict.Violated, verdict.Holds} {
		_, r := searchScenario(t, lab, scenario, &scenario.Runs[i])
		found := func(f explore.Finding) bool { return f.Property.Name == "conservation" && f.Verdict == want }
		if !slices.ContainsFunc(r.Findings, found) {
			t.Errorf("%s: conservation is not %s: %+v", scenario.Runs[i].Name, want, r.Findings)
		}
	}
}

// TestCheckUsesExpectedModels checks that the history is checked against the models that the run
// expects, and that a property which the search cannot check gets the verdict unknown.
func TestCheckUsesExpectedModels(t *testing.T) {
	const document = `
name: test
protocol: primarybackup
parameters: {replication: async, takeover: timeout, takeover_after: 5}
cluster: {nodes: 2}
clients: [{name: left, at: n1}, {name: right, at: n2}]
workload:
  script:
    - {at: 6s, client: left, transaction: [{append: x, element: left}, {read: x}]}
    - {at: 9s, client: right, transaction: [{append: x, element: right}, {read: x}]}
timeline: [{at: 5s, partition: {isolate: n1}}]
expect: {all: {read-uncommitted: violated, sequential: holds}}
`
	lab := newTestLab(t)
	scenario := parseScenario(t, lab, document)
	_, r := searchScenario(t, lab, scenario, &scenario.Runs[0])
	want := map[string]verdict.Status{"read-uncommitted": verdict.Violated, "sequential": verdict.Unknown}
	for _, v := range lab.CheckFindings(&scenario.Runs[0], r.Findings) {
		if v.Property == property.Linearizable {
			t.Error("nobody asks anything but transactions on lists, and what was seen is called linearizable")
		}
		if judgement, asked := want[v.Property]; asked && judgement == v.Status && v.AsExpected == (judgement != verdict.Unknown) {
			delete(want, v.Property)
		}
	}
	for property, judgement := range want {
		t.Errorf("%s is not %s", property, judgement)
	}
}

// TestStartsAfterFaults checks that a node which is down at the start may restart, that a partition
// may heal, and that ac4 is not checked after a fault.
func TestStartsAfterFaults(t *testing.T) {
	for _, test := range []struct{ document, kind string }{
		{"protocol: quorumstore\ntimeline: [{at: 1s, crash: n1}]\ncheck: {from: 1s}", "restart"},
		{"protocol: quorumstore\ntimeline: [{at: 1s, partition: {isolate: n1}}]\ncheck: {from: 1s}", "heal"},
		{"protocol: twopc\ntimeline: [{at: 1s, crash: n2}]\ncheck: {from: 1s}", "restart"},
	} {
		model, err := parseModel(t, test.document, nil)
		if err != nil {
			t.Fatal(err)
		}
		r := searchModel(t, model, explore.Options{Workers: 1, MaxStates: 1000})
		if at := slices.Index(model.Kinds(), test.kind); r.StepsByKind[at] == 0 {
			t.Errorf("%s: %d times %s", test.document, r.StepsByKind[at], test.kind)
		}
		if explore.PropertyIndex(model, "ac4") >= 0 {
			t.Errorf("%s: ac4 is asked", test.document)
		}
	}
}

// TestStartsWithRequestInFlight checks that the simulator can repeat a path that starts while a
// request is in flight.
func TestStartsWithRequestInFlight(t *testing.T) {
	model, err := parseModel(t, `
protocol: zab
clients: [{at: n3, retry: all}]
workload: {script: [{at: 5s, write: x, value: a}]}
check: {from: 5s}
`, nil)
	if err != nil {
		t.Fatal(err)
	}
	r := searchModel(t, model, explore.Options{Workers: 1})
	at := slices.IndexFunc(r.Findings, func(f explore.Finding) bool { return f.Verdict == verdict.Reachable })
	if at < 0 {
		t.Fatal("no client is answered")
	}
	if err := model.Replay(r.Findings[at].Path); err != nil {
		t.Error(err)
	}
}

// TestTimelineControlsDeliveries checks that `deliver` and `fsync` entries complete a write in time
// although links and disks take half a minute.
func TestTimelineControlsDeliveries(t *testing.T) {
	lab := newTestLab(t)
	scenario := parseScenario(t, lab, `
name: test
protocol: primarybackup
cluster: {nodes: 2, tick: 30s}
links: {delay: 30s}
clients: [{at: n1, timeout: 20s}]
workload: {script: [{at: 1s, write: x, value: a}]}
timeline:
  - {at: 500ms, disk: all, slow: 30s}
  - {at: 2s, deliver: [n2 -> n1, n1 -> n2, n1 -> n2, n1 -> n2]}
  - {at: 3s, fsync: [n1, n2]}
  - {at: 4s, deliver: [n2 -> n1, n2 -> n1]}
until: 10s
expect: {main: {happens: [{operation: write, outcome: ok}]}}
`)
	report, err := lab.Run(context.Background(), scenario, Options{Seed: 1})
	if err != nil {
		t.Fatal(err)
	}
	if !report.Passed() {
		t.Errorf("%+v", report.Verdicts)
	}
}
