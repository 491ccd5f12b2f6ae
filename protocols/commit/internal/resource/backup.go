package resource

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"

	"quorumlab/protocols"
	"quorumlab/protocols/commit"
	"quorumlab/protocols/kv"
)

// A backup begins with kv.Mark, a read-only transaction that reads all keys at all nodes. Each node takes one read lock
// on all its keys, copies them, and returns only a name for the copy. Like any reader, the transaction commits only
// if all nodes have held their locks at the same time. The copies are then read in parts, without locks.

// allKeys stands for all keys of a node in the lock table, including those that do not exist yet. A read lock on it
// conflicts with every write lock, and a write lock with every lock. No client can write a key that begins with a zero byte.
const allKeys = commit.AllKeys

// AllKeysPriority is the Request.Priority of a backup or a restore. It conflicts with all writers, so under load it would never win by age.
const AllKeysPriority = math.MaxInt32 / 2

const (
	// copiesMax is the number of copies that a node keeps, and so of backups that can run at once.
	copiesMax = 2
	// copyPartBytes is the size of the parts in which a copy is read.
	copyPartBytes = 128 << 10
)

// copyLost is the error of a kv.ReadCopy whose copy the node does not have.
const copyLost = "the copy is lost, because the node has restarted or later backups have replaced it"

// Copy holds a node's committed keys as a kv.Mark has read them.
type Copy struct {
	// Name differs from that of every other copy that the node has made, even before a restart. The transaction's ID
	// would not do: a reader logs nothing, so a late duplicate of its request is executed again after a restart.
	Name string
	// Snapshot holds the keys until the first part is read. Splitting them at once would prolong the lock.
	Snapshot protocols.Record `cost:"data"`
	// Parts holds them from then on. Its elements are nil once all have been read.
	Parts []protocols.Record `cost:"data"`
}

// isRead reports whether all parts of the copy have been read.
func (c Copy) isRead() bool { return len(c.Parts) > 0 && c.Parts[0] == nil }

// IsMark reports whether the commands are one node's part of a kv.Mark.
func IsMark(commands []kv.Command) bool { return len(commands) == 1 && commands[0].Op == kv.Mark }

// splitBackupCommand is Split for kv.Mark and kv.ReadCopy, which are addressed to nodes and not to keys.
func (o Ownership) splitBackupCommand(c kv.Command) (parts []Part, conditional bool, err error) {
	for i, node := range o.Nodes {
		if c.Op == kv.Mark {
			parts = append(parts, Part{Node: node, Commands: []kv.Command{{Op: kv.Mark, Key: allKeys}}, Indices: []int{i}})
		} else if c.Key == strconv.Itoa(int(node)) {
			parts = append(parts, Part{Node: node, Commands: []kv.Command{c}, Indices: []int{0}})
		}
	}
	if parts == nil {
		return nil, false, fmt.Errorf("there is no node %q", c.Key)
	}
	return parts, c.Op == kv.Mark, nil
}

// writers returns the transactions that hold write locks, in increasing order.
func (s *Store) writers() []ID {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(s.Branches)), func(id ID) bool { return len(s.Branches[id].Exclusive) == 0 })
}

// keepCopy copies the committed keys, and returns the result of kv.Mark. That says whether they reflect a guess.
func (s *Store) keepCopy() kv.Result {
	protocols.Assert(len(s.writers()) == 0, "a copy is made while no key is locked for writing")
	s.CopyCount++
	name := kv.CopyName(fmt.Sprintf("%d.%d", s.Incarnation, s.CopyCount), s.LogEnd)
	if len(s.Copies) == copiesMax {
		evicted := max(0, slices.IndexFunc(s.Copies, Copy.isRead))
		s.Copies = slices.Delete(s.Copies, evicted, evicted+1)
	}
	s.Copies = append(s.Copies, Copy{Name: name, Snapshot: s.Committed.Snapshot()})
	return kv.Result{Value: name, Found: len(s.Heuristics) > 0}
}

// readCopy returns the result of c, a kv.ReadCopy.
func (s *Store) readCopy(c kv.Command) protocols.Result {
	at := slices.IndexFunc(s.Copies, func(kept Copy) bool { return kept.Name == c.Expect })
	index, err := strconv.Atoi(c.Value)
	if at < 0 || err != nil || index < 0 {
		return kv.Result{Error: copyLost}
	}
	kept := &s.Copies[at]
	if kept.Snapshot != nil {
		kept.Parts = s.Committed.SplitSnapshot(kept.Snapshot, copyPartBytes)
		kept.Snapshot = nil
	}
	switch {
	case index >= len(kept.Parts):
		kept.Parts = make([]protocols.Record, len(kept.Parts)) // The number stays, because this answer may be lost.
		return kv.Result{}
	case kept.Parts[index] == nil:
		return kv.Result{Error: copyLost}
	}
	return kept.Parts[index]
}
