package scenarios_test

import (
	"slices"
	"strings"
	"testing"

	"quorumlab/checker/explore"
	"quorumlab/checker/explore/nodes"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios"
	"quorumlab/sim/render"
)

// checkRaftWrite model-checks one write to a Raft cluster, starting at 6s. extra is YAML that is
// added to the scenario, and maxStates limits the search unless it is 0.
func checkRaftWrite(t *testing.T, extra string, maxStates uint64) *scenarios.CheckResult {
	t.Helper()
	lab := newLab(t)
	scenario := parseScenario(t, lab, `
name: write
protocol: raft
clients: [{name: a, retry: all}]
workload: {script: [{at: 9s, client: a, write: x, value: v}]}
until: 14s
check: {from: 6s, timers: 0, idle: 0, crashes: 0}
`+extra)
	result, err := lab.Check(t.Context(), scenario, scenarios.CheckOptions{Search: explore.Options{Workers: 1, MaxStates: maxStates}})
	if err != nil {
		t.Fatalf("%s: %v", extra, err)
	}
	return result
}

// TestCheckAccountsForEveryFault checks that a fault which is active at or after the start of the
// search appears in the bounds or among the omitted faults, and that an ended fault does not.
func TestCheckAccountsForEveryFault(t *testing.T) {
	for _, test := range []struct {
		extra, id string
		want      bool
	}{
		{"timeline: [{at: 5999ms, links: {loss: 100%}}]", "model.bound.drops", true},
		{"timeline: [{at: 5999ms, links: {corrupt: 100%}}]", "model.bound.drops", true},
		{"timeline: [{at: 7s, links: {corrupt: 100%}}]", "model.bound.drops", true},
		{"timeline: [{at: 4s, links: {loss: 10%}, for: 1s}]", "model.bound.drops", false},
		{"links: {between: [{from: n1, to: n2, duplicate: 5%}]}", "model.bound.duplicates", true},
		{"timeline: [{at: 5s, flap: {isolate: n1}, every: 300ms, for: 5s}]", "model.bound.partitions", true},
		{"timeline: [{at: 5s, flap: {bridge: n1}, every: 300ms, for: 5s}]", "nemesis.omitted.entry", true},
		{"timeline: [{at: 4s, flap: {isolate: n1}, every: 300ms, for: 1s}]", "model.bound.partitions", false},
		{"timeline: [{at: 5s, clock: n1, drift: 2%}]", "model.bound.skew", true},
		{"timeline: [{at: 5s, pause: [n1, n2, n3]}]", "model.start.paused", true},
		{"timeline: [{at: 5s, slow: n1, by: 5ms}]", "model.start.slow-nodes", true},
		{"timeline: [{at: 4s, slow: n1, by: 5ms, for: 1s}]", "model.start.slow-nodes", false},
		{"timeline: [{at: 5s, disk: n1, slow: 5ms}]", "model.start.slow-disks", true},
		{"", "model.bound.datagrams-or-never", true},
	} {
		result := checkRaftWrite(t, test.extra, 5)
		reported := slices.Concat(result.Bounds, result.OmittedFaults)
		if got := slices.ContainsFunc(reported, func(m i18n.Message) bool { return m.Has(test.id) }); got != test.want {
			t.Errorf("%s: %s is reported: %t, want %t", test.extra, test.id, got, test.want)
		}
	}
}

func TestCheckCountsNestedTypesAsUsed(t *testing.T) {
	gaps := checkRaftWrite(t, "", 0).Unexplored
	at := slices.IndexFunc(gaps, func(gap nodes.Gap) bool { return gap.Kind == "types" })
	if at < 0 {
		t.Fatalf("the gaps %v lack the unused types", gaps)
	}
	if text := render.English(gaps[at].Text); strings.Contains(text, "Command") || !strings.Contains(text, "InstallSnapshot") {
		t.Errorf("got %q, want InstallSnapshot but not Command, which log entries contain", text)
	}
}

func TestIncompleteCheckListsOnlyWhatItsBudgetsRuleOut(t *testing.T) {
	var kinds []string
	for _, gap := range checkRaftWrite(t, "timeline: [{at: 7s, links: {duplicate: 5%}}]", 1).Unexplored {
		kinds = append(kinds, gap.Kind)
	}
	if !slices.Contains(kinds, "crash") || slices.Contains(kinds, "duplicate") || slices.Contains(kinds, "types") {
		t.Errorf("the gaps are %v, want crash, but neither duplicate nor types", kinds)
	}
}
