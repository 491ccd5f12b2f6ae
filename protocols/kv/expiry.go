package kv

import (
	"maps"
	"slices"

	"quorumlab/protocols"
)

// Expire is the replicated command that ends the sessions of idle clients. Replicas do not agree on
// time, so the leader decides who is idle and proposes this command on its own behalf, with client
// ID 0. The sessions then end at the same position in the log on every replica.
type Expire struct {
	// Clients holds the sessions to end, each with the last request that the leader knew to be
	// executed. If a client has had a later request executed by the time the Expire is applied, it was
	// not idle and its session stays open.
	Clients []EndedSession
}

// maxExpired is the maximum number of idle sessions that one replicated command ends.
const maxExpired = 256

// expire ends the client sessions that the replicated command e lists, except those whose clients
// have had a request executed since e was proposed.
func (s *Sessions) expire(e Expire) {
	for _, idle := range e.Clients {
		if s.isIdleSince(idle) {
			s.end(s.find(idle.Client))
		}
	}
}

// isIdleSince reports whether a client's session is open, and has had no request after the given one.
func (s *Sessions) isIdleSince(last EndedSession) bool {
	at := s.find(last.Client)
	return at >= 0 && s.Open[at].Request == last.Request
}

// IdleTracker lets a leader find the clients that have been idle for too long. It is not
// replicated: a new leader starts with the zero value, which gives every session its full timeout
// again. Safety does not depend on it.
type IdleTracker struct {
	// Now is the tracker's clock: the number of calls of Tick so far.
	Now uint64
	// LastActive holds, for each client with a session, the value of Now when the client was last
	// active.
	LastActive map[protocols.ClientID]uint64 `cost:"client"`
	// Expiring lists the sessions in the last command of Tick.
	Expiring []EndedSession `cost:"256"` // This is maxExpired.
}

// Touch records that a client is active, if it has an open session.
func (t *IdleTracker) Touch(sessions *Sessions, client protocols.ClientID) {
	if sessions.find(client) >= 0 {
		t.markActive(client)
	}
}

// markActive records that the client is active now, so that its session does not count as idle.
func (t *IdleTracker) markActive(client protocols.ClientID) {
	if t.LastActive == nil {
		t.LastActive = map[protocols.ClientID]uint64{}
	}
	t.LastActive[client] = t.Now
}

// Tick advances the tracker's clock by one tick, and looks for client sessions that have been idle
// for more than maxIdleTicks. If there are any, it returns a command that ends them, and true. The
// leader must propose it. There is no further command while that one could still end a session:
// on a slow log they would pile up, and crowd out the clients.
func (t *IdleTracker) Tick(sessions *Sessions, maxIdleTicks uint64) (Expire, bool) {
	t.Now++
	var expire Expire
	if slices.ContainsFunc(t.Expiring, sessions.isIdleSince) {
		return expire, false
	}
	for _, session := range sessions.Open {
		heard, known := t.LastActive[session.Client]
		if known && t.Now-heard <= maxIdleTicks {
			continue
		}
		t.markActive(session.Client)
		if known {
			expire.Clients = append(expire.Clients, EndedSession{Client: session.Client, Request: session.Request})
		}
		if len(expire.Clients) == maxExpired {
			break
		}
	}
	if len(t.LastActive) > len(sessions.Open) || len(expire.Clients) == maxExpired { // Some sessions may have ended.
		maps.DeleteFunc(t.LastActive, func(client protocols.ClientID, _ uint64) bool { return sessions.find(client) < 0 })
	}
	t.Expiring = expire.Clients
	return expire, len(expire.Clients) > 0
}
