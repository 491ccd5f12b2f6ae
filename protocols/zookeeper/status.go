package zookeeper

import (
	"fmt"
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper/tree"
)

// Status is what a server reports about itself to operators.
type Status struct {
	// Role is leader, follower, observer, standalone or read-only; "" while it serves nobody.
	Role string
	Zxid int64
	// Leader is 0 if there is none; Members is the number of voters.
	Leader  protocols.NodeID
	Members int
	// Followers and Observers are how many of them are up to date with this leader.
	Followers, Observers int
	// Watches counts each path once for each connection that watches it here.
	Nodes, Ephemerals, Sessions, Watches int
	// DataBytes are what the nodes take.
	DataBytes int64
}

// syncReporter is a Replicator that knows, while it leads, how many others are up to date.
type syncReporter interface {
	Synchronized() (followers, observers int)
}

// Status returns the server's current status.
func (s *Server) Status() Status {
	t := s.tree()
	status := Status{
		Zxid: t.Zxid, Leader: s.Leader, Members: len(s.Members), Nodes: t.Nodes.Count, Ephemerals: t.EphemeralCount(), Sessions: len(t.Sessions),
		DataBytes: int64(t.Nodes.Size()),
	}
	for _, id := range sortedKeys(s.Watches.ByConnection) {
		status.Watches += len(s.Watches.ByConnection[id])
	}
	if leader, ok := s.Replicator.(syncReporter); ok {
		status.Followers, status.Observers = leader.Synchronized()
	}
	switch {
	case s.ReadOnly:
		status.Role = "read-only"
	case s.Leader == 0:
	case len(s.Servers) == 1:
		status.Role = "standalone"
	case s.Leader == s.Self:
		status.Role = "leader"
	case !slices.Contains(s.Members, s.Self):
		status.Role = "observer"
	default:
		status.Role = "follower"
	}
	return status
}

// Dump are a server's sessions and watches, for operators. They may be long.
type Dump struct {
	// Timeouts are those of all sessions, in milliseconds; Ephemerals the nodes of those that have any.
	Timeouts   map[SessionID]int32
	Ephemerals map[SessionID][]string
	// Watched and Watchers say which sessions watch which paths at this server.
	Watched  map[SessionID][]string
	Watchers map[string][]SessionID
}

// SessionID is a number in JSON, and hexadecimal in text.
type SessionID int64

func (s SessionID) String() string { return fmt.Sprintf("%#x", uint64(s)) }

// Dump returns the server's sessions and watches.
func (s *Server) Dump() Dump {
	l := Dump{map[SessionID]int32{}, map[SessionID][]string{}, map[SessionID][]string{}, map[string][]SessionID{}}
	for _, id := range sortedKeys(s.tree().Sessions) {
		l.Timeouts[SessionID(id)] = s.tree().Sessions[id].Timeout
		if paths := s.ephemerals(id); len(paths) > 0 {
			l.Ephemerals[SessionID(id)] = paths
		}
	}
	for _, path := range sortedKeys(s.Watches.ByPath) {
		for _, watch := range s.Watches.ByPath[path] {
			id := SessionID(s.Connections[watch.Connection].Session)
			l.Watched[id], l.Watchers[path] = append(l.Watched[id], path), append(l.Watchers[path], id)
		}
	}
	return l
}

// ephemerals returns the paths of a session's ephemeral nodes.
func (s *Server) ephemerals(session int64) []string {
	return s.tree().Read(session, tree.Operation{Op: tree.GetEphemerals, Path: "/"}).Children
}
