package zookeeper

import (
	"fmt"
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/internal/ordered"
	"quorumlab/protocols/zookeeper/tree"
)

// Status is what a server reports about itself to operators.
type Status struct {
	// Role is leader, follower, observer, standalone or read-only, or "" if no client is served.
	Role string
	// Zxid is the zxid of the last applied operation.
	Zxid int64
	// Leader is the current leader, or 0 if there is none.
	Leader protocols.NodeID
	// Members is the number of voters.
	Members int
	// Followers is the number of followers that are synchronized with this server, if it leads.
	Followers int
	// Observers is the number of observers that are synchronized with this server, if it leads.
	Observers int
	// Nodes is the number of znodes.
	Nodes int
	// Ephemerals is the number of ephemeral znodes.
	Ephemerals int
	// Sessions is the number of open sessions in the ensemble.
	Sessions int
	// Watches is the number of pairs of a connection to this server and a path that it watches.
	Watches int
	// Watchers is the number of those connections.
	Watchers int
	// WatchedPaths is the number of watched paths. It includes those of closed connections for a few seconds.
	WatchedPaths int
	// WatchBytes is the approximate memory of the watches.
	WatchBytes int
	// WatchBytesMax is the limit of WatchBytes.
	WatchBytesMax int
	// SessionsMax is the limit of Sessions.
	SessionsMax int
	// DataBytes is the approximate size of all znodes.
	DataBytes int64
	// TreeBytes is their size as the quota counts it.
	TreeBytes int64
	// TreeQuota is the limit of TreeBytes as far as this server knows, or 0 for none.
	TreeQuota int64
	// QuotaRefusals is as in Server.
	QuotaRefusals int64
	// HasCaughtUp is false while the tree may lack writes that were committed before this server started.
	HasCaughtUp bool
}

// syncReporter is a consensus node that, while it is the leader, can count the followers and
// observers that have caught up with it.
type syncReporter interface {
	CountSyncedLearners() (followers, observers int)
}

// Status returns the server's current status.
func (s *Server) Status() Status {
	t := s.tree()
	status := Status{
		Role: s.Role(), Zxid: t.Zxid, Leader: s.Leader, Members: len(s.Members), Nodes: t.Nodes.Count, Ephemerals: t.EphemeralCount(), Sessions: len(t.Sessions),
		DataBytes: int64(t.Nodes.Size()), WatchedPaths: len(s.Watches.ByPath), HasCaughtUp: s.HasCaughtUp && s.IsConfirmed,
		WatchBytes: s.Watches.totalBytes(), WatchBytesMax: s.Options.WatchBytesMax, SessionsMax: t.SessionLimit(),
		TreeBytes: t.Bytes, TreeQuota: s.Quota().Bytes, QuotaRefusals: s.QuotaRefusals,
	}
	for _, id := range ordered.Keys(s.Watches.ByConnection) {
		if count := len(s.Watches.ByConnection[id]); count > 0 {
			status.Watches += count
			status.Watchers++
		}
	}
	if leader, ok := s.Replicator.(syncReporter); ok {
		status.Followers, status.Observers = leader.CountSyncedLearners()
	}
	return status
}

// ReadOnlyRole is the Status.Role of a server that answers reads without a quorum.
const ReadOnlyRole = "read-only"

// Role returns Status.Role, in constant time.
func (s *Server) Role() string {
	switch {
	case s.awaitsTakeover(), s.tree().IsFrozen(): // Probes must not send clients here.
		return ""
	case s.ReadOnly:
		return ReadOnlyRole
	case s.Leader == 0:
		return ""
	case len(s.Servers) == 1 && len(s.Options.Specs) == 0:
		return "standalone"
	case s.Leader == s.Self:
		return "leader"
	case !s.hasVote():
		return "observer"
	}
	return "follower"
}

// Dump lists a server's sessions and watches for operators. It may be large.
type Dump struct {
	// Timeouts holds the timeout of every session, in milliseconds.
	Timeouts map[SessionID]int32
	// Ephemerals holds the paths of the ephemeral znodes of each session that has any.
	Ephemerals map[SessionID][]string
	// Watched holds the paths that each session watches at this server. They are not sorted.
	Watched map[SessionID][]string
}

// SessionID is a session ID that is printed in hexadecimal, but remains a number in JSON.
type SessionID int64

// String returns the session ID in hexadecimal, as ZooKeeper prints it.
func (s SessionID) String() string { return fmt.Sprintf("%#x", uint64(s)) }

// Dump returns the server's sessions and watches.
func (s *Server) Dump() Dump {
	l := Dump{map[SessionID]int32{}, map[SessionID][]string{}, map[SessionID][]string{}}
	for _, id := range ordered.Keys(s.tree().Sessions) {
		l.Timeouts[SessionID(id)] = s.tree().Sessions[id].Timeout
		if paths := s.ephemerals(id); len(paths) > 0 {
			l.Ephemerals[SessionID(id)] = paths
		}
	}
	// There may be millions of watches, and the server answers nobody meanwhile, so they are only copied.
	for _, client := range ordered.Keys(s.Watches.ByConnection) {
		if paths := s.Watches.ByConnection[client]; len(paths) > 0 {
			id := SessionID(s.Connections[client].Session)
			l.Watched[id] = append(l.Watched[id], paths...)
		}
	}
	return l
}

// Watchers returns the sessions that watch each path, in increasing order.
func (d Dump) Watchers() map[string][]SessionID {
	watchers := map[string][]SessionID{}
	for _, id := range ordered.Keys(d.Watched) {
		for _, path := range d.Watched[id] {
			watchers[path] = append(watchers[path], id)
		}
	}
	return watchers
}

// ephemerals returns the paths of a session's ephemeral nodes.
func (s *Server) ephemerals(session int64) []string {
	return s.tree().Read(session, tree.Operation{Op: tree.GetEphemerals, Path: "/"}).Children
}

// hasVote reports whether the server is a member whose vote counts. That of a member with a new disk does
// not, until the others have admitted the disk.
func (s *Server) hasVote() bool {
	repairable, ok := protocols.As[protocols.Repairable](s.Replicator)
	return slices.Contains(s.Members, s.Self) && (!ok || repairable.Repaired())
}
