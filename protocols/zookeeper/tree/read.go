package tree

import (
	"iter"
	"slices"
	"strings"
)

// maxMultiReadBytes limits the data that one MultiRead returns, because a small request could name
// a large znode thousands of times. Clients accept no larger response anyway.
const maxMultiReadBytes = 16 << 20

// maxListBytes limits the names that one listing returns. No quota counts them, and each may have a megabyte.
const maxListBytes = 128 << 20

// FirstChildren, as the Data of a GetChildren, asks for only as many names as firstChildrenBytes allows, and at least one.
// ZooKeeper has no such request, but ignores it. Without it, a znode with too many children to list could never be deleted.
const FirstChildren = "quorumlab:first"

const firstChildrenBytes = 256 << 10

// maxSharedBytes is the size of a znode's path and ACL that a result with less data may keep in memory. A
// result may wait for a slow client long after the znode has changed.
const maxSharedBytes = 512

// Read executes a read-only operation with the permissions of a session. If session is 0, it uses
// the operation's Identities instead.
func (t *Tree) Read(session int64, o Operation) Result {
	result, _ := t.MeasureRead(session, o)
	return result
}

// MeasureRead is like Read, and also returns the work, including that of building the result.
func (t *Tree) MeasureRead(session int64, o Operation) (Result, Work) {
	identities := o.Identities
	if session != 0 {
		s, open := t.Sessions[session]
		if !open {
			return Result{Op: o.Op, Code: SessionExpired}, partWork
		}
		identities = s.Identities
	}
	c := txn{Tree: t, session: session, identities: identities, budget: DefaultBudget, allowance: DefaultBudget}
	result := c.read(o)
	result.Op = o.Op
	return result, c.work + Work(result.Size()-len(result.Data))*byteWork // The data is shared with the tree.
}

// read executes the read-only operation o, which sees no staged changes. The field Op of the result is
// left unset.
func (c *txn) read(o Operation) Result {
	c.work += partWork
	switch o.Op {
	case WhoAmI:
		named := slices.Clone(c.identities)
		for i := range named {
			named[i].ID = named[i].User()
		}
		return Result{Identities: named}
	case GetEphemerals:
		return Result{Children: c.ephemerals(c.session, o.Path)}
	case MultiRead:
		return c.multiRead(o)
	case Exists, GetData, GetACL, GetChildren, GetChildrenStat, CountChildren:
	default:
		return Result{Code: Unimplemented}
	}
	if o.Op == Exists && strings.Contains(o.Path, "\x00") {
		return Result{Code: BadArguments}
	}
	n, _, found := c.fetch(o.Path)
	wanted := Read
	if o.Op == GetACL {
		wanted |= Admin
	}
	switch {
	case !found:
		return Result{Code: NoNode}
	case !c.isAllowed(n.ACL, wanted):
		return Result{Code: NoAuth}
	}
	result := Result{Stat: n.stat()}
	switch o.Op {
	case GetData:
		result.Data, result.NoData = n.Data, n.NoData
		if len(o.Path)+len(n.ACL.Entries) > max(len(n.Data), maxSharedBytes) {
			result.Data = strings.Clone(n.Data)
		}
	case GetACL:
		result.ACL = c.visibleACL(n.ACL)
	case GetChildren, GetChildrenStat:
		if o.Data == FirstChildren {
			result.Children = c.firstChildren(o.Path)
			break
		}
		var fits bool
		result.Children, fits = c.children(o.Path, int(n.Children), maxListBytes)
		if !fits {
			return Result{Code: Throttled}
		}
	case CountChildren:
		for range c.descendants(o.Path) {
			result.Count++
		}
		if o.Path == "" {
			result.Count++ // ZooKeeper counts "/" as a descendant of "".
		}
	}
	return result
}

// visibleACL returns an ACL as the client may see it. The result shares no memory with the znode, whose data,
// path or masked digests may be far longer.
func (c *txn) visibleACL(packed PackedACL) []ACL {
	if packed.Length == 0 {
		return OpenACL()
	}
	acl := packed.list()
	if !c.isAllowed(packed, Admin) {
		maskDigests(acl)
	}
	return packACL(acl).list()
}

// childPrefix returns the string with which the keys of all children of the znode at path begin, in
// the sorted map that stores the znodes (Tree.Nodes).
func childPrefix(path string) string { return strings.TrimSuffix(path, "/") + "\x00" }

// maxNameBlockBytes limits a buffer that is used when a znode's children are listed. To save
// allocations, many child names are substrings of one such buffer.
const maxNameBlockBytes = 16 << 10

// children returns the sorted names of the children of the znode at path. childCount is how many
// there are. The names share blocks of memory, because allocating each one would take most of the
// time. fits is false if they have more than maxBytes.
func (t *Tree) children(path string, childCount, maxBytes int) (names []string, fits bool) {
	names = slices.Grow(names, max(0, min(childCount, maxBytes))) // The count may come from a peer's snapshot.
	var block strings.Builder
	bytes := 0
	for name := range t.Nodes.Suffixes(childPrefix(path)) {
		bytes += len(name)
		if bytes > maxBytes {
			return nil, false
		}
		if block.Cap()-block.Len() < len(name) {
			// The remaining names may be much shorter, so a block is no larger than what Result.Size will count.
			remaining := min(childCount-len(names), maxNameBlockBytes)
			block.Reset()
			block.Grow(max(len(name), min(maxNameBlockBytes, min(len(name), maxNameBlockBytes)*remaining, bytes+stringBytes*remaining)))
		}
		start := block.Len()
		block.Write(name)
		names = append(names, block.String()[start:])
	}
	return names, true
}

func (t *Tree) firstChildren(path string) (names []string) {
	bytes := 0
	for name := range t.Nodes.Suffixes(childPrefix(path)) {
		names = append(names, string(name))
		if bytes += stringBytes + len(name); bytes > firstChildrenBytes {
			break
		}
	}
	return names
}

// ListExceeds reports whether a list of the children of the znode at path would be larger than
// maxBytes. Its running time depends on maxBytes, not on the number of children.
func (t *Tree) ListExceeds(path string, maxBytes int) bool {
	n, _ := t.metadata(path)
	bytes := int(n.Children) * stringBytes
	for name := range t.Nodes.Suffixes(childPrefix(path)) {
		bytes += len(name)
		if bytes > maxBytes {
			return true
		}
	}
	return false
}

// ACLLength returns the number of entries in the ACL of the znode at path, or 0 if there is no such znode.
func (t *Tree) ACLLength(path string) int {
	n, _ := t.node(path)
	return int(n.ACL.Length)
}

// descendants returns an iterator over the encoded form of every znode below path.
func (t *Tree) descendants(path string) iter.Seq[string] {
	path = strings.TrimSuffix(path, "/")
	return func(yield func(packed string) bool) {
		for _, prefix := range []string{path + "\x00", path + "/"} {
			for packed := range t.Nodes.Values(prefix) {
				if !yield(packed) {
					return
				}
			}
		}
	}
}

// ephemerals returns the sorted paths of a session's ephemeral znodes that begin with prefix.
func (t *Tree) ephemerals(session int64, prefix string) []string {
	isBlank := func(r rune) bool { return r <= ' ' } // This is the rule of Java's String.trim.
	if trimmed := strings.TrimFunc(prefix, isBlank); trimmed == "" || trimmed == "/" {
		prefix = ""
	}
	paths := t.ownedKeys(session, prefix)
	for i := range paths {
		paths[i] = paths[i][ownerBytes:]
	}
	return paths
}

// multiRead executes o, a request that bundles several reads. Each read gets its own result and
// error code. Once the results add up to maxMultiReadBytes or the budget is spent, the remaining reads
// fail with the code Throttled.
func (c *txn) multiRead(o Operation) Result {
	results := make([]Result, len(o.Parts))
	bytes := 0
	hintsAt := c.locateParts(o.Parts)
	for i, part := range o.Parts {
		c.hints = hintsAt(i)
		switch {
		case part.Op != GetData && part.Op != GetChildren:
			return Result{Code: MarshallingError}
		case bytes >= maxMultiReadBytes, c.isOverBudget():
			results[i].Code = Throttled
		default:
			results[i] = c.read(part)
		}
		results[i].Op = part.Op
		bytes += results[i].Size()
		if results[i].Code == Throttled { // A listing that was too long has cost as much as one that fits.
			bytes = maxMultiReadBytes
		}
	}
	return Result{Parts: results}
}

// stringBytes is the memory that a Go string takes apart from its text. It is used to estimate the
// size of a list of znode names.
const stringBytes = 16

// Size returns the approximate size in bytes of the result's path, data, ACL, identities and names of
// children. For a Multi it includes the results of the individual operations.
func (r *Result) Size() int {
	bytes := len(r.Path) + len(r.Data) + aclSize(r.ACL) + identitiesSize(r.Identities)
	for _, name := range r.Children {
		bytes += stringBytes + len(name)
	}
	for i := range r.Parts {
		bytes += operationBytes + r.Parts[i].Size()
	}
	return bytes
}
