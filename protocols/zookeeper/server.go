package zookeeper

import (
	"cmp"
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper/tree"
)

// timerTick is when a server looks after sessions.
const timerTick = "sessions"

// Step implements protocols.Node.
func (s *Server) Step(now time.Duration, event protocols.Event, out *protocols.Effects) {
	switch e := event.(type) {
	case protocols.Recovered:
		s.Confirmed = now
		if s.Options.ReadOnly {
			s.LostAt = now
		}
		out.SetTimer(protocols.Timer{Name: timerTick}, s.Options.Tick, s.Options.Tick)
		s.replicate(now, event, out)
	case protocols.TimerFired:
		if e.Timer.Name == timerTick {
			s.tick(now, out)
		} else {
			s.replicate(now, event, out)
		}
	case protocols.Received:
		if s.serves(e.From) {
			s.consult(now, e, out)
		} else {
			s.receive(now, e.From, e.Message, out)
		}
	case protocols.Disconnected:
		if s.serves(e.Peer) {
			if e.Peer == s.LedBy {
				s.ResubmitAt = min(s.ResubmitAt, now) // The batch in flight may have been lost.
			}
			s.replicate(now, event, out)
		} else {
			s.drop(e.Peer)
		}
	case protocols.Requested:
		s.request(now, e, out)
	default:
		s.replicate(now, event, out)
	}
	s.follow(now, out)
}

// consult handles a message from another server.
func (s *Server) consult(now time.Duration, e protocols.Received, out *protocols.Effects) {
	switch m := e.Message.(type) {
	case Alive:
		s.hear(now, m.Sessions)
	case Submit:
		s.ask(now, m.Entries, out)
	case ChangeMembers:
		s.change(now, e.From, &m, out)
	case Unchanged:
		s.unchanged(now, &m, out)
	default:
		s.replicate(now, e, out)
	}
}

// request takes the driver's WallClock, or an operator's request to change the voters or the
// leader. Users cannot be made members: the replicator does not see them as nodes. Clients do
// not come this way; any other anonymous request checks whether the service answers.
func (s *Server) request(now time.Duration, e protocols.Requested, out *protocols.Effects) {
	switch c := e.Command.(type) {
	case WallClock:
		s.Wall = c
		return
	case protocols.Reconfigure, protocols.TransferLeadership, tree.Load, tree.Mark:
	default:
		if e.Client != 0 {
			out.Refuse(e.Client, e.Request, protocols.Unsupported)
			return
		}
		e.Command = tree.Probe{}
	}
	s.replicate(now, e, out)
}

// serves reports whether a node is a server.
func (s *Server) serves(id protocols.NodeID) bool {
	_, found := slices.BinarySearch(s.Servers, id)
	return found
}

// replicate steps the replicating node. Its replies about the server's batches are not
// needed: the Outcomes say more, and in order.
func (s *Server) replicate(now time.Duration, event protocols.Event, out *protocols.Effects) {
	first := len(*out)
	s.Replicator.Step(now, event, out)
	kept := slices.DeleteFunc((*out)[first:], func(e protocols.Effect) bool {
		if note, ok := e.(protocols.Note); ok && note.Kind == protocols.MembershipChanged {
			s.Members = note.Value.(protocols.Reconfigure).Members
		}
		reply, ok := e.(protocols.Reply)
		own := ok && reply.Client == 0 && reply.Request>>48 == uint64(s.Self)
		if own {
			s.onOwnReply(reply)
		}
		return own
	})
	*out = (*out)[:first+len(kept)]
}

// onOwnReply records the replicator's reply to a request that the server made for itself.
func (s *Server) onOwnReply(reply protocols.Reply) {
	switch reply.Request {
	case s.Changing.Request:
		s.Changing.Answered, s.Changing.Refusal = true, reply.Refusal
	case s.DeletionRequest:
		s.DeletionRequest = 0
	default:
		s.onProbeReply(reply)
	}
}

// follow passes on this step's changes to the tree, and forwards waiting entries.
func (s *Server) follow(now time.Duration, out *protocols.Effects) {
	if restored := s.replica().Restored; restored != s.Restored {
		// This server does not know what happened in between, or what became of the queue.
		// Clients reconnect and ask.
		s.Restored, s.Queue, s.Handed = restored, nil, 0
		s.hangUpAll(func(Connection) bool { return true }, ReasonStateReplaced, out)
	}
	s.passAll(now, out)
	if led := s.Replicator.CurrentLeader(); led != s.LedBy {
		s.LedBy = led
		s.Handed = 0 // what was under way may be lost; it takes effect once however often it is asked
		s.Deadlines, s.Due = nil, nil
		s.Deletions, s.DeletionRequest = nil, 0
		s.Changing, s.RecordedAt = Changing{}, 0
		// Nobody knows whether the former leader has changed the members; and read-only clients come back for full service.
		s.hangUpAll(Connection.changes, ReasonLeaderChanged, out)
		s.hangUpAll(func(c Connection) bool { return c.ReadOnly }, ReasonLeaderChanged, out)
		if led == 0 && s.Options.ReadOnly {
			s.LostAt = now
		}
		if led == s.Self {
			s.record(now, out) // before any client can look
		}
	}
	s.changed(now, out)
	s.requestDeletions(now, out)
	s.handOn(now, out)
	s.passAll(now, out) // what replicates without waiting for anybody is done already
}

func (s *Server) passAll(now time.Duration, out *protocols.Effects) {
	replica := s.replica()
	outcomes, seen := replica.Done, 0
	replica.Done = nil
	for i := range outcomes {
		if seen < len(s.Queue) && named(&s.Queue[seen], &outcomes[i]) { // be it by a batch that was given up
			seen++
		}
		s.pass(now, &outcomes[i], out)
	}
	s.recordApplied(s.Queue[:seen])
	s.Queue, s.Handed = slices.Delete(s.Queue, 0, seen), max(0, s.Handed-seen)
	for i := range outcomes {
		if id, here := s.Attached[cmp.Or(outcomes[i].Session, outcomes[i].Result.Session)]; here {
			s.resume(now, id, out)
		}
	}
	s.replica().recycle(outcomes)
}

// batchBytes is the size at which a Batch is full.
const batchBytes = 1 << 20

// batchLength returns how many of the entries make up the next Batch: at least one, unless there
// are none. Every caller must go on with the rest, at the latest when that batch is committed.
func (s *Server) batchLength(entries []tree.Entry) int {
	length := 0
	for bytes := 0; length < min(len(entries), s.Options.BatchMax) && bytes < batchBytes; length++ {
		bytes += entries[length].Operation.Size()
	}
	return length
}

// resubmitTimeout is how long a batch may be in flight before it is submitted again. A batch that
// is merely slow must not be, because the copies would add to the load of a slow disk. A commit that
// takes half of the shortest session timeout is at the limit of what clients wait for.
func (s *Server) resubmitTimeout() time.Duration {
	return max(retryAfter*s.Options.Tick, time.Duration(s.Options.TimeoutMin)*time.Millisecond/2)
}

// handOn replicates the waiting entries, one batch at a time.
func (s *Server) handOn(now time.Duration, out *protocols.Effects) {
	if s.Handed > 0 || len(s.Queue) == 0 || s.LedBy == 0 {
		return
	}
	s.Handed, s.ResubmitAt = s.batchLength(s.Queue), now+s.resubmitTimeout()
	if entries := slices.Clone(s.Queue[:s.Handed]); s.LedBy == s.Self {
		s.ask(now, entries, out)
	} else {
		out.Send(s.LedBy, Submit{Entries: entries})
	}
}

// Submit asks the leader to stamp entries with the time, and to replicate them. So one clock
// decides, and a follower whose clock is wrong cannot make nodes expire early.
type Submit struct{ Entries []tree.Entry }

// ask stamps a batch, and has it replicated.
func (s *Server) ask(now time.Duration, entries []tree.Entry, out *protocols.Effects) {
	s.replicate(now, s.batchRequest(now, entries), out)
}

// batchRequest returns the request that replicates entries as one batch with the current time.
func (s *Server) batchRequest(now time.Duration, entries []tree.Entry) protocols.Requested {
	return protocols.Requested{Request: s.number(), Command: tree.Batch{
		Time: s.wall(now), Entries: entries, EnforceQuotas: s.Options.EnforceQuota,
	}}
}

// number returns the next request's number. It is unique, because the replicator identifies
// requests by it.
func (s *Server) number() uint64 {
	s.Asked++
	return uint64(s.Self)<<48 | s.Asked
}

// WallClock is the command by which a driver says how far the wall clock, counted from 1970, is
// ahead of the node's own clock. It has no reply. In the lab the two are the same.
type WallClock time.Duration

// wall returns the wall-clock time, in milliseconds since 1970.
func (s *Server) wall(now time.Duration) int64 { return (now + time.Duration(s.Wall)).Milliseconds() }

// pass passes on an operation's outcome: first to the watchers, then to the caller.
func (s *Server) pass(now time.Duration, o *tree.Outcome, out *protocols.Effects) {
	s.fire(o, out)
	if id, here := s.Greeting[o.Secret]; here && o.Secret != "" {
		s.welcome(id, o, out)
	} else if id, here := s.Attached[o.Session]; here && o.Session != 0 {
		s.executed(id, o, out)
	}
	if o.Moved != 0 { // the client was heard, by whichever server
		s.hear(now, []int64{o.Moved})
	}
	if id, here := s.Attached[o.Moved]; here && s.Connections[id].Attachment != o.Result.Attachment {
		s.hangUp(id, ReasonSessionMoved, out)
	}
	s.noteExpiry(o, out)
	for _, session := range o.Ended {
		delete(s.Deadlines, session)
		if id, here := s.Attached[session]; here {
			s.hangUp(id, ReasonSessionExpired, out)
		}
	}
}

// named reports whether an outcome belongs to an entry.
func named(e *tree.Entry, o *tree.Outcome) bool {
	if o.Secret != "" {
		return e.Operation.Secret == o.Secret
	}
	return e.Session == o.Session && e.Attachment == o.Attachment && e.Number == o.Number && e.Session != 0
}
