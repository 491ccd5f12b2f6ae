package history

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

// nestingMax bounds the depth of collections.
const nestingMax = 64

// ednReader reads forms from a stream. After an error it finds only the end of the file.
type ednReader struct {
	in           *bufio.Reader
	line, column int // of the next character
	size         int // bytes of the current event
	depth        int
	started      bool
	closer       rune // of the collection around all events, 0 if there is none
	err          error
}

// ended is the character after the last.
const ended rune = -1

func newEDNReader(in *bufio.Reader) *ednReader { return &ednReader{in: in, line: 1, column: 1} }

// fault records what was found, unless there was an earlier error.
func (e *ednReader) fault(line, column int, found, expected string) {
	if e.err == nil {
		e.err = &ReadError{Line: line, Column: column, Found: found, Expected: expected}
	}
}

// get returns the next character.
func (e *ednReader) get() rune {
	if e.err != nil {
		return ended
	}
	r, size, err := e.in.ReadRune()
	e.size += size
	switch {
	case errors.Is(err, io.EOF):
		return ended
	case err != nil:
		e.err = err
		return ended
	case r == utf8.RuneError && size == 1:
		e.fault(e.line, e.column, "bytes that are not UTF-8", "text")
		return ended
	case e.size > sizeMax:
		e.fault(e.line, e.column, "an event of more than 16 MiB", "a shorter one")
		return ended
	}
	if e.column++; r == '\n' {
		e.line, e.column = e.line+1, 1
	}
	return r
}

// peek returns the next character without consuming it.
func (e *ednReader) peek() rune {
	line, column, size := e.line, e.column, e.size
	r := e.get()
	if r != ended {
		_ = e.in.UnreadRune() // one was read
		e.line, e.column, e.size = line, column, size
	}
	return r
}

// next returns the next event: a form at the top, or one inside the vector or
// list that is the whole file. After the last it returns io.EOF.
func (e *ednReader) next() (form, error) {
	e.size = 0
	r := e.skip()
	if !e.started && (r == '[' || r == '(') {
		e.closer = closerOf(r)
		e.get()
		r = e.skip()
	}
	e.started = true
	var f form
	switch {
	case r == ended && e.closer != 0:
		e.cut("more events, or " + string(e.closer))
	case r == ended:
		return f, cmp.Or(e.err, io.EOF)
	case r == e.closer:
		e.get()
		e.closer, e.size = 0, 0
		if r = e.skip(); r == ended {
			return f, cmp.Or(e.err, io.EOF)
		}
		e.fault(e.line, e.column, strconv.QuoteRune(r), "the end of the file")
	default:
		f = e.read()
	}
	return f, e.err
}

// cut reports a file that ends too early.
func (e *ednReader) cut(expected string) {
	e.fault(e.line, e.column, "the end of the file", expected+"; the file seems cut off")
}

func closerOf(opener rune) rune {
	switch opener {
	case '[':
		return ']'
	case '(':
		return ')'
	}
	return '}'
}

// skip consumes white space, comments and discarded forms, and peeks.
func (e *ednReader) skip() rune {
	for {
		r := e.peek()
		switch {
		case r == ',' || unicode.IsSpace(r):
			e.get()
		case r == ';':
			for r != '\n' && r != ended {
				r = e.get()
			}
		case r == '#':
			if ahead, _ := e.in.Peek(2); string(ahead) != "#_" {
				return r
			}
			e.get()
			e.get()
			e.read()
		default:
			return r
		}
	}
}

// read reads one form.
func (e *ednReader) read() form {
	r := e.skip()
	f := form{line: e.line, column: e.column}
	if e.depth++; e.depth > nestingMax {
		e.fault(f.line, f.column, fmt.Sprintf("more than %d nested collections", nestingMax), "fewer")
	}
	defer func() { e.depth-- }()
	switch r {
	case ended:
		e.cut("a value")
	case '{':
		return e.mapping(f)
	case '[', '(':
		f.kind = vectorForm
		return e.collection(f, closerOf(r))
	case '"':
		return e.text(f)
	case '#':
		return e.dispatch(f)
	case ']', ')', '}':
		e.fault(f.line, f.column, strconv.QuoteRune(r), "a value")
	default:
		return e.atom(f)
	}
	return f
}

// collection reads items up to the closer. The opener is still to come.
func (e *ednReader) collection(f form, closer rune) form {
	e.get()
	for {
		switch e.skip() {
		case ended:
			e.cut(fmt.Sprintf("%c for the one opened in line %d, column %d", closer, f.line, f.column))
			return f
		case closer:
			e.get()
			return f
		}
		item := e.read()
		f.items = append(f.items, item)
		if f.kind == mapForm && len(f.items)%2 == 1 && item.kind == stringForm {
			e.colon()
		}
	}
}

// colon consumes the JSON colon between a key and its value, if there is one. An EDN
// keyword's colon has white space before it and none after.
func (e *ednReader) colon() {
	if e.peek() != ':' {
		e.skip()
		ahead, _ := e.in.Peek(2)
		if len(ahead) < 2 || ahead[0] != ':' || !strings.ContainsRune(" \t\r\n\"[{-0123456789", rune(ahead[1])) {
			return
		}
	}
	e.get()
}

func (e *ednReader) mapping(f form) form {
	f.kind = mapForm
	f = e.collection(f, '}')
	if len(f.items)%2 != 0 {
		last := f.items[len(f.items)-1]
		e.fault(last.line, last.column, "a key without a value", "pairs in a map")
	}
	seen := make(map[string]struct{}, len(f.items)/2)
	for i := 0; i < len(f.items); i += 2 {
		key := f.items[i].String()
		if _, twice := seen[key]; twice {
			e.fault(f.items[i].line, f.items[i].column, "the key "+quote(key)+" again", "it once")
		}
		seen[key] = struct{}{}
	}
	return f
}

// dispatch reads what begins with #: a set, or a tag and the form it is on.
func (e *ednReader) dispatch(f form) form {
	e.get()
	switch r := e.peek(); {
	case r == '{':
		f.kind = setForm
		return e.collection(f, '}')
	case r == '#': // ##NaN, ##Inf, ##-Inf
		f.kind, f.text = floatForm, "#"+e.token()
	case unicode.IsLetter(r):
		e.token()
		tagged := e.read()
		tagged.line, tagged.column = f.line, f.column
		return tagged
	default:
		e.fault(f.line, f.column, "#", "a tag like #jepsen.history.Op, or #{, #_ or ##NaN")
	}
	return f
}

// text reads a string.
func (e *ednReader) text(f form) form {
	f.kind = stringForm
	e.get()
	var b strings.Builder
	for {
		r := e.get()
		switch r {
		case '"':
			f.text = b.String()
			return f
		case '\\':
			r = e.escape()
		}
		if r == ended {
			e.cut(fmt.Sprintf("the end of the string begun in line %d, column %d", f.line, f.column))
			return f
		}
		b.WriteRune(r)
	}
}

// escape reads what follows a backslash in a string.
func (e *ednReader) escape() rune {
	line, column := e.line, e.column
	r := e.get()
	if i := strings.IndexRune(`tnrbf"\/`, r); i >= 0 {
		return []rune("\t\n\r\b\f\"\\/")[i]
	}
	code := r
	if r == 'u' {
		code = e.codePoint()
	}
	if ahead, _ := e.in.Peek(2); utf16.IsSurrogate(code) && string(ahead) == `\u` {
		e.get()
		e.get()
		code = utf16.DecodeRune(code, e.codePoint())
	}
	if code != ended && (r != 'u' || !utf8.ValidRune(code)) {
		e.fault(line, column, quote(`\`+string(r)), `an escape such as \n, \" or \u0041`)
	}
	return code
}

// codePoint reads the digits after \u.
func (e *ednReader) codePoint() rune {
	line, column := e.line, e.column
	var code rune
	for range 4 {
		digit := e.get()
		if digit == ended {
			return ended
		}
		value, err := strconv.ParseUint(string(digit), 16, 8)
		if err != nil {
			e.fault(line, column, quote(string(digit)), "four hexadecimal digits after \\u")
		}
		code = code<<4 | rune(value)
	}
	return code
}

// token reads up to the next delimiter.
func (e *ednReader) token() string {
	var b strings.Builder
	for {
		r := e.peek()
		delimits := unicode.IsSpace(r) || strings.ContainsRune(`,;"[](){}`, r)
		// The first character is the caller's, and \( is a character.
		if r == ended || delimits && b.Len() > 0 && b.String() != `\` {
			return b.String()
		}
		b.WriteRune(e.get())
	}
}

// atom reads a scalar other than a string.
func (e *ednReader) atom(f form) form {
	token := e.token()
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
		return e.number(f)
	case unicode.IsLetter(first) || strings.ContainsRune(".*+!-_?$%&=<>/", first):
		f.kind = symbolForm
	default:
		e.fault(f.line, f.column, quote(token), "an EDN value")
	}
	return f
}

// number gives equal numbers the same text: 3 and 3N, 1.0 and 1.00.
func (e *ednReader) number(f form) form {
	sign, digits := "", strings.TrimPrefix(f.text, "+")
	if rest, negative := strings.CutPrefix(f.text, "-"); negative {
		sign, digits = "-", rest
	}
	if whole := strings.TrimSuffix(digits, "N"); strings.Trim(whole, "0123456789") == "" {
		f.kind = intForm
		if whole = strings.TrimLeft(whole, "0"); whole == "" {
			sign, whole = "", "0"
		}
		f.text = sign + whole
		return f
	}
	if over, under, ratio := strings.Cut(digits, "/"); ratio && strings.Trim(over+under, "0123456789") == "" && over != "" && under != "" {
		f.kind = floatForm // which Clojure writes in its lowest terms, and which equals no float
		return f
	}
	value, err := strconv.ParseFloat(sign+strings.TrimSuffix(digits, "M"), 64)
	if err != nil || strings.Trim(digits, "+-0123456789.eEM") != "" {
		e.fault(f.line, f.column, quote(f.text), "a number")
	}
	f.kind, f.text = floatForm, strconv.FormatFloat(value, 'g', -1, 64)
	return f
}
