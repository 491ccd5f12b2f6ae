package history

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"quorumlab/checker/effort"
	"quorumlab/checker/verdict"
	"quorumlab/sim/render"
)

// simulatedStore describes a database, and the load from which generate makes a history.
type simulatedStore struct {
	model Model
	// level is the strictest level that the database provides: "strict-serializable",
	// "strong-snapshot-isolation" or "read-committed".
	level string
	// clients is the number of concurrent transactions, and keys the number of keys in use. A key is
	// replaced by a new one after writesPerKey writes, as in Elle.
	clients, keys, writesPerKey int
}

// runningTxn is a transaction that a client of a simulatedStore has invoked.
type runningTxn struct {
	Operation
	// phase counts the steps so far: invocation, snapshot, commit.
	phase int
	// snapshot holds the length that the list of each micro-operation's key had at the snapshot.
	snapshot []int
}

// generate returns a history of n transactions, of which one in 50 has an unknown outcome.
func (s simulatedStore) generate(n int, random *rand.Rand) History {
	history := make(History, 0, n+s.clients)
	lists, running := map[string][]string{}, make([]runningTxn, s.clients)
	keys, counts := make([]string, s.keys), make([]int, s.keys)
	for now, id := int64(1), 0; len(history) < n || slices.ContainsFunc(running, func(r runningTxn) bool { return r.phase > 0 }); now++ {
		client := random.IntN(s.clients)
		txn := &running[client]
		switch txn.phase++; {
		case txn.phase == 1 && id == n:
			txn.phase = 0
		case txn.phase == 1:
			id++
			txn.Operation = Operation{ID: id, Session: uint64(client), Kind: Txn, Outcome: OK, Invoke: now, MicroOps: make([]MicroOp, 1+random.IntN(4))}
			for i := range txn.MicroOps {
				k := random.IntN(s.keys)
				if keys[k] == "" || counts[k] == s.writesPerKey {
					keys[k], counts[k] = fmt.Sprint(id, ".", i), 0
				}
				if txn.MicroOps[i] = (MicroOp{Key: keys[k], Read: true}); random.IntN(2) == 0 {
					counts[k]++
					txn.MicroOps[i] = MicroOp{Key: keys[k], In: strconv.Itoa(counts[k])}
				}
			}
		case txn.phase == 2:
			for _, step := range txn.MicroOps {
				txn.snapshot = append(txn.snapshot, len(lists[step.Key]))
			}
		case txn.phase == 3:
			s.commit(txn, lists, random)
		default:
			txn.Return = now
			history, *txn = append(history, txn.Operation), runningTxn{}
		}
	}
	return sortByInvocation(history)
}

// commit executes a transaction on the lists, which hold all values that each key has had.
func (s simulatedStore) commit(txn *runningTxn, lists map[string][]string, random *rand.Rand) {
	for i, step := range txn.MicroOps {
		if s.level == "strong-snapshot-isolation" && !step.Read && len(lists[step.Key]) > txn.snapshot[i] {
			txn.Outcome = Fail
			return
		}
	}
	if random.IntN(50) == 0 {
		if txn.Outcome = Info; random.IntN(2) == 0 {
			return
		}
	}
	for i := range txn.MicroOps {
		step := &txn.MicroOps[i]
		if !step.Read {
			lists[step.Key] = append(lists[step.Key], step.In)
			continue
		}
		list := lists[step.Key]
		hasWritten := slices.ContainsFunc(txn.MicroOps[:i], func(m MicroOp) bool { return !m.Read && m.Key == step.Key })
		if !hasWritten && (s.level == "strong-snapshot-isolation" || s.level == "read-committed" && random.IntN(2) == 0) {
			list = list[:txn.snapshot[i]]
		}
		if s.model.Name != "append" {
			list = list[max(0, len(list)-1):]
		}
		if txn.Outcome == OK {
			step.Out = list
		}
	}
}

// withStaleTxn adds a transaction in the middle of a history that repeats an earlier read of a key
// that has been overwritten since.
func withStaleTxn(history History) History {
	for i := len(history) / 2; ; i++ {
		step := history[i].MicroOps[0]
		if len(step.Out) == 0 {
			continue
		}
		for _, later := range history[i:min(i+200, len(history))] {
			if w := later.MicroOps[0]; later.Outcome == OK && later.Invoke > history[i].Return && !w.Read && w.Key == step.Key {
				stale := txn(len(history)+1, later.Return+1, step)
				return append(slices.Clip(history), stale)
			}
		}
	}
}

// TestLargeHistories checks that long histories are decided at every level, although the reads of
// registers do not reveal the order of the writes.
func TestLargeHistories(t *testing.T) {
	for _, model := range []Model{ListAppend(), RWRegister()} {
		for _, level := range []string{"strict-serializable", "strong-snapshot-isolation", "read-committed"} {
			store := simulatedStore{model: model, level: level, clients: 10, keys: 5, writesPerKey: 32}
			history := store.generate(effort.Of(1000, 3000, 100_000), rand.New(rand.NewPCG(1, 1)))
			provided, _ := LevelByName(strings.Replace(level, "read-committed", "strong-read-committed", 1)) // Each store respects real time.
			for _, got := range checkWith(t, history, model, Options{}).Levels {
				want := verdict.Violated
				if got.Level == provided.Name || slices.Contains(provided.Implies, got.Level) {
					want = verdict.Holds
				}
				if got.Status != want {
					t.Errorf("%s, %s store: %s is %s: %s", model.Name, level, got.Level, got.Status, render.English(got.Explanation))
				}
			}
			if level != "strict-serializable" {
				continue
			}
			result := checkWith(t, withStaleTxn(history), model, Options{})
			if result.Status != verdict.Violated || result.IsSummarized() || levelOf(&result, SessionSerializable).Status != verdict.Holds {
				t.Errorf("%s with a stale read is %s: %s", model.Name, result.Status, render.English(result.Explanation))
			}
		}
	}
}

// TestIsolationStopsInEveryPhase cancels a check at each report of progress in turn. No level may get
// a wrong verdict, and the check may not go on to another phase.
func TestIsolationStopsInEveryPhase(t *testing.T) {
	store := simulatedStore{model: RWRegister(), level: "strong-snapshot-isolation", clients: 10, keys: 5, writesPerKey: 32}
	history := store.generate(500, rand.New(rand.NewPCG(1, 1)))
	total := 0
	full := checkWith(t, history, store.model, Options{Progress: func(string, int, int) { total++ }})
	for stopAt := range total {
		ctx, cancel := context.WithCancel(context.Background())
		calls := 0
		result, err := Check(ctx, history, store.model, Options{Progress: func(string, int, int) {
			if calls++; calls > stopAt {
				cancel()
			}
		}})
		cancel()
		if err != nil || levelOf(&result, "snapshot-isolation").Status != verdict.Unknown {
			t.Errorf("the check went on after report %d of %d: %v", stopAt, total, err)
		}
		for i, level := range result.Levels {
			if level.Status != verdict.Unknown && level.Status != full.Levels[i].Status {
				t.Errorf("after report %d, %s is %s", stopAt, level.Level, level.Status)
			}
		}
	}
}

// BenchmarkIsolation checks all levels at three sizes. peak-MB includes the history.
func BenchmarkIsolation(b *testing.B) {
	for _, test := range []struct {
		name  string
		store simulatedStore
	}{
		{"append", simulatedStore{ListAppend(), "strict-serializable", 20, 10, 32}},
		{"append-stale", simulatedStore{ListAppend(), "strict-serializable", 20, 10, 32}},
		{"append-snapshot", simulatedStore{ListAppend(), "strong-snapshot-isolation", 20, 10, 32}},
		{"append-committed", simulatedStore{ListAppend(), "read-committed", 20, 10, 32}},
		{"register", simulatedStore{RWRegister(), "strict-serializable", 20, 10, 32}},
		{"register-stale", simulatedStore{RWRegister(), "strict-serializable", 20, 10, 32}},
		{"register-hot", simulatedStore{RWRegister(), "strict-serializable", 20, 5, 1 << 30}},
		{"register-crowded", simulatedStore{RWRegister(), "strict-serializable", 50, 20, 1 << 30}},
		{"register-snapshot", simulatedStore{RWRegister(), "strong-snapshot-isolation", 20, 10, 32}},
		{"register-committed", simulatedStore{RWRegister(), "read-committed", 20, 10, 32}},
	} {
		for _, n := range effort.HistorySizes() {
			b.Run(fmt.Sprint(test.name, "/", n), func(b *testing.B) {
				history := test.store.generate(n, rand.New(rand.NewPCG(1, 1)))
				if test.name == "append-stale" || test.name == "register-stale" {
					history = withStaleTxn(history)
				}
				undecided := 0
				defer effort.MeasurePeakMemory(b)()
				for b.Loop() {
					levels := checkWith(b, history, test.store.model, Options{}).Levels
					undecided = len(slices.DeleteFunc(levels, func(l LevelResult) bool { return l.Status != verdict.Unknown }))
				}
				b.ReportMetric(float64(undecided), "unknown-levels")
			})
		}
	}
}
