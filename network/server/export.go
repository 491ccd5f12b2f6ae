package server

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"quorumlab/network/tcp"
	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper/datadir"
	"quorumlab/protocols/zookeeper/tree"
)

// exporter writes a frozen tree where ZooKeeper will look for its data. It implements admin.Exporter.
type exporter struct {
	*server
	// snapshots and logs are ZooKeeper's dataDir and dataLogDir.
	snapshots, logs string
	// record is the path of the file that holds foundFiles.
	record string
}

func (s *server) newExporter() exporter {
	c := s.config
	if c.ZooCfg != nil {
		return exporter{s, c.ZooCfg.DataDir, c.ZooCfg.DataLogDir, s.foundFilesPath()}
	}
	return exporter{s, c.Data, cmp.Or(c.DataLog, c.Data), s.foundFilesPath()}
}

// zooKeeperSubfolder is where ZooKeeper keeps its files in dataDir and dataLogDir.
const zooKeeperSubfolder = "version-2"

// Check returns the folder that Export would fill, and an error if it could not.
func (e exporter) Check() (folder string, err error) {
	return filepath.Join(e.snapshots, zooKeeperSubfolder), cmp.Or(checkWritable(e.snapshots), checkWritable(e.logs))
}

// Export replaces ZooKeeper's folders by ones that hold t. It keeps the old ones under other names. Their logs
// must not stay, because ZooKeeper would offer their transactions to a follower.
func (e exporter) Export(t *tree.Tree) error {
	e.exportMu.Lock()
	defer e.exportMu.Unlock()
	fresh := filepath.Join(e.snapshots, zooKeeperSubfolder+".new")
	if err := cmp.Or(os.RemoveAll(fresh), e.files.MakeFolder(fresh)); err != nil {
		return err
	}
	writeEpoch := func(w io.Writer) error {
		_, err := fmt.Fprint(w, t.Zxid>>32)
		return err
	}
	for name, write := range map[string]func(io.Writer) error{
		filepath.Join(fresh, fmt.Sprintf("snapshot.%x", t.Zxid)): func(w io.Writer) error { return datadir.WriteSnapshot(w, t) },
		filepath.Join(fresh, "currentEpoch"):                     writeEpoch,
		filepath.Join(fresh, "acceptedEpoch"):                    writeEpoch,
	} {
		if err := writeFileAtomically(e.files, name, write); err != nil {
			return errors.Join(err, os.RemoveAll(fresh))
		}
	}
	// This server may start again, to cancel the export, until ZooKeeper has added a file.
	if err := (foundFiles{Newest: t.Zxid, AreExported: true}).save(e.files, e.record); err != nil {
		return err
	}
	defer e.exportedZxid.Store(t.Zxid)
	return e.install(fresh)
}

// install moves ZooKeeper's present folders aside, and puts the folder fresh in the place of that for snapshots.
func (e exporter) install(fresh string) error {
	suffix := time.Now().UTC().Format(".before-20060102T150405.000")
	for _, parent := range []string{e.snapshots, e.logs} { // The second is gone by then if it is the same.
		folder := filepath.Join(parent, zooKeeperSubfolder)
		if err := e.files.Rename(folder, folder+suffix); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	if err := e.files.Rename(fresh, filepath.Join(e.snapshots, zooKeeperSubfolder)); err != nil {
		return err
	}
	return cmp.Or(e.files.MakeFolder(filepath.Join(e.logs, zooKeeperSubfolder)), e.files.SyncFolder(e.logs), e.files.SyncFolder(e.snapshots))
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
	folder := filepath.Join(e.snapshots, zooKeeperSubfolder)
	snapshot := filepath.Join(folder, fmt.Sprintf("snapshot.%x", zxid))
	if _, err := os.Stat(snapshot); !errors.Is(err, fs.ErrNotExist) { // Otherwise the export has failed, and these are ZooKeeper's own files.
		err := writeFileAtomically(e.files, filepath.Join(e.logs, zooKeeperSubfolder, fmt.Sprintf("log.%x", zxid)), func(w io.Writer) error {
			_, err := io.WriteString(w, withdrawalNotice)
			return err
		})
		if err != nil {
			return err
		} else if err := cmp.Or(e.files.Remove(snapshot), e.files.SyncFolder(folder)); err != nil {
			return err
		}
		e.log.Info("the outdated export has been withdrawn, and ZooKeeper does not start on this server's folders until the next")
	}
	return foundFiles{Newest: zxid}.save(e.files, e.record)
}
