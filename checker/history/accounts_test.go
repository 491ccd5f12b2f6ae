package history

import (
	"bytes"
	"context"
	"fmt"
	"strconv"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"quorumlab/checker/verdict"
	"quorumlab/sim/render"
	"quorumlab/sim/render/rendertest"
)

func transfer(id int, session uint64, from, to string, amount int64, moved bool, invoke, ret int64) Operation {
	return Operation{
		ID: id, Session: session, Key: from, Kind: Transfer, To: to, Amount: amount, Swapped: moved,
		Invoke: invoke, Return: ret, Outcome: OK,
	}
}

func bank(more ...Operation) History {
	return append(History{
		{ID: 1, Key: "a", Kind: Write, In: Some("10"), Outcome: OK, Return: 1},
		{ID: 2, Key: "b", Kind: Write, In: Some("10"), Outcome: OK, Return: 1},
		{ID: 3, Key: "c", Kind: Write, In: Some("x"), Outcome: OK, Return: 1},
	}, more...)
}

func readOf(id int, key, value string, invoke, ret int64) Operation {
	o := Operation{ID: id, Session: 9, Key: key, Kind: Read, Out: Some(value), Invoke: invoke, Return: ret, Outcome: OK}
	return o
}

// TestTransfersJoinKeys checks a history in which each of two keys looks correct alone, but a
// transfer between them is not atomic.
func TestTransfersJoinKeys(t *testing.T) {
	torn := bank(transfer(10, 1, "a", "b", 4, true, 10, 20), readOf(11, "b", "14", 11, 12), readOf(12, "a", "10", 13, 14))
	result := mustCheck(t, torn, KV())
	if result.Status != verdict.Violated || result.Key != "a" ||
		!result.Explanation.Has("history.linearizable.no-order") || result.OffendingID != 12 ||
		!rendertest.Says(result.Explanation, `<history.label Client=<history.client Session=1> Node= Response=<history.response.ok> `+
			`Request=<history.request.transfer Amount=4 From=a To=b ReadKey=>>`) {
		t.Errorf("%s: %s", result.Status, render.English(result.Explanation))
	}
	for _, op := range result.Counterexample {
		if op.Key == "c" {
			t.Errorf("c has nothing to do with it: %+v", result.Counterexample)
		}
	}
	var page bytes.Buffer
	if err := Visualize(t.Context(), &page, torn, result, nil, render.English); err != nil || !rendertest.Says(page.String(), `<history.request.transfer Amount=4 From=a To=b ReadKey=>`) {
		t.Errorf("%v", err)
	}
	atomic := bank(transfer(10, 1, "a", "b", 4, true, 10, 20), readOf(11, "b", "14", 11, 12), readOf(12, "a", "6", 13, 14))
	if result := mustCheck(t, atomic, KV()); result.Status != verdict.Holds {
		t.Errorf("%s", render.English(result.Explanation))
	}
}

// TestManyOpenTransfers checks 40 indeterminate transfers, of which every third took effect.
// Without the lazy search, that is not decided within the default limit.
func TestManyOpenTransfers(t *testing.T) {
	history := History{{ID: 1, Key: "a", Kind: Write, In: Some("100"), Outcome: OK, Return: 1}}
	for i := range 40 {
		account, at := fmt.Sprint("b", i), int64(1000+10*i)
		open := transfer(100+i, uint64(100+i), "a", account, 1, false, int64(100+i), Never)
		open.Outcome = Info
		history = append(history, open,
			Operation{ID: 200 + i, Key: account, Kind: Write, In: Some("0"), Outcome: OK, Invoke: int64(2 + 2*i), Return: int64(2 + 2*i)},
			readOf(300+i, account, []string{"1", "0", "0"}[i%3], at, at+1))
	}
	if result := mustCheck(t, append(history, readOf(2, "a", "86", 2000, 2001)), KV()); result.Status != verdict.Holds {
		t.Errorf("%s: %s", result.Status, render.English(result.Explanation))
	}
}

// TestLazySearchAgainstBruteForce checks that the lazy search finds a linearization only if there
// is one, and that verdicts stay exact. Balances are small and responses nearly right, so both
// verdicts are common.
func TestLazySearchAgainstBruteForce(t *testing.T) {
	keys, found, violated := []string{"a", "b", "c"}, 0, 0
	checkManyTimes(t, func(t *rapid.T) {
		draw := func(what string, most int) int { return rapid.IntRange(0, most).Draw(t, what) }
		history := History{{ID: 1, Key: "a", Kind: Write, In: Some("3"), Outcome: OK, Return: 1}}
		for i := range 3 + draw("more", 3) {
			from, at := draw("from", 2), int64(2+2*i+draw("later", 3))
			op := transfer(2+i, uint64(2+i), keys[from], keys[(from+1)%3], int64(1+draw("amount", 1)), false, at, at+int64(draw("length", 2)))
			switch kind := draw("kind", 3); {
			case i < 2 || kind == 0:
				op.Outcome, op.Return = Info, Never
			case kind == 1:
				op.Swapped = draw("moved", 1) == 1
			default:
				op.Kind, op.To, op.Amount, op.Out = Read, "", 0, Some(strconv.Itoa(1+draw("balance", 2)))
			}
			history = append(history, op)
		}
		exists := bruteForce(history)
		if result := mustCheck(t, history, KV()); exists != (result.Status == verdict.Holds) {
			t.Fatalf("%s, but the oracle says otherwise, of %+v", result.Status, history)
		}
		spec, prepared, operations := toPorcupineHistory(history)
		if !exists {
			violated++
		}
		if spec.(*accounts).searchLazily(prepared, operations, newBudget(context.Background(), Options{})) {
			if found++; !exists {
				t.Fatalf("the lazy search finds an order of %+v", history)
			}
		}
	})
	t.Logf("%d found lazily, %d violated", found, violated)
	if found*20 < violated || violated*20 < found || found == 0 {
		t.Errorf("%d found lazily, %d violated: too much of one to mean anything", found, violated)
	}
}

// withReadKey returns a copy of a transfer that also reads the given key and finds the given value.
func withReadKey(o Operation, key string, found Value) Operation {
	o.ReadKey, o.Out = key, found
	return o
}

// TestTransfersReadAtomically checks that a transfer reads its third key at the instant at which it
// moves its amount. Of two transfers that each read what the other changes, one must see the other.
func TestTransfersReadAtomically(t *testing.T) {
	crossed := func(found string) History {
		return append(bank(
			withReadKey(transfer(10, 1, "a", "d", 4, true, 10, 20), "b", Some("10")),
			withReadKey(transfer(11, 2, "b", "e", 3, true, 11, 19), "a", Some(found)),
		), readOf(12, "a", "6", 30, 31), readOf(13, "b", "7", 30, 31))
	}
	if result := mustCheck(t, crossed("6"), KV()); result.Status != verdict.Holds {
		t.Errorf("%s", render.English(result.Explanation))
	}
	result := mustCheck(t, crossed("10"), KV())
	const offender = `<history.event.transfer Client=<history.client Session=1> Amount=4 From=a To=d ReadKey=b Value=10 ` +
		`When=<history.time.between From=10 ns To=20 ns>>`
	const other = `<history.label Client=<history.client Session=2> Node= ` +
		`Request=<history.request.transfer Amount=3 From=b To=e ReadKey=a> ` +
		`Response=<list.clauses First=<history.response.ok> Second=10>>`
	if result.Status != verdict.Violated || !rendertest.Says(result.Explanation, offender) || !rendertest.Says(result.Explanation, other) {
		t.Errorf("%s: %s", result.Status, render.English(result.Explanation))
	}
	nothing := withReadKey(transfer(14, 1, "a", "b", 4, true, 10, 20), "d", Value{})
	if result := mustCheck(t, bank(nothing), KV()); result.Status != verdict.Holds {
		t.Errorf("%s", render.English(result.Explanation))
	}
	same := withReadKey(transfer(10, 1, "a", "b", 4, true, 10, 20), "b", Some("10"))
	if err := bank(same).Validate(); err == nil || !strings.Contains(err.Error(), "expected a third key") {
		t.Errorf("%v", err)
	}
}

func TestTransfersThatCannotBe(t *testing.T) {
	for name, c := range map[string]struct {
		op   Operation
		want verdict.Status
	}{
		"too much, and refused": {transfer(10, 1, "a", "b", 11, false, 10, 20), verdict.Holds},
		"too much, and done":    {transfer(10, 1, "a", "b", 11, true, 10, 20), verdict.Violated},
		"enough, and refused":   {transfer(10, 1, "a", "b", 10, false, 10, 20), verdict.Violated},
		"to no number":          {transfer(10, 1, "a", "c", 1, true, 10, 20), verdict.Violated},
		"to a new key":          {transfer(10, 1, "a", "d", 1, true, 10, 20), verdict.Holds},
	} {
		if result := mustCheck(t, bank(c.op), KV()); result.Status != c.want {
			t.Errorf("%s: %s, want %s", name, result.Status, c.want)
		}
	}
}
