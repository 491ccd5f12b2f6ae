package historyfile

import (
	"errors"
	"io"
	"slices"
)

// endOfInput is what input.peek returns at the end of the input and after an error.
const endOfInput = -1

// readSize is the number of bytes that an input requests from its reader at a time.
const readSize = 1 << 16

// input is a window on a stream of bytes that knows the line and column of its position. It keeps
// the first error in err, and afterwards behaves as if the stream had ended.
type input struct {
	reader io.Reader // reader is nil once the stream has ended.
	window []byte
	at     int // at is the index in window of the next byte.
	line   int // line is the line of the next byte, counted from 1.
	// lineStart is such that the column of the next byte is at - lineStart + 1. It advances with
	// every further byte of a character, so that columns count characters.
	lineStart int
	// eventStart is the index in window at which the current event began. It may be negative.
	eventStart int
	err        error
}

// column returns the column of the next byte, counted from 1.
func (in *input) column() int { return in.at - in.lineStart + 1 }

// fail records a syntax error at the given position, unless there was an earlier error.
func (in *input) fail(line, column int, found, expected string) {
	in.stop(&SyntaxError{Line: line, Column: column, Found: found, Expected: expected})
}

// stop records err, unless there was an earlier error, and ends the stream.
func (in *input) stop(err error) {
	if in.err == nil {
		in.err = err
	}
	in.reader, in.window = nil, in.window[:in.at]
}

// failTruncated records the syntax error that the file ends too early.
func (in *input) failTruncated(expected string) {
	in.fail(in.line, in.column(), "the end of the file", expected+"; the file seems cut off")
}

// extend drops the consumed bytes from the window and adds more. It reports whether there were any.
func (in *input) extend() bool {
	if in.reader != nil && len(in.window)-in.eventStart > maxEventBytes {
		in.fail(in.line, in.column(), "an event of more than 16 MiB", "a shorter one")
	}
	for in.reader != nil {
		in.window = slices.Grow(slices.Delete(in.window, 0, in.at), readSize)
		in.lineStart, in.eventStart, in.at = in.lineStart-in.at, in.eventStart-in.at, 0
		n, err := in.reader.Read(in.window[len(in.window):cap(in.window)])
		in.window = in.window[:len(in.window)+n]
		if errors.Is(err, io.EOF) {
			in.reader = nil
		} else if err != nil {
			in.stop(err)
			return false
		}
		if n > 0 {
			return true
		}
	}
	return false
}

// peek returns the byte that is the given number of bytes ahead, or endOfInput.
func (in *input) peek(ahead int) int {
	for in.at+ahead >= len(in.window) {
		if !in.extend() {
			return endOfInput
		}
	}
	return int(in.window[in.at+ahead])
}

// readByte consumes and returns the next byte, or returns endOfInput.
func (in *input) readByte() int {
	c := in.peek(0)
	if c == endOfInput {
		return c
	}
	in.at++
	if c == '\n' {
		in.line, in.lineStart = in.line+1, in.at
	} else if c&0xc0 == 0x80 {
		in.lineStart++
	}
	return c
}

// textCache makes recurring short texts share their memory. A history repeats a few keywords, keys
// and elements millions of times. Each text has one slot, so the size of the cache is fixed.
type textCache [1 << 13]string

// intern returns text as a string.
func (c *textCache) intern(text []byte) string {
	const cachedBytesMax = 9 // Longer texts are mostly times, which never recur.
	if len(text) > cachedBytesMax {
		return string(text)
	}
	hash := uint32(0)
	for _, b := range text {
		hash = hash*31 + uint32(b)
	}
	slot := &c[hash%uint32(len(c))]
	if *slot != string(text) {
		*slot = string(text)
	}
	return *slot
}
