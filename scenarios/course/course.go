// Package course arranges scenarios of the library as a course: lessons in chapters (course.yaml),
// a glossary of the terms that they use, and the translations of their narration.
package course

import (
	_ "embed"
	"fmt"
	"strings"

	"quorumlab/scenarios"
	"quorumlab/scenarios/spec"
)

// syllabus is the embedded table of contents of the built-in course. It lists the chapters, each
// with its lessons and its title in every language.
//
//go:embed course.yaml
var syllabus []byte

// Chapter is a group of lessons on one topic.
type Chapter struct {
	// Title is the chapter's heading, in the language of the course.
	Title string `json:"title"`
	// Lessons lists the chapter's lessons in their recommended order.
	Lessons []Lesson `json:"lessons"`
}

// Lesson is one unit of the built-in course on consensus: a scenario with commentary and questions
// for the reader.
type Lesson struct {
	// Name is the name of the scenario.
	Name string `json:"name"`
	// Sets lists overrides of the form path=value that are applied to the scenario, as with --set.
	Sets []string `json:"sets,omitempty"`
	// Title is the scenario's title, in the language of the course.
	Title string `json:"title"`
	// Minutes estimates how long it takes to read the lesson and answer its questions.
	Minutes int `json:"minutes"`
	// Scenario is the scenario with translated narration. The lesson begins with its first run.
	Scenario *spec.Scenario `json:"-"`
}

// Chapters returns the chapters of the built-in course on distributed systems, in the language with
// the code lang, such as "en". Later lessons build on earlier ones. It returns an error if the
// language is unknown.
func Chapters(l *scenarios.Lab, lang string) ([]Chapter, error) {
	outline, err := spec.Decode[[]struct {
		Title   map[string]string `yaml:"title" jsonschema:"required"` // by language
		Lessons []string          `yaml:"lessons" jsonschema:"required"`
	}]("course.yaml", syllabus)
	if err != nil {
		return nil, fmt.Errorf("scenarios: %w", err)
	}
	chapters := make([]Chapter, len(outline))
	for i, chapter := range outline {
		chapters[i].Title = chapter.Title[lang]
		for _, lesson := range chapter.Lessons {
			words := strings.Fields(lesson)
			scenario, err := l.LoadBuiltin(words[0], words[1:]...)
			if err != nil {
				return nil, err
			}
			translated, err := Translate(scenario, lang)
			if err != nil {
				return nil, err
			}
			chapters[i].Lessons = append(chapters[i].Lessons, Lesson{words[0], words[1:], translated.Title, readingMinutes(scenario), translated})
		}
	}
	return chapters, nil
}

// FindLesson returns the lesson with the given name and the lesson that follows it. Each is nil if
// the course has no such lesson.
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

// wordsPerMinute is the reading speed that is assumed when estimating how long a lesson of the
// course takes. It is low because the reader also watches the simulated cluster.
const wordsPerMinute = 100

// readingMinutes estimates how long a lesson takes from the length of its text. Narration that
// several runs share counts once.
func readingMinutes(s *spec.Scenario) int {
	words := len(strings.Fields(s.About))
	read := map[string]bool{}
	for _, run := range s.Runs {
		for _, entry := range run.Timeline {
			if text := strings.Join(entry.Texts(), " "); !read[text] {
				read[text] = true
				words += len(strings.Fields(text))
			}
		}
	}
	return (words + wordsPerMinute - 1) / wordsPerMinute
}
