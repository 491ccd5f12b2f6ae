package tui

import (
	"slices"
	"strings"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/support/display"
	"quorumlab/scenarios/stepper"
)

// This file draws the picture at the top of the simple screen: a line for each node with its role,
// its term and its log, and a line for the clients.

// These symbols mark a log entry as committed, removed or not yet fsynced in the terminal's picture
// of the nodes' logs, so that the picture is readable without colour.
const (
	glyphCommitted          = "✓"
	glyphCommittedElsewhere = "•"
	glyphRemoved            = "✗"
	glyphUnsynced           = "~"
)

// maxCellText is the width, in terminal columns, at which the text of one log entry is cut off in
// the debugger's table of the nodes' logs.
const maxCellText = 14

// logGrid says which part of the nodes' logs is shown, and how wide its columns are.
type logGrid struct {
	first  uint64 // first is the display.Cell.Index of the leftmost column.
	widths []int  // widths holds the width of each column.
}

// cellText formats a log entry for the terminal. For example, "[✓x=A @2]" is a committed write of
// x=A from term 2. A Zab entry shows its zxid instead of a term, since the zxid includes the epoch.
// If removed is true, the entry is marked as deleted from the log.
func cellText(cell display.Cell, removed bool) string {
	glyph, text := " ", display.Clip(cell.Text, maxCellText)
	switch {
	case removed:
		glyph = glyphRemoved
	case cell.Committed:
		glyph = glyphCommitted
	case cell.CommittedElsewhere:
		glyph = glyphCommittedElsewhere
	case cell.Unsynced:
		glyph = glyphUnsynced
	}
	if isZxid(cell) {
		text = cell.Position + " " + text
	} else if cell.Term != 0 {
		text += " @" + display.Term(cell.Term)
	}
	return "[" + glyph + text + "]"
}

// isZxid reports whether a log entry is identified by a zxid, Zab's epoch:counter pair, and not by
// a plain index.
func isZxid(cell display.Cell) bool { return strings.Contains(cell.Position, ":") }

// newLogGrid lays out the nodes' logs as a grid, with one column for each log position. If the logs
// are wider than `width` terminal columns, the grid omits their oldest positions.
func newLogGrid(nodes []stepper.SceneNode, width int) (g logGrid) {
	widths := map[uint64]int{}
	var indexes []uint64
	for i := range nodes {
		for _, cell := range slices.Concat(nodes[i].Log, nodes[i].Removed) {
			widths[cell.Index] = max(widths[cell.Index], Columns(cellText(cell, false)))
			indexes = append(indexes, cell.Index)
		}
	}
	if len(indexes) == 0 {
		return g
	}
	const holeWidth = 4 // No node has a value in such a Paxos slot.
	lowest := slices.Min(indexes)
	for g.first = slices.Max(indexes) + 1; g.first > lowest; g.first-- {
		column := max(widths[g.first-1], holeWidth)
		if width -= column; width < 0 && len(g.widths) > 0 {
			break
		}
		g.widths = slices.Insert(g.widths, 0, column)
	}
	return g
}

// row draws one line of the table that shows the nodes' logs, which has a column for each log
// index. draw returns the text for one log index, and row pads or cuts it to the column's width.
func (g *logGrid) row(draw func(index uint64) string) (line string) {
	for i, width := range g.widths {
		line += Fit(draw(g.first+uint64(i)), width)
	}
	return line
}

// findCell returns the displayed log entry with the given log index, and whether cells contains
// one.
func findCell(cells []display.Cell, index uint64) (display.Cell, bool) {
	if i := slices.IndexFunc(cells, func(c display.Cell) bool { return c.Index == index }); i >= 0 {
		return cells[i], true
	}
	return display.Cell{}, false
}

// logLines draws the log of node n as one line of the grid g. Entries that the node has just lost,
// for example by truncation, are marked as removed in their old columns. If a new entry occupies
// one of these columns, all removed entries go on a second line, `replaced`. Otherwise `replaced`
// is "".
func (m *Model) logLines(g *logGrid, n *stepper.SceneNode) (log, replaced string) {
	drawRemoved := func(index uint64) string {
		if cell, ok := findCell(n.Removed, index); ok {
			return m.theme.removed.Render(cellText(cell, true))
		}
		return ""
	}
	isReplaced := slices.ContainsFunc(n.Removed, func(c display.Cell) bool { _, ok := findCell(n.Log, c.Index); return ok })
	log = g.row(func(index uint64) string {
		if cell, ok := findCell(n.Log, index); ok {
			return m.theme.terms[display.Colour(cell.Term)].Reverse(cell.Committed).Render(cellText(cell, false))
		}
		if isReplaced {
			return ""
		}
		return drawRemoved(index)
	})
	margin := " "
	if len(n.Log) > 0 && n.Log[0].Index < g.first {
		margin = "…"
		if last := n.Log[len(n.Log)-1]; last.Index < g.first { // The node lags behind all that is shown.
			log = Fit(m.theme.faint.Render(m.render(i18n.New("terminal.picture.ends-at", "Position", last.Position))), Columns(log))
		}
	}
	if isReplaced {
		replaced = " " + g.row(drawRemoved)
	}
	return margin + log, replaced
}

// indexLine draws the heading of the table that shows the nodes' logs: the log index or Paxos slot
// of each column. It returns "" for Zab and the commit protocols, whose log entries are not
// identified by an index.
func (g *logGrid) indexLine(s *stepper.Scene) string {
	line := g.row(func(index uint64) string {
		for i := range s.Nodes {
			if cell, ok := findCell(slices.Concat(s.Nodes[i].Log, s.Nodes[i].Removed), index); ok && !isZxid(cell) {
				return "  " + cell.Position
			}
		}
		return ""
	})
	if len(s.Terms) == 0 || strings.TrimSpace(line) == "" {
		return ""
	}
	return " " + line
}

// nodeHeadings returns the beginning of each node's line, with its name, its role and its term. All
// have the same width.
func (m *Model) nodeHeadings(nodes []stepper.SceneNode) []string {
	const maxFieldWidth = 24
	fields := make([][3]string, len(nodes))
	var widths [3]int
	for i := range nodes {
		n := &nodes[i]
		role := m.render(display.Word(n.Role))
		switch {
		case n.Status == stepper.NodeDown:
			role = m.theme.fault.Render(string(stepper.StepCrash.Glyph()) + " " + m.render(n.Status.Describe()))
		case n.Status == stepper.NodePaused:
			role = m.theme.fault.Render(string(stepper.StepPause.Glyph())+" "+m.render(n.Status.Describe())) + " " + role
		case n.Leads:
			role = m.theme.strong.Render(role)
		}
		fields[i] = [3]string{m.theme.strong.Render(n.Name), strings.TrimSpace(role), m.render(n.State)}
		for j, field := range fields[i] {
			widths[j] = min(max(widths[j], Columns(field)), maxFieldWidth)
		}
	}
	headings := make([]string, len(nodes))
	for i := range nodes {
		headings[i] = " "
		if nodes[i].Acted {
			headings[i] = "▸"
		}
		for j, field := range fields[i] {
			if widths[j] > 0 {
				headings[i] += Fit(field, widths[j]) + "  "
			}
		}
		headings[i] = strings.TrimSuffix(headings[i], " ")
	}
	return headings
}

// pictureLines draws the nodes and clients, as of the step that the user is viewing, in at most
// `height` lines of text. If they do not fit, it first omits the lines that show details of a
// node's state, such as "x = A", and then the last nodes.
func (m *Model) pictureLines(width, height int) []string {
	if m.showsClusters() {
		return m.clusterLines(width, height)
	}
	s := m.controller.Scene()
	clients := m.clientLines(s, width)
	lines := m.nodeLines(s, width, true)
	if len(lines)+len(clients) > height {
		lines = m.nodeLines(s, width, false)
	}
	if room := max(1, height-len(clients)); len(lines) > room {
		lines = append(lines[:room-1], m.theme.faint.Render(" "+m.render(i18n.New("terminal.picture.more"))))
	}
	return append(lines, clients...)
}

// nodeLines draws a line for each node, with its log and its named values, such as "x: A". Values
// that do not fit beside the log go to a line of their own if wrapFacts is true, and are otherwise
// cut off.
func (m *Model) nodeLines(s *stepper.Scene, width int, wrapFacts bool) (lines []string) {
	headings := m.nodeHeadings(s.Nodes)
	indent := strings.Repeat(" ", Columns(headings[0]))
	const factsWidth = 8 // The grid leaves room for one short fact, such as "x: A".
	g := newLogGrid(s.Nodes, width-len(indent)-1-factsWidth)
	if indexes := g.indexLine(s); indexes != "" {
		lines = append(lines, indent+m.theme.faint.Render(indexes))
	}
	for i := range s.Nodes {
		n, line, replaced := &s.Nodes[i], headings[i], ""
		if len(s.Terms) == 0 { // The logs of a commit protocol are not copies of each other, and share no columns.
			g = newLogGrid(s.Nodes[i:i+1], width-len(indent)-1)
		}
		if n.HasLog && len(g.widths) > 0 {
			var log string
			log, replaced = m.logLines(&g, n)
			line += log + " "
		}
		facts := make([]string, len(n.Facts))
		for j, fact := range n.Facts {
			facts[j] = m.render(nameAndText(fact.Name, m.render(fact.Value)))
		}
		if n.Countdown != nil {
			facts = slices.Insert(facts, 0, m.countdownBar(n.Countdown, s.Time))
		}
		text := " " + strings.Join(facts, "  ")
		fits := Columns(line+text) <= width || !wrapFacts
		if fits {
			line += text
		}
		lines = append(lines, line)
		if replaced != "" {
			lines = append(lines, indent+replaced)
		}
		if !fits {
			lines = append(lines, indent[:max(0, min(len(indent), width-Columns(text)))]+text)
		}
	}
	return lines
}

// countdownBar draws the time that is left of a node's timeout.
func (m *Model) countdownBar(c *stepper.Countdown, now time.Duration) string {
	const cells = 6
	full := min(cells, int((cells*(c.Latest-now)+c.Longest-1)/max(c.Longest, 1)))
	return m.theme.changed.Render(strings.Repeat("▰", full)+strings.Repeat("▱", cells-full)) + " " + m.render(c.Text)
}

// clientLines lists the latest operation of each client that has begun one, in at most two lines.
func (m *Model) clientLines(s *stepper.Scene, width int) (lines []string) {
	for _, c := range s.Clients {
		if c.State.IsZero() {
			continue
		}
		text := " " + m.render(nameAndText(i18n.Plain(c.Name), m.render(c.State)))
		if last := len(lines) - 1; last < 0 || last == 0 && Columns(lines[0]+"  "+text) > width {
			lines = append(lines, text)
		} else {
			lines[last] += "  " + text
		}
	}
	return lines
}

// pictureLegend returns the legend for s, a diagram of the cluster. The legend explains the symbols
// that occur in the nodes' logs, such as the one for a committed entry.
func (m *Model) pictureLegend(s *stepper.Scene) string {
	var cells, removed []display.Cell
	for i := range s.Nodes {
		cells, removed = append(cells, s.Nodes[i].Log...), append(removed, s.Nodes[i].Removed...)
	}
	isPaxos := len(s.Terms) > 0 && protocols.Ballot(s.Terms[0]).Count() != 0
	var parts []string
	add := func(occurs bool, glyph string, meaning i18n.Message) {
		if occurs {
			parts = append(parts, glyph+" "+m.render(meaning))
		}
	}
	add(isPaxos, "@", i18n.New("terminal.picture.ballot"))
	add(!isPaxos && slices.ContainsFunc(cells, func(c display.Cell) bool { return c.Term != 0 && !isZxid(c) }), "@", display.Word("term"))
	add(isPaxos, glyphCommitted, i18n.New("terminal.picture.learned"))
	add(!isPaxos && slices.ContainsFunc(cells, func(c display.Cell) bool { return c.Committed }), glyphCommitted, i18n.New("terminal.picture.committed"))
	isUnknown := slices.ContainsFunc(cells, func(c display.Cell) bool { return c.CommittedElsewhere })
	add(isUnknown && isPaxos, glyphCommittedElsewhere, i18n.New("terminal.picture.chosen-elsewhere"))
	add(isUnknown && !isPaxos, glyphCommittedElsewhere, i18n.New("terminal.picture.committed-elsewhere"))
	add(slices.ContainsFunc(cells, func(c display.Cell) bool { return c.Unsynced }), glyphUnsynced, i18n.New("terminal.picture.unsynced"))
	add(len(removed) > 0, glyphRemoved, i18n.New("terminal.picture.removed"))
	return strings.Join(parts, "  ")
}
