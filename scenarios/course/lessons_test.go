package course

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"testing"

	"quorumlab/checker/property"
	"quorumlab/checker/verdict"
	"quorumlab/scenarios"
	"quorumlab/scenarios/builtin"
	"quorumlab/scenarios/library"
	"quorumlab/scenarios/spec"
	"quorumlab/sim/render"
)

// The limits on the size of a lesson. The stops of all its runs count together.
const (
	maxStops        = 15
	maxMinutes      = 5
	maxWordsPerStop = 55
	maxChoices      = 4
)

// outsideReference matches a reference to something that a student may not have: lecture notes and
// their figures, or a key or command of the terminal.
var outsideReference = regexp.MustCompile(`(?i)lecture|\bthe (notes|text|slides)\b|\bfig(ure|\.) ?\d|\bpress\b|quorumlab|` +
	"`step`" + `|--(set|seed|run|mutant)\b|讲义|课件|原文|[图圖] ?\d`)

// Every lesson is short, says only what its runs show, and asks for a prediction. TestTranslations
// checks that it is translated.
func TestLessons(t *testing.T) {
	lab, err := builtin.NewLab()
	if err != nil {
		t.Fatal(err)
	}
	chapters, err := Builtin().Chapters(lab, library.English)
	if err != nil {
		t.Fatal(err)
	}
	track := ""
	for _, chapter := range chapters {
		track = cmp.Or(chapter.Track, track)
		for _, lesson := range chapter.Lessons {
			t.Run(lesson.Name, func(t *testing.T) {
				runs := lesson.Scenario.Runs
				checkSize(t, lesson)
				// Package guides checks that the functions exist.
				if n := len(lesson.Scenario.Code); track == chapters[0].Track && (n < 2 || n > 4) {
					t.Errorf("lists %d functions under `code`, want 2 to 4", n)
				}
				checkReferences(t, lesson.Scenario)
				for _, run := range runs {
					checkAnchors(t, &run)
					checkTimelineHolds(t, lab, lesson.Scenario, run)
				}
			})
		}
	}
}

// checkSize fails unless a lesson is within the limits, and has a multiple-choice question.
func checkSize(t *testing.T, lesson Lesson) {
	if lesson.Scenario.Conclusion == "" {
		t.Error("has no conclusion")
	}
	stops, questions := 0, 0
	for _, run := range lesson.Scenario.Runs {
		for _, entry := range run.Timeline {
			text, choices, ok := entry.Narration()
			if !ok {
				continue
			}
			stops++
			if words := len(strings.Fields(text)); words > maxWordsPerStop {
				t.Errorf("%s has %d words, want at most %d", entry.Summary(&run), words, maxWordsPerStop)
			}
			if choices == nil {
				continue
			}
			questions++ // The parser has checked that exactly one choice is correct.
			isIncomplete := func(c spec.Choice) bool { return c.Text == "" || c.Why == "" }
			if len(choices) < 2 || len(choices) > maxChoices || slices.ContainsFunc(choices, isIncomplete) {
				t.Errorf("%s needs 2 to %d choices, each with a text and a why", entry.Summary(&run), maxChoices)
			}
		}
	}
	if stops > maxStops || lesson.Minutes > maxMinutes || questions == 0 {
		t.Errorf("has %d stops, %d minutes and %d questions, want at most %d stops and %d minutes, and a question",
			stops, lesson.Minutes, questions, maxStops, maxMinutes)
	}
}

// checkReferences fails if a lesson, in any language, refers to something that a student may not have.
func checkReferences(t *testing.T, english *spec.Scenario) {
	for _, lang := range library.Languages() {
		s, err := library.Translate(english, lang)
		if err != nil {
			t.Fatal(err)
		}
		texts := []string{s.Title, s.About, s.Conclusion}
		for _, run := range s.Runs {
			texts = append(texts, run.Title)
			for _, entry := range run.Timeline {
				texts = append(texts, entry.Texts()...)
			}
		}
		for _, text := range texts {
			if found := outsideReference.FindString(text); found != "" {
				t.Errorf("%q refers to %q, which a student may not have", text, found)
			}
		}
	}
}

// checkAnchors fails if narration other than a run's first is tied to nothing that the run does.
func checkAnchors(t *testing.T, run *spec.Run) {
	isFirst, anchored := true, 0
	for i, entry := range run.Timeline {
		if !entry.IsNarration() {
			continue
		}
		_, isQuestion := entry.Action.(spec.Ask)
		followsFault := i > 0 && !run.Timeline[i-1].IsNarration() && (entry.FollowsPrevious || entry.At == run.Timeline[i-1].At)
		switch {
		case entry.On != nil || entry.Claims.HasClaims() || followsFault:
			anchored++
		case !isFirst && !isQuestion && !entry.Claims.Explains:
			t.Errorf("run %s: %s needs `on`, `shows`, `never` or `state`, or else `explains: true`", run.Name, entry.Summary(run))
		}
		isFirst = false
	}
	if anchored == 0 {
		t.Errorf("run %s: no narration is tied to an event", run.Name)
	}
}

// checkTimelineHolds fails unless a run does all that its narration says, with the default seed.
func checkTimelineHolds(t *testing.T, lab *scenarios.Lab, scenario *spec.Scenario, run spec.Run) {
	run.IsTimelineWaived = false // The narration must also be true with the overrides of course.yaml.
	result, err := lab.Execute(t.Context(), scenario, &run, scenarios.RunOptions{Seed: 1, SkipHash: true})
	if err != nil {
		t.Fatal(err)
	}
	i := slices.IndexFunc(result.Verdicts, func(v verdict.Verdict) bool { return v.Property == property.Timeline })
	if i < 0 {
		t.Errorf("run %s: the timeline is not anchored to events", run.Name)
	} else if v := result.Verdicts[i]; v.Status != verdict.Holds {
		t.Errorf("run %s: %s", run.Name, render.English(v.Detail))
	}
}
