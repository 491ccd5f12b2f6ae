package coursescreen

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	tea "charm.land/bubbletea/v2"

	"quorumlab/scenarios/course"
	"quorumlab/scenarios/course/challenge"
	"quorumlab/scenarios/library"
	"quorumlab/sim/render/rendertest"
)

// showChallenge chooses the named challenge in the table of contents, on a screen of 80 by 24.
func showChallenge(t *testing.T, name, lang string) (*screen, *Course, *challenge.Challenge) {
	offered := &Course{Lang: lang}
	s := show(t, offered, nil)
	at := slices.IndexFunc(offered.Challenges.Challenges, func(c *challenge.Challenge) bool { return c.Name == name })
	s.press(strings.Repeat("j", 2+at), "enter") // The two playgrounds come first.
	return s, offered, offered.Challenges.Challenges[at]
}

func TestChallengeByKeys(t *testing.T) {
	t.Chdir(t.TempDir())
	s, offered, c := showChallenge(t, "2pc-impatient-participant", library.English)
	text := c.Text(library.English)
	s.shows(text.Introduction)
	s.press("enter", "x", "h")
	s.says(`<challenge.hint.undo Count=1>`)
	s.says(`─ <challenge.played>`)
	s.press("u", "1", "1", "1", "1", "r")
	if rendertest.Says(s.text(), `─ <challenge.played>`) {
		t.Errorf("after a restart the screen is\n%s", s.text())
	}
	s.press("1", "1", "1", "1", "down", "enter", "x", "1", "s", "s")
	s.shows(text.Explanation)
	saved, err := os.Open("2pc-impatient-participant-2.txt")
	if err != nil {
		t.Fatal(err)
	}
	defer saved.Close()
	if grade := challenge.NewGrader(s.Controller().Source.Lab, offered.Challenges).Grade(saved)[0]; !grade.Solved || grade.Moves != 7 || grade.Hints != 1 {
		t.Errorf("the saved solution is graded as %+v", grade)
	}
	s.press("q").says("▸ ✓ .*" + regexp.QuoteMeta(text.Title))
}

// TestChallengeIntroductionsFit checks that a standard terminal shows each introduction without
// scrolling, and that a tiny one does not break the screen.
func TestChallengeIntroductionsFit(t *testing.T) {
	set, err := challenge.Load(course.Builtin())
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range set.Challenges {
		for _, lang := range library.Languages() {
			s, _, _ := showChallenge(t, c.Name, lang)
			s.shows(c.Text(lang).Introduction)
			s.send(tea.WindowSizeMsg{Width: 9, Height: 3})
			for _, key := range []string{"down", "enter", "down", "enter"} {
				if lines := s.press(key).Screen(); len(lines) != 3 {
					t.Errorf("%s: the screen has %d lines", c.Name, len(lines))
				}
			}
		}
	}
}
