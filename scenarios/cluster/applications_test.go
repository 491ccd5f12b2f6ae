package cluster

import (
	"slices"
	"testing"
	"time"

	"quorumlab/checker/invariant"
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/catalog"
	"quorumlab/protocols/kv"
	"quorumlab/sim"
)

// idle is a node of a table.
type idle struct{}

func (idle) Step(time.Duration, protocols.Event, *protocols.Effects) {}

// TestLockInvariants checks the lock invariants on the notes of applications, in the order in which
// the events really happened.
func TestLockInvariants(t *testing.T) {
	const ann, bob = 2, 3
	note := func(at time.Duration, node protocols.NodeID, kind protocols.NoteKind, token, version uint64) sim.Step {
		return sim.Step{Time: at, Node: node, Effects: protocols.Effects{protocols.Note{Kind: kind, Text: "x", Term: token, Slot: version}}, Done: true}
	}
	for name, test := range map[string]struct {
		steps    []sim.Step
		violated []string
	}{
		"by turns": {[]sim.Step{
			note(1, ann, protocols.LockAcquired, 5, 0), note(4, ann, protocols.LockReleased, 0, 0), note(5, bob, protocols.LockAcquired, 7, 0),
			note(7, ann, protocols.TokenAccepted, 5, 1), note(6, bob, protocols.TokenAccepted, 7, 2), // ann heard of it late
		}, nil},
		"two holders": {[]sim.Step{note(1, ann, protocols.LockAcquired, 5, 0), note(2, bob, protocols.LockAcquired, 7, 0)}, []string{"lock"}},
		"one token": {[]sim.Step{
			note(1, ann, protocols.LockAcquired, 5, 0), note(2, ann, protocols.LockReleased, 0, 0), note(3, bob, protocols.LockAcquired, 5, 0),
		}, []string{"fencing"}},
		"an older token": {[]sim.Step{note(1, ann, protocols.TokenAccepted, 7, 1), note(2, bob, protocols.TokenAccepted, 5, 2)}, []string{"fencing"}},
	} {
		protocol, err := catalog.All().Lookup("zookeeper")
		if err != nil {
			t.Fatal(err)
		}
		parameters, err := protocols.ParameterValues(protocol, nil)
		if err != nil {
			t.Fatal(err)
		}
		world, err := sim.NewWorld(&sim.Setup{
			Protocol: protocol, Names: []string{"s", "ann", "bob"}, Tick: time.Second, Parameters: parameters, NewStateMachine: kv.Factory(protocol, nil),
		})
		if err != nil {
			t.Fatal(err)
		}
		for i := range world.Nodes {
			world.Nodes[i].Node = idle{} // who is down has no lock
		}
		set, err := invariant.NewSet(protocols.StandardInvariants("lock", "fencing")...)
		if err != nil {
			t.Fatal(err)
		}
		for i, step := range sortSteps(test.steps) {
			step.Number = uint64(i + 1)
			set.Observe(world, &step)
		}
		var violated []string
		for _, f := range set.Verdicts() {
			if f.Status == verdict.Violated {
				violated = append(violated, f.Property)
			}
		}
		if !slices.Equal(violated, test.violated) {
			t.Errorf("%s: violated are %v, not %v", name, violated, test.violated)
		}
	}
}

// TestMergeKeepsTheMoreSevereVerdict checks that neither the traces nor the clients can hide what
// the other has found.
func TestMergeKeepsTheMoreSevereVerdict(t *testing.T) {
	bySeverity := []verdict.Verdict{
		{Property: "ephemeral", Status: verdict.Vacuous},
		{Property: "ephemeral", Status: verdict.Holds, Exercised: 1},
		{Property: "ephemeral", Status: verdict.Unknown},
		{Property: "ephemeral", Status: verdict.Violated, Exercised: 1},
	}
	other := verdict.Verdict{Property: copiesEqual, Status: verdict.Holds, Exercised: 1}
	for i, traces := range bySeverity {
		for j, clients := range bySeverity {
			got := mergeVerdicts([]verdict.Verdict{traces}, []verdict.Verdict{clients, other})
			if len(got) != 2 || got[0].Status != bySeverity[max(i, j)].Status || got[1].Property != copiesEqual {
				t.Errorf("%s in the traces and %s for the clients give %+v", traces.Status, clients.Status, got)
			}
		}
	}
}
