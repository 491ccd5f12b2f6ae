package history

import (
	"slices"
	"testing"

	"pgregory.net/rapid"

	"quorumlab/checker/verdict"
	"quorumlab/sim/render"
)

const settle = 5

// eventualOracle checks eventual consistency by its definition: any two late reads of a key must
// agree, and each must return a value that was written.
func eventualOracle(history History) verdict.Status {
	status, unsure := 0, false
	for _, a := range history {
		late := func(r Operation) bool {
			return r.Kind == Read && r.Outcome == OK && r.Key == a.Key && !slices.ContainsFunc(history, func(w Operation) bool {
				return w.Key == r.Key && w.Kind == Write && w.Outcome != Fail && r.Invoke < w.Return+settle || r.Invoke < settle
			})
		}
		writers := func(r Operation, outcome Outcome) bool {
			return slices.ContainsFunc(history, func(w Operation) bool {
				return w.Kind == Write && w.Key == r.Key && w.In == r.Out && w.Outcome == outcome
			})
		}
		if !late(a) {
			continue
		}
		status++
		unsure = unsure || writers(a, Info)
	}
	for _, a := range history {
		key := slices.DeleteFunc(slices.Clone(history), func(op Operation) bool { return op.Key != a.Key })
		if eventualOfKey(key) == verdict.Violated {
			return verdict.Violated
		}
	}
	if unsure || status == 0 {
		return verdict.Unknown
	}
	return verdict.Holds
}

// eventualOfKey returns the expected status for the operations on one key. Two late reads that
// disagree are a violation, unless an earlier one may have read an indeterminate write.
func eventualOfKey(ops History) verdict.Status {
	var late History
	for _, r := range sortByInvocation(slices.Clone(ops)) {
		quiet := r.Invoke >= settle
		for _, w := range ops {
			quiet = quiet && (w.Kind != Write || w.Outcome == Fail || r.Invoke >= w.Return+settle)
		}
		if r.Kind == Read && r.Outcome == OK && quiet {
			late = append(late, r)
		}
	}
	for i, r := range late {
		found := !r.Out.Present
		for _, w := range ops {
			if w.Kind == Write && w.In == r.Out && w.Outcome == Info {
				return verdict.Unknown
			}
			found = found || w.Kind == Write && w.In == r.Out && w.Outcome == OK
		}
		if !found || i > 0 && late[0].Out != r.Out {
			return verdict.Violated
		}
	}
	return verdict.Holds
}

func TestEventualAgainstTheDefinition(t *testing.T) {
	found := map[verdict.Status]int{}
	rapid.Check(t, func(t *rapid.T) {
		for range 50 {
			history := drawTinySessions(t)
			for i := range history { // most are read late
				if history[i].Kind == Read && rapid.IntRange(0, 3).Draw(t, "late") > 0 {
					history[i].Invoke += 20
					history[i].Return += 20
				}
			}
			result, err := CheckEventual(history, EventualOptions{SettleTime: settle})
			if err != nil {
				t.Fatal(err)
			}
			expected := eventualOracle(history)
			if result.Status != expected {
				t.Fatalf("%s (%s), by the definition %s; %+v", result.Status, render.English(result.Explanation), expected, history)
			}
			found[expected]++
			if expected == verdict.Violated && (len(result.Counterexample) == 0 || result.Explanation.IsZero()) {
				t.Fatalf("no counterexample: %+v", result)
			}
		}
	})
	for _, status := range []verdict.Status{verdict.Holds, verdict.Violated, verdict.Unknown} {
		if !testing.Short() && found[status] < 200 {
			t.Errorf("%s %d times", status, found[status])
		}
	}
}

func TestEventualCounterexamples(t *testing.T) {
	written := shortOp(1, 1, Write, "new")
	for _, test := range []struct {
		name      string
		history   History
		verdict   verdict.Status
		messageID string
	}{
		{"agreed", History{written, shortOp(1, 20, Read, "new"), shortOp(2, 21, Read, "new")}, verdict.Holds, ""},
		{
			"one never heard of it",
			History{written, shortOp(1, 20, Read, "new"), shortOp(2, 21, Read, "")},
			verdict.Violated,
			"history.eventual.diverged",
		},
		{"stale while it may be", History{written, shortOp(2, 2, Read, ""), shortOp(2, 20, Read, "new")}, verdict.Holds, ""},
		{"nobody looked", History{written, shortOp(2, 2, Read, "")}, verdict.Unknown, "history.eventual.no-late-read"},
		{"of siblings one", History{written, shortOp(2, 2, Write, "b"), shortOp(1, 20, Read, "new"+SiblingSeparator+"b"), shortOp(2, 21, Read, "new"+SiblingSeparator+"b")}, verdict.Holds, ""},
		{"of siblings one that nobody wrote", History{written, shortOp(1, 20, Read, "new"+SiblingSeparator+"b")}, verdict.Violated, "history.unwritten-value"},
	} {
		t.Run(test.name, func(t *testing.T) {
			result, err := CheckEventual(test.history, EventualOptions{SettleTime: 10_000})
			if err != nil || result.Status != test.verdict || result.Explanation.ID != test.messageID {
				t.Errorf("%+v, %v", result, err)
			}
		})
	}
}
