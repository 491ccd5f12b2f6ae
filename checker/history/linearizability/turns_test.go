package linearizability

import (
	"fmt"
	"math/rand/v2"
	"runtime"
	"testing"

	"quorumlab/checker/verdict"
)

var numbersByKey = Model[int, request, int]{Step: stepNumber, Partition: func(r request) string { return fmt.Sprint(r.key) }}

// TestResultIsIndependentOfProcessors checks several violated objects that take several rounds, with limits that
// end the search early and late. Its caller is locked to a thread, as during a program's initialization.
func TestResultIsIndependentOfProcessors(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(0))
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	ops := load{"wwa", 6, 600, 20, 0}.history(rand.New(rand.NewPCG(1, 2)))
	for i := len(ops) - 10; i < len(ops); i++ {
		ops[i].Output = -1
	}
	for maxSteps, status := range map[int]verdict.Status{3: verdict.Unknown, 100_000: verdict.Unknown, 0: verdict.Violated} {
		texts := map[string]bool{}
		for _, processors := range []int{1, 2, 8} {
			runtime.GOMAXPROCS(processors)
			result, err := Check(t.Context(), numbersByKey, ops, Options{MaxSteps: maxSteps})
			if texts[result.String()] = true; err != nil || result.Status != status || len(texts) > 1 {
				t.Fatalf("%d steps, %d processors: %v, want %s and one result of %v", maxSteps, processors, err, status, texts)
			}
		}
	}
}

// TestCallerEndsWithItsModel checks a model that panics, and one that calls t.Fatal.
func TestCallerEndsWithItsModel(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(2))
	ops := load{"rw", 4, 20, 2, 0}.history(rand.New(rand.NewPCG(1, 2)))
	for want, end := range map[any]func(){"broken": func() { panic("broken") }, nil: runtime.Goexit} {
		model, got := numbersByKey, make(chan any, 2)
		model.Step = func(int, request) (_, _ int) { end(); return }
		go func() {
			defer func() { got <- recover() }()
			result, _ := Check(t.Context(), model, ops, Options{})
			got <- result.Status
		}()
		if got := <-got; got != want {
			t.Errorf("got %v, want %v", got, want)
		}
	}
}
