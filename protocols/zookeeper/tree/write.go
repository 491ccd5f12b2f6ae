package tree

import (
	"fmt"
	"slices"
	"strings"
)

// Each operation first makes all its checks, in ZooKeeper's order, and only then changes
// anything.

// write executes a write or a part of a Multi. If that fails or exceeds the budget, it discards all
// changes of the request.
func (c *txn) write(o Operation) (result Result) {
	c.work += partWork
	growthBefore := c.growth
	switch o.Op {
	case Delete:
		result = c.delete(o)
	case SetData:
		result = c.setData(o)
	case SetACL:
		result = c.setACL(o)
	case Check:
		result = c.check(o)
	default:
		result = c.create(o)
	}
	if result.Code == OK && c.exceedsTreeQuota(&o, c.growth-growthBefore) {
		c.hasExceededTreeQuota = true
		result = Result{Code: QuotaExceeded}
	}
	if result.Code == OK && c.isOverBudget() {
		result = Result{Code: Throttled}
	}
	if result.Code != OK {
		c.abort()
	}
	return result
}

// checkAccess returns the znode at a path, and a ZooKeeper error code. The code is NoNode if the
// znode does not exist, and NoAuth if the client lacks the wanted permission on it.
func (c *txn) checkAccess(path string, wanted Permissions) (node, Code) {
	s := c.stage(path)
	if !s.exists {
		return node{}, NoNode
	}
	if s.granted&wanted == 0 && !c.isAllowed(s.ACL, wanted) {
		return s.node, NoAuth
	}
	s.granted |= wanted // SetACL cannot be part of a Multi, so this stays true.
	return s.node, OK
}

// isAllowed reports whether an ACL grants the client at least one of the wanted permissions.
func (c *txn) isAllowed(acl PackedACL, wanted Permissions) bool {
	isAllowed, work := acl.allowsWithin(c.workUntilDeferral(), wanted, c.identities)
	c.work += work
	return isAllowed
}

// matchesVersion reports whether a znode's version satisfies the operation's expected version,
// o.Version. The expected version -1 matches any.
func (o *Operation) matchesVersion(version int32) bool {
	return o.Version == -1 || o.Version == version
}

// create executes an operation that creates a znode. The result holds the actual path, including
// any sequence number.
func (c *txn) create(o Operation) Result {
	owner, ok := c.owner(o)
	parentPath, _, below := splitPath(o.Path)
	if !ok || !below || strings.Contains(o.Path, "\x00") {
		return Result{Code: BadArguments}
	}
	acl, ok := c.expandACL(o.ACL)
	if !ok {
		return Result{Code: InvalidACL}
	}
	parent, code := c.checkAccess(parentPath, CreateChildren)
	if code != OK {
		return Result{Code: code}
	}
	path := o.Path
	if o.Flags == PersistentSequential || o.Flags == EphemeralSequential || o.Flags == SequentialWithTTL {
		path += fmt.Sprintf("%010d", parent.Creates)
	}
	if !ValidPath(path) {
		return Result{Code: BadArguments}
	}
	if _, found := c.node(path); found {
		return Result{Code: NodeExists}
	}
	if parent.isEphemeral() {
		return Result{Code: NoChildrenForEphemerals}
	}
	if !c.withinQuota(path, 1, len(o.Data)) {
		return Result{Code: QuotaExceeded}
	}
	n := node{
		Czxid: c.Zxid, Mzxid: c.Zxid, Pzxid: c.Zxid, Ctime: c.Time, Mtime: c.Time,
		Owner: owner, ACL: acl, Data: o.Data, NoData: o.NoData,
	}
	c.put(path, n)
	if n.isEphemeral() {
		c.addedClosingWork += closingWork(path)
		if parent.Pzxid != c.Zxid && c.Ephemerals.Siblings[ownedKey(owner, parentPath)] == 0 {
			c.addedClosingWork += parentWork
		}
	}
	parent.Creates++
	parent.Children++
	parent.Pzxid = c.Zxid
	c.put(parentPath, parent)
	c.addUsage(path, 1, len(o.Data))
	c.recordChange(Created, path, acl)
	c.recordChange(ChildrenChanged, normalizeRoot(parentPath), parent.ACL)
	return Result{Path: path, Stat: n.stat()}
}

// owner returns ZooKeeper's ephemeralOwner value for the znode that an operation creates. That is
// the session ID for an ephemeral znode, a special negative value for a container or TTL znode, and
// otherwise 0. It returns false if the operation's create mode or TTL is invalid.
func (c *txn) owner(o Operation) (int64, bool) {
	timed := o.Flags == WithTTL || o.Flags == SequentialWithTTL
	switch {
	case o.Flags < Persistent || o.Flags > SequentialWithTTL, timed != (o.Op == CreateTTL):
		return 0, false
	case timed:
		return ttlOwner | o.TTL, o.TTL > 0 && o.TTL <= maxTTL
	case o.Op == CreateContainer: // With any other opcode, the Container flag creates a persistent znode.
		return containerOwner, true
	case o.Flags == Ephemeral || o.Flags == EphemeralSequential:
		return c.session, true
	}
	return 0, true
}

// delete executes a Delete operation. The znode must match the expected version and have no
// children.
func (c *txn) delete(o Operation) Result {
	parentPath, _, below := splitPath(o.Path)
	if !below || strings.Contains(o.Path, "\x00") || isBuiltin(o.Path) {
		return Result{Code: BadArguments}
	}
	if _, code := c.checkAccess(parentPath, DeleteChildren); code != OK {
		return Result{Code: code}
	}
	n, found := c.node(o.Path)
	switch {
	case !found:
		return Result{Code: NoNode}
	case !o.matchesVersion(n.Version):
		return Result{Code: BadVersion}
	case n.Children > 0:
		return Result{Code: NotEmpty}
	}
	c.remove(o.Path, n)
	return Result{}
}

// remove deletes a childless znode, updates its parent and its quota usage, and records the changes
// for watchers.
func (c *txn) remove(path string, n node) {
	c.drop(path)
	c.unlink(path, n)
	c.addUsage(path, -1, -len(n.Data))
}

// unlink updates the parent of the deleted znode n, and records the changes for watchers.
func (c *txn) unlink(path string, n node) {
	parentPath, _, _ := splitPath(path)
	parent, _ := c.node(parentPath)
	parent.Children--
	parent.Pzxid = c.Zxid
	c.put(parentPath, parent)
	c.recordChange(Deleted, path, n.ACL)
	c.recordChange(ChildrenChanged, normalizeRoot(parentPath), parent.ACL)
}

// setData executes a SetData operation, which replaces a znode's data and increments its version.
func (c *txn) setData(o Operation) Result {
	if !ValidPath(o.Path) {
		return Result{Code: BadArguments}
	}
	n, code := c.checkAccess(o.Path, Write)
	more := len(o.Data) - len(n.Data)
	switch {
	case code != OK:
		return Result{Code: code}
	case !c.withinQuota(o.Path, 0, more):
		return Result{Code: QuotaExceeded}
	case !o.matchesVersion(n.Version):
		return Result{Code: BadVersion}
	}
	n.Data, n.NoData = o.Data, o.NoData
	n.Version++
	n.Mzxid, n.Mtime = c.Zxid, c.Time
	c.put(o.Path, n)
	c.addUsage(o.Path, 0, more)
	c.recordChange(DataChanged, o.Path, n.ACL)
	return Result{Stat: n.stat()}
}

// setACL executes a SetACL operation, which replaces a znode's ACL and increments its ACL version.
func (c *txn) setACL(o Operation) Result {
	if !ValidPath(o.Path) {
		return Result{Code: BadArguments}
	}
	acl, ok := c.expandACL(o.ACL)
	if !ok {
		return Result{Code: InvalidACL}
	}
	n, code := c.checkAccess(o.Path, Admin)
	switch {
	case code != OK:
		return Result{Code: code}
	case !o.matchesVersion(n.Aversion):
		return Result{Code: BadVersion}
	}
	n.ACL = acl
	n.Aversion++
	c.put(o.Path, n)
	return Result{Stat: n.stat()}
}

// check executes the Check part of a Multi, which fails unless the znode exists with the expected
// version.
func (c *txn) check(o Operation) Result {
	if !ValidPath(o.Path) {
		return Result{Code: BadArguments}
	}
	n, code := c.checkAccess(o.Path, Read)
	if code == OK && !o.matchesVersion(n.Version) {
		code = BadVersion
	}
	return Result{Code: code}
}

// partOp returns the opcode with which a part of a Multi is executed, and reports whether the part is
// valid. As in ZooKeeper, an operation that creates a znode takes the znode's kind from its Flags, not
// from its opcode. Only a TTL znode also needs the opcode CreateTTL.
func (c *txn) partOp(part *Operation) (op Op, isValid bool) {
	op = part.Op
	switch op {
	case Create, CreateStat, CreateContainer:
		_, isValid = c.owner(*part)
	case CreateTTL:
		isValid = true
		if part.Flags != WithTTL && part.Flags != SequentialWithTTL {
			op = Create
		}
	case Delete, SetData, Check:
		isValid = true
	}
	if part.Flags == Container {
		op = CreateContainer
	}
	return op, isValid
}

// multi executes all operations of a Multi, ZooKeeper's atomic transaction, or none if one fails.
func (c *txn) multi(o Operation) Result {
	c.work += partWork
	results := make([]Result, len(o.Parts))
	writes := 0
	for i := range o.Parts {
		op, isValid := c.partOp(&o.Parts[i])
		if !isValid {
			return Result{Code: MarshallingError}
		}
		results[i] = Result{Op: op, Code: RuntimeInconsistency} // This remains if an earlier part fails.
		if op != Check {
			writes++
		}
	}
	c.changes = slices.Grow(c.changes, 2*writes)
	c.staged = slices.Grow(c.staged, writes+maxUnindexedNodes)
	hintsAt := c.locateParts(o.Parts)
	for i, part := range o.Parts {
		c.hints = hintsAt(i)
		part.Op = results[i].Op
		results[i] = c.write(part)
		results[i].Op = part.Op
		if results[i].Code != OK {
			for j := range i {
				results[j] = Result{Op: results[j].Op}
			}
			break
		}
	}
	return Result{Parts: results}
}
