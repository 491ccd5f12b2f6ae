package resource

import (
	"maps"
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/support/pages"
	"quorumlab/protocols/support/restore"
)

// Each restore.Part is a transaction of all nodes, in which each stages the keys that it owns under a write lock on all
// its keys. So the last part gives every node its keys or none, and no reader finds some nodes restored and others not.

// splitRestore is Split for a part of a backup.
func (o Ownership) splitRestore(whole restore.Part) (parts []Part, conditional bool, err error) {
	entries := map[protocols.NodeID][]byte{}
	for key, value := range whole.All() {
		owner := o.Owner(key)
		entries[owner] = restore.AppendEntry(entries[owner], key, value)
	}
	for i, node := range o.Nodes {
		share := whole
		share.Entries = string(entries[node])
		parts = append(parts, Part{Node: node, Commands: []kv.Command{{Op: kv.Load, Key: allKeys}}, Indices: []int{i}, Restore: share})
	}
	return parts, true, whole.Validate()
}

// LocksAllKeys reports whether the commands are one node's part of a backup or of a restore.
func LocksAllKeys(commands []kv.Command) bool {
	return len(commands) == 1 && commands[0].Key == allKeys
}

// isUsed reports whether a client has changed a key.
func (s *Store) isUsed() bool { return s.HasDeleted || len(s.Committed.Values) > 0 }

// restoreTarget implements restore.Target for the keys of a node.
type restoreTarget struct{ values map[string]string }

func (restoreTarget) Stage(staged *pages.Map, part restore.Part) error {
	restore.StageAsIs(staged, part)
	return nil
}

func (t restoreTarget) Replace(staged pages.Map, head restore.Head) error {
	maps.Insert(t.values, staged.All())
	t.values[restore.AncestryKey] = head.Ancestry
	return nil
}

// commitRestore applies a part that Execute has accepted.
func (s *Store) commitRestore(part restore.Part) {
	s.Restoring.Apply(part, false, restoreTarget{s.Committed.Values})
}

// restoredKeys returns the keys that the commit of a part would make visible.
func (s *Store) restoredKeys(part restore.Part) map[string]string {
	values, state := map[string]string{}, s.Restoring.Copy()
	state.Apply(part, false, restoreTarget{values})
	return values
}

// skipLostRestore keeps an unreadable record from losing more of a restore than its own keys. later holds the records after it.
func (s *Store) skipLostRestore(later []protocols.Record) {
	var commands []protocols.Command
	for _, record := range later {
		switch r := record.(type) {
		case Prepared:
			commands = append(commands, r.Branch.Restore)
		case OnePhase:
			commands = append(commands, r.Branch.Restore)
		}
	}
	if prepared := s.PreparedBranches(); len(prepared) > 0 && prepared[0].Restore != nil {
		if len(commands) == 0 { // Other nodes may know its outcome.
			return
		}
		s.Resolve(prepared[0].Transaction, Commit) // The later transactions have waited for its lock.
	}
	for _, lost := range s.Restoring.LostParts(slices.Values(commands)) {
		s.commitRestore(lost)
	}
}
