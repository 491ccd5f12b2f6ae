package tui

import (
	"fmt"
	"io"
	"strings"
	"time"
	"unicode/utf8"

	"quorumlab/scenarios/timeline"
)

// textMax is where a line of Text is cut, in characters.
const textMax = 800

// Text writes a line of a timeline as plain text, one line per event, with narration and
// violations in their places. The line must be judged.
func Text(w io.Writer, t *timeline.Timeline, l *timeline.Line) error {
	text := textWriter{w: w}
	title := l.Name
	if l.Run.Title != "" {
		title += ": " + l.Run.Title
	}
	title += ", " + t.Source()
	if t.Mutant != "" {
		title += ", mutant " + t.Mutant
	}
	text.printf("%s\n", title)
	cues := l.Cues()
	violations := l.Violations()
	text.cues(&cues, 0)
	for first := 1; first <= l.Len(); first += textBlock {
		t.GoTo(timeline.Position{Line: l, Step: first})
		for _, row := range t.Rows(first, first+textBlock-1) {
			text.cues(&cues, row.Step-1)
			text.event(fmt.Sprint(row.Step), l.Time(row.Step), string(glyphOf(row.Mark)), row.Text)
			for len(violations) > 0 && violations[0].First <= row.Step {
				text.violation(&violations[0], l.Time(row.Step))
				violations = violations[1:]
			}
		}
	}
	text.cues(&cues, l.Len())
	for i := range violations { // of a run without steps
		text.violation(&violations[i], l.Until())
	}
	text.printf("%d steps, %s of virtual time\n", l.Len(), timeline.Seconds(l.Until()))
	return text.err
}

// textBlock is how many steps are written at a time.
const textBlock = 512

// textWriter writes lines, and keeps the first error.
type textWriter struct {
	w   io.Writer
	err error
}

func (t *textWriter) printf(format string, args ...any) {
	if t.err == nil {
		_, t.err = fmt.Fprintf(t.w, format, args...)
	}
}

func (t *textWriter) event(number string, at time.Duration, sign, text string) {
	if utf8.RuneCountInString(text) > textMax {
		text = string([]rune(text)[:textMax]) + "…"
	}
	t.printf("%7s %10s  %s %s\n", number, timeline.Seconds(at), sign, strings.ReplaceAll(text, "\n", " "))
}

// cues writes the narration up to a step, and removes it from the list.
func (t *textWriter) cues(cues *[]timeline.Cue, step int) {
	for len(*cues) > 0 && (*cues)[0].Step <= step {
		c := (*cues)[0]
		*cues = (*cues)[1:]
		if c.Answer == "" {
			t.event("", c.At, "say", c.Text)
			continue
		}
		t.event("", c.At, "ask", c.Text)
		t.event("", c.At, "answer", c.Answer)
	}
}

func (t *textWriter) violation(p *timeline.Property, at time.Duration) {
	glyph, text, _ := strings.Cut(p.Line(), " ")
	t.event("", at, glyph, text)
}
