package labcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"quorumlab/checker/nodetrace"
	"quorumlab/reports"
	"quorumlab/scenarios"
	"quorumlab/scenarios/cluster"
	"quorumlab/scenarios/cluster/foreign"
	"quorumlab/scenarios/cluster/supervisor"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
	"quorumlab/tui/command/internal/cli"
	"quorumlab/tui/command/internal/labcli"
)

// tortureFlags holds the flags of `torture`, the command that injects a scenario's faults into a
// cluster of real processes.
type tortureFlags struct {
	scenarioFlags
	// dir is the folder for the clusters' data and traces. mode selects the faults: "scripted" (the
	// scenario's) or "swarm" (random ones).
	dir, mode string
	duration  time.Duration
	netns     bool
	hostile   bool
	// server names a foreign server's file, and selection changes that.
	server    string
	selection foreign.Selection
}

// foreignHelp is the part of the help of `torture` about other people's servers.
const foreignHelp = "With --server the nodes are any server that a small file describes. They run in namespaces without\n" +
	"a way out, and end when torture does. Only what their clients see is checked. Without a scenario the\n" +
	"file's workload is played under drawn faults: register, lock or api for ZooKeeper's protocol, and one\n" +
	"of Maelstrom's for a client program. The guide is scenarios/cluster/foreign/README.md.\n\n"

// newTorture returns the command `torture`, which plays a scenario on real processes and checks it
// like a simulated run.
func newTorture(l *lab) *cobra.Command {
	var flags tortureFlags
	cmd := &cobra.Command{
		Use:   "torture [SCENARIO|FILE.yaml] --dir DIR",
		Short: "Play a scenario on a real cluster, and check it as `run` does",
		Long: "Torture starts the nodes of a scenario as processes, has its clients send their requests\n" +
			"at the given times, and injects the scenario's faults: kill -9, pauses (SIGSTOP), power failures\n" +
			"(silence until the restart), cut and slow links, links that lose large packets, slow, hung and full disks,\n" +
			"clocks that jump. At the end it checks what happened against the scenario's `expect`, as\n" +
			"`run` does. Faults that real processes cannot have are left out, and reported; so are\n" +
			"expectations that are not checked. With the protocol zookeeper, clients and applications use\n" +
			"ZooKeeper's wire protocol; with any other, clients send raw commands over HTTP.\n\n" +
			"With --mode swarm the seed chooses the faults, as in a sweep, but never exchanges disks or edits\n" +
			"configurations. They come in episodes of a few seconds, and after each the cluster gets time to\n" +
			"recover. A scenario without scripted faults is always played like that. If none is named it plays\n" +
			"`" + cluster.TortureScenario + "`; with --mutant it plays `" + cluster.MutantScenario + "`, or another one that shows the mutant\n" +
			"on real processes.\n\n" +
			"A client sends one request at a time, and skips random ones that are overdue by half the scenario's\n" +
			"deadline. The figures show the completed operations, and the requests that were sent, timed from\n" +
			"their sending. The bounds in `expect` apply to all requests, from when they were due.\n" +
			"A run is inconclusive (enough-work) if too few operations are acknowledged while its\n" +
			"faults last: drawn faults must let through a fifth of those due, or 40 a second, and\n" +
			"scripted ones a fiftieth, unless the scenario bounds availability itself. It is also\n" +
			"inconclusive if a scripted fault or most drawn ones were left out, or if one found no leader while\n" +
			"writes succeeded.\n\n" +
			"A restarted node must find every write whose fsync was acknowledged (fsync-durability), unless a\n" +
			"fault replaced its disk. At the end the nodes that the leader reaches must hold equal data\n" +
			"(copies-equal), as `cluster compare` checks. Each run's summary counts the maintenance jobs that\n" +
			"were really played.\n\n" +
			"With --hostile, one more client sends garbage, false logins, imitations of the log and expensive\n" +
			"requests. It must never get at a protected znode or at another's session (access-control).\n\n" +
			foreignHelp +
			"Each run has a folder below DIR, with report.html, everything that each node did (for `quorumlab\n" +
			"replay`) and what clients saw (for `quorumlab linearize`).\n\n" + cli.ExitCodesHelp,
		Example: "  quorumlab torture --dir /tmp/t --duration 1m\n" +
			"  quorumlab torture zookeeper-torture --dir /tmp/z --duration 10m --hostile\n" +
			"  quorumlab torture zab-partition --dir /tmp/p --run three-nodes\n" +
			"  quorumlab torture --server etcd --setting reads=serializable --dir /tmp/e\n" +
			"  quorumlab torture --dir /tmp/m --mutant zab-ack-before-durable --seed 3",
		Args: cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			return l.torture(cmd.Context(), strings.Join(args, ""), flags)
		},
	}
	f := cmd.Flags()
	f.StringVar(&flags.dir, "dir", "", "an empty or new `folder` for clusters, traces and histories")
	f.StringVar(&flags.mode, "mode", "", "scripted or swarm (default: swarm, if the scenario has one and its timeline has no faults)")
	f.DurationVar(&flags.duration, "duration", 0, "play for this long instead of the scenario's own time")
	f.BoolVar(&flags.netns, "netns", false, "use network namespaces instead of the proxy; needs Linux and ip")
	f.StringVar(&flags.server, "server", "", "test the server in this `file`, or "+strings.Join(foreign.Builtins(), ", ")+", from outside")
	f.StringVar(&flags.selection.Workload, "workload", "", "with --server: the `name` of the workload, in place of the file's")
	f.StringArrayVar(&flags.selection.Settings, "setting", nil, "with --server: change one of the file's settings, as `NAME=VALUE`; may be repeated")
	f.BoolVar(&flags.hostile, "hostile", false, "add a ZooKeeper client that means harm")
	cli.RestrictFlag(cmd, "mode", "mode", func() []string { return []string{string(scenarios.Scripted), string(scenarios.Swarm)} })
	flags.registerWithSeed(l, cmd)
	l.AddRunOutputFlags(cmd)
	return l.WithJSONFlag(cmd)
}

// planTorture returns what the flags ask `torture` to play, and the foreign server if they name one.
func (l *lab) planTorture(nameOrPath string, flags *tortureFlags) (plan *cluster.Plan, server *foreign.Server, err error) {
	err = cmp.Or(cli.RequireFlag(l.Command, "server", "workload", "setting"), cli.RejectTogether(l.Command, "server", ": a server's file may have a setting for that", "mutant"))
	if err == nil && nameOrPath != "" && flags.selection.Workload != "" {
		err = cli.UsageError("leave one out", "a scenario has a workload of its own, so --workload does not apply")
	}
	if err == nil && flags.server != "" {
		server, err = foreign.Open(flags.server, flags.selection)
	}
	if err != nil {
		return nil, nil, err
	}
	var scenario *spec.Scenario
	switch {
	case server == nil:
		scenario, err = l.loadScenario(cmp.Or(nameOrPath, cluster.DefaultScenario(l.Catalog, flags.mutant)), &flags.scenarioFlags)
	case nameOrPath != "":
		scenario, err = l.readScenario(nameOrPath, &flags.scenarioFlags)
	default:
		scenario, err = cluster.WorkloadScenario(l.Runner, server, flags.sets)
	}
	if err != nil {
		return nil, nil, err
	}
	if server != nil {
		l.MarkRequiredExpectations(scenario, flags.sets)
	}
	plan, err = cluster.NewPlan(l.Runner, scenario, cluster.Selection{
		Run: flags.run, Mutant: flags.mutant, Mode: scenarios.Mode(flags.mode), Duration: flags.duration, Seed: flags.seed, Server: server,
	})
	if errors.Is(err, runner.ErrSwarmless) {
		return nil, nil, &cli.ExitError{Code: cli.ExitInconclusive, Err: err}
	} else if err != nil {
		return nil, nil, err
	}
	return plan, server, refuseUnplayedExpectations(scenario.Runs, plan.Scenario.Runs)
}

// isolate makes the command go on in namespaces of its own. If isDone is true, it has done so in another process, or has failed.
// That process reads the named inputs again.
func isolate(ctx context.Context, inputs ...string) (isDone bool, err error) {
	for _, name := range inputs {
		if info, err := os.Stat(name); err == nil && info.Mode()&(os.ModeNamedPipe|os.ModeDevice|os.ModeSocket) != 0 {
			return true, cli.UsageError("write it to a file", "%s must be read twice, so it cannot be a pipe", name)
		}
	}
	if supervisor.IsIsolated() {
		err := supervisor.Settle()
		return err != nil, err
	}
	code, err := supervisor.Isolate(ctx)
	return true, cmp.Or(err, cli.ExitWith(code))
}

// clusterOptions returns the options with which real clusters are played in a folder, into which it installs the program.
func (l *lab) clusterOptions(dir string) (cluster.Options, error) {
	program, err := supervisor.InstallProgram(dir)
	return cluster.Options{
		Dir: dir, Program: program,
		CheckTraces: func(ctx context.Context, dir string, watcher func(*nodetrace.Run, *sim.Step)) (*nodetrace.Report, error) {
			return l.checkNodeTraces(ctx, supervisor.TraceFiles(dir), watcher)
		},
		OnStart: func(run *spec.Run) { l.Hint("%s is played for %v", run.Name, run.Until) },
	}, err
}

// torture plays the named scenario on real processes, writes the history and the report of each run into the run's
// folder, and prints the verdicts.
func (l *lab) torture(ctx context.Context, nameOrPath string, flags tortureFlags) error {
	plan, server, err := l.planTorture(nameOrPath, &flags)
	if err = cmp.Or(err, flags.resolveDir()); err != nil {
		return err
	}
	if server != nil || flags.netns {
		if isDone, err := isolate(ctx, nameOrPath, flags.server); isDone {
			return err
		}
	}
	for _, drawn := range plan.Drawn {
		l.Hint("%s: the seed draws the parameter %s=%s", drawn.Run, drawn.Name, drawn.Value)
	}
	options, err := l.clusterOptions(flags.dir)
	if err != nil {
		return err
	}
	options.Namespaces, options.Hostile = flags.netns, flags.hostile
	report, runErr := plan.Play(ctx, options)
	if len(report.Runs) == 0 {
		return runErr
	}
	for i := range report.Runs {
		result := &report.Runs[i]
		dir := filepath.Join(flags.dir, result.Run.Name)
		if err := cmp.Or(labcli.WriteHistory(filepath.Join(dir, labcli.HistoryFileName), result), l.writeRunReport(ctx, dir, plan.Scenario, result)); err != nil {
			return err
		}
	}
	l.PrintResult(report, func() {
		l.PrintReport(plan.Scenario, report)
		for i := range report.Runs {
			dir := filepath.Join(flags.dir, report.Runs[i].Run.Name)
			if fmt.Fprintln(l.Out, filepath.Join(dir, reports.RunPage)); server == nil {
				fmt.Fprintln(l.Out, cli.CommandLine("replay", dir))
			}
		}
	})
	return cmp.Or(runErr, cli.ExitWith(labcli.ExitCodeOf(report))) // The error belongs to a run after the reported ones.
}

// writeRunReport writes the report on a run of real processes into its folder.
func (l *lab) writeRunReport(ctx context.Context, dir string, scenario *spec.Scenario, result *runner.Result) error {
	run := reports.RealRun{Name: cmp.Or(scenario.Title, scenario.Name), Result: result, Folder: os.DirFS(dir)}
	return run.Write(ctx, l.Lang, func(name string, write func(io.Writer) error) error {
		return cli.CreateFile(filepath.Join(dir, name), write)
	})
}

// resolveDir checks that --dir, the folder for the data of the cluster under test, is empty or new.
// It also makes the path absolute.
func (f *tortureFlags) resolveDir() error {
	if f.dir == "" {
		return cli.UsageError("quorumlab torture --dir /tmp/t", "torture needs --dir DIR")
	}
	if entries, err := os.ReadDir(f.dir); err == nil && len(entries) > 0 {
		return cli.UsageError("use a new one, so that data of another run does not get mixed in", "%s is not empty", f.dir)
	}
	var err error
	f.dir, err = filepath.Abs(f.dir)
	return err
}
