package historyfile

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"quorumlab/checker/history"
	"quorumlab/protocols/support/display"
)

// maxEventBytes is the largest size of one line or entry in a history file, so that a bad file
// cannot exhaust memory.
const maxEventBytes = 16 << 20

// Report describes a decoded history file, apart from its operations: its format, its faults, and
// anything that was ignored or adjusted.
type Report struct {
	// Format is "JSON", "EDN", "text" or Notation.
	Format string
	// Clock is the unit of the decoded times: nanoseconds, or line numbers if the file has no times.
	Clock history.Clock
	// Places says where each operation is in the file.
	Places Places
	// GuessedModel is the name of the model that DecodeOptions.GuessModel chose, or "".
	GuessedModel string
	// Open counts the operations that were invoked and never completed.
	Open int
	// HasRegisterTxns is true if some transaction writes a register ([:w KEY VALUE]).
	HasRegisterTxns bool
	// Faults lists the faults that the file records, as injected by Jepsen's nemesis process.
	Faults []history.Fault
	// Shifted counts the events whose time was not later than that of the previous event. The order
	// in the file takes precedence, so each was moved to one nanosecond after the previous event.
	Shifted int
	// Unused lists the fields in the file's operation entries that were ignored, sorted by name.
	Unused []UnusedField
}

// UnusedField is a field that occurs in the operation entries of a history file, but that no check
// uses.
type UnusedField struct {
	// Field is the name of the field.
	Field string `json:"field"`
	// Count is the number of entries in the history file that have the field.
	Count int `json:"count"`
}

// SyntaxError reports malformed input at a position in a file.
type SyntaxError struct {
	// Line is the line number, counted from 1.
	Line int
	// Column is the position in the line, in characters counted from 1, or 0 for the entire line.
	Column int
	// Found describes the input at that position.
	Found string
	// Expected describes what would have been valid there.
	Expected string
}

// Error returns the position, what was found there and what was expected.
func (e *SyntaxError) Error() string {
	position := fmt.Sprintf("line %d", e.Line)
	if e.Column > 0 {
		position += fmt.Sprintf(", column %d", e.Column)
	}
	return fmt.Sprintf("%s: found %s, expected %s", position, e.Found, e.Expected)
}

// DecodeOptions configures [Decode].
type DecodeOptions struct {
	// Model is the data type that the history will be checked against. An operation that it does
	// not support causes a *SyntaxError. The zero Model supports all operations.
	Model history.Model
	// IgnoreTimes makes Decode use line numbers as times, for histories recorded with skewed
	// clocks.
	IgnoreTimes bool
	// GuessModel makes Decode choose the model by the operations in the file, instead of using
	// Model. It is a *GuessError if no model fits or several do.
	GuessModel bool
	// Size is the length of the input in bytes, or 0 if it is not known. It only saves memory.
	Size int64
}

// Decode reads a history of client operations in JSON, EDN or Jepsen's text format, which may be compressed; see the package
// comment. It numbers the operations from 1, in the order of their invocations in the file. It
// returns a *SyntaxError for input that it does not understand, or an error from r. The Report
// counts everything that was ignored. The lists that transactions read may share their memory, so
// the caller must not change their elements.
func Decode(r io.Reader, options DecodeOptions) (history.History, Report, error) {
	r, _, err := decompress(r)
	if err != nil {
		return nil, Report{}, err
	}
	candidates, r, err := surveyFile(r, options.GuessModel)
	if err != nil {
		return nil, Report{}, err
	}
	d := &decoder{
		options: options, input: &countingReader{reader: r}, open: map[string]*openCall{}, keyKinds: map[string]formKind{}, longestList: map[string][]string{},
		sessionByName: map[string]uint64{}, unused: map[string]int{}, declaredCount: -1,
	}
	if len(candidates) == 1 {
		d.suggestion = candidates[0]
	}
	if options.GuessModel {
		if d.suggestion == "" {
			return nil, Report{}, &GuessError{Candidates: candidates}
		}
		d.report.GuessedModel = d.suggestion
		if d.options.Model, err = ModelNamed(d.suggestion); err != nil {
			return nil, Report{}, err
		}
	}
	next, format, err := detectFormat(d.input)
	if err != nil {
		return nil, Report{}, err
	}
	d.report.Format = format
	for {
		event, err := next()
		if errors.Is(err, io.EOF) {
			return d.finish()
		}
		if err == nil {
			err = d.addEvent(event)
		}
		if err != nil {
			return nil, d.report, err
		}
	}
}

// countingReader counts the bytes that are read through it.
type countingReader struct {
	reader io.Reader
	count  int64
}

// Read reads from the underlying reader.
func (c *countingReader) Read(p []byte) (int, error) {
	n, err := c.reader.Read(p)
	c.count += int64(n)
	return n, err
}

// detectFormat recognizes the format of a history file by its first bytes. It returns a function
// that reads the file's entries, and the format's name. That function returns each entry as a map
// with Jepsen's fields, and then io.EOF.
func detectFormat(r io.Reader) (next func() (form, error), format string, err error) {
	in := bufio.NewReaderSize(r, readSize)
	if mark, _ := in.Peek(3); string(mark) == "\ufeff" {
		_, _ = in.Discard(len(mark))
	}
	head, err := in.Peek(readSize)
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, "", err
	}
	text := bytes.TrimLeft(head, " \t\r\n,")
	if len(text) == 0 && err != nil {
		return nil, "", &SyntaxError{Line: 1, Found: "an empty file", Expected: "a history"}
	}
	line, _, _ := bytes.Cut(text, []byte("\n"))
	switch {
	case len(text) > 0 && strings.ContainsRune("{[(#;^", rune(text[0])) && !logStart().Match(line) && !entryType().Match(line):
		if inside := bytes.TrimLeft(text, "[{ \t\r\n"); len(inside) > 0 && inside[0] == '"' {
			return newEDNReader(in).next, "JSON", nil
		}
		return newEDNReader(in).next, "EDN", nil
	case operationStart().Match(relativeTime().ReplaceAll(line, nil)) && !logStart().Match(line):
		return newTextReader(in, false).next, "text", nil
	case slices.ContainsFunc(bytes.Split(text, []byte("\n")), logStart().Match): // Other output may precede a log.
		return newTextReader(in, true).next, "text", nil
	}
	return nil, "", &SyntaxError{
		Line: 1 + bytes.Count(head[:len(head)-len(text)], []byte("\n")), Found: quote(string(line)),
		Expected: "a history: JSON or EDN with a :process, :type, :f and :value, Jepsen's history.txt or jepsen.log, or lines such as P1: W(x)1",
	}
}

// quote returns a piece of input in quotes, shortened to fit on one line of an error message.
func quote(text string) string {
	const runesMax = 40
	return fmt.Sprintf("%q", display.Clip(text, runesMax))
}
