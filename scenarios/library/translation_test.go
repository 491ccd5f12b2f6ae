package library_test

import (
	"bytes"
	"errors"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"unicode"

	"quorumlab/checker/expect"
	"quorumlab/scenarios"
	"quorumlab/scenarios/builtin"
	"quorumlab/scenarios/library"
	"quorumlab/scenarios/spec"
	"quorumlab/sim/render"
)

// hasWords matches a text that needs a translation, unlike a choice such as "A", "n1" or "1.1".
var hasWords = regexp.MustCompile(`\pL\pL`)

// Every line of the lessons and of the scenarios with a topic has a Chinese translation,
// and every translation belongs to an existing line.
func TestTranslations(t *testing.T) {
	lab, err := builtin.NewLab()
	if err != nil {
		t.Fatal(err)
	}
	files, err := fs.Glob(library.Files, "zh/*.yaml")
	if err != nil || len(files) == 0 {
		t.Fatalf("found %d translations: %v", len(files), err)
	}
	for _, file := range files {
		if name := strings.TrimSuffix(path.Base(file), ".yaml"); !slices.Contains(lab.BuiltinNames(), name) {
			t.Errorf("%s translates no scenario", file)
		}
	}
	for _, name := range lab.BuiltinNames() {
		scenario, err := lab.LoadBuiltin(name)
		if err != nil {
			t.Fatal(err)
		}
		translation, err := library.LoadTranslation(name, "zh")
		if err != nil {
			t.Fatal(err)
		}
		hasTopic := slices.ContainsFunc(scenario.Runs, func(run spec.Run) bool { return len(run.Topics) > 0 })
		if translation == nil && scenario.Conclusion == "" && !hasTopic {
			continue
		}
		lines := append(narration(scenario), "title", "about")
		if scenario.Conclusion != "" {
			lines = append(lines, "conclusion")
		}
		for _, run := range scenario.Runs {
			if run.Title != "" {
				lines = append(lines, "run "+run.Name)
			}
			for _, condition := range run.Expect.Happens {
				if phrase := condition.Phrase; phrase != "" && render.In("zh", expect.DescribePhrase(phrase)) == phrase {
					t.Errorf("%s: sim/render/zh/phrase.yaml lacks %q", name, phrase)
				}
			}
		}
		for _, line := range lines {
			isName := translation[line] != "" && len(strings.Fields(line)) == 1 && !slices.Contains([]string{"title", "about", "conclusion"}, line) // such as a message's name
			if hasWords.MatchString(line) && !isName && !strings.ContainsFunc(translation[line], func(r rune) bool { return unicode.Is(unicode.Han, r) }) {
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

// Translate changes only the narration, and leaves the original scenario as it is.
func TestTranslate(t *testing.T) {
	lab, err := builtin.NewLab()
	if err != nil {
		t.Fatal(err)
	}
	// A line that the user has changed has no translation.
	scenario, err := lab.LoadBuiltin("cap-partition", "runs.no-fault.timeline.0.say=Mine.")
	if err != nil {
		t.Fatal(err)
	}
	before := narration(scenario)
	translated, err := library.Translate(scenario, "zh")
	if err != nil {
		t.Fatal(err)
	}
	after := narration(translated)
	if len(after) != len(before) || !slices.Contains(after, "Mine.") || slices.Contains(after, before[1]) {
		t.Errorf("found %q", after)
	}
	if !slices.Equal(narration(scenario), before) || translated.Canonical != scenario.Canonical {
		t.Error("the scenario itself changed")
	}
	for _, name := range []string{"", "..", "a/../cap-partition", "zab-observer"} {
		if translation, err := library.LoadTranslation(name, "zh"); err != nil || translation != nil {
			t.Errorf("%q: found %v, %v", name, translation, err)
		}
	}
	if _, err := library.Translate(scenario, "zhh"); err == nil || !strings.Contains(err.Error(), `did you mean "zh"?`) {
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
			for _, text := range entry.Texts() {
				add(text)
			}
		}
	}
	return lines
}

// A trace does not depend on the language in which its scenario was shown, so it can be replayed.
func TestTraceOfTranslatedScenarioReplays(t *testing.T) {
	lab, err := builtin.NewLab()
	if err != nil {
		t.Fatal(err)
	}
	scenario, err := lab.Load("cap-partition")
	if err != nil {
		t.Fatal(err)
	}
	if scenario, err = library.Translate(scenario, "zh"); err != nil {
		t.Fatal(err)
	}
	var trace bytes.Buffer
	if _, err := lab.Run(t.Context(), scenario, scenarios.RunOptions{Seed: 1, Trace: &trace}); err != nil {
		t.Fatal(err)
	}
	if _, err := lab.Replay(t.Context(), &trace); err != nil {
		t.Error(err)
	}
}
