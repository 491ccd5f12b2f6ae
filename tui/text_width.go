package tui

import (
	"strings"

	"charm.land/lipgloss/v2"
)

// Columns returns how wide a text is on the screen.
func Columns(text string) int { return lipgloss.Width(text) }

// fit makes a text exactly the given number of columns wide: cut with an ellipsis, or padded.
func fit(text string, width int) string {
	if width <= 0 {
		return ""
	}
	w := Columns(text)
	if w > width {
		text = cut(text, width-1) + "…"
		w = Columns(text)
	}
	return text + strings.Repeat(" ", width-w)
}

// cut cuts a text that is wider than the given number of columns.
func cut(text string, width int) string {
	if width <= 0 {
		return ""
	}
	return lipgloss.NewStyle().MaxWidth(width).Render(text)
}

// fill makes a block with exactly the given numbers of lines and columns.
func fill(lines []string, width, height int) []string {
	block := make([]string, height)
	copy(block, lines)
	for i := range block {
		block[i] = fit(block[i], width)
	}
	return block
}

// folded breaks a text into lines of at most the given number of columns. A text with Chinese in it
// has no escapes.
func folded(text string, width int) []string {
	if width < 1 {
		return nil
	}
	if strings.ContainsFunc(text, wide) && !strings.Contains(text, "\x1b") {
		var lines []string
		for line := range strings.SplitSeq(text, "\n") {
			lines = append(lines, Wrap(line, width, 0)...)
		}
		return lines
	}
	return strings.Split(lipgloss.Wrap(text, width, ""), "\n")
}

// hanging is folded, with all lines but the first indented.
func hanging(text string, width, indent int) []string {
	lines := folded(text, max(4, width-indent))
	for i := 1; i < len(lines); i++ {
		lines[i] = strings.Repeat(" ", indent) + lines[i]
	}
	return lines
}

// painted gives each line a style.
func painted(style lipgloss.Style, lines []string) []string {
	for i := range lines {
		lines[i] = style.Render(lines[i])
	}
	return lines
}
