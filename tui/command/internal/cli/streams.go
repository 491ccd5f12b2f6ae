package cli

import (
	"fmt"
	"io"
	"os"

	"quorumlab/checker/verdict"
)

// Streams holds the standard streams of a command, and what the terminal behind them can do.
type Streams struct {
	// In is the standard input.
	In io.Reader
	// Out receives results.
	Out io.Writer
	// Err receives errors, hints and progress.
	Err io.Writer
	// Paint colours text for Out.
	Paint Painter
	// errPaint colours text for Err.
	errPaint Painter
	// ErrIsTerminal is true if Err is a terminal, on which a line can be overwritten.
	ErrIsTerminal bool
	// Progress is the progress line on Err. Printing a hint or a result erases it.
	Progress *ProgressLine
	// Interactive is true if both In and Out are a terminal, so that a full-screen program can run.
	Interactive bool
}

// ProcessStreams returns the standard streams of this process. The caller must still set the field
// Progress, the line that shows a long command's progress.
func ProcessStreams() Streams {
	return Streams{
		In: os.Stdin, Out: os.Stdout, Err: os.Stderr,
		Paint:         Painter{wantsColour(os.Stdout, os.Getenv)},
		errPaint:      Painter{wantsColour(os.Stderr, os.Getenv)},
		ErrIsTerminal: IsTerminal(os.Stderr) && os.Getenv("TERM") != "dumb",
		Interactive:   IsTerminal(os.Stdin) && IsTerminal(os.Stdout) && os.Getenv("TERM") != "dumb",
	}
}

// Hint writes a line of advice to the standard error. The arguments are those of fmt.Sprintf.
func (s Streams) Hint(format string, args ...any) {
	s.Progress.Clear()
	fmt.Fprintf(s.Err, format+"\n", args...)
}

// IsTerminal reports whether a file is a character device other than the null device.
func IsTerminal(file *os.File) bool {
	info, err := file.Stat()
	if err != nil || info.Mode()&os.ModeCharDevice == 0 {
		return false
	}
	null, err := os.Stat(os.DevNull)
	return err != nil || !os.SameFile(info, null)
}

// wantsColour reports whether output to a file should be coloured. NO_COLOR turns colour off
// (no-color.org), and otherwise CLICOLOR_FORCE turns it on (bixense.com/clicolors). Without either,
// terminals get colour unless TERM is "dumb".
func wantsColour(file *os.File, getenv func(string) string) bool {
	switch {
	case getenv("NO_COLOR") != "":
		return false
	case getenv("CLICOLOR_FORCE") != "" && getenv("CLICOLOR_FORCE") != "0":
		return true
	}
	return getenv("TERM") != "dumb" && IsTerminal(file)
}

// Painter adds ANSI colours to text. The zero Painter leaves text unchanged. People with red-green
// colour blindness can tell its colours apart.
type Painter struct{ on bool }

// withStyle wraps text in the ANSI style with the given code, if colours are on.
func (p Painter) withStyle(code, text string) string {
	if !p.on {
		return text
	}
	return "\x1b[" + code + "m" + text + "\x1b[0m"
}

// Strong returns text in bold.
func (p Painter) Strong(text string) string { return p.withStyle("1", text) }

// Faint returns text dimmed.
func (p Painter) Faint(text string) string { return p.withStyle("2", text) }

// Holds returns text in cyan, the colour of a property that holds.
func (p Painter) Holds(text string) string { return p.withStyle("36", text) }

// Violated returns text in bold yellow, the colour of violations, faults and errors.
func (p Painter) Violated(text string) string { return p.withStyle("1;33", text) }

// ErrorTrackingWriter remembers the first error of a writer, so that results cannot get lost
// unnoticed.
type ErrorTrackingWriter struct {
	// W is the underlying writer.
	W io.Writer
	// Err is the first error that W returned, or nil.
	Err error
}

// Write writes to W, and records the error if it is the first.
func (w *ErrorTrackingWriter) Write(b []byte) (int, error) {
	n, err := w.W.Write(b)
	if w.Err == nil {
		w.Err = err
	}
	return n, err
}

// JSONObject is a JSON object for output that has no struct type of its own.
type JSONObject = map[string]any

// ForStatus returns text preceded by the symbol of status, such as ✓ or ✗, all in the colour of
// that status.
func (p Painter) ForStatus(status verdict.Status, text string) string {
	return p.ForSymbol(status.Symbol(), status.Symbol()+" "+text)
}

// ForSymbol returns text in the colour that belongs to symbol, which stands for the result of a
// check, such as ✓ or ✗.
func (p Painter) ForSymbol(symbol, text string) string {
	switch symbol {
	case verdict.SymbolHolds:
		return p.Holds(text)
	case verdict.SymbolViolated, verdict.SymbolUnexpected:
		return p.Violated(text)
	}
	return p.withStyle("35", text) // magenta
}
