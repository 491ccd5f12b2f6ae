package sim

import "time"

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
func (e *scheduledChoice) before(other *scheduledChoice) bool {
	return e.at < other.at || (e.at == other.at && e.number < other.number)
}

// push adds an entry to the event queue.
func (q *queue) push(d scheduledChoice) {
	*q = append(*q, d)
	items := *q
	i := len(items) - 1
	for i > 0 {
		parent := (i - 1) / 4
		if !d.before(&items[parent]) {
			break
		}
		items[i] = items[parent]
		i = parent
	}
	items[i] = d
}

// pop removes the earliest entry; the queue must not be empty.
func (q *queue) pop() scheduledChoice {
	items := *q
	first, last := items[0], items[len(items)-1]
	items = items[:len(items)-1]
	*q = items
	if len(items) == 0 {
		return first
	}
	i := 0
	for {
		child := 4*i + 1
		if child >= len(items) {
			break
		}
		least := child
		for other := child + 1; other < child+4 && other < len(items); other++ {
			if items[other].before(&items[least]) {
				least = other
			}
		}
		if !items[least].before(&last) {
			break
		}
		items[i] = items[least]
		i = least
	}
	items[i] = last
	return first
}
