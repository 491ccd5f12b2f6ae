package zookeeper

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/internal/ordered"
	"quorumlab/protocols/zookeeper/tree"
)

// Session is the ZooKeeper client library for simulated nodes. It keeps a session open at one of
// the servers, restores its watches on each new connection, and numbers requests. A node that uses
// it must pass all its events to Session.Step. The timing is the same as in ZooKeeper's own
// clients.
type Session struct {
	// Self is the client's node ID.
	Self protocols.NodeID
	// Servers are the servers that the client tries in turn.
	Servers []protocols.NodeID
	// Timeout is the session timeout in milliseconds: first as requested, then as negotiated.
	Timeout int32
	// RecursiveWatch is a path on which the client keeps a persistent recursive watch, or "".
	RecursiveWatch string

	// Server is the server that the client is connected or connecting to. It is 0 while the client
	// waits after all servers have failed.
	Server protocols.NodeID
	// Connected is true once Server has accepted the session.
	Connected bool
	// Attempts counts the connection attempts since the last success or wait.
	Attempts int
	// ID is the session ID, or 0 if there is no session yet.
	ID int64
	// Password is the password with which the client resumes the session.
	Password string
	// LastZxid is the highest zxid that the client has seen.
	LastZxid int64
	// BootedAt is when the client started. It tells the client's incarnations apart.
	BootedAt time.Duration
	// ConnectCount counts the ConnectRequests that the client has sent since it started.
	ConnectCount uint64
	// LastXid is the Xid of the last request that was submitted.
	LastXid int32
	// Pending holds the requests on this connection that have no response yet, in order.
	Pending []Request
	// LastHeard is when the last message from Server arrived, or when the connection began.
	LastHeard time.Duration
	// LastSent is when the last message to Server was sent.
	LastSent time.Duration
	// Watches holds the paths of the one-time watches by kind. Kind 0 stands for watches on znodes
	// that do not exist.
	Watches map[WatchKinds]map[string]bool
}

// SessionEvent is a value that Session.Step returns to the application: a Response, a WatchEvent, a
// ConnectionLoss or a SessionExpiry.
type SessionEvent any

// ConnectionLoss reports that a session has lost its connection. The session may expire before the
// client can reconnect.
type ConnectionLoss struct {
	// Requests are the requests without a response, which may or may not have taken effect.
	Requests []Request
}

// SessionExpiry reports that the session has expired and its ephemeral znodes have been deleted.
// The Session is already opening a new session.
type SessionExpiry struct{}

// timerSession fires when a Session must ping its server, give up on it, or reconnect.
var timerSession = protocols.Timer{Name: "session"}

// Step lets the session handle an event, such as a message or a timer. The client program that owns
// the session calls it for each of its events. The result `events` lists, in order, what that
// program must learn: responses, watch events, and the loss of the connection or the session.
// consumed is false if the event was not for the session, so that the program must handle it.
func (s *Session) Step(now time.Duration, event protocols.Event, out *protocols.Effects) (events []SessionEvent, consumed bool) {
	switch e := event.(type) {
	case protocols.Recovered:
		s.BootedAt = now
		s.connect(now, out)
		s.scheduleTimer(now, out)
		return nil, false // The application must also see that it boots.
	case protocols.TimerFired:
		if e.Timer != timerSession {
			return nil, false
		}
		return s.onTimer(now, out), true
	case protocols.Disconnected:
		if e.Peer != s.Server {
			return nil, slices.Contains(s.Servers, e.Peer)
		}
		return s.reconnect(now, out), true
	case protocols.Received:
		if !slices.Contains(s.Servers, e.From) {
			return nil, false
		}
		if e.From == s.Server {
			s.LastHeard = now
			events = s.receive(now, e.Message, out)
		}
		return events, true
	}
	return nil, false
}

// Submit sends a request for an operation and returns its Xid. If the session is not connected,
// Submit sends nothing and returns false.
func (s *Session) Submit(now time.Duration, operation tree.Operation, watch bool, out *protocols.Effects) (xid int32, sent bool) {
	if !s.Connected {
		return 0, false
	}
	s.LastXid++
	s.send(now, Request{Xid: s.LastXid, Operation: operation, Watch: watch}, out)
	return s.LastXid, true
}

// send sends a request to the current server and adds it to the pending requests.
func (s *Session) send(now time.Duration, request Request, out *protocols.Effects) {
	s.LastSent = now
	s.Pending = append(s.Pending, request)
	out.Send(s.Server, request)
}

// pingInterval returns a third of the session timeout. The client pings its server after sending
// nothing for one interval, and disconnects after hearing nothing for two. A client that is cut off
// thus finds out before its session can expire.
func (s *Session) pingInterval() time.Duration {
	return time.Duration(s.Timeout) * time.Millisecond / 3
}

// reconnectDelay returns how long a client waits before it tries again, after it has failed to
// connect to every server.
func (s *Session) reconnectDelay() time.Duration {
	return time.Duration(s.Timeout) * time.Millisecond / 20
}

// scheduleTimer sets the session's timer for whatever is due next: a ping, giving up on a silent
// server, or a connection attempt.
func (s *Session) scheduleTimer(now time.Duration, out *protocols.Effects) {
	if s.Server == 0 {
		out.SetTimer(timerSession, s.reconnectDelay(), s.reconnectDelay())
		return
	}
	next := s.LastHeard + 2*s.pingInterval()
	if s.Connected {
		next = min(next, s.LastSent+s.pingInterval())
	}
	out.SetTimer(timerSession, max(next-now, 0), max(next-now, 0))
}

// onTimer does the periodic work of a ZooKeeper client. Depending on what is due, it connects to a
// server, abandons a silent server or sends a ping. It then sets the timer again.
func (s *Session) onTimer(now time.Duration, out *protocols.Effects) (events []SessionEvent) {
	if s.Server == 0 {
		s.connect(now, out)
	} else if now-s.LastHeard >= 2*s.pingInterval() {
		events = s.reconnect(now, out)
	} else if s.Connected && now-s.LastSent >= s.pingInterval() {
		s.send(now, Request{Xid: HeartbeatXid, Operation: tree.Operation{Op: Ping}}, out)
	}
	s.scheduleTimer(now, out)
	return events
}

// connect sends a ConnectRequest to the next server in turn.
func (s *Session) connect(now time.Duration, out *protocols.Effects) {
	s.Server = s.Servers[(uint64(s.Self)+s.ConnectCount)%uint64(len(s.Servers))]
	s.ConnectCount++
	s.Attempts++
	s.LastHeard = now
	s.LastSent = now
	s.Connected = false
	out.Send(s.Server, ConnectRequest{
		LastZxid: s.LastZxid, Timeout: s.Timeout, Session: s.ID, Password: s.Password,
		Secret: s.secret(),
	})
}

// secret returns the string that identifies this client's current attempt to connect, so that the
// server's response can be matched to that attempt. Despite the name, the string is predictable. It
// must not repeat after a restart, because a server may yet apply a request of the earlier incarnation,
// and would give that request's session to the new connection.
func (s *Session) secret() string {
	return fmt.Sprintf("%d-%x-%d", s.Self, int64(s.BootedAt), s.ConnectCount)
}

// reconnect closes the current connection and tries the next server, after a delay if all servers
// have failed. It returns a ConnectionLoss if the session was connected.
func (s *Session) reconnect(now time.Duration, out *protocols.Effects) []SessionEvent {
	out.Send(s.Server, CloseConnection{})
	lost := slices.DeleteFunc(s.Pending, func(c Request) bool { return isServerOp(c.Operation.Op) })
	attached := s.Connected
	if attached {
		out.Note(protocols.Note{Kind: Suspended, Term: uint64(s.ID)})
	}
	s.Pending = nil
	if s.Attempts < len(s.Servers) {
		s.connect(now, out)
	} else {
		s.Server = 0
		s.Connected = false
		s.Attempts = 0
		s.scheduleTimer(now, out)
	}
	if !attached {
		return nil
	}
	return []SessionEvent{ConnectionLoss{Requests: lost}}
}

// receive handles a message from the current server. Messages that arrive before the response to
// the latest ConnectRequest belong to an earlier connection and are ignored.
func (s *Session) receive(now time.Duration, message protocols.Message, out *protocols.Effects) []SessionEvent {
	switch m := message.(type) {
	case ConnectResponse:
		if m.Secret == s.secret() {
			return s.onConnectResponse(now, m, out)
		}
	case CloseConnection:
		if s.Connected || m.Secret == s.secret() {
			return s.reconnect(now, out)
		}
	}
	if !s.Connected {
		return nil
	}
	switch m := message.(type) {
	case WatchEvent:
		m.Zxid = max(m.Zxid, 0) // A change made while disconnected has the zxid -1.
		s.LastZxid = max(s.LastZxid, m.Zxid)
		out.Note(protocols.Note{Kind: WatchTriggered, Term: uint64(s.ID), Slot: uint64(m.Zxid), Text: m.Change.Path, Value: m.Change.Kind})
		s.removeTriggeredWatches(m.Change)
		return []SessionEvent{m}
	case Response:
		at := slices.IndexFunc(s.Pending, func(c Request) bool { return c.Xid == m.Xid })
		if at < 0 || at > 0 && m.Xid != HeartbeatXid {
			return s.reconnect(now, out) // The response is out of order.
		}
		request := s.Pending[at]
		s.Pending = slices.Delete(s.Pending, at, at+1)
		if m.Zxid > 0 { // Responses without a zxid show no state.
			s.LastZxid = max(s.LastZxid, m.Zxid)
			s.noteResponse(&request, &m, out)
		}
		if isServerOp(request.Operation.Op) {
			return nil
		}
		s.registerWatch(&request, m.Result.Code)
		return []SessionEvent{m}
	}
	return nil
}

// onConnectResponse marks the session as connected and restores its watches. If the session has
// expired, it opens a new session and returns a SessionExpiry.
func (s *Session) onConnectResponse(now time.Duration, m ConnectResponse, out *protocols.Effects) []SessionEvent {
	if m.Session == 0 {
		out.Note(protocols.Note{Kind: ExpiryLearned, Term: uint64(s.ID)})
		s.ID = 0
		s.Password = ""
		s.Watches = nil
		s.connect(now, out)
		return []SessionEvent{SessionExpiry{}}
	}
	s.Attempts = 0
	s.Connected = true
	s.ID = m.Session
	s.Password = m.Password
	s.Timeout = m.Timeout
	out.Note(protocols.Note{Kind: Connected, Term: uint64(s.ID), Slot: uint64(s.Timeout)})
	if len(s.Watches) == 0 && s.RecursiveWatch == "" {
		return nil
	}
	watching := WatchRequest{
		RelativeZxid: s.LastZxid, Data: ordered.Keys(s.Watches[DataWatch]), Exist: ordered.Keys(s.Watches[0]), Children: ordered.Keys(s.Watches[ChildWatch]),
	}
	if s.RecursiveWatch != "" {
		watching.Recursive = []string{s.RecursiveWatch}
	}
	s.send(now, Request{Xid: -8, Operation: tree.Operation{Op: SetWatches2}, WatchRequest: watching}, out)
	return nil
}

// noteResponse tells the invariant checkers what the client has learned from a response: the zxid,
// which watches are now set, and any znode versions or sequence numbers. If the response reveals a
// change whose watch event has not arrived, noteResponse reports that too.
func (s *Session) noteResponse(request *Request, response *Response, out *protocols.Effects) {
	saw := protocols.Note{Kind: ResponseReceived, Term: uint64(s.ID), Slot: uint64(response.Zxid)}
	if request.Watch {
		saw.Text = request.Operation.Path
	}
	out.Note(saw)
	op := &request.Operation
	switch {
	case op.Op == SetWatches2 && s.RecursiveWatch != "":
		out.Note(protocols.Note{Kind: RecursiveWatchSet, Term: uint64(s.ID), Text: s.RecursiveWatch})
	case op.Op == tree.Create && op.Flags == tree.EphemeralSequential && response.Result.Code == tree.OK:
		_, name, _ := strings.Cut(response.Result.Path, op.Path)
		number, _ := strconv.ParseUint(name, 10, 64)
		out.Note(protocols.Note{Kind: SequentialCreated, Term: number, Slot: uint64(response.Zxid), Text: parent(op.Path)})
	case op.Op == tree.GetChildren && response.Result.Code == tree.OK:
		for _, kind := range []WatchKinds{0, DataWatch} {
			for _, path := range ordered.Keys(s.Watches[kind]) {
				there := slices.Contains(response.Result.Children, path[strings.LastIndexByte(path, '/')+1:])
				if parent(path) == op.Path && there != (kind == DataWatch) {
					out.Note(protocols.Note{Kind: WatchMissed, Term: uint64(s.ID), Slot: uint64(response.Zxid), Text: path})
				}
			}
		}
	case op.Op == tree.MultiRead && s.RecursiveWatch != "":
		for i, part := range response.Result.Parts {
			if !strings.HasPrefix(op.Parts[i].Path+"/", strings.TrimSuffix(s.RecursiveWatch, "/")+"/") {
				continue // The watch does not report this znode's changes.
			}
			version := uint64(0)
			if part.Code == tree.OK {
				version = uint64(part.Stat.Version) + 1
			}
			out.Note(protocols.Note{Kind: VersionRead, Term: uint64(s.ID), Slot: version, Text: op.Parts[i].Path})
		}
	}
}

// registerWatch records in s.Watches the watch, if any, that an answered request has set, so that
// the watch can be restored after reconnecting. The parameter code is the result code in the
// server's answer. s.Watches groups the watches by kind; those on missing znodes go under the key
// 0, separately from data and child watches.
func (s *Session) registerWatch(request *Request, code tree.Code) {
	kind := request.watchKind(code)
	if kind == 0 {
		return
	} else if code == tree.NoNode {
		kind = 0
	}
	paths := s.Watches[kind]
	put(&paths, request.Operation.Path, true)
	put(&s.Watches, kind, paths)
}

// removeTriggeredWatches forgets the one-time watches that a change has triggered.
func (s *Session) removeTriggeredWatches(change tree.Change) {
	if change.Kind != tree.ChildrenChanged {
		delete(s.Watches[0], change.Path)
		delete(s.Watches[DataWatch], change.Path)
	}
	if change.Kind == tree.ChildrenChanged || change.Kind == tree.Deleted {
		delete(s.Watches[ChildWatch], change.Path)
	}
}
