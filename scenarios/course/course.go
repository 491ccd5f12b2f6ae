// Package course arranges scenarios as a course: lessons in chapters, questions and challenges.
// A course is a folder with an [Outline]. The built-in one is this package's.
package course

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"quorumlab/scenarios"
	"quorumlab/scenarios/library"
	"quorumlab/scenarios/spec"
)

// Chapter is a group of lessons on one topic.
type Chapter struct {
	// Title is the chapter's heading, in the language of the course.
	Title string `json:"title"`
	// Track is the heading of the part of the course that begins with this chapter, or "".
	Track string `json:"track,omitempty"`
	// Lessons lists the chapter's lessons in their recommended order.
	Lessons []Lesson `json:"lessons"`
}

// Lesson is one unit of a course: a scenario with commentary and questions
// for the reader.
type Lesson struct {
	// Name is the name of the scenario.
	Name string `json:"name"`
	// File is the path of the lesson within its course's folder, or "" if it is built in.
	File string `json:"file,omitempty"`
	// Sets lists overrides of the form path=value that are applied to the scenario, as with --set.
	Sets []string `json:"sets,omitempty"`
	// Title is the scenario's title, in the language of the course.
	Title string `json:"title"`
	// Minutes estimates how long it takes to read the lesson and answer its questions.
	Minutes int `json:"minutes"`
	// Scenario is the scenario with translated narration. The lesson begins with its first run.
	Scenario *spec.Scenario `json:"-"`
}

// Heading returns the title of the course and its introduction, in the language with the code lang.
func (c *Course) Heading(lang string) (title, about string, err error) {
	t, err := c.translation(OutlineFile, lang)
	return cmp.Or(t["title"], c.Title), cmp.Or(t["about"], c.About), err
}

// Chapters returns the chapters of the course in the language with the code lang, such as "en". It returns an
// error if the language is unknown, or if a lesson is invalid or occurs twice.
func (c *Course) Chapters(l *scenarios.Lab, lang string) ([]Chapter, error) {
	headings, err := c.translation(OutlineFile, lang)
	if err != nil {
		return nil, err
	}
	chapters := []Chapter{}
	for i, outline := range c.Outline.Chapters {
		chapters = append(chapters, Chapter{Title: headings.Line(outline.Title), Track: headings.Line(outline.Track)})
		for _, item := range outline.Lessons {
			lesson, err := c.lesson(l, item, lang)
			if err != nil {
				return nil, err
			}
			if earlier, _ := FindLesson(chapters, lesson.Name); earlier != nil {
				return nil, fmt.Errorf("%s has two lessons with the name %s; remove or rename one", OutlineFile, lesson.Name)
			}
			chapters[i].Lessons = append(chapters[i].Lessons, lesson)
		}
	}
	return chapters, nil
}

// lesson loads and translates the lesson that an item of ChapterOutline.Lessons names.
func (c *Course) lesson(l *scenarios.Lab, item, lang string) (lesson Lesson, err error) {
	name, sets := splitLesson(item)
	var translation spec.Translation
	if IsFile(name) {
		lesson.File = name
		lesson.Scenario, err = l.Parse(name, strings.NewReader(c.Files[name]), sets...)
	} else {
		lesson.Scenario, err = l.LoadBuiltin(name, sets...)
	}
	if err != nil {
		return lesson, err
	}
	if IsFile(name) {
		translation, err = c.translation(name, lang)
	} else {
		translation, err = library.LoadTranslation(name, lang)
	}
	for i := range lesson.Scenario.Runs {
		run := &lesson.Scenario.Runs[i]
		if run.Capabilities().IsOpaque {
			return lesson, fmt.Errorf("%s runs a program, which a browser cannot do; a lesson needs a built-in protocol", name)
		}
		run.Described = nil // The overrides are part of the lesson, so its narration describes them.
	}
	lesson.Minutes = readingMinutes(lesson.Scenario)
	lesson.Scenario = translation.Translate(lesson.Scenario)
	lesson.Name, lesson.Sets = lesson.Scenario.Name, sets
	lesson.Title = cmp.Or(lesson.Scenario.Title, lesson.Name)
	return lesson, err
}

// HasLesson reports whether the course has the named built-in lesson with exactly the given overrides.
func (c *Course) HasLesson(name string, sets []string) bool {
	item := strings.Join(append([]string{name}, sets...), " ")
	return slices.ContainsFunc(c.Outline.Chapters, func(chapter ChapterOutline) bool { return slices.Contains(chapter.Lessons, item) })
}

// Scenarios returns those of all lessons, in order.
func Scenarios(course []Chapter) (all []*spec.Scenario) {
	for _, chapter := range course {
		for _, lesson := range chapter.Lessons {
			all = append(all, lesson.Scenario)
		}
	}
	return all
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
