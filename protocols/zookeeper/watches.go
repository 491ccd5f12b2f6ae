package zookeeper

import (
	"slices"
	"strings"

	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper/tree"
)

// A watch belongs to a connection. After that breaks, the client sets its watches again and
// says what it saw last; it is told at once what it missed. An event leaves the server
// before any answer that shows the same change, because both go out in the order in which
// the tree changed.

// WatchManager are those of all connections here.
type WatchManager struct {
	// ByPath holds each path's watchers, in the order in which they began.
	ByPath map[string][]Watch
	// ByConnection holds the paths that a connection watches.
	ByConnection map[protocols.NodeID]map[string]bool
	// Bytes holds about how much memory that takes.
	Bytes map[protocols.NodeID]int
}

const (
	// watchBytes is about what a watch takes beside its path.
	watchBytes = 200
	// maxWatchBytes bounds the bytes of all watches of a server: about two million usual ones.
	maxWatchBytes = 512 << 20
)

// Watch is how a connection watches a path: in any of these ways.
type Watch struct {
	Connection protocols.NodeID
	Kinds      WatchKinds
}

// WatchKinds is a set of ways to watch.
type WatchKinds uint8

// The ways to watch a path. The first two end with the first event.
const (
	DataWatch       WatchKinds = 1 << iota // the node, or that there is none
	ChildWatch                             // the names of its children
	PersistentWatch                        // both
	RecursiveWatch                         // the node and all below it, but not the names of children
)

// The types of CheckWatches and RemoveWatches, by ZooKeeper's numbers from 1, and the modes of
// AddWatch from 0.
var (
	kindsByType = []WatchKinds{0, ChildWatch, DataWatch, DataWatch | ChildWatch | PersistentWatch | RecursiveWatch, PersistentWatch, RecursiveWatch}
	kindsByMode = []WatchKinds{PersistentWatch, RecursiveWatch}
)

// isServerOp reports whether a call concerns only watches, the connection or the members,
// and so cannot be forwarded as it is.
func isServerOp(op tree.Op) bool {
	switch op {
	case Ping, tree.Reconfigure, CheckWatches, RemoveWatches, SetWatches, SetWatches2, AddWatch:
		return true
	}
	return false
}

// add has a connection watch a path in some more ways.
func (w *WatchManager) add(id protocols.NodeID, path string, kinds WatchKinds) {
	list := w.ByPath[path]
	if w.ByConnection[id][path] {
		list[slices.IndexFunc(list, func(x Watch) bool { return x.Connection == id })].Kinds |= kinds
		return
	}
	path = strings.Clone(path) // it may be a small part of a large request
	watched := w.ByConnection[id]
	put(&watched, path, true)
	put(&w.ByConnection, id, watched)
	put(&w.Bytes, id, w.Bytes[id]+watchBytes+len(path))
	put(&w.ByPath, path, append(list, Watch{Connection: id, Kinds: kinds}))
}

// remove ends some kinds of watch that a connection has on a path, and returns the ones it had.
func (w *WatchManager) remove(id protocols.NodeID, path string, kinds WatchKinds) WatchKinds {
	list := w.ByPath[path]
	at := slices.IndexFunc(list, func(x Watch) bool { return x.Connection == id })
	if at < 0 {
		return 0
	}
	had := list[at].Kinds & kinds
	if list[at].Kinds &^= kinds; list[at].Kinds != 0 {
		return had
	}
	w.release(id, path)
	w.setWatchers(path, slices.Delete(list, at, at+1))
	return had
}

// release records that a connection no longer watches a path in any way.
func (w *WatchManager) release(id protocols.NodeID, path string) {
	delete(w.ByConnection[id], path)
	w.Bytes[id] -= watchBytes + len(path)
}

// setWatchers replaces the watchers of a path that has some.
func (w *WatchManager) setWatchers(path string, list []Watch) {
	if len(list) == 0 {
		delete(w.ByPath, path)
	} else { // a map keeps the key that it was given last
		w.ByPath[strings.Clone(path)] = list
	}
}

// removeConnection ends all watches of a connection.
func (w *WatchManager) removeConnection(id protocols.NodeID) {
	for _, path := range sortedKeys(w.ByConnection[id]) {
		w.remove(id, path, ^WatchKinds(0))
	}
	delete(w.ByConnection, id)
	delete(w.Bytes, id)
}

// limitWatches disconnects the clients with the most watches while all watches together
// take too much memory. Anybody may watch any path, even one that does not exist.
func (s *Server) limitWatches(out *protocols.Effects) {
	for {
		var largest protocols.NodeID
		all := 0
		for _, id := range sortedKeys(s.Watches.Bytes) {
			if all += s.Watches.Bytes[id]; s.Watches.Bytes[id] > s.Watches.Bytes[largest] {
				largest = id
			}
		}
		if all <= maxWatchBytes {
			return
		}
		s.closeConnection(largest, ReasonTooManyWatches, out)
		s.Watches.removeConnection(largest)
	}
}

// watchKind returns the kind of watch that a call sets if it is answered with a code, 0 if none.
func (c *Request) watchKind(code tree.Code) WatchKinds {
	switch op := c.Operation.Op; {
	case !c.Watch:
	case op == tree.Exists && (code == tree.OK || code == tree.NoNode), op == tree.GetData && code == tree.OK:
		return DataWatch
	case (op == tree.GetChildren || op == tree.GetChildrenStat) && code == tree.OK:
		return ChildWatch
	}
	return 0
}

// triggerWatches notifies watchers of an operation's changes.
func (s *Server) triggerWatches(o *tree.Outcome, out *protocols.Effects) {
	if len(s.Watches.ByPath) == 0 {
		return
	}
	var told []protocols.NodeID // who is told of a change, once however it watches
	for i, change := range o.Changes {
		told = s.notifyWatchers(told[:0], change.Path, true, o, i, out)
		if change.Kind != tree.ChildrenChanged {
			for path := change.Path; path != "/"; {
				path = parent(path)
				told = s.notifyWatchers(told, path, false, o, i, out)
			}
		}
	}
}

// notifyWatchers notifies a path's watchers of a change at or below it, except those already told.
func (s *Server) notifyWatchers(told []protocols.NodeID, path string, there bool, o *tree.Outcome, change int, out *protocols.Effects) []protocols.NodeID {
	list := s.Watches.ByPath[path]
	if len(list) == 0 {
		return told
	}
	c := o.Changes[change]
	meant := RecursiveWatch
	switch {
	case !there:
	case c.Kind == tree.ChildrenChanged:
		meant = ChildWatch | PersistentWatch
	case c.Kind == tree.Deleted:
		meant = DataWatch | ChildWatch | PersistentWatch | RecursiveWatch
	default:
		meant = DataWatch | PersistentWatch | RecursiveWatch
	}
	// A path may have tens of thousands of watchers. So they share one message, which lacks the ACL
	// because that is not for clients, and the list is traversed only once.
	var event protocols.Message = WatchEvent{Zxid: o.Zxid, Change: tree.Change{Kind: c.Kind, Path: c.Path}}
	slices.Sort(told)
	earlier, remaining := told, list[:0]
	for _, w := range list {
		if w.Kinds&meant != 0 {
			w.Kinds &^= meant & (DataWatch | ChildWatch)
			if _, notified := slices.BinarySearch(earlier, w.Connection); !notified && s.tree().MaySee(s.Connections[w.Connection].Session, c) {
				told = append(told, w.Connection)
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
	return told
}

// parent returns the path of a node's parent.
func parent(path string) string { return path[:max(1, strings.LastIndexByte(path, '/'))] }

// processWatchRequest answers a call that concerns only watches or the connection.
func (s *Server) processWatchRequest(id protocols.NodeID, c *Connection, call *Request, out *protocols.Effects) tree.Result {
	w := call.WatchRequest
	result := tree.Result{Op: call.Operation.Op}
	switch call.Operation.Op {
	case AddWatch:
		if w.Kind < 0 || int(w.Kind) >= len(kindsByMode) {
			result.Code = tree.MarshallingError
			break
		}
		s.Watches.add(id, w.Path, kindsByMode[w.Kind])
	case CheckWatches, RemoveWatches:
		if w.Kind < 1 || int(w.Kind) >= len(kindsByType) {
			result.Code = tree.MarshallingError
			break
		}
		had := s.Watches.remove(id, w.Path, kindsByType[w.Kind])
		if had == 0 {
			result.Code = tree.NoWatcher
		} else if call.Operation.Op == CheckWatches {
			s.Watches.add(id, w.Path, had)
		}
	case SetWatches, SetWatches2:
		s.setWatches(id, c, &w, out)
	}
	return result
}

// setWatches takes up the watches of a client that was away, and tells it what it missed.
func (s *Server) setWatches(id protocols.NodeID, c *Connection, w *WatchRequest, out *protocols.Effects) {
	restore := func(paths []string, kinds WatchKinds, existed bool) {
		for _, path := range paths {
			change := tree.Change{Path: path}
			switch stat, exists := s.tree().Stat(path); {
			case kinds == PersistentWatch || kinds == RecursiveWatch: // as in ZooKeeper, these are told nothing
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
				s.Watches.add(id, path, kinds)
			} else if s.tree().MaySee(c.Session, change) {
				out.Send(id, WatchEvent{Zxid: -1, Change: change}) // of one change or several
			}
		}
	}
	restore(w.Data, DataWatch, true)
	restore(w.Exist, DataWatch, false)
	restore(w.Children, ChildWatch, true)
	restore(w.Persistent, PersistentWatch, true)
	restore(w.Recursive, RecursiveWatch, true)
}
