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

// LockReserve returns the BudgetedBatch.LockReserve that servers give a quota.
func LockReserve(quota int64) int64 {
	if quota == 0 {
		return 0
	}
	return max(quota/32, maxLockBytes)
}

// maxLockBytes is the most that one znode may take of the reserve. It is part of the format of the log, as are the shares.
const maxLockBytes = 2048

// exceedsTreeQuota reports whether a write or a part of a Multi, which has added the given bytes, has made its request
// enlarge the tree by more than it may.
func (c *txn) exceedsTreeQuota(o *Operation, added int64) bool {
	excess := c.Bytes + c.growth - c.treeQuota
	if c.treeQuota == 0 || added <= 0 || c.growth <= 0 || excess <= 0 {
		return false
	}
	return added > maxLockBytes || excess > c.shareOfReserve(o)
}

// shareOfReserve returns how far a write may take the tree into the reserve. A lock is an ephemeral znode below empty
// parents: containers with Curator, and persistent znodes with kazoo. Other programs create empty znodes as well, and
// those stay, so parents get only a part.
func (c *txn) shareOfReserve(o *Operation) int64 {
	switch {
	case o.Op == SetData || o.Op == SetACL:
		return 0
	case o.Op != CreateContainer && (o.Flags == Ephemeral || o.Flags == EphemeralSequential):
		return c.lockReserve
	case o.Data != "":
		return 0
	case o.Op == CreateContainer:
		return c.lockReserve / 2
	case o.Flags == Persistent:
		return c.lockReserve / 4
	}
	return 0
}

// Size is what a set of znodes demands of the servers that are to hold it.
type Size struct {
	// Bytes is the sum of Znode.QuotaBytes.
	Bytes int64
	// LockBytes is the part of Bytes that is in ephemeral or empty znodes, which may be in the reserve.
	LockBytes int64
	// LargestPath is the path of the largest znode.
	LargestPath string
	// LargestBytes is the length of its path and its data, which a request to write it must hold.
	LargestBytes int
}

// Add counts a znode.
func (s *Size) Add(z *Znode) {
	bytes := z.QuotaBytes()
	if s.Bytes += bytes; z.Session != 0 || z.Data == "" {
		s.LockBytes += bytes
	}
	if length := len(z.Path) + len(z.Data); length > s.LargestBytes {
		s.LargestPath, s.LargestBytes = z.Path, length
	}
}
