package tui

import (
	"fmt"
	"slices"
	"strings"

	tea "charm.land/bubbletea/v2"

	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/library"
	"quorumlab/scenarios/stepper"
)

// showContents shows the table of contents with the entries of Options.Contents.
func (m *Model) showContents() {
	if m.options.Contents == nil {
		m.ShowContents(nil, -1)
	} else {
		m.ShowContents(m.options.Contents(m))
	}
}

// ShowContents shows a menu of the playgrounds and the entries. cursor is an index into entries, or -1 for the first playground.
func (m *Model) ShowContents(entries []Entry, cursor int) {
	contents := &menu{title: i18n.New("terminal.contents.title"), extraHint: i18n.New("terminal.hint.contents")}
	open := func(p stepper.Playground) func() tea.Cmd {
		return func() tea.Cmd {
			tasks := m.controller.OpenPlayground(p)
			if tasks == nil { // The notice says why.
				m.overlay = contents
			}
			return RunTasks(tasks)
		}
	}
	contents.items = []Entry{
		{Text: "  " + m.render(i18n.New("terminal.contents.playground")), Heading: m.render(i18n.New("page.playground.title")), Choose: open(stepper.DefaultPlayground())},
		{Text: "  " + m.render(i18n.New("terminal.contents.transfers")), Choose: open(stepper.TransfersPlayground())},
	}
	if cursor >= 0 {
		contents.cursor = len(contents.items) + cursor
	}
	contents.items = append(contents.items, entries...)
	quit := func() tea.Cmd { return tea.Quit } // There is no screen behind the contents to return to.
	contents.extraKeys = map[string]func() tea.Cmd{"q": quit, "esc": quit, "/": func() tea.Cmd {
		m.overlay = newLibraryMenu(m)
		return nil
	}}
	m.overlay, m.shownContents = contents, true
}

// newLibraryMenu returns the searchable list of all built-in scenarios.
func newLibraryMenu(m *Model) *menu {
	all := &menu{title: i18n.New("terminal.menu.library"), searchable: true}
	entries, err := m.options.Source.Lab.Library()
	if err != nil {
		m.controller.Notice = i18n.Plain(err.Error())
	}
	for _, e := range entries {
		title, err := library.TranslateTitle(e.Name, e.Title, m.options.Lang)
		if err != nil {
			m.controller.Notice = i18n.Plain(err.Error())
		}
		all.items = append(all.items, Entry{
			Text:   fmt.Sprintf("%-30s %s", e.Name, title),
			Choose: func() tea.Cmd { return RunTasks(m.controller.OpenFromLibrary(e.Name, m.options.Lang)) },
		})
	}
	all.extraKeys = map[string]func() tea.Cmd{"esc": func() tea.Cmd {
		m.showContents()
		return nil
	}}
	return all
}

// newTermsMenu returns the searchable glossary: first the terms that occur on the screen, then
// the symbols of the diagram, then all other terms.
func newTermsMenu(m *Model) *menu {
	terms, err := m.glossary()
	if err != nil {
		m.controller.Notice = i18n.Plain(err.Error())
	}
	var onScreen, symbols, others []Entry
	screen := plainLowerCase(strings.Join(m.Screen(), "\n"))
	for _, term := range terms {
		text := m.theme.key.Render(strings.Join(term.Names, ", ")) + ": " + m.render(term.Meaning)
		if term.OccursIn(screen) {
			onScreen = append(onScreen, Entry{Text: text, Heading: m.render(i18n.New("terminal.terms.on-screen"))})
		} else {
			others = append(others, Entry{Text: text, Heading: m.render(i18n.New("terminal.terms.remaining"))})
		}
	}
	for _, kind := range stepper.StepKinds() {
		symbols = append(symbols, Entry{Text: string(kind.Glyph()) + " " + m.render(kind.Describe()), Heading: m.render(i18n.New("terminal.terms.symbols"))})
	}
	return &menu{title: i18n.New("terminal.terms.title"), searchable: true, items: slices.Concat(onScreen, symbols, others)}
}

// pageLines draws the introduction to a run at its start, and its summary at its end. It returns nil at any other step.
func (m *Model) pageLines(width int) (lines []string) {
	t := m.tree()
	switch {
	case m.showsFirstPage():
		if run := t.Branch().Run; run.Title != "" && len(t.Runs()) > 1 {
			lines = ApplyStyle(m.theme.strong, WrapStyled(fmt.Sprintf("%d/%d: %s", t.RunIndex()+1, len(t.Runs()), run.Title), width))
		}
		for paragraph := range strings.SplitSeq(t.Scenario.About, "\n\n") {
			lines = append(lines, WrapStyled(strings.Join(strings.Fields(paragraph), " "), width)...)
		}
	case !m.showsLastPage():
	case t.Branch().Result() == nil:
		lines = []string{m.checkingText()}
	default:
		summary, suggestions := m.controller.Ending()
		if !summary.IsZero() {
			lines = ApplyStyle(m.theme.strong, m.wrapMessages(width, summary))
		}
		lines = append(lines, strings.FieldsFunc(FormatCode(m.controller.Code(), m.options.Lang), func(r rune) bool { return r == '\n' })...)
		for _, s := range suggestions {
			lines = append(lines, m.theme.key.Render(keyOfCommand[s.Command.Name])+"  "+m.render(s.Label))
		}
	}
	return lines
}
