package runner

import (
	"context"
	"maps"
	"slices"
	"testing"

	"quorumlab/checker/effort"
	"quorumlab/checker/explore"
	"quorumlab/checker/explore/nodes"
	"quorumlab/checker/verdict"
	"quorumlab/sim"
)

// recordingExpander is an expander that records the node states and client histories that a search
// visits. It relies on the layout of a state, in which the nodes come first and the history is the
// third word from the end.
type recordingExpander struct {
	explore.Reducible
	nodes int
	parts map[[2]int]bool
	// If this is set, the steps of different clients are wrongly treated as independent,
	// because the clients are different actors.
	heedless bool
}

// recordingModel is a model whose only worker uses a recordingExpander.
type recordingModel struct {
	*nodes.Model
	recordingExpander
}

func (v *recordingModel) Expander() explore.Expander {
	v.Reducible = v.Model.Expander().(explore.Reducible)
	return &v.recordingExpander
}

func (v *recordingExpander) Matches(words []uint32) uint64 {
	for i, word := range words[:v.nodes] {
		v.parts[[2]int{i, int(word)}] = true
	}
	v.parts[[2]int{-1, int(words[len(words)-3])}] = true
	return v.Reducible.Matches(words)
}

func (v *recordingExpander) ExpandOthers(words []uint32, actor int, b *explore.Batch) bool {
	return (!v.heedless || actor < v.nodes) && v.Reducible.ExpandOthers(words, actor, b)
}

// searchAndRecord searches a model, with partial-order reduction if reduced is true, and returns
// the result and the visited parts of states.
func searchAndRecord(t *testing.T, m *nodes.Model, nodes int, heedless, reduced bool) (*explore.Result, map[[2]int]bool) {
	t.Helper()
	v := &recordingModel{m, recordingExpander{nodes: nodes, parts: map[[2]int]bool{}, heedless: heedless}}
	r, err := explore.Run(context.Background(), v, explore.Options{Workers: 1, PartialOrder: reduced, Audit: true})
	if err != nil {
		t.Fatal(err)
	}
	return r, v.parts
}

var reductionCases = []struct {
	protocol string
	set      map[string]string
}{
	{"primarybackup", map[string]string{"nodes": "2", "clients": "2", "operations": "2"}},
	{"primarybackup", map[string]string{"nodes": "2", "clients": "2", "operations": "2", "reads": "local", "replication": "async"}},
	{"primarybackup", map[string]string{"nodes": "3", "clients": "1", "operations": "2"}},
	{"primarybackup", map[string]string{"nodes": "2", "clients": "1", "operations": "2", "crashes": "1", "breaks": "1"}},
	{"primarybackup", map[string]string{"nodes": "2", "clients": "2", "cuts": "1", "expirations": "1"}},
	{"zab", map[string]string{"nodes": "2", "timers": "3", "clients": "1"}},
	{"zab", map[string]string{"nodes": "1", "timers": "3", "operations": "2", "crashes": "1"}},
	{"twopc", map[string]string{"nodes": "2", "crashes": "1"}},
	{"twopc", map[string]string{"nodes": "3", "drops": "1"}},
	{"primarybackup", map[string]string{"nodes": "2", "clients": "2", "operations": "2", "calls": "prompt", "disks": "prompt"}},
	{"primarybackup", map[string]string{"nodes": "3", "clients": "1", "operations": "2", "calls": "prompt", "crashes": "1", "disks": "prompt"}},
	{"zab", map[string]string{"nodes": "2", "timers": "3", "clients": "1", "calls": "prompt", "disks": "prompt"}},
	{"zab", map[string]string{"nodes": "3", "start": "rest", "clients": "2", "calls": "prompt", "disks": "prompt"}},
	{"paxos", map[string]string{"nodes": "3", "start": "leader", "clients": "1", "reads": "lease", "ticks": "1", "skew": "5%", "links": "stream", "calls": "prompt", "disks": "prompt"}},
	{"paxos", map[string]string{"nodes": "2", "start": "leader", "clients": "1", "changes": "1", "alpha": "1", "links": "stream", "calls": "prompt", "disks": "prompt"}},
	{"quorumstore", map[string]string{"nodes": "3", "asks": "sides", "contacts": "own", "clients": "2", "calls": "prompt", "disks": "prompt", "hints": "prompt", "effectless": "skipped"}},
	{"twopc", map[string]string{"nodes": "3", "crashes": "1", "idle": "2", "disks": "prompt", "calls": "prompt", "effectless": "skipped"}},
}

// TestPartialOrderReduction compares searches with and without partial-order reduction.
func TestPartialOrderReduction(t *testing.T) {
	for i, test := range reductionCases {
		if i%effort.Of(3, 2, 1) != 0 {
			continue
		}
		model := unlimitedModel(t, test.protocol, "", test.set)
		nodes := int(test.set["nodes"][0] - '0')
		whole, parts := searchAndRecord(t, model, nodes, false, false)
		less, fewer := searchAndRecord(t, model, nodes, false, true)
		if !maps.Equal(parts, fewer) {
			t.Errorf("%s %v: %d states of nodes and histories, reduced %d", test.protocol, test.set, len(parts), len(fewer))
		}
		for i, f := range whole.Findings {
			if f.Verdict != less.Findings[i].Verdict {
				t.Errorf("%s %v: %s %s, reduced %s", test.protocol, test.set, f.Property.Name, f.Verdict, less.Findings[i].Verdict)
			}
			if path := less.Findings[i].Path; path != nil {
				if err := model.Replay(path); err != nil {
					t.Errorf("%s %v: %v", test.protocol, test.set, err)
				}
			}
		}
		if whole.Terminal != less.Terminal || less.Distinct > whole.Distinct {
			t.Errorf("%s %v: %d states, %d final; reduced %d, %d final", test.protocol, test.set,
				whole.Distinct, whole.Terminal, less.Distinct, less.Terminal)
		}
		t.Logf("%s %v: %d/%d in %v, reduced %d/%d in %v", test.protocol, test.set, whole.Distinct, whole.Generated, whole.Elapsed,
			less.Distinct, less.Generated, less.Elapsed)
		again, err := explore.Run(context.Background(), model, explore.Options{Workers: 2, PartialOrder: true})
		if err != nil || again.Distinct != less.Distinct || again.Generated != less.Generated || again.Depth != less.Depth {
			t.Errorf("%s %v: two workers find %+v, one %+v", test.protocol, test.set, again, less)
		}
	}
}

// TestPartialOrderTrap checks that the reduction still finds a stale read after an acknowledged
// write. If only steps at the same node counted as dependent, the read could always start before
// the write's reply, which would hide the violation.
func TestPartialOrderTrap(t *testing.T) {
	set := map[string]string{"nodes": "2", "clients": "2", "reads": "local", "replication": "async"}
	model := unlimitedModel(t, "primarybackup", "", set)
	for heedless, want := range map[bool]verdict.Status{false: verdict.Violated, true: verdict.Holds} {
		r, _ := searchAndRecord(t, model, 2, heedless, true)
		for _, f := range r.Findings {
			if f.Property.Name == "linearizable" && f.Verdict != want {
				t.Errorf("heedless %t: %s, want %s", heedless, f.Verdict, want)
			}
		}
	}
}

// TestDiamonds checks that two steps of different actors which may both go first are independent:
// neither disables the other, and both orders lead to the same state. Pairs of clients are exempt,
// because the history depends on their order.
func TestDiamonds(t *testing.T) {
	for _, test := range reductionCases {
		model := unlimitedModel(t, test.protocol, "", test.set)
		nodes := int(test.set["nodes"][0] - '0')
		actors := model.Expander().(explore.Reducible).ActorCount()
		stepper := explore.NewStepper(model)
		diamonds := 0
		for walk := range effort.Of(5, 5, 20) {
			random := sim.Stream(uint64(walk), "diamonds", 0)
			state := stepper.Initial()[0]
			for range 60 {
				for a := range nodes {
					for b := a + 1; b < actors; b++ {
						diamonds += diamondsOf(t, stepper, state, a, b)
					}
				}
				states, _ := stepper.Successors(state)
				if len(states) == 0 {
					break
				}
				state = states[random.Uint64()%uint64(len(states))]
			}
		}
		if diamonds == 0 {
			t.Errorf("%s %v has no diamonds", test.protocol, test.set)
		}
	}
}

func diamondsOf(t *testing.T, s *explore.Stepper, state []uint32, a, b int) int {
	t.Helper()
	first, byFirst, freeFirst := s.ActorSuccessors(state, a)
	second, bySecond, freeSecond := s.ActorSuccessors(state, b)
	if !freeFirst || !freeSecond {
		return 0
	}
	after := func(state []uint32, label explore.Label) []uint32 {
		states, labels := s.Successors(state)
		at := slices.Index(labels, label)
		if at < 0 {
			t.Fatalf("step %#x of actor %d or %d is disabled by one of the other", label, a, b)
		}
		return states[at]
	}
	for i := range first {
		for j := range second {
			if !slices.Equal(after(first[i], bySecond[j]), after(second[j], byFirst[i])) {
				t.Fatalf("steps %#x of actor %d and %#x of actor %d do not commute", byFirst[i], a, bySecond[j], b)
			}
		}
	}
	return len(first) * len(second)
}
