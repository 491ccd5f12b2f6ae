package sim

import "time"

// patience is the timeout of a client's latest call. Most calls are answered long before
// they time out, so each client has only one timeout in the queue: if it comes up and is
// not the latest call's, the latest call's timeout replaces it. A queue that held them all
// would be many times as long.
type patience struct {
	last due
	// queued is the call whose timeout is in the queue, 0 if none; at is when it is due.
	queued uint64
	at     time.Duration
}

// schedulePatience schedules the timeout of a client's call.
func (s *Simulator) schedulePatience(client *Client) {
	s.scheduled++
	p := &s.patiences[client.ID-1]
	p.last = due{
		at: s.World.Now + client.Timeout, number: s.scheduled,
		choice: Choice{Kind: Expire, Client: client.ID, ID: client.Call},
	}
	if p.queued == 0 || p.last.at < p.at { // somebody put the other off
		s.await(p)
	}
}

// await queues the timeout of a client's latest call.
func (s *Simulator) await(p *patience) {
	p.queued, p.at = p.last.choice.ID, p.last.at
	s.queue.push(p.last)
}

// outlasted reports whether a choice is the timeout of a call that ended long ago, and if
// so queues the client's next timeout.
func (s *Simulator) outlasted(c Choice) bool {
	p := &s.patiences[c.Client-1]
	over := c.ID != p.last.choice.ID
	if p.queued == c.ID {
		p.queued = 0
		if over {
			s.await(p)
		}
	}
	return over
}

// putOff delays a client's timeout, and reports whether it was still pending. The caller
// must delay any entry in the queue itself.
func (s *Simulator) putOff(c Choice, by time.Duration) (pending, inQueue bool) {
	p := &s.patiences[c.Client-1]
	if p.queued == 0 || p.last.choice != c || p.last.at > Forever-by {
		return false, false
	}
	p.last.at += by
	if inQueue = p.queued == c.ID; inQueue {
		p.at = p.last.at
	}
	return true, inQueue
}
