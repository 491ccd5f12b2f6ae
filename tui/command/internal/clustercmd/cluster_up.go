package clustercmd

import (
	"context"
	"path/filepath"

	"github.com/spf13/cobra"

	"quorumlab/scenarios/cluster/control"
	"quorumlab/scenarios/cluster/supervisor"
	"quorumlab/tui/command/internal/cli"
	"quorumlab/tui/command/internal/servercmd"
)

// newClusterUp returns the command `cluster up`, which starts a cluster on this machine and waits
// until the cluster is ready to serve clients.
func newClusterUp(a *app) *cobra.Command {
	var flags clusterFlags
	cmd := &cobra.Command{
		Use:   "up --dir DIR",
		Short: "Start a cluster, and return when it serves",
		Long: "Up starts a cluster that keeps everything in one folder, and returns when it serves. If\n" +
			"the folder already has a cluster, that one is started again with its data; if it is\n" +
			"already up, nothing happens.",
		Example: "  quorumlab cluster up --dir /tmp/q\n  quorumlab cluster up --dir /tmp/p --protocol paxos --nodes 5 --tls",
		Args:    cli.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) (err error) {
			if flags.Dir == "" {
				return cli.UsageError("quorumlab cluster up --dir /tmp/q", "cluster up needs --dir DIR")
			}
			if flags.Dir, err = filepath.Abs(flags.Dir); err != nil {
				return err
			}
			if err := a.clusterUp(cmd.Context(), &flags, cmd.Flags().Changed); err != nil {
				return err
			}
			rememberCluster(flags.Dir)
			return a.printClusterIntro(flags.Dir)
		},
	}
	flags.register(cmd)
	cmd.Flags().Lookup("dir").Usage = "the cluster's `folder`"
	return cmd
}

// clusterUp starts a local cluster in the folder flags.Dir unless it is running already, and waits
// until it is ready. If that folder already holds a cluster, --nodes and --protocol default to that
// cluster's settings. isFlagSet reports whether the user gave a flag on the command line.
func (a *app) clusterUp(ctx context.Context, flags *clusterFlags, isFlagSet func(flag string) bool) error {
	dir := flags.Dir
	layout, err := supervisor.ReadLayout(dir)
	if err == nil && !isFlagSet("nodes") {
		flags.Nodes = len(layout.Nodes)
	}
	if err == nil && !isFlagSet("protocol") {
		flags.Protocol = layout.Protocol
	}
	if _, err := supervisor.Send(ctx, dir, supervisor.Request{}); err == nil {
		if flags.Nodes != len(layout.Nodes) || flags.Protocol != layout.Protocol {
			return cli.UsageError("use another folder, or take that cluster down and delete its data",
				"%s has a cluster of %d nodes of %s, and it is up", dir, len(layout.Nodes), layout.Protocol)
		}
		a.Hint("the cluster in %s is already up", dir)
		return nil
	}
	if _, err := flags.supervisorOptions(a); err != nil { // This fails before any file is created.
		return err
	}
	program, err := supervisor.InstallProgram(dir)
	if err != nil {
		return cli.UsageError("name a folder that can be written to; it need not exist", "%v", err)
	}
	return servercmd.WithExitCode(control.Start(ctx, dir, append([]string{program, "cluster", "supervise"}, flags.arguments()...), a.warn))
}
