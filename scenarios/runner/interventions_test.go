package runner

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"quorumlab/checker/property"
	"quorumlab/checker/verdict"
	"quorumlab/network"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
	"quorumlab/sim/trace"
)

// runCAPScenario executes the run of cap-partition in which N2 answers from its own copy. It
// returns the runner, the result and the trace.
func runCAPScenario(t *testing.T, interventions ...trace.Intervention) (*Runner, *Result, []byte) {
	t.Helper()
	lab := newTestLab(t)
	scenario := loadBuiltin(t, "cap-partition")
	run, err := findRun(scenario, "stale-answer")
	if err != nil {
		t.Fatal(err)
	}
	var file bytes.Buffer
	result, err := lab.Execute(context.Background(), scenario, run, Options{Seed: 1, Trace: &file, Interventions: interventions})
	if err != nil {
		t.Fatal(err)
	}
	return lab, result, file.Bytes()
}

// TestVerdictNamesTheOperation checks that the verdict on a stale read refers to that read, which B
// invoked at 7 s.
func TestVerdictNamesTheOperation(t *testing.T) {
	_, result, _ := runCAPScenario(t)
	v := findVerdict(t, result, property.Linearizable, "")
	if v.Operation != 4 || v.Step == 0 || result.OperationSteps[3].Return != v.Step || result.History[3].ID != 4 {
		t.Errorf("found %+v, moments %v", v, result.OperationSteps)
	}
}

// TestInterventionCancelsAPartition checks that N2 returns the new value once the partition is
// canceled, and that the trace of that run replays.
func TestInterventionCancelsAPartition(t *testing.T) {
	_, plain, _ := runCAPScenario(t)
	cut := 1 + slices.IndexFunc(plain.Run.Timeline, func(e spec.Entry) bool {
		_, is := e.Action.(spec.Partition)
		return is
	})
	lab, result, file := runCAPScenario(t, trace.Intervention{After: 10, Cancel: cut})
	if v := findVerdict(t, result, property.Linearizable, ""); v.Status != verdict.Holds {
		t.Errorf("found %+v", v)
	}
	report, err := lab.Replay(context.Background(), bytes.NewReader(file))
	if err != nil || report.Hash != result.Hash {
		t.Errorf("replayed with error %v", err)
	}
	other := strings.Replace(string(file), fmt.Sprintf(`"cancel":%d`, cut), fmt.Sprintf(`"cancel":%d`, cut+1), 1)
	if _, err := lab.Replay(context.Background(), strings.NewReader(other)); err == nil {
		t.Error("another intervention gives the same run")
	}
}

// TestInterventionsCrashAndDelay crashes a node by hand and delays a client's first request by one
// second.
func TestInterventionsCrashAndDelay(t *testing.T) {
	_, plain, _ := runCAPScenario(t)
	first := plain.OperationSteps[0].Invoke
	lab, result, file := runCAPScenario(
		t,
		trace.Intervention{After: first - 1, Delay: &trace.Delay{Choice: sim.Choice{Kind: sim.Invoke, Client: 1}, By: time.Second}},
		trace.Intervention{After: first + 20, InjectFault: &sim.Fault{Kind: sim.CrashNode, Node: 2, Keep: -1}},
		trace.Intervention{After: first + 21, Choose: &sim.Choice{Kind: sim.Resume, Node: 2}},
	)
	if at := time.Duration(result.History[1].Invoke); result.History[0].Session != 2 || at != 2*time.Second {
		t.Errorf("the delayed operation began at %v", at)
	}
	if last := result.History[len(result.History)-1]; last.Node == "N2" && last.Error == "" {
		t.Errorf("N2 answers: %+v", last)
	}
	if _, err := lab.Replay(context.Background(), bytes.NewReader(file)); err != nil {
		t.Error(err)
	}
}

func TestInvalidInterventions(t *testing.T) {
	lab, result, _ := runCAPScenario(t)
	scenario := loadBuiltin(t, "cap-partition")
	for want, interventions := range map[string][]trace.Intervention{
		"found 0 of them":                           {{After: 1}},
		"found 2 of them":                           {{Cancel: 1, Choose: &sim.Choice{Kind: sim.Sync, Node: 1}}},
		"no such choice":                            {{Choose: &sim.Choice{Kind: sim.Sync, Node: 3}}},
		"no such fault":                             {{InjectFault: &sim.Fault{Kind: sim.CrashNode}}},
		"cannot be injected by hand":                {{InjectFault: &sim.Fault{Kind: sim.SetLinks}}},
		"has no entry 99":                           {{Cancel: 99}},
		"cannot delay":                              {{Delay: &trace.Delay{Choice: sim.Choice{Kind: sim.Sync, Node: 1}}}},
		"intervention 2 comes after step 1, but th": {{After: 2, Cancel: 1}, {After: 1, Cancel: 1}},
		"no link from node 1 to node 1":             {{InjectFault: &sim.Fault{Kind: sim.CutLinks, Pairs: []network.Pair{{From: 1, To: 1}}}}},
	} {
		_, err := lab.Execute(context.Background(), scenario, &result.Run, Options{Seed: 1, Interventions: interventions})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: found %v", want, err)
		}
	}
}

func TestFaultByHandExplainsALostLeader(t *testing.T) {
	lab := newTestLab(t)
	scenario := parseScenario(t, lab, "{name: x, protocol: zab, until: 12s, workload: {random: {rate: 3/s}}, liveness: {within: 3s}, expect: {all: {liveness: holds}}}")
	for name, intervention := range map[string]trace.Intervention{
		"break": {After: 300, Choose: &sim.Choice{Kind: sim.Break, Node: 1, Peer: 3}},
		"delay": {After: 699, Delay: &trace.Delay{Choice: sim.Choice{Kind: sim.Deliver, Node: 1, Peer: 3, ID: 427}, By: 1500 * time.Millisecond}},
	} {
		options := Options{Seed: 1, Interventions: []trace.Intervention{intervention}}
		x := must(lab.Prepare(scenario, &scenario.Runs[0], options))
		if err := x.Execute(t.Context()); err != nil || !x.Interventions()[0].TookEffect {
			t.Fatalf("the %s has had no effect: %v", name, err)
		}
		if report := must(lab.Run(t.Context(), scenario, options)); !report.Passed() {
			t.Errorf("after a %s, a correct cluster fails: %+v", name, report.Verdicts)
		}
	}
}
