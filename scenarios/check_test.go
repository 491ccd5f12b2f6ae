package scenarios_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"slices"
	"strings"
	"testing"
	"time"

	"quorumlab/checker/explore"
	"quorumlab/checker/explore/nodes"
	"quorumlab/checker/explore/reference"
	"quorumlab/checker/property"
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/codec"
	"quorumlab/protocols/skeleton"
	"quorumlab/scenarios"
	"quorumlab/scenarios/builtin"
	"quorumlab/sim"
)

func ExampleLab_Check() {
	lab, err := builtin.NewLab()
	if err != nil {
		log.Fatal(err)
	}
	scenario, err := lab.Load("cap-partition")
	if err != nil {
		log.Fatal(err)
	}
	result, err := lab.Check(context.Background(), scenario, scenarios.CheckOptions{Run: "stale-answer"})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(result.Verdicts[0].Property, result.Verdicts[0].Status)
	// Output: linearizable violated
}

// twoPhaseModel returns the published specification of two-phase commit.
func twoPhaseModel() *explore.Definition {
	all := reference.All()
	return &all[slices.IndexFunc(all, func(d explore.Definition) bool { return d.Name == "twophase" })]
}

func ExampleLab_CheckModel() {
	lab, err := builtin.NewLab()
	if err != nil {
		log.Fatal(err)
	}
	result, err := lab.CheckModel(context.Background(), twoPhaseModel(), scenarios.CheckOptions{Settings: map[string]string{"rms": "3"}})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(result.Status(), result.Search.Distinct)
	// Output: holds 288
}

func TestCheckResumesOnlyItsOwnCheckpoint(t *testing.T) {
	lab := newLab(t)
	var saved bytes.Buffer
	settings := map[string]string{"rms": "5"}
	partial, err := lab.CheckModel(t.Context(), twoPhaseModel(), scenarios.CheckOptions{
		Settings: settings, Search: explore.Options{MaxStates: 100},
		SaveCheckpoint: func(write func(io.Writer) error) error {
			saved.Reset()
			return write(&saved)
		},
	})
	if err != nil || partial.Status() != verdict.Unknown {
		t.Fatalf("the limited search gave %+v, %v", partial, err)
	}
	resumed, err := lab.CheckModel(t.Context(), twoPhaseModel(), scenarios.CheckOptions{Settings: settings, Resume: bytes.NewReader(saved.Bytes())})
	if err != nil || resumed.Status() != verdict.Holds || resumed.Search.Distinct != 8832 {
		t.Fatalf("the resumed search gave %+v, %v", resumed, err)
	}
	_, err = lab.CheckModel(t.Context(), twoPhaseModel(), scenarios.CheckOptions{Settings: map[string]string{"rms": "4"}, Resume: &saved})
	if _, ok := errors.AsType[*scenarios.SearchError](err); !ok {
		t.Errorf("resuming with other settings gave %v, want a SearchError", err)
	}
}

// TimerBug is the template's node with a bug that panics whenever a timer fires.
type TimerBug struct {
	// Node is the correct node.
	Node skeleton.Node
}

func (n *TimerBug) Step(now time.Duration, event protocols.Event, out *protocols.Effects) {
	if _, ok := event.(protocols.TimerFired); ok {
		var missing map[int]int
		//lint:ignore SA5000 This is the bug that the test plants.
		missing[0] = 1
	}
	n.Node.Step(now, event, out)
}

// newTimerBugLab returns a lab in which the protocol skeleton consists of TimerBug nodes, and a
// scenario for that protocol.
func newTimerBugLab(t *testing.T) (*scenarios.Lab, *scenarios.Scenario) {
	t.Helper()
	protocol := skeleton.Protocol()
	newNode := protocol.New
	protocol.Types = protocol.Types.With(codec.ByGoName(&TimerBug{}))
	protocol.Lab.Invariants, protocol.Lab.SummaryFields = protocols.StandardInvariants("prefix"), nil
	protocol.New = func(config protocols.Config) (protocols.Node, error) {
		node, err := newNode(config)
		if err != nil {
			return nil, err
		}
		return &TimerBug{*node.(*skeleton.Node)}, nil
	}
	lab := newLab(t, protocol)
	scenario := parseScenario(t, lab, "{name: bug, protocol: skeleton, until: 2s, workload: {script: [{at: 50ms, client: c1, write: x, value: a}]}}")
	return lab, scenario
}

// wantTimerBugStack fails the test unless a failure points at the panic in TimerBug.Step.
func wantTimerBugStack(t *testing.T, failure *sim.Failure) {
	t.Helper()
	if failure == nil || len(failure.Stack) != 1 || !strings.HasSuffix(failure.Stack[0].Function, "(*TimerBug).Step") ||
		!strings.Contains(failure.Error(), fmt.Sprintf("check_test.go:%d", failure.Stack[0].Line)) {
		t.Errorf("the failure is %#v, want the panic in TimerBug.Step with its file and line", failure)
	}
}

func TestRunShowsTheStackOfAPanic(t *testing.T) {
	lab, scenario := newTimerBugLab(t)
	report, err := lab.Run(t.Context(), scenario, scenarios.Seed(1))
	if err != nil {
		t.Fatal(err)
	}
	wantTimerBugStack(t, report.Runs[0].Failure)
}

// TestCheckShowsTheStackOfAPanic covers a panic in an explored step, and one before the start.
func TestCheckShowsTheStackOfAPanic(t *testing.T) {
	lab, scenario := newTimerBugLab(t)
	for _, from := range []string{"49ms", "1s"} {
		result, err := lab.Check(t.Context(), scenario, scenarios.CheckOptions{Settings: map[string]string{"from": from}})
		if err != nil {
			t.Fatal(err)
		}
		finding := result.Search.Findings[explore.PropertyIndex(result.Model, property.NoFailure)]
		if finding.Path == nil {
			t.Fatalf("from %s: the search does not find the panic", from)
		}
		wantTimerBugStack(t, result.Model.(*nodes.Model).Failure(finding.Path))
	}
}

func TestTemplateBoundsLetTimersFire(t *testing.T) {
	lab, _ := newTimerBugLab(t)
	entries, err := lab.ProtocolModels("")
	if err != nil {
		t.Fatal(err)
	}
	model, _, err := entries[slices.IndexFunc(entries, func(e explore.Definition) bool { return e.Name == "skeleton" })].Build(nil)
	if err != nil {
		t.Fatal(err)
	}
	result, err := explore.Run(t.Context(), model, explore.Options{Workers: 1, StopAtViolation: true})
	if err != nil {
		t.Fatal(err)
	}
	if result.Findings[explore.PropertyIndex(model, property.NoFailure)].Path == nil {
		t.Error("the default check of the template misses a panic in its timer")
	}
}

func TestCheckListsWhatNeverOccurred(t *testing.T) {
	lab, scenario := newTimerBugLab(t)
	for _, test := range []struct {
		settings map[string]string
		want     map[string]bool // whether each kind of gap is reported
	}{
		{map[string]string{"idle": "0"}, map[string]bool{"timer": true, "crash": true, "request": false}},
		{map[string]string{"crashes": "1"}, map[string]bool{"timer": false, "crash": false, "disk-loss": true}},
		{map[string]string{"idle": "0", "clients": "0"}, map[string]bool{"request": true}},
	} {
		result, err := lab.Check(t.Context(), scenario, scenarios.CheckOptions{Settings: test.settings})
		if err != nil {
			t.Fatal(err)
		}
		for kind, want := range test.want {
			if got := slices.ContainsFunc(result.Unexplored, func(gap nodes.Gap) bool { return gap.Kind == kind }); got != want {
				t.Errorf("%v: the gap %q is reported: %t, want %t", test.settings, kind, got, want)
			}
		}
	}
}

func TestCheckListsUnusedMessageTypes(t *testing.T) {
	lab := newLab(t)
	scenario, err := lab.Load("cap-partition")
	if err != nil {
		t.Fatal(err)
	}
	result, err := lab.Check(t.Context(), scenario, scenarios.CheckOptions{Run: "stale-answer"})
	if err != nil {
		t.Fatal(err)
	}
	// No node falls behind far enough to need a snapshot.
	if !slices.ContainsFunc(result.Unexplored, func(gap nodes.Gap) bool { return gap.Text.Has("model.gap.types") }) {
		t.Errorf("the gaps %v lack the unused message types", result.Unexplored)
	}
}
