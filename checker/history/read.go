package history

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"
	"unicode/utf8"
)

// maxEventBytes bounds the bytes buffered for one line or event.
const maxEventBytes = 16 << 20

// Report says what was read, beside the operations.
type Report struct {
	// Format is "JSON", "EDN" or "text".
	Format string
	Clock  Clock
	// Open counts operations that were invoked and never completed.
	Open int
	// HasRegisterTxns: its transactions write registers ([:w KEY VALUE]), and append to no lists.
	HasRegisterTxns bool
	// Faults are the fault injector's actions in the history.
	Faults []Fault
	// Shifted counts events whose time was not later than the previous event's. The order
	// of events takes precedence, so each was placed one nanosecond after the previous one.
	Shifted int
	// Unused lists fields of client events that mean nothing to a check.
	Unused []UnusedField
}

// UnusedField is a field that was skipped, and how often.
type UnusedField struct {
	Field string
	Count int
}

// SyntaxError reports malformed input at a position in a file.
type SyntaxError struct {
	// Line and Column (in characters) count from 1; Column is 0 when the
	// fault is the line or event as a whole.
	Line, Column    int
	Found, Expected string
}

// Error gives the position, what was found and what was expected.
func (e *SyntaxError) Error() string {
	place := fmt.Sprintf("line %d", e.Line)
	if e.Column > 0 {
		place += fmt.Sprintf(", column %d", e.Column)
	}
	return fmt.Sprintf("%s: found %s, expected %s", place, e.Found, e.Expected)
}

// DecodeOptions says how a history is to be read.
type DecodeOptions struct {
	// Model is what the history is to be judged by. An operation that it does not have is
	// a *SyntaxError. The zero Model has all operations.
	Model Model
	// IgnoreTimes: its clocks cannot be trusted. The position in the file serves as the time.
	IgnoreTimes bool
}

// Decode reads a recorded history in one of the formats described in the package comment.
// Anything it does not understand is a *SyntaxError: it skips only what the report counts.
// Operations are numbered from 1 in the order of their invocations in the file.
func Decode(r io.Reader, reading DecodeOptions) (History, Report, error) {
	in := bufio.NewReaderSize(r, 1<<16)
	next, format, err := detectFormat(in)
	if err != nil {
		return nil, Report{}, err
	}
	p := &decoder{
		options: reading, report: Report{Format: format}, open: map[string]openCall{},
		sessionByName: map[string]uint64{}, unused: map[string]int{}, declaredCount: -1,
	}
	for {
		event, err := next()
		if errors.Is(err, io.EOF) {
			return p.finish()
		}
		if err == nil {
			err = p.addEvent(event)
		}
		if err != nil {
			return nil, p.report, err
		}
	}
}

// detectFormat detects a history's format from its beginning, and returns a function that reads
// the next event: a map with Jepsen's fields, or io.EOF.
func detectFormat(in *bufio.Reader) (next func() (form, error), format string, err error) {
	if mark, _ := in.Peek(3); string(mark) == "\ufeff" {
		_, _ = in.Discard(len(mark))
	}
	head, err := in.Peek(4096)
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, "", err
	}
	text := bytes.TrimLeft(head, " \t\r\n,")
	if len(text) == 0 && err != nil {
		return nil, "", &SyntaxError{Line: 1, Found: "an empty file", Expected: "a history"}
	}
	line, _, _ := bytes.Cut(text, []byte("\n"))
	switch {
	case len(text) > 0 && strings.ContainsRune("{[(#;", rune(text[0])):
		if inside := bytes.TrimLeft(text, "[{ \t\r\n"); len(inside) > 0 && inside[0] == '"' {
			return newEDNReader(in).next, "JSON", nil
		}
		return newEDNReader(in).next, "EDN", nil
	case logStart.Match(line) || operationStart.Match(line):
		lines := bufio.NewScanner(in)
		lines.Buffer(nil, maxEventBytes)
		return (&textReader{lines: lines, isLog: logStart.Match(line)}).next, "text", nil
	}
	return nil, "", &SyntaxError{
		Line: 1 + bytes.Count(head[:len(head)-len(text)], []byte("\n")), Found: quote(string(line)),
		Expected: "a history: JSON or EDN with a :process, :type, :f and :value, or Jepsen's history.txt or jepsen.log",
	}
}

// quote shows a piece of input, shortened and on one line.
func quote(text string) string {
	const runesMax = 40
	if utf8.RuneCountInString(text) > runesMax {
		text = string([]rune(text)[:runesMax]) + "…"
	}
	return fmt.Sprintf("%q", text)
}
