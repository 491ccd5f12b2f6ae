package history

import (
	"context"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"quorumlab/checker/verdict"
	"quorumlab/sim/render"
)

func op(id int, session uint64, kind Kind, invoke, returned int64) Operation {
	return Operation{ID: id, Session: session, Kind: kind, Invoke: invoke, Return: returned, Outcome: OK}
}

func read(id int, session uint64, out string, invoke, returned int64) Operation {
	o := op(id, session, Read, invoke, returned)
	if o.Out = Some(out); out == "" {
		o.Out = Value{}
	}
	return o
}

func write(id int, session uint64, in string, invoke, returned int64) Operation {
	o := op(id, session, Write, invoke, returned)
	o.In = Some(in)
	return o
}

func appendOf(id int, session uint64, in string, invoke, returned int64) Operation {
	o := write(id, session, in, invoke, returned)
	o.Kind = Append
	return o
}

func swap(id int, session uint64, expected, in string, swapped bool, invoke, returned int64) Operation {
	o := write(id, session, in, invoke, returned)
	o.Kind, o.Expected, o.Swapped = CAS, Some(expected), swapped
	return o
}

func info(o Operation) Operation {
	o.Outcome, o.Out, o.Swapped = Info, Value{}, false
	return o
}

func fail(o Operation, reason string) Operation {
	o = info(o)
	o.Outcome, o.Error = Fail, reason
	return o
}

func onKey(key string, ops ...Operation) History {
	for i := range ops {
		ops[i].Key = key
	}
	return ops
}

func mustCheck(tb rapid.TB, history History, model Model) Result {
	tb.Helper()
	result, err := Check(context.Background(), history, model, Options{})
	if err != nil {
		tb.Fatal(err)
	}
	return result
}

// TestEdgeCases covers the cases in which porcupine gives a wrong verdict unless the history is
// prepared for it.
func TestEdgeCases(t *testing.T) {
	for _, c := range []struct {
		name    string
		model   Model
		history History
		want    verdict.Status
	}{
		{"nothing", mustModel("register"), nil, verdict.Holds},
		{"a register starts absent", mustModel("register"), History{read(1, 1, "", 0, 1)}, verdict.Holds},
		{"absent is not empty", mustModel("register"), History{write(1, 1, "", 0, 1), read(2, 1, "", 2, 3)}, verdict.Violated},
		{"read after write", mustModel("register"), History{write(1, 1, "a", 0, 1), read(2, 2, "a", 2, 3)}, verdict.Holds},
		{"stale read", mustModel("register"), History{write(1, 1, "a", 0, 1), read(2, 2, "", 2, 3)}, verdict.Violated},
		{"touching is concurrent", mustModel("register"), History{write(1, 1, "a", 0, 2), read(2, 2, "", 2, 3)}, verdict.Holds},
		{"touching at one instant", mustModel("register"), History{write(1, 1, "a", 2, 2), read(2, 2, "", 2, 2)}, verdict.Holds},
		{"an open write may be seen late", mustModel("register"), History{
			info(write(1, 1, "a", 0, Never)), read(2, 2, "", 1, 2), read(3, 2, "a", 3, 4),
		}, verdict.Holds},
		{"an open write may be seen after its client gave up", mustModel("register"), History{
			info(write(1, 1, "a", 0, 1)), read(2, 2, "", 2, 3), read(3, 2, "a", 4, 5),
		}, verdict.Holds},
		{"an open write may never be seen", mustModel("register"), History{
			info(write(1, 1, "a", 0, Never)), read(2, 2, "", 1, 2),
		}, verdict.Holds},
		{"an open write is not unseen again", mustModel("register"), History{
			info(write(1, 1, "a", 0, Never)), read(2, 2, "a", 1, 2), read(3, 2, "", 3, 4),
		}, verdict.Violated},
		{"an open write is not seen before it began", mustModel("register"), History{
			info(write(1, 1, "a", 5, Never)), read(2, 2, "a", 1, 2),
		}, verdict.Violated},
		{"a failed write is not seen", mustModel("register"), History{
			fail(write(1, 1, "a", 0, 1), "not-leader"), read(2, 2, "a", 2, 3),
		}, verdict.Violated},
		{"a failed write does not trouble", mustModel("register"), History{
			fail(write(1, 1, "a", 0, 1), "not-leader"), read(2, 2, "", 2, 3),
		}, verdict.Holds},
		{"a read without an answer says nothing", mustModel("register"), History{
			write(1, 1, "a", 0, 1), info(read(2, 2, "", 2, 3)), fail(read(3, 2, "", 4, 5), "timeout"),
		}, verdict.Holds},
		{"a cas that swapped", mustModel("cas"), History{
			write(1, 1, "a", 0, 1), swap(2, 2, "a", "b", true, 2, 3), read(3, 1, "b", 4, 5),
		}, verdict.Holds},
		{"two cas cannot both swap", mustModel("cas"), History{
			write(1, 1, "a", 0, 1), swap(2, 2, "a", "b", true, 2, 5), swap(3, 3, "a", "c", true, 2, 5),
		}, verdict.Violated},
		{"a cas that should have swapped", mustModel("cas"), History{
			write(1, 1, "a", 0, 1), swap(2, 2, "a", "b", false, 2, 3),
		}, verdict.Violated},
		{"an unseen open write explains a failed comparison", mustModel("cas"), History{
			write(1, 1, "a", 0, 1), info(write(2, 3, "x", 0, Never)), swap(3, 2, "a", "b", false, 2, 3),
		}, verdict.Holds},
		{"an open cas may have swapped", mustModel("cas"), History{
			write(1, 1, "a", 0, 1), info(swap(2, 2, "a", "b", false, 2, 3)), read(3, 1, "b", 9, 10),
		}, verdict.Holds},
		{"keys are apart", KV(), append(onKey("x", write(1, 1, "a", 0, 1)), onKey("y", read(2, 2, "", 2, 3))...), verdict.Holds},
		{"appends pile up", KV(), onKey("x", appendOf(1, 1, "a", 0, 1), appendOf(2, 1, "b", 2, 3), read(3, 2, "ab", 4, 5)), verdict.Holds},
		{"appends keep their order", KV(), onKey("x", appendOf(1, 1, "a", 0, 1), appendOf(2, 1, "b", 2, 3), read(3, 2, "ba", 4, 5)), verdict.Violated},
		{"a write replaces appends", KV(), onKey("x", appendOf(1, 1, "z", 0, 1), write(2, 1, "a", 2, 3), appendOf(3, 1, "b", 4, 5), read(4, 2, "ab", 6, 7)), verdict.Holds},
		{"a removal", KV(), onKey("x", write(1, 1, "a", 0, 1), op(2, 1, Write, 2, 3), read(3, 2, "", 4, 5)), verdict.Holds},
	} {
		t.Run(c.name, func(t *testing.T) {
			result := mustCheck(t, c.history, c.model)
			if result.Status != c.want {
				t.Errorf("%s, want %s: %s", result.Status, c.want, render.English(result.Explanation))
			}
			if holds := bruteForce(c.history); holds != (c.want == verdict.Holds) {
				t.Errorf("the oracle says %v", holds)
			}
			if (result.Status == verdict.Violated) != (len(result.Counterexample) > 0 && !result.Explanation.IsZero()) {
				t.Errorf("counterexample %v, explanation %q", result.Counterexample, render.English(result.Explanation))
			}
		})
	}
}

func TestCheckRejects(t *testing.T) {
	for _, c := range []struct {
		model   Model
		history History
		want    string
	}{
		{mustModel("register"), History{swap(1, 1, "a", "b", true, 0, 1)}, "operation 1 is a cas, which the model register does not have; try the model cas or kv"},
		{mustModel("cas"), append(onKey("x", write(1, 1, "a", 0, 1)), onKey("y", write(2, 1, "a", 0, 1))...), "try the model kv"},
		{mustModel("register"), History{write(1, 1, "a", 0, 1), write(1, 1, "b", 2, 3)}, "id used twice"},
		{mustModel("register"), History{write(1, 1, "a", 2, 1)}, "return 1 is before invoke 2"},
		{mustModel("register"), History{write(1, 1, "a", 2, Never)}, "never returned, yet its outcome is ok"},
		{mustModel("register"), History{{ID: 1, Kind: "move", Outcome: OK}}, `unknown kind "move"`},
		{mustModel("register"), History{{ID: 1, Kind: Read, Outcome: "maybe"}}, `outcome "maybe"`},
		{KV(), History{{ID: 1, Kind: Append, Outcome: OK}}, "append of null"},
		{mustModel("register"), History{{ID: 1, Kind: Read, Outcome: OK, In: Some("a")}}, "a read has an input"},
		{mustModel("register"), History{{ID: 1, Kind: Write, Outcome: OK, Swapped: true}}, "which are for a cas"},
		{mustModel("register"), History{{ID: 1, Kind: Read, Outcome: Info, Out: Some("a")}}, "has an output"},
		{mustModel("cas"), History{{ID: 1, Kind: CAS, Outcome: Info, Swapped: true}}, "has taken effect"},
		{mustModel("register"), History{write(1, 1, "\xff", 0, 1)}, "not UTF-8"},
	} {
		_, err := Check(context.Background(), c.history, c.model, Options{})
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%v, want %q", err, c.want)
		}
	}
}

// hardHistory returns a history that takes very many steps to refute. It has many indeterminate
// writes, and each value occurs in a failed comparison, so no write can be dropped or treated as
// equivalent to another.
func hardHistory() History {
	var history History
	for i := range 18 {
		value := fmt.Sprint("v", i)
		history = append(history, info(write(i+1, uint64(i+1), value, 0, Never)),
			swap(i+31, uint64(i+31), value, "w", false, 1, 2))
	}
	for i, value := range []string{"p", "q", "p", "q", "p"} { // Only a search finds that there is one write too few.
		history = append(history, read(100+i, 51, value, int64(6+2*i), int64(7+2*i)))
		if i > 0 {
			history = append(history, write(110+i, uint64(60+i), value, 2, 20)) // The history never falls quiet.
		}
	}
	return history
}

func TestUnknown(t *testing.T) {
	result, err := Check(context.Background(), hardHistory(), mustModel("cas"), Options{MaxSteps: 1000})
	if err != nil || result.Status != verdict.Unknown || !result.Explanation.Has("history.unknown.step-limit") {
		t.Errorf("%+v %v, want unknown", result, err)
	}
	ended, cancel := context.WithCancel(context.Background())
	cancel()
	result, err = Check(ended, hardHistory(), mustModel("cas"), Options{})
	if err != nil || result.Status != verdict.Unknown || !result.Explanation.Has("history.unknown.stopped") {
		t.Errorf("%+v %v, want unknown", result, err)
	}
	// A key that cannot be decided does not hide one that is violated.
	history := append(onKey("a", hardHistory()...), onKey("b", write(200, 1, "x", 0, 1), read(201, 1, "", 2, 3))...)
	result, err = Check(context.Background(), history, KV(), Options{MaxSteps: 1000})
	if err != nil || result.Status != verdict.Violated || result.Key != "b" {
		t.Errorf("%+v %v, want b violated", result, err)
	}
}

// drawHistory generates a tiny history whose responses are plausible enough that both verdicts are
// common.
func drawHistory(t *rapid.T, model Model) History {
	kinds, values := model.Kinds, []string{"a", "b", "c"}
	moves := slices.Contains(kinds, Transfer) && rapid.Bool().Draw(t, "moves")
	if moves {
		kinds, values = []Kind{Read, Read, Write, CAS, Transfer, Transfer}, []string{"1", "2", "x"}
	} else {
		kinds = slices.DeleteFunc(slices.Clone(kinds), func(k Kind) bool { return k == Transfer })
	}
	values = values[:rapid.IntRange(1, 3).Draw(t, "values")]
	value := func(name string) Value {
		i := rapid.IntRange(-1, len(values)-1).Draw(t, name)
		if i < 0 {
			return Value{}
		}
		return Some(values[i])
	}
	unique := !moves && rapid.Bool().Draw(t, "unique")
	var history History
	for i := range rapid.IntRange(1, 7).Draw(t, "operations") {
		o := Operation{ID: i + 1, Session: uint64(i + 1), Kind: rapid.SampledFrom(kinds).Draw(t, "kind")}
		if model.MultiKey {
			keys := []string{"x", "y", "z"}
			if !moves {
				keys = keys[:2]
			}
			o.Key = rapid.SampledFrom(keys).Draw(t, "key")
		}
		o.Invoke = int64(rapid.IntRange(0, 9).Draw(t, "invoke"))
		o.Return = o.Invoke + int64(rapid.IntRange(0, 4).Draw(t, "length"))
		o.Outcome = rapid.SampledFrom([]Outcome{OK, OK, OK, OK, Info, Info, Fail}).Draw(t, "outcome")
		if o.Outcome == Info && rapid.Bool().Draw(t, "never") {
			o.Return = Never
		}
		if o.Kind != Read && o.Kind != Transfer {
			if o.In = value("in"); unique {
				o.In = Some(string(rune('a' + i)))
			}
		}
		switch {
		case o.Kind == Append:
			o.In.Present = true
		case o.Kind == Transfer:
			o.To, o.Amount = map[string]string{"x": "y", "y": "z", "z": "x"}[o.Key], int64(rapid.IntRange(1, 2).Draw(t, "amount"))
			o.Swapped = o.Outcome == OK && rapid.Bool().Draw(t, "moved")
			if rapid.Bool().Draw(t, "looks") {
				o.ReadKey = map[string]string{"x": "z", "y": "x", "z": "y"}[o.Key]
			}
			if o.Swapped && o.ReadKey != "" {
				o.Out = value("found")
			}
		case o.Kind == CAS:
			o.Expected = value("expected")
			o.Swapped = o.Outcome == OK && rapid.Bool().Draw(t, "swapped")
		case o.Kind == Read && o.Outcome == OK:
			o.Out = value("out")
			if model.MultiKey && !moves && rapid.Bool().Draw(t, "long") {
				o.Out = Some(o.Out.Text + value("more").Text)
			}
		}
		history = append(history, o)
	}
	return history
}

// checkManyTimes runs a property ten times as often as rapid does by default, because tiny
// histories are checked in microseconds.
func checkManyTimes(t *testing.T, property func(*rapid.T)) {
	t.Helper()
	for range 10 {
		rapid.Check(t, property)
	}
}

// TestCheckAgainstBruteForce compares Check with the brute-force checker. It also requires every
// counterexample to be a violation by itself, to be part of the history, and to contain the
// offending operation.
func TestCheckAgainstBruteForce(t *testing.T) {
	for _, model := range []Model{mustModel("cas"), KV(), mustModel("register")} {
		t.Run(model.Name, func(t *testing.T) {
			seen := map[verdict.Status]int{}
			checkManyTimes(t, func(t *rapid.T) {
				history := drawHistory(t, model)
				result := mustCheck(t, history, model)
				seen[result.Status]++
				if bruteForce(history) != (result.Status == verdict.Holds) {
					t.Fatalf("%s, but the oracle says otherwise, of %+v", result.Status, history)
				}
				shuffled := rapid.Permutation(history).Draw(t, "shuffled")
				if again := mustCheck(t, shuffled, model); render.English(again.Explanation) != render.English(result.Explanation) {
					t.Fatalf("the order of recording matters: %q, %q", render.English(result.Explanation), render.English(again.Explanation))
				}
				if result.Status == verdict.Violated {
					checkCounterexample(t, history, result)
				}
			})
			if total := seen[verdict.Holds] + seen[verdict.Violated]; seen[verdict.Holds]*6 < total || seen[verdict.Violated]*6 < total {
				t.Errorf("verdicts %v: too much of one to mean anything", seen)
			}
		})
	}
}

func checkCounterexample(t *rapid.T, history History, result Result) {
	counterexample := result.Counterexample
	if bruteForce(counterexample) {
		t.Fatalf("counterexample %+v is linearizable", counterexample)
	}
	for _, o := range counterexample {
		if !slices.ContainsFunc(history.objectHistory(result.Key), func(other Operation) bool { return reflect.DeepEqual(o, other) }) {
			t.Fatalf("counterexample has %+v, which the history has not", o)
		}
	}
	at := slices.IndexFunc(counterexample, func(o Operation) bool { return o.ID == result.OffendingID })
	if at < 0 || counterexample[at].Outcome != OK || counterexample[at].Kind == Write || counterexample[at].Kind == Append {
		t.Fatalf("offender %d of %+v", result.OffendingID, counterexample)
	}
	// Minimal: no operation alone can be taken away.
	part := prefixUntil(counterexample, counterexample[at])
	if bruteForce(part) {
		t.Fatalf("counterexample %+v is linearizable up to the offender's return", counterexample)
	}
	for _, o := range part {
		rest := withoutGroups(part, [][]int{{o.ID}}, result.OffendingID)
		if len(rest) < len(part) && isSoundReduction(part, rest) && !bruteForce(rest) {
			t.Fatalf("operation %d can be left out of %+v", o.ID, counterexample)
		}
	}
	// The offender is where it went wrong: one return less and all is well.
	returned := sortedByReturn(history.objectHistory(result.Key))
	i := slices.IndexFunc(returned, func(o Operation) bool { return o.ID == result.OffendingID })
	if i > 0 && !bruteForce(prefixUntil(history.objectHistory(result.Key), returned[i-1])) {
		t.Fatalf("violated before the offender %d returned", result.OffendingID)
	}
}

// TestReductionIsSound checks that a history is not linearizable if isSoundReduction accepts a
// random subset of it that is not linearizable.
func TestReductionIsSound(t *testing.T) {
	useful := 0
	checkManyTimes(t, func(t *rapid.T) {
		part := dropFails(drawHistory(t, rapid.SampledFrom([]Model{mustModel("cas"), mustModel("register")}).Draw(t, "model")))
		var rest History
		for _, o := range part {
			if rapid.Bool().Draw(t, "keep") {
				rest = append(rest, o)
			}
		}
		if !isSoundReduction(part, rest) || bruteForce(rest) {
			return
		}
		useful++
		if bruteForce(part) {
			t.Fatalf("%+v is violated, %+v is not", rest, part)
		}
	})
	if !testing.Short() && useful < 50 {
		t.Errorf("only %d draws say anything", useful)
	}
}

func dropFails(history History) History {
	return slices.DeleteFunc(history, func(o Operation) bool { return o.Outcome == Fail })
}

// TestEquivalentIndeterminateOperations checks that many indeterminate writes are cheap even if
// failed comparisons prevent dropping them. Swarm tests produce such histories.
func TestEquivalentIndeterminateOperations(t *testing.T) {
	history := History{write(1, 1, "a", 0, 1)}
	for i := range 60 {
		history = append(history, info(write(100+i, uint64(100+i), fmt.Sprint("lost", i), int64(i), Never)),
			info(swap(200+i, uint64(200+i), "a", fmt.Sprint("gone", i), false, int64(i), Never)))
	}
	for i := range int64(30) {
		at := 100 + 10*i
		history = append(history, write(300+int(i), 1, "a", at, at+1), swap(400+int(i), 2, "a", "b", false, at+2, at+3))
	}
	if result := mustCheck(t, history, mustModel("cas")); result.Status != verdict.Holds {
		t.Errorf("%s: %s", result.Status, render.English(result.Explanation))
	}
	// 120 can hide an a; for the 121st comparison none is left.
	for i := range int64(91) {
		at := 500 + 10*i
		history = append(history, write(500+int(i), 1, "a", at, at+1), swap(600+int(i), 2, "a", "b", false, at+2, at+3))
	}
	result := mustCheck(t, history, mustModel("cas"))
	if result.Status != verdict.Violated || result.OffendingID != 690 {
		t.Errorf("%s: offender %d: %s", result.Status, result.OffendingID, render.English(result.Explanation))
	}
	if result := mustCheck(t, dropLast(history, 2), mustModel("cas")); result.Status != verdict.Holds {
		t.Errorf("%s: %s", result.Status, render.English(result.Explanation))
	}
}

func dropLast(history History, n int) History { return history[:len(history)-n] }

// TestPrepareDropsUnobservedWrites checks that indeterminate writes which no client observed never
// reach the search.
func TestPrepareDropsUnobservedWrites(t *testing.T) {
	history := History{write(1, 1, "a", 0, 1), read(2, 2, "a", 2, 3)}
	for i := range 60 {
		history = append(history, info(write(10+i, uint64(10+i), fmt.Sprint("lost", i), 0, Never)))
	}
	if kept := prepare(history); len(kept) != 2 {
		t.Errorf("%d operations kept, want 2", len(kept))
	}
	// One that was seen is closed where it was first seen to have happened.
	history = append(history, read(100, 2, "lost7", 5, 6), read(101, 2, "lost7", 8, 9))
	kept := prepare(history)
	i := slices.IndexFunc(kept, func(o Operation) bool { return o.In == Some("lost7") })
	if len(kept) != 5 || i < 0 || kept[i].Return != 6 || kept[i].Outcome != OK {
		t.Errorf("kept %+v", kept)
	}
	// 60 open writes would be 2^60 sets for a search.
	for i := range 59 {
		history = append(history, read(200+i, 2, fmt.Sprint("lost", (i+8)%60), int64(10+2*i), int64(11+2*i)))
	}
	if result := mustCheck(t, history, mustModel("register")); result.Status != verdict.Holds {
		t.Errorf("%s: %s", result.Status, render.English(result.Explanation))
	}
	history = append(history, read(300, 2, "lost7", 200, 201))
	if result := mustCheck(t, history, mustModel("register")); result.Status != verdict.Violated || len(result.Counterexample) != 5 {
		t.Errorf("%s: %s", result.Status, render.English(result.Explanation))
	}
}
