package reports

import (
	_ "embed"
	"fmt"
	"html/template"
	"io"
	"regexp"
	"slices"
	"strings"

	"quorumlab/protocols/i18n"
	"quorumlab/reports/site"
	"quorumlab/sim/render"
)

// These are the embedded HTML template and style sheet of a report's page.
var (
	//go:embed report.html.tmpl
	reportTemplate string
	//go:embed report.css
	reportStyle string
)

// translate returns the text of a message in the report's language.
func (r *Report) translate(m i18n.Message) string { return render.In(r.Lang, m) }

// label returns the lead-in for an item of a bulleted list: term, translated into the report's
// language and followed by a colon.
func (r *Report) label(term i18n.Message) string {
	return r.translate(i18n.New("report.term", "Term", term))
}

// writePage writes the report as one self-contained HTML page: its first screen, and then the given sections.
func (r *Report) writePage(w io.Writer, sections []section) error {
	title := r.Answer
	if r.Inputs != nil {
		title = r.Inputs.Title
	}
	return r.writeTemplate(w, title, "report", map[string]any{"Report": r, "Table": r.Table(), "Sections": sections})
}

func (r *Report) writeTemplate(w io.Writer, title i18n.Message, name string, data any) error {
	t := template.Must(template.New("").Funcs(template.FuncMap{
		"translate":   r.translate,
		"text":        func(id string) string { return r.translate(i18n.New(id)) },
		"isViolated":  func(cell i18n.Message) bool { return cell.Has("report.verdict.violated") },
		"inlineSVG":   inlineSVG,
		"label":       r.label,
		"sideName":    sideName,
		"shownPhase":  r.shownPhase,
		"phaseTime":   (*PhaseReport).describeTime,
		"strip":       (*Timeline).svg,
		"regions":     func() template.HTML { return r.Inputs.picture(r.translate) },
		"classOf":     func(c TableCell) string { return c.class + string(c.Status) },
		"rowOf":       func(c TableCell) *RowReport { return c.row },
		"describeBug": describeBug,
	}).Parse(reportTemplate))
	var body strings.Builder
	if err := t.ExecuteTemplate(&body, name, data); err != nil {
		return err
	}
	return site.Page{Title: r.translate(title), Lang: r.Lang, Style: template.CSS(reportStyle), Body: template.HTML(body.String())}.Write(w)
}

func describeBug(bug i18n.Message) i18n.Message { return i18n.New("report.bug.notice", "Bug", bug) }

// DescribeAssumptions returns the line that says what a report of simulated runs has assumed.
func (r *Report) DescribeAssumptions() i18n.Message {
	seeds := i18n.New("report.input.seeds", "Count", r.Seeds.N)
	return i18n.New("report.assumed", "Inputs", i18n.Clauses(append(slices.Clone(r.Inputs.Assumptions), seeds)...))
}

// svgSize matches the attributes that fix the size of a plot, which the page's style sheet replaces.
var svgSize = regexp.MustCompile(` width="[0-9.]+pt" height="[0-9.]+pt"`)

// inlineSVG returns a plot as an element of an HTML page. Black becomes the color of the text and
// white becomes transparent, so that the plot suits light themes, dark themes and paper.
func inlineSVG(p *plot) template.HTML {
	svg := string(p.Chart.Draw("")) // The page sets the title as text.
	svg = svgSize.ReplaceAllString(svg[max(strings.Index(svg, "<svg"), 0):], "")
	return template.HTML(strings.NewReplacer(":#000000", ":currentColor", "fill:#FFFFFF", "fill:none").Replace(svg))
}

// markup matches the start of an HTML tag and the middle of a link, either of which a scenario's texts might contain.
var markup = regexp.MustCompile(`<[A-Za-z/!?]|\][(\[:]`)

// markdown returns the text of a message such that it cannot add tags or links to a Markdown page.
func (r *Report) markdown(m i18n.Message) string {
	return markup.ReplaceAllString(r.translate(m), `\$0`)
}

// markdownCellEscaper escapes the characters that would end a cell or a row of a Markdown table.
var markdownCellEscaper = strings.NewReplacer("|", `\|`, "\n", "<br>")

// writeMarkdown writes the report as Markdown, which refers to the plots by their file names.
func (r *Report) writeMarkdown(w io.Writer, sections []section) error {
	first := []section{{Level: 1, Title: r.Answer, Text: r.Price}}
	if r.Inputs != nil {
		first = []section{{Text: r.Inputs.Title}, first[0], {Text: r.DescribeAssumptions(), Note: r.Inputs.RoundTrips}}
	}
	for _, bug := range r.Bugs {
		first = append(first, section{Text: describeBug(bug)})
	}
	var b strings.Builder
	for _, s := range slices.Concat(first, []section{r.markdownTable()}, sections) {
		r.appendMarkdown(&b, s)
	}
	_, err := io.WriteString(w, b.String())
	return err
}

// markdownTable returns the table of the first screen with each cell as text.
func (r *Report) markdownTable() section {
	t := r.Table()
	s := section{Note: i18n.Sentences(t.Note, t.Legend)}
	for _, c := range t.Columns {
		s.Columns = append(s.Columns, i18n.Plain(strings.TrimSpace(r.translate(c.Title)+"\n"+r.translate(c.Note))))
	}
	for _, cells := range t.Rows {
		var texts []i18n.Message
		for _, cell := range cells {
			var lines []string
			for _, strip := range cell.Strips {
				lines = append(lines, "`"+strings.ReplaceAll(strip.Glyphs, " ", "\u00a0")+"`\u00a0"+r.translate(strip.Place))
			}
			lines = slices.DeleteFunc(append(lines, r.translate(cell.Text), r.translate(cell.Note)), func(line string) bool { return line == "" })
			texts = append(texts, i18n.Plain(strings.Join(lines, "\n")))
		}
		if page := cells[0].row.ReplayPage; page != "" {
			s.RowLinks = append(s.RowLinks, page)
		}
		s.Rows = append(s.Rows, texts)
	}
	if s.RowLinks != nil {
		s.Columns = slices.Insert(s.Columns, 0, i18n.New("report.replay"))
	}
	return s
}

// appendMarkdown appends a section of the report and its subsections to b as Markdown. A section
// that starts out collapsed (s.IsFolded) is wrapped in an HTML <details> element.
func (r *Report) appendMarkdown(b *strings.Builder, s section) {
	writeParagraph := func(format, text string) {
		if text != "" {
			fmt.Fprintf(b, format+"\n\n", text)
		}
	}
	writeRow := func(cells []i18n.Message) {
		for _, cell := range cells {
			b.WriteString("| " + markdownCellEscaper.Replace(r.markdown(cell)) + " ")
		}
		b.WriteString("|\n")
	}
	if s.IsFolded {
		writeParagraph("<details><summary>%s</summary>", template.HTMLEscapeString(r.translate(s.Title)))
		defer b.WriteString("</details>\n\n")
	} else {
		writeParagraph(strings.Repeat("#", s.Level)+" %s", r.markdown(s.Title))
	}
	writeParagraph("%s", r.markdown(s.Text))
	if s.Columns != nil {
		writeRow(s.Columns)
		b.WriteString(strings.Repeat("|---", len(s.Columns)) + "|\n")
		for i, cells := range s.Rows {
			if i < len(s.RowLinks) {
				fmt.Fprintf(b, "| [▶](%s) ", s.RowLinks[i])
			}
			writeRow(cells)
		}
		b.WriteString("\n")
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
		fmt.Fprintf(b, "[%s](%s)\n\n", r.markdown(l.Text), l.Path)
	}
	for _, part := range s.Parts {
		r.appendMarkdown(b, part)
	}
}
