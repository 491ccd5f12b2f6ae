package tui

import (
	"os"
	"regexp"
	"strings"
	"unicode"

	"charm.land/lipgloss/v2"
	"github.com/charmbracelet/x/term"
)

// TerminalColumns returns the width of the terminal that a file stands for, or 0 if it is none.
func TerminalColumns(file *os.File) int {
	columns, _, err := term.GetSize(file.Fd())
	if err != nil {
		return 0
	}
	return columns
}

// Columns returns the number of terminal columns that a text takes. Colour codes take none, and
// Chinese characters take two.
func Columns(text string) int { return lipgloss.Width(text) }

// colourCodes matches the ANSI escape sequences that set colours and styles.
var colourCodes = regexp.MustCompile(`\x1b\[[0-9;]*m`)

// StripColours returns a text without colour codes.
func StripColours(text string) string { return colourCodes.ReplaceAllString(text, "") }

// plainLowerCase returns a text in lower case and without colour codes, for searching.
func plainLowerCase(text string) string {
	return strings.ToLower(StripColours(text))
}

// Fit returns text at exactly the given width, cut off with an ellipsis or padded with spaces.
func Fit(text string, width int) string {
	if width <= 0 {
		return ""
	}
	w := Columns(text)
	if w > width {
		text = truncate(text, width-1) + "…"
		w = Columns(text)
	}
	return text + strings.Repeat(" ", width-w)
}

// truncate returns as much of the beginning of text as fits into the given width.
func truncate(text string, width int) string {
	if width <= 0 {
		return ""
	}
	return lipgloss.NewStyle().MaxWidth(width).Render(text)
}

// fill cuts or pads lines to a block of exactly the given width and height.
func fill(lines []string, width, height int) []string {
	block := make([]string, height)
	copy(block, lines)
	for i := range block {
		block[i] = Fit(block[i], width)
	}
	return block
}

// WrapStyled breaks a text, which may contain ANSI colour codes and newlines, into lines of at most
// the given width. Text without colour codes may also be broken between Chinese characters.
func WrapStyled(text string, width int) []string {
	if width < 1 {
		return nil
	}
	if strings.ContainsFunc(text, isChinese) && !strings.Contains(text, "\x1b") {
		var lines []string
		for line := range strings.SplitSeq(text, "\n") {
			lines = append(lines, Wrap(line, width, 0)...)
		}
		return lines
	}
	return strings.Split(lipgloss.Wrap(text, width, ""), "\n")
}

// wrapAtMost breaks a text into at least one and at most count lines. The last holds all the rest, so it may exceed the width.
func wrapAtMost(text string, width, count int) []string {
	lines := WrapStyled(text, width)
	if count <= 1 || len(lines) <= 1 || !strings.HasPrefix(text, lines[0]) {
		return []string{text}
	}
	return append(lines[:1], wrapAtMost(strings.TrimSpace(strings.TrimPrefix(text, lines[0])), width, count-1)...)
}

// WrapIndented breaks a text, which may contain ANSI colour codes, into lines of at most the given
// width. It indents every line except the first.
func WrapIndented(text string, width, indent int) []string {
	lines := WrapStyled(text, max(4, width-indent))
	for i := 1; i < len(lines); i++ {
		lines[i] = strings.Repeat(" ", indent) + lines[i]
	}
	return lines
}

// ApplyStyle renders each of the lines in a style, in place, and returns them.
func ApplyStyle(style lipgloss.Style, lines []string) []string {
	for i := range lines {
		lines[i] = style.Render(lines[i])
	}
	return lines
}

// Wrap breaks text into one or more lines of at most width columns, at spaces and between Chinese
// characters. usedColumns is how many columns of the first line are already taken. A word that is
// wider than a line is not split.
func Wrap(text string, width, usedColumns int) []string {
	var lines []string
	line, length := "", usedColumns
	for word := range strings.FieldsSeq(text) {
		for i, piece := range splitAtBreaks(word) {
			size, space := Columns(piece), ""
			if i == 0 && line != "" {
				space = " "
			}
			if line != "" && length+len(space)+size > width {
				lines = append(lines, line)
				line, length, space = "", 0, ""
			}
			line, length = line+space+piece, length+len(space)+size
		}
	}
	return append(lines, line)
}

// The punctuation marks before which and after which a line must not break.
const (
	noBreakBefore = "，。；：？！、）》」』”’%…)]},.;:?!"
	noBreakAfter  = "（《「『“‘([{"
)

// splitAtBreaks splits a word at every point where a line may break, which is next to a Chinese
// character unless punctuation forbids it.
func splitAtBreaks(word string) []string {
	var all []string
	start, last := 0, rune(0)
	for i, r := range word {
		joined := last != 0 && !isChinese(last) && !isChinese(r) ||
			strings.ContainsRune(noBreakBefore, r) || strings.ContainsRune(noBreakAfter, last)
		if !joined && i > 0 {
			all, start = append(all, word[start:i]), i
		}
		last = r
	}
	return append(all, word[start:])
}

// isChinese reports whether r is a Chinese character or Chinese punctuation.
func isChinese(r rune) bool {
	return unicode.Is(unicode.Han, r) || r >= '\u3000' && r <= '\u303f' || r >= '\uff00' && r <= '\uffef'
}
