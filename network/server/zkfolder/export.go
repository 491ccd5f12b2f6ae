package zkfolder

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"quorumlab/network/wal"
	"quorumlab/protocols/zookeeper/datadir"
	"quorumlab/protocols/zookeeper/tree"
)

// Subfolder is where ZooKeeper keeps its files in dataDir and dataLogDir.
const Subfolder = "version-2"

// FreshSuffix follows Subfolder in the name of an export that is not in its place yet.
const FreshSuffix = ".new"

// SnapshotName returns the name of ZooKeeper's snapshot with the given zxid.
func SnapshotName(zxid int64) string { return fmt.Sprintf("snapshot.%x", zxid) }

// WriteFresh writes ZooKeeper's files for t to a temporary folder in dataDir, and returns its path.
func WriteFresh(files wal.FS, dataDir string, t *tree.Tree) (string, error) {
	fresh := filepath.Join(dataDir, Subfolder+FreshSuffix)
	if err := cmp.Or(os.RemoveAll(fresh), files.MakeFolder(fresh)); err != nil {
		return "", err
	}
	writeEpoch := func(w io.Writer) error {
		_, err := fmt.Fprint(w, t.Zxid>>32)
		return err
	}
	for name, write := range map[string]func(io.Writer) error{
		filepath.Join(fresh, SnapshotName(t.Zxid)): func(w io.Writer) error { return datadir.WriteSnapshot(w, t) },
		filepath.Join(fresh, "currentEpoch"):       writeEpoch,
		filepath.Join(fresh, "acceptedEpoch"):      writeEpoch,
	} {
		if err := wal.WriteFileAtomically(files, name, write); err != nil {
			return "", errors.Join(err, os.RemoveAll(fresh))
		}
	}
	return fresh, nil
}

// ExportOffline writes the znodes of t for Apache ZooKeeper, to the new folder version-2 in dataDir. It changes t: all
// sessions end, and the zxids continue as after a restore. zxid and taken say when t was current.
func ExportOffline(dataDir string, t *tree.Tree, zxid int64, taken time.Time) (folder string, err error) {
	files, folder := wal.OS{}, filepath.Join(dataDir, Subfolder)
	if _, err := os.Lstat(folder); err == nil {
		return "", fmt.Errorf("%s exists\n  hint: name a new folder", folder)
	}
	t.PrepareBackup()
	now := time.Now()
	if taken.Unix() <= 0 || taken.After(now) {
		taken = now
	}
	t.Zxid = max(t.Zxid, min(tree.RestoreFloor(zxid, taken.UnixNano(), now.UnixNano()), tree.MaxLoadedZxid))
	if err := t.CheckExportable(); err != nil {
		return "", err
	}
	if err := files.MakeFolder(dataDir); err != nil {
		return "", err
	}
	fresh, err := WriteFresh(files, dataDir, t)
	if err != nil {
		return "", err
	}
	return folder, cmp.Or(files.Rename(fresh, folder), files.SyncFolder(dataDir))
}
