package history

import (
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
	"quorumlab/sim/render"
	"quorumlab/sim/render/rendertest"
)

// sessionOracle checks a session guarantee by its definition. It tries every sequence of values
// that could form a cycle, and tests each pair in it against all pairs of operations.
type sessionOracle struct {
	ops     History
	initial map[string]Value
}

// before reports whether a and b are in the same session and a had returned when b was invoked.
func before(a, b *Operation) bool {
	return a.Session == b.Session && a.Return <= b.Invoke && a.Invoke != b.Invoke
}

// sourceOf returns the write whose value a read returned, or nil for the initial value. The boolean
// is false if the write cannot be identified.
func (o *sessionOracle) sourceOf(read *Operation) (w *Operation, ok bool) {
	writers := 0
	if o.initial[read.Key] == read.Out {
		writers++
	}
	for i := range o.ops {
		if op := &o.ops[i]; op.Kind == Write && op.Outcome != Fail && op.Key == read.Key && op.In == read.Out {
			w = op
			writers++
		}
	}
	return w, writers == 1 && (w == nil || w.Invoke < read.Return)
}

// isUniqueWrite reports whether no other operation wrote the same value to the same key.
func (o *sessionOracle) isUniqueWrite(w *Operation) bool {
	found, ok := o.sourceOf(&Operation{Key: w.Key, Out: w.In, Return: Never})
	return ok && found != nil && found.ID == w.ID
}

// implies reports whether, under the guarantee, a session that has seen one write must have seen
// another.
func (o *sessionOracle) implies(g Guarantee, later, earlier *Operation, depth int) bool {
	if depth == 0 || !o.isUniqueWrite(later) || earlier != nil && !o.isUniqueWrite(earlier) {
		return false
	}
	if g == MonotonicWrites {
		return earlier != nil && earlier.Outcome == OK && before(earlier, later)
	}
	for i := range o.ops {
		r := &o.ops[i]
		if r.Kind != Read || r.Outcome != OK || !before(r, later) {
			continue
		}
		if w, ok := o.sourceOf(r); ok && w != nil && (earlier != nil && w.ID == earlier.ID || o.implies(g, w, earlier, depth-1)) {
			return true
		}
	}
	return false
}

// older reports whether one value of a key must be older than another for a session, and whether
// that follows from the guarantee alone.
func (o *sessionOracle) older(g Guarantee, session uint64, key string, a, b Value) (stated, own bool) {
	stated = a == o.initial[key]
	for i := range o.ops {
		second := &o.ops[i]
		if second.Key != key || second.Outcome == Fail {
			continue
		}
		if second.Kind == Write && second.In == b && o.isUniqueWrite(second) { // what a writer states
			for k := range o.ops {
				first := &o.ops[k]
				if w, ok := o.isWriteOf(first, key, a); ok && (g == MonotonicWrites && w.ID == first.ID && first.Outcome == OK && before(first, second) ||
					g == WritesFollowReads && o.implies(g, second, w, 4)) {
					return true, true
				}
			}
		}
		if second.Kind != Read || second.Outcome != OK || second.Out != b || second.Session != session {
			continue
		}
		if _, ok := o.sourceOf(second); !ok {
			continue
		}
		says, its := o.readOrders(g, second, a)
		stated, own = stated || says, own || its
	}
	return stated, own
}

// isWriteOf reports whether an operation is the write of the given value of the given key.
func (o *sessionOracle) isWriteOf(op *Operation, key string, v Value) (*Operation, bool) {
	return op, op.Kind == Write && op.Key == key && op.In == v && o.isUniqueWrite(op)
}

// readOrders reports whether a session's earlier operations imply that the result of its read is
// not older than a given value.
func (o *sessionOracle) readOrders(g Guarantee, second *Operation, a Value) (stated, own bool) {
	for k := range o.ops {
		first := &o.ops[k]
		if !before(first, second) || first.Outcome != OK {
			continue
		}
		if w, ok := o.isWriteOf(first, second.Key, a); ok && g == ReadYourWrites && w != nil {
			stated, own = true, true
		}
		if first.Kind != Read || g == ReadYourWrites {
			continue
		}
		w, ok := o.sourceOf(first)
		if !ok {
			continue
		}
		if first.Key == second.Key && first.Out == a {
			stated, own = true, own || g == MonotonicReads
		}
		if w == nil || g == MonotonicReads {
			continue
		}
		for m := range o.ops {
			if earlier, ok := o.isWriteOf(&o.ops[m], second.Key, a); ok && o.implies(g, w, earlier, 4) {
				stated, own = true, true
			}
		}
	}
	return stated, own
}

func (o *sessionOracle) violated(g Guarantee) bool {
	for _, key := range o.ops.Keys() {
		values := []Value{o.initial[key]}
		for i := range o.ops {
			if op := &o.ops[i]; op.Key == key && op.Kind == Write && o.isUniqueWrite(op) {
				values = append(values, op.In)
			}
		}
		for at := range values {
			rest := slices.Delete(slices.Clone(values), at, at+1)
			for session := range uint64(4) {
				if o.cycles(g, session, key, values[at], values[at], rest, false) {
					return true
				}
			}
		}
	}
	return false
}

func (o *sessionOracle) cycles(g Guarantee, session uint64, key string, start, at Value, rest []Value, own bool) bool {
	if stated, its := o.older(g, session, key, at, start); at != start && stated && (own || its) {
		return true
	}
	for i, next := range rest {
		if stated, its := o.older(g, session, key, at, next); stated &&
			o.cycles(g, session, key, start, next, slices.Delete(slices.Clone(rest), i, i+1), own || its) {
			return true
		}
	}
	return false
}

// drawTinySessions generates a history of up to 9 operations. Most reads return a value that was
// written earlier, and some return one that is written later, to another key, twice or never.
func drawTinySessions(t *rapid.T) History {
	var history History
	clock := map[uint64]int64{}
	written := []Value{{}}
	for id := range rapid.IntRange(3, 9).Draw(t, "operations") {
		session := uint64(rapid.IntRange(1, 3).Draw(t, "session"))
		key := []string{"x", "x", "x", "y"}[rapid.IntRange(0, 3).Draw(t, "key")]
		op := Operation{ID: id + 1, Session: session, Key: key, Kind: Read, Outcome: OK}
		op.Invoke = clock[session] + int64(rapid.IntRange(0, 3).Draw(t, "gap"))
		op.Return = op.Invoke + int64(rapid.IntRange(0, 3).Draw(t, "takes"))
		clock[session] = op.Return + int64(rapid.IntRange(0, 1).Draw(t, "overlaps"))
		if chance := rapid.IntRange(0, 19).Draw(t, "outcome"); chance < 2 {
			op.Outcome = []Outcome{Info, Fail}[chance]
		}
		switch {
		case rapid.IntRange(0, 4).Draw(t, "write") < 2:
			op.Kind, op.In = Write, Some(fmt.Sprint("v", id-rapid.IntRange(0, 10).Draw(t, "twice")/10))
			written = append(written, op.In)
		case op.Outcome == OK:
			op.Out = written[rapid.IntRange(0, len(written)-1).Draw(t, "out")]
			if rapid.IntRange(0, 19).Draw(t, "strange") == 0 {
				op.Out = Some(fmt.Sprint("v", rapid.IntRange(0, 9).Draw(t, "value")))
			}
		}
		history = append(history, op)
	}
	return history
}

// drawNearViolation generates a violation of a session guarantee, and then replaces a few of its
// operations at random.
func drawNearViolation(t *rapid.T) History {
	histories := []History{
		{shortOp(1, 1, Write, "a"), shortOp(2, 2, Read, "a"), shortOp(2, 3, Read, ""), shortOp(1, 4, Read, "a"), shortOp(1, 5, Read, "b"), shortOp(2, 6, Write, "b")},
		{shortOp(1, 1, Write, "a"), shortOp(1, 2, Write, "b"), shortOp(2, 3, Read, "b"), shortOp(2, 4, Read, "a"), shortOp(3, 5, Read, "a"), shortOp(3, 6, Read, "b")},
		{shortOp(1, 1, Write, "a"), shortOp(2, 2, Read, "a"), shortOp(2, 3, Write, "b"), shortOp(3, 4, Read, "b"), shortOp(3, 5, Read, "a")},
		{
			shortOp(1, 1, Write, "a"), shortOp(2, 2, Read, "a"), atKey("y", shortOp(2, 3, Write, "b")), atKey("y", shortOp(3, 4, Read, "b")),
			atKey("z", shortOp(3, 5, Write, "c")), atKey("z", shortOp(1, 6, Read, "c")), shortOp(1, 7, Read, ""),
		},
		{shortOp(1, 1, Write, "a"), atKey("y", shortOp(1, 2, Write, "b")), atKey("y", shortOp(2, 3, Read, "b")), shortOp(2, 4, Read, "")},
	}
	history := histories[rapid.IntRange(0, len(histories)-1).Draw(t, "history")]
	for range rapid.IntRange(0, 3).Draw(t, "changes") {
		op := &history[rapid.IntRange(0, len(history)-1).Draw(t, "changed")]
		other := history[rapid.IntRange(0, len(history)-1).Draw(t, "other")]
		switch rapid.IntRange(0, 4).Draw(t, "change") {
		case 0:
			op.Session = other.Session
		case 1:
			op.Key = other.Key
		case 2:
			op.Return = max(op.Return, other.Invoke)
		case 3:
			op.Kind, op.In, op.Out, op.Outcome = other.Kind, other.In, other.Out, other.Outcome
		default:
			if op.Kind == Write {
				op.Outcome = Info
			}
		}
	}
	return history
}

func TestSessionsAgreeWithTheOracle(t *testing.T) {
	violated := map[Guarantee]int{}
	rapid.Check(t, func(t *rapid.T) {
		for range 100 {
			history := drawTinySessions(t)
			if rapid.Bool().Draw(t, "near") {
				history = drawNearViolation(t)
			}
			for _, g := range Guarantees() {
				if compareWithOracle(t, history, g) {
					violated[g]++
				}
			}
		}
	})
	for _, g := range Guarantees() {
		if !testing.Short() && violated[g] < 100 {
			t.Errorf("%s was violated %d times", g, violated[g])
		}
	}
}

func compareWithOracle(t *rapid.T, all History, g Guarantee) (violated bool) {
	// A read of an unwritten value is a violation by itself, and would hide the cycles among the other operations.
	history := all.filter(func(read *Operation) bool {
		return !read.Out.Present || all.contains(func(w *Operation) bool { return w.Outcome != Fail && w.Key == read.Key && w.In == read.Out })
	})
	if result, err := CheckSessions(all, g, nil, Nanoseconds); len(history) < len(all) && (err != nil || result.Status != verdict.Violated) {
		t.Fatalf("%s: %s with an unwritten value in %+v; error: %v", g, result.Status, all, err)
	}
	result, err := CheckSessions(history, g, nil, Nanoseconds)
	if err != nil {
		t.Fatal(err)
	}
	oracle := sessionOracle{ops: history, initial: map[string]Value{}}
	violated = oracle.violated(g)
	if violated != (result.Status == verdict.Violated) {
		t.Fatalf("%s: %s (%s), the oracle says violated: %v; of %+v", g, result.Status, render.English(result.Explanation), violated, history)
	}
	if violated {
		checkSessionCounterexample(t, g, result)
	}
	return violated
}

// checkSessionCounterexample fails the test unless a violation has a counterexample of at least two
// operations, and an explanation that mentions the result of each read in it.
func checkSessionCounterexample(t *rapid.T, g Guarantee, result Result) {
	if len(result.Counterexample) < 2 || result.Exercised == 0 || result.Explanation.IsZero() {
		t.Fatalf("%s: %+v", g, result)
	}
	for _, op := range result.Counterexample {
		id := "history.event.read-absent"
		if op.Out.Present {
			id = "history.event.read"
		}
		if op.Kind == Read && !mentionsRead(result.Explanation, id, op.Out) {
			t.Fatalf("%s: %v is not explained: %s", g, op, render.English(result.Explanation))
		}
	}
}

// mentionsRead reports whether m contains a message with the given ID. If value is present, it must
// be that message's argument Value.
func mentionsRead(m i18n.Message, id string, value Value) bool {
	return slices.ContainsFunc(m.Args, func(arg i18n.Arg) bool {
		return m.ID == id && (!value.Present || arg.Name == "Value" && arg.Message.Equal(value.describe())) ||
			mentionsRead(arg.Message, id, value)
	})
}

// shortOp returns a read or write of the key x that is invoked at the given microsecond and takes
// half a microsecond.
func shortOp(session uint64, at int64, kind Kind, value string) Operation {
	op := Operation{
		ID: int(at), Session: session, Client: fmt.Sprint("c", session), Key: "x", Kind: kind,
		Invoke: at * 1000, Return: at*1000 + 500, Outcome: OK,
	}
	if kind == Write {
		op.In = Some(value)
	} else if value != "" {
		op.Out = Some(value)
	}
	return op
}

func atKey(key string, op Operation) Operation { op.Key = key; return op }

func TestSessionCounterexamples(t *testing.T) {
	for _, test := range []struct {
		name           string
		history        History
		guarantee      Guarantee // the only one that is violated
		counterexample []int
		says           string
	}{
		{
			"an own write is not seen",
			History{shortOp(1, 1, Write, "a"), shortOp(1, 2, Read, "old")},
			ReadYourWrites,
			[]int{1, 2},
			`<history.session.read-your-writes Key=x>\s*<history.session-order.implied Newer=old Older=a Events=<history.then ` +
				`First=<history.event.write Client=c1 Value=a Key=x When=<history.time.between From=1 µs To=1\.5 µs>> ` +
				`Second=<history.event.read Client=c1 Value=old Key=x When=<history.time.between From=2 µs To=2\.5 µs>>>>` +
				`\s*<history.session-order.initial Older=old Newer=a>`,
		},
		{
			"an own write of a key without an initial value is not seen",
			History{atKey("y", shortOp(1, 1, Write, "a")), atKey("y", shortOp(1, 2, Read, ""))},
			ReadYourWrites,
			[]int{1, 2},
			`<history.session-order.implied ` +
				`Events=.*<history.event.read-absent Client=c1 Key=y When=<history.time.between From=2 µs To=2\.5 µs>>.* ` +
				`Newer=<history.value.empty-state> Older=a>`,
		},
		{
			"a read goes back",
			History{shortOp(1, 1, Write, "a"), shortOp(2, 2, Read, "a"), shortOp(2, 3, Read, "old")},
			MonotonicReads,
			[]int{2, 3},
			`<history.session-order.implied Newer=old Older=a>`,
		},
		{
			"writes are seen out of order",
			History{shortOp(1, 1, Write, "a"), shortOp(1, 2, Write, "b"), shortOp(2, 3, Read, "b"), shortOp(2, 4, Read, "a")},
			MonotonicWrites,
			[]int{1, 2, 3, 4},
			`<history.session-order.implied Newer=b Older=a>`,
		},
		{
			"of two keys the later is seen without the earlier",
			History{shortOp(1, 1, Write, "a"), atKey("y", shortOp(1, 2, Write, "b")), atKey("y", shortOp(2, 3, Read, "b")), shortOp(2, 4, Read, "old")},
			MonotonicWrites,
			[]int{1, 2, 3, 4},
			`<history.session-order.initial Older=old Newer=a>`,
		},
		{
			"an answer is seen without the question",
			History{shortOp(1, 1, Write, "a"), shortOp(2, 2, Read, "a"), atKey("y", shortOp(2, 3, Write, "b")), atKey("y", shortOp(3, 4, Read, "b")), shortOp(3, 5, Read, "old")},
			WritesFollowReads,
			[]int{2, 3, 4, 5},
			`<history.event.write Client=c2 Value=b Key=y>`,
		},
		{
			"all is well", History{shortOp(1, 1, Write, "a"), shortOp(1, 2, Read, "a"), shortOp(2, 2, Read, "old"), shortOp(2, 3, Read, "a")}, "", nil, "",
		},
		{
			"siblings have seen both",
			History{shortOp(1, 1, Write, "a"), shortOp(2, 1, Write, "b"), shortOp(1, 2, Read, "a"+SiblingSeparator+"b"), shortOp(1, 3, Read, "old")},
			"both", nil, "",
		},
		{
			"who reads siblings is given the benefit of the doubt",
			History{shortOp(1, 1, Write, "a"), shortOp(2, 2, Write, "b"), shortOp(1, 3, Read, "b"), shortOp(1, 4, Read, "a"+SiblingSeparator+"b")},
			"", nil, "",
		},
	} {
		if test.guarantee == "both" || test.name == "siblings have seen both" {
			test.history[1].ID = 9
		}
		for i := range test.history {
			test.history[i].ID += 100 * i
		}
		var violated []Guarantee
		for _, g := range Guarantees() {
			result, err := CheckSessions(test.history, g, map[string]Value{"x": Some("old")}, Nanoseconds)
			if err != nil {
				t.Fatal(err)
			}
			if result.Status != verdict.Violated {
				continue
			}
			violated = append(violated, g)
			if g == test.guarantee && (len(result.Counterexample) != len(test.counterexample) || !rendertest.Says(result.Explanation, test.says)) {
				t.Errorf("%s: %s\n%v", test.name, render.English(result.Explanation), result.Counterexample)
			}
		}
		want := []Guarantee{test.guarantee}
		switch test.guarantee {
		case "":
			want = nil
		case "both":
			want = []Guarantee{ReadYourWrites, MonotonicReads}
		}
		if !slices.Equal(violated, want) {
			t.Errorf("%s: violated are %v, want %v", test.name, violated, want)
		}
	}
}

// TestSeenTwice checks that reading a value again does not make a session forget the values that it
// has seen implicitly. Session 1 has seen b, whose writer had seen a, and then reads a value older
// than a.
func TestSeenTwice(t *testing.T) {
	history := History{
		shortOp(3, 1, Write, "a"), shortOp(2, 2, Read, "a"), atKey("y", shortOp(2, 3, Write, "b")), atKey("y", shortOp(1, 4, Read, "b")),
		shortOp(1, 5, Read, "a"), shortOp(1, 6, Read, ""),
	}
	for _, again := range []bool{true, false} {
		if !again {
			history = slices.Delete(history, 4, 5)
		}
		result, err := CheckSessions(history, WritesFollowReads, nil, Nanoseconds)
		if err != nil || result.Status != verdict.Violated {
			t.Errorf("read again: %t: %s, %v", again, result.Status, err)
		}
	}
}

func TestSessionsRejectUnsupportedHistories(t *testing.T) {
	history := History{{ID: 1, Kind: Append, In: Some("a"), Outcome: OK}}
	result, err := CheckSessions(history, MonotonicReads, nil, Nanoseconds)
	if err != nil || result.Status != verdict.Unknown || !result.Explanation.Equal(i18n.New("history.unknown.unsupported-kind", "Kind", Append)) {
		t.Error(result, err)
	}
	history[0].ID, history = 2, append(history, history[0])
	if _, err := CheckSessions(history, MonotonicReads, nil, Nanoseconds); err == nil {
		t.Error("an invalid history is checked")
	}
}
