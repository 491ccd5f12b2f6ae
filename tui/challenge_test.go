package tui

import (
	"os"
	"slices"
	"strings"
	"testing"

	tea "charm.land/bubbletea/v2"

	"quorumlab/scenarios/course"
	"quorumlab/scenarios/course/challenge"
	"quorumlab/scenarios/stepper"
	"quorumlab/sim/render/rendertest"
)

// showChallenge chooses the named challenge in the table of contents, on a screen of 80 by 24.
func showChallenge(t *testing.T, name, lang string) (*screen, *challengeScreen) {
	t.Helper()
	made, err := lab()
	if err != nil {
		t.Fatal(err)
	}
	set, err := challenge.Load(course.Builtin())
	if err != nil {
		t.Fatal(err)
	}
	s := &screen{t, NewModel(t.Context(), Options{Source: &stepper.Source{Lab: made}, Lang: lang, Course: []course.Chapter{{}}, Challenges: set})}
	s.send(tea.WindowSizeMsg{Width: 80, Height: 24})
	s.overlay = newContentsMenu(s.Model)
	s.press("j") // The playground comes first.
	s.press(strings.Repeat("j", slices.IndexFunc(set.Challenges, func(c *challenge.Challenge) bool { return c.Name == name })), "enter")
	return s, s.overlay.(*challengeScreen)
}

func TestChallengeByKeys(t *testing.T) {
	t.Chdir(t.TempDir())
	s, c := showChallenge(t, "2pc-impatient-participant", course.English)
	text := c.game.Challenge.Text(course.English)
	s.showsAll(text.Introduction)
	s.press("enter", "x", "h")
	if !rendertest.Says(s.text(), `<challenge.hint.undo Count=1>`) {
		t.Errorf("after dropping a Prepare the screen is\n%s", s.text())
	}
	s.press("u", "1", "1", "1", "1", "r")
	if len(c.saved.Moves) != 0 {
		t.Errorf("after a restart the moves are %v", c.saved.Moves)
	}
	s.press("1", "1", "1", "1", "down", "enter", "x", "1", "s", "s")
	s.showsAll(text.Explanation)
	saved, err := os.Open("2pc-impatient-participant-2.txt")
	if err != nil {
		t.Fatal(err)
	}
	defer saved.Close()
	if grade := challenge.NewGrader(s.options.Source.Lab, s.options.Challenges).Grade(saved)[0]; !grade.Solved || grade.Moves != 7 || grade.Hints != 1 {
		t.Errorf("the saved solution is graded as %+v", grade)
	}
	contents := s.press("q").overlay.(*menu)
	if item := contents.items[contents.cursor].text; !strings.HasPrefix(item, glyphHolds) || !strings.HasSuffix(item, text.Title) {
		t.Errorf("the table of contents is at %q", item)
	}
}

// TestChallengeIntroductionsFit checks that a standard terminal shows each introduction without
// scrolling, and that a tiny one does not break the screen.
func TestChallengeIntroductionsFit(t *testing.T) {
	set, err := challenge.Load(course.Builtin())
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range set.Challenges {
		for _, lang := range course.Languages() {
			s, _ := showChallenge(t, c.Name, lang)
			s.showsAll(c.Text(lang).Introduction)
			s.send(tea.WindowSizeMsg{Width: 9, Height: 3})
			for _, key := range []string{"down", "enter", "down", "enter"} {
				if lines := s.press(key).Screen(); len(lines) != 3 {
					t.Errorf("%s: the screen has %d lines", c.Name, len(lines))
				}
			}
		}
	}
}
