package labcmd

import (
	"fmt"
	"strings"

	"quorumlab/reports"
	"quorumlab/tui"
	"quorumlab/tui/command/internal/cli"
	"quorumlab/tui/command/internal/labcli"
)

const (
	// columnGap separates the columns of a table.
	columnGap = "  "
	// headingWidthMin is the width that a heading may always fill.
	headingWidthMin = 9
)

// tableColumn is a column of text. It has the lines of its heading, and then those of each cell.
type tableColumn [][]string

func (c tableColumn) width() (width int) {
	for _, lines := range c {
		for _, line := range lines {
			width = max(width, tui.Columns(line))
		}
	}
	return width
}

// printQuestion prints the first screen of a question.
func (l *lab) printQuestion(q *reports.Question) {
	if q.Inputs != nil {
		l.PrintWrapped("", "", q.Inputs.Title)
		l.PrintWrapped("", "", q.Inputs.Describe())
		l.PrintWrapped("", "", q.Inputs.RoundTrips)
		fmt.Fprintln(l.Out)
	}
	fmt.Fprintln(l.Out, l.Paint.Strong(l.Text(q.Answer)))
	for line := range strings.Lines(l.Text(q.Price)) {
		labcli.PrintParagraph(l.Out, "", "", strings.TrimSpace(line))
	}
	table := q.Table()
	l.printAnswerTable(table)
	l.PrintWrapped("", "", table.Note)
	l.PrintWrapped("", "", table.Legend)
	if outcomes := q.OutcomeTable(); outcomes != nil {
		l.printAnswerTable(outcomes)
	}
	for _, f := range q.Findings() {
		labcli.PrintParagraph(l.Out, "", "    ", strings.TrimSpace(f.Status.Symbol()+" "+l.Text(f.Design)+": "+l.Text(f.Text)+" "+f.Link))
	}
}

// printAnswerTable prints the table of a report. If it is wider than the text, the columns of BASE and any others that do
// not fit follow below, with the names of the designs again.
func (l *lab) printAnswerTable(t *reports.Table) {
	columns := make([]tableColumn, len(t.Columns))
	total := 0
	for i, heading := range t.Columns {
		columns[i] = tableColumn{nil}
		for _, cells := range t.Rows {
			columns[i] = append(columns[i], l.cellLines(&cells[i]))
		}
		columns[i][0] = l.headingLines(heading, max(columns[i].width(), headingWidthMin))
		total += columns[i].width() + len(columnGap)
	}
	part, width, room := columns[:1:1], columns[0].width(), labcli.TextWidth(l.Out)
	for i := 1; i < len(columns); i++ {
		own := len(columnGap) + columns[i].width()
		if len(part) > 1 && (width+own > room || beginsPart(t, i) && total > room) {
			l.printColumns(part)
			part, width = columns[:1:1], columns[0].width()
		}
		part, width = append(part, columns[i]), width+own
	}
	l.printColumns(part)
	fmt.Fprintln(l.Out)
}

// beginsPart reports whether a table that is too wide should be divided before a column: that of the strips, or the first
// of several with the same title.
func beginsPart(t *reports.Table, i int) bool {
	isLikeNext := func(i int) bool { return i+1 < len(t.Columns) && t.Columns[i].Title.Equal(t.Columns[i+1].Title) }
	return t.Columns[i].Axis != "" || isLikeNext(i) && !isLikeNext(i-1)
}

// headingLines returns the heading of a column, wrapped at the given width or after its longest word.
func (l *lab) headingLines(heading reports.Column, width int) (lines []string) {
	title, note := l.Text(heading.Title), l.Text(heading.Note)
	for word := range strings.SplitSeq(title+" "+note, " ") {
		width = max(width, tui.Columns(word))
	}
	lines = cli.Map(tui.Wrap(title, width, 0), l.Paint.Strong)
	if note != "" {
		lines = append(lines, cli.Map(tui.Wrap(note, width, 0), l.Paint.Faint)...)
	}
	if heading.Axis != "" {
		lines = append(lines, l.Paint.Faint(heading.Axis))
	}
	return lines
}

func (l *lab) cellLines(cell *reports.TableCell) (lines []string) {
	for _, strip := range cell.Strips {
		lines = append(lines, strip.Glyphs+" "+l.Text(strip.Place))
	}
	if lines != nil {
		return lines
	}
	if cell.Status != "" {
		return []string{l.Paint.ForSymbol(cell.Status.Symbol(), l.Text(cell.Text))}
	}
	if !cell.Note.IsZero() {
		return []string{l.Text(cell.Text), l.Paint.Faint(l.Text(cell.Note))}
	}
	return []string{l.Text(cell.Text)}
}

func (l *lab) printColumns(columns []tableColumn) {
	fmt.Fprintln(l.Out)
	for row := range columns[0] {
		for number := 0; ; number++ {
			var line strings.Builder
			for _, column := range columns {
				text := ""
				if number < len(column[row]) {
					text = column[row][number]
				}
				line.WriteString(text + strings.Repeat(" ", column.width()-tui.Columns(text)) + columnGap)
			}
			if strings.TrimSpace(line.String()) == "" {
				break
			}
			fmt.Fprintln(l.Out, strings.TrimRight(line.String(), " "))
		}
	}
}
