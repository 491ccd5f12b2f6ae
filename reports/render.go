package reports

import (
	_ "embed"
	"fmt"
	"html/template"
	"io"
	"regexp"
	"strings"

	"quorumlab/checker/verdict"
	"quorumlab/reports/site"
)

var (
	//go:embed report.html.tmpl
	reportTemplate string
	//go:embed report.css
	reportStyle string
)

// HTML writes report.html: one file that loads nothing.
func (r *Report) HTML(w io.Writer, plots []Plot) error {
	t := template.Must(template.New("report").Funcs(template.FuncMap{
		"violated": func(cell string) bool { return strings.HasPrefix(cell, verdict.SymbolViolated) },
		"whole":    func(cell string) string { return strings.ReplaceAll(cell, " %", "\u00a0%") },
		"inline":   inlineSVG,
	}).Parse(reportTemplate))
	var body strings.Builder
	sections := r.sections(plots)
	if err := t.Execute(&body, sections); err != nil {
		return err
	}
	return site.Page{Title: sections[0].Title, Lang: r.Lang, Style: template.CSS(reportStyle), Body: template.HTML(body.String())}.Write(w)
}

var svgSize = regexp.MustCompile(` width="[0-9.]+pt" height="[0-9.]+pt"`)

// inlineSVG makes a plot part of the page: black becomes the colour of the text and white
// transparent, so that it suits light, dark and paper alike.
func inlineSVG(p *Plot) template.HTML {
	svg := string(p.SVG)
	svg = svgSize.ReplaceAllString(svg[max(strings.Index(svg, "<svg"), 0):], "")
	return template.HTML(strings.NewReplacer(":#000000", ":currentColor", "fill:#FFFFFF", "fill:none").Replace(svg))
}

var markdownCell = strings.NewReplacer("|", `\|`, "\n", "<br>")

// Markdown writes report.md. The plots are files beside it.
func (r *Report) Markdown(w io.Writer, plots []Plot) error {
	var b strings.Builder
	paragraph := func(format, text string) {
		if text != "" {
			fmt.Fprintf(&b, format+"\n\n", text)
		}
	}
	row := func(cells []string) string {
		line := "|"
		for _, cell := range cells {
			line += " " + markdownCell.Replace(cell) + " |"
		}
		return line
	}
	for _, s := range r.sections(plots) {
		paragraph(strings.Repeat("#", s.Level)+" %s", s.Title)
		paragraph("%s", s.Text)
		if columns := s.Columns; columns != nil {
			fmt.Fprintf(&b, "%s\n%s|\n", row(columns), strings.Repeat("|---", len(columns)))
			for _, cells := range s.Rows {
				fmt.Fprintln(&b, row(cells))
			}
			b.WriteString("\n")
		}
		if s.Plot != nil {
			fmt.Fprintf(&b, "![%s](%s)\n\n", s.Title, s.Plot.File)
		}
		paragraph("%s", s.Note)
		paragraph("- %s", strings.Join(s.Items, "\n- "))
		paragraph("```\n%s\n```", s.Code)
		for _, l := range s.Links {
			fmt.Fprintf(&b, "[%s](%s)\n\n", l.Text, l.To)
		}
	}
	_, err := io.WriteString(w, b.String())
	return err
}
