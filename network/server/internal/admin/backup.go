package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"math"
	"net/http"
	"slices"
	"strconv"
	"time"

	"quorumlab/network/internal/realnode"
	"quorumlab/network/server/adminapi"
	"quorumlab/network/server/nodeconfig"
	"quorumlab/network/tcp"
	"quorumlab/protocols"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/zookeeper/tree"
)

// serveBackup serves GET /backup: it streams a copy of all the node's data. By default the copy has
// every acknowledged write, which needs a quorum. With the URL parameter local=yes no quorum is
// needed, but the copy may be stale.
func (s *Service) serveBackup(r *request) (any, error) {
	local := r.URL.Query().Get("local") == "yes"
	if !local && !s.isSharded() {
		// Once the node has applied a new mark, it has applied every write that was acknowledged before.
		if _, err := s.serveMark(r); err != nil {
			return nil, err
		}
	}
	r.setReadDeadline(time.Time{})
	awaitsRestore := s.config.AwaitsRestore != nil && s.config.AwaitsRestore() // The restore may end after the copy.
	header, machine, err := s.copyState(r, local)
	if err != nil {
		return nil, err
	}
	if t, ok := machine.(*tree.Tree); ok {
		if header.PartlyRestored && !local {
			return nil, adminapi.NewError(protocols.Conflict, "the cluster has only a part of the backup that was restored last", "complete that restore first")
		}
		// A scheduled job would replace the last good backup with an empty one.
		if t.CanLoad() && !header.PartlyRestored && awaitsRestore {
			return nil, adminapi.NewError(protocols.Conflict, "the cluster is empty, and waits for a backup or for ZooKeeper's data", "complete the restore or the migration first")
		}
	}
	if err := adminapi.WriteBackup(deadlineWriter{r.w}, header, machine); err != nil {
		s.config.Log.Warn("the download of a backup was interrupted", "error", err)
	}
	return responseWritten{}, nil
}

// deadlineWriter writes a long HTTP response, and renews the write deadline before each Write.
type deadlineWriter struct{ w http.ResponseWriter }

// Write renews the write deadline of an HTTP response, and then writes b to that response. It
// implements io.Writer.
func (d deadlineWriter) Write(b []byte) (int, error) {
	http.NewResponseController(d.w).SetWriteDeadline(time.Now().Add(ioTimeout)) // Not every writer supports deadlines.
	return d.w.Write(b)
}

// CaptureLocalBackup captures a node's data, including uncommitted log entries, and returns a
// function that writes it as a backup. CaptureLocalBackup must be called while the node is not
// handling an event. The function that it returns may run at any time.
func (s *Service) CaptureLocalBackup(node protocols.Node) (write func(io.Writer) error) {
	materialize := s.captureState(node, true)
	return func(w io.Writer) error {
		header, machine := materialize()
		return adminapi.WriteBackup(w, header, machine)
	}
}

// copyState returns a copy of the node's state machine, and the header for a backup of that copy.
// If the argument `local` is true, the backup is taken without a quorum, and the copy also includes
// the uncommitted entries of the node's log.
func (s *Service) copyState(r *request, local bool) (header adminapi.BackupHeader, machine protocols.StateMachine, err error) {
	if s.isSharded() {
		return s.copyShards(r, local)
	}
	var materialize func() (adminapi.BackupHeader, protocols.StateMachine)
	if !r.driver.Inspect(r.Context(), func(node protocols.Node, _ time.Duration) { materialize = s.captureState(node, local) }) {
		return header, nil, stoppedError()
	}
	header, machine = materialize()
	if identity := r.driver.Identity(); identity.IsFormed() {
		header.Identity = identity.String()
	}
	return header, machine, nil
}

// captureState takes a cheap snapshot of the given node for a backup. The node must not be handling
// an event. The returned function builds the backup's header and a state machine from the snapshot,
// and may run outside the event loop. The argument `local` is true for a backup taken without a
// quorum; the state machine then also includes the node's uncommitted log entries, as far as they
// are readable.
func (s *Service) captureState(node protocols.Node, local bool) func() (adminapi.BackupHeader, protocols.StateMachine) {
	header := adminapi.BackupHeader{Schema: 1, Cluster: s.config.Cluster, Protocol: s.config.Protocol, Node: s.config.ID, Time: time.Now().UTC(), Local: local}
	c := realnode.Capture(node)
	if !local {
		c = realnode.Copy{Snapshot: c.Snapshot, Epoch: c.Epoch}
	}
	return func() (adminapi.BackupHeader, protocols.StateMachine) {
		var machine protocols.StateMachine = kv.NewJournal()
		if s.config.Store == TreeStore {
			machine = tree.New()
		}
		Rebuild(machine, &header, &c)
		if znodes, isTree := machine.(*tree.Tree); isTree {
			znodes.PrepareBackup()
			header.Revision = uint64(znodes.Zxid)
		}
		return header, machine
	}
}

// Rebuild gives an empty state machine the state of a copy, and records in header how recent and complete that is.
func Rebuild(machine protocols.StateMachine, header *adminapi.BackupHeader, c *realnode.Copy) {
	header.Epoch, header.Missing = c.Epoch, c.Missing
	header.Damaged, header.Unverified, header.Unranked = c.IsDamaged, c.IsUnverified, c.IsUnranked
	if znodes, isTree := machine.(*tree.Tree); isTree {
		znodes.Restore(c.Snapshot)
		header.LeftOut = znodes.ApplyWithGaps(commandsOf(c.Uncommitted))
		header.PartlyRestored, header.Revision = znodes.LoadStatus.InProgress(), uint64(znodes.Zxid)
		return
	}
	c.CopyTo(machine)
	if journal, isJournal := machine.(*kv.Journal); isJournal {
		header.Revision = journal.Revision
	}
}

// NeedsJournal reports whether the nodes of a protocol replicate a kv.Journal, which backups and comparisons
// of replicas need, and not a plain kv.KV. trial is any node of the protocol.
func NeedsJournal(protocol protocols.Protocol, trial protocols.Node) bool {
	_, exposesLog := protocols.As[protocols.UncommittedLog](trial)
	return nodeconfig.IsZooKeeper(protocol.Name) || exposesLog && protocol.NewMachine == nil
}

// commandsOf returns the commands of those entries that have one, and nil for each entry that is nil.
func commandsOf(entries []protocols.CommandCarrier) (commands []protocols.Command) {
	for _, entry := range entries {
		if entry == nil {
			commands = append(commands, nil)
		} else if command := entry.ClientCommand(); command != nil {
			commands = append(commands, command)
		}
	}
	return commands
}

// serveRestore serves PUT /backup: it writes a backup into the cluster through the log. The cluster must
// be empty except for the first parts of the same backup from an interrupted attempt; see also kv.Load and
// tree.Tree.CanLoad. With the URL parameter subtree it may be in use; see prepareSubtree.
// With dry-run nothing is written, and the answer says whether the backup fits.
func (s *Service) serveRestore(r *request) (any, error) {
	if r.URL.Query().Has("subtree") {
		return s.prepareSubtree(r, r.URL.Query().Get("subtree"))
	} else if r.URL.Query().Has("prepare") {
		return nil, adminapi.NewError(adminapi.BadRequest, "only a subtree can be prepared", "add &subtree=PATH")
	}
	if err := s.catchUp(r); err != nil {
		return nil, err
	}
	_, machine, err := s.copyState(r, false)
	r.setReadDeadline(time.Now().Add(ioTimeout)) // The wait for the node has removed the deadline.
	var result adminapi.RestoreResult
	switch m := machine.(type) {
	case *kv.Journal:
		if r.URL.Query().Has("above") {
			return nil, adminapi.NewError(adminapi.BadRequest, "this cluster keeps keys, which have no zxids", "restore the backup without a zxid")
		}
		result, err = s.restoreKeys(r, m)
	case *tree.Tree:
		result, err = s.restoreTree(r, m)
	}
	if err == nil {
		return result, nil
	}
	apiError := toAPIError(err)
	if !apiError.IsOutcomeUnknown() && result.Written == 0 {
		return nil, err
	}
	if apiError.Hint == "" || apiError.Hint == checkOutcome {
		apiError.Hint = "send the same backup again"
	}
	return nil, adminapi.NewUnknownError(apiError.Kind, "the restore is incomplete: "+apiError.Message, apiError.Hint)
}

// restoreKeys writes the keys of the backup in r's body to the cluster, with one transaction for
// each checksummed part of the backup. The second parameter holds the keys that the cluster already
// has from an earlier, interrupted restore. They must be the first keys of the backup, and are
// skipped.
func (s *Service) restoreKeys(r *request, existing *kv.Journal) (result adminapi.RestoreResult, err error) {
	const foreignKeys = "the cluster has keys that are not from this backup"
	nextExisting, stop := iter.Pull2(adminapi.ClientKeys(existing))
	defer stop()
	key, value, hasExisting := nextExisting()
	progress, _ := existing.Values.Get(adminapi.RestoreKey)
	previous := ""
	_, result.Count, err = adminapi.ReadBackup(r.Body, func(_ adminapi.BackupHeader, part adminapi.BackupPart) error {
		defer func() { r.setReadDeadline(time.Now().Add(ioTimeout)) }()
		if len(part.Znodes) > 0 {
			return wrongStoreError("znodes", "keys")
		}
		if err := adminapi.CheckValues(part.Puts); err != nil || r.URL.Query().Has("dry-run") {
			return err
		}
		// Each part follows its own predecessor, so that the parts of two backups cannot mix.
		advance := kv.Command{Op: kv.Load, Key: adminapi.RestoreKey, Absent: previous == "", Expect: previous, Value: part.SHA256}
		puts := part.Puts
		previous = part.SHA256
		for ; hasExisting && len(puts) > 0; puts = puts[1:] {
			if puts[0].Key != key || puts[0].Value != value {
				return notEmptyError(foreignKeys)
			}
			key, value, hasExisting = nextExisting()
		}
		if hasExisting || len(puts) == 0 {
			return nil
		}
		if result.Written == 0 && progress != advance.Expect {
			return notEmptyError("a backup has been restored into the cluster before, and keys have changed since")
		}
		outcome, err := s.execute(r, "restore", s.submitWrite, kv.Transaction{Commands: append(puts, advance)})
		if err = partError(outcome, err); err == nil {
			result.Written += len(puts)
		}
		return err
	})
	if err == nil && hasExisting && !r.URL.Query().Has("dry-run") {
		err = notEmptyError(foreignKeys)
	}
	if err == nil && result.Written > 0 && !s.isSharded() {
		_, err = s.execute(r, "mark", s.submitOnce, s.markCommand(restoreMarkPrefix+s.newMarkName()))
	}
	return result, err
}

// partError returns the error for a transaction that has not restored its keys, and otherwise nil.
// A journal gives the reason in the outcome, and a commit protocol by a refusal.
func partError(outcome protocols.Result, err error) error {
	done, _ := outcome.(kv.TransactionResult)
	var refusal string
	if apiError, ok := errors.AsType[*adminapi.Error](err); ok {
		refusal = apiError.Kind
	}
	switch {
	case done.Error != "", refusal == protocols.Unsupported:
		return notEmptyError("clients have written to the cluster")
	case done.Aborted, slices.Contains([]string{protocols.Declined, protocols.Conflict, protocols.Aborted}, refusal):
		// The next attempt finds out whose keys are there.
		return busyError("a node is down, another client is writing to the cluster, or an earlier attempt still is")
	}
	return err
}

// restoreTree writes the znodes of the backup in r's body to the cluster, with one log entry for
// each checksummed part of the backup. The parts that an earlier attempt has written to the existing
// tree are skipped. The cluster accepts no clients until it has all parts.
func (s *Service) restoreTree(r *request, existing *tree.Tree) (result adminapi.RestoreResult, err error) {
	load := tree.Load{ProtectsWrites: true, UndoesNoWrite: true}
	var skipped int64
	progress := existing.LoadStatus
	meter := s.newTreeMeter(r, tree.New())
	_, result.Count, err = adminapi.ReadBackup(r.Body, func(header adminapi.BackupHeader, part adminapi.BackupPart) error {
		defer func() { r.setReadDeadline(time.Now().Add(ioTimeout)) }()
		if len(part.Puts) > 0 {
			return wrongStoreError("keys", "znodes")
		}
		for i := range part.Znodes {
			meter.add(&part.Znodes[i], true)
		}
		if err := meter.check(); err != nil && part.IsLast {
			return err
		} else if !meter.mayFit() || r.URL.Query().Has("dry-run") {
			return nil
		}
		if load.Part++; load.Part == 1 {
			load.Backup, load.Time = part.SHA256[:32], header.Time.UnixMilli()
			load.Zxid = int64(min(header.Revision, math.MaxInt64))
		}
		floor, err := restoreFloor(r, header)
		if err != nil {
			return err
		}
		if load.Backup == progress.Backup && load.Part <= progress.Parts {
			skipped += tree.SumChanges(slices.Values(part.Znodes))
			if part.IsLast && skipped != tree.SumChanges(existing.Znodes()) {
				return notEmptyError("this backup has been restored into the cluster before, and znodes have changed since")
			}
			return nil
		}
		load.Nodes, load.Last = part.Znodes, part.IsLast
		var command protocols.Command = load
		if load.Last {
			command = tree.Restore{Load: load, Floor: floor}
		}
		outcome, err := s.execute(r, "load", s.node.SubmitIdempotent, command)
		loaded, _ := outcome.(tree.LoadStatus)
		if err = cmp.Or(loadError(loaded), err); err == nil {
			result.Written += len(part.Znodes)
		}
		return err
	})
	return result, err
}

// loadError returns the error for a part of a backup that the tree has refused, and otherwise nil.
func loadError(status tree.LoadStatus) error {
	switch {
	case status.Refusal == tree.OtherData:
		return notEmptyError(status.Error)
	case status.Refusal == tree.PartMissing:
		return adminapi.NewError(protocols.Conflict, status.Error, "another restore has interfered; send the backup again")
	case status.Error != "": // The tree may have been cleared for this part.
		return adminapi.NewUnknownError(adminapi.BadRequest, status.Error, "restore another backup")
	}
	return nil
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

// LoadPart writes a part of a tree of znodes to a cluster that has only the earlier parts. It repeats that until it has an
// answer or ctx is canceled. It may be called again with a part that has been written.
func (s *Service) LoadPart(ctx context.Context, part tree.PackedLoad) error {
	answer := s.node.SubmitIdempotent(ctx, part)
	for answerError(answer) != nil {
		if !tcp.Sleep(ctx, realnode.MaxBackoff) {
			return ctx.Err()
		}
		answer = s.node.SubmitIdempotent(ctx, part)
	}
	if status, _ := answer.Result.(tree.LoadStatus); status.Error != "" {
		return errors.New(status.Error)
	}
	return nil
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
