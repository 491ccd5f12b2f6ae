package zkfolder

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"quorumlab/network/privatefile"
	"quorumlab/network/server/adminapi"
	"quorumlab/protocols/support/restore"
	"quorumlab/protocols/zookeeper/datadir"
	"quorumlab/protocols/zookeeper/tree"
)

// An Import holds the data read from an Apache ZooKeeper server's files, ready to be written in the
// format of quorumlab's backups.
type Import struct {
	// Data is what the server's files hold, including the sessions, which a backup omits.
	*datadir.Data
	// Znodes holds the znodes of the backup.
	Znodes *tree.Tree
	// Ephemerals is the number of ephemeral znodes, which a backup omits.
	Ephemerals int
	// backupZxid is the zxid that the backup's header states.
	backupZxid uint64
}

// otherServerHint is the hint for a ZooKeeper data folder that is damaged.
const otherServerHint = "take the folder of another server of the ensemble"

// runningHint is the hint for a folder that ZooKeeper may still change.
const runningHint = "stop all servers of the ensemble first"

// Read reads the state of a stopped Apache ZooKeeper server from its dataDir and its
// dataLogDir, which may be the same folder. It changes neither, and returns an error if
// ZooKeeper is running on them.
func Read(dataDir, logDir string) (*Import, error) {
	data, err := readDataFolders(dataDir, logDir)
	if err != nil {
		return nil, err
	}
	converted, err := NewImport(data)
	if err != nil {
		return nil, fmt.Errorf("%w\n  hint: %s", err, otherServerHint)
	}
	return converted, nil
}

// NewImport converts the data of a ZooKeeper server. It returns an error if that is no valid tree.
func NewImport(data *datadir.Data) (*Import, error) {
	load, ephemerals, err := data.Load()
	if err != nil {
		return nil, err
	}
	znodes := tree.New()
	if done := znodes.Apply(load).(restore.Result); done.Refusal != "" {
		return nil, errors.New(done.Reason)
	}
	znodes.CountQuotas()
	return &Import{Data: data, Znodes: znodes, Ephemerals: ephemerals, backupZxid: uint64(load.Zxid)}, nil
}

// WriteBackup writes the znodes that were imported from Apache ZooKeeper to w as a backup, which
// can be restored into a new cluster.
func (i *Import) WriteBackup(w io.Writer) error {
	header := adminapi.BackupHeader{
		Schema: 1, Cluster: "import", Protocol: "zookeeper", Epoch: i.backupZxid >> 32, Revision: i.backupZxid, Time: time.Now().UTC(),
	}
	return adminapi.WriteBackup(w, header, i.Znodes)
}

// readDataFolders reads a ZooKeeper server's snapshots from dataDir and its logs from logDir. It
// adds a hint to an error about their contents.
func readDataFolders(dataDir, logDir string) (*datadir.Data, error) {
	snapshots, err := openDataFolder(dataDir)
	if err != nil {
		return nil, err
	}
	logs, err := openDataFolder(logDir)
	if err != nil {
		return nil, err
	}
	guard, err := NewGuard(snapshots, logs)
	if err != nil {
		return nil, fmt.Errorf("%w\n  hint: %s", err, runningHint)
	}
	data, err := datadir.Read(os.DirFS(snapshots), os.DirFS(logs))
	if err := guard.Check(); err != nil {
		return nil, fmt.Errorf("%w\n  hint: %s", err, runningHint)
	}
	_, damaged := errors.AsType[*datadir.CorruptionError](err)
	switch {
	case err == nil:
		return data, nil
	case errors.Is(err, datadir.ErrNoSnapshot) && !damaged:
		return nil, fmt.Errorf("%s: %w\n  hint: name the dataDir of a server: the folder that contains version-2", dataDir, err)
	case errors.Is(err, datadir.ErrNoLog):
		return nil, fmt.Errorf("%s: %w\n  hint: name the server's dataLogDir with --logs", logDir, err)
	}
	return nil, fmt.Errorf("%s: %w\n  hint: %s; or start this one and stop it again, and it will have a new snapshot", dataDir, err, otherServerHint)
}

// openDataFolder returns the folder that holds a ZooKeeper server's files: dir/version-2 if that
// exists, and otherwise dir itself. It refuses one that another user may have planted.
func openDataFolder(dir string) (string, error) {
	where := filepath.Join(dir, Subfolder)
	if _, err := os.Stat(where); errors.Is(err, os.ErrNotExist) {
		where = dir
	}
	_, err := os.ReadDir(where)
	if pathError, ok := errors.AsType[*fs.PathError](err); ok {
		return "", fmt.Errorf("%s: %w", where, pathError.Err)
	}
	return where, cmp.Or(err, privatefile.CheckFolder(where))
}
