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
	searched() porcupine.Model
	// replayed tells all states apart, to show orders.
	replayed() porcupine.Model
	// input is what the models know of an operation.
	input(op *Operation) any
}

// toPorcupine returns an operation for porcupine, to be displayed as the original from
// before it was prepared. Porcupine's intervals are also closed on both sides.
func toPorcupine(s specification, op, original *Operation, client int) porcupine.Operation {
	return porcupine.Operation{ClientId: client, Call: op.Invoke, Return: op.Return, Input: s.input(op), Output: original}
}

// modelOf converts a specification to porcupine's form. number gives equal states the same
// small number, and tell names a state.
func modelOf[S comparable, I any](first S, step func(S, I) (bool, S), number func(S) int, tell func(S) string) porcupine.Model {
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

// specify returns the specification of the object that operations are on.
func specify(ops History) specification {
	if onObject(ops) {
		return newObject(ops)
	}
	c := newCell()
	if joint(ops) {
		l := &ledger{cell: c, keys: ops.Keys()}
		l.states.number(make([]valueID, len(l.keys))) // at first all are absent
		return l
	}
	c.compare(ops)
	c.tellTwins(ops)
	return c
}

// ledger is the specification of keys that transfers join. It numbers the states, each of
// which has one value per key.
type ledger struct {
	cell   *cell // the values
	keys   []string
	states numbering[valueID]
}

// ledgerInput is what porcupine hands to the step function.
type ledgerInput struct {
	cellInput
	key, to int
	amount  int64
	look    int    // -1: none
	keys    uint64 // all of them, as bits; keys share bits if there are more than 64
	open    bool   // its outcome is unknown
}

// apply is the specification: see cell.apply.
func (l *ledger) apply(state int, in ledgerInput) (bool, int) {
	values := l.states.vectors[state]
	if in.kind != Transfer {
		ok, value := l.cell.apply(values[in.key], in.cellInput)
		if value == values[in.key] {
			return ok, state
		}
		values = slices.Clone(values)
		values[in.key] = value
		return ok, l.states.number(values)
	}
	from, to, moved := move(l.cell.values[values[in.key]], l.cell.values[values[in.to]], in.amount)
	if in.known && in.swapped != moved {
		return false, state
	}
	if !moved {
		return true, state
	}
	if in.look >= 0 && in.known && in.out != values[in.look] {
		return false, state
	}
	values = slices.Clone(values)
	values[in.key], values[in.to] = l.cell.id(from), l.cell.id(to)
	return true, l.states.number(values)
}

// move moves an amount from one balance to another, unless either is not an integer, the
// first would fall below zero or the second would grow too large. An absent value counts as
// 0.
func move(from, to Value, amount int64) (left, gained Value, moved bool) {
	a, fromOK := balance(from)
	b, toOK := balance(to)
	if !fromOK || !toOK || a < amount || b > math.MaxInt64-amount {
		return from, to, false
	}
	return Some(strconv.FormatInt(a-amount, 10)), Some(strconv.FormatInt(b+amount, 10)), true
}

func balance(v Value) (int64, bool) {
	if !v.Present {
		return 0, true
	}
	n, err := strconv.ParseInt(v.Text, 10, 64)
	return n, err == nil
}

// findsLazily looks only for some orders, but finds them soon: those in which a few operations of
// unknown outcome take effect just before an answer that is wrong without them, on one of its keys.
// Transfers commute unless money runs out, so if there is an order, there is nearly always such a one.
// The full search guesses early, and tries up to 2^k subsets before an answer refutes its guess.
func (l *ledger) findsLazily(ops History, operations []porcupine.Operation, b *budget) bool {
	known := len(slices.DeleteFunc(slices.Clone(ops), func(op Operation) bool { return op.Outcome == Info }))
	for few := 1; few < len(ops)-known && !b.spent(); few *= 2 {
		if porcupine.CheckOperations(b.within(l.lazily(known, few)), operations) {
			return true
		}
	}
	return false
}

// lazy is a position of the lazy search.
type lazy struct {
	// state is that after all operations so far, settled that after the last one of known outcome.
	state, settled int
	// since counts the operations after that one, and shared has the keys that they all touch, as bits.
	since  int
	shared uint64
	// left is how many operations of known outcome are still to come.
	left int
}

// lazily returns the model of the lazy search, for so many operations of known outcome, with at most
// few others before each.
func (l *ledger) lazily(known, few int) porcupine.Model {
	step := func(at lazy, in ledgerInput) (bool, lazy) {
		if at.left == 0 { // nothing matters any more
			return true, at
		}
		shared := at.shared & in.keys
		if shared == 0 || in.open && at.since == few {
			return false, at
		}
		ok, next := l.apply(at.state, in)
		if in.open {
			return next != at.state, lazy{next, at.settled, at.since + 1, shared, at.left}
		}
		if ok && at.since > 0 {
			needless, _ := l.apply(at.settled, in)
			ok = !needless
		}
		return ok, lazy{next, next, 0, math.MaxUint64, at.left - 1}
	}
	return modelOf(lazy{shared: math.MaxUint64, left: known}, step, func(at lazy) int { return at.state }, nil)
}

func (l *ledger) searched() porcupine.Model { return l.replayed() }

func (l *ledger) replayed() porcupine.Model {
	return modelOf(0, l.apply, func(state int) int { return state }, func(state int) string {
		var words []string
		for i, id := range l.states.vectors[state] {
			words = append(words, fmt.Sprintf("%s: %v", nameOfKey(l.keys[i]), l.cell.values[id]))
		}
		return strings.Join(words, ", ")
	})
}

func (l *ledger) input(op *Operation) any {
	in := ledgerInput{cellInput: l.cell.input(op).(cellInput), amount: op.Amount, look: -1, open: op.Outcome == Info}
	place := func(key string) int {
		i, _ := slices.BinarySearch(l.keys, key)
		in.keys |= 1 << (i % 64)
		return i
	}
	in.key = place(op.Key)
	if op.Kind == Transfer {
		in.to = place(op.To)
		if op.Look != "" {
			in.look = place(op.Look)
		}
	}
	return in
}

// joint reports whether the operations are on more than one key, or any of them is
// on several.
func joint(ops History) bool {
	return slices.ContainsFunc(ops, func(op Operation) bool { return op.Kind == Transfer || op.Key != ops[0].Key })
}

// changes reports whether an operation changed something, or may have.
func (o *Operation) changes() bool {
	switch o.Kind {
	case Read:
		return false
	case CAS, Transfer:
		return o.Outcome == Info || o.Swapped
	}
	return o.Outcome != Fail
}

// objects gives each key the first, by name, of the keys that it is joined with.
func (h History) objects() map[string]string {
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
			for _, other := range [...]string{h[i].To, cmp.Or(h[i].Look, h[i].To)} {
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

// parts splits a history into the objects that are judged one by one, in the
// order of their keys.
func (h History) parts() []History {
	objects := h.objects()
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

// joined returns the operations on the object that a key belongs to.
func (h History) joined(key string) History {
	objects := h.objects()
	return slices.DeleteFunc(slices.Clone(h), func(op Operation) bool { return objects[op.Key] != objects[key] })
}

// Without returns the history without a key, and those that transfers join to it.
func (h History) Without(key string) History {
	objects := h.objects()
	return slices.DeleteFunc(slices.Clone(h), func(op Operation) bool { return objects[op.Key] == objects[key] })
}
