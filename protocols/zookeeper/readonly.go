package zookeeper

import (
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper/tree"
)

// A server without a leader cannot tell whether its tree is up to date. In read-only mode it serves
// that tree to clients that accept stale data (ZOOKEEPER-704). The other servers know nothing of
// such a connection. A client that already has a session keeps it; any other client gets a negative
// session ID, which a server with a leader replaces with a real one.
//
// A session that owns ephemeral znodes is refused. The other servers may expire it, and a client
// that stayed connected here would never learn that it has lost its locks.
//
// Stale is not the same as older than before. A restarted server begins with its last snapshot, or with an
// empty or older disk, so it serves nothing until it has caught up with a leader. The exception is a log that
// was sealed (protocols.Sealable), which a server does whenever a tick passes without a write.

// readOnlyAfter is how long a server must be without a leader before it enters read-only mode. A
// normal election ends sooner, so clients are spared reconnecting twice: once to a read-only server
// and again after the election.
const readOnlyAfter = 2 * time.Second

// isReadOnly reports whether the server is in read-only mode, which it enters after being without a
// leader for readOnlyAfter.
func (s *Server) isReadOnly(now time.Duration) bool {
	mayServe := s.Options.ReadOnly && s.HasCaughtUp && !s.tree().LoadStatus.InProgress()
	return mayServe && s.Leader == 0 && now-s.LeaderLostAt >= max(readOnlyAfter, s.Options.Tick)
}

// sealIdleLog seals the log if the tree has not changed since the last tick. A tree that awaits
// ZooKeeper's data is not sealed, because after a restart the server may not know that it lacks any.
func (s *Server) sealIdleLog(out *protocols.Effects) {
	log, isSealable := s.Replicator.(protocols.Sealable)
	if !isSealable || !s.Options.ReadOnly || !s.HasCaughtUp || s.awaitsTakeover() {
		return
	}
	if s.TickZxid == s.tree().Zxid {
		log.SealLog(out)
	}
	s.TickZxid = s.tree().Zxid
}

// recoverSealedLog lets a server that has just started serve its tree, if that comes from a sealed log.
func (s *Server) recoverSealedLog() {
	if log, isSealable := s.Replicator.(protocols.Sealable); isSealable && log.IsSealed() {
		s.HasCaughtUp = s.Options.ReadOnly
		s.Restores = s.replica().Restores // This tree is on disk.
		s.findExposedSessions()
	}
}

// connectReadOnly handles a client's request for a session while the server has no leader and
// serves only reads. Nothing is replicated.
func (s *Server) connectReadOnly(now time.Duration, client protocols.NodeID, connect *ConnectRequest, out *protocols.Effects) {
	session, password := connect.Session, connect.Password
	if known, open := s.tree().Sessions[session]; session <= 0 {
		s.RequestCount++
		session, password = -int64(s.RequestCount), connect.Secret
	} else if !open || s.tree().Ephemerals.ClosingWork[session] > 0 { // Another server may accept the session.
		out.Send(client, CloseConnection{Secret: connect.Secret, Reason: ReasonNoLeader})
		return
	} else if known.Password != password && known.Password == tree.DerivedPassword(session) { // It may have been replaced since.
		out.Send(client, CloseConnection{Secret: connect.Secret, Reason: ReasonNoLeader})
		return
	} else if !known.Accepts(password) {
		out.Send(client, ConnectResponse{Secret: connect.Secret})
		out.Send(client, CloseConnection{Secret: connect.Secret, Reason: ReasonAuthFailed})
		return
	}
	put(&s.Connections, client, Connection{
		Session: session, Timeout: time.Duration(connect.Timeout) * time.Millisecond, LastHeard: now,
		ReadOnly: true, Identities: slices.Clone(connect.Identities),
	})
	out.Send(client, ConnectResponse{Secret: connect.Secret, Timeout: connect.Timeout, Session: session, Password: password, ReadOnly: true})
}

// processReadOnlyRequest responds to a request on a read-only connection. Writes fail with
// NotReadOnly.
func (s *Server) processReadOnlyRequest(client protocols.NodeID, c *Connection, request *Request, out *protocols.Effects) {
	result := tree.Result{Op: request.Operation.Op}
	op := request.Operation.Op
	switch {
	case op == tree.Authenticate:
		c.Identities, result.Code = tree.AddIdentities(c.Identities, request.Operation.Identities)
	case op == tree.CloseSession:
	case op == tree.Reconfigure, IsWrite(op):
		result.Code = tree.NotReadOnly
	case isServerOp(op):
		result, _ = s.processWatchRequest(client, c, request, out)
	default:
		request.Operation.Identities = c.Identities
		result = s.tree().Read(0, request.Operation)
	}
	s.Connections[client] = *c
	s.respond(client, c, request, s.tree().Zxid, result, out)
}
