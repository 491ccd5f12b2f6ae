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
	if t.Branch().EndTime() == 0 { // No time passes in the run of a model.
		l.timeWidth = 1
	}
	lines, steps := []string{m.diagramHeading(&l)}, m.visibleSteps(b.height-1)
	if len(steps) == 0 {
		return lines
	}
	past := t.Branch().CausalPast(t.Step(), steps[0], steps[len(steps)-1])
	for _, step := range steps {
		lines = append(lines, m.diagramLine(&l, step, past[step], b.width))
	}
	return lines
}

// diagramHeading draws the names above the lanes.
func (m *Model) diagramHeading(l *laneLayout) string {
	heading := strings.Repeat(" ", l.margin())
	for _, name := range m.tree().NodeNames()[:l.nodeLanes] {
		heading += center(shortenName(name, l.laneWidth-1), l.laneWidth)
	}
	client := m.render(i18n.New("terminal.diagram.client"))
	return m.theme.strong.Render(heading + center(client, max(l.laneWidth, Columns(client)+1)))
}

// margin returns the number of columns before the first lane.
func (l *laneLayout) margin() int { return l.numberWidth + l.timeWidth + 3 }

// foldedDiagram draws the level of messages for the run that t views: the latest steps with their repetitions folded,
// and the messages in flight. It shows no later step, which might give away the answer to a question.
func (m *Model) foldedDiagram(t *stepper.Tree, width, height int) []string {
	const minLaneWidth, lanesWidth = 5, 40
	l := newLaneLayout(width, t.NodeNames(), 0)
	if l.numberWidth = 0; width < minFivePanelWidth {
		l.laneWidth = min(l.laneWidth, max(minLaneWidth, min(widestName(t.NodeNames())+1, lanesWidth/(l.nodeLanes+1))))
	}
	var inFlight []string
	linesPerRow := 1
	if m.showsClusters() { // Each of two diagrams has half of the width.
		l.timeWidth, l.laneWidth, linesPerRow = 0, min(l.laneWidth, 3+width/60), 3
		l.nodeLanes = max(1, min(len(t.NodeNames()), width/2/l.laneWidth))
	} else {
		inFlight = m.inFlightLines(&l, width, (height-1)/2)
	}
	if t.Branch().EndTime() == 0 { // No time passes in the run of a model.
		l.timeWidth = 0
	}
	var lines []string
	room := max(0, height-1-len(inFlight))
	for _, row := range slices.Backward(t.FoldedRows(room)) {
		if len(lines) < room { // The earliest row gets the lines that are left.
			lines = append(m.foldedLines(t, &l, &row, width, min(linesPerRow, room-len(lines))), lines...)
		}
	}
	return slices.Concat([]string{m.diagramHeading(&l)}, lines, inFlight)
}

// foldedLines draws a row in at most height lines. A long label continues below, beside the lines of the nodes.
func (m *Model) foldedLines(t *stepper.Tree, l *laneLayout, row *stepper.FoldedRow, width, height int) []string {
	faults, label := t.Branch().FaultsAt(row.Step), m.render(row.Label)
	cells := l.drawNodeLines(&faults)
	if row.Repeaters == nil {
		cells = l.drawLanes(&row.Row, &faults)
	}
	for _, arrow := range row.Arrows {
		if from, to := l.columnOf(arrow.From), l.columnOf(arrow.To); from != to {
			drawArrow(cells, from, to)
		}
	}
	if glyph, nodes := row.Marks(); len(row.Arrows) > 1 || row.Repeaters != nil {
		for _, node := range nodes {
			cells[l.columnOf(node)] = glyph
		}
	}
	if row.Kind == stepper.StepFsync {
		label = m.render(i18n.New("terminal.diagram.fsync"))
	}
	var lines []string
	lanes := l.prefix(t, row.Step, " ") + string(cells)
	for _, part := range wrapAtMost(l.namesBeyondLanes(t, &row.Row)+label, width-Columns(lanes), height) {
		lines = append(lines, Fit(lanes+part, width))
		lanes = strings.Repeat(" ", l.margin()) + string(l.drawNodeLines(&faults))
	}
	switch {
	case row.Repeaters != nil:
		return ApplyStyle(m.theme.faint, lines)
	case row.Step == t.Step():
		return ApplyStyle(m.theme.selected, lines)
	case row.Kind == stepper.StepFault || row.Kind == stepper.StepCrash:
		return ApplyStyle(m.theme.fault, lines)
	}
	return lines
}

// prefix draws what precedes the lanes: a pointer at the current step or else mark, the step's number and time,
// and a sign of the faults in effect.
func (l *laneLayout) prefix(t *stepper.Tree, step int, mark string) string {
	b, number, clock, sign := t.Branch(), "", "", " "
	if step == t.Step() {
		mark = "▸"
	}
	if l.numberWidth > 0 {
		number = fmt.Sprint(step)
	}
	if l.timeWidth > 1 {
		clock = strings.TrimSuffix(stepper.FormatTime(b.Time(step)), "s")
	}
	if faults := b.FaultsAt(step); len(faults.Cut) > 0 {
		sign = "╳"
	} else if faults.HasFaults() && b.Time(step) > 0 {
		sign = "▒"
	}
	return fmt.Sprintf("%s%*s%*s%s ", mark, l.numberWidth, number, l.timeWidth, clock, sign)
}

// namesBeyondLanes returns a text such as "n1→n9 " if the lanes do not show which nodes take part in a step.
func (l *laneLayout) namesBeyondLanes(t *stepper.Tree, row *stepper.Row) string {
	if int(max(row.Node, row.From)) <= l.nodeLanes {
		return ""
	}
	name := t.World().Setup().Name
	return strings.Trim(name(row.From)+"→"+name(row.Node), "→") + " "
}

// inFlightLines draws the messages that are in flight, or that the current step failed to send, as
// dotted arrows in at most height lines. Copies of one message to several nodes share a line.
func (m *Model) inFlightLines(l *laneLayout, width, height int) (lines []string) {
	s, faults := m.controller.Scene(), m.tree().Branch().FaultsAt(m.tree().Step())
	messages := slices.DeleteFunc(slices.Clone(s.Messages), func(message stepper.SceneMessage) bool {
		return message.Routine || message.EndStep == s.Step && message.SentStep < s.Step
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
		line := strings.Repeat(" ", l.margin()) + string(cells) + m.render(status)
		lines = slices.Insert(lines, at, m.theme.changed.Render(Fit(line, width)))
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
// viewing.
func (m *Model) visibleSteps(height int) []int {
	current, last := m.tree().Step(), m.tree().StepCount()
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
	row, faults, mark := t.Row(step), t.Branch().FaultsAt(step), " "
	if inCausalPast {
		mark = "•"
	}
	prefix, label := l.prefix(t, step, mark)+string(l.drawLanes(&row, &faults)), l.namesBeyondLanes(t, &row)+m.render(row.Label)
	line := prefix + Fit(label, width-Columns(prefix))
	switch {
	case step == t.Step():
		return m.theme.selected.Render(line)
	case slices.ContainsFunc(t.Violations(), func(p stepper.PropertyProgress) bool { return p.ViolatedAt == step }):
		return m.theme.violated.Render(prefix + Fit(glyphViolated+" "+label, width-Columns(prefix)))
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
		} else if strings.ContainsRune("│┊‖", cells[x]) {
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
	text = strings.TrimRight(Fit(text, min(width-1, Columns(text))), " ")
	left := max(0, (width-Columns(text))/2)
	return Fit(strings.Repeat(" ", left)+text, width)
}
