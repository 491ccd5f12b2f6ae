package tui

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"charm.land/lipgloss/v2"

	"quorumlab/protocols/i18n"
	"quorumlab/protocols/support/display"
	"quorumlab/scenarios/spec"
	"quorumlab/scenarios/stepper"
)

// This file draws stepper.Values: one cluster or two with the values of their nodes, and the requests and faults.

// showsClusters reports whether the clusters take the place of the picture of the logs, which has room for only one.
func (m *Model) showsClusters() bool {
	t := m.tree()
	return m.isSimple && t.HasValues() && (m.showsValues() || t.Beside() != nil || m.showsFirstPage())
}

func (m *Model) showsValues() bool { return m.isSimple && m.controller.Level() == spec.Values }

func (m *Model) switchLevel() {
	level := spec.Values
	if m.showsValues() {
		level = spec.Messages
	}
	m.do(stepper.Command{Name: stepper.SetLevel, Text: string(level)})
	m.isSimple = true
	m.focusPanel(panelDiagram)
}

// sideBySide calls draw for each cluster with the width of its part of the screen, and joins the lines.
func (m *Model) sideBySide(width int, separator string, draw func(c *stepper.Cluster, width int) []string) []string {
	clusters := m.controller.Values().Clusters
	if len(clusters) == 1 {
		return draw(&clusters[0], width)
	}
	half := (width - 1) / 2
	left, right := draw(&clusters[0], half), draw(&clusters[1], half)
	height := max(len(left), len(right))
	left, right = fill(left, half, height), fill(right, width-1-half, height)
	for i := range left {
		left[i] += m.theme.faint.Render(separator) + right[i]
	}
	return left
}

// titleRule draws a horizontal line with a title.
func (m *Model) titleRule(title string, width int) string {
	if title != "" {
		title = " " + strings.TrimRight(Fit(title, min(width-3, Columns(title))), " ") + " "
	}
	return m.theme.faint.Render("─") + m.theme.strong.Render(title) + m.theme.faint.Render(strings.Repeat("─", max(0, width-1-Columns(title))))
}

// clusterTitles draws the line above the clusters.
func (m *Model) clusterTitles(width int) string {
	return m.sideBySide(width, "┬", func(c *stepper.Cluster, width int) []string {
		title := m.render(i18n.New("playground.design", "Title", c.Title, "Settings", c.CAP))
		if settings := m.render(c.Settings); !strings.Contains(title, settings) && Columns(title+": "+settings) < width-3 {
			title += ": " + settings
		}
		return []string{m.titleRule(title, width)}
	})[0]
}

// clusterLines draws the nodes of each cluster as boxes, or as a list if those would not fit.
func (m *Model) clusterLines(width, height int) []string {
	return m.sideBySide(width, "│", func(c *stepper.Cluster, width int) []string {
		lines := m.nodeBoxes(c, width)
		if lines == nil || len(lines) > height {
			lines = m.nodeList(c)
		}
		if !c.Cuts.IsZero() {
			lines = append(lines, m.theme.fault.Render(" ╳ "+m.render(c.Cuts)))
		}
		if !c.Money.IsZero() && len(lines) < height {
			lines = append(lines, lipgloss.PlaceHorizontal(width, lipgloss.Center, m.render(c.Money)))
		}
		if len(lines) > height && height > 0 {
			lines = append(lines[:height-1], m.theme.faint.Render(" "+m.render(i18n.New("terminal.picture.more"))))
		}
		return lines
	})
}

// span is a text that begins at a column of a line.
type span struct {
	column int
	text   string
}

// spans is a line that is drawn in any order.
type spans []span

// place centers text at a column, or as near to it as the width allows. It reports false, and does nothing, if
// the text would touch another.
func (s *spans) place(text string, column, width int) bool {
	size := min(Columns(text), width)
	start := max(0, min(column-size/2, width-size))
	if slices.ContainsFunc(*s, func(o span) bool { return start <= o.column+Columns(o.text) && o.column <= start+size }) {
		return false
	}
	*s = append(*s, span{start, Fit(text, size)})
	return true
}

func (s spans) String() (line string) {
	for _, part := range slices.SortedFunc(slices.Values(s), func(a, b span) int { return a.column - b.column }) {
		line = Fit(line, part.column) + part.text
	}
	return line
}

// placedNode is a node with the column of its center.
type placedNode struct {
	*stepper.ValueNode
	column int
}

// nodeBoxes draws the nodes of a cluster in a row, with a cut between the sides. It returns nil if they do not fit.
func (m *Model) nodeBoxes(c *stepper.Cluster, width int) (lines []string) {
	const cutWidth, maxCellWidth, minInnerWidth = 3, 22, 3
	cell := min(maxCellWidth, (width-cutWidth*(len(c.Sides)-1))/len(c.Tree.NodeNames()))
	count, widest, values := len(c.Tree.NodeNames()), minInnerWidth, 1
	for _, side := range c.Sides {
		for _, n := range side.Nodes {
			texts := m.boxTexts(&n, cell)
			values, widest = max(values, len(texts)), max(widest, Columns(n.Name)-1, widestName(texts))
		}
	}
	if widest+3 > cell {
		return nil
	}
	inner, rows := widest, make([]spans, values+4)
	if cell >= widest+8 {
		inner += 4
	}
	var placed []placedNode
	left := (width - cell*count - cutWidth*(len(c.Sides)-1)) / 2
	for i, side := range c.Sides {
		if i > 0 {
			for row := range rows {
				rows[row].place(m.theme.violated.Render("╳"), left+cutWidth/2, width)
			}
			left += cutWidth
		}
		for k := range side.Nodes {
			placed = append(placed, placedNode{&side.Nodes[k], left + k*cell + cell/2})
			for row, text := range m.nodeBox(&side.Nodes[k], inner, values, cell) {
				rows[row] = append(rows[row], span{left + k*cell + cell/2 - Columns(text)/2, text})
			}
		}
		rows[len(rows)-1] = slices.DeleteFunc(rows[len(rows)-1], func(s span) bool { return s.text == "" })
		if side.LacksLeader {
			rows[len(rows)-1].place(m.theme.fault.Render(m.render(i18n.New("playground.no-leader"))), left+len(side.Nodes)*cell/2, width)
		}
		left += len(side.Nodes) * cell
	}
	if m.showsValues() && !m.showsFirstPage() {
		rows = append(rows, m.requestLabels(placed, cell, width)...)
	}
	for _, row := range rows {
		lines = append(lines, row.String())
	}
	return lines
}

// nodeBox returns a node's name, a box with room for the given number of values, and its note.
func (m *Model) nodeBox(n *stepper.ValueNode, inner, values, width int) []string {
	frame := []rune("┌─┐│└┘")
	switch n.Status {
	case stepper.NodeLeader:
		frame = []rune("╔═╗║╚╝")
	case stepper.NodeDown, stepper.NodePaused:
		frame = []rune("┌╌┐╎└┘")
	}
	edge, texts := strings.Repeat(string(frame[1]), inner), m.boxTexts(n, width)
	lines := []string{m.nodeName(n), string(frame[0]) + edge + string(frame[2])}
	for _, text := range append(texts, make([]string, values-len(texts))...) {
		lines = append(lines, string(frame[3])+m.valueStyle(n).Render(lipgloss.PlaceHorizontal(inner, lipgloss.Center, text))+string(frame[3]))
	}
	note := m.render(n.Note)
	return append(lines, string(frame[4])+edge+string(frame[5]), Fit(note, min(width, Columns(note))))
}

// boxTexts returns the lines in a node's box, for which there is the given width.
func (m *Model) boxTexts(n *stepper.ValueNode, width int) []string {
	const minWrappedWidth = 12
	switch {
	case n.Status == stepper.NodeDown:
		return []string{string(stepper.StepCrash.Glyph())}
	case n.HasFacts && width >= minWrappedWidth:
		return m.wrapMessages(width-3, n.Lines...)
	}
	return m.renderAll(n.Lines)
}

func (m *Model) nodeName(n *stepper.ValueNode) string {
	name := n.Name
	if n.Status == stepper.NodeLeader {
		name += "★"
	}
	if picker, ok := m.overlay.(*sidePicker); ok && picker.sides[n.ID-1] > 0 {
		return m.theme.selected.Render(name)
	}
	return m.theme.strong.Render(name)
}

// valueStyle gives nodes with the same values the same colour, and none to the initial values.
func (m *Model) valueStyle(n *stepper.ValueNode) lipgloss.Style {
	if n.Shade == 0 {
		return m.theme.strong
	}
	return m.theme.terms[(n.Shade-1)%len(m.theme.terms)].Reverse(true).Bold(true)
}

// requestLabels returns a line with the requests below their nodes, and one with the answers. Where two would
// overlap, the latest stays, or else the one with the worse answer.
func (m *Model) requestLabels(nodes []placedNode, cell, width int) []spans {
	rank := func(n placedNode) int {
		if n.IsLatest {
			return math.MaxInt
		}
		return n.Answer.Outcome.Gravity()
	}
	slices.SortStableFunc(nodes, func(a, b placedNode) int { return cmp.Compare(rank(b), rank(a)) })
	const minRequestWidth = 13
	var requests, answers spans
	for _, n := range nodes {
		if n.Request.IsZero() {
			continue
		}
		text := display.Clip(m.render(n.Request), max(cell-4, minRequestWidth))
		request := "▲ " + text
		column := n.column + Columns(request)/2
		if Columns(request) < cell {
			column = n.column
		} else if n.column+Columns(request) > width {
			request = text + " ▲"
			column = n.column + 1 - (Columns(request)+1)/2
		}
		if r, a := slices.Clone(requests), slices.Clone(answers); r.place(request, column, width) && a.place(m.answerText(n.Answer), column, width) {
			requests, answers = r, a
		}
	}
	return []spans{requests, answers}
}

// nodeList draws a line for each node, and one for each cut.
func (m *Model) nodeList(c *stepper.Cluster) (lines []string) {
	nameWidth := widestName(c.Tree.NodeNames()) + 2
	for i, side := range c.Sides {
		if i > 0 {
			lines = append(lines, m.theme.violated.Render(" ╳╳╳╳╳╳╳╳"))
		}
		for _, n := range side.Nodes {
			parts := []string{m.valueStyle(&n).Render(strings.Join(m.renderAll(n.Lines), "  ")), m.render(n.Note), m.render(n.Request), m.answerText(n.Answer)}
			parts = slices.DeleteFunc(parts, func(part string) bool { return Columns(part) == 0 })
			lines = append(lines, " "+Fit(m.nodeName(&n), nameWidth)+strings.Join(parts, "  "))
		}
	}
	return lines
}

func (m *Model) answerText(answer stepper.Answer) string {
	text := m.render(answer.Text)
	switch answer.Outcome {
	case stepper.Stale, stepper.Lost:
		return m.theme.violated.Reverse(true).Render(text)
	case stepper.Refused, stepper.Unanswered:
		return m.theme.violated.Render(text)
	case stepper.Answered:
		return m.theme.holds.Render(text)
	}
	return text
}

// actionTable draws at most height lines of the requests and faults, with the answer of each cluster. A lost write keeps
// its line when earlier ones make way.
func (m *Model) actionTable(actions []stepper.Action, width, height int) (lines []string) {
	actions = slices.Clone(actions)
	for len(actions) > max(height, 0) {
		at := slices.IndexFunc(actions, func(a stepper.Action) bool { return !a.IsLost() && !a.IsCurrent && !a.IsLater })
		if last := len(actions) - 1; actions[last].IsLater && (at < 0 || actions[last-min(last, 1)].IsLater) {
			at = last
		}
		actions = slices.Delete(actions, max(at, 0), max(at, 0)+1)
	}
	for _, a := range actions {
		pointer, style := " ", lipgloss.NewStyle()
		if a.IsCurrent {
			pointer, style = "▸", m.theme.strong
		} else if a.IsLater {
			style = m.theme.faint
		}
		cells := []string{style.Render(pointer + lipgloss.PlaceHorizontal(6, lipgloss.Right, m.render(stepper.RoundTime(a.Time))) + "  " + m.render(a.Text))}
		for _, answer := range a.Answers {
			cells = append(cells, m.answerText(answer))
		}
		lines = append(lines, actionRow(cells, width))
	}
	return lines
}

// actionRow draws a line of the table of actions. A text may use the room of the empty cells that follow it.
func actionRow(cells []string, width int) string {
	answerWidth := min(30, (width-36)/(len(cells)-1))
	line, column := cells[0], min(width-max(answerWidth, 10)*(len(cells)-1), 48)
	for _, cell := range cells[1:] {
		if Columns(cell) > 0 {
			line = Fit(line, column-1) + " " + cell
		}
		column += max(answerWidth, 10)
	}
	return line
}

// actionLines draws the panel of the requests and faults.
func (m *Model) actionLines(b box) []string {
	v := m.controller.Values()
	if len(v.Clusters) == 1 || len(v.Actions) == 0 || b.height < 3 {
		return m.actionTable(v.Actions, b.width, b.height)
	}
	heading := m.theme.faint.Render(actionRow([]string{"", m.render(v.Clusters[0].Title), m.render(v.Clusters[1].Title)}, b.width))
	return append([]string{heading}, m.actionTable(v.Actions, b.width, b.height-1)...)
}

// verdictLine says for each cluster what it has given up so far.
func (m *Model) verdictLine() string {
	draw := func(v stepper.Verdict) string {
		if v.Outcome == stepper.Stale || v.Outcome == stepper.Lost {
			return m.theme.violated.Render(m.render(v.Text))
		}
		return m.answerText(stepper.Answer(v))
	}
	if !m.showsClusters() {
		return draw(m.tree().Verdict())
	}
	return m.sideBySide(m.width, "│", func(c *stepper.Cluster, _ int) []string { return []string{draw(c.Verdict)} })[0]
}
