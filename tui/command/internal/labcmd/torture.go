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

// tortureFlags are the flags of `torture`.
type tortureFlags struct {
	played
	dir, mode string
	duration  time.Duration
	netns     bool
}

// tortureScenario is what `torture` plays by default.
const tortureScenario = "torture"

// mutantScenario is the default with a mutant: most mutants go wrong when a leader dies
// with writes in flight.
const mutantScenario = "deposed-leaders"

// newTorture makes `torture`: a scenario on real processes, judged as a simulated one.
func newTorture(l *lab) *cobra.Command {
	var flags tortureFlags
	cmd := &cobra.Command{
		Use:   "torture [SCENARIO|FILE.yaml] --dir DIR",
		Short: "Play a scenario on a real cluster, and judge it as `run` does",
		Long: "Torture starts the nodes of a scenario as processes, has its clients send their requests\n" +
			"at the given times, and injects the scenario's faults: kill -9, pauses (SIGSTOP), cut\n" +
			"and slow links, links that lose large packets (not with --netns), slow, hung and full disks,\n" +
			"clocks that jump. At the end it judges what happened against the scenario's `expect`, in the\n" +
			"words of `run`. Faults that real processes cannot have are left out, and reported; so are\n" +
			"expectations that are not checked. With the protocol zookeeper, clients and applications have\n" +
			"sessions of ZooKeeper's own.\n\n" +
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
			"fault replaced its disk. At the end the nodes that the leader reaches must have equal copies\n" +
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
	flags.addOnce(l, cmd)
	return l.WithJSONFlag(cmd)
}

func (l *lab) torture(ctx context.Context, argument string, flags tortureFlags) error {
	if argument == "" && flags.mutant != "" {
		m, _ := l.Catalog.Mutant(flags.mutant) // what is wrong with the name is told below
		argument = cmp.Or(m.TortureScenario, mutantScenario)
	}
	scenario, err := l.scenario(cmp.Or(argument, tortureScenario), &flags.played)
	if err != nil {
		return err
	}
	written := scenario.Runs
	if scenario.Runs, err = l.playable(scenario, &flags); err != nil {
		return err
	}
	if err := refuseUnplayedExpectations(written, scenario.Runs); err != nil {
		return err
	}
	if err := flags.folder(); err != nil {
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
	play := l.realOptions(&flags, program, written).Stage(ctx)
	report, ended := l.Run(ctx, scenario, runner.Options{Seed: flags.seed, NewBackend: func(p runner.BackendConfig) (runner.Backend, error) {
		l.Hint("%s is played for %v", p.Run.Name, p.Run.Until)
		return play(p)
	}})
	if len(report.Runs) == 0 {
		return ended
	}
	report.Mutant = flags.mutant
	report.Unchecked = append(report.Unchecked, l.uncheckedByTorture(written, scenario.Runs, &flags)...)
	for i := range report.Runs {
		result := &report.Runs[i]
		if err := writeHistory(filepath.Join(flags.dir, result.Run.Name, historyName), result); err != nil {
			return err
		}
	}
	l.PrintResult(report, func() {
		l.printReport(scenario, report)
		for i := range report.Runs {
			fmt.Fprintln(l.Out, cli.CommandLine("replay", filepath.Join(flags.dir, report.Runs[i].Run.Name)))
		}
	})
	return cmp.Or(ended, cli.ExitWith(reportCode(report))) // it may have ended in a run after those
}

// realOptions describes the processes that play the runs of a scenario.
func (l *lab) realOptions(flags *tortureFlags, program string, written []spec.Run) cluster.Options {
	return cluster.Options{
		Dir: flags.dir, Program: program, Mutant: flags.mutant, Namespaces: flags.netns,
		CheckTraces: func(ctx context.Context, dir string, watcher func(*recorded.Run, *sim.Step)) (*recorded.Report, error) {
			return l.judgeLives(ctx, clusterTraces(dir), watcher)
		},
		OriginalRuns: written,
	}
}

// playable returns the runs that are to be played, as the flags want them.
func (l *lab) playable(scenario *spec.Scenario, f *tortureFlags) ([]spec.Run, error) {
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
	swarmless := false
	for _, run := range scenario.Runs {
		if f.run != "" && f.run != run.Name || !slices.Contains(playable, run.Protocol) {
			continue
		}
		if f.duration > 0 {
			run = runner.WithDuration(run, f.duration)
		}
		switch drawn := f.mode == string(scenarios.Swarm); {
		case drawn && !run.HasSwarm():
			swarmless = true
			continue
		case drawn || f.mode == "" && run.HasSwarm() && !runner.HasFaults(&run):
			written := run.Parameters
			run = l.SwarmInEpisodes(run, f.seed)
			for _, name := range slices.Sorted(maps.Keys(run.Parameters)) {
				if value := run.Parameters[name]; value != written[name] {
					l.Hint("%s: the seed draws the parameter %s=%s", run.Name, name, value)
				}
			}
		}
		runs = append(runs, run)
	}
	switch {
	case len(runs) > 0:
		return runs, nil
	case swarmless:
		return nil, &cli.ExitError{Code: cli.ExitInconclusive, Err: runner.ErrSwarmless}
	case len(playable) == 0:
		return nil, cli.UsageError("", "the mutant %s belongs to a protocol that cannot be served; there are: %s", f.mutant, strings.Join(l.ServableProtocols(), ", "))
	}
	protocols := slices.Compact(cli.Map(scenario.Runs, func(r spec.Run) string { return r.Protocol }))
	return nil, cli.UsageError("", "the scenario has %s; what can be played is %s", strings.Join(protocols, ", "), strings.Join(playable, ", "))
}

// uncheckedByTorture lists the expectations of the runs that torture leaves out although --run does not.
func (l *lab) uncheckedByTorture(written, played []spec.Run, f *tortureFlags) (unchecked []spec.Unchecked) {
	for _, run := range written {
		if f.run != "" || slices.ContainsFunc(played, func(r spec.Run) bool { return r.Name == run.Name }) {
			continue
		}
		reason := "the run was not played: the mutant belongs to another protocol"
		if !slices.Contains(l.ServableProtocols(), run.Protocol) {
			reason = "the run was not played: its protocol cannot run on real processes"
		} else if f.mode == string(scenarios.Swarm) && !run.HasSwarm() {
			reason = "the run was not played: it has no `swarm`"
		}
		unchecked = append(unchecked, runner.AllUnchecked(run, i18n.Plain(reason))...)
	}
	return unchecked
}

// folder checks the folder for the clusters.
func (f *tortureFlags) folder() error {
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
