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

// translateAll returns the text of each message in the report's language.
func (r *Report) translateAll(messages []i18n.Message) []string {
	texts := make([]string, len(messages))
	for i, m := range messages {
		texts[i] = r.translate(m)
	}
	return texts
}

// writeHTML writes the sections as one self-contained HTML page, with the plots inline.
func (r *Report) writeHTML(w io.Writer, sections []section) error {
	t := template.Must(template.New("report").Funcs(template.FuncMap{
		"translate":  r.translate,
		"isViolated": func(cell i18n.Message) bool { return cell.Has("report.verdict.violated") },
		"inlineSVG":  inlineSVG,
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
	svg := string(p.SVG)
	svg = svgSize.ReplaceAllString(svg[max(strings.Index(svg, "<svg"), 0):], "")
	return template.HTML(strings.NewReplacer(":#000000", ":currentColor", "fill:#FFFFFF", "fill:none").Replace(svg))
}

// markdownCellEscaper escapes the characters that would end a cell or a row of a Markdown table.
var markdownCellEscaper = strings.NewReplacer("|", `\|`, "\n", "<br>")

// writeMarkdown writes the sections as Markdown, which refers to the plots by their file names.
func (r *Report) writeMarkdown(w io.Writer, sections []section) error {
	var b strings.Builder
	writeParagraph := func(format, text string) {
		if text != "" {
			fmt.Fprintf(&b, format+"\n\n", text)
		}
	}
	writeRow := func(cells []i18n.Message) {
		for _, cell := range r.translateAll(cells) {
			b.WriteString("| " + markdownCellEscaper.Replace(cell) + " ")
		}
		b.WriteString("|\n")
	}
	for _, s := range sections {
		writeParagraph(strings.Repeat("#", s.Level)+" %s", r.translate(s.Title))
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
			fmt.Fprintf(&b, "![%s](%s)\n\n", r.translate(s.Title), s.Plot.File)
		}
		writeParagraph("%s", r.translate(s.Note))
		writeParagraph("- %s", strings.Join(r.translateAll(s.Items), "\n- "))
		writeParagraph("```\n%s\n```", s.Code)
		for _, l := range s.Links {
			fmt.Fprintf(&b, "[%s](%s)\n\n", r.translate(l.Text), l.Path)
		}
	}
	_, err := io.WriteString(w, b.String())
	return err
}
