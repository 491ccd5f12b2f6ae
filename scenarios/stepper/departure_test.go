package stepper_test

import (
	"fmt"
	"slices"
	"testing"

	"quorumlab/network"
	"quorumlab/scenarios/stepper"
	"quorumlab/sim/render"
)

// openChanged executes the first run of a built-in lesson with a planted bug or with overrides.
func openChanged(t *testing.T, name, mutant string, sets ...string) *stepper.Tree {
	t.Helper()
	scenario, err := lab().LoadBuiltin(name, sets...)
	if err != nil {
		t.Fatal(err)
	}
	tree, err := stepper.NewCheckedTree(t.Context(), &stepper.Source{Lab: lab(), Scenario: scenario, Seed: 1, Mutant: mutant}, 0)
	if err != nil {
		t.Fatal(err)
	}
	return tree
}

// Narration stops where a changed run begins to differ, even if its claims still hold, and so does a question
// whose answer lies beyond that step. The captions then say who is elected.
func TestNarrationStopsAtDeparture(t *testing.T) {
	all := len(openChanged(t, "raft-election", "").Branch().Stops())
	for _, test := range []struct {
		mutant string
		sets   []string
		stops  int
	}{
		{"raft-commits-old-terms", nil, all}, {"", []string{"until=900ms"}, all}, // These change no step.
		{"raft-votes-for-any-log", nil, 5}, {"", []string{"cluster.nodes=5"}, 0}, {"", []string{"links.delay=11ms"}, 1},
	} {
		tree := openChanged(t, "raft-election", test.mutant, test.sets...)
		if stops := tree.Branch().Stops(); len(stops) != test.stops || tree.Branch().Summary().IsZero() != (test.stops < all) {
			t.Errorf("%s %v: %d stops, want %d; the summary is %q", test.mutant, test.sets, len(stops), test.stops, render.English(tree.Branch().Summary()))
		}
	}
	tree := openChanged(t, "raft-election", "raft-votes-for-any-log")
	for _, id := range []string{"timeline.departed", "narrate.note.with-term"} {
		if !slices.ContainsFunc(tree.Branch().KeySteps(), func(step int) bool { tree.GoToStep(step); return tree.Scene().Event.Has(id) }) {
			t.Errorf("no caption has %s", id)
		}
	}
}

// A branch says why it is stuck.
func TestBranchEndsWithItsState(t *testing.T) {
	for _, test := range []struct {
		lesson  string
		stop    int
		command stepper.Command
		want    string
	}{
		{"raft-election", 4, stepper.Command{Name: stepper.Crash, Node: 2}, "no-majority"}, // The lesson crashes n1.
		{"raft-snapshot", 5, stepper.Command{Name: stepper.Crash, Node: 1}, "leader"},
		{"2pc-commit", 2, stepper.Command{Name: stepper.Crash, Node: 1}, "blocked"},
		{"paxos-duel", 1, stepper.Command{Name: stepper.CutLinks, Links: network.OneWay(1, 3)}, "restless"},
	} {
		tree := openChanged(t, test.lesson, "")
		tree.GoToStep(tree.Branch().Stops()[test.stop-1].Step)
		at, interventions, _ := tree.Translate(test.command)
		branch, err := tree.NewBranch(at, interventions...).Execute(t.Context())
		if err != nil || branch.Check(t.Context()) != nil {
			t.Fatal(err)
		}
		if !branch.Summary().Has("check.final-state." + test.want) {
			t.Errorf("%s ends with %q, want %s", test.lesson, render.English(branch.Summary()), test.want)
		}
	}
}

// In raft-election, n2 stores A before it learns that A is committed, and then the leader that knows it crashes.
func TestCommittedElsewhere(t *testing.T) {
	tree := openChanged(t, "raft-election", "")
	var states []string
	for step := range tree.StepCount() + 1 {
		tree.GoToStep(step)
		if log := tree.Scene().Nodes[1].Log; len(log) >= 2 {
			states = append(states, fmt.Sprint(log[1].CommittedElsewhere, log[1].Committed))
		}
	}
	if want := []string{"false false", "true false", "false true"}; !slices.Equal(slices.Compact(states), want) {
		t.Errorf("n2's entry is committed elsewhere, and known to be: %q, want %q", slices.Compact(states), want)
	}
}
