package history

import "fmt"

// This file holds a brute-force linearizability checker that shares no code with the real one. It
// tries every order that respects real time, with every subset of the indeterminate operations.

// bruteForce reports whether a tiny history (up to 7 operations) is linearizable.
func bruteForce(history History) bool {
	var ops []Operation
	for _, op := range history {
		if op.Outcome != Fail {
			ops = append(ops, op)
		}
	}
	return tryOrders(ops, map[string]Value{}, mayBeNext)
}

// tryOrders reports whether the operations in rest can be linearized from the given state.
func tryOrders(rest []Operation, state map[string]Value, mayBeNext func(Operation, []Operation) bool) bool {
	sure := 0
	for _, op := range rest {
		if op.Outcome == OK {
			sure++
		}
	}
	if sure == 0 {
		return true // what is unknown need not have happened
	}
	for i, next := range rest {
		if !mayBeNext(next, rest) {
			continue
		}
		after, allowed := referenceApply(next, state[next.Key])
		changed := map[string]Value{next.Key: after}
		if next.Kind == Transfer {
			changed, allowed = referenceTransfer(next, state[next.Key], state[next.To], state[next.ReadKey])
		}
		if !allowed {
			continue
		}
		left := append(append([]Operation(nil), rest[:i]...), rest[i+1:]...)
		for key, value := range state {
			if _, new := changed[key]; !new {
				changed[key] = value
			}
		}
		if tryOrders(left, changed, mayBeNext) {
			return true
		}
	}
	return false
}

// mayBeNext reports whether no operation in rest had returned before next was invoked.
func mayBeNext(next Operation, rest []Operation) bool {
	for _, other := range rest {
		if other.Outcome == OK && other.Return < next.Invoke {
			return false
		}
	}
	return true
}

// referenceTransfer executes a transfer on balances below 20. It returns the changed keys, and
// whether the recorded response is possible.
func referenceTransfer(op Operation, from, to, looked Value) (map[string]Value, bool) {
	digits := map[Value]int64{{}: 0}
	for i := range int64(20) {
		digits[Some(fmt.Sprint(i))] = i
	}
	a, fromOK := digits[from]
	b, toOK := digits[to]
	if !fromOK || !toOK || a < op.Amount {
		return map[string]Value{}, op.Outcome != OK || !op.Swapped
	}
	return map[string]Value{
		op.Key: Some(fmt.Sprint(a - op.Amount)), op.To: Some(fmt.Sprint(b + op.Amount)),
	}, op.Outcome != OK || op.Swapped && (op.ReadKey == "" || op.Out == looked)
}

// referenceApply executes a single-key operation. It returns the key's new value, and whether the
// recorded response is possible.
func referenceApply(op Operation, value Value) (Value, bool) {
	sure := op.Outcome == OK
	switch op.Kind {
	case Read:
		return value, !sure || op.Out == value
	case Write:
		return op.In, true
	case Append:
		if op.In.Text == "" {
			return value, true
		}
		return Some(value.Text + op.In.Text), true
	}
	if value == op.Expected {
		return op.In, !sure || op.Swapped
	}
	return value, !sure || !op.Swapped
}
