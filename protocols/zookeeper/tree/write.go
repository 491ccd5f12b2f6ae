package tree

import (
	"fmt"
	"slices"
	"strings"
)

// Each operation first makes all its checks, in ZooKeeper's order, and only then changes
// anything.

// checkAccess returns the node at a path, or why a client cannot have it with one of some permissions.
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

// matchesVersion reports whether an operation accepts a version.
func (o *Operation) matchesVersion(version int32) bool {
	return o.Version == -1 || o.Version == version
}

func (c *txn) create(o Operation) Result {
	owner, ok := c.owner(o)
	above, _, below := splitPath(o.Path)
	if !ok || !below || strings.Contains(o.Path, "\x00") {
		return Result{Code: BadArguments}
	}
	acl, ok := expandACL(o.ACL, c.identities)
	if !ok {
		return Result{Code: InvalidACL}
	}
	parent, code := c.checkAccess(above, CreateChildren)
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
	c.update(above, parent)
	c.addUsage(path, 1, len(o.Data))
	c.recordChange(Created, path, n)
	c.recordChange(ChildrenChanged, normalizeRoot(above), parent)
	return Result{Path: path, Stat: n.stat()}
}

// owner returns the owner of the node that an operation creates, or false if its Flags or
// TTL are invalid.
func (c *txn) owner(o Operation) (int64, bool) {
	timed := o.Flags == WithTTL || o.Flags == SequentialWithTTL
	switch {
	case o.Flags < Persistent || o.Flags > SequentialWithTTL, timed != (o.Op == CreateTTL):
		return 0, false
	case timed:
		return ttlOwner | o.TTL, o.TTL > 0 && o.TTL <= maxTTL
	case o.Op == CreateContainer: // by the flag alone it is a node that stays
		return containerOwner, true
	case o.Flags == Ephemeral || o.Flags == EphemeralSequential:
		return c.session, true
	}
	return 0, true
}

func (c *txn) delete(o Operation) Result {
	above, _, below := splitPath(o.Path)
	if !below || strings.Contains(o.Path, "\x00") || isBuiltin(o.Path) {
		return Result{Code: BadArguments}
	}
	if _, code := c.checkAccess(above, DeleteChildren); code != OK {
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

// remove deletes a node that has no children.
func (c *txn) remove(path string, n node) {
	above, _, _ := splitPath(path)
	parent, _ := c.node(above)
	delete(c.large, path)
	c.set(&c.Nodes, nodeKey(path), "", false)
	if n.Owner != 0 {
		c.set(&c.Owned, ownedKey(n.Owner, path), "", false)
	}
	parent.Children--
	parent.Pzxid = c.Zxid
	c.update(above, parent)
	c.addUsage(path, -1, -len(n.Data))
	c.recordChange(Deleted, path, n)
	c.recordChange(ChildrenChanged, normalizeRoot(above), parent)
}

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

// multi executes all its parts, or none if one fails. A part creates a node according to
// its Flags, whichever Create it is; only a time to live needs its own Create.
func (c *txn) multi(o Operation) Result {
	parts := slices.Clone(o.Parts)
	for i := range parts {
		part, sensible := &parts[i], false
		switch part.Op {
		case Create, CreateStat, CreateContainer:
			_, sensible = c.owner(*part)
		case CreateTTL:
			if sensible = true; part.Flags != WithTTL && part.Flags != SequentialWithTTL {
				part.Op = Create
			}
		case Delete, SetData, Check:
			sensible = true
		}
		if !sensible {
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
			for j := range results { // those before it are OK, and those after it were not tried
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

// rollBack takes back all that was changed.
func (c *txn) rollBack() {
	c.atomic, c.changes, c.large = false, nil, nil
	for _, before := range slices.Backward(c.undo) {
		c.set(before.table, before.key, before.value, before.found)
	}
}
