package tui

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	tea "charm.land/bubbletea/v2"

	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/library"
	"quorumlab/scenarios/library/glossary"
	"quorumlab/scenarios/stepper"
	"quorumlab/sim/render"
)

// goldenLessons names one lesson for each kind of cluster: replicas, a commit protocol, a consensus
// protocol, and applications around a service.
var goldenLessons = []string{"quorum-overlap", "2pc-blocking", "zab-trunc", "lock-fencing"}

// smallerLessons holds the overrides of the lessons that have too many nodes for the stepper.
var smallerLessons = map[string][]string{
	"two-thousand-machines": {"applications.subscriber=100", "runs.told.timeline.1.crash=subscriber1", "expect.all.happens=[]"},
}

// TestLessons checks every scenario with a conclusion: its introduction fits on the first page, no verdict gives away
// the answer to a question, and its decisive step shows the nodes and the translated reason on one
// screen, as does every stop. The screens of goldenLessons are compared with files.
func TestLessons(t *testing.T) {
	made, err := lab()
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range made.BuiltinNames() {
		lesson, err := made.LoadBuiltin(name, smallerLessons[name]...)
		if err != nil {
			t.Fatal(err)
		}
		if lesson.Conclusion == "" {
			continue
		}
		for i := range lesson.Runs {
			lesson.Runs[i].Described = nil // The narration also fits the smaller form.
		}
		t.Run(lesson.Name, func(t *testing.T) {
			s := showScenario(t, lesson, 0, 80, 24).press("L")
			if about := strings.Fields(lesson.About); len(about) > 0 {
				s.shows(about[len(about)-1] + "\n") // the first page has room for all of it
			}
			for range s.tree().Runs() { // and back to the first
				s.checkQuestionsComeFirst()
				s.nextRun()
			}
			for run := 0; len(s.tree().Violations()) == 0 && run < len(s.tree().Runs()); run++ {
				s.nextRun()
			}
			s.to(s.tree().Branch().DecisiveStep())
			for _, v := range s.tree().Violations()[:min(1, len(s.tree().Violations()))] {
				checkTranslated(t, v.Line())
				if s.press("g", "v"); !s.showsValues() {
					s.showsText(s.render(v.Line()))
				}
			}
			for _, size := range [][2]int{{80, 24}, {120, 40}} {
				s.send(tea.WindowSizeMsg{Width: size[0], Height: size[1]})
				if s.updateLayout(); s.layout.fullWidth[0].panel != panelNodes && s.tree().Step() < s.tree().StepCount() {
					t.Errorf("the nodes are not shown:\n%s", s.text())
				}
				if slices.Contains(goldenLessons, lesson.Name) {
					s.golden(fmt.Sprintf("lessons/%s_%dx%d", lesson.Name, size[0], size[1]))
				}
			}
			s.checkStopsFit()
		})
	}
}

// checkQuestionsComeFirst fails if a verdict gives an answer away: a run's first question comes before its first
// violation, and no violation hides a question by falling on the same step.
func (s *screen) checkQuestionsComeFirst() {
	s.Helper()
	questions := slices.DeleteFunc(s.tree().Branch().Stops(), func(s stepper.Stop) bool { return !s.IsQuestion() })
	for i, q := range questions {
		for _, v := range s.tree().Violations() {
			// No question is about a property that the run leaves open, or about the moment in every
			// transfer at which the books do not add up, unless it asks for the count.
			aside := v.Expected == "any" || v.Property == "conservation" && !strings.Contains(q.Text, "count")
			if v.ViolatedAt == q.Step || i == 0 && v.ViolatedAt < q.Step && !aside {
				s.Errorf("%s: %s is violated at step %d (%v), and only step %d (%v) asks %q", s.tree().Branch().Name, v.Property, v.ViolatedAt, s.tree().Branch().Time(v.ViolatedAt), q.Step, q.At, q.Text)
			}
		}
	}
}

// checkTranslated fails the test if the Chinese text of a message has no Chinese in it, or still
// has an English sentence.
func checkTranslated(t *testing.T, message i18n.Message) {
	t.Helper()
	got := render.In("zh", message)
	if !regexp.MustCompile(`\p{Han}`).MatchString(got) || regexp.MustCompile(`\b(the|of|is|was|at|to|by|a|violated)\s`).MatchString(got) {
		t.Errorf("%v is not translated: %q", message, got)
	}
}

// TestChinese checks the help for the keys, the errors of typed commands, and a lesson's first
// page, violation and last page.
func TestChinese(t *testing.T) {
	for _, b := range bindings() {
		checkTranslated(t, b.help())
	}
	scenario, err := library.Translate(show(t, "cap-partition", 1, 80, 24).tree().Scenario, "zh")
	if err != nil {
		t.Fatal(err)
	}
	source := *show(t, "cap-partition", 1, 80, 24).tree().Source
	source.Scenario = scenario
	s := &screen{t, NewModel(t.Context(), Options{Source: &source, Run: 1, Lang: "zh"})}
	s.run(s.open())
	s.golden("chinese_start")
	s.press("v").golden("chinese_violation")
	s.press("G").golden("chinese_end")
	for _, wrong := range []string{"nothing", "go x", "time x", "run x", "pause x", "break N1", "diff x", "theme x"} {
		checkTranslated(t, s.press("esc", ":"+wrong, "enter").controller.Notice)
	}
}

// TestRestartInTheFirstLesson checks that a restart by hand is explained in plain words, and that
// values that the node has not rebuilt yet are not marked as changed.
func TestRestartInTheFirstLesson(t *testing.T) {
	s := show(t, "one-application", 0, 80, 24)
	s.to(s.tree().Branch().StepAt(3*time.Second)).press("c", "1", "c", "1")
	s.says(`<stepper.step.restart Event=<narrate.label.restarts Node=n1>>`)
	for _, fact := range s.tree().Summary() {
		if fact.Changed[0] {
			t.Errorf("%s is marked: %q", fact.Name, fact.Values[0])
		}
	}
}

// TestStrayEnter checks that the inspector shows the way back, and hides neither the last page nor
// the next first page.
func TestStrayEnter(t *testing.T) {
	s := show(t, "one-application", 0, 80, 24)
	s.press("7").says(`<stepper.waiting.title> +<stepper.waiting.start>`)
	s.press("2", "enter").says(`═ \[2\] <terminal.panel.diagram>`)
	s.press("enter").says(`2 <terminal.panel.diagram>  \? `)
	s.press("enter").says(`═ \[2\] <terminal.panel.diagram>`)
	s.to(s.tree().StepCount()-1).press("enter", "n").says(`═ \[2\] <terminal.panel.last-page>`)
	s.press("enter", "n").says(`═ \[2\] <terminal.panel.first-page>`)
}

// TestTerms checks that the key i explains the terms on the screen, and that the glossary has every
// row of the table of nodes.
func TestTerms(t *testing.T) {
	s := show(t, "2pc-coordinator-crash", 1, 80, 24).to(40)
	var here string
	for _, c := range newTermsMenu(s.Model).items {
		if c.Heading == s.render(i18n.New("terminal.terms.on-screen")) {
			here += "\n" + plainLowerCase(c.Text)
		}
	}
	for _, want := range []string{"in doubt:", "lock, locks:", "coordinator, coordinates:", "waits for:"} {
		if !strings.Contains(here, "\n"+want) {
			t.Errorf("%q is not among the terms on the screen:%s", want, here)
		}
	}
	words := []string{"~", "forced", "null"}
	for _, p := range s.tree().Lab.Catalog.Protocols {
		for _, field := range p.Lab.SummaryFields {
			name, _, _ := strings.Cut(field, "=")
			words = append(words, name)
		}
	}
	for _, lang := range library.Languages() {
		terms, err := glossary.Terms(s.tree().Lab, lang)
		if err != nil {
			t.Fatal(err)
		}
		for _, word := range words {
			if !slices.ContainsFunc(terms, func(term glossary.Term) bool { return term.OccursIn(word) }) {
				t.Errorf("%s: %q is not explained", lang, word)
			}
		}
		if at := slices.IndexFunc(terms, func(term glossary.Term) bool { return term.OccursIn("client") }); lang == "zh" && terms[at].Names[0] != "客户端" {
			t.Errorf("a Chinese entry is headed %q", terms[at].Names)
		}
	}
}
