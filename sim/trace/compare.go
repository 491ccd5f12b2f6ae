package trace

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/cespare/xxhash/v2"
)

// Problem is an error in a trace, with its position.
type Problem struct {
	// Line is the number of the line, counted from 1.
	Line int
	// Column is the byte offset in the line, counted from 1. It is 0 if the whole line is wrong.
	Column int
	// What describes the error.
	What string
	// Hint suggests a cause or a remedy, or is "".
	Hint string
	// Diverged is true if the file is intact, but replaying it gives a different run.
	Diverged bool
}

// Error returns the description of the error, with its position in the trace file.
func (p *Problem) Error() string {
	place := fmt.Sprintf("line %d", p.Line)
	if p.Column > 0 {
		place += fmt.Sprintf(", column %d", p.Column)
	}
	if p.Hint != "" {
		return fmt.Sprintf("%s: %s\n  hint: %s", place, p.What, p.Hint)
	}
	return place + ": " + p.What
}

// Position returns Line and Column.
func (p *Problem) Position() (line, column int) { return p.Line, p.Column }

// MaxLineBytes is the length of the longest line that a Reader accepts. The longest lines are the
// steps in which a node recovers with its whole log.
const MaxLineBytes = 64 << 20

// Reader reads a trace file, which records one or more runs. Each run has a header line, one line
// per step, and an end line.
type Reader struct {
	lines  *bufio.Reader
	number int    // number is the number of the last line read.
	hash   uint64 // hash is the rolling hash of the header and of the records checked so far.
	// again is a line that was pushed back to be read again, or nil.
	again []byte
	// torn is true if the file ends in the middle of the last line read.
	torn bool
}

// NewReader returns a reader of a trace.
func NewReader(r io.Reader) *Reader { return &Reader{lines: bufio.NewReaderSize(r, 1<<16)} }

// Next reads the header of the next run recorded in the trace. It returns io.EOF after the last
// run, and a *Problem if the input is empty or not a trace.
func (r *Reader) Next() (Header, error) {
	line, err := r.line()
	if errors.Is(err, io.EOF) {
		if r.number == 0 {
			return Header{}, &Problem{Line: 1, What: "the file is empty", Hint: "a trace begins with a header: run … --trace FILE writes one"}
		}
		return Header{}, io.EOF
	}
	if err != nil {
		return Header{}, err
	}
	var version struct {
		Trace *int `json:"trace"`
	}
	if err := json.Unmarshal(line, &version); err != nil || version.Trace == nil {
		return Header{}, r.problem(0, fmt.Sprintf("found %s, expected a trace's header", excerpt(line)),
			`a section begins with {"trace":2,…}`)
	}
	if *version.Trace != Version {
		return Header{}, r.problem(0, fmt.Sprintf("found a trace of version %d, expected %d", *version.Trace, Version),
			"replay it with the version of quorumlab that wrote it, or run the scenario and seed in its header again")
	}
	var header Header
	decoder := json.NewDecoder(bytes.NewReader(line))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(&header); err != nil {
		return Header{}, r.problem(0, "the header is damaged: "+err.Error(), "")
	}
	r.hash, err = header.initialHash()
	return header, err
}

// Sections calls read with the header of each run recorded in the trace, and stops at the first
// error. read must consume all lines of that run.
func (r *Reader) Sections(read func(Header) error) error {
	for {
		header, err := r.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err == nil {
			err = read(header)
		}
		if err != nil {
			return err
		}
	}
}

// Skip reads to the end of the current run in the trace. It does not interpret the steps, but
// returns a *Problem if one does not match its hash.
func (r *Reader) Skip() error {
	for {
		line, err := r.line()
		if errors.Is(err, io.EOF) {
			return r.problem(0, "the file ends within a section", "it was cut off, or is still being written")
		}
		if err != nil {
			return err
		}
		if bytes.HasPrefix(line, verdictKey) {
			continue
		}
		at, end := bytes.LastIndex(line, hashKey), bytes.HasPrefix(line, endKey)
		if at < 0 || !r.matchesHash(line, at, end) {
			return r.problem(0, "the line does not match its hash", hintAltered)
		}
		if end {
			return nil
		}
		r.hash = sum(r.hash, line[:at])
	}
}

// line returns the next line without its newline. It returns io.EOF at the end.
func (r *Reader) line() ([]byte, error) {
	if line := r.again; line != nil {
		r.again = nil
		return line, nil
	}
	var line []byte
	for {
		part, err := r.lines.ReadSlice('\n')
		line = append(line, part...)
		switch {
		case err == nil:
			r.number++
			return line[:len(line)-1], nil
		case errors.Is(err, io.EOF) && len(line) == 0:
			return nil, io.EOF
		case errors.Is(err, io.EOF):
			r.number++
			r.torn = true
			return nil, r.problem(len(line), "the file ends within a line", "it was cut off, or is still being written")
		case !errors.Is(err, bufio.ErrBufferFull):
			return nil, fmt.Errorf("trace: %w", err)
		case len(line) > MaxLineBytes:
			r.number++
			return nil, r.problem(0, fmt.Sprintf("the line is longer than %d MiB", MaxLineBytes>>20), "the file is not a trace")
		}
	}
}

// problem returns an error at the given column of the trace line that was read last. what describes
// the error, and hint suggests a cause or remedy.
func (r *Reader) problem(column int, what, hint string) *Problem {
	return &Problem{Line: r.number, Column: column, What: what, Hint: hint}
}

// Comparer returns a writer that checks a replay against the recorded trace that r reads. The
// caller writes the replay's trace to it line by line, and Write returns a *Problem at the first
// difference. The lines that hold the checkers' verdicts may come in any order. The replay may also
// have extra verdicts, because a later build may have more checks.
func (r *Reader) Comparer() io.Writer { return &comparer{reader: r} }

// comparer is an io.Writer that compares the lines of a replay's trace with those of the recorded
// trace, instead of storing them.
type comparer struct {
	reader *Reader
	// started is true once the replay has written its first line, the header.
	started bool
	// verdicts holds the replay's verdict lines that no recorded line has matched yet.
	verdicts [][]byte
}

// Write compares one line of the replay's trace with the next recorded line, and returns a *Problem
// if they differ. Each call must pass exactly one line.
func (c *comparer) Write(line []byte) (int, error) {
	if !c.started { // The reader has already consumed the header.
		c.started = true
		return len(line), nil
	}
	want := bytes.TrimSuffix(line, []byte("\n"))
	if bytes.HasPrefix(want, verdictKey) {
		c.verdicts = append(c.verdicts, bytes.Clone(want))
		return len(line), nil
	}
	for {
		found, err := c.reader.line()
		if errors.Is(err, io.EOF) {
			c.reader.number++
			return 0, c.reader.problem(0, "the file ends, but the run goes on: expected "+excerpt(want),
				"it was cut off, or is still being written")
		}
		if err != nil {
			return 0, err
		}
		if !bytes.HasPrefix(want, endKey) || !bytes.HasPrefix(found, verdictKey) {
			return len(line), c.reader.compare(found, want)
		}
		if err := c.matchVerdict(found); err != nil {
			return 0, err
		}
	}
}

// matchVerdict checks that a replay has reproduced one verdict of the original run. The argument is
// the line of the original trace with that verdict. matchVerdict removes the equal line from
// c.verdicts, the replay's own verdicts. It returns a *Problem if the replay has a different result
// for that check, or none.
func (c *comparer) matchVerdict(recorded []byte) error {
	if at := slices.IndexFunc(c.verdicts, func(line []byte) bool { return bytes.Equal(line, recorded) }); at >= 0 {
		c.verdicts = slices.Delete(c.verdicts, at, at+1)
		return nil
	}
	check := checkOf(recorded)
	if at := slices.IndexFunc(c.verdicts, func(line []byte) bool { return checkOf(line) == check }); at >= 0 {
		return c.reader.difference(recorded, c.verdicts[at])
	}
	return c.reader.problem(0, "found "+excerpt(recorded)+", but the replay has no such check",
		"all steps are the same: either the file was changed, or this program no longer makes that check")
}

// checkID identifies one check whose result is recorded in a trace. Property names the property
// that was checked. If a run checks that property several times, such as once for each group of
// clients, Subject tells those checks apart.
type checkID struct{ Property, Subject string }

// checkOf parses a trace line that records a verdict, and returns which check the verdict is about.
// The result is zero if the line is not valid JSON.
func checkOf(line []byte) checkID {
	var decoded struct{ Verdict checkID }
	_ = json.Unmarshal(line, &decoded) // A damaged line matches no verdict, and is reported as such.
	return decoded.Verdict
}

// compare returns a *Problem if a recorded line of the trace differs from the replayed line.
// Otherwise it adds the line to the trace's rolling hash.
func (r *Reader) compare(recorded, replayed []byte) error {
	if !bytes.Equal(recorded, replayed) {
		return r.difference(recorded, replayed)
	}
	if i := bytes.LastIndex(recorded, hashKey); i >= 0 {
		r.hash = sum(r.hash, recorded[:i])
	}
	return nil
}

// A trace file has one JSON object per line, most of which describe one simulator step. These byte
// strings let the reader find the hash in a line, and recognize the other lines, without parsing
// the JSON.
var (
	hashKey = []byte(`,"hash":"`)
	// verdictKey and endKey begin the lines that are not steps.
	verdictKey = []byte(`{"verdict":`)
	endKey     = []byte(`{"end":`)
)

// hintAltered is the explanation that the user gets for a trace line that does not match its hash.
const hintAltered = "the file was changed after it was written"

// sum returns the next value of a trace's rolling hash, given its previous value and the JSON
// record of the next simulation step.
func sum(previous uint64, record []byte) uint64 {
	return xxhash.Sum64(append(binary.LittleEndian.AppendUint64(nil, previous), record...))
}

// difference returns the error for a line of a recorded trace that differs from the line produced
// by its replay. If the recorded line does not match its own hash, the error says that the file was
// altered; otherwise it says that the replay has diverged.
func (r *Reader) difference(recorded, replayed []byte) error {
	column := 0
	for column < min(len(recorded), len(replayed)) && recorded[column] == replayed[column] {
		column++
	}
	from := max(0, column-24)
	what := fmt.Sprintf("found %s, expected %s", excerpt(recorded[min(from, len(recorded)):]), excerpt(replayed[min(from, len(replayed)):]))
	p := r.problem(column+1, what, hintAltered)
	at, end := bytes.LastIndex(recorded, hashKey), bytes.HasPrefix(recorded, endKey)
	switch {
	case at >= 0 && !(end && bytes.HasPrefix(replayed, endKey)) && r.matchesHash(recorded, at, end):
		p.Diverged = true
		p.Hint = "the file is intact, but this program behaves differently from the one that wrote it"
	case bytes.HasPrefix(recorded, verdictKey):
		p.Hint = "all steps are the same: either the file was changed, or this program reaches another verdict"
	}
	return p
}

// matchesHash reports whether the hash in a trace line correctly continues the rolling hash of the
// earlier lines. The JSON member "hash" begins at line[hashAt]. isEnd is true for the last line of
// a recorded run, which must repeat the previous hash.
func (r *Reader) matchesHash(line []byte, hashAt int, isEnd bool) bool {
	stored := line[hashAt+len(hashKey):]
	if isEnd {
		return string(stored) == string(appendHash(nil, r.hash))+`"}}`
	}
	return string(stored) == string(appendHash(nil, sum(r.hash, line[:hashAt])))+`"}`
}

// excerpt returns the beginning of a line, quoted.
func excerpt(line []byte) string {
	const length = 72
	if len(line) > length {
		return fmt.Sprintf("%q…", line[:length])
	}
	return fmt.Sprintf("%q", line)
}

// BadHeader returns a *Problem which says that the trace header that was read last cannot be used,
// with the given error as the reason.
func (r *Reader) BadHeader(err error) *Problem {
	return r.problem(0, "the header cannot be used: "+err.Error(), "")
}
