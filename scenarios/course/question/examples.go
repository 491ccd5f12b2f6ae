package question

import (
	"embed"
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
			return nil, &course.Mistake{Text: item + ": " + err.Error(), Message: i18n.New("question.in-file", "File", item, "Reason", course.Describe(err))}
		}
		example.Title = i18n.First(example.Title, i18n.Plain(example.Question.Title), i18n.Plain(item))
		examples = append(examples, example)
	}
	return examples, nil
}
