package sim

import (
	"math/bits"
	"time"
)

// scheduledChoice is an entry of the simulator's event queue: an event, such as a packet's
// delivery, and the time at which it is due.
type scheduledChoice struct {
	at     time.Duration
	number uint64 // number breaks ties in the order of scheduling.
	choice Choice
}

// queue is the event queue, a 4-ary heap with the earliest entry first. It is written by hand
// because it is the simulator's hottest data structure, and container/heap allocates on every push.
type queue []scheduledChoice

// before reports whether e is due before other. Of two events with the same time, the one scheduled
// first comes first.
func (e *scheduledChoice) before(other *scheduledChoice) bool { return e.precedence(other) == 1 }

// precedence returns 1 if e is due before other, and otherwise 0. It compares time and number as
// one 128-bit integer, without a branch, because a processor cannot predict the result. Times are
// never negative.
func (e *scheduledChoice) precedence(other *scheduledChoice) int {
	_, borrow := bits.Sub64(e.number, other.number, 0)
	_, borrow = bits.Sub64(uint64(e.at), uint64(other.at), borrow)
	return int(borrow)
}

// insert adds an entry with the given time and number, and returns its event for the caller to fill
// in, which is faster than passing one.
func (q *queue) insert(at time.Duration, number uint64) *Choice {
	*q = append(*q, scheduledChoice{})
	items := *q
	i := len(items) - 1
	for i > 0 {
		parent := &items[(i-1)>>2]
		if parent.at < at || parent.at == at && parent.number < number {
			break
		}
		items[i] = *parent
		i = (i - 1) >> 2
	}
	entry := &items[i]
	entry.at, entry.number = at, number
	return &entry.choice
}

// removeFirst removes the earliest entry, which is at index 0. The queue must not be empty.
func (q *queue) removeFirst() {
	items, length := *q, len(*q)-1
	*q = items[:length]
	last := &items[length]
	i := 0
	// The last entry still counts as a child. It never precedes itself, so that does no harm.
	for least := 1; least < length; least = 4*i + 1 {
		if least+3 <= length {
			children := (*[4]scheduledChoice)(items[least:])
			left, right := children[1].precedence(&children[0]), 2+children[3].precedence(&children[2])
			least += left + (right-left)*children[right].precedence(&children[left])
		} else {
			for other := least + 1; other < length; other++ {
				least += (other - least) * items[other].precedence(&items[least])
			}
		}
		if !items[least].before(last) {
			break
		}
		items[i] = items[least]
		i = least
	}
	items[i] = *last
}

// extract removes the entries whose events match, and returns them in the order in which they are due.
func (q *queue) extract(matches func(Choice) bool) (removed []scheduledChoice) {
	var kept queue // A sorted slice is a heap.
	for len(*q) > 0 {
		if first := (*q)[0]; matches(first.choice) {
			removed = append(removed, first)
		} else {
			kept = append(kept, first)
		}
		q.removeFirst()
	}
	*q = kept
	return removed
}
