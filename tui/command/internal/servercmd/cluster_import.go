package servercmd

import (
	"cmp"

	"github.com/spf13/cobra"

	"quorumlab/network/server/zkfolder"
	"quorumlab/tui/command/internal/cli"
)

// newClusterImport returns the command `cluster import`, which converts the data folder of an
// Apache ZooKeeper server into a backup.
func newClusterImport(a *App) *cobra.Command {
	var logs string
	cmd := &cobra.Command{
		Use: "import FOLDER FILE", Short: "Convert the data of a ZooKeeper server into a backup, for restore",
		Args: cli.RangeArgs(2, 2, "the dataDir of a server and the file to write"),
		Long: "Import reads the dataDir of a server of ZooKeeper 3.5 to 3.9, and writes a backup that `cluster\n" +
			"restore` accepts. It contains everything that clients can see: data, ACLs, versions, times, zxids,\n" +
			"containers, times to live and quotas, and sequential nodes continue their numbers. Sessions, their\n" +
			"ephemeral nodes and the configuration of the ensemble are not imported.\n\n" +
			"Stop the servers first, and take the folder of the one that was the leader, or of any other whose\n" +
			"log goes as far: the zxid is printed. The folder is only read. A damaged snapshot is skipped if the\n" +
			"logs still have everything since the previous one. A folder on which ZooKeeper is running is refused.\n" +
			"One folder cannot show what the other servers have committed without it.\n\n" +
			"To replace ZooKeeper in place, you need no import: servers that are started on its folders take the\n" +
			"data over by themselves, with the sessions.",
		Example: "  quorumlab cluster import /var/lib/zookeeper old.jsonl\n" +
			"  quorumlab cluster import /data/zookeeper old.jsonl --logs /log/zookeeper\n" +
			"  quorumlab cluster restore old.jsonl --servers zk1:8080",
		RunE: func(_ *cobra.Command, args []string) error {
			data, err := zkfolder.Read(args[0], cmp.Or(logs, args[0]))
			if err != nil {
				return err
			}
			return a.saveImport(data, args[1])
		},
	}
	cmd.Flags().StringVar(&logs, "logs", "", "the server's dataLogDir, if it has one")
	return cmd
}

// saveImport writes a ZooKeeper server's state to the named file as a backup, and reports what the
// backup omits.
func (a *App) saveImport(data *zkfolder.Import, name string) error {
	if err := cli.ReplacePrivateFile(name, data.WriteBackup); err != nil {
		return err
	}
	a.Hint("%s: %s, as of transaction 0x%x", name, cli.Plural(data.Znodes.Nodes.Count, "znode"), data.Zxid)
	for _, passed := range data.SkippedSnapshots {
		a.Hint("%v; an older snapshot and the logs have everything", passed)
	}
	for _, torn := range data.TornWrites {
		a.Hint("%s, byte %d: %s, and is left out", torn.File, torn.Offset, torn.Reason)
	}
	if data.DigestMismatch != nil {
		a.Hint("%v; import the other servers' folders too, and compare the files", data.DigestMismatch)
	}
	if len(data.Sessions) > 0 || data.Ephemerals > 0 {
		a.Hint("not imported: %s with %s", cli.Plural(len(data.Sessions), "session"), cli.Plural(data.Ephemerals, "ephemeral node"))
	}
	if data.Configuration() != "" {
		a.Hint("not imported: the configuration of the ensemble, in /zookeeper/config")
	}
	return nil
}
