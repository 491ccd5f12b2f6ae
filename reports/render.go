package reports

import (
	_ "embed"
	"fmt"
	"html/template"
	"io"
	"regexp"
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

// writeHTML writes the given sections of the report as one self-contained HTML page, with the plots
// inline.
func (r *Report) writeHTML(w io.Writer, sections []section) error {
	t := template.Must(template.New("report").Funcs(template.FuncMap{
		"translate": r.translate,
		"isViolated": func(cell i18n.Message) bool {
			return cell.Has("report.verdict.violated") || cell.Has("report.cell.violated")
		},
		"inlineSVG": inlineSVG,
		"label":     r.label,
	}).Parse(reportTemplate))
	var body strings.Builder
	if err := t.Execute(&body, sections); err != nil {
		return err
	}
	return site.Page{Title: r.translate(sections[0].Title), Lang: r.Lang, Style: template.CSS(reportStyle), Body: template.HTML(body.String())}.Write(w)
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

// markdownCellEscaper escapes the characters that would end a cell or a row of a Markdown table.
var markdownCellEscaper = strings.NewReplacer("|", `\|`, "\n", "<br>")

// writeMarkdown writes the given sections of the report as Markdown, which refers to the plots by
// their file names.
func (r *Report) writeMarkdown(w io.Writer, sections []section) error {
	var b strings.Builder
	for _, s := range sections {
		r.appendMarkdown(&b, s)
	}
	_, err := io.WriteString(w, b.String())
	return err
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
			b.WriteString("| " + markdownCellEscaper.Replace(r.translate(cell)) + " ")
		}
		b.WriteString("|\n")
	}
	if s.IsFolded {
		writeParagraph("<details><summary>%s</summary>", template.HTMLEscapeString(r.translate(s.Title)))
		defer b.WriteString("</details>\n\n")
	} else {
		writeParagraph(strings.Repeat("#", s.Level)+" %s", r.translate(s.Title))
	}
	writeParagraph("%s", r.translate(s.Text))
	if s.Columns != nil {
		writeRow(s.Columns)
		b.WriteString(strings.Repeat("|---", len(s.Columns)) + "|\n")
		for _, cells := range s.Rows {
			writeRow(cells)
		}
		b.WriteString("\n")
	}
	if s.Plot != nil {
		fmt.Fprintf(b, "![%s](%s)\n\n", r.translate(s.Plot.Title), s.Plot.File)
	}
	writeParagraph("%s", r.translate(s.Note))
	var items []string
	for _, entry := range s.Items {
		text := r.translate(entry.Text)
		if !entry.Term.IsZero() {
			text = "**" + r.label(entry.Term) + "** " + text
		}
		if entry.Link.Path != "" {
			text += fmt.Sprintf(" [%s](%s)", r.translate(entry.Link.Text), entry.Link.Path)
		}
		items = append(items, text)
	}
	writeParagraph("- %s", strings.Join(items, "\n- "))
	writeParagraph("```\n%s\n```", s.Code)
	for _, l := range s.Links {
		fmt.Fprintf(b, "[%s](%s)\n\n", r.translate(l.Text), l.Path)
	}
	for _, part := range s.Parts {
		r.appendMarkdown(b, part)
	}
}
