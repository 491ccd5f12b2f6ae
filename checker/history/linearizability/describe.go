package linearizability

import (
	"cmp"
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

// Visualize writes a self-contained HTML page with Porcupine's interactive timeline of the
// counterexample. It returns an error if result is not a violation that [Check] returned, if
// writing fails, or if ctx is done first.
func Visualize[S, I, O any](ctx context.Context, w io.Writer, result Result[S, I, O]) error {
	if result.Status != verdict.Violated || result.model.NondeterministicStep == nil {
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
	s := &search[S, I, O]{ctx: ctx, model: &result.model, remaining: history.DefaultMaxSteps}
	model := s.porcupineModel(result.States)
	_, info := porcupine.CheckOperationsVerbose(model, ops, 0)
	if err := context.Cause(ctx); err != nil {
		return err
	}
	for _, partials := range info.PartialLinearizations() { // Porcupine takes them from a map.
		slices.SortFunc(partials, func(a, b []int) int { return cmp.Or(cmp.Compare(len(b), len(a)), slices.Compare(a, b)) })
	}
	// Drawing replays the partial linearizations, and no step of them may be rejected.
	s.ctx, s.remaining = context.WithoutCancel(ctx), math.MaxInt
	return history.WritePage(w, model, info, "")
}
