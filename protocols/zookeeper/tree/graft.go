package tree

import "slices"

// Graft is the command that puts znodes from a backup back into a tree that is in use. It creates those that are
// missing, gives the others their former data and ACL, and deletes none. It ignores ACLs and the limits of quotas.
//
// A znode that it creates has its former versions and times, and its sequential children continue their numbers.
// Its Mzxid and Pzxid are new, because a client that restores its watches must notice the change. A time to live
// begins anew.
type Graft struct {
	// Root is the path of the subtree. Znodes above it are created if they are missing. Otherwise they keep their data and ACL.
	Root string
	// Nodes holds the znodes, each after its parent. Those in /zookeeper are ignored.
	Nodes []Znode
	// Time is when the command was submitted, in Unix milliseconds. It does not advance the tree's time.
	Time int64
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
	// Changed counts those that had other data or another ACL.
	Changed int
	// Skipped counts those that are invalid, whose parent is missing, or where an ephemeral znode is in the way.
	Skipped int
	// IsRefused is true if nothing was done, because the tree is being loaded or has been frozen.
	IsRefused bool
}

// Graft executes a Graft as one operation, and returns its changes for the watchers.
func (t *Tree) Graft(g Graft) (Outcome, GraftResult) {
	var result GraftResult
	if result.IsRefused = t.LoadStatus.InProgress() || t.IsFrozen(); result.IsRefused {
		return Outcome{}, result
	}
	t.Zxid++
	c := txn{Tree: t}
	for i := range g.Nodes {
		z := &g.Nodes[i]
		if !ValidPath(z.Path) || z.TTL < 0 || z.TTL > maxTTL {
			result.Skipped++
			continue
		}
		n, exists := c.node(z.Path)
		switch {
		case isWithin(z.Path, "/zookeeper"):
		case exists && !IsInSubtree(z.Path, g.Root):
			if !n.isEphemeral() && n.Creates < z.Creates { // Its next sequential child might have the name of a restored one.
				n.Creates = z.Creates
				c.put(z.Path, n)
			}
		case n.isEphemeral():
			result.Skipped++
		case exists:
			if c.revert(z, n, g.Time) {
				result.Changed++
			}
		case c.recreate(z, g.Time):
			result.Created++
		default:
			result.Skipped++
		}
	}
	c.commit()
	return Outcome{Zxid: t.Zxid, Changes: slices.Clip(c.changes), Work: c.work}, result
}

// IsInSubtree reports whether a path is root or is below it.
func IsInSubtree(path, root string) bool { return root == "/" || isWithin(path, root) }

// revert gives the existing znode n the data and the ACL of z, and reports whether they differed.
func (c *txn) revert(z *Znode, n node, now int64) (differs bool) {
	before := n
	n.Creates = max(n.Creates, z.Creates) // The znode may have been deleted and created again.
	if acl := packACL(z.ACL); acl != n.ACL {
		n.ACL, differs = acl, true
		n.Aversion++
	}
	if z.Data != n.Data || z.NoData != n.NoData {
		n.Data, n.NoData, differs = z.Data, z.NoData, true
		n.Version++
		n.Mzxid, n.Mtime = c.Zxid, max(c.Time, now)
	}
	if n != before {
		c.put(z.Path, n)
	}
	if n.Version != before.Version {
		c.addUsage(z.Path, 0, len(n.Data)-len(before.Data))
		c.recordChange(DataChanged, z.Path, n.ACL)
	}
	return differs
}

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
	n.Czxid, n.Mzxid, n.Pzxid = min(z.Czxid, c.Zxid), c.Zxid, c.Zxid
	if z.TTL > 0 {
		n.Mtime = max(c.Time, now)
	}
	c.put(z.Path, n)
	c.addUsage(z.Path, 1, len(z.Data))
	c.recordChange(Created, z.Path, n.ACL)
	c.recordChange(ChildrenChanged, normalizeRoot(parentPath), parent.ACL)
	return true
}
