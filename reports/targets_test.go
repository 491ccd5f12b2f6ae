package reports

import (
	"bytes"
	"fmt"
	"html"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/yuin/goldmark/v2/parser"
	goldmarkhtml "github.com/yuin/goldmark/v2/renderer/html"
	"pgregory.net/rapid"

	"quorumlab/checker/history"
	"quorumlab/checker/verdict"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
)

// question is a drawn scenario with targets. Its clients are in the regions a and b, and its failures begin at 8 s.
type question struct {
	design, clients, failures string
	rate                      int
	latency, outage           time.Duration
	percentile                int
	duringFailure             bool
	lostWrites                int
	// more holds further targets.
	more string
}

const (
	questionFailureAt = 8 * time.Second
	questionHealsAt   = 15 * time.Second
	questionConverges = 5 * time.Second
)

var (
	drawnDesigns = []string{
		"protocol: raft", "protocol: raft, timeline: [{at: 100ms, lead: c}]", "protocol: zab, parameters: {reads: local}", "protocol: paxos",
		"protocol: primarybackup, parameters: {wait: 1, takeover: timeout}", "protocol: quorumstore",
		"protocol: primarybackup, parameters: {replication: async, reads: local, takeover: timeout}",
		"protocol: quorumstore, parameters: {r: 1, w: 1, conflicts: lww, writeback: off}",
	}
	// Only clients that can turn to another node may lose their own, or the outage would not count.
	drawnClients = []string{"{at: a}, {at: b}", "{at: a, retry: all, timeout: 400ms}, {at: b, retry: all}"}
	drawnFaults  = []string{
		"crash: c", "crash: c, power: true", "partition: {isolate: c}", "partition: [[a], [b, c]]",
		"partition: {cut: [a1 <-> c1]}", "pause: c", "links: {delay: 90ms}", "crash: a, power: true",
	}
)

func (q *question) drawFailure(t *rapid.T, name string) string {
	faults := drawnFaults
	if q.clients == drawnClients[0] {
		faults = faults[:len(faults)-1]
	}
	return fmt.Sprintf("%s: {at: %s, %s, for: %s}", name, questionFailureAt, rapid.SampledFrom(faults).Draw(t, name), questionHealsAt-questionFailureAt)
}

func drawQuestion(t *rapid.T) question {
	q := question{
		design: rapid.SampledFrom(drawnDesigns).Draw(t, "design"), clients: rapid.SampledFrom(drawnClients).Draw(t, "clients"),
		rate:       rapid.IntRange(5, 10).Draw(t, "rate"),
		latency:    rapid.SampledFrom([]time.Duration{600, 300, 30}).Draw(t, "latency") * time.Millisecond,
		outage:     rapid.SampledFrom([]time.Duration{4, 5, 3}).Draw(t, "outage") * time.Second,
		percentile: rapid.SampledFrom([]int{50, 70}).Draw(t, "percentile"), duringFailure: rapid.Bool().Draw(t, "during"),
		lostWrites: rapid.SampledFrom([]int{0, 2}).Draw(t, "lost"),
		more:       rapid.SampledFrom([]string{"", ", consistency: linearizable", ", convergence: " + questionConverges.String()}).Draw(t, "more"),
	}
	q.failures = q.drawFailure(t, "first")
	return q
}

// scenario returns the file. Each region reads every key after the time for convergence. The links carry 50 writes a second.
func (q question) scenario() string {
	var reads []string
	for i := range 20 {
		reads = append(reads, fmt.Sprintf("{at: %s, client: c%d, read: k%d}", questionHealsAt+questionConverges+time.Duration(i)*200*time.Millisecond, 1+i%2, 1+i/2))
	}
	latency := fmt.Sprintf("{limit: %s, percentile: %d%%, during-failure: %t}", q.latency, q.percentile, q.duringFailure)
	return fmt.Sprintf(`{name: drawn, %s, regions: {a: 1, b: 1, c: 1}, round-trips: {a <-> b: 40ms, a <-> c: 50ms, b <-> c: 60ms},
		cluster: {tick: 100ms}, links: {bandwidth: 50kB/s}, clients: [%s], until: 25s, failures: {%s},
		workload: {random: {from: 3s, until: 15s, rate: %d/s, keys: 10, size: 900}, script: [%s]},
		targets: {read-latency: %s, write-latency: %[6]s, outage: %s, lost-writes: %d%s}}`,
		q.design, q.clients, q.failures, q.rate, strings.Join(reads, ", "), latency, q.outage, q.lostWrites, q.more)
}

// confirm checks the targets against the history of one run, without the report's code.
func (q question) confirm(t *rapid.T, ops history.History) {
	if result, _ := history.Check(t.Context(), ops, history.KV(), history.Options{}); strings.Contains(q.more, "linear") && result.Status != verdict.Holds {
		t.Fatal("the history is not linearizable")
	}
	q.confirmLastReads(t, ops)
	for _, region := range []string{"a", "b"} {
		own := slices.DeleteFunc(slices.Clone(ops), func(op history.Operation) bool { return op.Side != region || op.Invoke > int64(questionHealsAt) })
		if want := q.rate * 12; len(own) < want*4/5 {
			t.Fatalf("%s has sent %d of %d requests", region, len(own), want)
		}
		type group struct {
			kind      history.Kind
			isInFault bool
		}
		all, quick, failingSince := map[group]int{}, map[group]int{}, map[history.Kind]int64{}
		for _, op := range own {
			took, at := time.Duration(op.Return-op.Invoke), time.Duration(op.Invoke)
			if g := (group{op.Kind, at >= questionFailureAt}); g.isInFault && q.duringFailure || at > 4*time.Second && at < questionFailureAt-time.Second {
				if all[g]++; op.Outcome == history.OK && took <= q.latency {
					quick[g]++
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
		for g, count := range all {
			if 100*quick[g] < q.percentile*count {
				t.Fatalf("%d of %d requests %v from %s were quick", quick[g], count, g, region)
			}
		}
	}
}

// confirmLastReads checks that the last reads of a key agree, and counts the writes that began after their value was written.
func (q question) confirmLastReads(t *rapid.T, ops history.History) {
	lost, last := 0, map[string]history.Value{}
	for _, read := range ops {
		if read.Invoke < int64(questionHealsAt+questionConverges) || read.Outcome != history.OK {
			continue
		}
		if other, isRead := last[read.Key]; isRead && other != read.Out && strings.Contains(q.more, "convergence") {
			t.Fatalf("the regions disagree on %s", read.Key)
		}
		last[read.Key] = read.Out
	}
	for _, write := range ops {
		kept := slices.IndexFunc(ops, func(op history.Operation) bool { return op.Kind == history.Write && op.In == last[write.Key] })
		if write.Kind == history.Write && write.Outcome == history.OK && kept >= 0 && ops[kept].Outcome == history.OK && ops[kept].Return < write.Invoke {
			lost++
		}
	}
	if lost > q.lostWrites {
		t.Fatalf("the last reads miss %d writes", lost)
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
			result, err := lab.Execute(t.Context(), row.Scenario, &run.Run, runner.Options{Seed: s.seed, SkipHash: true, SkipEvents: true})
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
	missed := 0
	rapid.Check(t, func(rt *rapid.T) {
		q := drawQuestion(rt)
		if summarizeScenario(t, q.scenario(), 1).Rows[0].Targets.Status != verdict.Violated {
			return
		}
		missed++
		switch rapid.SampledFrom([]string{"targets", "load", "failure"}).Draw(rt, "demand") {
		case "targets":
			q.latency, q.outage, q.percentile, q.lostWrites = q.latency*9/10, q.outage*9/10, q.percentile+5, q.lostWrites/2
		case "load":
			q.rate *= rapid.IntRange(2, 6).Draw(rt, "factor")
		case "failure":
			q.failures += ", " + q.drawFailure(rt, "second")
		}
		if summarizeScenario(t, q.scenario(), 1).Rows[0].Targets.Status == verdict.Holds {
			rt.Fatalf("it meets the targets of %s", q.scenario())
		}
	})
	if missed == 0 {
		t.Error("no design has missed its targets")
	}
}

func TestStreamSendsEveryRequestWhenItIsDue(t *testing.T) {
	lab, m := collectScenario(t, `{name: stuck, protocol: raft, clients: [{at: n1, retry: all}], workload: {random: {from: 3s, rate: 20/s}},
		timeline: [{at: 2s, lead: n1}, {at: 4s, pause: all}], until: 12s}`, 1)
	run := withStream(lab, *m.rows[0].Phases[0].Run, 1)
	result, err := lab.Execute(t.Context(), scenarioOf(spec.Heading{}), &run.Run, runner.Options{Seed: 1, SkipHash: true})
	if err != nil {
		t.Fatal(err)
	}
	for op := range result.ScheduledOperations() {
		if !op.Started || op.Invoke != op.Intended {
			t.Fatalf("%+v was not sent when it was due", op)
		}
	}
}

// Each of these once met its targets.
func TestNothingHidesAMiss(t *testing.T) {
	r := summarizeScenario(t, `{name: hidden, protocol: raft, regions: {a: 1, b: 1, c: 1}, round-trips: {a <-> b: 20ms, a <-> c: 400ms, b <-> c: 400ms},
		clients: [{at: a}], workload: {random: {from: 4s, rate: 4/s}}, until: 22s, targets: {lost-writes: 0}, runs: {
		client-that-retries: {clients: [{at: a}, {at: a, retry: all, timeout: 6s}], targets: {outage: 5s}, timeline: [{at: 3s, lead: b}, {at: 8s, crash: a, power: true, for: 9s}]},
		early-handover: {targets: {write-latency: 100ms}, timeline: [{at: 100ms, lead: c}]},
		added-voter: {targets: {write-latency: 100ms}, cluster: {members: [a, b]}, timeline: [{at: 3s, reconfigure: {add: c1}}]},
		early-failure: {targets: {write-latency: 1s}, links: {bandwidth: 50kB/s}, workload: {random: {rate: 40/s, size: 2000, mix: {write: 1}}},
			timeline: [{at: 3s, lead: a}, {at: 5s, pause: c, for: 2s}]},
		two-partitions: {targets: {outage: 5s}, timeline: [{at: 3s, lead: b}, {at: 8s, partition: [[a], [b, c]], for: 9s}, {at: 8s, partition: {isolate: c}, for: 9s}]},
		slow-for-the-run: {targets: {write-latency: 100ms}, timeline: [{at: 0s, links: {delay: 150ms}, for: 22s}, {at: 3s, lead: a}, {at: 9s, pause: c, for: 3s}]},
		small-place: {clients: [{at: a, count: 12}, {at: c, timeout: 100ms}], deadline: 6s, timeline: [{at: 3s, lead: a}, {at: 9s, pause: b, for: 3s}]}}}`, 1)
	for _, row := range r.Rows {
		if row.Targets.Status != verdict.Violated {
			t.Errorf("%s: %s", row.ID, row.Targets.Describe())
		}
	}
}

// A backup applies a write after the primary has answered. A client that moves between the two can miss its own write,
// although each of its requests has a session of its own.
func TestSessionGuaranteesAreThoseOfTheClient(t *testing.T) {
	row := summarizeScenario(t, `{name: moves, protocol: primarybackup, parameters: {replication: async, reads: local}, links: {delay: 300ms}, until: 10s,
		clients: [{name: a, at: n1}, {name: moved, at: n2, same-as: a}], workload: {random: [
		{clients: a, from: 2s, rate: 2/s, keys: 1, mix: {write: 1}}, {clients: moved, from: 2s, rate: 2/s, keys: 1, mix: {read: 1}}]}}`, 1).Rows[0]
	if v := row.findVerdict("read-your-writes"); v.Status != verdict.Violated {
		t.Errorf("%+v", v)
	}
}

func TestScenarioCannotAddMarkup(t *testing.T) {
	lab, m := collectScenario(t, `{name: markup, title: "<img src=x> [a](javascript:b)", protocol: raft, clients: [{at: n1, side: "<img src=y>"}],
		workload: {random: {from: 3s, rate: 2/s}}, until: 5s}`, 1)
	files := memoryFiles{}
	if err := m.Write(t.Context(), lab, m.Summarize("", ""), files.create); err != nil {
		t.Fatal(err)
	}
	markdown, _, _ := strings.Cut(string(files["report.md"]), "```")
	if regexp.MustCompile(`(^|[^\\])(<img|\]\(javascript)`).MatchString(markdown) || strings.Contains(string(files["report.html"]), "<img") {
		t.Error(markdown)
	}
}

func TestNamesStayWhole(t *testing.T) {
	const long, chinese, marked = "Three replicas in three zones, with Raft and leases for the reads of all regions", "北京与上海之间的三个副本", "a*b* _c_ `d` [e] &amp; ~f~"
	lab, m := collectScenario(t, fmt.Sprintf(`{name: names, protocol: raft, regions: {北京: 2, europe-west-frankfurt-am-main-2: 1}, until: 9s,
		round-trips: {北京 <-> europe-west-frankfurt-am-main-2: 30ms}, workload: {random: {from: 3s, rate: 4/s}}, failures: {光缆中断: {at: 5s, partition: {isolate: 北京}, for: 3s}, none: []},
		runs: {a: {title: %q}, 乙: {title: %q, protocol: zab}, c: {title: %q, protocol: quorumstore}}}`, long, chinese, marked), 1)
	files := memoryFiles{}
	if err := m.Write(t.Context(), lab, m.Summarize("", ""), files.create); err != nil {
		t.Fatal(err)
	}
	var rendered bytes.Buffer
	if err := goldmarkhtml.New().Render(&rendered, files["report.md"], parser.New().Parse(files["report.md"])); err != nil {
		t.Fatal(err)
	}
	files["report.md"] = rendered.Bytes()
	for _, file := range []string{"report.md", "report.html", "cost.svg", "latency.svg"} {
		text := strings.Join(strings.Fields(html.UnescapeString(regexp.MustCompile(`<[^>]*>`).ReplaceAllString(string(files[file]), ""))), "")
		for _, name := range []string{long, chinese, marked} {
			if !strings.Contains(text, strings.ReplaceAll(name, " ", "")) {
				t.Errorf("%s lacks %s", file, name)
			}
		}
	}
}

func TestLeaderThatCannotLeadIsNotIgnored(t *testing.T) {
	row := summarizeScenario(t, `{name: learner, protocol: raft, cluster: {members: 2}, workload: {random: {from: 4s, rate: 2/s}}, until: 12s,
		timeline: [{at: 3s, lead: n3}], targets: {write-latency: 1s}}`, 1).Rows[0]
	if !row.Targets.Describe().Has("report.doubt.leader") {
		t.Errorf("%s: %s", row.Targets.Status, row.Targets.Describe())
	}
}
