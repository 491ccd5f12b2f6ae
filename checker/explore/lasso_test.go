package explore

import (
	"fmt"
	"slices"
	"testing"

	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
)

// graphModel is a test model given by a list of edges. Its Eventually property is true in the state
// goal.
type graphModel struct {
	steps []modelEdge
	goal  uint32
	// unfair turns off all fairness obligations.
	unfair bool
}

// modelEdge is a step of a graphModel, with its fairness class. A negative class marks a fault,
// which need never happen.
type modelEdge struct{ from, to, class int }

func (m graphModel) Width() int         { return 1 }
func (m graphModel) Expander() Expander { return m }
func (m graphModel) Kinds() []string    { return []string{"go"} }
func (m graphModel) Bytes() uint64      { return 0 }
func (m graphModel) Actor(Label) int    { return 0 }
func (m graphModel) DescribeStep(l Label) i18n.Message {
	return i18n.Plain(fmt.Sprintf("step %d", l>>8))
}

func (m graphModel) Properties() []Property {
	return []Property{{Name: "goal", Expectation: Eventually}, {Name: "goal seen", Expectation: Sometimes}}
}

func (m graphModel) Matches(state []uint32) uint64 {
	if state[0] == m.goal {
		return 3
	}
	return 0
}

func (m graphModel) Initial(b *Batch) {
	b.Reserve()[0] = 0
	b.Add(0)
}

func (m graphModel) Expand(state []uint32, b *Batch) {
	for i, s := range m.steps {
		if s.from == int(state[0]) {
			b.Reserve()[0] = uint32(s.to)
			b.SetDischarged(m.class(i))
			b.Add(Label(i) << 8)
		}
	}
}

// class returns the class of a step, as a bit.
func (m graphModel) class(step int) uint64 {
	if m.unfair || m.steps[step].class < 0 {
		return 0
	}
	return 1 << m.steps[step].class
}

// Obligations implements weak fairness: a class is an obligation while one of its steps is enabled.
func (m graphModel) Obligations(state []uint32) (obligations uint64) {
	for i, s := range m.steps {
		if s.from == int(state[0]) {
			obligations |= m.class(i)
		}
	}
	return obligations
}

// TestEventually checks that a terminal state or a fair cycle without the goal is a counterexample.
func TestEventually(t *testing.T) {
	for _, test := range []eventuallyCase{
		{"at once", graphModel{}, verdict.Holds, 0, 0},
		{"in a line", graphModel{steps: []modelEdge{{0, 1, 0}, {1, 2, 0}}, goal: 2}, verdict.Holds, 0, 0},
		{"a dead end", graphModel{steps: []modelEdge{{0, 1, 0}, {0, 2, 0}}, goal: 2}, verdict.Violated, 1, 0},
		{"a cycle behind the goal", graphModel{steps: []modelEdge{{0, 2, 0}, {2, 1, 0}, {1, 2, 0}}, goal: 2}, verdict.Holds, 0, 0},
		{"the way out is always open", graphModel{steps: []modelEdge{{0, 1, 0}, {1, 0, 0}, {0, 2, 1}, {1, 2, 1}}, goal: 2}, verdict.Holds, 0, 0},
		{"and may be put off", graphModel{steps: []modelEdge{{0, 1, 0}, {1, 0, 0}, {0, 2, 1}, {1, 2, 1}}, goal: 2, unfair: true}, verdict.Violated, 2, 1},
		{"the way out is open now and then", graphModel{steps: []modelEdge{{0, 1, 0}, {1, 0, 0}, {0, 2, 1}}, goal: 2}, verdict.Violated, 2, 1},
		{"the way out is a fault", graphModel{steps: []modelEdge{{0, 0, 0}, {0, 2, -1}}, goal: 2}, verdict.Violated, 1, 1},
		{"a class is owed that stays inside", graphModel{steps: []modelEdge{{0, 1, 0}, {1, 1, 0}, {1, 1, 1}, {1, 2, 2}, {2, 2, 2}, {1, 3, -1}}, goal: 3}, verdict.Violated, 3, 3},
		{"all classes have their turn", graphModel{steps: []modelEdge{{0, 1, 0}, {1, 0, 1}, {0, 2, 2}, {2, 0, 3}, {0, 3, -1}}, goal: 3}, verdict.Violated, 2, 1},
	} {
		if path := test.check(t); path != nil {
			checkLasso(t, test.name, test.m, path)
		}
	}
}

// TestEventuallyMustRecur checks that reaching the goal once is not enough if the path then ends or
// cycles elsewhere.
func TestEventuallyMustRecur(t *testing.T) {
	for _, test := range []eventuallyCase{
		{"it ends there", graphModel{steps: []modelEdge{{0, 1, 0}}, goal: 1}, verdict.Holds, 0, 0},
		{"it ends behind it", graphModel{steps: []modelEdge{{0, 1, 0}, {1, 2, 0}}, goal: 1}, verdict.Violated, 2, 0},
		{"it comes back", graphModel{steps: []modelEdge{{0, 1, 0}, {1, 2, 0}, {2, 1, 0}}, goal: 1}, verdict.Holds, 0, 0},
		{"a cycle behind it", graphModel{steps: []modelEdge{{0, 1, 0}, {1, 2, 0}, {2, 3, 0}, {3, 2, 0}}, goal: 1}, verdict.Violated, 4, 3},
		{"a cycle that is not fair", graphModel{steps: []modelEdge{{0, 1, 0}, {1, 2, 0}, {2, 2, 0}, {2, 1, 1}}, goal: 1}, verdict.Holds, 0, 0},
	} {
		test.check(t)
	}
}

// constantObligationModel is a graphModel in which obligation 0 is always in force, and only the
// listed steps discharge it.
type constantObligationModel struct {
	graphModel
	serves map[int]uint64 // by step
}

func (m constantObligationModel) Expander() Expander { return m }

func (m constantObligationModel) Obligations(state []uint32) uint64 { return 1 }

func (m constantObligationModel) Expand(state []uint32, b *Batch) {
	for i, s := range m.steps {
		if s.from == int(state[0]) {
			b.Reserve()[0] = uint32(s.to)
			b.SetDischarged(m.serves[i])
			b.Add(Label(i) << 8)
		}
	}
}

// TestObligations checks that a cycle is fair only if one of its steps discharges the obligation,
// even if no such step is enabled on the cycle.
func TestObligations(t *testing.T) {
	m := constantObligationModel{graphModel{steps: []modelEdge{{0, 1, 0}, {1, 0, 0}, {1, 2, 0}}, goal: 2}, map[int]uint64{2: 1}}
	if f := mustRun(t, m, Options{Workers: 1}).Findings[0]; f.Verdict != verdict.Holds {
		t.Errorf("a cycle that never discharges the obligation: %s, want holds", f.Verdict)
	}
	m.serves[0] = 1 // The cycle now discharges the obligation.
	if f := mustRun(t, m, Options{Workers: 1}).Findings[0]; f.Verdict != verdict.Violated || f.Path.Loop != 1 {
		t.Errorf("a cycle that discharges the obligation: %s, want a lasso", f.Verdict)
	}
}

// checkLasso fails the test unless a path is valid, avoids the goal, and ends in a terminal state
// or a fair cycle.
func checkLasso(t *testing.T, name string, m graphModel, path *Path) {
	t.Helper()
	for i, label := range path.Steps {
		s := m.steps[label>>8]
		if s.from != int(path.States[i][0]) || s.to != int(path.States[i+1][0]) || uint32(s.to) == m.goal {
			t.Fatalf("%s: step %d is invalid or reaches the goal", name, i+1)
		}
	}
	last := path.States[len(path.States)-1]
	if path.Loop == 0 {
		if slices.ContainsFunc(m.steps, func(s modelEdge) bool { return s.from == int(last[0]) }) {
			t.Errorf("%s: the run could go on", name)
		}
		return
	}
	if !slices.Equal(last, path.States[path.Loop-1]) {
		t.Fatalf("%s: the cycle is not closed", name)
	}
	for class := range 8 {
		done, barred := false, false
		for i := path.Loop - 1; i < len(path.Steps); i++ {
			done = done || m.class(int(path.Steps[i]>>8)) == 1<<class
			barred = barred || !slices.ContainsFunc(m.steps, func(s modelEdge) bool {
				return s.from == int(path.States[i][0]) && s.class == class && !m.unfair
			})
		}
		if !done && !barred {
			t.Errorf("%s: the cycle is not fair to class %d", name, class)
		}
	}
}

// TestEventuallyBounds checks that an Eventually property is Unknown if the search reaches a limit.
func TestEventuallyBounds(t *testing.T) {
	m := graphModel{goal: 99}
	for i := range 50 {
		m.steps = append(m.steps, modelEdge{i, (i + 1) % 50, 0})
	}
	for _, o := range []Options{{Workers: 1, MaxStates: 10}, {Workers: 1, MaxDepth: 10}, {Workers: 1, MaxMemory: 100}} {
		r := mustRun(t, m, o)
		if r.Findings[0].Verdict != verdict.Unknown || r.IsComplete() {
			t.Errorf("%+v: %s", o, r.Findings[0].Verdict)
		}
	}
	r := mustRun(t, m, Options{Workers: 2})
	if f := r.Findings[0]; f.Verdict != verdict.Violated || f.Path.Loop != 1 || len(f.Path.Steps) != 50 {
		t.Errorf("a long cycle: %s, %+v", f.Verdict, f.Path)
	}
	if r.Findings[1].Verdict != verdict.Unreachable {
		t.Errorf("the goal is %s", r.Findings[1].Verdict)
	}
}

type eventuallyCase struct {
	name    string
	m       graphModel
	verdict verdict.Status
	steps   int
	loop    int
}

// check explores the model, and returns its counterexample or nil.
func (c eventuallyCase) check(t *testing.T) *Path {
	t.Helper()
	f := mustRun(t, c.m, Options{Workers: 1}).Findings[0]
	if f.Verdict != c.verdict {
		t.Errorf("%s: %s, want %s", c.name, f.Verdict, c.verdict)
	} else if f.Path != nil && (len(f.Path.Steps) != c.steps || f.Path.Loop != c.loop || !Demonstrates(c.m, f.Path, 0)) {
		t.Errorf("%s: %d steps, loop %d, want %d and %d", c.name, len(f.Path.Steps), f.Path.Loop, c.steps, c.loop)
	}
	return f.Path
}
