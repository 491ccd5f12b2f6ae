package site

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"maps"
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
	// Content maps the code of each language to the texts in that language.
	Content map[string]*homeContent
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
	// Playgrounds holds a command that opens a playground for each design.
	Playgrounds []MenuEntry
	// Library lists all built-in scenarios.
	Library []runner.LibraryEntry
	// Demo holds the frames (demoFrame) of the animated example run on the home page. Each frame is
	// stored as its difference from the one before (see makePatch).
	Demo []any
}

// Files returns the files of the site for a course, by their names. They lack SimulatorFile, whose size is
// simulatorBytes.
func Files(lab *scenarios.Lab, c *course.Course, simulatorBytes int) (map[string][]byte, error) {
	h := &home{Content: map[string]*homeContent{}}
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
		h.Content[lang] = content
		if files["previews-"+lang+".js"], err = previewScript(lab, content, lang); err != nil {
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

// newHomeContent returns the content of the site's home page in the language lang: its labels, its
// lists of lessons, challenges and scenarios, and the pictures of its demonstration of Raft.
func newHomeContent(lab *scenarios.Lab, c *course.Course, lang string) (content *homeContent, err error) {
	content = &homeContent{Labels: newLabels(lab, lang)}
	for _, design := range stepper.Designs(lab) {
		command := stepper.Command{Name: stepper.OpenPlayground, Playground: stepper.DefaultPlayground(lab)}
		command.Playground.Protocol = design.ID
		content.Playgrounds = append(content.Playgrounds, MenuEntry{Label: render.In(lang, design.Title), Command: command})
	}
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
	frames, err := playDemo(lab, lang)
	var patches patchList
	for _, frame := range frames {
		patches.add(frame)
	}
	content.Demo = patches.patches
	return content, err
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

// previewScript returns a script that defines the constant `previews`: the first View of each lesson and playground
// on the home page, as patches (see makePatch). The page shows it while the simulator loads.
func previewScript(lab *scenarios.Lab, content *homeContent, lang string) ([]byte, error) {
	var links []Link
	for _, entry := range content.Playgrounds {
		links = append(links, Link{Playground: entry.Command.Playground, Seed: 1})
	}
	for _, chapter := range content.Chapters {
		for _, lesson := range chapter.Lessons {
			links = append(links, Link{Scenario: lesson.Name, Seed: 1})
		}
	}
	s := &Session{lab: lab, course: content.Chapters, views: viewBuilder{lang: lang}}
	var views patchList
	for _, link := range links {
		if err := s.openLink(&link); err != nil {
			return nil, err
		}
		views.add(s.views.view())
	}
	data, err := json.Marshal(views.patches)
	return fmt.Appendf(nil, "const previews = %s;\n", data), err
}

// SimulatorFile is the name under which a site has the result of SimulatorScript.
const SimulatorFile = "simulator.js"

// SimulatorScript returns a script that defines the constant `simulator`, which holds the WebAssembly
// program, compressed and in base64, and the source of its runtime. They are wrapped in a script
// because a page that is opened from disk may load nothing else.
func SimulatorScript(program, runtime []byte) []byte {
	var packed bytes.Buffer
	packer := gzip.NewWriter(&packed)
	packer.Write(program) // Writing to memory cannot fail.
	packer.Close()
	content, _ := json.Marshal(map[string]string{"program": base64.StdEncoding.EncodeToString(packed.Bytes()), "runtime": string(runtime)})
	return fmt.Appendf(nil, "const simulator = %s;\n", content)
}
