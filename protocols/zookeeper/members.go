package zookeeper

import (
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper/tree"
)

// The replication protocol decides who votes. Clients read the voters from the node
// /zookeeper/config, which the leader's server keeps current, no matter who changed the
// members. A client that changes them asks its own server, which forwards to the leader's:
// that one knows the current members and makes one change at a time. The client's call is
// executed once the new members are in force, by an entry that writes them into the node.

// MemberChange is a client's requested change to the configuration: Joining lists server
// specs and Leaving server numbers, separated by commas; or Members lists all specs.
type MemberChange struct {
	Joining, Leaving, Members string
	// From is the version that the configuration must have, -1 for any.
	From int64
}

// ChangeMembers has the leader's server make a change for a client's call, which Entry names.
type ChangeMembers struct {
	Entry  tree.Entry
	Change MemberChange
}

// Unchanged tells the client's server that nothing was changed, and why.
type Unchanged struct {
	Entry tree.Entry
	Code  tree.Code
}

// Changing is a membership change that the protocol is making for a client at the server
// From. Request is 0 if there is none; Answered says that the protocol has answered it.
type Changing struct {
	Request  uint64
	From     protocols.NodeID
	Entry    tree.Entry
	Answered bool
	Refusal  string
}

// refusedAs maps the protocol's refusals to errors.
var refusedAs = map[string]tree.Code{
	protocols.Conflict: tree.ReconfigInProgress, protocols.NoQuorum: tree.NewConfigNoQuorum, protocols.Aborted: tree.BadArguments,
}

// changeMembers takes the call of a client that has nothing else under way.
func (s *Server) changeMembers(now time.Duration, id protocols.NodeID, c *Connection, call *Call, out *protocols.Effects) {
	code := tree.OK
	if !s.Options.Reconfigure {
		code = tree.ReconfigDisabled
	} else if len(s.Options.Specs) == 0 {
		code = tree.Unimplemented // as by a ZooKeeper that is alone
	}
	if code != tree.OK {
		s.answer(id, c, call, s.tree().Zxid, tree.Result{Op: tree.Reconfigure, Code: code}, out)
		return
	}
	c.Waiting = append(c.Waiting, Waiting{Call: *call, Op: tree.Reconfigure, Number: c.Number + 1})
	s.Connections[id] = *c
	change := ChangeMembers{
		Entry: tree.Entry{Session: c.Session, Attachment: c.Attachment, Number: c.Number + 1}, Change: call.Change,
	}
	switch s.LedBy {
	case 0:
		s.hangUp(id, ReasonNoLeader, out)
	case s.Self:
		s.change(now, s.Self, &change, out)
	default:
		out.Send(s.LedBy, change)
	}
}

// change makes a change as the leader's server. A server known not to lead is no longer
// asked.
func (s *Server) change(now time.Duration, from protocols.NodeID, m *ChangeMembers, out *protocols.Effects) {
	if s.LedBy != s.Self {
		return
	}
	text, version := s.tree().Configuration()
	specs, _ := parseSpecs(text)
	code := tree.OK
	switch {
	case s.Changing.Request != 0:
		code = tree.ReconfigInProgress
	case m.Change.From != -1 && m.Change.From != version:
		code = tree.BadVersion
	default:
		specs, code = m.Change.apply(specs)
	}
	if code == tree.OK && !s.tree().MayConfigure(m.Entry.Session) {
		code = tree.NoAuth
	}
	if code != tree.OK {
		s.leave(now, from, m.Entry, code, out)
		return
	}
	m.Entry.Operation = tree.Operation{Op: tree.Reconfigure, Data: textOf(specs)}
	voters := votersOf(specs)
	if slices.Equal(voters, s.Members) {
		s.ask(now, []tree.Entry{m.Entry}, out)
		return
	}
	s.Changing = Changing{Request: s.number(), From: from, Entry: m.Entry}
	s.replicate(now, protocols.Requested{Request: s.Changing.Request, Command: protocols.Reconfigure{Members: voters}}, out)
}

// changed goes on with a change when the protocol has answered.
func (s *Server) changed(now time.Duration, out *protocols.Effects) {
	if !s.Changing.Answered {
		return
	}
	c := s.Changing
	s.Changing = Changing{}
	if c.Refusal != "" {
		s.leave(now, c.From, c.Entry, refusedAs[c.Refusal], out)
		return
	}
	s.RecordedAt = now
	s.ask(now, []tree.Entry{c.Entry}, out)
}

// leave tells a client's server that nothing was changed.
func (s *Server) leave(now time.Duration, from protocols.NodeID, entry tree.Entry, code tree.Code, out *protocols.Effects) {
	if told := (Unchanged{Entry: entry, Code: code}); from == s.Self {
		s.unchanged(now, &told, out)
	} else {
		out.Send(from, told)
	}
}

// unchanged answers the client.
func (s *Server) unchanged(now time.Duration, u *Unchanged, out *protocols.Effects) {
	id, here := s.Attached[u.Entry.Session]
	c := s.Connections[id]
	if !here || c.Attachment != u.Entry.Attachment || !c.changes() {
		return
	}
	call := c.Waiting[0].Call.(Call)
	c.Waiting = c.Waiting[1:]
	s.Connections[id] = c
	s.answer(id, &c, &call, s.tree().Zxid, tree.Result{Op: tree.Reconfigure, Code: u.Code}, out)
	s.resume(now, id, out)
}

// changes reports whether the client is waiting for a membership change.
func (c Connection) changes() bool {
	return len(c.Waiting) > 0 && c.Waiting[0].Number != 0 && c.Waiting[0].Op == tree.Reconfigure
}

// record writes the voters to /zookeeper/config, if it is out of date.
func (s *Server) record(now time.Duration, out *protocols.Effects) {
	if len(s.Options.Specs) == 0 || s.Changing.Request != 0 || s.RecordedAt != 0 && now-s.RecordedAt <= retryAfter*s.Options.Tick {
		return
	}
	text, _ := s.tree().Configuration()
	specs, _ := parseSpecs(text)
	var next []Spec
	votes := func(id protocols.NodeID) bool { return slices.Contains(s.Members, id) }
	for _, known := range s.Options.Specs {
		if known.Observer = !votes(known.ID); text == "" || !known.Observer {
			next = append(next, known)
		}
	}
	for _, told := range specs { // who made a change may know better where a server is
		before := told.Observer
		told.Observer = !votes(told.ID)
		if at := slices.IndexFunc(next, func(s Spec) bool { return s.ID == told.ID }); at >= 0 {
			next[at] = told
		} else if before {
			next = append(next, told)
		}
	}
	slices.SortFunc(next, func(a, b Spec) int { return int(a.ID) - int(b.ID) })
	if wanted := textOf(next); wanted != text {
		s.RecordedAt = now
		s.ask(now, []tree.Entry{{Operation: tree.Operation{Op: tree.Reconfigure, Data: wanted}}}, out)
	}
}

// Voters returns the current voters, plus those that a change would add, if it can be made.
func (s *Server) Voters(change MemberChange) []protocols.NodeID {
	text, _ := s.tree().Configuration()
	specs, _ := parseSpecs(text)
	next, _ := change.apply(specs)
	all := append(votersOf(next), s.Members...)
	slices.Sort(all)
	return slices.Compact(all)
}
