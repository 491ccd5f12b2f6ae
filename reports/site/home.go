package site

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"maps"
	"runtime"
	"strings"

	"quorumlab/protocols/i18n"
	"quorumlab/scenarios"
	"quorumlab/scenarios/course"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/stepper"
	"quorumlab/sim/render"
)

// home is the content of the site's home page. It is embedded in the page, which therefore appears
// before the simulator has loaded.
type home struct {
	// SimulatorBytes is the size of the file simulator.js, by which the page measures its download.
	SimulatorBytes int
	// Course is the lecturer's course without its questions, whose files have the answers. It is nil for the built-in one.
	Course *course.Course `json:",omitempty"`
	// Content maps the code of each language to its homeContent.
	Content map[string]json.RawMessage
}

// homeContent is the part of the home page that depends on the reader's language.
type homeContent struct {
	// Labels holds the fixed texts of the page.
	Labels Labels
	// Title is the title of a lecturer's course, or "".
	Title string
	// About introduces that course, or is "".
	About string
	// Chapters lists the lessons of the course.
	Chapters []course.Chapter
	// Challenges lists the puzzles for students, in the order of the course.
	Challenges []challengeEntry
	// Blackboards lists the protocols about which a reader can ask questions.
	Blackboards []blackboard
	// BoardTitles translates the protocols and goals in Blackboards, which a question gives in English.
	BoardTitles map[string]string
	// Questions lists well-known questions.
	Questions []exampleEntry
	// Playgrounds holds, for each design, a command with a playground in which it stands beside one of another kind.
	Playgrounds []stepper.MenuEntry
	// Playground is the first view of the default playground, which the page shows while the simulator loads.
	Playground *View
	// Library lists all built-in scenarios.
	Library []runner.LibraryEntry
}

// Files returns the files of the site for a course, by their names. They lack SimulatorFile, whose size is
// simulatorBytes.
func Files(lab *scenarios.Lab, c *course.Course, simulatorBytes int) (map[string][]byte, error) {
	h := &home{Content: map[string]json.RawMessage{}}
	if c != course.Builtin() {
		h.Course = &course.Course{Outline: c.Outline, Files: maps.Clone(c.Files)}
		for _, file := range c.Questions {
			delete(h.Course.Files, file)
		}
	}
	files := map[string][]byte{}
	for _, lang := range course.Languages() {
		content, err := newHomeContent(lab, c, lang)
		if err != nil {
			return nil, err
		}
		h.Content[lang] = marshalIn(lang, content)
		if files["demo/"+lang+".js"], err = demoScript(lab, lang); err != nil {
			return nil, err
		}
		if err = addLessons(files, lab, content.Chapters, lang); err != nil {
			return nil, err
		}
	}
	h.SimulatorBytes = simulatorBytes
	var index bytes.Buffer
	if err := stagePage(pageData{Home: h}).Write(&index); err != nil {
		return nil, err
	}
	files["index.html"] = index.Bytes()
	return files, nil
}

// newHomeContent returns the content of the site's home page in the language lang: its labels, and its
// lists of lessons, challenges and scenarios.
func newHomeContent(lab *scenarios.Lab, c *course.Course, lang string) (content *homeContent, err error) {
	content = &homeContent{Labels: newLabels(lab, lang)}
	for _, design := range stepper.Designs(lab) {
		command := stepper.Command{Name: stepper.ChangePlayground, Playground: stepper.ContrastingPlayground(design)}
		content.Playgrounds = append(content.Playgrounds, stepper.MenuEntry{Label: design.Label(), Command: command})
	}
	s := &Session{lab: lab, views: viewBuilder{lang: lang}}
	if err := s.openLink(&Link{Playground: stepper.DefaultPlayground(), Seed: lessonSeed}); err != nil {
		return nil, err
	}
	content.Playground = s.views.view()
	if content.Title, content.About, err = c.Heading(lang); err != nil {
		return nil, err
	}
	if content.Chapters, err = c.Chapters(lab, lang); err != nil {
		return nil, err
	}
	if content.Challenges, err = listChallenges(c, lang); err != nil {
		return nil, err
	}
	if content.Blackboards, content.Questions, err = listQuestions(lab, c, lang); err != nil {
		return nil, err
	}
	content.BoardTitles = translateBoards(content.Blackboards, lang)
	if content.Library, err = lab.Library(); err != nil {
		return nil, err
	}
	for i, entry := range content.Library {
		if content.Library[i].Title, err = course.TranslateTitle(entry.Name, entry.Title, lang); err != nil {
			return nil, err
		}
	}
	return content, nil
}

// translateBoards returns homeContent.BoardTitles.
func translateBoards(boards []blackboard, lang string) map[string]string {
	titles := map[string]string{}
	for _, board := range boards {
		titles[board.Protocol] = render.In(lang, i18n.Lookup("playground.protocol."+board.Protocol, board.Protocol))
		for _, goal := range board.Goals {
			titles[goal] = render.In(lang, i18n.Lookup("page.goal."+strings.ToLower(strings.ReplaceAll(goal, " ", "-")), goal))
		}
	}
	return titles
}

// addLessons adds to files the lessonScript of each lesson in the language lang.
func addLessons(files map[string][]byte, lab *scenarios.Lab, chapters []course.Chapter, lang string) error {
	var lessons []course.Lesson
	for _, chapter := range chapters {
		lessons = append(lessons, chapter.Lessons...)
	}
	scripts := make([][]byte, len(lessons))
	err := runner.Parallel(context.Background(), runtime.GOMAXPROCS(0), uint64(len(lessons)), func(_ context.Context, i uint64) (err error) {
		scripts[i], err = lessonScript(lab, chapters, &lessons[i], lang)
		return err
	})
	for i, lesson := range lessons {
		files["lessons/"+lang+"/"+lesson.Name+".js"] = scripts[i]
	}
	return err
}

// SimulatorFile is the name under which a site has the result of SimulatorScript.
const SimulatorFile = "simulator.js"

// SimulatorScript returns a script that defines the constant `simulator`, which holds the WebAssembly
// program, compressed and in base64, and the source of its runtime. They are wrapped in a script
// because a page that is opened from disk may load nothing else.
func SimulatorScript(program, runtimeSource []byte) []byte {
	var packed bytes.Buffer
	packer := gzip.NewWriter(&packed)
	packer.Write(program) // Writing to memory cannot fail.
	packer.Close()
	content, _ := json.Marshal(map[string]string{"program": base64.StdEncoding.EncodeToString(packed.Bytes()), "runtime": string(runtimeSource)})
	return fmt.Appendf(nil, "const simulator = %s;\n", content)
}
