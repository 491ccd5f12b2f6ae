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

// ReconfigRequest is a client's requested change to the configuration: Joining lists server
// specs and Leaving server numbers, separated by commas; or Members lists all specs.
type ReconfigRequest struct {
	Joining, Leaving, Members string
	// FromVersion is the version that the configuration must have, -1 for any.
	FromVersion int64
}

// ForwardReconfig has the leader's server make a change for a client's call, which Entry names.
type ForwardReconfig struct {
	Entry  tree.Entry
	Change ReconfigRequest
}

// ReconfigRejected tells the client's server that nothing was changed, and why.
type ReconfigRejected struct {
	Entry tree.Entry
	Code  tree.Code
}

// PendingReconfig is a membership change that the protocol is making for a client at the server
// From. Request is 0 if there is none; Answered says that the protocol has answered it.
type PendingReconfig struct {
	Request  uint64
	From     protocols.NodeID
	Entry    tree.Entry
	HasReply bool
	Refusal  string
}

// codeByRefusal maps the protocol's refusals to errors.
var codeByRefusal = map[string]tree.Code{
	protocols.Conflict: tree.ReconfigInProgress, protocols.NoQuorum: tree.NewConfigNoQuorum, protocols.Aborted: tree.BadArguments,
}

// onReconfigRequest takes the call of a client that has nothing else under way.
func (s *Server) onReconfigRequest(now time.Duration, id protocols.NodeID, c *Connection, call *Request, out *protocols.Effects) {
	code := tree.OK
	if !s.Options.ReconfigEnabled {
		code = tree.ReconfigDisabled
	} else if len(s.Options.Specs) == 0 {
		code = tree.Unimplemented // as by a ZooKeeper that is alone
	}
	if code != tree.OK {
		s.respond(id, c, call, s.tree().Zxid, tree.Result{Op: tree.Reconfigure, Code: code}, out)
		return
	}
	c.Pending = append(c.Pending, PendingRequest{Request: *call, Op: tree.Reconfigure, Number: c.Number + 1})
	s.Connections[id] = *c
	change := ForwardReconfig{
		Entry: tree.Entry{Session: c.Session, Attachment: c.Attachment, Number: c.Number + 1}, Change: call.Reconfig,
	}
	switch s.Leader {
	case 0:
		s.closeConnection(id, ReasonNoLeader, out)
	case s.Self:
		s.startReconfig(now, s.Self, &change, out)
	default:
		out.Send(s.Leader, change)
	}
}

// startReconfig makes a change as the leader's server. A server known not to lead is no longer
// asked.
func (s *Server) startReconfig(now time.Duration, from protocols.NodeID, m *ForwardReconfig, out *protocols.Effects) {
	if s.Leader != s.Self {
		return
	}
	text, version := s.tree().Configuration()
	specs, _ := parseSpecs(text)
	code := tree.OK
	switch {
	case s.Reconfig.Request != 0:
		code = tree.ReconfigInProgress
	case m.Change.FromVersion != -1 && m.Change.FromVersion != version:
		code = tree.BadVersion
	default:
		specs, code = m.Change.apply(specs)
	}
	if code == tree.OK && !s.tree().MayConfigure(m.Entry.Session) {
		code = tree.NoAuth
	}
	if code != tree.OK {
		s.rejectReconfig(now, from, m.Entry, code, out)
		return
	}
	m.Entry.Operation = tree.Operation{Op: tree.Reconfigure, Data: formatSpecs(specs)}
	voters := votersOf(specs)
	if slices.Equal(voters, s.Members) {
		s.proposeBatch(now, []tree.Entry{m.Entry}, out)
		return
	}
	s.Reconfig = PendingReconfig{Request: s.nextRequestID(), From: from, Entry: m.Entry}
	s.stepReplicator(now, protocols.Requested{Request: s.Reconfig.Request, Command: protocols.Reconfigure{Members: voters}}, out)
}

// finishReconfig goes on with a change when the protocol has answered.
func (s *Server) finishReconfig(now time.Duration, out *protocols.Effects) {
	if !s.Reconfig.HasReply {
		return
	}
	c := s.Reconfig
	s.Reconfig = PendingReconfig{}
	if c.Refusal != "" {
		s.rejectReconfig(now, c.From, c.Entry, codeByRefusal[c.Refusal], out)
		return
	}
	s.ConfigWrittenAt = now
	s.proposeBatch(now, []tree.Entry{c.Entry}, out)
}

// rejectReconfig tells a client's server that nothing was changed.
func (s *Server) rejectReconfig(now time.Duration, from protocols.NodeID, entry tree.Entry, code tree.Code, out *protocols.Effects) {
	if told := (ReconfigRejected{Entry: entry, Code: code}); from == s.Self {
		s.onReconfigRejected(now, &told, out)
	} else {
		out.Send(from, told)
	}
}

// onReconfigRejected answers the client.
func (s *Server) onReconfigRejected(now time.Duration, u *ReconfigRejected, out *protocols.Effects) {
	id, here := s.ConnectionBySession[u.Entry.Session]
	c := s.Connections[id]
	if !here || c.Attachment != u.Entry.Attachment || !c.awaitsReconfig() {
		return
	}
	call := c.Pending[0].Request.(Request)
	c.Pending = c.Pending[1:]
	s.Connections[id] = c
	s.respond(id, &c, &call, s.tree().Zxid, tree.Result{Op: tree.Reconfigure, Code: u.Code}, out)
	s.processPending(now, id, out)
}

// awaitsReconfig reports whether the client is waiting for a membership change.
func (c Connection) awaitsReconfig() bool {
	return len(c.Pending) > 0 && c.Pending[0].Number != 0 && c.Pending[0].Op == tree.Reconfigure
}

// writeConfig writes the voters to /zookeeper/config, if it is out of date.
func (s *Server) writeConfig(now time.Duration, out *protocols.Effects) {
	if len(s.Options.Specs) == 0 || s.Reconfig.Request != 0 || s.ConfigWrittenAt != 0 && now-s.ConfigWrittenAt <= retryTicks*s.Options.Tick {
		return
	}
	text, _ := s.tree().Configuration()
	specs, _ := parseSpecs(text)
	var next []ServerSpec
	votes := func(id protocols.NodeID) bool { return slices.Contains(s.Members, id) }
	for _, known := range s.Options.Specs {
		if known.Observer = !votes(known.ID); text == "" || !known.Observer {
			next = append(next, known)
		}
	}
	for _, told := range specs { // who made a change may know better where a server is
		before := told.Observer
		told.Observer = !votes(told.ID)
		if at := slices.IndexFunc(next, func(s ServerSpec) bool { return s.ID == told.ID }); at >= 0 {
			next[at] = told
		} else if before {
			next = append(next, told)
		}
	}
	slices.SortFunc(next, func(a, b ServerSpec) int { return int(a.ID) - int(b.ID) })
	if wanted := formatSpecs(next); wanted != text {
		s.ConfigWrittenAt = now
		s.proposeBatch(now, []tree.Entry{{Operation: tree.Operation{Op: tree.Reconfigure, Data: wanted}}}, out)
	}
}

// Voters returns the current voters, plus those that a change would add, if it can be made.
func (s *Server) Voters(change ReconfigRequest) []protocols.NodeID {
	text, _ := s.tree().Configuration()
	specs, _ := parseSpecs(text)
	next, _ := change.apply(specs)
	all := append(votersOf(next), s.Members...)
	slices.Sort(all)
	return slices.Compact(all)
}
