package server

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"iter"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"

	"quorumlab/network/server/nodeconfig"
	"quorumlab/network/server/zkfolder"
	"quorumlab/network/tcp"
	"quorumlab/network/wal"
	"quorumlab/protocols"
	"quorumlab/protocols/support/restore"
	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/datadir"
	"quorumlab/protocols/zookeeper/tree"
)

// A takeover is this server's copy of the data of Apache ZooKeeper, which a new ensemble has yet to load.
// The nodes decide whose copy that is (protocols/zookeeper/takeover.go). ZooKeeper's files are only read.
type takeover struct {
	// offer describes the copy to the other nodes.
	offer zookeeper.TakeoverOffer
	// sessions is the number of open sessions.
	sessions int
	size     tree.Size
	parts    iter.Seq[restore.Part]
	flaws    []flaw
	// guard notices if ZooKeeper uses the files again.
	guard *zkfolder.Guard
}

// A flaw is damage in ZooKeeper's files that does not prevent a takeover.
type flaw struct {
	// consequence is the message for the log.
	consequence string
	err         error
}

// listFlaws returns the flaws that were found while the data was read.
func listFlaws(data *datadir.Data) (flaws []flaw) {
	for _, err := range data.SkippedSnapshots {
		flaws = append(flaws, flaw{"a damaged snapshot of ZooKeeper is skipped, and an older one is used with the logs", err})
	}
	for _, err := range data.TornWrites {
		flaws = append(flaws, flaw{"a torn write at the end of a log of ZooKeeper is left out", err})
	}
	if data.DigestMismatch != nil {
		flaws = append(flaws, flaw{"this copy of ZooKeeper's data may differ from what its leader had", data.DigestMismatch})
	}
	return flaws
}

// foundFiles describes the files of ZooKeeper that a new node has found in its folders.
type foundFiles struct {
	// Newest is the result of datadir.NewestFile.
	Newest int64 `json:"newest"`
	// AreTakenOver is false if the node was told to await a backup instead.
	AreTakenOver bool `json:"taken_over"`
	// AreUnused is true until the node has joined an ensemble. Until then ZooKeeper may go on, since nothing depends on them.
	AreUnused bool `json:"unused,omitempty"`
	// AreExported is true if the node has written the files itself, and has not withdrawn them.
	AreExported bool `json:"exported,omitempty"`
}

func (f foundFiles) save(files wal.FS, path string) error {
	return wal.WriteFileAtomically(files, path, func(w io.Writer) error { return json.NewEncoder(w).Encode(f) })
}

// foundFilesPath returns the path of the file that holds foundFiles. It is missing if none were found.
func (s *server) foundFilesPath() string { return filepath.Join(s.config.Data, "zookeeper-files.json") }

// zooKeeperFolders returns the folders in which ZooKeeper would keep its snapshots and its logs.
func (s *server) zooKeeperFolders() (snapshots, logs string, err error) {
	c := s.config
	snapshots, logs = c.Data, cmp.Or(c.DataLog, c.Data)
	if c.ZooCfg != nil {
		snapshots, logs = c.ZooCfg.DataDir, c.ZooCfg.DataLogDir
	}
	snapshots, logs = filepath.Join(snapshots, zkfolder.Subfolder), filepath.Join(logs, zkfolder.Subfolder)
	_, errSnapshots := os.ReadDir(snapshots)
	_, errLogs := os.ReadDir(logs)
	if errors.Is(errLogs, fs.ErrNotExist) { // The folder of the log is new, so ZooKeeper kept its log beside its snapshots.
		logs = snapshots
	}
	for _, err := range []error{errSnapshots, errLogs} {
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return "", "", failure(c.ErrorAt("$.data", "make it readable, or move it away if it is no longer needed", "a folder that may hold ZooKeeper's data cannot be read: %v", err))
		}
	}
	return snapshots, logs, nil
}

// planTakeover looks for ZooKeeper's data. If the node is new, or was interrupted while it waited for a
// takeover, it sets plan.foundFiles, and plan.takeover or plan.zooKeeperRuns. It returns an error if ZooKeeper has written to
// these folders since the node joined an ensemble, because one of the two histories would be lost.
func (s *server) planTakeover(plan *startPlan) error {
	c := s.config
	snapshots, logs, err := s.zooKeeperFolders()
	if err != nil {
		return err
	}
	found := foundFiles{Newest: datadir.NewestFile(os.DirFS(snapshots), os.DirFS(logs)), AreTakenOver: !c.AwaitRestore, AreUnused: true}
	before := foundFiles{Newest: -1}
	text, _ := os.ReadFile(s.foundFilesPath())
	json.Unmarshal(text, &before) // Without a readable record, all files count as new.
	if err := s.checkZooKeeperHasNotRun(before, found, snapshots, logs); err != nil && plan.hasLog {
		return failure(err)
	}
	if found.Newest < 0 {
		if before.AreUnused { // The files may come back.
			plan.foundFiles = &before
		}
		return nil
	}
	if plan.hasLog {
		if before.AreExported {
			s.exportedZxid.Store(before.Newest)
		}
		found.AreTakenOver = before.AreTakenOver && plan.awaitsRestore
		found.AreUnused = before.AreUnused
	}
	if found.AreUnused {
		plan.foundFiles = &found
	}
	if !found.AreTakenOver {
		return nil
	}
	if !nodeconfig.IsZooKeeper(c.Protocol) {
		return c.ErrorAt("$.data", "choose another folder, or the protocol zookeeper", "%s holds ZooKeeper's data, which the protocol %s cannot take over", snapshots, c.Protocol)
	}
	if err := s.checkKerberosForTakeover(); err != nil {
		return err
	}
	return s.readCopy(plan, snapshots, logs)
}

// checkZooKeeperHasNotRun returns an error if ZooKeeper may have writes that this server lacks, given the files that
// were in its folders before and are found there now.
func (s *server) checkZooKeeperHasNotRun(before, found foundFiles, snapshots, logs string) error {
	c := s.config
	const written = "ZooKeeper has written to %s since this server first started"
	migrateAgain := "move " + strings.TrimSuffix(c.Data+" and "+c.DataLog, " and ") + " aside on all servers"
	_, errUnfinished := os.Stat(snapshots + zkfolder.FreshSuffix)
	switch {
	case before.AreExported && found.Newest > before.Newest:
		return c.ErrorAt("$.data", "ZooKeeper was started on an export, so its folders version-2 have the only current data. "+
			"To migrate once more, "+migrateAgain+". Keep both copies", written, logs)
	case before.AreExported && found.Newest < before.Newest && errUnfinished != nil:
		return c.ErrorAt("$.data", "put it back. Only if no ZooKeeper has ever served it, rename "+s.foundFilesPath()+" instead",
			"this server's export is gone from %s, and ZooKeeper may have newer data", snapshots)
	case found.Newest > before.Newest && !before.AreUnused:
		return c.ErrorAt("$.data", "if ZooKeeper was started by mistake, stop it, and move its folders version-2 aside: it lacked all writes since the migration. "+
			"Only if it was started on an export, "+migrateAgain+" instead. Keep both copies", written, logs)
	}
	return nil
}

// closeZooKeeperFolders keeps other users from reading ZooKeeper's files, which ignore ACLs and outlast a migration.
func (s *server) closeZooKeeperFolders() {
	snapshots, logs, _ := s.zooKeeperFolders() // The preflight has reported any error.
	for _, folder := range slices.Compact([]string{snapshots, logs}) {
		if isOpenToOthers(folder) && isOpenToOthers(filepath.Dir(folder)) && os.Chmod(folder, 0o700) != nil {
			s.log.Warn("other users have access to ZooKeeper's data", "hint", "chmod 700 "+folder)
		}
	}
}

// isOpenToOthers reports whether other users than its owner may enter the folder.
func isOpenToOthers(folder string) bool {
	info, err := os.Stat(folder)
	return err == nil && info.Mode().Perm()&0o011 != 0
}

// readCopy reads ZooKeeper's data from the given folders into plan.takeover, unless ZooKeeper may change it.
func (s *server) readCopy(plan *startPlan, snapshots, logs string) error {
	c := s.config
	for _, folder := range []string{snapshots, logs} {
		if err := checkOwnFolder(folder); err != nil {
			return failure(fmt.Errorf("ZooKeeper's data cannot be taken over: %w", err))
		}
	}
	guard, err := zkfolder.NewGuard(snapshots, logs)
	if err == nil && s.prepares {
		err = s.checkPortsAreFree()
	}
	if plan.zooKeeperRuns = err; err != nil {
		return nil
	}
	data, err := s.readData(snapshots, logs)
	if plan.zooKeeperRuns = guard.Check(); plan.zooKeeperRuns != nil {
		return nil
	}
	var parts iter.Seq[restore.Part]
	if err == nil {
		parts, err = data.Takeover(time.Now().UnixNano())
	}
	if err != nil {
		problem := c.ErrorAt("$.data", "check that "+c.SettingSyntax("dataLog", "FOLDER")+" is as it was for ZooKeeper. "+
			"If this server has never logged a transaction, or its copy differs from complete ones on other servers, move its folder version-2 away",
			"ZooKeeper's data in %s cannot be taken over: %v", snapshots, err)
		if errors.Is(err, datadir.ErrNoLog) { // The configuration probably lacks dataLogDir.
			return problem
		}
		return failure(problem)
	}
	size := data.Size()
	if err := cmp.Or(s.checkNotReconfigured(data.Configuration()), s.checkCopyFits(plan.parameters, size)); err != nil {
		return err
	}
	plan.takeover = &takeover{offer: data.Offer(), sessions: len(data.Sessions), size: size, parts: parts, flaws: listFlaws(data), guard: guard}
	return nil
}

// checkNotReconfigured returns an error if ZooKeeper's list of servers is later than the configured dynamic file, as it is if
// that is a stale copy. The former members could serve beside a majority of the present ones.
func (s *server) checkNotReconfigured(published string) error {
	c := s.config
	if c.ZooCfg == nil {
		return nil
	}
	configured, err := strconv.ParseUint(strings.TrimPrefix(filepath.Ext(c.ZooCfg.DynamicFile), "."), 16, 64)
	_, text, _ := strings.Cut(published, "version=")
	if version, _ := strconv.ParseUint(strings.TrimSpace(text), 16, 64); err == nil && version > configured {
		return c.ErrorAt("$.peers", "use ZooKeeper's present zoo.cfg, or list the present members in this file instead of dynamicConfigFile",
			"ZooKeeper's members have the version %x, and %s is older", version, c.ZooCfg.DynamicFile)
	}
	return nil
}

// readData returns what the folders of a stopped ZooKeeper hold.
func (s *server) readData(snapshots, logs string) (*datadir.Data, error) {
	if preparation := s.preparation; preparation != nil {
		s.preparation = nil
		data, err := preparation.Finish()
		if err == nil {
			return data, nil
		}
		s.log.Warn("the preparation is of no use, and ZooKeeper's data is read from the beginning", "reason", err)
	}
	data, err := datadir.Read(os.DirFS(snapshots), os.DirFS(logs))
	// ZooKeeper has created the separate folder, so the logs are not missing because of a forgotten dataLogDir.
	if errors.Is(err, datadir.ErrNoLog) && logs != snapshots {
		return datadir.ReadWithoutLog(os.DirFS(snapshots))
	}
	return data, err
}

// awaitData makes the node reject clients if it is to take over ZooKeeper's data, or to get a backup. It
// records ZooKeeper's files before the node has a log.
func (s *server) awaitData(plan startPlan) (err error) {
	if plan.zooKeeperRuns != nil {
		return zooKeeperRunsError(plan.zooKeeperRuns)
	}
	lock, err := wal.LockFolder(s.files, s.config.Data)
	if err != nil {
		return failure(fmt.Errorf("the disk cannot be used: %w", err))
	}
	defer lock.Close()
	if !plan.awaitsRestore {
		os.Remove(s.awaitsBackupFile()) // An operator who ends the wait deletes only the first marker.
	}
	if t := plan.takeover; t != nil {
		s.log.Info("the node takes over ZooKeeper's data, and accepts clients once the most advanced copy is loaded",
			"zxid", fmt.Sprintf("%#x", t.offer.Zxid), "sessions", t.sessions)
		for _, flaw := range t.flaws {
			s.log.Warn(flaw.consequence, "damage", flaw.err)
		}
		s.takeover.Store(t)
		runtime.GC() // Reading has left gigabytes of garbage, and the load is faster in that memory than in new pages.
		err = s.rejectClientsUntilRestored()
	} else if plan.awaitsRestore {
		err = s.beginAwaitingRestore()
	}
	if err != nil || plan.foundFiles == nil {
		return err
	}
	s.unusedFiles = plan.foundFiles
	return failure(plan.foundFiles.save(s.files, s.foundFilesPath()))
}

// markFilesUsed records that the node has joined an ensemble, so that it does not start again if ZooKeeper adds to its files.
func (s *server) markFilesUsed() error {
	if s.unusedFiles == nil {
		return nil
	}
	used := *s.unusedFiles
	used.AreUnused, s.unusedFiles = false, nil
	return failure(used.save(s.files, s.foundFilesPath()))
}

// awaitOthersData makes a node reject clients until another's copy of ZooKeeper's data, or the backup that
// another awaits, is loaded.
func (s *server) awaitOthersData() {
	if s.awaitsRestore.Load() {
		return
	}
	s.log.Info("another server has ZooKeeper's data or awaits a backup, and the node accepts clients once it has that data")
	if err := s.rejectClientsUntilRestored(); err != nil {
		s.log.Error("the node cannot record that it waits for data", "error", err, "hint", "do not restart it before the data is loaded")
	}
}

// awaitsOthersCopy reports whether the node waits for data, has no copy of ZooKeeper's, and has not been told
// that a backup will come instead.
func (s *server) awaitsOthersCopy() bool {
	return s.awaitsRestore.Load() && s.takeover.Load() == nil && !s.awaitsBackup() && nodeconfig.IsZooKeeper(s.config.Protocol)
}

// zooKeeperRunsError returns the error with which the node stops if ZooKeeper may change its data.
func zooKeeperRunsError(cause error) error {
	return failure(fmt.Errorf("%w\n  hint: stop all ZooKeeper servers, and then start this server again; with --prepare it waits for that", cause))
}

// stopForZooKeeper stops the server, because ZooKeeper may have changed the data that it offers.
func (s *server) stopForZooKeeper(ctx context.Context, cause error) {
	select {
	case s.fatalErrors <- zooKeeperRunsError(cause):
	case <-ctx.Done():
	}
}

// guardInterval is the time between two checks that the copy which a node offers is not outdated.
const guardInterval = 250 * time.Millisecond

// startGuarded starts the node. Until a copy of ZooKeeper's data has been loaded, the server stops if ZooKeeper
// is started on its folders, also while the node still waits for the other members.
func (s *server) startGuarded(ctx context.Context) error {
	if s.takeover.Load() == nil {
		return s.startIncarnation(ctx)
	}
	starting, abort := context.WithCancelCause(ctx)
	go func() {
		for tcp.Sleep(ctx, guardInterval) {
			t := s.takeover.Load() // Holding on to it would keep the whole copy in memory.
			if t == nil {
				return
			}
			if err := t.guard.Check(); err != nil {
				abort(zooKeeperRunsError(err))
				s.stopForZooKeeper(ctx, err)
				return
			}
		}
	}()
	err := s.startIncarnation(starting)
	return cmp.Or(context.Cause(starting), err)
}

// observeTakeover keeps s.isCopyChosen current while the server has a copy.
func (s *server) observeTakeover(node protocols.Node) {
	if s.takeover.Load() != nil {
		service, isStarted := protocols.As[*zookeeper.Server](node)
		s.isCopyChosen.Store(isStarted && service.IsCopyChosen())
	}
}

// loadTakeover loads this server's copy of ZooKeeper's data into the cluster. It starts over while this copy is chosen,
// because an operator's restore may interrupt it, and then be withdrawn.
func (s *server) loadTakeover(ctx context.Context) {
	const retryInterval = 10 * time.Second
	for t := s.takeover.Load(); t != nil; t = s.takeover.Load() {
		s.log.Info("this server has the most advanced copy of ZooKeeper's data, and loads it", "zxid", fmt.Sprintf("%#x", t.offer.Zxid))
		err := s.loadParts(ctx, t)
		if err == nil || ctx.Err() != nil {
			return
		}
		s.log.Error("ZooKeeper's data cannot be loaded", "error", err)
		if !tcp.Sleep(ctx, retryInterval) || !s.isCopyChosen.Load() {
			return
		}
	}
}

// loadParts submits the parts of a copy while it is chosen, and returns an error if the cluster refuses one.
func (s *server) loadParts(ctx context.Context, t *takeover) error {
	for part := range t.parts {
		if part.IsLast { // Only this part makes the takeover final.
			if cause := t.guard.Check(); cause != nil {
				s.stopForZooKeeper(ctx, cause)
				return nil
			}
		}
		if !s.isCopyChosen.Load() {
			s.log.Warn("this server's copy of ZooKeeper's data is no longer the chosen one, and the rest of it is not loaded")
			return nil
		}
		if err := s.admin.LoadPart(ctx, part); err != nil {
			return err
		}
	}
	return nil
}
