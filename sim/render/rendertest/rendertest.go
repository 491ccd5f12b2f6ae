// Package rendertest lets a test check text for people without quoting it, so that rewording a
// message breaks no test. A test that has the i18n.Message itself can also use its methods Has and
// Equal.
//
// A pattern is a regular expression in multi-line mode, in which <ID Name=regexp ...> stands for the
// catalogue's message with that ID, however its lines are wrapped:
//
//	^<command.run.totals Seed=1 Hash=[0-9a-f]{16}>
//	<command.check.incomplete Limit=<command.limit.memory>>
//
// The named arguments must match and the others are free. Count=1 selects the singular and any
// other Count the plural. An empty value, as in Name=, selects the else branch of {{if .Name}}.
// Within a reference, write \x3c and \x3e for angle brackets that belong to the text.
package rendertest

import (
	"fmt"
	"regexp"
	"strings"

	"quorumlab/protocols/i18n"
	"quorumlab/sim/render"
)

// anyArgument is a regular expression for tests that compare output with a translatable message. It
// matches whatever text fills one of the message's placeholders, when the test does not care about
// that text. The text may continue on two more indented lines. Spaces are written as \x20, because
// Compile would replace a literal space when one message is nested in another.
const anyArgument = `.*?(?:\n\x20+.*?){0,2}?`

var (
	// messageReference matches a reference <ID Name=regexp ...> that contains no other reference.
	messageReference = regexp.MustCompile(`<([a-z]+\.[\w.-]+)( [^<>]*)?>`)
	// argumentName matches the start of an argument in a reference.
	argumentName = regexp.MustCompile(` ([A-Z]\w*)=`)
)

// Says lets a test check user-facing text. It reports whether the text matches the pattern, a
// regular expression in which <ID> stands for the English wording of the translatable message with
// that ID. If the text is an i18n.Message, it is first rendered in English. Says panics if the
// pattern is malformed, so that a mistyped ID also fails a test that expects no match.
func Says[T string | i18n.Message](text T, pattern string) bool { return SaysIn("en", text, pattern) }

// SaysIn is like [Says] for the language lang, such as "zh".
func SaysIn[T string | i18n.Message](lang string, text T, pattern string) bool {
	compiled := MustCompile(lang, pattern)
	if message, ok := any(text).(i18n.Message); ok {
		return compiled.MatchString(render.In(lang, message))
	}
	return compiled.MatchString(any(text).(string))
}

// NamesMessage reports whether a test's pattern for expected output refers to a translatable
// message by its ID, in the syntax that [Compile] accepts.
func NamesMessage(pattern string) bool { return messageReference.MatchString(pattern) }

// MustCompile is like [Compile], but panics on an error.
func MustCompile(lang, pattern string) *regexp.Regexp {
	compiled, err := Compile(lang, pattern)
	if err != nil {
		panic(fmt.Errorf("pattern %#q: %w", pattern, err))
	}
	return compiled
}

// Compile converts a test's pattern for expected output into a regular expression for the language
// lang. The pattern may refer to translatable messages by their IDs. Compile replaces each such
// reference with the message's text, nested references first. An unknown message ID or argument is
// an error.
func Compile(lang, pattern string) (*regexp.Regexp, error) {
	for messageReference.MatchString(pattern) {
		reference := messageReference.FindStringSubmatch(pattern)
		values := argumentName.Split(reference[2], -1)
		if values[0] != "" {
			return nil, fmt.Errorf("%s: arguments have the form Name=regexp", reference[0])
		}
		args := map[string]string{}
		for i, name := range argumentName.FindAllStringSubmatch(reference[2], -1) {
			args[name[1]] = strings.ReplaceAll(values[i+1], " ", `\s+`)
		}
		expanded, err := messagePattern(lang, reference[1], args)
		if err != nil {
			return nil, err
		}
		pattern = strings.Replace(pattern, reference[0], expanded, 1)
	}
	return regexp.Compile("(?m)" + pattern)
}
