package tree

import (
	"slices"
	"strings"

	"quorumlab/protocols/support/pages"
)

// txn holds the state of one operation while it is executed on a Tree. The operation changes only
// staged znodes, which commit writes to the tree. However often it changes a znode, that is decoded
// and encoded once, and a failure has nothing to undo.
type txn struct {
	*Tree
	// session is the ID of the requesting session, or 0 for a server's own operation.
	session int64
	// identities are the session's identities, for ACL checks.
	identities []Identity
	// enforceQuotas is true if writes beyond the hard limit of a quota fail.
	enforceQuotas bool
	// keepsPasswords is true for those batches in a log of format 7 that precede the first budget. They must have the
	// effect that they had then.
	keepsPasswords bool
	// growth is what the operation adds to Tree.Bytes. treeQuota and lockReserve are as in BudgetedBatch.
	growth, treeQuota, lockReserve int64
	// hasExceededTreeQuota becomes Outcome.ExceedsTreeQuota.
	hasExceededTreeQuota bool
	// work is what the operation has cost so far, including its commit. budget limits it, unless it is 0.
	work, budget Work
	// allowance is the work above which the operation is deferred, if that is less than budget.
	allowance Work
	// addedClosingWork is what the operation's new ephemeral znodes add to the cost of ending its session.
	addedClosingWork Work
	// changes, closedSessions and reopenedSession become the Outcome fields with those names.
	changes         []AppliedChange
	closedSessions  []int64
	reopenedSession int64

	// staged holds the znodes that the operation has looked up, in that order.
	staged []stagedNode
	// positions is an index of staged by path. It is nil while there are few.
	positions map[string]int
	// hints are those of the part that is being executed.
	hints partHints
	// sorted is the buffer for sortPaths.
	sorted []indexedPath
	// removedKeys are the keys that commit removes from Nodes.
	removedKeys []string
	// requestedACL and expandedACL are the last argument and result of expandACL, which reuses aclBuffer.
	requestedACL, aclBuffer []ACL
	expandedACL             PackedACL
	quotaCache
}

// stagedNode is the state of a path within an operation.
type stagedNode struct {
	node
	path              string
	hint              pages.Hint
	exists, isChanged bool
	// isStored is true if the tree has a znode at the path, with storedOwner and storedBytes of data.
	isStored bool
	// granted holds the permissions that the client is known to have.
	granted     Permissions
	storedOwner int64
	storedBytes int
}

// currentBytes returns what the path adds to Tree.Bytes.
func (s *stagedNode) currentBytes() int64 {
	if !s.exists {
		return 0
	}
	return s.quotaBytes(len(s.path))
}

// maxUnindexedNodes is the number of staged znodes up to which a linear search beats a map.
const maxUnindexedNodes = 8

// findStaged returns the staged state of a path, or nil. The pointer is valid until the next call of stage.
func (c *txn) findStaged(path string) *stagedNode {
	if c.positions != nil {
		if at, found := c.positions[path]; found {
			return &c.staged[at]
		}
		return nil
	}
	for i := range c.staged {
		if c.staged[i].path == path {
			return &c.staged[i]
		}
	}
	return nil
}

// stage returns the staged state of a path, which it reads from the tree at first. The pointer is
// valid until the next call.
func (c *txn) stage(path string) *stagedNode {
	path = normalizeRoot(path)
	c.work += Work(len(path))
	if s := c.findStaged(path); s != nil {
		return s
	}
	n, hint, found := c.fetch(path)
	c.work += n.detachACL()
	if len(c.staged) == cap(c.staged) {
		c.staged = slices.Grow(c.staged, max(4, len(c.staged))) // append would grow a long slice in small steps.
	}
	c.staged = append(c.staged, stagedNode{
		node: n, path: path, hint: hint, exists: found, isStored: found, storedOwner: n.Owner, storedBytes: len(n.Data),
	})
	if len(c.staged) > maxUnindexedNodes {
		if c.positions == nil {
			c.positions = make(map[string]int, cap(c.staged))
		}
		for at := len(c.positions); at < len(c.staged); at++ {
			c.positions[c.staged[at].path] = at
		}
	}
	return &c.staged[len(c.staged)-1]
}

// fetch returns the znode that the tree has at a path, with its place, and counts the work.
func (c *txn) fetch(path string) (n node, hint pages.Hint, found bool) {
	stored := c.lookUpHinted(path)
	found = stored.packed != ""
	if found {
		n = unpack(stored.packed)
	}
	c.work += lookupWork + Work(len(path))*byteWork + Work(n.ACL.Length)*entryWork
	return n, stored.hint, found
}

// detachACL copies the ACL if it shares its memory with much data, and returns the work. An Outcome
// would otherwise keep an old version of that data alive.
func (n *node) detachACL() Work {
	if len(n.Data) <= len(n.ACL.Entries) {
		return 0
	}
	n.ACL.Entries = strings.Clone(n.ACL.Entries)
	return Work(len(n.ACL.Entries)) * byteWork
}

// node returns the znode at a path, including the changes of the current operation, and reports
// whether it exists.
func (c *txn) node(path string) (node, bool) {
	s := c.stage(path)
	return s.node, s.exists
}

// exists reports whether there is a znode at a path, without staging it.
func (c *txn) exists(path string) bool {
	c.work += lookupWork + Work(len(path))*2*byteWork // The caller has built the path.
	if s := c.findStaged(path); s != nil {
		return s.exists
	}
	_, found := c.Nodes.GetNear(&c.quotaHint, nodeKey(path))
	return found
}

// put creates or changes the znode at a path.
func (c *txn) put(path string, n node) {
	s := c.stage(path)
	if !s.isChanged || !s.exists {
		c.work += storeWork + Work(len(path)+len(n.ACL.Entries)+len(n.Data))*byteWork
	}
	c.growth += n.quotaBytes(len(s.path)) - s.currentBytes()
	s.node = n
	s.exists, s.isChanged = true, true
}

// drop deletes the znode at a path.
func (c *txn) drop(path string) {
	s := c.stage(path)
	c.work += storeWork
	c.growth -= s.currentBytes()
	s.node, s.granted = node{}, 0
	s.exists, s.isChanged = false, true
}

// recordChange records that the operation has changed the znode at path, which has the given ACL. The
// watches on that path and its ancestors are later triggered from this record.
func (c *txn) recordChange(kind ChangeKind, path string, acl PackedACL) {
	if kind != ChildrenChanged {
		c.work += changeWork(path)
	}
	c.changes = append(c.changes, AppliedChange{Kind: kind, Path: path, ACL: acl})
}

// abort discards the operation's changes.
func (c *txn) abort() {
	c.staged = c.staged[:0]
	c.positions = nil
	c.changes = nil
	c.growth = 0
}

// commit writes the staged changes to the tree. The txn must not be used afterwards.
func (c *txn) commit() {
	c.Bytes += c.growth
	if len(c.staged) < manyPaths {
		for i := range c.staged {
			c.commitNode(&c.staged[i])
		}
	} else {
		for _, p := range sortPaths(c.sorted, len(c.staged), func(i int) string { return c.staged[i].path }) {
			c.commitNode(&c.staged[p.index])
		}
	}
	if len(c.removedKeys) == 1 {
		c.Nodes.Remove(c.removedKeys[0])
		return
	}
	slices.Sort(c.removedKeys)
	c.Nodes.RemoveSorted(c.removedKeys)
}

// commitNode writes a staged znode to the tree, or adds its key to removedKeys.
func (c *txn) commitNode(s *stagedNode) {
	if !s.isChanged {
		return
	}
	if s.exists {
		c.Nodes.SetJoined(s.hint, nodeKey(s.path), s.appendHead(make([]byte, 0, usualHeadBytes)), s.ACL.Entries, s.Data)
	} else if s.isStored {
		c.removedKeys = append(c.removedKeys, nodeKey(s.path))
	}
	if s.Owner != s.storedOwner {
		c.removeOwned(s.storedOwner, s.path)
		c.addOwned(s.Owner, s.path)
	}
	s.Data = "" // The old version of a large znode is garbage from now on.
}
