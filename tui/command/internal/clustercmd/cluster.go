package clustercmd

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"quorumlab/network/server"
	"quorumlab/network/server/nodeconfig"
	"quorumlab/protocols"
	"quorumlab/scenarios/cluster/control"
	"quorumlab/scenarios/cluster/supervisor"
	"quorumlab/sim"
	"quorumlab/tui/command/internal/cli"
	"quorumlab/tui/command/internal/servercmd"
)

// newCluster returns the command `cluster`, whose subcommands run a real cluster on this machine
// and inject faults into it.
func newCluster(a *app) *cobra.Command {
	const (
		useMembers = "start or stop the server on its own machine, and change who votes with `quorumlab cluster members --servers …`"
		useOthers  = "status, members, lead, backup, restore, compare and export work with --servers"
	)
	local := []*cobra.Command{
		newClusterUp(a), newClusterDown(a),
		a.newFaultCommand(sim.CrashNode, "Kill a node, as kill -9 does", "kill"),
		a.newNodeCommand("stop", "Shut a node down cleanly", "", func(ctx context.Context, c control.Cluster, id protocols.NodeID) error {
			return c.Send(ctx, supervisor.Request{Stop: id})
		}),
		a.newNodeCommand("restart", "Start a node that was killed or stopped, also with a new disk", restartHelp, func(ctx context.Context, c control.Cluster, id protocols.NodeID) error {
			return c.RestartNode(ctx, id)
		}),
		a.newFaultCommand(sim.PauseNode, "Pause a node, as SIGSTOP does"),
		a.newFaultCommand(sim.ResumeNode, "Resume a paused node"),
		newClusterPartition(a), newClusterCut(a), newClusterHeal(a),
	}
	cmd := cli.Group(&cobra.Command{
		Use:   "cluster",
		Short: "Run a real cluster on this machine, and inject faults",
		Long: "Cluster runs each node as a process of its own, and keeps everything in one folder.\n" +
			"Traffic between nodes goes through a proxy that can block it, so partitions need no\n" +
			"special privileges. The nodes stop with `cluster down`, or when their supervisor ends.\n\n" +
			"The commands status, members, lead, backup, restore, compare, export, in-doubt and resolve also operate\n" +
			"servers on other machines, given their admin ports in --servers.",
	}, " of cluster",
		newClusterSupervise(a),
		servercmd.LocalOnly(useMembers, newClusterAdd(a)), servercmd.LocalOnly(useMembers, newClusterRemove(a)),
	)
	cmd.AddCommand(a.server.ClusterCommands()...)
	for _, subcommand := range local {
		cmd.AddCommand(servercmd.LocalOnly(useOthers, subcommand))
	}
	return cmd
}

// clusterFlags holds the flags of `cluster up`, which starts a cluster on this machine. They are
// passed on to `cluster supervise`, the background process that runs the nodes.
type clusterFlags struct {
	supervisor.Options
	// parameters holds the values of --set, as name=value.
	parameters []string
}

// register adds the flags that configure a cluster on this machine to a command, and binds them to
// f.
func (f *clusterFlags) register(cmd *cobra.Command) {
	servercmd.AddDirFlag(cmd.Flags(), &f.Dir)
	cmd.Flags().IntVar(&f.Nodes, "nodes", 3, "`number` of nodes")
	cmd.Flags().StringVar(&f.Protocol, "protocol", "zookeeper", "the `protocol`: zookeeper serves ZooKeeper's clients, the others of \"list protocols\" raw commands")
	cmd.Flags().StringArrayVar(&f.parameters, "set", nil, "a `parameter=value` of the protocol; may be repeated")
	cmd.Flags().DurationVar(&f.Tick, "tick", nodeconfig.DefaultTick, "the unit of the protocol's timeouts")
	cmd.Flags().BoolVar(&f.Trace, "trace", false, "have each node write its trace to DIR/nN/"+supervisor.TraceFileName)
	cmd.Flags().BoolVar(&f.Direct, "direct", false, "connect the nodes directly: faster, but without partitions")
	cmd.Flags().BoolVar(&f.TLS, "tls", false, "use TLS between the nodes")
}

// arguments converts the flags of `cluster up` back into command-line arguments. They are for
// `cluster supervise`, the background process that runs the nodes.
func (f *clusterFlags) arguments() []string {
	arguments := []string{
		"--dir", f.Dir, "--nodes", strconv.Itoa(f.Nodes), "--protocol", f.Protocol, "--tick", f.Tick.String(),
		"--tls=" + strconv.FormatBool(f.TLS), "--trace=" + strconv.FormatBool(f.Trace),
		"--direct=" + strconv.FormatBool(f.Direct),
	}
	for _, parameter := range f.parameters {
		arguments = append(arguments, "--set", parameter)
	}
	return arguments
}

// supervisorOptions validates the flags of `cluster up`, and converts them to the options of the
// process that runs the nodes.
func (f *clusterFlags) supervisorOptions(a *app) (supervisor.Options, error) {
	o := f.Options
	o.Program, o.Parameters = filepath.Join(o.Dir, cli.ProgramName), map[string]string{}
	for _, parameter := range f.parameters {
		name, value, ok := strings.Cut(parameter, "=")
		if !ok {
			return o, cli.UsageError("", "--set %s: use parameter=value", parameter)
		}
		o.Parameters[name] = value
	}
	if f.Nodes < 1 || f.Nodes > supervisor.MaxNodes {
		return o, cli.UsageError("", "--nodes %d: use 1 to %d", f.Nodes, supervisor.MaxNodes)
	}
	if f.Tick < nodeconfig.MinTick || f.Tick > nodeconfig.MaxTick {
		return o, cli.UsageError("", "--tick %v: use 1ms to 1m", f.Tick)
	}
	// Report here what a node would refuse, before any node is started.
	config := &nodeconfig.Config{Protocol: o.Protocol, Parameters: o.Parameters}
	protocol, err := a.configuredProtocol(config)
	if err == nil {
		_, err = server.Parameters(protocol, config)
	}
	o.Links = protocol.Links
	if problem, ok := errors.AsType[*nodeconfig.Problem](err); ok {
		return o, cli.UsageError(problem.Hint, "%s", problem.Message)
	}
	return o, err
}

// newClusterSupervise returns the hidden command `cluster supervise`, which runs the nodes of a
// local cluster as child processes. `cluster up` starts it in the background.
func newClusterSupervise(a *app) *cobra.Command {
	var flags clusterFlags
	cmd := &cobra.Command{
		Use: "supervise", Short: "Supervise the nodes of a cluster", Hidden: true, Args: cli.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			options, err := flags.supervisorOptions(a)
			if err != nil {
				return err
			}
			options.Log = slog.New(slog.NewTextHandler(a.Err, nil))
			s, err := supervisor.Start(options)
			if err != nil {
				return servercmd.Failure(err)
			}
			defer s.Close()
			return servercmd.Failure(s.Serve(cmd.Context()))
		},
	}
	flags.register(cmd)
	return cmd
}

// lastClusterFile returns the name of the file that holds the folder of the cluster that was
// started last, or "" if the user has no cache folder.
func lastClusterFile() string {
	cache, err := os.UserCacheDir()
	if err != nil {
		return ""
	}
	return filepath.Join(cache, cli.ProgramName, "cluster")
}

// rememberCluster records the folder of a local cluster, so that later commands use that cluster
// when --dir is not given.
func rememberCluster(dir string) {
	if name := lastClusterFile(); name != "" && os.MkdirAll(filepath.Dir(name), 0o755) == nil {
		os.WriteFile(name, []byte(dir), 0o600) // If this fails, later commands need --dir.
	}
}

// newClusterDown returns the command `cluster down`, which stops all nodes and keeps their data.
func newClusterDown(a *app) *cobra.Command {
	return a.server.OnCluster(&cobra.Command{
		Use: "down", Short: "Shut a cluster down cleanly; its data stays", Args: cli.NoArgs,
	}, onLocal(func(ctx context.Context, c control.Cluster, _ []string) error {
		err := c.Send(ctx, supervisor.Request{Down: true})
		switch {
		case errors.Is(err, supervisor.ErrDown):
			a.Hint("the cluster in %s is already down", c.Dir)
			return nil
		case err == nil:
			a.Hint("the cluster in %s is down; its data is kept", c.Dir)
		}
		return err
	}))
}

// warn prints an error that does not end the command.
func (a *app) warn(err error) { a.Hint("%v", err) }
