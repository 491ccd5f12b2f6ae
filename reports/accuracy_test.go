package reports

import (
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"

	"quorumlab/checker/effort"
	"quorumlab/checker/history"
	"quorumlab/checker/verdict"
	"quorumlab/scenarios"
	"quorumlab/scenarios/builtin"
)

// These tests compare reports with answers that are known from theory.

// summarizeScenario returns the report on a scenario, with the given number of seeds.
func summarizeScenario(t *testing.T, text string, seedCount int) *Report {
	t.Helper()
	_, m := collectScenario(t, text, seedCount)
	return m.Summarize("", "")
}

func collectScenario(t *testing.T, text string, seedCount int) (*scenarios.Lab, *Measurements) {
	t.Helper()
	lab, err := builtin.NewLab()
	if err != nil {
		t.Fatal(err)
	}
	scenario, err := lab.Parse("test.yaml", strings.NewReader(text))
	if err != nil {
		t.Fatal(err)
	}
	var seeds []uint64
	for seed := range uint64(seedCount) {
		seeds = append(seeds, seed+1)
	}
	m, err := Collect(t.Context(), lab, ScenarioRows(scenario, nil), seeds, nil)
	if err != nil {
		t.Fatal(err)
	}
	return lab, m
}

func wantNear(t *testing.T, what string, got, want, tolerance float64) {
	t.Helper()
	if t.Logf("%s: %.1f, expected %.1f", what, got, want); math.Abs(got-want) > tolerance {
		t.Errorf("%s is off by more than %.1f", what, tolerance)
	}
}

// isFreshInWARS draws one trial of the model WARS in Bailis et al., "Probabilistically Bounded Staleness" (2012), section 4.1,
// for N=5, R=1 and W=2. Messages take 10 ms on average, except those of a coordinator to itself.
func isFreshInWARS(random *rand.Rand, waitMillis float64) bool {
	const replicas = 5
	ask := func(quorum int) (arrivals, answers []float64, done float64) {
		coordinator := random.IntN(replicas)
		arrivals, answers = make([]float64, replicas), make([]float64, replicas)
		for i := range replicas {
			if i != coordinator {
				arrivals[i] = 10 * random.ExpFloat64()
				answers[i] = arrivals[i] + 10*random.ExpFloat64()
			}
		}
		return arrivals, answers, slices.Sorted(slices.Values(answers))[quorum-1]
	}
	stored, _, acknowledged := ask(2)
	asked, answered, returned := ask(1)
	for i := range replicas {
		if answered[i] <= returned && acknowledged+waitMillis+asked[i] >= stored[i] {
			return true
		}
	}
	return false
}

func TestFreshnessAgreesWithPBS(t *testing.T) {
	const trials = 20_000
	r := summarizeScenario(t, `{name: pbs, protocol: quorumstore, parameters: {n: 5, r: 1, w: 2, conflicts: lww, writeback: off, sync_every: 0},
		cluster: {nodes: 5, disk: {latency: 1us}}, links: {delay: {exponential: 10ms}, client-delay: 1us}, workload: {random: {rate: 1/s}}, until: 1s}`, 30)
	random := rand.New(rand.NewPCG(1, 1))
	for _, bucket := range r.Rows[0].Visibility[:3] {
		fresh := 0
		for range trials {
			if isFreshInWARS(random, bucket.FromMillis+random.Float64()*(bucket.ToMillis-bucket.FromMillis)) {
				fresh++
			}
		}
		wantNear(t, fmt.Sprint("fresh reads up to ", bucket.ToMillis), 100*float64(bucket.Fresh)/float64(bucket.Reads), 100*float64(fresh)/trials, 3)
	}
}

// The client's own replica is always up, and each of three others is down for a quarter of the time, independently. A
// quorum of q is then up with the probability that the binomial distribution gives for at least q-1 of 3.
func TestAvailabilityAgreesWithTheQuorumFormula(t *testing.T) {
	timeline := "{at: 1s, slow: n4, by: 1us}" // This makes the whole time count.
	for second := range 64 {
		for node := range 3 {
			if second>>(2*node)&3 == 0 {
				timeline += fmt.Sprintf(", {at: %ds, crash: n%d, keep: all, for: 999ms}", 1+second, 1+node)
			}
		}
	}
	r := summarizeScenario(t, `{name: quorums, protocol: quorumstore, parameters: {n: 4, r: 3, w: 4, conflicts: lww, writeback: off},
		cluster: {nodes: 4}, links: {delay: 1ms}, clients: [{at: n4, timeout: 50ms}], workload: {random: {rate: 20/s, keys: 100}},
		until: 65s, timeline: [`+timeline+`]}`, 1)
	const up = 0.75
	clients := r.Rows[0].Phases[0].Sides[0]
	wantNear(t, "reads", clients.findKind(history.Read).Availability.Percent.Median, 100*(up*up*up+3*up*up*(1-up)), 3)
	wantNear(t, "writes", clients.findKind(history.Write).Availability.Percent.Median, 100*up*up*up, 3)
}

const threeRegions = `
name: regions
regions: {east: 1, west: 1, europe: 1, asia: 0}
round-trips: {east <-> west: 60ms, east <-> europe: 80ms, west <-> europe: 140ms, asia <-> west: 100ms, asia <-> east: 160ms, asia <-> europe: 200ms}
`

func TestLatencyAgreesWithRoundTrips(t *testing.T) {
	r := summarizeScenario(t, threeRegions+`
clients: [{at: east}, {at: europe}, {at: asia}]
workload: {random: {from: 10s, rate: 1/s, keys: 100}}
runs:
  zab: {protocol: zab, timeline: [{at: 5s, lead: east}], cluster: {tick: 1s}} # A read also waits for a ping that is in flight.
  raft: {protocol: raft, timeline: [{at: 5s, lead: east}]}
  paxos: {protocol: paxos, timeline: [{at: 5s, lead: east}]}
  async: {protocol: primarybackup, parameters: {replication: async, reads: local}}
  quorum: {protocol: quorumstore, parameters: {conflicts: lww, writeback: off}}
until: 41s
failures: {late: {at: 40s, crash: europe}}`, 1)
	viaLeader := [3]float64{100 + 60 + 60, 60, 80 + 60} // The regions are asia, east and europe.
	nearestQuorum := [3]float64{100 + 60, 60, 80}
	for id, want := range map[string][2][3]float64{
		"zab": {viaLeader, viaLeader}, "paxos": {viaLeader, viaLeader}, "raft": {viaLeader, viaLeader},
		"async": {{100, 0, 0}, {100 + 60, 0, 80}}, "quorum": {nearestQuorum, nearestQuorum},
	} {
		for k, kind := range []history.Kind{history.Read, history.Write} {
			for i, millis := range want[k] {
				region := mustFindRow(t, r, id).Phases[0].Sides[i]
				wantNear(t, fmt.Sprint(id, " ", kind, " ", region.Side), *region.findKind(kind).LatencyBefore.P50, millis, max(3, millis/10))
			}
		}
	}
}

func TestFiguresIgnoreWhatShouldNotMatter(t *testing.T) {
	r := summarizeScenario(t, threeRegions+`
protocol: zab
clients: [{at: east}, {at: europe}]
workload: {random: {from: 5s, rate: 10/s}}
timeline: [{at: 3s, lead: east}, {at: 9s, partition: {isolate: europe}, for: 6s}]
until: 20s
runs:
  base: {}
  busy: {workload: {random: {from: 5s, rate: 30/s}}}
  lenient: {deadline: 4s}
  hasty: {clients: [{at: east, timeout: 500ms}, {at: europe, timeout: 500ms}]}
  renamed: {regions: {east: [z], west: [y], europe: [x]}}`, 1)
	const twoTicks = 400 // Other traffic shifts the timers of an election.
	base := &r.Rows[0]
	for _, row := range r.Rows[1:] {
		for i, region := range row.Phases[0].Sides {
			got, want := region.findKind(history.Write), base.Phases[0].Sides[i].findKind(history.Write)
			wantNear(t, row.ID+": outage in "+region.Side, region.Outage.Median, base.Phases[0].Sides[i].Outage.Median, twoTicks)
			wantNear(t, row.ID+": latency in "+region.Side, *got.LatencyBefore.P50, *want.LatencyBefore.P50, 3)
		}
		wantNear(t, row.ID+": convergence", row.Phases[0].Replicas.Convergence.Median, base.Phases[0].Replicas.Convergence.Median, twoTicks)
		if row.PACELC.Label != "PC/EC" {
			t.Errorf("%s is %s", row.ID, row.PACELC.Label)
		}
	}
}

func TestLearnersMakeNoMajority(t *testing.T) {
	sides := summarizeScenario(t, `{name: learners, protocol: raft, cluster: {nodes: 5, members: 3}, workload: {random: {from: 4s, rate: 1/s}},
		timeline: [{at: 6s, partition: [[n1, n2], [n3, n4, n5]]}], until: 12s}`, 1).Rows[0].Phases[0].Sides
	if findGroup(sides, sideMinority).Total.Answered > 0 || findGroup(sides, sideMajority).Total.Answered == 0 {
		t.Errorf("the sides are %+v", sides)
	}
}

// Even one busy key, with writes that overlap and leaders that change, must not make a safe store appear to lose writes.
func TestSafeStoresLoseNoWrite(t *testing.T) {
	r := summarizeScenario(t, `{name: safe, cluster: {nodes: 5, tick: 50ms}, until: 10s, workload: {random: {from: 1s, until: 7s, rate: 15/s, keys: 1}},
		timeline: [{at: 2s, partition: {minority: any}, for: 1s}, {at: 4s, crash: [n4, n5], for: 1s}, {at: 6s, crash: all, for: 100ms}],
		runs: {zab: {protocol: zab}, raft: {protocol: raft, parameters: {snapshot: 5, retain: 0}}, paxos: {protocol: paxos},
		sync: {protocol: primarybackup}, strict: {protocol: quorumstore}}}`, effort.Of(1, 1, 10))
	for _, row := range r.Rows {
		if lost := row.Phases[0].LostWrites; lost.Lost > 0 || lost.Acknowledged < 20 {
			t.Errorf("%s: %+v", row.ID, lost)
		}
	}
}

func TestUnmeasuredTargetsAreNotMet(t *testing.T) {
	r := summarizeScenario(t, `{name: open, protocol: primarybackup, parameters: {replication: async, takeover: timeout}, until: 8s,
		workload: {random: {from: 2s, rate: 2/s}}, runs: {
		no-failure: {targets: {outage: 1s}},
		short-failure: {targets: {outage: 5s}, timeline: [{at: 3s, crash: n1, for: 1s}]},
		still-split: {targets: {lost-writes: 99}, timeline: [{at: 3s, partition: {isolate: n1}}]},
		idle: {targets: {lost-writes: 99}, workload: {random: {until: 2s, rate: 5/s}}, timeline: [{at: 3s, crash: n3, for: 1s}]},
		deletes: {targets: {lost-writes: 99}, workload: {random: {rate: 5/s, keys: 1, mix: {write: 1, delete: 1}}}, timeline: [{at: 3s, partition: {isolate: n3}, for: 1s}]},
		lucky: {targets: {lost-writes: 0}, timeline: [{at: 3s, crash: n3, for: 1s}]},
		cut-short: {targets: {lost-writes: 9}, timeline: [{at: 3s, crash: n1, for: 60s}]},
		late-trigger: {targets: {lost-writes: 9}, timeline: [{at: 0s, on: {note: delivered}, within: 7s, slow: n3, by: 1us, for: 7s}]},
		one-skipped: {targets: {lost-writes: 9}, timeline: [{at: 1s, on: {note: delivered}, within: 1ms, crash: n1}, {at: 3s, crash: n3, for: 1s}]},
		too-sparse: {targets: {outage: 2s}, workload: {random: {rate: 20/m}}, timeline: [{at: 3s, crash: n3, for: 4s}]},
		rare-tail: {targets: {write-latency: {limit: 1s, percentile: 99%}}},
		unseen-failure: {targets: {write-latency: {limit: 1s, during-failure: true}}, workload: {random: {until: 4s, rate: 9/s}},
			timeline: [{at: 2s, pause: n3, for: 2s}, {at: 5s, crash: n3, for: 2s}]},
		no-writes-then: {targets: {outage: 3s}, timeline: [{at: 3s, crash: n3, for: 4s}],
			workload: {random: [{rate: 5/s, mix: {read: 1}}, {rate: 5/s, until: 3s, mix: {write: 1}}]}},
		too-fine: {targets: {outage: 10ms}, timeline: [{at: 3s, crash: n3, for: 1s}]},
		no-writes: {targets: {write-latency: 1s}, workload: {random: {rate: 2/s, mix: {read: 1}}}}}}`, 1)
	for _, row := range r.Rows {
		if row.Targets.Status != verdict.Unknown {
			t.Errorf("%s: %s", row.ID, row.Targets.Describe())
		}
	}
}

func TestHarmThatTheScenarioHidesIsFound(t *testing.T) {
	r := summarizeScenario(t, `{name: hidden, protocol: primarybackup, parameters: {replication: async, takeover: timeout}, until: 8s, runs: {
		many-keys: {targets: {consistency: linearizable}, workload: {random: {rate: 2/s, keys: 1000}}, timeline: [{at: 3s, partition: {isolate: n1}}]},
		impatient: {targets: {write-latency: 1s}, workload: {random: {from: 2s, rate: 2/s}}, links: {delay: {uniform: [1ms, 99ms]}}, clients: [{at: n2, timeout: 90ms}]}}}`, 1)
	for _, row := range r.Rows {
		if row.Targets.Status != verdict.Violated {
			t.Errorf("%s: %s", row.ID, row.Targets.Describe())
		}
	}
}

func TestWritesBehindDeadLinksAreUnsettled(t *testing.T) {
	row := summarizeScenario(t, `{name: lossy, protocol: quorumstore, parameters: {r: 1, w: 1, conflicts: lww, writeback: off}, until: 8s,
		workload: {random: {rate: 2/s}}, targets: {lost-writes: 99}, timeline: [{at: 3s, links: {loss: 100%}}]}`, 1).Rows[0]
	if row.Targets.Status == verdict.Holds {
		t.Error(row.Targets.Describe())
	}
}

func TestOutagesAreNotHidden(t *testing.T) {
	r := summarizeScenario(t, `{name: hidden, protocol: raft, workload: {random: {from: 4s, rate: 1/s, keys: 50}}, targets: {outage: 4s}, until: 20s, runs: {
		after-a-crash: {clients: [{at: n3}], timeline: [{at: 5s, crash: n3, for: 100ms}, {at: 7s, partition: [[n1, n2], [n3]], for: 8s}]},
		few-keys: {protocol: quorumstore, parameters: {n: 1, r: 1, w: 1}, regions: {a: 7, b: 7, c: 1}, round-trips: {a <-> b: 2ms, a <-> c: 2ms, b <-> c: 2ms},
			clients: [{at: a}], timeline: [{at: 5s, crash: c, for: 12s}]}}}`, 4)
	for _, row := range r.Rows { // A few keys without service get too few requests to say for how long.
		if row.Targets.Status == verdict.Holds || row.Targets.Status == verdict.Unknown && row.ID != "few-keys" {
			t.Errorf("%s: %s", row.ID, row.Targets.Describe())
		}
	}
}

func TestHarmlessFaultChangesNoVerdict(t *testing.T) {
	for _, test := range [][2]string{
		{"convergence: 1ms", "{at: 8s, partition: {isolate: n3}, for: 3s}"},
		{"outage: 9s", "{at: 8s, crash: [n2, n3], for: 2s}"},
	} {
		r := summarizeScenario(t, fmt.Sprintf(`{name: harmless, protocol: raft, workload: {random: {from: 4s, rate: 3/s}}, until: 22s, targets: {%s}, runs: {
			alone: {timeline: [%[2]s]}, among-others: {timeline: [{at: 0s, slow: n1, by: 1us, for: 6s}, %[2]s, {at: 17s, pause: n3, for: 1ms}]}}}`, test[0], test[1]), 1)
		if alone, among := r.Rows[0].Targets, r.Rows[1].Targets; alone.Status == verdict.Holds || among.Status != alone.Status {
			t.Errorf("%s: %s, and then %s", test[0], alone.Describe(), among.Describe())
		}
	}
}

func TestTargetsOfOtherWorkloads(t *testing.T) {
	for text, want := range map[string]verdict.Status{
		`protocol: quorumstore, workload: {random: {rate: 2/s, mix: {write: 1, cas: 1}}}, targets: {lost-writes: 0}`:            verdict.Violated,
		`protocol: twopc, workload: {random: {rate: 3/s, keys: 9}}, timeline: [{at: 4s, crash: n1}], targets: {lost-writes: 0}`: verdict.Violated,
		`protocol: primarybackup, workload: {random: {rate: 2/s, mix: {read: 1}}}, targets: {consistency: linearizable}`:        verdict.Unknown,
	} {
		if got := summarizeScenario(t, "{name: other, until: 8s, "+text+"}", 1).Rows[0].Targets; got.Status != want {
			t.Errorf("%s: %s", text, got.Describe())
		}
	}
}

func TestWritesOnStoppedNodesAreNotLost(t *testing.T) {
	p := summarizeScenario(t, `{name: halted, protocol: raft, workload: {random: {from: 4s, rate: 2/s, keys: 20}}, until: 15s,
		timeline: [{at: 5s, crash: n3, for: 5100ms}, {at: 10s, crash: [n1, n2], for: 60s}]}`, 1).Rows[0].Phases[0]
	if p.LostWrites.Lost > 0 || p.LostWrites.UnsettledRuns == 0 || p.Sides[0].Total.AllAnswered() {
		t.Errorf("%+v, %+v", p.LostWrites, p.Sides)
	}
}

// A site takes with it the writes that it has acknowledged while its link was down: 10 a second for 4 s.
func TestLostSiteTakesItsWrites(t *testing.T) {
	r := summarizeScenario(t, `{name: fire, protocol: primarybackup, regions: {main: 1, standby: 1}, round-trips: {main <-> standby: 30ms},
		clients: [{at: main}], workload: {random: {from: 1s, rate: 10/s, keys: 3, mix: {write: 1}}}, until: 10s, targets: {lost-writes: 0},
		timeline: [{at: 3s, partition: {groups: [[main], [standby]]}, for: 5s}, {at: 7s, crash: main, power: true}],
		runs: {async: {parameters: {replication: async}}, sync: {}}}`, 1)
	wantNear(t, "lost writes", float64(r.Rows[0].Phases[0].LostWrites.Lost), 40, 3*math.Sqrt(40))
	if async, sync := r.Rows[0].Targets, r.Rows[1].Targets; async.Status != verdict.Violated || sync.Status != verdict.Holds {
		t.Errorf("asynchronous: %s; synchronous: %s", async.Describe(), sync.Describe())
	}
}

// A client learns of a crashed process at once, but of a machine without power only by its timeout.
func TestMachineWithoutPowerIsSilent(t *testing.T) {
	r := summarizeScenario(t, `{name: dark, protocol: raft, regions: {a: 1, b: 2, app: 0}, round-trips: {a <-> b: 20ms, app <-> a: 4ms, app <-> b: 20ms},
		clients: [{at: app, timeout: 3s}], workload: {random: {from: 4s, rate: 2/s}}, until: 20s, targets: {outage: 2s}, runs: {
		process: {timeline: [{at: 3s, lead: b}, {at: 6s, crash: a, for: 8s}]},
		machine: {timeline: [{at: 3s, lead: b}, {at: 6s, crash: a, power: true, for: 8s}]}}}`, 1)
	if process, machine := r.Rows[0].Targets, r.Rows[1].Targets; process.Status != verdict.Holds || machine.Status != verdict.Violated {
		t.Errorf("process: %s; machine: %s", process.Describe(), machine.Describe())
	}
}

func TestExamples(t *testing.T) {
	for name, want := range map[string][]string{
		"three-zones": {"zab", "quorum"}, "three-regions": {"raft", "raft-lease"}, "two-sites-and-a-witness": {"with-witness"},
		"github-2018": {"any-one", "raft"}, "cloudflare-2020": {"prevote", "zab"}, "payments": {"xa", "paxos"},
	} {
		text, err := os.ReadFile("examples/" + name + ".yaml")
		if err != nil {
			t.Fatal(err)
		}
		_, m := collectScenario(t, string(text), 1)
		checkFirstScreen(t, m)
		for _, row := range m.Summarize("", "").Rows {
			if isMet := row.Targets.Status == verdict.Holds; isMet != slices.Contains(want, row.ID) || row.Targets.Status == verdict.Unknown {
				t.Errorf("%s, %s: %s", name, row.ID, row.Targets.Describe())
			}
		}
	}
}

// Without new requests, only the background repair makes these replicas agree. It first runs after 100 ticks of 200 ms or
// more, and so at least 11 s after the partition.
func TestBusyClientsDoNotHideSlowConvergence(t *testing.T) {
	r := summarizeScenario(t, `{name: rates, protocol: quorumstore, until: 70s, timeline: [{at: 3s, partition: {isolate: n3}, for: 6s}],
		parameters: {r: 1, w: 1, conflicts: lww, writeback: off, sync_every: 100}, runs: {
		late: {workload: {random: {rate: 2/s, keys: 2, from: 6100ms, until: 12s}}},
		overlapping: {workload: {random: {rate: 2/s, keys: 2, until: 30s}},
			timeline: [{at: 2s, links: {delay: 20ms}, for: 30s}, {at: 3s, partition: {isolate: n3}, for: 6s}]},
		lossy: {workload: {random: {rate: 5/s, keys: 2, until: 12s}},
			timeline: [{at: 1s, slow: n1, by: 1us, for: 1s}, {at: 3s, links: {loss: 100%}, for: 6s}]},
		calm: {workload: {random: {rate: 1/s, keys: 2, until: 12s}}}, busy: {workload: {random: {rate: 10/s, keys: 2, until: 12s}}}}}`, 1)
	for _, row := range r.Rows {
		if got := row.Phases[0].Replicas.Convergence.Median; got < 11_000 {
			t.Errorf("%s converges in %.0f ms", row.ID, got)
		}
	}
}

func TestUnsupportedCommandsAreNoOutage(t *testing.T) {
	row := summarizeScenario(t, `{name: retries, protocol: quorumstore, parameters: {r: 1, w: 1, conflicts: lww, writeback: off}, until: 16s,
		clients: [{at: n1, retry: all}, {at: n3, retry: all}], workload: {random: {rate: 3/s, mix: {read: 1, write: 1, cas: 8}}},
		timeline: [{at: 6s, partition: {isolate: n3}, for: 6s}]}`, 1).Rows[0]
	for _, side := range row.Phases[0].Sides {
		if side.findKind(history.CAS) != nil || side.Total.Percent.Median < 95 {
			t.Errorf("%+v", side)
		}
	}
}

func TestPromisesNeedTheirAssumptions(t *testing.T) {
	const deletes = "protocol: quorumstore, workload: {random: {rate: 2/s, mix: {read: 1, write: 1, delete: 1}}}"
	r := summarizeScenario(t, `{name: assumptions, protocol: raft, workload: {random: {from: 4s, rate: 2/s}}, until: 9s,
		targets: {consistency: linearizable}, runs: {
		kept-clock: {timeline: [{at: 5s, clock: n1, drift: 1%}]},
		broken-clock: {timeline: [{at: 5s, clock: n1, drift: 1%}], parameters: {reads: lease}},
		kept-disk: {timeline: [{at: 5s, disk: n3, slow: 1ms}]},
		broken-edit: {timeline: [{at: 0s, edit: n3, parameters: {reads: local}}]},
		broken-disk: {timeline: [{at: 5s, disk: n3, lost: true}]},
		kept-tombstones: {`+deletes+`},
		broken-tombstones: {`+deletes+`, parameters: {tombstone_age: 9}}}}`, 1)
	for _, row := range r.Rows {
		if (row.Targets.Status == verdict.Holds) != strings.HasPrefix(row.ID, "kept") {
			t.Errorf("%s: %s", row.ID, row.Targets.Describe())
		}
	}
}

func TestLatencyIsThatOfTheNamedLeader(t *testing.T) {
	row := summarizeScenario(t, `{name: moved, protocol: zab, regions: {west: 1, east: 2}, round-trips: {west <-> east: 80ms}, clients: [{at: east}],
		workload: {random: {from: 1s, rate: 5/s}}, timeline: [{at: 5s, lead: west}], failures: {one: {at: 8s, crash: east1}}, until: 9s,
		targets: {write-latency: 50ms}}`, 1).Rows[0]
	if row.Targets.Status != verdict.Violated {
		t.Error(row.Targets.Describe())
	}
}

// Flexible Paxos with quorums of three and two survives the loss of one of two equal regions only if its leader is in the
// other (Howard, Malkhi and Spiegelman, 2016).
func TestWorstLeaderCounts(t *testing.T) {
	r := summarizeScenario(t, `{name: leaders, protocol: paxos, parameters: {q1: 3, q2: 2}, regions: {a: 2, b: 2}, round-trips: {a <-> b: 2ms},
		clients: [{at: b}], workload: {random: {from: 6s, rate: 2/s}}, failures: {gone: {at: 8s, crash: a}}, until: 15s, targets: {outage: 3s},
		runs: {fixed: {timeline: [{at: 5s, lead: b}]}, free: {}}}`, 1)
	fixed, free := &r.Rows[0], &r.Rows[1]
	if fixed.Targets.Status != verdict.Holds || free.Targets.Status != verdict.Violated || free.Phases[0].Runs != 4 || free.cell(measureOutage).Leader[0] != 'a' {
		t.Errorf("%+v, and then %+v", fixed.cell(measureOutage), free.cell(measureOutage))
	}
}

func TestSetUpIsNotTheFailure(t *testing.T) {
	r := summarizeScenario(t, `{name: set-up, protocol: raft, cluster: {nodes: 4, members: 3}, workload: {random: {rate: 5/s}}, until: 20s,
		failures: {one: {at: 12s, crash: n2, for: 6s}}, targets: {outage: 3s, write-latency: {limit: 50ms, percentile: 90%}}, runs: {
		plain: {}, grown: {timeline: [{at: 3s, reconfigure: {add: n4}}]}, slower: {timeline: [{at: 1s, disk: n1, slow: 1ms}, {at: 2s, lead: n3}]}}}`, 1)
	for _, row := range r.Rows {
		if failure := row.Phases[0].Timeline.Failure; row.Targets.Status != verdict.Holds || failure.From != 12e9 || failure.To != 18e9 {
			t.Errorf("%s has the failure %v: %s", row.ID, failure, row.Targets.Describe())
		}
	}
}

func TestPartialPartitionHasPlaces(t *testing.T) {
	row := summarizeScenario(t, `{name: partial, protocol: raft, workload: {random: {from: 4s, rate: 3/s}}, until: 16s,
		timeline: [{at: 3s, lead: n3}, {at: 6s, partition: {cut: [n1 <-> n3]}, for: 8s}]}`, 1).Rows[0]
	sides := row.Phases[0].Sides
	if len(sides) != 3 || findGroup(sides, "n1").Outage.Max < 7000 || findGroup(sides, "n2").Outage.Max > 0 || row.CAP != capCP {
		t.Errorf("it is %s, with the places %+v", row.CAP, sides)
	}
}

// 100 writes of 2 kB a second do not fit through links of 125 kB/s, whatever the targets are and however few clients send them.
func TestLoadThatIsNotCarriedMisses(t *testing.T) {
	r := summarizeScenario(t, `{name: load, protocol: raft, links: {delay: 30ms, bandwidth: 125kB/s}, clients: [{at: n1}], until: 12s,
		timeline: [{at: 3s, lead: n1}], targets: {lost-writes: 0}, runs: {
		light: {workload: {random: {from: 4s, rate: 30/s, size: 2000, mix: {write: 1}}}},
		heavy: {workload: {random: {from: 4s, rate: 100/s, size: 2000, mix: {write: 1}}}}}}`, 1)
	if light, heavy := r.Rows[0].Targets, r.Rows[1].cell(measureLoad); light.Status != verdict.Holds || heavy.Status != verdict.Violated {
		t.Errorf("%s, and then %+v", light.Describe(), heavy)
	}
}

func TestFrozenBackupGivesStaleReads(t *testing.T) {
	row := summarizeScenario(t, `{name: frozen, protocol: primarybackup, parameters: {replication: async, reads: local}, cluster: {nodes: 2},
		workload: {random: {from: 1s, rate: 5/s, keys: 2}}, timeline: [{at: 3s, partition: [[n1], [n2]], for: 20s}], until: 25s}`, 1).Rows[0]
	wantNear(t, "stale reads", *row.cell(measureStale).Value, 50, 15) // Half of the reads go to the backup.
}

// One message in five takes 100 ms longer. A read from the one other node needs two, so 36% of them are late, and 4% twice.
func TestPercentilesAgreeWithTheDelays(t *testing.T) {
	const spikes = "{delay: {uniform: [1ms, 1ms], spikes: {chance: 20%, delay: [100ms, 100ms]}}}"
	r := summarizeScenario(t, `{name: tail, protocol: quorumstore, parameters: {n: 2, r: 2, w: 2, writeback: off, sync_every: 0}, cluster: {nodes: 2},
		clients: [{at: n1}], workload: {random: {rate: 2/s, mix: {read: 1}}}, until: 400s, timeline: [{at: 150s, links: `+spikes+`}], runs: {
		before: {targets: {read-latency: {limit: 1s, percentile: 99%}}},
		median: {targets: {read-latency: {limit: 1s, during-failure: true}}},
		p80: {targets: {read-latency: {limit: 1s, percentile: 80%, during-failure: true}}},
		p99: {targets: {read-latency: {limit: 1s, percentile: 99%, during-failure: true}}}}}`, 1)
	for i, want := range []float64{5, 2, 102, 202} {
		wantNear(t, r.Rows[i].ID, *r.Rows[i].cell(measureRead).Value, want, 6)
	}
}

// A write waits for the k-th nearest backup, and so is served while at most three minus k of the backups are down.
func TestAnyKBackupsAgreeWithRoundTripsAndCounting(t *testing.T) {
	roundTrips := []float64{20, 60, 100}
	for k := 1; k <= len(roundTrips); k++ {
		for down, nodes := range []string{"[d]", "[c, d]"} {
			row := summarizeScenario(t, fmt.Sprintf(`{name: any-k, protocol: primarybackup, parameters: {wait: %d, takeover: timeout},
				regions: {a: 1, b: 1, c: 1, d: 1}, clients: [{at: a}], workload: {random: {from: 2s, rate: 2/s, keys: 100}},
				round-trips: {a <-> b: 20ms, a <-> c: 60ms, a <-> d: 100ms, b <-> c: 60ms, b <-> d: 100ms, c <-> d: 100ms},
				timeline: [{at: 10s, crash: %s}], until: 16s}`, k, nodes), 1).Rows[0]
			writes := row.Phases[0].Sides[0].findKind(history.Write)
			served := 0.0
			if k+down+1 <= len(roundTrips) {
				served = 100
			}
			wantNear(t, fmt.Sprint("latency with wait=", k), *writes.LatencyBefore.P50, roundTrips[k-1], 4)
			wantNear(t, fmt.Sprint("writes with wait=", k, " without ", nodes), writes.Availability.Percent.Median, served, 3)
		}
	}
}

// A local quorum costs no round trip between regions, and needs no other region. A quorum in each region costs the
// round trip to the furthest one, and needs them all.
func TestRegionalQuorumsAgreeWithRoundTripsAndCounting(t *testing.T) {
	levels := []string{"local_quorum", "each_quorum"}
	furthest := []float64{80, 140, 140} // The regions are east, europe and west.
	for r, read := range levels {
		for w, write := range levels {
			row := summarizeScenario(t, fmt.Sprintf(`{name: levels, protocol: quorumstore,
				parameters: {n: "east:3,west:3,europe:1", r: %s, w: %s, conflicts: lww, writeback: off},
				regions: {east: 4, west: 3, europe: 1}, round-trips: {east <-> west: 60ms, east <-> europe: 80ms, west <-> europe: 140ms},
				clients: [{at: east}, {at: europe}, {at: west}], workload: {random: {from: 2s, rate: 2/s, keys: 100}},
				timeline: [{at: 12s, partition: {isolate: europe}}], until: 18s}`, read, write), 1).Rows[0]
			for kind, isEach := range map[history.Kind]float64{history.Read: float64(r), history.Write: float64(w)} {
				for i, region := range row.Phases[0].Sides {
					what, got := fmt.Sprint("r=", read, " w=", write, ": ", kind, " in ", region.Side), region.findKind(kind)
					wantNear(t, what+", latency", *got.LatencyBefore.P50, isEach*furthest[i], 4)
					wantNear(t, what+", availability", got.Availability.Percent.Median, 100*(1-isEach), 3)
				}
			}
		}
	}
}

// A client pays for a silent machine once. If its leader was there, an election follows.
func TestClientsStayWithTheNodeThatAnswers(t *testing.T) {
	for _, row := range summarizeScenario(t, `{name: dark, clients: [{at: outside, count: 3}], workload: {random: {from: 3s, rate: 4/s}}, until: 40s,
		failures: {n1: {at: 8s, crash: n1, power: true, for: 25s}}, runs: {raft: {protocol: raft}, paxos: {protocol: paxos}}}`, 1).Rows {
		if outage := *row.cell(measureOutage).Value; outage < 1000 || outage > 2000+3000 {
			t.Errorf("%s: the outage is %.0f ms", row.ID, outage)
		}
	}
}

// The primary waits for one of three standbys, and fails together with that one. The others have lagged for 400 ms.
func TestPromotedStandbyLosesWhatItLacks(t *testing.T) {
	r := summarizeScenario(t, `{name: lagging, protocol: primarybackup, clients: [{at: outside}], until: 20s, targets: {lost-writes: 0, outage: 8s},
		workload: {random: {from: 1s, rate: 10/s, keys: 1000, mix: {write: 1}}}, cluster: {nodes: 4},
		timeline: [{at: 4s, partition: {cut: [n1 -> n3, n1 -> n4]}}, {at: 4400ms, crash: [n1, n2], power: true}],
		runs: {promote: {parameters: {wait: 1, takeover: promote}}, careful: {parameters: {wait: 1, takeover: timeout}}}}`, 3)
	promote, careful := &r.Rows[0], &r.Rows[1]
	if !promote.cell(measureLost).isMissed() || promote.cell(measureOutage).isMissed() || !careful.cell(measureOutage).isMissed() || len(r.Bugs) > 0 {
		t.Errorf("%s; and then %s", promote.Targets.Describe(), careful.Targets.Describe())
	}
}

func TestServiceThatNeverReturnsMisses(t *testing.T) {
	for _, row := range summarizeScenario(t, `{name: gone, protocol: raft, clients: [{at: n3}], workload: {random: {from: 3s, rate: 3/s}}, until: 12s, runs: {
		for-good: {targets: {outage: 10m}, timeline: [{at: 6s, crash: [n1, n2]}]},
		beyond-the-run: {targets: {outage: 20s}, timeline: [{at: 6s, crash: [n1, n2], for: 60s}]}}}`, 1).Rows {
		if !row.cell(measureOutage).isMissed() {
			t.Errorf("%s: %s", row.ID, row.Targets.Describe())
		}
	}
}
