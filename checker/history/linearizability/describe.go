package linearizability

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"strings"

	"github.com/anishathalye/porcupine"

	"quorumlab/checker/history"
	"quorumlab/checker/verdict"
)

// String returns the status and the counterexample for the message of a failed test. It lists at
// most 10 states and the last 40 operations, each with its client and its interval, and marks
// the impossible response.
func (r Result[S, I, O]) String() string {
	const statesMax, operationsMax = 10, 40
	var text strings.Builder
	if text.WriteString(string(r.Status)); r.Partition != "" {
		fmt.Fprintf(&text, " in the partition %q", r.Partition)
	}
	if r.Status == verdict.Unknown && r.hasResponse {
		text.WriteString("\nthe search reached Options.MaxSteps, or its context was done")
	} else if r.Status == verdict.Unknown {
		text.WriteString("\nno operation returned, so no response could be wrong")
	}
	for _, state := range r.States[:min(len(r.States), statesMax)] {
		fmt.Fprintf(&text, "\npossible state: %s", r.model.DescribeState(state))
	}
	omitted := max(len(r.Counterexample)-operationsMax, 0)
	if omitted > 0 || len(r.States) > statesMax {
		text.WriteString("\n…")
	}
	lastReturn, lastCount := r.lastResponses()
	for _, op := range r.Counterexample[omitted:] {
		end := "?"
		if op.Return != history.Never {
			end = fmt.Sprint(op.Return)
		}
		fmt.Fprintf(&text, "\nclient %d [%d, %s]: %s", op.Client, op.Invoke, end, r.model.describe(&op))
		switch isLast := op.Outcome == history.OK && op.Return == lastReturn; {
		case !isLast || !r.isEndImpossible:
		case lastCount == 1:
			text.WriteString(" <- impossible")
		default:
			text.WriteString(" <- impossible, or another response at this time is")
		}
	}
	return text.String()
}

// lastResponses returns the time of the last response in the counterexample, and the number of
// responses at that time.
func (r Result[S, I, O]) lastResponses() (time int64, count int) {
	for _, op := range r.Counterexample {
		switch {
		case op.Outcome != history.OK:
		case count == 0 || op.Return > time:
			time, count = op.Return, 1
		case op.Return == time:
			count++
		}
	}
	return time, count
}

// drawingStepsMax limits Porcupine's search for the partial linearizations that its page shows.
const drawingStepsMax = 50_000_000

// Visualize writes a self-contained HTML page with Porcupine's interactive timeline of the
// counterexample. It returns an error if result is not a violation that [Check] returned, if
// writing fails, or if ctx is done first.
func Visualize[S, I, O any](ctx context.Context, w io.Writer, result Result[S, I, O]) error {
	if result.Status != verdict.Violated || result.model.equal == nil {
		return errors.New("only a violation can be shown")
	}
	ops := toPorcupine(result.Counterexample)
	var rowEnds []int64
	for i := range ops { // An operation takes the first row that is free, so that no bars overlap.
		row := slices.IndexFunc(rowEnds, func(end int64) bool { return end < ops[i].Call })
		if row < 0 {
			row, rowEnds = len(rowEnds), append(rowEnds, 0)
		}
		ops[i].ClientId, ops[i].Metadata, rowEnds[row] = row, fmt.Sprint("client ", result.Counterexample[i].Client), ops[i].Return
	}
	m := machine[S, I, O]{budget: &budget{ctx: ctx, remaining: drawingStepsMax * stepCost}, model: &result.model}
	model := m.porcupineModel(result.States, len(ops))
	_, info := porcupine.CheckOperationsVerbose(model, ops, 0)
	if err := context.Cause(ctx); err != nil {
		return err
	}
	history.SortPartials(info)
	// Drawing replays the partial linearizations, and no step of them may be rejected.
	m.ctx, m.remaining = context.WithoutCancel(ctx), math.MaxInt64
	return history.WritePage(w, model, info, "")
}

// porcupineModel returns the model for a search among count operations that starts in any of the given states.
func (m *machine[S, I, O]) porcupineModel(starts []S, count int) porcupine.Model {
	return porcupine.Model{
		Init: func() any { return m.newSet(starts...) },
		Step: func(from, input, _ any) (bool, any) {
			op := input.(*Operation[I, O])
			to, fits := m.step(from.(stateSet[S]), op)
			if fits {
				to = m.keep(to)
			} else if op.Outcome == history.Info {
				to, fits = from.(stateSet[S]), true // The operation never took effect.
			}
			return fits && m.spend(len(to.states)*m.model.keepingCost+count/64*stepCost) && !m.isExhausted(), to
		},
		Equal: func(a, b any) bool { return m.areEqual(a.(stateSet[S]), b.(stateSet[S])) },
		Hash:  func(set any) uint64 { return set.(stateSet[S]).hash },
		DescribeState: func(set any) string {
			var texts []string
			for _, state := range set.(stateSet[S]).states {
				texts = append(texts, m.model.DescribeState(state))
			}
			return "{" + strings.Join(texts, ", ") + "}"
		},
		DescribeOperation: func(input, _ any) string { return m.model.describe(input.(*Operation[I, O])) },
	}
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
