package elements

import (
	"cmp"
	"slices"
)

// Dequeue is a successful dequeue that returned an element.
type Dequeue struct {
	Op
	// Element is what the dequeue returned.
	Element string
}

// Queue is the history of one queue. The same element may be enqueued several times.
type Queue struct {
	// Key names the queue in examples.
	Key string
	// Enqueues holds the attempts to enqueue an element.
	Enqueues []Add
	// Dequeues holds the dequeues that returned an element.
	Dequeues []Dequeue
	// Empty holds the dequeues that found the queue empty.
	Empty []Op
	// Drained is true if the history ends by draining the queue, so that every acknowledged element
	// that was not dequeued is lost. Otherwise the queue is taken to be FIFO. An element is then lost
	// only if the queue was empty after its enqueue, or if a later element was dequeued.
	Drained bool
}

// queueElement holds the operations on one element of a queue.
type queueElement struct {
	text         string
	attempts     []*Add
	acknowledged []*Add
	dequeues     []*Dequeue
}

// CountQueue adds the elements of a queue to the report. It sorts queue.Empty.
func (r *Report) CountQueue(queue Queue) {
	slices.SortStableFunc(queue.Empty, func(a, b Op) int { return cmp.Compare(a.Invoke, b.Invoke) })
	all := queue.groupByElement()
	// An element whose enqueue returned before the time passedAt must have left the queue, as the
	// operation passedBy shows.
	var passedAt int64
	var passedBy *Op
	if last := len(queue.Empty) - 1; last >= 0 {
		passedAt, passedBy = queue.Empty[last].Invoke, &queue.Empty[last]
	}
	for _, e := range all {
		if len(e.attempts) == 1 && len(e.dequeues) > 0 && (passedBy == nil || e.attempts[0].Invoke > passedAt) {
			passedAt, passedBy = e.attempts[0].Invoke, &e.dequeues[0].Op
		}
	}
	for _, e := range all {
		r.Acknowledged += len(e.acknowledged)
		r.Recovered += max(0, min(len(e.dequeues), len(e.attempts))-len(e.acknowledged))
		r.countDequeues(&queue, e)
		// The dequeues are credited to the earliest enqueues, which leaves the fewest lost.
		slices.SortStableFunc(e.acknowledged, func(a, b *Add) int { return cmp.Compare(a.Return, b.Return) })
		for _, add := range e.acknowledged[min(len(e.dequeues), len(e.acknowledged)):] {
			switch {
			case passedBy != nil && add.Return < passedAt:
				r.Lost.Add(queue.Key, e.text, add.ID, passedBy.ID)
			case queue.Drained:
				r.Lost.Add(queue.Key, e.text, add.ID)
			default:
				r.Unread.Add(queue.Key, e.text, add.ID)
			}
		}
	}
}

// groupByElement returns the elements in the order in which they first occur.
func (q *Queue) groupByElement() (all []*queueElement) {
	byText := make(map[string]*queueElement, len(q.Enqueues))
	find := func(text string) *queueElement {
		if byText[text] == nil {
			byText[text] = &queueElement{text: text}
			all = append(all, byText[text])
		}
		return byText[text]
	}
	for i := range q.Enqueues {
		add := &q.Enqueues[i]
		e := find(add.Element)
		if e.attempts = append(e.attempts, add); add.Acknowledged {
			e.acknowledged = append(e.acknowledged, add)
		}
	}
	for i := range q.Dequeues {
		e := find(q.Dequeues[i].Element)
		e.dequeues = append(e.dequeues, &q.Dequeues[i])
	}
	return all
}

// countDequeues counts an element if it is unexpected, duplicated or stale. It is stale if a
// dequeue found the queue empty entirely between the element's enqueue and its dequeue.
func (r *Report) countDequeues(queue *Queue, e *queueElement) {
	switch {
	case len(e.dequeues) == 0:
	case len(e.attempts) == 0:
		r.Unexpected.Add(queue.Key, e.text, e.dequeues[0].ID)
	case len(e.dequeues) > len(e.attempts):
		r.Duplicated.Add(queue.Key, e.text, e.attempts[0].ID, e.dequeues[0].ID, e.dequeues[len(e.attempts)].ID)
	case len(e.attempts) == 1 && len(e.acknowledged) == 1:
		add, dequeue := e.attempts[0], e.dequeues[0]
		next, _ := slices.BinarySearchFunc(queue.Empty, add.Return+1, func(op Op, t int64) int { return cmp.Compare(op.Invoke, t) })
		// Only the dequeues that overlap the element's own are passed over, so this loop is short.
		for ; next < len(queue.Empty) && queue.Empty[next].Invoke < dequeue.Invoke; next++ {
			if queue.Empty[next].Return < dequeue.Invoke {
				r.Stale.Add(queue.Key, e.text, add.ID, queue.Empty[next].ID)
				return
			}
		}
	}
}
