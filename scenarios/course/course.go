package course

import (
	_ "embed"
	"fmt"
	"strings"

	"quorumlab/scenarios"
	"quorumlab/scenarios/spec"
)

//go:embed course.yaml
var syllabus []byte

// Chapter is a part of the course.
type Chapter struct {
	Title   string   `json:"title"`
	Lessons []Lesson `json:"lessons"`
}

// Lesson is a library scenario that tells its story and asks questions.
type Lesson struct {
	Name string `json:"name"`
	// Sets are overrides for the scenario, as with --set.
	Sets  []string `json:"sets,omitempty"`
	Title string   `json:"title"`
	// Minutes is how long reading and answering take.
	Minutes int `json:"minutes"`
	// Scenario tells its story in the language of the course. A lesson begins with its first run.
	Scenario *spec.Scenario `json:"-"`
}

// Chapters returns the lessons in the order in which they build on each other, told in a language.
func Chapters(l *scenarios.Lab, lang string) ([]Chapter, error) {
	read, err := spec.Decode[[]struct {
		Title   map[string]string `yaml:"title" jsonschema:"required"` // by language
		Lessons []string          `yaml:"lessons" jsonschema:"required"`
	}]("course.yaml", syllabus)
	if err != nil {
		return nil, fmt.Errorf("scenarios: %w", err)
	}
	chapters := make([]Chapter, len(read))
	for i, chapter := range read {
		chapters[i].Title = chapter.Title[lang]
		for _, lesson := range chapter.Lessons {
			words := strings.Fields(lesson)
			scenario, err := l.LoadBuiltin(words[0], words[1:]...)
			if err != nil {
				return nil, err
			}
			told, err := Translate(scenario, lang)
			if err != nil {
				return nil, err
			}
			chapters[i].Lessons = append(chapters[i].Lessons, Lesson{words[0], words[1:], told.Title, minutes(scenario), told})
		}
	}
	return chapters, nil
}

// FindLesson returns the named lesson of a course and the one after it; nil if there is
// none.
func FindLesson(course []Chapter, name string) (lesson, next *Lesson) {
	for _, chapter := range course {
		for i := range chapter.Lessons {
			if lesson != nil {
				return lesson, &chapter.Lessons[i]
			}
			if chapter.Lessons[i].Name == name {
				lesson = &chapter.Lessons[i]
			}
		}
	}
	return lesson, nil
}

// wordsPerMinute is slow enough to look at the screen as well.
const wordsPerMinute = 100

// minutes estimates a lesson's length from its text; a line shared by several runs counts once.
func minutes(s *spec.Scenario) int {
	words := len(strings.Fields(s.About))
	read := map[string]bool{}
	for _, run := range s.Runs {
		for _, entry := range run.Timeline {
			if text, answer, _ := entry.Narration(); !read[text+answer] {
				read[text+answer] = true
				words += len(strings.Fields(text + " " + answer))
			}
		}
	}
	return (words + wordsPerMinute - 1) / wordsPerMinute
}
