package labtest

import (
	"context"
	"runtime"
	"strings"

	"pgregory.net/rapid"

	"quorumlab/checker/explore"
	"quorumlab/protocols"
	"quorumlab/protocols/support/registry"
	"quorumlab/scenarios"
	"quorumlab/scenarios/library"
	"quorumlab/scenarios/runner"
	"quorumlab/sim/watchdog"
)

// must stops the test if err is not nil.
func must(t rapid.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatalf("%v", err)
	}
}

// newLab returns a Lab that knows only protocol, so that a test compiles no other.
func newLab(t rapid.TB, protocol protocols.Protocol) *scenarios.Lab {
	t.Helper()
	r, err := runner.New(runner.Kit{Catalog: registry.Of(protocol), Scenarios: library.Files})
	must(t, err)
	return &scenarios.Lab{Runner: r.Only(protocol.Name)}
}

// Explore model-checks the protocol, like the command `check`, and fails the test if a property is
// violated. Each of the bounds has the form name=value, such as "crashes=2", and overrides the
// protocol's default.
func Explore(t rapid.TB, protocol protocols.Protocol, bounds ...string) {
	t.Helper()
	defer watchdog.InTest(&protocol)()
	exploreIn(t, newLab(t, protocol), protocol.Name, bounds...)
}

func exploreIn(t rapid.TB, lab *scenarios.Lab, protocol string, bounds ...string) {
	t.Helper()
	definition, err := lab.ColdModel(protocol, "")
	must(t, err)
	model, _, err := definition.Build(protocols.ParseSettings(strings.Join(bounds, " ")))
	must(t, err)
	result, err := explore.Run(context.Background(), model, explore.Options{Workers: runtime.GOMAXPROCS(0), StopAtViolation: true})
	must(t, err)
	if result.HasFailure() {
		command := strings.Join(append([]string{"check " + protocol}, bounds...), " --set ")
		t.Fatalf("violated: %s\nto see a shortest counterexample, run: %s", strings.Join(result.FailedProperties(), ", "), command)
	}
}

// Mutants does mutation testing, like the command `sweep --mutants`. A protocol declares deliberate
// bugs (mutants), each with the property that the bug should violate and a number of random seeds
// to try. Mutants fails the test if a bug goes undetected in those seeds, or if the same seeds also
// fail without the bug.
func Mutants(t rapid.TB, protocol protocols.Protocol) {
	t.Helper()
	if len(protocol.Lab.Mutants) == 0 {
		t.Fatalf("%s has no mutants", protocol.Name)
	}
	defer watchdog.InTest(&protocol)()
	report, err := newLab(t, protocol).TestMutants(context.Background(), scenarios.MutationOptions{Mutants: protocol.Lab.Mutants})
	must(t, err)
	for i := range report.Mutants {
		if c := &report.Mutants[i]; !c.Passed() || c.ViolatedProperty != c.Property {
			t.Errorf("mutant %s should break %s: %+v", c.Mutant, c.Property, *c)
		}
	}
}
