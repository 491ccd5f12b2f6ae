package runner

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"quorumlab/checker/expect"
	"quorumlab/checker/property"
	"quorumlab/checker/verdict"
	"quorumlab/sim"
)

// The recording assigns each time to the right phases when faults overlap.
func TestPhases(t *testing.T) {
	s := newTestRun(t, scenarioHead("zab", 3)+`timeline: [
		{at: 2s, partition: {isolate: n1}, for: 2s}, {at: 3s, crash: n2}, {at: 5s, restart: n2}, {at: 5s, restart: n3},
		{at: 6s, pause: n3, for: 1s}, {at: 6s, clock: n1, jump: 1s}, {at: 6500ms, crash: n3}, {at: 8s, restart: n3},
		{at: 8s, partition: {cut: [n1 -> n2]}}, {at: 8500ms, heal: [n1 -> n2]}, {at: 9s, crash: n1}]}`, Options{Seed: 1})
	s.play()
	r := s.recording()
	second := func(tenths int) time.Duration { return time.Duration(tenths) * 100 * time.Millisecond }
	tests := []struct {
		phase   expect.Phase
		in, out []int // tenths of a second
	}{
		{expect.Always, []int{0, 50, 120}, nil},
		{expect.BeforeFaults, []int{0, 19}, []int{20, 55}},
		{expect.DuringFaults, []int{20, 40, 55, 120}, []int{19}},
		{expect.AfterFaults, nil, []int{10, 100, 120}}, // the last crash lasts for ever
		{"partition", []int{20, 40, 80, 85}, []int{19, 41, 79, 86}},
		{"crash", []int{30, 50, 65, 80, 90, 120}, []int{29, 51, 64, 81, 89}},
		{"pause", []int{60, 65}, []int{59, 66, 70}}, // A crash ends a pause.
	}
	for _, test := range tests {
		for _, at := range test.in {
			if !r.InPhase(test.phase, second(at)) {
				t.Errorf("%v is not in %q", second(at), test.phase)
			}
		}
		for _, at := range test.out {
			if r.InPhase(test.phase, second(at)) {
				t.Errorf("%v is in %q", second(at), test.phase)
			}
		}
	}
	counts := map[sim.FaultClass]int64{"partition": 2, "crash": 3, "pause": 1, "clock": 1, "slow": 0, "disk": 0, "links": 0}
	for kind, want := range counts {
		if got := r.CountFaults(kind); got != want {
			t.Errorf("%d faults of kind %s, want %d", got, kind, want)
		}
	}
	if settled := r.LastFaultChange(); settled != 9*time.Second {
		t.Errorf("settled at %v", settled)
	}
	healthy := newTestRun(t, scenarioHead("zab", 3)+"timeline: [{at: 1s, restart: n1}, {at: 2s, heal: all}]}", Options{Seed: 1})
	healthy.play()
	if r = healthy.recording(); len(r.Faults) > 0 || !r.InPhase(expect.BeforeFaults, time.Hour) || r.InPhase(expect.AfterFaults, 0) {
		t.Errorf("restarts and heals of a healthy cluster count as faults: %+v", r.Faults)
	}
}

func TestConvergence(t *testing.T) {
	tests := map[string]verdict.Status{
		"timeline: [{at: 5s, partition: {isolate: n3}, for: 2s}]": verdict.Holds,
		"timeline: [{at: 5s, partition: {isolate: n3}}]":          verdict.Holds, // A node that is still cut off does not count.
		"timeline: [{at: 9s, crash: [n1, n2]}]":                   verdict.Unknown,
		"timeline: [{at: 9s, partition: [[n1], [n2], [n3]]}]":     verdict.Unknown,
		"timeline: [{at: 5s, crash: n3}]":                         verdict.Holds, // A node that is down does not count.
	}
	for timeline, want := range tests {
		result := runScenario(t, scenarioHead("zab", 3)+"workload: {random: {from: 1s, until: 8s, rate: 10/s, mix: {write: 1}}}, "+
			"expect: {all: {convergence: holds}}, "+timeline+"}", Options{Seed: 1})
		if v := findVerdict(t, result, property.Convergence, ""); v.Status != want {
			t.Errorf("%s: %+v, want %s", timeline, v, want)
		}
	}
}

// Local reads at a backup are stale but sequentially consistent. They are not if a session fails
// over to a replica that is further behind.
func TestSequential(t *testing.T) {
	const text = `parameters: {replication: async, reads: local}, links: {delay: {constant: 300ms}},
		expect: {all: {sequential: holds}}, initial: {x: old}, clients: [{name: A, at: n1}, {name: B, at: n2}, {name: C, at: n1, retry: [n2]}],
		workload: {script: [{at: 5s, client: A, write: x, value: new}, {at: 5010ms, client: C, read: x}, {at: 5100ms, client: B, read: x},
			{at: 5150ms, client: C, read: x}, {at: 6s, client: B, read: x}]}`
	for rest, want := range map[string]verdict.Status{"": verdict.Holds, ", timeline: [{at: 5050ms, crash: n1}]": verdict.Violated} {
		result := runScenario(t, scenarioHead("primarybackup", 3)+text+rest+"}", Options{Seed: 1})
		v := findVerdict(t, result, property.Sequential, "")
		if v.Status != want || (want == verdict.Violated) != (v.Operation != 0) {
			t.Errorf("%q: %+v", rest, v)
		}
		if v := findVerdict(t, result, property.Linearizable, ""); v.Status != verdict.Violated {
			t.Errorf("%q: no read was stale: %+v", rest, v)
		}
	}
}

// TestLivenessVerdicts covers each status and reason of the verdict on liveness.
func TestLivenessVerdicts(t *testing.T) {
	const work = "workload: {random: {from: 1s, rate: 5/s}}, "
	const writes = "workload: {random: {from: 1s, rate: 50/s, mix: {write: 100}}}, "
	tests := []struct {
		protocol, rest string
		want           verdict.Status
		message        string
	}{
		{"zab", work + "liveness: {within: 4s}, timeline: [{at: 4s, crash: leader}, {at: 5s, restart: all}]", verdict.Holds, ""},
		{"zab", work + "liveness: {within: 4s}, timeline: [{at: 4s, crash: leader}]", verdict.Holds, ""},
		{"zab", work + "liveness: {within: 4s}", verdict.Holds, ""},
		{"zab", work + "liveness: {within: 4s}, timeline: [{at: 4s, crash: [n1, n2]}]", verdict.Unknown, "check.liveness.no-quorum"},
		{"zab", work + "liveness: {within: 4s}, timeline: [{at: 4s, partition: [[n1], [n2], [n3]]}]", verdict.Unknown, "check.liveness.no-quorum"},
		{"zab", work + "liveness: {within: 4s}, timeline: [{at: 4s, pause: [n1, n2]}]", verdict.Unknown, "check.liveness.no-quorum"},
		{"zab", work + "liveness: {within: 4s}, timeline: [{at: 4s, disk: [n1, n2], full: true}]", verdict.Unknown, "check.liveness.no-quorum"},
		// All are up, but a majority of the disks is lost; or only one is.
		{"zab", "" + work + "liveness: {within: 4s}, timeline: [{at: 4s, disk: [n1, n2], lost: true}, {at: 5s, restart: all}]", verdict.Unknown, "check.liveness.no-quorum"},
		{"paxos", "" + work + "liveness: {within: 4s}, timeline: [{at: 4s, disk: [n1, n2], lost: true}, {at: 5s, restart: all}]", verdict.Unknown, "check.liveness.no-quorum"},
		{"zab", work + "liveness: {within: 4s}, timeline: [{at: 4s, disk: n1, lost: true}, {at: 5s, restart: all}]", verdict.Holds, ""},
		{"paxos", work + "liveness: {within: 4s}, timeline: [{at: 4s, disk: n1, lost: true}, {at: 5s, restart: all}]", verdict.Holds, ""},
		{"zab", work + "liveness: {within: 4s}, timeline: [{at: 4s, crash: [n1, n2]}, {at: 11900ms, restart: all}]", verdict.Unknown, "check.liveness.unfinished"},
		{"zab", "liveness: {within: 4s}, workload: {script: [{at: 1s, client: c1, read: x}]}, timeline: [{at: 4s, crash: leader}]", verdict.Unknown, "check.liveness.no-request"},
		{"zab", "clients: [{at: n1}], liveness: {within: 4s}, " + work + "timeline: [{at: 4s, crash: n1}]", verdict.Unknown, "check.liveness.no-request"},
		{"zab", "clients: [{at: n1}], liveness: {within: 4s}, " + work + "timeline: [{at: 4s, partition: {isolate: n1}}]", verdict.Unknown, "check.liveness.no-request"},
		// n1 and n3 are cut off from each other. One of them leads, and may ignore the other.
		{"zab", "clients: [{at: n1}], liveness: {within: 4s}, " + work + "timeline: [{at: 4s, partition: {bridge: n2}}]", verdict.Unknown, "check.liveness.no-request"},
		{"zab", "clients: [{at: n2}], liveness: {within: 4s}, " + work + "timeline: [{at: 4s, partition: {bridge: n2}}]", verdict.Holds, ""},
		{"zab", work + "expect: {all: {liveness: holds}}", verdict.Holds, ""},
		// A majority is left, but not a quorum for writes (paxos), or of the owners (quorumstore).
		{"paxos", "parameters: {q1: 1, q2: 3}, " + work + "liveness: {within: 4s}, timeline: [{at: 4s, crash: leader}]", verdict.Unknown, "check.liveness.no-quorum"},
		{"paxos", "parameters: {q1: 2, q2: 2}, " + work + "liveness: {within: 4s}, timeline: [{at: 4s, crash: leader}]", verdict.Holds, ""},
		{"quorumstore", "parameters: {r: 3}, " + work + "liveness: {within: 4s}, timeline: [{at: 4s, crash: n2}]", verdict.Unknown, "check.liveness.no-quorum"},
		// The primary waits for all backups, or nobody replaces a crashed primary, or neither is
		// the case.
		{"primarybackup", "parameters: {takeover: timeout}, " + writes + "liveness: {within: 4s}, timeline: [{at: 4s, crash: n3}]", verdict.Unknown, "check.liveness.no-quorum"},
		{"primarybackup", "parameters: {replication: async}, " + work + "liveness: {within: 4s}, timeline: [{at: 4s, crash: n1}]", verdict.Unknown, "check.liveness.no-quorum"},
		{"primarybackup", "parameters: {replication: async}, " + work + "liveness: {within: 4s}, timeline: [{at: 4s, crash: n3}]", verdict.Holds, ""},
		{"primarybackup", "parameters: {takeover: timeout, wait: alive}, " + work + "liveness: {within: 5s}, timeline: [{at: 4s, crash: n1}]", verdict.Holds, ""},
		{"paxos", "parameters: {slots: 1}, " + writes + "liveness: {within: 4s}, timeline: [{at: 4s, crash: leader}]", verdict.Unknown, "check.liveness.no-quorum"},
		{"twopc", "clients: [{at: n1}], " + work + "liveness: {within: 4s}, timeline: [{at: 4s, crash: [n1, n2]}]", verdict.Unknown, "check.liveness.no-request"},
		{"zab", "deadline: 20ms, " + writes + "liveness: {within: 60ms}, timeline: [{at: 4s, crash: leader}]", verdict.Violated, "check.liveness.late"},
		// The followers notice the crash after 100 ms, and the run ends during their election.
		{"zab", "deadline: 20ms, " + writes + "liveness: {within: 140ms}, timeline: [{at: 11850ms, crash: leader}]", verdict.Violated, "check.liveness.calm"},
	}
	for _, test := range tests {
		result := runScenario(t, scenarioHead(test.protocol, 3)+test.rest+"}", Options{Seed: 1})
		v := findVerdict(t, result, property.Liveness, "")
		if v.Status != test.want || !v.Detail.Has(test.message) || v.AsExpected != (test.want == verdict.Holds) {
			t.Errorf("%s: %+v, want %s", test.rest, v, test.want)
		}
	}
}

// If a scenario expects a node to fail and none does, the verdict is unexpected.
func TestExpectedNodeFailure(t *testing.T) {
	result := runScenario(t, scenarioHead("zab", 3)+"expect: {all: {no-failure: violated}}}", Options{})
	if v := findVerdict(t, result, property.NoFailure, ""); v.Status != verdict.Holds || v.AsExpected {
		t.Errorf("%+v", v)
	}
}

// An expected isolation level is unknown, not omitted, if the run has no transactions.
func TestUntestedExpectation(t *testing.T) {
	result := runScenario(t, scenarioHead("zab", 3)+"workload: {script: [{at: 3s, client: c1, write: x, value: 1}, {at: 6s, client: c1, read: x}]}, "+
		"expect: {all: {serializable: violated, read-committed: holds, consistent-view: any}}}", Options{Seed: 1})
	for _, property := range []string{"serializable", "read-committed"} {
		if v := findVerdict(t, result, property, ""); v.Status != verdict.Unknown || v.AsExpected {
			t.Errorf("%+v", v)
		}
	}
}

// TestCheckerRegressions covers runs for which the checker once gave a wrong verdict.
func TestCheckerRegressions(t *testing.T) {
	const takeover = "parameters: {replication: async, reads: local, takeover: timeout, takeover_after: 5}, timeline: [{at: 5s, partition: {isolate: n1}, for: 3s}], " +
		"clients: [{at: n1}], "
	for name, test := range map[string]struct {
		protocol, rest, property, subject string
		want                              verdict.Status
		message                           string
	}{
		"links that stay bad": {
			"paxos", "workload: {random: {from: 2s, rate: 2/s}}, liveness: {within: 4s}, timeline: [{at: 4s, links: {loss: 100%}}]",
			property.Liveness, "", verdict.Unknown, "check.liveness.links-degraded",
		},
		"a refusal for want of money is an answer": {
			"twopc", "initial: {a: 1, z: 1}, clients: [{at: n1}], liveness: {within: 4s}, timeline: [{at: 3s, crash: n2}, {at: 4s, restart: n2}], " +
				"workload: {script: [{at: 6s, client: c1, transfer: {from: a, to: z, amount: 5}}]}",
			property.Liveness, "", verdict.Holds, "",
		},
		"a late transfer": {
			"primarybackup", "parameters: {replication: async}, initial: {q: 5}, clients: [{at: n1}], expect: {all: {convergence: holds}}, " +
				"workload: {script: [{at: 11999ms, client: c1, transfer: {from: q, to: r, amount: 2}}]}",
			property.Convergence, "", verdict.Unknown, "check.convergence.late-write",
		},
		"a transfer may be lost": {
			"primarybackup", takeover + "initial: {q: 5}, expect: {all: {happens: [{lost: 0, phrase: lost}]}}, " +
				"workload: {script: [{at: 2s, client: c1, write: w, value: 1}, {at: 6s, client: c1, transfer: {from: q, to: r, amount: 2}}]}",
			property.Happens, "lost", verdict.Unknown, "check.lost.transfers",
		},
		"an element is lost": {
			"primarybackup", takeover + "expect: {all: {happens: [{lost: 1, phrase: lost}]}}, " +
				"workload: {script: [{at: 6s, client: c1, transaction: [{append: l, element: e}]}]}",
			property.Happens, "lost", verdict.Holds, "",
		},
		"what a node that is down alone has": {
			"twopc", "clients: [{at: n1}], timeline: [{at: 8s, crash: all}, {at: 9s, restart: n1}], expect: {all: {happens: [{lost: 0, phrase: lost}]}}, parameters: {ranges: 'h,p'}, " +
				"workload: {script: [{at: 6s, client: c1, write: z, value: 1}]}",
			property.Happens, "lost", verdict.Unknown, "check.lost.shard-down",
		},
		"a value among others": {
			"paxos", "clients: [{at: n1}], expect: {all: {happens: [{operation: transaction, value: bad, count: 0, phrase: never}]}}, " +
				"workload: {script: [{at: 6s, client: c1, transaction: [{append: l, element: bad}]}]}",
			property.Happens, "never", verdict.Violated, "",
		},
		"a phase that never came": {
			"paxos", "clients: [{at: n1}], timeline: [{at: 0s, partition: {isolate: n3}}], expect: {all: {happens: [{note: leading, during: after, count: 0, phrase: never}]}}, " +
				"workload: {script: [{at: 6s, client: c1, read: x}]}",
			property.Happens, "never", verdict.Unknown, "check.happens.no-phase",
		},
		"a transaction that reads its own element": {
			"paxos", "clients: [{at: n1}], expect: {all: {serializable: holds}}, " +
				"workload: {script: [{at: 6s, client: c1, transaction: [{append: l, element: e}, {read: l}]}]}",
			"serializable", "", verdict.Holds, "",
		},
		"what is weaker follows": {
			"zab", "initial: {q: 5}, expect: {all: {causal: holds}}, clients: [{at: n1}], " +
				"workload: {script: [{at: 6s, client: c1, transfer: {from: q, to: r, amount: 2}}, {at: 7s, client: c1, read: q}]}",
			property.Causal, "", verdict.Holds, "",
		},
	} {
		t.Run(name, func(t *testing.T) {
			v := findVerdict(t, runScenario(t, scenarioHead(test.protocol, 3)+test.rest+"}", Options{Seed: 1}), test.property, test.subject)
			if v.Status != test.want || !v.Detail.Has(test.message) {
				t.Errorf("%+v, want %s", v, test.want)
			}
		})
	}
}

// A client has only one operation in flight. The operations queued behind a blocked one count as
// unanswered.
func TestAvailabilityCountsWhatIsQueued(t *testing.T) {
	lab := newTestLab(t)
	scenario := parseScenario(t, lab, `
name: isolated
protocol: zab
cluster: {nodes: 3}
clients: [{name: a, at: n1, timeout: 3s}, {name: b, at: n2, timeout: 3s}]
until: 25s
timeline: [{at: 5s, partition: {isolate: n1}, for: 10s}]
workload:
  random: [{from: 5s, until: 15s, rate: 4/s, keys: [x], mix: {write: 1}, clients: [a, b]}]
expect:
  all: {availability: {n1: 0%, n2: ">= 70%"}}
`)
	report, err := lab.Run(context.Background(), scenario, Options{Seed: 3})
	if err != nil {
		t.Fatal(err)
	}
	if !report.Passed() || len(report.Availability) != 2 || report.Availability[0].Total < 35 || report.Availability[1].Total < 35 {
		t.Errorf("availability is %+v, want none of about forty at n1: %+v", report.Availability, report.Verdicts)
	}
}

// The wait of a read counts from its scheduled start, even if its client is still busy with a
// write.
func TestWaitsCountFromTheScheduledStart(t *testing.T) {
	queued := runScenario(t, scenarioHead("zab", 3)+`clients: [{name: a, at: n1, timeout: 6s}], timeline: [{at: 2s, partition: {isolate: n1}, for: 1s}],
		workload: {script: [{at: 2500ms, client: a, write: x, value: 1}, {at: 3s, client: a, read: x}]}, expect: {all: {waits: [{longest: "< 5500ms"}]}}}`, Options{Seed: 1})
	if v := findVerdict(t, queued, property.Waits, "every side"); v.Status != verdict.Violated || v.AsExpected {
		t.Errorf("%+v", v)
	}
}

// The fault of a lost disk ends when the node restarts, unless the node then halts.
func TestLostDiskLasts(t *testing.T) {
	lost := `clients: [{name: A, at: n1}, {name: B, at: n2}], workload: {script: [{at: 5s, client: A, write: x, value: old},
		{at: 8s, client: A, read: x}, {at: 8s, client: B, read: x}]}, timeline: [{at: 6s, disk: n1, lost: true}, {at: 6500ms, restart: n1}]}`
	for _, test := range []struct {
		protocol string
		answered []string // of those due while it lasted
	}{
		{"twopc", []string{"n1 0 of 1", "n2 0 of 1"}},
		{"zab", nil},
	} {
		var answered []string
		for _, a := range runScenario(t, scenarioHead(test.protocol, 3)+lost, Options{Seed: 1}).Availability {
			answered = append(answered, fmt.Sprintf("%s %d of %d", a.Side, a.Answered, a.Total))
		}
		if !slices.Equal(answered, test.answered) {
			t.Errorf("%s: %q, want %q", test.protocol, answered, test.answered)
		}
	}
	// The fault ends at the restart even if no client contacts the node afterwards.
	both := runScenario(t, scenarioHead("zab", 3)+`clients: [{at: n3, timeout: 1s, retry: all}], workload: {random: {from: 2s, rate: 6/s}},
		timeline: [{at: 3s, crash: [n1, n2]}, {at: 3100ms, disk: [n1, n2], lost: true}, {at: 7s, restart: [n1, n2]}]}`, Options{Seed: 1})
	if quiet := time.Duration(both.FaultsEnd()); quiet != 7*time.Second {
		t.Errorf("the faults last until %v", quiet)
	}
}

// The write arrives although its reply cannot, and the run ends before the backup hears of it.
func TestLateWriteOverAOneWayLinkIsNoDivergence(t *testing.T) {
	result := runScenario(t, `{name: late, protocol: raft, until: 10s, links: {kind: datagram, delay: 20ms}, expect: {all: {convergence: holds}},
		clients: [{name: A, at: n2, retry: [n1], timeout: 100ms}], workload: {script: [{at: 9825ms, client: A, write: x, value: "1"}]},
		timeline: [{at: 4s, lead: n1}, {at: 5s, partition: {cut: [n1 -> n2, n2 <-> n3]}}, {at: 5s, pause: n2}]}`, Options{Seed: 1})
	if v := findVerdict(t, result, property.Convergence, ""); !v.Detail.Has("check.convergence.late-write") {
		t.Errorf("%+v", v)
	}
}
