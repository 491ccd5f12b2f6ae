package clustercmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"quorumlab/network/server"
	"quorumlab/network/server/adminapi"
	"quorumlab/network/server/nodeconfig"
	"quorumlab/protocols"
	"quorumlab/scenarios/cluster/supervisor"
	"quorumlab/sim"
	"quorumlab/tui/command/internal/cli"
)

// newCluster makes `cluster` with its verbs: a real cluster on this machine.
func newCluster(l *app) *cobra.Command {
	return cli.Group(&cobra.Command{
		Use:   "cluster",
		Short: "Run a real cluster on this machine, and inject faults",
		Long: "Cluster runs each node as a process of its own, and keeps everything in one folder.\n" +
			"Traffic between nodes goes through a proxy that can hold it up, so partitions need no\n" +
			"special privileges. The nodes stop with `cluster down`, or when their supervisor ends.",
	}, " of cluster",
		newClusterUp(l), newClusterSupervise(l), newClusterStatus(l), newClusterDown(l),
		l.faultVerb(sim.CrashNode, "Kill a node, as kill -9 does", "kill"),
		l.nodeVerb("stop", "Shut a node down cleanly", "", func(ctx context.Context, c located, id protocols.NodeID) error {
			return c.send(ctx, supervisor.Request{Stop: id})
		}),
		l.nodeVerb("restart", "Start a node that was killed or stopped, also with a new disk", restartHelp, restartNode),
		l.faultVerb(sim.PauseNode, "Pause a node, as SIGSTOP does"),
		l.faultVerb(sim.ResumeNode, "Resume a paused node"),
		newClusterPartition(l), newClusterCut(l), newClusterHeal(l),
		withAdminFlag(newClusterMembers(l)), newClusterAdd(l), newClusterRemove(l), withAdminFlag(newClusterLead(l)),
		withAdminFlag(newClusterBackup(l)), withAdminFlag(newClusterRestore(l)), newClusterImport(l), newClusterCompare(l),
	)
}

// clusterFlags are the flags for starting a cluster.
type clusterFlags struct {
	supervisor.Options
	parameters []string
}

func (f *clusterFlags) add(cmd *cobra.Command) {
	dirFlag(cmd, &f.Dir)
	cmd.Flags().IntVar(&f.Nodes, "nodes", 3, "`number` of nodes")
	cmd.Flags().StringVar(&f.Protocol, "protocol", "zookeeper", "the `protocol`: zookeeper serves ZooKeeper's clients, the others of \"list protocols\" HTTP")
	cmd.Flags().StringArrayVar(&f.parameters, "set", nil, "a `parameter=value` of the protocol; may be repeated")
	cmd.Flags().DurationVar(&f.Tick, "tick", nodeconfig.DefaultTick, "the unit of the protocol's timeouts")
	cmd.Flags().BoolVar(&f.Trace, "trace", false, "have each node write its trace to DIR/nN/"+supervisor.TraceFileName)
	cmd.Flags().BoolVar(&f.Direct, "direct", false, "connect the nodes directly: faster, but without partitions")
	cmd.Flags().BoolVar(&f.TLS, "tls", false, "use TLS between the nodes")
}

func dirFlag(cmd *cobra.Command, dir *string) {
	cmd.Flags().StringVar(dir, "dir", "", "the cluster's `folder` (default: that of the last `cluster up`)")
}

// arguments returns the flags as they were given, for the supervisor.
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

// options returns what the supervisor is to run, or what is wrong with the flags.
func (f *clusterFlags) options(l *app) (supervisor.Options, error) {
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
	if f.Tick < nodeconfig.TickLeast || f.Tick > nodeconfig.TickMost {
		return o, cli.UsageError("", "--tick %v: use 1ms to 1m", f.Tick)
	}
	// Report here what a node would refuse, before any node is started.
	config := &nodeconfig.Config{Protocol: o.Protocol, Parameters: o.Parameters}
	protocol, err := l.configuredProtocol(config)
	if err == nil {
		_, err = server.Parameters(protocol, config)
	}
	o.Links = protocol.Links
	if problem, ok := errors.AsType[*nodeconfig.Problem](err); ok {
		return o, cli.UsageError(problem.Hint, "%s", problem.Message)
	}
	return o, err
}

// newClusterSupervise makes the verb that `cluster up` starts.
func newClusterSupervise(l *app) *cobra.Command {
	var flags clusterFlags
	cmd := &cobra.Command{
		Use: "supervise", Short: "Supervise the nodes of a cluster", Hidden: true, Args: cli.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			options, err := flags.options(l)
			if err != nil {
				return err
			}
			options.Log = slog.New(slog.NewTextHandler(l.Err, nil))
			s, err := supervisor.Start(options)
			if err != nil {
				return failure(err)
			}
			defer s.Close()
			return failure(s.Serve(cmd.Context()))
		},
	}
	flags.add(cmd)
	return cmd
}

// located is the cluster that a verb is about.
type located struct {
	dir string
	supervisor.Layout
}

// locate finds the intended cluster: the one in the given folder, or the last one started.
func locate(given string) (located, error) {
	last, _ := os.ReadFile(rememberedFile())
	dir := cmp.Or(given, string(last))
	if dir == "" {
		return located{}, cli.UsageError("quorumlab cluster up --dir /tmp/q starts one", "which cluster? use --dir DIR")
	}
	dir, err := filepath.Abs(dir)
	if err != nil {
		return located{}, err
	}
	layout, err := supervisor.ReadLayout(dir)
	if errors.Is(err, fs.ErrNotExist) && given == "" {
		err = cli.UsageError("quorumlab cluster up --dir /tmp/q starts one", "which cluster? the one last started, in %s, is gone; use --dir DIR", dir)
	} else if errors.Is(err, fs.ErrNotExist) {
		err = cli.UsageError("quorumlab cluster up --dir "+cli.QuoteArgument(dir), "there is no cluster in %s", dir)
	}
	return located{dir, layout}, err
}

// clusterVerb completes a verb about a cluster, which may be down.
func clusterVerb(cmd *cobra.Command, do func(ctx context.Context, c located, args []string) error) *cobra.Command {
	var dir string
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		ctx := adminapi.WithLogin(cmd.Context(), os.Getenv(adminapi.LoginVariable))
		if admins, _ := cmd.Flags().GetStringSlice("admin"); len(admins) > 0 {
			if dir != "" {
				return cli.UsageError(cli.HelpHint(cmd), "use either --admin or --dir")
			}
			return do(ctx, remoteCluster(admins), args)
		}
		c, err := locate(dir)
		if err != nil {
			return err
		}
		return do(ctx, c, args)
	}
	dirFlag(cmd, &dir)
	return cmd
}

// withAdminFlag lets a command work on a cluster that `cluster up` did not start.
func withAdminFlag(cmd *cobra.Command) *cobra.Command {
	cmd.Flags().StringSlice("admin", nil, "the admin `addresses` (host:port,…) of a cluster that \"cluster up\" did not start; the login, NAME:PASSWORD, is taken from "+adminapi.LoginVariable)
	return cmd
}

// remoteCluster returns a cluster of which only some admin addresses are known.
func remoteCluster(admins []string) (c located) {
	for _, admin := range admins {
		c.Nodes = append(c.Nodes, supervisor.NodeLayout{Admin: admin})
	}
	return c
}

// isRemote reports whether the cluster has no folder and no supervisor.
func (c located) isRemote() bool { return c.dir == "" }

// runningVerb completes a verb about a cluster that is up.
func runningVerb(cmd *cobra.Command, do func(ctx context.Context, c located, args []string) error) *cobra.Command {
	return clusterVerb(cmd, func(ctx context.Context, c located, args []string) error {
		if err := c.runs(ctx); err != nil {
			return err
		}
		return do(ctx, c, args)
	})
}

// send gives an order to the cluster's supervisor.
func (c located) send(ctx context.Context, order supervisor.Request) error {
	_, err := supervisor.Send(ctx, c.dir, order)
	return err
}

// runs returns an error if the cluster is down: another one may then have its addresses,
// and must not be mistaken for it.
func (c located) runs(ctx context.Context) error {
	if c.isRemote() {
		return nil
	}
	err := c.send(ctx, supervisor.Request{})
	if errors.Is(err, supervisor.ErrDown) {
		err = &cli.ExitError{Code: cli.ExitInconclusive, Err: fmt.Errorf("%w\n  hint: quorumlab cluster up --dir %s", err, cli.QuoteArgument(c.dir))}
	}
	return err
}

// changingVerb completes a verb that changes a cluster, and then shows the status.
func (l *app) changingVerb(cmd *cobra.Command, do func(ctx context.Context, c located, args []string) error) *cobra.Command {
	return runningVerb(cmd, func(ctx context.Context, c located, args []string) error {
		changing, cancel := context.WithTimeout(ctx, upWithin)
		defer cancel()
		if err := do(changing, c, args); err != nil || c.isRemote() {
			return err
		}
		return l.tellStatus(ctx, c.dir)
	})
}

// rememberedFile is where the folder of the last cluster is noted, "" if nowhere.
func rememberedFile() string {
	cache, err := os.UserCacheDir()
	if err != nil {
		return ""
	}
	return filepath.Join(cache, cli.ProgramName, "cluster")
}

func rememberCluster(dir string) {
	if name := rememberedFile(); name != "" && os.MkdirAll(filepath.Dir(name), 0o755) == nil {
		os.WriteFile(name, []byte(dir), 0o600) // a convenience: without it --dir is needed
	}
}

// newClusterDown makes `cluster down`.
func newClusterDown(l *app) *cobra.Command {
	return clusterVerb(&cobra.Command{
		Use: "down", Short: "Shut a cluster down cleanly; its data stays", Args: cli.NoArgs,
	}, func(ctx context.Context, c located, _ []string) error {
		err := c.send(ctx, supervisor.Request{Down: true})
		switch {
		case errors.Is(err, supervisor.ErrDown):
			l.Hint("the cluster in %s is already down", c.dir)
			return nil
		case err == nil:
			l.Hint("the cluster in %s is down; its data is kept", c.dir)
		}
		return err
	})
}
