package tui

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	tea "charm.land/bubbletea/v2"

	"quorumlab/protocols/i18n"
	"quorumlab/reports/site"
	"quorumlab/scenarios/stepper"
	"quorumlab/sim"
	"quorumlab/sim/render"
	"quorumlab/sim/render/rendertest"
)

// at fails the test unless the position is after the given step.
func (s *screen) at(step int) {
	s.Helper()
	if s.tree().Step() != step {
		s.Errorf("the position is after step %d, want %d", s.tree().Step(), step)
	}
}

func (s *screen) isOnBranch(name string) {
	s.Helper()
	if s.tree().Branch().Name != name {
		s.Errorf("the branch is %s, want %s", s.tree().Branch().Name, name)
	}
}

func TestKeysWalk(t *testing.T) {
	s := show(t, "cap-partition", 1, 80, 24)
	first, last := s.tree().Branch().KeySteps()[1], s.tree().Branch().Len()
	for _, test := range []struct {
		keys string
		want int
	}{
		{"right", 1},
		{"left", 0},
		{"j", 1},
		{"down", 2},
		{"k", 1},
		{"up", 0},
		{"G", last},
		{"g", 0},
		{"pgdown", 8},
		{"pgup", 0},
		{"n", first},
		{"N", 0},
	} {
		s.press(test.keys)
		if s.tree().Step() != test.want {
			t.Errorf("%s leads to step %d, want %d", test.keys, s.tree().Step(), test.want)
		}
	}
}

// TestDigitChoosesAPanel checks that a digit gives a panel the focus, and is not a repeat count for
// the next key.
func TestDigitChoosesAPanel(t *testing.T) {
	s := show(t, "cap-partition", 1, 80, 24).press("right")
	for i, name := range []string{"inbox", "diagram", "inspector", "changes", "history", "verdicts", "nodes"} {
		s.press(string(rune('1' + i)))
		s.says(fmt.Sprintf(`═ \[%d\] <terminal.panel.%s>`, i+1, name))
	}
	s.press("6", "right")
	if s.at(2); s.focus != panelVerdicts {
		t.Errorf("a step gave panel %d the focus", s.focus)
	}
	s.press("tab", "tab")
	s.says(`═ \[1\] <terminal.panel.inbox>`)
	s.press("+")
	if len(s.layout.fullWidth) != 1 {
		t.Errorf("zoomed, there are panels %v", s.layout.fullWidth)
	}
	s.press("+")
	if len(s.layout.fullWidth) != 2 {
		t.Errorf("not zoomed any more, there are panels %v", s.layout.fullWidth)
	}
}

// TestLesson goes to a violation, reads its reason, prevents the partition, and moves between the
// resulting branches.
func TestLesson(t *testing.T) {
	s := show(t, "cap-partition", 1, 80, 24).press("v")
	reason := s.render(s.tree().Violations()[0].Line())
	s.showsText(reason)
	s.says(`<playground.verdict.stale>`)
	s.press("t")
	s.showsText(reason)
	s.press("esc", "X")
	s.says(`<stepper.notice.no-longer-violated>`)
	s.says(`<stepper.step.prevented Time=5\.0 s Fault=<stepper.action.partition>: N1 \| N2>`)
	s.press("G")
	if v := s.tree().Violations(); len(v) > 0 {
		t.Errorf("found %+v", v)
	}
	s.press("z")
	s.isOnBranch("stale-answer")
	s.press("v", "v")
	s.press("v")
	s.at(23) // v wraps around to the first violation.
	s.press("ctrl+r")
	s.says(`↳ <stepper.branch.default-name Number=1>`)
	s.press("b")
	s.says(`<stepper.branch.fork Parent=N2 answers from its own copy Step=12>`)
	s.press("k", "k", "enter")
	s.isOnBranch("stale-answer")
}

// TestPlan prevents a planned fault from the inbox.
func TestPlan(t *testing.T) {
	s := show(t, "cap-partition", 1, 80, 24).press("1", "j", "j")
	s.says(`▸ ! <stepper.action.partition>: N1 \| N2`)
	s.press("enter")
	s.showsText(s.render(i18n.New("stepper.notice.refused", "Reason", i18n.New("stepper.refusal.planned"))))
	s.press("x")
	s.says(`<stepper.notice.no-longer-violated>`)
	s.nextRun()
	s.isOnBranch("no-answer")
	s.nextRun()
	s.isOnBranch("no-fault")
}

func TestKeysAct(t *testing.T) {
	s := show(t, "cap-partition", 1, 80, 24)
	s.to(4).press("c")
	s.says(`<terminal.menu.crash>`)
	s.press("2")
	s.at(5)
	if s.tree().World().Nodes[1].Up {
		t.Error("N2 is up")
	}
	s.press("c", "2")
	s.at(6)
	if !s.tree().World().Nodes[1].Up {
		t.Error("N2 is down")
	}
	s.press("c", "1")
	s.at(7)
	if s.tree().World().Nodes[0].Up {
		t.Error("N1 is up")
	}
	s.press("z")
	s.at(6)
	s.press("h")
	s.says(`<stepper.notice.refused Reason=<stepper.refusal.nothing-cut>>`)
	s.press("p")
	s.says(`<terminal.sides.question>`)
	s.press("2").shows("N1 | N2")
	s.press("enter")
	s.shows("╳")
	if s.tree().World().Network.Reachable(1, 2) {
		t.Error("N1 reaches N2")
	}
	s.press("h")
	if !s.tree().World().Network.Reachable(1, 2) {
		t.Error("healed, N1 does not reach N2")
	}
}

// TestInboxOfDatagrams delivers, drops, duplicates and delays a datagram.
func TestInboxOfDatagrams(t *testing.T) {
	s := show(t, "quorum-rw", 0, 80, 24)
	for !hasMessage(s) && s.tree().Step() < s.tree().Branch().Len() {
		s.press("2", "right")
	}
	at := s.tree().Position()
	for key, kind := range map[string]sim.Kind{"enter": sim.Deliver, "x": sim.Drop, "D": sim.Duplicate} {
		s.tree().GoTo(at)
		s.press("1")
		selectMessage(s)
		s.press(key)
		if made := s.tree().LastStep(); s.tree().Branch() == at.Branch || made == nil || made.Choice.Kind != kind {
			t.Errorf("%s: made was %+v on %s", key, made, s.tree().Branch().Name)
		}
	}
	s.tree().GoTo(at)
	s.press("1")
	selectMessage(s)
	s.press("W")
	interventions := s.tree().Branch().Interventions
	if s.tree().Branch() == at.Branch || interventions[len(interventions)-1].Delay == nil {
		t.Errorf("delayed is %+v", interventions)
	}
	if s.press("2", "x"); !s.controller.Notice.Has("terminal.inbox.select-first") {
		t.Errorf("elsewhere x says %q", s.notice())
	}
}

func hasMessage(s *screen) bool {
	for _, i := range s.visibleInbox() {
		if i.Kind == "message" {
			return true
		}
	}
	return false
}

func selectMessage(s *screen) {
	for k, i := range s.visibleInbox() {
		if i.Kind == "message" {
			s.selectedItem = k
			return
		}
	}
	s.Fatal("no message is under way")
}

func TestKeysLook(t *testing.T) {
	s := show(t, "cap-partition", 1, 80, 24)
	s.to(5).press("M", "a", "G", "'", "a")
	s.at(5)
	s.to(s.tree().Step() + 12).press("B")
	s.says(`\[4\] <stepper.baseline.mark Mark=a>`)
	s.press("/", "node:n2 type:receive", "enter")
	s.says(`\[2\] <terminal.panel.filtered-diagram Query=node:n2 type:receive>`)
	found := len(s.matches())
	if found == 0 || found == s.tree().Branch().Len() {
		t.Errorf("found %d steps", found)
	}
	s.press("g", "right")
	s.at(s.matches()[0])
	s.press("right")
	s.at(s.matches()[1])
	s.press("left")
	s.at(s.matches()[0])
	if s.press("'", "a"); len(s.matches()) != found {
		t.Errorf("after a jump %d steps are found, and were %d", len(s.matches()), found)
	}
	s.press("esc")
	if s.isFiltered() {
		t.Error("esc did not clear the filter")
	}
	s.press("o")
	s.says(`\[1\] <terminal.panel.node-inbox Node=N1>`)
	s.press("2", "enter")
	s.says(`═ \[3\] <terminal.panel.inspector>`)
	s.press("?", s.render(i18n.New("keys.help.heal")))
	s.says(`<keys.help.heal>`)
	s.press("esc", "]", "]", "[")
	if playbackSpeeds[s.speedIndex] != 10 {
		t.Errorf("the speed is %d", playbackSpeeds[s.speedIndex])
	}
}

// TestPlay checks that playback stops at a question and at a violation.
func TestPlay(t *testing.T) {
	s := show(t, "cap-partition", 1, 80, 24)
	stops := s.tree().Branch().Stops()
	question := stops[slices.IndexFunc(stops, stepper.Stop.IsQuestion)]
	play := func() {
		s.press("space")
		for range s.tree().StepCount() {
			s.playStep(s.playbackID)
		}
	}
	s.to(question.Step - 1)
	if play(); s.playing || s.tree().Step() != question.Step {
		t.Errorf("it stopped at step %d", s.tree().Step())
	}
	s.toQuestion().showsText(question.Text)
	s.press("n").showsText(s.render(question.Explain(0)))
	violatedAt := s.tree().Violations()[0].ViolatedAt
	s.to(violatedAt - 1)
	if play(); s.playing || s.tree().Step() != violatedAt {
		t.Errorf("it plays on to step %d, behind the violation", s.tree().Step())
	}
	s.press("space", "space")
	if s.playing {
		t.Error("playback continues after the key to stop it")
	}
}

func TestCommandLine(t *testing.T) {
	s := show(t, "zab-partition", 0, 80, 24)
	for _, test := range []struct{ line, want string }{
		{"go 100", "100/"},
		{"120", "120/"},
		{"time 3s", `2\.9`},
		{"break n1 n2", "<stepper.notice.branched>"},
		{"pause n9", "<terminal.unknown-node Name=n9>"},
		{"pause n2", "<stepper.branch.default-name Number=1>"},
		{"pause n2", "<stepper.notice.refused Reason=<stepper.refusal.already-paused Node=n2>>"},
		{"resume n2", "<stepper.branch.default-name Number=1>"},
		{"go", "<terminal.usage Usage=go STEP>"},
		{"nonsense", "<terminal.unknown-command Name=nonsense>"},
		{"theme light", "<stepper.branch.default-name>"},
		{"help", ":pause NODE"},
	} {
		s.press("esc", ":", test.line, "enter")
		if got := s.text(); !rendertest.Says(got, test.want) {
			t.Errorf(":%s does not show %q:\n%s", test.line, test.want, got)
		}
	}
}

// TestSave writes a branch as a trace, which replays.
func TestSave(t *testing.T) {
	file := filepath.Join(t.TempDir(), "branch.trace.jsonl")
	s := show(t, "cap-partition", 1, 80, 24).to(8).press("c", "1")
	s.press("e")
	s.says(`<terminal.export.trace>`)
	s.press("enter")
	s.overlay.(*prompt).input.SetValue("")
	s.press(file, "enter")
	s.says(`<terminal.export.written>`)
	made, err := lab()
	if err != nil {
		t.Fatal(err)
	}
	trace, err := os.Open(file)
	if err != nil {
		t.Fatal(err)
	}
	defer trace.Close()
	if _, err := made.Replay(t.Context(), trace); err != nil {
		t.Error(err)
	}
}

// TestExportFormats exports a run and a branch of it in every format.
func TestExportFormats(t *testing.T) {
	t.Chdir(t.TempDir())
	s := show(t, "cap-partition", 1, 80, 24).to(8)
	for range 2 {
		for i, format := range site.Formats() {
			if s.press("e", strconv.Itoa(i+2), "enter"); !s.controller.Notice.Has("terminal.export.written") {
				t.Errorf("%s: %s", format.Name, s.notice())
			}
		}
		s.press("c", "1")
	}
}

// TestCancelledTaskIsDiscarded checks that a task that finishes after it was cancelled changes
// nothing.
func TestCancelledTaskIsDiscarded(t *testing.T) {
	s := show(t, "cap-partition", 1, 80, 24).to(5)
	late := s.do(stepper.Command{Name: stepper.Crash, Node: 1})
	s.press("esc")
	s.says(`<stepper.notice.cancelled>`)
	s.run(late)
	if s.tree().Branch().Parent != nil {
		t.Error("what was stopped made a branch")
	}
	s.send(tea.BackgroundColorMsg{})
	s.text()
}

// TestEveryKeyIsUsedOnce checks that no two bindings share a key, and that the table lists every
// binding.
func TestEveryKeyIsUsedOnce(t *testing.T) {
	seen := map[string]string{}
	for _, b := range bindings() {
		for _, key := range strings.Fields(b.keys) {
			if other, twice := seen[key]; twice {
				t.Errorf("%q does %q and %q", key, other, b.name)
			}
			seen[key] = b.name
			if bindingOf(key).name != b.name {
				t.Errorf("%q does something else", key)
			}
		}
		if !strings.Contains(KeyTable(""), render.English(b.help())) {
			t.Errorf("the table has no %q", b.name)
		}
	}
}

// TestNextLessonStartsAfresh checks that the marks and the inbox filter of one lesson do not carry
// over to the next.
func TestNextLessonStartsAfresh(t *testing.T) {
	s := show(t, "zab-partition", 0, 80, 24).press("right", "M", "a", "B", "o", "o", "o")
	s.run(RunTasks(s.controller.OpenScenario(show(t, "cap-partition", 0, 80, 24).tree().Scenario)))
	s.press("right", "1").says(`\[1\] <terminal.panel.inbox> ═`)
	s.press("4").says(`\[4\] <stepper.baseline.previous-step>`)
}
