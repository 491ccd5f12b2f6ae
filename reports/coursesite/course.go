// Package coursesite holds the course's part of the web site: its contents on the home page, its questions and its challenges.
package coursesite

import (
	"cmp"
	"encoding/json"
	"maps"

	"quorumlab/reports/site"
	"quorumlab/scenarios"
	"quorumlab/scenarios/course"
	"quorumlab/scenarios/course/challenge"
	"quorumlab/scenarios/course/question"
	"quorumlab/scenarios/library"
	"quorumlab/scenarios/spec"
)

// pages implements site.Course.
type pages struct {
	lab    *scenarios.Lab
	course *course.Course
	// chapters, by language, and challenges are loaded when they are first needed.
	chapters   map[string][]course.Chapter
	challenges *challenge.Set
	// answer is nil, or the answer to the question whose text is asked.
	answer *question.Answer
	asked  string
}

// New returns the site's view of a course. It is not safe for concurrent use.
func New(lab *scenarios.Lab, c *course.Course) site.Course {
	return &pages{lab: lab, course: c, chapters: map[string][]course.Chapter{}}
}

// Carried returns a lecturer's course without its questions, whose files have the answers. The simulator has the built-in one.
func (p *pages) Carried() any {
	if p.course == course.Builtin() {
		return nil
	}
	carried := &course.Course{Outline: p.course.Outline, Files: maps.Clone(p.course.Files)}
	for _, file := range p.course.Questions {
		delete(carried.Files, file)
	}
	return carried
}

func (p *pages) Adopt(carried json.RawMessage) error {
	if carried == nil {
		return nil
	}
	p.course, p.challenges = &course.Course{}, nil
	clear(p.chapters)
	return json.Unmarshal(carried, p.course)
}

func (p *pages) loadChapters(lang string) (chapters []course.Chapter, err error) {
	if lang = cmp.Or(lang, library.English); p.chapters[lang] == nil {
		p.chapters[lang], err = p.course.Chapters(p.lab, lang)
	}
	return p.chapters[lang], err
}

func (p *pages) Lessons(lang string) ([]*spec.Scenario, error) {
	chapters, err := p.loadChapters(lang)
	return course.Scenarios(chapters), err
}

func (p *pages) Contents(lang string) (c site.Contents, err error) {
	if c.Title, c.About, err = p.course.Heading(lang); err != nil {
		return c, err
	}
	if c.Chapters, err = p.loadChapters(lang); err != nil {
		return c, err
	}
	if c.Challenges, err = listChallenges(p.course, lang); err != nil {
		return c, err
	}
	boards, examples, err := listQuestions(p.lab, p.course, lang)
	c.Blackboards, c.BoardTitles, c.Questions = boards, translateBoards(boards, lang), examples
	return c, err
}
