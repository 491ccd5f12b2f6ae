package zkmodel

import (
	"fmt"
	"strings"

	"quorumlab/protocols/zookeeper/tree"
)

// ttlMax is the longest time to live that ZooKeeper accepts, in milliseconds.
const ttlMax = 1<<40 - 1

// transaction executes one operation on a state. If an operation has several faults, the order of
// the checks decides the error code; it is that of ZooKeeper's PrepRequestProcessor.
type transaction struct {
	state
	zxid int64
	// time is the operation's timestamp in milliseconds.
	time int64
	// client is the requesting session, or nil for an operation of the service itself.
	client         *session
	enforcesQuotas bool
	// treeQuota is the size to which the request may enlarge the tree, or 0 for any. bytesBefore is its size before the request.
	treeQuota, bytesBefore int64
	// changes lists what the operation has changed, in the order in which watches fire.
	changes []tree.Change
	// refusedAt is the number, from 1, of the request's part at which its budget is exceeded, or 0.
	refusedAt int
}

// execute executes a client's operation and returns its result.
func (t *transaction) execute(o *tree.Operation) (result tree.Result) {
	switch o.Op {
	case tree.Create, tree.CreateStat, tree.CreateContainer, tree.CreateTTL:
		result = t.create(o)
	case tree.Delete:
		result.Code = t.delete(o)
	case tree.SetData:
		result = t.setData(o)
	case tree.SetACL:
		result = t.setACL(o)
	case tree.Multi:
		result = t.multi(o)
	case tree.Sync:
		result.Path = o.Path
	case tree.Reconfigure:
		result = t.writeConfig(o)
	case tree.Authenticate:
		client := *t.client
		client.identities, result.Code = logIn(client.identities, o.Identities)
		t.putSession(client)
	case tree.CloseSession:
		t.endSession(t.client.id)
	default:
		if result.Code = tree.Unimplemented; isRead(o.Op) {
			result = t.read(t.client, o)
		}
	}
	result.Op = o.Op
	return result
}

// access returns the znode at a path if it exists and the client has the permission.
func (t *transaction) access(path string, permission tree.Permissions) (znode, tree.Code) {
	switch n := t.get(path); {
	case n == nil:
		return znode{}, tree.NoNode
	case !permits(n.acl, permission, t.client.identities):
		return znode{}, tree.NoAuth
	default:
		return *n, tree.OK
	}
}

// isWrongVersion reports whether a request expects another version than the actual one.
func isWrongVersion(expected, actual int32) bool { return expected != actual && expected != -1 }

// hasTTL reports whether a create mode is one with a time to live.
func hasTTL(mode tree.Flags) bool { return mode == tree.WithTTL || mode == tree.SequentialWithTTL }

// hasValidMode reports whether the create mode of o exists and agrees with its opcode and TTL.
func hasValidMode(o *tree.Operation) bool {
	if o.Op == tree.CreateTTL {
		return hasTTL(o.Flags) && 0 < o.TTL && o.TTL <= ttlMax
	}
	return tree.Persistent <= o.Flags && o.Flags <= tree.Container
}

// create executes an operation that creates a znode.
func (t *transaction) create(o *tree.Operation) tree.Result {
	if !hasValidMode(o) || !hasParent(o.Path) {
		return tree.Result{Code: tree.BadArguments}
	}
	n := znode{
		path: o.Path, data: o.Data, isNull: o.NoData, acl: resolveACL(o.ACL, t.client.identities), isContainer: o.Op == tree.CreateContainer,
		stat: tree.Stat{Czxid: t.zxid, Mzxid: t.zxid, Pzxid: t.zxid, Ctime: t.time, Mtime: t.time, DataLength: int32(len(o.Data))},
	}
	parent, code := t.access(parentOf(o.Path), tree.CreateChildren)
	if o.Flags == tree.PersistentSequential || o.Flags == tree.EphemeralSequential || o.Flags == tree.SequentialWithTTL {
		n.path = fmt.Sprintf("%s%010d", o.Path, parent.sequence)
	}
	switch {
	case n.acl == nil:
		code = tree.InvalidACL
	case code != tree.OK:
	case !isValidPath(n.path):
		code = tree.BadArguments
	case t.get(n.path) != nil:
		code = tree.NodeExists
	case parent.stat.EphemeralOwner != 0:
		code = tree.NoChildrenForEphemerals
	case t.exceedsQuota(n.path, 1, len(n.data)):
		code = tree.QuotaExceeded
	}
	if code != tree.OK {
		return tree.Result{Code: code}
	}
	if hasTTL(o.Flags) {
		n.ttl = o.TTL
	} else if !n.isContainer && (o.Flags == tree.Ephemeral || o.Flags == tree.EphemeralSequential) {
		n.stat.EphemeralOwner = t.client.id
	}
	t.put(n)
	t.announce(tree.Created, &n)
	parent.sequence++
	t.changeChildren(parent, 1)
	if path, isUsage := usageSubject(n.path); isUsage {
		t.countUsage(path)
	}
	t.addUsage(n.path, 1, len(n.data))
	return tree.Result{Path: n.path, Stat: n.stat}
}

// changeChildren records in a parent that it has gained or lost a child.
func (t *transaction) changeChildren(parent znode, difference int32) {
	parent.stat.NumChildren += difference
	parent.stat.Cversion++
	parent.stat.Pzxid = t.zxid
	t.put(parent)
	t.announce(tree.ChildrenChanged, &parent)
}

// announce records a change for the clients that watch a znode.
func (t *transaction) announce(kind tree.ChangeKind, n *znode) {
	t.changes = append(t.changes, tree.Change{Kind: kind, Path: n.path, ACL: n.acl})
}

// delete executes a client's request to delete a znode.
func (t *transaction) delete(o *tree.Operation) tree.Code {
	_, code := t.access(parentOf(o.Path), tree.DeleteChildren)
	switch n := t.get(o.Path); {
	case !hasParent(o.Path), o.Path == "/", o.Path == "/zookeeper", o.Path == configPath, o.Path == quotaRoot:
		return tree.BadArguments
	case code != tree.OK:
		return code
	case n == nil:
		return tree.NoNode
	case isWrongVersion(o.Version, n.stat.Version):
		return tree.BadVersion
	case n.stat.NumChildren != 0:
		return tree.NotEmpty
	default:
		t.remove(n)
		return tree.OK
	}
}

// remove deletes a znode that has no children.
func (t *transaction) remove(n *znode) {
	t.drop(n.path)
	t.announce(tree.Deleted, n)
	t.changeChildren(*t.get(parentOf(n.path)), -1)
	t.addUsage(n.path, -1, -len(n.data))
}

// setData executes a request to replace the data of a znode.
func (t *transaction) setData(o *tree.Operation) tree.Result {
	n, code := t.access(o.Path, tree.Write)
	growth := len(o.Data) - len(n.data)
	switch {
	case !isValidPath(o.Path):
		return tree.Result{Code: tree.BadArguments}
	case code != tree.OK:
		return tree.Result{Code: code}
	case t.exceedsQuota(o.Path, 0, growth):
		return tree.Result{Code: tree.QuotaExceeded}
	case isWrongVersion(o.Version, n.stat.Version):
		return tree.Result{Code: tree.BadVersion}
	}
	n.isNull = o.NoData
	n.stat.Version++
	stat := t.writeData(n, o.Data)
	t.addUsage(o.Path, 0, growth)
	return tree.Result{Stat: stat}
}

// writeData stores new data in a znode, and returns the znode's new metadata.
func (t *transaction) writeData(n znode, data string) tree.Stat {
	n.data, n.stat.Mzxid, n.stat.Mtime = data, t.zxid, t.time
	t.put(n)
	t.announce(tree.DataChanged, &n)
	return t.get(n.path).stat
}

// hasNewerConfig reports whether the servers have published a list of servers since the one that o replaces.
func (t *transaction) hasNewerConfig(o *tree.Operation) bool {
	stat := t.get(configPath).stat
	return o.Attachment != 0 && stat.Version == -1 && stat.Mzxid >= int64(o.Attachment)
}

// writeConfig publishes a list of servers. Its version is the zxid; that of the znode becomes -1.
func (t *transaction) writeConfig(o *tree.Operation) tree.Result {
	if t.hasNewerConfig(o) {
		return tree.Result{Code: tree.ConnectionLoss}
	}
	data := fmt.Sprintf("%sversion=%x", o.Data, t.zxid)
	n := *t.get(configPath)
	n.stat.Version, n.isNull = -1, false
	return tree.Result{Data: data, Stat: t.writeData(n, data)}
}

// setACL executes a request to replace the ACL of a znode, which triggers no watch.
func (t *transaction) setACL(o *tree.Operation) tree.Result {
	n, code := t.access(o.Path, tree.Admin)
	switch n.acl = resolveACL(o.ACL, t.client.identities); {
	case !isValidPath(o.Path):
		return tree.Result{Code: tree.BadArguments}
	case n.acl == nil:
		return tree.Result{Code: tree.InvalidACL}
	case code != tree.OK:
		return tree.Result{Code: code}
	case isWrongVersion(o.Version, n.stat.Aversion):
		return tree.Result{Code: tree.BadVersion}
	}
	n.stat.Aversion++
	t.put(n)
	return tree.Result{Stat: n.stat}
}

// check executes the part of a multi that tests the version of a znode.
func (t *transaction) check(o *tree.Operation) tree.Code {
	switch n, code := t.access(o.Path, tree.Read); {
	case !isValidPath(o.Path):
		return tree.BadArguments
	case code == tree.OK && isWrongVersion(o.Version, n.stat.Version):
		return tree.BadVersion
	default:
		return code
	}
}

// decodePart returns a part of a multi as ZooKeeper's MultiOperationRecord decodes it, which derives
// the opcode from the create mode. It returns false if the part cannot be decoded.
func decodePart(part tree.Operation) (tree.Operation, bool) {
	switch part.Op {
	case tree.Delete, tree.SetData, tree.Check:
		return part, true
	case tree.CreateTTL:
		if !hasTTL(part.Flags) {
			part.Op = tree.Create
		}
	case tree.Create, tree.CreateStat, tree.CreateContainer:
		if !hasValidMode(&part) {
			return part, false
		}
	default:
		return part, false
	}
	if part.Flags == tree.Container {
		part.Op = tree.CreateContainer
	}
	return part, true
}

// multi executes all parts of a transaction, or none. If a part fails, the earlier ones report OK
// and the later ones RuntimeInconsistency.
func (t *transaction) multi(o *tree.Operation) tree.Result {
	attempt, failed := *t, -1
	results := make([]tree.Result, len(o.Parts))
	for i := range o.Parts {
		before := attempt.state
		part, ok := decodePart(o.Parts[i])
		switch {
		case !ok:
			return tree.Result{Code: tree.MarshallingError}
		case failed >= 0:
			results[i] = tree.Result{Op: part.Op, Code: tree.RuntimeInconsistency}
			continue
		case part.Op == tree.Check:
			results[i] = tree.Result{Op: part.Op, Code: attempt.check(&part)}
		default:
			results[i] = attempt.execute(&part)
		}
		if results[i].Code == tree.OK && attempt.exceedsTreeQuota(&part, &before) {
			results[i] = tree.Result{Op: results[i].Op, Code: tree.QuotaExceeded}
		}
		if results[i].Code == tree.OK && i+1 == t.refusedAt {
			results[i] = tree.Result{Op: results[i].Op, Code: tree.Throttled}
		}
		if results[i].Code != tree.OK {
			failed = i
		}
	}
	for i := range failed {
		results[i] = tree.Result{Op: results[i].Op}
	}
	if failed < 0 {
		*t = attempt
	}
	return tree.Result{Parts: results}
}

// endSession removes a session and deletes its ephemeral znodes.
func (t *transaction) endSession(id int64) {
	for _, path := range t.ephemerals(id) {
		t.remove(t.get(path))
	}
	t.dropSession(id)
}

// usageSubject returns the path whose quota usage the znode at the given path holds, if it is such a
// znode.
func usageSubject(path string) (subject string, isUsage bool) {
	rest, isBelow := strings.CutPrefix(path, quotaRoot)
	subject, isUsage = strings.CutSuffix(rest, usageName)
	return subject, isBelow && isUsage
}
