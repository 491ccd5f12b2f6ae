package spec

import (
	"fmt"
	"strings"
	"unicode/utf8"

	"quorumlab/protocols/support/display"
	"quorumlab/protocols/support/hint"
)

// Problem is one error in a scenario file, described for the file's author.
type Problem = hint.Problem

// maxProblemsShown is the most errors in a scenario file that are printed. The rest are only
// counted.
const maxProblemsShown = 10

// Problems is the error that Parse and Load return for an invalid scenario. It is never empty, is
// sorted by position, and holds at most 100 problems.
type Problems []*Problem

// Error lists the first ten errors in the scenario file and counts the rest.
func (ps Problems) Error() string {
	parts := namesOf(ps[:min(len(ps), maxProblemsShown)], (*Problem).Error)
	if len(ps) > maxProblemsShown {
		parts = append(parts, fmt.Sprintf("and %d more", len(ps)-maxProblemsShown))
	}
	return strings.Join(parts, "\n")
}

// Unwrap lets errors.As find the first Problem.
func (ps Problems) Unwrap() error { return ps[0] }

// source is a named text, split into lines, from which error messages quote.
type source struct {
	name  string
	lines []string
}

// newSource splits a named text into lines, so that error messages can quote from it.
func newSource(name, text string) *source {
	lines := strings.Split(text, "\n")
	for i := range lines {
		lines[i] = strings.TrimSuffix(lines[i], "\r")
	}
	return &source{name: name, lines: lines}
}

// position is a line and a column in a scenario file or a command-line override, both counted from
// 1.
type position struct {
	source       *source
	line, column int
}

// problem returns an error of the form "found …, expected …" at this position in a scenario file.
// The hint suggests a correction, and may be empty.
func (p position) problem(found, expected, hint string) *Problem {
	return p.newProblem(mismatch(found, expected), hint)
}

// newProblem returns an error with the given message at this position in a scenario file. The hint
// suggests a correction, and may be empty.
func (p position) newProblem(message, hint string) *Problem {
	if p.source == nil {
		return &Problem{Message: message, Hint: hint}
	}
	return &Problem{File: p.source.name, Line: p.line, Column: p.column, Message: message, Hint: hint, Excerpt: p.excerpt()}
}

// mismatch returns the error message "found …, expected …" for a wrong value in a scenario file.
func mismatch(found, expected string) string { return "found " + found + ", expected " + expected }

// excerptWidth is the most characters of a scenario file's line that an error message quotes.
const excerptWidth = 96

// excerpt returns, for an error message, the line of the scenario file at position p, followed by a
// line with a caret below p's column.
func (p position) excerpt() string {
	if p.line < 1 || p.line > len(p.source.lines) {
		return ""
	}
	line := []rune(strings.ToValidUTF8(p.source.lines[p.line-1], string(utf8.RuneError)))
	column := min(max(p.column, 1), len(line)+1) - 1
	first := max(0, min(column-excerptWidth/2, len(line)-excerptWidth))
	last := min(len(line), first+excerptWidth)
	shown := strings.Map(printable, string(line[first:last]))
	number := fmt.Sprintf("%5d", p.line)
	return fmt.Sprintf("%s | %s\n%5s | %s^", number, shown, "", strings.Repeat(" ", column-first))
}

// printable replaces a tab or control character, which would move the terminal's cursor, by a
// printable character.
func printable(r rune) rune {
	switch {
	case r == '\t':
		return ' '
	case isControl(r):
		return utf8.RuneError
	}
	return r
}

// quote returns text in double quotes for an error message, truncated to 40 characters.
func quote(text string) string {
	const longest = 40
	return fmt.Sprintf("%q", display.Clip(text, longest))
}

// namesOf returns nameOf(item) for each of items.
func namesOf[T any](items []T, nameOf func(T) string) []string {
	names := make([]string, len(items))
	for i, item := range items {
		names[i] = nameOf(item)
	}
	return names
}

// joinNames joins up to 12 names with commas for an error message, and counts the rest.
func joinNames(names []string) string {
	const limit = 12
	if len(names) > limit {
		return strings.Join(names[:limit], ", ") + fmt.Sprintf(" and %d more", len(names)-limit)
	}
	return strings.Join(names, ", ")
}

// didYouMean returns a hint that suggests the known name closest to a misspelled one, or "" if none
// is close.
func didYouMean(name string, known []string) string {
	best := hint.Nearest(name, known)
	if best == "" {
		return ""
	}
	return fmt.Sprintf("did you mean %q?", best)
}
