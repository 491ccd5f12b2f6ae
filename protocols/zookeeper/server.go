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
		s.LeaderConfirmedAt = now
		if s.Options.ReadOnly {
			s.LeaderLostAt = now
		}
		out.SetTimer(protocols.Timer{Name: timerTick}, s.Options.Tick, s.Options.Tick)
		s.stepReplicator(now, event, out)
	case protocols.TimerFired:
		if e.Timer.Name == timerTick {
			s.tick(now, out)
		} else {
			s.stepReplicator(now, event, out)
		}
	case protocols.Received:
		if s.isServer(e.From) {
			s.onServerMessage(now, e, out)
		} else {
			s.onClientMessage(now, e.From, e.Message, out)
		}
	case protocols.Disconnected:
		if s.isServer(e.Peer) {
			if e.Peer == s.Leader {
				s.ResubmitAt = min(s.ResubmitAt, now) // The batch in flight may have been lost.
			}
			s.stepReplicator(now, event, out)
		} else {
			s.removeConnection(e.Peer)
		}
	case protocols.Requested:
		s.onDriverRequest(now, e, out)
	default:
		s.stepReplicator(now, event, out)
	}
	s.finishStep(now, out)
}

// onServerMessage handles a message from another server.
func (s *Server) onServerMessage(now time.Duration, e protocols.Received, out *protocols.Effects) {
	switch m := e.Message.(type) {
	case TouchSessions:
		s.touchSessions(now, m.Sessions)
	case ForwardEntries:
		s.proposeBatch(now, m.Entries, out)
	case ForwardReconfig:
		s.startReconfig(now, e.From, &m, out)
	case ReconfigRejected:
		s.onReconfigRejected(now, &m, out)
	default:
		s.stepReplicator(now, e, out)
	}
}

// onDriverRequest takes the driver's WallClock, or an operator's request to change the voters or the
// leader. Users cannot be made members: the replicator does not see them as nodes. Clients do
// not come this way; any other anonymous request checks whether the service answers.
func (s *Server) onDriverRequest(now time.Duration, e protocols.Requested, out *protocols.Effects) {
	switch c := e.Command.(type) {
	case WallClock:
		s.WallClockOffset = c
		return
	case protocols.Reconfigure, protocols.TransferLeadership, tree.Load, tree.Mark:
	default:
		if e.Client != 0 {
			out.Refuse(e.Client, e.Request, protocols.Unsupported)
			return
		}
		e.Command = tree.Probe{}
	}
	s.stepReplicator(now, e, out)
}

// isServer reports whether a node is a server.
func (s *Server) isServer(id protocols.NodeID) bool {
	_, found := slices.BinarySearch(s.Servers, id)
	return found
}

// stepReplicator steps the replicating node. Its replies about the server's batches are not
// needed: the Outcomes say more, and in order.
func (s *Server) stepReplicator(now time.Duration, event protocols.Event, out *protocols.Effects) {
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
	case s.Reconfig.Request:
		s.Reconfig.HasReply, s.Reconfig.Refusal = true, reply.Refusal
	case s.DeletionRequest:
		s.DeletionRequest = 0
	default:
		s.onProbeReply(reply)
	}
}

// finishStep passes on this step's changes to the tree, and forwards waiting entries.
func (s *Server) finishStep(now time.Duration, out *protocols.Effects) {
	if restored := s.replica().Restores; restored != s.Restores {
		// This server does not know what happened in between, or what became of the queue.
		// Clients reconnect and ask.
		s.Restores, s.Queue, s.InFlight = restored, nil, 0
		s.closeConnections(func(Connection) bool { return true }, ReasonStateReplaced, out)
	}
	s.processOutcomes(now, out)
	if led := s.Replicator.CurrentLeader(); led != s.Leader {
		s.Leader = led
		s.InFlight = 0 // what was under way may be lost; it takes effect once however often it is asked
		s.Deadlines, s.DeletionCandidates = nil, nil
		s.Deletions, s.DeletionRequest = nil, 0
		s.Reconfig, s.ConfigWrittenAt = PendingReconfig{}, 0
		// Nobody knows whether the former leader has changed the members; and read-only clients come back for full service.
		s.closeConnections(Connection.awaitsReconfig, ReasonLeaderChanged, out)
		s.closeConnections(func(c Connection) bool { return c.ReadOnly }, ReasonLeaderChanged, out)
		if led == 0 && s.Options.ReadOnly {
			s.LeaderLostAt = now
		}
		if led == s.Self {
			s.writeConfig(now, out) // before any client can look
		}
	}
	s.finishReconfig(now, out)
	s.requestDeletions(now, out)
	s.submitQueue(now, out)
	s.processOutcomes(now, out) // what replicates without waiting for anybody is done already
}

func (s *Server) processOutcomes(now time.Duration, out *protocols.Effects) {
	replica := s.replica()
	outcomes, seen := replica.Outcomes, 0
	replica.Outcomes = nil
	for i := range outcomes {
		if seen < len(s.Queue) && isOutcomeOf(&s.Queue[seen], &outcomes[i]) { // be it by a batch that was given up
			seen++
		}
		s.processOutcome(now, &outcomes[i], out)
	}
	s.recordApplied(s.Queue[:seen])
	s.Queue, s.InFlight = slices.Delete(s.Queue, 0, seen), max(0, s.InFlight-seen)
	for i := range outcomes {
		if id, here := s.ConnectionBySession[cmp.Or(outcomes[i].Session, outcomes[i].Result.Session)]; here {
			s.processPending(now, id, out)
		}
	}
	s.replica().recycle(outcomes)
}

// maxBatchBytes is the size at which a Batch is full.
const maxBatchBytes = 1 << 20

// batchLength returns how many of the entries make up the next Batch: at least one, unless there
// are none. Every caller must go on with the rest, at the latest when that batch is committed.
func (s *Server) batchLength(entries []tree.Entry) int {
	length := 0
	for bytes := 0; length < min(len(entries), s.Options.MaxBatchLength) && bytes < maxBatchBytes; length++ {
		bytes += entries[length].Operation.Size()
	}
	return length
}

// resubmitTimeout is how long a batch may be in flight before it is submitted again. A batch that
// is merely slow must not be, because the copies would add to the load of a slow disk. A commit that
// takes half of the shortest session timeout is at the limit of what clients wait for.
func (s *Server) resubmitTimeout() time.Duration {
	return max(retryTicks*s.Options.Tick, time.Duration(s.Options.MinSessionTimeout)*time.Millisecond/2)
}

// submitQueue replicates the waiting entries, one batch at a time.
func (s *Server) submitQueue(now time.Duration, out *protocols.Effects) {
	if s.InFlight > 0 || len(s.Queue) == 0 || s.Leader == 0 {
		return
	}
	s.InFlight, s.ResubmitAt = s.batchLength(s.Queue), now+s.resubmitTimeout()
	if entries := slices.Clone(s.Queue[:s.InFlight]); s.Leader == s.Self {
		s.proposeBatch(now, entries, out)
	} else {
		out.Send(s.Leader, ForwardEntries{Entries: entries})
	}
}

// ForwardEntries asks the leader to stamp entries with the time, and to replicate them. So one clock
// decides, and a follower whose clock is wrong cannot make nodes expire early.
type ForwardEntries struct{ Entries []tree.Entry }

// proposeBatch stamps a batch, and has it replicated.
func (s *Server) proposeBatch(now time.Duration, entries []tree.Entry, out *protocols.Effects) {
	s.stepReplicator(now, s.batchRequest(now, entries), out)
}

// batchRequest returns the request that replicates entries as one batch with the current time.
func (s *Server) batchRequest(now time.Duration, entries []tree.Entry) protocols.Requested {
	return protocols.Requested{Request: s.nextRequestID(), Command: tree.Batch{
		Time: s.wallMillis(now), Entries: entries, EnforceQuotas: s.Options.EnforceQuota,
	}}
}

// nextRequestID returns the next request's number. It is unique, because the replicator identifies
// requests by it.
func (s *Server) nextRequestID() uint64 {
	s.RequestCount++
	return uint64(s.Self)<<48 | s.RequestCount
}

// WallClock is the command by which a driver says how far the wall clock, counted from 1970, is
// ahead of the node's own clock. It has no reply. In the lab the two are the same.
type WallClock time.Duration

// wallMillis returns the wall-clock time, in milliseconds since 1970.
func (s *Server) wallMillis(now time.Duration) int64 {
	return (now + time.Duration(s.WallClockOffset)).Milliseconds()
}

// processOutcome passes on an operation's outcome: first to the watchers, then to the caller.
func (s *Server) processOutcome(now time.Duration, o *tree.Outcome, out *protocols.Effects) {
	s.triggerWatches(o, out)
	if id, here := s.ConnectionBySecret[o.Secret]; here && o.Secret != "" {
		s.finishConnect(id, o, out)
	} else if id, here := s.ConnectionBySession[o.Session]; here && o.Session != 0 {
		s.respondToCommitted(id, o, out)
	}
	if o.ReopenedSession != 0 { // the client was heard, by whichever server
		s.touchSessions(now, []int64{o.ReopenedSession})
	}
	if id, here := s.ConnectionBySession[o.ReopenedSession]; here && s.Connections[id].Attachment != o.Result.Attachment {
		s.closeConnection(id, ReasonSessionMoved, out)
	}
	s.noteExpiry(o, out)
	for _, session := range o.ClosedSessions {
		delete(s.Deadlines, session)
		if id, here := s.ConnectionBySession[session]; here {
			s.closeConnection(id, ReasonSessionExpired, out)
		}
	}
}

// isOutcomeOf reports whether an outcome belongs to an entry.
func isOutcomeOf(e *tree.Entry, o *tree.Outcome) bool {
	if o.Secret != "" {
		return e.Operation.Secret == o.Secret
	}
	return e.Session == o.Session && e.Attachment == o.Attachment && e.Number == o.Number && e.Session != 0
}
