package tui

import (
	"strconv"
	"strings"

	tea "charm.land/bubbletea/v2"

	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/stepper"
)

// This file has the menus for requests, timers and designs.

// newEntryMenu returns a menu of entries, with the cursor on the current one.
func (m *Model) newEntryMenu(title i18n.Message, entries []stepper.MenuEntry) *menu {
	u := &menu{title: title}
	for i, entry := range entries {
		u.items = append(u.items, Entry{
			Text:    strings.TrimSpace(m.render(entry.Label) + "  " + m.render(entry.Detail)),
			refusal: entry.Refusal,
			Choose:  func() tea.Cmd { return m.do(entry.Command) },
		})
		if entry.IsCurrent {
			u.cursor = i
			u.items[i].Choose = func() tea.Cmd { return nil }
		}
	}
	return u
}

// newRequestMenu returns the menu that asks for a request, and then for the node that gets it.
func newRequestMenu(m *Model) *menu {
	entries := m.tree().RequestMenu()
	requests := m.newEntryMenu(i18n.New("terminal.menu.request"), entries)
	for i, entry := range entries {
		requests.items[i].Choose = func() tea.Cmd {
			m.askForRequest(entry)
			return nil
		}
	}
	return requests
}

// heal heals all links. In the playground of transfers it also restarts the nodes.
func (m *Model) heal() tea.Cmd {
	if m.tree().IsAboutTransfers() {
		return m.do(stepper.Command{Name: stepper.Repair})
	}
	return m.do(stepper.Command{Name: stepper.HealLinks})
}

// failureLines lists the keys that send a transfer and let a failure meet it, if there are any.
func (m *Model) failureLines() (lines []string) {
	all, width := m.tree().AimedFailures(), 0
	for _, failures := range all {
		width = max(width, Columns(m.render(failures.Title)))
	}
	for _, failures := range all {
		line := Fit(m.render(failures.Title), width)
		for _, step := range failures.Steps {
			line += " " + m.keyHint(strconv.Itoa(step.Command.Number), step.Label)
		}
		lines = append(lines, line)
	}
	return lines
}

func (m *Model) openTimerMenu() {
	entries := m.tree().TimerMenu()
	if len(entries) == 0 {
		m.controller.Refuse(i18n.New("stepper.refusal.no-timer"))
		return
	}
	m.overlay = m.newEntryMenu(i18n.New("terminal.menu.timer"), entries)
}

// openSettingsMenu asks for a setting, such as the design of a cluster, and then for its value.
func (m *Model) openSettingsMenu() {
	settings := &menu{title: i18n.New("terminal.menu.settings")}
	for _, setting := range m.controller.Settings() {
		values := m.newEntryMenu(setting.Label, setting.Choices)
		for i, item := range values.items {
			if (setting.Name == "size" || setting.Name == "question") && i != values.cursor {
				values.items[i].Choose = func() tea.Cmd { return m.confirmDiscard(item.Choose) }
			}
		}
		label := setting.Label
		if setting.Cluster > 0 {
			label = i18n.New([]string{"terminal.setting.left", "terminal.setting.right"}[setting.Cluster-1], "Label", label)
		}
		settings.items = append(settings.items, Entry{Text: m.render(nameAndText(label, values.items[values.cursor].Text)), Choose: func() tea.Cmd {
			m.overlay = values
			return nil
		}})
	}
	switch len(settings.items) {
	case 0:
		m.controller.Refuse(i18n.New("stepper.refusal.no-playground"))
	case 1:
		settings.items[0].Choose()
	default:
		m.overlay = settings
	}
}
