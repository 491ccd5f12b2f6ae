package history

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/anishathalye/porcupine"
)

// A transfer is one operation on two keys: keys that transfers join, directly or through
// others, are one object and are judged together. A key that a transfer looks at is joined
// as well: its value is known for that very instant. The shortcuts for single registers
// (prepare.go, narrow.go) do not apply to such an object, so the search has more to do, but
// is just as exact.

// specification is an object's behaviour, in the form porcupine needs.
type specification interface {
	searchModel() porcupine.Model
	// displayModel tells all states apart, to show orders.
	displayModel() porcupine.Model
	// input is what the models know of an operation.
	input(op *Operation) any
}

// toPorcupine returns an operation for porcupine, to be displayed as the original from
// before it was prepared. Porcupine's intervals are also closed on both sides.
func toPorcupine(s specification, op, original *Operation, client int) porcupine.Operation {
	return porcupine.Operation{ClientId: client, Call: op.Invoke, Return: op.Return, Input: s.input(op), Output: original}
}

// newPorcupineModel converts a specification to porcupine's form. number gives equal states the same
// small number, and tell names a state.
func newPorcupineModel[S comparable, I any](first S, step func(S, I) (bool, S), number func(S) int, tell func(S) string) porcupine.Model {
	return porcupine.Model{
		Init: func() any { return first },
		Step: func(state, input, _ any) (bool, any) {
			if ok, next := step(state.(S), input.(I)); ok {
				return true, next
			}
			return false, state
		},
		Equal: func(a, b any) bool { return a.(S) == b.(S) },
		// The multiplier is 2^64 divided by the golden ratio, as in Knuth's multiplicative hashing.
		Hash:              func(state any) uint64 { return uint64(number(state.(S))) * 0x9e3779b97f4a7c15 },
		DescribeOperation: func(_, output any) string { return labelOf(output.(*Operation)) },
		DescribeState:     func(state any) string { return tell(state.(S)) },
	}
}

// newSpecification returns the specification of the object that operations are on.
func newSpecification(ops History) specification {
	if isQueueOrLock(ops) {
		return newQueueOrLock(ops)
	}
	c := newRegister()
	if spansKeys(ops) {
		l := &accounts{register: c, keys: ops.Keys()}
		l.states.intern(make([]valueID, len(l.keys))) // at first all are absent
		return l
	}
	c.collectComparedTexts(ops)
	c.classifyIndeterminate(ops)
	return c
}

// accounts is the specification of keys that transfers join. It numbers the states, each of
// which has one value per key.
type accounts struct {
	register *register // the values
	keys     []string
	states   vectorInterner[valueID]
}

// accountsInput is what porcupine hands to the step function.
type accountsInput struct {
	registerInput
	key, to       int
	amount        int64
	readKey       int    // -1: none
	keyBits       uint64 // all of them, as bits; keys share bits if there are more than 64
	indeterminate bool   // its outcome is unknown
}

// apply is the specification: see cell.apply.
func (l *accounts) apply(state int, in accountsInput) (bool, int) {
	values := l.states.vectors[state]
	if in.kind != Transfer {
		ok, value := l.register.apply(values[in.key], in.registerInput)
		if value == values[in.key] {
			return ok, state
		}
		values = slices.Clone(values)
		values[in.key] = value
		return ok, l.states.intern(values)
	}
	from, to, moved := applyTransfer(l.register.values[values[in.key]], l.register.values[values[in.to]], in.amount)
	if in.hasResponse && in.swapped != moved {
		return false, state
	}
	if !moved {
		return true, state
	}
	if in.readKey >= 0 && in.hasResponse && in.out != values[in.readKey] {
		return false, state
	}
	values = slices.Clone(values)
	values[in.key], values[in.to] = l.register.intern(from), l.register.intern(to)
	return true, l.states.intern(values)
}

// applyTransfer moves an amount from one balance to another, unless either is not an integer, the
// first would fall below zero or the second would grow too large. An absent value counts as
// 0.
func applyTransfer(from, to Value, amount int64) (left, gained Value, moved bool) {
	a, fromOK := parseBalance(from)
	b, toOK := parseBalance(to)
	if !fromOK || !toOK || a < amount || b > math.MaxInt64-amount {
		return from, to, false
	}
	return Some(strconv.FormatInt(a-amount, 10)), Some(strconv.FormatInt(b+amount, 10)), true
}

func parseBalance(v Value) (int64, bool) {
	if !v.Present {
		return 0, true
	}
	n, err := strconv.ParseInt(v.Text, 10, 64)
	return n, err == nil
}

// searchLazily looks only for some orders, but finds them soon: those in which a few operations of
// unknown outcome take effect just before an answer that is wrong without them, on one of its keys.
// Transfers commute unless money runs out, so if there is an order, there is nearly always such a one.
// The full search guesses early, and tries up to 2^k subsets before an answer refutes its guess.
func (l *accounts) searchLazily(ops History, operations []porcupine.Operation, b *budget) bool {
	known := len(slices.DeleteFunc(slices.Clone(ops), func(op Operation) bool { return op.Outcome == Info }))
	for maxRun := 1; maxRun < len(ops)-known && !b.exhausted(); maxRun *= 2 {
		if porcupine.CheckOperations(b.limitModel(l.lazyModel(known, maxRun)), operations) {
			return true
		}
	}
	return false
}

// lazyState is a position of the lazy search.
type lazyState struct {
	// state is that after all operations so far, settled that after the last one of known outcome.
	state, afterLastOK int
	// runLength counts the operations after that one, and shared has the keys that they all touch, as bits.
	runLength  int
	sharedKeys uint64
	// remainingOK is how many operations of known outcome are still to come.
	remainingOK int
}

// lazyModel returns the model of the lazy search, for so many operations of known outcome, with at most
// few others before each.
func (l *accounts) lazyModel(known, maxRun int) porcupine.Model {
	step := func(at lazyState, in accountsInput) (bool, lazyState) {
		if at.remainingOK == 0 { // nothing matters any more
			return true, at
		}
		shared := at.sharedKeys & in.keyBits
		if shared == 0 || in.indeterminate && at.runLength == maxRun {
			return false, at
		}
		ok, next := l.apply(at.state, in)
		if in.indeterminate {
			return next != at.state, lazyState{next, at.afterLastOK, at.runLength + 1, shared, at.remainingOK}
		}
		if ok && at.runLength > 0 {
			needless, _ := l.apply(at.afterLastOK, in)
			ok = !needless
		}
		return ok, lazyState{next, next, 0, math.MaxUint64, at.remainingOK - 1}
	}
	return newPorcupineModel(lazyState{sharedKeys: math.MaxUint64, remainingOK: known}, step, func(at lazyState) int { return at.state }, nil)
}

func (l *accounts) searchModel() porcupine.Model { return l.displayModel() }

func (l *accounts) displayModel() porcupine.Model {
	return newPorcupineModel(0, l.apply, func(state int) int { return state }, func(state int) string {
		var words []string
		for i, id := range l.states.vectors[state] {
			words = append(words, fmt.Sprintf("%s: %v", nameOfKey(l.keys[i]), l.register.values[id]))
		}
		return strings.Join(words, ", ")
	})
}

func (l *accounts) input(op *Operation) any {
	in := accountsInput{registerInput: l.register.input(op).(registerInput), amount: op.Amount, readKey: -1, indeterminate: op.Outcome == Info}
	place := func(key string) int {
		i, _ := slices.BinarySearch(l.keys, key)
		in.keyBits |= 1 << (i % 64)
		return i
	}
	in.key = place(op.Key)
	if op.Kind == Transfer {
		in.to = place(op.To)
		if op.ReadKey != "" {
			in.readKey = place(op.ReadKey)
		}
	}
	return in
}

// spansKeys reports whether the operations are on more than one key, or any of them is
// on several.
func spansKeys(ops History) bool {
	return slices.ContainsFunc(ops, func(op Operation) bool { return op.Kind == Transfer || op.Key != ops[0].Key })
}

// mayChangeState reports whether an operation changed something, or may have.
func (o *Operation) mayChangeState() bool {
	switch o.Kind {
	case Read:
		return false
	case CAS, Transfer:
		return o.Outcome == Info || o.Swapped
	}
	return o.Outcome != Fail
}

// objectRoots gives each key the first, by name, of the keys that it is joined with.
func (h History) objectRoots() map[string]string {
	first, keys := make(map[string]string), h.Keys()
	for _, key := range keys {
		first[key] = key
	}
	root := func(key string) string {
		for first[key] != key {
			key = first[key]
		}
		return key
	}
	for i := range h {
		if h[i].Kind == Transfer && h[i].Outcome != Fail {
			for _, other := range [...]string{h[i].To, cmp.Or(h[i].ReadKey, h[i].To)} {
				a, b := root(h[i].Key), root(other)
				first[max(a, b)] = min(a, b)
			}
		}
	}
	for _, key := range keys {
		first[key] = root(key)
	}
	return first
}

// splitByObject splits a history into the objects that are judged one by one, in the
// order of their keys.
func (h History) splitByObject() []History {
	objects := h.objectRoots()
	sizes, byObject := map[string]int{}, map[string]History{}
	for i := range h {
		sizes[objects[h[i].Key]]++
	}
	for i := range h {
		first := objects[h[i].Key]
		if byObject[first] == nil { // operations are large: none is to be moved
			byObject[first] = make(History, 0, sizes[first])
		}
		byObject[first] = append(byObject[first], h[i])
	}
	var parts []History
	for _, first := range slices.Sorted(maps.Keys(byObject)) {
		parts = append(parts, byObject[first])
	}
	return parts
}

// objectHistory returns the operations on the object that a key belongs to.
func (h History) objectHistory(key string) History {
	objects := h.objectRoots()
	return slices.DeleteFunc(slices.Clone(h), func(op Operation) bool { return objects[op.Key] != objects[key] })
}

// WithoutKey returns the history without a key, and those that transfers join to it.
func (h History) WithoutKey(key string) History {
	objects := h.objectRoots()
	return slices.DeleteFunc(slices.Clone(h), func(op Operation) bool { return objects[op.Key] == objects[key] })
}
