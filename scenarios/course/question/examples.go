package question

import (
	"embed"
	"errors"
	"fmt"

	"quorumlab/protocols/i18n"
	"quorumlab/protocols/support/hint"
	"quorumlab/scenarios"
	"quorumlab/scenarios/course"
)

// exampleFiles holds one question in each file.
//
//go:embed examples
var exampleFiles embed.FS

// Example is a question that a course offers.
type Example struct {
	// Title asks the question in words.
	Title i18n.Message
	// Name is the name of a built-in question, or else the path of its file.
	Name string
	// Question is the question, with the answer that it must have.
	Question *Question
}

// Examples returns the questions that a course lists. It returns an error if one is unknown or invalid.
func Examples(lab *scenarios.Lab, c *course.Course) (examples []Example, err error) {
	for _, item := range c.Questions {
		example := Example{Name: item}
		text := c.Files[item]
		if !course.IsFile(item) {
			data, err := exampleFiles.ReadFile("examples/" + item + ".txt")
			if err != nil {
				return nil, fmt.Errorf("%s: there is no question %q; %s", course.OutlineFile, item, hint.For(item, course.Builtin().Questions))
			}
			text, example.Title = string(data), i18n.New("question.example."+item)
		}
		if example.Question, err = Parse(lab, text); err != nil {
			return nil, &FileError{item, err}
		}
		example.Title = i18n.First(example.Title, i18n.Plain(example.Question.Title), i18n.Plain(item))
		examples = append(examples, example)
	}
	return examples, nil
}

// FileError is the error for an invalid question in a course.
type FileError struct {
	// File is the path of the question within the course's folder.
	File string
	// Err is the error of Parse.
	Err error
}

// Error names the file and the error.
func (e *FileError) Error() string { return e.File + ": " + e.Err.Error() }

// Describe says where the mistake is, and what it is.
func (e *FileError) Describe() i18n.Message {
	reason := i18n.Plain(e.Err.Error())
	if invalid, ok := errors.AsType[*Error](e.Err); ok {
		reason = invalid.Describe()
	}
	return i18n.New("question.in-file", "File", e.File, "Reason", reason)
}
