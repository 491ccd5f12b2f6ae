package trace

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"

	"github.com/cespare/xxhash/v2"
)

// Problem is what is wrong with a trace, and where.
type Problem struct {
	Line, Column int // from 1; Column counts bytes, 0 if it is the whole line
	What, Hint   string
	// Diverged: the trace is valid, but rerunning it gives a different result.
	Diverged bool
}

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

// LineBytesMax is the longest line that is read. The longest that we write is
// a step in which a node recovers with its whole log.
const LineBytesMax = 64 << 20

// Reader reads a trace section by section.
type Reader struct {
	lines  *bufio.Reader
	number int    // of the line read last
	hash   uint64 // rolling hash of the section's header, and of the records that were checked
	// again is a line that was pushed back to be reread. torn: the file ends within the
	// last line read.
	again []byte
	torn  bool
}

// NewReader returns a reader of a trace.
func NewReader(r io.Reader) *Reader { return &Reader{lines: bufio.NewReaderSize(r, 1<<16)} }

// Next reads the header of the next section. It returns io.EOF at the end, if there was at
// least one section, and a *Problem if this is not a trace.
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
			`a section begins with {"trace":1,…}`)
	}
	if *version.Trace != Version {
		return Header{}, r.problem(0, fmt.Sprintf("found a trace of version %d, expected %d", *version.Trace, Version),
			"replay it with the version of quorumlab that wrote it, or run the scenario and seed of its header anew")
	}
	var header Header
	decoder := json.NewDecoder(bytes.NewReader(line))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(&header); err != nil {
		return Header{}, r.problem(0, "the header is damaged: "+err.Error(), "")
	}
	r.hash, err = header.identity()
	return header, err
}

// Sections calls read with the header of each section, and stops at the first error. read must
// go to the section's end.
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

// Skip goes to the end of the section whose header was read last. It does not interpret the
// lines, but checks that the steps are as written: one that does not match its own hash is
// a *Problem.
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
		if at < 0 || !r.fits(line, at, end) {
			return r.problem(0, "this is not the line that was written here", unfit)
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
		case len(line) > LineBytesMax:
			r.number++
			return nil, r.problem(0, fmt.Sprintf("the line is longer than %d MiB", LineBytesMax>>20), "this is no trace")
		}
	}
}

func (r *Reader) problem(column int, what, hint string) *Problem {
	return &Problem{Line: r.number, Column: column, What: what, Hint: hint}
}

// Comparer returns a writer that compares a recorder's new output with the section whose header
// was read last. Its Write returns a *Problem at the first line that differs.
func (r *Reader) Comparer() io.Writer { return &comparer{reader: r} }

type comparer struct {
	reader  *Reader
	started bool
}

// Write compares one line; the recorder writes each with one call.
func (c *comparer) Write(line []byte) (int, error) {
	if !c.started { // the header: the reader has read it
		c.started = true
		return len(line), nil
	}
	want := bytes.TrimSuffix(line, []byte("\n"))
	found, err := c.reader.line()
	if errors.Is(err, io.EOF) {
		c.reader.number++
		return 0, c.reader.problem(0, "the file ends, but the run goes on: expected "+excerpt(want),
			"it was cut off, or is still being written")
	}
	if err != nil {
		return 0, err
	}
	return len(line), c.reader.compare(found, want)
}

// compare compares a line of the section with the newly written one.
func (r *Reader) compare(found, want []byte) error {
	if !bytes.Equal(found, want) {
		return r.difference(found, want)
	}
	if i := bytes.LastIndex(found, hashKey); i >= 0 {
		r.hash = sum(r.hash, found[:i])
	}
	return nil
}

var (
	hashKey = []byte(`,"hash":"`)
	// verdictKey and endKey begin the lines that are not steps.
	verdictKey = []byte(`{"verdict":`)
	endKey     = []byte(`{"end":`)
)

// unfit is the hint for a line that was altered.
const unfit = "the line does not fit its own hash: the file was changed after it was written"

func sum(before uint64, record []byte) uint64 {
	return xxhash.Sum64(append(binary.LittleEndian.AppendUint64(nil, before), record...))
}

// difference distinguishes a damaged line from one that a rerun does not reproduce.
func (r *Reader) difference(found, want []byte) error {
	column := 0
	for column < min(len(found), len(want)) && found[column] == want[column] {
		column++
	}
	from := max(0, column-24)
	what := fmt.Sprintf("found %s, expected %s", excerpt(found[min(from, len(found)):]), excerpt(want[min(from, len(want)):]))
	p := r.problem(column+1, what, unfit)
	at, end := bytes.LastIndex(found, hashKey), bytes.HasPrefix(found, endKey)
	switch {
	case at >= 0 && !(end && bytes.HasPrefix(want, endKey)) && r.fits(found, at, end):
		p.Diverged = true
		p.Hint = "the file is sound: this program does something else than the one that wrote it"
	case bytes.HasPrefix(found, verdictKey):
		p.Hint = "the steps before are the same: the file was changed, or this program judges otherwise"
	}
	return p
}

// fits reports whether a line, whose hash is at the given offset, is the one written after
// those that were checked. The end line carries the last step's hash.
func (r *Reader) fits(line []byte, at int, end bool) bool {
	stored := line[at+len(hashKey):]
	if end {
		return string(stored) == string(appendHash(nil, r.hash))+`"}}`
	}
	return string(stored) == string(appendHash(nil, sum(r.hash, line[:at])))+`"}`
}

// excerpt returns the beginning of a line, quoted.
func excerpt(line []byte) string {
	const length = 72
	if len(line) > length {
		return fmt.Sprintf("%q…", line[:length])
	}
	return fmt.Sprintf("%q", line)
}

// Damaged returns a problem saying that the last header read is unusable.
func (r *Reader) Damaged(err error) *Problem {
	return r.problem(0, "the header cannot be used: "+err.Error(), "")
}
