package zookeeper

import (
	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper/tree"
)

// Reason says why a server ends a connection. Operators see its value in logs and as the label of
// a metric.
type Reason string

// These are the reasons for which a Server closes a connection.
const (
	// ReasonSessionClosed means that the client closed its session. It is the only normal end.
	ReasonSessionClosed Reason = "session_closed"
	// ReasonSessionExpired means that the session has expired, or never existed.
	ReasonSessionExpired Reason = "session_expired"
	// ReasonSessionMoved means that another connection has taken over the session.
	ReasonSessionMoved Reason = "session_moved"
	// ReasonSessionRefused means that there are too many sessions, that the client has too many
	// identities, that a backup is being restored, or that the tree has been exported.
	ReasonSessionRefused Reason = "session_refused"
	// ReasonAuthFailed means that the session's password or a login was wrong.
	ReasonAuthFailed Reason = "auth_failed"
	// ReasonUnimplemented means that the client requested an operation that the server lacks.
	ReasonUnimplemented Reason = "unimplemented_operation"
	// ReasonNoLeader means that the server has no leader, that none has answered it for a third of
	// the session timeout, or that a reconfig request has had no answer for the whole timeout.
	ReasonNoLeader Reason = "no_leader"
	// ReasonLeaderChanged means that the leader changed while the client was read-only or was
	// changing the members.
	ReasonLeaderChanged Reason = "leader_changed"
	// ReasonClientAhead means that the client has seen a newer zxid than this server has.
	ReasonClientAhead Reason = "client_ahead"
	// ReasonStateReplaced means that a snapshot, a backup or a very long catch-up has replaced the server's tree.
	ReasonStateReplaced Reason = "state_replaced"
	// ReasonTooManyWatches means that watches took too much memory, and this client had the most.
	ReasonTooManyWatches Reason = "too_many_watches"
	// ReasonTooManyEvents means that writes triggered more watches at once than the server can notify, and
	// this client would have missed an event.
	ReasonTooManyEvents Reason = "too_many_events"
	// ReasonTooManyRequests means that waiting requests took too much memory, and this client had the most,
	// or that too many expensive reads were due at once, and some of this client's were left.
	ReasonTooManyRequests Reason = "too_many_requests"
	// ReasonReadOnlyTimeout means that a read-only client sent nothing for its session timeout.
	ReasonReadOnlyTimeout Reason = "read_only_timeout"
	// ReasonNewPassword means that the client of a migrated session must reconnect to get a random password,
	// or that a client must reconnect with the password that ZooKeeper will expect after an export.
	ReasonNewPassword Reason = "new_password"
	// ReasonOtherOrigin means that a session's derived password has come from another address or certificate than its owner's.
	ReasonOtherOrigin Reason = "other_origin"
)

// Reasons returns all reasons for which a server may close a client's connection without the client
// having asked it to.
func Reasons() []Reason {
	return []Reason{
		ReasonSessionExpired, ReasonSessionMoved, ReasonSessionRefused, ReasonAuthFailed, ReasonUnimplemented, ReasonNoLeader,
		ReasonLeaderChanged, ReasonClientAhead, ReasonStateReplaced, ReasonTooManyWatches, ReasonReadOnlyTimeout,
		ReasonTooManyEvents, ReasonTooManyRequests, ReasonNewPassword, ReasonOtherOrigin,
	}
}

// refusalReason returns the Reason for closing a connection whose ConnectRequest failed with the
// given code.
func refusalReason(code tree.Code) Reason {
	switch code {
	case tree.SessionExpired:
		return ReasonSessionExpired
	case tree.AuthFailed:
		return ReasonAuthFailed
	}
	return ReasonSessionRefused
}

// closingReason returns the reason for closing a client's connection after its operation op has
// ended with the given result code. It returns "" if the connection stays open.
func closingReason(op tree.Op, code tree.Code) Reason {
	switch {
	case op == tree.CloseSession:
		return ReasonSessionClosed
	case op == tree.Authenticate && code == tree.AuthFailed:
		return ReasonAuthFailed
	case code == tree.Unimplemented:
		return ReasonUnimplemented
	case code == tree.SessionExpired:
		return ReasonSessionExpired
	case code == tree.SessionMoved:
		return ReasonSessionMoved
	case code == tree.Throttled && (op == SetWatches || op == SetWatches2): // Clients ignore the code, and would miss events.
		return ReasonTooManyEvents
	}
	return ""
}

// SessionExpired is the kind of the note (an event for logs and checkers) by which the leader
// reports an expired session. The note's Term field holds the session ID, and its Value the number
// of ephemeral znodes that were deleted, as an int. If that takes several steps, only the first is reported.
const SessionExpired protocols.NoteKind = "session-expired"

// noteExpiry reports a SessionExpired event for logs and checkers if the applied operation o
// expired a session. Only the leader reports it, so a server that replays its log does not report
// the session again.
func (s *Server) noteExpiry(o *tree.Outcome, out *protocols.Effects) {
	if o.Result.Op != tree.ExpireSession || o.Result.Code != tree.OK || o.Result.Attachment == 0 || s.Leader != s.Self {
		return
	}
	deleted := 0
	for _, change := range o.Changes {
		if change.Kind == tree.Deleted {
			deleted++
		}
	}
	out.Note(protocols.Note{Kind: SessionExpired, Term: uint64(o.ClosedSessions[0]), Value: deleted})
}
