// Package servercmd holds the server and its operator's commands. It imports nothing of the simulator or the
// checkers, so that a program can consist of these commands alone.
package servercmd

import (
	"context"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"quorumlab/network/server/ensemble"
	"quorumlab/network/server/nodeconfig"
	"quorumlab/protocols"
	"quorumlab/tui/command/internal/cli"
)

// App holds what the commands need from the program that offers them.
type App struct {
	*cli.Console
	// Protocol returns the protocol that a configuration names.
	Protocol func(*nodeconfig.Config) (protocols.Protocol, error)
	// OpenLocal returns the cluster that `cluster up` has started in a folder, or the last one if dir is "".
	// It is nil in a program without that command.
	OpenLocal func(dir string) (LocalCluster, error)
	// SharesProcess keeps the commands from tuning the Go runtime, and from ending the process when memory is short.
	SharesProcess bool
}

// A Cluster is an ensemble.Ensemble or a LocalCluster.
type Cluster interface {
	AdminAddresses() []string
	SetMembers(ctx context.Context, members []protocols.NodeID) error
	TransferLeadership(ctx context.Context, successor protocols.NodeID) error
	CompareReplicas(ctx context.Context) ([]ensemble.Replica, error)
}

// A LocalCluster is one that `cluster up` has started. It may be down.
type LocalCluster interface {
	Cluster
	Folder() string
	ProtocolName() string
	ClientAddresses() []string
	// CheckUp returns an error if the cluster is down. Commands check this first, because another cluster may
	// have taken over its addresses.
	CheckUp(ctx context.Context) error
	PrintStatus(ctx context.Context) error
}

// ClusterCommands returns the subcommands of `cluster` that work on any servers.
func (a *App) ClusterCommands() []*cobra.Command {
	remote := []*cobra.Command{
		newClusterStatus(a), newClusterMembers(a), newClusterLead(a), a.inFreeMemory(newClusterBackup(a)), a.inFreeMemory(newClusterRestore(a)),
		newClusterCompare(a), newClusterExport(a), newClusterInDoubt(a), newClusterResolve(a),
	}
	const hint = "status, members, lead, backup, restore, compare and export work with --servers"
	return append(cli.Map(remote, withServers), LocalOnly(hint, a.inFreeMemory(newClusterImport(a))), LocalOnly(hint, a.inFreeMemory(newClusterSalvage(a))))
}

// addDirFlag adds the flag --dir to a set of flags, if the program has local clusters.
func (a *App) addDirFlag(set *pflag.FlagSet, dir *string) {
	if a.OpenLocal != nil {
		AddDirFlag(set, dir)
	}
}

// openLocal returns the local cluster that a command means if it was given no servers at the given kind of port.
func (a *App) openLocal(dir string, kind portKind) (LocalCluster, error) {
	if a.OpenLocal == nil {
		return nil, cli.UsageError("for example --servers "+kind.example, "which servers? use --servers or %s", kind.variable)
	}
	return a.OpenLocal(dir)
}
