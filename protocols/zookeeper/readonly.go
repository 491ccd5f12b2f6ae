package zookeeper

import (
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper/tree"
)

// A server that has no leader cannot tell whether its tree is the newest, but it has one. Clients
// that say so are content with that, until there is a leader: a look at a configuration is better
// than none (ZOOKEEPER-704). Such a connection is known to this server only. Whoever comes with a
// session of before keeps it; the others get one with a negative number, in whose place a server
// with a leader opens a real one.

// readOnlyAfter is how long the leader is missed until a server serves those who only read. An
// election takes less, and moves no client twice.
const readOnlyAfter = 2 * time.Second

// readOnly tells whether the server serves only those who only read.
func (s *Server) readOnly(now time.Duration) bool {
	return s.Options.ReadOnly && s.LedBy == 0 && now-s.LostAt >= max(readOnlyAfter, s.Options.Tick)
}

// greetReader begins a connection that only reads.
func (s *Server) greetReader(now time.Duration, id protocols.NodeID, hello *Hello, out *protocols.Effects) {
	session, password := hello.Session, hello.Password
	if known, open := s.tree().Sessions[session]; session <= 0 {
		s.Asked++
		session, password = -int64(s.Asked), hello.Secret
	} else if !open { // elsewhere it may be known
		out.Send(id, Bye{Secret: hello.Secret})
		return
	} else if known.Password != password {
		out.Send(id, Welcome{Secret: hello.Secret})
		out.Send(id, Bye{Secret: hello.Secret})
		return
	}
	put(&s.Connections, id, Connection{
		Session: session, Timeout: time.Duration(hello.Timeout) * time.Millisecond, Heard: now,
		ReadOnly: true, Identities: slices.Clone(hello.Identities),
	})
	out.Send(id, Welcome{Secret: hello.Secret, Timeout: hello.Timeout, Session: session, Password: password, ReadOnly: true})
}

// callReader answers a call on a connection that only reads.
func (s *Server) callReader(id protocols.NodeID, c *Connection, call *Call, out *protocols.Effects) {
	result := tree.Result{Op: call.Operation.Op}
	switch op := call.Operation.Op; {
	case op == tree.Authenticate:
		c.Identities, result.Code = tree.Authenticated(c.Identities, call.Operation.Identities)
	case op == tree.CloseSession:
	case op == tree.Reconfigure, writes(op):
		result.Code = tree.NotReadOnly
	case onWatches(op):
		result = s.watching(id, c, call, out)
	default:
		call.Operation.Identities = c.Identities
		result = s.tree().Read(0, call.Operation)
	}
	s.Connections[id] = *c
	s.answer(id, c, call, s.tree().Zxid, result, out)
}

// dismissReaders lets those go who only read, for there is a leader: they come back to all that
// there is.
func (s *Server) dismissReaders(out *protocols.Effects) {
	for _, id := range sorted(s.Connections) {
		if s.Connections[id].ReadOnly {
			s.hangUp(id, out)
		}
	}
}
