package history

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
	"quorumlab/sim/render"
	"quorumlab/sim/render/rendertest"
)

// TestTransactionsInAHistory checks that transactions are separated from other operations,
// described, and rejected by a model without transactions.
func TestTransactionsInAHistory(t *testing.T) {
	lists := []MicroOp{reads("x", "1"), writes("y", "2"), reads("y")}
	history := History{
		{ID: 1, Session: 1, Key: "k", Kind: Read, Return: 1, Outcome: OK},
		{ID: 2, Session: 2, Client: "b", Kind: Txn, MicroOps: lists, Invoke: 5, Return: 9, Outcome: OK},
		{ID: 3, Session: 2, Kind: Txn, MicroOps: []MicroOp{{Key: "x", Read: true}}, Invoke: 9, Return: Never, Outcome: Info, Error: "timeout"},
	}
	single, transactions := history.SplitTransactions()
	if len(single) != 1 || len(transactions) != 2 || transactions[0].Client != "b" {
		t.Fatalf("%+v, %+v", single, transactions)
	}
	wantRequest := i18n.Clauses(
		i18n.New("history.request.read", "Key", "x"),
		i18n.New("history.request.append", "Key", "y", "Value", "2"),
		i18n.New("history.request.read", "Key", "y"))
	if got := history[1].DescribeRequest(); render.English(got) != render.English(wantRequest) {
		t.Errorf("the request is %v, want %v", got, wantRequest)
	}
	const wantResponse = `^<list.comma First=<history.response.list Key=x Elements=1> Second=<history.response.list Key=y Elements=>>$`
	if got := history[1].DescribeResponse(); !rendertest.Says(got, wantResponse) {
		t.Errorf("the response is %v, want %s", got, wantResponse)
	}
	if _, err := Check(context.Background(), history, KV(), Options{}); err == nil || !strings.Contains(err.Error(), "transaction") {
		t.Errorf("a model took it: %v", err)
	}
}

func writes(key, text string) MicroOp          { return MicroOp{Key: key, In: text} }
func reads(key string, list ...string) MicroOp { return MicroOp{Key: key, Read: true, Out: list} }
func txn(id int, at int64, ops ...MicroOp) Operation {
	return Operation{Kind: Txn, ID: id, Session: uint64(id), MicroOps: ops, Invoke: at, Return: at + 10, Outcome: OK}
}

// TestAnomalies checks that each anomaly is found, and violates its own isolation level and the
// stricter ones, but no weaker one.
func TestAnomalies(t *testing.T) {
	aborted, unknown := txn(1, 1, writes("x", "1")), txn(1, 1, writes("x", "1"), writes("y", "1"))
	aborted.Outcome, unknown.Outcome, unknown.Return = Fail, Info, Never
	for _, test := range []struct {
		name    string
		weakest string // weakest is the weakest level that is violated, or "".
		anomaly Anomaly
		ids     []int
		words   string // of the explanation; "" for any
		history History
	}{
		{
			"nobody wrote it", "read-uncommitted", garbageRead,
			[]int{1},
			`<history.anomaly.garbage-read Detail=<history.isolation.unwritten Value=7 ` +
				`Read=<history.txn-read Txn=<history.txn Name=T1 Client=<history.client Session=1>> Result=<history.response.list Key=x Elements=7>>>>`,
			History{txn(1, 1, reads("x", "7"))},
		},
		{"twice", "read-uncommitted", duplicateElements, []int{2}, "", History{txn(1, 1, writes("x", "1")), txn(2, 2, reads("x", "1", "1"))}},
		{"two orders", "read-uncommitted", incompatibleOrder, []int{3, 4}, "", History{
			txn(1, 1, writes("x", "1")), txn(2, 1, writes("x", "2")), txn(3, 2, reads("x", "1", "2")), txn(4, 2, reads("x", "2", "1")),
		}},
		{"not the order of its transaction", "read-uncommitted", incompatibleOrder, []int{2, 1}, "", History{
			txn(1, 1, writes("x", "1"), writes("x", "2")), txn(2, 2, reads("x", "2", "1")),
		}},
		{
			"own write not seen", "read-uncommitted", internalInconsistency,
			[]int{1},
			`<history.anomaly.internal ` +
				`Detail=<history.isolation.own-write Value=1 Read=<history.txn-read Txn=<history.txn Name=T1 Client=<history.client ` +
				`Session=1>> Result=<history.response.list Key=x Elements=>>>>`,
			History{txn(1, 1, writes("x", "1"), reads("x"))},
		},
		{"dirty write", "read-uncommitted", g0, []int{1, 2}, "", History{
			txn(1, 1, writes("x", "1"), writes("y", "1")), txn(2, 1, writes("x", "2"), writes("y", "2")),
			txn(3, 2, reads("x", "1", "2"), reads("y", "2", "1")),
		}},
		{"dirty write, half unread", "read-uncommitted", g0, []int{1, 2}, "", History{
			txn(1, 1, writes("x", "1"), writes("y", "1")), txn(2, 1, writes("x", "2"), writes("y", "2")), txn(3, 2, reads("x", "1"), reads("y", "2")),
		}},
		{
			"aborted", "read-committed", g1a,
			[]int{2, 1},
			`<history.anomaly.G1a Name=G1a ` +
				`Detail=<history.isolation.aborted Writer=<history.txn Name=T1 Client=<history.client Session=1>> ` +
				`Value=1 Read=<history.txn-read Txn=<history.txn Name=T2 Client=<history.client Session=2>> Result=<history.response.list ` +
				`Key=x Elements=1>>>>`,
			History{aborted, txn(2, 2, reads("x", "1"))},
		},
		{"intermediate", "read-committed", g1b, []int{2, 1}, "", History{txn(1, 1, writes("x", "1"), writes("x", "2")), txn(2, 2, reads("x", "1"))}},
		{"own future", "read-committed", futureRead, []int{1}, "", History{txn(1, 1, reads("x", "1"), writes("x", "1"))}},
		{"circular flow", "read-committed", g1c, []int{1, 2}, "", History{
			txn(1, 1, writes("x", "1"), reads("y", "2")), txn(2, 1, writes("y", "2"), reads("x", "1")),
		}},
		{"fuzzy read", "read-atomic-cerone", gSingle, []int{1, 2}, "", History{txn(1, 1, reads("x"), reads("x", "2")), txn(2, 1, writes("x", "2"))}},
		{
			"read skew", "read-atomic-cerone", gSingle,
			[]int{2, 1},
			`<history.anomaly.G-single Name=G-single ` +
				`Detail=<history.isolation.cycle Txns=<list.and First=<history.txn Name=T2 Client=<history.client ` +
				`Session=2>> Second=<history.txn Name=T1 Client=<history.client Session=1>>> Reasons=<list.sentences ` +
				`First=<history.dependency.rw First=T2 Second=T1 Value=1 Key=x> Second=<history.dependency.wr First=T1 ` +
				`Second=T2 Value=1 Key=y>>>>`,
			History{txn(1, 1, writes("x", "1"), writes("y", "1")), txn(2, 1, reads("x"), reads("y", "1")), txn(3, 20, reads("x", "1"))},
		},
		{"fractured read of an unknown outcome", "monotonic-atomic-view", gSingle, []int{2, 1}, "", History{unknown, txn(2, 1, reads("x", "1"), reads("y"))}},
		{
			"lost update, nobody looked", "cursor-stability", lostUpdate,
			[]int{2, 3},
			`<history.anomaly.lost-update ` +
				`Detail=<history.isolation.lost-update Value=0 Key=x First=<history.txn Name=T2 Client=<history.client ` +
				`Session=2>> Second=<history.txn Name=T3 Client=<history.client Session=3>>>>`,
			History{txn(1, 1, writes("x", "0")), txn(2, 2, reads("x", "0"), writes("x", "1")), txn(3, 2, reads("x", "0"), writes("x", "2"))},
		},
		{"lost update, of which the result was read", "cursor-stability", lostUpdate, []int{1, 2}, "", History{
			txn(1, 1, reads("x"), writes("x", "1")), txn(2, 1, reads("x"), writes("x", "2")), txn(3, 20, reads("x", "1", "2")),
		}},
		{"effect without its cause", "causal-cerone", gSingle, []int{3, 1, 2}, "", History{
			txn(1, 1, writes("x", "1")), txn(2, 1, reads("x", "1"), writes("y", "2")), txn(3, 1, reads("y", "2"), reads("x")),
		}},
		{"write skew", "repeatable-read", g2Item, []int{1, 2}, "", History{
			txn(1, 1, reads("x"), writes("y", "1")), txn(2, 1, reads("y"), writes("x", "2")),
		}},
		{"long fork", "snapshot-isolation", gNonadjacent, []int{3, 2, 4, 1}, "", History{
			txn(1, 1, writes("x", "1")), txn(2, 1, writes("y", "2")), txn(3, 1, reads("x", "1"), reads("y")), txn(4, 1, reads("x"), reads("y", "2")),
		}},
		{
			"stale read", "strong-snapshot-isolation", gSingle + realtimeSuffix,
			[]int{2, 1},
			`<history.anomaly.ordered-cycle Name=G-single-realtime ` +
				`Detail=<history.isolation.cycle Txns=<list.and First=<history.txn Name=T2 Client=<history.client ` +
				`Session=2>> Second=<history.txn Name=T1 Client=<history.client Session=1>>> Reasons=<list.sentences ` +
				`First=<history.dependency.rw First=T2 Second=T1 Value=1 Key=x> Second=<history.dependency.rt First=T1 ` +
				`Second=T2 At=<history.time.line Line=20>>>>>`,
			History{txn(1, 1, writes("x", "1")), txn(2, 20, reads("x")), txn(3, 40, reads("x", "1"))},
		},
		{"perhaps it never happened", "", "", nil, "", History{unknown, txn(2, 20, reads("x"))}},
	} {
		t.Run(test.name, func(t *testing.T) {
			result, err := Check(context.Background(), test.history, ListAppend(), Options{Clock: LineNumbers})
			if err != nil {
				t.Fatal(err)
			}
			for i, level := range result.Levels {
				violated := level.Level == test.weakest || slices.Contains(Levels()[i].Implies, test.weakest)
				if violated != (level.Status == verdict.Violated) {
					t.Errorf("%s: %s (%s)", level.Level, level.Status, render.English(level.Explanation))
				}
			}
			var ids []int
			for _, w := range result.Counterexample {
				ids = append(ids, w.ID)
			}
			strict := result.Levels[len(result.Levels)-1]
			if strict.Anomaly != test.anomaly || !slices.Equal(ids, test.ids) || test.words != "" && !rendertest.Says(strict.Explanation, "^"+test.words+"$") {
				t.Errorf("found %s by %v: %s", strict.Anomaly, ids, render.English(strict.Explanation))
			}
		})
	}
}

// TestAnomalyAmongMany checks that a G-single cycle is found after more than a thousand edges of
// cycles that the level allows.
func TestAnomalyAmongMany(t *testing.T) {
	var history History
	add := func(at int64, ops ...MicroOp) { history = append(history, txn(len(history)+1, at, ops...)) }
	const pairs = 600 // of two rw links each
	final := txn(0, 100*pairs)
	for n := range pairs {
		x, y, at := fmt.Sprint("x", n), fmt.Sprint("y", n), int64(100*n)
		add(at, reads(x), writes(y, "1"))
		add(at, reads(y), writes(x, "2"))
		final.MicroOps = append(final.MicroOps, reads(x, "2"), reads(y, "1"))
	}
	add(100*pairs, writes("x", "1"), writes("y", "1"))
	skewed := len(history) + 1
	add(100*pairs, reads("x"), reads("y", "1"))
	final.MicroOps = append(final.MicroOps, reads("x", "1"))
	result, err := Check(context.Background(), append(history, final), ListAppend(), Options{Level: "consistent-view"})
	if err != nil {
		t.Fatal(err)
	}
	found := levelOf(&result, "consistent-view")
	if result.Status != verdict.Violated || found.Anomaly != gSingle || found.Counterexample[0].ID != skewed {
		t.Errorf("found %+v", found)
	}
}

func TestTransactionsThatHaveNoMeaning(t *testing.T) {
	for words, history := range map[string]History{
		"id used twice":  {txn(1, 1), txn(1, 2)},
		"outcome":        {{ID: 1}},
		"never returned": {{ID: 1, Outcome: OK, Return: Never}},
		"before invoke":  {{ID: 1, Outcome: OK, Invoke: 2, Return: 1}},
		"written to x again, after transaction 1": {txn(1, 1, writes("x", "1")), txn(2, 2, writes("x", "1"))},
	} {
		if _, err := Check(context.Background(), history, ListAppend(), Options{}); err == nil || !strings.Contains(err.Error(), words) {
			t.Errorf("%q: %v", words, err)
		}
	}
}

// levelOf returns the result for the named level.
func levelOf(result *Result, name string) LevelResult {
	return result.Levels[slices.IndexFunc(result.Levels, func(l LevelResult) bool { return l.Level == name })]
}

// TestAllowAndForbid checks that single anomalies can be allowed and forbidden, and that an allowed
// anomaly does not hide another.
func TestAllowAndForbid(t *testing.T) {
	skew := History{txn(1, 1, reads("a"), writes("b", "1")), txn(2, 1, reads("b"), writes("a", "1"))}
	lost := History{txn(3, 1, reads("c"), writes("c", "1")), txn(4, 1, reads("c"), writes("c", "2"))}
	single := History{txn(5, 1, writes("d", "1"), writes("e", "1")), txn(6, 1, reads("d"), reads("e", "1"))}
	garbage := History{txn(7, 1, reads("f", "9"))}
	// T1 and T2 form a G-single, and T1, T2 and T3 a longer G2-item.
	nested := History{
		txn(1, 1, reads("x"), reads("y", "1"), writes("w", "1")),
		txn(2, 1, writes("x", "1"), writes("y", "1"), reads("z")), txn(3, 1, writes("z", "1"), reads("w")),
	}
	for _, test := range []struct {
		level, allow, forbid string
		history              History
		want                 Anomaly
	}{
		{"serializable", "G2-item", "", skew, ""},
		{"serializable", "G2", "", slices.Concat(skew, single), gSingle},
		{"serializable", "G-single", "", single, ""},
		{"serializable", "G-single", "", slices.Concat(single, skew), g2Item},
		{"serializable", "G-single", "", nested, g2Item},
		{"serializable", "lost-update", "", lost, ""},
		{"serializable", "lost-update", "", slices.Concat(lost, single), gSingle},
		{"serializable", "garbage-read", "", slices.Concat(garbage, skew), g2Item},
		{"strict-serializable", "G-single", "", single, ""},
		{"read-committed", "", "lost-update", slices.Concat(single, skew), ""},
		{"read-committed", "", "lost-update", slices.Concat(single, lost), lostUpdate},
		{"read-committed", "", "write-skew", slices.Concat(single, lost), ""},
		{"read-committed", "", "write-skew", slices.Concat(single, lost, skew), g2Item},
		{"causal", "", "lost-update", single, fracturedRead},
		{"read-committed", "", "OTV", single, ""},
		{"read-committed", "", "OTV", History{single[0], txn(6, 1, reads("e", "1"), reads("d"))}, observedTxnVanishes},
		{"read-committed", "", "G-nonadjacent", single, gSingle},
		{"read-committed", "", "long-fork", single, ""},
		{"read-committed", "", "G2-realtime", skew, g2Item},
		{"read-committed", "", "causality-violation", single, fracturedRead},
	} {
		allow, _ := ParseAnomalies(strings.Fields(test.allow))
		forbid, _ := ParseAnomalies(strings.Fields(test.forbid))
		for _, model := range []Model{ListAppend(), RWRegister()} {
			result, err := Check(context.Background(), test.history, model, Options{Level: test.level, Allow: allow, Forbid: forbid})
			if err != nil {
				t.Fatal(err)
			}
			if got := result.Levels[len(Levels())]; got.Anomaly != test.want || (result.Status == verdict.Holds) != (test.want == "") {
				t.Errorf("%s, %s of %v: %s %s, want %q", model.Name, got.Level, test.history.IDs(), result.Status, got.Anomaly, test.want)
			}
		}
	}
}

// TestLongCycle checks that a long cycle is summarized, and that its excerpt shows it again.
func TestLongCycle(t *testing.T) {
	const n = 500
	history := History{txn(n+1, 1, writes("unrelated", "1"))}
	for i := range n {
		history = append(history, txn(i+1, 1, reads(fmt.Sprint(i)), writes(fmt.Sprint((i+1)%n), "1")))
	}
	result, err := Check(context.Background(), history, RWRegister(), Options{})
	if text := render.English(result.Explanation); err != nil || len(result.Cycle) != n || !result.IsSummarized() || len(text) > 400 {
		t.Fatalf("a cycle of %d, %v: %s", len(result.Cycle), err, text)
	}
	if excerpt := result.Excerpt(history); len(excerpt) != n {
		t.Errorf("the excerpt has %d transactions", len(excerpt))
	}
}
