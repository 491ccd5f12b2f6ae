package history

import (
	"context"
	"fmt"
	"math/rand/v2"
	"testing"

	"quorumlab/checker/effort"
	"quorumlab/checker/verdict"
	"quorumlab/sim/render"
)

// isPossibleSum reports whether value lies between the smallest and the largest sum that a read of
// a counter could see. Such a sum includes all adds that preceded the read, and any that overlap
// it.
func isPossibleSum(history History, read *Operation, value int) bool {
	least, most := 1<<30, -1<<30
	for some := range 1 << len(history) {
		sum, fits := 0, true
		for i := range history {
			op := &history[i]
			in := some>>i&1 == 1
			adds := !op.MicroOps[0].Read && op.Outcome != Fail && op.Invoke <= read.Return
			sure := adds && op.Outcome == OK && op.Return < read.Invoke
			if fits = fits && (adds || !in) && (in || !sure); in && adds {
				var n int
				if _, err := fmt.Sscan(op.MicroOps[0].In, &n); err != nil {
					panic(err)
				}
				sum += n
			}
		}
		if fits {
			least, most = min(least, sum), max(most, sum)
		}
	}
	return least <= value && value <= most
}

func TestCounterAgainstAllSums(t *testing.T) {
	found := map[verdict.Status]int{}
	for seed := range effort.Of(200, 2000, 20_000) {
		random := rand.New(rand.NewPCG(uint64(seed), 2))
		history := make(History, 2+random.IntN(6))
		want := verdict.Holds
		for i := range history {
			at := int64(random.IntN(20))
			history[i] = Operation{
				ID: i + 1, Session: uint64(i), Kind: Txn, Invoke: at, Return: at + int64(random.IntN(8)),
				Outcome: []Outcome{OK, OK, OK, Info, Fail}[random.IntN(5)], MicroOps: []MicroOp{{In: fmt.Sprint(random.IntN(6) - 1)}},
			}
		}
		read := &history[0]
		value := random.IntN(9)
		read.Outcome, read.MicroOps = OK, []MicroOp{{Read: true, Out: []string{fmt.Sprint(value)}}}
		if !isPossibleSum(history, read, value) {
			want = verdict.Violated
		}
		result, err := Check(context.Background(), history, mustModel("counter"), Options{})
		if err != nil || result.Status != want {
			t.Fatalf("seed %d: %s, %v, expected %s: %s\n%s", seed, result.Status, err, want, render.English(result.Explanation), formatTxns(history))
		}
		if found[want]++; want == verdict.Violated {
			small, err := Check(context.Background(), result.Counterexample, mustModel("counter"), Options{})
			if err != nil || small.Status != verdict.Violated {
				t.Fatalf("seed %d: the counterexample does not prove it: %v\n%s", seed, err, formatTxns(result.Counterexample))
			}
		}
	}
	if found[verdict.Holds] < 50 || found[verdict.Violated] < 50 {
		t.Errorf("%v", found)
	}
}

func TestBank(t *testing.T) {
	balances := func(id int, balances ...string) Operation {
		op := txn(id, int64(id))
		for i, balance := range balances {
			step := MicroOp{Key: fmt.Sprint(i), Read: true}
			if balance != "" {
				step.Out = []string{balance}
			}
			op.MicroOps = append(op.MicroOps, step)
		}
		return op
	}
	moved := Operation{ID: 9, Kind: Transfer, Key: "0", To: "1", Amount: 3, Outcome: OK, Swapped: true}
	for name, test := range map[string]struct {
		history   History
		want      verdict.Status
		messageID string
	}{
		"constant":     {History{balances(1, "10", "0"), moved, balances(2, "7", "3")}, verdict.Holds, ""},
		"money lost":   {History{balances(1, "10", "0"), moved, balances(2, "7", "0")}, verdict.Violated, "history.bank.reads-differ"},
		"below zero":   {History{balances(1, "12", "-2")}, verdict.Violated, "history.bank.negative-balance"},
		"no balance":   {History{balances(1, "10", "")}, verdict.Violated, "history.bank.missing-balance"},
		"account gone": {History{balances(1, "10", "0"), balances(2, "10")}, verdict.Violated, "history.bank.reads-differ"},
	} {
		result, err := Check(context.Background(), test.history, mustModel("bank"), Options{})
		if err != nil || result.Status != test.want || result.Explanation.ID != test.messageID {
			t.Errorf("%s: %s, %v: %s", name, result.Status, err, render.English(result.Explanation))
		}
	}
}

// TestBoundsOfTransactions checks that the status is Unknown if the step limit is reached or the
// context is done.
func TestBoundsOfTransactions(t *testing.T) {
	over, cancel := context.WithCancel(context.Background())
	cancel()
	blind := History{ // of x only real time can tell the order
		txn(1, 1, writes("x", "1")), txn(2, 1, writes("x", "2")), txn(3, 1, writes("x", "3")), txn(4, 2, reads("x", "1")), txn(5, 2, reads("x", "2")),
	}
	counted := History{txn(1, 1, writes("", "1")), txn(2, 30, reads("", "1")), txn(3, 60, reads("", "1"))}
	for _, test := range []struct {
		model   Model
		history History
	}{{RWRegister(), blind}, {mustModel("counter"), counted}} {
		for _, bound := range []struct {
			ctx   context.Context
			steps int
			want  verdict.Status
		}{{context.Background(), 0, verdict.Holds}, {context.Background(), 1, verdict.Unknown}, {over, 0, verdict.Unknown}} {
			result, err := Check(bound.ctx, test.history, test.model, Options{MaxSteps: bound.steps})
			if err != nil || result.Status != bound.want || result.Explanation.IsZero() != (bound.want == verdict.Holds) {
				t.Errorf("%s with %d steps: %s, %v: %s", test.model.Name, bound.steps, result.Status, err, render.English(result.Explanation))
			}
		}
	}
}
