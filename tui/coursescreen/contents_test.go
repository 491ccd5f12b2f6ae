package coursescreen

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"

	tea "charm.land/bubbletea/v2"

	"quorumlab/scenarios"
	"quorumlab/scenarios/builtin"
	"quorumlab/scenarios/course"
	"quorumlab/scenarios/course/challenge"
	"quorumlab/scenarios/library"
	"quorumlab/scenarios/stepper"
	"quorumlab/sim/render/rendertest"
	"quorumlab/tui"
)

var lab = sync.OnceValues(func() (*scenarios.Lab, error) { return builtin.NewLab() })

// screen drives a model of 80 by 24 characters without a terminal. It runs Bubble Tea commands at once.
type screen struct {
	*testing.T
	*tui.Model
}

func show(t *testing.T, c *Course, save func([]string) error) *screen {
	made, err := lab()
	if err == nil {
		c.Challenges, err = challenge.Load(course.Builtin())
	}
	if err != nil {
		t.Fatal(err)
	}
	s := &screen{t, tui.NewModel(t.Context(), tui.Options{
		Source: &stepper.Source{Lab: made, Seed: 1}, Lessons: course.Scenarios(c.Chapters), Contents: c.Contents, Lang: c.Lang, SaveProgress: save,
	})}
	s.Init()
	return s
}

func (s *screen) send(msg tea.Msg) {
	if batch, ok := msg.(tea.BatchMsg); ok {
		for _, cmd := range batch {
			s.send(cmd())
		}
	} else if _, cmd := s.Update(msg); cmd != nil {
		s.send(cmd())
	}
}

// press sends the keys "enter" and "down", and types any other text.
func (s *screen) press(keys ...string) *screen {
	for _, key := range keys {
		if code, ok := map[string]rune{"enter": tea.KeyEnter, "down": tea.KeyDown}[key]; ok {
			s.send(tea.KeyPressMsg{Code: code})
			continue
		}
		for _, r := range key {
			s.send(tea.KeyPressMsg{Code: r, Text: string(r)})
		}
	}
	return s
}

func (s *screen) text() string { return tui.StripColours(strings.Join(s.Screen(), "\n")) }

// says fails the test unless the screen matches a pattern of package rendertest.
func (s *screen) says(pattern string) {
	s.Helper()
	if !rendertest.Says(s.text(), pattern) {
		s.Errorf("%s is not on the screen:\n%s", pattern, s.text())
	}
}

// shows fails the test unless the screen has all of a text, however it is wrapped.
func (s *screen) shows(want string) {
	s.Helper()
	withoutSpaces := func(text string) string { return strings.Join(strings.Fields(text), "") }
	if !strings.Contains(withoutSpaces(s.text()), withoutSpaces(want)) {
		s.Errorf("%q is not on the screen:\n%s", want, s.text())
	}
}

// TestCourse goes from the contents through a lesson to the next one with the keys that the screen
// offers, and checks that the lesson is then marked as completed.
func TestCourse(t *testing.T) {
	kept := []string(nil)
	made, err := lab()
	if err != nil {
		t.Fatal(err)
	}
	chapters, err := course.Builtin().Chapters(made, library.English)
	if err != nil {
		t.Fatal(err)
	}
	first, second, third := chapters[0].Lessons[0], chapters[0].Lessons[1], chapters[0].Lessons[2]
	s := show(t, &Course{Chapters: chapters, Lang: library.English}, func(done []string) error { kept = done; return nil })
	s.says("<terminal.contents.start-here Title=" + first.Title + ">")
	s.press("enter")
	s.says(`─ <terminal.panel.first-page>`)
	s.press("G", "n", "n", "q") // the second run is left unfinished
	s.says(fmt.Sprintf("▸ +<terminal.contents.minutes Minutes=%d>  <terminal.contents.start-here>", first.Minutes))
	s.press("j", "j", "enter", "q")
	s.says(fmt.Sprintf("▸ +<terminal.contents.minutes Minutes=%d>  %s", third.Minutes, third.Title))
	s.press("/", "two-thousand", "enter")
	s.shows("too many for the stepper") // and the course goes on
	s.press("g", "j", "j", "enter")     // The two playgrounds come before the first lesson.
	for range 30 {                      // through both runs
		if s.Controller().Tree.Scenario.Name == second.Name {
			break
		}
		s.press("n")
	}
	s.shows(second.Title)
	if !slices.Equal(kept, []string{first.Name}) {
		t.Errorf("done are %q", kept)
	}
	s.press("q")
	s.says("<terminal.contents.next Title=" + second.Title + ">")
	s.press("/", "crash zab")
	s.shows("▸ zab-leader-crash")
	s.press("enter")
	s.shows(s.Controller().Tree.Scenario.Title[:20])
	s.press("i")
	s.says(`<terminal.hint.search>`)
	s.press("zxid")
	s.shows("The number of a Zab transaction")
}
