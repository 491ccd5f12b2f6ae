package tree

import (
	"strings"
)

// A Graft puts znodes from a backup back into a tree that is in use, as one operation. It creates those that are
// missing, gives the others their former data, ACL and kind, and deletes none. It ignores ACLs and the limits of quotas.
// It is a command only in logs of format 7. An undo (undo.go) takes the same steps, but spares the writes of others.
//
// A znode that it creates has its former versions and times, and its sequential children continue their numbers.
// Its Mzxid and Pzxid are new, because a client that restores its watches must notice the change. A time to live
// begins anew.
type Graft struct {
	// Root is the path of the subtree. Znodes above it are created if they are missing. Otherwise they keep their data and ACL.
	Root string
	// Nodes holds the znodes, each after its parent. Of those in /zookeeper, only quotas count.
	Nodes []Znode
	// Time is when the command was submitted, in Unix milliseconds. It does not advance the tree's time.
	Time int64
	// RestoresKinds is false in those logs, where an existing znode stays a container, say.
	RestoresKinds bool
}

// Size returns the approximate size of the znodes in bytes.
func (g Graft) Size() (bytes int) {
	for i := range g.Nodes {
		bytes += g.Nodes[i].Size()
	}
	return bytes
}

// Size returns the approximate size in bytes of the znode's path, data and ACL.
func (z *Znode) Size() int { return len(z.Path) + len(z.Data) + aclSize(z.ACL) }

// GraftResult is the result of a Graft.
type GraftResult struct {
	// Created counts the znodes that were missing.
	Created int
	// Changed counts those that had other data, another ACL or another kind.
	Changed int
	// Skipped counts those that are invalid, whose parent is missing, or where an ephemeral znode is in the way.
	Skipped int
	// IsRefused is true if nothing was done, because of conflicts, or because the tree is being loaded or has been frozen.
	IsRefused bool
	// Conflicts counts the znodes that await a choice. Unless IsRefused is true, they are entries of a queue whose
	// numbers have run out, and everything has been restored but them and what is below them.
	Conflicts int
	// Renumbered counts the entries of queues, among Created, that have got new numbers.
	Renumbered int
}

// GraftChange says what a graft does to one znode.
type GraftChange struct {
	// Path is the znode's path.
	Path string `json:"path"`
	// Action is one of the constants below.
	Action string `json:"action"`
	// Fields names what is reverted: data, acl or kind. The kind includes a time to live. Of a conflict it
	// names the cause: data, acl or ephemeral.
	Fields []string `json:"fields,omitempty"`
	// NewPath is where a renumbered entry of a queue returns. A change that creates it follows.
	NewPath string `json:"newPath,omitempty"`
}

// These are the values of GraftChange.Action.
const (
	GraftCreates   = "create"
	GraftReverts   = "revert"
	GraftSkips     = "skip"
	GraftRenumbers = "renumber"
	GraftKeeps     = "keep"
	GraftConflicts = "conflict"
)

// count adds changes to the result.
func (r *GraftResult) count(changes []GraftChange) {
	for _, change := range changes {
		switch change.Action {
		case GraftCreates:
			r.Created++
		case GraftReverts:
			r.Changed++
		case GraftSkips:
			r.Skipped++
		case GraftRenumbers:
			r.Renumbered++
		case GraftConflicts:
			r.Conflicts++
		}
	}
}

// IsRestoredWith reports whether a graft of the subtree at root restores the znode at a path: that is in the subtree
// and outside /zookeeper, or belongs to a quota within the subtree.
func IsRestoredWith(path, root string) bool {
	if isWithin(path, "/zookeeper") {
		return path != quotaRoot && isWithin(path, strings.TrimSuffix(quotaRoot+root, "/"))
	}
	return IsInSubtree(path, root)
}

// IsNeededFor reports whether a graft of the subtree at root restores the znode at a path, or may have to create
// it as an ancestor.
func IsNeededFor(path, root string) bool {
	return IsRestoredWith(path, root) || IsInSubtree(root, path) || IsInSubtree(quotaRoot+root, path)
}

// revert makes the existing znode n like z, and returns the GraftChange.Fields that differed.
func (c *txn) revert(g *Graft, z *Znode, n node) (fields []string) {
	before, former := n, nodeOf(z)
	n.Creates = max(n.Creates, z.Creates) // The znode may have been deleted and created again.
	if z.Data != n.Data || z.NoData != n.NoData {
		fields = append(fields, "data")
		n.Data, n.NoData = z.Data, z.NoData
		n.Version++
		n.Mzxid, n.Mtime = c.Zxid, max(c.Time, g.Time)
	}
	if former.ACL != n.ACL {
		fields = append(fields, "acl")
		n.ACL = former.ACL
		n.Aversion++
	}
	if former.Owner != n.Owner && g.RestoresKinds && !isBuiltin(z.Path) {
		fields = append(fields, "kind")
		n.Owner = former.Owner
		n.Mtime = max(c.Time, g.Time)
	}
	if n != before {
		c.put(z.Path, n)
	}
	if n.Version != before.Version {
		c.addUsage(z.Path, 0, len(n.Data)-len(before.Data))
		c.recordChange(DataChanged, z.Path, n.ACL)
	}
	return fields
}

// IsInSubtree reports whether a path is root or is below it.
func IsInSubtree(path, root string) bool { return root == "/" || isWithin(path, root) }

// recreate creates the missing znode z, and reports whether its parent can have it.
func (c *txn) recreate(z *Znode, now int64) bool {
	parentPath, _, _ := splitPath(z.Path)
	staged := c.stage(parentPath)
	parent := staged.node
	if !staged.exists || parent.isEphemeral() {
		return false
	}
	if staged.isStored { // Clients may have seen its Cversion, which must not decrease.
		parent.Creates++
	}
	parent.Children++
	parent.Pzxid = c.Zxid
	c.put(parentPath, parent)
	n := nodeOf(z)
	n.Czxid = min(z.Czxid, c.Zxid)
	n.Mzxid = c.Zxid
	n.Pzxid = c.Zxid
	if z.TTL > 0 {
		n.Mtime = max(c.Time, now)
	}
	c.put(z.Path, n)
	c.addUsage(z.Path, 1, len(z.Data))
	c.recordChange(Created, z.Path, n.ACL)
	c.recordChange(ChildrenChanged, normalizeRoot(parentPath), parent.ACL)
	return true
}
