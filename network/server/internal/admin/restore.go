package admin

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"hash"
	"io"
	"math"
	"slices"
	"strconv"
	"time"

	"quorumlab/network/internal/realnode"
	"quorumlab/network/server/adminapi"
	"quorumlab/network/tcp"
	"quorumlab/protocols"
	"quorumlab/protocols/support/restore"
	"quorumlab/protocols/zookeeper/tree"
)

// serveRestore serves PUT /backup: it makes the state of an unused cluster equal to a backup, or changes nothing.
// With the URL parameter subtree the cluster may be in use; see prepareSubtree.
// With dry-run nothing is written, and the answer says whether the backup fits.
func (s *Service) serveRestore(r *request) (any, error) {
	query := r.URL.Query()
	switch {
	case query.Has("subtree"):
		return s.prepareSubtree(r, query.Get("subtree"))
	case query.Has("prepare"), query.Has("overwrite"), query.Has("keep"):
		return nil, adminapi.NewError(adminapi.BadRequest, "only a subtree can be prepared, or have conflicts", "add &subtree=PATH")
	case query.Has("above") && s.config.Store != TreeStore:
		return nil, adminapi.NewError(adminapi.BadRequest, "this cluster keeps keys, which have no zxids", "restore the backup without a zxid")
	}
	key, err := r.idempotencyKey()
	if err != nil {
		return nil, err
	}
	if err := s.catchUp(r); err != nil {
		return nil, err
	}
	u := upload{service: s, request: r, key: key, meter: s.newTreeMeter(r, tree.New()), content: sha256.New()}
	r.setReadDeadline(time.Now().Add(ioTimeout)) // The wait for the node has removed the deadline.
	var result adminapi.RestoreResult
	if _, result.Count, err = adminapi.ReadBackup(r.Body, u.add); err != nil || query.Has("dry-run") {
		return result, err
	}
	if u.refusal == restore.RestoredBefore {
		return result, s.checkUnchanged(r, u.content.Sum(nil))
	}
	result.Written = result.Count
	return result, nil
}

// An upload is a backup that is being restored while it arrives.
type upload struct {
	service *Service
	request *request
	// key is the same if the client repeats its request.
	key   protocols.ClientID
	meter *treeMeter
	// content is the hash of the keys or znodes so far.
	content hash.Hash
	// head is that of all parts, and parts is their number so far.
	head  restore.Head
	parts int
	// refusal is restore.Completed or restore.RestoredBefore if the cluster needs no more parts, and otherwise "".
	refusal string
}

// add checks a part of the backup, and submits it.
func (u *upload) add(header adminapi.BackupHeader, part adminapi.BackupPart) (err error) {
	r := u.request
	defer func() { r.setReadDeadline(time.Now().Add(ioTimeout)) }()
	if err := u.check(part); err != nil {
		return err
	}
	if u.parts++; u.parts == 1 {
		u.head = header.RestoreHead(fmt.Sprintf("%.16s-%d", part.SHA256, u.key))
	}
	if u.service.config.Store == TreeStore {
		if u.head.Floor, err = restoreFloor(r, header); err != nil {
			return err
		}
		u.head.Time = max(u.head.Time, time.Now().UnixMilli())
	}
	command, err := part.Command(u.head, u.parts)
	if err != nil || r.URL.Query().Has("dry-run") || !u.meter.mayFit() {
		return err
	}
	if hashContent(u.content, part); u.refusal != "" {
		return nil
	}
	result, err := u.service.submitPart(r, command)
	if err != nil {
		return partError(toAPIError(err), part.IsLast)
	}
	u.refusal = result.Refusal
	return refusalError(result)
}

// check returns an error if a part is of another kind of cluster, or exceeds a limit.
func (u *upload) check(part adminapi.BackupPart) error {
	switch isTree := u.service.config.Store == TreeStore; {
	case isTree && (len(part.Puts) > 0 || u.parts == 0 && len(part.Znodes) == 0): // Any tree has a root.
		return wrongStoreError("keys", "znodes")
	case !isTree && len(part.Znodes) > 0:
		return wrongStoreError("znodes", "keys")
	case !isTree:
		return adminapi.CheckValues(part.Puts)
	}
	for i := range part.Znodes {
		u.meter.add(&part.Znodes[i], true)
	}
	if part.IsLast {
		return u.meter.check()
	}
	return nil
}

// submitPart submits a part of a backup, within the timeout of r.
func (s *Service) submitPart(r *request, part restore.Part) (restore.Result, error) {
	submit := s.node.SubmitIdempotent
	if s.isSharded() {
		submit = s.submitPartToShards
	}
	outcome, err := s.execute(r, "restore", submit, part)
	if err != nil && s.isSharded() && !(part.IsLast && toAPIError(err).IsOutcomeUnknown()) {
		err = cmp.Or(s.checkShardsAnswer(r.Context()), err)
	}
	result, _ := outcome.(restore.Result) // Shards answer a success like any transaction.
	return result, err
}

// submitPartToShards is a submitFunc that repeats a part while it loses conflicts, and gives its refusal as a log would.
func (s *Service) submitPartToShards(ctx context.Context, part protocols.Command) tcp.Response {
	for {
		answer := s.submitWrite(ctx, part)
		switch answer.Refusal {
		case restore.Completed, restore.RestoredBefore, restore.InUse, restore.Superseded:
			return tcp.Response{Result: restore.Result{Refusal: answer.Refusal}}
		case "", protocols.SessionExpired:
			return answer
		}
		if s.checkShardsAnswer(ctx) != nil || !tcp.Sleep(ctx, realnode.MaxBackoff) {
			return answer
		}
	}
}

// partError returns the error of a restore one of whose parts has failed with err. Only the last can have had an effect.
func partError(err *adminapi.Error, isLast bool) error {
	const hint = "send the same backup again"
	if isLast && err.IsOutcomeUnknown() {
		return adminapi.NewUnknownError(err.Kind, "the backup may have been restored, as a whole: "+err.Message, hint)
	}
	if err.Hint == "" || err.Hint == checkOutcome {
		err.Hint = hint
	}
	return adminapi.NewError(err.Kind, "nothing was restored: "+err.Message, err.Hint)
}

// refusalError returns the error for a part that the cluster has refused, or nil if the upload is to go on.
func refusalError(result restore.Result) error {
	switch result.Refusal {
	case restore.InUse:
		return notEmptyError("clients have written to the cluster, or it is being exported")
	case restore.Superseded:
		return adminapi.NewError(adminapi.Busy, "nothing was restored: another restore has begun, or this one was silent for too long", "send the backup again")
	case restore.Invalid:
		return adminapi.NewError(adminapi.BadRequest, "nothing was restored: "+result.Reason, "restore another backup")
	}
	return nil
}

// checkUnchanged returns an error unless the cluster, which has been restored before, has the content with the given hash.
// An operator who wants to undo a mistake must not be told that the backup is restored.
func (s *Service) checkUnchanged(r *request, want []byte) error {
	r.setReadDeadline(time.Time{})
	if err := s.catchUp(r); err != nil {
		return err
	}
	header, machine, err := s.copyState(r, false)
	if err != nil {
		return err
	}
	backup, w := io.Pipe()
	defer backup.Close()
	go func() { w.CloseWithError(adminapi.WriteBackup(w, header, machine)) }()
	content := sha256.New()
	_, _, err = adminapi.ReadBackup(backup, func(_ adminapi.BackupHeader, part adminapi.BackupPart) error {
		hashContent(content, part)
		return nil
	})
	if err == nil && !bytes.Equal(content.Sum(nil), want) {
		return notEmptyError("a backup has been restored into the cluster before: either another one, or the data have changed since")
	}
	return err
}

// hashContent adds the keys or znodes of a part to a hash.
func hashContent(content hash.Hash, part adminapi.BackupPart) {
	part.Znodes = slices.DeleteFunc(slices.Clone(part.Znodes), func(z tree.Znode) bool { return z.IsConfiguration() })
	command, _ := part.Command(restore.Head{}, 0) // Both sides have been validated.
	io.WriteString(content, command.Entries)
}

// maxBackupAhead is how far the time of a backup may be in the future before the clock counts as wrong.
const maxBackupAhead = time.Minute

// restoreFloor returns the zxid above which a cluster continues if r completes the restore of the backup
// with the given header now. The URL parameter "above" is a zxid that the operator knows to be high enough.
func restoreFloor(r *request, header adminapi.BackupHeader) (int64, error) {
	now, taken := time.Now(), header.Time
	var above int64
	if text := r.URL.Query().Get("above"); text != "" {
		var err error
		if above, err = strconv.ParseInt(text, 0, 64); err != nil || above < 1 {
			return 0, adminapi.NewError(adminapi.BadRequest, fmt.Sprintf("above=%s is not a zxid", text), "write a positive number, such as 0x500000000")
		}
	} else if taken.Sub(now) > maxBackupAhead {
		return 0, adminapi.NewError(protocols.Conflict, "the backup was taken at "+taken.Format(time.RFC3339)+", which is later than this server's clock, so zxids could repeat",
			"set the clock, or give a zxid that no client can have seen with --above-zxid (PUT /backup?above=ZXID)")
	}
	epoch := time.Unix(0, 0)
	if !taken.After(epoch) || taken.Sub(now) > maxBackupAhead {
		taken = now
	}
	zxid := int64(min(header.Revision, math.MaxInt64))
	floor := max(above, tree.RestoreFloor(zxid, max(int64(taken.Sub(epoch)), 0), max(int64(now.Sub(epoch)), 1)))
	if floor > tree.MaxLoadedZxid {
		return 0, adminapi.NewError(adminapi.BadRequest, fmt.Sprintf("the zxids would continue at %#x, and the limit is %#x", floor, int64(tree.MaxLoadedZxid)),
			"check this server's clock, and the zxid that you have given")
	}
	return floor, nil
}

// LoadPart submits a part of ZooKeeper's data until it has an answer or ctx is canceled. It may be called again with a part
// that has been staged.
func (s *Service) LoadPart(ctx context.Context, part restore.Part) error {
	// A part that is lost on its way to the leader gets no answer. The timeout grows, because the link may only be slow.
	var answer tcp.Response
	for timeout := 5 * time.Second; ; {
		attempt, cancel := context.WithTimeout(ctx, timeout)
		if answer = s.node.SubmitIdempotent(attempt, part); attempt.Err() != nil {
			timeout *= 2
		}
		if cancel(); answerError(answer) == nil {
			break
		} else if !tcp.Sleep(ctx, realnode.MaxBackoff) {
			return ctx.Err()
		}
	}
	switch result, _ := answer.Result.(restore.Result); result.Refusal {
	case "", restore.Completed:
		return nil
	case restore.Invalid:
		return errors.New(result.Reason)
	case restore.Superseded:
		return errors.New("a restore has interfered, or the takeover of another copy")
	}
	return errors.New("the cluster has been written to, or a backup is being restored into it")
}

// notEmptyError returns the error for a restore into a cluster that holds other data.
func notEmptyError(message string) error {
	return adminapi.NewError(protocols.Conflict, message, "restore it into a new cluster, on empty folders; of znodes, a subtree (--subtree) can go into one in use")
}

// wrongStoreError returns the error for restoring a backup of key-value pairs into a cluster that
// stores znodes, or the reverse. inBackup and inCluster are each "keys" or "znodes".
func wrongStoreError(inBackup, inCluster string) error {
	return adminapi.NewError(adminapi.BadRequest, "the backup has "+inBackup+", and this cluster keeps "+inCluster,
		"`cluster up --protocol` decides what a new cluster keeps")
}
