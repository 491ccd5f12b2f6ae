package historyfile

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf16"
	"unicode/utf8"
)

// This file reads EDN (github.com/edn-format/edn) and JSON as a stream, with the position
// of every value. JSON is read as EDN: commas are white space in EDN, and JSON adds only
// null and the colon after a key. The only EDN library for Go has not changed since 2020,
// never had a release, and reports no positions.

// maxNesting is the deepest nesting of collections that the EDN reader accepts.
const maxNesting = 64

// ednReader parses EDN or JSON values from a stream. It keeps the first error in err, and
// afterwards behaves as if the input had ended.
type ednReader struct {
	in           *bufio.Reader
	line, column int // line and column are the position of the next character.
	// size counts the bytes read for the current entry of the history file.
	size int
	// depth is the number of values that are being parsed inside each other.
	depth int
	// started is true once the reader has looked for a bracket that encloses the whole file.
	started bool
	// closer is the closing bracket of the vector or list that encloses the whole file, or 0.
	closer rune
	err    error
}

// endOfInput is the character that an ednReader returns at the end of the input and after an error.
const endOfInput rune = -1

// newEDNReader returns a reader that starts at line 1, column 1.
func newEDNReader(in *bufio.Reader) *ednReader { return &ednReader{in: in, line: 1, column: 1} }

// fail records a syntax error at the given line and column of the EDN input, unless there was an
// earlier error. The last two arguments say what was found there and what was expected instead.
func (e *ednReader) fail(line, column int, found, expected string) {
	if e.err == nil {
		e.err = &SyntaxError{Line: line, Column: column, Found: found, Expected: expected}
	}
}

// readRune consumes and returns the next character, or endOfInput.
func (e *ednReader) readRune() rune {
	if e.err != nil {
		return endOfInput
	}
	r, size, err := e.in.ReadRune()
	e.size += size
	switch {
	case errors.Is(err, io.EOF):
		return endOfInput
	case err != nil:
		e.err = err
		return endOfInput
	case r == utf8.RuneError && size == 1:
		e.fail(e.line, e.column, "bytes that are not UTF-8", "text")
		return endOfInput
	case e.size > maxEventBytes:
		e.fail(e.line, e.column, "an event of more than 16 MiB", "a shorter one")
		return endOfInput
	}
	if e.column++; r == '\n' {
		e.line, e.column = e.line+1, 1
	}
	return r
}

// peek returns the next character without consuming it.
func (e *ednReader) peek() rune {
	line, column, size := e.line, e.column, e.size
	r := e.readRune()
	if r != endOfInput {
		_ = e.in.UnreadRune() // This cannot fail directly after ReadRune.
		e.line, e.column, e.size = line, column, size
	}
	return r
}

// next returns the next entry of the history file, or io.EOF after the last one. The entries are
// the top-level values, or the elements of one vector or list that encloses the entire file.
func (e *ednReader) next() (form, error) {
	e.size = 0
	r := e.skipSpace()
	if !e.started && (r == '[' || r == '(') {
		e.closer = closerOf(r)
		e.readRune()
		r = e.skipSpace()
	}
	e.started = true
	var f form
	switch {
	case r == endOfInput && e.closer != 0:
		e.failTruncated("more events, or " + string(e.closer))
	case r == endOfInput:
		return f, cmp.Or(e.err, io.EOF)
	case r == e.closer:
		e.readRune()
		e.closer, e.size = 0, 0
		if r = e.skipSpace(); r == endOfInput {
			return f, cmp.Or(e.err, io.EOF)
		}
		e.fail(e.line, e.column, strconv.QuoteRune(r), "the end of the file")
	default:
		f = e.readForm()
	}
	return f, e.err
}

// failTruncated records the syntax error that the file ends too early.
func (e *ednReader) failTruncated(expected string) {
	e.fail(e.line, e.column, "the end of the file", expected+"; the file seems cut off")
}

// closerOf returns the bracket that closes the given opening bracket.
func closerOf(opener rune) rune {
	switch opener {
	case '[':
		return ']'
	case '(':
		return ')'
	}
	return '}'
}

// skipSpace consumes white space, comments and values discarded with #_, and returns the next
// character without consuming it.
func (e *ednReader) skipSpace() rune {
	for {
		r := e.peek()
		switch {
		case r == ',' || unicode.IsSpace(r):
			e.readRune()
		case r == ';':
			for r != '\n' && r != endOfInput {
				r = e.readRune()
			}
		case r == '#':
			if ahead, _ := e.in.Peek(2); string(ahead) != "#_" {
				return r
			}
			e.readRune()
			e.readRune()
			e.readForm()
		default:
			return r
		}
	}
}

// readForm parses the next EDN or JSON value.
func (e *ednReader) readForm() form {
	r := e.skipSpace()
	f := form{line: e.line, column: e.column}
	if e.depth++; e.depth > maxNesting {
		e.fail(f.line, f.column, fmt.Sprintf("more than %d nested collections", maxNesting), "fewer")
	}
	defer func() { e.depth-- }()
	switch r {
	case endOfInput:
		e.failTruncated("a value")
	case '{':
		return e.readMap(f)
	case '[', '(':
		f.kind = vectorForm
		return e.readCollection(f, closerOf(r))
	case '"':
		return e.readString(f)
	case '#':
		return e.readDispatch(f)
	case ']', ')', '}':
		e.fail(f.line, f.column, strconv.QuoteRune(r), "a value")
	default:
		return e.readAtom(f)
	}
	return f
}

// readCollection parses a vector, set or map, from its opening bracket to the bracket closer. It
// returns f with the elements appended to f.items.
func (e *ednReader) readCollection(f form, closer rune) form {
	e.readRune()
	for {
		switch e.skipSpace() {
		case endOfInput:
			e.failTruncated(fmt.Sprintf("%c for the one opened in line %d, column %d", closer, f.line, f.column))
			return f
		case closer:
			e.readRune()
			return f
		}
		item := e.readForm()
		f.items = append(f.items, item)
		if f.kind == mapForm && len(f.items)%2 == 1 && item.kind == stringForm {
			e.skipJSONColon()
		}
	}
}

// skipJSONColon consumes the colon between a key and its value in JSON, if there is one. It leaves
// the colon of an EDN keyword, which has white space before it and a name after it.
func (e *ednReader) skipJSONColon() {
	if e.peek() != ':' {
		e.skipSpace()
		ahead, _ := e.in.Peek(2)
		if len(ahead) < 2 || ahead[0] != ':' || !strings.ContainsRune(" \t\r\n\"[{-0123456789", rune(ahead[1])) {
			return
		}
	}
	e.readRune()
}

// readMap parses a map into f, and records an error if a key has no value or occurs twice.
func (e *ednReader) readMap(f form) form {
	f.kind = mapForm
	f = e.readCollection(f, '}')
	if len(f.items)%2 != 0 {
		last := f.items[len(f.items)-1]
		e.fail(last.line, last.column, "a key without a value", "pairs in a map")
	}
	seen := make(map[string]struct{}, len(f.items)/2)
	for i := 0; i < len(f.items); i += 2 {
		key := f.items[i].String()
		if _, twice := seen[key]; twice {
			e.fail(f.items[i].line, f.items[i].column, "the key "+quote(key)+" again", "it once")
		}
		seen[key] = struct{}{}
	}
	return f
}

// readDispatch parses a value that begins with #: a set, a symbolic number such as ##NaN, or a
// tagged value, whose tag it drops.
func (e *ednReader) readDispatch(f form) form {
	e.readRune()
	switch r := e.peek(); {
	case r == '{':
		f.kind = setForm
		return e.readCollection(f, '}')
	case r == '#': // ##NaN, ##Inf, ##-Inf
		f.kind, f.text = floatForm, "#"+e.readToken()
	case unicode.IsLetter(r):
		e.readToken()
		tagged := e.readForm()
		tagged.line, tagged.column = f.line, f.column
		return tagged
	default:
		e.fail(f.line, f.column, "#", "a tag like #jepsen.history.Op, or #{, #_ or ##NaN")
	}
	return f
}

// readString parses a quoted string into f.
func (e *ednReader) readString(f form) form {
	f.kind = stringForm
	e.readRune()
	var b strings.Builder
	for {
		r := e.readRune()
		switch r {
		case '"':
			f.text = b.String()
			return f
		case '\\':
			r = e.readEscape()
		}
		if r == endOfInput {
			e.failTruncated(fmt.Sprintf("the end of the string begun in line %d, column %d", f.line, f.column))
			return f
		}
		b.WriteRune(r)
	}
}

// readEscape parses the escape sequence after a backslash in a string, and returns the character
// that it stands for.
func (e *ednReader) readEscape() rune {
	line, column := e.line, e.column
	r := e.readRune()
	if i := strings.IndexRune(`tnrbf"\/`, r); i >= 0 {
		return []rune("\t\n\r\b\f\"\\/")[i]
	}
	code := r
	if r == 'u' {
		code = e.readCodePoint()
	}
	if ahead, _ := e.in.Peek(2); utf16.IsSurrogate(code) && string(ahead) == `\u` {
		e.readRune()
		e.readRune()
		code = utf16.DecodeRune(code, e.readCodePoint())
	}
	if code != endOfInput && (r != 'u' || !utf8.ValidRune(code)) {
		e.fail(line, column, quote(`\`+string(r)), `an escape such as \n, \" or \u0041`)
	}
	return code
}

// readCodePoint parses the four hexadecimal digits after \u.
func (e *ednReader) readCodePoint() rune {
	line, column := e.line, e.column
	var code rune
	for range 4 {
		digit := e.readRune()
		if digit == endOfInput {
			return endOfInput
		}
		value, err := strconv.ParseUint(string(digit), 16, 8)
		if err != nil {
			e.fail(line, column, quote(string(digit)), "four hexadecimal digits after \\u")
		}
		code = code<<4 | rune(value)
	}
	return code
}

// readToken consumes and returns the characters up to the next delimiter.
func (e *ednReader) readToken() string {
	var b strings.Builder
	for {
		r := e.peek()
		delimits := unicode.IsSpace(r) || strings.ContainsRune(`,;"[](){}`, r)
		// The first character always belongs to the token, and so does the one after a backslash,
		// as in \(.
		if r == endOfInput || delimits && b.Len() > 0 && b.String() != `\` {
			return b.String()
		}
		b.WriteRune(e.readRune())
	}
}

// readAtom parses nil, a boolean, a keyword, a character, a number or a symbol into f.
func (e *ednReader) readAtom(f form) form {
	token := e.readToken()
	f.text = token
	first, _ := utf8.DecodeRuneInString(token)
	second, _ := utf8.DecodeRuneInString(strings.TrimLeft(token, "+-"))
	switch {
	case token == "nil" || token == "null":
		f.kind, f.text = nilForm, ""
	case token == "true" || token == "false":
		f.kind = boolForm
	case first == ':' && len(token) > 1:
		f.kind, f.text = keywordForm, token[1:]
	case first == '\\' && len(token) > 1:
		f.kind = charForm
	case second >= '0' && second <= '9':
		return e.normalizeNumber(f)
	case unicode.IsLetter(first) || strings.ContainsRune(".*+!-_?$%&=<>/", first):
		f.kind = symbolForm
	default:
		e.fail(f.line, f.column, quote(token), "an EDN value")
	}
	return f
}

// normalizeNumber sets the kind of the number in f and rewrites its text, so that equal numbers
// such as 3 and 3N, or 1.0 and 1.00, have the same text.
func (e *ednReader) normalizeNumber(f form) form {
	sign, digits := "", strings.TrimPrefix(f.text, "+")
	if rest, negative := strings.CutPrefix(f.text, "-"); negative {
		sign, digits = "-", rest
	}
	if integer := strings.TrimSuffix(digits, "N"); strings.Trim(integer, "0123456789") == "" {
		f.kind = intForm
		if integer = strings.TrimLeft(integer, "0"); integer == "" {
			sign, integer = "", "0"
		}
		f.text = sign + integer
		return f
	}
	if over, under, ratio := strings.Cut(digits, "/"); ratio && strings.Trim(over+under, "0123456789") == "" && over != "" && under != "" {
		f.kind = floatForm // Clojure writes ratios in lowest terms, so the text is already canonical.
		return f
	}
	value, err := strconv.ParseFloat(sign+strings.TrimSuffix(digits, "M"), 64)
	if err != nil || strings.Trim(digits, "+-0123456789.eEM") != "" {
		e.fail(f.line, f.column, quote(f.text), "a number")
	}
	f.kind, f.text = floatForm, strconv.FormatFloat(value, 'g', -1, 64)
	return f
}
