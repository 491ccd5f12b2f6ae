package linearizability

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"math"
	"slices"

	"quorumlab/checker/history"
	"quorumlab/checker/verdict"
)

// defaultMaxSteps is meant to decide whatever Porcupine decides in ten CPU seconds.
const defaultMaxSteps = 1_000_000_000

// The limit on shortening a counterexample is a multiple of the steps that found it, plus a constant.
const shorteningFactor, shorteningSteps = 3, 100_000

// Options configures [Check]. The zero value selects the defaults.
type Options struct {
	// MaxSteps limits the search in all objects together, and with it the time and the memory. A step
	// is one call of the model's step function, or four comparisons of states. A state that the search
	// keeps counts as 40 more, and one for every 16 of its bytes. States that refer to maps or slices
	// need more time and memory for each step. 0 means a billion.
	//
	// Shortening a counterexample takes at most three times the steps that its object took, plus 100,000.
	MaxSteps int
}

// Result says whether a history is linearizable.
type Result[S, I, O any] struct {
	// Status is Holds, Violated, or Unknown if the search reached its limit, the context was done, or
	// no operation returned.
	Status verdict.Status
	// Partition names the object that is violated, or else the first that is undecided.
	Partition string
	// Counterexample is a period of the object's history that contains an impossible response. It is
	// short and ends with that response, unless shortening reached its limit. Operations that overlap
	// its start or its end have the outcome Info, because the proof does not use their outputs. Only
	// those that never returned have the Return history.Never. It is empty unless Status is Violated.
	Counterexample []Operation[I, O]
	// States lists every state that the object can have when the counterexample begins. The
	// counterexample is not linearizable from any of them, which proves the violation.
	States []S

	model completeModel[S, I, O]
	// hasResponse is true if some operation returned.
	hasResponse bool
	// isEndImpossible is true if the history is proved to be linearizable until just before the last
	// response of the counterexample. A search that reached its limit may have missed an earlier one.
	isEndImpossible bool
}

// Check checks whether ops is linearizable with respect to model. It returns an error if the model
// has no step function, is seen to change the state that it is given, or if an operation has no valid
// outcome or returns before it is invoked.
func Check[S, I, O any](ctx context.Context, model Model[S, I, O], ops []Operation[I, O], options Options) (Result[S, I, O], error) {
	complete, err := model.withDefaults()
	if err = cmp.Or(err, validate(ops)); err != nil {
		return Result[S, I, O]{}, err
	}
	limit := min(int64(cmp.Or(max(options.MaxSteps, 0), defaultMaxSteps)), math.MaxInt64/stepCost) * stepCost
	m := machine[S, I, O]{budget: &budget{ctx: ctx, remaining: limit}, model: &complete}
	objects, initial := complete.split(ops), fingerprintOf(model.Initial)
	if err := m.validateSteps(objects); err != nil {
		return Result[S, I, O]{}, err
	}
	result := Result[S, I, O]{Status: verdict.Unknown, model: complete}
	result.hasResponse = slices.ContainsFunc(ops, func(op Operation[I, O]) bool { return op.Outcome == history.OK })
	if o := m.decide(objects); o != nil {
		if result.Status, result.Partition = o.status, o.name; o.status == verdict.Violated {
			m.remaining = shorteningFactor*o.spent + shorteningSteps*stepCost
			result.Counterexample, result.isEndImpossible = m.shortestPrefix(o.ops, o.furthest)
			result.States, result.Counterexample = m.shortestSuffix(result.Counterexample)
		}
	} else if result.hasResponse {
		result.Status = verdict.Holds
	}
	if fingerprintOf(model.Initial) != initial {
		return Result[S, I, O]{}, errStateChanged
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

// object is the part of a history that has one result of Model.Partition.
type object[S, I, O any] struct {
	name string
	// ops is sorted by invocation, and has no failed operations.
	ops    []Operation[I, O]
	status verdict.Status
	// furthest counts the responses, in the order of time, that the deciding search could explain.
	furthest int
	// spent is the cost of the searches so far.
	spent int64
	// searches holds the paused search of the plain and of the pruning strategy, once it has begun.
	searches [2]*pausedSearch
}

// split returns the objects of a history, sorted by name.
func (m *Model[S, I, O]) split(ops []Operation[I, O]) []*object[S, I, O] {
	indexes := map[string][]int{}
	for i := range ops {
		if ops[i].Outcome != history.Fail {
			name := m.Partition(ops[i].Input)
			indexes[name] = append(indexes[name], i)
		}
	}
	var objects []*object[S, I, O]
	for _, name := range slices.Sorted(maps.Keys(indexes)) {
		o := &object[S, I, O]{name: name, ops: make([]Operation[I, O], len(indexes[name])), status: verdict.Unknown}
		slices.SortStableFunc(indexes[name], func(a, b int) int { return cmp.Compare(ops[a].Invoke, ops[b].Invoke) })
		for at, i := range indexes[name] {
			if o.ops[at] = ops[i]; ops[i].Outcome == history.Info {
				o.ops[at].Return = history.Never
			}
		}
		objects = append(objects, o)
	}
	return objects
}
