package linearizability

import (
	"errors"
	"fmt"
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
	// and none if that output is impossible. If output is nil, it must return the states that can follow
	// with any output. That happens for an indeterminate operation, and for others while a counterexample is shortened.
	NondeterministicStep func(state S, input I, output *O) []S
	// Partition returns the name of the object that an operation acts on, such as its key. Each
	// object starts in the state Initial and is checked separately, which is much faster. Several
	// goroutines then call the model's functions at once.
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

// completeModel is a model in which every optional function is set. States may be large, so the
// search passes pointers to equal and hash, which take the place of Equal and Hash.
type completeModel[S, I, O any] struct {
	Model[S, I, O]
	equal           func(a, b *S) bool
	hash            func(state *S) uint64
	areOutputsEqual func(a, b O) bool
	// keepingCost is the cost of keeping one state.
	keepingCost int
	// isHashSlow is true for the default hash of a large state. It reads all of it, whereas most comparisons end early.
	isHashSlow bool
}

func (m Model[S, I, O]) withDefaults() (completeModel[S, I, O], error) {
	if (m.Step == nil) == (m.NondeterministicStep == nil) {
		return completeModel[S, I, O]{}, errors.New("the model must have exactly one of Step and NondeterministicStep")
	}
	if m.Partition == nil {
		m.Partition = func(I) string { return "" }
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
	complete := completeModel[S, I, O]{Model: m, areOutputsEqual: func(a, b O) bool { return reflect.DeepEqual(a, b) }}
	if isPlainValue(reflect.TypeFor[O]()) {
		complete.areOutputsEqual = func(a, b O) bool { return any(a) == any(b) }
	}
	complete.equal, complete.hash = stateFunctions(m.Equal, m.Hash)
	bytes := sizeOf(reflect.TypeFor[S]())
	complete.keepingCost, complete.isHashSlow = storageCost+bytes/bytesPerCost, m.Hash == nil && bytes > 128
	return complete, nil
}

// describe returns the text for an operation of a counterexample. One that returned has its output,
// even if the counterexample treats it as indeterminate.
func (m *Model[S, I, O]) describe(op *Operation[I, O]) string {
	if op.Outcome == history.Info && op.Return != history.Never {
		return m.DescribeOperation(op.Input, &op.Output) + " (the violation does not depend on this output)"
	}
	return m.DescribeOperation(op.Input, op.knownOutput())
}
