package tui

import (
	"maps"
	"slices"
	"strings"

	tea "charm.land/bubbletea/v2"

	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/stepper"
)

// newBranchMenu returns the menu for switching between runs. It lists the scenario's runs, and the
// variations of them that the user has created, for example by crashing a node.
func newBranchMenu(m *Model) *menu {
	branches := m.newEntryMenu(i18n.New("terminal.menu.branches"), m.controller.BranchMenu())
	branches.extraHint = i18n.New("terminal.hint.rename")
	branches.extraKeys = map[string]func() tea.Cmd{"r": func() tea.Cmd {
		b := m.tree().Branch()
		m.overlay = newPrompt(m.render(i18n.New("terminal.prompt.rename", "Branch", b.Title())), b.Name, func(name string) tea.Cmd {
			return m.do(stepper.Command{Name: stepper.RenameBranch, Text: name})
		})
		return nil
	}}
	return branches
}

// newHelpMenu returns a menu that lists all keyboard shortcuts. Choosing an item has the effect of
// pressing its key.
func newHelpMenu(m *Model) *menu {
	help := &menu{title: i18n.New("terminal.menu.keys"), searchable: true}
	headings := []i18n.Message{i18n.New("keys.group.move"), i18n.New("keys.group.intervene"), i18n.New("keys.group.view")}
	for i, group := range [][]binding{movementKeys(), interventionKeys(), viewKeys()} {
		for _, b := range group {
			help.items = append(help.items, Entry{
				Text:    m.theme.key.Render(Fit(b.formatKeys(), 7)) + " " + m.render(b.help()),
				Heading: m.render(headings[i]),
				Choose:  func() tea.Cmd { return m.runBinding(strings.Fields(b.keys)[0]) },
			})
		}
	}
	return help
}

// newMarkViewer returns a pop-up that lists the user's bookmarks in the runs, each named by a
// letter. When the user types a letter, the pop-up executes the given debugger command, which
// either sets that bookmark or jumps to it.
func newMarkViewer(m *Model, title i18n.Message, command stepper.CommandName) *textViewer {
	viewer := &textViewer{title: title, onLetter: func(letter string) tea.Cmd { return m.do(stepper.Command{Name: command, Text: letter}) }}
	marks := m.tree().Marks
	for _, name := range slices.Sorted(maps.Keys(marks)) {
		position := i18n.New("terminal.mark-position", "Step", i18n.Step(marks[name].Step), "Branch", marks[name].Branch.Title())
		viewer.text += "  " + name + "  " + m.render(position) + "\n"
	}
	return viewer
}

// newNarrationViewer returns a pop-up with the scenario's full commentary on the current step, of
// which the main screen has room for only three lines.
func newNarrationViewer(m *Model) *textViewer {
	var paragraphs []string
	if m.tree().Step() == 0 {
		paragraphs = append(paragraphs, m.tree().Scenario.About)
	}
	const unlimitedWidth = 1 << 12 // The pop-up wraps the text itself.
	for _, line := range m.captionLines(unlimitedWidth) {
		paragraphs = append(paragraphs, strings.TrimSpace(StripColours(line)))
	}
	return &textViewer{title: i18n.New("terminal.narration"), text: strings.Join(paragraphs, "\n\n")}
}

// newStateViewer returns a pop-up that lists every field of every node.
func newStateViewer(m *Model) *textViewer {
	var lines []string
	for i, name := range m.tree().NodeNames() {
		for _, field := range m.tree().NodeState(protocols.NodeID(i + 1)) {
			lines = append(lines, name+" "+field)
		}
	}
	return &textViewer{title: i18n.New("terminal.full-state"), text: strings.Join(lines, "\n")}
}
