package tcp

import (
	"slices"
	"sync"
	"time"

	"quorumlab/protocols"
)

// The messages of clients do not pass through the mailbox. Each client has its own queue, and
// clients with pending messages take turns in one round-robin queue per priority. In each round of
// the event loop, each priority gets one time slice. So the mailbox, the timers and a ping wait for
// at most a few slices and one expensive request, however many requests are queued, and no priority
// can starve another. An expensive request overruns its slice, so the next one waits until cheap requests
// have had as much time, or none is left.

const (
	// timeSlice is how long the event loop works on one kind of input, such as peers' messages or
	// clients' requests, before it turns to the others.
	timeSlice = 2 * time.Millisecond
	// maxMessagesPerTurn is how many cheap messages of one client are handled before the next
	// client's turn.
	maxMessagesPerTurn = 32
	// maxTurn ends that turn earlier if the messages are less cheap than their priority says.
	maxTurn = 200 * time.Microsecond
	// linksPerClockReading is for how many clients a priority is found between two readings of the clock.
	linksPerClockReading = 32
)

// scheduler decides in which order the event loop serves the clients that have pending messages.
type scheduler struct {
	// wakeLoop is the channel that wakes the event loop when a client has new messages or has
	// disconnected.
	wakeLoop chan<- struct{}

	mu sync.Mutex
	// woken holds the client connections that have new work and are not in a priority queue yet. mu
	// guards it.
	woken []*Link
	// departed holds those that have closed while they were scheduled. mu guards it.
	departed []*Link

	// Only the loop uses the remaining fields.

	// spare is an empty slice that is swapped with woken whenever the event loop takes that list,
	// to avoid allocations.
	spare []*Link
	// round counts the calls of serveClients.
	round uint64
	// collected holds the client connections that were woken, and whose priority has yet to be found.
	collected linkQueue
	// queues holds the client connections that wait to be served, by the priority of their next
	// message.
	queues [Bulk + 1]linkQueue
	// overrun is how much longer than its slice the last Bulk message took, less the time that others have had since.
	overrun time.Duration
	// charged is the time that is deducted from the event loop's current time slice, for work that
	// it has handed to other goroutines.
	charged time.Duration
}

// linkQueue is a first-in, first-out queue of client connections.
type linkQueue struct {
	// links holds the queued client connections, from the index head onward.
	links []*Link
	head  int
}

// isEmpty reports whether the queue holds no client connection.
func (q *linkQueue) isEmpty() bool { return q.head == len(q.links) }

// push adds l, a client's connection, at the end of the queue.
func (q *linkQueue) push(l *Link) { q.links = append(q.links, l) }

// pop removes and returns the Link (a client's connection) at the front of the queue. The queue
// must not be empty.
func (q *linkQueue) pop() *Link {
	l := q.links[q.head]
	if q.head++; 2*q.head >= len(q.links) {
		remaining := copy(q.links, q.links[q.head:])
		clear(q.links[remaining:])
		q.links, q.head = q.links[:remaining], 0
	}
	return l
}

// wake queues messages on a client's connection, or marks it as closed, and makes sure that the
// event loop serves that client again.
func (s *scheduler) wake(l *Link, messages []protocols.Message, closed bool) {
	s.mu.Lock()
	closed = closed && !l.closed // A link that was closed before may be disconnected by now.
	l.inbox, l.closed, l.changed = append(l.inbox, messages...), l.closed || closed, true
	idle := !l.scheduled
	if idle {
		l.scheduled, s.woken = true, append(s.woken, l)
	} else if closed {
		s.departed = append(s.departed, l)
	}
	s.mu.Unlock()
	if idle || closed {
		Notify(s.wakeLoop)
	}
}

// suspend takes the client connection l out of the event loop's queues of clients to serve. It is
// called when the client has no message left, or flow control holds its next one back. If l has new
// work by now, such as a message that has just arrived, it is queued again instead.
func (s *scheduler) suspend(l *Link) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if l.scheduled = l.changed; l.scheduled {
		s.woken = append(s.woken, l)
		Notify(s.wakeLoop)
	}
}

// collect takes over the messages that have newly arrived from clients, for the event loop to
// process.
func (s *scheduler) collect() {
	s.mu.Lock()
	woken := s.woken
	s.woken = s.spare[:0]
	for _, l := range woken {
		l.fetch()
		s.collected.push(l)
	}
	for _, l := range s.departed {
		l.fetch()
		if l.isInBulkQueue {
			s.enqueue(l) // serveClients skips its old place.
		}
	}
	s.departed = nil
	s.mu.Unlock()
	clear(woken)
	s.spare = woken
}

// fetch moves the link's news to the fields that only the loop uses. The caller holds the scheduler's mutex.
func (l *Link) fetch() {
	l.closing, l.changed = l.closed, false
	if l.next == len(l.messages) {
		l.messages, l.inbox = l.inbox, l.messages[:0]
	} else {
		l.messages, l.inbox = append(l.messages[l.next:], l.inbox...), nil
	}
	l.next = 0
}

// enqueue adds l to the queue for its priority. A closed link does not wait in the Bulk queue, which may be
// very slow, because no limit counts its messages any more.
func (s *scheduler) enqueue(l *Link) {
	queue := l.priority
	if l.closing && queue == Bulk {
		queue = Urgent
	}
	l.isInBulkQueue = queue == Bulk
	s.queues[queue].push(l)
}

// sortCollected moves collected clients to the queues for the priorities of their next messages, for one
// time slice. The node may have to look at its data to find a priority, and there may be thousands of clients.
func (s *scheduler) sortCollected(node protocols.Node) {
	var start time.Time
	s.charged = 0
	for sorted := 1; !s.collected.isEmpty(); sorted++ {
		if l := s.collected.pop(); l.prioritize(node) {
			s.enqueue(l)
		} else {
			s.suspend(l)
		}
		if sorted == linksPerClockReading {
			start = time.Now()
		} else if sorted%linksPerClockReading == 0 && time.Since(start)+s.charged >= timeSlice {
			return
		}
	}
}

// hasQueuedLinks reports whether a client connection still waits for its turn in one of the queues.
// All other work for the event loop is announced on the channel wakeLoop.
func (s *scheduler) hasQueuedLinks() bool {
	return !s.collected.isEmpty() || slices.ContainsFunc(s.queues[:], func(q linkQueue) bool { return !q.isEmpty() })
}

// prioritize sets l.priority, which decides how soon the event loop serves this client's
// connection. The priority is that of the client's next message, or of its pending disconnection.
// The result is false if the client has neither.
func (l *Link) prioritize(node protocols.Node) bool {
	if l.next == len(l.messages) {
		l.priority = Normal
		return l.closing
	}
	l.priority = l.admission.Priority(node, l.messages[l.next])
	l.prioritizedIn = l.driver.scheduler.round
	return true
}

// serveClients passes clients' messages to the node, in order of priority. Each priority gets one
// time slice, from Urgent down to the one given as the argument lowest.
func (d *Driver) serveClients(lowest Priority) {
	if d.err != nil {
		return
	}
	s := &d.scheduler
	s.round++
	s.collect()
	s.sortCollected(d.node)
	for priority := Urgent; priority <= lowest; priority++ {
		if s.queues[priority].isEmpty() {
			continue
		}
		if priority < Bulk {
			s.overrun = max(0, s.overrun-d.serveQueue(priority))
		} else if s.overrun == 0 || s.queues[Urgent].isEmpty() && s.queues[Normal].isEmpty() {
			d.flushQueues() // Earlier answers must not wait for an expensive request.
			s.overrun = max(0, d.serveQueue(Bulk)-timeSlice)
		}
	}
	d.flushQueues()
}

// serveQueue serves the clients in the queue for a priority, which is not empty, for one time slice. It returns
// the time that this has taken.
func (d *Driver) serveQueue(priority Priority) (spent time.Duration) {
	s := &d.scheduler
	queue := &s.queues[priority]
	s.charged = 0
	d.readClock()
	d.reportWallClock()
	for d.err == nil && !queue.isEmpty() && spent < timeSlice {
		if l := queue.pop(); priority != Bulk || l.isInBulkQueue {
			l.isInBulkQueue = false
			d.serveLink(l)
		}
		spent = time.Since(d.wallTime) + s.charged
	}
	return spent
}

// serveLink gives one client connection its turn in the event loop. It passes the connection's
// queued messages to the node: one if it is expensive to handle, or a few if they are cheap.
func (d *Driver) serveLink(l *Link) {
	s, priority := &d.scheduler, l.priority
	// Writes since an earlier round may have made the message expensive.
	if priority == Normal && l.prioritizedIn != s.round && l.prioritize(d.node) && l.priority > priority {
		s.enqueue(l)
		return
	}
	start := time.Since(d.wallTime) + s.charged
	for handled := 1; d.err == nil; handled++ {
		if l.next == len(l.messages) || !l.admission.Admit(l.priority) {
			if l.closing {
				d.disconnectClient(l) // The link stays scheduled, so nothing can wake it again.
			} else {
				s.suspend(l)
			}
			return
		}
		message := l.messages[l.next]
		l.messages[l.next], l.next = nil, l.next+1
		d.step(protocols.Received{From: l.id, Message: message})
		if !l.prioritize(d.node) {
			s.suspend(l)
			return
		}
		if priority == Bulk || l.priority > priority || handled == maxMessagesPerTurn || time.Since(d.wallTime)+s.charged-start >= maxTurn {
			s.enqueue(l)
			return
		}
	}
}
