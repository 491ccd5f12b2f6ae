package command

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"time"
	"unicode/utf8"

	"quorumlab/checker/linear"
	"quorumlab/scenarios"
	"quorumlab/scenarios/timeline"
	"quorumlab/tui"
)

// textWidth is the width at which text for people is wrapped, in characters.
const textWidth = 92

// storyIndent is as wide as the time and kind columns of a story line.
const storyIndent = "                    "

// printStory prints what happened, a line each, by virtual time.
func (l *lab) printStory(story []scenarios.Line) {
	tell := func(at time.Duration, kind, text string) {
		word := fmt.Sprintf("%-7s", kind)
		switch kind {
		case "fault":
			word = l.paint.violated(word)
		case "ask", "answer":
			word = l.paint.holds(word)
		}
		paragraph(l.out, l.paint.faint(fmt.Sprintf("%10s", timeline.Seconds(at)))+"  "+word+" ", storyIndent, text)
	}
	for _, line := range story {
		kind := string(line.Kind)
		if line.Kind == scenarios.Says {
			kind = ""
		}
		tell(line.At, kind, line.Text)
		if line.Answer != "" {
			tell(line.At, "answer", line.Answer)
		}
	}
}

// clientsToldMax is the most operations for which a story shows what each client did;
// beyond that only a replay does.
const clientsToldMax = 24

// waitTold is how long an operation must take for its start and end to be shown separately.
const waitTold = 100 * time.Millisecond

// withClients returns a run's story together with what its clients did.
func withClients(result *scenarios.Result) []scenarios.Line {
	story := slices.Clone(result.Story)
	tell := func(at int64, format string, args ...any) {
		story = append(story, scenarios.Line{
			At: time.Duration(at), Kind: scenarios.Client, Text: fmt.Sprintf(format, args...),
		})
	}
	for i := range result.History {
		op := &result.History[i]
		client := fmt.Sprintf("client %d", op.Session)
		if at := int(op.Session) - 1; at >= 0 && at < len(result.Run.Clients) {
			client = result.Run.Clients[at].Name
		}
		if op.Return == linear.Never || time.Duration(op.Return-op.Invoke) >= waitTold {
			tell(op.Invoke, "%s asks %s: %s", client, op.Node, op.Asks())
		}
		if op.Return != linear.Never {
			tell(op.Return, "%s at %s: %s → %s", client, op.Node, op.Asks(), op.Answer())
		}
	}
	slices.SortStableFunc(story, func(a, b scenarios.Line) int { return cmp.Compare(a.At, b.At) })
	return story
}

// paragraph prints a text wrapped, with a first line that begins with a lead,
// and the others indented.
func paragraph(w io.Writer, lead, indent, text string) {
	margin := utf8.RuneCountInString(indent)
	for i, line := range tui.Wrap(text, textWidth-margin, tui.Columns(lead)-margin) {
		if i > 0 {
			lead = indent
		}
		fmt.Fprintln(w, lead+line)
	}
}
