package tui

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	tea "charm.land/bubbletea/v2"

	"quorumlab/scenarios"
	"quorumlab/scenarios/timeline"
)

// TestDecisiveMoments shows, of each lesson, the moment that decides (timeline.Line.Decisive), in the
// first run that violates something, or else in its first run. What each node holds and why the verdict is what it is are on one screen.
func TestDecisiveMoments(t *testing.T) {
	made, err := lab()
	if err != nil {
		t.Fatal(err)
	}
	chapters, err := made.Course(scenarios.English)
	if err != nil {
		t.Fatal(err)
	}
	for _, chapter := range chapters {
		for _, lesson := range chapter.Lessons {
			t.Run(lesson.Name, func(t *testing.T) {
				s := showScenario(t, lesson.Scenario, 0, 80, 24)
				if about := strings.Fields(lesson.Scenario.About); len(about) > 0 {
					s.shows(about[len(about)-1] + "\n") // the first page has room for all of it
				}
				for run := 1; len(s.t.Violations()) == 0 && run < len(s.t.Runs()); run++ {
					s.press("R")
				}
				if len(s.t.Violations()) == 0 {
					s.press("R") // back to the first
				}
				s.to(s.t.Line().Decisive())
				for _, v := range s.t.Violations()[:min(1, len(s.t.Violations()))] {
					translated(t, v.Line())
				}
				for _, size := range [][2]int{{80, 24}, {120, 40}} {
					s.send(tea.WindowSizeMsg{Width: size[0], Height: size[1]})
					s.golden(fmt.Sprintf("lessons/%s_%dx%d", lesson.Name, size[0], size[1]))
				}
			})
		}
	}
}

// TestCourse goes from the contents through a lesson to the next one by the keys that the screen shows, and the lesson
// is done then.
func TestCourse(t *testing.T) {
	made, err := lab()
	if err != nil {
		t.Fatal(err)
	}
	course, err := made.Course(scenarios.English)
	if err != nil {
		t.Fatal(err)
	}
	first, second := course[0].Lessons[0], course[0].Lessons[1]
	kept := []string(nil)
	s := &screen{t, NewModel(t.Context(), Options{
		Subject: &timeline.Subject{Lab: made, Seed: 1}, Course: course, Lang: scenarios.English,
		Keep: func(done []string) error { kept = done; return nil },
	})}
	s.send(tea.WindowSizeMsg{Width: 80, Height: 24})
	s.Init()
	s.shows("start here: " + first.Title)
	s.press("enter")
	s.shows("═ [2] who is who")
	for range 30 { // through both runs
		if s.t.Scenario.Name == second.Name {
			break
		}
		s.press("n")
	}
	s.shows(second.Title)
	if !slices.Equal(kept, []string{first.Name}) {
		t.Errorf("done are %q", kept)
	}
	s.press("q")
	s.shows("next: " + second.Title)
	s.press("/", "crash zab")
	s.shows("▸ zab-leader-crash")
	s.press("enter")
	s.shows("zab-leader-crash")
	s.press("i")
	s.shows("type to filter")
	s.press("zxid")
	s.shows("The number of a Zab transaction")
}

// translated fails if the Chinese for a text lacks Chinese, or still has an English sentence in it.
func translated(t *testing.T, english string) {
	t.Helper()
	got := scenarios.Phrases("zh").Say(english)
	if !regexp.MustCompile(`\p{Han}`).MatchString(got) || regexp.MustCompile(`\b(the|of|is|was|at|to|by|a|violated)\s`).MatchString(got) {
		t.Errorf("%q is not translated (scenarios/phrases-zh.yaml): %q", english, got)
	}
}

// TestChinese checks the keys, and shows a lesson's first page, its violation and its end.
func TestChinese(t *testing.T) {
	for _, b := range bindings() {
		translated(t, b.help)
		if b.foot != "" {
			translated(t, b.foot)
		}
	}
	scenario, err := scenarios.Translate(show(t, "cap-partition", 1, 80, 24).t.Scenario, "zh")
	if err != nil {
		t.Fatal(err)
	}
	s := showScenario(t, scenario, 1, 80, 24)
	s.say = scenarios.Phrases("zh").Say
	s.golden("chinese_start")
	s.press("v").golden("chinese_violation")
	s.press("G").golden("chinese_end")
	for _, wrong := range []string{"nothing", "go x", "time x", "run x", "pause x", "break N1", "diff x", "theme x"} {
		if s.press("esc", ":"+wrong, "enter"); regexp.MustCompile(`\b(no|not|are|takes|mean)\b`).MatchString(s.say(s.message)) || s.message == "" {
			t.Errorf(":%s is answered by %q", wrong, s.say(s.message))
		}
	}
}

// TestRestartInTheFirstLesson: a newcomer is told of it in plain words, and what is not yet rebuilt is not marked as a change.
func TestRestartInTheFirstLesson(t *testing.T) {
	s := show(t, "one-application", 0, 80, 24)
	s.to(s.t.Line().StepAt(14*time.Second) + 1)
	s.shows("n1 restarts from its disk. What it had in memory is gone")
	for _, fact := range s.t.Glance() {
		if fact.Changed[0] {
			t.Errorf("%s is marked: %q", fact.Name, fact.Values[0])
		}
	}
}
