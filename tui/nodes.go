package tui

import (
	"fmt"
	"slices"
	"strings"

	"quorumlab/protocols"
	"quorumlab/scenarios/stepper"
)

// column shows one node, or several with the same values.
type column struct {
	name   string
	sign   string // that the node is down or paused
	more   int
	values []string // of each fact, with a sign before it that says whether it changed
}

// columnLeast is how narrow a column may be before equal nodes share one.
const columnLeast = 11

// nodeLines shows the nodes at a glance: a column for each node, a line for each fact.
// What the last step changed is marked.
func (m *Model) nodeLines(b box) []string {
	facts := m.glance()
	if len(facts) == 0 {
		return []string{"nothing is known of the nodes"}
	}
	// If there is no room for all facts, those on which the nodes agree are dropped first, from the bottom up.
	for i := len(facts) - 1; i > 1 && len(facts) >= b.height && m.focus != panelNodes; i-- {
		values := slices.DeleteFunc(slices.Clone(facts[i].Values), func(value string) bool { return value == "" })
		if len(values) != 1 && len(slices.Compact(values)) <= 1 {
			facts = slices.Delete(slices.Clone(facts), i, i+1)
		}
	}
	lead := 0
	for _, f := range facts {
		lead = min(max(lead, Columns(m.say(f.Name))+1), b.width/3)
	}
	columns := m.columns(facts, (b.width-lead)/len(facts[0].Values) < columnLeast)
	width := min(max(columnLeast, (b.width-lead)/len(columns)), 26)
	if lead+width*len(columns) > b.width { // the node that has just changed must stay in sight
		if at := slices.IndexFunc(columns, func(c column) bool { return slices.ContainsFunc(c.values, func(v string) bool { return v[0] == '~' }) }); at > 0 {
			columns[0], columns[at] = columns[at], columns[0]
		}
	}
	head := fit("", lead)
	for _, c := range columns {
		if c.more > 0 {
			c.sign += fmt.Sprintf(" +%d", c.more)
		}
		head += fit(" "+initials(c.name, width-1-Columns(c.sign))+c.sign, width)
	}
	lines := []string{m.theme.strong.Render(head)}
	for i, f := range facts {
		line := m.theme.faint.Render(fit(m.say(f.Name), lead))
		for _, c := range columns {
			if value := fit(c.values[i], width); value[0] == '~' {
				line += m.theme.changed.Render(value)
			} else {
				line += value
			}
		}
		lines = append(lines, line)
	}
	return lines
}

// columns returns a column for each node or, if share is set, for each group of equal nodes.
func (m *Model) columns(facts []stepper.SummaryRow, share bool) []column {
	var columns []column
	for i := range facts[0].Values {
		c, down := column{}, false
		if names := m.t.NodeNames(); len(names) == len(facts[0].Values) {
			if c.name, down = names[i], m.t.IsCrashed(protocols.NodeID(i+1)); down {
				c.sign = " " + string(stepper.StepCrash.Glyph())
			} else if m.t.World().Nodes[i].Paused {
				c.sign = " " + string(stepper.StepPause.Glyph())
			}
		}
		for _, f := range facts {
			c.values = append(c.values, map[bool]string{true: "~", false: " "}[f.Changed[i]]+m.say(f.Values[i]))
		}
		if down && len(facts) > 1 { // the reason for the blanks below
			c.values[0] = " " + m.say("(down)")
		}
		same := slices.IndexFunc(columns, func(other column) bool { return slices.Equal(other.values, c.values) })
		if share && same >= 0 {
			columns[same].more++
		} else {
			columns = append(columns, c)
		}
	}
	return columns
}

// wholeState lists every field of every node.
func (m *Model) wholeState() string {
	var lines []string
	for i, name := range m.t.NodeNames() {
		for _, line := range m.t.NodeState(protocols.NodeID(i + 1)) {
			lines = append(lines, name+" "+line)
		}
	}
	return strings.Join(lines, "\n")
}
