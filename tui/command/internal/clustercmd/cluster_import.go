package clustercmd

import (
	"cmp"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"quorumlab/network/server/adminapi"
	"quorumlab/protocols/zookeeper/datadir"
	"quorumlab/protocols/zookeeper/tree"
	"quorumlab/tui/command/internal/cli"
)

// newClusterImport returns the command `cluster import`, which converts the data folder of an
// Apache ZooKeeper server into a backup.
func newClusterImport(a *app) *cobra.Command {
	var logs string
	cmd := &cobra.Command{
		Use: "import FOLDER FILE", Short: "Convert the data of a ZooKeeper server into a backup, for restore",
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) != 2 {
				return cli.UsageError(cli.HelpHint(cmd), "%s needs the dataDir of a server and the file to write, found %d arguments", cmd.CommandPath(), len(args))
			}
			return nil
		},
		Long: "Import reads the dataDir of a server of ZooKeeper 3.5 to 3.9, and writes a backup that `cluster\n" +
			"restore` accepts. It contains everything that clients can see: data, ACLs, versions, times, zxids,\n" +
			"containers, times to live and quotas, and sequential nodes continue their numbers. Sessions, their\n" +
			"ephemeral nodes and the configuration of the ensemble are not imported.\n\n" +
			"Stop the servers first, and take the folder of the one that was the leader, or of any other whose\n" +
			"log goes as far: the zxid is printed. The folder is only read. A damaged snapshot is skipped if the\n" +
			"logs still have everything since the previous one.\n\n" +
			"To replace ZooKeeper in place, add quorumlab.awaitRestore=true and an admin.serverPort to the zoo.cfg\n" +
			"of each server, and start them all. They accept no clients until you have run `cluster restore FILE\n" +
			"--admin ADDRESS` once. ZooKeeper's folder version-2 stays as it is.",
		Example: "  quorumlab cluster import /var/lib/zookeeper old.jsonl\n" +
			"  quorumlab cluster import /data/zookeeper old.jsonl --logs /log/zookeeper\n" +
			"  quorumlab cluster up --dir /tmp/new --protocol zookeeper\n  quorumlab cluster restore old.jsonl --dir /tmp/new",
		RunE: func(_ *cobra.Command, args []string) error {
			data, err := readDataDir(args[0], cmp.Or(logs, args[0]))
			if err != nil {
				return err
			}
			return a.saveImport(data, args[1])
		},
	}
	cmd.Flags().StringVar(&logs, "logs", "", "the server's dataLogDir, if it has one")
	return cmd
}

// openDataFolder returns the folder that holds a ZooKeeper server's files: dir/version-2 if that
// exists, and otherwise dir itself.
func openDataFolder(dir string) (fs.FS, error) {
	where := filepath.Join(dir, "version-2")
	if _, err := os.Stat(where); errors.Is(err, os.ErrNotExist) {
		where = dir
	}
	if _, err := os.ReadDir(where); err != nil {
		return nil, cli.FileError(where, err)
	}
	return os.DirFS(where), nil
}

// readDataDir reads the state of a ZooKeeper server from its folder of snapshots and its folder of
// logs, and adds a hint to any error.
func readDataDir(snapshots, logs string) (*datadir.Data, error) {
	snapshotFiles, err := openDataFolder(snapshots)
	if err != nil {
		return nil, err
	}
	logFiles, err := openDataFolder(logs)
	if err != nil {
		return nil, err
	}
	data, err := datadir.Read(snapshotFiles, logFiles)
	_, damaged := errors.AsType[*datadir.CorruptionError](err)
	switch {
	case err == nil:
	case errors.Is(err, datadir.ErrNoSnapshot) && !damaged:
		err = cli.UsageError("name the dataDir of a server: the folder that contains version-2", "%s: %w", snapshots, err)
	case errors.Is(err, datadir.ErrNoLog):
		err = cli.UsageError("name the server's dataLogDir with --logs", "%s: %w", logs, err)
	default:
		err = cli.UsageError(otherServerHint+"; or start this one and stop it again, and it will have a new snapshot", "%s: %w", snapshots, err)
	}
	return data, err
}

// otherServerHint is the hint for a ZooKeeper data folder that is damaged.
const otherServerHint = "take the folder of another server of the ensemble"

// saveImport writes a ZooKeeper server's state to the named file as a backup, and reports what the
// backup omits.
func (a *app) saveImport(data *datadir.Data, name string) error {
	load, ephemerals, err := data.Load()
	if err != nil {
		return cli.UsageError(otherServerHint, "%w", err)
	}
	znodes := tree.New()
	if done := znodes.Apply(load).(tree.LoadStatus); done.Error != "" {
		return cli.UsageError(otherServerHint, "%s", done.Error)
	}
	znodes.CountQuotas()
	header := adminapi.BackupHeader{
		Schema: 1, Cluster: "import", Protocol: "zookeeper", Epoch: uint64(load.Zxid) >> 32, Revision: uint64(load.Zxid), Time: time.Now().UTC(),
	}
	if err := cli.ReplaceFile(name, func(w io.Writer) error { return adminapi.WriteBackup(w, header, znodes) }); err != nil {
		return err
	}
	a.Hint("%s: %s, as of transaction 0x%x", name, cli.Plural(znodes.Nodes.Count, "znode"), data.Zxid)
	for _, passed := range data.SkippedSnapshots {
		a.Hint("%v; an older snapshot and the logs have everything", passed)
	}
	for _, torn := range data.TornWrites {
		a.Hint("%s, byte %d: %s, and is left out", torn.File, torn.Offset, torn.Reason)
	}
	if len(data.Sessions) > 0 || ephemerals > 0 {
		a.Hint("not imported: %s with %s", cli.Plural(len(data.Sessions), "session"), cli.Plural(ephemerals, "ephemeral node"))
	}
	if data.Configuration() != "" {
		a.Hint("not imported: the configuration of the ensemble, in /zookeeper/config")
	}
	return nil
}
