package reports

import (
	"cmp"
	"slices"
	"strings"

	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/spec"
)

// Table is the table on a report's first screen. The page, the Markdown and the terminal all show it.
type Table struct {
	// Columns holds the headings. The first column names the designs.
	Columns []Column
	// Rows holds a cell for each column of each design.
	Rows [][]TableCell
	// Note explains the figures.
	Note i18n.Message
	// Legend explains the characters of the strips.
	Legend i18n.Message
}

// Column is the heading of a column of a Table.
type Column struct {
	// Title names the measure.
	Title i18n.Message
	// Note gives its target or says more. It may be empty.
	Note i18n.Message
	// IsStrips is true for the column that shows who was served.
	IsStrips bool
}

// TableCell is a cell of a Table.
type TableCell struct {
	// Text is the content, except in the column of the strips.
	Text i18n.Message
	// Note follows it in small print. It may be empty.
	Note i18n.Message
	// Status is "" unless the cell has a target.
	Status verdict.Status
	// Strips holds a line for each place, under the failure that the column's note names.
	Strips []StripLine

	class string
	row   *RowReport
}

// StripLine is a strip as text.
type StripLine struct {
	// Place names the clients.
	Place i18n.Message
	// Glyphs has a character for each part of the time.
	Glyphs string
}

// Table returns the table of the first screen.
func (r *Report) Table() *Table {
	glyphs := []any{"Answered", string(glyphAnswered), "Anomaly", string(glyphAnomaly), "Partly", string(glyphPartly), "Unanswered", string(glyphUnanswered)}
	t := &Table{Note: i18n.New("report.note.worst"), Legend: i18n.New("report.note.glyphs", glyphs...)}
	rows := slices.Concat(r.groups())
	t.Rows = make([][]TableCell, len(rows))
	add := func(column Column, cellOf func(*RowReport) TableCell) {
		t.Columns = append(t.Columns, column)
		for i, row := range rows {
			cell := cellOf(row)
			cell.row = row
			t.Rows[i] = append(t.Rows[i], cell)
		}
	}
	addMeasures := func(names ...string) {
		for _, name := range slices.DeleteFunc(names, func(name string) bool { return !r.showsMeasure(name) }) {
			first := rows[0].cell(name)
			add(Column{Title: first.heading, Note: first.describeTarget()}, func(row *RowReport) TableCell { return row.cell(name).tableCell(first) })
		}
	}
	add(Column{Title: i18n.New("report.column.design")}, func(row *RowReport) TableCell { return TableCell{Text: row.Title, Note: r.describeCluster(row)} })
	if !r.Recorded {
		add(Column{Title: i18n.Plain("CAP")}, func(row *RowReport) TableCell {
			return TableCell{Text: i18n.New("report.cap." + cmp.Or(row.CAP, "unknown")), class: "cap " + row.CAP}
		})
	}
	addMeasures(measureLoad, measureRead, measureWrite, measureOutage, measureInDoubt, measureLost, measureStale, measureConsistency)
	if shown := r.shownPhase(); slices.ContainsFunc(rows, func(row *RowReport) bool { return len(row.Phases[shown].Timeline.Strips) > 0 }) {
		add(Column{Title: i18n.New("report.measure.available"), Note: rows[0].Phases[shown].describeTime(), IsStrips: true}, func(row *RowReport) (cell TableCell) {
			timeline := &row.Phases[shown].Timeline
			for i := range timeline.Strips {
				cell.Strips = append(cell.Strips, StripLine{sideName(timeline.Strips[i].Place), timeline.text(&timeline.Strips[i])})
			}
			return cell
		})
	}
	addMeasures(measureSoftState, measureConvergence)
	return t
}

// describeCluster gives a design's number of nodes if the designs differ in it, and its leader if only one was tried.
func (r *Report) describeCluster(row *RowReport) i18n.Message {
	var facts []i18n.Message
	if slices.ContainsFunc(r.Rows, func(other RowReport) bool { return other.Nodes != row.Nodes }) {
		facts = append(facts, i18n.New("report.nodes", "Count", row.Nodes))
	}
	if len(row.Leaders) == 1 && row.Nodes > 1 && !row.isInComparison() {
		facts = append(facts, i18n.New("report.led-by", "Node", row.Leaders[0]))
	}
	return i18n.List(facts...)
}

// showsMeasure reports whether the table has a column for a measure. With targets it has theirs, those of BASE, and
// any that shows a harm. Without, it has what was measured.
func (r *Report) showsMeasure(name string) bool {
	return slices.ContainsFunc(r.Rows, func(row RowReport) bool {
		switch c := row.cell(name); {
		case name == measureLoad:
			return c.Status == verdict.Violated || c.Limit != nil && c.Value == nil
		case c.Limit != nil:
			return true
		case c.Value == nil:
			return false
		case name == measureLost || name == measureStale:
			return row.Targets == nil || *c.Value > 0 && row.cell(measureConsistency).Limit == nil
		case name == measureRead:
			return row.Targets == nil && !row.isInComparison()
		}
		return row.Targets == nil || name == measureSoftState || name == measureConvergence
	})
}

// shownPhase returns the index of the phase whose strips are shown first: that in which the most targets are missed, or
// else the main one.
func (r *Report) shownPhase() int {
	first := &r.Rows[0]
	misses := make([]int, len(first.Phases))
	for _, row := range r.Rows {
		for i, p := range row.Phases {
			if limit := row.cell(measureOutage).Limit; limit != nil && toMillis(p.Timeline.longestOutage) > *limit {
				misses[i]++
			}
			if lost := row.cell(measureLost); lost.isMissed() && p.LostWrites.PerRun != nil && p.LostWrites.PerRun.Max > *lost.Limit {
				misses[i]++
			}
		}
	}
	shown := slices.IndexFunc(first.Phases, func(p PhaseReport) bool { return p.Name == first.mainPhase().Name })
	if most := slices.Max(misses); misses[shown] < most {
		return slices.Index(misses, most)
	}
	return shown
}

// describeTime says what a phase's strips cover.
func (p *PhaseReport) describeTime() i18n.Message {
	if p.Name == phaseMain || p.RunsWithFault == 0 {
		return i18n.New("report.strips.run")
	}
	return i18n.New("report.strips.failure", "Failure", phaseName(p.Name))
}

// groups returns the rows of the replicated stores and those of the commit protocols. The two do different jobs, so
// the plots never rank one against the other.
func (r *Report) groups() (stores, commit []*RowReport) {
	for i := range r.Rows {
		if row := &r.Rows[i]; row.IsCommitProtocol {
			commit = append(commit, row)
		} else {
			stores = append(stores, row)
		}
	}
	return stores, commit
}

// tableCell returns c as a cell of the table. first is the cell whose target the column's heading gives.
func (c *Cell) tableCell(first *Cell) TableCell {
	text := c.describeValue()
	if c.Status != "" {
		text = verdictCell(c.Status, text)
	}
	if own := c.describeTarget(); !own.Equal(first.describeTarget()) || !c.heading.Equal(first.heading) {
		if c.Measure == measureConsistency {
			own = c.heading
		}
		text = i18n.New("report.remarked", "Text", text, "Remark", own)
	}
	return TableCell{Text: text, Status: c.Status}
}

// format returns a figure in the unit of the cell's measure.
func (c *Cell) format(value float64) i18n.Message {
	switch c.Measure {
	case measureLoad, measureStale, measureSoftState:
		return i18n.Plain(formatWholePercent(value / 100))
	case measureLost:
		return describeCount(int(value))
	case measureConsistency:
		if value > 0 {
			return i18n.New("report.no")
		}
		return i18n.New("report.yes")
	}
	return describeMillis(value)
}

func (c *Cell) describeValue() i18n.Message {
	switch {
	case c.Value == nil:
		return noValue
	case c.IsLowerBound && (c.Measure == measureRead || c.Measure == measureWrite):
		return i18n.New("report.legend.unanswered")
	case c.Status == verdict.Violated && c.format(*c.Value).Equal(c.format(*c.Limit)):
		return i18n.New("report.bound", "Sign", ">", "Value", c.format(*c.Value))
	case c.Status != verdict.Violated && !c.IsLowerBound && *c.Value < c.resolution:
		return i18n.New("report.bound", "Sign", "<", "Value", c.format(c.resolution))
	case c.IsLowerBound && c.Measure == measureConsistency:
		return i18n.New("report.not-promised")
	case c.IsLowerBound && *c.Value == 0:
		return i18n.New("report.none-seen")
	case c.IsLowerBound:
		return i18n.New("report.bound", "Sign", "≥", "Value", c.format(*c.Value))
	}
	return c.format(*c.Value)
}

// describeTarget returns the second line of the heading of the cell's column.
func (c *Cell) describeTarget() i18n.Message {
	switch {
	case !c.target.IsZero():
		return c.target
	case c.Measure == measureLoad || c.Measure == measureSoftState || c.Measure == measureStale || c.Limit == nil && c.Measure == measureConvergence:
		return i18n.New("report.measure." + c.Measure + ".note")
	case c.Limit == nil:
		return i18n.Message{}
	case c.Measure == measureConsistency:
		return c.format(0)
	}
	return i18n.New("report.bound", "Sign", "≤", "Value", c.format(*c.Limit))
}

// describeLatencyTarget returns a text such as "p99 ≤ 300 ms". limit may be nil.
func describeLatencyTarget(target spec.LatencyTarget, limit *float64) i18n.Message {
	text := i18n.New("report.median")
	if target.Percentile != spec.Median {
		text = i18n.Plain("p" + strings.TrimRight(strings.TrimRight(formatMillionths(target.Percentile), "0"), "."))
	}
	if limit != nil {
		text = i18n.New("report.pair", "First", text, "Second", i18n.New("report.bound", "Sign", "≤", "Value", describeMillis(*limit)))
	}
	if target.DuringFailure {
		text = i18n.List(text, i18n.New("report.during-failure"))
	}
	return text
}

// DescribeFinding returns the cell with its measure and its target, and why it is open if it is.
func (c *Cell) DescribeFinding() i18n.Message {
	finding := i18n.New("report.finding", "Measure", c.heading, "Value", c.describeValue(), "Target", c.describeTarget())
	return i18n.Sentences(finding, c.Doubt)
}
