package admin

import (
	"fmt"
	"math/rand/v2"
	"time"

	"quorumlab/network/server/adminapi"
	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper/tree"
)

// A subtree is restored in two phases, because a paused server may find a request in its socket long after the operator
// has given up or tried again. The first request only stages the znodes. The second applies them, unless another restore has
// taken their place, or the leader has dropped them after zookeeper.OperatorTimeout.

// listedChangesMax limits adminapi.RestoreResult.Changes.
const listedChangesMax = 1000

// tokenFormat is that of adminapi.RestoreResult.Token. It has the ID and the number of the part that completes a graft.
const tokenFormat = "%x-%d"

// executeFunc executes a command on a tree.
type executeFunc func(protocols.Command) (protocols.Result, error)

// prepareSubtree stages the znodes at and below root from the backup in r's body. With dry-run it lists their changes instead.
func (s *Service) prepareSubtree(r *request, root string) (adminapi.RestoreResult, error) {
	query := r.URL.Query()
	switch {
	case s.config.Store != TreeStore:
		return adminapi.RestoreResult{}, adminapi.NewError(adminapi.BadRequest, "this cluster keeps keys, which form no subtrees", "restore the whole backup")
	case !tree.ValidPath(root) || tree.IsInSubtree(root, "/zookeeper") || query.Has("above"):
		return adminapi.RestoreResult{}, adminapi.NewError(adminapi.BadRequest, fmt.Sprintf("the subtree %q cannot be restored", root),
			"give a path such as /app, outside /zookeeper, and no zxid")
	case query.Has("prepare") == query.Has("dry-run"):
		return adminapi.RestoreResult{}, adminapi.NewError(adminapi.BadRequest, "a subtree needs either &dry-run or &prepare",
			"prepare it, and then send the token of the response with POST /backup?commit=TOKEN; quorumlab cluster restore does both")
	}
	t, err := s.copyTree(r)
	if err != nil {
		return adminapi.RestoreResult{}, err
	}
	meter := s.newTreeMeter(r, t)
	if query.Has("dry-run") {
		return previewSubtree(r, root, t, meter)
	}
	last, count, err := stageSubtree(r, root, meter, s.graftExecutor(r))
	return adminapi.RestoreResult{Count: count, Token: fmt.Sprintf(tokenFormat, last.ID, last.Part)}, err
}

// serveCommit serves POST /backup?commit=TOKEN: it applies the subtree that prepareSubtree has staged.
func (s *Service) serveCommit(r *request) (any, error) {
	if r.URL.Query().Has("dry-run") {
		return nil, adminapi.NewError(adminapi.BadRequest, "a commit has no dry run", "PUT /backup?subtree=PATH&dry-run lists the changes")
	}
	token, last := r.URL.Query().Get("commit"), tree.StageGraft{Last: true}
	fmt.Sscanf(token, tokenFormat, &last.ID, &last.Part) // The comparison finds all errors.
	if token != fmt.Sprintf(tokenFormat, last.ID, last.Part) || last.ID == 0 || last.Part < 2 {
		return nil, adminapi.NewError(adminapi.BadRequest, fmt.Sprintf("commit=%.40q is not a token", token), "PUT /backup?subtree=PATH&prepare returns one")
	}
	return commitSubtree(last, s.graftExecutor(r))
}

func (s *Service) graftExecutor(r *request) executeFunc {
	return func(command protocols.Command) (protocols.Result, error) {
		return s.execute(r, "restore", s.node.SubmitIdempotent, command)
	}
}

// previewSubtree executes both phases on t, a copy of the tree, and lists their changes.
func previewSubtree(r *request, root string, t *tree.Tree, meter *treeMeter) (adminapi.RestoreResult, error) {
	var listed []tree.GraftChange
	execute := func(command protocols.Command) (protocols.Result, error) {
		advance, isAdvance := command.(tree.AdvanceGraft)
		if !isAdvance {
			return t.Apply(command), nil
		}
		_, changes := t.AdvanceGraft(advance)
		listed = append(listed, changes[:min(len(changes), listedChangesMax-len(listed))]...)
		return t.Staged.GraftStatus, nil
	}
	last, count, err := stageSubtree(r, root, meter, execute)
	if err != nil {
		return adminapi.RestoreResult{}, err
	}
	result, err := commitSubtree(last, execute)
	result.Count, result.Changes = count, listed
	persistent := 0
	for z := range t.Znodes() {
		if z.Session == 0 && tree.IsRestoredWith(z.Path, root) {
			persistent++
		}
	}
	result.Kept = max(0, persistent-(result.Count-result.Skipped))
	return result, err
}

// commitSubtree submits the last part of a graft, and follows the graft to its end. It may be repeated.
func commitSubtree(last tree.StageGraft, execute executeFunc) (result adminapi.RestoreResult, err error) {
	answer, err := execute(last)
	status, _ := answer.(tree.GraftStatus)
	if err == nil && (status.ID != last.ID || status.Phase == tree.GraftReceiving) { // The tree remembers only the latest graft.
		return result, adminapi.NewUnknownError(protocols.Conflict, "the token has ended, because another restore has begun or the commit came too late",
			"a dry run shows whether the subtree was restored before that")
	}
	for err == nil && status.Phase == tree.GraftApplying {
		answer, _ := execute(tree.AdvanceGraft{Time: time.Now().UnixMilli()})
		if status, _ = answer.(tree.GraftStatus); status.ID != last.ID { // A refusal of this step does not undo the others.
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

// stageSubtree stages the subtree at root from the backup in r's body. If all of the backup is intact, and the tree has room
// for it, stageSubtree returns the empty part that completes the graft, and the number of znodes that it restores.
func stageSubtree(r *request, root string, meter *treeMeter, execute executeFunc) (last tree.StageGraft, count int, err error) {
	part := tree.StageGraft{ID: rand.Uint64() | 1, Root: root, Part: 1}
	bytes, hasRoot, submittedAt := 0, false, time.Now()
	flush := func() (err error) {
		if meter.mayFit() {
			err = submitPart(part, execute)
		}
		part.Part++
		part.Nodes = nil
		bytes = 0
		submittedAt = time.Now()
		return err
	}
	r.setReadDeadline(time.Now().Add(ioTimeout))
	_, _, err = adminapi.ReadBackup(r.Body, func(_ adminapi.BackupHeader, read adminapi.BackupPart) error {
		defer func() { r.setReadDeadline(time.Now().Add(ioTimeout)) }()
		if len(read.Puts) > 0 {
			return wrongStoreError("keys", "znodes")
		}
		for _, z := range read.Znodes {
			if tree.IsNeededFor(z.Path, root) {
				part.Nodes = append(part.Nodes, z)
				bytes += z.Size()
				meter.add(&z, tree.IsRestoredWith(z.Path, root))
			}
			if tree.IsRestoredWith(z.Path, root) {
				count++
			}
			hasRoot = hasRoot || z.Path == root
		}
		// The leader must not take the operator for gone while the rest of a large backup is read.
		isLate := part.Part > 1 && time.Since(submittedAt) > time.Second
		if len(part.Nodes) >= tree.GraftZnodesMax || bytes >= tree.GraftBytesMax || isLate {
			return flush()
		}
		return nil
	})
	if err != nil {
		return last, 0, err
	}
	if !hasRoot {
		return last, 0, adminapi.NewError(adminapi.NotFound, "the backup has no znode "+root, "take one from before it was deleted; quorumlab data log shows when that was")
	}
	if err := meter.check(); err != nil {
		return last, 0, err
	}
	err = flush()
	part.Last = true
	return part, count, err
}

// submitPart stages one part of a graft, which is not the last.
func submitPart(part tree.StageGraft, execute executeFunc) error {
	answer, err := execute(part)
	if status, _ := answer.(tree.GraftStatus); err == nil && (status.ID != part.ID || status.Parts != part.Part) {
		return adminapi.NewError(protocols.Conflict, "another restore or an export is in progress, or the upload was too slow",
			"try again once quorumlab cluster status shows neither")
	}
	return err
}
