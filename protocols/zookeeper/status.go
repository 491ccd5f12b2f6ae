package zookeeper

import (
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

// followed is a Replicator that knows, while it leads, how many others are up to date.
type followed interface {
	Synchronized() (followers, observers int)
}

// SessionStatus is a session with its ephemeral nodes; Timeout is in milliseconds.
type SessionStatus struct {
	ID         int64
	Timeout    int32
	Ephemerals []string
}

// WatchStatus is a path that a session watches at this server.
type WatchStatus struct {
	Session int64
	Path    string
}

// Status returns the server's current status.
func (s *Server) Status() Status {
	t := s.tree()
	status := Status{
		Zxid: t.Zxid, Leader: s.LedBy, Members: len(s.Members), Nodes: t.Nodes.Count, Ephemerals: t.Ephemerals(), Sessions: len(t.Sessions),
		DataBytes: int64(t.Nodes.Size()),
	}
	for _, id := range sorted(s.Watches.Watched) {
		status.Watches += len(s.Watches.Watched[id])
	}
	if leader, ok := s.Replicator.(followed); ok {
		status.Followers, status.Observers = leader.Synchronized()
	}
	switch {
	case s.ReadOnly:
		status.Role = "read-only"
	case s.LedBy == 0:
	case len(s.Servers) == 1:
		status.Role = "standalone"
	case s.LedBy == s.Self:
		status.Role = "leader"
	case !slices.Contains(s.Members, s.Self):
		status.Role = "observer"
	default:
		status.Role = "follower"
	}
	return status
}

// SessionList returns all sessions, sorted by number.
func (s *Server) SessionList() []SessionStatus {
	list := make([]SessionStatus, 0, len(s.tree().Sessions))
	for _, id := range sorted(s.tree().Sessions) {
		list = append(list, SessionStatus{ID: id, Timeout: s.tree().Sessions[id].Timeout, Ephemerals: s.ephemerals(id)})
	}
	return list
}

// WatchList returns the watches at this server, sorted by path.
func (s *Server) WatchList() []WatchStatus {
	var list []WatchStatus
	for _, path := range sorted(s.Watches.Paths) {
		for _, watch := range s.Watches.Paths[path] {
			list = append(list, WatchStatus{Session: s.Connections[watch.Connection].Session, Path: path})
		}
	}
	return list
}

// ephemerals returns the paths of a session's ephemeral nodes.
func (s *Server) ephemerals(session int64) []string {
	return s.tree().Read(session, tree.Operation{Op: tree.GetEphemerals, Path: "/"}).Children
}
