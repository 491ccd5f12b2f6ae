package invariant_test

import (
	"testing"

	"quorumlab/checker/invariant"
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/sim"
)

// stepsOnlyView is a View that provides no evidence beyond the nodes' steps.
type stepsOnlyView struct {
	invariant.View
	setup *sim.Setup
}

func (r stepsOnlyView) Setup() *sim.Setup { return r.setup }

func (stepsOnlyView) MissingEvidence() invariant.MissingEvidence {
	return invariant.MissingEvidence{
		invariant.Disks: i18n.Plain("no disks"), invariant.Clients: i18n.Plain("no clients"),
		invariant.Time: i18n.Plain("no time"), invariant.Faults: i18n.Plain("no faults"),
	}
}

func (stepsOnlyView) Node(protocols.NodeID) protocols.Node { return nil }

// Missing evidence makes exactly those invariants unknown that need it.
func TestMissingEvidence(t *testing.T) {
	set, err := invariant.NewSet(allInvariants()...)
	if err != nil {
		t.Fatal(err)
	}
	view := stepsOnlyView{setup: newWorld(t).Setup()}
	for i, a := range []testStep{sends(1, 2, durableClaim{7}), leads(1, 1), leads(2, 1)} {
		set.CheckStep(view, &sim.Step{Number: uint64(i + 1), Node: a.node, Event: a.event, Effects: a.effects})
	}
	want := map[string]string{
		"force-order": "no disks", "durability": "no clients", "conservation": "no clients", "validity": "no clients",
		"lease": "no time", "ac4": "no faults", "ac5": "no faults", "heuristic-damage": "no faults", "job": "no faults",
	}
	for i, f := range set.Verdicts() {
		if why, err := invariant.WhyUnknown(allInvariants()[i], view.MissingEvidence()); err != nil || why.Text != want[f.Property] {
			t.Errorf("%s is said to miss %q (%v), want %q", f.Property, why, err, want[f.Property])
		}
		switch {
		case want[f.Property] != "":
			if f.Status != verdict.Unknown || f.Detail.Text != want[f.Property] {
				t.Errorf("%+v, want it unknown: %s", f, want[f.Property])
			}
		case (f.Property == "one-leader-an-epoch" || f.Property == "epoch-established-once") != (f.Status == verdict.Violated):
			t.Errorf("%+v", f)
		}
	}
}
