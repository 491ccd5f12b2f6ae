package offline

import (
	"math"

	"quorumlab/network/internal/realnode"
	"quorumlab/protocols"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/zookeeper/tree"
)

// combineReplicas returns the best log that the folders give together. If that lacks something which the backup has, it is
// executed on the backup, from that backup's place in it. backup may be nil.
func combineReplicas(folders []State, backup *State) (State, error) {
	copies := make([]realnode.Copy, len(folders))
	for i, s := range folders {
		copies[i] = s.copy
	}
	best, index, err := realnode.Best(copies)
	if err != nil {
		return State{}, err
	}
	result := folders[index]
	if ancestors := result.Header.Ancestors; len(folders) > 1 {
		if result = result.withCopy(best); len(result.Header.Ancestors) == 0 {
			result.Header.Ancestors = ancestors
		}
	}
	for _, s := range folders { // One that ends before the best log begins is as good as a backup.
		isLater := backup == nil || isOfAncestor(&s.Header, &backup.Header) || s.Header.Revision > backup.Header.Revision
		if best.LacksSnapshot && !s.copy.LacksSnapshot && isLater && (backup == nil || !s.isEmpty()) {
			if s = s.withCopy(s.copy); s.Tree != nil {
				s.Tree.PrepareBackup()
			}
			backup = &s
		}
	}
	if backup != nil {
		result = result.withBackup(*backup)
	}
	if isIncomplete(&result.Header) { // A Paxos log shows no gap for a lost vote if it was the last, or if another node has an older one.
		result.Doubts = append(result.Doubts, doubtsAbout(suspectedKeys(folders, result), MayLackWrite)...)
	}
	return result, nil
}

// withBackup returns the state of a folder's log with what a backup adds to it.
func (s State) withBackup(backup State) State {
	own, h := &s.Header, &backup.Header
	isAncestor := isOfAncestor(own, h)
	hasPosition := h.Position.Index > 0 && !isAncestor
	switch {
	case hasPosition:
		if c, isUsed := s.copy.Rebase(backup.asBase(), protocols.EntryID{Epoch: h.Position.Epoch, Index: h.Position.Index}); isUsed {
			return s.rebased(c, backup)
		}
	case isAncestor && !s.mayHideRestore():
		return s
	case isAncestor && s.copy.Missing > 0 && !own.Unverified && isRestoredFrom(own, h), s.copy.LacksSnapshot:
		return s.rebasedAtGap(backup)
	case isAncestor:
		s.Doubts = append(s.Doubts, doubtsAbout(differingKeys(backup, s), DiffersFromBackup)...)
		return s
	case h.Local && h.Epoch < own.Epoch: // It may have a deposed leader's writes.
	case !own.Unranked && h.Epoch > own.Epoch, h.Revision > own.Revision+uint64(own.Missing) && !own.Time.After(h.Time):
		backup.Header.Damaged = own.Damaged
		return backup
	case own.Missing > 0 && h.Revision > s.withCopy(s.copy.BeforeGap()).Header.Revision:
		return s.rebasedAtGap(backup)
	}
	if own.Unverified || h.Local && h.Epoch < own.Epoch && isIncomplete(own) {
		s.Doubts = append(s.Doubts, doubtsAbout(differingKeys(backup, s), DiffersFromBackup)...)
	}
	return s
}

// asBase returns a backup in the form that realnode.Copy.Rebase and admin.Rebuild need.
func (s State) asBase() protocols.Record {
	revision := s.Header.Revision
	if s.Header.Position.Index > 0 {
		revision = s.Header.Position.Revision
	}
	if s.Tree != nil {
		return tree.Rebase{Backup: s.Tree, Zxid: int64(min(revision, math.MaxInt64))}
	}
	return (&kv.Journal{Values: s.Keys.Values, Revision: max(revision, 1)}).Snapshot() // After a change it refuses the parts of a restore.
}

// rebasedAtGap is for a backup whose place in the log is unknown, so that some commands may be executed on their own results.
func (s State) rebasedAtGap(backup State) State {
	result := s.rebased(s.copy.RebaseAtGap(backup.asBase()), backup)
	if !isOfAncestor(&s.Header, &backup.Header) {
		result.Doubts = append(result.Doubts, doubtsAbout(differingKeys(backup, result), DiffersFromBackup)...)
	}
	return result
}

// rebased returns the state of c, which is the copy of s with a backup as its base.
func (s State) rebased(c realnode.Copy, backup State) State {
	result := s.withCopy(c)
	h := &result.Header
	h.Ancestors, h.Revision = s.Header.Ancestors, max(h.Revision, backup.Header.Revision)
	if !isOfAncestor(h, &backup.Header) {
		h.Epoch = max(h.Epoch, backup.Header.Epoch)
	} else if h.Revision = max(h.Revision, s.Header.Revision); len(h.Ancestors) == 0 {
		h.Ancestors = lineOf(&backup.Header)
	}
	if from := &backup.Header; result.Tree != nil {
		if s.Header.Time.After(h.Time) { // It belongs to that revision, which would otherwise seem to be ahead of the clock.
			h.Time = s.Header.Time
		}
		if isOfAncestor(h, from) && from.Time.Unix() > 0 && h.Time.Unix() > 0 { // The unreadable restore has raised the zxid.
			floor := tree.RestoreFloor(int64(min(from.Revision, math.MaxInt64)), from.Time.UnixNano(), h.Time.UnixNano())
			h.Revision = max(h.Revision, uint64(min(floor, tree.MaxLoadedZxid)))
		}
		result.Tree.Zxid = int64(min(h.Revision, math.MaxInt64))
	}
	h.Damaged = h.Damaged || isIncomplete(&backup.Header)
	if isIncomplete(h) {
		result.Doubts = append(result.Doubts, doubtsAbout(differingKeys(s, result), FromBackup)...)
	}
	return result
}
