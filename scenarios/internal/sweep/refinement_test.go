package sweep

import (
	"bytes"
	"context"
	"slices"
	"strings"
	"testing"

	"quorumlab/checker/refine"
	"quorumlab/checker/verdict"
	"quorumlab/scenarios/runner"
	"quorumlab/sim/render"
)

// refinementStatus returns the status of the report's verdict on refinement.
func refinementStatus(t *testing.T, report *runner.Report) verdict.Status {
	t.Helper()
	at := slices.IndexFunc(report.Verdicts, func(v verdict.Verdict) bool { return v.Property == refine.Property })
	if at < 0 {
		return ""
	}
	return report.Verdicts[at].Status
}

// Checking refinement does not change a run. The trace records that it was checked, and without the
// option there is no such verdict.
func TestRefineDoesNotChangeTheRun(t *testing.T) {
	lab := newTestLab(t)
	scenario, err := lab.LoadBuiltin("zab-leader-crash")
	if err != nil {
		t.Fatal(err)
	}
	var plain, followed bytes.Buffer
	without, err := lab.Run(context.Background(), scenario, runner.Options{Seed: 3, Trace: &plain})
	if err != nil {
		t.Fatal(err)
	}
	with, err := lab.Run(context.Background(), scenario, runner.Options{Seed: 3, Trace: &followed, Refine: true})
	if err != nil {
		t.Fatal(err)
	}
	if without.Hash != with.Hash || refinementStatus(t, without) != "" || refinementStatus(t, with) != verdict.Holds {
		t.Errorf("hashes %s and %s, verdicts %q and %q", without.Hash, with.Hash, refinementStatus(t, without), refinementStatus(t, with))
	}
	for file, want := range map[*bytes.Buffer]verdict.Status{&plain: "", &followed: verdict.Holds} {
		again, err := lab.Replay(context.Background(), file)
		if err != nil {
			t.Fatal(err)
		}
		if got := refinementStatus(t, again); got != want {
			t.Errorf("replayed: %q, want %q", got, want)
		}
	}
}

// A violation of refinement can be shrunk like any other failure, and its trace reproduces it.
func TestRefineFailureIsKept(t *testing.T) {
	lab := newTestLab(t)
	scenario, err := lab.LoadBuiltin("zab-leader-crash")
	if err != nil {
		t.Fatal(err)
	}
	report := mustSweep(t, lab, Options{
		Scenarios: parseScenario(t, lab, string(scenario.Canonical)), From: 1, To: 1, Mode: Scripted, Mutant: "zab-ring-with-hole", Refine: true,
	})
	if len(report.Failed) != 1 || report.Failed[0].Property != refine.Property {
		t.Fatalf("failed: %+v", report.Failed)
	}
	shrunk, err := Shrink(context.Background(), lab, report.Failed[0], nil)
	if err != nil {
		t.Fatal(err)
	}
	if shrunk.Operations >= shrunk.OperationsBefore || !strings.Contains(render.English(shrunk.Failure.Detail), "NEWLEADER(") {
		t.Errorf("%d of %d operations are left: %s", shrunk.Operations, shrunk.OperationsBefore, render.English(shrunk.Failure.Detail))
	}
	var file bytes.Buffer
	options := runner.Options{Seed: 1, Mutant: "zab-ring-with-hole", Refine: true, Trace: &file}
	if _, err := lab.Run(context.Background(), shrunk.Failure.Document, options); err != nil {
		t.Fatal(err)
	}
	again, err := FailureInTrace(context.Background(), lab, bytes.NewReader(file.Bytes()))
	if err != nil || again.Property != refine.Property {
		t.Errorf("from its trace: %+v, %v", again, err)
	}
}

// Only the runs of a protocol with a specification are checked for refinement.
func TestRefineNeedsASpecification(t *testing.T) {
	lab := newTestLab(t)
	mixed := `{name: mixed, title: mixed, cluster: {nodes: 3}, until: 1s, runs: {a: {protocol: zab}, b: {protocol: paxos}}}`
	report, err := lab.Run(context.Background(), parseScenario(t, lab, mixed)[0], runner.Options{Seed: 1, Refine: true})
	if err != nil {
		t.Fatal(err)
	}
	for _, result := range report.Runs {
		followed := slices.ContainsFunc(result.Verdicts, func(v verdict.Verdict) bool { return v.Property == refine.Property })
		if followed != (result.Run.Protocol == "zab") {
			t.Errorf("run %s is followed: %t", result.Run.Name, followed)
		}
	}
}
