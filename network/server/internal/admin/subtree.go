package admin

import (
	"fmt"
	"math/rand/v2"
	"time"

	"quorumlab/network/server/adminapi"
	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper/tree"
)

// listedChangesMax limits adminapi.RestoreResult.Changes.
const listedChangesMax = 1000

// restoreSubtree writes the znodes at and below root from the backup in r's body to the cluster, which may be in use.
func (s *Service) restoreSubtree(r *request, root string) (adminapi.RestoreResult, error) {
	switch query := r.URL.Query(); {
	case s.config.Store != TreeStore:
		return adminapi.RestoreResult{}, adminapi.NewError(adminapi.BadRequest, "this cluster keeps keys, which form no subtrees", "restore the whole backup")
	case !tree.ValidPath(root) || tree.IsInSubtree(root, "/zookeeper") || query.Has("above"):
		return adminapi.RestoreResult{}, adminapi.NewError(adminapi.BadRequest, fmt.Sprintf("the subtree %q cannot be restored", root),
			"give a path such as /app, outside /zookeeper, and no zxid")
	}
	t, err := s.copyTree(r)
	if err != nil {
		return adminapi.RestoreResult{}, err
	}
	meter := s.newTreeMeter(r, t)
	if r.URL.Query().Has("dry-run") {
		return previewSubtree(r, root, t, meter)
	}
	return graftSubtree(r, root, meter, func(command protocols.Command) (protocols.Result, error) {
		return s.execute(r, "restore", s.node.SubmitIdempotent, command)
	})
}

// previewSubtree executes the commands of restoreSubtree on t, a copy of the tree, and lists their changes.
func previewSubtree(r *request, root string, t *tree.Tree, meter *treeMeter) (adminapi.RestoreResult, error) {
	var listed []tree.GraftChange
	result, err := graftSubtree(r, root, meter, func(command protocols.Command) (protocols.Result, error) {
		advance, isAdvance := command.(tree.AdvanceGraft)
		if !isAdvance {
			return t.Apply(command), nil
		}
		_, changes := t.AdvanceGraft(advance)
		listed = append(listed, changes[:min(len(changes), listedChangesMax-len(listed))]...)
		return t.Staged.GraftStatus, nil
	})
	result.Changes = listed
	persistent := 0
	for z := range t.Znodes() {
		if z.Session == 0 && tree.IsRestoredWith(z.Path, root) {
			persistent++
		}
	}
	result.Kept = max(0, persistent-(result.Count-result.Skipped))
	return result, err
}

// graftSubtree stages the subtree from the backup in r's body, and then applies it. execute executes one command.
func graftSubtree(r *request, root string, meter *treeMeter, execute func(protocols.Command) (protocols.Result, error)) (result adminapi.RestoreResult, err error) {
	id := rand.Uint64() | 1
	var status tree.GraftStatus
	submit := func(command protocols.Command) error {
		answer, err := execute(command)
		if status, _ = answer.(tree.GraftStatus); err == nil && status.ID != id {
			return adminapi.NewError(protocols.Conflict, "another restore or an export is in progress, or the upload was too slow",
				"try again once quorumlab cluster status shows neither")
		}
		return err
	}
	result.Count, err = stageSubtree(r, tree.StageGraft{ID: id, Root: root}, meter, submit)
	for err == nil && status.Phase == tree.GraftApplying {
		if err = submit(tree.AdvanceGraft{Time: time.Now().UnixMilli()}); err != nil { // A refusal of this step does not undo the others.
			err = adminapi.NewUnknownError(adminapi.Timeout, "the restore has begun, but this server could not follow it to its end",
				"the ensemble completes it; quorumlab cluster status shows whether it is still in progress")
		}
	}
	result.Written = status.Result.Created + status.Result.Changed
	result.Changed = status.Result.Changed
	result.Skipped = status.Result.Skipped
	for _, path := range status.Skipped {
		result.Changes = append(result.Changes, tree.GraftChange{Path: path, Action: tree.GraftSkips})
	}
	return result, err
}

// stageSubtree submits commands like part for the backup in r's body, and returns the number of znodes that they
// restore. It submits the last only if all of the backup is intact, and the tree has room for it.
func stageSubtree(r *request, part tree.StageGraft, meter *treeMeter, submit func(protocols.Command) error) (count int, err error) {
	bytes, hasRoot, submittedAt := 0, false, time.Now()
	flush := func() (err error) {
		if part.Part++; meter.mayFit() {
			err = submit(part)
		}
		part.Nodes = nil
		bytes = 0
		submittedAt = time.Now()
		return err
	}
	// The first part is empty, and precedes the upload. If this server then stalls, the operator sees the restore in
	// progress, and a later restore or the leader's timeout makes the tree refuse the other parts.
	if err := flush(); err != nil {
		return 0, err
	}
	r.setReadDeadline(time.Now().Add(ioTimeout))
	_, _, err = adminapi.ReadBackup(r.Body, func(_ adminapi.BackupHeader, read adminapi.BackupPart) error {
		defer func() { r.setReadDeadline(time.Now().Add(ioTimeout)) }()
		if len(read.Puts) > 0 {
			return wrongStoreError("keys", "znodes")
		}
		for _, z := range read.Znodes {
			if tree.IsNeededFor(z.Path, part.Root) {
				part.Nodes = append(part.Nodes, z)
				bytes += z.Size()
				meter.add(&z, tree.IsRestoredWith(z.Path, part.Root))
			}
			if tree.IsRestoredWith(z.Path, part.Root) {
				count++
			}
			hasRoot = hasRoot || z.Path == part.Root
		}
		// The leader must not take the operator for gone while the rest of a large backup is read.
		isLate := time.Since(submittedAt) > time.Second
		if len(part.Nodes) >= tree.GraftZnodesMax || bytes >= tree.GraftBytesMax || isLate {
			return flush()
		}
		return nil
	})
	if err != nil {
		return count, err
	}
	if !hasRoot {
		return count, adminapi.NewError(adminapi.NotFound, "the backup has no znode "+part.Root, "take one from before it was deleted; quorumlab data log shows when that was")
	}
	if err := meter.check(); err != nil {
		return count, err
	}
	part.Last = true
	return count, flush()
}
