package tui

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	tea "charm.land/bubbletea/v2"

	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/stepper"
)

// View returns the whole screen for Bubble Tea to draw. It implements tea.Model.
func (m *Model) View() tea.View {
	v := tea.NewView(strings.Join(m.Screen(), "\n"))
	v.AltScreen = true
	v.MouseMode = tea.MouseModeCellMotion
	v.WindowTitle = "quorumlab step"
	return v
}

// Screen returns the lines of the screen, which fill exactly its height and width.
func (m *Model) Screen() []string {
	switch {
	case m.tree() == nil && m.overlay != nil:
		return append(fill(m.overlay.Lines(m, m.width, m.height-1), m.width, m.height-1), Fit(m.footer(), m.width))
	case m.tree() == nil:
		return fill([]string{m.render(m.controller.Activity()) + " …"}, m.width, m.height)
	}
	m.updateLayout()
	lines := []string{m.statusLine()}
	if m.layout.hasScrubber {
		lines = append(lines, m.scrubberLine())
	}
	lines = append(lines, m.bodyLines()...)
	if m.layout.isSimple {
		lines = append(lines, m.captionBorder())
	}
	if m.layout.narrationHeight > 0 {
		lines = append(lines, fill(m.narrationLines(), m.width, m.layout.narrationHeight)...)
	}
	lines = append(lines, m.verdictLine(), m.footer())
	return fill(lines, m.width, m.height)
}

// statusLine returns the first line of the screen. It has the titles of the scenario and the run on the left, and the time
// on the right. The debugger's screen adds the step, and the hash that tells an engineer whether two states are equal.
func (m *Model) statusLine() string {
	t := m.tree()
	b := t.Branch()
	left, right := m.theme.strong.Render(m.render(t.Title())), " "+stepper.FormatTime(b.Time(t.Step()))
	if m.showsClusters() {
		right = " " + m.render(stepper.RoundTime(m.controller.Values().Time))
		if key := m.controller.Values().Key; key != "" {
			right = " " + m.theme.faint.Render(m.render(i18n.New("terminal.values.key", "Key", key))) + " " + right
		}
	} else if len(t.Runs()) > 1 {
		left += " – " + cmp.Or(b.Run.Title, b.Run.Name)
	}
	if !m.isSimple {
		hash := "········" // hashLater will compute it shortly.
		if sum, known := t.CachedHash(); known {
			hash = fmt.Sprintf("%08x", uint32(sum>>32))
		}
		right = fmt.Sprintf(" %d/%d %s  #%s", t.Step(), b.Len(), right, hash)
	}
	if b.Parent != nil && !t.IsPlayground() {
		right = " ↳ " + m.render(b.Title()) + " " + right
	}
	switch activity := m.controller.Activity(); {
	case m.playing:
		right = fmt.Sprintf(" ▶ %d/s", playbackSpeeds[m.speedIndex]) + right
	case !activity.IsZero():
		right = " … " + m.render(activity) + right
	}
	return Fit(left, m.width-Columns(right)) + right
}

// scrubberLine draws the progress bar of the run, with the current step and symbols for notable
// steps such as faults and violations.
func (m *Model) scrubberLine() string {
	t, cells := m.tree(), []rune(strings.Repeat("─", m.width))
	columnOf := func(step int) int { return min(m.width-1, step*(m.width-1)/max(1, t.StepCount())) }
	current := columnOf(t.Step())
	for i := range current {
		cells[i] = '━'
	}
	for _, landmark := range t.Landmarks() {
		cells[columnOf(landmark.Step)] = []rune(landmark.Glyph)[0]
	}
	return m.theme.faint.Render(string(cells[:current])) + m.theme.selected.Render("┃") + m.theme.faint.Render(string(cells[current+1:]))
}

// bodyLines returns the lines of the main area of the debugger's screen: its panels, or the menu or
// pop-up that covers them.
func (m *Model) bodyLines() []string {
	if m.overlay != nil {
		if lines := m.overlay.Lines(m, m.width, m.layout.bodyHeight); lines != nil {
			return fill(lines, m.width, m.layout.bodyHeight)
		}
	}
	draw := func(boxes []box) (lines []string) {
		for _, b := range boxes {
			lines = append(append(lines, m.panelBorder(b)), fill(m.panelLines(b), b.width, b.height)...)
		}
		return lines
	}
	lines, right := draw(m.layout.fullWidth), draw(m.layout.right)
	for i, left := range draw(m.layout.left) {
		lines = append(lines, left+m.theme.faint.Render("│")+right[i])
	}
	return lines
}

// panelTitle returns the title of a panel of the screen, adapted to the panel's current content.
func (m *Model) panelTitle(p panel) i18n.Message {
	switch query, steps := m.controller.Filter(); {
	case p == panelDiagram && m.showsFirstPage():
		return i18n.New("terminal.panel.first-page")
	case p == panelDiagram && m.showsLastPage():
		return i18n.New("terminal.panel.last-page")
	case p == panelDiagram && query == "" && m.showsValues():
		return i18n.New("terminal.panel.actions")
	case p == panelDiagram && query != "":
		return i18n.New("terminal.panel.filtered-diagram", "Query", query, "Count", len(steps))
	case p == panelInbox && m.inboxNode > 0:
		return i18n.New("terminal.panel.node-inbox", "Node", m.tree().NodeNames()[m.inboxNode-1])
	case p == panelChanges:
		_, title := m.controller.Baseline()
		return title
	}
	return p.title()
}

// panelBorder draws the line above a panel, with the panel's title and the digit key that focuses
// it. The line is doubled if the panel has the focus.
func (m *Model) panelBorder(b box) string {
	switch {
	case b.panel == panelNodes && m.layout.isSimple && m.showsClusters():
		return m.clusterTitles(b.width)
	case b.panel == panelDiagram && m.showsClusters():
		return m.titleRule(m.render(m.panelTitle(b.panel)), b.width)
	}
	title := fmt.Sprintf(" [%d] %s", b.panel, m.render(m.panelTitle(b.panel)))
	if b.panel == panelNodes && m.layout.isSimple {
		title += "   " + m.pictureLegend(m.controller.Scene())
	}
	title = strings.TrimRight(Fit(title, min(b.width-2, Columns(title))), " ") + " "
	rest := max(0, b.width-1-Columns(title))
	if b.panel == m.focus {
		return m.theme.holds.Render("═") + m.theme.strong.Render(title) + m.theme.holds.Render(strings.Repeat("═", rest))
	}
	return m.theme.faint.Render("─" + title + strings.Repeat("─", rest))
}

// panelLines draws the content of a panel. The caller cuts or pads the lines to the size of the box.
func (m *Model) panelLines(b box) []string {
	switch b.panel {
	case panelInbox:
		return m.inboxLines(b)
	case panelDiagram:
		page := m.pageLines(b.width)
		if b.height -= len(page); page != nil && (m.showsFirstPage() || !m.isSimple || b.height < minDiagramHeight) {
			return page
		}
		return append(fill(m.eventLines(b), b.width, b.height), page...)
	case panelInspector:
		return m.applyScroll(b, m.inspectorLines(b))
	case panelChanges:
		return m.applyScroll(b, m.changeLines(b))
	case panelHistory:
		return m.historyLines(b)
	case panelNodes:
		if m.layout.isSimple {
			return m.pictureLines(b.width, b.height)
		}
		return m.applyScroll(b, m.nodeTableLines(b))
	default:
		return m.applyScroll(b, m.verdictLines(b))
	}
}

// eventLines draws what has happened: the requests and faults at the level of values, and otherwise the messages.
func (m *Model) eventLines(b box) []string {
	switch {
	case !m.isSimple || m.isFiltered():
		return m.diagramLines(b)
	case m.showsValues():
		return m.actionLines(b)
	case m.showsClusters():
		return m.sideBySide(b.width, "│", func(c *stepper.Cluster, width int) []string { return m.foldedDiagram(c.Tree, width, b.height) })
	}
	return m.foldedDiagram(m.tree(), b.width, b.height)
}

// applyScroll returns the part of a panel's lines that begins at the panel's scroll position. It
// first clamps that position, so that the user cannot scroll past the end.
func (m *Model) applyScroll(b box, lines []string) []string {
	top := max(0, min(m.scroll[b.panel], len(lines)-b.height))
	m.scroll[b.panel] = top
	return lines[top:]
}

// checkingText returns the placeholder that the debugger shows while it is still checking whether
// the run's properties hold.
func (m *Model) checkingText() string { return m.render(i18n.New("terminal.verdicts.checking")) }

// footer returns the last line of the screen: a prompt, a status message, or the most useful keys.
func (m *Model) footer() string {
	switch _, isPrompt := m.overlay.(*prompt); {
	case !isPrompt && !m.controller.Notice.IsZero():
		return m.theme.strong.Render(m.render(m.controller.Notice))
	case m.overlay != nil:
		return m.overlay.Footer(m)
	}
	return m.keyHints()
}

// keyHint returns a key with a word for what it does.
func (m *Model) keyHint(key string, word i18n.Message) string {
	return m.theme.key.Render(key) + " " + m.render(word)
}

// usefulKeys returns the keys that this moment needs, the most useful first.
func (m *Model) usefulKeys() []string {
	t, keys := m.tree(), "n N right i X p c v b tab m"
	switch {
	case m.focus == panelInbox:
		keys = "enter x W right c p z tab"
	case m.controller.Narration().AwaitsPrediction:
		keys = "n N i"
	case m.focus == panelNodes:
		keys = "s " + keys
	case t.IsAboutTransfers():
		keys = "h r d w e z right m"
	case t.IsPlayground() && len(t.Branch().Interventions) == 0:
		keys = "p w r c d m"
	case t.IsPlayground() && len(t.Branch().FaultsAt(t.Step()).Down) > 0:
		keys = "w r c h right e d m p"
	case t.IsPlayground() && len(t.Branch().FaultsAt(t.Step()).Cut) > 0:
		keys = "w r h right d m e p c"
	case t.IsPlayground():
		keys = "w r p right e d m c"
	case m.showsValues():
		keys = "n N m i"
	case m.isSimple:
		keys = "n N right m i"
	}
	if m.isSimple && !t.IsPlayground() && t.Branch().Parent != nil {
		keys += " z"
	}
	if m.isSimple && m.controller.CanReturnToLesson() {
		keys = "l " + keys
	}
	faults := t.Branch().FaultsAt(t.Step())
	isHealable := len(faults.Cut) > 0 || t.IsAboutTransfers() && len(faults.Down) > 0
	return slices.DeleteFunc(strings.Fields(keys), func(key string) bool {
		return key == "X" && !m.controller.CanPreventFault() || key == "m" && !t.HasValues() || key == "h" && !isHealable
	})
}

// keyHints lists as many of the useful keys as fit on one line.
func (m *Model) keyHints() string {
	hint := func(key string) string {
		name := bindingOf(key).name
		switch {
		case key == "n" && m.controller.Narration().AwaitsPrediction:
			name = "reveal"
		case key == "m" && m.showsValues():
			name = "messages"
		case key == "c" && len(m.tree().Branch().FaultsAt(m.tree().Step()).Down) > 0:
			name = "restart"
		case key == "w" && m.tree().IsAboutTransfers():
			name = "transfer"
		case key == "h" && m.tree().IsAboutTransfers():
			name = "repair"
		case key == "right":
			key = "←→"
		}
		return m.keyHint(key, i18n.New("keys.footer."+name))
	}
	text, always := "", hint("?")+"  "+hint("q")
	if count := m.choiceCount(); count > 0 {
		text = m.keyHint(fmt.Sprintf("1–%d", count), i18n.New("keys.footer.predict")) + "  "
	} else if m.focus != panelDiagram { // Show the way back to the diagram.
		always = m.keyHint("2", panelDiagram.title()) + "  " + always
	}
	for _, key := range m.usefulKeys() {
		if Columns(text+hint(key)+"  "+always) > m.width {
			break
		}
		text += hint(key) + "  "
	}
	return text + always
}
