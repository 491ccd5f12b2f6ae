package course

import (
	"slices"
	"testing"

	"quorumlab/scenarios/builtin"
	"quorumlab/scenarios/library"
)

// Every chapter has lessons, no lesson occurs twice, and every scenario with a topic is a lesson.
func TestChapters(t *testing.T) {
	lab, err := builtin.NewLab()
	if err != nil {
		t.Fatal(err)
	}
	var taught []string
	for _, lang := range library.Languages() {
		chapters, err := Builtin().Chapters(lab, lang)
		if err != nil {
			t.Fatal(err)
		}
		taught = nil
		for _, chapter := range chapters {
			if chapter.Title == "" || len(chapter.Lessons) == 0 {
				t.Errorf("%s: the chapter %q has %d lessons", lang, chapter.Title, len(chapter.Lessons))
			}
			for _, lesson := range chapter.Lessons {
				if slices.Contains(taught, lesson.Name) {
					t.Errorf("%s is in the course twice", lesson.Name)
				}
				if taught = append(taught, lesson.Name); lesson.Title == "" || lesson.Minutes < 1 || lesson.Minutes > 12 {
					t.Errorf("%s: %q takes %d minutes", lesson.Name, lesson.Title, lesson.Minutes)
				}
			}
		}
	}
	entries, err := lab.Library()
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range entries {
		if s, err := lab.LoadBuiltin(e.Name); err != nil || s.Title != e.Title {
			t.Errorf("%s is listed as %q (%v); write its title on one line", e.Name, e.Title, err)
		}
	}
	rows, err := builtin.Rows(lab)
	if err != nil {
		t.Fatal(err)
	}
	for _, row := range rows {
		if !slices.Contains(taught, row.Scenario) {
			t.Errorf("%s shows %q, and is not in the course", row.Scenario, row.Topic)
		}
	}
}
