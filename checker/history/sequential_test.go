package history

import (
	"context"
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"quorumlab/checker/verdict"
	"quorumlab/sim/render"
	"quorumlab/sim/render/rendertest"
)

// drawSessions generates a tiny history of two keys, in which the operations of a session do not
// overlap.
func drawSessions(t *rapid.T) History {
	var history History
	at := map[uint64]int64{}
	for i := range rapid.IntRange(0, 7).Draw(t, "operations") {
		session := rapid.Uint64Range(1, 3).Draw(t, "session")
		value := func(what string) Value {
			n := rapid.IntRange(0, 3).Draw(t, what)
			return Value{Text: []string{"", "1", "2", "3"}[n], Present: n > 0}
		}
		op := Operation{
			ID: i + 1, Session: session, Key: rapid.SampledFrom([]string{"x", "y"}).Draw(t, "key"),
			Kind:   rapid.SampledFrom([]Kind{Read, Write, Read, Write, CAS}).Draw(t, "kind"),
			Invoke: at[session] + int64(rapid.IntRange(0, 3).Draw(t, "wait")), Outcome: OK,
		}
		op.Return = op.Invoke + int64(rapid.IntRange(0, 3).Draw(t, "lasts"))
		at[session] = op.Return + 1
		switch op.Kind {
		case Read:
			op.Out = value("out")
		case CAS:
			op.Expected, op.In, op.Swapped = value("expected"), value("in"), rapid.Bool().Draw(t, "swapped")
		default:
			op.In = value("in")
		}
		if rapid.IntRange(0, 5).Draw(t, "unknown") == 5 {
			op.Outcome, op.Swapped, op.Out = Info, false, Value{}
		}
		history = append(history, op)
	}
	return history
}

// inSomeOrder is the oracle for sequential consistency: it tries every order that keeps that of each session.
func inSomeOrder(history History) bool {
	return tryOrders(history, map[string]Value{}, func(next Operation, rest []Operation) bool {
		return !slices.ContainsFunc(rest, func(other Operation) bool {
			return other.Session == next.Session && other.Outcome == OK && other.ID != next.ID && other.Return <= next.Invoke
		})
	})
}

func sequential(t rapid.TB, history History) Result {
	t.Helper()
	result, err := CheckSequential(context.Background(), history, nil, Options{})
	if err != nil {
		t.Fatal(err)
	}
	return result
}

// TestSequentialAgainstAllOrders compares CheckSequential with the brute-force checker. It also
// checks that counterexamples are minimal violations, and that linearizable histories pass.
func TestSequentialAgainstAllOrders(t *testing.T) {
	seen := map[verdict.Status]int{}
	rapid.Check(t, func(t *rapid.T) {
		history := drawSessions(t)
		result := sequential(t, history)
		seen[result.Status]++
		if want := inSomeOrder(history); want != (result.Status == verdict.Holds) || result.Status == verdict.Unknown {
			t.Fatalf("%s, all orders say %v", result.Status, want)
		}
		linearizable, err := Check(context.Background(), history, KV(), Options{})
		if err != nil {
			t.Fatal(err)
		}
		if linearizable.Status == verdict.Holds && result.Status != verdict.Holds {
			t.Fatalf("linearizable, but: %s", render.English(result.Explanation))
		}
		if result.Status != verdict.Violated {
			return
		}
		if inSomeOrder(result.Counterexample) || len(dropUnexplained(result.Counterexample, history)) < len(result.Counterexample) || result.Explanation.IsZero() {
			t.Fatalf("the counterexample proves nothing: %+v (%s)", result.Counterexample, render.English(result.Explanation))
		}
	})
	if !testing.Short() && (seen[verdict.Holds] < 5 || seen[verdict.Violated] < 5) {
		t.Errorf("verdicts %v", seen)
	}
}

// TestSequentialIsNotByKey uses Lamport's example: two sessions each write one key and then read
// the old value of the other. Each key alone is sequentially consistent, but the two together are
// not.
func TestSequentialIsNotByKey(t *testing.T) {
	history := History{
		write(1, 1, "1", 0, 1), read(2, 1, "", 2, 3), write(3, 2, "1", 0, 1), read(4, 2, "", 2, 3),
		write(5, 3, "unrelated", 0, 9),
	}
	for i, key := range []string{"x", "y", "y", "x", "z"} {
		history[i].Key = key
	}
	result := sequential(t, history)
	session := func(client, written, read string) string {
		return `<history.sequential.session Client=<history.client Session=` + client + `> Events=<history.then ` +
			`First=<history.request.write Value=1 Key=` + written + `> ` +
			`Second=<history.request-and-response Request=<history.request.read Key=` + read + `> Response=<history.value.absent>>>>`
	}
	want := `^<history.sequential.no-order Sessions=<list.clauses First=` + session("1", "x", "y") + ` Second=` + session("2", "y", "x") + `>>$`
	if result.Status != verdict.Violated || len(result.Counterexample) != 4 || !rendertest.Says(result.Explanation, want) {
		t.Errorf("%+v", result)
	}
	history[3].Out = Some("1")
	if result := sequential(t, history); result.Status != verdict.Holds {
		t.Errorf("%+v", result)
	}
}

// TestSequentialAllowsStaleReads checks that a stale read is allowed unless its session has seen a
// newer value.
func TestSequentialAllowsStaleReads(t *testing.T) {
	stale := History{write(1, 1, "new", 0, 1), read(2, 2, "", 5, 6), read(3, 2, "new", 7, 8)}
	if result := sequential(t, stale); result.Status != verdict.Holds {
		t.Errorf("%+v", result)
	}
	back := History{write(1, 1, "new", 0, 1), read(2, 2, "new", 5, 6), read(3, 2, "", 7, 8)}
	if result := sequential(t, back); result.Status != verdict.Violated || len(result.Counterexample) != 3 {
		t.Errorf("%+v", result)
	}
}

func TestSequentialBounds(t *testing.T) {
	var hard History
	for i := range 40 {
		hard = append(hard, write(i+1, uint64(i+1), fmt.Sprint(i), 0, 1))
	}
	hard = append(hard, read(100, 100, "nobody wrote this", 0, 1))
	result, err := CheckSequential(context.Background(), hard, nil, Options{MaxSteps: 1000})
	if err != nil || result.Status != verdict.Unknown || !result.Explanation.Has("history.unknown.step-limit") {
		t.Errorf("%+v, %v", result, err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	if result, err := CheckSequential(ctx, hard, nil, Options{}); err != nil || result.Status != verdict.Unknown {
		t.Errorf("%+v, %v", result, err)
	}
	if result := sequential(t, History{{ID: 1, Session: 1, Kind: Append, In: Some("a"), Return: 1, Outcome: OK}}); result.Status != verdict.Unknown {
		t.Errorf("%+v", result)
	}
	known := History{read(1, 1, "given", 0, 1)}
	known[0].Key = "x"
	if result, err := CheckSequential(context.Background(), known, map[string]Value{"x": Some("given")}, Options{}); err != nil || result.Status != verdict.Holds {
		t.Errorf("%+v, %v", result, err)
	}
}

func TestCounterexampleKeepsTheWriteThatAnUnknownCASNeeds(t *testing.T) {
	result, err := CheckSequential(t.Context(), History{
		{ID: 1, Session: 1, Kind: Write, In: Some("1"), Invoke: 1, Return: 2, Outcome: OK},
		{ID: 2, Session: 2, Kind: CAS, Expected: Some("1"), In: Some("2"), Invoke: 3, Return: 4, Outcome: Info},
		{ID: 3, Session: 3, Kind: Read, Out: Some("2"), Invoke: 5, Return: 6, Outcome: OK},
		{ID: 4, Session: 3, Kind: Read, Out: Some("1"), Invoke: 7, Return: 8, Outcome: OK},
	}, nil, Options{})
	if err != nil || len(result.Counterexample) != 4 {
		t.Errorf("the counterexample is %v, %v", result.Counterexample, err)
	}
}
