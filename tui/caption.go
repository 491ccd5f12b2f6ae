package tui

import (
	"fmt"
	"slices"
	"strings"

	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/stepper"
)

// This file draws the text below the panels: the scenario's narration or question, and the violations
// of the current step.

// captionLines draws the text below the panels: the scenario's commentary or question, or else a
// description of the current step. New property violations are printed after the commentary, so
// that they never hide it. They are withheld while a question is unanswered.
func (m *Model) captionLines(width int) (lines []string) {
	n, violations := m.controller.Narration(), m.controller.NewViolations()
	if m.showsValues() && (n.IsAtStop || !m.controller.Values().Explanation.IsZero()) || m.tree().IsPlayground() { // The answers and the verdict say it in plainer words.
		violations = nil
	}
	switch {
	case m.isSimple && m.showsLastPage() && n.IsAtStop: // It has been read.
	case n.IsQuestion && (n.IsAtStop || !m.isSimple && violations == nil):
		lines = m.questionLines(&n, width)
	case n.IsAtStop || n.Text != "" && !m.isSimple && violations == nil:
		lines = ApplyStyle(m.theme.strong, WrapStyled("» "+n.Text, width))
	case violations != nil || m.isSimple && (m.showsLastPage() || m.showsClusters() || m.tree().IsPlayground()):
	case m.isSimple && m.tree().Branch().Fork != m.tree().Step(): // At a fork, the user may have prevented a fault.
		lines = m.wrapMessages(width, m.controller.Scene().Event)
	default:
		lines = ApplyStyle(m.theme.strong, m.wrapMessages(width, m.tree().DescribeLastStep()))
	}
	if n.AwaitsPrediction { // The verdict might give the answer away.
		return lines
	}
	lines = append(lines, m.findingLines(width, lines != nil)...)
	for _, violation := range violations {
		lines = append(lines, ApplyStyle(m.theme.violated, m.wrapMessages(width, violation))...)
	}
	return slices.DeleteFunc(lines, func(line string) bool { return strings.TrimSpace(plainLowerCase(line)) == "" })
}

// findingLines draws the answers to the user's last actions unless a panel has them, why they differ, and what to try next.
func (m *Model) findingLines(width int, followsText bool) (lines []string) {
	const maxActions = 3
	t := m.tree()
	if !t.HasValues() || !m.isSimple && len(t.Branch().Interventions) == 0 {
		return nil
	}
	v := m.controller.Values()
	if !m.showsValues() {
		own := slices.DeleteFunc(slices.Clone(v.Actions), func(a stepper.Action) bool { return a.IsLater || !a.IsOwn && !t.IsPlayground() })
		return append(m.actionTable(own, width, maxActions), m.failureLines()...)
	}
	if !followsText {
		lines = ApplyStyle(m.theme.strong, m.wrapMessages(width, v.Explanation))
	}
	return slices.Concat(lines, m.wrapMessages(width, v.Hint), m.failureLines())
}

// questionLines draws a question with its numbered choices. Once the user has answered, it marks the
// right choice and a wrong pick, and adds the reason.
func (m *Model) questionLines(n *stepper.Narration, width int) []string {
	lines := ApplyStyle(m.theme.strong, WrapStyled("? "+n.Text, width))
	for i, choice := range n.Choices {
		number, style := fmt.Sprintf("  %d  ", i+1), m.theme.key
		switch i + 1 {
		case n.Correct:
			number, style = fmt.Sprintf("%s %d  ", glyphHolds, i+1), m.theme.holds
		case n.Chosen:
			number, style = fmt.Sprintf("%s %d  ", glyphViolated, i+1), m.theme.violated
		}
		prefix := style.Render(number)
		for _, line := range WrapStyled(choice, width-Columns(number)) {
			lines, prefix = append(lines, prefix+line), strings.Repeat(" ", Columns(number))
		}
	}
	if !n.AwaitsPrediction {
		lines = append(lines, ApplyStyle(m.theme.strong, WrapStyled("» "+m.render(n.Explanation), width))...)
	}
	return lines
}

// narrationLines draws the commentary on the current step, which appears below the panels. If the
// text is longer than the layout allows, its last visible line ends with "… (t)", because pressing
// t shows all of it.
func (m *Model) narrationLines() []string {
	lines := m.captionLines(m.width)
	if n := m.layout.narrationHeight; len(lines) > n {
		const more = " … (t)"
		lines[n-1] = strings.TrimRight(truncate(lines[n-1], m.width-Columns(more)), " ") + more
	}
	return lines
}

// captionBorder draws the horizontal line above the commentary in the simplified view for lessons.
// If the current step has commentary or a question, the line shows its number and how many the run
// has.
func (m *Model) captionBorder() string {
	title := ""
	if n := m.controller.Narration(); n.IsAtStop {
		title = " " + m.render(i18n.New("terminal.stop", "Number", n.Number, "Total", n.Count)) + " "
	}
	return m.theme.faint.Render("─" + title + strings.Repeat("─", max(0, m.width-1-Columns(title))))
}
