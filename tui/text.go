package tui

import (
	"bufio"
	"fmt"
	"io"
	"strings"
	"time"

	"quorumlab/scenarios/stepper"
	"quorumlab/sim/render"
)

// textMax is where a line of Text is cut, in characters.
const textMax = 800

// WriteText writes a line of a timeline as plain text, one line per event, with narration and
// violations in their places. The line must be judged.
func WriteText(w io.Writer, t *stepper.Tree, l *stepper.Branch) error {
	out, title := bufio.NewWriter(w), l.Name // the writer keeps the first error
	if l.Run.Title != "" {
		title += ": " + l.Run.Title
	}
	if title += ", " + render.English(t.Describe()); t.Mutant != "" {
		title += ", mutant " + t.Mutant
	}
	fmt.Fprintln(out, title)
	event := func(number string, at time.Duration, sign, text string) {
		fmt.Fprintf(out, "%7s %10s  %s %s\n", number, stepper.FormatTime(at), sign, strings.ReplaceAll(Clip(text, textMax), "\n", " "))
	}
	cues, violations := l.Cues(), l.Violations()
	tell := func(step int) {
		for ; len(violations) > 0 && violations[0].ViolatedAt <= step; violations = violations[1:] {
			glyph, text, _ := strings.Cut(violations[0].Line(), " ")
			event("", l.Time(step), glyph, text)
		}
		for ; len(cues) > 0 && cues[0].Step <= step; cues = cues[1:] {
			if c := cues[0]; c.Answer == "" {
				event("", c.At, "say", c.Text)
			} else {
				event("", c.At, "ask", c.Text)
				event("", c.At, "answer", c.Answer)
			}
		}
	}
	tell(0)
	for row := range l.AllRows() {
		event(fmt.Sprint(row.Step), l.Time(row.Step), string(row.Kind.Glyph()), row.Text)
		tell(row.Step)
	}
	fmt.Fprintf(out, "%d steps, %s of virtual time\n", l.Len(), stepper.FormatTime(l.EndTime()))
	return out.Flush()
}
