package tui

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	tea "charm.land/bubbletea/v2"

	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/course"
	"quorumlab/scenarios/stepper"
)

// newContentsMenu returns the table of contents of the built-in course, as a menu of lessons and
// challenges. The cursor starts on the lesson that the user has just left unfinished, or else on the
// next lesson to do.
func newContentsMenu(m *Model) *menu {
	c := m.controller
	contents := &menu{title: i18n.New("terminal.contents.title"), cursor: -1, extraHint: i18n.New("terminal.hint.contents")}
	resumeAt := -1
	m.shownContents = true
	contents.items = []menuItem{{
		text: "  " + m.render(i18n.New("terminal.contents.playground")), heading: m.render(i18n.New("page.playground.title")),
		choose: func() tea.Cmd {
			tasks := c.OpenPlayground(stepper.DefaultPlayground())
			if tasks == nil { // The notice says why.
				m.overlay = contents
			}
			return runTasks(tasks)
		},
	}}
	track := ""
	for _, chapter := range m.options.Course {
		heading := chapter.Title
		if track = cmp.Or(chapter.Track, track); track != "" {
			heading = track + " › " + heading
		}
		for _, lesson := range chapter.Lessons {
			isCompleted, tick, title := slices.Contains(c.CompletedLessons, lesson.Name), " ", i18n.Plain(lesson.Title)
			switch {
			case isCompleted:
				tick = glyphHolds
			case contents.cursor < 0 && len(c.CompletedLessons) == 0:
				contents.cursor, title = len(contents.items), i18n.New("terminal.contents.start-here", "Title", title)
			case contents.cursor < 0:
				contents.cursor, title = len(contents.items), i18n.New("terminal.contents.next", "Title", title)
			}
			if last := c.Source.Scenario; last != nil && last.Name == lesson.Name {
				resumeAt = len(contents.items)
				if isCompleted {
					resumeAt++
				}
			}
			minutes := m.render(i18n.New("terminal.contents.minutes", "Minutes", fmt.Sprintf("%2d", lesson.Minutes)))
			contents.items = append(contents.items, menuItem{
				text: tick + " " + minutes + "  " + m.render(title), heading: heading,
				choose: func() tea.Cmd { return runTasks(c.OpenScenario(lesson.Scenario)) },
			})
		}
	}
	contents.items = append(contents.items, challengeItems(m)...)
	if resumeAt >= 0 {
		contents.cursor = min(resumeAt, len(contents.items)-1)
	}
	contents.cursor = max(contents.cursor, 0)
	contents.handleExtraKey = func(key string) (cmd tea.Cmd, handled bool) {
		switch key {
		case "/":
			m.overlay = newLibraryMenu(m)
			return nil, true
		case "q", "esc": // There is no screen behind the contents to return to.
			return tea.Quit, true
		}
		return nil, false
	}
	return contents
}

// newLibraryMenu returns the searchable list of all built-in scenarios.
func newLibraryMenu(m *Model) *menu {
	library := &menu{title: i18n.New("terminal.menu.library"), searchable: true}
	entries, err := m.options.Source.Lab.Library()
	if err != nil {
		m.controller.Notice = i18n.Plain(err.Error())
	}
	for _, e := range entries {
		title, err := course.TranslateTitle(e.Name, e.Title, m.options.Lang)
		if err != nil {
			m.controller.Notice = i18n.Plain(err.Error())
		}
		library.items = append(library.items, menuItem{
			text:   fmt.Sprintf("%-30s %s", e.Name, title),
			choose: func() tea.Cmd { return runTasks(m.controller.OpenFromLibrary(e.Name)) },
		})
	}
	library.handleExtraKey = func(key string) (cmd tea.Cmd, handled bool) {
		if key == "esc" {
			m.overlay = newContentsMenu(m)
		}
		return nil, key == "esc"
	}
	return library
}

// newTermsMenu returns the searchable glossary: first the terms that occur on the screen, then
// the symbols of the diagram, then all other terms.
func newTermsMenu(m *Model) *menu {
	terms, err := m.glossary()
	if err != nil {
		m.controller.Notice = i18n.Plain(err.Error())
	}
	var onScreen, symbols, others []menuItem
	screen := plainLowerCase(strings.Join(m.Screen(), "\n"))
	for _, term := range terms {
		text := m.theme.key.Render(strings.Join(term.Names, ", ")) + ": " + m.render(term.Meaning)
		if term.OccursIn(screen) {
			onScreen = append(onScreen, menuItem{text: text, heading: m.render(i18n.New("terminal.terms.on-screen"))})
		} else {
			others = append(others, menuItem{text: text, heading: m.render(i18n.New("terminal.terms.remaining"))})
		}
	}
	for _, kind := range stepper.StepKinds() {
		symbols = append(symbols, menuItem{text: string(kind.Glyph()) + " " + m.render(kind.Describe()), heading: m.render(i18n.New("terminal.terms.symbols"))})
	}
	return &menu{title: i18n.New("terminal.terms.title"), searchable: true, items: slices.Concat(onScreen, symbols, others)}
}

// pageLines draws the introduction to a run at its start, and its summary at its end. It returns nil at any other step.
func (m *Model) pageLines(width int) (lines []string) {
	t := m.tree()
	switch {
	case m.showsFirstPage():
		if run := t.Branch().Run; run.Title != "" && len(t.Runs()) > 1 {
			lines = applyStyle(m.theme.strong, wrapStyled(fmt.Sprintf("%d/%d: %s", t.RunIndex()+1, len(t.Runs()), run.Title), width))
		}
		for paragraph := range strings.SplitSeq(t.Scenario.About, "\n\n") {
			lines = append(lines, wrapStyled(strings.Join(strings.Fields(paragraph), " "), width)...)
		}
	case !m.showsLastPage():
	case t.Branch().Result() == nil:
		lines = []string{m.checkingText()}
	default:
		summary, suggestions := m.controller.Ending()
		if !summary.IsZero() {
			lines = applyStyle(m.theme.strong, m.wrapMessages(width, summary))
		}
		lines = append(lines, strings.FieldsFunc(FormatCode(m.controller.Code(), m.options.Lang), func(r rune) bool { return r == '\n' })...)
		for _, s := range suggestions {
			lines = append(lines, m.theme.key.Render(keyOfCommand[s.Command.Name])+"  "+m.render(s.Label))
		}
	}
	return lines
}
