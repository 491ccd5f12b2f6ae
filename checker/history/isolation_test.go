package history

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"quorumlab/checker/verdict"
	"quorumlab/sim/render"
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
	if wants, saw := render.English(history[1].DescribeRequest()), render.English(history[1].DescribeResponse()); wants != "read x; append 2 to y; read y" || saw != "x = [1], y = []" {
		t.Errorf("%q, %q", wants, saw)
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
		weakest string // level that is violated; "" if none is
		anomaly Anomaly
		ids     []int
		words   string // of the explanation; "" for any
		history History
	}{
		{
			"nobody wrote it", "read-uncommitted", garbageRead,
			[]int{1},
			"Garbage read: transaction T1 (client 1) read x = [7], but no transaction wrote 7.",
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
			"Internal inconsistency: transaction T1 (client 1) read x = [], although it had itself written 1 before.",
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
			"Aborted read (G1a): transaction T2 (client 2) read x = [1], although T1 (client 1), which wrote 1, aborted.",
			History{aborted, txn(2, 2, reads("x", "1"))},
		},
		{"intermediate", "read-committed", g1b, []int{2, 1}, "", History{txn(1, 1, writes("x", "1"), writes("x", "2")), txn(2, 2, reads("x", "1"))}},
		{"own future", "read-committed", futureRead, []int{1}, "", History{txn(1, 1, reads("x", "1"), writes("x", "1"))}},
		{"circular flow", "read-committed", g1c, []int{1, 2}, "", History{
			txn(1, 1, writes("x", "1"), reads("y", "2")), txn(2, 1, writes("y", "2"), reads("x", "1")),
		}},
		{"fuzzy read", "consistent-view", gSingle, []int{1, 2}, "", History{txn(1, 1, reads("x"), reads("x", "2")), txn(2, 1, writes("x", "2"))}},
		{
			"read skew", "consistent-view", gSingle,
			[]int{2, 1},
			"Read skew (G-single): transactions T2 (client 2) and T1 (client 1) cannot be ordered. " +
				"T2 must precede T1, because T2 did not see T1's write of 1 to x. T1 must precede T2, because T2 read T1's write of 1 to y.",
			History{txn(1, 1, writes("x", "1"), writes("y", "1")), txn(2, 1, reads("x"), reads("y", "1")), txn(3, 20, reads("x", "1"))},
		},
		{"fractured read of an unknown outcome", "consistent-view", gSingle, []int{2, 1}, "", History{unknown, txn(2, 1, reads("x", "1"), reads("y"))}},
		{
			"lost update, nobody looked", "consistent-view", lostUpdate,
			[]int{2, 3},
			"Lost update: transactions T2 (client 2) and T3 (client 3) both read 0 as the latest value of x, and both then wrote to it.",
			History{txn(1, 1, writes("x", "0")), txn(2, 2, reads("x", "0"), writes("x", "1")), txn(3, 2, reads("x", "0"), writes("x", "2"))},
		},
		{"lost update, of which the result was read", "consistent-view", lostUpdate, []int{1, 2}, "", History{
			txn(1, 1, reads("x"), writes("x", "1")), txn(2, 1, reads("x"), writes("x", "2")), txn(3, 20, reads("x", "1", "2")),
		}},
		{"write skew", "serializable", g2Item, []int{1, 2}, "", History{
			txn(1, 1, reads("x"), writes("y", "1")), txn(2, 1, reads("y"), writes("x", "2")),
		}},
		{"long fork", "serializable", gNonadjacent, []int{3, 2, 4, 1}, "", History{
			txn(1, 1, writes("x", "1")), txn(2, 1, writes("y", "2")), txn(3, 1, reads("x", "1"), reads("y")), txn(4, 1, reads("x"), reads("y", "2")),
		}},
		{
			"stale read", "strict-serializable", gSingle + realtimeSuffix,
			[]int{2, 1},
			"Dependency cycle (G-single-realtime): transactions T2 (client 2) and T1 (client 1) cannot be ordered. " +
				"T2 must precede T1, because T2 did not see T1's write of 1 to x. T1 must precede T2, because T1 had finished when T2 began in line 20.",
			History{txn(1, 1, writes("x", "1")), txn(2, 20, reads("x")), txn(3, 40, reads("x", "1"))},
		},
		{"perhaps it never happened", "", "", nil, "", History{unknown, txn(2, 20, reads("x"))}},
	} {
		t.Run(test.name, func(t *testing.T) {
			result, err := Check(context.Background(), test.history, ListAppend(), Options{Clock: LineNumbers})
			if err != nil {
				t.Fatal(err)
			}
			violated := false
			for _, level := range result.Levels {
				violated = violated || level.Level == test.weakest
				if violated != (level.Status == verdict.Violated) {
					t.Errorf("%s: %s (%s)", level.Level, level.Status, render.English(level.Explanation))
				}
			}
			var ids []int
			for _, w := range result.Counterexample {
				ids = append(ids, w.ID)
			}
			strict := result.Levels[strictSerializable]
			if strict.Anomaly != test.anomaly || !slices.Equal(ids, test.ids) || test.words != "" && render.English(strict.Explanation) != test.words {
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
	found := result.Levels[consistentView]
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
