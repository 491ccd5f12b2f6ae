package labcmd

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"quorumlab/checker/recorded"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios"
	"quorumlab/scenarios/cluster"
	"quorumlab/scenarios/cluster/supervisor"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
	"quorumlab/tui/command/internal/cli"
)

// tortureFlags holds the flags of `torture`, the command that injects a scenario's faults into a
// cluster of real processes.
type tortureFlags struct {
	scenarioFlags
	dir, mode string
	duration  time.Duration
	netns     bool
}

// tortureScenario names the default scenario of `torture`, the command that injects faults into a
// cluster of real processes.
const tortureScenario = "torture"

// mutantScenario names the default scenario for testing a deliberate bug (mutant) on real
// processes, if the bug's definition names none. Most of these bugs show when a leader dies with
// writes in flight.
const mutantScenario = "deposed-leaders"

// newTorture returns the command `torture`, which plays a scenario on real processes and checks it
// like a simulated run.
func newTorture(l *lab) *cobra.Command {
	var flags tortureFlags
	cmd := &cobra.Command{
		Use:   "torture [SCENARIO|FILE.yaml] --dir DIR",
		Short: "Play a scenario on a real cluster, and check it as `run` does",
		Long: "Torture starts the nodes of a scenario as processes, has its clients send their requests\n" +
			"at the given times, and injects the scenario's faults: kill -9, pauses (SIGSTOP), cut\n" +
			"and slow links, links that lose large packets (not with --netns), slow, hung and full disks,\n" +
			"clocks that jump. At the end it checks what happened against the scenario's `expect`, as\n" +
			"`run` does. Faults that real processes cannot have are left out, and reported; so are\n" +
			"expectations that are not checked. With the protocol zookeeper, clients and applications use\n" +
			"ZooKeeper's wire protocol; with any other, clients send raw commands over HTTP.\n\n" +
			"With --mode swarm the seed chooses the faults, as in a sweep, but never exchanges disks or edits\n" +
			"configurations. They come in episodes of a few seconds, and after each the cluster gets time to\n" +
			"recover. A scenario without scripted faults is always played like that. If none is named it plays\n" +
			"`" + tortureScenario + "`; with --mutant it plays `" + mutantScenario + "`, or another one that shows the mutant\n" +
			"on real processes.\n\n" +
			"Clients skip random requests that are overdue by half the scenario's deadline; these count as\n" +
			"unanswered. A run is inconclusive (enough-work) if too few operations are acknowledged while its\n" +
			"faults last: drawn faults must let through a fifth of those due, or 40 a second, and\n" +
			"scripted ones a fiftieth, unless the scenario bounds availability itself.\n\n" +
			"A restarted node must find every write whose fsync was acknowledged (fsync-durability), unless a\n" +
			"fault replaced its disk. At the end the nodes that the leader reaches must hold equal data\n" +
			"(copies-equal), as `cluster compare` checks. Each run's summary counts the maintenance jobs that\n" +
			"were really played.\n\n" +
			"Each run has a folder below DIR, with everything that each node did (for `quorumlab\n" +
			"replay`) and what clients saw (for `quorumlab linearize`).\n\n" + cli.ExitCodesHelp,
		Example: "  quorumlab torture --dir /tmp/t --duration 1m\n" +
			"  quorumlab torture zookeeper-torture --dir /tmp/z --duration 10m\n" +
			"  quorumlab torture zab-partition --dir /tmp/p --run three-nodes\n" +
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
	f.BoolVar(&flags.netns, "netns", false, "use network namespaces instead of the proxy; needs root and ip")
	cli.RestrictFlag(cmd, "mode", "mode", func() []string { return []string{string(scenarios.Scripted), string(scenarios.Swarm)} })
	flags.registerWithSeed(l, cmd)
	l.addRunOutputFlags(cmd)
	return l.WithJSONFlag(cmd)
}

// torture plays the named scenario on real processes, writes the history of each run into the run's
// folder, and prints the report.
func (l *lab) torture(ctx context.Context, nameOrPath string, flags tortureFlags) error {
	if nameOrPath == "" && flags.mutant != "" {
		m, _ := l.Catalog.Mutant(flags.mutant) // An unknown name is reported by selectTortureRuns.
		nameOrPath = cmp.Or(m.TortureScenario, mutantScenario)
	}
	scenario, err := l.loadScenario(cmp.Or(nameOrPath, tortureScenario), &flags.scenarioFlags)
	if err != nil {
		return err
	}
	originalRuns := scenario.Runs
	if scenario.Runs, err = l.selectTortureRuns(scenario, &flags); err != nil {
		return err
	}
	if err := refuseUnplayedExpectations(originalRuns, scenario.Runs); err != nil {
		return err
	}
	if err := flags.resolveDir(); err != nil {
		return err
	}
	program, err := supervisor.InstallProgram(flags.dir)
	if err != nil {
		return err
	}
	if err := supervisor.CheckNamespaces(); flags.netns && err != nil {
		flags.netns = false
		l.Hint("--netns is ignored: %v; a proxy is used", err)
	}
	newBackend := l.backendOptions(&flags, program, originalRuns).BackendFactory(ctx)
	report, runErr := l.Run(ctx, scenario, runner.Options{Seed: flags.seed, NewBackend: func(p runner.BackendConfig) (runner.Backend, error) {
		l.Hint("%s is played for %v", p.Run.Name, p.Run.Until)
		return newBackend(p)
	}})
	if len(report.Runs) == 0 {
		return runErr
	}
	report.Mutant = flags.mutant
	report.Unchecked = append(report.Unchecked, l.uncheckedByTorture(originalRuns, scenario.Runs, &flags)...)
	for i := range report.Runs {
		result := &report.Runs[i]
		if err := writeHistory(filepath.Join(flags.dir, result.Run.Name, historyFileName), result); err != nil {
			return err
		}
	}
	l.PrintResult(report, func() {
		l.printReport(scenario, report)
		for i := range report.Runs {
			fmt.Fprintln(l.Out, cli.CommandLine("replay", filepath.Join(flags.dir, report.Runs[i].Run.Name)))
		}
	})
	return cmp.Or(runErr, cli.ExitWith(exitCodeOf(report))) // The error belongs to a run after the reported ones.
}

// backendOptions converts the flags of `torture`, the fault-injection command, into the options for
// running a scenario on real processes. program is the path of the executable that runs the nodes.
// originalRuns holds the scenario's runs as they were before the flags changed them.
func (l *lab) backendOptions(flags *tortureFlags, program string, originalRuns []spec.Run) cluster.Options {
	return cluster.Options{
		Dir: flags.dir, Program: program, Mutant: flags.mutant, Namespaces: flags.netns,
		CheckTraces: func(ctx context.Context, dir string, watcher func(*recorded.Run, *sim.Step)) (*recorded.Report, error) {
			return l.checkNodeTraces(ctx, clusterTraces(dir), watcher)
		},
		OriginalRuns: originalRuns,
	}
}

// selectTortureRuns returns the runs of a scenario that can be played on real processes and that
// the flags select, with the duration and the random faults that the flags ask for.
func (l *lab) selectTortureRuns(scenario *spec.Scenario, f *tortureFlags) ([]spec.Run, error) {
	if _, err := runIndex(scenario, f.run); err != nil {
		return nil, err
	}
	playable := l.ServableProtocols()
	if f.mutant != "" {
		mutant, err := l.Catalog.Mutant(f.mutant)
		if err != nil {
			return nil, cli.UsageError("", "%v", err)
		}
		if mutant.Protocol != "" {
			playable = slices.DeleteFunc(playable, func(name string) bool { return name != mutant.Protocol })
		}
	}
	var runs []spec.Run
	lacksSwarm := false
	for _, run := range scenario.Runs {
		if f.run != "" && f.run != run.Name || !slices.Contains(playable, run.Protocol) {
			continue
		}
		if f.duration > 0 {
			run = runner.WithDuration(run, f.duration)
		}
		switch wantsSwarm := f.mode == string(scenarios.Swarm); {
		case wantsSwarm && !run.HasSwarm():
			lacksSwarm = true
			continue
		case wantsSwarm || f.mode == "" && run.HasSwarm() && !runner.HasFaults(&run):
			original := run.Parameters
			run = l.SwarmInEpisodes(run, f.seed)
			for _, name := range slices.Sorted(maps.Keys(run.Parameters)) {
				if value := run.Parameters[name]; value != original[name] {
					l.Hint("%s: the seed draws the parameter %s=%s", run.Name, name, value)
				}
			}
		}
		runs = append(runs, run)
	}
	switch {
	case len(runs) > 0:
		return runs, nil
	case lacksSwarm:
		return nil, &cli.ExitError{Code: cli.ExitInconclusive, Err: runner.ErrSwarmless}
	case len(playable) == 0:
		return nil, cli.UsageError("", "the mutant %s belongs to a protocol that cannot be served; there are: %s", f.mutant, strings.Join(l.ServableProtocols(), ", "))
	}
	protocols := slices.Compact(cli.Map(scenario.Runs, func(r spec.Run) string { return r.Protocol }))
	return nil, cli.UsageError("", "the scenario uses %s, but only %s can be played", strings.Join(protocols, ", "), strings.Join(playable, ", "))
}

// uncheckedByTorture returns the expected results of those runs of a scenario that were not
// executed on real processes, each with the reason. It returns none if the user selected a single
// run with --run.
func (l *lab) uncheckedByTorture(originalRuns, played []spec.Run, f *tortureFlags) (unchecked []spec.Unchecked) {
	for _, run := range originalRuns {
		if f.run != "" || slices.ContainsFunc(played, func(r spec.Run) bool { return r.Name == run.Name }) {
			continue
		}
		reason := i18n.New("cluster.unchecked.other-protocol")
		if !slices.Contains(l.ServableProtocols(), run.Protocol) {
			reason = i18n.New("cluster.unchecked.lab-only")
		} else if f.mode == string(scenarios.Swarm) && !run.HasSwarm() {
			reason = i18n.New("cluster.unchecked.no-swarm")
		}
		unchecked = append(unchecked, runner.AllUnchecked(run, reason)...)
	}
	return unchecked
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
