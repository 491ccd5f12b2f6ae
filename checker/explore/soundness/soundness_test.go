package soundness

import (
	"context"
	"flag"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"

	"quorumlab/checker/explore"
	"quorumlab/checker/explore/nodes"
	"quorumlab/checker/explore/reference"
	"quorumlab/checker/verdict"
	"quorumlab/scenarios"
)

// maxSoundnessStates limits the size of the models in the soundness tests. CI raises it to a
// million states.
var maxSoundnessStates = flag.Uint64("soundness-states", 2000, "skip soundness tests of models with more distinct states than this")

// protocolModels returns the definitions of the models of all built-in protocols.
var protocolModels = sync.OnceValues(func() ([]explore.Definition, error) {
	lab, err := scenarios.NewLab()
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
		"register-abd network=dup clients=1", "register-abd clients=3", "register-paxos clients=1", "register-paxos",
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
func forEachSmallModel(t *testing.T, look func(t *testing.T, modelText string, m explore.Model)) {
	for _, modelText := range soundnessModels() {
		t.Run(strings.ReplaceAll(strings.Replace(modelText, unsimplified, " plain", 1), " ", ","), func(t *testing.T) {
			m := makeModel(t, modelText)
			if r := run(t, m, explore.Options{MaxStates: *maxSoundnessStates}); !r.IsComplete() {
				t.Skipf("more than %d states", *maxSoundnessStates)
			}
			look(t, modelText, m)
		})
	}
}

// TestSoundnessOfReductions checks that each reduction preserves the verdicts, local states,
// histories and terminal states, with one worker and with two.
func TestSoundnessOfReductions(t *testing.T) {
	forEachSmallModel(t, func(t *testing.T, modelText string, m explore.Model) {
		parts := map[string]bool{}
		full := run(t, m, explore.Options{Audit: true, Visit: collectLocalStates(m, parts)})
		if again := run(t, m, explore.Options{Workers: 2, WideFingerprints: true, Seed: 1}); counts(again) != counts(full) {
			t.Errorf("two workers count %s, one %s", counts(again), counts(full))
		}
		_, reducible := m.Expander().(explore.Reducible)
		_, symmetric := m.Expander().(explore.Symmetric)
		for name, o := range map[string]explore.Options{
			"both":       {PartialOrder: true},
			"persistent": {PartialOrder: true, NoSleepSets: true},
			"sleep":      {PartialOrder: true, NoPersistentSets: true},
			"symmetry":   {Symmetry: true},
			"all":        {PartialOrder: true, Symmetry: true},
		} {
			if o.PartialOrder && !reducible || o.Symmetry && !symmetric {
				continue
			}
			reached := map[string]bool{}
			o.Visit = collectLocalStates(m, reached)
			reduced := run(t, m, o)
			if verdicts(reduced) != verdicts(full) || reduced.Distinct > full.Distinct || !reduced.IsComplete() {
				t.Errorf("%s: %s, without: %s", name, verdicts(reduced), verdicts(full))
			}
			if !o.Symmetry && (!maps.Equal(parts, reached) || reduced.Terminal != full.Terminal) {
				t.Errorf("%s: %d local states and histories, %d final states; without: %d and %d",
					name, len(reached), reduced.Terminal, len(parts), full.Terminal)
			}
			o.Workers, o.Visit = 2, nil
			if two := run(t, m, o); counts(two) != counts(reduced) {
				t.Errorf("%s: two workers count %s, one %s", name, counts(two), counts(reduced))
			}
			for _, f := range reduced.Findings {
				checkReplay(t, m, f)
			}
			t.Logf("%s: %s; without: %s", name, counts(reduced), counts(full))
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

// collectLocalStates returns a function for Options.Visit that adds the local states and histories
// of each visited state to parts.
func collectLocalStates(m explore.Model, parts map[string]bool) func([]uint32) {
	if m, ok := m.(explore.StateDescriber); ok {
		return func(state []uint32) {
			for _, line := range m.DescribeState(state) {
				if !strings.HasPrefix(line, "in flight") && !strings.HasPrefix(line, "msgs") {
					parts[line] = true
				}
			}
		}
	}
	// A state has a word for each node, link and client, one for the history, and two more.
	actors := m.Expander().(explore.Reducible).ActorCount()
	nodes, pairs := 1, m.Width()-3-actors
	for nodes*(nodes-1)/2 < pairs {
		nodes++
	}
	type part struct{ at, word uint32 }
	known := map[part]bool{}
	return func(state []uint32) {
		for at, word := range state[:len(state)-2] {
			if at >= nodes && at < nodes+pairs || known[part{uint32(at), word}] {
				continue
			}
			known[part{uint32(at), word}] = true
			parts[fmt.Sprint(at, " ", word)] = true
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

// reorderedReducible is a reorderedExpander for a model that supports partial-order reduction.
type reorderedReducible struct {
	reorderedExpander
	explore.Reducible
}

func (m reorderedModel) IsVacuous(property string) bool {
	reporter, ok := m.Model.(explore.VacuityReporter)
	return ok && reporter.IsVacuous(property)
}

func (m reorderedModel) Expander() explore.Expander {
	x := reorderedExpander{m.Model.Expander(), explore.NewStepper(m.Model), m.order}
	if reducible, ok := x.Expander.(explore.Reducible); ok {
		return reorderedReducible{x, reducible}
	}
	return x
}

func (x reorderedReducible) Initial(b *explore.Batch) { x.reorderedExpander.Initial(b) }
func (x reorderedReducible) Expand(state []uint32, b *explore.Batch) {
	x.reorderedExpander.Expand(state, b)
}

func (x reorderedReducible) Matches(state []uint32) uint64 { return x.reorderedExpander.Matches(state) }

func (x reorderedReducible) ExpandActor(state []uint32, actor int, b *explore.Batch) bool {
	states, labels, ok := x.stepper.ActorSuccessors(state, actor)
	x.emit(states, labels, b)
	return ok
}

func (x reorderedExpander) Expand(state []uint32, b *explore.Batch) {
	states, labels := x.stepper.Successors(state)
	x.emit(states, labels, b)
}

func (x reorderedExpander) emit(states [][]uint32, labels []explore.Label, b *explore.Batch) {
	owners := x.stepper.Footprints()
	for _, i := range x.order(len(states)) {
		copy(b.Reserve(), states[i])
		if !owners[i].IsGlobal() {
			b.SetActor(owners[i].Actor, owners[i].Affected)
		}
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

// TestSoundnessOfSuccessorOrder checks that the order of successors changes no count, and under
// partial-order reduction no verdict or local state.
func TestSoundnessOfSuccessorOrder(t *testing.T) {
	forEachSmallModel(t, func(t *testing.T, modelText string, m explore.Model) {
		parts := map[string]bool{}
		full := run(t, m, explore.Options{Visit: collectLocalStates(m, parts)})
		for i, order := range []func(int) []int{backwards, middle} {
			other := reorderedModel{m, order}
			if r := run(t, other, explore.Options{Workers: 1 + i}); counts(r) != counts(full) || verdicts(r) != verdicts(full) {
				t.Errorf("order %d: %s, %s; want %s, %s", i, counts(r), verdicts(r), counts(full), verdicts(full))
			}
			if !reducible(m) {
				continue
			}
			reached := map[string]bool{}
			r := run(t, other, explore.Options{PartialOrder: true, Visit: collectLocalStates(m, reached)})
			if verdicts(r) != verdicts(full) || !maps.Equal(parts, reached) {
				t.Errorf("order %d, reduced: %s, %d local states; want %s, %d", i, verdicts(r), len(reached), verdicts(full), len(parts))
			}
		}
	})
}

// reducible reports whether partial-order reduction does anything in a model.
func reducible(m explore.Model) bool {
	_, reducible := m.Expander().(explore.Reducible)
	irreducible, may := m.(explore.Irreducible)
	return reducible && (!may || irreducible.WhyIrreducible().IsZero())
}

// TestSoundnessOfIndependence checks that two steps commute whenever the model declares them
// independent.
func TestSoundnessOfIndependence(t *testing.T) {
	forEachSmallModel(t, func(t *testing.T, modelText string, m explore.Model) {
		if !reducible(m) {
			t.Skip("the model has no partial-order reduction")
		}
		s, diamonds, seen := explore.NewStepper(m), 0, 0
		run(t, m, explore.Options{MaxStates: 20_000, Visit: func(state []uint32) {
			if seen++; seen > 20_000 {
				return
			}
			states, labels := s.Successors(state)
			owners := s.Footprints()
			for i := range states {
				for j := range i {
					a, b := owners[i], owners[j]
					if a.IsGlobal() || b.IsGlobal() || a.Actor == b.Actor || a.Affected>>b.Actor&1 != 0 || b.Affected>>a.Actor&1 != 0 {
						continue
					}
					diamonds++
					ab, ba := stateAfter(s, states[i], labels[j]), stateAfter(s, states[j], labels[i])
					if ab == nil || !slices.Equal(ab, ba) {
						t.Fatalf("%s and %s do not commute: %v, %v", m.DescribeStep(labels[i]), m.DescribeStep(labels[j]), ab, ba)
					}
				}
			}
		}})
		t.Logf("%d diamonds", diamonds)
	})
}

// stateAfter returns the successor of a state for the step with the given label, or nil if that
// step is not enabled.
func stateAfter(s *explore.Stepper, state []uint32, label explore.Label) []uint32 {
	states, labels := s.Successors(state)
	at := slices.Index(labels, label)
	if at < 0 {
		return nil
	}
	return states[at]
}

// TestClientsDependOnEachOther checks that every reduction finds a stale read, and that a reduction
// which treats the steps of different clients as independent misses it.
func TestClientsDependOnEachOther(t *testing.T) {
	for _, o := range []explore.Options{
		{}, {PartialOrder: true}, {PartialOrder: true, NoSleepSets: true}, {PartialOrder: true, NoPersistentSets: true},
	} {
		for o.Workers = 1; o.Workers <= 2; o.Workers++ {
			m := makeModel(t, asyncReplicas)
			if f := linearizable(run(t, m, o)); f.Verdict != verdict.Violated {
				t.Errorf("%+v: linearizable %s", o, f.Verdict)
			} else {
				checkReplay(t, m, f)
			}
		}
	}
	m := independentClients{makeModel(t, asyncReplicas)}
	if f := linearizable(run(t, m, explore.Options{PartialOrder: true, NoSleepSets: true})); f.Verdict != verdict.Holds {
		t.Errorf("with dependence at one place alone: linearizable %s; want the unsound reduction to miss the violation", f.Verdict)
	}
}

func linearizable(r *explore.Result) explore.Finding {
	at := slices.IndexFunc(r.Findings, func(f explore.Finding) bool { return f.Property.Name == "linearizable" })
	return r.Findings[at]
}

// independentClients wraps a model of two nodes, and wrongly claims that no step affects a client.
type independentClients struct{ explore.Model }

type independentClientsExpander struct{ explore.Reducible }

const nodesMask = 3 // the nodes

func (m independentClients) Expander() explore.Expander {
	return independentClientsExpander{m.Model.Expander().(explore.Reducible)}
}

// ExpandOthers implements explore.Reducible.
func (x independentClientsExpander) ExpandOthers(state []uint32, actor int, b *explore.Batch) bool {
	return nodesMask>>actor&1 != 0 && x.Reducible.ExpandOthers(state, actor, b)
}
