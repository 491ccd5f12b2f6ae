package clustercmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"quorumlab/protocols"
	"quorumlab/scenarios/cluster/control"
	"quorumlab/scenarios/cluster/supervisor"
	"quorumlab/tui/command/internal/cli"
	"quorumlab/tui/command/internal/servercmd"
)

// localCluster implements servercmd.LocalCluster.
type localCluster struct {
	control.Cluster
	app *app
}

// openCluster returns a handle for the local cluster in the folder dirFlag, the value of --dir. If
// dirFlag is "", it selects the cluster that was started last.
func (a *app) openCluster(dirFlag string) (servercmd.LocalCluster, error) {
	const startHint = "quorumlab cluster up --dir /tmp/q starts one"
	last, _ := os.ReadFile(lastClusterFile())
	dir := cmp.Or(dirFlag, string(last))
	if dir == "" {
		return nil, cli.UsageError(startHint, "which cluster? use --dir DIR")
	}
	dir, err := filepath.Abs(dir)
	if err != nil {
		return nil, err
	}
	c, err := control.Open(dir, a.Catalog)
	if errors.Is(err, fs.ErrNotExist) && dirFlag == "" {
		err = cli.UsageError(startHint, "which cluster? the one last started, in %s, is gone; use --dir DIR", dir)
	} else if errors.Is(err, fs.ErrNotExist) {
		err = cli.UsageError("quorumlab cluster up --dir "+cli.QuoteArgument(dir), "there is no cluster in %s", dir)
	}
	if err != nil {
		return nil, err
	}
	return localCluster{c, a}, nil
}

// Folder returns the absolute path of the cluster's folder.
func (c localCluster) Folder() string { return c.Dir }

// ProtocolName returns the name of the protocol that the nodes run.
func (c localCluster) ProtocolName() string { return c.Protocol }

// CheckUp returns an error if the cluster is down.
func (c localCluster) CheckUp(ctx context.Context) error {
	err := c.Send(ctx, supervisor.Request{})
	if errors.Is(err, supervisor.ErrDown) {
		err = &cli.ExitError{Code: cli.ExitInconclusive, Err: fmt.Errorf("%w\n  hint: quorumlab cluster up --dir %s", err, cli.QuoteArgument(c.Dir))}
	}
	return err
}

// PrintStatus prints the status of the cluster, as text or as JSON.
func (c localCluster) PrintStatus(ctx context.Context) error {
	status, err := c.Status(ctx)
	if err == nil {
		c.app.PrintResult(status, func() { writeStatus(c.app.Out, &status, c.SupportsReconfigure) })
	}
	return err
}

// onLocal adapts an action on a local cluster, for a command that has been passed to servercmd.LocalOnly.
func onLocal[A any](action func(context.Context, control.Cluster, A) error) func(context.Context, servercmd.Cluster, A) error {
	return func(ctx context.Context, c servercmd.Cluster, arguments A) error {
		return action(ctx, c.(localCluster).Cluster, arguments)
	}
}

// newNodeCommand is servercmd.App.NewNodeCommand for a local cluster.
func (a *app) newNodeCommand(name, shortHelp, longHelp string, action func(context.Context, control.Cluster, protocols.NodeID) error) *cobra.Command {
	return a.server.NewNodeCommand(name, shortHelp, longHelp, onLocal(action))
}
