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

// Watches are those of all connections here.
type Watches struct {
	// Paths holds each path's watchers, in the order in which they began.
	Paths map[string][]Watch
	// Watched holds the paths that a connection watches.
	Watched map[protocols.NodeID]map[string]bool
	// Bytes holds about how much memory that takes.
	Bytes map[protocols.NodeID]int
}

const (
	// watchBytes is about what a watch takes beside its path.
	watchBytes = 200
	// watchesMost bounds the bytes of all watches of a server: about two million usual ones.
	watchesMost = 512 << 20
)

// Watch is how a connection watches a path: in any of these ways.
type Watch struct {
	Connection protocols.NodeID
	Kinds      Kinds
}

// Kinds is a set of ways to watch.
type Kinds uint8

// The ways to watch a path. The first two end with the first event.
const (
	OfData     Kinds = 1 << iota // the node, or that there is none
	OfChildren                   // the names of its children
	Persistent                   // both
	Recursive                    // the node and all below it, but not the names of children
)

// The types of CheckWatches and RemoveWatches, by ZooKeeper's numbers from 1, and the modes of
// AddWatch from 0.
var (
	kindsByType = []Kinds{0, OfChildren, OfData, OfData | OfChildren | Persistent | Recursive, Persistent, Recursive}
	kindsByMode = []Kinds{Persistent, Recursive}
)

// onWatches reports whether a call concerns only watches, the connection or the members,
// and so cannot be forwarded as it is.
func onWatches(op tree.Op) bool {
	switch op {
	case Ping, tree.Reconfigure, CheckWatches, RemoveWatches, SetWatches, SetWatches2, AddWatch:
		return true
	}
	return false
}

// add has a connection watch a path in some more ways.
func (w *Watches) add(id protocols.NodeID, path string, kinds Kinds) {
	list := w.Paths[path]
	if w.Watched[id][path] {
		list[slices.IndexFunc(list, func(x Watch) bool { return x.Connection == id })].Kinds |= kinds
		return
	}
	path = strings.Clone(path) // it may be a small part of a large request
	watched := w.Watched[id]
	put(&watched, path, true)
	put(&w.Watched, id, watched)
	put(&w.Bytes, id, w.Bytes[id]+watchBytes+len(path))
	put(&w.Paths, path, append(list, Watch{Connection: id, Kinds: kinds}))
}

// remove ends some kinds of watch that a connection has on a path, and returns the ones it had.
func (w *Watches) remove(id protocols.NodeID, path string, kinds Kinds) Kinds {
	list := w.Paths[path]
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
func (w *Watches) release(id protocols.NodeID, path string) {
	delete(w.Watched[id], path)
	w.Bytes[id] -= watchBytes + len(path)
}

// setWatchers replaces the watchers of a path that has some.
func (w *Watches) setWatchers(path string, list []Watch) {
	if len(list) == 0 {
		delete(w.Paths, path)
	} else { // a map keeps the key that it was given last
		w.Paths[strings.Clone(path)] = list
	}
}

// drop ends all watches of a connection.
func (w *Watches) drop(id protocols.NodeID) {
	for _, path := range sorted(w.Watched[id]) {
		w.remove(id, path, ^Kinds(0))
	}
	delete(w.Watched, id)
	delete(w.Bytes, id)
}

// limitWatches disconnects the clients with the most watches while all watches together
// take too much memory. Anybody may watch any path, even one that does not exist.
func (s *Server) limitWatches(out *protocols.Effects) {
	for {
		var greediest protocols.NodeID
		all := 0
		for _, id := range sorted(s.Watches.Bytes) {
			if all += s.Watches.Bytes[id]; s.Watches.Bytes[id] > s.Watches.Bytes[greediest] {
				greediest = id
			}
		}
		if all <= watchesMost {
			return
		}
		s.hangUp(greediest, ReasonTooManyWatches, out)
		s.Watches.drop(greediest)
	}
}

// watches returns the kind of watch that a call sets if it is answered with a code, 0 if none.
func (c *Call) watches(code tree.Code) Kinds {
	switch op := c.Operation.Op; {
	case !c.Watch:
	case op == tree.Exists && (code == tree.OK || code == tree.NoNode), op == tree.GetData && code == tree.OK:
		return OfData
	case (op == tree.GetChildren || op == tree.GetChildrenStat) && code == tree.OK:
		return OfChildren
	}
	return 0
}

// fire notifies watchers of an operation's changes.
func (s *Server) fire(o *tree.Outcome, out *protocols.Effects) {
	if len(s.Watches.Paths) == 0 {
		return
	}
	var told []protocols.NodeID // who is told of a change, once however it watches
	for i, change := range o.Changes {
		told = s.tell(told[:0], change.Path, true, o, i, out)
		if change.Kind != tree.ChildrenChanged {
			for path := change.Path; path != "/"; {
				path = parent(path)
				told = s.tell(told, path, false, o, i, out)
			}
		}
	}
}

// tell notifies a path's watchers of a change at or below it, except those already told.
func (s *Server) tell(told []protocols.NodeID, path string, there bool, o *tree.Outcome, change int, out *protocols.Effects) []protocols.NodeID {
	list := s.Watches.Paths[path]
	if len(list) == 0 {
		return told
	}
	c := o.Changes[change]
	meant := Recursive
	switch {
	case !there:
	case c.Kind == tree.ChildrenChanged:
		meant = OfChildren | Persistent
	case c.Kind == tree.Deleted:
		meant = OfData | OfChildren | Persistent | Recursive
	default:
		meant = OfData | Persistent | Recursive
	}
	// A path may have tens of thousands of watchers. So they share one message, which lacks the ACL
	// because that is not for clients, and the list is traversed only once.
	var event protocols.Message = Event{Zxid: o.Zxid, Change: tree.Change{Kind: c.Kind, Path: c.Path}}
	slices.Sort(told)
	earlier, remaining := told, list[:0]
	for _, w := range list {
		if w.Kinds&meant != 0 {
			w.Kinds &^= meant & (OfData | OfChildren)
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

// watching answers a call that concerns only watches or the connection.
func (s *Server) watching(id protocols.NodeID, c *Connection, call *Call, out *protocols.Effects) tree.Result {
	w := call.Watching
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
func (s *Server) setWatches(id protocols.NodeID, c *Connection, w *Watching, out *protocols.Effects) {
	again := func(paths []string, kinds Kinds, existed bool) {
		for _, path := range paths {
			change := tree.Change{Path: path}
			switch stat, exists := s.tree().Stat(path); {
			case kinds == Persistent || kinds == Recursive: // as in ZooKeeper, these are told nothing
			case existed && !exists:
				change.Kind = tree.Deleted
			case exists && !existed:
				change.Kind = tree.Created
			case exists && kinds == OfData && stat.Mzxid > w.Since:
				change.Kind = tree.DataChanged
			case exists && kinds == OfChildren && stat.Pzxid > w.Since:
				change.Kind = tree.ChildrenChanged
			}
			if change.Kind == 0 {
				s.Watches.add(id, path, kinds)
			} else if s.tree().MaySee(c.Session, change) {
				out.Send(id, Event{Zxid: -1, Change: change}) // of one change or several
			}
		}
	}
	again(w.Data, OfData, true)
	again(w.Exist, OfData, false)
	again(w.Children, OfChildren, true)
	again(w.Persistent, Persistent, true)
	again(w.Recursive, Recursive, true)
}
