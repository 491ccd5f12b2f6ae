package zookeeper

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper/tree"
)

// Nothing is replicated for a client that has yet to log in (ConnectRequest.NeedsLogin). But
// ZooKeeper's clients log in only after they have got a session's ID and password.
//
// So the server only promises a new session, and opens it with that ID at the login. If the connection
// ends first, the session has never existed, and every server reports it as expired.
//
// A session is also reopened only at the login. But its client trusts it from the ConnectResponse on, and
// may hold locks. So the server checks the password in its own tree, has the leader restart the session's
// timeout, and answers when a later probe has confirmed that leader.

// Stage says what an unauthenticated client's connection waits for.
type Stage uint8

// These are the stages of a connection. Only that of an unauthenticated client has another one than Replicating.
const (
	Replicating     Stage = iota // The session is open, or the operation that opens it is queued.
	AwaitingVerdict              // The ConnectRequest cannot be answered yet.
	AwaitingLogin                // A session has been promised.
	KeepingPromise               // The client has logged in, and the promised session is being opened.
)

// RenewSession asks the leader to restart the timeout of a session that an unauthenticated client wants to resume.
type RenewSession struct {
	// Session is the session's ID.
	Session int64
	// Secret identifies the unauthenticated client's connection.
	Secret string
}

// SessionRenewed answers a RenewSession, unless the session is expiring.
type SessionRenewed struct {
	// Secret repeats that of the RenewSession.
	Secret string
}

// admitUnauthenticated answers an unauthenticated client's ConnectRequest if that is possible yet. It is called again at each
// tick until it is.
func (s *Server) admitUnauthenticated(now time.Duration, client protocols.NodeID, out *protocols.Effects) {
	c := s.Connections[client]
	c.Stage = AwaitingVerdict
	s.Connections[client] = c
	connect := c.ConnectRequest
	known, isOpen := s.tree().Sessions[connect.Session]
	isResuming := connect.Session > 0
	isOwner := isOpen && known.Accepts(connect.Password)
	// The session's old timeout may be shorter than that by which the tick closes this connection.
	isConfirmed := c.IsRenewed && s.LeaderConfirmedAt > c.RenewedAt && now-s.LeaderConfirmedAt <= time.Duration(known.Timeout)*time.Millisecond/3
	switch {
	case isResuming && !isOwner:
		if s.LeaderConfirmedAt > c.ConnectedAt { // Until then, this server's tree may be behind.
			s.refuseResumption(client, isOpen, out)
		}
	case s.mayHijackSession(&connect):
		s.closeConnection(client, ReasonOtherOrigin, out)
	case isResuming && !c.IsRenewed && s.Leader == s.Self:
		s.onRenewSession(now, s.Self, RenewSession{Session: connect.Session, Secret: c.Secret}, out)
	case isResuming && !c.IsRenewed && s.Leader != 0:
		out.Send(s.Leader, RenewSession{Session: connect.Session, Secret: c.Secret})
	case !isResuming, isConfirmed:
		if isResuming { // Until the login, the leader expires the session by its old timeout.
			c.ConnectRequest.Timeout = min(connect.Timeout, known.Timeout)
			c.Timeout = time.Duration(c.ConnectRequest.Timeout) * time.Millisecond
		}
		c.Stage = AwaitingLogin
		if !isResuming && s.tree().ExportStage != tree.NotExporting {
			known.Password = tree.DerivedPassword(c.promisedSession())
		}
		c.PasswordStage = s.passwordStageOf(connect.Session, known.Password)
		s.Connections[client] = c
		out.Send(client, ConnectResponse{Secret: c.Secret, Timeout: c.ConnectRequest.Timeout, Session: c.promisedSession(), Password: cmp.Or(known.Password, c.Secret)})
		s.processPending(now, client, maxStepReadWork, out) // The client need not have waited for the response.
	}
}

// refuseResumption tells an unauthenticated client that its session has expired, which may also mean that the session is
// open and the password is wrong.
func (s *Server) refuseResumption(client protocols.NodeID, isOpen bool, out *protocols.Effects) {
	reason := ReasonSessionExpired
	if isOpen {
		reason = ReasonAuthFailed
	}
	out.Send(client, ConnectResponse{Secret: s.Connections[client].Secret})
	s.closeConnection(client, reason, out)
}

// onRenewSession restarts the timeout of a session and tells the server that has asked, if this server
// leads and has not proposed the session's expiry.
func (s *Server) onRenewSession(now time.Duration, from protocols.NodeID, m RenewSession, out *protocols.Effects) {
	if _, isOpen := s.tree().Sessions[m.Session]; !isOpen || s.Leader != s.Self || s.Expiring[m.Session] {
		return
	}
	s.touchSessions(now, []int64{m.Session})
	if from == s.Self {
		s.onSessionRenewed(now, m.Secret)
	} else {
		out.Send(from, SessionRenewed{Secret: m.Secret})
	}
}

// onSessionRenewed records that the leader has renewed the session of the connection with the given secret.
func (s *Server) onSessionRenewed(now time.Duration, secret string) {
	client, isConnected := s.ConnectionBySecret[secret]
	if c := s.Connections[client]; isConnected && !c.IsRenewed {
		c.IsRenewed = true
		c.RenewedAt = now
		s.Connections[client] = c
	}
}

// promisedSession returns the ID in the ConnectResponse for an unauthenticated client.
func (c *Connection) promisedSession() int64 {
	if c.ConnectRequest.Session > 0 {
		return c.ConnectRequest.Session
	}
	return promisedID(c.Secret)
}

// promisedID returns the ID of the session whose password is secret. It has 62 random bits, and so
// differs from all other IDs.
func promisedID(secret string) int64 {
	sum := sha256.Sum256([]byte(secret))
	return int64(binary.BigEndian.Uint64(sum[:])>>2) | tree.MinPromisedID
}

// processRequestBeforeLogin handles a request on a connection whose session is only promised. An
// Authenticate with an identity is the login, and anything but that or a ping ends the connection.
func (s *Server) processRequestBeforeLogin(client protocols.NodeID, c *Connection, request Request, out *protocols.Effects) {
	op := request.Operation.Op
	switch {
	case op == tree.Authenticate && len(request.Operation.Identities) > 0:
		c.Stage = KeepingPromise
		c.Pending = append(c.Pending, c.newPendingRequest(request))
		s.Connections[client] = *c
		if id := c.ConnectRequest.Session; id > 0 {
			s.enqueuePromised(client, s.tree().Sessions[id].Attachment, out)
		} else {
			s.enqueuePromised(client, uint64(s.tree().Zxid), out)
		}
	case op == Ping:
		s.Connections[client] = *c
		out.Send(client, Response{Xid: request.Xid, Result: tree.Result{Op: op}})
	default:
		out.Send(client, Response{Xid: request.Xid, Result: tree.Result{Op: op, Code: tree.AuthRequired}})
		s.closeConnection(client, ReasonAuthFailed, out)
	}
}

// enqueuePromised queues the operation that opens or reopens the session that was promised on a
// connection. lastSeen is the session's latest connection as for enqueueConnect, or for a new session a
// zxid up to which it has not been opened.
func (s *Server) enqueuePromised(client protocols.NodeID, lastSeen uint64, out *protocols.Effects) {
	c := s.Connections[client]
	if c.ConnectRequest.Session > 0 {
		s.enqueueConnect(client, lastSeen, out)
		return
	}
	s.Queue = append(s.Queue, tree.Entry{Operation: tree.Operation{
		Op: tree.CreateSession, Secret: c.Secret, Timeout: c.ConnectRequest.Timeout, Identities: c.ConnectRequest.Identities,
		Session: promisedID(c.Secret), Attachment: lastSeen,
	}})
}

// finishPromised is finishConnect for a session that was promised. Its client has a ConnectResponse
// already, and so learns of a failure only when it connects again.
func (s *Server) finishPromised(client protocols.NodeID, r *tree.Result, out *protocols.Effects) {
	c := s.Connections[client]
	switch {
	case r.Code == tree.SessionMoved:
		s.enqueuePromised(client, r.Attachment, out)
	case r.Session != c.promisedSession(): // The operation has failed.
		s.closeConnection(client, refusalReason(r.Code), out)
	default:
		delete(s.ConnectionBySecret, c.Secret)
		if before, here := s.ConnectionBySession[r.Session]; here {
			s.closeConnection(before, ReasonSessionMoved, out)
		}
		s.attach(client, r)
	}
}
