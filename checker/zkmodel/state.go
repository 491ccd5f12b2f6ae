package zkmodel

import (
	"slices"
	"strings"

	"quorumlab/protocols/zookeeper/tree"
)

// These are the paths of ZooKeeper's built-in znodes for the configuration and for quotas.
const (
	configPath = "/zookeeper/config"
	quotaRoot  = "/zookeeper/quota"
)

// znode is one version of a znode. It is never changed once it is part of a state.
type znode struct {
	path string
	data string
	// isNull is true if the data is null rather than empty.
	isNull bool
	acl    []tree.ACL
	stat   tree.Stat
	// sequence counts the children that were ever created, and numbers the next sequential child.
	sequence    int32
	isContainer bool
	// ttl is the time to live in milliseconds, or 0.
	ttl int64
}

// session is one version of an open session. It is never changed once it is part of a state.
type session struct {
	id       int64
	password string
	// timeout is in milliseconds.
	timeout int32
	// attachment counts the connections that the session has had.
	attachment uint64
	identities []tree.Identity
}

// state holds all znodes and sessions. Its methods copy a slice before they change it, so a copy of
// a state is unaffected by later operations.
type state struct {
	// znodes is sorted by path.
	znodes   []*znode
	sessions []*session
}

// newState returns the state of a new ensemble, with the versions that ZooKeeper gives its built-in
// znodes.
func newState() state {
	open := []tree.ACL{{Permissions: tree.All, Identity: anyone}}
	return state{znodes: []*znode{
		{path: "/", acl: open, stat: tree.Stat{NumChildren: 1, Cversion: -1}},
		{path: "/zookeeper", acl: open, stat: tree.Stat{NumChildren: 2, Cversion: -2}},
		{path: configPath, acl: []tree.ACL{{Permissions: tree.Read, Identity: anyone}}, stat: tree.Stat{Version: -1, Aversion: -1}},
		{path: quotaRoot, acl: open},
	}}
}

// search returns the index at which a path is or belongs in s.znodes, and whether it is there.
func (s *state) search(path string) (int, bool) {
	return slices.BinarySearchFunc(s.znodes, path, func(n *znode, path string) int { return strings.Compare(n.path, path) })
}

// get returns the znode at a path, or nil. As in ZooKeeper, "" is another name of the root.
func (s *state) get(path string) *znode {
	if at, found := s.search(path); found || path == "" {
		return s.znodes[at]
	}
	return nil
}

// put adds or replaces a znode.
func (s *state) put(n znode) {
	n.stat.DataLength = int32(len(n.data))
	at, found := s.search(n.path)
	end := at
	if found {
		end++
	}
	s.znodes = slices.Concat(s.znodes[:at], []*znode{&n}, s.znodes[end:])
}

// drop removes the znode at a path.
func (s *state) drop(path string) {
	at, _ := s.search(path)
	s.znodes = slices.Concat(s.znodes[:at], s.znodes[at+1:])
}

// descendants returns all znodes below n, sorted by path.
func (s *state) descendants(n *znode) (below []*znode) {
	prefix := strings.TrimSuffix(n.path, "/") + "/"
	for _, other := range s.znodes {
		if other != n && strings.HasPrefix(other.path, prefix) {
			below = append(below, other)
		}
	}
	return below
}

// ephemerals returns the sorted paths of the ephemeral znodes of a session.
func (s *state) ephemerals(id int64) (paths []string) {
	for _, n := range s.znodes {
		if id != 0 && n.stat.EphemeralOwner == id {
			paths = append(paths, n.path)
		}
	}
	return paths
}

// session returns the open session with the given ID, or nil.
func (s *state) session(id int64) *session {
	for _, open := range s.sessions {
		if open.id == id {
			return open
		}
	}
	return nil
}

// putSession adds or replaces a session.
func (s *state) putSession(open session) {
	s.dropSession(open.id)
	s.sessions = append(s.sessions, &open)
}

// dropSession removes a session, but not its ephemeral znodes.
func (s *state) dropSession(id int64) {
	s.sessions = slices.DeleteFunc(slices.Clone(s.sessions), func(open *session) bool { return open.id == id })
}

// isDue reports whether the service may delete the znode at the given time in milliseconds: it is
// an empty container that has had a child, or an empty TTL znode that has not been written in time.
func (n *znode) isDue(now int64) bool {
	return n.stat.NumChildren == 0 && (n.isContainer && n.sequence > 0 || n.ttl > 0 && now-n.stat.Mtime > n.ttl)
}

// parentOf returns the part of a path before its last slash, which is "" for a child of the root.
func parentOf(path string) string { return path[:max(0, strings.LastIndex(path, "/"))] }

// hasParent reports whether ZooKeeper looks up the parent of a path before it validates the path.
func hasParent(path string) bool {
	return strings.Contains(path, "/") && !strings.Contains(path, "\x00")
}

// isValidPath reports whether a path obeys the rules in "ZooKeeper Data Model" of the Programmer's
// Guide.
func isValidPath(path string) bool {
	for _, r := range path {
		if r < ' ' || '\u007f' <= r && r <= '\u009f' || '\ud7ff' < r && r <= '\uf8ff' || r >= '\ufff0' {
			return false
		}
	}
	closed := path + "/"
	return path == "/" || strings.HasPrefix(path, "/") &&
		!strings.Contains(closed, "//") && !strings.Contains(closed, "/./") && !strings.Contains(closed, "/../")
}
