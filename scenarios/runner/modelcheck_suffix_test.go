package runner

import (
	"cmp"
	"strings"
	"testing"

	"quorumlab/checker/explore"
	"quorumlab/checker/property"
	"quorumlab/checker/verdict"
	"quorumlab/scenarios/internal/nemesis"
	"quorumlab/scenarios/spec"
)

// TestSuffixes checks that properties which need real time are checked on simulated suffixes, and
// that a violation comes with the fewest explored steps.
func TestSuffixes(t *testing.T) {
	const pair = `
name: pair
cluster: {nodes: 2}
clients: [{name: left, at: n1}, {name: right, at: n2}]
workload: {script: [{at: 6s, client: left, write: x, value: a}, {at: 6s, client: right, write: y, value: b}]}
timeline: [{at: 5s, crash: n1}, {at: 7s, restart: n1}]
until: 15s
expect: {all: {linearizable: any, convergence: holds}}
`
	const sessions = "protocol: primarybackup\nparameters: {sessions: replicated}\napplications: {web: 2}"
	lab := newTestLab(t)
	for _, test := range []struct {
		scenario, run, property string
		set                     map[string]string
		want                    verdict.Status
		steps                   int
	}{
		{pair + "protocol: quorumstore\nparameters: {n: 2, r: 1, w: 1}", "", property.Convergence, map[string]string{"idle": "0", "clients": "1"}, verdict.Holds, 0},
		{strings.NewReplacer("at: n", "at: web", "crash: n", "crash: web", "restart: n", "restart: web").Replace(pair) + sessions, "", property.Convergence, nil, verdict.Violated, 0},
		{"web-sessions", "sticky", property.Lost, nil, verdict.Violated, 1},
		{"web-sessions", "synchronous", property.Lost, map[string]string{"idle": "0"}, verdict.Holds, 0},
		{"web-sessions", "synchronous", property.Lost, map[string]string{"idle": "0", "endings": "3"}, verdict.Unknown, 0},
		{"web-sessions", "synchronous", property.Lost, map[string]string{"idle": "0", "endings": "0"}, "", 0},
		{"primarybackup-failover", "sync", property.Lost, map[string]string{"idle": "0", "cuts": "0", "clients": "1"}, verdict.Holds, 0}, // A write that is not yet applied does not count as lost.
		{"scheduled-jobs", "crontab", "job", nil, verdict.Violated, 2},
		{"configuration", "cut", "versions-fresh", map[string]string{"endings": "5"}, verdict.Violated, 0},
		{"configuration", "diamond", "versions-fresh", map[string]string{"idle": "1"}, verdict.Holds, 0},
		{"configuration", "long-poll", "waits of learned after published", map[string]string{"idle": "0", "endings": "8"}, verdict.Violated, 1},
		{"overload", "wait", "availability of side users", nil, verdict.Violated, 0},
		{"overload", "plain", "availability of side users, writes", map[string]string{"clients": "1"}, verdict.Holds, 0},
		{"locks", "row", property.LockAvailable, map[string]string{"crashes": "1", "hints": "all"}, verdict.Violated, 5},
	} {
		scenario, err := lab.LoadBuiltin(test.scenario)
		if test.run == "" {
			scenario, err = lab.Parse("pair.yaml", strings.NewReader(test.scenario))
		}
		if err != nil {
			t.Fatal(err)
		}
		run, err := findRun(scenario, cmp.Or(test.run, "main"))
		if err != nil {
			t.Fatal(err)
		}
		entry, err := lab.ScenarioModel(scenario, run, "")
		if err != nil {
			t.Fatal(err)
		}
		model := buildModel(t, entry, test.set)
		r := searchModel(t, model, explore.Options{Workers: 1, MaxStates: 50_000})
		name := scenario.Name + " " + run.Name + ", " + test.property
		at := explore.PropertyIndex(model, test.property)
		if at < 0 {
			if checked := lab.CheckFindings(run, r.Findings)[len(r.Findings):]; test.want != "" || !checked[0].Detail.Has("model.no-suffixes") {
				t.Errorf("%s is not checked: %+v", name, checked)
			}
			continue
		}
		f := r.Findings[at]
		if f.Verdict != test.want {
			t.Errorf("%s: %s after %d endings, want %s", name, f.Verdict, r.Suffixes, test.want)
		}
		if f.Path == nil {
			continue
		}
		reason := model.DescribeViolation(f.Path, test.property)
		if len(f.Path.Steps) != test.steps || !reason.Has("model.violation.in-suffix") || !explore.Demonstrates(model, f.Path, at) {
			t.Errorf("%s: violated in %d steps, want %d: %s", name, len(f.Path.Steps), test.steps, reason)
		}
	}
}

// TestSearchPlan checks that the pause of an application is reported as omitted, and that a suffix
// does not restart a node which the scenario leaves down.
func TestSearchPlan(t *testing.T) {
	scenario := parseScenario(t, newTestLab(t), `
{name: pause, protocol: primarybackup, applications: {lock: [ann]}, cluster: {nodes: [db]}, until: 9s,
 timeline: [{at: 1s, pause: ann, for: 5s}, {at: 2s, crash: [db, ann]}, {at: 3s, restart: ann}]}`)
	run := &scenario.Runs[0]
	if left := UnexploredFaults(run, "0s"); len(left) != 1 || !left[0].Has("nemesis.omitted.entry") {
		t.Errorf("not explored: %q", left)
	}
	for _, entry := range nemesis.PlanSearch(run, 0).Timeline {
		if restart, ok := entry.Action.(spec.Restart); ok && restart.Node.Node == 1 {
			t.Error("the database is restarted")
		}
	}
}
