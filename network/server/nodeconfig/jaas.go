package nodeconfig

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"quorumlab/protocols/support/lazyregexp"
)

// This file parses the login configuration files of Java (JAAS). Such a file is full of passwords, so no
// error quotes it.
//
//	Section { module.Class flag option="value" ...; ... };

// jaasHint is the advice for a JAAS file with an error.
const jaasHint = `for example Server { ` + digestModule + ` required user_NAME="PASSWORD"; };`

// jaasToken is a word, a quoted string or a punctuation mark in a JAAS file.
type jaasToken struct {
	// text is the token without quotes and escapes. It is "" at the end of the file.
	text string
	// isValue is true for a word or a quoted string.
	isValue bool
	// line and column locate the token, and count from 1.
	line, column int
}

// jaasOption is one name=value of a login module.
type jaasOption struct{ name, value jaasToken }

// jaasModule is one entry of a section: the class of a login module, with its options.
type jaasModule struct {
	class   jaasToken
	options []jaasOption
}

// jaasParser parses one JAAS file.
type jaasParser struct {
	file string
	// rest is the text after the token next. It begins at line and column.
	rest         string
	line, column int
	// next is the first token that has not been taken.
	next jaasToken
	// problem is the first error. Once it is set, next is the end of the file.
	problem *Problem
}

var (
	// jaasSpace matches blanks and comments.
	jaasSpace = lazyregexp.New(`^(?:\s|//.*|/\*(?s:.*?)\*/)*`)
	// jaasLexeme matches a token, and captures the content of a quoted string, or a word.
	jaasLexeme = lazyregexp.New(`^(?:"((?:\\.|[^"\\\n])*)"|([\w$*.\x{a0}-\x{10ffff}-]+)|[{}=;])`)
	// jaasEscape matches an escape in a quoted string. Unlike in a properties file, \u is none.
	jaasEscape = lazyregexp.New(`\\([0-3][0-7]{2}|[0-7]{1,2}|.)`)
)

// parseJAAS returns the login modules of each section of a JAAS file, or the first syntax error.
func parseJAAS(file string, text []byte) (map[string][]jaasModule, *Problem) {
	p := &jaasParser{file: file, rest: lineEnd().ReplaceAllString(strings.TrimPrefix(string(text), "\ufeff"), "\n"), line: 1, column: 1}
	sections := map[string][]jaasModule{}
	for p.scan(); p.next.isValue || p.next.text != ""; {
		name := p.takeValue("the name of a section")
		if _, isRepeated := sections[name.text]; isRepeated {
			p.fail(name, "an earlier section has the same name")
		}
		p.takeMark("{")
		var modules []jaasModule
		for p.next.isValue {
			modules = append(modules, p.takeModule())
		}
		p.takeMark("}")
		p.takeMark(";")
		sections[name.text] = modules
	}
	return sections, p.problem
}

// takeModule parses one entry of a section.
func (p *jaasParser) takeModule() jaasModule {
	const flags = "required, requisite, sufficient or optional"
	module := jaasModule{class: p.takeValue("the class of a login module")}
	if flag := p.takeValue(flags); !slices.Contains([]string{"required", "requisite", "sufficient", "optional"}, strings.ToLower(flag.text)) {
		p.fail(flag, "expected "+flags)
	}
	for p.next.isValue {
		name := p.takeValue("the name of an option")
		p.takeMark("=")
		module.options = append(module.options, jaasOption{name, p.takeValue("a value in double quotes")})
	}
	p.takeMark(";")
	return module
}

// takeValue takes a word or a quoted string. expected describes it for the error if there is none.
func (p *jaasParser) takeValue(expected string) jaasToken {
	token := p.next
	if !token.isValue {
		p.fail(token, "expected "+expected)
	}
	p.scan()
	return token
}

// takeMark takes the given punctuation mark.
func (p *jaasParser) takeMark(mark string) {
	if p.next.isValue || p.next.text != mark {
		p.fail(p.next, fmt.Sprintf("expected %q", mark))
	}
	p.scan()
}

// fail records an error at a token, unless there is an earlier one, and skips the rest of the file.
func (p *jaasParser) fail(at jaasToken, message string) {
	if p.problem == nil {
		p.problem = at.problem(p.file, jaasHint, message)
	}
	p.rest, p.next = "", jaasToken{}
}

// problem returns a configuration error that points to the token, which is in the given file.
func (t jaasToken) problem(file, hint, message string) *Problem {
	return &Problem{File: file, Line: t.line, Column: t.column, Message: message, Hint: hint}
}

// scan reads the next token into p.next.
func (p *jaasParser) scan() {
	p.skip(jaasSpace().FindString(p.rest))
	p.next = jaasToken{line: p.line, column: p.column}
	switch match := jaasLexeme().FindStringSubmatch(p.rest); {
	case p.rest == "":
	case p.rest[0] == '"' && match == nil:
		p.fail(p.next, "the quoted string does not end on its line")
	case strings.HasPrefix(p.rest, "/*"):
		p.fail(p.next, "the comment does not end")
	case match == nil:
		p.fail(p.next, "this character is allowed only in double quotes; comments begin with // or /*")
	case p.rest[0] == '"':
		p.next.text, p.next.isValue = jaasEscape().ReplaceAllStringFunc(match[1], unescapeJAAS), true
		p.skip(match[0])
	default:
		p.next.text, p.next.isValue = match[0], match[2] != ""
		p.skip(match[0])
	}
}

// skip moves past prefix, with which p.rest begins.
func (p *jaasParser) skip(prefix string) {
	p.rest = p.rest[len(prefix):]
	if last := strings.LastIndexByte(prefix, '\n'); last >= 0 {
		p.line, p.column, prefix = p.line+strings.Count(prefix, "\n"), 1, prefix[last+1:]
	}
	p.column += utf8.RuneCountInString(prefix)
}

// unescapeJAAS returns the character for which a match of jaasEscape stands.
func unescapeJAAS(escape string) string {
	if code, err := strconv.ParseUint(escape[1:], 8, 8); err == nil {
		return string(rune(code))
	}
	if i := strings.Index("abfnrtv", escape[1:]); i >= 0 {
		return "\a\b\f\n\r\t\v"[i : i+1]
	}
	return escape[1:]
}
