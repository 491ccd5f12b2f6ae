package cli

import (
	"fmt"
	"io"
	"os"

	"quorumlab/checker/verdict"
)

// streams is where a command reads and writes, and how it may decorate it.
type Streams struct {
	In       io.Reader
	Out, Err io.Writer
	// Paint colours what goes to out, errPaint what goes to err.
	Paint, errPaint Painter
	// ErrIsTerminal: err is a terminal, on which a line can be overwritten.
	ErrIsTerminal bool
	// Progress shows progress on err; execute makes it. A hint or a result removes it.
	Progress *progress
	// Interactive: in and out are a terminal, to draw on and to type at.
	Interactive bool
}

// processStreams returns the process's streams.
func ProcessStreams() Streams {
	return Streams{
		In: os.Stdin, Out: os.Stdout, Err: os.Stderr,
		Paint:         Painter{wantsColour(os.Stdout, os.Getenv)},
		errPaint:      Painter{wantsColour(os.Stderr, os.Getenv)},
		ErrIsTerminal: IsTerminal(os.Stderr) && os.Getenv("TERM") != "dumb",
		Interactive:   IsTerminal(os.Stdin) && IsTerminal(os.Stdout) && os.Getenv("TERM") != "dumb",
	}
}

// Hint writes a line for the user that is not part of the result.
func (s Streams) Hint(format string, args ...any) {
	s.Progress.Clear()
	fmt.Fprintf(s.Err, format+"\n", args...)
}

// isTerminal reports whether a file is a terminal: a character device other
// than the null device.
func IsTerminal(file *os.File) bool {
	info, err := file.Stat()
	if err != nil || info.Mode()&os.ModeCharDevice == 0 {
		return false
	}
	null, err := os.Stat(os.DevNull)
	return err != nil || !os.SameFile(info, null)
}

// wantsColour decides on colour: NO_COLOR wins (no-color.org), then
// CLICOLOR_FORCE asks for it (bixense.com/clicolors), then it is for terminals
// that are not dumb.
func wantsColour(file *os.File, getenv func(string) string) bool {
	switch {
	case getenv("NO_COLOR") != "":
		return false
	case getenv("CLICOLOR_FORCE") != "" && getenv("CLICOLOR_FORCE") != "0":
		return true
	}
	return getenv("TERM") != "dumb" && IsTerminal(file)
}

// Painter colours words, if it is on. People with red-green colour blindness can tell the
// colours apart, and no meaning depends on them.
type Painter struct{ on bool }

func (p Painter) code(code, text string) string {
	if !p.on {
		return text
	}
	return "\x1b[" + code + "m" + text + "\x1b[0m"
}

func (p Painter) Strong(text string) string   { return p.code("1", text) }
func (p Painter) Faint(text string) string    { return p.code("2", text) }
func (p Painter) Holds(text string) string    { return p.code("36", text) }   // cyan
func (p Painter) Violated(text string) string { return p.code("1;33", text) } // bold yellow
func (p Painter) unknown(text string) string  { return p.code("35", text) }   // magenta

// ErrorTrackingWriter remembers the first error of a writer, so that results cannot get lost
// unnoticed.
type ErrorTrackingWriter struct {
	W   io.Writer
	Err error
}

func (s *ErrorTrackingWriter) Write(b []byte) (int, error) {
	n, err := s.W.Write(b)
	if s.Err == nil {
		s.Err = err
	}
	return n, err
}

// JSONObject is a JSON object that is only written.
type JSONObject = map[string]any

// ForStatus shows a judgement as a glyph with a text, in colour.
func (p Painter) ForStatus(judgement verdict.Status, text string) string {
	return p.Glyph(judgement.Symbol(), judgement.Symbol()+" "+text)
}

// glyph colours a text in the style of a verdict's glyph.
func (p Painter) Glyph(glyph, text string) string {
	switch glyph {
	case verdict.SymbolHolds:
		return p.Holds(text)
	case verdict.SymbolViolated, verdict.SymbolUnexpected:
		return p.Violated(text)
	}
	return p.unknown(text)
}
