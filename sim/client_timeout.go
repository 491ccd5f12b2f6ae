package sim

import "time"

// clientTimeout tracks the timeout of a client's latest request. Most requests are answered long
// before they time out, so to keep the event queue short, the queue holds only one timeout for each
// client. When that timeout is due and belongs to an earlier request, the latest request's timeout
// is queued in its place.
type clientTimeout struct {
	last scheduledChoice
	// queued is the ID of the call whose timeout is in the queue, or 0. at is when that timeout is
	// due.
	queued uint64
	at     time.Duration
}

// scheduleTimeout schedules the moment at which a client stops waiting for the reply to its latest
// request.
func (s *Simulator) scheduleTimeout(client *Client) {
	s.scheduled++
	p := &s.timeouts[client.ID-1]
	p.last = scheduledChoice{
		at: s.World.Now + client.Timeout, number: s.scheduled,
		choice: Choice{Kind: Expire, Client: client.ID, ID: client.Call},
	}
	if p.queued == 0 || p.last.at < p.at { // The queued timeout may have been postponed.
		s.queueTimeout(p)
	}
}

// queueTimeout puts the timeout of a client's latest request into the simulator's event queue.
func (s *Simulator) queueTimeout(p *clientTimeout) {
	p.queued, p.at = p.last.choice.ID, p.last.at
	s.queue.push(p.last)
}

// timeoutIsStale reports whether c, a client timeout that has become due, belongs to an earlier
// request than the client's latest. If so, it queues the latest request's timeout in its place.
func (s *Simulator) timeoutIsStale(c Choice) bool {
	p := &s.timeouts[c.Client-1]
	over := c.ID != p.last.choice.ID
	if p.queued == c.ID {
		p.queued = 0
		if over {
			s.queueTimeout(p)
		}
	}
	return over
}

// postponeTimeout delays c, the timeout of a client's request, by the given duration. It reports
// whether the timeout was pending, and whether it also has an entry in the event queue. The caller
// must delay that entry itself.
func (s *Simulator) postponeTimeout(c Choice, by time.Duration) (pending, inQueue bool) {
	p := &s.timeouts[c.Client-1]
	if p.queued == 0 || p.last.choice != c || p.last.at > Forever-by {
		return false, false
	}
	p.last.at += by
	if inQueue = p.queued == c.ID; inQueue {
		p.at = p.last.at
	}
	return true, inQueue
}
