package zookeeper

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper/tree"
)

// Session is the client's side: it keeps a session with some server, sets its watches again
// on each new connection, and numbers calls. A node that uses the service has one, and
// passes it incoming events. It behaves like ZooKeeper's clients, with the same timing.
type Session struct {
	// Self is the client; Servers are the servers it may ask, in the order tried.
	Self    protocols.NodeID
	Servers []protocols.NodeID
	// Timeout is the requested session timeout, in milliseconds.
	Timeout int32
	// RecursiveWatch, unless "", is a path at and below which every change is to be reported.
	RecursiveWatch string

	// Server is the server it is connected or connecting to; Attached says which. It is 0 while the client
	// waits after trying them all in vain; Tried counts the tries since it was last attached.
	Server    protocols.NodeID
	Connected bool
	Attempts  int
	// ID is 0 as long as there is no session. LastZxid is the last that was seen.
	ID       int64
	Password string
	LastZxid int64
	// ConnectCount and Calls are numbers of what was sent.
	ConnectCount uint64
	LastXid      int32
	// Pending are the calls without an answer on this connection, in order.
	Pending []Request
	// LastHeard is when the server was last heard from, LastSent when it was last sent something.
	LastHeard, LastSent time.Duration
	// Watches holds what is watched, by kind.
	Watches map[WatchKinds]map[string]bool
}

// SessionEvent is what a Session has to tell its client: one of Answer, Event, Lost and Expired.
type SessionEvent any

// ConnectionLoss says that the connection is gone, and nobody knows what became of calls. The session may
// be over before the client hears of it.
type ConnectionLoss struct{ Requests []Request }

// SessionExpiry says that the session is over, and its ephemeral nodes with it. The next one has
// begun.
type SessionExpiry struct{}

var timerSession = protocols.Timer{Name: "session"}

// Step takes an event and returns what there is to report, in order; mine is false if the
// event is not the session's.
func (s *Session) Step(now time.Duration, event protocols.Event, out *protocols.Effects) (told []SessionEvent, mine bool) {
	switch e := event.(type) {
	case protocols.Recovered:
		s.connect(now, out)
		s.scheduleTimer(now, out)
		return nil, false // who has it boots as well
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
			told = s.receive(now, e.Message, out)
		}
		return told, true
	}
	return nil, false
}

// Submit asks the service. It reports false, and asks nothing, while there is no connection.
func (s *Session) Submit(now time.Duration, operation tree.Operation, watch bool, out *protocols.Effects) (xid int32, asked bool) {
	if !s.Connected {
		return 0, false
	}
	s.LastXid++
	s.send(now, Request{Xid: s.LastXid, Operation: operation, Watch: watch}, out)
	return s.LastXid, true
}

func (s *Session) send(now time.Duration, call Request, out *protocols.Effects) {
	s.LastSent = now
	s.Pending = append(s.Pending, call)
	out.Send(s.Server, call)
}

// pingInterval is a third of the session timeout. The client pings the server after sending
// nothing for one third, and leaves it after hearing nothing for two. So a client that is
// cut off knows it before the session can end.
func (s *Session) pingInterval() time.Duration {
	return time.Duration(s.Timeout) * time.Millisecond / 3
}

// reconnectDelay is how long a client waits after trying all servers.
func (s *Session) reconnectDelay() time.Duration {
	return time.Duration(s.Timeout) * time.Millisecond / 20
}

// scheduleTimer sets the timer for the next action that is due.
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

// onTimer does what is due.
func (s *Session) onTimer(now time.Duration, out *protocols.Effects) (told []SessionEvent) {
	if s.Server == 0 {
		s.connect(now, out)
	} else if now-s.LastHeard >= 2*s.pingInterval() {
		told = s.reconnect(now, out)
	} else if s.Connected && now-s.LastSent >= s.pingInterval() {
		s.send(now, Request{Xid: HeartbeatXid, Operation: tree.Operation{Op: Ping}}, out)
	}
	s.scheduleTimer(now, out)
	return told
}

// connect asks the next server.
func (s *Session) connect(now time.Duration, out *protocols.Effects) {
	s.Server = s.Servers[(uint64(s.Self)+s.ConnectCount)%uint64(len(s.Servers))]
	s.ConnectCount++
	s.Attempts++
	s.LastHeard, s.LastSent, s.Connected = now, now, false
	out.Send(s.Server, ConnectRequest{
		LastZxid: s.LastZxid, Timeout: s.Timeout, Session: s.ID, Password: s.Password,
		Secret: s.secret(),
	})
}

// secret names the current connection. A real client's secret must be unguessable.
func (s *Session) secret() string { return fmt.Sprint(s.Self, " ", s.ConnectCount) }

// reconnect gives a connection up, and tries the next server, after a pause if none took the client.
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
		s.Server, s.Connected, s.Attempts = 0, false, 0
		s.scheduleTimer(now, out)
	}
	if !attached {
		return nil
	}
	return []SessionEvent{ConnectionLoss{Requests: lost}}
}

// receive takes a message from the server. What comes before the answer to the last Hello
// belongs to an earlier connection.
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
		m.Zxid = max(m.Zxid, 0) // what was missed meanwhile has no number
		s.LastZxid = max(s.LastZxid, m.Zxid)
		out.Note(protocols.Note{Kind: WatchTriggered, Term: uint64(s.ID), Slot: uint64(m.Zxid), Text: m.Change.Path, Value: m.Change.Kind})
		s.removeTriggeredWatches(m.Change)
		return []SessionEvent{m}
	case Response:
		at := slices.IndexFunc(s.Pending, func(c Request) bool { return c.Xid == m.Xid })
		if at < 0 || at > 0 && m.Xid != HeartbeatXid {
			return s.reconnect(now, out) // it answers another one
		}
		call := s.Pending[at]
		s.Pending = slices.Delete(s.Pending, at, at+1)
		if m.Zxid > 0 { // the answer to what is about watches alone shows nothing
			s.LastZxid = max(s.LastZxid, m.Zxid)
			s.noteResponse(&call, &m, out)
		}
		if isServerOp(call.Operation.Op) {
			return nil
		}
		s.registerWatch(&call, m.Result.Code)
		return []SessionEvent{m}
	}
	return nil
}

// onConnectResponse goes on with the session, or with a new one if it is over.
func (s *Session) onConnectResponse(now time.Duration, m ConnectResponse, out *protocols.Effects) []SessionEvent {
	if m.Session == 0 {
		out.Note(protocols.Note{Kind: ExpiryLearned, Term: uint64(s.ID)})
		s.ID, s.Password, s.Watches = 0, "", nil
		s.connect(now, out)
		return []SessionEvent{SessionExpiry{}}
	}
	s.Attempts = 0
	s.Connected, s.ID, s.Password, s.Timeout = true, m.Session, m.Password, m.Timeout
	out.Note(protocols.Note{Kind: Connected, Term: uint64(s.ID), Slot: uint64(s.Timeout)})
	if len(s.Watches) == 0 && s.RecursiveWatch == "" {
		return nil
	}
	watching := WatchRequest{
		RelativeZxid: s.LastZxid, Data: sortedKeys(s.Watches[DataWatch]), Exist: sortedKeys(s.Watches[0]), Children: sortedKeys(s.Watches[ChildWatch]),
	}
	if s.RecursiveWatch != "" {
		watching.Recursive = []string{s.RecursiveWatch}
	}
	s.send(now, Request{Xid: -8, Operation: tree.Operation{Op: SetWatches2}, WatchRequest: watching}, out)
	return nil
}

// noteResponse records what an answer shows, for the service's checkers.
func (s *Session) noteResponse(call *Request, a *Response, out *protocols.Effects) {
	saw := protocols.Note{Kind: ResponseReceived, Term: uint64(s.ID), Slot: uint64(a.Zxid)}
	if call.Watch {
		saw.Text = call.Operation.Path
	}
	out.Note(saw)
	switch op := &call.Operation; {
	case op.Op == SetWatches2 && s.RecursiveWatch != "":
		out.Note(protocols.Note{Kind: RecursiveWatchSet, Term: uint64(s.ID), Text: s.RecursiveWatch})
	case op.Op == tree.Create && op.Flags == tree.EphemeralSequential && a.Result.Code == tree.OK:
		_, name, _ := strings.Cut(a.Result.Path, op.Path)
		number, _ := strconv.ParseUint(name, 10, 64)
		out.Note(protocols.Note{Kind: SequentialCreated, Term: number, Slot: uint64(a.Zxid), Text: parent(op.Path)})
	case op.Op == tree.GetChildren && a.Result.Code == tree.OK:
		for _, kind := range []WatchKinds{0, DataWatch} {
			for _, path := range sortedKeys(s.Watches[kind]) {
				there := slices.Contains(a.Result.Children, path[strings.LastIndexByte(path, '/')+1:])
				if parent(path) == op.Path && there != (kind == DataWatch) {
					out.Note(protocols.Note{Kind: WatchMissed, Term: uint64(s.ID), Slot: uint64(a.Zxid), Text: path})
				}
			}
		}
	case op.Op == tree.MultiRead && s.RecursiveWatch != "":
		for i, part := range a.Result.Parts {
			version := uint64(0)
			if part.Code == tree.OK {
				version = uint64(part.Stat.Version) + 1
			}
			out.Note(protocols.Note{Kind: VersionRead, Term: uint64(s.ID), Slot: version, Text: op.Parts[i].Path})
		}
	}
}

// registerWatch records a watch that an answer set. On a missing node it waits for the creation
// (kind 0).
func (s *Session) registerWatch(call *Request, code tree.Code) {
	kind := call.watchKind(code)
	if kind == 0 {
		return
	} else if code == tree.NoNode {
		kind = 0
	}
	paths := s.Watches[kind]
	put(&paths, call.Operation.Path, true)
	put(&s.Watches, kind, paths)
}

// removeTriggeredWatches forgets the watches that an event has ended.
func (s *Session) removeTriggeredWatches(change tree.Change) {
	if change.Kind != tree.ChildrenChanged {
		delete(s.Watches[0], change.Path)
		delete(s.Watches[DataWatch], change.Path)
	}
	if change.Kind == tree.ChildrenChanged || change.Kind == tree.Deleted {
		delete(s.Watches[ChildWatch], change.Path)
	}
}
