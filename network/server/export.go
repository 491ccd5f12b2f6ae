package server

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"quorumlab/network/server/internal/metric"
	"quorumlab/network/server/nodeconfig"
	"quorumlab/network/server/zkfolder"
	"quorumlab/network/tcp"
	"quorumlab/network/wal"
	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper/tree"
)

// exporter writes a frozen tree where ZooKeeper will look for its data. It implements admin.Exporter.
type exporter struct {
	*server
	// snapshots and logs are ZooKeeper's dataDir and dataLogDir.
	snapshots, logs string
	// record is the path of the file that holds foundFiles.
	record string
	// configured is the configuration with which the server has started.
	configured *nodeconfig.Config
}

func (s *server) newExporter() exporter {
	c := s.config
	if c.ZooCfg != nil {
		return exporter{s, c.ZooCfg.DataDir, c.ZooCfg.DataLogDir, s.foundFilesPath(), c}
	}
	return exporter{s, c.Data, cmp.Or(c.DataLog, c.Data), s.foundFilesPath(), c}
}

// Check implements admin.Exporter. It reads the zoo.cfg again, as ZooKeeper will, so a correction needs no restart.
func (e exporter) Check(t *tree.Tree, voters []protocols.NodeID) (folder string, err error) {
	c, err := e.configured.Reread()
	if err == nil {
		err = cmp.Or(c.CheckForZooKeeper(voters, t.HasTTLs(), t.LargestData()), checkWritable(e.snapshots), checkWritable(e.logs))
	}
	_, available, errSpace := metric.DiskSpace(e.snapshots)
	if needed := float64(t.Bytes); err == nil && errSpace == nil && available < needed && !e.hasExported(t.Zxid) {
		err = fmt.Errorf("the export takes about %.0f MB, and the disk of %s has %.0f MB left", needed/1e6, e.snapshots, available/1e6)
	}
	return filepath.Join(e.snapshots, zkfolder.Subfolder), err
}

// RefusesTTLs implements admin.Exporter.
func (e exporter) RefusesTTLs() bool {
	c, err := e.configured.Reread()
	return err != nil || c.ZooCfg != nil && !c.ZooCfg.HasExtendedTypes
}

// hasExported reports whether ZooKeeper's folder has this server's export of the given zxid.
func (e exporter) hasExported(zxid int64) bool {
	_, err := os.Stat(filepath.Join(e.snapshots, zkfolder.Subfolder, zkfolder.SnapshotName(zxid)))
	return err == nil && e.exportedZxid.Load() == zxid
}

// Export replaces ZooKeeper's folders by ones that hold t. It keeps the old ones under other names. Their logs
// must not stay, because ZooKeeper would offer their transactions to a follower.
func (e exporter) Export(t *tree.Tree) error {
	e.exportMu.Lock()
	defer e.exportMu.Unlock()
	if e.hasExported(t.Zxid) {
		return e.syncFolders() // That may be what has failed.
	}
	fresh, err := zkfolder.WriteFresh(e.files, e.snapshots, t)
	if err != nil {
		return err
	}
	// This server may start again, to cancel the export, until ZooKeeper has added a file.
	if err := (foundFiles{Newest: t.Zxid, AreExported: true}).save(e.files, e.record); err != nil {
		return err
	}
	defer e.exportedZxid.Store(t.Zxid)
	if err := e.install(fresh); err != nil {
		return err
	}
	e.log.Info("the data has been exported for ZooKeeper", "folder", filepath.Join(e.snapshots, zkfolder.Subfolder), "zxid", fmt.Sprintf("%#x", t.Zxid))
	return nil
}

// install moves ZooKeeper's present folders aside, and puts the folder fresh in the place of that for snapshots.
func (e exporter) install(fresh string) error {
	suffix := time.Now().UTC().Format(".before-20060102T150405.000")
	for _, parent := range []string{e.snapshots, e.logs} { // The second is gone by then if it is the same.
		folder := filepath.Join(parent, zkfolder.Subfolder)
		if err := e.files.Rename(folder, folder+suffix); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	if err := e.files.Rename(fresh, filepath.Join(e.snapshots, zkfolder.Subfolder)); err != nil {
		return err
	}
	return e.syncFolders()
}

func (e exporter) syncFolders() error {
	return cmp.Or(e.files.MakeFolder(filepath.Join(e.logs, zkfolder.Subfolder)), e.files.SyncFolder(e.logs), e.files.SyncFolder(e.snapshots))
}

// observeExport withdraws this server's export once the tree has changed, as it can only after the export was canceled.
func (s *server) observeExport(step tcp.Step) {
	zxid := s.exportedZxid.Load()
	if zxid == 0 {
		return
	}
	replica, ok := protocols.As[protocols.Replica](step.Node)
	if !ok || replica.StateMachine().(*tree.Tree).Zxid <= zxid || !s.exportedZxid.CompareAndSwap(zxid, 0) {
		return
	}
	e := s.newExporter()
	go func() {
		if err := e.withdraw(zxid); err != nil {
			s.log.Error("an outdated export cannot be withdrawn", "error", err, "hint", "do not start ZooKeeper on the folder version-2")
		}
	}()
}

// withdrawalNotice takes the place of a log. ZooKeeper cannot read it, and so refuses to start. Without any file it would
// serve an empty tree, and it deletes an empty log.
const withdrawalNotice = "quorumlab has withdrawn the export that was here, because it was outdated. Run quorumlab cluster export again.\n"

// withdraw replaces the snapshot with the given zxid by withdrawalNotice, unless there is a later export.
func (e exporter) withdraw(zxid int64) error {
	e.exportMu.Lock()
	defer e.exportMu.Unlock()
	if e.exportedZxid.Load() != 0 {
		return nil
	}
	folder := filepath.Join(e.snapshots, zkfolder.Subfolder)
	snapshot := filepath.Join(folder, zkfolder.SnapshotName(zxid))
	if _, err := os.Stat(snapshot); !errors.Is(err, fs.ErrNotExist) { // Otherwise the export has failed, and these are ZooKeeper's own files.
		err := wal.WriteTextAtomically(e.files, filepath.Join(e.logs, zkfolder.Subfolder, fmt.Sprintf("log.%x", zxid)), withdrawalNotice)
		if err != nil {
			return err
		} else if err := cmp.Or(e.files.Remove(snapshot), e.files.SyncFolder(folder)); err != nil {
			return err
		}
		e.log.Info("the outdated export has been withdrawn, and ZooKeeper does not start on this server's folders until the next")
	}
	return foundFiles{Newest: zxid}.save(e.files, e.record)
}
