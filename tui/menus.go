package tui

import (
	"fmt"

	tea "charm.land/bubbletea/v2"

	"quorumlab/protocols"
	"quorumlab/scenarios/stepper"
	"quorumlab/sim/trace"
)

// newNodeChooser offers the nodes as targets for an action, starting at the node of the
// selected item or of the current step.
func newNodeChooser(m *Model, title string, intervention func(protocols.NodeID) (trace.Intervention, string)) *chooser {
	c := &chooser{title: title + " which node?", at: -1}
	for i := range m.t.World().Nodes {
		id := protocols.NodeID(i + 1)
		done, why := intervention(id)
		c.choices = append(c.choices, choice{
			text: m.nodeText(id), why: why, then: func() tea.Cmd { return m.do(done, "") },
		})
		if why == "" && (c.at < 0 || id == m.nodeHere()) {
			c.at = i
		}
	}
	c.at = max(c.at, 0)
	return c
}

// nodeHere is the node that is meant if none is named.
func (m *Model) nodeHere() protocols.NodeID {
	if items := m.inbox(); m.focus == panelInbox && m.selected < len(items) {
		return items[m.selected].Node
	}
	if made := m.t.LastStep(); made != nil {
		return made.Node
	}
	return 0
}

// nodeText names a node and gives its status.
func (m *Model) nodeText(id protocols.NodeID) string {
	cell := &m.t.World().Nodes[id-1]
	text := m.t.World().Setup().Name(id)
	switch {
	case !cell.Up:
		text += " (down)"
	case cell.Paused:
		text += " (paused)"
	}
	if id == m.t.Leader() {
		text += " (leads)"
	}
	return text
}

// newPartitionChooser offers partitions of usual shapes around a node, and groups
// into which each node can be put.
func newPartitionChooser(m *Model) *chooser {
	around := max(m.nodeHere(), 1)
	groups := make([]int, len(m.t.World().Nodes))
	c := &chooser{keys: "  o other node"}
	fillIn := func() {
		c.title = "partition: groups, or a shape around " + m.t.World().Setup().Name(around)
		c.choices = c.choices[:0]
		for i := range groups {
			id := protocols.NodeID(i + 1)
			c.choices = append(c.choices, choice{text: fmt.Sprintf("%s is in group %c", m.nodeText(id), 'A'+groups[i])})
		}
		intervention, why := m.t.Split(groups)
		c.choices = append(c.choices, choice{text: "separate these groups", why: why, then: func() tea.Cmd { return m.do(intervention, "") }})
		for _, p := range m.t.PartitionPresets(around) {
			c.choices = append(c.choices, choice{text: p.Name, why: p.Refusal, then: func() tea.Cmd { return m.do(m.t.Cut(p.Pairs)) }})
		}
	}
	c.other = func(key string) (tea.Cmd, bool) {
		switch {
		case key == "o":
			around = around%protocols.NodeID(len(groups)) + 1
		case len(key) == 1 && key[0] >= '1' && int(key[0]-'1') < min(len(groups), 9):
			c.at = int(key[0] - '1')
			fallthrough
		case c.at < len(groups) && (key == "enter" || key == "space"):
			groups[c.at] = (groups[c.at] + 1) % min(len(groups), 3)
		default:
			return nil, false
		}
		fillIn()
		return nil, true
	}
	fillIn()
	return c
}

// newBranchChooser offers the runs of the scenario and all branches.
func newBranchChooser(m *Model) *chooser {
	c := &chooser{title: "branches", keys: "  r rename"}
	for i, l := range m.t.Runs() {
		if l == nil {
			c.choices = append(c.choices, choice{
				text: m.t.Scenario.Runs[i].Name + "  a run, not executed yet",
				then: func() tea.Cmd { return m.showRun(i) },
			})
		}
	}
	for _, l := range m.t.Branches() {
		if l == m.t.Branch() {
			c.at = len(c.choices)
		}
		c.choices = append(c.choices, choice{text: branchText(l), then: func() tea.Cmd { return m.showBranch(l) }})
	}
	c.other = func(key string) (tea.Cmd, bool) {
		if key != "r" {
			return nil, false
		}
		name := m.t.Branch().Name
		return m.ask("rename "+name+": ", name, func(text string) tea.Cmd {
			if !m.t.Rename(text) {
				m.message = "the name is taken"
			}
			return nil
		}), true
	}
	return c
}

// showBranch goes to a branch, at the same step number.
func (m *Model) showBranch(l *stepper.Branch) tea.Cmd {
	m.t.GoTo(stepper.Position{Branch: l, Step: m.t.Step()})
	return m.search()
}

// branchText is a line of the list of branches.
func branchText(l *stepper.Branch) string {
	from := ""
	if l.Parent != nil {
		from = fmt.Sprintf("from %s after step %d, ", l.Parent.Name, l.Fork)
	}
	text := fmt.Sprintf("%s  %s%d steps", l.Name, from, l.Len())
	violations := l.Violations()
	for _, v := range violations {
		text += "  " + glyphViolated + " " + v.Property
	}
	if len(violations) == 0 && l.Result() != nil {
		text += "  " + glyphHolds + " all hold"
	}
	return text
}
