package reports

import (
	"cmp"
	"slices"

	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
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
	// Axis is the axis of time, as text, in the column of the strips. It is "" in the others.
	Axis string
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

	// Link is the path of a replay of the figure, or "".
	Link string

	class string
	// bar is a percentage that the page also draws, or nil.
	bar *float64
	row *RowReport
}

// StripLine is a strip as text.
type StripLine struct {
	// Place names the clients.
	Place i18n.Message
	// Glyphs has a character for each part of the time.
	Glyphs string
}

// Table returns the table of the question's first screen.
func (q *Question) Table() *Table {
	t := &Table{Note: i18n.New("report.note.worst." + q.Name), Rows: make([][]TableCell, len(q.rows))}
	rows := slices.Concat(groupByJob(q.rows))
	if q.Name == questionTransfers {
		rows = pointersTo(q.rows)
	}
	add := func(column Column, cellOf func(*RowReport) TableCell) {
		t.Columns = append(t.Columns, column)
		for i, row := range rows {
			cell := cellOf(row)
			cell.row = row
			t.Rows[i] = append(t.Rows[i], cell)
		}
	}
	addMeasures := func(names ...string) {
		for _, name := range slices.DeleteFunc(names, func(name string) bool { return !q.showsMeasure(name) }) {
			first := cmp.Or(firstRow(rows, func(row *RowReport) bool { return row.cell(name).Limit != nil }), rows[0]).cell(name)
			add(Column{Title: first.heading, Note: first.describeTarget()}, func(row *RowReport) TableCell { return row.cell(name).tableCell(first) })
		}
	}
	add(Column{Title: i18n.New("report.column.design")}, func(row *RowReport) TableCell { return TableCell{Text: row.Title, Note: q.describeCluster(row)} })
	if q.Name == questionTransfers {
		add(Column{}, func(row *RowReport) TableCell {
			return TableCell{Text: i18n.Plain(row.Family), class: "cap " + row.Family}
		})
	} else if q.Inputs != nil {
		add(Column{Title: i18n.Plain("CAP")}, func(row *RowReport) TableCell {
			return TableCell{Text: i18n.New("report.cap." + cmp.Or(row.CAP, "unknown")), class: "cap " + row.CAP}
		})
	}
	addMeasures(measureLoad, measureRead, measureWrite, measureTransfer, measureOutage, measureInDoubt, measureLost, measureStale, measureConsistency)
	addMeasures(measureAllOrNothing, measureIsolation, measureHalfVisible, measureLocked, measureServed)
	shown := q.shownPhase()
	if drawn := firstRow(rows, func(row *RowReport) bool { return len(row.Phases[shown].Timeline.Strips) > 0 }); drawn != nil && q.Name == questionReplicas {
		phase := &drawn.Phases[shown]
		t.Legend = i18n.New("report.note.glyphs", "Answered", string(glyphAnswered), "Anomaly", string(glyphAnomaly), "Partly", string(glyphPartly), "Unanswered", string(glyphUnanswered))
		add(Column{Title: i18n.New("report.measure.available"), Note: phase.describeTime(), Axis: phase.Timeline.axisText()}, func(row *RowReport) (cell TableCell) {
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

// Tables returns the tables of the question's first screen.
func (q *Question) Tables() []*Table {
	return slices.DeleteFunc([]*Table{q.Table(), q.OutcomeTable()}, func(t *Table) bool { return t == nil })
}

// Finding is the line about a target that a design has missed, or that its runs leave open.
type Finding struct {
	// Design is the design's title.
	Design i18n.Message
	// TableCell has the text, and the link to the moment of a miss.
	TableCell
}

// Findings returns those of all designs.
func (q *Question) Findings() (findings []Finding) {
	for _, row := range q.rows {
		for _, c := range row.Cells {
			if c.Status == verdict.Violated || c.Status == verdict.Unknown {
				findings = append(findings, Finding{row.Title, TableCell{Text: c.describeFinding(), Status: c.Status, Link: c.ReplayPage}})
			}
		}
	}
	return findings
}

// describeCluster gives a design's number of nodes if the designs differ in it, and its leader if only one was tried.
func (q *Question) describeCluster(row *RowReport) i18n.Message {
	var facts []i18n.Message
	if slices.ContainsFunc(q.rows, func(other RowReport) bool { return other.Nodes != row.Nodes }) {
		facts = append(facts, i18n.New("report.nodes", "Count", row.Nodes))
	}
	if len(row.Leaders) == 1 && row.Nodes > 1 && !row.isInComparison() {
		facts = append(facts, i18n.New("report.led-by", "Node", row.Leaders[0]))
	}
	return i18n.List(facts...)
}

// transferMeasures lists the columns of the question on transfers.
var transferMeasures = []string{measureTransfer, measureAllOrNothing, measureHalfVisible, measureLocked, measureServed}

// showsMeasure reports whether the table has a column for a measure. It has those of the targets, and those in which the
// designs that meet them differ. For replicas it also has those of BASE and any that shows a harm or, without targets, all.
func (q *Question) showsMeasure(name string) bool {
	return slices.ContainsFunc(q.findLeads(), func(l lead) bool { return l.measure == name }) || slices.ContainsFunc(q.rows, func(row RowReport) bool {
		switch c := row.cell(name); {
		case name == measureLoad:
			return c.Status == verdict.Violated || c.Limit != nil && c.Value == nil
		case c.Limit != nil:
			return true
		case c.Value == nil:
			return false
		case q.Name == questionTransfers || slices.Contains(transferMeasures, name):
			return q.Name == questionTransfers && (slices.Contains(transferMeasures, name) || name == measureLost && *c.Value > 0 && !row.cell(measureHalfVisible).IsForEver)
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
func (q *Question) shownPhase() int {
	first := &q.rows[0]
	misses := make([]int, len(first.Phases))
	for _, row := range q.rows {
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

// groupByJob returns the rows of the replicated stores and those that store each key once. The two do different jobs, so
// the plots never rank one against the other.
func groupByJob(rows []RowReport) (stores, commit []*RowReport) {
	for _, row := range pointersTo(rows) {
		if row.IsCommitProtocol {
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
	if own := c.describeTarget(); c.Limit != nil && !own.Equal(first.describeTarget()) || !c.heading.IsZero() && !c.heading.Equal(first.heading) {
		if c.isYesOrNo() {
			own = c.heading
		}
		text = i18n.New("report.remarked", "Text", text, "Remark", own)
	}
	cell := TableCell{Text: text, Status: c.Status, Link: c.ReplayPage}
	switch {
	case c.Measure == measureServed:
		cell.bar = c.Value
	case c.Status != "" || c.Value == nil:
	case c.IsForEver || c.Measure == measureAllOrNothing && *c.Value > 0:
		cell.class = "harm"
	case (c.Measure == measureHalfVisible || c.Measure == measureLocked) && *c.Value >= noticeableMillis:
		cell.class = "costly"
	}
	return cell
}

// noticeableMillis is the time from which the page marks a lock or half a transfer as a cost.
const noticeableMillis = 3000
