package site

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"runtime"

	"quorumlab/scenarios"
	"quorumlab/scenarios/library"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/stepper"
)

// home is the content of the site's home page. It is embedded in the page, which therefore appears
// before the simulator has loaded.
type home struct {
	// SimulatorBytes is the size of the file simulator.js, by which the page measures its download.
	SimulatorBytes int
	// Course is the result of Course.Carried.
	Course any `json:",omitempty"`
	// Content maps the code of each language to its homeContent.
	Content map[string]json.RawMessage
}

// homeContent is the part of the home page that depends on the reader's language.
type homeContent struct {
	// Labels holds the fixed texts of the page.
	Labels Labels
	Contents
	// Playgrounds holds, for each design, a command with a playground in which it stands beside one of another kind.
	Playgrounds []stepper.MenuEntry
	// Playground is the first view of the default playground, which the page shows while the simulator loads.
	Playground *View
	// Library lists all built-in scenarios.
	Library []runner.LibraryEntry
}

// Files returns the files of the site for a course, by their names. They lack SimulatorFile, whose size is
// simulatorBytes.
func Files(lab *scenarios.Lab, c Course, simulatorBytes int) (map[string][]byte, error) {
	h := &home{Course: c.Carried(), Content: map[string]json.RawMessage{}}
	files := map[string][]byte{}
	for _, lang := range library.Languages() {
		content, err := newHomeContent(lab, c, lang)
		if err != nil {
			return nil, err
		}
		h.Content[lang] = marshalIn(lang, content)
		if files["demo/"+lang+".js"], err = demoScript(lab, lang); err != nil {
			return nil, err
		}
		if err = addLessons(files, lab, c, lang); err != nil {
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
func newHomeContent(lab *scenarios.Lab, c Course, lang string) (content *homeContent, err error) {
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
	if content.Contents, err = c.Contents(lang); err != nil {
		return nil, err
	}
	if content.Library, err = lab.Library(); err != nil {
		return nil, err
	}
	for i, entry := range content.Library {
		if content.Library[i].Title, err = library.TranslateTitle(entry.Name, entry.Title, lang); err != nil {
			return nil, err
		}
	}
	return content, nil
}

// addLessons adds to files the lessonScript of each lesson in the language lang.
func addLessons(files map[string][]byte, lab *scenarios.Lab, c Course, lang string) error {
	lessons, err := c.Lessons(lang)
	if err != nil {
		return err
	}
	scripts := make([][]byte, len(lessons))
	err = runner.Parallel(context.Background(), runtime.GOMAXPROCS(0), uint64(len(lessons)), func(_ context.Context, i uint64) (err error) {
		scripts[i], err = lessonScript(lab, lessons, lessons[i], lang)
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
