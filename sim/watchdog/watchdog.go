// Package watchdog reports a step of a user's protocol that does not return.
package watchdog

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"runtime/metrics"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/support/activestep"
)

// These are numbers of polls. Polls are counted instead of time, so that a process which was stopped for an hour has
// missed only one.
const (
	// pollsPerSecond is so high that a loop cannot allocate much between two polls.
	pollsPerSecond = 10
	// slowPolls is the number after which a step is reported. It may only be slow.
	slowPolls = 10 * pollsPerSecond
	// endlessPolls is the number after which a step counts as endless. A step usually takes microseconds.
	endlessPolls = 30 * pollsPerSecond
	// interruptedPolls takes its place once the user has asked to stop.
	interruptedPolls = 2 * pollsPerSecond
)

// growthBytesMax is the most by which the heap may grow while one step lasts.
const growthBytesMax = 1 << 30

// ErrMemory is wrapped by the error for a step during which the heap keeps growing. The process should end at once.
var ErrMemory = errors.New("the heap has grown by 1 GiB meanwhile")

// Watched returns a user's protocol in the form in which WatchSteps sees its steps, and in which some runs execute
// every step twice to find nondeterminism. The tests of this module do that work for the built-in protocols.
func Watched(p protocols.Protocol) protocols.Protocol {
	if p.Lab.ActiveSteps == nil {
		active, newNode := new(activestep.Set), p.New
		p.Lab.ActiveSteps, p.Lab.RunStep = active.List, active.Run
		if newNode != nil { // Otherwise the protocol is refused.
			p.New = func(config protocols.Config) (node protocols.Node, err error) {
				active.Run(config.Self, 0, func() { node, err = newNode(config) })
				return node, err
			}
		}
	}
	return p
}

// Watchdog says what WatchSteps does about a step that does not return. It calls both functions on its own goroutine.
type Watchdog struct {
	// Warn is called once for each step that has lasted about ten seconds of real time.
	Warn func(text string)
	// GiveUp, if not nil, is called for the first step that has lasted about thirty seconds, or two once the context
	// has ended, or that is about to exhaust the memory. A goroutine cannot be stopped from outside, so it should end
	// the process.
	GiveUp func(err error)
}

// WatchSteps watches the steps of those protocols that have Lab.ActiveSteps (see Watched), until stop is called.
func WatchSteps(ctx context.Context, watched []protocols.Protocol, dog Watchdog) (stop func()) {
	stopping, stopped := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(stopped)
		var sightings map[fmt.Stringer]sighting
		for {
			select {
			case <-stopping:
				return
			case <-time.After(time.Second / pollsPerSecond):
				sightings = dog.poll(watched, sightings, readHeapBytes(), ctx.Err() != nil)
			}
		}
	}()
	return func() {
		close(stopping)
		<-stopped
	}
}

// InTest prepares a protocol with Watched and watches its steps, until stop is called. It writes to the standard error,
// because the log of a test appears only when the test ends. An endless step ends all tests.
func InTest(protocol *protocols.Protocol) (stop func()) {
	*protocol = Watched(*protocol)
	return WatchSteps(context.Background(), []protocols.Protocol{*protocol}, Watchdog{
		Warn:   func(text string) { fmt.Fprintln(os.Stderr, text) },
		GiveUp: func(err error) { panic(err) },
	})
}

// sighting is what the watchdog knows of an active step.
type sighting struct {
	// polls is the number of polls that have found the step.
	polls int
	// heapBytes is the size of the heap at the first of them.
	heapBytes uint64
}

// poll returns a sighting for each active step. previous is the result of the last poll.
func (d *Watchdog) poll(watched []protocols.Protocol, previous map[fmt.Stringer]sighting, heapBytes uint64, isInterrupted bool) map[fmt.Stringer]sighting {
	const text = "a call of %s has not returned for %d s: %v\n  hint: a node must not wait for a channel, a lock or a goroutine, or loop forever"
	sightings := map[fmt.Stringer]sighting{}
	for _, p := range watched {
		if p.Lab.ActiveSteps == nil {
			continue
		}
		for _, step := range p.Lab.ActiveSteps() {
			s := sighting{previous[step].polls + 1, cmp.Or(previous[step].heapBytes, heapBytes)}
			sightings[step] = s
			switch {
			case d.GiveUp != nil && heapBytes > s.heapBytes+growthBytesMax:
				d.GiveUp(fmt.Errorf("a call of %s has not returned, and %w: %v\n  hint: look for an endless loop that appends to something", p.Name, ErrMemory, step))
				d.GiveUp = nil
			case d.GiveUp != nil && (s.polls >= endlessPolls || isInterrupted && s.polls >= interruptedPolls):
				d.GiveUp(fmt.Errorf(text, p.Name, s.polls/pollsPerSecond, step))
				d.GiveUp = nil
			case s.polls == slowPolls:
				d.Warn("warning: " + fmt.Sprintf(text, p.Name, s.polls/pollsPerSecond, step))
			}
		}
	}
	return sightings
}

// readHeapBytes returns the size of all objects on the heap.
func readHeapBytes() uint64 {
	samples := []metrics.Sample{{Name: "/memory/classes/heap/objects:bytes"}}
	metrics.Read(samples)
	return samples[0].Value.Uint64()
}
