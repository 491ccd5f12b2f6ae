package nodeconfig

import (
	"cmp"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/lexer"
	"github.com/goccy/go-yaml/parser"
	"github.com/goccy/go-yaml/token"

	"quorumlab/protocols"
	"quorumlab/protocols/support/hint"
	"quorumlab/protocols/support/lazyregexp"
)

// decode fills in c from its source, which is in YAML.
func (c *Config) decode() (err error) {
	if err := c.checkSource(); err != nil {
		return err
	}
	if c.file, err = parser.ParseBytes(c.source, 0); err != nil {
		return c.decodeError(err)
	}
	c.file.Docs = slices.DeleteFunc(c.file.Docs, func(d *ast.DocumentNode) bool { return d.Body == nil })
	if len(c.file.Docs) == 0 {
		return &Problem{File: c.name, Message: "the file is empty", Hint: helpHint}
	}
	body := c.file.Docs[0].Body
	if err := c.checkNode(body, reflect.TypeFor[Config]()); err != nil {
		return err
	}
	if err := yaml.NodeToValue(body, c); err != nil {
		return c.decodeError(err)
	}
	return nil
}

// The limits on the size and nesting of a YAML configuration. A configuration for a hundred nodes
// has a fifth of the maximum size, and needs three levels of nesting.
const (
	maxFileBytes  = 32 << 10
	maxNesting    = 16
	maxEmptyLines = 1000
)

// findTooManyEmptyLines returns the number of the first line that follows maxEmptyLines line breaks
// with only spaces between them, or 0 if there is no such line.
func findTooManyEmptyLines(source []byte) int {
	line, breaks := 1, 0
	for _, b := range source {
		switch b {
		case ' ', '\t', '\r':
		case '\n':
			if line, breaks = line+1, breaks+1; breaks == maxEmptyLines {
				return line
			}
		default:
			breaks = 0
		}
	}
	return 0
}

// checkSource rejects a node's configuration file if parsing it would cost the YAML library much
// memory or time, or if it uses a part of YAML that the library mishandles or ignores.
func (c *Config) checkSource() error {
	if len(c.source) > maxFileBytes {
		return &Problem{File: c.name, Message: fmt.Sprintf("a configuration has at most %d bytes, this has more", maxFileBytes)}
	}
	if line := findTooManyEmptyLines(c.source); line != 0 {
		return &Problem{
			File: c.name, Message: fmt.Sprintf("more than %d empty lines in a row", maxEmptyLines), Line: line, Column: 1,
			Hint: helpHint,
		}
	}
	if !utf8.Valid(c.source) {
		return &Problem{File: c.name, Message: "the file is not in UTF-8", Hint: "convert it with iconv"}
	}
	lines := strings.Split(string(c.source), "\n")
	depth, dashes := 0, 0
	hasBegun, hasEnded := false, false
	for _, t := range lexer.Tokenize(string(c.source)) {
		if message, advice := describeMishandled(t, lines); message != "" {
			return c.problemAt(t, advice, message)
		}
		if dashes++; t.Type != token.SequenceEntryType {
			dashes = 0 // "- - -" nests without brackets
		}
		switch t.Type {
		case token.SequenceStartType, token.MappingStartType:
			depth++
		case token.SequenceEndType, token.MappingEndType:
			depth--
		case token.DocumentHeaderType, token.DocumentEndType:
			hasEnded = hasBegun
			hasBegun = true
			continue
		case token.CommentType:
			continue
		case token.MappingValueType:
			hasBegun = true
		}
		if hasEnded {
			return c.problemAt(t, "remove the line with --- or ... before it", "a second document begins here")
		}
		if depth+dashes > maxNesting {
			return c.problemAt(t, helpHint, fmt.Sprintf("more than %d levels of nesting", maxNesting))
		}
	}
	return nil
}

// wholeEscape matches an escape sequence in double quotes that has all its digits.
var wholeEscape = lazyregexp.New(`\\(x[[:xdigit:]]{2}|u[[:xdigit:]]{4}|U[[:xdigit:]]{8}|[^xuU])`)

// describeMishandled returns a message and a hint if a configuration must not have the token, and otherwise "".
// lines holds the file.
func describeMishandled(t *token.Token, lines []string) (message, advice string) {
	switch t.Type {
	case token.AnchorType, token.AliasType, token.MergeKeyType:
		return "a configuration has no anchors and aliases", helpHint
	case token.TagType, token.MappingKeyType:
		return "a configuration has no tags and explicit keys", "put a text that begins with ! or ? in quotes"
	case token.DirectiveType:
		return "a configuration has no directives", "remove the line"
	case token.StringType, token.DoubleQuoteType:
		if strings.Contains(strings.TrimSpace(t.Origin), "\t") {
			return "this text has a tab", `write \t in double quotes`
		}
		if t.Type == token.DoubleQuoteType && strings.Contains(wholeEscape().ReplaceAllString(quotedText(t, lines), ""), `\`) {
			return "this text has an invalid escape", "put a text with backslashes in single quotes"
		}
	}
	return "", ""
}

var doubleQuoted = lazyregexp.New(`^"(?s:[^"\\]|\\.)*"`)

// quotedText returns a token in double quotes as the file has it. The token itself lacks what the lexer has taken for the
// digits of an escape. If the lexer's column may be wrong, the result has the whole of the token's lines.
func quotedText(t *token.Token, lines []string) string {
	row := min(max(t.Position.Line, 1), len(lines)) - 1
	rest := []rune(strings.Join(lines[row:], "\n"))
	start := min(max(t.Position.Column-1, 0), len(rest))
	followsTab := slices.Contains(rest[:min(start+1, len(rest))], '\t') // The lexer does not count tabs.
	if text := doubleQuoted().FindString(string(rest[start:])); text != "" && !followsTab {
		return text
	}
	lineCount := 1 + strings.Count(strings.TrimSpace(t.Origin), "\n")
	return strings.Join(lines[row:min(row+lineCount, len(lines))], "\n")
}

// problemAt returns the error for a token. It shows no excerpt, since a token of any kind may be a part of a secret.
func (c *Config) problemAt(t *token.Token, hint, message string) *Problem {
	return &Problem{File: c.name, Message: message, Line: t.Position.Line, Column: t.Position.Column, Hint: hint}
}

// decodeError turns an error from the YAML library into a configuration error that gives its
// position in the file.
func (c *Config) decodeError(err error) error {
	p := &Problem{File: c.name, Message: err.Error()}
	if yamlErr, ok := errors.AsType[yaml.Error](err); ok {
		p.Message = yamlErr.GetMessage()
		if token := yamlErr.GetToken(); token != nil {
			p.Line, p.Column = token.Position.Line, token.Position.Column
			p.Excerpt = c.excerpt(p.Line, p.Column)
		}
	}
	if mismatch, ok := errors.AsType[*yaml.TypeError](err); ok {
		p.Message, p.Hint = describeExpectedType(mismatch.DstType)
	} else if overflow, ok := errors.AsType[*yaml.OverflowError](err); ok {
		p.Message, p.Hint = describeExpectedType(overflow.DstType)
	} else if shape, ok := errors.AsType[*yaml.UnexpectedNodeTypeError](err); ok {
		p.Hint = helpHint
		if shape.Expected == ast.SequenceType {
			p.Hint = "write a list in brackets, even if it has one element"
		}
	}
	return p
}

// describeExpectedType returns a message and a hint for a value that cannot be decoded into the given
// type. They avoid the names of Go types.
func describeExpectedType(expected reflect.Type) (message, hint string) {
	switch expected {
	case reflect.TypeFor[protocols.NodeID]():
		return "expected the number of a node, from 1 to 65535", "id: 1"
	case reflect.TypeFor[time.Duration]():
		return "expected a duration with its unit", "tick: 100ms"
	case reflect.TypeFor[string]():
		return "expected a string", ""
	case reflect.TypeFor[bool]():
		return "expected true or false", ""
	}
	return "this value has the wrong type", helpHint
}

// yamlKeys returns the YAML key of each field of a struct type, in order.
func yamlKeys(t reflect.Type) (names []string) {
	for field := range t.Fields() {
		name, _, _ := strings.Cut(field.Tag.Get("yaml"), ",")
		names = append(names, name)
	}
	return names
}

// checkNode rejects the first part of node that the library would drop or change without an error, if it decoded node into
// the type t. It skips a whole section if one key is a number, takes 1.7 for 1, and turns the text 0123 into 83.
func (c *Config) checkNode(node ast.Node, t reflect.Type) error {
	if node.Type() == ast.NullType && t.Kind() != reflect.Map && t.Kind() != reflect.Struct {
		return c.problemAt(node.GetToken(), "give a value, or remove the key", "a value is missing")
	}
	if t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	switch node := node.(type) {
	case ast.MapNode:
		for entry := node.MapRange(); entry.Next(); {
			if err := c.checkEntry(entry.Key(), entry.Value(), t); err != nil {
				return err
			}
		}
	case *ast.SequenceNode:
		for i := 0; i < len(node.Values) && t.Kind() == reflect.Slice; i++ {
			if err := c.checkNode(node.Values[i], t.Elem()); err != nil {
				return err
			}
		}
	case ast.ScalarNode:
		if !isDecodedAsWritten(node, t) {
			return c.problemAt(node.GetToken(), "write a whole number in decimal without leading zeros, and put a text in quotes", "this value is ambiguous")
		}
	}
	return nil
}

// isDecodedAsWritten reports whether the library either keeps the scalar's text when it decodes it into the type t, or refuses it.
func isDecodedAsWritten(node ast.ScalarNode, t reflect.Type) bool {
	text, zero := node.GetToken().Value, reflect.Zero(t)
	switch {
	case t.Kind() == reflect.String:
		return node.Type() == ast.LiteralType || text == fmt.Sprint(node.GetValue())
	case t != reflect.TypeFor[time.Duration]() && (zero.CanInt() || zero.CanUint()):
		_, err := strconv.ParseFloat(fmt.Sprint(node.GetValue()), 64)
		return err != nil || wholeNumber().MatchString(text)
	case zero.CanFloat():
		whole, _, _ := strings.Cut(text, ".")
		return wholeNumber().MatchString(whole)
	}
	return true
}

var wholeNumber = lazyregexp.New(`^-?(0|[1-9][0-9]*)$`)

// checkEntry is checkNode for one entry of a map or a section of the type t.
func (c *Config) checkEntry(key, value ast.Node, t reflect.Type) error {
	switch t.Kind() {
	case reflect.Map:
		return cmp.Or(c.checkNode(key, t.Key()), c.checkNode(value, t.Elem()))
	case reflect.Struct:
		name, names := key.GetToken().Value, yamlKeys(t)
		if at := slices.Index(names, name); at >= 0 && isKey(name) {
			return c.checkNode(value, t.Field(at).Type)
		}
		advice := hint.For(name, slices.DeleteFunc(names, func(name string) bool { return !isKey(name) }))
		if paths := pathsOfKey(name, reflect.TypeFor[Config](), ""); len(paths) > 0 {
			advice = "its place is " + strings.Join(paths, " or ")
		}
		p := c.problemAt(key.GetToken(), advice, fmt.Sprintf("unknown field %q", name))
		p.Excerpt = c.excerpt(p.Line, p.Column)
		return p
	}
	return nil
}

// isKey reports whether an element of yamlKeys belongs to a field that a file can set.
func isKey(name string) bool { return name != "" && name != "-" }

// pathsOfKey returns the places of a key within the type t, each after prefix.
func pathsOfKey(key string, t reflect.Type, prefix string) (paths []string) {
	if t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	if t.Kind() != reflect.Struct {
		return nil
	}
	for i, name := range yamlKeys(t) {
		if !isKey(name) {
			continue
		}
		if name == key {
			paths = append(paths, prefix+name)
		}
		paths = append(paths, pathsOfKey(key, t.Field(i).Type, prefix+name+".")...)
	}
	return paths
}
