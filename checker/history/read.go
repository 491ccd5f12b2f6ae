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

// sizeMax bounds the bytes buffered for one line or event.
const sizeMax = 16 << 20

// Report says what was read, beside the operations.
type Report struct {
	// Format is "JSON", "EDN" or "text".
	Format string
	Clock  Clock
	// Open counts operations that were invoked and never completed.
	Open int
	// Registers: its transactions write registers ([:w KEY VALUE]), and append to no lists.
	Registers bool
	// Faults are the fault injector's actions in the history.
	Faults []Fault
	// Shifted counts events whose time was not later than the previous event's. The order
	// of events takes precedence, so each was placed one nanosecond after the previous one.
	Shifted int
	// Unused lists fields of client events that mean nothing to a check.
	Unused []Unused
}

// Unused is a field that was skipped, and how often.
type Unused struct {
	Field string
	Count int
}

// ReadError reports malformed input at a position in a file.
type ReadError struct {
	// Line and Column (in characters) count from 1; Column is 0 when the
	// fault is the line or event as a whole.
	Line, Column    int
	Found, Expected string
}

// Error gives the position, what was found and what was expected.
func (e *ReadError) Error() string {
	place := fmt.Sprintf("line %d", e.Line)
	if e.Column > 0 {
		place += fmt.Sprintf(", column %d", e.Column)
	}
	return fmt.Sprintf("%s: found %s, expected %s", place, e.Found, e.Expected)
}

// Reading says how a history is to be read.
type Reading struct {
	// Model is what the history is to be judged by. An operation that it does not have is
	// a *ReadError. The zero Model has all operations.
	Model Model
	// Untimed: its clocks cannot be trusted. The position in the file serves as the time.
	Untimed bool
}

// Decode reads a recorded history in one of the formats described in the package comment.
// Anything it does not understand is a *ReadError: it skips only what the report counts.
// Operations are numbered from 1 in the order of their invocations in the file.
func Decode(r io.Reader, reading Reading) (History, Report, error) {
	in := bufio.NewReaderSize(r, 1<<16)
	next, format, err := eventsOf(in)
	if err != nil {
		return nil, Report{}, err
	}
	p := &pairing{
		reading: reading, report: Report{Format: format}, open: map[string]call{},
		names: map[string]uint64{}, unused: map[string]int{}, count: -1,
	}
	for {
		event, err := next()
		if errors.Is(err, io.EOF) {
			return p.done()
		}
		if err == nil {
			err = p.add(event)
		}
		if err != nil {
			return nil, p.report, err
		}
	}
}

// eventsOf detects a history's format from its beginning, and returns a function that reads
// the next event: a map with Jepsen's fields, or io.EOF.
func eventsOf(in *bufio.Reader) (next func() (form, error), format string, err error) {
	if mark, _ := in.Peek(3); string(mark) == "\ufeff" {
		_, _ = in.Discard(len(mark))
	}
	head, err := in.Peek(4096)
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, "", err
	}
	text := bytes.TrimLeft(head, " \t\r\n,")
	if len(text) == 0 && err != nil {
		return nil, "", &ReadError{Line: 1, Found: "an empty file", Expected: "a history"}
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
		lines.Buffer(nil, sizeMax)
		return (&textReader{lines: lines, log: logStart.Match(line)}).next, "text", nil
	}
	return nil, "", &ReadError{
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
