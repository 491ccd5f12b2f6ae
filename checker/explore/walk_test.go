package explore_test

import (
	"context"
	"testing"

	"quorumlab/checker/explore"
	"quorumlab/checker/verdict"
)

// TestWalk checks that random walks are valid paths, are reproducible, and never prove a property.
func TestWalk(t *testing.T) {
	m := explore.NewClocks(3, 4)
	for _, scheduler := range explore.Schedulers() {
		o := explore.WalkOptions{Scheduler: explore.Scheduler(scheduler), Depth: 2, Walks: 50, MaxSteps: 40, Seed: 3}
		r, err := explore.Walk(context.Background(), m, o)
		if err != nil {
			t.Fatal(err)
		}
		again, err := explore.Walk(context.Background(), m, o)
		if err != nil || again.Generated != r.Generated {
			t.Errorf("%s: the same walks again: %v, %d states and %d", scheduler, err, again.Generated, r.Generated)
		}
		if r.IsComplete() || r.Terminal != 50 || r.Depth != 13 {
			t.Errorf("%s: complete %t, %d walks to the end, depth %d", scheduler, r.IsComplete(), r.Terminal, r.Depth)
		}
		for i, want := range []verdict.Status{verdict.Violated, verdict.Reachable, verdict.Unknown, verdict.Unknown} {
			if r.Findings[i].Verdict != want {
				t.Errorf("%s: %s is %s, want %s", scheduler, r.Findings[i].Property.Name, r.Findings[i].Verdict, want)
			}
			explore.CheckPath(t, m, r.Findings[i].Path)
		}
		if n := len(r.Findings[0].Path.Steps); n != 6 {
			t.Errorf("%s: half is reached in %d steps, want 6", scheduler, n)
		}
	}
	for _, o := range []explore.WalkOptions{{Scheduler: explore.Uniform, Walks: 1, MaxSteps: 1}, {Scheduler: explore.Uniform, Depth: 1, MaxSteps: 1}} {
		if _, err := explore.Walk(context.Background(), m, o); err == nil {
			t.Errorf("%+v: no error", o)
		}
	}
}

// TestContinueWithWalks checks that walks find what lies beyond a search's limit, and prove nothing.
func TestContinueWithWalks(t *testing.T) {
	m := explore.NewClocks(3, 40)
	r, err := explore.Run(context.Background(), m, explore.Options{Workers: 1, MaxStates: 10})
	if err != nil || r.HasFailure() {
		t.Fatalf("before the walks: %v, violated: %v", err, r.FailedProperties())
	}
	if err := r.ContinueWithWalks(context.Background(), m, explore.WalkOptions{Scheduler: explore.Mixed, Depth: 1, Walks: 3, MaxSteps: 200}); err != nil {
		t.Fatal(err)
	}
	for i, want := range []verdict.Status{verdict.Violated, verdict.Reachable, verdict.Unknown, verdict.Unknown} {
		if f := r.Findings[i]; f.Verdict != want || r.IsComplete() {
			t.Errorf("%s is %s, want %s; complete: %t", f.Property.Name, f.Verdict, want, r.IsComplete())
		}
		explore.CheckPath(t, m, r.Findings[i].Path)
	}
}

// TestDelay checks that the delay-bounding scheduler is round robin between delays.
func TestDelay(t *testing.T) {
	m := explore.NewClocks(3, 2)
	r, err := explore.Walk(context.Background(), m, explore.WalkOptions{Scheduler: explore.Delay, Depth: 1, Walks: 20, MaxSteps: 1000, Seed: 1})
	if err != nil {
		t.Fatal(err)
	}
	for i, step := range r.Findings[1].Path.Steps {
		if int(step>>8) != i%3 {
			t.Errorf("step %d is of actor %d", i, step>>8)
		}
	}
}

// firstClock is a model of clocks in which a state is wrong if the first clock shows 3, whatever the others do.
type firstClock struct {
	explore.Model
}

type firstClockExpander struct {
	explore.Expander
}

func (m firstClock) Expander() explore.Expander { return firstClockExpander{m.Model.Expander()} }

func (firstClockExpander) Matches(state []uint32) uint64 {
	if state[0] == 3 {
		return 1
	}
	return 0
}

func TestWalkLeavesOutNeedlessSteps(t *testing.T) {
	clocks := explore.NewClocks(6, 9)
	m := firstClock{clocks}
	for seed := range uint64(10) {
		r, err := explore.Walk(t.Context(), m, explore.WalkOptions{Scheduler: explore.Uniform, Depth: 1, Walks: 1, MaxSteps: 100, Seed: seed})
		if err != nil {
			t.Fatal(err)
		}
		path := r.Findings[0].Path
		if explore.CheckPath(t, clocks, path); len(path.Steps) != 3 || !explore.Demonstrates(m, path, 0) {
			t.Errorf("seed %d: the counterexample is %v", seed, path.States)
		}
	}
}
