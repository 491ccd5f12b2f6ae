package tui

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"charm.land/lipgloss/v2"

	"quorumlab/protocols/codec"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/stepper"
)

// inboxLines lists the pending events, with a cross before those that cannot happen now. If the
// panel has the focus and enough room, its last lines explain the selected item.
func (m *Model) inboxLines(b box) []string {
	items := m.visibleInbox()
	if len(items) == 0 {
		return []string{m.render(i18n.New("terminal.inbox.empty"))}
	}
	m.selectedItem = max(0, min(m.selectedItem, len(items)-1))
	detailHeight := 0
	if b.height > 8 && m.focus == panelInbox {
		detailHeight = 3
	}
	listHeight, now := b.height-detailHeight, m.tree().Branch().Time(m.tree().Step())
	first := max(0, min(m.selectedItem-listHeight/2, len(items)-listHeight))
	var lines []string
	for i := first; i < len(items) && len(lines) < listHeight; i++ {
		item := &items[i]
		_, refusal := item.Intervention(stepper.Deliver)
		wait := strings.TrimRight(" "+m.render(item.DescribeWait(now)), " ")
		text := Fit(item.Kind.Glyph()+" "+m.itemLabel(item), b.width-2-Columns(wait)) + wait
		lines = append(lines, m.ListLine(text, i == m.selectedItem && m.focus == panelInbox, !refusal.IsZero() && item.Kind != stepper.ItemPlanned, b.width))
	}
	if detailHeight == 0 {
		return lines
	}
	item := &items[m.selectedItem]
	detail := m.render(i18n.First(item.Detail, item.Label))
	if _, refusal := item.Intervention(stepper.Deliver); !refusal.IsZero() {
		detail = "× " + m.render(refusal)
	}
	return append(fill(lines, b.width, listHeight), fill(m.wrapMessages(b.width, nameAndText(item.Kind.Describe(), detail)), b.width, detailHeight)...)
}

// nameAndText returns the message "name: text".
func nameAndText(name i18n.Message, text string) i18n.Message {
	return i18n.New("terminal.name-and-text", "Name", name, "Text", text)
}

// itemLabel returns the short name of a pending event, preceded by its sender and the node at which
// it would happen: "n1→n2 Ack".
func (m *Model) itemLabel(item *stepper.InboxItem) string {
	name := m.tree().World().Setup().Name
	return strings.TrimPrefix(strings.TrimPrefix(name(item.From)+"→"+name(item.Node), "→")+" "+m.render(item.Label), " ")
}

// wrapMessages renders each message as a paragraph of the given width. An empty message becomes an empty line.
func (m *Model) wrapMessages(width int, messages ...i18n.Message) (lines []string) {
	for _, message := range messages {
		lines = append(lines, WrapStyled(m.render(message), width)...)
	}
	return lines
}

// inspectorLines draws the debugger's panel of details. It describes in full the pending event,
// such as a message in flight, that the user has selected. Without a selection, it describes the
// step that was executed last.
func (m *Model) inspectorLines(b box) []string {
	if item := m.selection(); item != nil {
		return m.itemDetailLines(b, item)
	}
	paragraphs, content := m.tree().InspectLastStep()
	if paragraphs == nil {
		return m.wrapMessages(b.width, i18n.New("terminal.inspector.start"))
	}
	for _, part := range content {
		paragraphs = append(paragraphs, i18n.Message{}, part)
	}
	return m.wrapMessages(b.width, paragraphs...)
}

// itemDetailLines draws the details of a pending event, such as a message in flight: when it will
// happen, what the user can do with it, and its content.
func (m *Model) itemDetailLines(b box, item *stepper.InboxItem) []string {
	when := i18n.New("terminal.inspector.not-soon")
	if item.NextStep > 0 {
		when = i18n.New("terminal.inspector.happens-at", "Step", i18n.Step(item.NextStep), "Time", stepper.FormatTime(item.At))
	}
	lines := m.wrapMessages(b.width, nameAndText(item.Kind.Describe(), m.itemLabel(item)), when)
	for _, command := range stepper.ItemCommands() {
		key, name := keyOfCommand[command], i18n.New("terminal.item-command."+string(command))
		if _, refusal := item.Intervention(command); refusal.IsZero() {
			lines = append(lines, fmt.Sprintf("  %-5s %s", key, m.render(name)))
		} else {
			text := fmt.Sprintf(" ×%-5s %s", key, m.render(nameAndText(name, m.render(refusal))))
			lines = append(lines, ApplyStyle(m.theme.faint, WrapIndented(text, b.width, 8))...)
		}
	}
	return append(lines, m.wrapMessages(b.width, i18n.Message{}, item.Detail)...)
}

// verdictLines draws the debugger's list of the properties being checked, such as linearizability:
// first the violated ones, then the undecided ones, then those that hold. b is the area of the
// screen to fill.
func (m *Model) verdictLines(b box) (lines []string) {
	properties := m.tree().Properties()
	if properties == nil {
		return []string{m.checkingText()}
	}
	styles := []lipgloss.Style{m.theme.violated, m.theme.faint, m.theme.holds}
	for i, state := range []stepper.PropertyState{stepper.Violated, stepper.Open, stepper.Holds} {
		for _, p := range properties {
			if p.State == state {
				lines = append(lines, ApplyStyle(styles[i], m.wrapMessages(b.width, p.Line()))...)
			}
		}
	}
	return lines
}

// historyLines draws the clients' latest operations as bars from invocation to return, each with
// a dot at its linearization point. An operation that violates a property has a cross instead.
func (m *Model) historyLines(b box) (lines []string) {
	branch, step := m.tree().Branch(), m.tree().Step()
	if branch.Result() == nil {
		return []string{m.checkingText()}
	}
	operations := branch.Operations(step, b.height)
	if len(operations) == 0 {
		return []string{m.render(i18n.New("terminal.history.empty"))}
	}
	labelWidth := max(12, b.width*2/5)
	barWidth := max(4, b.width-labelWidth-1)
	first := slices.MinFunc(operations, func(a, b stepper.Operation) int { return a.Invoke - b.Invoke }).Invoke
	columnOf := func(s int) int { return (s - first) * (barWidth - 1) / max(1, step-first) }
	for _, o := range operations {
		bar, label := operationBar(&o, columnOf(o.Invoke), columnOf(cmp.Or(o.Return, step))), o.Client+" "+m.render(o.Request)
		if column := columnOf(o.Point); o.Point >= o.Invoke && column < len(bar) {
			bar[column] = '●'
		}
		if !o.Response.IsZero() {
			label += " → " + m.render(o.Response)
		}
		if o.Violates != "" {
			lines = append(lines, m.theme.violated.Render(Fit(glyphViolated+" "+label, labelWidth)+" "+string(bar)))
		} else {
			lines = append(lines, Fit("  "+label, labelWidth)+" "+m.theme.changed.Render(string(bar)))
		}
	}
	return lines
}

// operationBar draws the client operation o as a horizontal bar from screen column startColumn to
// endColumn. The bar's last character shows whether the operation succeeded, failed, has an unknown
// outcome or is still pending.
func operationBar(o *stepper.Operation, startColumn, endColumn int) []rune {
	line, end := "─", '┤'
	switch {
	case o.Return == 0:
		line, end = "┄", '…'
	case o.Failed:
		end = '✗'
	case o.Unknown:
		line, end = "┄", '?'
	}
	bar := []rune(strings.Repeat(" ", startColumn) + "├" + strings.Repeat(line, endColumn-startColumn))
	bar[endColumn] = end
	return bar
}

// changeLines lists the fields of the cluster's state that differ from the previous step, or from
// the bookmark or run that the user chose for comparison.
func (m *Model) changeLines(b box) (lines []string) {
	if baseline, _ := m.controller.Baseline(); baseline.Step < 0 {
		return m.wrapMessages(b.width, i18n.New("terminal.changes.start"))
	}
	styles := map[codec.Kind]lipgloss.Style{codec.Added: m.theme.holds, codec.Removed: m.theme.fault, codec.Changed: m.theme.changed}
	for _, c := range m.controller.Changes() {
		if len(lines) > m.scroll[b.panel]+b.height { // The remaining changes are below the panel.
			break
		}
		lines = append(lines, ApplyStyle(styles[c.Kind], WrapIndented(stepper.FormatChange(c), b.width, 2))...)
	}
	if lines == nil {
		return []string{m.render(i18n.New("terminal.changes.none"))}
	}
	return lines
}
