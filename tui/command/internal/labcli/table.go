package labcli

import (
	"encoding/csv"
	"fmt"
	"io"
	"strings"
	"unicode"

	"quorumlab/tui"
	"quorumlab/tui/command/internal/cli"
)

// FormatCell formats one cell of the table of students' grades. It replaces control characters,
// with which a submitted file's name could forge a row or send escape sequences to the terminal.
func FormatCell(value any) string {
	switch value {
	case nil:
		return ""
	case true:
		return "yes"
	case false:
		return "no"
	}
	return strings.Map(func(r rune) rune {
		if !unicode.IsGraphic(r) {
			return unicode.ReplacementChar
		}
		return r
	}, fmt.Sprint(value))
}

// escapeFormula puts an apostrophe before a cell that a spreadsheet would take for a formula. In
// locales that separate cells by semicolons, a formula could also begin after one.
func escapeFormula(cell string) string {
	parts := strings.Split(cell, ";")
	for i, part := range parts {
		if strings.IndexAny(strings.TrimLeft(strings.TrimSpace(part), `" `), "=+-@＝＋－＠") == 0 {
			parts[i] = "'" + part
		}
	}
	return strings.Join(parts, ";")
}

// PrintColumns prints rows of equal length in aligned columns.
func PrintColumns(w io.Writer, rows [][]string) {
	widths := map[int]int{}
	for _, cells := range rows {
		for i, cell := range cells {
			widths[i] = max(widths[i], tui.Columns(cell))
		}
	}
	for _, cells := range rows {
		var line strings.Builder
		for i, cell := range cells {
			line.WriteString(cell + strings.Repeat(" ", widths[i]-tui.Columns(cell)+2))
		}
		fmt.Fprintln(w, strings.TrimRight(line.String(), " "))
	}
}

// WriteCSV prints rows whose cells no spreadsheet takes for a formula. The output stream remembers a write error, and the command then fails.
func (e *Env) WriteCSV(rows [][]string) {
	_ = csv.NewWriter(e.Out).WriteAll(cli.Map(rows, func(cells []string) []string { return cli.Map(cells, escapeFormula) }))
}
