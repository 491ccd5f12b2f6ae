package runner

import (
	"strings"
	"testing"
	"time"

	"quorumlab/checker/history"
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/kv"
	"quorumlab/scenarios/spec"
	"quorumlab/sim/render"
)

// TestPhases: what lasted when, of faults that overlap.
func TestPhases(t *testing.T) {
	s := newScene(t, head("zab", 3)+`timeline: [
		{at: 2s, partition: {isolate: n1}, for: 2s}, {at: 3s, crash: n2}, {at: 5s, restart: n2}, {at: 5s, restart: n3},
		{at: 6s, pause: n3, for: 1s}, {at: 6s, clock: n1, jump: 1s}, {at: 6500ms, crash: n3}, {at: 8s, restart: n3},
		{at: 8s, partition: {cut: [n1 -> n2]}}, {at: 8500ms, heal: [n1 -> n2]}, {at: 9s, crash: n1}]}`, Options{Seed: 1})
	s.play()
	second := func(tenths int) time.Duration { return time.Duration(tenths) * 100 * time.Millisecond }
	tests := []struct {
		phase   spec.Phase
		in, out []int // tenths of a second
	}{
		{spec.Always, []int{0, 50, 120}, nil},
		{spec.BeforeFaults, []int{0, 19}, []int{20, 55}},
		{spec.DuringFaults, []int{20, 40, 55, 120}, []int{19}},
		{spec.AfterFaults, nil, []int{10, 100, 120}}, // the last crash lasts for ever
		{spec.DuringPartition, []int{20, 40, 80, 85}, []int{19, 41, 79, 86}},
		{spec.DuringCrash, []int{30, 50, 65, 80, 90, 120}, []int{29, 51, 64, 81, 89}},
		{spec.DuringPause, []int{60, 65}, []int{59, 66, 70}}, // who crashes stands still no more
	}
	for _, test := range tests {
		for _, at := range test.in {
			if !s.phases.in(test.phase, second(at)) {
				t.Errorf("%v is not in %q", second(at), test.phase)
			}
		}
		for _, at := range test.out {
			if s.phases.in(test.phase, second(at)) {
				t.Errorf("%v is in %q", second(at), test.phase)
			}
		}
	}
	counts := map[spec.FaultKind]int64{"partition": 2, "crash": 3, "pause": 1, "clock": 1, "slow": 0, "disk": 0, "links": 0}
	for kind, want := range counts {
		if got := s.phases.count(kind); got != want {
			t.Errorf("%d faults of kind %s, want %d", got, kind, want)
		}
	}
	if settled := s.phases.settled(); settled != 9*time.Second {
		t.Errorf("settled at %v", settled)
	}
	whole := newScene(t, head("zab", 3)+"timeline: [{at: 1s, restart: n1}, {at: 2s, heal: all}]}", Options{Seed: 1})
	whole.play()
	if _, _, faulty := whole.phases.faults(); faulty || !whole.phases.in(spec.BeforeFaults, time.Hour) || whole.phases.in(spec.AfterFaults, 0) {
		t.Errorf("restarts and heals of what is whole count as faults: %+v", whole.phases.spans)
	}
}

// made returns a judgement of a run that never took place: its history and
// faults are made up. It lasts 12s, with a deadline of 1s.
func made(t *testing.T, rest string, faults []span, history history.History) *judgement {
	t.Helper()
	s := newScene(t, head("zab", 3)+"clients: [{at: n1, side: A}, {at: n2, side: B}], "+rest+"}", Options{})
	s.sim.World.Now = s.run.Until
	s.phases.spans, s.clients.history = faults, history
	s.run.Script = nil
	for i := range history {
		history[i].ID = i + 1
		s.run.Script = append(s.run.Script, spec.Operation{At: time.Duration(history[i].Invoke), Client: protocols.ClientID(history[i].Session)})
	}
	j := &judgement{x: s.Execution, result: &Result{Run: *s.run, History: history, Faults: s.spansOf(), Duration: s.run.Until}}
	j.result.Availability = j.result.availability()
	j.figures()
	return j
}

func operation(side string, kind history.Kind, invoke, lasts int64, outcome history.Outcome) history.Operation {
	const ms = int64(time.Millisecond)
	op := history.Operation{
		Session: uint64(side[0]-'A') + 1, Side: side, Key: "k", Kind: kind,
		Invoke: invoke * ms, Return: (invoke + lasts) * ms, Outcome: outcome,
	}
	if lasts < 0 {
		op.Return = history.Never
	}
	if kind != history.Read {
		op.In = history.Some("v")
	}
	return op
}

// TestLost: an acknowledged write is lost if no node has it at the end and
// nothing can have overwritten it.
func TestLost(t *testing.T) {
	const ok, fail, info = history.OK, history.Fail, history.Info
	write := func(value string, invoke, lasts int64, outcome history.Outcome) history.Operation {
		op := operation("A", history.Write, invoke, lasts, outcome)
		op.In = history.Value{Text: value, Present: value != ""}
		return op
	}
	cas := func(value string, invoke int64, swapped bool) history.Operation {
		op := operation("B", history.CAS, invoke, 10, ok)
		op.In, op.Swapped = history.Some(value), swapped
		return op
	}
	tests := []struct {
		name    string
		history history.History
		holds   []string // at each node that runs; "" is absent
		lost    int64
	}{
		{"present at one node", history.History{write("a", 0, 10, ok)}, []string{"", "a"}, 0},
		{"gone", history.History{write("a", 0, 10, ok)}, []string{"", ""}, 1},
		{"never acknowledged", history.History{write("a", 0, 10, info), write("b", 0, 10, fail)}, []string{""}, 0},
		{"overwritten", history.History{write("a", 0, 10, ok), write("b", 20, 10, ok)}, []string{"b"}, 0},
		{"the earlier one is back", history.History{write("a", 0, 10, ok), write("b", 20, 10, ok)}, []string{"a"}, 1},
		{"either of two at once", history.History{write("a", 0, 10, ok), write("b", 10, 10, ok)}, []string{"a"}, 0},
		{"neither of two at once", history.History{write("a", 0, 10, ok), write("b", 10, 10, ok)}, []string{""}, 0},
		{"maybe overwritten", history.History{write("a", 0, 10, ok), write("b", 20, -1, info)}, []string{"b"}, 0},
		{"an old write may come late", history.History{write("b", 0, 5, info), write("a", 10, 10, ok)}, []string{"b"}, 0},
		{"what failed overwrites nothing", history.History{write("a", 0, 10, ok), write("b", 20, 10, fail)}, []string{""}, 1},
		{"deleted, and back", history.History{write("a", 0, 10, ok), write("", 20, 10, ok)}, []string{"a"}, 1},
		{"deleted", history.History{write("a", 0, 10, ok), write("", 20, 10, ok)}, []string{""}, 0},
		{"swapped, and gone", history.History{write("a", 0, 10, ok), cas("b", 20, true)}, []string{"a"}, 1},
		{"not swapped", history.History{write("a", 0, 10, ok), cas("b", 20, false)}, []string{"a"}, 0},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			j := made(t, `expect: {all: {happens: [{lost: 0, phrase: nothing is lost}]}}`, nil, test.history)
			if v := judgedAs(t, j.result, Happens, "nothing is lost"); v.Status != verdict.Unknown {
				t.Errorf("no node runs, yet %+v", v)
			}
			for i, value := range test.holds {
				kv := kv.NewKV()
				if value != "" {
					kv.Values["k"] = value
				}
				cell := &j.x.sim.World.Nodes[i]
				cell.Up, cell.Node = true, keeper{kv}
			}
			if n, idle := j.x.lost(); n != test.lost || strings.Contains(idle, "no node") {
				t.Errorf("%d lost (%s), want %d", n, idle, test.lost)
			}
		})
	}
}

// keeper is a node that does nothing but hold a machine.
type keeper struct{ *kv.KV }

func (k keeper) Step(time.Duration, protocols.Event, *protocols.Effects) {}
func (k keeper) StateMachine() protocols.StateMachine                    { return k.KV }

func TestConvergence(t *testing.T) {
	tests := map[string]verdict.Status{
		"timeline: [{at: 5s, partition: {isolate: n3}, for: 2s}]": verdict.Holds,
		"timeline: [{at: 5s, partition: {isolate: n3}}]":          verdict.Holds, // nor does who is still cut off
		"timeline: [{at: 9s, crash: [n1, n2]}]":                   verdict.Unknown,
		"timeline: [{at: 9s, partition: [[n1], [n2], [n3]]}]":     verdict.Unknown,
		"timeline: [{at: 5s, crash: n3}]":                         verdict.Holds, // who is down does not count
	}
	for timeline, want := range tests {
		result := judged(t, head("zab", 3)+"workload: {random: {from: 1s, until: 8s, rate: 10/s, mix: {write: 1}}}, "+
			"expect: {all: {convergence: holds}}, "+timeline+"}", Options{Seed: 1})
		if v := judgedAs(t, result, Convergence, ""); v.Status != want {
			t.Errorf("%s: %+v, want %s", timeline, v, want)
		}
	}
}

// TestSequential: a backup that answers from its own state shows what is no longer
// true, but in order. A session that loses its node and goes to another one sees
// what it had seen already go back.
func TestSequential(t *testing.T) {
	const text = `parameters: {replication: async, reads: local}, links: {delay: {constant: 300ms}},
		expect: {all: {sequential: holds}}, initial: {x: old}, clients: [{name: A, at: n1}, {name: B, at: n2}, {name: C, at: n1, retry: [n2]}],
		workload: {script: [{at: 5s, client: A, write: x, value: new}, {at: 5010ms, client: C, read: x}, {at: 5100ms, client: B, read: x},
			{at: 5150ms, client: C, read: x}, {at: 6s, client: B, read: x}]}`
	for rest, want := range map[string]verdict.Status{"": verdict.Holds, ", timeline: [{at: 5050ms, crash: n1}]": verdict.Violated} {
		result := judged(t, head("primarybackup", 3)+text+rest+"}", Options{Seed: 1})
		v := judgedAs(t, result, Sequential, "")
		if v.Status != want || (want == verdict.Violated) != strings.Contains(render.English(v.Detail), `C at n1: read x → new, then read x → old`) {
			t.Errorf("%q: %+v", rest, v)
		}
		if v := judgedAs(t, result, Linearizable, ""); v.Status != verdict.Violated {
			t.Errorf("%q: no read was stale: %+v", rest, v)
		}
	}
}

// TestTermination: each way in which progress is judged.
func TestTermination(t *testing.T) {
	const work = "workload: {random: {from: 1s, rate: 5/s}}, "
	const writes = "workload: {random: {from: 1s, rate: 50/s, mix: {write: 100}}}, "
	tests := []struct {
		protocol, rest string
		want           verdict.Status
		witness        string
	}{
		{"zab", work + "liveness: {within: 4s}, timeline: [{at: 4s, crash: leader}, {at: 5s, restart: all}]", verdict.Holds, ""},
		{"zab", work + "liveness: {within: 4s}, timeline: [{at: 4s, crash: leader}]", verdict.Holds, ""},
		{"zab", work + "liveness: {within: 4s}", verdict.Holds, ""},
		{"zab", work + "liveness: {within: 4s}, timeline: [{at: 4s, crash: [n1, n2]}]", verdict.Unknown, "waits by design"},
		{"zab", work + "liveness: {within: 4s}, timeline: [{at: 4s, partition: [[n1], [n2], [n3]]}]", verdict.Unknown, "waits by design"},
		{"zab", work + "liveness: {within: 4s}, timeline: [{at: 4s, pause: [n1, n2]}]", verdict.Unknown, "waits by design"},
		{"zab", work + "liveness: {within: 4s}, timeline: [{at: 4s, disk: [n1, n2], full: true}]", verdict.Unknown, "waits by design"},
		// All are up, but a majority of the disks is lost; or only one is.
		{"zab", "" + work + "liveness: {within: 4s}, timeline: [{at: 4s, disk: [n1, n2], lost: true}, {at: 5s, restart: all}]", verdict.Unknown, "waits by design"},
		{"paxos", "" + work + "liveness: {within: 4s}, timeline: [{at: 4s, disk: [n1, n2], lost: true}, {at: 5s, restart: all}]", verdict.Unknown, "waits by design"},
		{"zab", work + "liveness: {within: 4s}, timeline: [{at: 4s, disk: n1, lost: true}, {at: 5s, restart: all}]", verdict.Holds, ""},
		{"paxos", work + "liveness: {within: 4s}, timeline: [{at: 4s, disk: n1, lost: true}, {at: 5s, restart: all}]", verdict.Holds, ""},
		{"zab", work + "liveness: {within: 4s}, timeline: [{at: 4s, crash: [n1, n2]}, {at: 11900ms, restart: all}]", verdict.Unknown, "the run ends at 12s"},
		{"zab", "liveness: {within: 4s}, workload: {script: [{at: 1s, client: c1, read: x}]}, timeline: [{at: 4s, crash: leader}]", verdict.Unknown, "no client asked"},
		{"zab", "clients: [{at: n1}], liveness: {within: 4s}, " + work + "timeline: [{at: 4s, crash: n1}]", verdict.Unknown, "no client asked"},
		{"zab", "clients: [{at: n1}], liveness: {within: 4s}, " + work + "timeline: [{at: 4s, partition: {isolate: n1}}]", verdict.Unknown, "no client asked"},
		// n1 and n3 are cut from each other: one of them leads, and need not heed the other.
		{"zab", "clients: [{at: n1}], liveness: {within: 4s}, " + work + "timeline: [{at: 4s, partition: {bridge: n2}}]", verdict.Unknown, "no client asked"},
		{"zab", "clients: [{at: n2}], liveness: {within: 4s}, " + work + "timeline: [{at: 4s, partition: {bridge: n2}}]", verdict.Holds, ""},
		{"zab", work + "expect: {all: {termination: holds}}", verdict.Unknown, "sets no time limit"},
		// A majority is left, but not a quorum for writes (paxos), or of the owners (quorumstore).
		{"paxos", "parameters: {q1: 1, q2: 3}, " + work + "liveness: {within: 4s}, timeline: [{at: 4s, crash: leader}]", verdict.Unknown, "waits by design"},
		{"paxos", "parameters: {q1: 2, q2: 2}, " + work + "liveness: {within: 4s}, timeline: [{at: 4s, crash: leader}]", verdict.Holds, ""},
		{"quorumstore", "parameters: {r: 3}, " + work + "liveness: {within: 4s}, timeline: [{at: 4s, crash: n2}]", verdict.Unknown, "waits by design"},
		// All are waited for; or the primary, which nobody replaces; or neither.
		{"primarybackup", "parameters: {takeover: timeout}, " + writes + "liveness: {within: 4s}, timeline: [{at: 4s, crash: n3}]", verdict.Unknown, "waits by design"},
		{"primarybackup", "parameters: {replication: async}, " + work + "liveness: {within: 4s}, timeline: [{at: 4s, crash: n1}]", verdict.Unknown, "waits by design"},
		{"primarybackup", "parameters: {replication: async}, " + work + "liveness: {within: 4s}, timeline: [{at: 4s, crash: n3}]", verdict.Holds, ""},
		{"primarybackup", "parameters: {takeover: timeout, wait: alive}, " + work + "liveness: {within: 5s}, timeline: [{at: 4s, crash: n1}]", verdict.Holds, ""},
		{"paxos", "parameters: {slots: 1}, " + writes + "liveness: {within: 4s}, timeline: [{at: 4s, crash: leader}]", verdict.Unknown, "waits by design"},
		{"twopc", "clients: [{at: n1}], " + work + "liveness: {within: 4s}, timeline: [{at: 4s, crash: [n1, n2]}]", verdict.Unknown, "waits by design"},
		{"zab", "deadline: 20ms, " + writes + "liveness: {within: 60ms}, timeline: [{at: 4s, crash: leader}]", verdict.Violated, "no operation that began after 4s"},
	}
	for _, test := range tests {
		result := judged(t, head(test.protocol, 3)+test.rest+"}", Options{Seed: 1})
		v := judgedAs(t, result, Termination, "")
		if v.Status != test.want || !strings.Contains(render.English(v.Detail), test.witness) || v.AsExpected != (test.want == verdict.Holds) {
			t.Errorf("%s: %+v, want %s", test.rest, v, test.want)
		}
	}
}

// TestNoFailureMayBeAskedFor: an expectation that nothing judges would pass.
func TestNoFailureMayBeAskedFor(t *testing.T) {
	result := judged(t, head("zab", 3)+"expect: {all: {no-failure: violated}}}", Options{})
	if v := judgedAs(t, result, NoFailure, ""); v.Status != verdict.Holds || v.AsExpected {
		t.Errorf("%+v", v)
	}
}

// TestUntestedExpectation: what a scenario says of transactions is unknown where there are
// none, and not passed over.
func TestUntestedExpectation(t *testing.T) {
	result := judged(t, head("zab", 3)+"workload: {script: [{at: 3s, client: c1, write: x, value: 1}, {at: 6s, client: c1, read: x}]}, "+
		"expect: {all: {serializable: violated, read-committed: holds, consistent-view: any}}}", Options{Seed: 1})
	for _, property := range []string{"serializable", "read-committed"} {
		if v := judgedAs(t, result, property, ""); v.Status != verdict.Unknown || v.AsExpected {
			t.Errorf("%+v", v)
		}
	}
}

// TestJudgements: runs about which the judge once was wrong.
func TestJudgements(t *testing.T) {
	const takeover = "parameters: {replication: async, reads: local, takeover: timeout, takeover_after: 5}, timeline: [{at: 5s, partition: {isolate: n1}, for: 3s}], " +
		"clients: [{at: n1}], "
	for name, test := range map[string]struct {
		protocol, rest, property, subject string
		want                              verdict.Status
		witness                           string
	}{
		"links that stay bad": {
			"paxos", "workload: {random: {from: 2s, rate: 2/s}}, liveness: {within: 4s}, timeline: [{at: 4s, links: {loss: 100%}}]",
			Termination, "", verdict.Unknown, "links",
		},
		"a refusal for want of money is an answer": {
			"twopc", "initial: {a: 1, z: 1}, clients: [{at: n1}], liveness: {within: 4s}, timeline: [{at: 3s, crash: n2}, {at: 4s, restart: n2}], " +
				"workload: {script: [{at: 6s, client: c1, transfer: {from: a, to: z, amount: 5}}]}",
			Termination, "", verdict.Holds, "",
		},
		"a late transfer": {
			"primarybackup", "parameters: {replication: async}, initial: {q: 5}, clients: [{at: n1}], expect: {all: {convergence: holds}}, " +
				"workload: {script: [{at: 11999ms, client: c1, transfer: {from: q, to: r, amount: 2}}]}",
			Convergence, "", verdict.Unknown, "does not end quietly",
		},
		"a transfer may be lost": {
			"primarybackup", takeover + "initial: {q: 5}, expect: {all: {happens: [{lost: 0, phrase: lost}]}}, " +
				"workload: {script: [{at: 2s, client: c1, write: w, value: 1}, {at: 6s, client: c1, transfer: {from: q, to: r, amount: 2}}]}",
			Happens, "lost", verdict.Unknown, "whether a transfer is lost",
		},
		"an element is lost": {
			"primarybackup", takeover + "expect: {all: {happens: [{lost: 1, phrase: lost}]}}, " +
				"workload: {script: [{at: 6s, client: c1, transaction: [{append: l, element: e}]}]}",
			Happens, "lost", verdict.Holds, "",
		},
		"what a node that is down alone has": {
			"twopc", "clients: [{at: n1}], timeline: [{at: 8s, crash: all}, {at: 9s, restart: n1}], expect: {all: {happens: [{lost: 0, phrase: lost}]}}, parameters: {ranges: 'h,p'}, " +
				"workload: {script: [{at: 6s, client: c1, write: z, value: 1}]}",
			Happens, "lost", verdict.Unknown, "down",
		},
		"a value among others": {
			"paxos", "clients: [{at: n1}], expect: {all: {happens: [{operation: transaction, value: bad, count: 0, phrase: never}]}}, " +
				"workload: {script: [{at: 6s, client: c1, transaction: [{append: l, element: bad}]}]}",
			Happens, "never", verdict.Violated, "",
		},
		"a phase that never came": {
			"paxos", "clients: [{at: n1}], timeline: [{at: 0s, partition: {isolate: n3}}], expect: {all: {happens: [{note: leading, during: after, count: 0, phrase: never}]}}, " +
				"workload: {script: [{at: 6s, client: c1, read: x}]}",
			Happens, "never", verdict.Unknown, "no such phase",
		},
		"a transaction that reads its own element": {
			"paxos", "clients: [{at: n1}], expect: {all: {serializable: holds}}, " +
				"workload: {script: [{at: 6s, client: c1, transaction: [{append: l, element: e}, {read: l}]}]}",
			"serializable", "", verdict.Holds, "",
		},
		"what is weaker follows": {
			"zab", "initial: {q: 5}, expect: {all: {causal: holds}}, clients: [{at: n1}], " +
				"workload: {script: [{at: 6s, client: c1, transfer: {from: q, to: r, amount: 2}}, {at: 7s, client: c1, read: q}]}",
			Causal, "", verdict.Holds, "",
		},
	} {
		t.Run(name, func(t *testing.T) {
			v := judgedAs(t, judged(t, head(test.protocol, 3)+test.rest+"}", Options{Seed: 1}), test.property, test.subject)
			if v.Status != test.want || !strings.Contains(render.English(v.Detail), test.witness) {
				t.Errorf("%+v, want %s", v, test.want)
			}
		})
	}
}
