package labcmd

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"quorumlab/scenarios/bench"
	"quorumlab/tui/command/internal/cli"
)

// benchReport is the output of `bench sim --json` and `bench explore --json`.
type benchReport struct {
	cli.Machine
	Figures []bench.Measurement `json:"figures"`
}

// newBench returns the command `bench`, whose subcommands measure performance on this machine.
func newBench(l *lab, benchKV *cobra.Command) *cobra.Command {
	var options bench.Options
	measureSimulator := func(ctx context.Context, o bench.Options) ([]bench.Measurement, error) {
		return bench.Simulator(ctx, l.Runner, o)
	}
	sim := l.completeBenchCommand(measureSimulator, &options, &cobra.Command{
		Use:   "sim",
		Short: "Measure the simulator: steps per second, allocations, speed against real time, sweeps on all cores",
		Long: "Bench sim measures how many steps per second one core simulates: for three Zab nodes under\n" +
			"load, with and without a trace, and for three nodes of every other protocol. It also\n" +
			"measures how much faster than real time the five nodes of zab-partition run, including the\n" +
			"checks, and how a sweep scales to two cores (one and two cores take turns, so that other\n" +
			"load on the machine affects both).",
	})
	cli.CountFlag(sim, &options.Steps, "steps", 500_000, 1, 20_000_000, "steps to simulate in each round")
	cli.CountFlag(sim, &options.Seeds, "seeds", 8, 1, 10_000, "seeds to sweep in each round")
	explorer := l.completeBenchCommand(bench.ModelChecker, &options, &cobra.Command{
		Use:   "explore",
		Short: "Measure the model checker: states per second on one core and on two, and bytes per state",
		Long: "Bench explore explores whole reference models from scratch, alternately on one core and on\n" +
			"two. For each it reports how many states it generates per second, how many bytes a\n" +
			"distinct state takes (including what is needed to reconstruct the run that leads to it),\n" +
			"and how much faster two cores are than one. To show what the machine itself allows, it\n" +
			"also runs two explorations that share nothing, one on each core, and reports how much\n" +
			"faster they are together than one alone. Models with few states finish before two workers\n" +
			"can share them.",
	})
	return cli.Group(&cobra.Command{Use: "bench", Short: "Measure the speed of the simulator, the model checker or a real cluster"}, "", sim, explorer, benchKV)
}

// benchFunc takes the measurements of one subcommand of `bench`.
type benchFunc func(context.Context, bench.Options) ([]bench.Measurement, error)

// completeBenchCommand adds the common flags and help to cmd, a subcommand of `bench`, and returns
// cmd. When executed, cmd runs its benchmark by calling the function `measure` with the given
// options, and then prints the measurements.
func (l *lab) completeBenchCommand(measure benchFunc, options *bench.Options, cmd *cobra.Command) *cobra.Command {
	cmd.Long += "\n\nEach figure is the median of its rounds, with the smallest and the largest."
	cmd.Example = "  quorumlab bench " + cmd.Use + " --rounds 11 --json"
	cmd.Args = cli.NoArgs
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		ctx := cmd.Context()
		options.Progress = func(name string, round int) {
			l.Progress.Update(fmt.Sprintf("measuring %s: round %d of %d", name, round, options.Rounds))
		}
		options.OnSingleCore = func() { l.Hint("only one core: the scaling of a sweep is not measured") }
		figures, err := measure(ctx, *options)
		if err != nil && ctx.Err() == nil {
			return cli.InternalError(err)
		}
		report := benchReport{cli.ThisMachine(), figures}
		l.PrintResult(report, func() { report.print(l) })
		return ctx.Err()
	}
	cli.CountFlag(cmd, &options.Rounds, "rounds", 5, 1, 1000, "how often to take each measurement")
	return l.WithJSONFlag(cmd)
}

// print writes the benchmark results as a table.
func (r *benchReport) print(l *lab) {
	fmt.Fprintf(l.Out, "%s, %s, %d cores; median of n (smallest to largest)\n", r.Go, r.System, r.Cores)
	widest := 22
	for _, f := range r.Figures {
		widest = max(widest, len(f.Name))
	}
	for _, f := range r.Figures {
		fmt.Fprintf(l.Out, "  %-*s %12s %-12s n=%d (%s to %s)\n", widest, f.Name, cli.FormatFloat(f.Median), f.Unit, f.N, cli.FormatFloat(f.Min), cli.FormatFloat(f.Max))
		fmt.Fprintf(l.Out, "  %-*s %s\n", widest, "", l.Paint.Faint(f.About))
	}
}
