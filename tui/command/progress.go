package command

import (
	"fmt"
	"io"
	"time"
)

// How often progress is shown: on a terminal, where the line is overwritten, and elsewhere.
const (
	progressEveryLive = 200 * time.Millisecond
	progressEvery     = 10 * time.Second
)

// progress is a line on the error stream that shows how far the work has got. Its methods
// are for one goroutine at a time.
type progress struct {
	w     io.Writer
	live  bool
	every time.Duration
	now   func() time.Time
	last  time.Time
	shown bool // on a terminal: something stands on the line
}

// Terminal controls: a line wider than the terminal would wrap to the next row, and only
// that row would be overwritten.
const (
	wrapOff   = "\x1b[?7l"
	wrapOn    = "\x1b[?7h"
	eraseRest = "\x1b[K"
)

func newProgress(s streams) *progress {
	p := &progress{w: s.err, live: s.live, every: progressEvery, now: time.Now}
	if p.live {
		p.every = progressEveryLive
	}
	return p
}

// show writes a line at once.
func (p *progress) show(format string, args ...any) {
	p.last = p.now()
	text := fmt.Sprintf(format, args...)
	if !p.live {
		fmt.Fprintln(p.w, text)
		return
	}
	fmt.Fprint(p.w, "\r"+wrapOff+text+eraseRest+wrapOn)
	p.shown = true
}

// update writes a line if one is due; only then is text called.
func (p *progress) update(text func() string) {
	if p.now().Sub(p.last) >= p.every {
		p.show("%s", text())
	}
}

// clear removes the line, so that something else can be written.
func (p *progress) clear() {
	if p.shown {
		fmt.Fprint(p.w, "\r"+eraseRest)
		p.shown = false
	}
}
