package zkmodel

import (
	"regexp"
	"slices"
	"strings"

	"quorumlab/protocols/zookeeper/tree"
)

// anyPrefix matches the prefixes for which GetEphemerals lists all of a session's znodes: those that
// Java's String.trim turns into "" or "/".
var anyPrefix = regexp.MustCompile(`^[\x00- ]*/?[\x00- ]*$`)

// isRead reports whether an opcode only reads znodes or the session.
func isRead(op tree.Op) bool {
	switch op {
	case tree.Exists, tree.GetData, tree.GetACL, tree.GetChildren, tree.GetChildrenStat, tree.CountChildren, tree.GetEphemerals,
		tree.MultiRead, tree.WhoAmI:
		return true
	}
	return false
}

// read returns the result of a read by the given client.
func (s *state) read(client *session, o *tree.Operation) (result tree.Result) {
	switch o.Op {
	case tree.WhoAmI:
		for _, identity := range client.identities {
			result.Identities = append(result.Identities, withoutHash(identity, ""))
		}
	case tree.GetEphemerals:
		result.Children = s.ephemerals(client.id)
		if !anyPrefix.MatchString(o.Path) {
			result.Children = slices.DeleteFunc(result.Children, func(path string) bool { return !strings.HasPrefix(path, o.Path) })
		}
	case tree.MultiRead:
		for i := range o.Parts {
			if op := o.Parts[i].Op; op != tree.GetData && op != tree.GetChildren {
				return tree.Result{Op: o.Op, Code: tree.MarshallingError}
			}
			result.Parts = append(result.Parts, s.read(client, &o.Parts[i]))
		}
	default:
		result = s.readZnode(client, o)
	}
	result.Op = o.Op
	return result
}

// readZnode returns the result of a read of the znode at o.Path.
func (s *state) readZnode(client *session, o *tree.Operation) tree.Result {
	n := s.get(o.Path)
	switch {
	case o.Op == tree.Exists && strings.Contains(o.Path, "\x00"):
		return tree.Result{Code: tree.BadArguments}
	case n == nil:
		return tree.Result{Code: tree.NoNode}
	case o.Op == tree.GetACL && permits(n.acl, tree.Admin, client.identities):
		return tree.Result{Stat: n.stat, ACL: n.acl}
	case !permits(n.acl, tree.Read, client.identities):
		return tree.Result{Code: tree.NoAuth}
	}
	result := tree.Result{Stat: n.stat}
	switch o.Op {
	case tree.GetData:
		result.Data, result.NoData = n.data, n.isNull
	case tree.GetACL:
		for _, entry := range n.acl {
			result.ACL = append(result.ACL, tree.ACL{Permissions: entry.Permissions, Identity: withoutHash(entry.Identity, ":x")})
		}
	case tree.GetChildren, tree.GetChildrenStat:
		for _, below := range s.descendants(n) {
			if parent := parentOf(below.path); s.get(parent) == n {
				result.Children = append(result.Children, below.path[len(parent)+1:])
			}
		}
	case tree.CountChildren:
		if result.Count = int32(len(s.descendants(n))); o.Path == "" {
			result.Count++ // ZooKeeper counts all paths that begin with the given one and a slash.
		}
	}
	return result
}
