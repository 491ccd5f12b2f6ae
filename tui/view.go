package tui

import (
	"fmt"
	"slices"
	"strings"

	tea "charm.land/bubbletea/v2"

	"quorumlab/checker/property"
	"quorumlab/scenarios/stepper"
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
		return append(lines, fit(m.footer(), m.width))
	}
	return fill([]string{m.say(m.work) + " …"}, m.width, m.height)
}

// status is the first line: what is shown, and the current position.
func (m *Model) status() string {
	l, step := m.t.Branch(), m.t.Step()
	name := m.theme.strong.Render(m.t.Scenario.Name)
	if len(m.t.Scenario.Runs) > 1 {
		name += "/" + l.Run.Name
	}
	if l.Parent != nil {
		name += " ↳ " + m.theme.strong.Render(m.say(l.Name))
	}
	hash := "········" // in a moment: see hashLater
	if sum, known := m.t.CachedHash(); known {
		hash = fmt.Sprintf("%08x", uint32(sum>>32))
	}
	right := fmt.Sprintf(" %d/%d  %s  #%s", step, l.Len(), stepper.FormatTime(l.Time(step)), hash)
	switch {
	case m.playing:
		right = fmt.Sprintf(" ▶ %d/s", speeds[m.speed]) + right
	case m.work != "":
		right = " … " + m.say(m.work) + right
	}
	return fit(name, m.width-Columns(right)) + right
}

// scrubber shows the whole line in one row: faults, violations, questions, marks, and the
// current step.
func (m *Model) scrubber() string {
	cells := []rune(strings.Repeat("─", m.width))
	place := func(step int) int {
		return min(m.width-1, step*(m.width-1)/max(1, m.t.StepCount()))
	}
	at := place(m.t.Step())
	for i := range at {
		cells[i] = '━'
	}
	for _, l := range m.t.Landmarks() {
		cells[place(l.Step)] = l.Glyph
	}
	return m.theme.faint.Render(string(cells[:at])) + m.theme.selected.Render("┃") + m.theme.faint.Render(string(cells[at+1:]))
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
	lines, right := draw(m.layout.wide), draw(m.layout.right)
	for i, left := range draw(m.layout.left) {
		lines = append(lines, left+m.theme.faint.Render("│")+right[i])
	}
	return lines
}

// heading is the upper border of a panel: its key, its name, and what it is about.
func (m *Model) heading(b box) string {
	title := panelNames[b.panel]
	switch {
	case b.panel == panelDiagram && m.opens():
		title = "who is who"
	case b.panel == panelDiagram && m.closes():
		title = "the end"
	case b.panel == panelInbox && m.node > 0:
		title += " of " + m.t.World().Setup().Name(m.node)
	case b.panel == panelDiagram && m.filter != "":
		title = m.say(title) + fmt.Sprintf(" /%s: %d steps", m.filter, len(m.found))
	case b.panel == panelDifference:
		_, base := m.compared()
		title += " with " + base
	}
	name := fmt.Sprintf(" [%d] %s", b.panel, m.say(title))
	name = strings.TrimRight(fit(name, min(b.width-2, Columns(name))), " ") + " "
	rest := max(0, b.width-1-Columns(name))
	if b.panel == m.focus {
		return m.theme.holds.Render("═") + m.theme.strong.Render(name) + m.theme.holds.Render(strings.Repeat("═", rest))
	}
	return m.theme.faint.Render("─" + name + strings.Repeat("─", rest))
}

// panel fills a box.
func (m *Model) panel(b box) []string {
	switch b.panel {
	case panelInbox:
		return m.inboxLines(b)
	case panelDiagram:
		switch {
		case m.opens():
			return m.opening(b)
		case m.closes():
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
// the scenario's words or, if it has none, what happened. If it is too long, t shows the rest.
func (m *Model) narration() []string {
	style, text := m.theme.strong, m.toldHere()
	if reasons := m.reasons(); reasons != nil {
		style, text = m.theme.violated, reasons[0]
	}
	lines := folded(text, m.width)
	if n := m.layout.narration; len(lines) > n {
		const more = " … (t)"
		lines[n-1] = strings.TrimRight(cut(lines[n-1], m.width-Columns(more)), " ") + more
	}
	return painted(style, lines)
}

// toldHere is the text for the current step: the scenario's words or, if it has none or the user
// intervened, what happened. A question's answer appears once the user predicts or moves on.
func (m *Model) toldHere() string {
	switch cue, ok := m.t.Branch().CueAt(m.t.Step()); {
	case !ok:
		return m.say(m.t.DescribeLastStep())
	case cue.Answer == "":
		return "» " + cue.Text
	case m.asks():
		return "? " + cue.Text + m.say(" (a: predict, n: reveal)")
	case m.predictions[m.question()] != "":
		return "» " + m.say("You said: ") + m.predictions[m.question()] + ". " + m.say("In fact: ") + cue.Answer
	default:
		return "» " + m.say("In fact: ") + cue.Answer
	}
}

const beingJudged = "the run is being judged …"

// verdictLine shows the status of the properties: violated ones by name, the rest as
// counts.
func (m *Model) verdictLine() string {
	all := m.t.Properties()
	if all == nil {
		return m.theme.faint.Render(glyphOpen + " " + m.say(beingJudged))
	}
	holds, open := 0, 0
	var violated []string
	linear := ""
	for _, p := range all {
		switch p.State {
		case stepper.Holds:
			holds++
			if p.Property == property.Linearizable {
				linear = m.say("  linearizable so far")
			}
		case stepper.Violated:
			if name := glyphViolated + " " + m.say(p.Property); !slices.Contains(violated, name) {
				violated = append(violated, name)
			}
		default:
			open++
		}
	}
	var parts []string
	if holds == 1 {
		parts = append(parts, m.theme.holds.Render(m.say(glyphHolds+" 1 property holds")))
	} else if holds > 1 {
		parts = append(parts, m.theme.holds.Render(m.say(fmt.Sprintf("%s %d properties hold", glyphHolds, holds))))
	}
	if len(violated) > 0 {
		parts = append(parts, m.theme.violated.Render(m.say("violated: ")+strings.Join(violated, "  ")))
	}
	if open > 0 {
		parts = append(parts, m.theme.faint.Render(m.say(fmt.Sprintf("%s %d open", glyphOpen, open))))
	}
	text := strings.Join(parts, "  ")
	if Columns(text+linear) > m.width {
		return text
	}
	return text + linear
}

// footer is the last line: the latest message, or the keys that matter here.
func (m *Model) footer() string {
	switch typed, typing := m.overlay.(*prompt); {
	case typing:
		typed.input.SetWidth(max(1, m.width-Columns(typed.input.Prompt)-1))
		return typed.input.View()
	case m.message != "":
		return m.theme.strong.Render(m.say(m.message))
	case m.overlay != nil:
		return m.theme.faint.Render(m.say(m.overlay.hint()))
	}
	keys := "n N l i X P c v b tab"
	switch {
	case m.focus == panelInbox:
		keys = "enter x w l c P z tab"
	case m.asks():
		keys = "a " + keys
	case m.focus == panelNodes:
		keys = "s " + keys
	}
	if _, _, fault := m.t.Branch().PreventLastFault(m.t.Step()); fault == 0 {
		keys = strings.Replace(keys, "X", "", 1)
	}
	hint := func(key string) string { return m.theme.key.Render(key) + " " + m.say(bindingOf(key).foot) }
	text, last := "", hint("?")+"  "+hint("q")
	if m.focus != panelDiagram { // the way back
		last = m.theme.key.Render("2") + " " + m.say(panelNames[panelDiagram]) + "  " + last
	}
	for key := range strings.FieldsSeq(keys) {
		if Columns(text+hint(key)+"  "+last) > m.width {
			break
		}
		text += hint(key) + "  "
	}
	return text + last
}
