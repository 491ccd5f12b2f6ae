package tui

import (
	"regexp"
	"strings"
	"unicode"

	"charm.land/lipgloss/v2"
)

// Columns returns how wide a text is on the screen.
func Columns(text string) int { return lipgloss.Width(text) }

// escapes are what colours a screen.
var escapes = regexp.MustCompile(`\x1b\[[0-9;]*m`)

// searchable returns a text without colours, in lower case.
func searchable(text string) string { return strings.ToLower(escapes.ReplaceAllString(text, "")) }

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

// Wrap breaks a text into one or more lines, at spaces and between Chinese characters,
// which take two columns each. Some columns of the first line are already used. A word that
// is wider than a line stays whole.
func Wrap(text string, width, used int) []string {
	var lines []string
	line, length := "", used
	for word := range strings.FieldsSeq(text) {
		for i, piece := range pieces(word) {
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

// Punctuation that no line may begin or end with.
const (
	notFirst = "，。；：？！、）》」』”’%…)]},.;:?!"
	notLast  = "（《「『“‘([{"
)

// pieces splits a word where a line may break: next to a Chinese character.
func pieces(word string) []string {
	var all []string
	last := rune(0)
	for _, r := range word {
		joined := last != 0 && !wide(last) && !wide(r) ||
			strings.ContainsRune(notFirst, r) || strings.ContainsRune(notLast, last)
		if joined && len(all) > 0 {
			all[len(all)-1] += string(r)
		} else {
			all = append(all, string(r))
		}
		last = r
	}
	return all
}

// wide reports whether a character is Chinese or Chinese punctuation.
func wide(r rune) bool {
	return unicode.Is(unicode.Han, r) || r >= '\u3000' && r <= '\u303f' || r >= '\uff00' && r <= '\uffef'
}

// Clip shortens a text that has more than a number of characters.
func Clip(text string, most int) string {
	if runes := []rune(text); len(runes) > most {
		return string(runes[:most]) + "…"
	}
	return text
}
