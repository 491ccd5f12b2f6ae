package history

import (
	"cmp"
	"math"
	"slices"
	"sort"

	"quorumlab/checker/verdict"
)

// The search for a linearization is slowest when there is none, because it must try every order. This file finds the
// violations of a register that need no search, and decides every history of reads, writes and successful swaps whose
// values are unique.

// decideRegister returns Unknown unless ops, the operations on one object, are those of a register and need no search.
func decideRegister(ops History) verdict.Status {
	if !isRegister(ops) {
		return verdict.Unknown
	}
	values := indexUses(ops)
	status := values.decideByChains(ops)
	if status == verdict.Unknown && values.hasOverwrittenRead(ops) {
		return verdict.Violated
	}
	return status
}

func isRegister(ops History) bool {
	return !ops.contains(func(op *Operation) bool { return op.Kind != Read && op.Kind != Write && op.Kind != CAS })
}

// valueUses holds the operations that concern one value of a register.
type valueUses struct {
	// writers holds the operations that may have written the value, and readers the successful reads of it.
	writers, readers []*Operation
	// isNeeded is true if the register has certainly had the value. successors holds the swaps that have certainly replaced it.
	isNeeded   bool
	successors []*Operation
	// isInitial is true for the absent value.
	isInitial bool
}

// registerUses holds the uses of each value, in the order in which the values first occur.
type registerUses struct {
	all     []*valueUses
	byValue map[Value]*valueUses
}

// of returns the uses of a value.
func (x *registerUses) of(v Value) *valueUses {
	uses := x.byValue[v]
	if uses == nil {
		uses = &valueUses{isInitial: !v.Present}
		x.byValue[v], x.all = uses, append(x.all, uses)
	}
	return uses
}

// sources counts the ways in which the register can get the value.
func (u *valueUses) sources() int {
	if u.isInitial {
		return len(u.writers) + 1
	}
	return len(u.writers)
}

// indexUses sorts the operations on a register by their values.
func indexUses(ops History) *registerUses {
	x := &registerUses{byValue: map[Value]*valueUses{}}
	var needed []*valueUses
	for i := range ops {
		op := &ops[i]
		if v, writes := op.writtenValue(); writes {
			uses := x.of(v)
			uses.writers = append(uses.writers, op)
		}
		if v, observes := op.observedValue(); observes && op.Outcome == OK {
			uses := x.of(v)
			if needed = append(needed, uses); op.Kind == Read {
				uses.readers = append(uses.readers, op)
			} else {
				uses.successors = append(uses.successors, op)
			}
		}
	}
	for i := 0; i < len(needed); i++ { // A swap with an unknown outcome has happened if nothing else explains a value.
		uses := needed[i]
		if !uses.isNeeded && uses.sources() == 1 && !uses.isInitial && uses.writers[0].Kind == CAS && uses.writers[0].Outcome == Info {
			before := x.of(uses.writers[0].Expected)
			before.successors, needed = append(before.successors, uses.writers[0]), append(needed, before)
		}
		uses.isNeeded = true
	}
	return x
}

// Deadline returns the time by which an operation has taken effect, if it has.
func (o *Operation) Deadline() int64 {
	if o.Outcome == OK {
		return o.Return
	}
	return math.MaxInt64
}

// decideByChains decides by the values that have a single source. Such a value's write, its reads, the swap that replaces it, the
// reads of that, and so on, form a chain that no other operation can interrupt. The history is linearizable exactly if each
// chain is in order, and no two must each precede the other (Gibbons and Korach, "Testing Shared Memories", 1997).
func (x *registerUses) decideByChains(ops History) verdict.Status {
	isComplete := !ops.contains((*Operation).isFailedComparison)
	var chains []block
	unvisited := 0
	for _, uses := range x.all {
		switch sources := uses.sources(); {
		case sources == 0 && uses.isNeeded, sources == 1 && len(uses.successors) > 1:
			return verdict.Violated
		case sources > 1:
			isComplete = false
		case sources == 0, !uses.isNeeded && (uses.isInitial || uses.writers[0].Outcome == Info): // It need not have happened.
		case !uses.isInitial && uses.writers[0].Kind == CAS && x.of(uses.writers[0].Expected).sources() == 1:
			unvisited++
		default:
			chain, swaps, isInOrder := x.followChain(uses)
			if !isInOrder {
				return verdict.Violated
			}
			chains, unvisited = append(chains, chain), unvisited-swaps
		}
	}
	for i, latest := range latestBefore(chains) {
		if latest > chains[i].minReturn {
			return verdict.Violated
		}
	}
	switch {
	case unvisited > 0: // Some swaps replace each other's values in a circle.
		return verdict.Violated
	case isComplete:
		return verdict.Holds
	}
	return verdict.Unknown
}

// followChain returns the times of the chain that begins with a value, and the number of further values in it. It reports
// false if an operation has returned before one that must precede it was invoked.
func (x *registerUses) followChain(uses *valueUses) (chain block, swaps int, isInOrder bool) {
	chain, isInOrder = block{minReturn: math.MinInt64, maxInvoke: math.MinInt64}, true
	add := func(concurrent ...*Operation) {
		before := chain.maxInvoke
		for _, op := range concurrent {
			isInOrder = isInOrder && op.Deadline() >= before
			chain.minReturn, chain.maxInvoke = min(chain.minReturn, op.Deadline()), max(chain.maxInvoke, op.Invoke)
		}
	}
	if !uses.isInitial {
		chain.minReturn = math.MaxInt64
		add(uses.writers[0])
	}
	for add(uses.readers...); len(uses.successors) == 1; swaps++ {
		swap := uses.successors[0]
		if add(swap); x.of(swap.In).sources() > 1 {
			break
		}
		uses = x.of(swap.In)
		add(uses.readers...)
	}
	return chain, swaps, isInOrder
}

// hasOverwrittenRead reports whether an operation has observed a value although each write of it was either too late, or certainly
// overwritten before the operation began. A write with an unknown outcome may be as late as it likes, but happens only once.
func (x *registerUses) hasOverwrittenRead(ops History) bool {
	var returned []*Operation
	for i := range ops {
		if ops[i].Outcome == OK {
			returned = append(returned, &ops[i])
		}
	}
	invoked := slices.SortedFunc(slices.Values(returned), compareInvocations)
	slices.SortFunc(returned, compareReturns)
	deadlines := x.boundUncertainSwaps(invoked)
	evidence, supplies := otherValues{differs: map[Value]int64{}}, map[Value]*valueSupply{}
	for _, op := range invoked {
		for ; len(returned) > 0 && returned[0].Return < op.Invoke; returned = returned[1:] {
			evidence.add(returned[0])
		}
		v, observes := op.observedValue()
		if !observes {
			continue
		}
		if supplies[v] == nil {
			supplies[v] = newValueSupply(x.of(v), deadlines)
		}
		if since, isKnown := evidence.lastOtherThan(v); (isKnown || v.Present) && !supplies[v].explains(op, since) {
			return true
		}
	}
	return false
}

// swapDeadlines holds the times by which swaps with an unknown outcome have taken effect, if they have.
type swapDeadlines map[*Operation]int64

// of returns the time by which an operation has taken effect, if it has.
func (d swapDeadlines) of(op *Operation) int64 {
	if deadline, isBounded := d[op]; isBounded {
		return deadline
	}
	return op.Deadline()
}

// boundingRoundsMax limits the work of boundUncertainSwaps, which then bounds nothing.
const boundingRoundsMax = 50

// boundUncertainSwaps bounds each swap with an unknown outcome by the time when its expected value is gone for good. That may depend
// on other such swaps, so each round allows for a chain of one more. invoked holds the successful operations, sorted by invocation.
func (x *registerUses) boundUncertainSwaps(invoked []*Operation) swapDeadlines {
	deadlines, swaps := swapDeadlines{}, map[*valueUses][]*Operation{}
	for _, uses := range x.all {
		for _, w := range uses.writers {
			if w.Kind == CAS && w.Outcome == Info {
				deadlines[w], swaps[x.of(w.Expected)] = math.MinInt64, append(swaps[x.of(w.Expected)], w)
			}
		}
	}
	for round := range boundingRoundsMax {
		hasChanged := false
		for _, expected := range x.all {
			if swaps[expected] == nil {
				continue
			}
			goneAt := x.goneAt(expected, invoked, deadlines)
			for _, swap := range swaps[expected] {
				if goneAt >= swap.Invoke && goneAt > deadlines[swap] {
					deadlines[swap], hasChanged = goneAt, true
				}
			}
		}
		if !hasChanged || round >= len(deadlines) {
			return deadlines
		}
	}
	return nil
}

// goneAt returns a time after which the register cannot have a value: the return of an operation that has begun after all writes of
// the value, and has left another.
func (x *registerUses) goneAt(uses *valueUses, invoked []*Operation, deadlines swapDeadlines) int64 {
	written := int64(math.MinInt64)
	for _, w := range uses.writers {
		written = max(written, deadlines.of(w))
	}
	for _, op := range invoked[sort.Search(len(invoked), func(i int) bool { return invoked[i].Invoke > written }):] {
		if v := op.valueAfterwards(); !op.isFailedComparison() && x.of(v) != uses {
			return op.Return
		}
	}
	return math.MaxInt64
}

// valueAfterwards returns the value that a register has right after a successful read, write or swap.
func (o *Operation) valueAfterwards() Value {
	if o.Kind == Read {
		return o.Out
	}
	return o.In
}

// otherValues knows, for any value, the latest invocation of an operation at which the register has certainly had another one.
type otherValues struct {
	// latest holds the operation that was invoked last, and then the last of those with another value.
	latest [2]valueAt
	// differs holds the latest invocation of a failed comparison with each value.
	differs map[Value]int64
}

// valueAt says that the register has had a value at some time after invoke.
type valueAt struct {
	value   Value
	invoke  int64
	isKnown bool
}

// add adds a successful operation.
func (o *otherValues) add(op *Operation) {
	if op.isFailedComparison() {
		if last, isKnown := o.differs[op.Expected]; !isKnown || last < op.Invoke {
			o.differs[op.Expected] = op.Invoke
		}
		return
	}
	next := valueAt{op.valueAfterwards(), op.Invoke, true}
	switch first, second := &o.latest[0], &o.latest[1]; {
	case first.isKnown && first.value == next.value:
		first.invoke = max(first.invoke, next.invoke)
	case !first.isKnown || next.invoke > first.invoke:
		*first, *second = next, *first
	case !second.isKnown || next.invoke > second.invoke:
		*second = next
	}
}

// lastOtherThan returns that invocation for a value, or math.MinInt64 and false if there is none.
func (o *otherValues) lastOtherThan(v Value) (invoke int64, isKnown bool) {
	if invoke, isKnown = o.differs[v]; !isKnown {
		invoke = math.MinInt64
	}
	for _, other := range o.latest {
		if other.isKnown && other.value != v {
			invoke, isKnown = max(invoke, other.invoke), true
		}
	}
	return invoke, isKnown
}

// valueSupply holds the writes of one value, sorted by invocation.
type valueSupply struct {
	// certain holds the successful writes, and lastReturns the latest return among them up to each.
	certain     []*Operation
	lastReturns []int64
	// uncertain holds those with an unknown outcome. used counts those that must have happened, the last of them by the time usedUntil.
	uncertain []*Operation
	// lastDeadlines holds the latest time at which any of them up to each can have happened.
	lastDeadlines []int64
	used          int
	usedUntil     int64
}

func newValueSupply(uses *valueUses, deadlines swapDeadlines) *valueSupply {
	s, last, lastDeadline := &valueSupply{}, int64(math.MinInt64), int64(math.MinInt64)
	for _, w := range slices.SortedFunc(slices.Values(uses.writers), func(a, b *Operation) int { return cmp.Compare(a.Invoke, b.Invoke) }) {
		if w.Outcome == Info {
			lastDeadline = max(lastDeadline, deadlines.of(w))
			s.uncertain, s.lastDeadlines = append(s.uncertain, w), append(s.lastDeadlines, lastDeadline)
			continue
		}
		last = max(last, w.Return)
		s.certain, s.lastReturns = append(s.certain, w), append(s.lastReturns, last)
	}
	return s
}

// explains reports whether a write can have come after the time since, and before an operation that has observed the value.
// The operations must come in the order of their invocations.
func (s *valueSupply) explains(op *Operation, since int64) bool {
	begun := func(writes []*Operation) int {
		return sort.Search(len(writes), func(i int) bool { return writes[i].Invoke > op.Return })
	}
	if count := begun(s.certain); count > 0 && s.lastReturns[count-1] >= since {
		return true
	}
	if count := begun(s.uncertain); count == 0 || s.lastDeadlines[count-1] < since {
		return false
	}
	if s.used > 0 && s.usedUntil >= since { // The same write may explain both.
		return true
	}
	s.used, s.usedUntil = s.used+1, op.Return
	return s.used <= begun(s.uncertain)
}
