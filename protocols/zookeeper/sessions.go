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

// Alive tells the leader which sessions' clients were heard.
type Alive struct{ Sessions []int64 }

// retryAfter is the number of ticks after which a batch with no visible effect is resubmitted.
const retryAfter = 10

// tick looks after sessions.
func (s *Server) tick(now time.Duration, out *protocols.Effects) {
	out.SetTimer(protocols.Timer{Name: timerTick}, s.Options.Tick, s.Options.Tick)
	s.limitWatches(out)
	var heard []int64
	for _, id := range sorted(s.Connections) {
		switch c := s.Connections[id]; {
		case c.ReadOnly:
			if now-c.Heard > c.Timeout {
				s.hangUp(id, ReasonReadOnlyTimeout, out)
			}
		case now-max(s.Confirmed, c.Greeted) > c.Timeout/3:
			s.hangUp(id, ReasonNoLeader, out)
		case c.Session != 0 && now-c.Heard <= c.Timeout/3:
			heard = append(heard, c.Session)
		}
	}
	if s.ReadOnly = s.readOnly(now); s.LedBy == 0 {
		return
	}
	if s.Handed > 0 && now-s.HandedAt > retryAfter*s.Options.Tick {
		s.Handed = 0
	}
	if s.LedBy == s.Self {
		s.hear(now, heard)
		s.expire(now, out)
		s.record(now, out)
	} else if len(heard) > 0 {
		out.Send(s.LedBy, Alive{Sessions: heard})
	}
	s.Probed, s.Probe = now, s.number()
	s.replicate(now, protocols.Requested{Request: s.Probe, Command: tree.Probe{}}, out)
}

// hear renews the full timeout of sessions, at the leader.
func (s *Server) hear(now time.Duration, sessions []int64) {
	if s.LedBy != s.Self {
		return
	}
	for _, session := range sessions {
		if known, open := s.tree().Sessions[session]; open {
			put(&s.Deadlines, session, now+time.Duration(known.Timeout)*time.Millisecond)
		}
	}
}

// expire ends expired sessions and temporary nodes. Lost requests are retried later. A
// session without a deadline is new, at least to this leader, and gets its full timeout.
func (s *Server) expire(now time.Duration, out *protocols.Effects) {
	var entries []tree.Entry
	for _, session := range sorted(s.tree().Sessions) {
		known := s.tree().Sessions[session]
		deadline, expected := s.Deadlines[session]
		if expected && now <= deadline {
			continue
		}
		put(&s.Deadlines, session, now+time.Duration(known.Timeout)*time.Millisecond)
		if expected {
			entries = append(entries, tree.Entry{Operation: tree.Operation{
				Op: tree.Expire, Session: session, Attachment: known.Attachment,
			}})
		}
	}
	for _, path := range s.due(now) {
		entries = append(entries, tree.Entry{Operation: tree.Operation{Op: tree.DeleteContainer, Path: path}})
	}
	if len(entries) > 0 {
		s.ask(now, entries[:min(len(entries), batchMost)], out)
	}
}

// due returns the containers and expired nodes to delete: those that were also due the last
// time. A container in use thus survives being empty for a moment. It looks twice in each
// interval, so that a node is gone within one interval, as in ZooKeeper.
func (s *Server) due(now time.Duration) []string {
	if now < s.DueAt {
		return nil
	}
	before := s.Due
	s.Due, s.DueAt = s.tree().Due(s.wall(now)), now+s.Options.ContainerInterval/2
	slices.Sort(s.Due)
	return slices.DeleteFunc(slices.Clone(s.Due), func(path string) bool {
		_, found := slices.BinarySearch(before, path)
		return !found
	})
}

// put sets a key of a map, which may be nil: a decoded or cloned empty one is.
func put[K comparable, V any](m *map[K]V, key K, value V) {
	if *m == nil {
		*m = map[K]V{}
	}
	(*m)[key] = value
}

// sorted returns the keys of a map, in order.
func sorted[K cmp.Ordered, V any](m map[K]V) []K { return slices.Sorted(maps.Keys(m)) }
