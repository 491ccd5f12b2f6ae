package adapter

import (
	"fmt"
	"strings"

	"quorumlab/protocols"
)

// logNote is the kind of note that holds a line of the library's log.
const logNote protocols.NoteKind = "log"

// Logger shows each line of a library's log at the step in which it was written. It has the methods that
// most libraries ask for, and is an io.Writer for packages log and slog. The lines are part of the run,
// so they must hold neither the real time nor addresses.
type Logger struct{ env *Env }

// Logger returns the node's logger.
func (e *Env) Logger() Logger { return Logger{e} }

// Write logs text. It never fails.
func (l Logger) Write(text []byte) (int, error) {
	l.log(string(text))
	return len(text), nil
}

// log reports each line of text as a note.
func (l Logger) log(text string) {
	l.env.mustBeInStep()
	for line := range strings.Lines(text) {
		l.env.out.Note(protocols.Note{Kind: logNote, Text: strings.TrimSpace(line)})
	}
}

// Debug does nothing, because such lines would slow every step down.
func (Logger) Debug(...any) {}

// Debugf does nothing, like Debug.
func (Logger) Debugf(string, ...any) {}

// Info logs its arguments in the manner of fmt.Print.
func (l Logger) Info(args ...any) { l.log(fmt.Sprint(args...)) }

// Infof logs its arguments in the manner of fmt.Printf.
func (l Logger) Infof(format string, args ...any) { l.log(fmt.Sprintf(format, args...)) }

// Warning logs its arguments in the manner of fmt.Print.
func (l Logger) Warning(args ...any) { l.log("warning: " + fmt.Sprint(args...)) }

// Warningf logs its arguments in the manner of fmt.Printf.
func (l Logger) Warningf(format string, args ...any) {
	l.log("warning: " + fmt.Sprintf(format, args...))
}

// Error logs its arguments in the manner of fmt.Print.
func (l Logger) Error(args ...any) { l.log("error: " + fmt.Sprint(args...)) }

// Errorf logs its arguments in the manner of fmt.Printf.
func (l Logger) Errorf(format string, args ...any) { l.log("error: " + fmt.Sprintf(format, args...)) }

// Fatal panics, which fails the run.
func (Logger) Fatal(args ...any) { panic(fmt.Sprint(args...)) }

// Fatalf panics, which fails the run.
func (Logger) Fatalf(format string, args ...any) { panic(fmt.Sprintf(format, args...)) }

// Panic panics, which fails the run.
func (Logger) Panic(args ...any) { panic(fmt.Sprint(args...)) }

// Panicf panics, which fails the run.
func (Logger) Panicf(format string, args ...any) { panic(fmt.Sprintf(format, args...)) }
