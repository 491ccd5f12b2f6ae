package history

import (
	"bufio"
	"cmp"
	"errors"
	"io"
	"regexp"
	"strings"
	"unicode/utf8"
)

// textReader reads operations as Jepsen prints them: process, type, function, value and
// error, separated by tabs. They are the lines of a history.txt; in a jepsen.log they
// follow the time and the logger's name, mixed with other log output.
type textReader struct {
	lines      *bufio.Scanner
	lineNumber int // of the line read last
	isLog      bool
	// inErrorText: the last operation had an error, whose text may have more than one line.
	inErrorText bool
}

var (
	logStart       = regexp.MustCompile(`^(\d{4}-\d\d-\d\d[ T]|(TRACE|DEBUG|INFO|WARN|ERROR)\b)`)
	logPrefix      = regexp.MustCompile(`^.*?\bjepsen\.(util|print)(\s+-|:)?\s+`)
	operationStart = regexp.MustCompile(`^\S+\s+:(invoke|ok|fail|info)\b`)
)

// next returns the next operation as a map with the fields that it has in EDN.
func (t *textReader) next() (form, error) {
	for t.lines.Scan() && t.lines.Err() == nil {
		t.lineNumber++
		line, start := t.lines.Bytes(), 0
		if !utf8.Valid(line) {
			return form{}, &SyntaxError{Line: t.lineNumber, Found: "bytes that are not UTF-8", Expected: "text"}
		}
		if t.isLog {
			prefix := logPrefix.FindIndex(line)
			if prefix == nil {
				continue
			}
			start = prefix[1]
		}
		if (t.isLog || t.inErrorText) && !operationStart.Match(line[start:]) {
			continue
		}
		return t.parseOperation(string(line[start:]), 1+utf8.RuneCount(line[:start]))
	}
	if errors.Is(t.lines.Err(), bufio.ErrTooLong) {
		return form{}, &SyntaxError{Line: t.lineNumber + 1, Found: "a line of more than 16 MiB", Expected: "one operation or event a line"}
	}
	return form{}, cmp.Or(t.lines.Err(), io.EOF)
}

// parseOperation reads the text of one operation, which begins at a column.
func (t *textReader) parseOperation(text string, column int) (form, error) {
	event := form{kind: mapForm, line: t.lineNumber, column: column}
	edn := newEDNReader(bufio.NewReaderSize(strings.NewReader(text), 64))
	edn.line, edn.column = t.lineNumber, column
	for _, name := range [...]string{"process", "type", "f", "value"} {
		if name == "value" && event.field("process").text == nemesis {
			break // prints what is not always EDN
		}
		event.items = append(event.items, form{kind: keywordForm, text: name}, edn.readForm())
	}
	if edn.err != nil {
		return event, edn.err
	}
	at := form{kind: stringForm, line: t.lineNumber, column: edn.column}
	left, err := io.ReadAll(edn.in)
	if err != nil {
		return event, err
	}
	at.text = strings.TrimSpace(string(left))
	name := "error"
	switch {
	case event.field("process").text == nemesis:
		name = "value"
	case at.text != "" && left[0] != '\t':
		return event, at.syntaxError(quote(at.text)+" behind the value", "one value, and an error behind a tab")
	}
	if t.inErrorText = name == "error" && at.text != ""; at.text != "" && at.text != "nil" {
		event.items = append(event.items, form{kind: keywordForm, text: name}, at)
	}
	return event, nil
}
