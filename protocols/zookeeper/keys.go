package zookeeper

import (
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/zookeeper/tree"
)

// This file keeps the lab's keys in znodes: the key a/b at the path /a/b. To execute a command, a
// client sends what Reading returns, and then what Writing makes of the answers. The write takes
// effect if no znode has changed since; otherwise the client has been overtaken (see Overtaken) and
// starts over. Both the simulated Client and the real ones do this.

// guardPath is a znode that every ensemble has, and whose version counts the keys that were deleted. A
// znode that is deleted and created again can have the version that was read, and ZooKeeper has no
// check against that. So every write checks the guard, too. Other programs' deletions are not counted.
const guardPath = "/zookeeper"

// keyPath returns where a key is kept.
func keyPath(key string) string { return "/" + key }

// commandKeys returns the keys that a command touches, each once.
func commandKeys(command protocols.Command) (list []string) {
	if one, single := command.(kv.Command); single {
		return []string{one.Key}
	}
	transaction, _ := command.(kv.Transaction)
	for _, part := range transaction.Commands {
		if !slices.Contains(list, part.Key) {
			list = append(list, part.Key)
		}
	}
	return list
}

// ReadOperation returns the operation that reads what a command touches: the values of its keys
// and, unless it is a Get, the guard and whether their ancestors exist (GetChildren).
func ReadOperation(command protocols.Command) tree.Operation {
	read := tree.Operation{Op: tree.MultiRead}
	if one, single := command.(kv.Command); single && one.Op == kv.Get {
		read.Parts = []tree.Operation{{Op: tree.GetData, Path: keyPath(one.Key)}}
		return read
	}
	read.Parts = []tree.Operation{{Op: tree.GetData, Path: guardPath}} // first, in case the parts are read one by one
	for _, key := range commandKeys(command) {
		read.Parts = append(read.Parts, tree.Operation{Op: tree.GetData, Path: keyPath(key)})
	}
	for _, key := range commandKeys(command) {
		for above := parent(keyPath(key)); above != "/"; above = parent(above) {
			if !slices.ContainsFunc(read.Parts, func(part tree.Operation) bool { return part.Path == above }) {
				read.Parts = append(read.Parts, tree.Operation{Op: tree.GetChildren, Path: above})
			}
		}
	}
	return read
}

// WriteOperation returns the result of a command, given the answers to the parts of its Reading,
// and the operation that applies it. If that changes nothing, it only confirms what was
// read, which a client that read everything at once can skip.
func WriteOperation(command protocols.Command, read []tree.Result) (write tree.Operation, result protocols.Result, changes bool) {
	w := multiBuilder{exists: map[string]bool{"/": true}}
	before, after := kv.NewKV(), kv.NewKV()
	names := commandKeys(command)
	parts, guarded := ReadOperation(command).Parts, read[0]
	if len(parts) > len(names) {
		w.parts = []tree.Operation{{Op: tree.Check, Path: guardPath, Version: guarded.Stat.Version}}
		parts, read = parts[1:], read[1:]
	}
	for i, part := range parts {
		w.exists[part.Path] = read[i].Code != tree.NoNode
		if i < len(names) && w.exists[part.Path] {
			before.Values[names[i]] = read[i].Data
		}
	}
	deletes := false
	after.Restore(before.Snapshot())
	result = after.Apply(command)
	for i, key := range names {
		old, was := before.Values[key]
		value, is := after.Values[key]
		part := tree.Operation{Op: tree.Check, Path: keyPath(key), Version: read[i].Stat.Version}
		switch {
		case !was && !is:
			w.checkAbsent(part.Path)
			continue
		case !w.exists[part.Path]:
			w.create(part.Path, value)
			changes = true
			continue
		case !is:
			part.Op, w.exists[part.Path] = tree.Delete, false
			deletes = true
		case !was || old != value: // it was made because something is to be below it
			part.Op, part.Data = tree.SetData, value
		}
		changes = changes || part.Op != tree.Check
		w.parts = append(w.parts, part)
	}
	if deletes {
		w.parts = append(w.parts, tree.Operation{Op: tree.SetData, Path: guardPath, Data: guarded.Data, Version: -1})
	}
	return tree.Operation{Op: tree.Multi, Parts: w.parts}, result, changes
}

// multiBuilder collects the parts of a Multi, and knows which znodes exist after them.
type multiBuilder struct {
	parts  []tree.Operation
	exists map[string]bool
}

// create makes a znode and its ancestors.
func (w *multiBuilder) create(path, value string) {
	if above := parent(path); !w.exists[above] {
		w.create(above, "")
	}
	w.exists[path] = true
	w.parts = append(w.parts, tree.Operation{Op: tree.Create, Path: path, Data: value, ACL: tree.OpenACL()})
}

// checkAbsent makes a Multi fail if a missing znode now exists, which only creating it can detect.
// Of several nested missing znodes it uses the highest.
func (w *multiBuilder) checkAbsent(path string) {
	if w.exists[path] {
		return // it is created before
	}
	for !w.exists[parent(path)] {
		path = parent(path)
	}
	w.create(path, "")
	w.exists[path] = false
	w.parts = append(w.parts, tree.Operation{Op: tree.Delete, Path: path, Version: -1})
}

// IsConflict reports whether a part of Writing's operation failed with this code because
// another client has written since the Reading.
func IsConflict(code tree.Code) bool {
	return code == tree.BadVersion || code == tree.NodeExists || code == tree.NoNode
}
