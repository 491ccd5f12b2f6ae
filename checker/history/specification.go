package history

import (
	"encoding/binary"

	"github.com/anishathalye/porcupine"

	"quorumlab/protocols/i18n"
)

// specification is the sequential specification of one object, in the forms that the
// linearizability checker Porcupine needs. There are implementations for a register, bank accounts,
// and a queue or lock.
type specification interface {
	// searchModel returns the Porcupine model for the search for a linearization. It may merge
	// equivalent states.
	searchModel() porcupine.Model
	// displayModel returns the Porcupine model for the HTML visualization. It keeps all states
	// distinct and can describe them.
	displayModel(render func(i18n.Message) string) porcupine.Model
	// input converts an operation and its response to the form that the Step function of the
	// Porcupine models takes.
	input(op *Operation) any
}

// toPorcupine converts op to the form that the linearizability checker Porcupine takes. original is
// op as it was recorded, before its times were tightened for the search. row is its row in the HTML
// timeline.
//
// In the result, Input holds both the request and the response, and Output holds original, for
// display. The times are copied unchanged, because both packages treat intervals as closed.
func toPorcupine(s specification, op, original *Operation, row int) porcupine.Operation {
	return porcupine.Operation{ClientId: row, Call: op.Invoke, Return: op.Return, Input: s.input(op), Output: original}
}

// newPorcupineModel builds a model for the linearizability checker Porcupine from an initial state,
// a transition function and a hash function. The hash must be the same for equal states.
func newPorcupineModel[S comparable, I any](initial S, step func(S, I) (bool, S), hash func(S) int) porcupine.Model {
	return porcupine.Model{
		Init: func() any { return initial },
		Step: func(state, input, _ any) (bool, any) {
			if ok, next := step(state.(S), input.(I)); ok {
				return true, next
			}
			return false, state
		},
		Equal: func(a, b any) bool { return a.(S) == b.(S) },
		// The multiplier is 2^64 divided by the golden ratio, as in Knuth's multiplicative hashing.
		Hash: func(state any) uint64 { return uint64(hash(state.(S))) * 0x9e3779b97f4a7c15 },
	}
}

// newSpecification returns the sequential specification that fits the operations on one object: a
// register, bank accounts, or a queue or lock. The operations must be sorted by invocation. The
// function `prepare` must already have dropped those that cannot affect linearizability, such as
// failed ones.
func newSpecification(ops History) specification {
	if isQueueOrLock(ops) {
		return newQueueOrLock(ops)
	}
	r := newRegister()
	if spansKeys(ops) {
		bank := &accounts{register: r, keys: ops.Keys()}
		bank.states.intern(make([]valueID, len(bank.keys))) // In state 0 all keys are absent.
		return bank
	}
	r.collectComparedTexts(ops)
	r.classifyIndeterminate(ops)
	return r
}

// vectorInterner assigns consecutive numbers, from 0, to distinct slices of integers. A search
// state can then hold a number instead of a slice.
type vectorInterner[T ~int | ~int32] struct {
	vectors [][]T          // vectors maps a number to its slice.
	index   map[string]int // index maps the encoding of a slice to its number.
}

// intern returns the number that stands for the given slice, and assigns the next free number if
// the slice is new. It keeps the slice, so the caller must not modify it afterwards.
func (n *vectorInterner[T]) intern(vector []T) int {
	name := make([]byte, 0, 64) // With a constant capacity, the slice needs no allocation.
	for _, element := range vector {
		name = binary.AppendUvarint(name, uint64(element))
	}
	number, known := n.index[string(name)]
	if !known {
		if n.index == nil {
			n.index = map[string]int{}
		}
		number = len(n.vectors)
		n.vectors = append(n.vectors, vector)
		n.index[string(name)] = number
	}
	return number
}
