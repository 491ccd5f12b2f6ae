package tree

import (
	"fmt"
	"slices"
	"strings"
)

// Each operation first makes all its checks, in ZooKeeper's order, and only then changes
// anything.

// checkAccess returns the znode at a path, and a ZooKeeper error code. The code is NoNode if the
// znode does not exist, and NoAuth if the client has none of the wanted permissions on it.
func (c *txn) checkAccess(path string, wanted Permissions) (n node, code Code) {
	n, found := c.node(path)
	switch {
	case !found:
		code = NoNode
	case !isAllowed(n.ACL, wanted, c.identities):
		code = NoAuth
	}
	return n, code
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
	acl, ok := expandACL(o.ACL, c.identities)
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
	if owner != 0 {
		c.set(&c.Owned, ownedKey(owner, path), "", true)
	}
	parent.Creates++
	parent.Children++
	parent.Pzxid = c.Zxid
	c.update(parentPath, parent)
	c.addUsage(path, 1, len(o.Data))
	c.recordChange(Created, path, n)
	c.recordChange(ChildrenChanged, normalizeRoot(parentPath), parent)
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
	parentPath, _, _ := splitPath(path)
	parent, _ := c.node(parentPath)
	delete(c.large, path)
	c.set(&c.Nodes, nodeKey(path), "", false)
	if n.Owner != 0 {
		c.set(&c.Owned, ownedKey(n.Owner, path), "", false)
	}
	parent.Children--
	parent.Pzxid = c.Zxid
	c.update(parentPath, parent)
	c.addUsage(path, -1, -len(n.Data))
	c.recordChange(Deleted, path, n)
	c.recordChange(ChildrenChanged, normalizeRoot(parentPath), parent)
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
	c.update(o.Path, n)
	c.addUsage(o.Path, 0, more)
	c.recordChange(DataChanged, o.Path, n)
	return Result{Stat: n.stat()}
}

// setACL executes a SetACL operation, which replaces a znode's ACL and increments its ACL version.
func (c *txn) setACL(o Operation) Result {
	if !ValidPath(o.Path) {
		return Result{Code: BadArguments}
	}
	acl, ok := expandACL(o.ACL, c.identities)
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

// multi executes all operations of a Multi, ZooKeeper's atomic transaction, or none if one fails.
// As in ZooKeeper, an operation that creates a znode takes the znode's kind from its Flags, not
// from its opcode. Only a TTL znode also needs the opcode CreateTTL.
func (c *txn) multi(o Operation) Result {
	parts := slices.Clone(o.Parts)
	for i := range parts {
		part, valid := &parts[i], false
		switch part.Op {
		case Create, CreateStat, CreateContainer:
			_, valid = c.owner(*part)
		case CreateTTL:
			if valid = true; part.Flags != WithTTL && part.Flags != SequentialWithTTL {
				part.Op = Create
			}
		case Delete, SetData, Check:
			valid = true
		}
		if !valid {
			return Result{Code: MarshallingError}
		}
		if part.Flags == Container {
			part.Op = CreateContainer
		}
	}
	c.atomic = true
	results := make([]Result, len(parts))
	for i, part := range parts {
		if part.Op == Check {
			results[i] = c.check(part)
		} else {
			results[i] = c.executeClientOp(part)
		}
		results[i].Op = part.Op
		if code := results[i].Code; code != OK {
			c.rollBack()
			for j := range results { // Earlier parts report OK, and later parts were not tried.
				if results[j] = (Result{Op: parts[j].Op}); j > i {
					results[j].Code = RuntimeInconsistency
				}
			}
			results[i].Code = code
			break
		}
	}
	return Result{Parts: results}
}

// rollBack undoes all changes that a failed Multi has made so far.
func (c *txn) rollBack() {
	c.atomic, c.changes, c.large = false, nil, nil
	for _, before := range slices.Backward(c.undo) {
		c.set(before.table, before.key, before.value, before.found)
	}
}
