package soundness

import (
	"context"
	"flag"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"

	"quorumlab/checker/explore"
	"quorumlab/checker/explore/nodes"
	"quorumlab/checker/explore/reference"
	"quorumlab/checker/verdict"
	"quorumlab/scenarios/builtin"
)

// maxSoundnessStates limits the size of the models in the soundness tests. CI raises it so far that
// none is skipped.
var maxSoundnessStates = flag.Uint64("soundness-states", 2000, "skip soundness tests of models with more distinct states than this")

// protocolModels returns the definitions of the models of all built-in protocols.
var protocolModels = sync.OnceValues(func() ([]explore.Definition, error) {
	lab, err := builtin.NewLab()
	if err != nil {
		return nil, err
	}
	return lab.ProtocolModels("")
})

// soundnessModels returns the models of the soundness tests, each as a name followed by parameters.
// A protocol that handPickedModels omits gets two small configurations.
func soundnessModels() []string {
	all := handPickedModels()
	protocols, _ := protocolModels() // entries reports the error
	for _, entry := range protocols {
		if !slices.ContainsFunc(all, func(modelText string) bool { return strings.Fields(modelText)[0] == entry.Name }) {
			all = append(all, entry.Name+" nodes=2 timers=1"+unsimplified, entry.Name+" nodes=2 crashes=0")
		}
	}
	return all
}

// handPickedModels returns the models whose parameters were chosen by hand.
func handPickedModels() []string {
	return []string{
		"twophase rms=1", "twophase", "twophase rms=5", "twophase rms=7",
		"tcommit", "tcommit rms=7", "cap-strategies",
		"paxos-spec", "paxos-spec acceptors=1 values=1", "paxos-spec quorums=minimal values=1", "paxos-spec acceptors=2 ballots=3",
		"paxoscommit-spec acceptors=1", "paxoscommit-spec rms=1", "paxoscommit-spec rms=1 quorums=majorities ballots=3",
		"tcommit rms=1", "paxos-spec acceptors=4 values=1", "paxos-spec ballots=3", "paxoscommit-spec acceptors=2", "paxoscommit-spec rms=3 acceptors=1",
		"zab-spec", "zab-spec servers=1 txns=2", "zab-spec servers=2 txns=1 timeouts=1", "zab-spec servers=2 txns=2 timeouts=2 restarts=2",
		"register-single", "register-single servers=2", "register-single servers=2 network=ordered", "register-single clients=3 servers=2",
		"register-single servers=2 network=dup", "register-abd", "register-abd network=ordered", "register-abd clients=1 servers=3",
		"register-abd clients=3", "register-paxos clients=1", "register-paxos",
		"register-paxos network=ordered servers=2", "register-paxos network=ordered", "register-paxos network=dup servers=2",
		asyncReplicas, "primarybackup nodes=2 clients=2" + unsimplified, "primarybackup nodes=2 crashes=1" + unsimplified,
		"primarybackup nodes=3 clients=2 reads=local replication=async" + unsimplified, "primarybackup nodes=2 breaks=1 timers=1" + unsimplified,
		"quorumstore nodes=2 n=2" + unsimplified, "quorumstore" + unsimplified, "quorumstore nodes=2 n=2 clients=2" + unsimplified,
		"quorumstore nodes=2 n=2 drops=1" + unsimplified, "quorumstore nodes=2 n=2 duplicates=1" + unsimplified,
		"twopc nodes=2" + unsimplified, "twopc nodes=3" + unsimplified, "twopc nodes=2 crashes=1" + unsimplified, "twopc nodes=2 drops=1 timers=2" + unsimplified,
		"threepc nodes=2" + unsimplified, "threepc nodes=3" + unsimplified, "threepc nodes=2 timers=2 crashes=1" + unsimplified,
		"paxoscommit" + unsimplified, "paxoscommit nodes=2 faults=0" + unsimplified, "paxoscommit nodes=2 faults=0 timers=1" + unsimplified, "paxoscommit nodes=2 faults=0 timers=1 crashes=1" + unsimplified,
		"paxos nodes=2 timers=1" + unsimplified, "paxos timers=1" + unsimplified, "paxos nodes=2 timers=2 crashes=1" + unsimplified, "paxos nodes=1 clients=2 timers=1" + unsimplified,
		"zab nodes=2 timers=2" + unsimplified, "zab nodes=2 timers=3" + unsimplified, "zab nodes=2 timers=2 crashes=1" + unsimplified, "zab nodes=1 timers=1" + unsimplified,
		// These turn on the models' default simplifications, singly and together.
		"primarybackup nodes=2 clients=2 calls=prompt" + unsimplified, "primarybackup nodes=2 crashes=1 disks=prompt" + unsimplified,
		"primarybackup calls=prompt crashes=1 disks=prompt" + unsimplified,
		"quorumstore clients=2 calls=prompt effectless=skipped" + unsimplified, "paxos nodes=2 idle=2 effectless=skipped" + unsimplified,
		"paxos nodes=2 idle=2 crashes=1 effectless=skipped disks=prompt calls=prompt" + unsimplified, "twopc idle=1 links=stream" + unsimplified,
		"zab nodes=2 idle=2 disks=prompt calls=prompt" + unsimplified, "zab nodes=2 start=leader crashes=1 idle=2 hints=prompt disks=prompt" + unsimplified,
		// These explore clock ticks and membership changes.
		"paxos nodes=2 clients=1 crashes=0 start=leader reads=lease ticks=2 skew=2%", "quorumstore nodes=2 n=2 conflicts=lww ticks=1 skew=10%",
		"paxos nodes=2 clients=1 crashes=0 start=leader changes=1 alpha=1", "zab nodes=2 crashes=0 breaks=0 start=leader operations=1 changes=1",
		"zab nodes=2 timers=1 crashes=0", "paxos nodes=2 crashes=0 drops=0", "primarybackup nodes=2", "quorumstore", "twopc nodes=2", "threepc nodes=2", "paxoscommit", "zookeeper crashes=0 timers=3",
		"zookeeper-paxos crashes=0 timers=2", "zookeeper-primarybackup crashes=0 timers=2",
	}
}

// unsimplified holds parameters that turn off all simplifications and faults. Parameters that
// precede it take priority.
const unsimplified = " start=boot disks=any hints=any calls=any effectless=delivered asks=turns contacts=all " +
	"clients=1 operations=1 timers=0 idle=0 crashes=0 cuts=0 expirations=0 breaks=0 drops=0 duplicates=0"

// asyncReplicas is a model of two asynchronous replicas with local reads, in which the order of the
// clients' operations decides whether the history is linearizable.
const asyncReplicas = "primarybackup nodes=2 clients=2 operations=2 reads=local replication=async" + unsimplified

func allDefinitions(t *testing.T) []explore.Definition {
	t.Helper()
	all, err := protocolModels()
	if err != nil {
		t.Fatal(err)
	}
	return append(slices.Clone(all), reference.All()...)
}

// makeModel builds a model from a name followed by parameter=value pairs. The first value of a
// parameter wins.
func makeModel(t *testing.T, modelText string) explore.Model {
	t.Helper()
	fields := strings.Fields(modelText)
	all := allDefinitions(t)
	at := slices.IndexFunc(all, func(e explore.Definition) bool { return e.Name == fields[0] })
	if at < 0 {
		t.Fatalf("no model %s", fields[0])
	}
	set := map[string]string{}
	for _, field := range fields[1:] {
		name, value, _ := strings.Cut(field, "=")
		if _, given := set[name]; !given {
			set[name] = value
		}
	}
	model, _, err := all[at].Build(set)
	if err != nil {
		t.Fatal(err)
	}
	return model
}

func run(t *testing.T, m explore.Model, o explore.Options) *explore.Result {
	t.Helper()
	o.Workers = max(1, o.Workers)
	r, err := explore.Run(context.Background(), m, o)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// TestSoundnessCoversAllModels checks that every model occurs in the soundness tests.
func TestSoundnessCoversAllModels(t *testing.T) {
	for _, entry := range allDefinitions(t) {
		if !slices.ContainsFunc(soundnessModels(), func(modelText string) bool { return strings.Fields(modelText)[0] == entry.Name }) {
			t.Errorf("no soundness test covers %s", entry.Name)
		}
	}
}

// forEachSmallModel runs a subtest for each of the soundnessModels that has at most
// maxSoundnessStates states.
func forEachSmallModel(t *testing.T, look func(t *testing.T, m explore.Model)) {
	for _, modelText := range soundnessModels() {
		t.Run(strings.ReplaceAll(strings.Replace(modelText, unsimplified, " plain", 1), " ", ","), func(t *testing.T) {
			m := makeModel(t, modelText)
			if r := run(t, m, explore.Options{MaxStates: *maxSoundnessStates}); !r.IsComplete() {
				t.Skipf("more than %d states", *maxSoundnessStates)
			}
			look(t, m)
		})
	}
}

// TestSoundnessOfSymmetry checks that symmetry reduction preserves the verdicts, and that neither the
// number of workers nor the fingerprint function changes a count.
func TestSoundnessOfSymmetry(t *testing.T) {
	forEachSmallModel(t, func(t *testing.T, m explore.Model) {
		full := run(t, m, explore.Options{})
		if again := run(t, m, explore.Options{Workers: 2, Seed: 1}); counts(again) != counts(full) {
			t.Errorf("two workers count %s, one %s", counts(again), counts(full))
		}
		for _, f := range full.Findings {
			checkReplay(t, m, f)
		}
		if _, ok := m.Expander().(explore.Symmetric); !ok {
			return
		}
		reduced := run(t, m, explore.Options{Symmetry: true})
		if verdicts(reduced) != verdicts(full) || reduced.Distinct > full.Distinct || !reduced.IsComplete() {
			t.Errorf("with symmetry: %s, without: %s", verdicts(reduced), verdicts(full))
		}
		if two := run(t, m, explore.Options{Symmetry: true, Workers: 2}); counts(two) != counts(reduced) {
			t.Errorf("with symmetry, two workers count %s, one %s", counts(two), counts(reduced))
		}
		for _, f := range reduced.Findings {
			checkReplay(t, m, f)
		}
	})
}

func counts(r *explore.Result) string {
	return fmt.Sprint(r.Distinct, "/", r.Generated, "/", r.Depth, " final ", r.Terminal, " ", r.StepsByKind)
}

func verdicts(r *explore.Result) string {
	var all []string
	for _, f := range r.Findings {
		all = append(all, f.Property.Name+" "+string(f.Verdict))
	}
	return strings.Join(all, ", ")
}

// checkReplay replays the path of a finding without reductions and, for a model of real nodes, also
// in the simulator.
func checkReplay(t *testing.T, m explore.Model, f explore.Finding) {
	t.Helper()
	if f.Path == nil {
		return
	}
	if f.Verdict == verdict.Reachable && len(explore.NewStepper(m).Initial()) > 1 {
		// A trace begins at the first initial state, so this example has none. Only violations are saved as traces.
		if !explore.Demonstrates(m, f.Path, explore.PropertyIndex(m, f.Property.Name)) {
			t.Errorf("%s: the example does not reach it", f.Property.Name)
		}
		return
	}
	path, err := explore.ReplayTrace(m, explore.NewTrace("", m, nil, "", f.Property.Name, f.Path))
	if err != nil {
		t.Errorf("%s: %v", f.Property.Name, err)
		return
	}
	if !explore.Demonstrates(m, path, explore.PropertyIndex(m, f.Property.Name)) {
		t.Errorf("%s: the run made again does not hit it", f.Property.Name)
	}
	if w, ok := m.(*nodes.Model); ok {
		if err := w.Replay(path); err != nil {
			t.Errorf("%s: in the simulator: %v", f.Property.Name, err)
		}
	}
}

// reorderedModel wraps a model and permutes the successors of each state.
type reorderedModel struct {
	explore.Model
	order func(n int) []int
}

type reorderedExpander struct {
	explore.Expander
	stepper *explore.Stepper
	order   func(n int) []int
}

func (m reorderedModel) IsVacuous(property string) bool {
	reporter, ok := m.Model.(explore.VacuityReporter)
	return ok && reporter.IsVacuous(property)
}

func (m reorderedModel) Expander() explore.Expander {
	return reorderedExpander{m.Model.Expander(), explore.NewStepper(m.Model), m.order}
}

func (x reorderedExpander) Expand(state []uint32, b *explore.Batch) {
	states, labels := x.stepper.Successors(state)
	for _, i := range x.order(len(states)) {
		copy(b.Reserve(), states[i])
		b.Add(labels[i])
	}
}

func backwards(n int) []int {
	var order []int
	for i := range n {
		order = append(order, n-1-i)
	}
	return order
}

func middle(n int) []int { return append(backwards(n)[n/2:], backwards(n)[:n/2]...) }

// TestSoundnessOfSuccessorOrder checks that the order of successors changes no count and no verdict.
func TestSoundnessOfSuccessorOrder(t *testing.T) {
	forEachSmallModel(t, func(t *testing.T, m explore.Model) {
		full := run(t, m, explore.Options{})
		for i, order := range []func(int) []int{backwards, middle} {
			r := run(t, reorderedModel{m, order}, explore.Options{Workers: 1 + i})
			if counts(r) != counts(full) || verdicts(r) != verdicts(full) {
				t.Errorf("order %d: %s, %s; want %s, %s", i, counts(r), verdicts(r), counts(full), verdicts(full))
			}
		}
	})
}
