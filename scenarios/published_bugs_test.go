package scenarios_test

import (
	"runtime"
	"slices"
	"testing"
	"time"

	"quorumlab/checker/effort"
	"quorumlab/protocols"
	"quorumlab/protocols/catalog"
	"quorumlab/protocols/mutant"
	"quorumlab/protocols/simplepaxos"
	"quorumlab/protocols/skeleton"
	"quorumlab/protocols/support/steprule"
	"quorumlab/scenarios"
	"quorumlab/scenarios/testdata/vr"
)

// simplePaxos returns that protocol under the given name.
func simplePaxos(name string) protocols.Protocol {
	protocol := simplepaxos.Protocol()
	protocol.Name = name
	return protocol
}

// brookersBug is the bug that the comment of package simplepaxos describes.
type brookersBug struct{}

func (brookersBug) Mutants() []protocols.Mutant { return acceptsWithoutPromise }

// A proposer has its own Prepare before any Promise, so only the Accept of another node can raise a promise.
var acceptsWithoutPromise = []protocols.Mutant{{
	Name: "accepts-without-promise",
	Rule: mutant.Around(func(n *simplepaxos.Node, s mutant.Step) {
		m, isAccept := mutant.ReceivedMessage[simplepaxos.Accept](s.Event)
		promised := n.Acceptors[m.Slot].Promised
		effects := s.Run()
		if acceptor := n.Acceptors[m.Slot]; isAccept && acceptor.Promised != promised {
			acceptor.Promised = promised
			n.Acceptors[m.Slot] = acceptor
			mutant.RewriteWrites(effects, func([]protocols.Write) []protocols.Write {
				return []protocols.Write{protocols.Append{Record: acceptor}}
			})
		}
	}),
}}

// These protocols are written as by a new user, who declares no bounds, guarantees or faults.
func TestSweepsFindPublishedBugsWithoutTuning(t *testing.T) {
	if !effort.Long() {
		t.Skip("set QUORUMLAB_LARGE=1")
	}
	const seedsWithBug, seedsWithout = 3000, 300 // The first take about two CPU minutes, if none fails.
	wrongPaxos := simplePaxos("wrong")
	wrongPaxos.Lab.Mutants = mutant.Of[brookersBug]()
	for _, test := range []struct {
		wrong, right protocols.Protocol
		mutant       string
		property     string
		overrides    []string
	}{
		{wrongPaxos, simplePaxos("right"), "accepts-without-promise", "total-order", nil},
		// Its log is only in memory, so it rightly stays down once a majority has crashed.
		{vr.Protocol("wrong", true, false), vr.Protocol("right", false, false), "", "commits-survive", []string{"expect.all.liveness=any"}},
	} {
		lab := newLab(t, test.wrong, test.right)
		failuresOf := func(name, planted string, seeds uint64) []scenarios.Failure {
			report, err := lab.Sweep(t.Context(), scenarios.SweepOptions{
				Protocols: []string{name}, Mutant: planted, Overrides: test.overrides, From: 1, To: seeds, Jobs: runtime.GOMAXPROCS(0),
				Budget: time.Hour, // With a budget, a sweep ends at its first failure.
			})
			if err != nil {
				t.Fatal(err)
			}
			return report.Failed
		}
		failed := failuresOf("wrong", test.mutant, seedsWithBug)
		if !slices.ContainsFunc(failed, func(f scenarios.Failure) bool { return f.Property == test.property }) {
			t.Errorf("no run violates %s; %d fail otherwise", test.property, len(failed))
		}
		for _, f := range failuresOf("right", "", seedsWithout) {
			t.Errorf("without the bug, seed %d violates %s", f.Seed, f.Property)
		}
	}
}

// A node that does not show its state machine may never read Config.Machine, which holds the initial values.
func TestOnlyReplicasGetInitialValues(t *testing.T) {
	lab := newLab(t, simplePaxos("replica"), vr.Protocol("other", false, false))
	for _, name := range []string{"replica", "other"} {
		hasInitialValues := false
		for seed := range uint64(20) {
			scenario, err := lab.Generate(name, 1+seed)
			if err != nil {
				t.Fatal(err)
			}
			hasInitialValues = hasInitialValues || len(scenario.Runs[0].Initial) > 0
		}
		if hasInitialValues != (name == "replica") {
			t.Errorf("%s gets initial values: %t", name, hasInitialValues)
		}
	}
}

func TestOwnStepRulesDoNotWeakenTheSearch(t *testing.T) {
	own := simplePaxos("own")
	own.Lab.Invariants = steprule.Invariants()
	lab := newLab(t, own)
	combination, _ := lab.Catalog.Lookup("bootstrap-zab")
	if lab.ReliesOnStepRules(own) || !lab.ReliesOnStepRules(combination) {
		t.Error("only a built-in protocol may rely on its step rules")
	}
}

// A capability that a built-in protocol loses would weaken its sweeps without a word.
func TestCapabilitiesOfTheCatalog(t *testing.T) {
	lab := newLab(t, skeleton.Protocol())
	for _, declared := range append(catalog.All().Protocols, skeleton.Protocol()) {
		can, isStore := declared.DefaultCapabilities(), declared.Name == "quorumstore"
		if can.Sessions == isStore || can.Transactions == isStore || !can.InitialValues || !can.DiskLoss || can.Convergence == declared.Sharded {
			t.Errorf("%s: %+v", declared.Name, can)
		}
		checked, err := lab.Catalog.Lookup(declared.Name)
		if isAdded := len(checked.Lab.Invariants) > len(declared.Lab.Invariants); err != nil || isAdded != (declared.Name == "skeleton") {
			t.Errorf("%s gets rules for its notes: %t, %v", declared.Name, isAdded, err)
		}
	}
}
