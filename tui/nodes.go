package tui

import (
	"fmt"
	"slices"
	"strings"

	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/stepper"
)

// nodeColumn is a column in the debugger's table of node states. It shows one node, or several
// nodes whose values are equal.
type nodeColumn struct {
	name       string
	suffix     string // suffix follows the name with the glyph of a node that is down or paused.
	duplicates int    // duplicates counts the further nodes that share the column.
	// values holds the column's cells. Each begins with changedPrefix if the last step has changed
	// it, and otherwise with a space.
	values []string
}

// changedPrefix precedes a value in the table of node states if the last step has changed it.
const changedPrefix = "~"

// The limits on the width of a column in the table of nodes. If there is no room for a column of
// minColumnWidth for every node, nodes with equal values share a column.
const minColumnWidth, maxColumnWidth = 11, 26

// isChanged reports whether a value in the table of node states is marked as changed by the last
// step.
func isChanged(value string) bool { return strings.HasPrefix(value, changedPrefix) }

// nodeTableLines draws the table of node states, with a column for each node and a line for each of
// the main protocol fields and stored keys.
func (m *Model) nodeTableLines(b box) []string {
	rows := m.controller.Summary()
	if len(rows) == 0 {
		return []string{m.render(i18n.New("terminal.nodes.empty"))}
	}
	if m.focus != panelNodes { // With the focus, the user can scroll instead.
		rows = dropUniformRows(rows, b.height-1)
	}
	nameWidth := 0
	for _, row := range rows {
		nameWidth = min(max(nameWidth, Columns(m.render(row.Name))+1), b.width/3)
	}
	columns := m.nodeColumns(rows, (b.width-nameWidth)/len(rows[0].Values) < minColumnWidth)
	width := min(max(minColumnWidth, (b.width-nameWidth)/len(columns)), maxColumnWidth)
	if nameWidth+width*len(columns) > b.width { // Not all columns fit, so the one that changed goes first.
		if i := slices.IndexFunc(columns, func(c nodeColumn) bool { return slices.ContainsFunc(c.values, isChanged) }); i > 0 {
			columns[0], columns[i] = columns[i], columns[0]
		}
	}
	header := Fit("", nameWidth)
	for _, c := range columns {
		if c.duplicates > 0 {
			c.suffix += fmt.Sprintf(" +%d", c.duplicates)
		}
		header += Fit(" "+shortenName(c.name, width-1-Columns(c.suffix))+c.suffix, width)
	}
	lines := []string{m.theme.strong.Render(header)}
	for i, row := range rows {
		line := m.theme.faint.Render(Fit(m.render(row.Name), nameWidth))
		for _, c := range columns {
			if value := Fit(c.values[i], width); isChanged(value) {
				line += m.theme.changed.Render(value)
			} else {
				line += value
			}
		}
		lines = append(lines, line)
	}
	return lines
}

// dropUniformRows shortens the table of node states to maxRows if it can, by removing rows in which
// all running nodes have the same value, from the bottom up. It always keeps the first two rows,
// and rows in which only one node has a value.
func dropUniformRows(rows []stepper.SummaryRow, maxRows int) []stepper.SummaryRow {
	rows = slices.Clone(rows)
	for i := len(rows) - 1; i > 1 && len(rows) > maxRows; i-- {
		values := slices.DeleteFunc(slices.Clone(rows[i].Values), i18n.Message.IsZero)
		if len(values) != 1 && len(slices.CompactFunc(values, i18n.Message.Equal)) <= 1 {
			rows = slices.Delete(rows, i, i+1)
		}
	}
	return rows
}

// nodeColumns turns the rows of the table of node states into a column for each node. If mergeEqual
// is true, nodes with equal values share one.
func (m *Model) nodeColumns(rows []stepper.SummaryRow, mergeEqual bool) (columns []nodeColumn) {
	names := m.tree().NodeNames()
	for i := range rows[0].Values {
		var c nodeColumn
		for _, row := range rows {
			prefix := " "
			if row.Changed[i] {
				prefix = changedPrefix
			}
			c.values = append(c.values, prefix+m.render(row.Values[i]))
		}
		if len(names) == len(rows[0].Values) { // An abstract model has a single column without a name.
			c.name = names[i]
			switch m.tree().NodeStatus(protocols.NodeID(i + 1)) {
			case stepper.NodeDown:
				c.suffix = " " + string(stepper.StepCrash.Glyph())
				if len(rows) > 1 { // Explain why the values are blank.
					c.values[0] = " " + m.render(i18n.New("terminal.nodes.down"))
				}
			case stepper.NodePaused:
				c.suffix = " " + string(stepper.StepPause.Glyph())
			}
		}
		if equal := slices.IndexFunc(columns, func(other nodeColumn) bool { return slices.Equal(other.values, c.values) }); mergeEqual && equal >= 0 {
			columns[equal].duplicates++
		} else {
			columns = append(columns, c)
		}
	}
	return columns
}
