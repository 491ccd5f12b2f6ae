package historyfile

import (
	"bufio"
	"bytes"
	"cmp"
	"errors"
	"io"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"quorumlab/protocols/support/lazyregexp"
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
	// edn parses the fields of one line at a time.
	edn *ednReader
	// origin is the timestamp that counts as time 0. It is zero until one has been read.
	origin time.Time
	// elapsed is the time of the latest event of a log with timestamps.
	elapsed time.Duration
}

// newTextReader returns a reader of a jepsen.log if isLog is true, and otherwise of a history.txt.
func newTextReader(r io.Reader, isLog bool) *textReader {
	lines := bufio.NewScanner(r)
	lines.Buffer(nil, maxEventBytes)
	return &textReader{lines: lines, isLog: isLog, edn: newEDNReader(nil)}
}

// These patterns are for reading Jepsen's logs. They match the start of a log line, the part of a
// log line that precedes a history entry, the start of such an entry, and a timestamp.
var (
	logStart       = lazyregexp.New(`^\[?(\d{4}-\d\d-\d\d[ T]|\d\d:\d\d:\d\d|(TRACE|DEBUG|INFO|WARN|ERROR)\b)`)
	logPrefix      = lazyregexp.New(`^.*?\bjepsen\.(util|print)\]?(\s+-|\s*:)?\s+`)
	operationStart = lazyregexp.New(`^\S+\s+:(invoke|ok|fail|info)\b`)
	timestamp      = lazyregexp.New(`(?:(\d{4}-\d\d-\d\d)[ T])?(\d\d:\d\d:\d\d(?:[.,]\d{1,9})?)`)
)

// These patterns are for logs in which something comes between the logger's name and the entry.
// They match the time of the test in nanoseconds, which some versions of Jepsen print there, and
// the type of an entry anywhere in a line.
var (
	relativeTime = lazyregexp.New(`^\[\s*(\d{1,18})\s*\]\s*`)
	entryType    = lazyregexp.New(`\t:(invoke|ok|fail|info)\t`)
)

// next returns the next history entry in Jepsen's text output, as a map with the fields that it
// would have in EDN. It returns io.EOF at the end.
func (t *textReader) next() (form, error) {
	for t.lines.Scan() && t.lines.Err() == nil {
		t.lineNumber++
		line, start := t.lines.Bytes(), 0
		if t.isLog {
			if !bytes.Contains(line, []byte("jepsen.")) {
				continue
			}
			if t.origin.IsZero() && bytes.HasSuffix(line, []byte("Relative time begins now")) {
				t.readTimestamp(line) // The times then agree with those in history.edn.
			}
			prefix := logPrefix().FindIndex(line)
			if prefix == nil {
				continue
			}
			start = prefix[1]
		}
		prefix, relative := line[:start], relativeTime().FindSubmatch(line[start:])
		if relative != nil {
			start += len(relative[0])
		}
		// An entry in an unknown layout must be an error, because skipping it could change the verdict.
		if (t.isLog || t.inErrorText) && !operationStart().Match(line[start:]) && !entryType().Match(line[start:]) {
			continue
		}
		event, err := t.parseOperation(line[start:], 1+utf8.RuneCount(line[:start]))
		elapsed := form{kind: intForm, line: t.lineNumber}
		if relative != nil {
			elapsed.text = string(relative[1])
		} else if t.readTimestamp(prefix); !t.origin.IsZero() {
			elapsed.text = strconv.FormatInt(int64(t.elapsed), 10)
		}
		if elapsed.text != "" {
			event.items = append(event.items, form{kind: keywordForm, text: "time"}, elapsed)
		}
		return event, err
	}
	if errors.Is(t.lines.Err(), bufio.ErrTooLong) {
		return form{}, &SyntaxError{Line: t.lineNumber + 1, Found: "a line of more than 16 MiB", Expected: "one operation or event a line"}
	}
	return form{}, cmp.Or(t.lines.Err(), io.EOF)
}

// readTimestamp sets t.elapsed from the first timestamp in text, if there is one.
func (t *textReader) readTimestamp(text []byte) {
	match := timestamp().FindSubmatch(text)
	if match == nil {
		return
	}
	at, err := time.Parse(time.DateTime, cmp.Or(string(match[1]), "2000-01-01")+" "+string(match[2]))
	if err != nil {
		return
	}
	if t.origin.IsZero() {
		t.origin = at
	}
	if t.elapsed = at.Sub(t.origin); t.elapsed < -time.Hour && len(match[1]) == 0 {
		t.elapsed += 24 * time.Hour // A log without dates has passed midnight.
	}
}

// parseOperation parses one history entry in Jepsen's text format. The text starts at the given
// column of the current line.
func (t *textReader) parseOperation(text []byte, column int) (form, error) {
	event, edn := form{kind: mapForm, line: t.lineNumber, column: column}, t.edn
	edn.input = input{window: text, line: t.lineNumber, lineStart: 1 - column}
	edn.items, edn.flaw, edn.depth = edn.items[:0], nil, 1 // The values are inside an event.
	for _, name := range [...]string{"process", "type", "f", "value"} {
		if name == "value" && event.field("process").text == nemesis {
			break // The values that the nemesis prints are not always EDN.
		}
		var value form
		edn.readForm(&value)
		event.items = append(event.items, form{kind: keywordForm, text: name}, value)
	}
	if err := cmp.Or(edn.err, edn.flaw); err != nil {
		return event, err
	}
	left := strings.ToValidUTF8(string(text[edn.at:]), "\ufffd")
	at := form{kind: stringForm, text: strings.TrimSpace(left), line: t.lineNumber, column: edn.column()}
	name := "error"
	switch {
	case event.field("process").text == nemesis:
		name = "value"
	case at.text != "" && left[0] != '\t' && bytes.ContainsRune(text, '\t'): // Pasted logs have spaces for tabs.
		return event, at.syntaxError(quote(at.text)+" after the value", "one value, and optionally a tab and an error")
	}
	if t.inErrorText = at.text != "" && at.text != "nil"; t.inErrorText {
		event.items = append(event.items, form{kind: keywordForm, text: name}, at)
	}
	return event, nil
}
