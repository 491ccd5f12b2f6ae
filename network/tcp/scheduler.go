package tcp

import (
	"sync"
	"time"

	"quorumlab/protocols"
)

// The messages of clients do not pass through the mailbox. Each client has a queue of its own, and
// the clients that have something to do take turns, in one round-robin queue for each priority. In
// each round of the loop, each priority gets one time slice. So the mailbox, the timers and a ping
// wait for at most a few slices and one expensive request, however many requests are queued, and no
// priority can starve another.

const (
	// timeSlice is how long the loop works on one kind of input before it turns to the others.
	timeSlice = 2 * time.Millisecond
	// turnMessagesMax is how many cheap messages of one client are handled in one turn.
	turnMessagesMax = 32
)

// scheduler holds the links that have something to do.
type scheduler struct {
	// wakeLoop gets a token when a link is woken.
	wakeLoop chan<- struct{}

	mu sync.Mutex
	// woken holds the scheduled links that are in no queue yet.
	woken []*Link

	// Only the loop uses the remaining fields.

	// spare is the memory for the next list of woken links.
	spare []*Link
	// queues holds the links that wait for a turn, by the priority of their next message.
	queues [Bulk + 1]linkQueue
	// charged is the sum of all calls of Link.Charge.
	charged time.Duration
}

// linkQueue is a first-in, first-out queue.
type linkQueue struct {
	// links[head:] are the links in the queue.
	links []*Link
	head  int
}

func (q *linkQueue) isEmpty() bool { return q.head == len(q.links) }

func (q *linkQueue) push(l *Link) { q.links = append(q.links, l) }

func (q *linkQueue) pop() *Link {
	l := q.links[q.head]
	if q.head++; 2*q.head >= len(q.links) {
		remaining := copy(q.links, q.links[q.head:])
		clear(q.links[remaining:])
		q.links, q.head = q.links[:remaining], 0
	}
	return l
}

// wake adds messages to a link, or closes it, and makes sure that the loop looks at it again.
func (s *scheduler) wake(l *Link, messages []protocols.Message, closed bool) {
	s.mu.Lock()
	l.inbox, l.closed, l.changed = append(l.inbox, messages...), l.closed || closed, true
	idle := !l.scheduled
	if idle {
		l.scheduled, s.woken = true, append(s.woken, l)
	}
	s.mu.Unlock()
	if idle {
		ring(s.wakeLoop)
	}
}

// suspend sets aside a link that has no collected message, or whose next one is not admitted. A link
// that has changed meanwhile is collected again in the next round.
func (s *scheduler) suspend(l *Link) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if l.scheduled = l.changed; l.scheduled {
		s.woken = append(s.woken, l)
		ring(s.wakeLoop)
	}
}

// collect takes over the messages of the woken links, and queues those links.
func (s *scheduler) collect(node protocols.Node) {
	s.mu.Lock()
	woken := s.woken
	s.woken = s.spare[:0]
	for _, l := range woken {
		l.closing, l.changed = l.closed, false
		if l.next == len(l.messages) {
			l.messages, l.inbox = l.inbox, l.messages[:0]
		} else {
			l.messages, l.inbox = append(l.messages[l.next:], l.inbox...), nil
		}
		l.next = 0
	}
	s.mu.Unlock()
	for _, l := range woken {
		if l.prioritize(node) {
			s.queues[l.priority].push(l)
		} else {
			s.suspend(l)
		}
	}
	clear(woken)
	s.spare = woken
}

// prioritize sets the priority of the link's next message, or of its disconnection. It reports false
// if there is neither.
func (l *Link) prioritize(node protocols.Node) bool {
	if l.next == len(l.messages) {
		l.priority = Normal
		return l.closing
	}
	l.priority = l.admission.Priority(node, l.messages[l.next])
	return true
}

// serveClients gives each priority, down to the given one, a time slice. It reports whether any
// client had a turn.
func (d *Driver) serveClients(lowest Priority) (served bool) {
	if d.err != nil {
		return false
	}
	s := &d.scheduler
	s.collect(d.config.Node)
	for priority := Urgent; priority <= lowest; priority++ {
		queue := &s.queues[priority]
		if queue.isEmpty() {
			continue
		}
		if priority == Bulk { // Earlier answers must not wait for an expensive request.
			d.wakeWriters()
		}
		served, s.charged = true, 0
		d.readClock()
		d.tellWall()
		for d.err == nil {
			d.serveLink(queue.pop())
			if queue.isEmpty() || time.Since(d.at)+s.charged >= timeSlice {
				break
			}
		}
	}
	d.wakeWriters()
	return served
}

// serveLink gives a client its turn: one expensive message, or a few cheap ones.
func (d *Driver) serveLink(l *Link) {
	s, priority := &d.scheduler, l.priority
	for handled := 1; d.err == nil; handled++ {
		if l.next == len(l.messages) || !l.admission.Admit(l.priority) {
			if l.closing {
				d.disconnect(l) // The link stays scheduled, so nothing can wake it again.
			} else {
				s.suspend(l)
			}
			return
		}
		message := l.messages[l.next]
		l.messages[l.next], l.next = nil, l.next+1
		d.step(protocols.Received{From: l.id, Message: message})
		if !l.prioritize(d.config.Node) {
			s.suspend(l)
			return
		}
		if priority == Bulk || l.priority > priority || handled == turnMessagesMax {
			s.queues[l.priority].push(l)
			return
		}
	}
}
