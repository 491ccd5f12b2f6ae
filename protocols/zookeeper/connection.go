package zookeeper

import (
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper/tree"
)

// A client is answered in request order, and each of its calls is executed after the
// earlier ones. A read is answered from the server's own tree as soon as its connection has
// nothing in flight. If a write arrives behind a waiting read, both go through the log:
// executed later, the read would see the client's later write. Calls about watches cannot
// go through the log, and a list is not worth building on every server, so writes behind
// these wait.

// onClientMessage takes what a client sent.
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
			s.processRequest(now, from, &c, message, out)
		}
	}
}

// onConnectRequest begins a connection: the session is entered, or attached, through the log.
func (s *Server) onConnectRequest(now time.Duration, id protocols.NodeID, hello ConnectRequest, out *protocols.Effects) {
	s.removeConnection(id)
	hello.Timeout = min(max(hello.Timeout, s.Options.MinSessionTimeout), s.Options.MaxSessionTimeout)
	reads := hello.ReadOnly && s.isReadOnly(now)
	switch {
	case s.Leader == 0 && !reads:
		out.Send(id, CloseConnection{Secret: hello.Secret, Reason: ReasonNoLeader})
		return
	case hello.LastZxid > s.tree().Zxid:
		out.Send(id, CloseConnection{Secret: hello.Secret, Reason: ReasonClientAhead})
		return
	case reads:
		s.connectReadOnly(now, id, &hello, out)
		return
	}
	put(&s.ConnectionBySecret, hello.Secret, id)
	timeout := time.Duration(hello.Timeout) * time.Millisecond
	put(&s.Connections, id, Connection{Secret: hello.Secret, ConnectRequest: hello, Timeout: timeout, ConnectedAt: now, LastHeard: now})
	s.enqueueConnect(hello, s.tree().Sessions[hello.Session].Attachment)
}

// enqueueConnect forwards a Hello's request; attachment is the session's current one.
func (s *Server) enqueueConnect(hello ConnectRequest, attachment uint64) {
	operation := tree.Operation{
		Op: tree.CreateSession, Secret: hello.Secret, Timeout: hello.Timeout, Identities: hello.Identities,
	}
	if hello.Session > 0 {
		operation.Op, operation.Session, operation.Password, operation.Attachment = tree.ReopenSession, hello.Session, hello.Password, attachment
	}
	s.Queue = append(s.Queue, tree.Entry{Operation: operation})
}

// finishConnect tells a client the outcome of its Hello, and goes on with the calls it has made since.
func (s *Server) finishConnect(id protocols.NodeID, o *tree.Outcome, out *protocols.Effects) {
	c := s.Connections[id]
	r := &o.Result
	if r.Code == tree.SessionMoved { // somebody was faster, or this server did not know the last one
		s.enqueueConnect(c.ConnectRequest, r.Attachment)
		return
	}
	delete(s.ConnectionBySecret, o.Secret)
	if r.Code != tree.OK {
		out.Send(id, ConnectResponse{Secret: o.Secret})
		s.closeConnection(id, refusalReason(r.Code), out)
		return
	}
	if before, here := s.ConnectionBySession[r.Session]; here {
		s.closeConnection(before, ReasonSessionMoved, out)
	}
	out.Send(id, ConnectResponse{Secret: o.Secret, Timeout: r.Timeout, Session: r.Session, Password: r.Password})
	s.Connections[id] = Connection{
		Session: r.Session, Attachment: r.Attachment, Timeout: c.Timeout, ConnectedAt: c.ConnectedAt, LastHeard: c.LastHeard, Pending: c.Pending,
	}
	put(&s.ConnectionBySession, r.Session, id)
}

// processRequest takes a request, which is a Call.
func (s *Server) processRequest(now time.Duration, id protocols.NodeID, c *Connection, message protocols.Message, out *protocols.Effects) {
	call := message.(Request)
	w := PendingRequest{Request: message, Op: call.Operation.Op}
	switch {
	case c.ReadOnly:
		s.processReadOnlyRequest(id, c, &call, out)
		return
	case c.Session == 0, slices.ContainsFunc(c.Pending, func(w PendingRequest) bool { return isServerOp(w.Op) || w.Op.IsListing() }):
		c.Pending = append(c.Pending, w)
	case IsWrite(w.Op):
		c.Pending = append(c.Pending, w)
		for i := range c.Pending {
			if w := &c.Pending[i]; w.Number == 0 {
				s.enqueue(c, w)
			}
		}
	case len(c.Pending) > 0:
		c.Pending = append(c.Pending, w)
	case w.Op == tree.Reconfigure:
		s.onReconfigRequest(now, id, c, &call, out)
		return
	default:
		s.Connections[id] = *c
		s.respondLocally(id, c, &call, out)
		return
	}
	s.Connections[id] = *c
}

// IsWrite reports whether a call has to go through the log.
func IsWrite(op tree.Op) bool { return !isServerOp(op) && op.IsWrite() }

// maxCheapListBytes is the largest list of children, by its Result.Size, that is not expensive.
const maxCheapListBytes = 32 << 10

// IsExpensive reports whether a read may take much time, or have an answer that takes much memory.
// A driver delays such calls in favor of those of other clients.
func (s *Server) IsExpensive(op tree.Op, path string) bool {
	if op == tree.GetChildren || op == tree.GetChildrenStat {
		return s.tree().ListExceeds(path, maxCheapListBytes)
	}
	return op.IsListing()
}

// enqueue has a call replicated.
func (s *Server) enqueue(c *Connection, w *PendingRequest) {
	c.Number++
	w.Number = c.Number
	s.Queue = append(s.Queue, tree.Entry{
		Session: c.Session, Attachment: c.Attachment, Number: w.Number, Operation: w.Request.(Request).Operation,
	})
}

// respondToCommitted answers the call that an outcome belongs to.
func (s *Server) respondToCommitted(id protocols.NodeID, o *tree.Outcome, out *protocols.Effects) {
	c := s.Connections[id]
	if c.Attachment != o.Attachment || len(c.Pending) == 0 || c.Pending[0].Number != o.Number {
		return
	}
	call := c.Pending[0].Request.(Request)
	c.Pending, c.Number = c.Pending[1:], max(c.Number, o.Number)
	s.Connections[id] = c
	s.respond(id, &c, &call, o.Zxid, o.Result, out)
}

// processPending goes on with calls not yet forwarded, once nothing before them is in flight. By
// then all changes to the tree have been passed on: the client is notified of a watched
// change before it reads it.
func (s *Server) processPending(now time.Duration, id protocols.NodeID, out *protocols.Effects) {
	c, connected := s.Connections[id]
	if !connected || len(c.Pending) == 0 || c.Pending[0].Number != 0 {
		return
	}
	waiting := c.Pending
	c.Pending = nil
	s.Connections[id] = c
	for _, w := range waiting {
		if c, connected := s.Connections[id]; connected {
			s.processRequest(now, id, &c, w.Request, out)
		}
	}
}

// respondToHeartbeats answers the heartbeats that wait behind other calls. A commit may take longer than
// a client waits for a sign of life, although the cluster is healthy. The server does this once a
// tick, so heartbeats keep their place in the order if commits are fast.
func (s *Server) respondToHeartbeats(id protocols.NodeID, c *Connection, out *protocols.Effects) {
	isHeartbeat := func(w PendingRequest) bool {
		return w.Op == Ping && w.Number == 0 && w.Request.(Request).Xid == HeartbeatXid
	}
	if !slices.ContainsFunc(c.Pending, isHeartbeat) {
		return
	}
	for _, w := range c.Pending {
		if isHeartbeat(w) {
			s.respondLocally(id, c, new(w.Request.(Request)), out)
		}
	}
	c.Pending = slices.DeleteFunc(c.Pending, isHeartbeat)
	s.Connections[id] = *c
}

// respondLocally executes a read on the server's own tree.
func (s *Server) respondLocally(id protocols.NodeID, c *Connection, call *Request, out *protocols.Effects) {
	var result tree.Result
	if isServerOp(call.Operation.Op) {
		result = s.processWatchRequest(id, c, call, out)
	} else {
		result = s.tree().Read(c.Session, call.Operation)
	}
	s.respond(id, c, call, s.tree().Zxid, result, out)
}

// respond answers a call, and subscribes the client to changes if it asked for them.
func (s *Server) respond(id protocols.NodeID, c *Connection, call *Request, zxid int64, result tree.Result, out *protocols.Effects) {
	if kind := call.watchKind(result.Code); kind != 0 {
		s.Watches.add(id, call.Operation.Path, kind)
	}
	switch { // as in ZooKeeper, where these are no operations on the tree
	case call.Operation.Op == tree.Authenticate:
		zxid = 0
	case result.Code == tree.Unimplemented:
		zxid = -1
	}
	out.Send(id, Response{Xid: call.Xid, Zxid: zxid, Result: result})
	if reason := closingReason(call.Operation.Op, result.Code); reason != "" {
		s.closeConnection(id, reason, out)
	}
}

// closeConnection ends a connection from this side.
func (s *Server) closeConnection(id protocols.NodeID, reason Reason, out *protocols.Effects) {
	if c, connected := s.Connections[id]; connected {
		out.Send(id, CloseConnection{Secret: c.Secret, Reason: reason})
		s.removeConnection(id)
	}
}

// closeConnections ends all connections of some kind. Clients find another server, or come back.
func (s *Server) closeConnections(which func(Connection) bool, reason Reason, out *protocols.Effects) {
	for _, id := range sortedKeys(s.Connections) {
		if which(s.Connections[id]) {
			s.closeConnection(id, reason, out)
		}
	}
}

// removeConnection forgets a connection. What was handed on for it may still take effect.
func (s *Server) removeConnection(id protocols.NodeID) {
	c, connected := s.Connections[id]
	if !connected {
		return
	}
	delete(s.Connections, id)
	delete(s.ConnectionBySecret, c.Secret)
	if s.ConnectionBySession[c.Session] == id {
		delete(s.ConnectionBySession, c.Session)
	}
	s.Watches.removeConnection(id)
}
