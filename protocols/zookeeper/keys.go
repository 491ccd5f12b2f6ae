package zookeeper

import (
	"maps"
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/zookeeper/tree"
)

// This file stores key-value data in znodes: the key a/b is at the path /a/b. To execute a command,
// a client sends its ReadOperation and then its WriteOperation. The write takes effect only if no
// znode has changed since the read; otherwise it fails with a conflict (see IsConflict) and the
// client starts over. Simulated and real clients both work this way.

// guardPath is the znode whose version counts the deletions of keys, for clients that store
// key-value data in znodes. ZooKeeper's version checks cannot detect that a znode was deleted and
// created again, because its version starts over. These clients therefore write to guardPath
// whenever they delete a key, and check its version in every conditional write. Deletions by other
// programs are not counted.
const guardPath = "/zookeeper"

// keyPath returns the path of the znode that stores a key.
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

// ReadOperation returns the first of the two ZooKeeper requests that execute a key-value command;
// WriteOperation returns the second. This first request reads the znodes that store the command's
// keys. Unless the command is a Get, it also reads what the write will need: which ancestors of
// those znodes exist, and a counter of deletions. The counter lets the write detect that a key was
// deleted and created again in between.
func ReadOperation(command protocols.Command) tree.Operation {
	read := tree.Operation{Op: tree.MultiRead}
	if one, single := command.(kv.Command); single && one.Op == kv.Get {
		read.Parts = []tree.Operation{{Op: tree.GetData, Path: keyPath(one.Key)}}
		return read
	}
	keys := commandKeys(command)
	read.Parts = make([]tree.Operation, 0, 1+2*len(keys))
	read.Parts = append(read.Parts, tree.Operation{Op: tree.GetData, Path: guardPath}) // The guard comes first, in case the parts are read one by one.
	for _, key := range keys {
		read.Parts = append(read.Parts, tree.Operation{Op: tree.GetData, Path: keyPath(key)})
	}
	for _, key := range keys {
		for above := parent(keyPath(key)); above != "/"; above = parent(above) {
			if !slices.ContainsFunc(read.Parts, func(part tree.Operation) bool { return part.Path == above }) {
				read.Parts = append(read.Parts, tree.Operation{Op: tree.GetChildren, Path: above})
			}
		}
	}
	return read
}

// WriteOperation builds the second of the two ZooKeeper requests that execute a key-value command
// on znodes. The first request (see ReadOperation) has read the znodes, and readResults holds its
// results.
//
// The first return value is an atomic Multi that stores the command's changes, and fails if the
// znodes have changed since the read. The second is the command's result if that Multi succeeds. If
// hasChanges is false, the Multi only checks versions, and a client whose read was atomic may skip
// it.
func WriteOperation(command protocols.Command, readResults []tree.Result) (write tree.Operation, result protocols.Result, hasChanges bool) {
	w := multiBuilder{exists: map[string]bool{"/": true}}
	before, after := kv.NewKV(), kv.NewKV()
	names := commandKeys(command)
	parts, guarded := ReadOperation(command).Parts, readResults[0]
	if len(parts) > len(names) {
		w.parts = []tree.Operation{{Op: tree.Check, Path: guardPath, Version: guarded.Stat.Version}}
		parts, readResults = parts[1:], readResults[1:]
	}
	for i, part := range parts {
		w.exists[part.Path] = readResults[i].Code != tree.NoNode
		if i < len(names) && w.exists[part.Path] {
			before.Values[names[i]] = readResults[i].Data
		}
	}
	deletes := false
	maps.Copy(after.Values, before.Values)
	result = after.Apply(command)
	for i, key := range names {
		old, was := before.Values[key]
		value, is := after.Values[key]
		part := tree.Operation{Op: tree.Check, Path: keyPath(key), Version: readResults[i].Stat.Version}
		switch {
		case !was && !is:
			w.checkAbsent(part.Path)
			continue
		case !w.exists[part.Path]:
			w.create(part.Path, value)
			hasChanges = true
			continue
		case !is:
			part.Op, w.exists[part.Path] = tree.Delete, false
			deletes = true
		case !was || old != value: // If !was, this Multi created the znode as an ancestor.
			part.Op, part.Data = tree.SetData, value
		}
		hasChanges = hasChanges || part.Op != tree.Check
		w.parts = append(w.parts, part)
	}
	if deletes {
		w.parts = append(w.parts, tree.Operation{Op: tree.SetData, Path: guardPath, Data: guarded.Data, Version: -1})
	}
	return tree.Operation{Op: tree.Multi, Parts: w.parts}, result, hasChanges
}

// multiBuilder builds the list of operations of a Multi, ZooKeeper's atomic transaction. It tracks
// which znodes will exist after the operations added so far.
type multiBuilder struct {
	parts  []tree.Operation
	exists map[string]bool
}

// create adds the operations that create a znode and its missing ancestors to the ZooKeeper
// multi-operation that is being built.
func (w *multiBuilder) create(path, value string) {
	if above := parent(path); !w.exists[above] {
		w.create(above, "")
	}
	w.exists[path] = true
	w.parts = append(w.parts, tree.Operation{Op: tree.Create, Path: path, Data: value, ACL: tree.OpenACL()})
}

// checkAbsent adds operations that make the Multi, ZooKeeper's atomic transaction, fail if a znode
// exists at path. ZooKeeper has no such check, so the operations create and then delete that znode,
// or its highest missing ancestor.
func (w *multiBuilder) checkAbsent(path string) {
	if w.exists[path] {
		return // An earlier part creates the znode, which is the same check.
	}
	for !w.exists[parent(path)] {
		path = parent(path)
	}
	w.create(path, "")
	w.exists[path] = false
	w.parts = append(w.parts, tree.Operation{Op: tree.Delete, Path: path, Version: -1})
}

// IsConflict reports whether an error code from a conditional write means that another client has
// changed, created or deleted the znode since it was read, so that the command should be retried.
func IsConflict(code tree.Code) bool {
	return code == tree.BadVersion || code == tree.NodeExists || code == tree.NoNode
}
