package labcli

import (
	"fmt"
	"io"
	"os"
	"unicode/utf8"

	"quorumlab/checker/history"
	"quorumlab/protocols/i18n"
	"quorumlab/tui"
	"quorumlab/tui/command/internal/cli"
)

// Text is wrapped at the terminal's width, within these numbers of columns.
const minTextWidth, maxTextWidth = 40, 100

// TextWidth returns the number of columns at which text for w is wrapped.
func TextWidth(w io.Writer) int {
	if tracked, ok := w.(*cli.ErrorTrackingWriter); ok {
		w = tracked.W
	}
	if file, ok := w.(*os.File); ok {
		if columns := tui.TerminalColumns(file); columns > 0 {
			return min(max(columns, minTextWidth), maxTextWidth)
		}
	}
	return maxTextWidth
}

// PrintParagraph prints text wrapped at TextWidth. The first line begins with firstPrefix, and
// the other lines with indent.
func PrintParagraph(w io.Writer, firstPrefix, indent, text string) {
	margin := utf8.RuneCountInString(indent)
	for i, line := range tui.Wrap(text, TextWidth(w)-margin, tui.Columns(firstPrefix)-margin) {
		if i > 0 {
			firstPrefix = indent
		}
		fmt.Fprintln(w, firstPrefix+line)
	}
}

// Count returns a translatable message for n things, such as "1,024 states". id selects the
// message's text, in which the placeholder Number stands for n with its digits grouped.
func Count[N int | uint64](id string, n N) i18n.Message {
	return i18n.New(id, "Count", n, "Number", cli.GroupDigits(uint64(n)))
}

// LevelNames returns the names of the isolation levels, each after those that it implies.
func LevelNames() []string {
	return cli.Map(history.Levels(), func(l history.Level) string { return l.Name })
}
