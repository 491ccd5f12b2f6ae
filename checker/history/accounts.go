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

	"quorumlab/protocols/i18n"
)

// A transfer is one operation on two keys, or on three if it reads another. Keys that transfers
// connect, directly or indirectly, form one object and are checked together. The shortcuts for
// single registers (prepare.go) do not apply to such an object, so its search is
// slower, but equally exact.

// accounts is the sequential specification of a set of bank accounts, for checking linearizability.
// The accounts are keys that transfers connect, and that must therefore be checked together. Each
// state is represented by one number, which stands for the values of all the keys.
type accounts struct {
	// register maps the accounts' values to small integers, and executes single-key operations.
	register *register
	keys     []string // keys is sorted.
	// states gives a number to each distinct vector of values, which has one entry for each of
	// keys.
	states vectorInterner[valueID]
}

// accountsInput is an operation on bank accounts together with its response, in the form that the
// linearizability checker Porcupine passes to the model.
type accountsInput struct {
	registerInput
	// key is the account that the operation acts on, and to the receiving account of a transfer.
	// Both are indices into accounts.keys.
	key, to int
	amount  int64
	// readKey is the index in accounts.keys of a third account that a transfer reads, or -1.
	readKey int
	keyBits uint64 // keyBits has bit i%64 set for each key i that the operation uses.
	// indeterminate is true if the outcome of the operation is unknown.
	indeterminate bool
}

// apply executes an operation on the accounts. It reports whether the recorded response is possible
// in the given state, and returns the next state.
func (s *accounts) apply(state int, in accountsInput) (bool, int) {
	values := s.states.vectors[state]
	if in.kind != Transfer {
		ok, value := s.register.apply(values[in.key], in.registerInput)
		if value == values[in.key] {
			return ok, state
		}
		values = slices.Clone(values)
		values[in.key] = value
		return ok, s.states.intern(values)
	}
	from, to, moved := applyTransfer(s.register.values[values[in.key]], s.register.values[values[in.to]], in.amount)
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
	values[in.key], values[in.to] = s.register.intern(from), s.register.intern(to)
	return true, s.states.intern(values)
}

// applyTransfer computes a transfer of money between two accounts. It takes the current balances of
// the source and the destination, and returns their new balances. An absent value counts as 0.
// moved is false, and nothing changes, if a balance is not an integer or the transfer would
// overdraw or overflow an account.
func applyTransfer(from, to Value, amount int64) (newFrom, newTo Value, moved bool) {
	a, fromOK := parseBalance(from)
	b, toOK := parseBalance(to)
	if !fromOK || !toOK || a < amount || b > math.MaxInt64-amount {
		return from, to, false
	}
	return Some(strconv.FormatInt(a-amount, 10)), Some(strconv.FormatInt(b+amount, 10)), true
}

// parseBalance returns the integer in v, or 0 if v is absent. The boolean is false if v is not an
// integer.
func parseBalance(v Value) (int64, bool) {
	if !v.Present {
		return 0, true
	}
	n, err := strconv.ParseInt(v.Text, 10, 64)
	return n, err == nil
}

// followsOrder reports whether the operations have a linearization in which those that change the
// accounts come in the given order of IDs. It does not search, and so may miss one. The arguments
// `ops` and `operations` hold the same history, sorted by invocation.
//
// An operation that changes nothing is placed as soon as its response fits. An operation that is
// not listed is placed only when it holds up the others, so one with an unknown outcome never is.
func (s *accounts) followsOrder(ops History, operations []porcupine.Operation, order []int) bool {
	if len(order) == 0 {
		return false
	}
	ranks := make(map[int]int, len(order))
	for i, id := range order {
		ranks[id] = i - len(order) // Operations that are not listed have the highest rank, 0.
	}
	rest := make([]rankedOperation, 0, len(ops))
	for i := range ops {
		if op, rank := &ops[i], ranks[ops[i].ID]; op.Outcome == OK || rank != 0 {
			rest = append(rest, rankedOperation{op, operations[i].Input.(accountsInput), rank})
		}
	}
	for state := 0; len(rest) > 0; {
		i := s.chooseNext(rest, state)
		var fits bool
		if fits, state = s.apply(state, rest[i].input); !fits {
			return false
		}
		copy(rest[1:], rest[:i])
		rest = rest[1:]
	}
	return true
}

// rankedOperation is an operation with its position in the order in which it probably took effect.
type rankedOperation struct {
	*Operation
	input accountsInput
	// rank is negative, and lower for earlier operations. It is 0 if the position is not known.
	rank int
}

// chooseNext returns the index of the operation in rest that followsOrder places next in the given
// state. No other operation in rest has returned before that one was invoked.
func (s *accounts) chooseNext(rest []rankedOperation, state int) int {
	firstToReturn, firstListed := 0, -1
	for i := 0; i < len(rest) && rest[i].Invoke <= rest[firstToReturn].Return; i++ {
		op := &rest[i]
		if !op.mayChangeState() {
			if fits, _ := s.apply(state, op.input); fits {
				return i
			}
		} else if op.rank != 0 && (firstListed < 0 || op.rank < rest[firstListed].rank) {
			firstListed = i
		}
		if op.Return < rest[firstToReturn].Return {
			firstToReturn = i
		}
	}
	if firstListed >= 0 {
		return firstListed
	}
	return firstToReturn
}

// searchLazily is a fast but incomplete search for a linearization of bank transfers, and reports
// whether it found one. The arguments `ops` and `operations` hold the same history, the latter in
// the form that the linearizability checker Porcupine takes. b limits the work.
//
// With k operations of unknown outcome, a complete search may try all 2^k subsets of them.
// searchLazily instead lets such an operation take effect only directly before an operation on the
// same key whose response is otherwise impossible. That nearly always suffices, because transfers
// commute unless an account runs out of money.
func (s *accounts) searchLazily(ops History, operations []porcupine.Operation, b *budget) bool {
	numOK := len(slices.DeleteFunc(slices.Clone(ops), func(op Operation) bool { return op.Outcome == Info }))
	for maxRun := 1; maxRun < len(ops)-numOK && !b.exhausted(); maxRun *= 2 {
		if porcupine.CheckOperations(b.limitModel(s.lazyModel(numOK, maxRun)), operations) {
			return true
		}
	}
	return false
}

// lazyState is the state of the fast, incomplete search for a linearization of bank transfers,
// which uses operations with an unknown outcome only where a response needs them.
type lazyState struct {
	// state is the number that stands for all account balances after the operations linearized so
	// far.
	state int
	// afterLastOK is the number that stands for all account balances just after the last successful
	// operation that was linearized.
	afterLastOK int
	// runLength counts the operations with an unknown outcome that have been linearized since the
	// last successful one.
	runLength int
	// sharedKeys is a bit set of the keys that are used by every operation with an unknown outcome
	// that has been linearized since the last successful one.
	sharedKeys uint64
	// remainingOK is the number of operations with the outcome OK that are not linearized yet.
	remainingOK int
}

// lazyModel returns a sequential specification of the bank accounts for the linearizability checker
// Porcupine. It makes the search fast but incomplete: at most maxRun consecutive operations with an
// unknown outcome may be linearized before each successful operation. numOK is the number of
// successful operations in the history.
func (s *accounts) lazyModel(numOK, maxRun int) porcupine.Model {
	step := func(at lazyState, in accountsInput) (bool, lazyState) {
		if at.remainingOK == 0 { // All responses are explained, so the remaining order is irrelevant.
			return true, at
		}
		shared := at.sharedKeys & in.keyBits
		if shared == 0 || in.indeterminate && at.runLength == maxRun {
			return false, at
		}
		ok, next := s.apply(at.state, in)
		if in.indeterminate {
			return next != at.state, lazyState{next, at.afterLastOK, at.runLength + 1, shared, at.remainingOK}
		}
		if ok && at.runLength > 0 {
			needless, _ := s.apply(at.afterLastOK, in)
			ok = !needless
		}
		return ok, lazyState{next, next, 0, math.MaxUint64, at.remainingOK - 1}
	}
	return newPorcupineModel(lazyState{sharedKeys: math.MaxUint64, remainingOK: numOK}, step, func(at lazyState) int { return at.state })
}

// searchModel returns the sequential specification of the bank accounts, in the form that the
// linearizability checker Porcupine takes.
func (s *accounts) searchModel() porcupine.Model {
	return newPorcupineModel(0, s.apply, func(state int) int { return state })
}

// displayModel returns the Porcupine model for the HTML visualization, which shows each state as a
// list of account balances.
func (s *accounts) displayModel(render func(i18n.Message) string) porcupine.Model {
	model := s.searchModel()
	model.DescribeState = func(state any) string {
		var balances []string
		for i, id := range s.states.vectors[state.(int)] {
			balances = append(balances, fmt.Sprintf("%s: %v", render(keyName(s.keys[i])), s.register.values[id]))
		}
		return strings.Join(balances, ", ")
	}
	return model
}

// input converts an operation and its response to the form that the Porcupine model of the accounts
// takes, with keys replaced by their indices.
func (s *accounts) input(op *Operation) any {
	in := accountsInput{registerInput: s.register.input(op).(registerInput), amount: op.Amount, readKey: -1, indeterminate: op.Outcome == Info}
	place := func(key string) int {
		i, _ := slices.BinarySearch(s.keys, key)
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

// spansKeys reports whether ops involves more than one key.
func spansKeys(ops History) bool {
	return ops.contains(func(op *Operation) bool { return op.Kind == Transfer || op.Key != ops[0].Key })
}

// mayChangeState reports whether the operation changed the stored data, or may have done so because
// its outcome is unknown.
func (o *Operation) mayChangeState() bool {
	switch o.Kind {
	case Read:
		return false
	case CAS, Transfer:
		return o.Outcome == Info || o.Swapped
	}
	return o.Outcome != Fail
}

// objectRoots groups the keys that bank transfers connect, directly or indirectly, because they
// must be checked together. It maps each key to the smallest key of its group.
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

// splitByObject splits the history into parts that can be checked independently. Each part holds
// the operations on one key, or on a set of keys that bank transfers connect. The parts are sorted
// by their smallest key.
func (h History) splitByObject() []History {
	objects := h.objectRoots()
	sizes, byObject := map[string]int{}, map[string]History{}
	for i := range h {
		sizes[objects[h[i].Key]]++
	}
	for i := range h {
		first := objects[h[i].Key]
		if byObject[first] == nil { // Allocate once, because operations are expensive to copy.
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

// objectHistory returns the operations that must be checked for linearizability together with the
// given key: those on the key itself, and those on any account that is linked to it by a chain of
// bank transfers.
func (h History) objectHistory(key string) History {
	objects := h.objectRoots()
	return slices.DeleteFunc(slices.Clone(h), func(op Operation) bool { return objects[op.Key] != objects[key] })
}
