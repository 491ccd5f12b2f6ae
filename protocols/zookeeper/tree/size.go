package tree

// The quota on the whole tree keeps it within the servers' memory, as etcd's quota-backend-bytes does. All replicas
// must refuse the same writes, so the size that it limits depends only on the znodes, not on how they are stored.

// znodeOverheadBytes is about what a znode takes beside its path, ACL and data. Like the costs in budget.go, it
// is part of the format of the log.
const znodeOverheadBytes = 64

// quotaBytes returns what the znode adds to Tree.Bytes, if its path has the given length.
func (n *node) quotaBytes(pathBytes int) int64 {
	bytes := znodeOverheadBytes + pathBytes
	if n.Owner != 0 { // It is also in Tree.Owned.
		bytes *= 2
	}
	return int64(bytes + len(n.ACL.Entries) + len(n.Data))
}

// QuotaBytes returns what the znode adds to Tree.Bytes.
func (z *Znode) QuotaBytes() int64 {
	n := nodeOf(z)
	if z.Session != 0 {
		n.Owner = z.Session
	}
	return n.quotaBytes(len(z.Path))
}

// countBytes sets t.Bytes by a pass over all znodes.
func (t *Tree) countBytes() {
	t.Bytes = 0
	for key, packed := range t.Nodes.All() {
		n := unpack(packed)
		t.Bytes += n.quotaBytes(max(1, len(key))) // Only the root's key is shorter than its path.
	}
}

// exceedsTreeQuota reports whether the request has so far enlarged the tree, to more than its quota.
func (c *txn) exceedsTreeQuota() bool {
	return c.treeQuota > 0 && c.growth > 0 && c.Bytes+c.growth > c.treeQuota
}
