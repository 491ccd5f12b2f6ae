package labcli

import (
	"fmt"
	"io"
	"unicode/utf8"

	"quorumlab/tui"
)

// textWidth is the number of columns at which paragraphs are wrapped.
const textWidth = 100

// PrintParagraph prints text wrapped at 100 columns. The first line begins with firstPrefix, and
// the other lines with indent.
func PrintParagraph(w io.Writer, firstPrefix, indent, text string) {
	margin := utf8.RuneCountInString(indent)
	for i, line := range tui.Wrap(text, textWidth-margin, tui.Columns(firstPrefix)-margin) {
		if i > 0 {
			firstPrefix = indent
		}
		fmt.Fprintln(w, firstPrefix+line)
	}
}
