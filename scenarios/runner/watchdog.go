package runner

import (
	"fmt"
	"time"

	"quorumlab/protocols"
)

// blockedPolls is the number of polls, a second apart, after which a step is reported. Polls are counted
// instead of time, so that a process which was stopped for an hour has missed only one.
const blockedPolls = 10

// WatchSteps calls warn, on another goroutine, once for each step of a node that has lasted about ten
// seconds of real time. It watches the protocols that have Lab.ActiveSteps, until stop is called. The
// run goes on, because the step may only be slow, and a verdict must not depend on the machine's load.
func WatchSteps(watched []protocols.Protocol, warn func(text string)) (stop func()) {
	stopping, stopped := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(stopped)
		var polls map[fmt.Stringer]int
		for {
			select {
			case <-stopping:
				return
			case <-time.After(time.Second):
				polls = pollSteps(watched, polls, warn)
			}
		}
	}()
	return func() {
		close(stopping)
		<-stopped
	}
}

// pollSteps returns, for each active step, the number of polls that have found it. previous is the
// result of the last poll.
func pollSteps(watched []protocols.Protocol, previous map[fmt.Stringer]int, warn func(text string)) map[fmt.Stringer]int {
	polls := map[fmt.Stringer]int{}
	for _, p := range watched {
		if p.Lab.ActiveSteps == nil {
			continue
		}
		for _, step := range p.Lab.ActiveSteps() {
			if polls[step] = previous[step] + 1; polls[step] == blockedPolls {
				warn(fmt.Sprintf("warning: a call of %s has not returned for %d s: %v\n"+
					"  hint: a node must not wait for a channel, a lock or a goroutine, or loop forever; the lab goes on waiting",
					p.Name, blockedPolls, step))
			}
		}
	}
	return polls
}
