package history

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"unicode/utf8"

	"github.com/anishathalye/porcupine"

	"quorumlab/checker/verdict"
)

// Visualize writes porcupine's interactive page for the violated key of a
// result: an HTML file that loads nothing. The same arguments give the same
// bytes. Failed operations, and those of unknown outcome that the verdict does
// not depend on, are shown as annotations.
func Visualize(w io.Writer, history History, result Result, faults []Fault) error {
	return visualize(w, history, result, faults, DefaultMaxSteps)
}

// visualize searches no further than steps; the page then shows how far it got.
func visualize(w io.Writer, history History, result Result, faults []Fault, steps int) error {
	if result.Status != verdict.Violated {
		return errors.New("only a violated key can be shown")
	}
	ops := history.objectHistory(result.Key)
	if len(ops) == 0 {
		return fmt.Errorf("the history has no operation on %s", nameOfKey(result.Key))
	}
	// Go verbose only now, and only for this key: when computing partial orders, porcupine
	// does not stop at the first violated key.
	byID := make(map[int]*Operation, len(ops))
	for i := range ops {
		byID[ops[i].ID] = &ops[i]
	}
	searched := prepare(ops)
	for i := range searched {
		// narrow shortened the intervals of operations with a known outcome. The others
		// stay closed at the time by which they must have happened.
		if own := byID[searched[i].ID]; own.Outcome == OK {
			searched[i].Invoke, searched[i].Return = own.Invoke, own.Return
		}
	}
	sortByInvocation(searched)
	rows := assignRows(ops)
	c := newSpecification(searched)
	operations := make([]porcupine.Operation, len(searched))
	for i := range searched {
		operations[i] = toPorcupine(c, &searched[i], byID[searched[i].ID], rows[searched[i].ID])
	}
	b := newBudget(context.Background(), Options{MaxSteps: steps})
	_, info := porcupine.CheckOperationsVerbose(b.limitModel(c.searchModel()), operations, 0)
	sortPartials(info)
	info.AddAnnotations(annotations(ops, searched, rows, faults))
	// Unbounded from here: the page replays the partial orders.
	return porcupine.Visualize(c.displayModel(), info, w)
}

// assignRows assigns each operation a row: one per session, and a new one after each operation
// of unknown outcome, which extends to the end of its row.
func assignRows(ops History) map[int]int {
	sorted := slices.Clone(ops)
	slices.SortFunc(sorted, func(a, b Operation) int {
		return cmp.Or(cmp.Compare(a.Session, b.Session), cmp.Compare(a.Invoke, b.Invoke), cmp.Compare(a.ID, b.ID))
	})
	rows := make(map[int]int, len(ops))
	row := 0
	for i := range sorted {
		if i > 0 && (sorted[i].Session != sorted[i-1].Session || sorted[i-1].Outcome == Info) {
			row++
		}
		rows[sorted[i].ID] = row
	}
	return rows
}

// sortPartials puts the partial orders into an order of their own: porcupine
// collects them by walking a map. PartialLinearizations shares its slices, so
// sorting them here is enough. Longest first, as porcupine's own (unstable)
// sort wants them.
func sortPartials(info porcupine.LinearizationInfo) {
	for _, partials := range info.PartialLinearizations() {
		slices.SortFunc(partials, func(a, b []int) int {
			return cmp.Or(cmp.Compare(len(b), len(a)), slices.Compare(a, b))
		})
	}
}

// annotations shows what the search did not need, and the faults.
func annotations(ops, searched History, rows map[int]int, faults []Fault) []porcupine.Annotation {
	used := searched.idSet()
	end := ops[0].Invoke
	for i := range searched {
		end = max(end, searched[i].Return)
	}
	var shown []porcupine.Annotation
	for i := range ops {
		if used[ops[i].ID] {
			continue
		}
		until := ops[i].Return
		if until == Never {
			until = max(end, ops[i].Invoke)
		}
		shown = append(shown, porcupine.Annotation{
			ClientId: rows[ops[i].ID], Start: ops[i].Invoke, End: until,
			Description: labelOf(&ops[i]), Details: ops[i].Error,
		})
	}
	for _, fault := range faults {
		label := fault.Name
		if utf8.RuneCountInString(fault.Details) < 40 {
			label += " " + fault.Details
		}
		shown = append(shown, porcupine.Annotation{
			Tag: "faults", Start: fault.From, End: fault.To, Description: label, Details: fault.Details,
		})
	}
	return shown
}
