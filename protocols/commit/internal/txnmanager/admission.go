package txnmanager

import (
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/support/grayfailure"
)

// A coordinator begins a transaction only if that has a chance to finish. Other requests wait in Site.Deferred, where
// they hold no locks and cause no messages, and are refused if their turn does not come within a timeout.

// overdueMax is the number of decisions with overdue acknowledgements from one participant at which a coordinator
// begins no more transactions with it. Each is repeated until that participant answers, so without a limit the
// coordinator's memory and traffic would grow for as long as the participant is away.
const overdueMax = 4

// silentWaitersMax is the number of deferred requests behind which none waits for a silent participant. A real node takes
// only so many requests at a time, and those for other participants need the room.
const silentWaitersMax = 8

// timerAdmission names the timer that fires at each tick while requests are deferred or a link is congested.
const timerAdmission = "admission"

// onRequested divides a client's request among the participants that store its keys, and queues it. A duplicate or
// invalid request starts no transaction.
func (s *Site) onRequested(p Protocol, now time.Duration, r protocols.Requested, out *protocols.Effects) {
	if p.HandleDuplicate(r, out) {
		return
	}
	at := slices.IndexFunc(s.Deferred, func(c ClientRequest) bool { return c.Client == r.Client })
	if at >= 0 && r.Client != 0 {
		if s.Deferred[at].Request >= r.Request {
			return // The first copy may still run, so this one must not be refused.
		}
		s.Deferred = slices.Delete(s.Deferred, at, at+1) // The client has given it up.
	}
	parts, conditional, err := s.Ownership.Split(r.Command)
	if err != nil {
		out.Reply(r.Client, r.Request, resource.ErrorResult(r.Command, err))
		return
	}
	if slices.ContainsFunc(parts, func(part resource.Part) bool { return p.CountOverdue(part.Node) >= overdueMax }) {
		out.Refuse(r.Client, r.Request, protocols.NoQuorum)
		return
	}
	request := ClientRequest{Client: r.Client, Request: r.Request, StartTime: now, Parts: parts, Conditional: conditional}
	place := len(s.Deferred)
	if resource.LocksAllKeys(parts[0].Commands) { // Only the first in the queue keeps others from overtaking it.
		request.Priority = resource.AllKeysPriority
		place = 0
	}
	s.Deferred = slices.Insert(s.Deferred, place, request)
	s.ShouldAdmit = true
}

// admit begins the deferred requests that can go ahead, oldest first, and refuses those that have waited too long.
func (s *Site) admit(p Protocol, now time.Duration, out *protocols.Effects) {
	s.ShouldAdmit = false
	if len(s.Deferred) == 0 {
		return
	}
	loads := s.loads(p)
	claimed := s.claimedKeys(p, now)
	kept := 0
	for i := range s.Deferred {
		c := &s.Deferred[i]
		obstacle := s.findObstacle(c, loads, claimed)
		switch {
		case obstacle == "" && s.begin(p, c, out):
			s.addLoad(loads, s.IDs.Next, c)
			c.claim(claimed)
		case obstacle != "" && (now-c.StartTime > s.Limits.Timeout || kept >= silentWaitersMax && obstacle == protocols.NoQuorum):
			if s.checkDisk(now) { // What the request waits for cannot end here, so the client should turn elsewhere.
				obstacle = protocols.NoQuorum
			}
			out.Refuse(c.Client, c.Request, obstacle)
		default:
			if kept == 0 && obstacle == protocols.Conflict { // Smaller transactions would starve it.
				c.claim(claimed)
			}
			s.Deferred[kept] = *c
			kept++
		}
	}
	s.Deferred = slices.Delete(s.Deferred, kept, len(s.Deferred))
	if kept > 0 && s.MayExecute() {
		s.setAdmissionTimer(out)
	}
	s.probeFullLinks(loads, now, out)
}

// findObstacle returns why c cannot begin now, as a refusal, or "".
func (s *Site) findObstacle(c *ClientRequest, loads linkLoads, claimed resource.KeySet) string {
	switch {
	case s.needsSilentNode(c):
		return protocols.NoQuorum
	case slices.ContainsFunc(c.Parts, func(part resource.Part) bool { return s.isLinkFull(part.Node, loads) }):
		return protocols.Busy
	case len(c.Parts) > 1 && slices.ContainsFunc(c.Parts, func(part resource.Part) bool { return claimed.Conflicts(part.Commands) }):
		return protocols.Conflict
	}
	return ""
}

// checkDisk adds the time up to now to s.Fsync, and reports whether the disk has stalled.
func (s *Site) checkDisk(now time.Duration) (isStalled bool) {
	return s.Fsync.Check(now, len(s.Journal.Forcing) > 0, grayfailure.StallTimeout(s.Limits.Timeout))
}

// needsSilentNode reports whether a participant of c has left a probe unanswered for a timeout.
func (s *Site) needsSilentNode(c *ClientRequest) bool {
	return slices.ContainsFunc(c.Parts, func(part resource.Part) bool { return s.Links[part.Node].Silence > s.Limits.Timeout })
}

// begin begins a transaction for c, and reports whether it did. It cannot while no ID is reserved on disk.
func (s *Site) begin(p Protocol, c *ClientRequest, out *protocols.Effects) bool {
	id, ok := s.IDs.Allocate(s.Self)
	if ok {
		s.ReserveIDs(out)
		s.inheritPriority(c)
		p.Begin(id, *c, out)
	}
	return ok
}

// claimedKeys returns the keys of this coordinator's undecided transactions with several participants. Another
// that needs one of them would be refused there, after it had locked and logged its other keys in vain.
func (s *Site) claimedKeys(p Protocol, now time.Duration) resource.KeySet {
	if !slices.ContainsFunc(s.Deferred, func(c ClientRequest) bool { return len(c.Parts) > 1 }) {
		return nil
	}
	claimed := resource.KeySet{}
	p.VisitUndecided(func(id resource.ID, c *ClientRequest) {
		if !s.Store.HasGuessed(id) && now-c.StartTime < claimTimeouts*s.Limits.Timeout {
			c.claim(claimed)
		}
	})
	return claimed
}

// claimTimeouts is the number of timeouts after which a coordinator stops holding back other transactions for an undecided
// one. Its participants may have freed their keys by a guess, of which the coordinator hears nothing.
const claimTimeouts = 100

// claim adds the keys of c to claimed, if it has several participants.
func (c *ClientRequest) claim(claimed resource.KeySet) {
	if len(c.Parts) > 1 {
		for i := range c.Parts {
			claimed.Add(c.Parts[i].Commands)
		}
	}
}

// countUndecided returns the number of transactions for which deferred requests may be waiting.
func (s *Site) countUndecided(p Protocol) int {
	if len(s.Deferred) == 0 {
		return 0
	}
	count := 0
	p.VisitUndecided(func(resource.ID, *ClientRequest) { count++ })
	return count
}

// setAdmissionTimer starts timerAdmission, unless it is running.
func (s *Site) setAdmissionTimer(out *protocols.Effects) {
	if !s.HasAdmissionTimer {
		s.HasAdmissionTimer = true
		out.SetTimer(protocols.Timer{Name: timerAdmission}, s.Limits.Tick, s.Limits.Tick)
	}
}
