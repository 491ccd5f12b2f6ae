package tui

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	tea "charm.land/bubbletea/v2"

	"quorumlab/protocols"
)

// This file has the keys that change what is shown, but not the run.

func (m *Model) choosePanel(digit string) tea.Cmd {
	m.attend(panel(digit[0] - '0'))
	return nil
}

// nextInbox shows the inbox of the next node or, after the last, of all.
func (m *Model) nextInbox() {
	m.node, m.selected = (m.node+1)%protocols.NodeID(len(m.t.NodeNames())+1), 0
	m.attend(panelInbox)
}

// cancel ends what is in progress or, if nothing is, the filter.
func (m *Model) cancel() tea.Cmd {
	if m.work == "" {
		return m.setFilter("")
	}
	m.stop()
	m.message = "stopped"
	return nil
}

// askMark lists the marks, and asks for the letter of one.
func (m *Model) askMark(title string, then func(name string) tea.Cmd) *reader {
	r := &reader{title: title, then: then}
	for _, mark := range slices.Sorted(maps.Keys(m.t.Marks)) {
		r.text += m.say(fmt.Sprintf("  %s  step %d of %s", mark, m.t.Marks[mark].Step, m.t.Marks[mark].Branch.Name)) + "\n"
	}
	return r
}

func (m *Model) mark(name string) tea.Cmd {
	m.t.Marks[name], m.message = m.t.Position(), "marked: "+name
	return nil
}

func (m *Model) jump(name string) tea.Cmd {
	p, marked := m.t.Marks[name]
	if marked {
		m.t.GoTo(p)
	}
	return m.moved(marked, "there is no mark "+name)
}

// moved follows an attempt to go to what may be another line.
func (m *Model) moved(did bool, otherwise string) tea.Cmd {
	if !did {
		m.message = otherwise
	}
	return m.search()
}

// setFilter shows only steps that a query finds; "" shows all.
func (m *Model) setFilter(text string) tea.Cmd {
	if m.filter = text; text != "" {
		m.attend(panelDiagram)
	}
	return m.search()
}

// search looks for the steps of the filter, if there is one, and goes to the next of them.
func (m *Model) search() tea.Cmd {
	m.found = nil // it was of another line
	if m.filter == "" {
		return nil
	}
	t, filter := m.t.CloneCurrent(), m.filter
	search := func(ctx context.Context) ([]int, error) { return t.Search(ctx, filter) }
	return background(m, "searching "+filter, search, func(found []int, _ error) tea.Cmd {
		if m.found = found; found == nil {
			m.message = "no step matches; esc shows all steps"
		} else {
			m.t.GoToStep(nextOf(found, m.t.Step()-1, found[len(found)-1]))
		}
		return nil
	})
}

// reasons describes what the current step violates.
func (m *Model) reasons() (lines []string) {
	for _, v := range m.t.Violations() {
		if v.ViolatedAt == m.t.Step() {
			lines = append(lines, m.say(v.Line()))
		}
	}
	return lines
}

// told is the full text to be read at the current step.
func (m *Model) told() string {
	if m.t.Step() == 0 {
		return m.t.Scenario.About + "\n" + m.toldHere()
	}
	return strings.Join(append(m.reasons(), m.toldHere()), "\n\n")
}
