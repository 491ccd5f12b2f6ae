package tui

import (
	"fmt"
	"slices"
	"strings"

	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/scenarios/stepper"
)

// lanes is the layout of a diagram line: one lane per node and one for the clients,
// followed by what happened.
type lanes struct {
	number, time, lane int // widths
	nodes              int
}

func newLanes(width int, names []string, steps int) lanes {
	nodes, widest := len(names), len("client")
	for _, name := range names {
		widest = max(widest, Columns(name))
	}
	l := lanes{number: len(fmt.Sprint(steps)), time: 8, nodes: nodes}
	room := width - l.number - l.time - 16
	l.lane = max(3, min(10, widest+1, room/(nodes+1)))
	l.nodes = max(1, min(nodes, room/l.lane-1)) // the others have no lane: what they do is told
	return l
}

// at is the column of a node's line; node 0 stands for the clients, whose lane is also used
// for nodes without their own.
func (l *lanes) at(node protocols.NodeID) int {
	if node == 0 || int(node) > l.nodes {
		return l.nodes*l.lane + l.lane/2
	}
	return (int(node)-1)*l.lane + l.lane/2
}

// diagramLines draws the space-time diagram: one line per step, time running downward. The
// current step has a pointer; those in its causal past are bold, with a dot before them;
// future steps are faint.
func (m *Model) diagramLines(b box) []string {
	names := m.t.NodeNames()
	l := newLanes(b.width, names, m.t.StepCount())
	if m.t.Branch().EndTime() == 0 {
		l.time = 1
	}
	head := strings.Repeat(" ", l.number+l.time+3)
	for _, name := range names[:l.nodes] {
		head += center(initials(name, l.lane-1), l.lane)
	}
	head += center(m.say("client"), l.lane)
	lines := []string{m.theme.strong.Render(head)}
	steps := m.stepsShown(b.height - 1)
	if len(steps) == 0 {
		return lines
	}
	past := m.t.Branch().CausalPast(m.t.Step(), steps[0], steps[len(steps)-1])
	for _, step := range steps {
		lines = append(lines, m.diagramLine(&l, step, past[step], b.width))
	}
	return lines
}

// initials shortens a name that is too wide, and keeps its number: subscriber12 becomes sub12.
func initials(name string, width int) string {
	stem := strings.TrimRight(name, "0123456789")
	number := name[len(stem):]
	if Columns(name) <= width || number == "" || len(number) >= width {
		return name
	}
	return cut(strings.TrimSpace(stem), width-len(number)) + number
}

// stepsShown returns the steps on the screen, in ascending order: those around the current
// step, two thirds of them before it.
func (m *Model) stepsShown(height int) []int {
	at, last := m.t.Step(), m.t.StepCount()
	if m.filter != "" {
		i, _ := slices.BinarySearch(m.found, at)
		first := max(0, min(i-height*2/3, len(m.found)-height))
		return m.found[first:min(len(m.found), first+height)]
	}
	first := max(1, min(at-height*2/3, last-height+1))
	steps := make([]int, 0, height)
	for step := first; step <= last && len(steps) < height; step++ {
		steps = append(steps, step)
	}
	return steps
}

func (m *Model) diagramLine(l *lanes, step int, past bool, width int) string {
	pointer := " "
	switch {
	case step == m.t.Step():
		pointer = "▸"
	case past:
		pointer = "•"
	}
	clock, margin := "", " "
	if l.time > 1 {
		clock = strings.TrimSuffix(stepper.FormatTime(m.t.Branch().Time(step)), "s")
	}
	band := m.t.Branch().FaultsAt(step)
	if len(band.Cut) > 0 {
		margin = "╳"
	} else if band.HasFaults() && m.t.Branch().Time(step) > 0 {
		margin = "▒"
	}
	row := m.t.Row(step)
	text := fmt.Sprintf("%s%*d %*s%s %s", pointer, l.number, step, l.time-1, clock, margin, string(m.laneCells(l, &row, &band)))
	name := m.say(row.Label)
	if int(max(row.Node, row.From)) > l.nodes { // the lanes do not show who takes part
		name = m.say(row.Text)
	}
	label := fit(name, width-Columns(text))
	switch {
	case step == m.t.Step():
		return m.theme.selected.Render(text + label)
	case slices.ContainsFunc(m.t.Violations(), func(p stepper.PropertyProgress) bool { return p.ViolatedAt == step }):
		return m.theme.violated.Render(text + fit(glyphViolated+" "+name, width-Columns(text)))
	case step > m.t.Step():
		return m.theme.faint.Render(text + label)
	case past:
		return m.theme.strong.Render(text + label)
	case row.Kind == stepper.StepFault || row.Kind == stepper.StepCrash:
		return m.theme.fault.Render(text + label)
	}
	return text + label
}

// laneCells draws the lanes of one step.
func (m *Model) laneCells(l *lanes, row *stepper.Row, band *stepper.FaultState) []rune {
	cells := []rune(strings.Repeat(" ", (l.nodes+1)*l.lane))
	for i := range l.nodes {
		id := protocols.NodeID(i + 1)
		cells[l.at(id)] = '│'
		switch {
		case slices.Contains(band.Down, id):
			cells[l.at(id)] = '┊'
		case slices.Contains(band.Paused, id):
			cells[l.at(id)] = '‖'
		}
		if i > 0 && l.lane > 3 && slices.Contains(band.Cut, network.Pair{From: id - 1, To: id}) {
			cells[(l.at(id)+l.at(id-1))/2] = '╳'
		}
	}
	switch from, to := l.at(row.From), l.at(row.Node); {
	case row.Kind == stepper.StepRequest: // clients stand beside their nodes: no link is between them
		cells[to+1] = '◀'
	case row.From != 0 && row.Node == 0:
		cells[from+1] = '▶'
	case row.From != 0 && from != to:
		draw(cells, from, to)
	}
	if row.Kind != stepper.StepFault || row.Node != 0 {
		cells[l.at(row.Node)] = row.Kind.Glyph()
	}
	return cells
}

// draw draws an arrow between two columns.
func draw(cells []rune, from, to int) {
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

// center puts a text into the middle of a column.
func center(text string, width int) string {
	text = strings.TrimRight(fit(text, min(width-1, Columns(text))), " ")
	left := max(0, (width-Columns(text))/2)
	return fit(strings.Repeat(" ", left)+text, width)
}
