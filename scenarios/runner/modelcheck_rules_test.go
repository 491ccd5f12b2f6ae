package runner

import (
	"slices"
	"testing"
	"time"

	"quorumlab/checker/explore"
	"quorumlab/checker/explore/nodes"
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/codec"
	"quorumlab/protocols/i18n"
)

// ruleModel returns the model of a protocol with the given settings. wrap, if not nil, plants a bug.
func ruleModel(t *testing.T, name, settings string, wrap func(protocols.Node) protocols.Node) *nodes.Model {
	t.Helper()
	lab := *newTestLab(t)
	known, err := lab.modelCodec()
	if err != nil {
		t.Fatal(err)
	}
	lab.modelCodec = func() (*codec.Codec, error) { return known.WithUnexported(codec.ByGoName(&logHider{})) }
	protocol, err := lab.Catalog.Lookup(name)
	if err != nil {
		t.Fatal(err)
	}
	definition, err := lab.protocolModel(protocol, protocols.Mutant{Wrap: wrap})
	if err != nil {
		t.Fatal(err)
	}
	return buildModel(t, definition, protocols.ParseSettings(settings))
}

// logHider is a node that does not read its log when it starts.
type logHider struct{ Inner protocols.Node }

func (h *logHider) Unwrap() protocols.Node { return h.Inner }

func (h *logHider) Step(now time.Duration, event protocols.Event, out *protocols.Effects) {
	if e, boots := event.(protocols.Recovered); boots {
		e.Disk.Log = nil
		event = e
	}
	h.Inner.Step(now, event, out)
}

// TestSearchComparesIncarnations checks the rule recovery of two-phase commit, whose observer needs
// the state in which the node crashed. That state must not make the correct protocol's search larger.
func TestSearchComparesIncarnations(t *testing.T) {
	const settings = "nodes=2 idle=0 losses=0 edits=0 rules="
	with, without := ruleModel(t, "twopc", settings+"on", nil), ruleModel(t, "twopc", settings+"off", nil)
	at := explore.PropertyIndex(with, "recovery")
	r := searchModel(t, with, explore.Options{Workers: 2})
	if want := searchModel(t, without, explore.Options{Workers: 2}).Distinct; r.Findings[at].Verdict != verdict.Holds || r.Distinct != want {
		t.Errorf("recovery %s in %d states, want that it holds in %d", r.Findings[at].Verdict, r.Distinct, want)
	}
	if explore.PropertyIndex(without, "recovery") >= 0 || !slices.ContainsFunc(without.Bounds(), func(m i18n.Message) bool { return m.ID == "model.bound.no-step-rules" }) {
		t.Error("with rules=off, the step rules are not reported as unchecked")
	}

	buggy := ruleModel(t, "twopc", settings+"on", func(n protocols.Node) protocols.Node { return &logHider{n} })
	f := searchModel(t, buggy, explore.Options{Workers: 2}).Findings[at]
	if f.Verdict != verdict.Violated {
		t.Fatalf("a node that ignores its log: recovery %s", f.Verdict)
	}
	if detail := buggy.DescribeViolation(f.Path, "recovery"); detail.ID != "steprule.broken" {
		t.Errorf("the simulator's observer says %q of the counterexample", detail)
	}
}

// TestStepRulesOnlyWithObservers checks that rules=on is refused where it would check nothing.
func TestStepRulesOnlyWithObservers(t *testing.T) {
	definition, err := newTestLab(t).ColdModel("bootstrap", "")
	if err != nil {
		t.Fatal(err)
	}
	if _, _, err := definition.Build(map[string]string{"rules": "on"}); err == nil {
		t.Error("rules=on is accepted for nodes that create the observed node later")
	}
}

// TestCheckPlans checks that the default check is said to find all
// bugs of the consensus protocols that the model checker can. `check --mutant all` verifies that claim.
func TestCheckPlans(t *testing.T) {
	found := 0
	for _, name := range []string{"zab", "raft", "paxos"} {
		lab := must(newTestLab(t).Catalog.Lookup(name)).Lab
		if len(lab.AllCheckModels()) == len(lab.CheckModels) {
			t.Errorf("%s has no deep model", name)
		}
		for _, m := range newTestLab(t).MutantsOf(name) {
			if slices.ContainsFunc(lab.CheckModels, func(model protocols.CheckModel) bool { return model.Name == m.Check.DefaultModel }) {
				found++
			}
		}
	}
	if found < 47 {
		t.Errorf("the default check finds %d mutants, and it has found 47", found)
	}
}
