package linearizability

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"

	"quorumlab/checker/history"
	"quorumlab/checker/verdict"
)

// request is an operation on a text. Its kind is 'r' to read, 'w' to write, or 'a' to append.
type request struct {
	kind byte
	text string
}

func stepText(text string, r request) (next, output string) {
	switch r.kind {
	case 'r':
		return text, text
	case 'w':
		return r.text, ""
	}
	return text + r.text, ""
}

// load describes a history of a text, in which every operation takes effect at a random time within its interval.
type load struct {
	// kinds lists the kinds of request, each as often as its share.
	kinds                         string
	operations, clients, timeouts int
}

func (l load) history(random *rand.Rand) []Operation[request, string] {
	ops, instants, free := make([]Operation[request, string], l.operations), map[int]int64{}, make([]int64, l.clients)
	for i := range ops {
		invoke, duration := free[i%l.clients]+1+random.Int64N(20), 1+random.Int64N(100)
		input := request{l.kinds[random.IntN(len(l.kinds))], fmt.Sprint(random.IntN(5))}
		ops[i] = Operation[request, string]{Client: i, Input: input, Invoke: invoke, Return: invoke + duration, Outcome: history.OK}
		free[i%l.clients], instants[i] = invoke+duration, invoke+random.Int64N(duration)
	}
	slices.SortStableFunc(ops, func(a, b Operation[request, string]) int { return cmp.Compare(instants[a.Client], instants[b.Client]) })
	text := ""
	for i := range ops {
		text, ops[i].Output = stepText(text, ops[i].Input)
	}
	for range l.timeouts {
		ops[random.IntN(len(ops))].Outcome = history.Info
	}
	return ops
}

// BenchmarkAgainstPorcupine reports the time of the search, and of all of Check, as a multiple of
// Porcupine's time. Porcupine gets a deterministic model with the same hash.
func BenchmarkAgainstPorcupine(b *testing.B) {
	for _, l := range []load{{"rw", 5000, 2, 0}, {"rw", 200, 10, 0}, {"rw", 200, 4, 10}, {"wwa", 1000, 5, 0}, {"rrwa", 1000, 8, 0}, {"rrwa", 300, 4, 8}} {
		ops := l.history(rand.New(rand.NewPCG(1, 2)))
		name := fmt.Sprintf("%s,clients=%d,timeouts=%d", l.kinds, l.clients, l.timeouts)
		b.Run(name+",valid", func(b *testing.B) { benchmarkAgainstPorcupine(b, ops, verdict.Holds) })
		end := ops[len(ops)-1].Return
		ops = append(ops, Operation[request, string]{Input: request{kind: 'r'}, Output: "never written", Invoke: end, Return: end, Outcome: history.OK})
		b.Run(name+",violated", func(b *testing.B) { benchmarkAgainstPorcupine(b, ops, verdict.Violated) })
	}
}

func benchmarkAgainstPorcupine(b *testing.B, ops []Operation[request, string], want verdict.Status) {
	model := Model[string, request, string]{Step: stepText}
	complete, _ := model.withDefaults()
	theirModel, theirOps := porcupine.Model{
		Init: func() any { return "" },
		Hash: func(text any) uint64 { return complete.Hash(text.(string)) },
		Step: func(text, input, _ any) (bool, any) {
			op := input.(*Operation[request, string])
			next, output := stepText(text.(string), op.Input)
			if op.Outcome == history.OK && output != op.Output {
				return false, text
			}
			return true, next
		},
	}, toPorcupine(ops)
	var theirs, searching, checking time.Duration
	measure := func(total *time.Duration, holds func() bool) {
		start := time.Now()
		if holds() != (want == verdict.Holds) {
			b.Fatalf("want %s", want)
		}
		*total += time.Since(start)
	}
	for b.Loop() {
		measure(&theirs, func() bool { return porcupine.CheckOperations(theirModel, theirOps) })
		measure(&searching, func() bool {
			m := machine[string, request, string]{&budget{ctx: b.Context(), remaining: defaultMaxSteps * stepCost}, &complete}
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
