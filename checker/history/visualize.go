package history

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/anishathalye/porcupine"

	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
)

// Visualize writes a self-contained HTML page with Porcupine's interactive timeline of a
// linearizability violation on result.Key. It opens at the response that cannot be explained, and marks the
// operations of the counterexample. Faults, failed operations and irrelevant operations with
// an unknown outcome appear as annotations. render translates the page's labels; render.English is
// an example. The same arguments always produce the same bytes.
//
// Visualize returns an error if result is not a violation on a key of the history, if writing
// fails, or if ctx is done before the search ends.
func Visualize(ctx context.Context, w io.Writer, history History, result Result, faults []Fault, render func(i18n.Message) string) error {
	return visualize(ctx, w, history, result, faults, render, DefaultMaxSteps)
}

// visualize writes an HTML timeline of a linearizability violation to w. To draw it, visualize
// searches for a linearization again; the parameter steps limits that search. If the limit is
// reached, the page shows the partial linearizations found until then. The timeline also marks the
// given faults, and render turns its texts into the reader's language.
func visualize(ctx context.Context, w io.Writer, history History, result Result, faults []Fault, render func(i18n.Message) string, steps int) error {
	if result.Status != verdict.Violated {
		return errors.New("only a violated key can be shown")
	}
	ops := history.objectHistory(result.Key)
	if len(ops) == 0 {
		return fmt.Errorf("the history has no operation on the key %q", result.Key)
	}
	// Check does not use porcupine's verbose mode, which does not stop at the first violated key.
	// So the search is repeated here, for this key only.
	byID := make(map[int]*Operation, len(ops))
	for i := range ops {
		byID[ops[i].ID] = &ops[i]
	}
	searched := prepare(ops.withFoundValuesAsReads())
	for i := range searched {
		// Show the recorded intervals instead of the narrowed ones. An indeterminate operation
		// keeps the time by which it must have taken effect.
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
	b := newBudget(ctx, Options{MaxSteps: steps})
	_, info := porcupine.CheckOperationsVerbose(b.limitModel(c.searchModel()), operations, 0)
	if err := context.Cause(ctx); err != nil {
		return err
	}
	SortPartials(info)
	witness := result.Counterexample.idSet()
	describe := func(op *Operation) string {
		switch {
		case !witness[op.ID]:
			return render(label(op))
		case op.ID == result.OffendingID:
			return "✗ " + render(label(op))
		}
		return "● " + render(label(op))
	}
	info.AddAnnotations(annotations(ops, searched, rows, faults, describe))
	// The display model needs no budget, because it only replays the partial linearizations.
	display := c.displayModel(render)
	display.DescribeOperation = func(_, output any) string { return describe(output.(*Operation)) }
	return WritePage(w, display, info, render(i18n.Sentences(result.Explanation, result.Counterexample.DescribeRepeats())))
}

// witnessHTML is what WritePage adds to Porcupine's page. It runs after the timeline has been drawn.
const witnessHTML = `<style>
  #witness { position: fixed; left: 0; right: 0; bottom: 0; max-height: 30vh; overflow: auto; padding: 0 10px; background: #fff; border-top: 1px solid #ccc; }
  #witness button { margin: 0 6px 8px 0; font: inherit; cursor: pointer; }
  #canvas { padding-bottom: 30vh; }
  rect.witness { fill: #ffe08a; }
  rect.offender { fill: #ffb3a7; }
</style>
<script>
  {
    const show = (element) => element?.scrollIntoView({inline: 'center', block: 'center'})
    const marked = [...document.querySelectorAll('#canvas .history-text')].filter((label) => /^[✗●] /.test(label.textContent))
    const offender = marked.find((label) => label.textContent.startsWith('✗'))
    for (const label of marked) {
      label.previousSibling.classList.add(label === offender ? 'offender' : 'witness')
      const button = document.querySelector('#witness').appendChild(document.createElement('button'))
      button.textContent = label.textContent
      button.onclick = () => show(label)
    }
    show(offender ?? marked.at(-1) ?? document.querySelector('.linearization-invalid.linearization-point'))
  }
</script>
`

// WritePage writes Porcupine's page with a caption, and makes it open at the violation: at the operation whose
// description begins with ✗, or else where the longest linearization ends. Those that begin with ✗ or ● get a link.
func WritePage(w io.Writer, model porcupine.Model, info porcupine.LinearizationInfo, caption string) error {
	var page bytes.Buffer
	if err := porcupine.Visualize(model, info, &page); err != nil {
		return err
	}
	body, end, _ := bytes.Cut(page.Bytes(), []byte("</body>")) // The data cannot contain it, because JSON escapes <.
	caption = strings.NewReplacer("&", "&amp;", "<", "&lt;").Replace(caption)
	_, err := fmt.Fprintf(w, "%s<div id=\"witness\"><p>%s</p></div>\n%s</body>%s", body, caption, witnessHTML, end)
	return err
}

// assignRows returns the row of each operation in the HTML timeline, by operation ID. Each session
// has its own row. It continues in a new row after an operation with an unknown outcome, because
// that operation's bar extends to the end.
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

// SortPartials sorts porcupine's partial linearizations in place, longest first. Porcupine collects
// them by iterating over a map, so their order would otherwise differ from run to run.
func SortPartials(info porcupine.LinearizationInfo) {
	for _, partials := range info.PartialLinearizations() {
		slices.SortFunc(partials, func(a, b []int) int {
			return cmp.Or(cmp.Compare(len(b), len(a)), slices.Compare(a, b))
		})
	}
}

// annotations returns extra bars for Porcupine's HTML timeline of a client history. There is one
// bar for each fault, and one for each operation in ops that the linearizability check left out,
// such as a failed one. The argument `searched` holds the operations that were checked, and `rows`
// maps an operation's ID to its row in the timeline.
func annotations(ops, searched History, rows map[int]int, faults []Fault, describe func(*Operation) string) []porcupine.Annotation {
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
			Description: describe(&ops[i]), Details: ops[i].Error,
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
