package labtest

import (
	"context"
	"strings"

	"pgregory.net/rapid"

	"quorumlab/checker/explore"
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/scenarios"
	"quorumlab/sim/render"
	"quorumlab/sim/watchdog"
)

// ModelCheck does what the command `check` does for a protocol that declares no bounds: it searches within bounds that grow.
// It fails the test if a property is violated or the result is undecided. maxStates limits each search, like --max-states,
// and 0 means a million. The result is the same on every machine. For fixed bounds, use Explore.
func ModelCheck(t rapid.TB, protocol protocols.Protocol, maxStates uint64) {
	t.Helper()
	if protocol.Lab.CheckBounds != nil || protocol.Lab.CheckModels != nil {
		t.Fatalf("%s declares its bounds, so use Explore", protocol.Name)
	}
	defer watchdog.InTest(&protocol)()
	lab := newLab(t, protocol)
	model, err := lab.ColdModel(protocol.Name, "")
	must(t, err)
	result, err := lab.CheckGrowing(context.Background(), model, scenarios.CheckOptions{Search: explore.Options{MaxStates: maxStates}, Walk: scenarios.GrowingWalks(maxStates)})
	must(t, err)
	switch covered := render.English(result.Growth.Describe()); result.Status() {
	case verdict.Violated:
		t.Fatalf("violated: %s\nfor the details, run: check %s --max-states %d", strings.Join(result.Search.FailedProperties(), ", "), protocol.Name, maxStates)
	case verdict.Holds:
		t.Logf("%s", covered)
	default:
		t.Fatalf("the result is undecided. %s\nfor the reason, run: check %s --max-states %d", covered, protocol.Name, maxStates)
	}
}
