package tui

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	tea "charm.land/bubbletea/v2"

	"quorumlab/scenarios/course"
	"quorumlab/scenarios/spec"
	"quorumlab/scenarios/stepper"
)

// newContents is the first screen if nothing was named: the course, at the lesson that was
// just left unfinished, or else at the next one to do. The whole library is a key away.
func newContents(m *Model) *chooser {
	c := &chooser{title: "contents", at: -1, keys: "  / all scenarios  q quit"}
	left := -1
	m.browsed = true
	for _, chapter := range m.options.Course {
		for _, lesson := range chapter.Lessons {
			done, here := " ", ""
			if slices.Contains(m.options.CompletedLessons, lesson.Name) {
				done = glyphHolds
			} else if c.at < 0 {
				c.at = len(c.choices)
				if here = "start here: "; len(m.options.CompletedLessons) > 0 {
					here = "next: "
				}
			}
			if s := m.options.Source.Scenario; s != nil && s.Name == lesson.Name {
				if left = len(c.choices); done == glyphHolds {
					left++
				}
			}
			c.choices = append(c.choices, choice{
				text: fmt.Sprintf("%s %2d min  %s%s", done, lesson.Minutes, here, lesson.Title), head: chapter.Title,
				then: func() tea.Cmd { return m.openLesson(lesson.Scenario) },
			})
		}
	}
	if left >= 0 {
		c.at = min(left, len(c.choices)-1)
	}
	c.at = max(c.at, 0)
	c.other = func(key string) (cmd tea.Cmd, done bool) {
		switch key {
		case "/":
			m.overlay = newLibrary(m)
		case "q", "esc": // there is nothing below
			cmd = tea.Quit
		default:
			return nil, false
		}
		return cmd, true
	}
	return c
}

// newLibrary lists all scenarios that are shipped.
func newLibrary(m *Model) *chooser {
	c := &chooser{title: "all scenarios", typing: true}
	lab, lang := m.options.Source.Lab, m.options.Lang
	entries, err := lab.Library()
	if err != nil {
		m.message = err.Error()
	}
	for _, e := range entries {
		c.choices = append(c.choices, choice{
			text: fmt.Sprintf("%-30s %s", e.Name, e.Title), then: func() tea.Cmd {
				read := func(context.Context) (*spec.Scenario, error) {
					scenario, err := lab.LoadBuiltin(e.Name)
					if err != nil {
						return nil, err
					}
					return course.Translate(scenario, lang)
				}
				return background(m, "executing "+e.Name, read, func(scenario *spec.Scenario, err error) tea.Cmd {
					if err != nil {
						return m.opened(nil, err)
					}
					return m.openLesson(scenario)
				})
			},
		})
	}
	c.other = func(key string) (tea.Cmd, bool) {
		if key == "esc" {
			m.overlay = newContents(m)
		}
		return nil, key == "esc"
	}
	return c
}

// openLesson opens a scenario at the start of its first run.
func (m *Model) openLesson(scenario *spec.Scenario) tea.Cmd {
	subject := *m.options.Source
	subject.Scenario, subject.Interventions = scenario, nil
	m.options.Source, m.options.Run, m.options.At, m.t = &subject, 0, "", nil
	return m.open()
}

// leave goes from a lesson to the contents; from anywhere else it quits.
func (m *Model) leave() tea.Cmd {
	if len(m.options.Course) == 0 {
		return m.quit()
	}
	m.remember()
	m.t, m.overlay = nil, newContents(m)
	return nil
}

// remember saves how to return to the current position.
func (m *Model) remember() {
	m.stop()
	if m.options.ReopenCommand != nil && m.t != nil {
		m.ended = m.options.ReopenCommand(m.t)
	}
}

// next reveals the answer to a question, or goes on to what matters next: at the end of a run
// that is the next run and, after the last run, the next lesson.
func (m *Model) next() tea.Cmd {
	if m.asks() {
		m.predictions[m.question()] = ""
		return nil
	}
	if at := m.t.Step(); at < m.t.StepCount() {
		if m.t.GoToStep(nextOf(m.t.Branch().KeySteps(), at, m.t.StepCount())); m.closes() {
			m.attend(panelDiagram) // which has the last page
		}
		return nil
	}
	if run := m.run() + 1; run < len(m.t.Runs()) {
		m.attend(panelDiagram) // which has the first page
		return m.showRun(run)
	}
	if _, next := course.FindLesson(m.options.Course, m.t.Scenario.Name); next != nil {
		return m.openLesson(next.Scenario)
	}
	m.message = "this is the end: q leaves, g goes to the start"
	return nil
}

// run is the index of the run being viewed.
func (m *Model) run() int { return slices.Index(m.t.Runs(), m.t.Origin().Branch) }

// finish marks a lesson as done once the user has seen the end of its last run.
func (m *Model) finish() {
	if m.t == nil || !m.t.IsFinished() {
		return
	}
	name := m.t.Scenario.Name
	if lesson, _ := course.FindLesson(m.options.Course, name); lesson == nil || slices.Contains(m.options.CompletedLessons, name) {
		return
	}
	m.options.CompletedLessons = append(m.options.CompletedLessons, name)
	if err := m.options.SaveProgress(m.options.CompletedLessons); err != nil {
		m.message = "your progress could not be saved: " + err.Error()
	}
}

// opening is the first page of a run: what it is about, and who is who.
func (m *Model) opening(b box) []string {
	s, run, width := m.t.Scenario, m.t.Branch().Run, b.width
	title := s.Title
	if run.Title != "" {
		title += fmt.Sprintf(" – %d/%d: %s", m.run()+1, len(s.Runs), run.Title)
	}
	lines := slices.Concat(painted(m.theme.strong, folded(title, width)), []string{""}, m.whoIsWho(width))
	for paragraph := range strings.SplitSeq(s.About, "\n\n") {
		lines = append(append(lines, ""), folded(strings.Join(strings.Fields(paragraph), " "), width)...)
	}
	if len(lines) > b.height {
		return slices.DeleteFunc(lines, func(line string) bool { return line == "" })
	}
	return lines
}

// whoIsWho draws the nodes, what they are to each other, and the clients beside them.
func (m *Model) whoIsWho(width int) []string {
	setup := m.t.World().Setup()
	servers, users := setup.Names[:setup.Servers()], setup.Names[setup.Servers():]
	clients := make([][]string, len(setup.Names))
	var outside []string
	run := m.t.Branch().Run
	for _, c := range run.Clients {
		switch {
		case !slices.ContainsFunc(run.Script, func(o spec.Operation) bool { return o.Client == c.ID }): // it plays no part
		case c.Outside:
			outside = append(outside, c.Name)
		default:
			clients[c.Nodes[0]-1] = append(clients[c.Nodes[0]-1], c.Name)
		}
	}
	lane := min(24, (width-2)/max(1, len(servers)))
	above, line, row := "", "", ""
	for i, name := range servers {
		link := map[bool]string{true: "│"}[len(clients[i]) > 0]
		above += center(several(clients[i]), lane)
		line += center(link, lane)
		rest := max(0, lane-Columns(name)-2)
		left, right := strings.Repeat("─", rest/2), strings.Repeat("─", rest-rest/2)
		if i == 0 {
			left = strings.Repeat(" ", rest/2)
		}
		if i == len(servers)-1 {
			right = ""
		}
		row += left + " " + m.theme.strong.Render(name) + " " + right
	}
	var lines []string
	if len(users) > 0 { // the story is about them
		text := several(users)
		if len(servers) > 0 {
			text += map[bool]string{true: " uses ", false: " use "}[len(users) == 1] + several(servers)
		}
		lines = append(lines, "  "+m.theme.strong.Render(m.say(text)))
	}
	if strings.TrimSpace(above) != "" {
		lines = append(lines, above, line)
	}
	if len(servers) > 0 {
		lines = append(lines, row)
	}
	if len(outside) > 0 {
		lines = append(lines, "  "+several(outside)+m.say(": outside the network; no partition cuts them off"))
	}
	return lines
}

// several names some things in few words.
func several(names []string) string {
	if n := len(names); n > 3 {
		return fmt.Sprintf("%s … %s (%d)", names[0], names[n-1], n)
	}
	return strings.Join(names, ", ")
}

// closing is the last page of a run: what was given up, what comes next, and what to try.
func (m *Model) closing(width int) []string {
	if m.t.Branch().Result() == nil {
		return []string{m.say(beingJudged)}
	}
	givenUp, try := m.t.Ending()
	lines := folded(m.say(givenUp), width)
	if run := m.run() + 1; run > 0 && run < len(m.t.Runs()) {
		try = append(try, stepper.Suggestion{Key: "n", Text: "Next run: " + cmp.Or(m.t.Scenario.Runs[run].Title, m.t.Scenario.Runs[run].Name)})
	} else if _, next := course.FindLesson(m.options.Course, m.t.Scenario.Name); next != nil {
		try = append(try, stepper.Suggestion{Key: "n", Text: "Next lesson: " + next.Title})
	}
	for _, s := range try {
		lines = append(lines, fit(m.theme.key.Render(s.Key)+"  "+m.say(s.Text), width))
	}
	return lines
}

// newTerms explains the terms on the screen, and lists all others after them.
func newTerms(m *Model) *chooser {
	c := &chooser{title: "terms", typing: true}
	terms, err := m.glossary()
	if err != nil {
		m.message = err.Error()
	}
	screen := searchable(strings.Join(m.Screen(), "\n"))
	for _, here := range []bool{true, false} {
		for _, term := range terms {
			if term.In(screen) == here {
				c.choices = append(c.choices, choice{
					text: m.theme.key.Render(strings.Join(term.Names, ", ")) + ": " + term.Meaning,
					head: map[bool]string{true: "on the screen", false: "other terms"}[here],
				})
			}
		}
		if here {
			for _, s := range stepper.Legend() {
				c.choices = append(c.choices, choice{text: string(s.Glyph) + " " + s.Meaning, head: "signs"})
			}
		}
	}
	return c
}
