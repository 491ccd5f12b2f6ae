package command

import (
	"fmt"
	"io"
	"os"

	"quorumlab/reports"
)

// streams is where a command reads and writes, and how it may decorate it.
type streams struct {
	in       io.Reader
	out, err io.Writer
	// paint colours what goes to out, errPaint what goes to err.
	paint, errPaint paint
	// live: err is a terminal, on which a line can be overwritten.
	live bool
	// line shows progress on err; execute makes it. A hint or a result removes it.
	line *progress
	// screen: in and out are a terminal, to draw on and to type at.
	screen bool
}

// processStreams returns the process's streams.
func processStreams() streams {
	return streams{
		in: os.Stdin, out: os.Stdout, err: os.Stderr,
		paint:    paint{wantsColour(os.Stdout, os.Getenv)},
		errPaint: paint{wantsColour(os.Stderr, os.Getenv)},
		live:     isTerminal(os.Stderr) && os.Getenv("TERM") != "dumb",
		screen:   isTerminal(os.Stdin) && isTerminal(os.Stdout) && os.Getenv("TERM") != "dumb",
	}
}

// hint writes a line for the user that is not part of the result.
func (s streams) hint(format string, args ...any) {
	s.line.clear()
	fmt.Fprintf(s.err, format+"\n", args...)
}

// show writes a result: with --json as one JSON object, else for people using print. Callers
// need not check for write errors: see sink.
func (l *lab) show(result any, print func()) {
	if l.line.clear(); l.json {
		_ = reports.WriteJSON(l.out, result)
	} else {
		print()
	}
}

// lastLine ends the output with a command that shows the result again. With --json it is a hint.
func (l *lab) lastLine(command string) {
	if l.json {
		l.hint("%s", command)
	} else {
		fmt.Fprintln(l.out, command)
	}
}

// isTerminal reports whether a file is a terminal: a character device other
// than the null device.
func isTerminal(file *os.File) bool {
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
	return getenv("TERM") != "dumb" && isTerminal(file)
}

// paint colours words, if it is on. People with red-green colour blindness can tell the
// colours apart, and no meaning depends on them.
type paint struct{ on bool }

func (p paint) code(code, text string) string {
	if !p.on {
		return text
	}
	return "\x1b[" + code + "m" + text + "\x1b[0m"
}

func (p paint) strong(text string) string   { return p.code("1", text) }
func (p paint) faint(text string) string    { return p.code("2", text) }
func (p paint) holds(text string) string    { return p.code("36", text) }   // cyan
func (p paint) violated(text string) string { return p.code("1;33", text) } // bold yellow
func (p paint) unknown(text string) string  { return p.code("35", text) }   // magenta

// sink remembers the first error of a writer, so that results cannot get lost
// unnoticed.
type sink struct {
	w   io.Writer
	err error
}

func (s *sink) Write(b []byte) (int, error) {
	n, err := s.w.Write(b)
	if s.err == nil {
		s.err = err
	}
	return n, err
}

// object is a JSON object that is only written.
type object = map[string]any
