package tui

import (
	"fmt"
	"slices"
	"strings"

	tea "charm.land/bubbletea/v2"

	"quorumlab/scenarios"
	"quorumlab/scenarios/timeline"
)

// View implements tea.Model.
func (m *Model) View() tea.View {
	v := tea.NewView(strings.Join(m.Screen(), "\n"))
	v.AltScreen = true
	v.MouseMode = tea.MouseModeCellMotion
	v.WindowTitle = "quorumlab step"
	return v
}

// Screen returns the lines of the screen, filling exactly its height and width.
func (m *Model) Screen() []string {
	if m.t == nil {
		return m.blank()
	}
	m.divide()
	lines := []string{m.status()}
	if m.layout.scrubber {
		lines = append(lines, m.scrubber())
	}
	lines = append(lines, m.body()...)
	if m.layout.narration > 0 {
		lines = append(lines, fill(m.narration(), m.width, m.layout.narration)...)
	}
	lines = append(lines, m.verdictLine(), m.footer())
	return fill(lines, m.width, m.height)
}

// blank is the screen while there is no timeline yet.
func (m *Model) blank() []string {
	if m.overlay != nil {
		lines := fill(m.overlay.lines(m, m.width, m.height-1), m.width, m.height-1)
		return append(lines, fit(m.theme.faint.Render(m.say(m.overlay.hint())), m.width))
	}
	return fill([]string{m.say(m.work.what) + " …"}, m.width, m.height)
}

// status is the first line: what is shown, and the current position.
func (m *Model) status() string {
	l, step := m.t.Line(), m.t.Step()
	name := m.theme.title.Render(m.t.Scenario.Name)
	if len(m.t.Scenario.Runs) > 1 {
		name += "/" + l.Run.Name
	}
	if l.Parent != nil {
		name += " ⑂ " + m.theme.strong.Render(m.say(l.Name))
	}
	hash := "········" // in a moment: see hashLater
	if sum, known := m.t.Hashed(); known {
		hash = fmt.Sprintf("%08x", uint32(sum>>32))
	}
	return m.statusLine(name, fmt.Sprintf(" %d/%d  %s  #%s", step, l.Len(), timeline.Seconds(l.Time(step)), hash))
}

// statusLine adds the current activity to the first line.
func (m *Model) statusLine(name, right string) string {
	switch {
	case m.playing:
		right = fmt.Sprintf(" ▶ %d/s", speeds[m.speed]) + right
	case m.work.what != "":
		right = " … " + m.say(m.work.what) + right
	}
	return fit(name, m.width-Columns(right)) + right
}

// scrubber shows the whole line in one row: faults, violations, questions, marks, and the
// current step.
func (m *Model) scrubber() string {
	cells := []rune(strings.Repeat("─", m.width))
	place := func(step int) int {
		return min(m.width-1, step*(m.width-1)/max(1, m.t.Last()))
	}
	at := place(m.t.Step())
	for i := range at {
		cells[i] = '━'
	}
	for _, l := range m.t.Landmarks() {
		cells[place(l.Step)] = l.Glyph
	}
	return m.theme.frame.Render(string(cells[:at])) + m.theme.selected.Render("┃") + m.theme.frame.Render(string(cells[at+1:]))
}

// body draws the panels, or what lies over them.
func (m *Model) body() []string {
	if _, typing := m.overlay.(*prompt); m.overlay != nil && !typing {
		return fill(m.overlay.lines(m, m.width, m.layout.body), m.width, m.layout.body)
	}
	draw := func(boxes []box) (lines []string) {
		for _, b := range boxes {
			lines = append(append(lines, m.heading(b)), fill(m.panel(b), b.width, b.height)...)
		}
		return lines
	}
	blocks := make([][]string, len(m.layout.columns))
	for i, column := range m.layout.columns {
		blocks[i] = draw(column)
	}
	return append(draw(m.layout.nodes), beside(m.theme.frame.Render("│"), blocks...)...)
}

// heading is the upper border of a panel: its number, its name, and what it is about.
func (m *Model) heading(b box) string {
	title, name := panelNames[b.panel], ""
	switch {
	case b.panel == panelDiagram && m.opens():
		title = "who is who"
	case b.panel == panelDiagram && m.t.Step() == m.t.Last() && m.filter == "":
		title = "the end"
	case b.panel == panelInbox && m.node > 0:
		name += "of " + m.t.Nodes()[m.node-1] + " "
	case b.panel == panelDiagram && m.filter != "":
		name += fmt.Sprintf("/%s: %d steps ", m.filter, len(m.found))
	case b.panel == panelDifference:
		name += "with " + m.baseText() + " "
	}
	name = fmt.Sprintf(" %d %s %s", b.panel, m.say(title), m.say(name))
	lead := "─"
	style := m.theme.frame
	if b.panel == m.focus {
		lead, style = "═", m.theme.focus
	}
	name = strings.TrimRight(fit(name, min(b.width-2, Columns(name))), " ") + " "
	rest := max(0, b.width-1-Columns(name))
	if b.panel == m.focus {
		return style.Render(lead) + m.theme.strong.Render(name) + style.Render(strings.Repeat(lead, rest))
	}
	return style.Render(lead + name + strings.Repeat(lead, rest))
}

// panel fills a box.
func (m *Model) panel(b box) []string {
	switch b.panel {
	case panelInbox:
		return m.inboxLines(b)
	case panelDiagram:
		switch {
		case m.opens():
			return m.opening(b.width)
		case m.t.Step() == m.t.Last() && m.filter == "":
			return m.closing(b.width)
		}
		return m.diagramLines(b)
	case panelInspector:
		return m.scrolled(b, m.inspectorLines(b))
	case panelDifference:
		return m.scrolled(b, m.differenceLines(b))
	case panelHistory:
		return m.historyLines(b)
	case panelNodes:
		return m.scrolled(b, m.nodeLines(b))
	default:
		return m.scrolled(b, m.verdictLines(b))
	}
}

// scrolled returns the lines of a panel from its scroll position on.
func (m *Model) scrolled(b box, lines []string) []string {
	top := max(0, min(m.scroll[b.panel], len(lines)-b.height))
	m.scroll[b.panel] = top
	return lines[top:]
}

// narration is the text shown at the current step: first a violation and its reason, then
// the scenario's words or, if it has none, what happened.
func (m *Model) narration() []string {
	if v := m.reason(); v != nil {
		return m.narrationLines(m.theme.violated, m.say(v.Line()))
	}
	return m.narrationLines(m.theme.strong, m.toldHere())
}

// toldHere is the text for the current step: the scenario's words or, if it has none or the user
// intervened, what happened. A question's answer appears once the user predicts or moves on.
func (m *Model) toldHere() string {
	l, step := m.t.Line(), m.t.Step()
	cue, ok := l.CueAt(step)
	switch {
	case !ok && step > 0:
		return m.say(m.t.Row(step).Text)
	case !ok:
		return ""
	case cue.Answer == "":
		return "» " + cue.Text
	}
	prediction, predicted := m.quiz.Predicted(l, cue)
	switch {
	case prediction != "":
		prediction = m.say("You said: ") + prediction + ". "
	case !predicted && step == cue.Step:
		return "? " + cue.Text + m.say(" (a: predict, n: reveal)")
	}
	return "» " + prediction + m.say("In fact: ") + cue.Answer
}

// narrationLines wraps a text into the lines available for it; t shows the rest.
func (m *Model) narrationLines(style interface{ Render(...string) string }, text string) []string {
	lines := folded(text, m.width)
	if n := m.layout.narration; len(lines) > n {
		more := " … (t)"
		lines = lines[:n]
		lines[n-1] = strings.TrimRight(cut(lines[n-1], m.width-Columns(more)), " ") + more
	}
	for i := range lines {
		lines[i] = style.Render(lines[i])
	}
	return lines
}

const beingJudged = "the run is being judged …"

// verdictLine shows the status of the properties: violated ones by name, the rest as
// counts.
func (m *Model) verdictLine() string {
	all := m.t.Properties()
	if all == nil {
		return fit(m.theme.open.Render(m.say(glyphOpen+" "+beingJudged)), m.width)
	}
	holds, open := 0, 0
	var violated []string
	linear := ""
	for _, p := range all {
		switch p.State {
		case timeline.Holds:
			holds++
			if p.Property == scenarios.Linearizable {
				linear = m.say("  linearizable so far")
			}
		case timeline.Violated:
			if name := glyphViolated + " " + m.say(p.Property); !slices.Contains(violated, name) {
				violated = append(violated, name)
			}
		default:
			open++
		}
	}
	text := m.theme.holds.Render(m.say(fmt.Sprintf("%s %d hold", glyphHolds, holds)))
	if len(violated) > 0 {
		text += "  " + m.theme.violated.Render(m.say("violated: ")+strings.Join(violated, "  "))
	}
	if open > 0 {
		text += "  " + m.theme.open.Render(m.say(fmt.Sprintf("%s %d open", glyphOpen, open)))
	}
	return fit(text+linear, m.width)
}

// hintOf shows a key and what it does, in a word.
func (m *Model) hintOf(a act) string {
	b := bindingOf(a)
	return m.theme.key.Render(strings.Fields(b.show)[0]) + " " + m.say(b.foot)
}

// footer is the last line: the latest message, or the keys that matter here.
func (m *Model) footer() string {
	switch o := m.overlay.(type) {
	case *prompt:
		o.input.SetWidth(max(1, m.width-Columns(o.input.Prompt)-1))
		return fit(o.input.View(), m.width)
	case nil:
	default:
		if m.message == "" {
			return fit(m.theme.faint.Render(m.say(o.hint())), m.width)
		}
	}
	if m.message != "" {
		return fit(m.theme.strong.Render(m.say(m.message)), m.width)
	}
	text, last := "", m.hintOf(actHelp)+"  "+m.hintOf(actLeave)
	hints := footers[m.focus == panelInbox]
	switch {
	case m.asks():
		hints = append([]act{actPredict}, hints...)
	case m.focus == panelNodes:
		hints = append([]act{actState}, hints...)
	}
	for _, a := range hints {
		one := m.hintOf(a) + "  "
		if Columns(text+one+last) > m.width {
			break
		}
		text += one
	}
	return fit(text+last, m.width)
}
