package adminapi

import (
	"encoding/json"
	"math"
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/support/restore"
	"quorumlab/protocols/zookeeper/tree"
)

// RestoreHead returns the head of an attempt to restore the backup. Its Floor is 0.
func (h BackupHeader) RestoreHead(id string) restore.Head {
	own := Ancestor{Identity: h.Identity, Epoch: h.Epoch, Revision: h.Revision, Time: h.Time}
	ancestry, _ := json.Marshal(append(slices.Clip(h.Ancestors), own)) // The header was read from JSON.
	return restore.Head{ID: id, Ancestry: string(ancestry), Zxid: int64(min(h.Revision, math.MaxInt64)), Time: h.Time.UnixMilli()}
}

// AncestorsOf returns BackupHeader.Ancestors for a backup of a tree or of a store of keys.
func AncestorsOf(machine protocols.StateMachine) (ancestors []Ancestor) {
	var ancestry string
	if znodes, isTree := machine.(*tree.Tree); isTree && znodes.Restoring.IsDone {
		ancestry = znodes.Restoring.Ancestry
	} else if result, isRead := machine.Query(kv.Command{Op: kv.Get, Key: restore.AncestryKey}); isRead {
		ancestry = result.(kv.Result).Value
	}
	json.Unmarshal([]byte(ancestry), &ancestors) // A takeover has none, and neither has a restore in format 7.
	return ancestors
}

// Command returns the command that restores the part, which has the given number in its backup.
func (p BackupPart) Command(head restore.Head, number int) (command restore.Part, err error) {
	var entries []byte
	for _, put := range p.Puts {
		entries = restore.AppendEntry(entries, put.Key, put.Value)
	}
	for i := range p.Znodes {
		if entries, err = tree.AppendZnode(entries, &p.Znodes[i]); err != nil {
			return command, NewError(BadRequest, err.Error(), "restore another backup")
		}
	}
	return restore.Part{Head: head, Number: number, IsLast: p.IsLast, Entries: string(entries)}, nil
}
