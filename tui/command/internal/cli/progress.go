package cli

import (
	"fmt"
	"io"
	"sync/atomic"
	"time"
)

// The minimum times between two progress updates, on a terminal and in a pipe or file.
const (
	terminalUpdateInterval = 200 * time.Millisecond
	logUpdateInterval      = 10 * time.Second
)

// ProgressLine shows the progress of a long command on the standard error. Only one goroutine at a
// time may call Show and Update, but any goroutine may call Clear.
type ProgressLine struct {
	w          io.Writer
	isTerminal bool             // If w is a terminal, each update overwrites the previous one.
	now        func() time.Time // Tests replace the clock.
	last       time.Time        // last is the time of the latest update.
	shown      atomic.Bool      // shown is true while the terminal shows a line that Clear must erase.
}

// ANSI control sequences for the progress line. Wrapping is turned off while it is written, because
// only the last row of a wrapped line could be overwritten.
const (
	wrapOff   = "\x1b[?7l"
	wrapOn    = "\x1b[?7h"
	eraseRest = "\x1b[K"
)

// NewProgress returns a progress line that writes to w. If isTerminal is true, each update
// overwrites the previous one.
func NewProgress(w io.Writer, isTerminal bool) *ProgressLine {
	return &ProgressLine{w: w, isTerminal: isTerminal, now: time.Now, last: time.Now()} // A quick command shows no update.
}

// Show writes a progress line immediately.
func (p *ProgressLine) Show(text string) {
	p.last = p.now()
	if !p.isTerminal {
		fmt.Fprintln(p.w, text)
		return
	}
	fmt.Fprint(p.w, "\r"+wrapOff+text+eraseRest+wrapOn)
	p.shown.Store(true)
}

// Update writes a progress line, unless the previous one was written too recently.
func (p *ProgressLine) Update(text string) {
	if p.IsDue() {
		p.Show(text)
	}
}

// IsDue reports whether the previous progress line was written long enough ago for the next one.
func (p *ProgressLine) IsDue() bool {
	since := p.now().Sub(p.last)
	return since >= logUpdateInterval || p.isTerminal && since >= terminalUpdateInterval
}

// Clear erases the progress line from the terminal, so that other output can follow.
func (p *ProgressLine) Clear() {
	if p.shown.Swap(false) {
		fmt.Fprint(p.w, "\r"+eraseRest)
	}
}
