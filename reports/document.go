package reports

import (
	"slices"
	"strings"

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
	Items []item
	// Code is a command line.
	Code  string
	Links []link
	// Parts lists the sections within this one, which follow its other content.
	Parts []section
	// IsFolded is true if only the title is shown until the reader opens the section.
	IsFolded bool
	// Class is the CSS class, such as "violation".
	Class string
	// ID is the anchor to which links lead, or "".
	ID string
}

func (s section) isEmptyTable() bool { return s.Columns != nil && s.Rows == nil }

// item is an entry of a bulleted list.
type item struct {
	// Term is what the entry is about, and is printed in bold before Text. It may be empty.
	Term, Text i18n.Message
}

// itemsOf returns a bulleted list with one entry for each of the texts.
func itemsOf(texts ...i18n.Message) []item {
	return mapOf(texts, func(text i18n.Message) item { return item{Text: text} })
}

// link is a hyperlink to another file in the report's folder.
type link struct {
	Text i18n.Message
	Path string
}

// sections returns the details of a report, which follow its first screen. Each is folded.
func (r *Report) sections(plots []plot) (all []section) {
	figures := func(files ...string) (parts []section) {
		for i, p := range plots {
			if slices.Contains(files, p.File) {
				parts = append(parts, section{Plot: &plots[i], Note: p.Caption, Class: "plot"})
			}
		}
		return parts
	}
	add := func(name string, parts ...section) {
		parts = slices.DeleteFunc(parts, section.isEmptyTable)
		if len(parts) > 0 {
			all = append(all, section{Title: i18n.New("report.heading." + name), Class: name, Parts: parts, IsFolded: true})
		}
	}
	if len(r.Partition) > 0 {
		all = append(all, r.measuredSection())
	}
	add("failures", slices.Concat(mapOf(r.Questions, (*Question).placeTables)...)...)
	add("latency", append(figures("latency.svg", "cost.svg"), r.costTable())...)
	add("consistency", slices.Concat(figures("staleness.svg", "visibility.svg"), []section{r.dataTable(), r.modelTable()})...)
	add("violations", r.violationSections()...)
	add("in-doubt", append(figures("in-doubt.svg"), r.inDoubtTable())...)
	add("method", r.methodSections()...)
	return all
}

// methodSections says how a report was made and what it has assumed, and lists its designs.
func (r *Report) methodSections() []section {
	method := section{Text: i18n.New("report.version", "Version", r.CodeVersion), Code: r.Command}
	if r.Recorded {
		method.Items = itemsOf(i18n.New("report.method.recorded"), i18n.New("report.method.no-proof"))
		return []section{method}
	}
	for _, name := range []string{"stream", "places", "outage", "lost-writes", "base", "cap", "transfers", "promise", "virtual-time", "no-proof"} {
		method.Items = append(method.Items, item{Text: i18n.New("report.method." + name)})
	}
	designs := section{Columns: columns("design", "protocol", "parameters", "pacelc", "unsupported", "remarks")}
	for _, row := range r.Rows {
		unsupported := mapOf(row.Unsupported, kindName)
		designs.Rows = append(designs.Rows, []i18n.Message{
			row.Title, i18n.Plain(row.Protocol), i18n.Plain(row.Parameters), i18n.Plain(row.PACELC.Label), i18n.List(unsupported...), i18n.Sentences(row.Explanations...),
		})
	}
	scenario := r.Inputs.scenario
	inputs := section{
		Level: 3, Title: i18n.New("report.heading.inputs"), ID: inputsID,
		Text: i18n.Plain(strings.TrimSpace(scenario.About)), Note: i18n.Plain(scenario.Source), Code: strings.TrimSpace(scenario.Text),
	}
	if r.Rows[0].isInComparison() { // Each design has its own file, with a long script.
		inputs.Text, inputs.Code = r.Inputs.RoundTrips, ""
		for _, row := range r.Rows {
			inputs.Links = append(inputs.Links, link{row.Title, row.ScenarioFile})
		}
	}
	return []section{method, designs, inputs}
}

// inputsID is the anchor of the section that shows the scenario.
const inputsID = "inputs"

// violationSections returns a section for each counterexample. If the same counterexample violates
// several consistency models that are listed next to each other, those models share a section.
func (r *Report) violationSections() []section {
	var all []section
	for i := range r.Rows {
		var models []i18n.Message // These are the models of the last section.
		for _, v := range r.Rows[i].Verdicts {
			c := v.Counterexample
			if c == nil {
				continue
			}
			last := len(all) - 1
			if models == nil || all[last].Code != c.Command || !all[last].Text.Equal(c.Explanation) {
				all, models = append(all, c.section()), nil
			}
			models = append(models, modelName(v.Model))
			all[len(all)-1].Title = i18n.New("report.violation.title", "Row", r.Rows[i].Title, "Count", len(models), "Models", i18n.And(models...))
		}
	}
	return all
}

// section returns the part of the report's page that explains the counterexample and links to its
// visualizations. The caller sets the title.
func (c *Counterexample) section() section {
	s := section{Level: 3, Text: c.Explanation, Note: i18n.New("report.violation.size", "Count", len(c.Operations)), Code: c.Command, Class: "violation"}
	if c.Command != "" {
		s.Note = i18n.Sentences(s.Note, i18n.New("report.violation.run", "Phase", phaseName(c.Phase), "Seed", c.Seed))
	}
	if c.ReplayPage != "" {
		s.Links = append(s.Links, link{i18n.New("report.violation.replay"), c.ReplayPage})
	}
	if c.HistoryPage != "" {
		s.Links = append(s.Links, link{i18n.New("report.violation.history", "Key", c.Key), c.HistoryPage})
	}
	return s
}
