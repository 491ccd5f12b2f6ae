package tui

import (
	"context"
	"regexp"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"quorumlab/scenarios/spec"
	"quorumlab/scenarios/stepper"
)

// keysToStaleRead cuts off n4 and n5, writes at n1 and reads at n5.
var keysToStaleRead = []string{"p", "4", "5", "enter", "w", "1", "r", "5"}

func showPlayground(t rapid.TB, p stepper.Playground) *screen {
	t.Helper()
	made, err := lab()
	if err != nil {
		t.Fatal(err)
	}
	source, _ := p.Source(made, 1)
	s := &screen{t, NewModel(context.Background(), Options{Source: source})}
	s.hashPending = true // No test waits for the hash of a large world.
	s.run(s.open())
	return s
}

func TestPlaygroundScreens(t *testing.T) {
	s := showPlayground(t, stepper.DefaultPlayground()).press(keysToStaleRead...).press("w", "5", "h")
	s.golden("playground_lost_write")
	s.press("left", "left", "m").golden("playground_messages")
}

// One key lets 2PC block beside a 3PC that does not, and the next splits 3PC.
func TestTransfersInTwoKeys(t *testing.T) {
	s := showPlayground(t, stepper.TransfersPlayground()).press("2")
	s.golden("playground_blocked")
	s.press("5").says(`<playground.verdict.transfer.blocked>.*<playground.verdict.transfer.split>`)
}

// TestLostWriteStaysOnTheScreen makes more requests than the table has lines.
func TestLostWriteStaysOnTheScreen(t *testing.T) {
	s := showPlayground(t, stepper.DefaultPlayground()).press(keysToStaleRead...).press("w", "5", "h", strings.Repeat("r1", 8))
	s.says(`write x=A at n1 +<playground.answer.lost>`)
}

// TestVotesOfAMinorityAreFolded checks that the diagram shows a write, although the other side holds elections all the time.
func TestVotesOfAMinorityAreFolded(t *testing.T) {
	s := showPlayground(t, stepper.Playground{Protocol: "zab", Nodes: 5}).press("p", "1", "2", "enter", "w", "5", "m")
	s.says(`PROPOSAL(?s:.*)<stepper.repetitions>`)
}

func TestTabMovesAClient(t *testing.T) {
	s := showPlayground(t, stepper.DefaultPlayground()).press("p", "4", "5", "enter", "w", "1", "r", "tab", "5")
	s.showsAll("read-your-writes")
}

func TestLeavingAsksFirst(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, keys := range [][]string{{"q"}, {"d", "7", "1"}} {
		s := showPlayground(t, stepper.DefaultPlayground()).press("w", "1").press(keys...)
		s.says("<page.unsaved>")
		if s.press("1", "1", "enter").press(keys...); s.overlay != nil || s.tree() != nil && len(s.tree().NodeNames()) == 5 {
			t.Errorf("after saving, %v leads to:\n%s", keys, s.text())
		}
	}
}

func TestLeavingALessonAsksFirst(t *testing.T) {
	t.Chdir(t.TempDir())
	changed := func() *screen { return showLesson(t, "cap-partition", 80, 24).to(8).press("c", "1") }
	changed().press("q").says("<page.unsaved>")
	changed().nextRun().press("q").says("<page.unsaved>")
	for name, s := range map[string]*screen{
		"no change": showLesson(t, "cap-partition", 80, 24).to(8),
		"undoing":   changed().press("z"),
		"saving":    changed().nextRun().press("q", "1", "1", "enter"),
	} {
		if s.press("q"); s.tree() != nil {
			t.Errorf("after %s, q leads to:\n%s", name, s.text())
		}
	}
}

func TestNextLessonAsksFirst(t *testing.T) {
	s := showLesson(t, "cap-partition", 80, 24).to(8).press("c", "1")
	s.controller.Lessons = []*spec.Scenario{s.tree().Scenario, showLesson(t, "quorum-overlap", 80, 24).tree().Scenario}
	for presses := 0; s.overlay == nil && presses < 50; presses++ {
		s.press("n")
	}
	s.says("<page.unsaved>")
	if before := s.tree().Scenario.Name; before != "cap-partition" || s.press("2").tree().Scenario.Name == before {
		t.Errorf("discarding the work in %s leads to:\n%s", before, s.text())
	}
}

// TestValuesShowNoMessages goes through the first lesson, which explains what a node is.
func TestValuesShowNoMessages(t *testing.T) {
	s := showLesson(t, "one-application", 80, 24)
	for jargon := regexp.MustCompile(`epoch|phase|[A-Z]{5}`); !s.tree().IsFinished(); s.press("n") {
		if text := s.text(); jargon.MatchString(text) {
			t.Errorf("the lesson shows:\n%s", text)
		}
	}
}

// TestKeysWaitForAnAction types a second request before the first has been executed.
func TestKeysWaitForAnAction(t *testing.T) {
	s := showPlayground(t, stepper.DefaultPlayground())
	slow := s.do(stepper.Command{Name: stepper.Write, Node: 1})
	s.press("r", "2").run(slow)
	s.says(`write x=A at n1.*\n.*read x at n2`)
}
