package admin

import (
	"fmt"
	"math/rand/v2"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"quorumlab/network/server/adminapi"
	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper/tree"
)

// A subtree is restored in two phases, because a paused server may find a request in its socket long after the operator
// has given up or tried again. The first request only stages the znodes. The second applies them, unless another restore has
// taken their place, or the leader has dropped them after zookeeper.OperatorTimeout. A late first request
// would take the place of a running restore, so it may name the restore after which it is meant.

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
	case query.Has("prepare") == query.Has("dry-run") && !query.Has("latest"):
		return adminapi.RestoreResult{}, adminapi.NewError(adminapi.BadRequest, "a subtree needs either &dry-run or &prepare",
			"prepare it, and then send the token of the response with POST /backup?commit=TOKEN; quorumlab cluster restore does both")
	}
	first, err := firstPart(root, query)
	if err != nil {
		return adminapi.RestoreResult{}, err
	}
	t, err := s.copyTree(r)
	if err != nil {
		return adminapi.RestoreResult{}, err
	}
	if query.Has("latest") {
		return adminapi.RestoreResult{Latest: strconv.FormatUint(t.Staged.ID, 16)}, nil
	}
	meter := s.newTreeMeter(r, t)
	if query.Has("dry-run") {
		first.IsFenced, first.After = true, t.Staged.ID
		return previewSubtree(r, first, t, meter)
	}
	last, count, err := stageSubtree(r, first, meter, s.graftExecutor(r))
	return adminapi.RestoreResult{Count: count, Token: fmt.Sprintf(tokenFormat, last.ID, last.Part)}, err
}

// firstPart returns the first part of a graft of the subtree at root, without znodes.
func firstPart(root string, query url.Values) (part tree.StageGraft, err error) {
	choices := tree.Choices{Overwrite: query["overwrite"], Keep: query["keep"]}
	part = tree.StageGraft{ID: rand.Uint64() | 1, Root: root, Part: 1, SparesNewer: true, Choices: choices, IsFenced: query.Has("after")}
	if part.After, err = strconv.ParseUint(query.Get("after"), 16, 64); err != nil && part.IsFenced {
		return part, adminapi.NewError(adminapi.BadRequest, fmt.Sprintf("after=%.40q is not an ID", query.Get("after")), "PUT /backup?subtree=PATH&latest returns one")
	}
	for _, path := range slices.Concat(choices.Overwrite, choices.Keep) {
		if !tree.ValidPath(path) || !tree.IsNeededFor(path, root) {
			return part, adminapi.NewError(adminapi.BadRequest, fmt.Sprintf("%.200q cannot be overwritten or kept: it is not a path of the subtree %s", path, root), "")
		}
		if slices.Contains(choices.Overwrite, path) && slices.Contains(choices.Keep, path) {
			return part, adminapi.NewError(adminapi.BadRequest, fmt.Sprintf("%.200q cannot be both overwritten and kept", path), "")
		}
	}
	return part, nil
}

// serveCommit serves POST /backup?commit=TOKEN: it applies the subtree that prepareSubtree has staged.
func (s *Service) serveCommit(r *request) (any, error) {
	if r.URL.Query().Has("dry-run") {
		return nil, adminapi.NewError(adminapi.BadRequest, "a commit has no dry run", "PUT /backup?subtree=PATH&dry-run lists the changes")
	}
	if r.URL.Query().Has("overwrite") || r.URL.Query().Has("keep") {
		return nil, adminapi.NewError(adminapi.BadRequest, "a commit decides no conflicts", "give overwrite and keep with PUT /backup?subtree=PATH&prepare")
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
func previewSubtree(r *request, first tree.StageGraft, t *tree.Tree, meter *treeMeter) (adminapi.RestoreResult, error) {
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
	last, count, err := stageSubtree(r, first, meter, execute)
	if err != nil {
		return adminapi.RestoreResult{}, err
	}
	result, err := commitSubtree(last, execute)
	result.Count, result.Changes = count, listed
	if result.Conflicts > 0 {
		return result, nil
	}
	persistent := 0
	for z := range t.Znodes() {
		if z.Session == 0 && tree.IsRestoredWith(z.Path, t.Staged.Root) {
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
	result.Renumbered = status.Result.Renumbered
	result.Conflicts = status.Result.Conflicts
	for _, path := range status.Skipped {
		result.Changes = append(result.Changes, tree.GraftChange{Path: path, Action: tree.GraftSkips})
	}
	if err == nil && result.Conflicts > 0 {
		err = conflictError(&status)
	}
	return result, err
}

// conflictError names the conflicts of a graft that has ended.
func conflictError(status *tree.GraftStatus) error {
	const hint = "a dry run lists them; decide each with --overwrite PATH or --keep PATH (&overwrite=PATH, &keep=PATH)"
	var names []string
	for _, conflict := range status.Conflicts {
		names = append(names, fmt.Sprintf("%q (%s)", conflict.Path, strings.Join(conflict.Fields, ", ")))
	}
	if more := status.Result.Conflicts - len(names); more > 0 {
		names = append(names, fmt.Sprintf("%d more", more))
	}
	if status.Result.IsRefused {
		return adminapi.NewError(protocols.Conflict, "nothing was changed, because newer znodes or ACLs are in the way: "+strings.Join(names, ", "), hint)
	}
	return adminapi.NewUnknownError(protocols.Conflict, "the subtree is restored except at and below these entries, for which their queue has no number left: "+strings.Join(names, ", "), hint)
}

// stageSubtree stages the subtree of a first part from the backup in r's body. If all of the backup is intact, and the tree has room
// for it, stageSubtree returns the empty part that completes the graft, and the number of znodes that it restores.
func stageSubtree(r *request, part tree.StageGraft, meter *treeMeter, execute executeFunc) (last tree.StageGraft, count int, err error) {
	root := part.Root
	bytes, hasRoot, submittedAt := 0, false, time.Now()
	flush := func() (err error) {
		if meter.mayFit() {
			err = submitPart(part, execute)
		}
		part.Part++
		part.Nodes, part.Choices = nil, tree.Choices{}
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
				measure(meter, &z, root)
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

// measure counts a znode that a graft of the subtree at root needs.
func measure(meter *treeMeter, z *tree.Znode, root string) {
	isRestored := tree.IsRestoredWith(z.Path, root)
	if present, exists := meter.before.Stat(z.Path); exists && isRestored && present.Czxid != z.Czxid && tree.MayBeRenumbered(z.Path) {
		meter.restored.Add(z)
	} else {
		meter.add(z, isRestored)
	}
}

// submitPart stages one part of a graft, which is not the last.
func submitPart(part tree.StageGraft, execute executeFunc) error {
	answer, err := execute(part)
	status, _ := answer.(tree.GraftStatus)
	if err == nil && part.Part == 1 && part.IsFenced && status.ID != part.ID && status.ID != part.After {
		return adminapi.NewError(adminapi.Busy, "another restore has begun since this one was requested", "try again")
	}
	if err == nil && (status.ID != part.ID || status.Parts != part.Part) {
		return adminapi.NewError(protocols.Conflict, "another restore or an export is in progress, or the upload was too slow",
			"try again once quorumlab cluster status shows neither")
	}
	return err
}
