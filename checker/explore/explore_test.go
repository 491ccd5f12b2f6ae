package explore

import (
	"context"
	"fmt"
	"math"
	"slices"
	"testing"

	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
)

// clocks is a test model of n counters, each of which can be incremented up to limit. It has
// (limit+1)ⁿ states, and the counters are interchangeable.
type clocks struct{ n, limit int }

func (m clocks) Width() int                        { return m.n }
func (m clocks) Expander() Expander                { return m }
func (m clocks) Kinds() []string                   { return []string{"tick", "never"} }
func (m clocks) Bytes() uint64                     { return 0 }
func (m clocks) Actor(l Label) int                 { return int(l >> 8) }
func (m clocks) DescribeStep(l Label) i18n.Message { return i18n.Plain(fmt.Sprintf("tick %d", l>>8)) }

func (m clocks) Properties() []Property {
	return []Property{
		{Name: "sum below half"},
		{Name: "all at the limit", Expectation: Sometimes},
		{Name: "beyond the limit", Expectation: Sometimes},
		{Name: "within the limit"},
	}
}

func (m clocks) Matches(state []uint32) uint64 {
	sum, matches := 0, uint64(0)
	for _, c := range state {
		sum += int(c)
		if int(c) > m.limit {
			matches |= 4 | 8
		}
	}
	if 2*sum >= m.n*m.limit {
		matches |= 1
	}
	if sum == m.n*m.limit {
		matches |= 2
	}
	return matches
}

func (m clocks) Initial(b *Batch) {
	clear(b.Reserve())
	b.Add(0)
}

func (m clocks) Expand(state []uint32, b *Batch) {
	for i, c := range state {
		if int(c) < m.limit {
			successor := b.Reserve()
			copy(successor, state)
			successor[i]++
			b.Add(Label(i) << 8)
		}
	}
}

func (m clocks) Canonical(state []uint32) { slices.Sort(state) }

func mustRun(t *testing.T, m Model, o Options) *Result {
	t.Helper()
	r, err := Run(context.Background(), m, o)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// TestRun checks the counts against their formulas, and that paths are valid and shortest, with
// several options.
func TestRun(t *testing.T) {
	m := clocks{n: 4, limit: 8}
	for _, o := range []Options{
		{Workers: 1}, {Workers: 2}, {Workers: 3}, {Workers: 2, Seed: 7},
	} {
		r := mustRun(t, m, o)
		if r.Distinct != 6561 || r.Generated != 1+4*8*729 || r.Depth != 33 || r.Terminal != 1 || !r.IsComplete() {
			t.Errorf("%+v: %d / %d / %d, %d without a successor, %v", o, r.Distinct, r.Generated, r.Depth, r.Terminal, r.Bound)
		}
		checkVerdicts(t, r)
		for _, f := range r.Findings {
			checkPath(t, m, f.Path)
		}
		if r.CollisionBound <= 0 || r.CollisionBound > 1e-9 {
			t.Errorf("%+v: collision bound %g", o, r.CollisionBound)
		}
		if r.StepsByKind[0] != r.Generated-1 || r.StepsByKind[1] != 0 {
			t.Errorf("%+v: steps of kinds %d", o, r.StepsByKind)
		}
	}
}

func checkVerdicts(t *testing.T, r *Result) {
	t.Helper()
	for i, want := range []verdict.Status{verdict.Violated, verdict.Reachable, verdict.Unreachable, verdict.Holds} {
		if f := r.Findings[i]; f.Verdict != want {
			t.Errorf("%s: %s, want %s", f.Property.Name, f.Verdict, want)
		}
	}
	if n := len(r.Findings[0].Path.Steps); n != 16 {
		t.Errorf("half is reached in %d steps, want 16", n)
	}
	if n := len(r.Findings[1].Path.Steps); n != 32 {
		t.Errorf("the limit is reached in %d steps, want 32", n)
	}
}

// checkPath fails the test unless each step of a path leads to the path's next state.
func checkPath(t *testing.T, m clocks, path *Path) {
	t.Helper()
	if path == nil {
		return
	}
	state := make([]uint32, m.n)
	for i, step := range path.Steps {
		if !slices.Equal(state, path.States[i]) {
			t.Fatalf("step %d begins in %d, want %d", i, path.States[i], state)
		}
		state[step>>8]++
	}
	if !slices.Equal(state, path.States[len(path.Steps)]) {
		t.Fatalf("the run ends in %d, want %d", path.States[len(path.Steps)], state)
	}
}

// TestSymmetry checks that symmetry reduction finds binomial(limit+n, n) states, and returns paths
// of the unreduced model.
func TestSymmetry(t *testing.T) {
	m := clocks{n: 4, limit: 8}
	for workers := 1; workers <= 2; workers++ {
		r := mustRun(t, m, Options{Workers: workers, Symmetry: true})
		if r.Distinct != 495 || r.Depth != 33 {
			t.Errorf("%d orbits, depth %d", r.Distinct, r.Depth)
		}
		checkVerdicts(t, r)
		for _, f := range r.Findings {
			checkPath(t, m, f.Path)
		}
	}
	if _, err := Run(context.Background(), struct{ asymmetricModel }{}, Options{Workers: 1, Symmetry: true}); err != ErrNotSymmetric {
		t.Errorf("symmetry of a model without: %v", err)
	}
}

// asymmetricModel is the clocks model with an Expander that is not Symmetric.
type asymmetricModel struct{ Model }

func (asymmetricModel) Width() int             { return 1 }
func (asymmetricModel) Properties() []Property { return nil }
func (asymmetricModel) Expander() Expander     { return struct{ Expander }{clocks{n: 1}} }

// TestPathsIndependentOfWorkers checks that one and two workers find the same paths.
func TestPathsIndependentOfWorkers(t *testing.T) {
	m := clocks{n: 5, limit: 6}
	one, two := mustRun(t, m, Options{Workers: 1}), mustRun(t, m, Options{Workers: 2})
	for i := range one.Findings {
		a, b := one.Findings[i].Path, two.Findings[i].Path
		if (a == nil) != (b == nil) || a != nil && !slices.Equal(a.Steps, b.Steps) {
			t.Errorf("%s: the runs differ", one.Findings[i].Property.Name)
		}
	}
}

func TestBounds(t *testing.T) {
	m := clocks{n: 6, limit: 8}
	ended, cancel := context.WithCancel(context.Background())
	cancel()
	for _, test := range []struct {
		ctx     context.Context
		options Options
		bound   Bound
		least   uint64 // distinct states
		most    uint64
	}{
		{context.Background(), Options{Workers: 1, MaxStates: 10_000}, StatesBound, 10_000, 14_000},
		{context.Background(), Options{Workers: 2, MaxDepth: 3}, DepthBound, 1 + 6 + 21, 1 + 6 + 21},
		{context.Background(), Options{Workers: 2, MaxMemory: 1 << 20}, MemoryBound, 1000, 100_000},
		{context.Background(), Options{Workers: 1, StopAtViolation: true}, StoppedAtViolation, 100_000, 531_440},
		{ended, Options{Workers: 1}, Interrupted, 1, 1},
	} {
		r, err := Run(test.ctx, m, test.options)
		if err != nil {
			t.Fatal(err)
		}
		if r.Bound != test.bound || r.Distinct < test.least || r.Distinct > test.most || r.Frontier == 0 {
			t.Errorf("%+v: bound %q, %d distinct, %d to expand", test.options, r.Bound, r.Distinct, r.Frontier)
		}
		for i, want := range []verdict.Status{verdict.Unknown, verdict.Unknown, verdict.Unknown, verdict.Unknown} {
			if test.bound == StoppedAtViolation && i == 0 {
				want = verdict.Violated
			}
			if r.Findings[i].Verdict != want {
				t.Errorf("%+v: %s is %s, want %s", test.options, r.Findings[i].Property.Name, r.Findings[i].Verdict, want)
			}
		}
	}
}

func TestParentLinks(t *testing.T) {
	last := int(min(uint64(1<<numberBits-2), math.MaxInt)) // an int may have 32 bits
	for _, p := range []stateID{makeStateID(0, 0), makeStateID(1, 1), makeStateID(shardCount-1, 5), makeStateID(3, last)} {
		for _, index := range []uint32{0, 1, maxIndex} {
			found, at, hasParent := splitLink(p.link(index))
			if !hasParent || found != p || at != int(index) {
				t.Errorf("%v, turn %d is read as %v, %d, %t", p, index, found, at, hasParent)
			}
		}
	}
	if _, index, hasParent := splitLink(noParent | 3); hasParent || index != 3 {
		t.Errorf("an initial state has turn %d, inner %t", index, hasParent)
	}
}
