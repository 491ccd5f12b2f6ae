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
type pendingTimer struct {
	timer    protocols.Timer
	deadline time.Duration
}

// timerSet holds the pending timers of one node. There are few, so they are kept in an unsorted
// slice.
type timerSet struct{ pending []pendingTimer }

// never is later than any reading of the clock.
const never = time.Duration(math.MaxInt64)

// set starts or restarts a timer, with a random duration between effect.Min and effect.Max
// inclusive.
func (t *timerSet) set(now time.Duration, effect protocols.SetTimer) {
	if effect.Min < 0 || effect.Max < effect.Min {
		panic(fmt.Sprintf("tcp: timer %q has the invalid range from %v to %v", effect.Timer.Name, effect.Min, effect.Max))
	}
	at := now + effect.Min + rand.N(effect.Max-effect.Min+1)
	if i := t.index(effect.Timer); i >= 0 {
		t.pending[i].deadline = at
		return
	}
	t.pending = append(t.pending, pendingTimer{effect.Timer, at})
}

// cancel removes a timer if it is pending.
func (t *timerSet) cancel(timer protocols.Timer) {
	if i := t.index(timer); i >= 0 {
		t.pending = slices.Delete(t.pending, i, i+1)
	}
}

// index returns the index of timer in t.pending, or -1 if the timer is not set.
func (t *timerSet) index(timer protocols.Timer) int {
	return slices.IndexFunc(t.pending, func(a pendingTimer) bool { return a.timer == timer })
}

// earliest returns the index in t.pending and the deadline of the timer that fires first. If no
// timer is pending, it returns -1 and the constant never.
func (t *timerSet) earliest() (index int, deadline time.Duration) {
	index, deadline = -1, never
	for i := range t.pending {
		if t.pending[i].deadline < deadline {
			index, deadline = i, t.pending[i].deadline
		}
	}
	return index, deadline
}

// popDue removes and returns the earliest timer if it is due at the given time. Otherwise it
// reports false.
func (t *timerSet) popDue(now time.Duration) (protocols.Timer, bool) {
	at, when := t.earliest()
	if at < 0 || when > now {
		return protocols.Timer{}, false
	}
	timer := t.pending[at].timer
	t.pending = slices.Delete(t.pending, at, at+1)
	return timer, true
}
