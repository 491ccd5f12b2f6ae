package tui

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"charm.land/lipgloss/v2"

	"quorumlab/protocols/codec"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/stepper"
	"quorumlab/sim/narrate"
	"quorumlab/sim/render"
)

// inboxLines lists what may happen next. What cannot happen now has a cross; the
// last lines say why, or what is in the selected item.
func (m *Model) inboxLines(b box) []string {
	items := m.inbox()
	if len(items) == 0 {
		return []string{m.say("no events are pending")}
	}
	m.selected = max(0, min(m.selected, len(items)-1))
	foot := 0
	if b.height > 8 && m.focus == panelInbox {
		foot = 3
	}
	rows := b.height - foot
	first := max(0, min(m.selected-rows/2, len(items)-rows))
	var lines []string
	for i := first; i < len(items) && len(lines) < rows; i++ {
		_, why := items[i].Intervention(stepper.Deliver)
		when := strings.TrimRight(" "+m.say(items[i].In(m.t.Branch().Time(m.t.Step()))), " ")
		text := fit(items[i].Kind.Glyph()+" "+m.itemText(&items[i]), b.width-2-Columns(when)) + when
		lines = append(lines, m.line(text, i == m.selected && m.focus == panelInbox, why != "" && items[i].Kind != stepper.ItemPlanned, b.width))
	}
	if foot == 0 {
		return lines
	}
	lines = fill(lines, b.width, rows)
	item := &items[m.selected]
	about := cmp.Or(item.Detail, item.Label)
	if _, why := item.Intervention(stepper.Deliver); why != "" {
		about = "× " + m.say(why)
	}
	return append(lines, fill(folded(m.say(string(item.Kind))+": "+m.say(about), b.width), b.width, foot)...)
}

// itemText names an item, after its source and destination.
func (m *Model) itemText(i *stepper.InboxItem) string {
	name := m.t.World().Setup().Name
	return strings.TrimPrefix(strings.TrimPrefix(name(i.From)+"→"+name(i.Node), "→")+" "+m.say(i.Label), " ")
}

// inspectorLines shows the step that led here, or the selected item of the inbox,
// with all that is in it.
func (m *Model) inspectorLines(b box) []string {
	if m.focus == panelInbox && len(m.inbox()) > m.selected {
		return m.itemLines(b, &m.inbox()[m.selected])
	}
	made := m.t.LastStep()
	if made == nil {
		return folded(m.say("This is the start: nothing has happened yet. l takes a step."), b.width)
	}
	l, row, whole := m.t.Branch(), m.t.Row(m.t.Step()), narrate.Of(m.t.World().Setup())
	texts := []string{fmt.Sprintf("step %d at %s: %s", row.Step, stepper.FormatTime(l.Time(row.Step)), m.say(row.Label))}
	if row.From != 0 && row.Node != 0 {
		texts = append(texts, fmt.Sprintf("from %s to %s", whole.NodeName(row.From), whole.NodeName(row.Node)))
	}
	if row.Cause > 0 {
		sent := l.Time(row.Cause)
		texts = append(texts, fmt.Sprintf("caused by step %d at %s, %v earlier", row.Cause, stepper.FormatTime(sent), (l.Time(row.Step)-sent).Round(time.Microsecond)))
	}
	if made.Node != 0 {
		texts = append(texts, fmt.Sprintf("%s's clock: %s (%+v off)", whole.NodeName(made.Node), stepper.FormatTime(made.Clock), (made.Clock-made.Time).Round(time.Microsecond)))
	}
	whole.MaxValueLength = 0
	for _, said := range append([]i18n.Message{whole.Event(made)}, whole.Effects(made.Effects)...) {
		text := render.English(said)
		texts = append(texts, "", text)
	}
	return m.paragraphs(texts, b.width)
}

// paragraphs translates and wraps texts.
func (m *Model) paragraphs(texts []string, width int) (lines []string) {
	for _, text := range texts {
		lines = append(lines, folded(m.say(text), width)...)
	}
	return lines
}

// itemLines shows an item of the inbox, and what can be done with it.
func (m *Model) itemLines(b box, i *stepper.InboxItem) []string {
	when := "does not happen in the next steps"
	if i.NextStep > 0 {
		when = fmt.Sprintf("happens at step %d, at %s", i.NextStep, stepper.FormatTime(i.At))
	}
	lines := m.paragraphs([]string{m.say(string(i.Kind)) + ": " + m.itemText(i), when}, b.width)
	for k, verb := range stepper.Actions() {
		if _, why := i.Intervention(verb); why != "" {
			lines = append(lines, painted(m.theme.faint, hanging(fmt.Sprintf(" ×%-5s %s: %s", verbKeys[k], m.say(string(verb)), m.say(why)), b.width, 8))...)
		} else {
			lines = append(lines, fmt.Sprintf("  %-5s %s", verbKeys[k], m.say(string(verb))))
		}
	}
	return append(lines, m.paragraphs([]string{"", i.Detail}, b.width)...)
}

// verdictLines lists all properties, with reasons.
func (m *Model) verdictLines(b box) []string {
	all := m.t.Properties()
	if all == nil {
		return []string{m.say(beingJudged)}
	}
	var lines []string
	order := []stepper.PropertyState{stepper.Violated, stepper.Open, stepper.Holds}
	slices.SortStableFunc(all, func(a, b stepper.PropertyProgress) int {
		return slices.Index(order, a.State) - slices.Index(order, b.State)
	})
	styles := []lipgloss.Style{m.theme.violated, m.theme.faint, m.theme.holds}
	for _, p := range all {
		lines = append(lines, painted(styles[slices.Index(order, p.State)], folded(m.say(p.Line()), b.width))...)
	}
	return lines
}

// historyLines shows the clients' operations as bars from step to step, each with a dot where
// it may have taken effect (its linearization point); the one that breaks a property
// has a cross, and no dot.
func (m *Model) historyLines(b box) []string {
	l, step := m.t.Branch(), m.t.Step()
	if l.Result() == nil {
		return []string{m.say(beingJudged)}
	}
	ops := l.Operations(step, b.height)
	if len(ops) == 0 {
		return []string{m.say("no client has sent a request yet")}
	}
	name := max(12, b.width*2/5)
	width, first := max(4, b.width-name-1), slices.MinFunc(ops, func(a, b stepper.Operation) int { return a.Invoke - b.Invoke }).Invoke
	place := func(at int) int { return (at - first) * (width - 1) / max(1, step-first) }
	var lines []string
	for _, o := range ops {
		bar, text := operationBar(&o, place(o.Invoke), place(cmp.Or(o.Return, step))), o.Client+" "+m.say(o.Text)
		if at := place(o.Point); o.Point >= o.Invoke && at < len(bar) {
			bar[at] = '●'
		}
		if o.Outcome != "" {
			text += " → " + m.say(o.Outcome)
		}
		if o.Violates != "" {
			lines = append(lines, m.theme.violated.Render(fit(glyphViolated+" "+text, name)+" "+string(bar)))
		} else {
			lines = append(lines, fit("  "+text, name)+" "+m.theme.changed.Render(string(bar)))
		}
	}
	return lines
}

// operationBar draws an operation from one column to another.
func operationBar(o *stepper.Operation, from, to int) []rune {
	line, end := "─", '┤'
	switch {
	case o.Outcome == "":
		line, end = "┄", '…'
	case o.Failed:
		end = '✗'
	case o.Unknown:
		line, end = "┄", '?'
	}
	bar := []rune(strings.Repeat(" ", from) + "├" + strings.Repeat(line, to-from))
	bar[to] = end
	return bar
}

// diffCache keeps the last comparison.
type diffCache struct {
	at, base stepper.Position
	changes  []codec.Change
}

// bases lists what the world can be compared with; see Model.base.
func (m *Model) bases() []string {
	all := append([]string{""}, slices.Sorted(maps.Keys(m.t.Marks))...)
	for _, l := range m.t.Branches() {
		if l != m.t.Branch() {
			all = append(all, l.Name)
		}
	}
	return all
}

func (m *Model) nextBase() {
	all := m.bases()
	m.base = all[(slices.Index(all, m.base)+1)%len(all)]
	m.attend(panelDifference)
}

// compared returns where the world of the comparison is, and what it is called. A branch is
// compared at the same time.
func (m *Model) compared() (stepper.Position, string) {
	here := m.t.Position()
	if p, marked := m.t.Marks[m.base]; marked {
		return p, "mark " + m.base
	}
	if l := m.t.BranchByName(m.base); l != nil {
		return stepper.Position{Branch: l, Step: l.StepAt(here.Branch.Time(here.Step) + 1)}, l.Name
	}
	return stepper.Position{Branch: here.Branch, Step: here.Step - 1}, "the step before"
}

// differenceLines shows what differs, with signs and words as well as colours.
func (m *Model) differenceLines(b box) (lines []string) {
	base, _ := m.compared()
	if base.Step < 0 {
		return folded(m.say("This is the start: there is no step before."), b.width)
	}
	if m.diff.at != m.t.Position() || m.diff.base != base {
		m.diff = diffCache{m.t.Position(), base, m.t.Difference(base)}
	}
	styles := map[codec.Kind]lipgloss.Style{codec.Added: m.theme.holds, codec.Removed: m.theme.fault, codec.Changed: m.theme.changed}
	for _, c := range m.diff.changes {
		if len(lines) > m.scroll[b.panel]+b.height { // the rest is out of sight
			break
		}
		lines = append(lines, painted(styles[c.Kind], hanging(stepper.FormatChange(c), b.width, 2))...)
	}
	if lines == nil {
		return []string{m.say("no differences")}
	}
	return lines
}
