package reports

import (
	"slices"

	"quorumlab/protocols/i18n"
)

// section is one part of a report's page. The Markdown and HTML writers render the same list of
// sections, and omit the fields that are empty.
type section struct {
	// Level is the level of the heading, from 1 to 3.
	Level int
	// Title is the heading, and Text is the paragraph below the heading.
	Title, Text i18n.Message
	// Columns and Rows are the header and the cells of a table.
	Columns []i18n.Message
	Rows    [][]i18n.Message
	Plot    *plot
	// Note is a caption in small print below the table or plot.
	Note i18n.Message
	// Items is a bulleted list.
	Items []i18n.Message
	// Code is a command line.
	Code  string
	Links []link
	// Class is the CSS class: "violation", "bug", "models", or "detail" for tables that are not printed.
	Class string
}

// link is a hyperlink to another file in the report's folder.
type link struct {
	Text i18n.Message
	Path string
}

// sections returns the content of the report's page: first the summary, then the violations,
// explanations and plots, and last the detailed tables.
func (r *Report) sections(plots []plot) []section {
	all := []section{r.titleSection()}
	for _, bug := range r.Bugs {
		all = append(all, section{Text: i18n.New("report.bug.notice", "Bug", bug), Class: "bug"})
	}
	tradeoffs := section{Level: 2, Title: i18n.New("report.heading.tradeoffs")}
	explanations := []section{{Level: 2, Title: i18n.New("report.heading.explanations")}}
	for i := range r.Rows {
		row := &r.Rows[i]
		tradeoffs.Items = append(tradeoffs.Items, i18n.New("report.row-tradeoff", "Row", row.Title, "Label", row.PACELC.Label, "Tradeoff", row.Tradeoff))
		items := append([]i18n.Message{i18n.New("report.definition", "Term", row.PACELC.Label, "Text", row.PACELC.Reason)}, row.Explanations...)
		explanations = append(explanations, section{Level: 3, Title: row.Title, Text: row.Description, Items: items})
	}
	all = append(all, r.overviewTable(), section{Note: i18n.New("report.note.legend")}, tradeoffs)
	all = slices.Concat(all, r.violationSections(), explanations)
	if len(plots) > 0 {
		all = append(all, section{Level: 2, Title: i18n.New("report.heading.plots")})
	}
	for i, p := range plots {
		all = append(all, section{Level: 3, Title: p.Title, Plot: &plots[i], Note: p.Caption})
	}
	all = append(all, r.modelTable(), section{Level: 2, Title: i18n.New("report.heading.details"), Note: i18n.New("report.note.details")})
	for _, t := range r.detailTables() {
		t.Level, t.Class = 3, "detail"
		all = append(all, t)
	}
	return append(all, r.reproductionSection(), r.limitationsSection())
}

// titleSection returns the title of the report, with a note on its runs and seeds.
func (r *Report) titleSection() section {
	if r.Recorded {
		return section{Level: 1, Title: i18n.New("report.heading.recorded"), Note: i18n.New("report.note.recorded")}
	}
	note := i18n.New("report.note.seeds", "Runs", r.Runs, "First", r.Seeds.First, "Last", r.Seeds.Last)
	if r.Seeds.N == 1 {
		note = i18n.New("report.note.single-seed", "Count", r.Runs, "Seed", r.Seeds.First)
	}
	if slices.ContainsFunc(r.Rows, func(row RowReport) bool { return len(row.DelaySensitivity) > 0 }) {
		note = i18n.Sentences(note, i18n.New("report.note.steady-phases"))
	}
	return section{Level: 1, Title: i18n.New("report.heading.comparison"), Note: note}
}

// violationSections returns the part of the report that lists consistency violations: a heading and
// one section for each counterexample, or nil if there is none. If the same counterexample violates
// several consistency models that are listed next to each other, those models share a section.
func (r *Report) violationSections() []section {
	var all []section
	for i := range r.Rows {
		var models []string // These are the models of the last section.
		for _, v := range r.Rows[i].Verdicts {
			c := v.Counterexample
			if c == nil {
				continue
			}
			last := len(all) - 1
			if models == nil || c.Command == "" || all[last].Code != c.Command || !all[last].Text.Equal(c.Explanation) {
				all, models = append(all, c.section()), nil
			}
			models = append(models, v.Model)
			all[len(all)-1].Title = violationTitle(r.Rows[i].Title, models)
		}
	}
	if len(all) == 0 {
		return nil
	}
	return append([]section{{Level: 2, Title: i18n.New("report.heading.violations")}}, all...)
}

// violationTitle returns the heading for a counterexample. It says that the protocol configuration
// with the title configuration violates the consistency models named in models.
func violationTitle(configuration i18n.Message, models []string) i18n.Message {
	var names []i18n.Message
	for _, model := range models {
		names = append(names, modelName(model))
	}
	return i18n.New("report.violation.title", "Row", configuration, "Count", len(names), "Models", i18n.And(names...))
}

// section returns the part of the report's page that explains the counterexample and links to its
// visualizations. The caller sets the title.
func (c *Counterexample) section() section {
	s := section{Level: 3, Text: c.Explanation, Note: i18n.New("report.violation.size", "Count", len(c.Operations)), Code: c.Command, Class: "violation"}
	if c.ReplayPage != "" {
		s.Note = i18n.Sentences(s.Note, i18n.New("report.violation.run", "Phase", phaseName(c.Phase), "Seed", c.Seed))
		s.Links = append(s.Links, link{i18n.New("report.violation.replay"), c.ReplayPage})
	}
	if c.HistoryPage != "" {
		s.Links = append(s.Links, link{i18n.New("report.violation.history", "Key", c.Key), c.HistoryPage})
	}
	return s
}

// reproductionSection returns the section with the command, version and scenarios that reproduce the report.
func (r *Report) reproductionSection() section {
	s := section{Level: 2, Title: i18n.New("report.heading.reproduce"), Text: i18n.New("report.version", "Version", r.CodeVersion), Code: r.Command}
	if r.Recorded {
		return s
	}
	s.Note, s.Columns = i18n.New("report.note.reproduce", "Steps", r.Steps), columns("configuration", "protocol", "parameters", "scenario")
	for _, row := range r.Rows {
		s.Rows = append(s.Rows, []i18n.Message{row.Title, i18n.Plain(row.Protocol), i18n.Plain(row.Parameters), i18n.Plain(row.ScenarioFile)})
	}
	return s
}

// limitationsSection returns the section that lists the conclusions that the report does not support.
func (r *Report) limitationsSection() section {
	exercised := sumOf(r.Rows, func(row RowReport) int { return row.linearizability().Exercised })
	items := []i18n.Message{
		i18n.New("report.limit.no-proof", "Operations", exercised),
		i18n.New("report.limit.search", "Linearizable", maxLinearizableSteps, "Sequential", maxSequentialSteps),
	}
	if !r.Recorded {
		items = append(items, i18n.New("report.limit.virtual-time"), i18n.New("report.limit.sticky-clients"), i18n.New("report.limit.quartiles"))
	}
	return section{Level: 2, Title: i18n.New("report.heading.limitations"), Items: items}
}
