package linearizability

import (
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"testing"

	"quorumlab/checker/effort"
	"quorumlab/checker/history"
	"quorumlab/checker/verdict"
)

// randomAutomaton returns a model with four states, four inputs and two outputs. Its table is
// random, so an operation may keep one state and change another, and may have several successors.
// A fifth input is never possible.
func randomAutomaton(random *rand.Rand) Model[int, int, int] {
	var table [4][5][2][]int
	for state := range table {
		for input := range 4 {
			for range 1 + random.IntN(5)/4 {
				next := &table[state][input][random.IntN(2)]
				*next = append(*next, []int{state, random.IntN(4)}[random.IntN(2)])
			}
		}
	}
	model := Model[int, int, int]{NondeterministicStep: func(state, input int, output *int) []int {
		if output == nil {
			return slices.Concat(table[state][input][:]...)
		}
		return table[state][input][*output]
	}}
	if random.IntN(2) == 0 {
		model.Equal = func(a, b int) bool { return a == b } // It then has no hash.
	}
	return model
}

// addFinalStates tries every order of ops, and adds the state after each valid one to final.
func addFinalStates(final map[int]bool, model *Model[int, int, int], state int, ops []Operation[int, int]) {
	if !slices.ContainsFunc(ops, func(op Operation[int, int]) bool { return op.Outcome == history.OK }) {
		final[state] = true
	}
	for i, op := range ops {
		if !slices.ContainsFunc(ops, func(other Operation[int, int]) bool { return other.Outcome == history.OK && other.Return < op.Invoke }) {
			for _, next := range model.NondeterministicStep(state, op.Input, op.knownOutput()) {
				addFinalStates(final, model, next, slices.Concat(ops[:i], ops[i+1:]))
			}
		}
	}
}

// TestStrategiesAgreeWithBruteForce checks each strategy alone, since in Check the plain one decides
// all small histories. It compares the verdict, and the final states on which shortening relies.
func TestStrategiesAgreeWithBruteForce(t *testing.T) {
	random, counts := rand.New(rand.NewPCG(3, 4)), map[verdict.Status]int{}
	for range effort.Of(400, 600, 30_000) {
		model, _ := randomAutomaton(random).withDefaults()
		ops, time := make([]Operation[int, int], 4+random.IntN(5)), int64(0)
		for i := range ops {
			time += random.Int64N(3)
			ops[i] = Operation[int, int]{Input: random.IntN(4), Output: random.IntN(2), Invoke: time, Return: time + random.Int64N(5), Outcome: history.OK}
			if random.IntN(4) == 0 {
				ops[i].Outcome = history.Info
			}
		}
		wantStates, want := map[int]bool{}, verdict.Violated
		if addFinalStates(wantStates, &model.Model, 0, ops); len(wantStates) > 0 {
			want = verdict.Holds
		}
		if counts[want]++; random.IntN(4) == 0 { // The sets of a position then need a second word.
			ops = append(slices.Repeat([]Operation[int, int]{{Input: 4, Outcome: history.Info}}, 64), ops...)
		}
		m := machine[int, int, int]{budget: &budget{ctx: t.Context(), remaining: math.MaxInt64}, model: &model}
		for _, prunes := range []bool{false, true} {
			states := map[int]bool{}
			deciding, collecting := search[int, int, int]{machine: m, prunes: prunes}, search[int, int, int]{machine: m, prunes: prunes}
			collecting.onComplete = func(found []int) {
				for _, state := range found {
					states[state] = true
				}
			}
			collecting.run([]int{0}, ops)
			if got := deciding.run([]int{0}, ops); got != want || !maps.Equal(states, wantStates) {
				t.Fatalf("pruning %t, %+v: %s with the states %v, want %s with %v", prunes, ops, got, states, want, wantStates)
			}
		}
	}
	if min(counts[verdict.Holds], counts[verdict.Violated]) < 50 {
		t.Errorf("the verdicts are one-sided: %v", counts)
	}
}

// TestPruningAvoidsExponentialWork refutes histories in which the plain strategy tries 2^40 sets of operations.
func TestPruningAvoidsExponentialWork(t *testing.T) {
	for name, concurrent := range map[string]func(i int) Operation[int, int]{
		"reads":                      func(int) Operation[int, int] { return Operation[int, int]{Outcome: history.OK} },
		"writes that never returned": func(i int) Operation[int, int] { return Operation[int, int]{Input: i + 1, Outcome: history.Info} },
	} {
		ops := []Operation[int, int]{{Output: -1, Invoke: 1, Return: 1, Outcome: history.OK}}
		for i := range 40 {
			ops = append(ops, concurrent(i))
		}
		if result, err := Check(t.Context(), register, ops, Options{MaxSteps: 2_000_000}); err != nil || result.Status != verdict.Violated {
			t.Errorf("%s: %v, %v", name, result, err)
		}
	}
}

// digestModel returns a model of a log, whose state is a digest. An input of 0 reads it, and any other is
// appended, or lost. No two orders lead to the same state. work counts the calls of the model.
func digestModel(work *atomic.Int64) Model[int, int, int] {
	return Model[int, int, int]{
		Equal: func(a, b int) bool { work.Add(1); return a == b },
		NondeterministicStep: func(digest, input int, output *int) []int {
			if work.Add(1); input != 0 {
				return []int{digest*1009 + input, digest}
			} else if output == nil || *output == digest {
				return []int{digest}
			}
			return nil
		},
	}
}

// TestLimitBoundsAllCallsOfTheModel checks a history whose sets of states double with each operation.
func TestLimitBoundsAllCallsOfTheModel(t *testing.T) {
	const maxSteps = 50_000
	var recorder Recorder[int, int]
	for i := range 14 {
		recorder.Invoke(0, i+1).Return(0)
	}
	var work atomic.Int64
	result, err := Check(t.Context(), digestModel(&work), recorder.History(), Options{MaxSteps: maxSteps})
	if err != nil || result.Status != verdict.Unknown || work.Load() > 4*maxSteps {
		t.Errorf("%v, %v after %d calls", result, err, work.Load())
	}
}

// TestHardObjectHidesNoViolation also checks that shortening ends at its limit with a true counterexample.
// The violation is found at once, but to shorten it takes every order of the appends that overlap it.
func TestHardObjectHidesNoViolation(t *testing.T) {
	var work atomic.Int64
	model := digestModel(&work)
	step := model.NondeterministicStep
	model.Partition = func(input int) string { return map[bool]string{true: "hard", false: "violated"}[input > 100] }
	model.NondeterministicStep = func(digest, input int, output *int) []int {
		if output != nil && *output < 0 {
			return nil
		}
		return step(digest, input, output)
	}
	ops := []Operation[int, int]{{Output: -1, Return: 1, Outcome: history.OK}}
	for i := range 30 {
		ops = append(ops, Operation[int, int]{Input: 101 + i, Outcome: history.OK}, Operation[int, int]{Input: 1 + i, Output: -1, Return: 2, Outcome: history.OK})
	}
	result, err := Check(t.Context(), model, ops, Options{})
	if err != nil || result.Status != verdict.Violated || result.isEndImpossible || work.Load() > 5*shorteningSteps {
		t.Fatalf("%v, %v after %d calls", result, err, work.Load())
	}
	if again, _ := Check(t.Context(), model, result.Counterexample, Options{}); again.Status != verdict.Violated {
		t.Errorf("%v\nis %s", result, again.Status)
	}
}

// TestModelMayReuseItsResult checks a model that returns the same slice from every step, while the two strategies take turns.
func TestModelMayReuseItsResult(t *testing.T) {
	result := make([]int, 30)
	model := Model[int, int, int]{NondeterministicStep: func(_, input int, _ *int) []int {
		for i := range result {
			result[i] = 100*input + i
		}
		return result
	}}
	complete, _ := model.withDefaults()
	m := machine[int, int, int]{budget: &budget{ctx: t.Context()}, model: &complete}
	m.wait = func(struct{}) bool {
		model.NondeterministicStep(0, 2, nil)
		m.remaining += 10
		return true
	}
	if to, _ := m.step(m.newSet(0), &Operation[int, int]{Input: 1}); !slices.Equal(to.states, model.NondeterministicStep(0, 1, nil)) {
		t.Errorf("the states are %v", to.states)
	}
}

func TestInputsThatOnlyLookEqual(t *testing.T) {
	negativeZero := math.Copysign(0, -1)
	p := newPosition([]Operation[float64, int]{{Input: 0}, {Input: negativeZero}, {Input: 0}})
	if first, second := p.head.next, p.head.next.next; second.sameInput != nil || second.next.sameInput != first {
		t.Error("0.0 and -0.0 count as one input")
	}
}

// TestLimitBoundsTheMemoryOfLargeStates counts the states that a search keeps, since no two orders lead to the same.
func TestLimitBoundsTheMemoryOfLargeStates(t *testing.T) {
	const maxSteps, stateBytes = 100_000, 4096
	type state [stateBytes / 8]int64
	kept := 0
	model := Model[state, int64, bool]{Step: func(s state, value int64) (state, bool) {
		s[0] = s[0]*1009 + value
		kept++
		return s, true
	}}
	ops := []Operation[int64, bool]{{Invoke: 1, Return: 1, Outcome: history.OK}}
	for i := range int64(20) {
		ops = append(ops, Operation[int64, bool]{Input: i + 1, Output: true, Outcome: history.OK})
	}
	if result, err := Check(t.Context(), model, ops, Options{MaxSteps: maxSteps}); err != nil || result.Status != verdict.Unknown || kept*stateBytes > 32*maxSteps {
		t.Errorf("%s, %v after %d states", result.Status, err, kept)
	}
}

// TestLargeStatesAreHashed refutes all orders of seven appends, whose states would take 13 million comparisons.
func TestLargeStatesAreHashed(t *testing.T) {
	type state [32]int
	model := Model[state, int, bool]{Step: func(s state, value int) (state, bool) { s[0] = s[0]*10 + value; return s, true }}
	ops := []Operation[int, bool]{{Invoke: 1, Return: 1, Outcome: history.OK}}
	for i := range 7 {
		ops = append(ops, Operation[int, bool]{Input: i + 1, Output: true, Outcome: history.OK})
	}
	if result, err := Check(t.Context(), model, ops, Options{MaxSteps: 2_000_000}); err != nil || result.Status != verdict.Violated {
		t.Errorf("%s, %v", result.Status, err)
	}
}

func TestDeepSearchWithLargeStates(t *testing.T) {
	type state [512]int64
	model := Model[state, int64, bool]{
		Step: func(s state, value int64) (state, bool) { s[0] = value; return s, true },
		Hash: func(s state) uint64 { return uint64(s[0]) },
	}
	ops := make([]Operation[int64, bool], effort.Of(2000, 2000, 40_000))
	for i := range ops {
		ops[i] = Operation[int64, bool]{Input: int64(i), Output: true, Outcome: history.OK, Invoke: int64(2 * i), Return: int64(2*i + 1)}
	}
	if result, err := Check(t.Context(), model, ops, Options{}); err != nil || result.Status != verdict.Holds {
		t.Errorf("%s, %v", result.Status, err)
	}
}
