package history

import (
	"context"
	"fmt"
	"slices"
	"sort"

	"github.com/anishathalye/porcupine"

	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/codec"
	"quorumlab/protocols/i18n"
)

// Call holds the Go values of an operation on a protocols.Service.
type Call struct {
	// Request is what the client sent.
	Request protocols.Command
	// Result is what the node replied. It is meaningful only if the outcome is OK.
	Result protocols.Result
}

// CheckService checks that the operations of a history which have a Call are linearizable with respect to the
// model whose first state newModel returns. describe formats a result. If the model panics or modifies its state,
// the status is Violated, and the explanation says so. The result has no Counterexample.
func CheckService(ctx context.Context, history History, newModel func() protocols.Model, describe func(any) string, options Options) Result {
	ops := sortByInvocation(history.filter(func(op *Operation) bool { return op.Call != nil && op.Outcome != Fail }))
	returned, total := sortedByReturn(ops), newBudget(ctx, options)
	search := &serviceSearch{newModel: newModel}
	result := Result{Status: search.check(ops, total), Exercised: len(returned)}
	switch {
	case !search.failure.IsZero():
		result.Status, result.Explanation, result.Exercised = verdict.Violated, search.failure, max(1, len(returned))
	case result.Status == verdict.Unknown:
		result.Explanation = i18n.New("service.undecided", "Limit", total.limit)
	case result.Status == verdict.Violated:
		// A longer prefix only has more constraints, so binary search finds the shortest that is not linearizable.
		at := sort.Search(len(returned)-1, func(i int) bool {
			return search.check(prefixUntil(ops, returned[i]), total.withLimit(total.limit)) == verdict.Violated
		})
		offender := &returned[at]
		search.offender = offender.Call
		if search.check(prefixUntil(ops, *offender), total.withLimit(total.limit)) != verdict.Violated {
			search.allowed = nil // The list is incomplete.
		}
		result.OffendingID, result.Explanation = offender.ID, search.explain(offender, describe, options.Clock)
	}
	return result
}

// serviceSearch lets Porcupine search for a linearization with a protocols.Model. A state of the search is the
// sorted list of the numbers of all states in which the model may be, or nil once all results are explained.
type serviceSearch struct {
	newModel func() protocols.Model
	budget   *budget
	// models holds the states of the model by number, texts their Go syntax, and numbers the inverse of texts.
	models  []protocols.Model
	texts   []string
	numbers map[string]int
	// successors caches the results of execute.
	successors map[modelCall][]int
	// allowed collects the results that the model has offered for the call offender, if that is not nil.
	offender *Call
	allowed  []protocols.Result
	// failure describes a bug in the model, which ends the search.
	failure i18n.Message
}

// modelCall is an operation together with the number of the state in which the model executes it.
type modelCall struct {
	op    *Operation
	state int
}

// check reports whether ops, none of which has failed, are linearizable.
func (s *serviceSearch) check(ops History, b *budget) verdict.Status {
	s.budget, s.models, s.texts = b, nil, nil
	s.numbers, s.successors = map[string]int{}, map[modelCall][]int{}
	end := max(0, ops.lastKnownTime())
	// An operation without input marks the end. The indeterminate ones that never took effect come after it.
	operations := []porcupine.Operation{{Input: (*Operation)(nil), Call: end + 1, Return: end + 1}}
	for i := range ops {
		operation := porcupine.Operation{Input: &ops[i], Call: ops[i].Invoke, Return: ops[i].Return}
		if ops[i].Outcome == Info {
			operation.Return = end + 2
		}
		operations = append(operations, operation)
	}
	found := porcupine.CheckOperations(porcupine.Model{
		Init: func() any {
			s.callModel(func() { s.intern(s.newModel()) })
			return []int{0}
		},
		Step:  func(states, op, _ any) (bool, any) { return s.step(states.([]int), op.(*Operation)) },
		Equal: func(a, b any) bool { return slices.Equal(a.([]int), b.([]int)) },
		Hash: func(states any) (hash uint64) {
			for _, state := range states.([]int) {
				hash = (hash + uint64(state) + 1) * 0x9e3779b97f4a7c15
			}
			return hash
		},
	}, operations)
	switch {
	case found:
		return verdict.Holds
	case b.exhausted() || !s.failure.IsZero():
		return verdict.Unknown
	}
	return verdict.Violated
}

// step reports whether op can come next, and returns the states in which the model may be afterwards.
func (s *serviceSearch) step(states []int, op *Operation) (ok bool, next []int) {
	if op == nil || states == nil {
		return true, nil
	}
	for _, state := range states {
		if !s.failure.IsZero() || !s.budget.spend(1) {
			return false, nil
		}
		next = append(next, s.execute(modelCall{op, state})...)
	}
	if op.Outcome == Info { // It may also have no effect, which spares the search from taking it back.
		next = append(next, states...)
	}
	slices.Sort(next)
	next = slices.Compact(next)
	if op.Outcome == Info { // If it adds no state it can wait, so reads that timed out do not multiply the search.
		return len(next) > len(states), next
	}
	return len(next) > 0, next
}

// execute returns the states that follow from those outcomes which fit the operation's result, if it has one.
func (s *serviceSearch) execute(e modelCall) []int {
	next, isKnown := s.successors[e]
	if isKnown {
		return next
	}
	s.callModel(func() {
		model := s.models[e.state]
		for _, outcome := range model.Outcomes(e.op.Call.Request) {
			if e.op.Call == s.offender && !containsResult(s.allowed, outcome.Result) {
				s.allowed = append(s.allowed, outcome.Result)
			}
			switch {
			case e.op.Outcome == OK && !isSameResult(outcome.Result, e.op.Call.Result):
			case outcome.Next == nil:
				next = append(next, e.state)
			default:
				next = append(next, s.intern(outcome.Next))
			}
		}
		s.requireUnchanged(e.state)
	})
	s.successors[e] = next
	return next
}

// intern returns the number of a state of the model.
func (s *serviceSearch) intern(model protocols.Model) int {
	text := fmt.Sprintf("%#v", model)
	number, isKnown := s.numbers[text]
	if !isKnown {
		number = len(s.models)
		s.models, s.texts, s.numbers[text] = append(s.models, model), append(s.texts, text), number
	}
	return number
}

// requireUnchanged records a failure if the state with the given number is no longer as it was.
func (s *serviceSearch) requireUnchanged(state int) {
	if now := fmt.Sprintf("%#v", s.models[state]); now != s.texts[state] {
		s.failure = i18n.New("service.model-modified", "Before", s.texts[state], "After", now)
	}
}

// callModel calls f, and records its panic. Porcupine has a goroutine of its own, so no caller could.
func (s *serviceSearch) callModel(f func()) {
	defer func() {
		if r := recover(); r != nil {
			s.failure = i18n.New("service.model-panics", "Value", fmt.Sprint(r))
		}
	}()
	f()
}

// isSameResult reports whether two results are equal. A nil slice or map equals an empty one.
func isSameResult(a, b protocols.Result) bool { return len(codec.Diff(a, b)) == 0 }

func containsResult(results []protocols.Result, result protocols.Result) bool {
	return slices.ContainsFunc(results, func(other protocols.Result) bool { return isSameResult(other, result) })
}

// maxListedResults is the most results that an explanation lists as allowed.
const maxListedResults = 5

// explain says why the result of offender is not linearizable.
func (s *serviceSearch) explain(offender *Operation, describe func(any) string, clock Clock) i18n.Message {
	event := i18n.New("service.event", "Client", offender.ClientName(), "Request", offender.DescribeRequest(),
		"Result", offender.DescribeResponse(), "When", clock.when(offender))
	if len(s.allowed) == 0 || len(s.allowed) > maxListedResults || containsResult(s.allowed, offender.Call.Result) {
		return i18n.New("service.no-order", "Event", event)
	}
	var allowed []string
	for _, result := range s.allowed {
		text := describe(result)
		if text == offender.Out.Text { // Only the types differ.
			text = fmt.Sprintf("%T(%v)", result, result)
		}
		allowed = append(allowed, text)
	}
	slices.Sort(allowed)
	return i18n.New("service.not-allowed", "Event", event, "Allowed", i18n.List(allowed...))
}
