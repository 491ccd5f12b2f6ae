package tui

import (
	"bufio"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"quorumlab/protocols/i18n"
	"quorumlab/protocols/support/display"
	"quorumlab/scenarios/spec"
	"quorumlab/scenarios/stepper"
	"quorumlab/sim/render"
)

// maxTextLength is the most characters that the description of one step may have when a run is
// printed as plain text.
const maxTextLength = 800

// WriteText prints the run that is selected in t as plain text, in the language lang. It prints one
// line for each step from firstStep on, with commentary and violations at their steps. If the run's
// commentary is tied to events, as in a lesson, routine steps such as heartbeats are printed only
// if verbose is true. The run's properties must have been checked.
func WriteText(w io.Writer, t *stepper.Tree, firstStep int, lang string, verbose bool) error {
	out, b := bufio.NewWriter(w), t.Branch() // A bufio.Writer returns its first error from Flush.
	title := i18n.Plain(b.Run.Title)
	if t.Recorded != nil { // A recording has no run title, so say which nodes it is from.
		title = t.Source.Title()
	}
	fmt.Fprintln(out, render.In(lang, i18n.New("terminal.text.title", "Run", b.Title(), "Title", title, "Source", t.Describe(), "Mutant", t.Mutant)))
	printLine := func(number string, at time.Duration, text i18n.Message, glyph string) {
		line := strings.ReplaceAll(display.Clip(render.In(lang, text), maxTextLength), "\n", " ")
		fmt.Fprintf(out, "%7s %10s  %s\n", number, stepper.FormatTime(at), strings.TrimPrefix(glyph+" "+line, " "))
	}
	stops, violations, printed := b.Stops(), b.Violations(), 0
	violations = slices.DeleteFunc(violations, func(v stepper.PropertyProgress) bool { return v.ViolatedAt < firstStep })
	printCommentsUpTo := func(step int) {
		for ; len(violations) > 0 && violations[0].ViolatedAt <= step; violations = violations[1:] {
			printLine("", b.Time(step), violations[0].Line(), "")
		}
		for ; printed < len(stops) && stops[printed].Step <= step; printed++ {
			if stop := stops[printed]; stop.Step >= firstStep {
				for _, line := range stopLines(stop, printed+1, len(stops)) {
					printLine("", stop.At, line, "")
				}
			}
		}
	}
	printCommentsUpTo(0)
	hidesRoutine, notable, hidden := !verbose && b.Run.IsAnchored(), b.NotableSteps(), 0
	for row := range b.AllRows() {
		if row.Step < firstStep {
			continue
		}
		// A native program is polled with a timer, which mostly finds that it has done nothing.
		mayHide := hidesRoutine || !verbose && b.Run.Capabilities().IsOpaque && row.Kind == stepper.StepTimer
		if _, isNotable := slices.BinarySearch(notable, row.Step); mayHide && !isNotable && row.Step != firstStep {
			hidden++
		} else {
			printLine(fmt.Sprint(row.Step), b.Time(row.Step), row.Text, string(row.Kind.Glyph()))
		}
		printCommentsUpTo(row.Step)
	}
	if hidden > 0 {
		fmt.Fprintln(out, render.In(lang, i18n.New("timeline.routine-hidden", "Count", hidden)))
	}
	fmt.Fprintln(out, render.In(lang, i18n.New("terminal.text.totals", "Count", b.Len(), "Time", stepper.FormatTime(b.EndTime()))))
	if summary := b.Summary(); !summary.IsZero() && b.Run.HasNarration() {
		fmt.Fprintln(out, render.In(lang, summary))
		if summary.Equal(i18n.Plain(t.Scenario.Conclusion)) {
			fmt.Fprint(out, FormatCode(t.Scenario.Code, lang))
		}
	}
	return out.Flush()
}

// FormatCode returns the lines that follow a lesson's conclusion: a heading in the language lang, and
// each function after its file. It returns "" if there are no functions.
func FormatCode(functions []spec.Function, lang string) string {
	if len(functions) == 0 {
		return ""
	}
	width := 0
	for _, f := range functions {
		width = max(width, len(f.File))
	}
	var text strings.Builder
	fmt.Fprintf(&text, "\n%s\n", render.In(lang, i18n.New("terminal.text.code")))
	for _, f := range functions {
		fmt.Fprintf(&text, "  %-*s  %s\n", width, f.File, f.Function)
	}
	return text.String()
}

// stopLines formats one piece of a scenario's commentary as plain text. A question is followed by
// its choices and the right answer. `number` is the position of the piece in the run, and `count`
// is the total number of pieces.
func stopLines(stop stepper.Stop, number, count int) []i18n.Message {
	text := i18n.New("timeline.stop", "Number", number, "Count", count, "Text", stop.Text)
	if !stop.IsQuestion() {
		return []i18n.Message{i18n.New("terminal.text.narration", "Text", text)}
	}
	lines := []i18n.Message{i18n.New("terminal.text.question", "Text", text)}
	for i, choice := range stop.Choices {
		if choice.Text != "" {
			lines = append(lines, i18n.New("timeline.choice", "Number", i+1, "Text", choice.Text))
		}
	}
	return append(lines, i18n.New("terminal.text.answer", "Text", stop.Explain(0)))
}
