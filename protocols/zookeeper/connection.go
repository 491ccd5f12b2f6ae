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

// receive takes what a client sent.
func (s *Server) receive(now time.Duration, from protocols.NodeID, message protocols.Message, out *protocols.Effects) {
	switch m := message.(type) {
	case Hello:
		s.greet(now, from, m, out)
	case Bye:
		s.drop(from)
	case Backlogged:
		if c, connected := s.Connections[from]; connected {
			c.Heard = now
			s.Connections[from] = c
		}
	case Call:
		if c, connected := s.Connections[from]; connected {
			c.Heard = now
			s.call(now, from, &c, message, out)
		}
	}
}

// greet begins a connection: the session is entered, or attached, through the log.
func (s *Server) greet(now time.Duration, id protocols.NodeID, hello Hello, out *protocols.Effects) {
	s.drop(id)
	hello.Timeout = min(max(hello.Timeout, s.Options.TimeoutMin), s.Options.TimeoutMax)
	reads := hello.ReadOnly && s.readOnly(now)
	switch {
	case s.LedBy == 0 && !reads:
		out.Send(id, Bye{Secret: hello.Secret, Reason: ReasonNoLeader})
		return
	case hello.LastZxid > s.tree().Zxid:
		out.Send(id, Bye{Secret: hello.Secret, Reason: ReasonClientAhead})
		return
	case reads:
		s.greetReader(now, id, &hello, out)
		return
	}
	put(&s.Greeting, hello.Secret, id)
	timeout := time.Duration(hello.Timeout) * time.Millisecond
	put(&s.Connections, id, Connection{Secret: hello.Secret, Hello: hello, Timeout: timeout, Greeted: now, Heard: now})
	s.attach(hello, s.tree().Sessions[hello.Session].Attachment)
}

// attach forwards a Hello's request; attachment is the session's current one.
func (s *Server) attach(hello Hello, attachment uint64) {
	operation := tree.Operation{
		Op: tree.Enter, Secret: hello.Secret, Timeout: hello.Timeout, Identities: hello.Identities,
	}
	if hello.Session > 0 {
		operation.Op, operation.Session, operation.Password, operation.Attachment = tree.Attach, hello.Session, hello.Password, attachment
	}
	s.Queue = append(s.Queue, tree.Entry{Operation: operation})
}

// welcome tells a client the outcome of its Hello, and goes on with the calls it has made since.
func (s *Server) welcome(id protocols.NodeID, o *tree.Outcome, out *protocols.Effects) {
	c := s.Connections[id]
	r := &o.Result
	if r.Code == tree.SessionMoved { // somebody was faster, or this server did not know the last one
		s.attach(c.Hello, r.Attachment)
		return
	}
	delete(s.Greeting, o.Secret)
	if r.Code != tree.OK {
		out.Send(id, Welcome{Secret: o.Secret})
		s.hangUp(id, refusalReason(r.Code), out)
		return
	}
	if before, here := s.Attached[r.Session]; here {
		s.hangUp(before, ReasonSessionMoved, out)
	}
	out.Send(id, Welcome{Secret: o.Secret, Timeout: r.Timeout, Session: r.Session, Password: r.Password})
	s.Connections[id] = Connection{
		Session: r.Session, Attachment: r.Attachment, Timeout: c.Timeout, Greeted: c.Greeted, Heard: c.Heard, Waiting: c.Waiting,
	}
	put(&s.Attached, r.Session, id)
}

// call takes a request, which is a Call.
func (s *Server) call(now time.Duration, id protocols.NodeID, c *Connection, message protocols.Message, out *protocols.Effects) {
	call := message.(Call)
	w := Waiting{Call: message, Op: call.Operation.Op}
	switch {
	case c.ReadOnly:
		s.callReader(id, c, &call, out)
		return
	case c.Session == 0, slices.ContainsFunc(c.Waiting, func(w Waiting) bool { return onWatches(w.Op) || w.Op.Lists() }):
		c.Waiting = append(c.Waiting, w)
	case Writes(w.Op):
		c.Waiting = append(c.Waiting, w)
		for i := range c.Waiting {
			if w := &c.Waiting[i]; w.Number == 0 {
				s.enqueue(c, w)
			}
		}
	case len(c.Waiting) > 0:
		c.Waiting = append(c.Waiting, w)
	case w.Op == tree.Reconfigure:
		s.changeMembers(now, id, c, &call, out)
		return
	default:
		s.Connections[id] = *c
		s.answerRead(id, c, &call, out)
		return
	}
	s.Connections[id] = *c
}

// Writes reports whether a call has to go through the log.
func Writes(op tree.Op) bool { return !onWatches(op) && op.Writes() }

// cheapListMax is the largest list of children, by its Result.Size, that is not expensive.
const cheapListMax = 32 << 10

// IsExpensive reports whether a read may take much time, or have an answer that takes much memory.
// A driver delays such calls in favor of those of other clients.
func (s *Server) IsExpensive(op tree.Op, path string) bool {
	if op == tree.GetChildren || op == tree.GetChildrenStat {
		return s.tree().ListExceeds(path, cheapListMax)
	}
	return op.Lists()
}

// enqueue has a call replicated.
func (s *Server) enqueue(c *Connection, w *Waiting) {
	c.Number++
	w.Number = c.Number
	s.Queue = append(s.Queue, tree.Entry{
		Session: c.Session, Attachment: c.Attachment, Number: w.Number, Operation: w.Call.(Call).Operation,
	})
}

// executed answers the call that an outcome belongs to.
func (s *Server) executed(id protocols.NodeID, o *tree.Outcome, out *protocols.Effects) {
	c := s.Connections[id]
	if c.Attachment != o.Attachment || len(c.Waiting) == 0 || c.Waiting[0].Number != o.Number {
		return
	}
	call := c.Waiting[0].Call.(Call)
	c.Waiting, c.Number = c.Waiting[1:], max(c.Number, o.Number)
	s.Connections[id] = c
	s.answer(id, &c, &call, o.Zxid, o.Result, out)
}

// resume goes on with calls not yet forwarded, once nothing before them is in flight. By
// then all changes to the tree have been passed on: the client is notified of a watched
// change before it reads it.
func (s *Server) resume(now time.Duration, id protocols.NodeID, out *protocols.Effects) {
	c, connected := s.Connections[id]
	if !connected || len(c.Waiting) == 0 || c.Waiting[0].Number != 0 {
		return
	}
	waiting := c.Waiting
	c.Waiting = nil
	s.Connections[id] = c
	for _, w := range waiting {
		if c, connected := s.Connections[id]; connected {
			s.call(now, id, &c, w.Call, out)
		}
	}
}

// answerHeartbeats answers the heartbeats that wait behind other calls. A commit may take longer than
// a client waits for a sign of life, although the cluster is healthy. The server does this once a
// tick, so heartbeats keep their place in the order if commits are fast.
func (s *Server) answerHeartbeats(id protocols.NodeID, c *Connection, out *protocols.Effects) {
	isHeartbeat := func(w Waiting) bool { return w.Op == Ping && w.Number == 0 && w.Call.(Call).Xid == HeartbeatXid }
	if !slices.ContainsFunc(c.Waiting, isHeartbeat) {
		return
	}
	for _, w := range c.Waiting {
		if isHeartbeat(w) {
			s.answerRead(id, c, new(w.Call.(Call)), out)
		}
	}
	c.Waiting = slices.DeleteFunc(c.Waiting, isHeartbeat)
	s.Connections[id] = *c
}

// answerRead executes a read on the server's own tree.
func (s *Server) answerRead(id protocols.NodeID, c *Connection, call *Call, out *protocols.Effects) {
	var result tree.Result
	if onWatches(call.Operation.Op) {
		result = s.watching(id, c, call, out)
	} else {
		result = s.tree().Read(c.Session, call.Operation)
	}
	s.answer(id, c, call, s.tree().Zxid, result, out)
}

// answer answers a call, and subscribes the client to changes if it asked for them.
func (s *Server) answer(id protocols.NodeID, c *Connection, call *Call, zxid int64, result tree.Result, out *protocols.Effects) {
	if kind := call.watches(result.Code); kind != 0 {
		s.Watches.add(id, call.Operation.Path, kind)
	}
	switch { // as in ZooKeeper, where these are no operations on the tree
	case call.Operation.Op == tree.Authenticate:
		zxid = 0
	case result.Code == tree.Unimplemented:
		zxid = -1
	}
	out.Send(id, Answer{Xid: call.Xid, Zxid: zxid, Result: result})
	if reason := closingReason(call.Operation.Op, result.Code); reason != "" {
		s.hangUp(id, reason, out)
	}
}

// hangUp ends a connection from this side.
func (s *Server) hangUp(id protocols.NodeID, reason Reason, out *protocols.Effects) {
	if c, connected := s.Connections[id]; connected {
		out.Send(id, Bye{Secret: c.Secret, Reason: reason})
		s.drop(id)
	}
}

// hangUpAll ends all connections of some kind. Clients find another server, or come back.
func (s *Server) hangUpAll(which func(Connection) bool, reason Reason, out *protocols.Effects) {
	for _, id := range sorted(s.Connections) {
		if which(s.Connections[id]) {
			s.hangUp(id, reason, out)
		}
	}
}

// drop forgets a connection. What was handed on for it may still take effect.
func (s *Server) drop(id protocols.NodeID) {
	c, connected := s.Connections[id]
	if !connected {
		return
	}
	delete(s.Connections, id)
	delete(s.Greeting, c.Secret)
	if s.Attached[c.Session] == id {
		delete(s.Attached, c.Session)
	}
	s.Watches.drop(id)
}
