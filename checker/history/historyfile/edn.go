package historyfile

import (
	"cmp"
	"fmt"
	"io"
	"strconv"
)

// This file reads EDN (github.com/edn-format/edn) and JSON as a stream, with the position
// of every value. JSON is read as EDN: commas are white space in EDN, and JSON adds only
// null and the colon after a key. The only EDN library for Go has not changed since 2020,
// never had a release, and reports no positions.
//
// Jepsen writes its files with Clojure's printer, whose output is not always EDN, or even readable
// by Clojure. So the reader distinguishes errors, after which it cannot go on, from flaws, such as a
// malformed number. A flaw is an error only in a field that a check uses.

// maxNesting is the deepest nesting of collections that the EDN reader accepts.
const maxNesting = 1000

// ednReader parses EDN or JSON values from a stream.
type ednReader struct {
	input
	// depth is the number of values that are being parsed inside each other.
	depth int
	// started is true once the reader has looked for a bracket that encloses the whole file.
	started bool
	// closer is the closing bracket of the vector or list that encloses the whole file, or 0.
	closer int
	// flaw is the first flaw in the field that is being read, or nil.
	flaw error
	// usedFlaw is the first flaw in those fields of the current event that a check uses, or nil.
	usedFlaw error
	// stack holds the elements of the collections that are still open.
	stack []form
	// items holds the elements of the finished collections of the current event. The next event
	// reuses the memory.
	items []form
	texts textCache
}

// newEDNReader returns a reader that starts at line 1, column 1.
func newEDNReader(r io.Reader) *ednReader { return &ednReader{reader: r, line: 1} }

// noteFlaw records a flaw at the position of f, unless the current field already has one.
func (e *ednReader) noteFlaw(f *form, found, expected string) {
	if e.flaw == nil {
		e.flaw = f.syntaxError(found, expected)
	}
}

// next returns the next entry of the history file, or io.EOF after the last one. The entries are
// the top-level values, or the elements of one vector or list that encloses the entire file. An
// entry is valid only until the next call; see form.copyTo.
func (e *ednReader) next() (form, error) {
	e.eventStart, e.items, e.flaw, e.usedFlaw = e.at, e.items[:0], nil, nil
	c := e.skipSpace()
	if !e.started && (c == '[' || c == '(') {
		e.closer = closerOf(e.readByte())
		c = e.skipSpace()
	}
	e.started = true
	var f form
	switch {
	case c == endOfInput && e.closer != 0:
		e.failTruncated("more events, or " + string(rune(e.closer)))
	case c == endOfInput:
		return f, cmp.Or(e.err, io.EOF)
	case c == e.closer && c != 0:
		e.at++
		e.closer, e.eventStart = 0, e.at
		if c = e.skipSpace(); c == endOfInput {
			return f, cmp.Or(e.err, io.EOF)
		}
		e.fail(e.line, e.column(), strconv.QuoteRune(rune(c)), "the end of the file")
	default:
		e.readForm(&f)
	}
	if e.err == nil && e.usedFlaw != nil && f.field("process").text != nemesis {
		return f, e.usedFlaw
	}
	return f, e.err
}

// closerOf returns the bracket that closes a vector or list with the given opening bracket.
func closerOf(opener int) int {
	if opener == '[' {
		return ']'
	}
	return ')'
}

// skipSpace consumes white space, comments and values discarded with #_, and returns the next byte
// without consuming it.
func (e *ednReader) skipSpace() int {
	for e.at < len(e.window) || e.extend() {
		switch c := int(e.window[e.at]); c {
		case ' ', ',', '\t', '\r', '\v', '\f':
			e.at++
		case '\n':
			e.readByte()
		case ';':
			for c != '\n' && c != endOfInput {
				c = e.readByte()
			}
		case '#':
			if e.peek(1) == '_' {
				e.at += 2
				e.skipForm()
			} else if e.err == nil {
				return c
			}
		default:
			return c
		}
	}
	return endOfInput
}

// skipForm consumes a value, and ignores its flaws.
func (e *ednReader) skipForm() {
	var skipped form
	flaw := e.flaw
	e.depth++ // Otherwise a map before an event would be taken for the event.
	e.readForm(&skipped)
	e.depth--
	e.flaw = flaw
}

// readForm parses the next EDN or JSON value into f.
func (e *ednReader) readForm(f *form) {
	if e.depth++; e.depth > maxNesting {
		e.fail(e.line, e.column(), fmt.Sprintf("more than %d nested collections", maxNesting), "fewer")
	}
	c := e.skipSpace()
	f.line, f.column = e.line, e.column()
	switch c {
	case endOfInput:
		e.failTruncated("a value")
	case '{':
		e.readMap(f)
	case '[', '(':
		f.kind = vectorForm
		e.readCollection(f, closerOf(c))
	case '"':
		e.readString(f, false)
	case '#':
		e.readDispatch(f)
	case '^': // Metadata precedes the value that it belongs to.
		e.at++
		e.skipForm()
		e.readTagged(f)
	case ']', ')', '}':
		e.fail(f.line, f.column, strconv.QuoteRune(rune(c)), "a value")
	default:
		e.readAtom(f)
	}
	e.depth--
}

// readTagged parses the value after a tag into f, which keeps the position of the tag.
func (e *ednReader) readTagged(f *form) {
	line, column := f.line, f.column
	isEvent := e.depth == 1 && e.skipSpace() == '{'
	if isEvent {
		e.readMap(f)
	} else {
		e.readForm(f)
	}
	f.line, f.column = line, column
}

// readCollection parses a vector, set or map into f, from its opening bracket to the bracket closer.
func (e *ednReader) readCollection(f *form, closer int) {
	e.at++
	start, isEvent := len(e.stack), f.kind == mapForm && e.depth == 1
	var item form // Declared in the loop, it would be allocated for every element.
	for c := e.skipSpace(); c != closer; c = e.skipSpace() {
		if c == endOfInput {
			e.failTruncated(fmt.Sprintf("%c for the one opened in line %d, column %d", closer, f.line, f.column))
			e.stack = e.stack[:start]
			return
		}
		item = form{}
		e.readForm(&item)
		isKey := f.kind == mapForm && (len(e.stack)-start)%2 == 0
		if isKey && item.kind == stringForm {
			e.skipJSONColon()
		}
		if isEvent && isKey && item.kind != keywordForm && item.kind != stringForm && len(e.stack) > start {
			// A keyword with spaces in it is printed like several values.
			e.noteFlaw(&item, item.describe(), "the name of a field")
		} else {
			e.stack = append(e.stack, item)
		}
		if isEvent && e.flaw != nil {
			e.assignFlaw(e.stack[start:])
		}
	}
	e.at++
	first := len(e.items)
	e.items = append(e.items, e.stack[start:]...)
	f.items, e.stack = e.items[first:len(e.items):len(e.items)], e.stack[:start]
}

// assignFlaw moves e.flaw to e.usedFlaw, unless it is in the value of a field that no verdict
// depends on. fields holds the names and values of the event so far.
func (e *ednReader) assignFlaw(fields []form) {
	if len(fields)%2 == 1 || affectsVerdict(fields[len(fields)-2].text) {
		e.usedFlaw = cmp.Or(e.usedFlaw, e.flaw)
	}
	e.flaw = nil
}

// skipJSONColon consumes the colon between a key and its value in JSON, if there is one. It leaves
// the colon of an EDN keyword, which has white space before it and a name after it.
func (e *ednReader) skipJSONColon() {
	if e.peek(0) != ':' {
		if e.skipSpace() != ':' {
			return
		}
		if c := e.peek(1); c == endOfInput || !isDelimiter[c] && c != '-' && (c < '0' || c > '9') {
			return
		}
	}
	e.at++
}

// readMap parses a map into f. A key that has no value or occurs twice is a flaw.
func (e *ednReader) readMap(f *form) {
	f.kind = mapForm
	e.readCollection(f, '}')
	if len(f.items)%2 != 0 {
		e.noteFlaw(&f.items[len(f.items)-1], "a key without a value", "pairs in a map")
		f.items = f.items[:len(f.items)-1]
	}
	if key := f.repeatedKey(); key != nil {
		e.noteFlaw(key, "the key "+quote(key.String())+" again", "it once")
	}
	if e.depth == 1 {
		e.usedFlaw = cmp.Or(e.usedFlaw, e.flaw)
	}
}

// readDispatch parses a value that begins with # into f. It drops tags, such as the class of a
// record or the namespace of a map.
func (e *ednReader) readDispatch(f *form) {
	e.at++
	switch c := e.peek(0); {
	case c == '{':
		f.kind = setForm
		e.readCollection(f, '}')
	case c == '"':
		e.readString(f, true)
	case c == '<':
		e.readUnreadable(f)
	case c == '(': // This is a function, #(…).
		e.readTagged(f)
	case c == '#': // ##NaN, ##Inf, ##-Inf
		f.kind, f.text = floatForm, "#"+string(e.readToken(f))
	case c == '\'': // This is a var, #'name.
		f.kind, f.text = symbolForm, "#"+string(e.readToken(f))
	case c != endOfInput && !isDelimiter[c]:
		e.readToken(f)
		e.readTagged(f)
	default:
		e.fail(f.line, f.column, "#", "a tag like #jepsen.history.Op, or #{, #_ or ##NaN")
	}
}
