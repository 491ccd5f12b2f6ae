package invariant_test

import (
	"testing"

	"quorumlab/checker/invariant"
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/sim"
	"quorumlab/sim/render"
)

// recorded is a run of which only the nodes' steps are known.
type recorded struct {
	invariant.View
	setup *sim.Setup
}

func (r recorded) Setup() *sim.Setup { return r.setup }

func (recorded) MissingEvidence() invariant.MissingEvidence {
	return invariant.MissingEvidence{invariant.Disks: "no disks", invariant.Clients: "no clients", invariant.Time: "no time", invariant.Faults: "no faults"}
}

func (recorded) Node(protocols.NodeID) protocols.Node { return nil }

// What a run does not show leaves unknown the invariants that need it, and no others.
func TestMissingEvidence(t *testing.T) {
	set, err := invariant.NewSet(all()...)
	if err != nil {
		t.Fatal(err)
	}
	view := recorded{setup: newWorld(t).Setup()}
	for i, a := range []act{sends(1, 2, vow{7}), leads(1, 1), leads(2, 1)} {
		set.CheckStep(view, &sim.Step{Number: uint64(i + 1), Node: a.node, Event: a.event, Effects: a.effects})
	}
	want := map[string]string{
		"force-order": "no disks", "durability": "no clients", "conservation": "no clients", "validity": "no clients",
		"lease": "no time", "ac4": "no faults", "ac5": "no faults", "heuristic-damage": "no faults", "job": "no faults",
	}
	for i, f := range set.Verdicts() {
		if why, err := invariant.WhyUnknown(all()[i], view.MissingEvidence()); err != nil || why != want[f.Property] {
			t.Errorf("%s is said to miss %q (%v), want %q", f.Property, why, err, want[f.Property])
		}
		switch {
		case want[f.Property] != "":
			if f.Status != verdict.Unknown || render.English(f.Detail) != want[f.Property] {
				t.Errorf("%+v, want it unknown: %s", f, want[f.Property])
			}
		case (f.Property == "one-leader-an-epoch" || f.Property == "epoch-established-once") != (f.Status == verdict.Violated):
			t.Errorf("%+v", f)
		}
	}
}
