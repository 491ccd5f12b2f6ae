package tree

import (
	"slices"
	"strings"
)

// A name is not an identity. A znode that has the name of one in the backup, but another czxid, holds somebody else's
// write. The first step of an undo looks for such conflicts in the whole subtree, and refuses unless the operator has
// decided each. Clients go on between the steps, but a write that would make a new conflict waits until the undo has passed.

// Choices are the operator's decisions on conflicts. A path covers those at and below it, and the longest path counts.
type Choices struct {
	// Overwrite has the paths where the backup wins. An ephemeral znode remains a conflict.
	Overwrite []string
	// Keep has those where the tree wins.
	Keep []string
}

// Decide returns GraftReverts, GraftKeeps or, if no choice covers the path, GraftConflicts.
func (c *Choices) Decide(path string) (action string) {
	longest := func(tops []string) (length int) {
		for _, top := range tops {
			if IsInSubtree(path, top) {
				length = max(length, len(top))
			}
		}
		return length
	}
	switch overwrite, keep := longest(c.Overwrite), longest(c.Keep); {
	case overwrite > keep:
		return GraftReverts
	case keep > 0:
		return GraftKeeps
	}
	return GraftConflicts
}

// undoKey returns a znode's key in StagedGraft.Nodes. In that order, each znode is followed by all its descendants.
func undoKey(path string) string {
	return strings.ReplaceAll(strings.TrimSuffix(path, "/"), "/", "\x00")
}

// undoPath is the inverse of undoKey.
func undoPath(key string) string { return normalizeRoot(strings.ReplaceAll(key, "\x00", "/")) }

// subtreeEnd returns a key between those of a subtree and all later ones.
func subtreeEnd(key string) string { return key + "\x01" }

// znode returns the staged znode at a path, and reports whether there is one.
func (s *StagedGraft) znode(path string) (n node, isStaged bool) {
	packed, isStaged := s.Nodes.Get(undoKey(path))
	if isStaged {
		n = unpack(packed)
	}
	return n, isStaged
}

// seek returns the first key at or after from, and reports whether there is one.
func (s *StagedGraft) seek(from string) (key string, found bool) {
	for key := range s.Nodes.From(from) {
		return key, true
	}
	return "", false
}

// isSame reports whether the present znode at a path is the staged one. Ctime tells apart those of unrelated ensembles.
// The entries that one multi has put into a queue share both, and may have been renumbered to each other's names.
func (s *StagedGraft) isSame(path string, former, present node) bool {
	return former.Czxid == present.Czxid && former.Ctime == present.Ctime &&
		(former.Version != present.Version || former.Data == present.Data || !s.isQueueEntry(path))
}

// undoStep is AdvanceGraft for a graft with SparesNewer.
func (t *Tree) undoStep(now int64) (Outcome, []GraftChange) {
	s := &t.Staged
	u := undoTxn{txn: txn{Tree: t}, graft: Graft{Time: now, RestoresKinds: true}}
	if s.Zxid == 0 {
		if conflicts := u.findConflicts("/", nil); len(conflicts) > 0 {
			s.record(conflicts)
			s.Result.IsRefused = true
			s.finish()
			return Outcome{}, conflicts
		}
		t.Zxid = max(t.Zxid, s.CzxidMax) // Returned znodes keep their czxids, which a backup of another ensemble may have ahead of ours.
	}
	t.Zxid++
	u.revisitAncestors()
	isDone := u.restoreNext()
	u.commit()
	s.Zxid = t.Zxid
	s.record(u.listed)
	if isDone {
		s.finish()
	}
	return Outcome{Zxid: t.Zxid, Changes: slices.Clip(u.changes), Work: u.work}, u.listed
}

// findConflicts appends the undecided conflicts at and below a path, if that is in both the tree and the backup.
func (u *undoTxn) findConflicts(path string, conflicts []GraftChange) []GraftChange {
	s := &u.Staged
	present, exists := u.Tree.node(path)
	former, isStaged := s.znode(path)
	if !exists || isStaged && !s.isSame(path, former, present) && s.isQueueEntry(path) {
		return conflicts
	}
	if isStaged {
		if _, change := s.reconcile(path, former, present); change.Action == GraftConflicts {
			conflicts = append(conflicts, change)
		}
	}
	if present.Children > 0 {
		u.listed = append(u.listed, u.followRenumbered(path, present.Creates)...)
		for child := range s.children(path, "") {
			conflicts = u.findConflicts(child, conflicts)
		}
	}
	return conflicts
}

// overtakesUndo reports whether a client's write would make a conflict for a later step of an undo.
func (c *txn) overtakesUndo() bool {
	s := &c.Staged
	if s.Phase != GraftApplying || s.Zxid == 0 || !s.SparesNewer || len(c.closedSessions) > 0 {
		return false
	}
	next := undoPath(s.Next)
	return slices.ContainsFunc(c.staged, func(written stagedNode) bool {
		former, isStaged := s.znode(written.path)
		isAhead := undoKey(written.path) >= s.Next || isWithin(next, written.path) && written.Czxid > s.Zxid // See revisitAncestors.
		if !written.isChanged || !written.exists || !isStaged || !isAhead {
			return false
		}
		_, change := s.reconcile(written.path, former, written.node)
		return change.Action == GraftConflicts
	})
}

// reconcile returns what the present znode at a path is to become. The change has an action if the operator has chosen to keep
// it, or has yet to choose.
func (s *StagedGraft) reconcile(path string, former, present node) (wanted node, change GraftChange) {
	kept := present
	kept.Creates = former.Creates // revert takes the higher, so that no later child gets the name of a returned one.
	wanted, overwritten := former, former
	var fields []string
	add := func(field string, isConflict bool) {
		if isConflict {
			fields = append(fields, field)
		}
	}
	parentOfRoot, _, _ := splitPath(s.Root)
	switch {
	case isQuotaStats(path):
	case present.isEphemeral():
		fields = []string{"ephemeral"}
	case !IsRestoredWith(path, s.Root):
		wanted, overwritten = kept, kept
		overwritten.ACL = former.ACL
		add("acl", path == parentOfRoot && !s.isSame(path, former, present) && !present.ACL.isWithin(former.ACL)) // It guards the root.
	case s.isSame(path, former, present) || isBuiltin(path):
		add("acl", !former.ACL.isWithin(present.ACL))
	default:
		add("data", present.Data != former.Data || s.isQueueEntry(path))
		if present.Data == former.Data {
			wanted.NoData = present.NoData
		}
		if present.ACL.isWithin(former.ACL) {
			wanted.ACL = present.ACL
		}
		add("acl", !wanted.ACL.isWithin(present.ACL))
		if former.Owner != 0 { // It must not expire sooner than its creator meant.
			wanted.Owner = present.Owner
		}
	}
	if fields == nil {
		return wanted, change
	}
	change = GraftChange{Path: path, Action: s.Choices.Decide(path), Fields: fields}
	if change.Action == GraftReverts {
		if !present.isEphemeral() {
			return overwritten, GraftChange{}
		}
		change.Action = GraftConflicts
	}
	return kept, change
}

// isQuotaStats reports whether the znode at a path holds the usage of a quota, which no client has written.
func isQuotaStats(path string) bool {
	return isWithin(path, quotaRoot) && strings.HasSuffix(path, statsNode)
}

// countedPath returns the root of the subtree whose usage the znode at a path holds.
func countedPath(stats string) string { return stats[len(quotaRoot) : len(stats)-len(statsNode)] }

// isWithin reports whether the ACL grants nothing that other does not.
func (p PackedACL) isWithin(other PackedACL) bool {
	if p == other || other.Length == 0 {
		return true
	}
	granted := map[Identity]Permissions{}
	for a := range other.all() {
		granted[a.Identity] |= a.Permissions
	}
	entries := p.list()
	if p.Length == 0 {
		entries = OpenACL()
	}
	return !slices.ContainsFunc(entries, func(a ACL) bool { return a.Permissions&^(granted[a.Identity]|granted[anyone]) != 0 })
}

// undoTxn is one step of an undo.
type undoTxn struct {
	txn
	graft Graft
	// listed holds the changes for the operator.
	listed []GraftChange
}

// revisitAncestors restores those ancestors of the next znode again that have been deleted, and perhaps created anew, since the
// previous step. That happens to a container whose queue has been drained.
func (u *undoTxn) revisitAncestors() {
	s := &u.Staged
	next := undoPath(s.Next)
	for end := 1; end < len(next); end++ {
		if next[end] != '/' {
			continue
		}
		path := next[:end]
		former, isStaged := s.znode(path)
		if present, exists := u.node(path); isStaged && (!exists || present.Czxid > s.Zxid) && !u.restore(path, former) {
			s.Next = subtreeEnd(undoKey(path))
			return
		}
	}
}

// restoreNext restores the znodes of one step, and reports whether they were the last. A consumer must not see a
// queue's entry without its children, so those may double the step.
func (u *undoTxn) restoreNext() (isDone bool) {
	s := &u.Staged
	entryEnd := ""
	for count, bytes := 0, 0; ; count++ {
		key, found := s.seek(s.Next)
		s.Next = key
		steps := max(count/GraftZnodesMax, bytes/GraftBytesMax)
		if !found || steps >= 2 || steps == 1 && key >= entryEnd {
			return !found
		}
		path := undoPath(key)
		former, _ := s.znode(path)
		bytes += len(path) + len(former.Data) + len(former.ACL.Entries)
		if key >= entryEnd && s.isQueueEntry(path) {
			entryEnd = subtreeEnd(key)
		}
		if s.Next = key + "\x00"; !u.restore(path, former) {
			s.Next = subtreeEnd(key)
		}
	}
}

// restore restores one znode, and reports whether its children can follow.
func (u *undoTxn) restore(path string, former node) bool {
	s := &u.Staged
	if !IsRestoredWith(path, s.Root) && !IsInSubtree(s.Root, path) { // It can be of use only as the ancestor of a quota.
		if _, hasQuota := s.znode(quotaRoot + s.Root); !hasQuota || !IsInSubtree(quotaRoot+s.Root, path) {
			return false
		}
	}
	present, exists := u.node(path)
	switch {
	case !exists && (!isWithin(path, "/zookeeper") || isWithin(path, quotaRoot)):
		action := GraftSkips
		if z := former.export(path); u.recreate(&z, u.graft.Time) {
			action = GraftCreates
		}
		u.listed = append(u.listed, GraftChange{Path: path, Action: action})
	case exists && isQuotaStats(path) && IsRestoredWith(path, s.Root) && !present.isEphemeral(): // The usage is that of today.
		u.recountUsage(countedPath(path))
	}
	if !exists || isQuotaStats(path) {
		return true
	}
	wanted, change := s.reconcile(path, former, present)
	if change.Action != "" {
		u.listed = append(u.listed, change)
	}
	if change.Action == GraftConflicts || present.isEphemeral() {
		return false
	}
	z := wanted.export(path)
	if fields := u.revert(&u.graft, &z, present); fields != nil {
		u.listed = append(u.listed, GraftChange{Path: path, Action: GraftReverts, Fields: fields})
	}
	if present.Children > 0 {
		u.renumber(path, present.Creates)
	}
	return true
}
