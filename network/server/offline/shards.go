package offline

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"quorumlab/network/internal/realnode"
	"quorumlab/network/server/adminapi"
	"quorumlab/protocols"
	"quorumlab/protocols/commit"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/support/restore"
)

// A shard is the folder of one node of a commit protocol.
type shard struct {
	commit.Survivor
	// isOutdated is true if the log may have gone on, and isUnverified if the snapshot does not match its checksum.
	isOutdated, isUnverified bool
	// hasLaterSnapshot is true if the snapshot is known to be later than the backup.
	hasLaterSnapshot bool
	// suspects holds what the damaged records decode to, by index.
	suspects map[uint64]protocols.Record
}

// combineShards joins the keys of the folders, and takes from the backup what they lack. backup may be nil.
func combineShards(folders []State, backup *State, guess func(uint64) string) (State, error) {
	result := folders[0]
	h := &result.Header
	h.Missing, h.Damaged, h.Unverified, h.Unranked = 0, false, false, true
	shards := map[protocols.NodeID]*shard{}
	var survivors []commit.Survivor
	for _, s := range folders {
		if shards[s.folder.ID] != nil {
			return State{}, fmt.Errorf("two folders are of node %d\n  hint: name the one with which it has last run", s.folder.ID)
		}
		one, err := newShard(s.folder, folders, backup)
		if err != nil {
			return State{}, err
		}
		shards[one.ID], survivors = one, append(survivors, one.Survivor)
	}
	salvaged := commit.Salvage(survivors, guess)
	if len(h.Ancestors) == 0 {
		h.Ancestors = adminapi.AncestorsOf(&kv.KV{Values: salvaged.Values})
	}
	h.HasGuesses, h.LostShards, result.InDoubt, result.Doubts = salvaged.HasGuesses, nil, salvaged.InDoubt, nil
	for _, id := range result.folder.Label.Members() {
		s := shards[id]
		if s == nil { // A lost node is like one without a snapshot and a log.
			s = &shard{Survivor: commit.Survivor{ID: id, Node: survivors[0].Node, Disk: protocols.Disk{SnapshotDamaged: true, Salvaged: true}}}
		}
		s.addDamageTo(h)
		if backup != nil && (s.Disk.Salvaged || s.BackupEnd > 0) && !s.hasLaterSnapshot {
			result.Doubts = append(result.Doubts, s.supplement(salvaged.Values, h, backup)...)
		}
	}
	if backup != nil && len(result.Doubts) > 0 {
		h.HasGuesses = h.HasGuesses || backup.Header.HasGuesses
	}
	if backup != nil && len(h.LostShards) > 0 {
		h.LostShardsTime = backup.Header.Time
	}
	if backup != nil && isOfAncestor(h, &backup.Header) && len(h.Ancestors) == 0 && isIncomplete(h) {
		h.Ancestors = lineOf(&backup.Header)
	}
	result.Keys = kv.NewJournal()
	result.setKeys(salvaged.Values)
	if h.Missing > 0 && folders[0].Keys != nil { // stateOf has no keys yet.
		keys := suspectedKeys(folders, result)
		for _, s := range shards {
			keys = append(keys, s.keysInDamagedRecords()...)
		}
		result.Doubts = append(result.Doubts, doubtsAbout(keys, MayLackWrite)...)
	}
	return result, nil
}

// newShard returns the node of a folder. That counts as damaged also if another folder or the backup shows it to be an older copy.
func newShard(folder *realnode.Folder, all []State, backup *State) (*shard, error) {
	node, err := folder.NewNode(kv.NewKV())
	asShard, isShard := node.(commit.Shard)
	if !isShard {
		return nil, errors.Join(fmt.Errorf("the keys of %s cannot be read", folder.Dir), err)
	}
	reading := folder.Readings[0]
	s := &shard{Survivor: commit.Survivor{ID: folder.ID, Node: asShard, Disk: reading.Disk}, isUnverified: reading.IsUnverified, suspects: reading.Suspects}
	hasSnapshot := reading.Snapshot != nil && !reading.IsUnverified
	switch {
	case backup == nil:
	case isOfAncestor(&all[0].Header, &backup.Header):
		s.hasLaterSnapshot = hasSnapshot && (!all[0].Header.DescendsFrom(backup.Header.Identity) || hasRestoreInSnapshot(folder))
	case backup.Header.LogEnds[s.ID] < reading.First:
		s.hasLaterSnapshot = hasSnapshot && backup.Header.LogEnds[s.ID] > 0
	case !reading.IsUnverified || reading.First > 1: // A snapshot without a log may be later than any backup.
		s.BackupEnd = backup.Header.LogEnds[s.ID]
	}
	isOlderCopy := reading.DescribeDamage() == "" && !reading.IsUnverified && slices.ContainsFunc(all, func(other State) bool {
		return folder.Label.IsBehind(&other.folder.Label, reading.Writes) || asShard.IsBehind(reading.Disk, other.folder.Readings[0].Disk)
	})
	s.isOutdated = reading.IsEndUnknown || reading.Serial != 0 || isOlderCopy || s.BackupEnd > reading.NextIndex()
	s.Disk.Salvaged = s.isOutdated || s.isUnverified || reading.DescribeDamage() != ""
	return s, nil
}

// addDamageTo records in a header what the shard may lack, as far as the backup does not make up for it.
func (s *shard) addDamageTo(h *adminapi.BackupHeader) {
	covered, _ := slices.BinarySearch(s.Disk.Damaged, s.BackupEnd)
	missing, isUnverified := len(s.Disk.Damaged)-covered, s.isUnverified && s.BackupEnd == 0
	if missing > 0 || isUnverified || s.isOutdated {
		h.Node = s.ID
	}
	h.Missing, h.Unverified, h.Damaged = h.Missing+missing, h.Unverified || isUnverified, h.Damaged || s.isOutdated
	if s.Disk.SnapshotDamaged && s.BackupEnd == 0 {
		h.LostShards = append(h.LostShards, s.ID)
	}
}

// keysInDamagedRecords returns the keys whose last write seems to be in such a record, which no backup has. Executing the record
// does not show a key if the damage has hit its name, or has turned its new value into the old one.
func (s *shard) keysInDamagedRecords() (keys []string) {
	lastWrites := s.Node.LastWrites(s.Disk)
	for _, index := range s.Disk.Damaged {
		for _, key := range s.Node.LockedKeys(s.suspects[index]) {
			if index >= s.BackupEnd && lastWrites[key] < index && key >= "\x01" {
				keys = append(keys, key)
			}
		}
	}
	return keys
}

// supplement changes the shard's keys among values to those of the backup, where the backup has what the folder has lost.
// h is the header of the folders.
func (s *shard) supplement(values map[string]string, h *adminapi.BackupHeader, backup *State) (doubts []Doubt) {
	lastWrites, lastGap := s.Node.LastWrites(s.Disk), slices.Max(append([]uint64{0}, s.Disk.Damaged...))
	isAncestor := isOfAncestor(h, &backup.Header)
	// Otherwise a key that the folder lacks may have been deleted before its snapshot.
	showsAllDeletions := s.Disk.Snapshot == nil && !isAncestor || isAncestor && !s.isUnverified && isRestoredFrom(h, &backup.Header)
	keys := slices.Collect(maps.Keys(values))
	for key := range adminapi.ClientKeys(backup.Keys) {
		keys = append(keys, key)
	}
	for _, key := range keys {
		own, hasOwn := values[key]
		saved, isSaved := backup.Keys.Values.Get(key)
		if key < "\x01" || s.Node.Owner(key) != s.ID || own == saved && hasOwn == isSaved {
			continue
		}
		switch written := lastWrites[key]; {
		case written < s.BackupEnd, written == 0 && !hasOwn && (s.Disk.SnapshotDamaged || showsAllDeletions):
			if delete(values, key); isSaved {
				values[key] = saved
			}
			if s.BackupEnd == 0 || s.isOutdated || lastGap >= s.BackupEnd {
				doubts = append(doubts, Doubt{key, FromBackup})
			}
		case s.BackupEnd == 0 && (written <= lastGap || s.isOutdated && !isAncestor) && (isSaved || s.isUnverified):
			doubts = append(doubts, Doubt{key, DiffersFromBackup})
		}
	}
	return doubts
}

// hasRestoreInSnapshot reports whether the snapshot of a folder was taken after a restore.
func hasRestoreInSnapshot(folder *realnode.Folder) bool {
	node, _ := folder.NewNode(kv.NewKV()) // newShard has made one before.
	var unused protocols.Effects
	node.Step(0, protocols.Recovered{Disk: protocols.Disk{Snapshot: folder.Readings[0].Snapshot, Salvaged: true}}, &unused)
	return node.(commit.Shard).CommittedKeys().Values[restore.AncestryKey] != ""
}
