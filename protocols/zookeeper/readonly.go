package zookeeper

import (
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper/tree"
)

// A server without a leader cannot tell whether its tree is the newest, but it has one.
// Clients that opt in accept that tree until there is a leader: some view of a
// configuration is better than none (ZOOKEEPER-704). Only this server knows of such a
// connection. A client with an earlier session keeps it; the others get one with a negative
// number, which a server with a leader replaces with a real one.
//
// A session that owns ephemeral nodes is turned away. The other servers may let it expire, and a
// client that stayed connected here would never learn that it has lost its locks.

// readOnlyAfter is how long a server goes without a leader before it serves read-only
// clients. An election takes less, so it moves no client twice.
const readOnlyAfter = 2 * time.Second

// isReadOnly reports whether the server serves only read-only clients.
func (s *Server) isReadOnly(now time.Duration) bool {
	return s.Options.ReadOnly && s.Leader == 0 && now-s.LeaderLostAt >= max(readOnlyAfter, s.Options.Tick)
}

// connectReadOnly begins a read-only connection.
func (s *Server) connectReadOnly(now time.Duration, id protocols.NodeID, hello *ConnectRequest, out *protocols.Effects) {
	session, password := hello.Session, hello.Password
	if known, open := s.tree().Sessions[session]; session <= 0 {
		s.RequestCount++
		session, password = -int64(s.RequestCount), hello.Secret
	} else if !open || len(s.ephemerals(session)) > 0 { // another server may take it
		out.Send(id, CloseConnection{Secret: hello.Secret, Reason: ReasonNoLeader})
		return
	} else if known.Password != password {
		out.Send(id, ConnectResponse{Secret: hello.Secret})
		out.Send(id, CloseConnection{Secret: hello.Secret, Reason: ReasonAuthFailed})
		return
	}
	put(&s.Connections, id, Connection{
		Session: session, Timeout: time.Duration(hello.Timeout) * time.Millisecond, LastHeard: now,
		ReadOnly: true, Identities: slices.Clone(hello.Identities),
	})
	out.Send(id, ConnectResponse{Secret: hello.Secret, Timeout: hello.Timeout, Session: session, Password: password, ReadOnly: true})
}

// processReadOnlyRequest answers a call on a read-only connection.
func (s *Server) processReadOnlyRequest(id protocols.NodeID, c *Connection, call *Request, out *protocols.Effects) {
	result := tree.Result{Op: call.Operation.Op}
	switch op := call.Operation.Op; {
	case op == tree.Authenticate:
		c.Identities, result.Code = tree.AddIdentities(c.Identities, call.Operation.Identities)
	case op == tree.CloseSession:
	case op == tree.Reconfigure, IsWrite(op):
		result.Code = tree.NotReadOnly
	case isServerOp(op):
		result = s.processWatchRequest(id, c, call, out)
	default:
		call.Operation.Identities = c.Identities
		result = s.tree().Read(0, call.Operation)
	}
	s.Connections[id] = *c
	s.respond(id, c, call, s.tree().Zxid, result, out)
}
