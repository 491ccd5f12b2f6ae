package zookeeper

import (
	"slices"
	"strings"

	"quorumlab/protocols"
	"quorumlab/protocols/internal/ordered"
	"quorumlab/protocols/zookeeper/tree"
)

// A watch belongs to a connection. After reconnecting, a client sets its watches again and sends
// the last zxid it has seen, and the server triggers the watches on znodes that changed since then.
// A watch event leaves the server before any response that shows the same change, because both are
// sent in the order in which the tree changed.

// WatchManager holds the watches of all connections of one server.
type WatchManager struct {
	// ByPath holds the watches on each path, oldest first.
	ByPath map[string][]Watch
	// ByConnection holds the set of paths that each connection watches.
	ByConnection map[protocols.NodeID]map[string]bool
	// Bytes holds the approximate memory that each connection's watches use.
	Bytes map[protocols.NodeID]int
}

const (
	// watchBytes is the approximate memory that a watch uses in addition to its path.
	watchBytes = 200
	// maxWatchBytes limits the memory of all watches of a server: about two million typical ones.
	maxWatchBytes = 512 << 20
)

// Watch records the kinds of watch that one connection has on a path.
type Watch struct {
	// Connection is the node ID of the watching client.
	Connection protocols.NodeID
	// Kinds is the set of watches that the client has on the path.
	Kinds WatchKinds
}

// WatchKinds is a bit set of kinds of watch.
type WatchKinds uint8

// These are the kinds of watch that a client can set on a path.
const (
	// DataWatch fires once, when the znode is created, written or deleted.
	DataWatch WatchKinds = 1 << iota
	// ChildWatch fires once, when the znode's list of children changes or the znode is deleted.
	ChildWatch
	// PersistentWatch fires for every change to the znode or to its list of children.
	PersistentWatch
	// RecursiveWatch fires whenever the znode or a descendant is created, written or deleted.
	RecursiveWatch
)

// These tables convert the numbers in ZooKeeper's watch requests to WatchKinds. kindsByType is
// indexed by the watcher type of a CheckWatches or RemoveWatches request, and kindsByMode by the
// mode of an AddWatch request.
var (
	kindsByType = []WatchKinds{0, ChildWatch, DataWatch, DataWatch | ChildWatch | PersistentWatch | RecursiveWatch, PersistentWatch, RecursiveWatch}
	kindsByMode = []WatchKinds{PersistentWatch, RecursiveWatch}
)

// isServerOp reports whether an operation concerns watches, the connection or the cluster's
// membership. The server handles such an operation itself, instead of passing it to the replicated
// tree of znodes.
func isServerOp(op tree.Op) bool {
	switch op {
	case Ping, tree.Reconfigure, CheckWatches, RemoveWatches, SetWatches, SetWatches2, AddWatch:
		return true
	}
	return false
}

// add sets the given kinds of watch on a path for a connection, in addition to those it has.
func (w *WatchManager) add(client protocols.NodeID, path string, kinds WatchKinds) {
	list := w.ByPath[path]
	if w.ByConnection[client][path] {
		list[slices.IndexFunc(list, func(x Watch) bool { return x.Connection == client })].Kinds |= kinds
		return
	}
	path = strings.Clone(path) // Do not keep a large request alive through this substring.
	watched := w.ByConnection[client]
	put(&watched, path, true)
	put(&w.ByConnection, client, watched)
	put(&w.Bytes, client, w.Bytes[client]+watchBytes+len(path))
	put(&w.ByPath, path, append(list, Watch{Connection: client, Kinds: kinds}))
}

// remove removes the given kinds of watch that a connection has on a path, and returns the kinds
// that were removed.
func (w *WatchManager) remove(client protocols.NodeID, path string, kinds WatchKinds) WatchKinds {
	list := w.ByPath[path]
	at := slices.IndexFunc(list, func(x Watch) bool { return x.Connection == client })
	if at < 0 {
		return 0
	}
	had := list[at].Kinds & kinds
	if list[at].Kinds &^= kinds; list[at].Kinds != 0 {
		return had
	}
	w.release(client, path)
	w.setWatchers(path, slices.Delete(list, at, at+1))
	return had
}

// release removes a path from the set that the given client's connection watches, and subtracts the
// watch's memory from the connection's total. The caller must also remove the client from the
// reverse index, the path's list of watches.
func (w *WatchManager) release(client protocols.NodeID, path string) {
	delete(w.ByConnection[client], path)
	w.Bytes[client] -= watchBytes + len(path)
}

// setWatchers replaces the list of watches on a path. An empty list removes the path.
func (w *WatchManager) setWatchers(path string, list []Watch) {
	if len(list) == 0 {
		delete(w.ByPath, path)
	} else { // An assignment also replaces the map's key, so the path must be cloned again.
		w.ByPath[strings.Clone(path)] = list
	}
}

// removeConnection removes all watches of a connection.
func (w *WatchManager) removeConnection(client protocols.NodeID) {
	for _, path := range ordered.Keys(w.ByConnection[client]) {
		w.remove(client, path, ^WatchKinds(0))
	}
	delete(w.ByConnection, client)
	delete(w.Bytes, client)
}

// limitWatches disconnects the clients whose watches use the most memory until the total is at most
// maxWatchBytes. The limit is needed because any client may watch any path, even one that does not
// exist.
func (s *Server) limitWatches(out *protocols.Effects) {
	for ordered.Sum(s.Watches.Bytes, func(bytes int) int { return bytes }) > maxWatchBytes {
		var largest protocols.NodeID
		for _, id := range ordered.Keys(s.Watches.Bytes) {
			if s.Watches.Bytes[id] > s.Watches.Bytes[largest] {
				largest = id
			}
		}
		s.closeConnection(largest, ReasonTooManyWatches, out)
		s.Watches.removeConnection(largest)
	}
}

// watchKind returns the kind of watch that the request sets if its result has the given code, or 0
// if it sets none.
func (r *Request) watchKind(code tree.Code) WatchKinds {
	switch op := r.Operation.Op; {
	case !r.Watch:
	case op == tree.Exists && (code == tree.OK || code == tree.NoNode), op == tree.GetData && code == tree.OK:
		return DataWatch
	case (op == tree.GetChildren || op == tree.GetChildrenStat) && code == tree.OK:
		return ChildWatch
	}
	return 0
}

// triggerWatches sends watch events for all changes that an operation made.
func (s *Server) triggerWatches(o *tree.Outcome, out *protocols.Effects) {
	if len(s.Watches.ByPath) == 0 {
		return
	}
	var notified []protocols.NodeID // Each client gets one event per change, however many watches match.
	for i, change := range o.Changes {
		notified = s.notifyWatchers(notified[:0], change.Path, true, o, i, out)
		if change.Kind != tree.ChildrenChanged {
			for path := change.Path; path != "/"; {
				path = parent(path)
				notified = s.notifyWatchers(notified, path, false, o, i, out)
			}
		}
	}
}

// notifyWatchers sends a watch event to the clients that watch the given path, and removes the
// one-time watches that fired. The event is for the change o.Changes[changeIndex]. isExact is true
// if the path is that of the changed znode, and false if it is an ancestor's.
//
// The first parameter lists the clients that already have the event; they are skipped. The result
// is that list with the newly notified clients appended.
func (s *Server) notifyWatchers(notified []protocols.NodeID, path string, isExact bool, o *tree.Outcome, changeIndex int, out *protocols.Effects) []protocols.NodeID {
	list := s.Watches.ByPath[path]
	if len(list) == 0 {
		return notified
	}
	c := o.Changes[changeIndex]
	triggered := RecursiveWatch
	switch {
	case !isExact:
	case c.Kind == tree.ChildrenChanged:
		triggered = ChildWatch | PersistentWatch
	case c.Kind == tree.Deleted:
		triggered = DataWatch | ChildWatch | PersistentWatch | RecursiveWatch
	default:
		triggered = DataWatch | PersistentWatch | RecursiveWatch
	}
	// A path may have tens of thousands of watchers, so they share one message and the list is
	// traversed only once. The message omits the ACL, which clients must not see.
	var event protocols.Message = WatchEvent{Zxid: o.Zxid, Change: tree.Change{Kind: c.Kind, Path: c.Path}}
	slices.Sort(notified)
	earlier, remaining := notified, list[:0]
	for _, w := range list {
		if w.Kinds&triggered != 0 {
			w.Kinds &^= triggered & (DataWatch | ChildWatch)
			if _, isDuplicate := slices.BinarySearch(earlier, w.Connection); !isDuplicate && c.IsVisibleTo(s.Connections[w.Connection].Identities) {
				notified = append(notified, w.Connection)
				out.Send(w.Connection, event)
			}
		}
		if w.Kinds == 0 {
			s.Watches.release(w.Connection, path)
		} else {
			remaining = append(remaining, w)
		}
	}
	if len(remaining) < len(list) {
		s.Watches.setWatchers(path, remaining)
	}
	return notified
}

// parent returns the path of a znode's parent.
func parent(path string) string { return path[:max(1, strings.LastIndexByte(path, '/'))] }

// processWatchRequest executes a ping or a request that adds, checks, removes or restores watches,
// and returns the result.
func (s *Server) processWatchRequest(client protocols.NodeID, request *Request, out *protocols.Effects) tree.Result {
	w := request.WatchRequest
	result := tree.Result{Op: request.Operation.Op}
	switch request.Operation.Op {
	case AddWatch:
		if w.Kind < 0 || int(w.Kind) >= len(kindsByMode) {
			result.Code = tree.MarshallingError
			break
		}
		s.Watches.add(client, w.Path, kindsByMode[w.Kind])
	case CheckWatches, RemoveWatches:
		if w.Kind < 1 || int(w.Kind) >= len(kindsByType) {
			result.Code = tree.MarshallingError
			break
		}
		had := s.Watches.remove(client, w.Path, kindsByType[w.Kind])
		if had == 0 {
			result.Code = tree.NoWatcher
		} else if request.Operation.Op == CheckWatches {
			s.Watches.add(client, w.Path, had)
		}
	case SetWatches, SetWatches2:
		s.setWatches(client, &w, out)
	}
	return result
}

// setWatches restores the watches of a client that has reconnected. A one-time watch on a znode
// that changed in the meantime is triggered instead.
func (s *Server) setWatches(client protocols.NodeID, w *WatchRequest, out *protocols.Effects) {
	restore := func(paths []string, kinds WatchKinds, existed bool) {
		for _, path := range paths {
			change := tree.Change{Path: path}
			switch stat, exists := s.tree().Stat(path); {
			case kinds == PersistentWatch || kinds == RecursiveWatch: // As in ZooKeeper, these miss the changes.
			case existed && !exists:
				change.Kind = tree.Deleted
			case exists && !existed:
				change.Kind = tree.Created
			case exists && kinds == DataWatch && stat.Mzxid > w.RelativeZxid:
				change.Kind = tree.DataChanged
			case exists && kinds == ChildWatch && stat.Pzxid > w.RelativeZxid:
				change.Kind = tree.ChildrenChanged
			}
			if change.Kind == 0 {
				s.Watches.add(client, path, kinds)
			} else { // As in ZooKeeper, the znode's ACL does not hide this event.
				out.Send(client, WatchEvent{Zxid: -1, Change: change}) // The event may stand for several changes.
			}
		}
	}
	restore(w.Data, DataWatch, true)
	restore(w.Exist, DataWatch, false)
	restore(w.Children, ChildWatch, true)
	restore(w.Persistent, PersistentWatch, true)
	restore(w.Recursive, RecursiveWatch, true)
}
