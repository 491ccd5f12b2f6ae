package zkmodel

import (
	"cmp"
	"slices"

	"quorumlab/protocols/i18n"
	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/tree"
)

// An unauthenticated client has yet to log in. It is only promised a session, and gets nothing but
// responses to pings. A server in read-only mode treats it like any other client, and leaves the login to the code
// that serves sockets.

// pendingLogin is the part of a connection that matters only if its client has begun as an unauthenticated client.
type pendingLogin struct {
	// committedZxid is the last zxid that was committed when the request for a session arrived.
	committedZxid int64
	// isRenewed is true if a leader has told the server that it has restarted the session's timeout.
	isRenewed bool
	// promised is the ID of the session that the server has promised, or 0.
	promised int64
	// promisedTimeout is the timeout in milliseconds that the server has promised for a resumed session, or 0.
	promisedTimeout int32
	// firstRequest is the client's first request that is not a ping, or nil.
	firstRequest *request
}

// hasLoggedIn reports whether the client has begun with a successful login.
func (s *pendingLogin) hasLoggedIn() bool {
	return s.firstRequest != nil && s.firstRequest.Operation.Op == tree.Authenticate && len(s.firstRequest.Operation.Identities) > 0
}

// isOnlyPromised reports whether the connection has been promised a session, and does not have it yet.
func (conn *connection) isOnlyPromised() bool { return conn.promised != 0 && conn.session == 0 }

// isOwnerAt reports whether a client has presented the password of a session that is open at the given zxid.
func (c *Checker) isOwnerAt(conn *connection, zxid int64) bool {
	open := c.stateAt(zxid).session(conn.hello.Session)
	return open != nil && open.password == conn.hello.Password
}

// onUnauthenticatedConnect records an unauthenticated client's request for a session.
func (c *Checker) onUnauthenticatedConnect(conn *connection) {
	conn.pendingLogin = pendingLogin{committedZxid: c.lastZxid()}
	c.unauthenticated[conn.hello.Secret] = conn
	if c.isOwnerAt(conn, c.lastZxid()) {
		c.hear(conn.hello.Session)
	}
}

// onSessionRenewed records that a leader has restarted the timeout of the session that an unauthenticated client resumes.
func (c *Checker) onSessionRenewed(leader *server, m zookeeper.SessionRenewed) {
	conn := c.unauthenticated[m.Secret]
	conn.isRenewed = true
	leader.renewed[conn.hello.Session] = leader.clock
}

// answerUnauthenticated returns the response that a server may give to an unauthenticated client without the log. A new session
// must have an ID that none has had, for which the server's choice is given.
func (c *Checker) answerUnauthenticated(s *server, conn *connection, chosenID int64) zookeeper.ConnectResponse {
	hello := &conn.hello
	want := zookeeper.ConnectResponse{Secret: hello.Secret, Timeout: s.timeoutFor(conn), Session: chosenID, Password: hello.Secret}
	if hello.Session > 0 {
		zxid := max(s.zxid, conn.committedZxid)
		if s.hasGoneBack { // The server cannot tell which of its probes are recent.
			zxid = s.zxid
		}
		if !c.isOwnerAt(conn, zxid) {
			conn.closeReason = zookeeper.ReasonSessionExpired
			if c.stateAt(s.zxid).session(hello.Session) != nil {
				conn.closeReason = zookeeper.ReasonAuthFailed
			}
			return zookeeper.ConnectResponse{Secret: hello.Secret}
		}
		if open := c.stateAt(s.zxid).session(hello.Session); open != nil { // The leader knows no longer timeout yet.
			want.Timeout = min(want.Timeout, open.timeout)
			conn.promisedTimeout = want.Timeout
		}
		want.Session = hello.Session
		want.Password = hello.Password
		c.checkRenewal(s, conn)
	} else if _, isTaken := c.promises[chosenID]; isTaken || chosenID <= c.lastZxid() {
		c.violate(i18n.New("zkmodel.session-reused", "Session", chosenID, "Zxid", s.zxid))
	} else {
		c.promises[chosenID] = false
	}
	conn.promised = want.Session
	return want
}

// checkRenewal checks that a leader has restarted the timeout of a session before an unauthenticated client may trust it.
func (c *Checker) checkRenewal(s *server, conn *connection) {
	id := conn.hello.Session
	switch {
	case conn.isRenewed, s.hasGoneBack, s.leaderSince >= conn.openedAt: // The server may have led in between.
	case s.isLeader():
		if since, isKnown := s.renewed[id]; !isKnown || since < conn.openedAt {
			s.renewed[id] = conn.openedAt
		}
	default:
		c.violate(i18n.New("zkmodel.not-touched", "Server", c.name(s.id), "Client", c.name(conn.client)))
	}
}

// checkResponseBeforeLogin checks that a response on a connection whose session is only promised shows nothing,
// not even a zxid.
func (c *Checker) checkResponseBeforeLogin(s *server, conn *connection, got *zookeeper.Response) {
	if len(conn.pending) == 0 || conn.closeReason != "" || conn.pending[0] == conn.firstRequest && conn.hasLoggedIn() {
		c.violate(i18n.New("zkmodel.response-out-of-order", "Server", c.name(s.id), "Client", c.name(conn.client), "Xid", got.Xid))
		return
	}
	c.result.Exercised++
	r := conn.pending[0]
	conn.pending = slices.Delete(conn.pending, 0, 1)
	want := tree.Result{Op: r.Operation.Op}
	if want.Op != zookeeper.Ping {
		want.Code = tree.AuthRequired
		conn.closeReason = zookeeper.ReasonAuthFailed
	}
	if d := cmp.Or(differ("Xid", got.Xid, r.Xid), differ("Zxid", got.Zxid, 0), resultDifference(&got.Result, &want)); d != nil {
		c.violateResult(conn, r, s.zxid, d)
	}
}

// checkLoginPrecedes checks that a committed operation that opens or resumes a session is not for an unauthenticated client
// who has yet to log in.
func (c *Checker) checkLoginPrecedes(o *tree.Operation, zxid int64) {
	conn := c.unauthenticated[o.Secret]
	if conn != nil && (conn.promised == 0 || !conn.hasLoggedIn()) {
		c.violate(i18n.New("zkmodel.before-login", "Client", c.name(conn.client), "Request", describeOperation(o), "Zxid", zxid))
	}
}

// openPromisedSession is like openSession for an operation that names a promised ID. The service may take any
// such operation for an old copy, upon which its server must try again. But it opens no session twice.
func (c *Checker) openPromisedSession(t *transaction, o *tree.Operation, b *bill) (int64, tree.Code) {
	switch {
	case t.session(o.Session) != nil:
		return 0, tree.Throttled
	case b.outcome(t.zxid).Result.Code == tree.SessionMoved:
		return 0, tree.SessionMoved
	case c.promises[o.Session]:
		c.violate(i18n.New("zkmodel.session-reused", "Session", o.Session, "Zxid", t.zxid))
	}
	opened, code := t.openSession(o, o.Session)
	c.promises[o.Session] = code == tree.OK
	return opened, code
}

// keepPromises gives a server's connections the promised sessions that it has just opened or resumed. Their
// clients get no second response, so a failure only ends the connection.
func (c *Checker) keepPromises(s *server) {
	for _, conn := range s.connections {
		if !conn.isOnlyPromised() || conn.closeReason != "" || s.hasRestored {
			continue
		}
		h := c.handshakeOf(s, conn)
		if h == nil {
			continue
		}
		if d := c.handshakeDifference(s, conn, h); d != nil {
			c.violateHandshake(s, conn, d)
		}
		if c.history[h.zxid].opened == conn.promised {
			c.attach(conn, h)
		} else {
			conn.closeReason = cmp.Or(refusalReasons[h.code], zookeeper.ReasonSessionRefused)
		}
	}
}
