package tree

import (
	"slices"
	"strings"
)

// multiReadMost bounds the data that one MultiRead returns: a small request could name a
// large node many thousand times. No client takes an answer that is larger.
const multiReadMost = 16 << 20

// Read answers a read-only operation for a session. Session 0 means none; the operation's
// Identities then apply.
func (t *Tree) Read(session int64, o Operation) Result {
	who := o.Identities
	if session != 0 {
		s, open := t.Sessions[session]
		if !open {
			return Result{Op: o.Op, Code: SessionExpired}
		}
		who = s.Identities
	}
	result := t.read(session, who, o)
	result.Op = o.Op
	return result
}

func (t *Tree) read(session int64, who []Identity, o Operation) Result {
	switch o.Op {
	case WhoAmI:
		named := slices.Clone(who)
		for i := range named {
			named[i].ID = named[i].User()
		}
		return Result{Identities: named}
	case GetEphemerals:
		return Result{Children: t.ephemerals(session, o.Path)}
	case MultiRead:
		return t.multiRead(session, who, o)
	case Exists, GetData, GetACL, GetChildren, GetChildrenStat, CountChildren:
	default:
		return Result{Code: Unimplemented}
	}
	if o.Op == Exists && strings.Contains(o.Path, "\x00") {
		return Result{Code: BadArguments}
	}
	n, found := t.node(o.Path)
	wanted := Read
	if o.Op == GetACL {
		wanted |= Admin
	}
	switch {
	case !found:
		return Result{Code: NoNode}
	case !allowed(n.ACL, wanted, who):
		return Result{Code: NoAuth}
	}
	result := Result{Stat: n.stat()}
	switch o.Op {
	case GetData:
		result.Data, result.NoData = n.Data, n.NoData
	case GetACL:
		if result.ACL = n.ACL; len(n.ACL) == 0 {
			result.ACL = Open()
		} else if !allowed(n.ACL, Admin, who) {
			result.ACL = masked(n.ACL)
		}
	case GetChildren, GetChildrenStat:
		for name := range within(t.Nodes.From, strings.TrimSuffix(o.Path, "/")+"\x00") {
			result.Children = append(result.Children, strings.Clone(name)) // without the parent's path
		}
	case CountChildren:
		if result.Count = int32(t.below(o.Path, func(string) {})); o.Path == "" {
			result.Count++ // as in ZooKeeper, where "/" is below ""
		}
	}
	return result
}

// below calls a function with each node below a path, packed, and returns their number.
func (t *Tree) below(path string, each func(packed string)) int {
	if path == "/" {
		path = ""
	}
	count := 0
	for _, prefix := range []string{path + "\x00", path + "/"} {
		for _, packed := range within(t.Nodes.From, prefix) {
			each(packed)
			count++
		}
	}
	return count
}

func (t *Tree) ephemerals(session int64, prefix string) []string {
	if trimmed := strings.TrimSpace(prefix); trimmed == "" || trimmed == "/" {
		prefix = ""
	}
	var paths []string
	for path := range within(t.Owned.From, owned(session, "")) {
		if strings.HasPrefix(path, prefix) {
			paths = append(paths, path)
		}
	}
	return paths
}

func (t *Tree) multiRead(session int64, who []Identity, o Operation) Result {
	results := make([]Result, len(o.Parts))
	bytes := 0
	for i, part := range o.Parts {
		switch {
		case part.Op != GetData && part.Op != GetChildren:
			return Result{Code: MarshallingError}
		case bytes >= multiReadMost:
			results[i].Code = Throttled
		default:
			results[i] = t.read(session, who, part)
		}
		results[i].Op = part.Op
		bytes += results[i].Size()
	}
	return Result{Parts: results}
}

// Size returns about how many bytes the data and the lists of a result take.
func (r *Result) Size() int {
	bytes := len(r.Data) + aclSize(r.ACL)
	for _, name := range r.Children {
		bytes += 16 + len(name)
	}
	for i := range r.Parts {
		bytes += operationBytes + r.Parts[i].Size()
	}
	return bytes
}
