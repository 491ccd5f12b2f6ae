package reports

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"quorumlab/checker/history"
	"quorumlab/checker/measure"
	"quorumlab/checker/verdict"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
)

// question is a drawn scenario with targets. Its clients are in the regions a and b, and its failures begin at 8 s.
type question struct {
	design, failures string
	rate             int
	latency, outage  time.Duration
	percentile       int
	lostWrites       int
	consistency      string
}

const questionFailureAt = 8 * time.Second

var (
	drawnDesigns = []string{
		"protocol: raft", "protocol: zab, parameters: {reads: local}", "protocol: paxos", "protocol: primarybackup, parameters: {wait: 1, takeover: timeout}",
		"protocol: primarybackup, parameters: {replication: async, reads: local, takeover: timeout}", "protocol: quorumstore",
		"protocol: quorumstore, parameters: {r: 1, w: 1, conflicts: lww, writeback: off}",
	}
	drawnFaults = []string{
		"crash: c, for: 7s", "crash: c, power: true", "partition: {isolate: c}, for: 7s", "partition: [[a], [b, c]], for: 7s",
		"partition: {cut: [a1 <-> c1]}, for: 7s", "pause: c, for: 7s", "links: {delay: 90ms}, for: 7s",
	}
)

func drawFailure(t *rapid.T, name string) string {
	return fmt.Sprintf("%s: {at: %s, %s}", name, questionFailureAt, rapid.SampledFrom(drawnFaults).Draw(t, name))
}

func drawQuestion(t *rapid.T) question {
	return question{
		design: rapid.SampledFrom(drawnDesigns).Draw(t, "design"), failures: drawFailure(t, "first"), rate: rapid.IntRange(5, 10).Draw(t, "rate"),
		latency:    rapid.SampledFrom([]time.Duration{300, 300, 30}).Draw(t, "latency") * time.Millisecond,
		outage:     rapid.SampledFrom([]time.Duration{4, 5, 20}).Draw(t, "outage") * time.Second,
		percentile: rapid.SampledFrom([]int{50, 80}).Draw(t, "percentile"), lostWrites: rapid.SampledFrom([]int{500, 0}).Draw(t, "lost"),
		consistency: rapid.SampledFrom([]string{"", ", consistency: linearizable"}).Draw(t, "consistency"),
	}
}

func (q question) scenario() string {
	return fmt.Sprintf(`{name: drawn, %s, regions: {a: 1, b: 1, c: 1}, round-trips: {a <-> b: 40ms, a <-> c: 50ms, b <-> c: 60ms},
		cluster: {tick: 100ms}, clients: [{at: a}, {at: b}], workload: {random: {from: 3s, until: 17s, rate: %d/s, keys: 10}}, until: 24s, failures: {%s},
		targets: {write-latency: {limit: %s, percentile: %d%%}, outage: %s, lost-writes: %d%s}}`,
		q.design, q.rate, q.failures, q.latency, q.percentile, q.outage, q.lostWrites, q.consistency)
}

// confirm checks the targets against the history of one run, without the report's code.
func (q question) confirm(t *rapid.T, ops history.History) {
	if q.consistency != "" {
		if result, err := history.Check(t.Context(), ops, history.KV(), history.Options{}); err != nil || result.Status != verdict.Holds {
			t.Fatalf("the history is not linearizable: %v", err)
		}
	}
	if lost, _ := measure.LostWrites(ops); len(lost) > q.lostWrites && q.consistency != "" { // Otherwise the last read may be stale.
		t.Fatalf("the last reads miss %d writes", len(lost))
	}
	for _, region := range []string{"a", "b"} {
		own := slices.DeleteFunc(slices.Clone(ops), func(op history.Operation) bool { return op.Side != region })
		if want := q.rate * 14; len(own) < want*4/5 {
			t.Fatalf("%s has sent %d of %d requests", region, len(own), want)
		}
		var writes, quick int
		failingSince := map[history.Kind]int64{}
		for _, op := range own {
			took, at := time.Duration(op.Return-op.Invoke), time.Duration(op.Invoke)
			if op.Kind == history.Write && at > 5*time.Second && at < questionFailureAt-time.Second {
				if writes++; op.Outcome == history.OK && took <= q.latency {
					quick++
				}
			}
			if op.Outcome == history.OK && took <= time.Second {
				delete(failingSince, op.Kind)
			} else if since, isFailing := failingSince[op.Kind]; !isFailing {
				failingSince[op.Kind] = op.Invoke
			} else if time.Duration(op.Invoke-since) > q.outage {
				t.Fatalf("no %s from %s was answered from %d to %d", op.Kind, region, since, op.Invoke)
			}
		}
		if 100*quick < q.percentile*writes {
			t.Fatalf("%d of %d writes from %s were quick", quick, writes, region)
		}
	}
}

func TestMeetsIsTrueOfTheHistories(t *testing.T) {
	met := 0
	rapid.Check(t, func(rt *rapid.T) {
		q := drawQuestion(rt)
		lab, m := collectScenario(t, q.scenario(), 1)
		row := &m.rows[0]
		if m.Summarize("", "").Rows[0].Targets.Status != verdict.Holds {
			return
		}
		met++
		for _, s := range row.Phases[0].samples {
			run, _ := job{row, &row.Phases[0], s.placedLeader}.newRun(t.Context(), lab, s.seed) // Only the experiment on visibility can fail.
			result, err := lab.Execute(t.Context(), row.Scenario, run, runner.Options{Seed: s.seed, SkipHash: true, SkipEvents: true})
			if err != nil {
				rt.Fatal(err)
			}
			q.confirm(rt, result.History)
		}
	})
	if met == 0 {
		t.Error("no design has met its targets")
	}
}

func TestMoreDemandsNeverTurnAMissIntoAMeet(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		q := drawQuestion(rt)
		if summarizeScenario(t, q.scenario(), 1).Rows[0].Targets.Status != verdict.Violated {
			return
		}
		switch rapid.SampledFrom([]string{"targets", "load", "failure"}).Draw(rt, "more") {
		case "targets":
			q.latency, q.outage, q.percentile, q.lostWrites = q.latency*9/10, q.outage*9/10, q.percentile+5, q.lostWrites/2
		case "load":
			q.rate *= 3
		case "failure":
			q.failures += ", " + drawFailure(rt, "second")
		}
		if summarizeScenario(t, q.scenario(), 1).Rows[0].Targets.Status == verdict.Holds {
			rt.Fatalf("it meets the targets of %s", q.scenario())
		}
	})
}

func TestStreamSendsEveryRequestWhenItIsDue(t *testing.T) {
	lab, m := collectScenario(t, `{name: stuck, protocol: raft, clients: [{at: n1, retry: all}], workload: {random: {from: 3s, rate: 20/s}},
		timeline: [{at: 2s, lead: n1}, {at: 4s, pause: all}], until: 12s}`, 1)
	run := withStream(lab, *m.rows[0].Phases[0].Run, 1)
	result, err := lab.Execute(t.Context(), scenarioOf(spec.Heading{}), run, runner.Options{Seed: 1, SkipHash: true})
	if err != nil {
		t.Fatal(err)
	}
	for op := range result.ScheduledOperations() {
		if !op.Started || op.Invoke != op.Intended {
			t.Fatalf("%+v was not sent when it was due", op)
		}
	}
}
