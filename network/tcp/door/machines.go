package door

import (
	"iter"

	"quorumlab/protocols"
	"quorumlab/protocols/machine"
	"quorumlab/protocols/zookeeper/tree"
)

// This file has what differs between the two state machines that are served, in how operators copy
// and compare what they hold: a journal of keys, and the coordination service's tree of znodes.

// trees reports whether the znode tree is served.
func (d *Door) trees() bool { return d.config.Figures != nil }

// held returns the state machine that a node replicates, nil if it does not show one.
func held(node protocols.Node) protocols.StateMachine {
	if replica, ok := protocols.As[protocols.Replica](node); ok {
		return replica.Replicated()
	}
	return nil
}

// linesOf returns the backup lines of a state machine.
func linesOf(copied protocols.StateMachine) iter.Seq[backupLine] {
	return func(yield func(backupLine) bool) {
		switch m := copied.(type) {
		case *machine.Journal:
			for key, value := range m.Values.All() {
				if !internal(key) && !yield(backupLine{Key: key, Value: ValueOf(value)}) {
					return
				}
			}
		case *tree.Tree:
			for z := range m.Znodes() {
				if !yield(backupLine{Znode: z, Grants: each(z.ACL, grantOf), Value: ValueOf(z.Data)}) {
					return
				}
			}
		}
	}
}

// grant is an entry of an ACL; the Value is the identity's.
type grant struct {
	Permissions tree.Permissions `json:"perms"`
	Scheme      string           `json:"scheme"`
	Value
}

func grantOf(a tree.ACL) grant {
	return grant{a.Permissions, a.Identity.Scheme, ValueOf(a.Identity.ID)}
}

func (g grant) acl() tree.ACL {
	return tree.ACL{Permissions: g.Permissions, Identity: tree.Identity{Scheme: g.Scheme, ID: g.text()}}
}
