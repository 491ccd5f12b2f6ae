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

// connection is the model of one connection between a client and a server.
type connection struct {
	client, server protocols.NodeID
	// hello is the request that opened the connection.
	hello zookeeper.ConnectRequest
	// attachment names the connection's session. It is zero until the server has accepted it.
	attachment
	// readOnly holds the client's identities if the connection is read-only, and is otherwise nil.
	readOnly *session
	// zxid is the zxid up to which the client has been shown the state. Before the server has accepted
	// the connection, it is the server's zxid when the request arrived.
	zxid int64
	// pending holds the requests that have no response yet, in order.
	pending []*request
	// closeReason is the reason for which the server must now close the connection, or "".
	closeReason zookeeper.Reason
	watchSet
	pendingLogin
	// openedAt and lastHeard are the readings of the server's clock when the first and the latest
	// message of the client arrived.
	openedAt, lastHeard time.Duration
	// isTouchDue is true if the client has sent a request since the server's last tick.
	isTouchDue bool
	// stall measures for how long the client has waited although its server had nothing to commit.
	stall stall
}

// request is a client's request that has no response yet.
type request struct {
	zookeeper.Request
	// zxid is the zxid at which the request was executed from the log, or 0.
	zxid int64
	// result is the model's result at that zxid.
	result tree.Result
	// committedZxid is the last zxid that any server had applied when the request arrived.
	committedZxid int64
	// oldestZxid is the zxid of the server that was furthest behind when a request to change the
	// members arrived. The leader decides on the request in that state or a later one.
	oldestZxid int64
	// oldestVoters is the index in committedLog.voters of the last voters but one at that time, which a
	// leader may still take to be in force.
	oldestVoters int
	// hasMetOtherChange is true if the leader has rejected the request to change the members while
	// another change may have been in progress.
	hasMetOtherChange bool
	// lastSeen is the calm time at which a request to change the members last waited at a server, or reached the leader.
	lastSeen time.Duration
}

// needsLog reports whether a request with this opcode may have to wait for the log.
func needsLog(op tree.Op) bool { return !isRead(op) && !isWatchRequest(op) && op != zookeeper.Ping }

// onRequest records a request that a server has received.
func (c *Checker) onRequest(s *server, conn *connection, m zookeeper.Request) {
	r := &request{Request: m, committedZxid: c.lastZxid(), oldestZxid: s.zxid, oldestVoters: max(0, len(c.voters)-2), lastSeen: c.calmTime}
	if m.Operation.Op == tree.Reconfigure {
		c.reconfigs = append(c.reconfigs, r)
		for i := range c.servers {
			r.oldestZxid = min(r.oldestZxid, c.servers[i].zxid)
		}
	}
	if conn.firstRequest == nil && m.Operation.Op != zookeeper.Ping {
		conn.firstRequest = r
	}
	conn.pending = append(conn.pending, r)
	c.hearFrom(s, conn)
}

// hearFrom records that a server has received a sign of life on a connection.
func (c *Checker) hearFrom(s *server, conn *connection) {
	conn.lastHeard, conn.isTouchDue = s.clock, true
	c.hear(cmp.Or(conn.session, conn.promised))
}

// clientAt returns the connection's session in the state at the given zxid, or nil if it has ended.
func (c *Checker) clientAt(conn *connection, zxid int64) *session {
	if conn.readOnly != nil {
		return conn.readOnly
	}
	return c.stateAt(zxid).session(conn.session)
}

// checkResponse checks a response: its place among the others, its zxid, the watch events before
// it, and its result.
func (c *Checker) checkResponse(s *server, conn *connection, response *zookeeper.Response) {
	at := slices.IndexFunc(conn.pending, func(r *request) bool { return r.Xid == response.Xid })
	if at < 0 || at > 0 && response.Xid != zookeeper.HeartbeatXid || conn.session == 0 || conn.closeReason != "" {
		c.violate(i18n.New("zkmodel.response-out-of-order", "Server", c.name(s.id), "Client", c.name(conn.client), "Xid", response.Xid))
		return
	}
	c.result.Exercised++
	r := conn.pending[at]
	conn.pending = slices.Delete(conn.pending, at, at+1)
	if at == 0 {
		conn.stall = stall{since: c.calmTime}
	}
	zxid := c.checkZxid(s, conn, r, response)
	if c.stopped {
		return
	}
	c.checkEventsSent(s, conn, zxid)
	op, want := r.Operation.Op, r.result
	if r.zxid == 0 {
		want = c.localResult(s, conn, r, zxid, &response.Result)
		c.reconfigs = slices.DeleteFunc(c.reconfigs, func(other *request) bool { return other == r })
	}
	if d := resultDifference(&response.Result, &want); d != nil {
		c.violateResult(conn, r, zxid, d)
	}
	if len(conn.restoreEvents) > 0 {
		c.violateExtraEvent(s, conn, conn.restoreEvents[0], zxid)
	}
	conn.watchAfterRead(&r.Request, want.Code)
	switch {
	case op == tree.CloseSession:
		conn.closeReason = zookeeper.ReasonSessionClosed
	case want.Code == tree.AuthFailed:
		conn.closeReason = zookeeper.ReasonAuthFailed
	case want.Code == tree.Unimplemented:
		conn.closeReason = zookeeper.ReasonUnimplemented
	}
}

// violateResult reports a difference between the response to a request and the model's result.
func (c *Checker) violateResult(conn *connection, r *request, zxid int64, d *difference) {
	c.violate(i18n.New("zkmodel.wrong-result", "Client", c.name(conn.client), "Server", c.name(conn.server), "Request", describeRequest(&r.Request),
		"Zxid", zxid, "Field", d.field, "Got", d.got, "Want", d.want))
}

// checkZxid checks the zxid of a response, and returns the zxid of the state that the response must
// show. That is the zxid in the log if the request is there, and otherwise any zxid from the last one
// that the client has seen to the server's own.
func (c *Checker) checkZxid(s *server, conn *connection, r *request, response *zookeeper.Response) int64 {
	zxid := r.zxid
	if zxid == 0 {
		zxid = min(s.zxid, response.Zxid)
		if response.Zxid <= 0 {
			zxid = s.zxid
		}
	}
	shown := zxid
	if r.Operation.Op == tree.Authenticate { // ZooKeeper has no zxid for these two cases.
		shown = 0
	} else if response.Result.Code == tree.Unimplemented {
		shown = -1
	}
	switch {
	case response.Zxid != shown:
		c.violateResult(conn, r, zxid, differ("Zxid", response.Zxid, shown))
	case zxid < conn.zxid:
		c.violate(i18n.New("zookeeper.older-state", "Client", c.name(conn.client), "Zxid", zxid, "Last", conn.zxid))
	}
	return zxid
}

// localResult returns the model's result for a request that a server has answered without the log,
// in the state at the given zxid. got is the server's result.
func (c *Checker) localResult(s *server, conn *connection, r *request, zxid int64, got *tree.Result) tree.Result {
	o := &r.Operation
	result := tree.Result{Op: o.Op}
	switch client := c.clientAt(conn, zxid); {
	case client == nil:
		result.Code = tree.SessionExpired
	case o.Op == zookeeper.Ping:
	case isRead(o.Op):
		result = c.stateAt(zxid).read(client, o)
	case isWatchRequest(o.Op):
		result.Code = c.executeWatchRequest(s, conn, &r.Request, zxid)
	case conn.readOnly != nil && o.Op == tree.Authenticate:
		client.identities, result.Code = logIn(client.identities, o.Identities)
	case conn.readOnly != nil && o.Op == tree.CloseSession:
	case conn.readOnly != nil:
		result.Code = tree.NotReadOnly
	case o.Op == tree.Reconfigure:
		result.Code = c.reconfigRefusal(s, conn, r, got.Code)
	default: // A large write that changes nothing needs no log, but it must see all writes that came before it.
		var changesNothing bool
		result, changesNothing = c.tryWrite(client, o, zxid, got)
		if !changesNothing || zxid < r.committedZxid || o.Size() <= zookeeper.MaxSmallRequestBytes {
			c.violate(i18n.New("zkmodel.not-committed", "Server", c.name(s.id), "Client", c.name(conn.client), "Request", describeRequest(&r.Request)))
		}
	}
	return result
}

// checkNothingOwed checks, at the end of a server's step, that the server has sent everything on a
// connection that it can: responses, watch events, and the end of the connection.
func (c *Checker) checkNothingOwed(s *server, conn *connection) {
	if reason := c.dueCloseReason(s, conn); reason != "" {
		c.violate(i18n.New("zkmodel.not-closed", "Server", c.name(s.id), "Client", c.name(conn.client), "Reason", reason))
	}
	if conn.session == 0 {
		if c.handshakeOf(s, conn) != nil {
			c.violateUnanswered(s, conn, conn.hello.Describe())
		}
		if conn.promised != 0 && len(conn.pending) > 0 && (conn.pending[0] != conn.firstRequest || !conn.hasLoggedIn()) {
			c.violateUnanswered(s, conn, describeRequest(&conn.pending[0].Request))
		}
		return
	}
	c.checkEventsSent(s, conn, s.zxid)
	if len(conn.pending) == 0 {
		return
	}
	first := conn.pending[0]
	mayWait := conn.readOnly == nil && slices.ContainsFunc(conn.pending, func(r *request) bool { return needsLog(r.Operation.Op) })
	if !mayWait || first.zxid != 0 && first.zxid <= s.zxid {
		c.violateUnanswered(s, conn, describeRequest(&first.Request))
	}
}

// violateUnanswered reports that a server has not answered a request although it could have.
func (c *Checker) violateUnanswered(s *server, conn *connection, request string) {
	c.violate(i18n.New("zkmodel.unanswered", "Server", c.name(s.id), "Client", c.name(conn.client), "Request", request, "Zxid", s.zxid))
}
