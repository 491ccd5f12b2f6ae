package txnmanager

import (
	"cmp"
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/kv"
)

// A coordinator limits the bytes of its requests that may still be on the link to a participant. A missing answer
// does not show that they are, because a request may wait for a lock or a disk. So when the window is full, the
// coordinator sends a Probe, which is answered at once. That empties the window, and the delay of the answer sets its
// new size, as in TCP Vegas (Brakmo and Peterson, 1995). Under a light load no probe is sent.
// A flow.Window would not do: it takes each answer for an acknowledgement, so one locked key would close the link.

// requestOverhead is the number of bytes that a request counts for per participant, beside its keys, values and results.
const requestOverhead = 256

// congestionTimeouts is the number of timeouts for which a link counts as congested after a probe has had to queue.
// It spans several transactions on a thin link, whose repeated messages would fill it again in any short lull.
const congestionTimeouts = 6

// Probe asks a participant for an immediate ProbeReply.
type Probe struct {
	// Round is the sender's Link.Round.
	Round uint64
	// SentAt is the sender's clock reading.
	SentAt time.Duration
	// NextSeq is the sequence number of the sender's next transaction.
	NextSeq uint64
}

// ProbeReply returns a Probe to its sender.
type ProbeReply Probe

// IsRoutine reports true, so that pictures of the cluster hide this message.
func (Probe) IsRoutine() bool { return true }

// IsRoutine reports true, so that pictures of the cluster hide this message.
func (ProbeReply) IsRoutine() bool { return true }

// Link is what a coordinator knows about its link to one participant. The zero value is a link that was never full.
type Link struct {
	// Window is the load at which the link is full, or 0 for Limits.Window.
	Window int
	// PassedSeq is the sequence number below which the requests of all transactions have left the link.
	PassedSeq uint64
	// ResultBytes is a moving average of the size of the participant's results. It leaves out small ones.
	ResultBytes int
	// BaseDelay estimates the round-trip time of the empty link. It is 0 before the first reply.
	BaseDelay time.Duration
	// Round numbers the probes. A probe that is repeated keeps its number.
	Round uint64
	// ProbedLoad is the load ahead of the unanswered probe, or 0 if there is none.
	ProbedLoad int
	// Silence is how long that probe has been unanswered. From two timeouts it goes back to one.
	Silence time.Duration
	// HasResent is true if a large request has been repeated in this round.
	HasResent bool
	// Congestion is the time for which the link still counts as congested, after a probe has had to queue.
	Congestion time.Duration
}

// linkLoads holds, for each participant, the bytes of the requests and results that may be on the link to it.
type linkLoads map[protocols.NodeID]int

// loads returns the loads that this coordinator's undecided transactions cause.
func (s *Site) loads(p Protocol) linkLoads {
	loads := linkLoads{}
	p.VisitUndecided(func(id resource.ID, c *ClientRequest) { s.addLoad(loads, id.Seq(), c) })
	return loads
}

// addLoad adds the load of the transaction with the given sequence number. On a congested link, one with several
// participants counts until it is decided, because its request is only the first of its messages.
func (s *Site) addLoad(loads linkLoads, seq uint64, c *ClientRequest) {
	for i := range c.Parts {
		part := &c.Parts[i]
		link := s.Links[part.Node]
		hasMoreRounds := len(c.Parts) > 1 && link.Congestion > 0
		if part.Node != s.Self && (seq >= link.PassedSeq || hasMoreRounds) {
			loads[part.Node] += link.loadOf(c, i)
		}
	}
}

// loadOf returns the bytes that c.Parts[at] counts for. The more participants, the more messages follow it.
func (l *Link) loadOf(c *ClientRequest, at int) int {
	return requestOverhead*len(c.Parts) + kv.Transaction{Commands: c.Parts[at].Commands}.Size() + kv.SizeOf(c.Parts[at].Restore) + l.ResultBytes
}

// isLinkFull reports whether new transactions with the node must wait.
func (s *Site) isLinkFull(node protocols.NodeID, loads linkLoads) bool {
	link := s.Links[node]
	return loads[node] >= cmp.Or(link.Window, s.Limits.Window) || link.Silence > s.Limits.Timeout
}

// probeFullLinks makes sure that a probe is on its way over each full link.
func (s *Site) probeFullLinks(loads linkLoads, now time.Duration, out *protocols.Effects) {
	for _, node := range s.Ownership.Nodes {
		if s.isLinkFull(node, loads) {
			s.startProbe(node, loads[node], now, out)
		}
	}
}

// startProbe sends a probe behind the given load, unless one is unanswered.
func (s *Site) startProbe(node protocols.NodeID, load int, now time.Duration, out *protocols.Effects) {
	if link := s.Links[node]; link.ProbedLoad == 0 {
		link.ProbedLoad = load
		s.Links[node] = link
		out.Send(node, Probe{Round: link.Round, SentAt: now, NextSeq: s.IDs.Next})
		s.setAdmissionTimer(out)
	}
}

// onProbeReply empties the window of a link, and adapts its size.
func (s *Site) onProbeReply(from protocols.NodeID, m ProbeReply, now time.Duration) {
	link := s.Links[from]
	if link.ProbedLoad == 0 || m.Round != link.Round || m.NextSeq > s.IDs.Next {
		return
	}
	link.PassedSeq = max(link.PassedSeq, m.NextSeq)
	link.Window = cmp.Or(link.Window, s.Limits.Window)
	if link.adaptWindow(max(now-m.SentAt, 1), s.Limits.Tick/2, s.Limits.Timeout/2) {
		link.Congestion = congestionTimeouts * s.Limits.Timeout
	}
	link.endRound()
	s.Links[from] = link
	s.ShouldAdmit = true
}

// adaptWindow sizes the window so that messages queue for about the time target, given the delay of a probe. Jitter
// looks like a queue, but a smaller window does not cure it. So a delay up to harmless never shrinks the window.
func (l *Link) adaptWindow(delay, target, harmless time.Duration) (isCongested bool) {
	allowed := l.BaseDelay + target
	switch {
	case l.BaseDelay == 0 || delay < l.BaseDelay-target/2: // The link may not have been seen empty yet.
		l.BaseDelay = delay
		allowed = target
	case delay < l.BaseDelay:
		l.BaseDelay = delay
	case l.Window <= requestOverhead: // The window is not the cause of this delay.
		l.BaseDelay += (delay - l.BaseDelay) / 8
	}
	isCongested = delay > allowed
	allowed = max(allowed, harmless)
	if delay <= allowed {
		percent := int(min(100*allowed/delay, 200))
		l.Window = max(l.Window, min(l.Window, l.ProbedLoad)*percent/100)
	} else {
		l.Window = max(min(l.Window, l.ProbedLoad)*int(100*allowed/delay)/100, requestOverhead)
	}
	return isCongested
}

// endRound stops waiting for the reply to a probe.
func (l *Link) endRound() {
	l.Round++
	l.ProbedLoad = 0
	l.Silence = 0
	l.HasResent = false
}

// onAdmissionTimer repeats the unanswered probes, and restores the window of a link that no request needs.
func (s *Site) onAdmissionTimer(p Protocol, now time.Duration, out *protocols.Effects) {
	s.HasAdmissionTimer = false
	s.ShouldAdmit = true
	for _, node := range s.Ownership.Nodes {
		link, isKnown := s.Links[node]
		switch {
		case !isKnown:
			continue
		case link.Congestion == 0 && !s.isLinkNeeded(p, node):
			link.endRound()
			link.Window = max(link.Window, s.Limits.Window)
		case link.ProbedLoad > 0:
			if link.countSilence(s.Limits) {
				out.Send(node, Probe{Round: link.Round, SentAt: now, NextSeq: s.IDs.Next})
			}
		}
		if link.ProbedLoad > 0 || link.Congestion > 0 {
			s.setAdmissionTimer(out)
		}
		link.Congestion = max(link.Congestion-s.Limits.Tick, 0)
		s.Links[node] = link
	}
}

// countSilence records that the probe has been unanswered for another tick, and reports whether to repeat it. That
// happens once in each timeout, or the probes alone would fill a thin link, and once early if there is no congestion.
func (l *Link) countSilence(limits Limits) bool {
	if l.Silence >= 2*limits.Timeout {
		l.Silence = limits.Timeout
	}
	isDue := l.Silence == limits.Timeout || l.Silence == 2*limits.Tick && l.Congestion == 0
	l.Silence += limits.Tick
	return isDue
}

// isLinkNeeded reports whether the node takes part in a deferred request or an undecided transaction.
func (s *Site) isLinkNeeded(p Protocol, node protocols.NodeID) bool {
	isNeeded := slices.ContainsFunc(s.Deferred, func(c ClientRequest) bool { return c.PartIndex(node) >= 0 })
	p.VisitUndecided(func(_ resource.ID, c *ClientRequest) { isNeeded = isNeeded || c.PartIndex(node) >= 0 })
	return isNeeded
}

// recordResults updates the size that a participant's results are expected to have.
func (s *Site) recordResults(from protocols.NodeID, results []kv.Result) {
	size := kv.TransactionResult{Results: results}.Size()
	if link := s.Links[from]; size > requestOverhead || link.ResultBytes > 0 {
		link.ResultBytes = (3*link.ResultBytes + size) / 4
		s.Links[from] = link
	}
}

// IsCongested reports whether this node's probes have lately had to queue, or one may be doing so. A missing answer is
// then more likely late than lost, and the request should be repeated less often. An answer may depend on several links.
func (s *Site) IsCongested() bool {
	return slices.ContainsFunc(s.Ownership.Nodes, func(node protocols.NodeID) bool {
		link := s.Links[node]
		return link.Congestion > 0 || link.ProbedLoad > 0 && link.Silence <= s.Limits.Timeout
	})
}

// AllowResend reports whether the coordinator may repeat the commands of transaction id to a node. On a loaded link
// it may only after a probe has shown that the first copy has left, and one large request in each round of probes.
func (s *Site) AllowResend(p Protocol, id resource.ID, c *ClientRequest, node protocols.NodeID, now time.Duration, out *protocols.Effects) bool {
	at := c.PartIndex(node)
	if at < 0 || node == s.Self {
		return true
	}
	link := s.Links[node]
	load := link.loadOf(c, at)
	if id.Seq() >= link.PassedSeq {
		total := s.loads(p)[node]
		if total > load || total >= s.Limits.Window {
			s.startProbe(node, total, now, out)
		}
		return total < s.Limits.Window
	}
	if load < s.Limits.Window {
		return true
	}
	if link.HasResent {
		s.startProbe(node, load, now, out)
		return false
	}
	link.HasResent = true
	s.Links[node] = link
	return true
}
