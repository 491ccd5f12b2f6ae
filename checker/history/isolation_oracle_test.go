package history

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
)

// isolationOracle checks isolation levels by their definitions. It tries every outcome of the
// indeterminate transactions, and every order of the transactions or of each key's versions.
type isolationOracle struct {
	txns  History
	lists bool
	// committed are those that happened in the case that is being tried.
	committed []bool
}

// satisfies reports whether the history satisfies a level for some outcome of its indeterminate
// transactions.
func (o *isolationOracle) satisfies(level string) bool {
	o.committed = make([]bool, len(o.txns))
	return o.fates(0, level)
}

func (o *isolationOracle) fates(at int, level string) bool {
	if at == len(o.txns) {
		switch level {
		case "serializable", "strict-serializable", SessionSerializable:
			return o.hasSerialOrder(make([]bool, len(o.txns)), map[string][]string{}, level)
		case "repeatable-read":
			return o.hasLockingRun()
		case "snapshot-isolation", "strong-session-snapshot-isolation", "strong-snapshot-isolation":
			return o.hasSnapshotRun(make([]bool, len(o.txns)), nil, level)
		case "read-atomic", "causal", "read-atomic-cerone", "causal-cerone", "parallel-snapshot-isolation":
			return o.hasAbstractExecution(nil, make([][]int, len(o.txns)), level)
		case "cursor-stability", "monotonic-atomic-view":
			return o.hasCommitOrder(nil, level)
		}
		isValid := func(orders map[string][]writeRef) bool { return o.graphSatisfies(orders, level) }
		return o.readsArePossible(strings.TrimPrefix(strings.TrimPrefix(level, "strong-"), "session-")) && o.tryVersionOrders(o.keys(), map[string][]writeRef{}, isValid)
	}
	o.committed[at] = false
	if o.txns[at].Outcome != OK && o.fates(at+1, level) {
		return true
	}
	o.committed[at] = true
	return o.txns[at].Outcome != Fail && o.fates(at+1, level)
}

// hasSerialOrder reports whether the remaining committed transactions can run one after another so
// that every read returns the current state (Bernstein et al.; with real time, Herlihy and Wing).
func (o *isolationOracle) hasSerialOrder(done []bool, state map[string][]string, level string) bool {
	left := false
	for at := range o.txns {
		if done[at] || !o.committed[at] {
			continue
		}
		left = true
		t := &o.txns[at]
		if o.laterThanAnother(at, done, level) {
			continue
		}
		after := map[string][]string{}
		for key, list := range state {
			after[key] = list
		}
		fits := true
		for _, step := range t.MicroOps {
			switch {
			case step.Read:
				fits = fits && (t.Outcome != OK || slices.Equal(step.Out, after[step.Key]))
			case o.lists:
				after[step.Key] = append(slices.Clip(after[step.Key]), step.In)
			default:
				after[step.Key] = []string{step.In}
			}
		}
		if fits {
			done[at] = true
			if o.hasSerialOrder(done, after, level) {
				return true
			}
			done[at] = false
		}
	}
	return !left
}

func (o *isolationOracle) laterThanAnother(at int, done []bool, level string) bool {
	for i := range o.txns {
		counts := level == "strict-serializable" || level == SessionSerializable && o.txns[i].Session == o.txns[at].Session
		if counts && !done[i] && o.committed[i] && o.txns[i].Outcome == OK && o.txns[i].Return < o.txns[at].Invoke {
			return true
		}
	}
	return false
}

// writeRef identifies a write by its transaction and its position in that transaction.
type writeRef struct{ txn, step int }

func (o *isolationOracle) keys() []string {
	seen := map[string]bool{}
	var keys []string
	for i := range o.txns {
		for _, step := range o.txns[i].MicroOps {
			if !seen[step.Key] {
				seen[step.Key] = true
				keys = append(keys, step.Key)
			}
		}
	}
	return keys
}

func (o *isolationOracle) writeOf(key, text string) (writeRef, bool) {
	for i := range o.txns {
		for at, step := range o.txns[i].MicroOps {
			if !step.Read && step.Key == key && step.In == text {
				return writeRef{i, at}, true
			}
		}
	}
	return writeRef{}, false
}

func (o *isolationOracle) isFinal(w writeRef) bool {
	steps := o.txns[w.txn].MicroOps
	return !slices.ContainsFunc(steps[w.step+1:], func(s MicroOp) bool { return !s.Read && s.Key == steps[w.step].Key })
}

// readsArePossible reports whether the level allows each read taken by itself. No level allows
// garbage or a missed own write. Read committed also forbids aborted, intermediate and future
// reads.
func (o *isolationOracle) readsArePossible(level string) bool {
	for i := range o.txns {
		if o.txns[i].Outcome != OK {
			continue
		}
		for at, step := range o.txns[i].MicroOps {
			if !step.Read {
				continue
			}
			own := writeRef{-1, -1}
			for before := range at {
				if s := o.txns[i].MicroOps[before]; !s.Read && s.Key == step.Key {
					own = writeRef{i, before}
				}
			}
			last := writeRef{-1, -1}
			for n, text := range step.Out {
				w, written := o.writeOf(step.Key, text)
				if !written || slices.Contains(step.Out[:n], text) {
					return false
				}
				last = w
				if level != "read-uncommitted" && (!o.committed[w.txn] || w.txn == i && w.step > at) {
					return false
				}
			}
			if own.txn >= 0 && last != own {
				return false
			}
			if level != "read-uncommitted" && last.txn >= 0 && last.txn != i && !o.isFinal(last) {
				return false
			}
		}
	}
	return true
}

// tryVersionOrders tries every order of each key's committed writes that agrees with the reads and
// with the order within each transaction, and reports whether one is valid.
func (o *isolationOracle) tryVersionOrders(keys []string, orders map[string][]writeRef, isValid func(map[string][]writeRef) bool) bool {
	if len(keys) == 0 {
		return isValid(orders)
	}
	key := keys[0]
	var writes []writeRef
	for i := range o.txns {
		for at, step := range o.txns[i].MicroOps {
			if w := (writeRef{i, at}); o.committed[i] && !step.Read && step.Key == key && (o.lists || o.isFinal(w)) {
				writes = append(writes, w)
			}
		}
	}
	lists := o.committedLists(key)
	if slices.ContainsFunc(lists, func(list []writeRef) bool { return len(list) > len(writes) }) {
		return false
	}
	var try func(order, rest []writeRef) bool
	try = func(order, rest []writeRef) bool {
		if len(rest) == 0 {
			orders[key] = order
			return o.tryVersionOrders(keys[1:], orders, isValid)
		}
		for at, w := range rest {
			if slices.ContainsFunc(rest[:at], func(earlier writeRef) bool { return earlier.txn == w.txn }) ||
				slices.ContainsFunc(lists, func(list []writeRef) bool { return len(list) > len(order) && list[len(order)] != w }) {
				continue
			}
			if try(append(slices.Clip(order), w), slices.Delete(slices.Clone(rest), at, at+1)) {
				return true
			}
		}
		return false
	}
	return try(nil, writes)
}

// committedLists returns the results of the reads of a list without their uncommitted elements.
// Each must be a prefix of the version order.
func (o *isolationOracle) committedLists(key string) [][]writeRef {
	var lists [][]writeRef
	for i := range o.txns {
		for _, step := range o.txns[i].MicroOps {
			if o.txns[i].Outcome != OK || !o.lists || !step.Read || step.Key != key {
				continue
			}
			var list []writeRef
			for _, text := range step.Out {
				if w, _ := o.writeOf(key, text); o.committed[w.txn] {
					list = append(list, w)
				}
			}
			lists = append(lists, list)
		}
	}
	return lists
}

// graphSatisfies builds Adya's direct serialization graph, and reports whether it is free of the
// cycles that the level forbids.
func (o *isolationOracle) graphSatisfies(orders map[string][]writeRef, level string) bool {
	n := len(o.txns)
	depends, anti := make([][]bool, n), make([][]bool, n)
	for i := range n {
		depends[i], anti[i] = make([]bool, n), make([]bool, n)
	}
	for _, order := range orders {
		for at := 1; at < len(order); at++ {
			depends[order[at-1].txn][order[at].txn] = true
		}
	}
	for i := range o.txns {
		for _, step := range o.txns[i].MicroOps {
			if o.txns[i].Outcome != OK || !step.Read || strings.HasSuffix(level, "read-uncommitted") {
				continue
			}
			order, next := orders[step.Key], 0
			if len(step.Out) > 0 {
				w, _ := o.writeOf(step.Key, step.Out[len(step.Out)-1])
				depends[w.txn][i] = true
				if next = slices.Index(order, w) + 1; next == 0 {
					continue // an own write that is not the last
				}
			}
			if next < len(order) {
				anti[i][order[next].txn] = true
			}
		}
	}
	for i := range n {
		for j := range n {
			counts := strings.HasPrefix(level, "strong-read") || strings.HasPrefix(level, "strong-session") && o.txns[i].Session == o.txns[j].Session
			depends[i][j] = depends[i][j] || counts && o.committed[j] && o.txns[i].Outcome == OK && o.txns[i].Return < o.txns[j].Invoke
		}
		depends[i][i], anti[i][i] = false, false
	}
	for k := range n {
		for i := range n {
			for j := range n {
				depends[i][j] = depends[i][j] || depends[i][k] && depends[k][j]
			}
		}
	}
	for i := range n {
		if depends[i][i] {
			return false
		}
		for j := range n {
			if level == "consistent-view" && anti[i][j] && depends[j][i] {
				return false
			}
		}
	}
	return true
}

// execution generates a history of up to 5 transactions by simulating a store with one of several
// bugs.
type execution struct {
	random  *rand.Rand
	txns    History
	left    []int // steps, by transaction
	state   map[string][]string
	written map[string][]string
	// start is what each transaction found when it began, own what it wrote itself.
	start, own []map[string][]string
	snapshots  bool // each transaction reads its start
	certain    bool // all are committed
}

func drawn(random *rand.Rand, lists bool) History {
	n := 2 + random.IntN(4)
	e := execution{
		random: random, txns: make(History, n), left: make([]int, n), state: map[string][]string{}, written: map[string][]string{},
		start: make([]map[string][]string, n), own: make([]map[string][]string, n), snapshots: random.IntN(2) == 0,
		certain: random.IntN(2) == 0,
	}
	for i := range e.txns {
		e.txns[i] = Operation{ID: i + 1, Session: uint64(i%3 + 1), Kind: Txn, Outcome: OK}
		e.left[i], e.own[i] = 1+random.IntN(3), map[string][]string{}
		if e.snapshots && e.certain {
			e.left[i] = 2 + random.IntN(2)
		}
	}
	keys := []string{"x", "y", "z"}[:1+random.IntN(3)]
	isolated, weird, stale := random.IntN(4) == 0, random.IntN(5) == 0, random.IntN(6)*random.IntN(2)
	now := int64(1)
	for open := n; open > 0; now++ {
		i := random.IntN(n)
		if isolated {
			i = slices.IndexFunc(e.left, func(k int) bool { return k > 0 })
		}
		if e.left[i] > 0 {
			e.step(i, now, keys[random.IntN(len(keys))], stale)
			if e.left[i] == 0 {
				open--
			}
		}
	}
	for i := range e.txns {
		for at := range e.txns[i].MicroOps {
			step := &e.txns[i].MicroOps[at]
			if !step.Read {
				continue
			}
			if weird && random.IntN(2) == 0 { // anything that was written, in any order
				step.Out = nil
				for range random.IntN(3) {
					if all := e.written[step.Key]; len(all) > 0 {
						step.Out = append(step.Out, all[random.IntN(len(all))])
					}
				}
			}
			if !lists && len(step.Out) > 1 {
				step.Out = step.Out[len(step.Out)-1:]
			}
			if e.txns[i].Outcome != OK {
				step.Out = nil
			}
		}
	}
	return e.txns
}

// step executes the next micro-operation of a transaction.
func (e *execution) step(i int, now int64, key string, stale int) {
	t, random := &e.txns[i], e.random
	if t.Invoke == 0 {
		t.Invoke = max(now-int64(random.IntN(4)), 1)
		e.start[i] = maps.Clone(e.state)
	}
	if random.IntN(2) == 0 {
		list := e.state[key]
		if e.snapshots {
			list = slices.Concat(e.start[i][key], e.own[i][key])
		}
		if random.IntN(6) < stale && len(list) > 0 {
			list = list[:random.IntN(len(list))]
		}
		t.MicroOps = append(t.MicroOps, MicroOp{Key: key, Read: true, Out: slices.Clone(list)})
	} else {
		text := fmt.Sprint(i+1, "-", e.left[i])
		t.MicroOps = append(t.MicroOps, MicroOp{Key: key, In: text})
		e.written[key] = append(e.written[key], text)
		e.own[i][key] = append(e.own[i][key], text)
		if !e.snapshots {
			e.state[key] = append(slices.Clip(e.state[key]), text)
		}
	}
	if e.left[i]--; e.left[i] > 0 {
		return
	}
	t.Return = now + int64(random.IntN(3))
	if e.certain {
		t.Outcome = OK
	} else if t.Outcome = []Outcome{OK, OK, OK, OK, OK, Info, Info, Fail}[random.IntN(8)]; t.Outcome == Info && random.IntN(2) == 0 {
		t.Return = Never
	}
	if e.snapshots && (t.Outcome != Fail || random.IntN(4) == 0) {
		for key, own := range e.own[i] {
			e.state[key] = slices.Concat(e.state[key], own)
		}
	}
}

// drawSetHistory generates a history of adds to a set, and of reads that return some of the
// elements.
func drawSetHistory(random *rand.Rand) History {
	history := make(History, 2+random.IntN(5))
	good := random.IntN(2) == 0
	var added []string
	for i := range history {
		at := int64(3*i + 1)
		op := Operation{ID: i + 1, Session: uint64(i%2 + 1), Kind: Txn, Outcome: OK, Invoke: at, Return: at + int64(random.IntN(10))}
		if op.Outcome = []Outcome{OK, OK, OK, OK, OK, OK, Info, Fail}[random.IntN(8)]; op.Outcome == Info {
			op.Return = Never
		}
		if random.IntN(2) == 0 {
			op.MicroOps = []MicroOp{{Key: "s", In: fmt.Sprint(i)}}
			if op.Outcome != Fail || random.IntN(4) == 0 {
				added = append(added, fmt.Sprint(i))
			}
		} else {
			step := MicroOp{Key: "s", Read: true}
			for _, text := range added {
				if op.Outcome == OK && (good || random.IntN(3) > 0) {
					step.Out = append(step.Out, text)
				}
			}
			random.Shuffle(len(step.Out), func(i, j int) { step.Out[i], step.Out[j] = step.Out[j], step.Out[i] })
			op.MicroOps = []MicroOp{step}
		}
		history[i] = op
	}
	return history
}

// asRegisters converts a history of a set to one with a register for each element, which the
// element's add writes.
func asRegisters(history History) History {
	history = slices.Clone(history)
	var elements []string
	for i := range history {
		if step := history[i].MicroOps[0]; !step.Read {
			elements = append(elements, step.In)
			history[i].MicroOps = []MicroOp{{Key: step.In, In: "there"}}
		}
	}
	for i := range history {
		if step := history[i].MicroOps[0]; step.Read {
			history[i].MicroOps = nil
			for _, text := range elements {
				register := MicroOp{Key: text, Read: true}
				if slices.Contains(step.Out, text) {
					register.Out = []string{"there"}
				}
				history[i].MicroOps = append(history[i].MicroOps, register)
			}
		}
	}
	return history
}

// formatTxns formats a history for a failure message, with one transaction per line.
func formatTxns(history History) string {
	text := ""
	for i := range history {
		op := &history[i]
		text += fmt.Sprintf("%d %s %d-%d: %s\n", op.ID, op.Outcome, op.Invoke, op.Return, fmt.Sprint(op.Session, op.MicroOps))
	}
	return text
}
