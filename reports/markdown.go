package reports

import (
	"fmt"
	"html/template"
	"io"
	"regexp"
	"slices"
	"strings"

	"quorumlab/protocols/i18n"
)

// markup matches what Markdown would not show as it stands. An underscore within a word is harmless.
var markup = regexp.MustCompile("[\\\\`*~\\[\\]$]|<[A-Za-z/!?]|&[A-Za-z#]|\\b_|_\\b|^[#>+]|^- ")

// markdown returns the text of a message, in which nothing from a scenario can be taken for markup.
func (r *Report) markdown(m i18n.Message) string { return r.translate(escapeMarkup(m)) }

func escapeMarkup(m i18n.Message) i18n.Message {
	m.Text, m.Args = markup.ReplaceAllString(m.Text, `\$0`), slices.Clone(m.Args)
	for i := range m.Args {
		m.Args[i].Message = escapeMarkup(m.Args[i].Message)
	}
	return m
}

// markdownLink returns a text that leads to a path, unless that is "".
func markdownLink(text, path string) string {
	if path == "" {
		return text
	}
	return "[" + text + "](" + path + ")"
}

// markdownCellEscaper escapes the characters that would end a cell or a row of a Markdown table.
var markdownCellEscaper = strings.NewReplacer("|", `\|`, "\n", "<br>")

func appendMarkdownTable(b *strings.Builder, columns []string, rows [][]string) {
	for i, cells := range append([][]string{columns}, rows...) {
		b.WriteString("| " + strings.Join(mapOf(cells, markdownCellEscaper.Replace), " | ") + " |\n")
		if i == 0 {
			b.WriteString(strings.Repeat("|---", len(columns)) + "|\n")
		}
	}
	b.WriteString("\n")
}

// writeMarkdown writes the report as Markdown, which refers to the plots by their file names.
func (r *Report) writeMarkdown(w io.Writer, sections []section) error {
	var b strings.Builder
	for _, bug := range r.Bugs {
		r.appendMarkdown(&b, section{Text: describeBug(bug)})
	}
	for _, q := range r.Questions {
		r.appendQuestion(&b, q)
	}
	for _, s := range sections {
		r.appendMarkdown(&b, s)
	}
	_, err := io.WriteString(w, b.String())
	return err
}

// appendQuestion appends the first screen of a question.
func (r *Report) appendQuestion(b *strings.Builder, q *Question) {
	first := []section{{Level: 1, Title: q.Answer, Text: q.Price}}
	if q.Inputs != nil {
		first = []section{{Text: q.Inputs.Title}, first[0], {Text: q.Inputs.Describe(), Note: q.Inputs.RoundTrips}}
	}
	for _, s := range first {
		r.appendMarkdown(b, s)
	}
	for _, t := range q.Tables() {
		r.appendTable(b, t)
	}
	for _, f := range q.Findings() {
		line := f.Status.Symbol() + " **" + r.markdown(i18n.New("report.term", "Term", f.Design)) + "** " + r.markdown(f.Text)
		if f.Link != "" {
			line += " " + markdownLink(r.markdown(i18n.New("report.violation.replay")), f.Link)
		}
		b.WriteString(line + "\n\n")
	}
}

// appendTable appends a table of a first screen. If its designs have replays, a further first column leads to them.
func (r *Report) appendTable(b *strings.Builder, t *Table) {
	code := func(text string) string { return "`" + strings.ReplaceAll(text, " ", "\u00a0") + "`" }
	join := func(lines ...string) string {
		return strings.Join(slices.DeleteFunc(lines, func(line string) bool { return line == "" || line == code("") }), "\n")
	}
	columns := mapOf(t.Columns, func(c Column) string { return join(r.markdown(c.Title), r.markdown(c.Note), code(c.Axis)) })
	var rows [][]string
	for _, cells := range t.Rows {
		texts := mapOf(cells, func(cell TableCell) string {
			strips := mapOf(cell.Strips, func(s StripLine) string { return code(s.Glyphs) + "\u00a0" + r.markdown(s.Place) })
			text := r.markdown(cell.Text)
			if cell.Status == "" { // A missed target has its link in a line of its own.
				text = markdownLink(text, cell.Link)
			}
			return join(append(strips, text, r.markdown(cell.Note))...)
		})
		if row := cells[0].row; row != nil && row.ReplayPage != "" {
			texts = slices.Insert(texts, 0, markdownLink("▶", row.ReplayPage))
		}
		rows = append(rows, texts)
	}
	if len(rows[0]) > len(columns) {
		columns = slices.Insert(columns, 0, r.markdown(i18n.New("report.replay")))
	}
	appendMarkdownTable(b, columns, rows)
	r.appendMarkdown(b, section{Note: i18n.Sentences(t.Note, t.Legend)})
}

// appendMarkdown appends a section of the report and its subsections to b as Markdown. A section
// that starts out collapsed (s.IsFolded) is wrapped in an HTML <details> element.
func (r *Report) appendMarkdown(b *strings.Builder, s section) {
	writeParagraph := func(format, text string) {
		if text != "" {
			fmt.Fprintf(b, format+"\n\n", text)
		}
	}
	if s.IsFolded {
		writeParagraph("<details><summary>%s</summary>", template.HTMLEscapeString(r.translate(s.Title)))
		defer b.WriteString("</details>\n\n")
	} else {
		writeParagraph(strings.Repeat("#", s.Level)+" %s", r.markdown(s.Title))
	}
	writeParagraph("%s", r.markdown(s.Text))
	if s.Columns != nil {
		texts := func(cells []i18n.Message) []string { return mapOf(cells, r.markdown) }
		appendMarkdownTable(b, texts(s.Columns), mapOf(s.Rows, texts))
	}
	if s.Plot != nil {
		fmt.Fprintf(b, "![%s](%s)\n\n", r.markdown(s.Plot.Title), s.Plot.File)
	}
	writeParagraph("%s", r.markdown(s.Note))
	var items []string
	for _, entry := range s.Items {
		text := r.markdown(entry.Text)
		if !entry.Term.IsZero() {
			text = "**" + r.markdown(i18n.New("report.term", "Term", entry.Term)) + "** " + text
		}
		items = append(items, text)
	}
	writeParagraph("- %s", strings.Join(items, "\n- "))
	fence := "```"
	for strings.Contains(s.Code, fence) {
		fence += "`"
	}
	writeParagraph(fence+"\n%s\n"+fence, s.Code)
	for _, l := range s.Links {
		writeParagraph("%s", markdownLink(r.markdown(l.Text), l.Path))
	}
	for _, part := range s.Parts {
		r.appendMarkdown(b, part)
	}
}
