package linearizability

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/anishathalye/porcupine"

	"quorumlab/checker/history"
	"quorumlab/checker/verdict"
)

// Options configures [Check]. The zero value selects the defaults.
type Options struct {
	// MaxSteps limits the calls of the model's step function in one search, and with them its time
	// and memory. 0 means history.DefaultMaxSteps.
	MaxSteps int
}

// Result says whether a history is linearizable.
type Result[S, I, O any] struct {
	// Status is Holds, Violated, or Unknown if a search reached its limit, the context was done, or
	// no operation returned.
	Status verdict.Status
	// Partition names the object that is violated, or else the first that is undecided.
	Partition string
	// Counterexample is a short period of the object's history that ends with an impossible
	// response. Operations that overlap its start or its end have the outcome Info, because the proof
	// does not use their outputs. Only those that never returned have the Return history.Never. It is
	// empty unless Status is Violated.
	Counterexample []Operation[I, O]
	// States lists every state that the object can have when the counterexample begins. The
	// counterexample is not linearizable from any of them, which proves the violation.
	States []S

	model Model[S, I, O]
	// hasResponse is true if some operation returned.
	hasResponse bool
	// isEndImpossible is true if the history is proved to be linearizable until just before the last
	// response of the counterexample. A search that reached its limit may have missed an earlier one.
	isEndImpossible bool
}

// checker holds what the searches of one check have in common.
type checker[S, I, O any] struct {
	ctx      context.Context
	model    Model[S, I, O]
	maxSteps int
}

// Check checks whether ops is linearizable with respect to model. It returns an error if the model
// has no step function, is seen to change the state that it is given, or if an operation has no valid
// outcome or returns before it is invoked.
func Check[S, I, O any](ctx context.Context, model Model[S, I, O], ops []Operation[I, O], options Options) (Result[S, I, O], error) {
	model, err := model.withDefaults()
	if err = cmp.Or(err, validate(ops)); err != nil {
		return Result[S, I, O]{}, err
	}
	c := checker[S, I, O]{ctx, model, cmp.Or(max(options.MaxSteps, 0), history.DefaultMaxSteps)}
	objects, result := map[string][]Operation[I, O]{}, Result[S, I, O]{Status: verdict.Unknown, model: model}
	for _, op := range ops {
		if op.Outcome == history.Info {
			op.Return = history.Never
		}
		if name := model.Partition(op.Input); op.Outcome != history.Fail {
			objects[name] = append(objects[name], op)
		}
		if op.Outcome == history.OK {
			result.Status, result.hasResponse = verdict.Holds, true
		}
	}
	for _, name := range slices.Sorted(maps.Keys(objects)) {
		object := objects[name]
		slices.SortStableFunc(object, func(a, b Operation[I, O]) int { return cmp.Compare(a.Invoke, b.Invoke) })
		initial := formatState(model.Initial)
		if err := model.validateSteps(object); err != nil {
			return Result[S, I, O]{}, err
		}
		switch status := c.decide([]S{model.Initial}, object); {
		case formatState(model.Initial) != initial:
			return Result[S, I, O]{}, errStateChanged
		case status == verdict.Violated:
			result.Status, result.Partition = status, name
			object, result.isEndImpossible = c.shortestPrefix(object)
			result.States, result.Counterexample = c.shortestSuffix(object)
			return result, nil
		case status == verdict.Unknown && result.Status == verdict.Holds:
			result.Status, result.Partition = status, name
		}
	}
	return result, nil
}

// validate returns an error for the first operation that cannot have happened.
func validate[I, O any](ops []Operation[I, O]) error {
	for i, op := range ops {
		switch {
		case op.Outcome != history.OK && op.Outcome != history.Fail && op.Outcome != history.Info:
			return fmt.Errorf("operation %d has the outcome %q, expected history.OK, history.Fail or history.Info", i, op.Outcome)
		case op.Outcome == history.OK && (op.Return < op.Invoke || op.Return == history.Never):
			return fmt.Errorf("operation %d is invoked at %d and returns at %d, expected a later, finite time", i, op.Invoke, op.Return)
		}
	}
	return nil
}

// newSearch returns a search with the full number of steps.
func (c *checker[S, I, O]) newSearch() *search[S, I, O] {
	return &search[S, I, O]{ctx: c.ctx, model: &c.model, remaining: c.maxSteps}
}

// decide checks whether ops is linearizable from any of the given states.
func (c *checker[S, I, O]) decide(starts []S, ops []Operation[I, O]) verdict.Status {
	s := c.newSearch()
	switch {
	case porcupine.CheckOperations(s.porcupineModel(starts), toPorcupine(ops)):
		return verdict.Holds
	case s.isExhausted():
		return verdict.Unknown
	}
	return verdict.Violated
}

// shortestPrefix returns the shortest beginning of ops that it can prove not to be linearizable.
// ops must not be linearizable itself. isMinimal is true if every shorter one is linearizable.
func (c *checker[S, I, O]) shortestPrefix(ops []Operation[I, O]) (shortest []Operation[I, O], isMinimal bool) {
	var returns []int64
	for _, op := range ops {
		if op.Outcome == history.OK {
			returns = append(returns, op.Return)
		}
	}
	slices.Sort(returns)
	shortest, isMinimal = ops, true
	low, high := 0, len(returns)
	for low < high && c.ctx.Err() == nil {
		middle := (low + high) / 2
		prefix := until(ops, returns[middle])
		if status := c.decide([]S{c.model.Initial}, prefix); status == verdict.Violated {
			shortest, high = prefix, middle
		} else {
			low, isMinimal = middle+1, status == verdict.Holds
		}
	}
	return shortest, isMinimal && low == high
}

// shortestSuffix replaces as much as it can of the beginning of ops, which is not linearizable and
// is sorted by invocation, by the states that this beginning can lead to. Dropping operations
// would prove nothing, because a read looks wrong without the write that it saw.
func (c *checker[S, I, O]) shortestSuffix(ops []Operation[I, O]) ([]S, []Operation[I, O]) {
	initial := []S{c.model.Initial}
	// A single response says little, so the suffix also shows a few operations that led to it.
	const lengthMin = 4
	for length := lengthMin; length < len(ops) && c.ctx.Err() == nil; length *= 2 {
		cut := ops[len(ops)-length].Invoke - 1
		s := c.newSearch()
		before := toPorcupine(until(ops, cut))
		for i := range before {
			if before[i].Input.(*Operation[I, O]).Outcome == history.Info {
				before[i].Return = cut + 2 // It may also take effect after the probe.
			}
		}
		porcupine.CheckOperations(s.porcupineModel(initial), append(before, porcupine.Operation{Input: probe{}, Call: cut + 1, Return: cut + 1}))
		if s.isExhausted() {
			break
		}
		if suffix := after(ops, cut); len(s.probed) > 0 && c.decide(s.probed, suffix) == verdict.Violated {
			return s.probed, suffix
		}
	}
	return initial, ops
}

// until returns the history as it was known at the given time.
func until[I, O any](ops []Operation[I, O], time int64) []Operation[I, O] {
	var prefix []Operation[I, O]
	for _, op := range ops {
		if op.Return > time {
			op.Outcome = history.Info
		}
		if op.Invoke <= time {
			prefix = append(prefix, op)
		}
	}
	return prefix
}

// after returns the operations that can take effect after the given time. Those that were invoked
// earlier become indeterminate, because they may have taken effect already.
func after[I, O any](ops []Operation[I, O], time int64) []Operation[I, O] {
	var suffix []Operation[I, O]
	for _, op := range ops {
		if op.Outcome == history.OK && op.Return <= time {
			continue
		}
		if op.Invoke <= time {
			op.Outcome = history.Info
		}
		suffix = append(suffix, op)
	}
	return suffix
}
