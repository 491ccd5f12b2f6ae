package course

import (
	"errors"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"unicode"

	"quorumlab/scenarios"
	"quorumlab/scenarios/library"
	"quorumlab/scenarios/spec"
)

// lessons are the scenarios that a student without a teacher can follow.
var lessons = []string{
	"cap-partition", "mysql-ab", "2pc-coordinator-crash", "3pc-partition", "paxos-duelling-proposers",
	"zab-leader-crash", "zab-partition", "quorum-rw", "lww-clock-skew", "isolated-voter",
}

// TestTranslations finds each line of the lessons, and of what shows a row of the lecture notes, in
// Chinese, and no translation of a line that there is not, or not any more.
func TestTranslations(t *testing.T) {
	lab, err := scenarios.NewLab()
	if err != nil {
		t.Fatal(err)
	}
	files, err := fs.Glob(library.Files, "zh/*.yaml")
	if err != nil || len(files) < len(lessons) {
		t.Fatalf("found %d translations: %v", len(files), err)
	}
	names := slices.Clone(lessons)
	for _, file := range files {
		names = append(names, strings.TrimSuffix(strings.TrimPrefix(file, "zh/"), ".yaml"))
	}
	rows, err := Rows(lab)
	if err != nil {
		t.Fatal(err)
	}
	for _, row := range rows {
		names = append(names, row.Scenario)
	}
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		scenario, err := lab.LoadBuiltin(name)
		if err != nil {
			t.Fatal(err)
		}
		translation, err := Translation(name, "zh")
		if err != nil {
			t.Fatal(err)
		}
		lines := append(narration(scenario), "title", "about")
		for _, run := range scenario.Runs {
			if run.Title != "" {
				lines = append(lines, "run "+run.Name)
			}
		}
		for _, line := range lines {
			if !strings.ContainsFunc(translation[line], func(r rune) bool { return unicode.Is(unicode.Han, r) }) {
				t.Errorf("%s: %q is not translated: %q", name, line, translation[line])
			}
		}
		for line := range translation {
			if !slices.Contains(lines, line) {
				t.Errorf("%s: the scenario does not say %q", name, line)
			}
		}
	}
}

// TestLessons has each run of a lesson ask, then say why, and propose what to try.
func TestLessons(t *testing.T) {
	lab, err := scenarios.NewLab()
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range lessons {
		scenario, err := lab.LoadBuiltin(name)
		if err != nil {
			t.Fatal(err)
		}
		for _, run := range scenario.Runs {
			asked, why, try := false, false, false
			for _, entry := range run.Timeline {
				switch a := entry.Action.(type) {
				case spec.Ask:
					asked = true
				case spec.Say:
					why = why || asked && strings.HasPrefix(a.Text, "Why")
					try = try || asked && strings.HasPrefix(a.Text, "Try in `step`: ")
				}
			}
			if !asked || !why || !try {
				t.Errorf("%s, run %s: asks %v, then says why %v and what to try %v", name, run.Name, asked, why, try)
			}
		}
	}
}

// TestTranslate changes the words of a scenario, not the scenario.
func TestTranslate(t *testing.T) {
	lab, err := scenarios.NewLab()
	if err != nil {
		t.Fatal(err)
	}
	// A line of somebody's own has no translation.
	scenario, err := lab.LoadBuiltin("cap-partition", "timeline.0.say=Mine.")
	if err != nil {
		t.Fatal(err)
	}
	before := narration(scenario)
	told, err := Translate(scenario, "zh")
	if err != nil {
		t.Fatal(err)
	}
	after := narration(told)
	if len(after) != len(before) || !slices.Contains(after, "Mine.") || slices.Contains(after, before[1]) {
		t.Errorf("found %q", after)
	}
	if !slices.Equal(narration(scenario), before) || told.Canonical != scenario.Canonical {
		t.Error("the scenario itself changed")
	}
	for _, name := range []string{"", "..", "a/../cap-partition", "zab-observer"} {
		if translation, err := Translation(name, "zh"); err != nil || translation != nil {
			t.Errorf("%q: found %v, %v", name, translation, err)
		}
	}
	if _, err := Translate(scenario, "zhh"); err == nil || !strings.Contains(err.Error(), `did you mean "zh"?`) {
		t.Errorf("found %v", err)
	}
	_, err = spec.Decode[spec.Translation]("t.yaml", []byte("a:\n"))
	if _, ok := errors.AsType[spec.Problems](err); !ok {
		t.Errorf("an empty line passes: %v", err)
	}
}

// narration returns what a scenario says, asks and answers, each line once, in order.
func narration(s *spec.Scenario) []string {
	var lines []string
	add := func(text string) {
		if text != "" && !slices.Contains(lines, text) {
			lines = append(lines, text)
		}
	}
	for _, run := range s.Runs {
		for _, entry := range run.Timeline {
			switch a := entry.Action.(type) {
			case spec.Say:
				add(a.Text)
			case spec.Ask:
				add(a.Question)
				add(a.Answer)
			}
		}
	}
	return lines
}

func TestPhrasebook(t *testing.T) {
	for english, want := range map[string]string{
		"epoch":           "纪元",
		"epoch-1 crashes": "epoch-1 崩溃", // a label is not translated inside a name
		"✗ N2 answered 0 of 1 while it was cut off: given up":                 "✗ N2：1 个请求中 0 个得到应答（它被隔离期间）：已放弃",
		`x, but "my lock" is the initial value of x, and thus older than "b"`: `x，但 "my lock" 是 x 的初始值，因此比 "b" 旧`,
		"the longest wait of reads at B was 4.001s":                           "B 上读的最长等待为 4.001s",
		"unknown $1 words": "unknown $1 words",
	} {
		if got := scenarios.Phrases("zh").Say(english); got != want || scenarios.Phrases(English).Say(english) != english {
			t.Errorf("%q becomes %q, want %q", english, got, want)
		}
	}
}

// An empty entry would erase a sentence from the screen.
func TestNoPhraseOrTermIsEmpty(t *testing.T) {
	for english, other := range scenarios.Phrases("zh").Exact {
		if other == "" {
			t.Errorf("phrases-zh.yaml has nothing for %q", english)
		}
	}
	lab, err := scenarios.NewLab()
	if err != nil {
		t.Fatal(err)
	}
	for _, lang := range Languages() {
		terms, err := Glossary(lab, lang)
		if at := slices.IndexFunc(terms, func(term Term) bool { return term.Meaning == "" }); at >= 0 {
			t.Errorf("%s: %v means nothing", lang, terms[at].Names)
		} else if err != nil {
			t.Error(err)
		}
	}
}

// A scenario that is told in Chinese has its verdicts in Chinese, too.
func TestExpectationsAreTranslated(t *testing.T) {
	lab, err := scenarios.NewLab()
	if err != nil {
		t.Fatal(err)
	}
	files, _ := filepath.Glob("../library/zh/*.yaml")
	for _, file := range files {
		scenario, err := lab.LoadBuiltin(strings.TrimSuffix(filepath.Base(file), ".yaml"))
		if err != nil {
			t.Fatal(err)
		}
		for i := range scenario.Runs {
			for _, c := range scenario.Runs[i].Expect.Happens {
				if _, known := scenarios.Phrases("zh").Exact[c.Phrase]; !known && c.Phrase != "" {
					t.Errorf("%s: phrases-zh.yaml lacks %q", scenario.Name, c.Phrase)
				}
			}
		}
	}
}
