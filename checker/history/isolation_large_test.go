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

// serializableHistory generates n transactions on registers, each of which takes effect atomically
// between its invocation and its return.
func serializableHistory(n int, random *rand.Rand) History {
	history := make(History, n)
	state := map[string][]string{}
	for i := range history {
		at := int64(100 * i)
		op := Operation{ID: i + 1, Session: uint64(i % 20), Kind: Txn, Outcome: OK, Invoke: at - random.Int64N(1000), Return: at + random.Int64N(1000)}
		if random.IntN(50) == 0 {
			op.Outcome, op.Return = Info, Never
		}
		for step := range 1 + random.IntN(4) {
			key := fmt.Sprint("k", i/300*5+random.IntN(5))
			if random.IntN(2) == 0 {
				s := MicroOp{Key: key, Read: true}
				if op.Outcome == OK {
					s.Out = state[key]
				}
				op.MicroOps = append(op.MicroOps, s)
			} else {
				text := fmt.Sprint(i, ".", step)
				op.MicroOps = append(op.MicroOps, MicroOp{Key: key, In: text})
				state[key] = []string{text}
			}
		}
		history[i] = op
	}
	return history
}

// TestLargeRegisters checks that long histories of register transactions are decided, with and
// without an anomaly, although their reads do not reveal the order of writes.
func TestLargeRegisters(t *testing.T) {
	n := effort.Of(500, 2000, 10_000)
	good := serializableHistory(n, rand.New(rand.NewPCG(1, 1)))
	half := int64(100 * n / 2)
	wrong := func(steps ...[]MicroOp) History {
		history := good[:n:n]
		for i, s := range steps {
			history = append(history, Operation{ID: n + i + 1, Session: uint64(30 + i), Kind: Txn, Outcome: OK, Invoke: half, Return: half + 50, MicroOps: s})
		}
		return history
	}
	for _, test := range []struct {
		name    string
		history History
		weakest int // level that is violated
	}{
		{"sound", good, strictSerializable + 1},
		{"write skew", wrong([]MicroOp{reads("a"), writes("b", "1")}, []MicroOp{reads("b"), writes("a", "1")}), serializable},
		{"lost update", wrong([]MicroOp{reads("a"), writes("a", "1")}, []MicroOp{reads("a"), writes("a", "2")}), consistentView},
	} {
		result, err := Check(context.Background(), test.history, RWRegister(), Options{})
		if err != nil {
			t.Fatal(err)
		}
		for i, level := range result.Levels {
			want := verdict.Holds
			if i >= test.weakest {
				want = verdict.Violated
			}
			if level.Status != want {
				t.Errorf("%s: %s is %s: %s", test.name, level.Level, level.Status, render.English(level.Explanation))
			}
		}
	}
}
