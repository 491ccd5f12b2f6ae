package external

import (
	"slices"
	"strings"
)

// history is the tree of everything that the processes of one node were given, in the run and
// in its copies, with what they did about it. At most one of them is alive.
type history struct {
	program Program
	seed    uint64
	root    moment
	process Process // nil if none is alive
	at      *moment // where it is
}

// moment is one step of a process. Its path from the root is the state of the process.
type moment struct {
	before *moment
	after  []*moment
	input  Input
	output Output // without Stderr
	log    []string
}

// place is what the handle of a Node refers to.
type place struct {
	cluster *Cluster
	at      *moment
}

// step returns the moment to which an input leads from another.
func (h *history) step(from *moment, input Input) *moment {
	for _, known := range from.after {
		if known.input == input {
			return known
		}
	}
	if h.process == nil || h.at != from {
		h.restart(from, input)
	}
	next := &moment{before: from, input: input, output: h.process.Step(input)}
	next.log, next.output.Stderr = excerpt(next.output.Stderr), ""
	from.after, h.at = append(from.after, next), next
	if next.output.Failure != "" {
		h.stop()
	}
	return next
}

// restart takes a new process to a moment, where it will be given another input.
func (h *history) restart(to *moment, then Input) {
	h.stop()
	first := then
	var path []*moment
	for m := to; m.before != nil; m = m.before {
		path, first = append(path, m), m.input
	}
	// A node that starts again later must not draw the same random numbers.
	h.process = h.program.Start(scramble(h.seed + uint64(first.Clock)))
	for _, m := range slices.Backward(path) {
		if failure := h.process.Step(m.input).Failure; failure != "" {
			h.stop()
			h.process = failed(failure) // only one that is not deterministic can get here
			return
		}
	}
}

func (h *history) stop() {
	if h.process != nil {
		h.process.Stop()
	}
	h.process = nil
}

// failed is a process that has failed already.
type failed string

func (f failed) Step(Input) Output { return Output{Failure: string(f)} }
func (failed) Stop()               {}

// Of the log of one step, so many lines are kept, and so many bytes of a line.
const (
	logLines = 40
	logWidth = 240
)

// excerpt returns the first and the last lines of a log.
func excerpt(log string) []string {
	var lines []string
	for line := range strings.Lines(log) {
		if line = strings.TrimSpace(line); line != "" {
			lines = append(lines, line)
		}
	}
	if len(lines) > logLines {
		lines = slices.Concat(lines[:logLines/2], []string{"…"}, lines[len(lines)-logLines/2:])
	}
	for i := range lines {
		lines[i] = strings.Clone(Abridged(lines[i], logWidth)) // lets go of the rest
	}
	return lines
}

// Abridged returns a text cut to about so many bytes, as valid UTF-8 without control characters.
func Abridged(text string, most int) string {
	if len(text) > most {
		text = text[:most] + "…"
	}
	return strings.Map(func(r rune) rune {
		if r < ' ' || r >= 0x7f && r < 0xa0 {
			return ' '
		}
		return r
	}, text)
}

// lastWords returns what in a log best explains why a program ended: the message of a panic,
// which a stack trace follows, or else the last line.
func lastWords(log []string) string {
	for i, line := range log {
		switch {
		case strings.Contains(line, "panicked at") && i+1 < len(log): // Rust has the message on the next line
			return line + " " + log[i+1]
		case strings.HasPrefix(line, "panic: "), strings.HasPrefix(line, "fatal error: "):
			return line
		}
	}
	return log[len(log)-1]
}
