package runner

import (
	"strings"
	"testing"

	"quorumlab/checker/history"
	"quorumlab/checker/property"
	"quorumlab/checker/verdict"
	"quorumlab/protocols/kv"
)

// If each node stores only some keys, the owners of each key must converge. Without anti-entropy,
// read repair or hinted handoff they do not.
func TestConvergenceOfShards(t *testing.T) {
	const text = `workload: {random: {from: 1s, until: 5s, rate: 20/s, keys: 9, mix: {write: 1}}}, timeline: [
		{at: 2s, partition: {isolate: n3}, for: 4s}], expect: {all: {linearizable: any, convergence: holds}}, `
	for parameters, want := range map[string]verdict.Status{
		"{w: 1, r: 1, n: 2, sync_every: 0, handoff_every: 999}":  verdict.Violated,
		"{w: 1, r: 1, n: 2, sync_every: 10, handoff_every: 999}": verdict.Holds,
		"{w: 1, r: 1, n: 2, sync_every: 0}":                      verdict.Holds, // Hinted handoff repairs the replicas.
	} {
		result := runScenario(t, scenarioHead("quorumstore", 4)+text+"parameters: "+parameters+"}", Options{Seed: 1})
		if v := findVerdict(t, result, property.Convergence, ""); v.Status != want || want == verdict.Violated && !v.Detail.Has("check.convergence.values-differ") {
			t.Errorf("%s: %+v, want %s", parameters, v, want)
		}
	}
}

// Session guarantees are checked on request. The check accounts for initial values and for merged
// siblings.
func TestSessionGuarantees(t *testing.T) {
	if history.SiblingSeparator != kv.SiblingSeparator {
		t.Fatal("siblings are joined in one way, and taken apart in another")
	}
	const text = `initial: {x: old}, clients: [{name: w, at: n1}, {name: r, at: n2}],
		parameters: {replication: async, reads: local}, links: {delay: 300ms}, workload: {script: [
		{at: 1s, client: w, write: x, value: new}, {at: 2s, client: r, read: x},
		{at: 3s, client: r, write: x, value: newer}, {at: 3100ms, client: r, read: x}]}, expect: {all: {`
	result := runScenario(t, scenarioHead("primarybackup", 2)+text+"read-your-writes: any, monotonic-reads: holds}}}", Options{Seed: 1})
	for property, want := range map[string]verdict.Status{"read-your-writes": verdict.Holds, "monotonic-reads": verdict.Holds} {
		if v := findVerdict(t, result, property, ""); v.Status != want || v.IsVacuous() {
			t.Errorf("%+v, want %s", v, want)
		}
	}
	for _, v := range result.Verdicts {
		if v.Property == "monotonic-writes" || v.Property == "writes-follow-reads" {
			t.Errorf("nobody asked for %+v", v)
		}
	}
	// The two replicas never communicate, so a client that moves from one to the other sees older
	// data.
	const apart = `initial: {x: old}, clients: [{name: c, at: n1, retry: [n2], timeout: 500ms}],
		parameters: {n: 2, r: 1, w: 1, writeback: off, read_repair: off, sync_every: 0, conflicts: lww}, workload: {script: [
		{at: 1s, client: c, write: x, value: new}, {at: 2s, client: c, read: x}, {at: 4s, client: c, read: x}]},
		timeline: [{at: 500ms, partition: {one-way: {from: n1, to: n2}}}, {at: 3s, crash: n1}, {at: 3500ms, heal: all}],
		expect: {all: {linearizable: violated, read-your-writes: violated, monotonic-reads: violated}}}`
	result = runScenario(t, scenarioHead("quorumstore", 2)+apart, Options{Seed: 1})
	for _, property := range []string{"read-your-writes", "monotonic-reads"} {
		if v := findVerdict(t, result, property, ""); v.Status != verdict.Violated || !blamesLastOperation(result, v) {
			t.Errorf("%+v", v)
		}
	}
}

// Causal and eventual consistency are checked on request. Seeing an answer without its question
// violates the former, and a replica that never learns of a write violates the latter.
func TestCausalAndEventual(t *testing.T) {
	const text = `initial: {x: old}, clients: [{name: w, at: n1}, {name: v, at: n2}],
		links: {delay: 300ms}, workload: {script: [
		{at: 1s, client: w, write: x, value: new}, {at: 1100ms, client: v, read: x},
		{at: 8s, client: v, read: x}, {at: 8s, client: w, read: x}]}, expect: {all: {linearizable: violated, causal: any, eventual: any}}, `
	for parameters, want := range map[string]verdict.Status{
		"{replication: async, reads: local}": verdict.Holds,
		"{replication: none, reads: local}":  verdict.Violated,
	} {
		result := runScenario(t, scenarioHead("primarybackup", 2)+text+"parameters: "+parameters+"}", Options{Seed: 1})
		if v := findVerdict(t, result, property.Causal, ""); v.Status != verdict.Holds || v.IsVacuous() {
			t.Errorf("%s: %+v", parameters, v)
		}
		if v := findVerdict(t, result, property.Eventual, ""); v.Status != want || v.IsVacuous() || want == verdict.Violated && v.Operation != 4 {
			t.Errorf("%s: %+v, want %s", parameters, v, want)
		}
	}
	// Replicas that are still cut off from each other need not agree yet.
	cut := runScenario(t, scenarioHead("primarybackup", 2)+text+"parameters: {replication: async, reads: local}, timeline: [{at: 500ms, partition: {isolate: n2}}]}", Options{Seed: 1})
	if v := findVerdict(t, cut, property.Eventual, ""); v.Status != verdict.Unknown {
		t.Errorf("a fault lasts, but %+v", v)
	}
	// The client goes from a replica that has the answer to one that lacks the question.
	const apart = `initial: {x: old}, clients: [{name: q, at: n1}, {name: a, at: n1}, {name: c, at: n1, retry: [n2], timeout: 500ms}],
		parameters: {n: 2, r: 1, w: 1, writeback: off, read_repair: off, sync_every: 0, conflicts: lww}, workload: {script: [
		{at: 1s, client: q, write: x, value: question}, {at: 1500ms, client: a, read: x},
		{at: 2s, client: a, write: y, value: answer}, {at: 2500ms, client: c, read: y}, {at: 4s, client: c, read: x}]},
		timeline: [{at: 500ms, partition: {one-way: {from: n1, to: n2}}}, {at: 3s, crash: n1}, {at: 3500ms, heal: all}],
		expect: {all: {linearizable: violated, causal: violated}}}`
	result := runScenario(t, scenarioHead("quorumstore", 2)+apart, Options{Seed: 1})
	if v := findVerdict(t, result, property.Causal, ""); v.Status != verdict.Violated || !blamesLastOperation(result, v) || v.Step == 0 {
		t.Errorf("%+v", v)
	}
}

// Monotonic writes and writes-follow-reads are violated if a client moves from a replica that has
// both a write and its dependency to one that has only the write.
func TestSessionsOfWriters(t *testing.T) {
	const text = `initial: {x: old}, clients: [{name: q, at: n1}, {name: a, at: n1}, {name: c, at: n1, retry: [n2], timeout: 500ms}],
		parameters: {n: 2, r: 1, w: 1, writeback: off, read_repair: off, sync_every: 0, conflicts: lww}, workload: {script: [
		{at: 1s, client: q, write: x, value: first}, {at: 1500ms, client: a, read: x},
		{at: 2s, client: WRITER, write: y, value: second}, {at: 2500ms, client: c, read: y}, {at: 4s, client: c, read: x}]},
		timeline: [{at: 500ms, partition: {one-way: {from: n1, to: n2}}}, {at: 3s, crash: n1}, {at: 3500ms, heal: all}],
		expect: {all: {linearizable: violated, monotonic-writes: any, writes-follow-reads: any}}}`
	for writer, violated := range map[string]string{"q": "monotonic-writes", "a": "writes-follow-reads"} {
		result := runScenario(t, scenarioHead("quorumstore", 2)+strings.ReplaceAll(text, "WRITER", writer), Options{Seed: 1})
		for _, property := range []string{"monotonic-writes", "writes-follow-reads"} {
			want := verdict.Vacuous
			if property == violated {
				want = verdict.Violated
			}
			if v := findVerdict(t, result, property, ""); v.Status != want || want == verdict.Violated && !blamesLastOperation(result, v) {
				t.Errorf("%s writes second: %+v, want %s", writer, v, want)
			}
		}
	}
}

// blamesLastOperation reports whether a verdict points to the last operation of the run.
func blamesLastOperation(result *Result, v verdict.Verdict) bool {
	return v.Operation == result.History[len(result.History)-1].ID
}
