package hint

import "fmt"

// Problem is an error in a file that a user has written, with its place.
type Problem struct {
	// File may also be the environment variable or the `--set` argument that has the error.
	File string
	// Line and Column count from 1, in characters. Line is 0 if the error concerns the whole file.
	Line, Column int
	Message      string
	// Excerpt shows the line, with a caret below the column. It may be empty.
	Excerpt string
	// Hint suggests a correction. It may be empty.
	Hint string
}

func (p *Problem) Error() string {
	text := p.File
	if p.Line > 0 {
		text += fmt.Sprintf(":%d:%d", p.Line, p.Column)
	}
	text += ": " + p.Message
	if p.Excerpt != "" {
		text += "\n" + p.Excerpt
	}
	if p.Hint != "" {
		text += "\n  hint: " + p.Hint
	}
	return text
}
