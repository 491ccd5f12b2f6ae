package tcp

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"quorumlab/protocols"
)

// pendingTimer is a timer that is set, with the reading of the node's clock at which it fires.
type armed struct {
	timer protocols.Timer
	at    time.Duration
}

// timerSet holds the pending timers of one node. There are few, so they are kept in an unsorted
// slice.
type timers struct{ armed []armed }

// never is later than any reading of the clock.
const never = time.Duration(math.MaxInt64)

// set starts or restarts a timer, with a random duration between effect.Min and effect.Max
// inclusive.
func (t *timers) set(now time.Duration, effect protocols.SetTimer) {
	if effect.Min < 0 || effect.Max < effect.Min {
		panic(fmt.Sprintf("tcp: timer %q has the invalid range from %v to %v", effect.Timer.Name, effect.Min, effect.Max))
	}
	at := now + effect.Min + rand.N(effect.Max-effect.Min+1)
	if i := t.index(effect.Timer); i >= 0 {
		t.armed[i].at = at
		return
	}
	t.armed = append(t.armed, armed{effect.Timer, at})
}

// cancel removes a timer if it is pending.
func (t *timers) cancel(timer protocols.Timer) {
	if i := t.index(timer); i >= 0 {
		t.armed = slices.Delete(t.armed, i, i+1)
	}
}

// index returns the position of a timer among the pending ones, or -1.
func (t *timers) index(timer protocols.Timer) int {
	return slices.IndexFunc(t.armed, func(a armed) bool { return a.timer == timer })
}

// earliest returns the position and the deadline of the timer that fires first, or -1 and never if
// no timer is pending.
func (t *timers) first() (at int, when time.Duration) {
	at, when = -1, never
	for i := range t.armed {
		if t.armed[i].at < when {
			at, when = i, t.armed[i].at
		}
	}
	return at, when
}

// popDue removes and returns the earliest timer if it is due at now, and otherwise reports false.
func (t *timers) due(now time.Duration) (protocols.Timer, bool) {
	at, when := t.first()
	if at < 0 || when > now {
		return protocols.Timer{}, false
	}
	timer := t.armed[at].timer
	t.armed = slices.Delete(t.armed, at, at+1)
	return timer, true
}
