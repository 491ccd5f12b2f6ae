package tui

import (
	"fmt"
	"slices"
	"strings"

	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/stepper"
)

// laneLayout gives the widths of the parts of a line in the space-time diagram: the number of the
// step, its time, and a lane (a column with a vertical line) for each node and one for the clients.
type laneLayout struct {
	numberWidth, timeWidth, laneWidth int
	// nodeLanes is the number of nodes that have a lane. On a narrow screen the other nodes share
	// the clients' lane.
	nodeLanes int
}

// newLaneLayout returns the column widths for a space-time diagram of the given total width, for
// the named nodes and a run with the given number of steps.
func newLaneLayout(width int, names []string, steps int) laneLayout {
	const minLabelWidth = 16
	widest := len("client")
	for _, name := range names {
		widest = max(widest, Columns(name))
	}
	l := laneLayout{numberWidth: len(fmt.Sprint(steps)), timeWidth: 8}
	room := width - l.numberWidth - l.timeWidth - minLabelWidth
	l.laneWidth = max(3, min(10, widest+1, room/(len(names)+1)))
	l.nodeLanes = max(1, min(len(names), room/l.laneWidth-1))
	return l
}

// columnOf returns the screen column of a node's vertical line in the space-time diagram, counted
// from the start of the first node's lane. For node 0, and for a node that does not fit on the
// screen, it returns the column of the clients' line.
func (l *laneLayout) columnOf(node protocols.NodeID) int {
	if node == 0 || int(node) > l.nodeLanes {
		return l.nodeLanes*l.laneWidth + l.laneWidth/2
	}
	return (int(node)-1)*l.laneWidth + l.laneWidth/2
}

// diagramLines draws the space-time diagram, with one line for each step and time running
// downward. The current step has a pointer, the steps in its causal past are bold and have a dot,
// and future steps are faint.
func (m *Model) diagramLines(b box) []string {
	t := m.tree()
	l := newLaneLayout(b.width, t.NodeNames(), t.StepCount())
	if t.Branch().EndTime() == 0 { // No time passes in the run of a model.
		l.timeWidth = 1
	}
	header := strings.Repeat(" ", l.numberWidth+l.timeWidth+3)
	for _, name := range t.NodeNames()[:l.nodeLanes] {
		header += center(shortenName(name, l.laneWidth-1), l.laneWidth)
	}
	header += center(m.render(i18n.New("terminal.diagram.client")), l.laneWidth)
	lines := []string{m.theme.strong.Render(header)}
	steps := m.visibleSteps(b.height - 1)
	if len(steps) == 0 {
		return lines
	}
	past := t.Branch().CausalPast(t.Step(), steps[0], steps[len(steps)-1])
	for _, step := range steps {
		lines = append(lines, m.diagramLine(&l, step, past[step], b.width))
	}
	return lines
}

// shortenName shortens a node's name to the given width if necessary, but keeps its trailing
// number: subscriber12 becomes sub12.
func shortenName(name string, width int) string {
	stem := strings.TrimRight(name, "0123456789")
	number := name[len(stem):]
	if Columns(name) <= width || number == "" || len(number) >= width {
		return name
	}
	return truncate(strings.TrimSpace(stem), width-len(number)) + number
}

// visibleSteps returns the steps that a diagram of the given height shows, in ascending order. Two
// thirds of them lie before the current step. Steps that do not match the user's search filter are
// left out.
func (m *Model) visibleSteps(height int) []int {
	current, last := m.tree().Step(), m.tree().StepCount()
	if query, matches := m.controller.Filter(); query != "" {
		i, _ := slices.BinarySearch(matches, current)
		first := max(0, min(i-height*2/3, len(matches)-height))
		return matches[first:min(len(matches), first+height)]
	}
	first := max(1, min(current-height*2/3, last-height+1))
	steps := make([]int, 0, height)
	for step := first; step <= last && len(steps) < height; step++ {
		steps = append(steps, step)
	}
	return steps
}

// diagramLine draws one step of the run as a line of the space-time diagram. inCausalPast says
// whether that step happened before the one that the user is viewing, in Lamport's sense.
func (m *Model) diagramLine(l *laneLayout, step int, inCausalPast bool, width int) string {
	t := m.tree()
	b, row := t.Branch(), t.Row(step)
	pointer, clock, margin := " ", "", " "
	switch {
	case step == t.Step():
		pointer = "▸"
	case inCausalPast:
		pointer = "•"
	}
	if l.timeWidth > 1 {
		clock = strings.TrimSuffix(stepper.FormatTime(b.Time(step)), "s")
	}
	faults := b.FaultsAt(step)
	if len(faults.Cut) > 0 {
		margin = "╳"
	} else if faults.HasFaults() && b.Time(step) > 0 {
		margin = "▒"
	}
	prefix := fmt.Sprintf("%s%*d %*s%s %s", pointer, l.numberWidth, step, l.timeWidth-1, clock, margin, string(l.drawLanes(&row, &faults)))
	label := m.render(row.Label)
	if int(max(row.Node, row.From)) > l.nodeLanes { // The lanes do not show which nodes take part.
		label = m.render(row.Text)
	}
	line := prefix + fit(label, width-Columns(prefix))
	switch {
	case step == t.Step():
		return m.theme.selected.Render(line)
	case slices.ContainsFunc(t.Violations(), func(p stepper.PropertyProgress) bool { return p.ViolatedAt == step }):
		return m.theme.violated.Render(prefix + fit(glyphViolated+" "+label, width-Columns(prefix)))
	case step > t.Step():
		return m.theme.faint.Render(line)
	case inCausalPast:
		return m.theme.strong.Render(line)
	case row.Kind == stepper.StepFault || row.Kind == stepper.StepCrash:
		return m.theme.fault.Render(line)
	}
	return line
}

// drawLanes draws the graphical part of one line of the space-time diagram: the vertical line of
// each node, any partition between neighbouring nodes, and the step's arrow and symbol.
func (l *laneLayout) drawLanes(row *stepper.Row, faults *stepper.FaultState) []rune {
	cells := []rune(strings.Repeat(" ", (l.nodeLanes+1)*l.laneWidth))
	for i := range l.nodeLanes {
		id := protocols.NodeID(i + 1)
		cells[l.columnOf(id)] = '│'
		switch {
		case slices.Contains(faults.Down, id):
			cells[l.columnOf(id)] = '┊'
		case slices.Contains(faults.Paused, id):
			cells[l.columnOf(id)] = '‖'
		}
		if i > 0 && l.laneWidth > 3 && slices.Contains(faults.Cut, network.Pair{From: id - 1, To: id}) {
			cells[(l.columnOf(id)+l.columnOf(id-1))/2] = '╳'
		}
	}
	switch from, to := l.columnOf(row.From), l.columnOf(row.Node); {
	case row.Kind == stepper.StepRequest: // A client is beside its node, so its requests cross no link.
		cells[to+1] = '◀'
	case row.From != 0 && row.Node == 0:
		cells[from+1] = '▶'
	case row.From != 0 && from != to:
		drawArrow(cells, from, to)
	}
	if row.Kind != stepper.StepFault || row.Node != 0 {
		cells[l.columnOf(row.Node)] = row.Kind.Glyph()
	}
	return cells
}

// drawArrow draws a horizontal arrow from cells[from] to cells[to], where cells holds the
// characters of one screen line.
func drawArrow(cells []rune, from, to int) {
	for x := min(from, to) + 1; x < max(from, to); x++ {
		if cells[x] == ' ' {
			cells[x] = '─'
		} else if cells[x] != '╳' {
			cells[x] = '┼'
		}
	}
	if from < to {
		cells[to-1], cells[from] = '▶', '├'
	} else {
		cells[to+1], cells[from] = '◀', '┤'
	}
}

// center returns text in the middle of a field of the given width.
func center(text string, width int) string {
	text = strings.TrimRight(fit(text, min(width-1, Columns(text))), " ")
	left := max(0, (width-Columns(text))/2)
	return fit(strings.Repeat(" ", left)+text, width)
}
