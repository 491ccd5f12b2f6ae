package runner

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"quorumlab/checker/property"
	"quorumlab/checker/verdict"
	"quorumlab/scenarios/internal/nemesis"
	"quorumlab/scenarios/spec"
	"quorumlab/sim/trace"
)

// anchoredHead is a scenario without its timeline, in which n3 becomes Raft's leader and commits one
// write. All links take 10 ms, so many events share an instant.
const anchoredHead = `
name: anchored
protocol: raft
links: {delay: 10ms}
clients: [{name: a, at: n1}]
workload: {script: [{at: 3s, client: a, write: x, value: A}]}
until: 5s
timeline:
`

// staleReadHead is a scenario without its timeline, in which b reads a stale value from a backup if
// the nodes are partitioned from 1s on.
const staleReadHead = `
name: stale
protocol: primarybackup
parameters: {replication: async, reads: local}
cluster: {nodes: 2}
clients: [{name: a, at: n1}, {name: b, at: n2}]
initial: {x: old}
workload: {script: [{at: 2s, client: a, write: x, value: new}, {at: 3s, client: b, read: x}, {at: 4s, client: a, read: x}]}
until: 5s
expect: {all: {linearizable: violated}}
timeline:
- {at: 1s, partition: {isolate: n2}}
`

// playTimeline executes a scenario whose timeline ends with the given entries.
func playTimeline(t *testing.T, head string, options Options, entries ...string) *Result {
	t.Helper()
	lab := newTestLab(t)
	scenario := parseScenario(t, lab, head+"- "+strings.Join(entries, "\n- "))
	if rendered, err := lab.Parse("rendered", strings.NewReader(spec.Render(scenario))); err != nil || spec.Render(rendered) != spec.Render(scenario) {
		t.Errorf("the scenario changes when it is rendered and parsed: %v", err)
	}
	options.Seed = 1
	result, err := lab.Execute(t.Context(), scenario, &scenario.Runs[0], options)
	if err != nil {
		t.Fatal(err)
	}
	return result
}

// timelineStatus returns the status of a result's verdict on its timeline, or "" if it has none.
func timelineStatus(result *Result) verdict.Status {
	if i := slices.IndexFunc(result.Verdicts, func(v verdict.Verdict) bool { return v.Property == property.Timeline }); i >= 0 {
		return result.Verdicts[i].Status
	}
	return ""
}

// Each case is a timeline whose last entry fails for the given reason, or which holds.
func TestTimelineVerdict(t *testing.T) {
	const start, done = "{at: 3s, say: s}", "{on: {return: a}, say: s, "
	for name, c := range map[string]struct {
		entries []string
		reason  string
	}{
		"write": {[]string{
			start,
			"{on: {invoke: a, operation: write, value: A}, say: s, never: {fsync: any}}",
			"{on: {send: AppendEntries, with: {Entries: A, Term: 1}}, say: s, state: {n2: {role: follower, log: [no-op], committed: 1}}}",
			done + "shows: [{fsync: any, count: 2}, {note: delivered, slot: 2, term: 1}], state: {n3: {role: leader, term: 1, log: [no-op, A], terms: [1, 1], data: {x: A}}}}",
		}, ""},
		"crash and restart": {[]string{
			start, "{on: {receive: AppendEntries, node: n2}, crash: n2}", "{on: {crash: n2}, say: s, state: {n2: {status: down}}}",
			"{on: {lose: AppendEntries, to: n2}, restart: n2}", "{say: s, shows: {restart: n2}, never: {restart: n1}}",
		}, ""},
		"boot is no restart": {[]string{"{on: {restart: any}, say: s}"}, "timeline.instead.nothing"},
		"other field":        {[]string{"{on: {send: AppendEntries, with: {Entries: B}}, say: s}"}, "timeline.instead.only"},
		"other type":         {[]string{"{on: {lose: AppendEntries}, say: s}"}, "timeline.never-came"},
		"other outcome":      {[]string{"{on: {return: a, outcome: fail}, say: s}"}, "timeline.never-came"},
		"too few":            {[]string{"{on: {invoke: a, count: 2}, say: s}"}, "timeline.instead.only"},
		"before its time":    {[]string{"{at: 4s, on: {invoke: a}, say: s}"}, "timeline.instead.earlier"},
		"event is used once": {[]string{"{on: {invoke: a}, say: s}", "{on: {invoke: a}, say: s}"}, "timeline.never-came"},
		"shown later":        {[]string{"{on: {invoke: a}, say: s, shows: {return: a}}"}, "timeline.instead.later"},
		"shown earlier":      {[]string{start, done + "shows: {note: leading}}"}, "timeline.instead.earlier"},
		"never":              {[]string{start, done + "never: {send: AppendEntries}}"}, "timeline.happened"},
		"wrong role":         {[]string{done + "state: {n2: {role: leader}}}"}, "timeline.wrong-state"},
		"wrong log":          {[]string{done + "state: {n3: {log: []}}}"}, "timeline.wrong-state"},
		"wrong data":         {[]string{done + "state: {n3: {data: {x: B}}}}"}, "timeline.wrong-state"},
		"overtaken":          {[]string{"{on: {return: a}, say: s}", "{at: 2s, say: s}"}, "timeline.too-early"},
	} {
		t.Run(name, func(t *testing.T) {
			result := playTimeline(t, anchoredHead, Options{}, c.entries...)
			want, valid := verdict.Holds, len(c.entries)
			if c.reason != "" {
				want, valid = verdict.Violated, valid-1
			}
			p := result.Playback
			if timelineStatus(result) != want || p.ValidEntries != valid || c.reason != "" && !p.Failure.Has(c.reason) {
				t.Errorf("the timeline is %q with %d valid entries: %v", timelineStatus(result), p.ValidEntries, p.Failure)
			}
			if c.reason != "" && len(slices.DeleteFunc(slices.Clone(result.Events), func(e Event) bool { return !e.IsNarration() })) != valid {
				t.Errorf("the event log has narration that is not true: %v", result.Events)
			}
		})
	}
}

// A fault that waits for an event comes before the other events of the same instant, and the cause
// and the effects of one step can each have a stop.
func TestEntriesFollowTheirStep(t *testing.T) {
	result := playTimeline(t, anchoredHead, Options{},
		"{at: 3s, on: {receive: AppendEntries, with: {Entries: A}}, say: s}", "{on: {send: AppendReply}, say: s}",
		"{on: {receive: AppendReply}, say: s}", "{on: {note: delivered}, say: s}", "{crash: [n1, n2]}", "{say: s, never: {receive: AppendReply}}")
	f := result.Playback.Firings
	if timelineStatus(result) != verdict.Holds || f[4].Step != f[3].Step || f[5].Step != f[3].Step+1 || f[6].Step != f[3].Step+2 {
		t.Errorf("the entries fired at %+v: %v", f, result.Playback.Failure)
	}
	f = playTimeline(t, anchoredHead, Options{}, "{on: {note: leading}, say: s}", "{on: {send: AppendEntries}, say: s}", "{on: {send: AppendEntries}, say: s}").Playback.Firings
	if f[0].Step != f[1].Step || f[2].Step <= f[1].Step {
		t.Errorf("the entries fired at %+v", f)
	}
}

// Narration can wait for a violation, and its claims refer to the step of that violation.
func TestNarrationWaitsForViolation(t *testing.T) {
	const waits = "{on: {violation: linearizable}, say: s, shows: {return: b, value: old}, never: {invoke: a, operation: read}, state: "
	result := playTimeline(t, staleReadHead, Options{}, waits+"{n1: {data: {x: new}}}}", "{on: {return: a, value: new}, say: s}")
	f := result.Playback.Firings
	if timelineStatus(result) != verdict.Holds || f[1].Step != result.Verdicts[0].Step || f[2].Step <= f[1].Step {
		t.Errorf("the entries fired at %+v: %v", f, result.Playback.Failure)
	}
	if result := playTimeline(t, staleReadHead, Options{}, waits+"{n1: {data: {x: old}}}}"); !result.Playback.Failure.Has("timeline.wrong-state") {
		t.Errorf("a claim that was true only before the violation passes: %v", result.Playback.Failure)
	}
}

// A changed run has no verdict on its timeline, and says why.
func TestTimelineIsWaivedInChangedRuns(t *testing.T) {
	entries := []string{"{on: {invoke: a}, crash: n2}", "{say: s, shows: {crash: n2}}"}
	cancelled := playTimeline(t, anchoredHead, Options{Interventions: []trace.Intervention{{Cancel: 1}}}, entries...)
	if timelineStatus(cancelled) != "" || len(cancelled.Unchecked) != 1 || cancelled.Playback.ValidEntries != 1 {
		t.Errorf("without the crash: %v, %+v", cancelled.Unchecked, cancelled.Playback)
	}
	lab := newTestLab(t)
	scenario, err := lab.Parse("anchored.yaml", strings.NewReader(anchoredHead+"- "+strings.Join(entries, "\n- ")), "workload.script=[{at: 3s, client: a, read: x}]", "timeline.0.on.operation=write")
	if err != nil {
		t.Fatal(err)
	}
	var saved bytes.Buffer
	report, err := lab.Run(t.Context(), scenario, Options{Trace: &saved})
	if err != nil || !report.Passed() || len(report.Unchecked) != 1 || len(report.Unplayed) != 1 {
		t.Fatalf("with --set: %v, %v, %v", report.Unchecked, report.Unplayed, err)
	}
	if report, err = lab.Replay(t.Context(), &saved); err != nil || !report.Passed() {
		t.Errorf("the replay fails: %v", err)
	}
}

// The model checker injects a fault that waits for an event itself, and refuses to start after it.
func TestSearchTakesOverAwaitingFaults(t *testing.T) {
	run := &playTimeline(t, anchoredHead, Options{}, "{at: 3s, say: s}", "{on: {invoke: a}, crash: n2}", "{pause: n1}").Run
	start := nemesis.DefaultSearchStart(run)
	plan := nemesis.PlanSearch(run, start)
	prefix, err := nemesis.PrefixTimeline(run, start)
	if plan.Budgets["crashes"] != 1 || len(plan.Omitted) != 1 || len(prefix) != 1 || err != nil {
		t.Errorf("the plan is %+v, and the prefix %v (%v)", plan, prefix, err)
	}
	if _, err := nemesis.PrefixTimeline(run, run.Until); err == nil {
		t.Error("the search can start after the crash")
	}
}
