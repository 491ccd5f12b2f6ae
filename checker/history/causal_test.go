package history

import (
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"quorumlab/checker/verdict"
	"quorumlab/sim/render"
	"quorumlab/sim/render/rendertest"
)

// causalOracle checks causal memory by its definition. It computes the causal order by brute force,
// and tries every order in which a session may have seen the writes.
type causalOracle struct {
	sessionOracle
	co [][]bool
}

func newCausalOracle(history History) *causalOracle {
	o := &causalOracle{ops: history, initial: map[string]Value{}}
	o.co = make([][]bool, len(history))
	for i := range history {
		o.co[i] = make([]bool, len(history))
		for k := range history {
			a, b := &history[i], &history[k]
			o.co[i][k] = a.Outcome == OK && b.Outcome != Fail && before(a, b)
			if w := o.writer(b); w != nil && w.ID == a.ID {
				o.co[i][k] = true
			}
		}
	}
	for range history {
		for i := range history {
			for k := range history {
				for m := range history {
					o.co[i][k] = o.co[i][k] || o.co[i][m] && o.co[m][k]
				}
			}
		}
	}
	return o
}

// writer returns the write whose value a read returned, if that is known.
func (o *causalOracle) writer(read *Operation) *Operation {
	if read.Kind != Read || read.Outcome != OK {
		return nil
	}
	w, ok := o.sourceOf(read)
	if !ok {
		return nil
	}
	return w
}

func (o *causalOracle) violated() bool {
	sessions := map[uint64]bool{}
	for i := range o.ops {
		if o.co[i][i] || o.readsUnwritten(&o.ops[i]) {
			return true
		}
		sessions[o.ops[i].Session] = true
	}
	for session := range sessions {
		var seen []int
		for i := range o.ops {
			op := &o.ops[i]
			own := op.Session == session && op.Outcome == OK
			for k := range o.ops {
				own = own || o.ops[k].Session == session && o.co[i][k]
			}
			if own && (op.Kind == Write || op.Session == session) {
				seen = append(seen, i)
			}
		}
		if !o.inOrder(session, seen, map[string]Value{}) {
			return true
		}
	}
	return false
}

// readsUnwritten reports whether an operation returned a value that no client wrote.
func (o *causalOracle) readsUnwritten(read *Operation) bool {
	return read.Kind == Read && read.Outcome == OK && read.Out.Present && !slices.ContainsFunc(o.ops, func(w Operation) bool {
		return w.Kind == Write && w.Outcome != Fail && w.Key == read.Key && w.In == read.Out
	})
}

func (o *causalOracle) inOrder(session uint64, rest []int, state map[string]Value) bool {
	if len(rest) == 0 {
		return true
	}
	for at, i := range rest {
		op := &o.ops[i]
		if slices.ContainsFunc(rest, func(k int) bool { return o.co[k][i] }) {
			continue
		}
		left := slices.Delete(slices.Clone(rest), at, at+1)
		if op.Kind == Write {
			old := state[op.Key]
			state[op.Key] = op.In
			found := o.inOrder(session, left, state)
			state[op.Key] = old
			if found {
				return true
			}
			continue
		}
		_, known := o.sourceOf(op)
		if (!known || op.Out == state[op.Key]) && o.inOrder(session, left, state) {
			return true
		}
	}
	return false
}

func TestCausalAgainstAllOrders(t *testing.T) {
	var violated, held int
	rapid.Check(t, func(t *rapid.T) {
		for range 50 {
			history := drawTinySessions(t)
			if rapid.Bool().Draw(t, "near") {
				history = drawNearViolation(t)
			}
			result, err := CheckCausal(history, nil, Nanoseconds)
			if err != nil {
				t.Fatal(err)
			}
			expected := newCausalOracle(history).violated()
			if expected != (result.Status == verdict.Violated) {
				t.Fatalf("%s (%s), the oracle says violated: %v; of %+v", result.Status, render.English(result.Explanation), expected, history)
			}
			if !expected {
				held++
				continue
			}
			violated++
			again, err := CheckCausal(result.Counterexample, nil, Nanoseconds)
			if err != nil || again.Status != verdict.Violated || result.Explanation.IsZero() {
				t.Fatalf("the counterexample %+v by itself: %s, %v; %q", result.Counterexample, again.Status, err, render.English(result.Explanation))
			}
		}
	})
	if !testing.Short() && (violated < 300 || held < 300) {
		t.Errorf("violated %d times, held %d times", violated, held)
	}
}

// TestCausalImpliesSessionGuarantees checks that a history which violates a session guarantee also
// violates causal memory.
func TestCausalImpliesSessionGuarantees(t *testing.T) {
	broken := 0
	rapid.Check(t, func(t *rapid.T) {
		for range 50 {
			history := drawTinySessions(t)
			causal, err := CheckCausal(history, nil, Nanoseconds)
			if err != nil {
				t.Fatal(err)
			}
			for _, g := range Guarantees() {
				result, err := CheckSessions(history, g, nil, Nanoseconds)
				if err != nil {
					t.Fatal(err)
				}
				if result.Status == verdict.Violated {
					broken++
					if causal.Status != verdict.Violated {
						t.Fatalf("%s is violated (%s), causal %s; %+v", g, render.English(result.Explanation), causal.Status, history)
					}
				}
			}
		}
	})
	if !testing.Short() && broken < 100 {
		t.Errorf("a guarantee was violated %d times", broken)
	}
}

func TestCausalCounterexamples(t *testing.T) {
	for _, test := range []struct {
		name      string
		history   History
		verdict   verdict.Status
		ids       []int
		messageID string
	}{
		{
			"an answer without its question",
			History{
				shortOp(1, 1, Write, "question"),
				shortOp(2, 2, Read, "question"), atKey("y", shortOp(2, 3, Write, "answer")),
				atKey("y", shortOp(3, 4, Read, "answer")), shortOp(3, 5, Read, ""),
			},
			verdict.Violated,
			[]int{1, 2, 3, 4, 5},
			"history.causal.initial-value",
		},
		{
			"two orders for two sessions", History{
				shortOp(1, 1, Write, "a"), shortOp(2, 2, Write, "b"),
				shortOp(3, 3, Read, "a"), shortOp(3, 4, Read, "b"), shortOp(4, 5, Read, "b"), shortOp(4, 6, Read, "a"),
			}, verdict.Holds, nil, "",
		},
		{
			"there and back",
			History{
				shortOp(1, 1, Write, "a"), shortOp(2, 2, Write, "b"),
				shortOp(3, 3, Read, "a"), shortOp(3, 4, Read, "b"), shortOp(3, 5, Read, "a"),
			},
			verdict.Violated,
			[]int{1, 2, 4, 3, 5},
			"history.causal.inferred",
		},
		{"from nowhere", History{shortOp(1, 1, Read, "a")}, verdict.Violated, []int{1}, "history.unwritten-value"},
	} {
		t.Run(test.name, func(t *testing.T) {
			result, err := CheckCausal(test.history, nil, Nanoseconds)
			if err != nil || result.Status != test.verdict {
				t.Fatalf("%+v, %v", result, err)
			}
			ids := slices.Sorted(slices.Values(result.Counterexample.IDs()))
			slices.Sort(test.ids)
			if !slices.Equal(ids, test.ids) {
				t.Errorf("the counterexample is %v, expected %v: %s", ids, test.ids, render.English(result.Explanation))
			}
			if test.messageID != "" && !result.Explanation.Has(test.messageID) {
				t.Errorf("found    %s\nexpected %s", render.English(result.Explanation), test.messageID)
			}
		})
	}
}

func TestCausalBounds(t *testing.T) {
	history := make(History, maxCausalOps+1)
	for i := range history {
		history[i] = shortOp(1, int64(i), Write, fmt.Sprint(i))
	}
	result, err := CheckCausal(history, nil, Nanoseconds)
	if err != nil || result.Status != verdict.Unknown || !rendertest.Says(result.Explanation, `<history.unknown.too-long Operations=20001>`) {
		t.Errorf("%+v, %v", result, err)
	}
	history = History{{ID: 1, Session: 1, Key: "x", Kind: Append, In: Some("a"), Outcome: OK}}
	if result, err := CheckCausal(history, nil, Nanoseconds); err != nil || result.Status != verdict.Unknown {
		t.Errorf("%+v, %v", result, err)
	}
}
