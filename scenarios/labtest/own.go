package labtest

import (
	"context"
	"runtime"
	"slices"
	"strings"

	"pgregory.net/rapid"

	"quorumlab/checker/explore"
	"quorumlab/protocols"
	"quorumlab/protocols/catalog"
	"quorumlab/scenarios"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
	"quorumlab/sim/render"
)

// must ends the test if there is an error.
func must(t rapid.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// labOf returns a lab that knows a protocol in addition to the built-in ones, replacing any
// with the same name.
func labOf(t rapid.TB, protocol protocols.Protocol) *scenarios.Lab {
	t.Helper()
	others := slices.DeleteFunc(catalog.All(), func(p protocols.Protocol) bool { return p.Name == protocol.Name })
	lab, err := runner.New(append(others, protocol))
	must(t, err)
	return &scenarios.Lab{Runner: lab}
}

// Sweep runs a scenario of the library, or one of the protocol's own, with the seeds from 1
// on, as `sweep` does. It fails if a run does not show what the scenario expects.
func Sweep(t rapid.TB, protocol protocols.Protocol, scenario string, seeds uint64) {
	t.Helper()
	lab := labOf(t, protocol)
	document, err := lab.LoadBuiltin(scenario)
	must(t, err)
	report, err := lab.Sweep(context.Background(), scenarios.SweepOptions{
		Scenarios: []*spec.Scenario{document}, From: 1, To: seeds, Jobs: runtime.GOMAXPROCS(0),
	})
	must(t, err)
	if len(report.Failed) > 0 {
		f := report.Failed[0]
		t.Fatalf("%s/%s, %s: %s is %s: %s\nthis shrinks it and keeps its trace: sweep %s --seeds %d --keep failures",
			scenario, f.Run, f.Mode, f.Property, f.Verdict.Status, render.English(f.Detail), scenario, f.Seed)
	}
	if why := report.Inconclusive(); why != "" {
		t.Fatalf("the sweep of %s is inconclusive: %s", scenario, why)
	}
}

// Explore visits every state of a protocol's world, as `check` does, and fails if one violates
// a property. Each of sets is a name=value that overrides the protocol's World.
func Explore(t rapid.TB, protocol protocols.Protocol, sets ...string) *explore.Result {
	t.Helper()
	worlds, err := labOf(t, protocol).ProtocolModels("")
	must(t, err)
	model, _, err := worlds[len(worlds)-1].Make(protocols.ParseSettings(strings.Join(sets, " ")))
	must(t, err)
	result, err := explore.Run(context.Background(), model, explore.Options{Workers: runtime.GOMAXPROCS(0), Stop: true})
	must(t, err)
	if result.Broken() {
		command := strings.Join(append([]string{"check " + protocol.Name}, sets...), " --set ")
		t.Fatalf("violated: %s\nthis shows a shortest run: %s", strings.Join(result.BrokenNames(), ", "), command)
	}
	return result
}

// Mutants fails unless each mutant of a protocol is found in its scenario within its seeds, and
// the same seeds pass without it, as in `sweep --mutants`.
func Mutants(t rapid.TB, protocol protocols.Protocol) {
	t.Helper()
	if len(protocol.Lab.Mutants) == 0 {
		t.Fatalf("%s has no mutants", protocol.Name)
	}
	report, err := labOf(t, protocol).TestMutants(context.Background(), scenarios.MutationOptions{Mutants: protocol.Lab.Mutants})
	must(t, err)
	for i := range report.Mutants {
		if c := &report.Mutants[i]; !c.Passed() || c.ViolatedProperty != c.Property {
			t.Errorf("mutant %s should break %s: %+v", c.Mutant, c.Property, *c)
		}
	}
}
