package servercmd

import (
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"quorumlab/network/server/ensemble"
	"quorumlab/tui/command/internal/cli"
)

// newClusterExport returns the command `cluster export`, which hands an ensemble's data and sessions to Apache ZooKeeper.
func newClusterExport(a *App) *cobra.Command {
	var cancel bool
	options := ensemble.ExportOptions{OnProgress: func(unprepared int) {
		a.Progress.Update("waiting for the clients of " + cli.Plural(unprepared, "session"))
	}}
	cmd := &cobra.Command{
		Use: "export", Short: "End the service, and leave the data and the sessions for Apache ZooKeeper", Args: cli.NoArgs,
		Long: "Export is the way back to Apache ZooKeeper. Name all servers; a majority must be up. It first has the clients\n" +
			"reconnect twice, to give them the passwords that ZooKeeper expects. Then the ensemble stops serving, and each\n" +
			"server writes the same snapshot to the folder version-2 in its dataDir. Folders of that name are moved aside.\n\n" +
			"Stop all servers then, and start ZooKeeper with the same zoo.cfg. If that takes less than their session\n" +
			"timeout, clients just reconnect. Until ZooKeeper has been started, --cancel lets the ensemble serve again.\n\n" +
			"The export is refused if a zoo.cfg lacks a line that ZooKeeper needs. If this command is interrupted, the\n" +
			"ensemble withdraws the export, or completes it if it has stopped serving. Without a majority, use `data export`.",
		Example: "  quorumlab cluster export --servers zk1:8080,zk2:8080,zk3:8080",
	}
	cmd.Flags().DurationVar(&options.Wait, "wait", time.Minute, "how long clients may take to reconnect before the export is canceled")
	cmd.Flags().BoolVar(&options.Force, "force", false, "go on after --wait, although those clients lose their sessions")
	cmd.Flags().BoolVar(&cancel, "cancel", false, "end an export, and serve again")
	cmd.PreRunE = func(cmd *cobra.Command, _ []string) error {
		return cli.RejectTogether(cmd, "cancel", "", "wait", "force")
	}
	return a.onRunningCluster(cmd, func(ctx context.Context, c Cluster, _ []string) error {
		if cancel {
			if err := ensemble.CancelExport(ctx, c.AdminAddresses()); err != nil {
				return err
			}
			a.Hint("the ensemble serves, and each server withdraws its export at the next write; export again before you start ZooKeeper")
			return nil
		}
		exported, err := ensemble.Export(ctx, c.AdminAddresses(), options)
		if a.Progress.Clear(); err != nil {
			return err
		}
		for i, files := range exported.Files {
			fmt.Fprintf(a.Out, "%s  %s  %s and %s at zxid %#x\n",
				exported.Addresses[i], files.Folder, cli.Plural(files.Znodes, "znode"), cli.Plural(files.Sessions, "session"), files.Zxid)
		}
		if len(exported.Missing) > 0 {
			a.Hint("the voters %s may have no export: start ZooKeeper there only once the others serve, and never this server again", ensemble.FormatNodes(exported.Missing))
		}
		if exported.Unprepared > 0 {
			a.Hint("up to %s will be lost", cli.Plural(exported.Unprepared, "session"))
		}
		if exported.Files[0].HasTTLs {
			a.Hint("some znodes have a time to live, so ZooKeeper needs extendedTypesEnabled=true")
		}
		a.Hint("the ensemble accepts no clients now: stop all servers, and start ZooKeeper")
		return nil
	})
}
