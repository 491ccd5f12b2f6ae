package spec

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/lexer"
	"github.com/goccy/go-yaml/parser"
	"github.com/goccy/go-yaml/token"
)

// kind is the type of a YAML node, such as a number, a list or a mapping.
type kind uint8

// These are the types of a YAML node.
const (
	kindNull kind = iota
	kindBool
	kindNumber // a number as JSON writes it
	kindText
	kindSequence
	kindMapping
)

// tree is a node of a simplified YAML document, which has no anchors, aliases, tags or merge keys,
// and in which the keys of a mapping are distinct strings.
type tree struct {
	kind     kind
	text     string   // scalars: as written, without quotes
	items    []*tree  // kindSequence
	entries  []*entry // kindMapping, in the order of the source
	position position
}

// entry is a key and its value in a YAML mapping.
type entry struct {
	key      string
	position position // of the key
	value    *tree
}

// maxDepth is the maximum nesting depth of the YAML in a scenario file. A valid scenario needs 7
// levels.
const maxDepth = 32

// maxBlockKeys is the maximum number of keys in block-style mappings. The YAML parser takes time
// quadratic in the number of keys of such a mapping.
const maxBlockKeys = 20_000

// entry returns the entry with the given key in the YAML mapping t, or nil if there is none.
func (t *tree) entry(key string) *entry {
	for _, e := range t.entries {
		if e.key == key {
			return e
		}
	}
	return nil
}

// at returns the position in the file of the value that a path of keys selects below the YAML node
// t. If a key is missing, it returns the position of the mapping that lacks the key.
func (t *tree) at(path ...string) position {
	for _, key := range path {
		e := t.entry(key)
		if e == nil {
			break
		}
		t = e.value
	}
	return t.position
}

// describe returns a phrase for this YAML node, such as "the number 3", to follow "found" in an
// error message.
func (t *tree) describe() string {
	switch t.kind {
	case kindNull:
		return "nothing"
	case kindBool:
		return t.text
	case kindNumber:
		return "the number " + t.text
	case kindText:
		return "the text " + quote(t.text)
	case kindSequence:
		return "a list"
	default:
		return "a mapping"
	}
}

// parseTree parses text as one YAML document. fileName appears in error messages.
func parseTree(fileName, text string) (*tree, *Problem) {
	text = strings.TrimPrefix(text, "\ufeff")
	return newSource(fileName, text).parse(text)
}

// parse parses text as one YAML document. text is the content of src, possibly with parts blanked
// out. Errors quote their lines from src, so lines and columns must be the same in both.
func (src *source) parse(text string) (*tree, *Problem) {
	if p := checkCharacters(src); p != nil {
		return nil, p
	}
	tokens := lexer.Tokenize(text)
	if p := checkTokens(src, tokens); p != nil {
		return nil, p
	}
	file, err := parser.Parse(tokens, 0, parser.AllowDuplicateMapKey())
	if err != nil {
		return nil, syntaxProblem(src, err)
	}
	body, p := onlyDocument(src, file)
	if p != nil {
		return nil, p
	}
	b := treeBuilder{source: src}
	t := b.build(body)
	return t, b.problem
}

// maxEmptyLines is the maximum number of consecutive empty lines. The YAML library takes time
// quadratic in their number.
const maxEmptyLines = 1000

// checkCharacters rejects non-text input: invalid UTF-8, control characters, and too many
// empty lines.
func checkCharacters(src *source) *Problem {
	empty := 0
	for i, line := range src.lines {
		if empty++; strings.TrimSpace(line) != "" {
			empty = 0
		}
		if empty > maxEmptyLines {
			return (&position{source: src, line: i + 1, column: 1}).problem(fmt.Sprintf("more than %d empty lines in a row", maxEmptyLines), "a scenario", "is this a YAML file?")
		}
		column := 0
		for at, r := range line {
			column++
			where := position{source: src, line: i + 1, column: column}
			if r == utf8.RuneError && !strings.HasPrefix(line[at:], string(utf8.RuneError)) {
				return where.problem(fmt.Sprintf("the byte %#02x", line[at]), "a text in UTF-8", "save the file as UTF-8")
			}
			if isControl(r) {
				return where.problem(fmt.Sprintf("the control character %U", r), "a text", "is this a YAML file?")
			}
		}
	}
	return nil
}

// isControl reports whether r is a control character other than a tab.
func isControl(r rune) bool {
	return (r < ' ' && r != '\t') || (r >= 0x7f && r < 0xa0)
}

// unsupportedToken checks whether a token of type t belongs to a YAML feature that scenarios may
// not use, such as aliases. If so, it returns the name of the feature and a suggested correction,
// and otherwise empty strings. Forbidding aliases ensures that no document expands beyond the size
// of its file.
func unsupportedToken(t token.Type) (feature, hint string) {
	switch t {
	case token.AnchorType, token.AliasType, token.MergeKeyType:
		return "an anchor, alias or merge key", "use `runs` to share sections; if this is text, put it in quotes"
	case token.TagType:
		return "a tag", "if it is a text, put it in quotes"
	case token.DirectiveType:
		return "a YAML directive", "leave it out, or put a text that starts with % in quotes"
	case token.MappingKeyType:
		return "a complex key", "write `key: value`"
	}
	return "", ""
}

// checkTokens rejects the YAML features that scenario files may not use, such as aliases. It also
// rejects nesting so deep that the YAML parser's recursion could exhaust the stack.
func checkTokens(src *source, tokens token.Tokens) *Problem {
	flow, blockKeys := 0, 0
	var columns []int // where the open block collections begin
	for _, t := range tokens {
		where := tokenPosition(src, t)
		if what, hint := unsupportedToken(t.Type); what != "" {
			return where.problem(what, "plain YAML: keys, values and lists", hint)
		}
		column := 0
		switch t.Type {
		case token.SequenceStartType, token.MappingStartType:
			flow++
		case token.SequenceEndType, token.MappingEndType:
			flow = max(0, flow-1)
		case token.SequenceEntryType:
			column = where.column
		case token.MappingValueType:
			column = where.column
			if t.Prev != nil && t.Prev.Position.Line == t.Position.Line {
				column = t.Prev.Position.Column
			}
		}
		if column > 0 && flow == 0 {
			if t.Type == token.MappingValueType {
				blockKeys++
			}
			for len(columns) > 0 && columns[len(columns)-1] >= column {
				columns = columns[:len(columns)-1]
			}
			columns = append(columns, column)
		}
		if blockKeys > maxBlockKeys {
			return where.problem("more than "+strconv.Itoa(maxBlockKeys)+" keys", "a scenario", "a generated scenario of this size is written in JSON")
		}
		if flow+len(columns) > maxDepth {
			return where.problem("more than "+strconv.Itoa(maxDepth)+" levels of nesting", "a scenario", "a scenario is nested about 7 levels deep")
		}
	}
	return nil
}

// tokenPosition returns the position of a token, clamped to the lines of the source.
func tokenPosition(src *source, t *token.Token) position {
	p := position{source: src, line: 1, column: 1}
	if t != nil && t.Position != nil {
		p.line = min(max(t.Position.Line, 1), len(src.lines))
		p.column = max(t.Position.Column, 1)
	}
	return p
}

// syntaxProblem converts a YAML parser error into a Problem.
func syntaxProblem(src *source, err error) *Problem {
	syntax, ok := errors.AsType[*yaml.SyntaxError](err)
	if !ok {
		return position{source: src, line: 1, column: 1}.problem(err.Error(), "YAML", "")
	}
	where := tokenPosition(src, syntax.Token)
	hint := ""
	switch message := syntax.Message; {
	case strings.Contains(message, "tab") || strings.Contains(message, "'\t'"):
		hint = "indent with spaces, not with tabs"
	case strings.Contains(message, "header option"), strings.Contains(message, "reserved character"):
		hint = "put a value that starts with > | @ or ` in quotes"
	case strings.Contains(message, "not allowed in this context"), strings.Contains(message, "non-map value"):
		hint = "check the indentation; a text with `: ` in it needs quotes"
	case strings.Contains(message, "must be specified"), strings.Contains(message, "not found"):
		hint = "a bracket is not closed, or a comma is missing"
	}
	message := strings.ReplaceAll(syntax.Message, "\t", `\t`)
	return where.problem("broken YAML ("+message+")", "a YAML document", hint)
}

// onlyDocument returns the body of the file's YAML document, or a problem unless there is exactly
// one.
func onlyDocument(src *source, file *ast.File) (ast.Node, *Problem) {
	if len(file.Docs) > 1 {
		second := file.Docs[1]
		where := tokenPosition(src, second.Start)
		if second.Start == nil && second.Body != nil {
			where = tokenPosition(src, second.Body.GetToken())
		}
		return nil, where.problem("a second YAML document", "one scenario per file", "split the file at `---`; several runs of one scenario go under `runs`")
	}
	if len(file.Docs) == 0 || file.Docs[0].Body == nil {
		return nil, position{source: src, line: 1, column: 1}.problem("nothing", "a scenario", "the smallest one has `name`, `protocol` and a `workload`")
	}
	return file.Docs[0].Body, nil
}

// treeBuilder converts the YAML library's syntax tree to this package's simpler YAML nodes. It
// keeps only the first error that it finds.
type treeBuilder struct {
	source  *source
	problem *Problem
}

// fail records an error of the form "found …, expected …" at a position in the file, unless an
// error is already recorded.
func (b *treeBuilder) fail(where position, found, expected string) {
	if b.problem == nil {
		b.problem = where.problem(found, expected, "")
	}
}

// build converts a node of the YAML library's syntax tree, with its descendants, to this package's
// simpler form.
func (b *treeBuilder) build(n ast.Node) *tree {
	t := &tree{position: tokenPosition(b.source, n.GetToken())}
	switch n := n.(type) {
	case *ast.MappingNode:
		t.kind = kindMapping
		b.addEntries(t, n.Values)
		if len(t.entries) > 0 && !n.IsFlowStyle {
			t.position = t.entries[0].position
		}
	case *ast.MappingValueNode:
		t.kind = kindMapping
		b.addEntries(t, []*ast.MappingValueNode{n})
	case *ast.SequenceNode:
		t.kind = kindSequence
		for _, value := range n.Values {
			t.items = append(t.items, b.build(value))
		}
	case *ast.LiteralNode:
		t.kind, t.text = kindText, n.Value.Value
	case *ast.StringNode:
		t.text = n.Value
		t.kind = kindText
		if n.Token.Type != token.SingleQuoteType && n.Token.Type != token.DoubleQuoteType {
			t.kind = classify(t.text)
		}
	case ast.ScalarNode:
		t.text = n.GetToken().Value
		t.kind = classify(t.text)
	default:
		b.fail(t.position, "an unusual YAML construct", "keys, values and lists")
	}
	b.checkText(t.position, t.text)
	return t
}

// addEntries adds key-value pairs to the mapping t and reports duplicate keys.
func (b *treeBuilder) addEntries(t *tree, values []*ast.MappingValueNode) {
	seen := make(map[string]bool, len(values))
	for _, n := range values {
		if n.Key == nil || n.Value == nil {
			b.fail(t.position, "a broken mapping", "`key: value`")
			return
		}
		token := n.Key.GetToken()
		e := &entry{key: token.Value, position: tokenPosition(b.source, token)}
		b.checkText(e.position, e.key)
		if seen[e.key] {
			b.fail(e.position, "the key "+quote(e.key)+" a second time", "each key once")
		}
		seen[e.key] = true
		e.value = b.build(n.Value)
		t.entries = append(t.entries, e)
	}
}

// checkText reports invalid UTF-8 and control characters, which escapes such as "\0" can put into a
// string.
func (b *treeBuilder) checkText(where position, text string) {
	control := func(r rune) bool { return isControl(r) && r != '\n' }
	if !utf8.ValidString(text) || strings.IndexFunc(text, control) >= 0 {
		b.fail(where, "a text with control characters", "printable text")
	}
}

// classify returns the YAML type of an unquoted scalar.
func classify(text string) kind {
	switch {
	case slices.Contains([]string{"", "~", "null"}, text):
		return kindNull
	case text == "true" || text == "false":
		return kindBool
	case isNumber(text):
		return kindNumber
	}
	return kindText
}

// isNumber reports whether the non-empty text is a JSON number.
func isNumber(text string) bool {
	return strings.IndexByte("-0123456789", text[0]) >= 0 && strings.TrimSpace(text) == text && json.Valid([]byte(text))
}
