package history

import (
	"runtime"
	"strconv"
	"testing"

	"quorumlab/checker/verdict"
)

// TestManyReadersOfManyWrites checks n writes followed by many reads that miss them all or, in a set,
// see them all. The check must not allocate memory for each pair of a read and a write.
func TestManyReadersOfManyWrites(t *testing.T) {
	const n, bytesMax = 2000, 30_000_000 // The edges alone would take 32 MB for each graph.
	var all []string
	for i := range n {
		all = append(all, strconv.Itoa(i))
	}
	for _, c := range []struct {
		model Model
		read  []string
		want  Anomaly
	}{
		{ListAppend(), nil, gSingle + realtimeSuffix},
		{RWRegister(), nil, gSingle + realtimeSuffix},
		{mustModel("set"), nil, gSingle + realtimeSuffix},
		{mustModel("set"), all, ""},
	} {
		var history History
		for i := range 2 * n {
			step := MicroOp{Key: "x", Read: true, Out: c.read}
			if i < n {
				step = MicroOp{Key: "x", In: all[i]}
			}
			history = append(history, Operation{
				ID: i + 1, Session: uint64(i), Kind: Txn, Outcome: OK, Invoke: int64(2 * i), Return: int64(2*i + 1), MicroOps: []MicroOp{step},
			})
		}
		if c.read != nil {
			history = history[:n+n/10] // These reads are large themselves.
		}
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		result := checkWith(t, history, c.model, Options{Level: "strict-serializable"})
		runtime.ReadMemStats(&after)
		if bytes := after.TotalAlloc - before.TotalAlloc; bytes > bytesMax {
			t.Errorf("%s: the check allocated %d bytes", c.model.Name, bytes)
		}
		strict := levelOf(&result, "strict-serializable")
		if strict.Anomaly != c.want || len(strict.Cycle) > 2 || levelOf(&result, SessionSerializable).Status != verdict.Holds {
			t.Errorf("%s: the anomaly is %q with the cycle %v, want %q only in real time", c.model.Name, strict.Anomaly, strict.Cycle, c.want)
		}
	}
}
