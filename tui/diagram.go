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
	widest := max(len("client"), widestName(names))
	l := laneLayout{numberWidth: len(fmt.Sprint(steps)), timeWidth: 8}
	room := width - l.numberWidth - l.timeWidth - minLabelWidth
	l.laneWidth = max(3, min(10, widest+1, room/(len(names)+1)))
	l.nodeLanes = max(1, min(len(names), room/l.laneWidth-1))
	return l
}

// widestName returns the width of the widest of the names.
func widestName(names []string) (widest int) {
	for _, name := range names {
		widest = max(widest, Columns(name))
	}
	return widest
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
	if m.isSimple { // Step numbers make way for the labels.
		l.numberWidth = 0
		if b.width < minFivePanelWidth {
			const minLaneWidth, lanesWidth = 5, 40
			l.laneWidth = min(l.laneWidth, max(minLaneWidth, min(widestName(t.NodeNames())+1, lanesWidth/(l.nodeLanes+1))))
		}
	}
	if t.Branch().EndTime() == 0 { // No time passes in the run of a model.
		l.timeWidth = 1
	}
	header := strings.Repeat(" ", l.numberWidth+l.timeWidth+3)
	for _, name := range t.NodeNames()[:l.nodeLanes] {
		header += center(shortenName(name, l.laneWidth-1), l.laneWidth)
	}
	client := m.render(i18n.New("terminal.diagram.client"))
	header += center(client, max(l.laneWidth, Columns(client)+1))
	lines := []string{m.theme.strong.Render(header)}
	var inFlight []string
	if m.isSimple {
		inFlight = m.inFlightLines(&l, b.width, (b.height-1)/2)
	}
	steps := m.visibleSteps(b.height - 1 - len(inFlight))
	if len(steps) == 0 {
		return append(lines, inFlight...)
	}
	past := t.Branch().CausalPast(t.Step(), steps[0], steps[len(steps)-1])
	for _, step := range steps {
		lines = append(lines, m.diagramLine(&l, step, past[step], b.width))
	}
	return append(lines, inFlight...)
}

// inFlightLines draws the messages that are in flight, or that the current step failed to send, as
// dotted arrows in at most height lines. Copies of one message to several nodes share a line.
func (m *Model) inFlightLines(l *laneLayout, width, height int) (lines []string) {
	s, faults := m.controller.Scene(), m.tree().Branch().FaultsAt(m.tree().Step())
	messages := slices.DeleteFunc(slices.Clone(s.Messages), func(message stepper.SceneMessage) bool {
		return message.Routine && m.hidesRoutine || message.EndStep == s.Step && message.SentStep < s.Step
	})
	slices.SortStableFunc(messages, func(a, b stepper.SceneMessage) int { return b.SentStep - a.SentStep })
	at, lastSent := 0, -1 // The newest messages get the room, and are listed last.
	for len(messages) > 0 && len(lines) < height {
		first, cells := messages[0], l.drawNodeLines(&faults)
		from, label := l.columnOf(first.From.Node), m.render(first.Label)
		messages = slices.DeleteFunc(messages, func(other stepper.SceneMessage) bool {
			isCopy := other.From == first.From && other.Label.Equal(first.Label) && (other.Item < 0) == (first.Item < 0)
			if isCopy {
				drawDottedArrow(cells, from, l.columnOf(other.To.Node))
			}
			return isCopy
		})
		if first.From.Node == 0 || first.To.Node == 0 || int(max(first.From.Node, first.To.Node)) > l.nodeLanes {
			label = s.Name(first.From) + "→" + s.Name(first.To) + " " + label
		}
		status := i18n.New("terminal.diagram.in-flight", "Label", label)
		if first.Item < 0 {
			status = i18n.New("display.label.lost", "Label", label)
		}
		if at++; first.SentStep != lastSent {
			at, lastSent = 0, first.SentStep
		}
		line := strings.Repeat(" ", l.numberWidth+l.timeWidth+3) + string(cells) + m.render(status)
		lines = slices.Insert(lines, at, m.theme.changed.Render(fit(line, width)))
	}
	return lines
}

// drawDottedArrow draws the arrow of a message in flight from cells[from] to just before cells[to].
func drawDottedArrow(cells []rune, from, to int) {
	for x := min(from, to) + 1; x < max(from, to); x++ {
		if cells[x] == ' ' {
			cells[x] = '┄'
		}
	}
	if from < to {
		cells[to-1] = '▷'
	} else if from > to {
		cells[to+1] = '◁'
	}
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

// visibleSteps returns, in ascending order, the simulation steps that get a row in a space-time
// diagram of the given height. About two thirds of them lie before the step that the user is
// viewing. In the simplified layout for lessons (m.isSimple), an unfiltered diagram shows no future
// step, which might give away the answer to a quiz question.
func (m *Model) visibleSteps(height int) []int {
	current, last := m.tree().Step(), m.tree().StepCount()
	if m.isSimple && !m.isFiltered() {
		last = current
	}
	if shown, isSubset := m.shownSteps(); isSubset {
		i, _ := slices.BinarySearch(shown, current)
		if !m.isFiltered() { // A routine step gets a row only while it is the current one.
			var found bool
			shown = slices.DeleteFunc(slices.Clone(shown[max(0, i-2*height):min(len(shown), i+2*height)]), m.tree().Branch().IsRoutine)
			if i, found = slices.BinarySearch(shown, current); !found && current > 0 {
				shown = slices.Insert(shown, i, current)
			}
		}
		end, _ := slices.BinarySearch(shown, last+1)
		first := max(0, min(i-height*2/3, end-height))
		return shown[first:min(end, first+height)]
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
	case inCausalPast && !m.isSimple:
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
	number := ""
	if l.numberWidth > 0 {
		number = fmt.Sprint(step)
	}
	prefix := fmt.Sprintf("%s%*s %*s%s %s", pointer, l.numberWidth, number, l.timeWidth-1, clock, margin, string(l.drawLanes(&row, &faults)))
	label := m.render(row.Label)
	if row.Kind == stepper.StepFsync && m.isSimple {
		label = m.render(i18n.New("terminal.diagram.fsync"))
	}
	if int(max(row.Node, row.From)) > l.nodeLanes { // The lanes do not show which nodes take part.
		name := t.World().Setup().Name
		label = strings.Trim(name(row.From)+"→"+name(row.Node), "→") + " " + label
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

// drawNodeLines draws one line of the space-time diagram without a step: the vertical line of each
// node, and any partition between neighbouring nodes.
func (l *laneLayout) drawNodeLines(faults *stepper.FaultState) []rune {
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
	return cells
}

// drawLanes draws the graphical part of one line of the space-time diagram: the lines of the nodes,
// and the step's arrow and symbol.
func (l *laneLayout) drawLanes(row *stepper.Row, faults *stepper.FaultState) []rune {
	cells := l.drawNodeLines(faults)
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
