package reports

import (
	_ "embed"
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

// writePage writes the report as one self-contained HTML page: the first screen of each question, and then the given sections.
func (r *Report) writePage(w io.Writer, sections []section) error {
	title := r.Answer
	if r.Inputs != nil {
		title = r.Inputs.Title
	}
	return r.writeTemplate(w, title, "report", map[string]any{"Report": r, "Sections": sections})
}

func (r *Report) writeTemplate(w io.Writer, title i18n.Message, name string, data any) error {
	t := template.Must(template.New("").Funcs(template.FuncMap{
		"translate":   r.translate,
		"text":        func(id string) string { return r.translate(i18n.New(id)) },
		"isViolated":  func(cell i18n.Message) bool { return cell.Has("report.verdict.violated") },
		"inlineSVG":   inlineSVG,
		"label":       r.label,
		"sideName":    sideName,
		"shownPhase":  (*Question).shownPhase,
		"phasesOf":    func(q *Question) []PhaseReport { return q.rows[0].Phases },
		"axis":        (*Timeline).axisSVG,
		"phaseTime":   (*PhaseReport).describeTime,
		"strip":       (*Timeline).svg,
		"regions":     func(in *Inputs) template.HTML { return in.picture(r.translate) },
		"classOf":     func(c TableCell) string { return c.class + string(c.Status) },
		"barOf":       func(c TableCell) *float64 { return c.bar },
		"groupsOf":    (*Table).groups,
		"rowOf":       func(c TableCell) *RowReport { return c.row },
		"linkTo":      func(q *Question) i18n.Message { return i18n.New("report.question." + q.Name) },
		"describeBug": describeBug,
	}).Parse(reportTemplate))
	var body strings.Builder
	if err := t.ExecuteTemplate(&body, name, data); err != nil {
		return err
	}
	return site.Page{Title: r.translate(title), Lang: r.Lang, Style: template.CSS(reportStyle), Body: template.HTML(body.String())}.Write(w)
}

func describeBug(bug i18n.Message) i18n.Message { return i18n.New("report.bug.notice", "Bug", bug) }

// svgSize matches the attributes that fix the size of a plot, which the page's style sheet replaces.
var svgSize = regexp.MustCompile(` width="[0-9.]+pt" height="[0-9.]+pt"`)

// inlineSVG returns a plot as an element of an HTML page. Black becomes the color of the text and
// white becomes transparent, so that the plot suits light themes, dark themes and paper.
func inlineSVG(p *plot) template.HTML {
	svg := string(p.Chart.Draw("")) // The page sets the title as text.
	svg = svgSize.ReplaceAllString(svg[max(strings.Index(svg, "<svg"), 0):], "")
	return template.HTML(strings.NewReplacer(":#000000", ":currentColor", "fill:#FFFFFF", "fill:none").Replace(svg))
}
