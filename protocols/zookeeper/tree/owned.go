package tree

import (
	"encoding/binary"
	"slices"
	"strings"

	"quorumlab/protocols/internal/ordered"
)

// ownerBytes is the size of the owner in a key of Tree.Owned.
const ownerBytes = 8

// ownedKey returns a znode's key in the index of ephemeral, container and TTL znodes: its
// ephemeralOwner value in big-endian order, followed by its path.
func ownedKey(owner int64, path string) string {
	return string(binary.BigEndian.AppendUint64(make([]byte, 0, ownerBytes), uint64(owner))) + path
}

// addOwned adds a znode to the indexes, unless it has no owner.
func (t *Tree) addOwned(owner int64, path string) {
	if owner != 0 {
		key := ownedKey(owner, path)
		t.Owned.Set(key, "")
		t.Ephemerals.count(1, key)
	}
}

// removeOwned removes a znode from the indexes, unless it has no owner.
func (t *Tree) removeOwned(owner int64, path string) {
	if owner != 0 {
		key := ownedKey(owner, path)
		t.Owned.Remove(key)
		t.Ephemerals.count(-1, key)
	}
}

// EphemeralIndex sums up the ephemeral znodes of each session. No value in its maps is 0.
type EphemeralIndex struct {
	// Count is the number of all ephemeral znodes.
	Count int
	// ClosingWork holds the estimated cost of deleting each session's znodes.
	ClosingWork map[int64]Work
	// Siblings counts a session's znodes below one parent, by the session and that parent's path.
	Siblings map[string]int
}

// closingWork returns the cost of deleting the znode at path when its session ends, without that of
// its parent.
func closingWork(path string) Work {
	work := ephemeralWork + Work(len(path))*byteWork + changeWork(path)
	work += Work(max(0, len(path)-usualPathBytes)) * 2 * byteWork
	if isWithin(path, quotaRoot) {
		work += parentWork
	}
	return work
}

// count adds the znodes with the given keys of Tree.Owned if sign is 1, and removes them if sign is -1.
// It ignores containers and TTL znodes.
func (x *EphemeralIndex) count(sign int, keys ...string) {
	parentOf := func(key string) string { return key[:strings.LastIndexByte(key, '/')] }
	for len(keys) > 0 {
		parent := parentOf(keys[0])
		var work Work
		siblings := 0
		for ; len(keys) > 0 && parentOf(keys[0]) == parent; keys = keys[1:] {
			work += closingWork(keys[0][ownerBytes:])
			siblings += sign
		}
		session := int64(binary.BigEndian.Uint64([]byte(parent[:ownerBytes])))
		if session < 0 {
			continue
		}
		before := x.Siblings[parent]
		if before == 0 || before+siblings == 0 {
			work += parentWork
		}
		x.Count += siblings
		setOrDelete(&x.Siblings, strings.Clone(parent), before+siblings) // The name of the child may be long.
		setOrDelete(&x.ClosingWork, session, x.ClosingWork[session]+Work(sign)*work)
	}
}

// setOrDelete sets a key of a map, or deletes it if the value is 0.
func setOrDelete[K comparable, V ~int | ~int64](m *map[K]V, key K, value V) {
	switch {
	case value == 0:
		delete(*m, key)
	case *m == nil:
		*m = map[K]V{key: value}
	default:
		(*m)[key] = value
	}
}

// ownedKeys returns the sorted keys of an owner's znodes whose paths begin with prefix.
func (t *Tree) ownedKeys(owner int64, prefix string) []string {
	prefix = ownedKey(owner, prefix)
	count := 0
	for range t.Owned.Values(prefix) {
		count++
	}
	keys := slices.Grow([]string(nil), count)
	for rest := range t.Owned.Suffixes(prefix) {
		keys = append(keys, prefix+string(rest))
	}
	return keys
}

// UnfinishedSessions returns the sorted IDs of the sessions that have ended but still own znodes.
func (t *Tree) UnfinishedSessions() []int64 {
	return slices.DeleteFunc(ordered.Keys(t.Ephemerals.ClosingWork), func(session int64) bool {
		_, isOpen := t.Sessions[session]
		return isOpen
	})
}

// EphemeralCount returns the number of ephemeral znodes.
func (t *Tree) EphemeralCount() int { return t.Ephemerals.Count }

// maxDeletionSearchWork limits one call of DueForDeletion to about 20,000 znodes.
const maxDeletionSearchWork Work = 15_000_000

// DueForDeletion returns the paths of the empty container znodes, and of the TTL znodes that have
// expired by the given time in Unix milliseconds. The leader then proposes their deletion.
//
// There may be millions to look at, so a call does only a part of the search. It begins at the position
// from, which is "" at first, and returns the next position, or "" at the end.
func (t *Tree) DueForDeletion(now int64, from string) (paths []string, next string) {
	var work Work
	for key := range t.Owned.From(max(from, ownedKey(containerOwner, ""))) {
		if work > maxDeletionSearchWork {
			return paths, key
		}
		work += lookupWork + Work(len(key))*byteWork
		path := key[ownerBytes:]
		if n, _ := t.metadata(path); n.isDueForDeletion(now) {
			paths = append(paths, path)
		}
	}
	return paths, ""
}

// isDueForDeletion reports whether the server should delete the znode automatically. The znode must
// have no children. It must also be a container that once had a child, or a TTL znode that has
// expired by the given time.
func (n *node) isDueForDeletion(now int64) bool {
	switch {
	case n.Owner >= 0 || n.Children > 0:
		return false
	case n.Owner == containerOwner:
		return n.Creates > 0
	}
	return now-n.Mtime > n.Owner&maxTTL
}

// deleteContainer deletes a znode that ZooKeeper removes automatically: a container znode whose
// last child is gone, or a znode whose time to live (TTL) has expired. It does nothing if the znode
// is no longer due for deletion.
func (c *txn) deleteContainer(o Operation) Result {
	n, found := c.node(o.Path)
	switch {
	case !found:
		return Result{Code: NoNode}
	case n.Children > 0:
		return Result{Code: NotEmpty}
	case !n.isDueForDeletion(c.Time):
		return Result{Code: BadVersion}
	}
	c.remove(o.Path, n)
	return Result{}
}
