package historyfile

import (
	"bufio"
	"cmp"
	"errors"
	"io"
	"regexp"
	"strings"
	"unicode/utf8"
)

// textReader reads events as Jepsen prints them: process, type, function, value and error,
// separated by tabs. In a history.txt every line is an event. In a jepsen.log an event follows the
// time and the logger's name, and other lines are skipped.
type textReader struct {
	lines      *bufio.Scanner
	lineNumber int // lineNumber is the number of the line that was read last.
	isLog      bool
	// inErrorText is true if the last history entry that was read had an error message, whose text
	// may continue on further lines.
	inErrorText bool
}

// These patterns are for reading Jepsen's logs. They match the start of a log line, the part of a
// log line that precedes a history entry, and the start of such an entry.
var (
	logStart       = regexp.MustCompile(`^(\d{4}-\d\d-\d\d[ T]|(TRACE|DEBUG|INFO|WARN|ERROR)\b)`)
	logPrefix      = regexp.MustCompile(`^.*?\bjepsen\.(util|print)(\s+-|:)?\s+`)
	operationStart = regexp.MustCompile(`^\S+\s+:(invoke|ok|fail|info)\b`)
)

// next returns the next history entry in Jepsen's text output, as a map with the fields that it
// would have in EDN. It returns io.EOF at the end.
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

// parseOperation parses one history entry in Jepsen's text format. The text starts at the given
// column of the current line.
func (t *textReader) parseOperation(text string, column int) (form, error) {
	event := form{kind: mapForm, line: t.lineNumber, column: column}
	edn := newEDNReader(bufio.NewReaderSize(strings.NewReader(text), 64))
	edn.line, edn.column = t.lineNumber, column
	for _, name := range [...]string{"process", "type", "f", "value"} {
		if name == "value" && event.field("process").text == nemesis {
			break // The values that the nemesis prints are not always EDN.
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
		return event, at.syntaxError(quote(at.text)+" after the value", "one value, and optionally a tab and an error")
	}
	if t.inErrorText = name == "error" && at.text != ""; at.text != "" && at.text != "nil" {
		event.items = append(event.items, form{kind: keywordForm, text: name}, at)
	}
	return event, nil
}
