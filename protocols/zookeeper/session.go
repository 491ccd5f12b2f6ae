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
	// Follows, unless "", is a path at and below which every change is to be reported.
	Follows string

	// Server is the server it is connected or connecting to; Attached says which. It is 0 while the client
	// waits after trying them all in vain; Tried counts the tries since it was last attached.
	Server   protocols.NodeID
	Attached bool
	Tried    int
	// ID is 0 as long as there is no session. LastZxid is the last that was seen.
	ID       int64
	Password string
	LastZxid int64
	// Hellos and Calls are numbers of what was sent.
	Hellos uint64
	Calls  int32
	// Open are the calls without an answer on this connection, in order.
	Open []Call
	// Heard is when the server was last heard from, Spoken when it was last sent something.
	Heard, Spoken time.Duration
	// Watched holds what is watched, by kind.
	Watched map[Kinds]map[string]bool
}

// Told is what a Session has to tell its client: one of Answer, Event, Lost and Expired.
type Told any

// Lost says that the connection is gone, and nobody knows what became of calls. The session may
// be over before the client hears of it.
type Lost struct{ Calls []Call }

// Expired says that the session is over, and its ephemeral nodes with it. The next one has
// begun.
type Expired struct{}

var timerSession = protocols.Timer{Name: "session"}

// Step takes an event and returns what there is to report, in order; mine is false if the
// event is not the session's.
func (s *Session) Step(now time.Duration, event protocols.Event, out *protocols.Effects) (told []Told, mine bool) {
	switch e := event.(type) {
	case protocols.Recovered:
		s.connect(now, out)
		s.look(now, out)
		return nil, false // who has it boots as well
	case protocols.TimerFired:
		if e.Timer != timerSession {
			return nil, false
		}
		return s.watchOver(now, out), true
	case protocols.Disconnected:
		if e.Peer != s.Server {
			return nil, slices.Contains(s.Servers, e.Peer)
		}
		return s.lose(now, out), true
	case protocols.Received:
		if !slices.Contains(s.Servers, e.From) {
			return nil, false
		}
		if e.From == s.Server {
			s.Heard = now
			told = s.receive(now, e.Message, out)
		}
		return told, true
	}
	return nil, false
}

// Call asks the service. It reports false, and asks nothing, while there is no connection.
func (s *Session) Call(now time.Duration, operation tree.Operation, watch bool, out *protocols.Effects) (xid int32, asked bool) {
	if !s.Attached {
		return 0, false
	}
	s.Calls++
	s.send(now, Call{Xid: s.Calls, Operation: operation, Watch: watch}, out)
	return s.Calls, true
}

func (s *Session) send(now time.Duration, call Call, out *protocols.Effects) {
	s.Spoken = now
	s.Open = append(s.Open, call)
	out.Send(s.Server, call)
}

// third is a third of the session timeout. The client pings the server after sending
// nothing for one third, and leaves it after hearing nothing for two. So a client that is
// cut off knows it before the session can end.
func (s *Session) third() time.Duration { return time.Duration(s.Timeout) * time.Millisecond / 3 }

// pause is how long a client waits after trying all servers.
func (s *Session) pause() time.Duration { return time.Duration(s.Timeout) * time.Millisecond / 20 }

// look sets the timer for the next action that is due.
func (s *Session) look(now time.Duration, out *protocols.Effects) {
	if s.Server == 0 {
		out.SetTimer(timerSession, s.pause(), s.pause())
		return
	}
	next := s.Heard + 2*s.third()
	if s.Attached {
		next = min(next, s.Spoken+s.third())
	}
	out.SetTimer(timerSession, max(next-now, 0), max(next-now, 0))
}

// watchOver does what is due.
func (s *Session) watchOver(now time.Duration, out *protocols.Effects) (told []Told) {
	if s.Server == 0 {
		s.connect(now, out)
	} else if now-s.Heard >= 2*s.third() {
		told = s.lose(now, out)
	} else if s.Attached && now-s.Spoken >= s.third() {
		s.send(now, Call{Xid: HeartbeatXid, Operation: tree.Operation{Op: Ping}}, out)
	}
	s.look(now, out)
	return told
}

// connect asks the next server.
func (s *Session) connect(now time.Duration, out *protocols.Effects) {
	s.Server = s.Servers[(uint64(s.Self)+s.Hellos)%uint64(len(s.Servers))]
	s.Hellos++
	s.Tried++
	s.Heard, s.Spoken, s.Attached = now, now, false
	out.Send(s.Server, Hello{
		LastZxid: s.LastZxid, Timeout: s.Timeout, Session: s.ID, Password: s.Password,
		Secret: s.secret(),
	})
}

// secret names the current connection. A real client's secret must be unguessable.
func (s *Session) secret() string { return fmt.Sprint(s.Self, " ", s.Hellos) }

// lose gives a connection up, and tries the next server, after a pause if none took the client.
func (s *Session) lose(now time.Duration, out *protocols.Effects) []Told {
	out.Send(s.Server, Bye{})
	lost := slices.DeleteFunc(s.Open, func(c Call) bool { return onWatches(c.Operation.Op) })
	attached := s.Attached
	if attached {
		out.Note(protocols.Note{Kind: Suspended, Term: uint64(s.ID)})
	}
	s.Open = nil
	if s.Tried < len(s.Servers) {
		s.connect(now, out)
	} else {
		s.Server, s.Attached, s.Tried = 0, false, 0
		s.look(now, out)
	}
	if !attached {
		return nil
	}
	return []Told{Lost{Calls: lost}}
}

// receive takes a message from the server. What comes before the answer to the last Hello
// belongs to an earlier connection.
func (s *Session) receive(now time.Duration, message protocols.Message, out *protocols.Effects) []Told {
	switch m := message.(type) {
	case Welcome:
		if m.Secret == s.secret() {
			return s.welcomed(now, m, out)
		}
	case Bye:
		if s.Attached || m.Secret == s.secret() {
			return s.lose(now, out)
		}
	}
	if !s.Attached {
		return nil
	}
	switch m := message.(type) {
	case Event:
		m.Zxid = max(m.Zxid, 0) // what was missed meanwhile has no number
		s.LastZxid = max(s.LastZxid, m.Zxid)
		out.Note(protocols.Note{Kind: Notified, Term: uint64(s.ID), Slot: uint64(m.Zxid), Text: m.Change.Path, Value: m.Change.Kind})
		s.fired(m.Change)
		return []Told{m}
	case Answer:
		at := slices.IndexFunc(s.Open, func(c Call) bool { return c.Xid == m.Xid })
		if at < 0 || at > 0 && m.Xid != HeartbeatXid {
			return s.lose(now, out) // it answers another one
		}
		call := s.Open[at]
		s.Open = slices.Delete(s.Open, at, at+1)
		if m.Zxid > 0 { // the answer to what is about watches alone shows nothing
			s.LastZxid = max(s.LastZxid, m.Zxid)
			s.note(&call, &m, out)
		}
		if onWatches(call.Operation.Op) {
			return nil
		}
		s.watches(&call, m.Result.Code)
		return []Told{m}
	}
	return nil
}

// welcomed goes on with the session, or with a new one if it is over.
func (s *Session) welcomed(now time.Duration, m Welcome, out *protocols.Effects) []Told {
	if m.Session == 0 {
		out.Note(protocols.Note{Kind: Ended, Term: uint64(s.ID)})
		s.ID, s.Password, s.Watched = 0, "", nil
		s.connect(now, out)
		return []Told{Expired{}}
	}
	s.Tried = 0
	s.Attached, s.ID, s.Password, s.Timeout = true, m.Session, m.Password, m.Timeout
	out.Note(protocols.Note{Kind: Connected, Term: uint64(s.ID), Slot: uint64(s.Timeout)})
	if len(s.Watched) == 0 && s.Follows == "" {
		return nil
	}
	watching := Watching{
		Since: s.LastZxid, Data: sorted(s.Watched[OfData]), Exist: sorted(s.Watched[0]), Children: sorted(s.Watched[OfChildren]),
	}
	if s.Follows != "" {
		watching.Recursive = []string{s.Follows}
	}
	s.send(now, Call{Xid: -8, Operation: tree.Operation{Op: SetWatches2}, Watching: watching}, out)
	return nil
}

// note records what an answer shows, for the service's checkers.
func (s *Session) note(call *Call, a *Answer, out *protocols.Effects) {
	saw := protocols.Note{Kind: Saw, Term: uint64(s.ID), Slot: uint64(a.Zxid)}
	if call.Watch {
		saw.Text = call.Operation.Path
	}
	out.Note(saw)
	switch op := &call.Operation; {
	case op.Op == SetWatches2 && s.Follows != "":
		out.Note(protocols.Note{Kind: Following, Term: uint64(s.ID), Text: s.Follows})
	case op.Op == tree.Create && op.Flags == tree.EphemeralSequential && a.Result.Code == tree.OK:
		_, name, _ := strings.Cut(a.Result.Path, op.Path)
		number, _ := strconv.ParseUint(name, 10, 64)
		out.Note(protocols.Note{Kind: Numbered, Term: number, Slot: uint64(a.Zxid), Text: parent(op.Path)})
	case op.Op == tree.GetChildren && a.Result.Code == tree.OK:
		for _, kind := range []Kinds{0, OfData} {
			for _, path := range sorted(s.Watched[kind]) {
				there := slices.Contains(a.Result.Children, path[strings.LastIndexByte(path, '/')+1:])
				if parent(path) == op.Path && there != (kind == OfData) {
					out.Note(protocols.Note{Kind: Missed, Term: uint64(s.ID), Slot: uint64(a.Zxid), Text: path})
				}
			}
		}
	case op.Op == tree.MultiRead && s.Follows != "":
		for i, part := range a.Result.Parts {
			version := uint64(0)
			if part.Code == tree.OK {
				version = uint64(part.Stat.Version) + 1
			}
			out.Note(protocols.Note{Kind: Read, Term: uint64(s.ID), Slot: version, Text: op.Parts[i].Path})
		}
	}
}

// watches records a watch that an answer set. On a missing node it waits for the creation
// (kind 0).
func (s *Session) watches(call *Call, code tree.Code) {
	kind := call.watches(code)
	if kind == 0 {
		return
	} else if code == tree.NoNode {
		kind = 0
	}
	paths := s.Watched[kind]
	put(&paths, call.Operation.Path, true)
	put(&s.Watched, kind, paths)
}

// fired forgets the watches that an event has ended.
func (s *Session) fired(change tree.Change) {
	if change.Kind != tree.ChildrenChanged {
		delete(s.Watched[0], change.Path)
		delete(s.Watched[OfData], change.Path)
	}
	if change.Kind == tree.ChildrenChanged || change.Kind == tree.Deleted {
		delete(s.Watched[OfChildren], change.Path)
	}
}
