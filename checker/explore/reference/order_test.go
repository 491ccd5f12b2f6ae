package reference

import (
	"context"
	"fmt"
	"slices"
	"testing"

	"quorumlab/checker/explore"
	"quorumlab/checker/verdict"
)

// reordered is a model whose successors come in another order.
type reordered struct {
	explore.Model
	order func(n int) []int
}

type reorderedExpander struct {
	explore.Expander
	stepper *explore.Stepper
	order   func(n int) []int
}

func (m reordered) Expander() explore.Expander {
	return reorderedExpander{m.Model.Expander(), explore.NewStepper(m.Model), m.order}
}

func (x reorderedExpander) Initial(b *explore.Batch) {
	for _, state := range x.stepper.Initial() {
		copy(b.Reserve(), state)
		b.Add(0)
	}
}

func (x reorderedExpander) Expand(state []uint32, b *explore.Batch) {
	states, labels := x.stepper.Successors(state)
	for _, i := range x.order(len(states)) {
		copy(b.Reserve(), states[i])
		b.Add(labels[i])
	}
}

// TestOrders checks that no count or verdict depends on the order of successors or the number of
// workers.
func TestOrders(t *testing.T) {
	backwards := func(n int) []int {
		var order []int
		for i := range n {
			order = append(order, n-1-i)
		}
		return order
	}
	middle := func(n int) []int { return append(backwards(n)[n/2:], backwards(n)[:n/2]...) }
	for _, entry := range All() {
		set := map[string]string{}
		if entry.Name == "paxoscommit-spec" {
			set["acceptors"] = "1"
		}
		model, _, err := entry.Build(set)
		if err != nil {
			t.Fatal(err)
		}
		want := summarize(mustExplore(t, entry.Name, set, explore.Options{Workers: 1}))
		for i, order := range []func(int) []int{backwards, middle} {
			r, err := explore.Run(context.Background(), reordered{model, order}, explore.Options{Workers: 1 + i})
			if err != nil {
				t.Fatal(err)
			}
			if got := summarize(r); got != want {
				t.Errorf("%s, order %d: %s, want %s", entry.Name, i, got, want)
			}
		}
	}
}

// summarize formats the parts of a result that must not depend on how the model was searched.
func summarize(r *explore.Result) string {
	var verdicts []verdict.Status
	for _, f := range r.Findings {
		verdicts = append(verdicts, f.Verdict)
	}
	return fmt.Sprint(r.Distinct, r.Generated, r.Depth, r.Terminal, slices.Clone(r.StepsByKind), verdicts)
}
