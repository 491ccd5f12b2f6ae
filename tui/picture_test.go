package tui

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	tea "charm.land/bubbletea/v2"

	"quorumlab/scenarios/stepper"
	"quorumlab/sim/render/rendertest"
)

// showLesson opens the first run of a built-in scenario on the simple screen.
func showLesson(t *testing.T, scenario string, width, height int) *screen {
	t.Helper()
	return show(t, scenario, 0, width, height).press("L")
}

// nextUntil presses n until done reports true, and fails the test if the run ends first.
func (s *screen) nextUntil(done func() bool) *screen {
	s.Helper()
	for !done() {
		if s.tree().Step() == s.tree().StepCount() {
			s.Fatalf("the run has ended:\n%s", s.text())
		}
		s.press("n")
	}
	return s
}

// toQuestion presses n until a question waits for its answer.
func (s *screen) toQuestion() *screen {
	return s.nextUntil(func() bool { return s.controller.Narration().AwaitsPrediction })
}

// says fails the test unless the screen matches a pattern of package rendertest.
func (s *screen) says(pattern string) {
	s.Helper()
	if got := s.text(); !rendertest.Says(got, pattern) {
		s.Errorf("%s is not on the screen:\n%s", pattern, got)
	}
}

// showsAll fails the test unless the screen has all of a text, however it is wrapped.
func (s *screen) showsAll(want string) {
	s.Helper()
	withoutSpaces := func(text string) string { return strings.Join(strings.Fields(text), "") }
	if got := s.text(); !strings.Contains(withoutSpaces(got), withoutSpaces(want)) {
		s.Errorf("%q is not on the screen:\n%s", want, got)
	}
}

// TestDigitsAnswerAQuestion checks that each choice is answered with its own reason, and that the
// diagram shows no step of the future that would give the answer away.
func TestDigitsAnswerAQuestion(t *testing.T) {
	s := showLesson(t, "paxos-second-proposer", 80, 24).toQuestion()
	s.says(`1–\d <keys.footer.predict>  n <keys.footer.reveal>`)
	if rows := s.tree().FoldedRows(20); rows[len(rows)-1].Step != s.tree().Step() {
		t.Errorf("at step %d the diagram shows %v", s.tree().Step(), rows)
	}
	stop := s.tree().Branch().Stops()[s.controller.Narration().Number-1]
	for i, choice := range stop.Choices {
		s.press(fmt.Sprint(i + 1))
		s.showsAll(choice.Why)
		glyph := glyphViolated
		if choice.Correct {
			glyph = glyphHolds
		}
		s.says(fmt.Sprintf("^%s %d  ", glyph, i+1))
	}
	if s.press("n", "1"); s.focus != panelInbox {
		t.Errorf("after the question, the key 1 focuses panel %d", s.focus)
	}
}

// TestRoutineStepsAreSkipped checks that → passes over ticks and heartbeats, except in the debugger.
func TestRoutineStepsAreSkipped(t *testing.T) {
	s := showLesson(t, "raft-election", 80, 24)
	b := s.tree().Branch()
	walk := func() (steps []int) {
		for s.press("g"); s.tree().Step() < b.Len(); {
			steps = append(steps, s.press("right").tree().Step())
		}
		return steps
	}
	if got, want := walk(), b.NotableSteps()[1:]; !slices.Equal(got, want) || len(want) == b.Len() {
		t.Errorf("of %d steps, → visits %v instead of %v", b.Len(), got, want)
	}
	if s.press("L"); len(walk()) != b.Len() {
		t.Error("in the debugger, → still skips steps")
	}
}

// TestMessagesInFlightKeepTheirOrder checks that Zab's synchronization is listed as the leader sends it.
func TestMessagesInFlightKeepTheirOrder(t *testing.T) {
	s := showLesson(t, "zab-trunc", 80, 24)
	s.nextUntil(func() bool {
		return slices.ContainsFunc(s.controller.Scene().Messages, func(m stepper.SceneMessage) bool { return m.Type == "Trunc" && m.Item >= 0 })
	})
	s.says(`▷.*<display.zab.trunc>\n.*▷.*PROPOSAL.*\n.*▷.*<display.zab.new-leader>`)
}

// TestRemovedCellsAreShown checks that an entry that a new leader overwrites is seen to go.
func TestRemovedCellsAreShown(t *testing.T) {
	s := showLesson(t, "raft-log-repair", 80, 24)
	s.nextUntil(func() bool {
		return slices.ContainsFunc(s.controller.Scene().Nodes, func(n stepper.SceneNode) bool { return len(n.Removed) > 0 })
	})
	s.says(`\[✗\w+=\w+ @\d\]`)
	s.says(`✗ <terminal.picture.removed>`)
	s.says(`\[✓.* @\d\]`)
	s.golden("lessons/removed_80x24")
}

// checkStopsFit visits every stop of every run on a screen of 80 by 24 characters. Each narration,
// question and reason must be there in full, at both levels.
func (s *screen) checkStopsFit() {
	s.Helper()
	s.send(tea.WindowSizeMsg{Width: 80, Height: 24})
	for range s.tree().Runs() {
		for i, stop := range s.tree().Branch().Stops() {
			s.run(s.do(stepper.Command{Name: stepper.GoToStop, Number: i + 1}))
			s.showsAll(stop.Text)
			for j := range stop.Choices {
				s.run(s.do(stepper.Command{Name: stepper.Predict, Number: j + 1}))
				s.showsAll(s.render(s.controller.Narration().Explanation))
			}
			s.press("m").showsAll(stop.Text)
			s.press("m")
		}
		s.nextRun()
	}
}

// TestSimpleScreenFitsEverySize checks the size of the simple screen while it shows a long text.
func TestSimpleScreenFitsEverySize(t *testing.T) {
	s := showLesson(t, "paxos-second-proposer", 80, 24).toQuestion().press("1")
	for _, size := range [][2]int{{200, 60}, {80, 24}, {60, 20}, {40, 16}, {20, 16}, {3, 16}, {20, 8}, {1, 1}} {
		s.send(tea.WindowSizeMsg{Width: size[0], Height: size[1]})
		for range 7 {
			s.press("tab").text()
		}
	}
}

// TestMessagesInFlightAreInOrder checks that the messages of one step are listed in the order in which
// they were sent. In Zab's synchronization that order carries the meaning.
func TestMessagesInFlightAreInOrder(t *testing.T) {
	s := showLesson(t, "zab-trunc", 80, 24).toQuestion().press("1", "n")
	s.says(`<display.zab.trunc>(?s:.*)PROPOSAL(?s:.*)<display.zab.new-leader>`)
}
