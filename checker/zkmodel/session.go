package zkmodel

import (
	"cmp"
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/tree"
)

// readOnlyDelay is how long a server must be without a leader before it serves read-only clients.
const readOnlyDelay = 2 * time.Second

// handshakeOf returns the operation that decides a connection's request for a session, if the
// server has applied it. An attempt that another connection has overtaken decides nothing.
func (c *Checker) handshakeOf(s *server, conn *connection) *handshake {
	all := c.handshakes[conn.hello.Secret]
	for i := range all {
		if h := &all[i]; conn.zxid < h.zxid && h.zxid <= s.zxid && h.code != tree.SessionMoved {
			return h
		}
	}
	return nil
}

// timeoutFor returns the session timeout in milliseconds that a server grants to a connection.
func (s *server) timeoutFor(conn *connection) int32 {
	if conn.promisedTimeout != 0 {
		return conn.promisedTimeout
	}
	return max(s.node.Options.MinSessionTimeout, min(s.node.Options.MaxSessionTimeout, conn.hello.Timeout))
}

// checkConnectResponse checks a server's response to a request for a session.
func (c *Checker) checkConnectResponse(s *server, conn *connection, got zookeeper.ConnectResponse) {
	c.result.Exercised++
	hello := &conn.hello
	want := zookeeper.ConnectResponse{Secret: hello.Secret}
	var d *difference
	switch h := c.handshakeOf(s, conn); {
	case h == nil && got.ReadOnly && !c.mayServeReadOnly(s, conn):
		c.violate(i18n.New("zkmodel.not-read-only", "Server", c.name(s.id), "Client", c.name(conn.client), "Request", hello.Describe()))
		return
	case conn.session != 0 || conn.promised != 0 || conn.closeReason != "" || h == nil && !hello.NeedsLogin && !c.mayServeReadOnly(s, conn):
		c.violate(i18n.New("zkmodel.not-committed", "Server", c.name(s.id), "Client", c.name(conn.client), "Request", hello.Describe()))
		return
	case h == nil && !got.ReadOnly && hello.NeedsLogin && (got.Session != 0 || !c.mayServeReadOnly(s, conn)):
		want = c.answerUnauthenticated(s, conn, got.Session)
	case h == nil && s.zxid < c.servedZxids[s.id]:
		c.violate(i18n.New("zkmodel.read-only-older", "Server", c.name(s.id), "Client", c.name(conn.client), "Zxid", s.zxid, "Last", c.servedZxids[s.id]))
		return
	case h == nil:
		want = c.acceptReadOnly(s, conn, got.Session)
	case h.code != tree.OK:
		conn.closeReason = refusalReasons[h.code]
		d = c.handshakeDifference(s, conn, h)
	default:
		open := c.attach(conn, h)
		want.Session, want.Password, want.Timeout = open.id, open.password, open.timeout
		d = c.handshakeDifference(s, conn, h)
	}
	if d = cmp.Or(d, structDifference("", got, want)); d != nil {
		c.violateHandshake(s, conn, d)
	}
	if want.Session != 0 && conn.zxid < hello.LastZxid {
		c.violate(i18n.New("zookeeper.older-state", "Client", c.name(conn.client), "Zxid", conn.zxid, "Last", hello.LastZxid))
	}
}

// attach gives a connection the session that an operation has opened or resumed, and returns that session.
func (c *Checker) attach(conn *connection, h *handshake) *session {
	open := c.stateAt(h.zxid).session(c.history[h.zxid].opened)
	conn.attachment, conn.zxid = attachment{open.id, open.attachment}, h.zxid
	c.attached[conn.attachment] = conn
	return open
}

// violateHandshake reports that a server has handled a request for a session otherwise than the model.
func (c *Checker) violateHandshake(s *server, conn *connection, d *difference) {
	c.violate(i18n.New("zkmodel.wrong-result", "Client", c.name(conn.client), "Server", c.name(s.id), "Request", conn.hello.Describe(),
		"Zxid", s.zxid, "Field", d.field, "Got", d.got, "Want", d.want))
}

// refusalReasons gives the reason for closing a connection whose request for a session has failed.
var refusalReasons = map[tree.Code]zookeeper.Reason{
	tree.SessionExpired: zookeeper.ReasonSessionExpired, tree.AuthFailed: zookeeper.ReasonAuthFailed, tree.Throttled: zookeeper.ReasonSessionRefused,
}

// handshakeDifference compares the operation that a server has put into the log for a connection with
// what the client asked for.
func (c *Checker) handshakeDifference(s *server, conn *connection, h *handshake) *difference {
	hello := &conn.hello
	want := tree.Operation{Op: tree.CreateSession, Secret: hello.Secret, Timeout: s.timeoutFor(conn), Identities: hello.Identities}
	if hello.Session > 0 {
		want.Op, want.Session, want.Password, want.Attachment = tree.ReopenSession, hello.Session, hello.Password, h.operation.Attachment
	} else if conn.promised != 0 {
		want.Session = conn.promised
		want.Attachment = h.operation.Attachment
	}
	return structDifference("", *h.operation, want)
}

// mayServeReadOnly reports whether a server may answer a request for a session without the log.
func (c *Checker) mayServeReadOnly(s *server, conn *connection) bool {
	if !conn.hello.ReadOnly || !s.node.Options.ReadOnly || s.leader != 0 || !s.hasGoneBack && s.clock-s.leaderSince < readOnlyDelay {
		return false
	}
	id, now := conn.hello.Session, c.stateAt(s.zxid)
	return id <= 0 || now.session(id) != nil && len(now.ephemerals(id)) == 0
}

// acceptReadOnly returns the response of a read-only server to a request for a session. A client
// without a session gets a negative ID, for which the server's choice is given.
func (c *Checker) acceptReadOnly(s *server, conn *connection, chosenID int64) zookeeper.ConnectResponse {
	hello := &conn.hello
	id, password := min(chosenID, -1), hello.Secret
	if hello.Session > 0 {
		if id, password = hello.Session, hello.Password; c.stateAt(s.zxid).session(id).password != password {
			conn.closeReason = zookeeper.ReasonAuthFailed
			return zookeeper.ConnectResponse{Secret: hello.Secret}
		}
	}
	conn.session, conn.zxid, conn.readOnly = id, s.zxid, &session{identities: hello.Identities}
	return zookeeper.ConnectResponse{Secret: hello.Secret, Session: id, Password: password, Timeout: s.timeoutFor(conn), ReadOnly: true}
}

// dueCloseReason returns the reason for which a server must close a connection now, or "".
func (c *Checker) dueCloseReason(s *server, conn *connection) zookeeper.Reason {
	switch {
	case conn.closeReason != "":
		return conn.closeReason
	case s.hasRestored:
		return zookeeper.ReasonStateReplaced
	case conn.readOnly != nil && s.node.Leader != 0:
		return zookeeper.ReasonLeaderChanged
	case conn.readOnly != nil || conn.session == 0:
		return ""
	}
	switch open := c.clientAt(conn, s.zxid); {
	case open == nil:
		return zookeeper.ReasonSessionExpired
	case open.attachment != conn.number:
		return zookeeper.ReasonSessionMoved
	}
	return ""
}

// checkCloseReason checks that the reason for which a server closes a connection is true.
func (c *Checker) checkCloseReason(s *server, conn *connection, reason zookeeper.Reason) {
	isTrue := reason == c.dueCloseReason(s, conn)
	switch reason {
	case zookeeper.ReasonSessionMoved: // The session may have ended since.
		_, hasMoved := c.attached[attachment{conn.session, conn.number + 1}]
		isTrue = isTrue || hasMoved || c.dueCloseReason(s, conn) == zookeeper.ReasonSessionExpired
	case zookeeper.ReasonClientAhead:
		isTrue = conn.session == 0 && conn.hello.LastZxid > s.zxid
	case zookeeper.ReasonSessionRefused: // No session begins while a copy of another ensemble's data may yet be loaded.
		hasData := func(id protocols.NodeID) bool { return s.node.Offers[id].HasData }
		isTrue = isTrue || conn.session == 0 && slices.ContainsFunc(s.node.Servers, hasData)
	case zookeeper.ReasonLeaderChanged:
		isTrue = s.leader != s.node.Leader
	case zookeeper.ReasonReadOnlyTimeout:
		isTrue = conn.readOnly != nil && s.clock-conn.lastHeard > milliseconds(s.timeoutFor(conn))
	case zookeeper.ReasonNoLeader:
		isTrue = s.leader == 0 || s.node.Leader == 0 || s.clock-conn.openedAt > milliseconds(s.timeoutFor(conn))/3
		// The timeout of a change of the members runs from that request, which a clock that is set back
		// may date before the connection.
		isTrue = isTrue || s.hasGoneBack && conn.pendingReconfig() != nil
	}
	if !isTrue {
		c.violate(i18n.New("zkmodel.wrongly-closed", "Server", c.name(s.id), "Client", c.name(conn.client), "Reason", reason, "Zxid", s.zxid))
	}
}
