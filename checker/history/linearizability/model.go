package linearizability

import (
	"errors"
	"fmt"
	"hash/maphash"
	"reflect"

	"quorumlab/checker/history"
)

// Model is the sequential specification of a data type with states of type S, whose operations
// have inputs of type I and outputs of type O. It needs either Step or NondeterministicStep; the
// other fields are optional. No function may change the state that it is given, because the search
// returns to earlier states. So copy a map or a slice before you write or append to it.
type Model[S, I, O any] struct {
	// Initial is the state before the first operation.
	Initial S
	// Step executes an operation, and returns the next state and the correct output. Outputs are
	// compared with reflect.DeepEqual.
	Step func(state S, input I) (S, O)
	// NondeterministicStep returns every state that can follow an operation with the given output,
	// and none if that output is impossible. output is nil if the operation is indeterminate.
	NondeterministicStep func(state S, input I, output *O) []S
	// Partition returns the name of the object that an operation acts on, such as its key. Each
	// object starts in the state Initial and is checked separately, which is much faster.
	Partition func(input I) string
	// Equal reports whether two states are the same. The default is reflect.DeepEqual.
	Equal func(a, b S) bool
	// Hash speeds up a search that reaches many states. Equal states must have the same hash. If Equal
	// is nil, there is a default for numbers and strings, and for arrays and structs of them.
	Hash func(state S) uint64
	// DescribeOperation returns the text for an operation. output is nil if the operation is
	// indeterminate. The default uses the verb %+v.
	DescribeOperation func(input I, output *O) string
	// DescribeState returns the text for a state. The default uses the verb %+v.
	DescribeState func(state S) string
}

// completeModel is a model in which every optional function is set, except perhaps Hash.
type completeModel[S, I, O any] struct {
	Model[S, I, O]
	areOutputsEqual func(a, b O) bool
}

func (m Model[S, I, O]) withDefaults() (completeModel[S, I, O], error) {
	if (m.Step == nil) == (m.NondeterministicStep == nil) {
		return completeModel[S, I, O]{}, errors.New("the model must have exactly one of Step and NondeterministicStep")
	}
	if m.Partition == nil {
		m.Partition = func(I) string { return "" }
	}
	if m.Equal == nil && m.Hash == nil && isPlainValue(reflect.TypeFor[S]()) {
		seed := maphash.MakeSeed()
		m.Hash = func(state S) uint64 { return maphash.Comparable[any](seed, state) }
	}
	if m.Equal == nil {
		m.Equal = deepEqual[S]()
	}
	if m.DescribeOperation == nil {
		m.DescribeOperation = func(input I, output *O) string {
			if output == nil {
				return fmt.Sprintf("%+v -> ?", input)
			}
			return fmt.Sprintf("%+v -> %+v", input, *output)
		}
	}
	if m.DescribeState == nil {
		m.DescribeState = func(state S) string { return fmt.Sprintf("%+v", state) }
	}
	return completeModel[S, I, O]{m, deepEqual[O]()}, nil
}

// isPlainValue reports whether values of type t refer to nothing that can change.
func isPlainValue(t reflect.Type) bool {
	switch t.Kind() {
	case reflect.Array:
		return isPlainValue(t.Elem())
	case reflect.Struct:
		for field := range t.Fields() {
			if !isPlainValue(field.Type) {
				return false
			}
		}
		return true
	}
	return t.Kind() == reflect.String || t.Kind() <= reflect.Complex128 // Booleans and numbers come first.
}

// deepEqual returns reflect.DeepEqual, or the much faster == where that means the same.
func deepEqual[T any]() func(a, b T) bool {
	if isPlainValue(reflect.TypeFor[T]()) {
		return func(a, b T) bool { return any(a) == any(b) }
	}
	return func(a, b T) bool { return reflect.DeepEqual(a, b) }
}

// errStateChanged is the error of [Check] for a step function that changes the state that it is given.
// Check notices that only in the initial state and in the first operations.
var errStateChanged = errors.New("the model's step function changed the state that it was given; change a copy, such as maps.Clone returns")

// formatState returns a text that changes if a map, a slice or a pointed-to struct is changed in place.
func formatState(state any) string { return fmt.Sprintf("%#v", state) }

// validateSteps executes the first operations of the objects in the given order, and returns
// errStateChanged if one of them changes its state in place.
func (m machine[S, I, O]) validateSteps(objects []*object[S, I, O]) error {
	if isPlainValue(reflect.TypeFor[S]()) {
		return nil
	}
	remainingBytes := 8 << 10 // Formatting a state takes far longer than a step.
	for _, o := range objects {
		state := m.model.Initial
		for i := 0; i < len(o.ops) && remainingBytes > 0; i++ {
			before := formatState(state)
			remainingBytes -= len(before)
			next, fits := m.step(m.newSet(state), &o.ops[i])
			if formatState(state) != before {
				return errStateChanged
			} else if fits {
				state = next.all()[0]
			}
		}
	}
	return nil
}

// describe returns the text for an operation of a counterexample. One that returned has its output,
// even if the counterexample treats it as indeterminate.
func (m *Model[S, I, O]) describe(op *Operation[I, O]) string {
	if op.Outcome == history.Info && op.Return != history.Never {
		return m.DescribeOperation(op.Input, &op.Output) + " (the violation does not depend on this output)"
	}
	return m.DescribeOperation(op.Input, op.knownOutput())
}
