package tree

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/internal/pages"
)

// Snapshot is the record that Tree.Snapshot returns.
type Snapshot struct {
	Zxid, Time   int64
	Sessions     map[int64]Session
	Nodes, Owned pages.Map
	Loaded       Loaded
}

// Part is a part of a Snapshot: some of its sessions, or of its pages. The numbers are the
// same in all.
type Part struct {
	Zxid, Time            int64
	NodeCount, OwnedCount int
	Sessions              map[int64]Session
	Nodes, Owned          pages.Part
	Loaded                Loaded
}

// Snapshot implements protocols.StateMachine.
func (t *Tree) Snapshot() protocols.Record {
	return Snapshot{Zxid: t.Zxid, Time: t.Time, Sessions: maps.Clone(t.Sessions), Nodes: t.Nodes.Copy(), Owned: t.Owned.Copy(), Loaded: t.Loaded}
}

// Restore implements protocols.StateMachine. A record of another type panics.
func (t *Tree) Restore(snapshot protocols.Record) {
	if snapshot == nil {
		snapshot = New().Snapshot()
	}
	s, ok := snapshot.(Snapshot)
	if !ok {
		panic(fmt.Sprintf("tree: snapshot of a Tree is a %T", snapshot))
	}
	sessions := make(map[int64]Session, len(s.Sessions))
	maps.Copy(sessions, s.Sessions)
	*t = Tree{Zxid: s.Zxid, Time: s.Time, Sessions: sessions, Nodes: s.Nodes.Copy(), Owned: s.Owned.Copy(), Loaded: s.Loaded}
}

// partHead is the maximum canonical size of a Part, excluding its sessions or pages.
const partHead = 80 + backupMost + 20

// SplitSnapshot implements kv.SnapshotSplitter.
func (t *Tree) SplitSnapshot(snapshot protocols.Record, size int) []protocols.Record {
	whole := snapshot.(Snapshot)
	head := Part{Zxid: whole.Zxid, Time: whole.Time, NodeCount: whole.Nodes.Count, OwnedCount: whole.Owned.Count, Loaded: whole.Loaded}
	var parts []protocols.Record
	part := head
	for _, part.Nodes = range whole.Nodes.Split(size - partHead) {
		parts = append(parts, part)
	}
	part = head
	for _, part.Owned = range whole.Owned.Split(size - partHead) {
		parts = append(parts, part)
	}
	part, room := head, 0
	for _, id := range slices.Sorted(maps.Keys(whole.Sessions)) {
		session := whole.Sessions[id]
		if room -= session.size(); room < 0 {
			part.Sessions = map[int64]Session{}
			parts = append(parts, part)
			room = size - partHead - session.size()
		}
		part.Sessions[id] = session
	}
	return parts
}

// size returns a session's maximum canonical size in bytes.
func (s Session) size() int {
	size := 60 + len(s.Password)
	for _, identity := range s.Identities {
		size += 20 + len(identity.Scheme) + len(identity.ID)
	}
	return size
}

// JoinSnapshot implements kv.SnapshotSplitter.
func (t *Tree) JoinSnapshot(parts []protocols.Record) (protocols.Record, error) {
	if len(parts) == 0 {
		return nil, errors.New("tree: a snapshot of no parts")
	}
	whole := Snapshot{Sessions: map[int64]Session{}}
	var nodes, owned []pages.Part
	for _, record := range parts {
		part, ok := record.(Part)
		if !ok {
			return nil, fmt.Errorf("tree: a part of a snapshot is a %T", record)
		}
		whole.Zxid, whole.Time, whole.Nodes.Count, whole.Owned.Count = part.Zxid, part.Time, part.NodeCount, part.OwnedCount
		whole.Loaded = part.Loaded
		maps.Copy(whole.Sessions, part.Sessions)
		nodes, owned = append(nodes, part.Nodes), append(owned, part.Owned)
	}
	var errNodes, errOwned error
	whole.Nodes.Groups, errNodes = pages.Join(nodes)
	whole.Owned.Groups, errOwned = pages.Join(owned)
	return whole, errors.Join(errNodes, errOwned)
}

// Size implements protocols.Sized.
func (s Snapshot) Size() int { return s.Nodes.Size() }

// Size implements protocols.Sized.
func (b Batch) Size() int {
	bytes := 0
	for _, entry := range b.Entries {
		bytes += entry.Operation.Size()
	}
	return bytes
}

// operationBytes is about what an operation takes in memory beside its texts.
const operationBytes = 300

// Size returns about how many bytes an operation takes.
func (o Operation) Size() int {
	bytes := operationBytes + len(o.Path) + len(o.Data)
	for _, part := range o.Parts {
		bytes += part.Size()
	}
	return bytes
}
