package history

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"quorumlab/checker/verdict"
	"quorumlab/sim/render"
)

// load describes a synthetic history of registers. Every operation takes effect at a random time
// within its interval, so the history is linearizable however much its clients overlap.
type load struct {
	operations, keys, clients int
	// values is how many different values are written, 0 if every one is new.
	values int
	// lost is the share of writes in percent whose outcome nobody learns.
	lost int
	cas  bool
}

// history generates the history that l describes. The same load always gives the same history.
func (l load) history() History {
	random := rand.New(rand.NewPCG(1, 2))
	free := make([]int64, l.clients)
	var history History
	for i := range l.operations {
		client := i % l.clients
		o := Operation{ID: i + 1, Session: uint64(client + 1), Kind: Read, Outcome: OK, Key: fmt.Sprint("k", random.IntN(l.keys))}
		o.Invoke = free[client] + random.Int64N(20)
		o.Return = o.Invoke + 1 + random.Int64N(100)
		free[client] = o.Return + 1
		if kind := random.IntN(10); kind < 5 {
			o.Kind, o.In = Write, Some(fmt.Sprint("v", i))
			if l.values > 0 {
				o.In = Some(fmt.Sprint("v", random.IntN(l.values)))
			}
			if kind == 0 && l.cas {
				o.Kind, o.Expected = CAS, Some(fmt.Sprint("v", random.IntN(max(l.values, 1))))
			}
		}
		history = append(history, o)
	}
	l.fillResponses(history, random)
	return history
}

// fillResponses executes the operations at their chosen times and records their responses.
func (l load) fillResponses(history History, random *rand.Rand) {
	order := make([]int, len(history))
	instant := make([]int64, len(history))
	for i := range history {
		order[i] = i
		instant[i] = history[i].Invoke + random.Int64N(history[i].Return-history[i].Invoke+1)
	}
	slices.SortStableFunc(order, func(a, b int) int { return cmp.Compare(instant[a], instant[b]) })
	state := make(map[string]Value)
	for _, i := range order {
		o := &history[i]
		switch {
		case o.Kind == Read:
			o.Out = state[o.Key]
		case o.Kind == Write:
			state[o.Key] = o.In
		case state[o.Key] == o.Expected:
			state[o.Key], o.Swapped = o.In, true
		}
		if o.Kind == Write && random.IntN(100) < l.lost {
			o.Outcome = Info
		}
	}
}

// withStaleRead changes a late read of the history to return a value that was overwritten long
// before.
func withStaleRead(history History) History {
	first := make(map[string]Value)
	for i := range history {
		if history[i].Kind == Write && first[history[i].Key] == (Value{}) {
			first[history[i].Key] = history[i].In
		}
	}
	for i := len(history) - 1; i >= 0; i-- {
		if history[i].Kind == Read {
			history[i].Out = first[history[i].Key]
			break
		}
	}
	return history
}

func benchmarkCheck(b *testing.B, history History, want verdict.Status) {
	b.Helper()
	b.ReportAllocs()
	for b.Loop() {
		result, err := Check(context.Background(), history, KV(), Options{})
		if err != nil || result.Status != want {
			b.Fatalf("%v %s: %s", err, result.Status, render.English(result.Explanation))
		}
	}
	b.ReportMetric(float64(len(history)*b.N)/b.Elapsed().Seconds(), "operations/s")
}

// TestFewStepsPerOperation checks that 1,000 operations by ten clients on one key are decided in a
// few search steps each. Counting steps keeps the test independent of the machine's speed.
func TestFewStepsPerOperation(t *testing.T) {
	for _, lost := range []int{0, 10, 50} {
		history := load{10_000, 10, 10, 0, lost, false}.history()
		result, err := Check(context.Background(), history, KV(), Options{MaxSteps: 20_000})
		if err != nil || result.Status != verdict.Holds {
			t.Errorf("lost %d%%: %v %s: %s", lost, err, result.Status, render.English(result.Explanation))
		}
	}
}

// BenchmarkCheck checks 10,000 operations on 10 keys.
func BenchmarkCheck(b *testing.B) {
	for _, c := range []struct {
		name string
		load load
	}{
		{"clients=10", load{10_000, 10, 10, 0, 0, false}},
		{"clients=100", load{10_000, 10, 100, 0, 0, false}},
		{"clients=10,lost=10%", load{10_000, 10, 10, 0, 10, false}},
		{"clients=100,lost=10%", load{10_000, 10, 100, 0, 10, false}},
		{"clients=10,values=5,cas", load{10_000, 10, 10, 5, 0, true}},
		{"clients=100,values=5,cas", load{10_000, 10, 100, 5, 0, true}},
	} {
		history := c.load.history()
		b.Run(c.name, func(b *testing.B) { benchmarkCheck(b, history, verdict.Holds) })
	}
	b.Run("clients=10,violated", func(b *testing.B) {
		benchmarkCheck(b, withStaleRead(load{10_000, 10, 10, 0, 10, false}.history()), verdict.Violated)
	})
	b.Run("clients=100,violated", func(b *testing.B) {
		benchmarkCheck(b, withStaleRead(load{10_000, 10, 100, 0, 10, false}.history()), verdict.Violated)
	})
}
