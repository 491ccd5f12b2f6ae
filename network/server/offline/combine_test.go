package offline

import (
	"slices"
	"testing"
	"time"

	"quorumlab/network/internal/realnode"
	"quorumlab/network/server/adminapi"
	"quorumlab/protocols"
	"quorumlab/protocols/commit"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/support/restore"
	"quorumlab/protocols/zookeeper/tree"
)

// The last part of a restore is in doubt, and an earlier one is damaged.
func TestDamagedWriteWithoutAnOutcomeIsNamed(t *testing.T) {
	inDoubt := func(keys ...string) *State {
		part := commit.PreparedWrites{Transaction: 1}
		for _, key := range keys {
			part.Writes = append(part.Writes, kv.Command{Op: kv.Put, Key: key})
		}
		return &State{Keys: kv.NewJournal(), InDoubt: []commit.PreparedWrites{part}}
	}
	shard := inDoubt("a")
	shard.suspected = inDoubt("a", "b", restore.AncestryKey)
	if got := suspectedKeys([]State{*shard}, *shard); !slices.Equal(got, []string{"b"}) {
		t.Errorf("the rescue names %q, want b", got)
	}
}

// lockingShard is a shard whose records are lists of keys.
type lockingShard struct{ commit.Shard }

func (lockingShard) LockedKeys(record protocols.Record) []string { return record.([]string) }

func (lockingShard) LastWrites(protocols.Disk) map[string]uint64 {
	return map[string]uint64{"overwritten": 9, "last": 1}
}

func TestKeysInDamagedRecords(t *testing.T) {
	s := shard{
		Survivor: commit.Survivor{Node: lockingShard{}, Disk: protocols.Disk{Damaged: []uint64{2, 5}}, BackupEnd: 3},
		suspects: map[uint64]protocols.Record{2: []string{"backed up"}, 5: []string{commit.AllKeys, "overwritten", "last"}},
	}
	if got := s.keysInDamagedRecords(); !slices.Equal(got, []string{"last"}) {
		t.Errorf("the rescue names %q, want last", got)
	}
}

// A backup whose zxid is ahead of its time would pass that lead on to every later cluster.
func TestRebasedStateKeepsTheTimeOfItsZxid(t *testing.T) {
	restored := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	backup := State{Tree: tree.New(), Header: adminapi.BackupHeader{Identity: "ancestor", Time: restored.Add(-time.Hour), Revision: 7}}
	backup.Tree.Time = backup.Header.Time.UnixMilli()
	folder := State{
		Tree: tree.New(), Header: adminapi.BackupHeader{Identity: "heir", Time: restored, Revision: uint64(restored.UnixNano())},
		newMachine: func() protocols.StateMachine { return tree.New() },
	}
	if h := folder.rebased(realnode.Copy{Snapshot: backup.Tree.Snapshot()}, backup).Header; !h.Time.Equal(restored) || h.Revision != folder.Header.Revision {
		t.Errorf("the rescue is at zxid %d and %v", h.Revision, h.Time)
	}
}
