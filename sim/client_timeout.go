package sim

import "time"

// clientTimeout tracks the timeout of a client's latest request. Most requests are answered long
// before they time out, so to keep the event queue short, the queue holds only one timeout for each
// client. When that timeout is due and belongs to an earlier request, the latest request's timeout
// is queued in its place.
type clientTimeout struct {
	// last is the timeout event of the client's latest request.
	last scheduledChoice
	// queued is the ID of the client request whose timeout is in the event queue, or 0.
	queued uint64
	// at is when the timeout in the event queue is due.
	at time.Duration
}

// scheduleTimeout schedules the moment at which a client stops waiting for the reply to its latest
// request.
func (s *Simulator) scheduleTimeout(client *Client) {
	s.scheduled++
	timeout := &s.timeouts[client.ID-1]
	timeout.last = scheduledChoice{
		at: s.World.Now + client.Timeout, number: s.scheduled,
		choice: Choice{Kind: Expire, Client: client.ID, ID: client.Call},
	}
	if timeout.queued == 0 || timeout.last.at < timeout.at { // The queued timeout may have been postponed.
		s.queueTimeout(timeout)
	}
}

// queueTimeout puts the timeout of a client's latest request into the simulator's event queue.
func (s *Simulator) queueTimeout(timeout *clientTimeout) {
	timeout.queued, timeout.at = timeout.last.choice.ID, timeout.last.at
	*s.queue.insert(timeout.last.at, timeout.last.number) = timeout.last.choice
}

// timeoutIsStale reports whether c, a client's timeout that is now due, was set for a request that
// the client has since followed with a newer one. In that case it also puts the newer request's
// timeout into the event queue.
func (s *Simulator) timeoutIsStale(c Choice) bool {
	timeout := &s.timeouts[c.Client-1]
	over := c.ID != timeout.last.choice.ID
	if timeout.queued == c.ID {
		timeout.queued = 0
		if over {
			s.queueTimeout(timeout)
		}
	}
	return over
}

// postponeTimeout delays c, the timeout of a client's request, by the given duration. The result
// pending is false if there is no such timeout. A timeout may be recorded only with its client, or
// also in the simulator's event queue. In the second case inQueue is true, and the caller must
// delay the queue's entry too.
func (s *Simulator) postponeTimeout(c Choice, delay time.Duration) (pending, inQueue bool) {
	timeout := &s.timeouts[c.Client-1]
	if timeout.queued == 0 || timeout.last.choice != c || timeout.last.at > Forever-delay {
		return false, false
	}
	timeout.last.at += delay
	if inQueue = timeout.queued == c.ID; inQueue {
		timeout.at = timeout.last.at
	}
	return true, inQueue
}
