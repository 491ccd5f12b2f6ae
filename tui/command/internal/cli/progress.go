package cli

import (
	"fmt"
	"io"
	"sync/atomic"
	"time"
)

// How often progress is shown: on a terminal, where the line is overwritten, and elsewhere.
const (
	progressEveryLive = 200 * time.Millisecond
	progressEvery     = 10 * time.Second
)

// progress is a line on the error stream that shows how far the work has got. One goroutine
// at a time may show it; any may clear it.
type progress struct {
	w     io.Writer
	live  bool // w is a terminal, on which a line can be overwritten
	now   func() time.Time
	last  time.Time
	shown atomic.Bool // on a terminal: something stands on the line
}

// Terminal controls: a line wider than the terminal would wrap to the next row, and only
// that row would be overwritten.
const (
	wrapOff   = "\x1b[?7l"
	wrapOn    = "\x1b[?7h"
	eraseRest = "\x1b[K"
)

func NewProgress(w io.Writer, live bool) *progress {
	return &progress{w: w, live: live, now: time.Now, last: time.Now()} // what is quick needs no progress
}

// show writes a line at once.
func (p *progress) Show(format string, args ...any) {
	p.last = p.now()
	text := fmt.Sprintf(format, args...)
	if !p.live {
		fmt.Fprintln(p.w, text)
		return
	}
	fmt.Fprint(p.w, "\r"+wrapOff+text+eraseRest+wrapOn)
	p.shown.Store(true)
}

// update writes a line if one is due.
func (p *progress) Update(format string, args ...any) {
	if since := p.now().Sub(p.last); since >= progressEvery || p.live && since >= progressEveryLive {
		p.Show(format, args...)
	}
}

// clear removes the line, so that something else can be written.
func (p *progress) Clear() {
	if p.shown.Swap(false) {
		fmt.Fprint(p.w, "\r"+eraseRest)
	}
}
