package zookeeper

import (
	"cmp"
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/internal/ordered"
	"quorumlab/protocols/internal/queue"
	"quorumlab/protocols/zookeeper/tree"
)

// This file is the request processor. A client's requests are executed and answered in the order in
// which they were sent. A read is served from the server's own tree as soon as its connection has
// nothing in flight. If a write arrives behind a waiting read, both go through the log, because a
// read executed afterwards would see the client's later write. Requests about watches cannot go
// through the log, and listings are too expensive to compute on every server, so writes wait behind
// these two kinds. They also wait behind large requests that change nothing (refusal.go).

// isClientMessage reports whether a message is one of those that clients send.
func isClientMessage(message protocols.Message) bool {
	switch message.(type) {
	case ConnectRequest, CloseConnection, Backlogged, Request, protocols.UnknownMessage:
		return true
	}
	return false
}

// onClientMessage handles a message from a client.
func (s *Server) onClientMessage(now time.Duration, from protocols.NodeID, message protocols.Message, out *protocols.Effects) {
	switch m := message.(type) {
	case ConnectRequest:
		s.onConnectRequest(now, from, m, out)
	case CloseConnection:
		s.removeConnection(from)
	case Backlogged:
		if c, connected := s.Connections[from]; connected {
			c.LastHeard = now
			s.Connections[from] = c
		}
	case Request:
		if c, connected := s.Connections[from]; connected {
			c.LastHeard = now
			s.confirmPassword(now, &c, message)
			s.processRequest(now, from, &c, c.newPendingRequest(message), out)
		}
	}
}

// onConnectRequest opens a connection and queues the operation that creates or reopens its session.
// It refuses the client if there is no leader, or if the client has seen a newer zxid than this
// server.
func (s *Server) onConnectRequest(now time.Duration, client protocols.NodeID, connect ConnectRequest, out *protocols.Effects) {
	s.removeConnection(client)
	connect.Timeout = min(max(connect.Timeout, s.Options.MinSessionTimeout), s.Options.MaxSessionTimeout)
	reads := connect.ReadOnly && s.isReadOnly(now)
	switch {
	case s.Leader == 0 && !reads:
		out.Send(client, CloseConnection{Secret: connect.Secret, Reason: ReasonNoLeader})
		return
	case s.awaitsTakeover(), s.tree().IsFrozen():
		out.Send(client, CloseConnection{Secret: connect.Secret, Reason: ReasonSessionRefused})
		return
	case s.Watches.isSweeping(client): // The client gets another ID when it tries again.
		out.Send(client, CloseConnection{Secret: connect.Secret, Reason: ReasonTooManyWatches})
		return
	case connect.LastZxid > s.tree().Zxid:
		out.Send(client, CloseConnection{Secret: connect.Secret, Reason: ReasonClientAhead})
		return
	case reads:
		s.connectReadOnly(now, client, &connect, out)
		return
	}
	put(&s.ConnectionBySecret, connect.Secret, client)
	timeout := time.Duration(connect.Timeout) * time.Millisecond
	put(&s.Connections, client, Connection{Secret: connect.Secret, ConnectRequest: connect, Timeout: timeout, ConnectedAt: now, LastHeard: now})
	if connect.NeedsLogin {
		s.admitUnauthenticated(now, client, out)
		return
	}
	s.enqueueConnect(client, s.tree().Sessions[connect.Session].Attachment, out)
}

// enqueueConnect handles a client's request to create or reopen a session, by queuing the
// corresponding operation for replication. When a session is reopened, lastConnection is the
// sequence number of the session's latest connection that this server knows of. The operation fails
// if the session has a newer connection by the time the operation is applied.
func (s *Server) enqueueConnect(client protocols.NodeID, lastConnection uint64, out *protocols.Effects) {
	connect := s.Connections[client].ConnectRequest
	if s.mayHijackSession(&connect) { // If this tree is behind, the operation fails, and is checked again.
		s.closeConnection(client, ReasonOtherOrigin, out)
		return
	}
	operation := tree.Operation{
		Op: tree.CreateSession, Secret: connect.Secret, Timeout: connect.Timeout, Identities: connect.Identities,
	}
	if connect.Session > 0 {
		operation.Op = tree.ReopenSession
		operation.Session = connect.Session
		operation.Password = connect.Password
		operation.Attachment = lastConnection
	}
	s.Queue = append(s.Queue, tree.Entry{Operation: operation})
}

// finishConnect answers a client's request for a session, once the replicated operation that
// creates or reopens the session has been applied. outcome holds that operation's result. If
// another connection has taken over the session in the meantime, finishConnect queues the operation
// again instead.
func (s *Server) finishConnect(client protocols.NodeID, outcome *tree.Outcome, out *protocols.Effects) {
	c := s.Connections[client]
	r := &outcome.Result
	if c.Stage == KeepingPromise {
		s.finishPromised(client, r, out)
		return
	}
	if r.Code == tree.SessionMoved { // Another connection came first, or this server's tree was behind.
		s.enqueueConnect(client, r.Attachment, out)
		return
	}
	delete(s.ConnectionBySecret, outcome.Secret)
	if r.Code != tree.OK {
		out.Send(client, ConnectResponse{Secret: outcome.Secret})
		s.closeConnection(client, refusalReason(r.Code), out)
		return
	}
	if before, here := s.ConnectionBySession[r.Session]; here {
		s.closeConnection(before, ReasonSessionMoved, out)
	}
	out.Send(client, ConnectResponse{Secret: outcome.Secret, Timeout: r.Timeout, Session: r.Session, Password: r.Password})
	s.attach(client, r)
}

// attach gives a connection the session that an operation with the result r has opened or reopened.
func (s *Server) attach(client protocols.NodeID, r *tree.Result) {
	c := s.Connections[client]
	s.Connections[client] = Connection{
		Session: r.Session, Attachment: r.Attachment, Timeout: c.Timeout, ConnectedAt: c.ConnectedAt, LastHeard: c.LastHeard, Pending: c.Pending,
		Identities: c.ConnectRequest.Identities, PasswordStage: cmp.Or(c.PasswordStage, s.passwordStageOf(r.Session, r.Password)),
	}
	put(&s.ConnectionBySession, r.Session, client)
}

// processRequest handles a client's Request: it queues a write for replication, answers a read from
// the local tree, or makes the request wait for earlier ones. It returns the work that it has done on the tree.
func (s *Server) processRequest(now time.Duration, client protocols.NodeID, c *Connection, w PendingRequest, out *protocols.Effects) tree.Work {
	request := w.Request.(Request)
	switch {
	case c.ReadOnly:
		s.processReadOnlyRequest(client, c, &request, out)
		return 0
	case c.Stage == AwaitingLogin:
		s.processRequestBeforeLogin(client, c, request, out)
		return 0
	case c.Session == 0, slices.ContainsFunc(c.Pending, PendingRequest.holdsBackWrites):
		c.Pending = append(c.Pending, w)
	case IsWrite(w.Op):
		return s.processWrite(client, c, w, out)
	case len(c.Pending) > 0:
		c.Pending = append(c.Pending, w)
	case w.Op == tree.Reconfigure:
		s.onReconfigRequest(now, client, c, &request, out)
		return 0
	default:
		s.Connections[client] = *c
		return s.respondLocally(client, c, &request, out)
	}
	s.Connections[client] = *c
	return 0
}

// IsWrite reports whether a request with this opcode is queued for the replicated log. It is false
// for reads, pings, watch requests and reconfig requests.
func IsWrite(op tree.Op) bool { return !isServerOp(op) && op.IsWrite() }

// maxCheapListBytes is the size in bytes above which a response that lists a znode's children
// counts as expensive, and may be delayed in favor of other clients' requests.
const maxCheapListBytes = 32 << 10

// Checking an ACL takes the product of its entries and the client's identities. With more than
// maxCheapACLEntries, that may exceed maxCheapReadWork.
const (
	maxCheapACLEntries           = 32
	maxCheapReadWork   tree.Work = 200_000
)

// IsExpensive reports whether a read may take much time or have a large response. The code that
// serves client sockets delays such requests in favor of other clients' requests.
func (s *Server) IsExpensive(op tree.Op, path string) bool {
	hasLongACL := func() bool { return s.HasSeenSlowRead && s.tree().ACLLength(path) > maxCheapACLEntries }
	switch op {
	case tree.GetChildren, tree.GetChildrenStat:
		return hasLongACL() || s.tree().ListExceeds(path, maxCheapListBytes)
	case tree.Exists, tree.GetData:
		return hasLongACL()
	}
	return op.IsListing()
}

// enqueue queues a client's request for replication. It gives the request the connection's next
// sequence number, by which the replicated state machine detects duplicates and gaps.
func (s *Server) enqueue(c *Connection, request *PendingRequest) {
	protocols.Assert(c.Session != 0, "a client's request is replicated only within a session")
	c.Number++
	request.Number = c.Number
	operation := request.Request.(Request).Operation
	if request.IsWithheld {
		operation = tree.Operation{Op: tree.Sync}
	}
	s.Queue = append(s.Queue, tree.Entry{Session: c.Session, Attachment: c.Attachment, Number: request.Number, Operation: operation})
}

// respondToCommitted sends client the result of a committed operation, given in outcome, if that
// operation is the client's oldest unanswered request.
func (s *Server) respondToCommitted(client protocols.NodeID, outcome *tree.Outcome, out *protocols.Effects) {
	c := s.Connections[client]
	if c.Attachment != outcome.Attachment || len(c.Pending) == 0 || c.Pending[0].Number != outcome.Number {
		return
	}
	protocols.Assert(c.Session == outcome.Session, "a result goes only to its own session")
	protocols.Assert(outcome.Zxid <= s.tree().Zxid, "a client sees no zxid that its server has not applied")
	if c.Pending[0].IsWithheld { // processPending tries it again, once all watch events have been sent.
		c.Pending[0].Number = 0
		return
	}
	request := c.popPending()
	c.Number = max(c.Number, outcome.Number)
	if request.Operation.Op == tree.Authenticate && outcome.Result.Code == tree.OK {
		c.Identities, _ = tree.AddIdentities(c.Identities, request.Operation.Identities)
	}
	s.Connections[client] = c
	s.respondWith(client, &c, &request, outcome, out)
}

// respondWith is like respond, for a request that has been executed or tried as a write.
func (s *Server) respondWith(client protocols.NodeID, c *Connection, request *Request, outcome *tree.Outcome, out *protocols.Effects) {
	if outcome.ExceedsTreeQuota {
		s.countQuotaRefusal(c.Session)
	}
	s.respond(client, c, request, outcome.Zxid, outcome.Result, out)
}

// popPending removes and returns the connection's oldest pending request.
func (c *Connection) popPending() Request {
	request := c.Pending[0].Request.(Request)
	c.Pending = queue.DropFirst(c.Pending)
	return request
}

// maxStepReadWork limits the reads that have waited behind writes, and are all due in the step that applies
// those. It allows about 60,000 ordinary ones. Beyond it, each connection still gets minConnectionReadWork, which
// is about 50. The code that serves sockets limits only the number of reads.
const (
	maxStepReadWork       tree.Work = 100_000_000
	maxTickReadWork                 = maxStepReadWork / 4
	minConnectionReadWork tree.Work = 100_000
)

// processPending handles the queued requests of a client, provided that none of the client's
// earlier requests is still being replicated. The caller must first send the watch events for newly
// applied changes, so that the client is notified of a change before it can read the changed data.
// It returns the work of the reads. Once that exceeds limit, it leaves the other requests to the next tick.
// If limit is not positive, it executes no expensive read at all.
func (s *Server) processPending(now time.Duration, client protocols.NodeID, limit tree.Work, out *protocols.Effects) (work tree.Work) {
	c, connected := s.Connections[client]
	if !connected || len(c.Pending) == 0 || c.Pending[0].Number != 0 {
		return 0
	}
	waiting := c.Pending
	c.Pending = nil
	s.Connections[client] = c
	for i, w := range waiting {
		c, connected := s.Connections[client]
		if !connected {
			break
		}
		if work > max(limit, minConnectionReadWork) || limit <= 0 && s.IsExpensive(w.Op, w.Request.(Request).Operation.Path) {
			c.Pending = append(c.Pending, waiting[i:]...)
			s.Connections[client] = c
			put(&s.HasDueReads, client, true)
			break
		}
		work += s.processRequest(now, client, &c, w, out)
	}
	return work
}

// processDueReads continues with the requests that processPending has left. The connections share the work
// of a tick. If that does not reach for one read of each, the next tick begins where this one has run out.
func (s *Server) processDueReads(now time.Duration, out *protocols.Effects) {
	clients := ordered.Keys(s.HasDueReads)
	s.HasDueReads = nil
	first, _ := slices.BinarySearch(clients, s.NextDueReader)
	s.NextDueReader = 0
	left := maxTickReadWork
	for _, client := range slices.Concat(clients[first:], clients[:first]) {
		if left <= 0 && s.NextDueReader == 0 {
			s.NextDueReader = client
		}
		share := maxTickReadWork / tree.Work(len(clients))
		left -= s.processPending(now, client, min(share, left), out)
	}
}

// respondToHeartbeats answers a client's pings that are queued behind its other requests, ahead of
// their turn. Otherwise a slow commit could make the client give up on a healthy server. The server
// calls this only once per tick, so pings are still answered in order if commits are fast.
func (s *Server) respondToHeartbeats(client protocols.NodeID, c *Connection, out *protocols.Effects) {
	isHeartbeat := func(w PendingRequest) bool {
		return w.Op == Ping && w.Number == 0 && w.Request.(Request).Xid == HeartbeatXid
	}
	if !slices.ContainsFunc(c.Pending, isHeartbeat) {
		return
	}
	for _, w := range c.Pending {
		if isHeartbeat(w) {
			s.respondLocally(client, c, new(w.Request.(Request)), out)
		}
	}
	c.Pending = slices.DeleteFunc(c.Pending, isHeartbeat)
	s.Connections[client] = *c
}

// respondLocally executes a read or a watch request on this server, without the log, and responds
// to it. It returns the work of a read.
func (s *Server) respondLocally(client protocols.NodeID, c *Connection, request *Request, out *protocols.Effects) (work tree.Work) {
	protocols.Assert(!IsWrite(request.Operation.Op), "a write is answered only after it is committed")
	protocols.Assert(len(c.Pending) == 0 || request.Operation.Op == Ping, "only a ping overtakes a client's earlier requests")
	var result tree.Result
	if isServerOp(request.Operation.Op) {
		result, work = s.processWatchRequest(client, c, request, out)
	} else {
		result, work = s.tree().MeasureRead(c.Session, request.Operation)
		if work > maxCheapReadWork && !s.HasSeenSlowRead {
			s.HasSeenSlowRead = s.tree().ACLLength(request.Operation.Path) > maxCheapACLEntries
		}
	}
	s.respond(client, c, request, s.tree().Zxid, result, out)
	return work
}

// respond sends the response to a request and sets the watch that the request asked for. It closes
// the connection if the result requires that.
func (s *Server) respond(client protocols.NodeID, c *Connection, request *Request, zxid int64, result tree.Result, out *protocols.Effects) {
	if kind := request.watchKind(result.Code); kind != 0 {
		s.Watches.add(client, request.Operation.Path, kind)
	}
	switch { // ZooKeeper sends these zxids, because neither case touches the tree.
	case request.Operation.Op == tree.Authenticate:
		zxid = 0
	case result.Code == tree.Unimplemented:
		zxid = -1
	}
	out.Send(client, Response{Xid: request.Xid, Zxid: zxid, Result: result})
	if reason := closingReason(request.Operation.Op, result.Code); reason != "" {
		s.closeConnection(client, reason, out)
	}
}

// closeConnection tells a client why its connection ends, and removes the connection.
func (s *Server) closeConnection(client protocols.NodeID, reason Reason, out *protocols.Effects) {
	if c, connected := s.Connections[client]; connected {
		out.Send(client, CloseConnection{Secret: c.Secret, Reason: reason})
		s.removeConnection(client)
	}
}

// closeConnections closes every connection for which shouldClose returns true, and tells its client
// the reason. The clients then reconnect, to this server or another.
func (s *Server) closeConnections(shouldClose func(Connection) bool, reason Reason, out *protocols.Effects) {
	for _, id := range ordered.Keys(s.Connections) {
		if shouldClose(s.Connections[id]) {
			s.closeConnection(id, reason, out)
		}
	}
}

// removeConnection forgets a connection and its watches. Operations that were queued for the
// connection may still take effect.
func (s *Server) removeConnection(client protocols.NodeID) {
	c, connected := s.Connections[client]
	if !connected {
		return
	}
	delete(s.Connections, client)
	delete(s.HasDueReads, client)
	delete(s.ConnectionBySecret, c.Secret)
	if s.ConnectionBySession[c.Session] == client {
		delete(s.ConnectionBySession, c.Session)
	}
	s.Watches.removeConnection(client)
}
