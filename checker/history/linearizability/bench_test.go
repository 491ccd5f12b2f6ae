package linearizability

import (
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"

	"quorumlab/checker/history"
	"quorumlab/checker/verdict"
)

// request is an operation on a key of a store. Its kind is 'r' to read, 'w' to write, or 'a' to append.
type request struct {
	kind       byte
	key, value int
}

// stepNumber is the step of a single key, which holds a number.
func stepNumber(number int, r request) (next, output int) {
	switch r.kind {
	case 'r':
		return number, number
	case 'w':
		return r.value, 0
	}
	return number*10 + r.value, 0
}

// load describes a history in which every operation takes effect at a random time within its interval.
type load struct {
	// kinds lists the kinds of request, each as often as its share.
	kinds                               string
	keys, operations, clients, timeouts int
}

func (l load) history(random *rand.Rand) []Operation[request, int] {
	ops, instants, free := make([]Operation[request, int], l.operations), map[int]int64{}, make([]int64, l.clients)
	for i := range ops {
		invoke, duration := free[i%l.clients]+1+random.Int64N(20), 1+random.Int64N(100)
		input := request{l.kinds[random.IntN(len(l.kinds))], random.IntN(l.keys), random.IntN(5)}
		ops[i] = Operation[request, int]{Client: i, Input: input, Invoke: invoke, Return: invoke + duration, Outcome: history.OK}
		free[i%l.clients], instants[i] = invoke+duration, invoke+random.Int64N(duration)
	}
	slices.SortStableFunc(ops, func(a, b Operation[request, int]) int { return cmp.Compare(instants[a.Client], instants[b.Client]) })
	store := make([]int, l.keys)
	for i, op := range ops {
		store[op.Input.key], ops[i].Output = stepNumber(store[op.Input.key], op.Input)
	}
	for range l.timeouts {
		ops[random.IntN(len(ops))].Outcome = history.Info
	}
	return ops
}

// BenchmarkAgainstPorcupine reports the time of the search, and of all of Check, as a multiple of
// Porcupine's time. Both get the same functions, and Porcupine's model is deterministic.
func BenchmarkAgainstPorcupine(b *testing.B) {
	benchmarkModel(b, "number", Model[int, request, int]{Step: stepNumber},
		load{"rw", 1, 10, 2, 0}, load{"rw", 1, 5000, 2, 0}, load{"rw", 1, 200, 10, 0}, load{"rw", 1, 200, 4, 10},
		load{"wwa", 1, 1000, 5, 0}, load{"rrwa", 1, 1000, 8, 0}, load{"rrwa", 1, 300, 4, 8})
	benchmarkModel(b, "partitioned", numbersByKey, load{"rw", 1000, 10_000, 10, 0}, load{"wwa", 8, 2000, 32, 0})

	type array [512]int
	stepArray := func(store array, r request) (_ array, output int) {
		store[r.key], output = stepNumber(store[r.key], r)
		return store, output
	}
	stores := []load{{"rw", 3, 20, 2, 0}, {"rw", 3, 2000, 2, 0}, {"wwa", 3, 300, 5, 0}, {"rrwa", 3, 200, 4, 4}}
	benchmarkModel(b, "array", Model[array, request, int]{Step: stepArray}, stores...)

	stepMap := func(store map[int]int, r request) (_ map[int]int, output int) {
		if r.kind == 'r' {
			return store, store[r.key]
		}
		store = maps.Clone(store)
		store[r.key], output = stepNumber(store[r.key], r)
		return store, output
	}
	benchmarkModel(b, "map", Model[map[int]int, request, int]{Initial: map[int]int{}, Step: stepMap, Equal: maps.Equal[map[int]int, map[int]int]}, stores...)
}

// benchmarkModel tries a valid and a violated history of each load, with the model as it is and as ported from Porcupine.
func benchmarkModel[S any](b *testing.B, name string, model Model[S, request, int], loads ...load) {
	ported := model
	ported.Step, ported.NondeterministicStep = nil, func(state S, r request, output *int) []S {
		if next, correct := model.Step(state, r); output == nil || *output == correct {
			return []S{next}
		}
		return nil
	}
	for _, l := range loads {
		valid := l.history(rand.New(rand.NewPCG(1, 2)))
		end := valid[len(valid)-1].Return
		violated := append(slices.Clone(valid), Operation[request, int]{Input: request{kind: 'r'}, Output: -1, Invoke: end, Return: end, Outcome: history.OK})
		b.Run(fmt.Sprintf("%s/%s,operations=%d,clients=%d,timeouts=%d", name, l.kinds, l.operations, l.clients, l.timeouts), func(b *testing.B) {
			theirs := deterministicModel(model)
			b.Run("valid", func(b *testing.B) { benchmarkHistory(b, model, theirs, valid, verdict.Holds) })
			b.Run("violated", func(b *testing.B) { benchmarkHistory(b, model, theirs, violated, verdict.Violated) })
			b.Run("violated,ported", func(b *testing.B) { benchmarkHistory(b, ported, theirs, violated, verdict.Violated) })
		})
	}
}

// deterministicModel returns the model that a user of Porcupine would write.
func deterministicModel[S any](model Model[S, request, int]) porcupine.Model {
	theirs := porcupine.Model{
		Init: func() any { return model.Initial },
		Step: func(state, input, _ any) (bool, any) {
			op := input.(*Operation[request, int])
			next, output := model.Step(state.(S), op.Input)
			if op.Outcome == history.OK && output != op.Output {
				return false, state
			}
			return true, next
		},
	}
	if model.Equal != nil {
		theirs.Equal = func(a, b any) bool { return model.Equal(a.(S), b.(S)) }
	}
	if _, isNumber := any(model.Initial).(int); isNumber {
		theirs.Hash = func(number any) uint64 { return uint64(number.(int)) }
	}
	if model.Partition != nil {
		theirs.Partition = func(ops []porcupine.Operation) [][]porcupine.Operation {
			parts := map[string][]porcupine.Operation{}
			for _, op := range ops {
				name := model.Partition(op.Input.(*Operation[request, int]).Input)
				parts[name] = append(parts[name], op)
			}
			return slices.Collect(maps.Values(parts))
		}
	}
	return theirs
}

func benchmarkHistory[S any](b *testing.B, model Model[S, request, int], theirModel porcupine.Model, ops []Operation[request, int], want verdict.Status) {
	var theirs, searching, checking time.Duration
	measure := func(total *time.Duration, holds func() bool) {
		start := time.Now()
		if holds() != (want == verdict.Holds) {
			b.Fatalf("want %s", want)
		}
		*total += time.Since(start)
	}
	theirOps := toPorcupine(ops)
	for b.Loop() {
		measure(&theirs, func() bool { return porcupine.CheckOperations(theirModel, theirOps) })
		measure(&searching, func() bool {
			complete, _ := model.withDefaults()
			m := machine[S, request, int]{budget: &budget{ctx: b.Context(), remaining: defaultMaxSteps * stepCost}, model: &complete}
			return m.decide(complete.split(ops)) == nil
		})
		measure(&checking, func() bool {
			result, err := Check(b.Context(), model, ops, Options{})
			if err != nil || result.Status == verdict.Unknown {
				b.Fatal(result, err)
			}
			return result.Status == verdict.Holds
		})
	}
	b.ReportMetric(theirs.Seconds()*1000/float64(b.N), "porcupine-ms")
	b.ReportMetric(float64(searching)/float64(theirs), "search/porcupine")
	b.ReportMetric(float64(checking)/float64(theirs), "check/porcupine")
}
