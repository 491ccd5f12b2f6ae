package zkmodel

import (
	"slices"
	"strings"

	"quorumlab/protocols/i18n"
	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/tree"
)

// watchType is a type of watch, with the number of ZooKeeper's WatcherType.
type watchType int32

// These are the types of watch. anyWatch stands for all of them in a request to check or remove one.
const (
	childWatch watchType = 1 + iota
	dataWatch
	anyWatch
	persistentWatch
	recursiveWatch
)

// watch is one watch of a connection.
type watch struct {
	path string
	kind watchType
	// isSpent is true for a one-time watch that has fired without an event, which its client must not be able to find out.
	isSpent bool
}

// watchSet holds the watches of a connection, and the events that they have caused.
type watchSet struct {
	watches []watch
	// dueEvents holds the events that the server has yet to send, in order.
	dueEvents []zookeeper.WatchEvent
	// restoreEvents holds the events without a zxid that the server has sent since its last response.
	// The response to a request that restores watches must follow, and account for them.
	restoreEvents []zookeeper.WatchEvent
}

// isWatchRequest reports whether an opcode adds, checks, removes or restores watches.
func isWatchRequest(op tree.Op) bool {
	return op == zookeeper.AddWatch || op == zookeeper.CheckWatches || op == zookeeper.RemoveWatches || op == zookeeper.SetWatches || op == zookeeper.SetWatches2
}

// firesFor reports whether a change triggers the watch.
func (w watch) firesFor(change *tree.Change) bool {
	ofChildren := change.Kind == tree.ChildrenChanged
	switch w.kind {
	case recursiveWatch:
		return !ofChildren && (w.path == change.Path || w.path == "/" || w.path != "" && strings.HasPrefix(change.Path, w.path+"/"))
	case dataWatch:
		return w.path == change.Path && !ofChildren
	case childWatch:
		return w.path == change.Path && (ofChildren || change.Kind == tree.Deleted)
	}
	return w.path == change.Path
}

// isNamedBy reports whether a request to check or remove watches is about this one.
func (w watch) isNamedBy(r *zookeeper.WatchRequest) bool {
	return w.path == r.Path && (w.kind == watchType(r.Kind) || watchType(r.Kind) == anyWatch)
}

// addWatch sets a watch, unless the connection has it already.
func (w *watchSet) addWatch(path string, kind watchType) { w.add(watch{path: path, kind: kind}) }

func (w *watchSet) add(set watch) {
	if !slices.Contains(w.watches, set) {
		w.watches = append(w.watches, set)
	}
}

// watchAfterRead sets the watch that a read with the given error code leaves behind, if any.
func (w *watchSet) watchAfterRead(r *zookeeper.Request, code tree.Code) {
	switch op := r.Operation.Op; {
	case !r.Watch || code != tree.OK && (code != tree.NoNode || op != tree.Exists):
	case op == tree.Exists || op == tree.GetData:
		w.addWatch(r.Operation.Path, dataWatch)
	case op == tree.GetChildren || op == tree.GetChildrenStat:
		w.addWatch(r.Operation.Path, childWatch)
	}
}

// trigger reports whether a change causes an event for a client with the given identities. It ends the one-time watches that the
// change fires, in a copy of the list.
func (w *watchSet) trigger(change *tree.Change, identities []tree.Identity) bool {
	var fired []watch
	for _, set := range w.watches {
		if !set.isSpent && set.firesFor(change) {
			fired = append(fired, set)
		}
	}
	if len(fired) == 0 {
		return false
	}
	isVisible := permits(change.ACL, tree.Read, identities)
	w.watches = slices.Clone(w.watches)
	for _, ended := range fired {
		if ended.kind <= dataWatch {
			w.watches = slices.DeleteFunc(w.watches, func(set watch) bool { return set.path == ended.path && set.kind == ended.kind })
			if ended.isSpent = true; !isVisible {
				w.add(ended)
			}
		}
	}
	return isVisible
}

// advance triggers a connection's watches for all changes up to the given zxid. A client gets one
// event for a change however many of its watches fire, and none if it may not read the znode with
// the identities that it has at that point of the log.
func (c *Checker) advance(s *server, conn *connection, zxid int64) {
	for ; conn.zxid < zxid && len(conn.watches) > 0; conn.zxid++ {
		client := c.clientAt(conn, conn.zxid)
		for _, change := range c.history[conn.zxid+1].changes {
			if client != nil && conn.trigger(&change, client.identities) {
				conn.dueEvents = append(conn.dueEvents, zookeeper.WatchEvent{Zxid: conn.zxid + 1, Change: tree.Change{Kind: change.Kind, Path: change.Path}})
			}
		}
	}
	conn.zxid = max(conn.zxid, zxid)
}

// isSameEvent reports whether a server's event equals the model's, which reveals no ACL.
func isSameEvent(got, want zookeeper.WatchEvent) bool {
	return got.Zxid == want.Zxid && got.Change.Kind == want.Change.Kind && got.Change.Path == want.Change.Path && got.Change.ACL == nil
}

// checkWatchEvent checks that a watch event is the next one that the model expects.
func (c *Checker) checkWatchEvent(s *server, conn *connection, event zookeeper.WatchEvent) {
	c.result.Exercised++
	if event.Zxid == -1 {
		conn.restoreEvents = append(conn.restoreEvents, event)
		return
	}
	c.advance(s, conn, min(event.Zxid, s.zxid))
	at := slices.IndexFunc(conn.dueEvents, func(due zookeeper.WatchEvent) bool { return isSameEvent(event, due) })
	if at < 0 {
		c.violateExtraEvent(s, conn, event, event.Zxid)
		return
	}
	if skipped := conn.dueEvents[0]; at > 0 {
		c.violateMissingEvent(s, conn, skipped, skipped.Zxid)
	}
	conn.dueEvents = slices.Delete(conn.dueEvents, 0, at+1)
}

// checkEventsSent checks that a server has sent a connection all watch events up to the given zxid.
func (c *Checker) checkEventsSent(s *server, conn *connection, zxid int64) {
	c.advance(s, conn, zxid)
	if len(conn.dueEvents) > 0 {
		c.violateMissingEvent(s, conn, conn.dueEvents[0], conn.dueEvents[0].Zxid)
	}
	conn.dueEvents = conn.dueEvents[:0]
}

// violateExtraEvent reports a watch event that the model does not expect.
func (c *Checker) violateExtraEvent(s *server, conn *connection, event zookeeper.WatchEvent, zxid int64) {
	c.violate(i18n.New("zkmodel.extra-event", "Server", c.name(s.id), "Client", c.name(conn.client), "Event", event.Describe(), "Zxid", zxid))
}

// violateMissingEvent reports a watch event that the server has not sent in time.
func (c *Checker) violateMissingEvent(s *server, conn *connection, event zookeeper.WatchEvent, zxid int64) {
	c.violate(i18n.New("zkmodel.missing-event", "Server", c.name(s.id), "Client", c.name(conn.client), "Event", event.Describe(), "Zxid", zxid))
}

// executeWatchRequest executes a request that adds, checks, removes or restores watches in the state
// at the given zxid, and returns its error code. The server must have sent the events that it fires.
func (c *Checker) executeWatchRequest(s *server, conn *connection, r *zookeeper.Request, zxid int64) tree.Code {
	code, fired := conn.execute(r, c.stateAt(zxid), c.clientAt(conn, zxid).identities)
	for _, change := range fired {
		event := zookeeper.WatchEvent{Zxid: -1, Change: change}
		if at := slices.IndexFunc(conn.restoreEvents, func(sent zookeeper.WatchEvent) bool { return isSameEvent(sent, event) }); at >= 0 {
			conn.restoreEvents = slices.Delete(conn.restoreEvents, at, at+1)
		} else {
			c.violateMissingEvent(s, conn, event, zxid)
		}
	}
	return code
}

// execute executes a request that adds, checks, removes or restores watches. It returns its error code, and the events that it fires at once.
func (w *watchSet) execute(request *zookeeper.Request, now *state, identities []tree.Identity) (tree.Code, []tree.Change) {
	r := &request.WatchRequest
	matches := func(set watch) bool { return set.isNamedBy(r) }
	switch op := request.Operation.Op; {
	case op == zookeeper.SetWatches || op == zookeeper.SetWatches2:
		return tree.OK, w.restore(r, now, identities)
	case op == zookeeper.AddWatch && (r.Kind == 0 || r.Kind == 1):
		w.addWatch(r.Path, persistentWatch+watchType(r.Kind))
	case op == zookeeper.AddWatch, watchType(r.Kind) < childWatch, watchType(r.Kind) > recursiveWatch:
		return tree.MarshallingError, nil
	case !slices.ContainsFunc(w.watches, matches):
		return tree.NoWatcher, nil
	case op == zookeeper.RemoveWatches:
		w.watches = slices.DeleteFunc(w.watches, matches)
	}
	return tree.OK, nil
}

// restore executes a request that restores watches. A one-time watch fires at once if its znode has changed since the zxid in the request.
func (w *watchSet) restore(r *zookeeper.WatchRequest, now *state, identities []tree.Identity) (fired []tree.Change) {
	fire := func(kind tree.ChangeKind, path string, set watchType) {
		if n := now.get(path); n == nil || permits(n.acl, tree.Read, identities) {
			fired = append(fired, tree.Change{Kind: kind, Path: path})
		} else {
			w.add(watch{path: path, kind: set, isSpent: true})
		}
	}
	for _, path := range r.Data {
		if n := now.get(path); n == nil {
			fire(tree.Deleted, path, dataWatch)
		} else if n.stat.Mzxid > r.RelativeZxid {
			fire(tree.DataChanged, path, dataWatch)
		} else {
			w.addWatch(path, dataWatch)
		}
	}
	for _, path := range r.Exist {
		if now.get(path) != nil {
			fire(tree.Created, path, dataWatch)
		} else {
			w.addWatch(path, dataWatch)
		}
	}
	for _, path := range r.Children {
		if n := now.get(path); n == nil {
			fire(tree.Deleted, path, childWatch)
		} else if n.stat.Pzxid > r.RelativeZxid {
			fire(tree.ChildrenChanged, path, childWatch)
		} else {
			w.addWatch(path, childWatch)
		}
	}
	for _, path := range r.Persistent {
		w.addWatch(path, persistentWatch)
	}
	for _, path := range r.Recursive {
		w.addWatch(path, recursiveWatch)
	}
	return fired
}
