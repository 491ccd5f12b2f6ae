package linearizability

import (
	"context"
	"errors"
	"fmt"
	"reflect"

	"github.com/anishathalye/porcupine"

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
	// Hash speeds up a search that reaches many states. Equal states must have the same hash.
	Hash func(state S) uint64
	// DescribeOperation returns the text for an operation. output is nil if the operation is
	// indeterminate. The default uses the verb %+v.
	DescribeOperation func(input I, output *O) string
	// DescribeState returns the text for a state. The default uses the verb %+v.
	DescribeState func(state S) string
}

// withDefaults returns the model with every optional function set, except Hash, and with
// NondeterministicStep in place of Step.
func (m Model[S, I, O]) withDefaults() (Model[S, I, O], error) {
	if (m.Step == nil) == (m.NondeterministicStep == nil) {
		return m, errors.New("the model must have exactly one of Step and NondeterministicStep")
	}
	if step := m.Step; step != nil {
		m.NondeterministicStep = func(state S, input I, output *O) []S {
			if next, correct := step(state, input); output == nil || reflect.DeepEqual(correct, *output) {
				return []S{next}
			}
			return nil
		}
	}
	if m.Partition == nil {
		m.Partition = func(I) string { return "" }
	}
	if m.Equal == nil {
		m.Equal = func(a, b S) bool { return reflect.DeepEqual(a, b) }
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
	return m, nil
}

// errStateChanged is the error of [Check] for a step function that changes the state that it is given.
// Check notices that only in the initial state and in the first operations of each object.
var errStateChanged = errors.New("the model's step function changed the state that it was given; change a copy, such as maps.Clone returns")

// formatState returns a text that changes if a map, a slice or a pointed-to struct is changed in place.
func formatState(state any) string { return fmt.Sprintf("%#v", state) }

// validateSteps executes the first operations of an object in the given order, and returns
// errStateChanged if one of them changes its state in place.
func (m *Model[S, I, O]) validateSteps(ops []Operation[I, O]) error {
	const stepsMax = 100
	state := m.Initial
	for i := range ops[:min(len(ops), stepsMax)] {
		before := formatState(state)
		next := m.NondeterministicStep(state, ops[i].Input, ops[i].knownOutput())
		if formatState(state) != before {
			return errStateChanged
		} else if len(next) > 0 {
			state = next[0]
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

// search is one run of Porcupine with a limit on its steps.
type search[S, I, O any] struct {
	ctx   context.Context
	model *Model[S, I, O]
	// remaining is the number of steps left. It is negative once the limit is exceeded.
	remaining int
	// probed holds the distinct states in which the search reached a probe.
	probed []S
}

// probe is the input of an artificial operation that is never possible. A search that contains
// one therefore visits every state that the object can have at the probe's time.
type probe struct{}

// boxed holds a state inside an interface, from which a nil state could not be recovered.
type boxed[S any] struct{ state S }

// isExhausted reports whether the step limit has been exceeded or the context is done.
func (s *search[S, I, O]) isExhausted() bool { return s.remaining < 0 || s.ctx.Err() != nil }

// step is the step function of Porcupine's model. Once the search is exhausted, it rejects every
// operation, which ends the search quickly.
func (s *search[S, I, O]) step(state, input, _ any) []any {
	if s.remaining--; s.isExhausted() {
		return nil
	}
	current := state.(boxed[S]).state
	op, isOperation := input.(*Operation[I, O])
	if !isOperation {
		s.recordProbed(current)
		return nil
	}
	var next []any
	for _, state := range s.model.NondeterministicStep(current, op.Input, op.knownOutput()) {
		next = append(next, boxed[S]{state})
	}
	if len(next) == 0 && op.Outcome == history.Info {
		return []any{state} // The operation never took effect.
	}
	return next
}

// recordProbed adds a state to s.probed, unless it is there. Each comparison counts as a step.
func (s *search[S, I, O]) recordProbed(state S) {
	for _, known := range s.probed {
		if s.remaining--; s.model.Equal(known, state) {
			return
		}
	}
	s.probed = append(s.probed, state)
}

// porcupineModel returns the model for a search that starts in any of the given states.
func (s *search[S, I, O]) porcupineModel(starts []S) porcupine.Model {
	model := porcupine.NondeterministicModel{
		Init: func() (states []any) {
			for _, state := range starts {
				states = append(states, boxed[S]{state})
			}
			return states
		},
		Step:          s.step,
		Equal:         func(a, b any) bool { return s.model.Equal(a.(boxed[S]).state, b.(boxed[S]).state) },
		DescribeState: func(state any) string { return s.model.DescribeState(state.(boxed[S]).state) },
		DescribeOperation: func(input, _ any) string {
			return s.model.describe(input.(*Operation[I, O]))
		},
	}
	if s.model.Hash != nil {
		model.Hash = func(state any) uint64 { return s.model.Hash(state.(boxed[S]).state) }
	}
	return model.ToModel()
}

// toPorcupine converts operations to Porcupine's form. An indeterminate one ends after all others,
// so that it can also take effect last, which is the same as never.
func toPorcupine[I, O any](ops []Operation[I, O]) []porcupine.Operation {
	end := int64(0)
	for i := range ops {
		if end = max(end, ops[i].Invoke); ops[i].Outcome == history.OK {
			end = max(end, ops[i].Return)
		}
	}
	converted := make([]porcupine.Operation, len(ops))
	for i := range ops {
		converted[i] = porcupine.Operation{Input: &ops[i], Call: ops[i].Invoke, Return: ops[i].Return}
		if ops[i].Outcome == history.Info {
			converted[i].Return = end + 1
		}
	}
	return converted
}
