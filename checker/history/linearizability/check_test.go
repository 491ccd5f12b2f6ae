package linearizability

import (
	"context"
	"errors"
	"maps"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"

	"quorumlab/checker/history"
	"quorumlab/checker/verdict"
)

// register is a model whose input is the value to write, or 0 for a read.
var register = Model[int, int, int]{Step: func(state, input int) (int, int) {
	if input == 0 {
		return state, state
	}
	return input, 0
}}

// randomHistory returns the same random operations on a register for this package and for package
// history.
func randomHistory(random *rand.Rand) (ops []Operation[int, int], builtin history.History) {
	value := func(n int) history.Value {
		if n == 0 {
			return history.Value{}
		}
		return history.Some(strconv.Itoa(n))
	}
	state := 0
	for i := range 14 {
		op := Operation[int, int]{Input: random.IntN(2) * (1 + random.IntN(3)), Invoke: int64(3*i - random.IntN(5)), Return: int64(3*i + random.IntN(5))}
		op.Outcome = []history.Outcome{history.Info, history.Fail, history.OK}[min(random.IntN(12), 2)]
		state, op.Output = register.Step(state, op.Input)
		same := history.Operation{ID: i + 1, Session: uint64(i), Kind: history.Write, In: value(op.Input), Invoke: op.Invoke, Return: op.Return, Outcome: op.Outcome}
		if op.Input == 0 {
			same.Kind = history.Read
		}
		if op.Input == 0 && op.Outcome == history.OK {
			if random.IntN(8) == 0 {
				op.Output = random.IntN(4)
			}
			same.Out = value(op.Output)
		}
		ops, builtin = append(ops, op), append(builtin, same)
	}
	return ops, builtin
}

// TestAgreesWithBuiltinRegister compares the verdicts with those of package history, and checks
// that each counterexample is a violation from each of its states.
func TestAgreesWithBuiltinRegister(t *testing.T) {
	random, violations, shortened := rand.New(rand.NewPCG(1, 2)), 0, 0
	for range 500 {
		ops, builtin := randomHistory(random)
		got, err := Check(t.Context(), register, ops, Options{})
		want, wantErr := history.Check(t.Context(), builtin, history.KV(), history.Options{})
		if err != nil || wantErr != nil || got.Status != want.Status {
			t.Fatalf("%+v: %v, %v, want %s, %v", ops, got, err, want.Status, wantErr)
		}
		if got.Status != verdict.Violated {
			continue
		}
		if violations++; len(got.Counterexample) <= 8 {
			shortened++
		}
		for _, state := range got.States {
			from := register
			from.Initial = state
			if again, _ := Check(t.Context(), from, got.Counterexample, Options{}); again.Status != verdict.Violated {
				t.Fatalf("%v\nis %s from the state %d", got, again.Status, state)
			}
		}
	}
	if violations < 50 || shortened < violations*3/4 {
		t.Errorf("%d violations, of which %d have a short counterexample", violations, shortened)
	}
}

// TestNondeterministicPartitions checks counters that grow by 1 or 2 and are named by the input.
func TestNondeterministicPartitions(t *testing.T) {
	model := Model[int, string, int]{
		Partition: func(name string) string { return name },
		NondeterministicStep: func(state int, _ string, output *int) []int {
			switch {
			case output == nil:
				return []int{state + 1, state + 2}
			case *output == state+1 || *output == state+2:
				return []int{*output}
			}
			return nil
		},
	}
	for last, want := range map[int]verdict.Status{2: verdict.Violated, 3: verdict.Holds, 6: verdict.Holds, 7: verdict.Violated} {
		var recorder Recorder[string, int]
		recorder.Invoke(0, "a").Return(2)
		recorder.Invoke(0, "b").Return(2)
		recorder.Invoke(1, "b")
		recorder.Invoke(2, "b").Fail()
		recorder.Invoke(0, "b").Return(last)
		result, err := Check(t.Context(), model, recorder.History(), Options{})
		if err != nil || result.Status != want || want == verdict.Violated && result.Partition != "b" {
			t.Errorf("%d: %v, %v, want %s", last, result, err, want)
		}
		var page strings.Builder
		err = Visualize(t.Context(), &page, result)
		if (err == nil) != (want == verdict.Violated) || err == nil && !strings.Contains(page.String(), "client 1") {
			t.Errorf("%d: the page has %d bytes, %v", last, page.Len(), err)
		}
	}
}

// TestUndecidedAndInvalid checks that neither a limit, nor an empty history, nor bad input passes.
func TestUndecidedAndInvalid(t *testing.T) {
	ops := []Operation[int, int]{{Input: 1, Outcome: history.OK}, {Output: 1, Invoke: 1, Return: 1, Outcome: history.OK}}
	cancelled, cancel := context.WithCancel(t.Context())
	cancel()
	limited, _ := Check(t.Context(), register, ops, Options{MaxSteps: 1})
	stopped, _ := Check(cancelled, register, ops, Options{})
	empty, _ := Check(t.Context(), register, nil, Options{})
	if limited.Status != verdict.Unknown || stopped.Status != verdict.Unknown || empty.Status != verdict.Unknown {
		t.Errorf("%v, %v, %v", limited, stopped, empty)
	}
	if _, err := Check(t.Context(), Model[int, int, int]{}, ops, Options{}); err == nil {
		t.Error("a model without a step function was accepted")
	}
	if _, err := Check(t.Context(), register, []Operation[int, int]{{}}, Options{}); err == nil {
		t.Error("an operation without an outcome was accepted")
	}
}

// TestUnknownSaysWhy checks that the message for a failed test tells the two reasons apart.
func TestUnknownSaysWhy(t *testing.T) {
	model := Model[int, int, int]{Step: func(sum, amount int) (int, int) { return sum + amount, sum + amount }}
	for outcome, want := range map[history.Outcome]string{history.Info: "no operation returned", history.OK: "MaxSteps"} {
		ops := []Operation[int, int]{{Input: 1, Output: 1, Return: 1, Outcome: outcome}, {Input: 1, Output: 2, Invoke: 2, Return: 3, Outcome: outcome}}
		result, err := Check(t.Context(), model, ops, Options{MaxSteps: 1})
		if err != nil || result.Status != verdict.Unknown || !strings.Contains(result.String(), want) {
			t.Errorf("%s: %v, %v; want %q", outcome, result, err, want)
		}
	}
}

// TestStringExplainsTheViolation checks the partition, the mark, and that only a timeout looks like one.
func TestStringExplainsTheViolation(t *testing.T) {
	model := register
	model.Partition = func(int) string { return "a" }
	ops := []Operation[int, int]{
		{Client: 0, Input: 1, Invoke: 1, Return: 9, Outcome: history.OK},
		{Client: 1, Input: 2, Invoke: 2, Return: 3, Outcome: history.Info},
		{Client: 2, Output: 7, Invoke: 4, Return: 5, Outcome: history.OK},
	}
	const want = `violated in the partition "a"
possible state: 0
client 0 [1, 9]: 1 -> 0 (the violation does not depend on this output)
client 1 [2, ?]: 2 -> ?
client 2 [4, 5]: 0 -> 7 <- impossible`
	if result, err := Check(t.Context(), model, ops, Options{}); err != nil || result.String() != want {
		t.Errorf("%v, %v", result, err)
	}
}

// TestStepThatChangesItsState checks models that write to a map in place, from the first write on or
// only later, and one that never does.
func TestStepThatChangesItsState(t *testing.T) {
	for copiedBelow, want := range []error{errStateChanged, errStateChanged, nil} {
		model := Model[map[int]bool, int, int]{Initial: map[int]bool{}, Step: func(set map[int]bool, element int) (map[int]bool, int) {
			if len(set) < copiedBelow {
				set = maps.Clone(set)
			}
			set[element] = true
			return set, len(set)
		}}
		var recorder Recorder[int, int]
		recorder.Invoke(0, 1).Return(1)
		recorder.Invoke(0, 2).Return(2)
		if _, err := Check(t.Context(), model, recorder.History(), Options{}); !errors.Is(err, want) {
			t.Errorf("copied below %d elements: %v, want %v", copiedBelow, err, want)
		}
	}
}

func TestStateThatContainsItself(t *testing.T) {
	state := map[int]any{}
	state[0], state[1] = state, state
	model := Model[map[int]any, int, int]{Initial: state, Step: func(s map[int]any, _ int) (map[int]any, int) { return s, len(s) }}
	ops := []Operation[int, int]{{Output: 2, Outcome: history.OK}, {Output: 2, Outcome: history.OK}}
	if result, err := Check(t.Context(), model, ops, Options{}); err != nil || result.Status != verdict.Holds {
		t.Errorf("%s, %v", result.Status, err)
	}
}

// TestDefaultsForPlainStates checks that equal values are equal and have one hash, wherever their strings lie.
func TestDefaultsForPlainStates(t *testing.T) {
	type state struct {
		isSet bool
		names [2]string
	}
	a, b, c := state{names: [2]string{1: "aa"}}, state{names: [2]string{1: strings.Repeat("a", 2)}}, state{names: [2]string{1: "ab"}}
	equal, hash := stateFunctions[state](nil, nil)
	if !equal(&a, &b) || hash(&a) != hash(&b) || equal(&a, &c) || hash(&a) == hash(&c) || equal(&state{}, &state{isSet: true}) {
		t.Error("the defaults differ from ==")
	}
}

func TestDefaultsForInterfaces(t *testing.T) {
	newStates := func() []any {
		return []any{nil, 1, int64(1), "1", [1]int{1}, []int{1}, struct{ v any }{[]int{1}}, new(1), new(2)}
	}
	equal, hash := stateFunctions[any](nil, nil)
	for i, a := range newStates() {
		for j, b := range newStates() {
			if equal(&a, &b) != (i == j) || i == j && hash(&a) != hash(&b) {
				t.Errorf("the defaults differ from reflect.DeepEqual for %#v and %#v", a, b)
			}
		}
	}
}
