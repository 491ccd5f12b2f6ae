package zookeeper

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper/tree"
)

// Only the leader ends sessions, and through the log, so all servers agree on which are
// gone. Every tick each server tells the leader which clients it has heard in the last
// third of their session timeouts, and then has the leader, confirmed by a quorum, answer a
// Probe. A new leader gives each session its full timeout again. So a session ends no
// sooner than one timeout after its client last spoke, and at most a third of a timeout
// plus three ticks later, unless the leader changes.
//
// A client trusts its session as long as it hears its server, and for two thirds of the timeout
// after that. So a server that gets no answer from a leader for the remaining third hangs up. (A
// ZooKeeper server keeps serving until it notices on its own that it has lost the leader; with a
// shorter session, a lock can have two holders.) A Hello goes through the log and so counts as such
// an answer for its own connection, which may begin right after an election.
//
// A follower's latest answer is up to two round trips and two ticks old, so a session timeout must
// be three times that: 2.4 s if a round trip between servers takes 300 ms and a tick 100 ms.

// TouchSessions tells the leader which sessions' clients were heard.
type TouchSessions struct{ Sessions []int64 }

// retryTicks is the minimum number of ticks after which a request with no visible effect is repeated.
const retryTicks = 10

// tick looks after sessions.
func (s *Server) tick(now time.Duration, out *protocols.Effects) {
	out.SetTimer(protocols.Timer{Name: timerTick}, s.Options.Tick, s.Options.Tick)
	s.limitWatches(out)
	var heard []int64
	for _, id := range sortedKeys(s.Connections) {
		switch c := s.Connections[id]; {
		case c.ReadOnly:
			if now-c.LastHeard > c.Timeout {
				s.closeConnection(id, ReasonReadOnlyTimeout, out)
			}
		case now-max(s.LeaderConfirmedAt, c.ConnectedAt) > c.Timeout/3:
			s.closeConnection(id, ReasonNoLeader, out)
		case c.Session != 0 && now-c.LastHeard <= c.Timeout/3:
			heard = append(heard, c.Session)
			s.respondToHeartbeats(id, &c, out)
		}
	}
	if s.ReadOnly = s.isReadOnly(now); s.Leader == 0 {
		return
	}
	if s.Leader != s.Self {
		s.watchSubmittedBatch()
	}
	if s.InFlight > 0 && now > s.ResubmitAt {
		s.InFlight = 0
	}
	if s.Leader == s.Self {
		s.touchSessions(now, heard)
		s.expireSessions(now, out)
		s.findDeletions(now)
		s.writeConfig(now, out)
	} else if len(heard) > 0 {
		out.Send(s.Leader, TouchSessions{Sessions: heard})
	}
	s.probeLeader(now, out)
}

// SentProbe is a probe that awaits its answer.
type SentProbe struct {
	Request uint64
	SentAt  time.Duration
}

// probeLeader asks whether the leader still has a quorum. An answer takes two round trips, which may
// be many ticks, so several probes are in flight and the answer to any of them counts.
func (s *Server) probeLeader(now time.Duration, out *protocols.Effects) {
	// An answer to an older probe than this would be too late for every session.
	oldest := now - time.Duration(s.Options.MaxSessionTimeout)*time.Millisecond/3
	s.Probes = slices.DeleteFunc(s.Probes, func(p SentProbe) bool { return p.SentAt < oldest })
	request := s.nextRequestID()
	s.Probes = append(s.Probes, SentProbe{Request: request, SentAt: now})
	s.stepReplicator(now, protocols.Requested{Request: request, Command: tree.Probe{}}, out)
}

// onProbeReply handles a reply of the replicator if it answers a probe. A confirmation makes
// the earlier probes unnecessary.
func (s *Server) onProbeReply(reply protocols.Reply) {
	at := slices.IndexFunc(s.Probes, func(p SentProbe) bool { return p.Request == reply.Request })
	switch {
	case at < 0:
	case reply.Refusal != "":
		s.Probes = slices.Delete(s.Probes, at, at+1)
	default:
		s.LeaderConfirmedAt = s.Probes[at].SentAt
		s.Probes = slices.Delete(s.Probes, 0, at+1)
	}
}

// touchSessions renews the full timeout of sessions, at the leader.
func (s *Server) touchSessions(now time.Duration, sessions []int64) {
	if s.Leader != s.Self {
		return
	}
	for _, session := range sessions {
		if known, open := s.tree().Sessions[session]; open {
			put(&s.Deadlines, session, now+time.Duration(known.Timeout)*time.Millisecond)
		}
	}
}

// expireSessions ends all expired sessions, in as many batches as that takes: the tree limits the number
// of sessions, so that is a few megabytes at worst. A session without a deadline is new, at least
// to this leader, and gets its full timeout. So does one whose expiry is in flight, in case that
// request is lost.
func (s *Server) expireSessions(now time.Duration, out *protocols.Effects) {
	var entries []tree.Entry
	for _, session := range sortedKeys(s.tree().Sessions) {
		known := s.tree().Sessions[session]
		deadline, expected := s.Deadlines[session]
		if expected && now <= deadline {
			continue
		}
		put(&s.Deadlines, session, now+time.Duration(known.Timeout)*time.Millisecond)
		if expected {
			entries = append(entries, tree.Entry{Operation: tree.Operation{
				Op: tree.ExpireSession, Session: session, Attachment: known.Attachment,
			}})
		}
	}
	for len(entries) > 0 {
		length := s.batchLength(entries)
		s.proposeBatch(now, entries[:length:length], out)
		entries = entries[length:]
	}
}

// findDeletions queues the containers and expired nodes to delete: those that were also due the last
// time. A container in use thus survives being empty for a moment. It looks twice in each
// interval, so that a node is gone within one interval, as in ZooKeeper.
func (s *Server) findDeletions(now time.Duration) {
	if now < s.NextContainerCheck {
		return
	}
	before := s.DeletionCandidates
	s.DeletionCandidates, s.NextContainerCheck = s.tree().DueForDeletion(s.wallMillis(now)), now+s.Options.ContainerInterval/2
	slices.Sort(s.DeletionCandidates)
	// The new list includes whatever is left of the old one, and a batch that was lost.
	s.Deletions, s.DeletionRequest = nil, 0
	for _, path := range s.DeletionCandidates {
		if _, found := slices.BinarySearch(before, path); found {
			s.Deletions = append(s.Deletions, tree.Entry{Operation: tree.Operation{Op: tree.DeleteContainer, Path: path}})
		}
	}
}

// requestDeletions replicates the queued deletions. There may be millions, so each batch waits
// for the reply to the one before it, and clients' writes get their turn in between.
func (s *Server) requestDeletions(now time.Duration, out *protocols.Effects) {
	for len(s.Deletions) > 0 && s.DeletionRequest == 0 {
		length := s.batchLength(s.Deletions)
		request := s.batchRequest(now, slices.Clone(s.Deletions[:length]))
		s.Deletions, s.DeletionRequest = s.Deletions[length:], request.Request
		s.stepReplicator(now, request, out)
	}
}

// put sets a key of a map, which may be nil: a decoded or cloned empty one is.
func put[K comparable, V any](m *map[K]V, key K, value V) {
	if *m == nil {
		*m = map[K]V{}
	}
	(*m)[key] = value
}

// sortedKeys returns the keys of a map, in order.
func sortedKeys[K cmp.Ordered, V any](m map[K]V) []K { return slices.Sorted(maps.Keys(m)) }
