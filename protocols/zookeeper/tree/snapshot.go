package tree

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/internal/ordered"
	"quorumlab/protocols/support/pages"
	"quorumlab/protocols/support/restore"
)

// Snapshot is a copy of a tree's state, as returned by Tree.Snapshot.
type Snapshot struct {
	// Zxid is the zxid of the last operation in the snapshot.
	Zxid int64
	// Time is the latest timestamp that a leader gave a batch of operations, in Unix milliseconds.
	Time int64
	// Sessions holds the open sessions by ID.
	Sessions map[int64]Session
	// Nodes holds all znodes in encoded form, keyed by parent path and name.
	Nodes pages.Map
	// Owned is the index of the ephemeral, container and TTL znodes, keyed by owner and path.
	Owned pages.Map
	// LoadStatus says how far the restore of a backup had got, if one was being loaded into the
	// tree.
	LoadStatus LoadStatus
	// Budget is Tree.Budget.
	Budget Work
	// PromiseEnds is Tree.PromiseEnds.
	PromiseEnds map[int64]int64
	// Bytes is Tree.Bytes, or 0 if it must be counted.
	Bytes int64
}

// SnapshotPart is one chunk of a Snapshot that is split for transfer or storage. It holds some of
// the sessions or some of the znodes. Its other fields describe the whole snapshot, and are
// repeated in every chunk.
type SnapshotPart struct {
	// Zxid is the zxid of the last operation in the whole snapshot.
	Zxid int64
	// Time is the latest timestamp that a leader gave a batch of operations, in Unix milliseconds.
	Time int64
	// NodeCount is the number of znodes in the whole snapshot.
	NodeCount int
	// OwnedCount is the number of ephemeral, container and TTL znodes in the whole snapshot.
	OwnedCount int
	// Sessions is a subset of Snapshot.Sessions.
	Sessions map[int64]Session
	// Nodes holds this chunk's share of the encoded znodes.
	Nodes pages.Part
	// Owned holds this chunk's share of the index of ephemeral, container and TTL znodes.
	Owned pages.Part
	// LoadStatus says how much of a backup the tree had loaded.
	LoadStatus LoadStatus
	// Budget is Tree.Budget.
	Budget Work
	// PromiseEnds is a subset of Snapshot.PromiseEnds.
	PromiseEnds map[int64]int64
	// Bytes is Tree.Bytes, or 0 if it must be counted.
	Bytes int64
}

// ExtendedSnapshot is the snapshot of a tree whose ExportStage, SessionsMax, Logins, Staged, SavedBuiltins or Restoring is set.
type ExtendedSnapshot struct {
	// Base holds the znodes and sessions. In the last part of a split snapshot it has only its Zxid.
	Base Snapshot
	// ExportStage is Tree.ExportStage.
	ExportStage ExportStage
	// SessionsMax is Tree.SessionsMax.
	SessionsMax int
	// Logins is Tree.Logins. In the last part of a split snapshot it lacks the entries themselves.
	Logins ReplayCache
	// Staged is Tree.Staged. In that part it lacks the znodes.
	Staged StagedGraft
	// SavedBuiltins is Tree.SavedBuiltins.
	SavedBuiltins []Znode
	// Restoring is Tree.Restoring. In that part it lacks the staged entries.
	Restoring restore.State
}

// Size returns the approximate size in bytes of the snapshot's znodes, sessions and logins.
func (s ExtendedSnapshot) Size() int {
	return s.Base.Size() + s.Logins.Entries.Size() + s.Staged.Nodes.Size() + s.Restoring.Staged.Size()
}

// Snapshot returns the tree's state as a Snapshot, or if need be as an ExtendedSnapshot.
func (t *Tree) Snapshot() protocols.Record {
	if t.ExportStage != NotExporting || t.SessionsMax != 0 || t.Logins.Entries.Count > 0 || t.Staged.Phase != 0 || len(t.SavedBuiltins) > 0 || t.Restoring.Parts > 0 {
		return ExtendedSnapshot{t.BaseSnapshot(), t.ExportStage, t.SessionsMax, t.Logins.clone(), t.Staged.clone(), t.SavedBuiltins, t.Restoring.Copy()}
	}
	return t.BaseSnapshot()
}

// BaseSnapshot returns a copy of the tree's znodes and sessions that later changes do not affect.
func (t *Tree) BaseSnapshot() Snapshot {
	return Snapshot{
		Zxid: t.Zxid, Time: t.Time, Sessions: maps.Clone(t.Sessions), Nodes: t.Nodes.Copy(), Owned: t.Owned.Copy(),
		LoadStatus: t.LoadStatus, Budget: t.Budget, PromiseEnds: maps.Clone(t.PromiseEnds), Bytes: t.Bytes,
	}
}

// Restore replaces the tree's state with a snapshot. A nil record resets the tree, and a record
// that is not from Tree.Snapshot causes a panic.
func (t *Tree) Restore(snapshot protocols.Record) {
	if extended, ok := snapshot.(ExtendedSnapshot); ok {
		t.Restore(extended.Base)
		t.ExportStage, t.SessionsMax = extended.ExportStage, extended.SessionsMax
		t.Logins = extended.Logins.clone()
		t.Staged = extended.Staged.clone()
		t.SavedBuiltins = extended.SavedBuiltins
		t.Restoring = extended.Restoring.Copy()
		return
	}
	if snapshot == nil {
		snapshot = New().Snapshot()
	}
	s, ok := snapshot.(Snapshot)
	if !ok {
		panic(fmt.Sprintf("tree: snapshot of a Tree is a %T", snapshot))
	}
	sessions := make(map[int64]Session, len(s.Sessions))
	maps.Copy(sessions, s.Sessions)
	*t = Tree{Zxid: s.Zxid, Time: s.Time, Sessions: sessions, Nodes: s.Nodes.Copy(), Owned: s.Owned.Copy(), LoadStatus: s.LoadStatus, Budget: s.Budget}
	t.PromiseEnds = maps.Clone(s.PromiseEnds)
	t.Bytes = s.Bytes
	if t.Bytes == 0 {
		t.countBytes()
	}
	for key := range t.Owned.All() {
		t.Ephemerals.count(1, key)
	}
}

// partHeaderBytes is the maximum encoded size of one chunk of a snapshot, not counting the sessions
// and znodes in it.
const partHeaderBytes = 80 + maxBackupNameBytes + 30

// minPayloadBytes is the least room for sessions or znodes in one chunk of a snapshot. Without it, a
// chunk size that the header uses up would give each byte of the tree a chunk of its own.
const minPayloadBytes = 100

// promiseEndBytes is the maximum encoded size of one entry of Snapshot.PromiseEnds.
const promiseEndBytes = 20

// SplitSnapshot splits a snapshot of the tree into chunks of about the given size in bytes, so that
// a large tree can be sent in several messages.
func (t *Tree) SplitSnapshot(snapshot protocols.Record, size int) []protocols.Record {
	payload := max(size-partHeaderBytes, minPayloadBytes)
	if extended, ok := snapshot.(ExtendedSnapshot); ok {
		parts := slices.Concat(t.SplitSnapshot(extended.Base, size), extended.Logins.split(payload), extended.Staged.split(payload))
		parts = append(parts, extended.Restoring.Split(payload)...)
		extended.Base = Snapshot{Zxid: extended.Base.Zxid}
		return append(parts, extended)
	}
	full := snapshot.(Snapshot)
	head := SnapshotPart{Zxid: full.Zxid, Time: full.Time, NodeCount: full.Nodes.Count, OwnedCount: full.Owned.Count, LoadStatus: full.LoadStatus}
	head.Budget = full.Budget
	head.Bytes = full.Bytes
	var parts []protocols.Record
	part := head
	for _, part.Nodes = range full.Nodes.Split(payload) {
		parts = append(parts, part)
	}
	part = head
	for _, part.Owned = range full.Owned.Split(payload) {
		parts = append(parts, part)
	}
	part, room := head, 0
	for _, id := range slices.Sorted(maps.Keys(full.Sessions)) {
		session := full.Sessions[id]
		room -= session.size()
		if room < 0 {
			part.Sessions = map[int64]Session{}
			parts = append(parts, part)
			room = payload - session.size()
		}
		part.Sessions[id] = session
	}
	for buckets := range slices.Chunk(slices.Sorted(maps.Keys(full.PromiseEnds)), payload/promiseEndBytes) {
		part = head
		part.PromiseEnds = map[int64]int64{}
		for _, bucket := range buckets {
			part.PromiseEnds[bucket] = full.PromiseEnds[bucket]
		}
		parts = append(parts, part)
	}
	return parts
}

// size returns an upper bound on the session's encoded size in bytes.
func (s Session) size() int {
	size := 60 + len(s.Password) + len(s.FormerPassword)
	for _, identity := range s.Identities {
		size += 20 + len(identity.Scheme) + len(identity.ID)
	}
	return size
}

// JoinSnapshot reassembles a snapshot from the chunks that SplitSnapshot returned. It returns an
// error if they do not form a valid snapshot.
func (t *Tree) JoinSnapshot(parts []protocols.Record) (protocols.Record, error) {
	if len(parts) == 0 {
		return nil, errors.New("tree: the snapshot has no parts")
	}
	if extended, ok := parts[len(parts)-1].(ExtendedSnapshot); ok {
		others, errLogins := extended.Logins.join(parts[:len(parts)-1])
		others, errStaged := extended.Staged.join(others)
		others, errRestoring := extended.Restoring.Join(others)
		base, err := joinParts(others)
		extended.Base = base
		return extended, errors.Join(err, errLogins, errStaged, errRestoring)
	}
	return joinParts(parts)
}

func joinParts(parts []protocols.Record) (Snapshot, error) {
	full := Snapshot{Sessions: map[int64]Session{}}
	var nodes, owned []pages.Part
	for _, record := range parts {
		part, ok := record.(SnapshotPart)
		if !ok {
			return Snapshot{}, fmt.Errorf("tree: a part of a snapshot is a %T", record)
		}
		full.Zxid = part.Zxid
		full.Time = part.Time
		full.Nodes.Count = part.NodeCount
		full.Owned.Count = part.OwnedCount
		full.LoadStatus, full.Budget = part.LoadStatus, part.Budget
		full.Bytes = part.Bytes
		maps.Copy(full.Sessions, part.Sessions)
		if full.PromiseEnds == nil {
			full.PromiseEnds = maps.Clone(part.PromiseEnds)
		} else {
			maps.Copy(full.PromiseEnds, part.PromiseEnds)
		}
		nodes, owned = append(nodes, part.Nodes), append(owned, part.Owned)
	}
	var errNodes, errOwned error
	full.Nodes.Groups, errNodes = pages.Join(nodes)
	full.Owned.Groups, errOwned = pages.Join(owned)
	return full, errors.Join(errNodes, errOwned)
}

// ValidateSnapshot returns an error if the packed znodes or their index cannot be decoded. It implements
// kv.SnapshotValidator.
func (t *Tree) ValidateSnapshot(snapshot protocols.Record) error {
	isZnode := func(_ []byte, packed string) bool { return canUnpack(packed) }
	if extended, ok := snapshot.(ExtendedSnapshot); ok {
		return errors.Join(t.ValidateSnapshot(extended.Base), extended.Logins.validate(), extended.Staged.Nodes.Validate(isZnode),
			extended.Restoring.Staged.Validate(isEntry))
	}
	s, ok := snapshot.(Snapshot)
	if !ok {
		return fmt.Errorf("tree: the snapshot is a %T", snapshot)
	}
	return errors.Join(
		s.Nodes.Validate(isZnode),
		s.Owned.Validate(func(key []byte, _ string) bool { return bytes.LastIndexByte(key, '/') >= ownerBytes }),
	)
}

// Size returns the approximate size in bytes of the snapshot's znodes and sessions.
func (s Snapshot) Size() int {
	return s.Nodes.Size() + s.Owned.Size() + ordered.Sum(s.Sessions, Session.size)
}

// Size returns the approximate memory that the batch's operations use, in bytes.
func (b Batch) Size() int {
	bytes := 0
	for _, entry := range b.Entries {
		bytes += entry.Operation.Size()
	}
	return bytes
}

// operationBytes is the approximate memory that an Operation uses in addition to its path and data, if
// its ACL and its identities are short.
const operationBytes = 300

// Size returns the approximate memory that the operation and its parts use, in bytes.
func (o Operation) Size() int {
	credentials := aclSize(o.ACL) + len(o.Password) + identitiesSize(o.Identities)
	bytes := max(operationBytes, credentials) + len(o.Path) + len(o.Data)
	for _, part := range o.Parts {
		bytes += part.Size()
	}
	return bytes
}
