package history

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"quorumlab/checker/effort"
	"quorumlab/checker/verdict"
	"quorumlab/sim/render"
)

// This file defines the levels between read committed and serializable without cycles, and compares
// the check with all definitions.

// apply executes one micro-operation of a transaction on a state, and reports whether a read
// returned what the history says.
func (o *isolationOracle) apply(state map[string][]string, txn int, step MicroOp) bool {
	switch {
	case step.Read:
		return o.txns[txn].Outcome != OK || slices.Equal(step.Out, state[step.Key])
	case o.lists:
		state[step.Key] = append(slices.Clip(state[step.Key]), step.In)
	default:
		state[step.Key] = []string{step.In}
	}
	return true
}

// readsFit reports whether a transaction's reads are right if it starts from the writes of the
// visible transactions, applied in the given order.
func (o *isolationOracle) readsFit(txn int, visible []int) bool {
	state := map[string][]string{}
	for _, other := range visible {
		for _, step := range o.txns[other].MicroOps {
			if !step.Read && o.readsKey(txn, step.Key) {
				o.apply(state, other, step)
			}
		}
	}
	return !slices.ContainsFunc(o.txns[txn].MicroOps, func(step MicroOp) bool { return !o.apply(state, txn, step) })
}

// readsKey reports whether a transaction reads the key.
func (o *isolationOracle) readsKey(txn int, key string) bool {
	return slices.ContainsFunc(o.txns[txn].MicroOps, func(step MicroOp) bool { return step.Read && step.Key == key })
}

// writesKey reports whether a transaction writes the key.
func (o *isolationOracle) writesKey(txn int, key string) bool {
	return slices.ContainsFunc(o.txns[txn].MicroOps, func(step MicroOp) bool { return !step.Read && step.Key == key })
}

// conflicts reports whether two transactions write the same key.
func (o *isolationOracle) conflicts(txn, other int) bool {
	return slices.ContainsFunc(o.txns[txn].MicroOps, func(step MicroOp) bool { return !step.Read && o.writesKey(other, step.Key) })
}

// hasCommitOrder reports whether the remaining transactions can commit after those in commits, if
// each single read may return the state after any number of the earlier commits, but not too few. In
// cursor stability (Berenson et al.), the cursor stays on an item that the transaction will write, so
// nobody else commits a write of it after the read. In monotonic atomic view (Bailis et al., 2013), a
// read includes the writes of all transactions of which an earlier read returned a write.
func (o *isolationOracle) hasCommitOrder(commits []int, level string) bool {
	isLeft := false
	for txn := range o.txns {
		if slices.Contains(commits, txn) || !o.committed[txn] {
			continue
		}
		isLeft = true
		fits, observed := true, map[int]bool{}
		for at, step := range o.txns[txn].MicroOps {
			if !step.Read {
				continue
			}
			mustSee := func(other int) bool {
				if level == "cursor-stability" {
					return o.writesKey(other, step.Key) && o.writesKey(txn, step.Key)
				}
				return o.writesKey(other, step.Key) && observed[other]
			}
			fits = fits && o.readFitsSomePrefix(txn, at, commits, mustSee)
			for _, text := range step.Out {
				w, _ := o.writeOf(step.Key, text)
				observed[w.txn] = true
			}
		}
		if fits && (!o.lists || o.readsArePrefixes(txn, commits)) && o.hasCommitOrder(append(slices.Clip(commits), txn), level) {
			return true
		}
	}
	return !isLeft
}

// readFitsSomePrefix reports whether the read with the index at is right after a prefix of the
// commits that has all which it must see, and after its own transaction's earlier writes.
func (o *isolationOracle) readFitsSomePrefix(txn, at int, commits []int, mustSee func(int) bool) bool {
	steps, state := o.txns[txn].MicroOps, map[string][]string{}
	for n := 0; ; n++ {
		own := maps.Clone(state)
		for _, step := range steps[:at] {
			o.apply(own, txn, step)
		}
		if !slices.ContainsFunc(commits[n:], mustSee) && o.apply(own, txn, steps[at]) {
			return true
		}
		if n == len(commits) {
			return false
		}
		for _, step := range o.txns[commits[n]].MicroOps {
			o.apply(state, commits[n], step)
		}
	}
}

// hasSnapshotRun reports whether the remaining transactions can commit after those in commits under
// the rules of Berenson et al. (1995): each reads the commits up to its start, and none that wrote
// one of its keys commits between its start and its commit. In the strong variants (Daudjee and
// Salem, 2006) it starts after the commits of those that returned before it was invoked.
func (o *isolationOracle) hasSnapshotRun(done []bool, commits []int, level string) bool {
	mustSee := func(txn, other int) bool {
		a, b := &o.txns[other], &o.txns[txn]
		counts := level == "strong-snapshot-isolation" || level == "strong-session-snapshot-isolation" && a.Session == b.Session
		return counts && a.Outcome == OK && a.Return < b.Invoke
	}
	isLeft := false
	for txn := range o.txns {
		if done[txn] || !o.committed[txn] {
			continue
		}
		isLeft = true
		canStart := false
		for start := range len(commits) + 1 {
			fits := !slices.ContainsFunc(commits[start:], func(other int) bool { return o.conflicts(txn, other) })
			for other := range o.txns {
				fits = fits && (!mustSee(txn, other) || slices.Contains(commits[:start], other))
			}
			canStart = canStart || fits && o.readsFit(txn, commits[:start])
		}
		done[txn] = true
		if canStart && o.hasSnapshotRun(done, append(slices.Clip(commits), txn), level) {
			return true
		}
		done[txn] = false
	}
	return !isLeft
}

// hasAbstractExecution reports whether the arbitration order can be completed, with a set of visible
// earlier transactions for each, so that the axioms INT and EXT of Cerone, Bernardi and Gotsman
// (2015) hold. Causal consistency adds TRANSVIS, and parallel snapshot isolation also NOCONFLICT. With the
// axiom SESSION, a transaction sees the earlier ones of its session; that gives the levels of Biswas and Enea. A
// list has a single order of appends, so a transaction that reads it sees a prefix of its writers.
func (o *isolationOracle) hasAbstractExecution(order []int, visible [][]int, level string) bool {
	isTransitive, hasSessions := !strings.HasPrefix(level, "read-atomic"), level == "read-atomic" || level == "causal"
	isLeft := false
	for txn := range o.txns {
		if slices.Contains(order, txn) || !o.committed[txn] {
			continue
		}
		isLeft = true
		if o.lists && !o.readsArePrefixes(txn, order) {
			continue
		}
		for subset := range 1 << len(order) {
			seen := make([]int, 0, len(order))
			for i, other := range order {
				if subset>>i&1 != 0 {
					seen = append(seen, other)
				}
			}
			misses := func(other int) bool { return !slices.Contains(seen, other) }
			if hasSessions && o.missesOwnSession(txn, seen) {
				continue
			}
			missesConflict := func(other int) bool { return misses(other) && o.conflicts(txn, other) }
			if level == "parallel-snapshot-isolation" && slices.ContainsFunc(order, missesConflict) {
				continue
			}
			if isTransitive && slices.ContainsFunc(seen, func(other int) bool { return slices.ContainsFunc(visible[other], misses) }) ||
				!o.readsFit(txn, seen) {
				continue
			}
			if visible[txn] = seen; o.hasAbstractExecution(append(slices.Clip(order), txn), visible, level) {
				return true
			}
			if !isTransitive {
				break // What a transaction sees does not matter to the others.
			}
		}
	}
	return !isLeft
}

// missesOwnSession reports whether a transaction that has succeeded before txn in its session is not among those that txn sees.
func (o *isolationOracle) missesOwnSession(txn int, seen []int) bool {
	for other, a := range o.txns {
		if b := &o.txns[txn]; a.Session == b.Session && a.Outcome == OK && a.Return < b.Invoke && !slices.Contains(seen, other) {
			return true
		}
	}
	return false
}

// readsArePrefixes reports whether each list that a transaction read is a prefix of the list that
// the earlier transactions and then the transaction itself made.
func (o *isolationOracle) readsArePrefixes(txn int, earlier []int) bool {
	state := map[string][]string{}
	for _, other := range append(slices.Clip(earlier), txn) {
		for _, step := range o.txns[other].MicroOps {
			o.apply(state, other, step)
		}
	}
	return !slices.ContainsFunc(o.txns[txn].MicroOps, func(step MicroOp) bool {
		return len(step.Out) > len(state[step.Key]) || !slices.Equal(step.Out, state[step.Key][:len(step.Out)])
	})
}

// hasLockingRun reports whether the micro-operations can be interleaved if every transaction holds
// its read and write locks on items until it commits, which is repeatable read in Berenson et al.
func (o *isolationOracle) hasLockingRun() bool {
	next := make([]int, len(o.txns)) // the number of executed micro-operations of each transaction
	hasFailed := map[string]bool{}
	isRunning := func(txn int) bool { return o.committed[txn] && next[txn] < len(o.txns[txn].MicroOps) }
	var run func(state map[string][]string) bool
	run = func(state map[string][]string) bool {
		name, isLeft := fmt.Sprint(next, state), false
		for txn := range o.txns {
			if isLeft = isLeft || isRunning(txn); !isRunning(txn) || hasFailed[name] {
				continue
			}
			step, isBlocked := o.txns[txn].MicroOps[next[txn]], false
			for other := range o.txns {
				isBlocked = isBlocked || other != txn && isRunning(other) && slices.ContainsFunc(o.txns[other].MicroOps[:next[other]],
					func(held MicroOp) bool { return held.Key == step.Key && (!held.Read || !step.Read) })
			}
			if after := maps.Clone(state); !isBlocked && o.apply(after, txn, step) {
				if next[txn]++; run(after) {
					return true
				}
				next[txn]--
			}
		}
		hasFailed[name] = true
		return !isLeft
	}
	return run(map[string][]string{})
}

// drawReplicated generates a history in which each transaction sees a random subset of the earlier
// ones. Such histories separate the levels from read atomic to snapshot isolation.
func drawReplicated(random *rand.Rand, lists bool) History {
	history := make(History, 3+random.IntN(4))
	o := &isolationOracle{txns: history, lists: lists}
	numKeys := 2 + random.IntN(3)
	for i := range history {
		at := int64(4 * i)
		history[i] = Operation{ID: i + 1, Session: random.Uint64N(3), Kind: Txn, Outcome: OK, Invoke: at - random.Int64N(9), Return: at + random.Int64N(9)}
		state := map[string][]string{}
		for other := range i {
			if random.IntN(3) > 0 {
				for _, step := range history[other].MicroOps {
					o.apply(state, other, step)
				}
			}
		}
		for n := range 1 + random.IntN(3) {
			step := MicroOp{Key: fmt.Sprint("k", random.IntN(numKeys)), In: fmt.Sprint(i+1, "-", n)}
			if random.IntN(len(history)+1) <= i {
				step = MicroOp{Key: step.Key, Read: true, Out: state[step.Key]}
			}
			o.apply(state, i, step)
			history[i].MicroOps = append(history[i].MicroOps, step)
		}
	}
	return history
}

var oracleHistories = flag.Int("histories", 0, "the number of random histories that are compared with an oracle")

// TestIsolationAgainstDefinitions compares the check with the definition of each level. It also
// checks that the excerpt of a violation is one too.
func TestIsolationAgainstDefinitions(t *testing.T) {
	for _, model := range []Model{ListAppend(), RWRegister(), mustModel("set")} {
		t.Run(model.Name, func(t *testing.T) {
			levels := Levels()
			held, violated := make([]int, len(levels)), make([]int, len(levels))
			for seed := range cmp.Or(*oracleHistories, effort.Of(300, 1200, 20_000)) {
				random := rand.New(rand.NewPCG(uint64(seed), 1))
				oracle := &isolationOracle{lists: model.Name == "append"}
				history := drawn(random, oracle.lists)
				if seed%2 == 1 {
					history = drawReplicated(random, oracle.lists)
				}
				if oracle.txns = history; model.Name == "set" {
					history = drawSetHistory(random)
					oracle.txns = asRegisters(history)
				}
				options := Options{Clock: LineNumbers, Level: levels[seed/2%len(levels)].Name, CountsAnomalies: seed%7 == 0}
				result := checkWith(t, history, model, options)
				for i, level := range result.Levels {
					want, counts := verdict.Violated, violated
					if oracle.satisfies(level.Level) {
						want, counts = verdict.Holds, held
					}
					for j, other := range levels {
						if other.forbids(g1a, level.Anomaly) && result.Levels[j].Status == verdict.Holds {
							t.Fatalf("seed %d: %s holds, although %s has %s\n%s", seed, other.Name, level.Level, level.Anomaly, formatTxns(history))
						}
					}
					if counts[i]++; level.Status != want {
						t.Fatalf("seed %d: %s is %s, by definition %s: %s\n%s", seed, level.Level, level.Status, want, render.English(level.Explanation), formatTxns(history))
					}
				}
				if result.Status == verdict.Violated && checkWith(t, result.Excerpt(history), model, options).Status != verdict.Violated {
					t.Fatalf("seed %d: the excerpt satisfies %s: %s\n%s", seed, options.Level, render.English(result.Explanation), formatTxns(history))
				}
			}
			for i, level := range levels {
				if !testing.Short() && model.Name != "set" && min(held[i], violated[i]) < 20 {
					t.Errorf("too few histories on one side of %s", level.Name)
				}
				t.Logf("%s: %d hold, %d are violated", level.Name, held[i], violated[i])
			}
		})
	}
}

func checkWith(t testing.TB, history History, model Model, options Options) Result {
	t.Helper()
	result, err := Check(context.Background(), history, model, options)
	if err != nil {
		t.Fatal(err)
	}
	return result
}
