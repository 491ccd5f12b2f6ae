package servercmd

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"quorumlab/network/server/adminapi"
	"quorumlab/network/server/ensemble"
	"quorumlab/protocols"
	"quorumlab/tui/command/internal/cli"
)

// AddDirFlag adds the flag --dir, which selects a local cluster, to a set of flags.
func AddDirFlag(set *pflag.FlagSet, dir *string) {
	set.StringVar(dir, "dir", "", "the cluster's `folder` (default: that of the last `cluster up`)")
}

// A ClusterAction carries out a subcommand of `cluster`. c is the cluster that the command-line
// flags select, and args holds the positional arguments.
type ClusterAction func(ctx context.Context, c Cluster, args []string) error

// OnCluster gives cmd the flag --dir, makes cmd call action on the selected cluster, and returns
// cmd. The cluster may be down. If cmd has also been passed to withServers, it may be a remote one.
func (a *App) OnCluster(cmd *cobra.Command, action ClusterAction) *cobra.Command {
	var dir string
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		conn, err := readConnection(cmd.Flags(), adminPort)
		if err != nil {
			return err
		}
		ctx := adminapi.WithLogin(cmd.Context(), conn.login)
		if len(conn.servers) > 0 {
			return WithExitCode(conn.explainDenial(conn.onRemoteCluster(ctx, action, args)))
		}
		c, err := a.openLocal(dir, adminPort)
		if err != nil {
			return err
		}
		return WithExitCode(conn.explainDenial(action(ctx, c, args)))
	}
	a.addDirFlag(cmd.Flags(), &dir)
	return cmd
}

// onRunningCluster sets up the CLI command cmd to operate on a running cluster, and returns cmd. It
// adds the flag --dir, which selects the cluster. When run, the command calls `action` on that
// cluster, or fails if the cluster is on this machine and is down.
func (a *App) onRunningCluster(cmd *cobra.Command, action ClusterAction) *cobra.Command {
	return a.OnCluster(cmd, func(ctx context.Context, c Cluster, args []string) error {
		if local, isLocal := c.(LocalCluster); isLocal {
			if err := local.CheckUp(ctx); err != nil {
				return err
			}
		}
		return action(ctx, c, args)
	})
}

// actionTimeout limits a change of a cluster, which may include the start of a node.
const actionTimeout = time.Minute

// ThenPrintStatus sets the function that runs the CLI command cmd, and returns cmd. When run, the
// command selects a cluster from its flags, and fails if that cluster is down. It then calls
// `action` with a time limit. If `action` succeeds and the cluster is on this machine, the command
// prints the cluster's status.
func (a *App) ThenPrintStatus(cmd *cobra.Command, action ClusterAction) *cobra.Command {
	return a.onRunningCluster(cmd, func(ctx context.Context, c Cluster, args []string) error {
		actionCtx, cancel := context.WithTimeout(ctx, actionTimeout)
		defer cancel()
		err := action(actionCtx, c, args)
		if local, isLocal := c.(LocalCluster); isLocal && err == nil {
			return local.PrintStatus(ctx)
		}
		return err
	})
}

// WithExitCode attaches a process exit code to the error of an operation on a cluster (an
// ensemble.OperationError). The code is 1 if the operation failed, and 3 if it was inconclusive. Any
// other error is returned unchanged.
func WithExitCode(err error) error {
	operationErr, ok := errors.AsType[*ensemble.OperationError](err)
	switch {
	case !ok:
		return err
	case operationErr.Inconclusive:
		return &cli.ExitError{Code: cli.ExitInconclusive, Err: err}
	}
	return Failure(err)
}

// NewNodeCommand returns the subcommand `cluster NAME NODE`. The subcommand calls action with the
// node's ID, and then prints the cluster's status.
func (a *App) NewNodeCommand(name, shortHelp, longHelp string, action func(context.Context, Cluster, protocols.NodeID) error) *cobra.Command {
	var id protocols.NodeID
	return a.ThenPrintStatus(&cobra.Command{
		Use: name + " NODE", Short: shortHelp, Long: longHelp, Args: cli.OneArg("the number of a node"), Example: "  quorumlab cluster " + name + " 1",
		PreRunE: func(_ *cobra.Command, args []string) (err error) { // Bad arguments are reported even without a cluster.
			id, err = ParseNodeID(args[0])
			return err
		},
	}, func(ctx context.Context, c Cluster, _ []string) error { return action(ctx, c, id) })
}

// ParseNodeID parses the ID of a node, which may be written as 2 or as n2.
func ParseNodeID(text string) (protocols.NodeID, error) {
	id, err := strconv.ParseUint(strings.TrimPrefix(text, "n"), 10, 16)
	if err != nil || id == 0 {
		return 0, cli.UsageError("", "%q is not a node: use its number", text)
	}
	return protocols.NodeID(id), nil
}

// ParseNodeIDs parses a comma-separated list of node IDs. It is an error if an ID is repeated, or
// is in alreadyNamed.
func ParseNodeIDs(text string, alreadyNamed ...protocols.NodeID) ([]protocols.NodeID, error) {
	var nodes []protocols.NodeID
	for word := range strings.SplitSeq(text, ",") {
		id, err := ParseNodeID(strings.TrimSpace(word))
		if err != nil {
			return nil, err
		}
		if slices.Contains(nodes, id) || slices.Contains(alreadyNamed, id) {
			return nil, cli.UsageError("name each node once", "node %d is named twice", id)
		}
		nodes = append(nodes, id)
	}
	return nodes, nil
}
