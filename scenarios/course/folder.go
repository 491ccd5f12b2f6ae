package course

import (
	"embed"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"reflect"
	"slices"
	"strings"
	"sync"

	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/library"
	"quorumlab/scenarios/spec"
)

// OutlineFile is the file that makes a folder a course.
const OutlineFile = "course.yaml"

// Outline is the content of OutlineFile. It chooses and orders lessons, questions and challenges. Each is either the
// name of a built-in one, or the path of a file in the folder, which ends in .yaml or, for a question, in .txt.
type Outline struct {
	// Title names the course.
	Title string `yaml:"title,omitempty" json:"title"`
	// About introduces the course on the home page of its site.
	About string `yaml:"about,omitempty" json:"about"`
	// Chapters lists the lessons.
	Chapters []ChapterOutline `yaml:"chapters,omitempty" json:"chapters"`
	// Questions lists the questions that the site offers.
	Questions []string `yaml:"questions,omitempty" json:"questions"`
	// Challenges lists the challenges.
	Challenges []string `yaml:"challenges,omitempty" json:"challenges"`
	// Assignments lists the programming assignments: folders within the course's folder, or built-in ones by name. A site
	// leaves them out.
	Assignments []string `yaml:"assignments,omitempty" json:"-"`
	// IsPersonal makes each student solve a variant of the challenges that depends on his or her ID.
	IsPersonal bool `yaml:"personal,omitempty" json:"personal"`
}

// ChapterOutline is one chapter in an Outline.
type ChapterOutline struct {
	// Title is the chapter's heading.
	Title string `yaml:"title" json:"title" jsonschema:"required"`
	// Track, if it is set, begins a new part of the course under this heading.
	Track string `yaml:"track,omitempty" json:"track"`
	// Lessons lists the lessons. Each may be followed by overrides of the form path=value, separated by spaces.
	Lessons []string `yaml:"lessons" json:"lessons" jsonschema:"required"`
}

// Course is an outline with the files that it names. It is plain data, so that a web page can carry it.
type Course struct {
	// Outline says what the course consists of.
	Outline
	// Files holds the course's own lessons, questions, challenges and translations by their paths.
	Files map[string]string `json:"files"`
}

// builtinFiles is the folder of the built-in course.
//
//go:embed course.yaml zh
var builtinFiles embed.FS

// Builtin returns the built-in course, which the caller must not modify.
var Builtin = sync.OnceValue(func() *Course {
	c, err := Read(builtinFiles)
	if err != nil {
		panic(err) // A test reads it.
	}
	return c
})

// IsFile reports whether an item of an outline is the path of a file, and not the name of a built-in one.
func IsFile(item string) bool {
	return strings.Contains(item, "/") || slices.Contains([]string{".yaml", ".yml", ".txt"}, path.Ext(item))
}

// Read reads the course in a folder. The Chinese translation of a lesson is the file zh/NAME.yaml, where NAME is
// that of the lesson's file, and zh/course.yaml translates the outline. Read parses only the outline.
func Read(folder fs.FS) (*Course, error) {
	c := &Course{Files: map[string]string{}}
	text, err := readFile(folder, OutlineFile)
	if err != nil {
		return nil, err
	}
	if c.Outline, err = spec.Decode[Outline](OutlineFile, []byte(text)); err != nil {
		return nil, err
	}
	items, translated := slices.Concat(c.Questions, c.Challenges), []string{OutlineFile}
	for _, chapter := range c.Outline.Chapters {
		if len(chapter.Lessons) == 0 {
			return nil, fmt.Errorf("%s: the chapter %q has no lessons", OutlineFile, chapter.Title)
		}
		for _, lesson := range chapter.Lessons {
			name, _ := splitLesson(lesson)
			items = append(items, name)
			translated = append(translated, name)
		}
	}
	if len(items)+len(c.Assignments) == 0 {
		return nil, fmt.Errorf("%s lists no chapters, questions, challenges or assignments", OutlineFile)
	}
	if at := slices.IndexFunc(c.Assignments, func(item string) bool { return !fs.ValidPath(item) }); at >= 0 {
		return nil, fmt.Errorf("%s: %s is not the name of a folder within the course's folder", OutlineFile, c.Assignments[at])
	}
	for _, item := range items {
		if IsFile(item) {
			if c.Files[item], err = readFile(folder, path.Clean(item)); err != nil {
				return nil, fmt.Errorf("%s: %w", OutlineFile, err)
			}
		}
	}
	return c, c.readTranslations(folder, slices.DeleteFunc(translated, func(item string) bool { return !IsFile(item) }))
}

// readTranslations adds the translations of the given files to c.Files, as far as there are any.
func (c *Course) readTranslations(folder fs.FS, files []string) error {
	for _, lang := range library.Languages() {
		for _, file := range files {
			text, err := readFile(folder, translationFile(file, lang))
			if err == nil {
				c.Files[translationFile(file, lang)] = text
			} else if !errors.Is(err, fs.ErrNotExist) {
				return err
			}
		}
	}
	return nil
}

// translationFile returns the path of the translation of one of a course's files.
func translationFile(file, lang string) string { return lang + "/" + path.Base(file) }

// translation returns the translation of one of the course's files, or nil if there is none.
func (c *Course) translation(file, lang string) (spec.Translation, error) {
	text, exists := c.Files[translationFile(file, lang)]
	if !exists {
		return nil, library.CheckLanguage(lang)
	}
	return spec.Decode[spec.Translation](translationFile(file, lang), []byte(text))
}

// UnusedTranslations returns the keys in the translations of one of the course's own lessons that match none of its
// English texts. It returns none for a lesson with overrides, which may have replaced a text.
func (c *Course) UnusedTranslations(lesson *Lesson) (keys []string) {
	if len(lesson.Sets) > 0 {
		return nil
	}
	for _, lang := range library.Languages() {
		t, _ := c.translation(lesson.File, lang) // Chapters reports a file that is invalid.
		for _, key := range slices.Sorted(maps.Keys(t)) {
			if probe := (spec.Translation{key: "\x00"}); reflect.DeepEqual(probe.Translate(lesson.Scenario), spec.Translation{}.Translate(lesson.Scenario)) {
				keys = append(keys, key)
			}
		}
	}
	return keys
}

// maxFileBytes limits each file of a course.
const maxFileBytes = 1 << 20

// readFile returns the text of a file in a course's folder.
func readFile(folder fs.FS, name string) (string, error) {
	if !fs.ValidPath(name) {
		return "", fmt.Errorf("%s is outside the course's folder; copy it there", name)
	}
	if info, err := fs.Stat(folder, name); errors.Is(err, fs.ErrNotExist) {
		return "", fmt.Errorf("%s: %w", name, fs.ErrNotExist)
	} else if err == nil && (!info.Mode().IsRegular() || info.Size() > maxFileBytes) {
		return "", fmt.Errorf("%s is not a text file of at most %d MiB", name, maxFileBytes>>20)
	}
	data, err := fs.ReadFile(folder, name)
	if info, _ := fs.Lstat(folder, name); err != nil && info != nil && info.Mode()&fs.ModeSymlink != 0 {
		return "", fmt.Errorf("%s is a link that is absolute or leads outside the course's folder; copy the file there", name)
	}
	return string(data), err
}

// splitLesson separates an item of ChapterOutline.Lessons into the name or path, and the overrides.
func splitLesson(item string) (name string, sets []string) {
	words := strings.Fields(item)
	if len(words) == 0 {
		return "", nil
	}
	return words[0], words[1:]
}

// Mistake is an error in a course's question or challenge that can be told in the reader's language.
type Mistake struct {
	// Text names the file or the challenge, in English.
	Text string
	// Message says where the mistake is, and what it is.
	Message i18n.Message
}

func (e *Mistake) Error() string          { return e.Text }
func (e *Mistake) Describe() i18n.Message { return e.Message }

// Describe returns an error as a message, in the reader's language if the error can describe itself.
func Describe(err error) i18n.Message {
	var mistake interface{ Describe() i18n.Message }
	if errors.As(err, &mistake) {
		return mistake.Describe()
	}
	return i18n.Plain(err.Error())
}
