package labcmd

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"quorumlab/scenarios"
	"quorumlab/scenarios/spec"
	"quorumlab/tui/command/internal/cli"
)

// sweepFlags are the flags of `sweep`.
type sweepFlags struct {
	played // its seed apart
	seeds  string
	jobs   int
	shard  string
	keep   string
	mode   string
	// mutants names the mutants to hunt, "" if none.
	mutants string
	// all: anything never reached or tested counts.
	all bool
}

// newSweep makes `sweep`: many seeds, on all cores; failures are shrunk and kept as traces.
func newSweep(l *lab) *cobra.Command {
	var flags sweepFlags
	cmd := &cobra.Command{
		Use:   "sweep SCENARIO|FILE.yaml...",
		Short: "Run scenarios with many seeds; shrink and keep what fails",
		Long: "Sweep runs scenarios with each of many seeds: with their own timeline (scripted), and\n" +
			"with faults chosen by the seed (swarm). With --keep the first failures are shrunk and\n" +
			"their traces kept. With --shard i/n it does the i'th of n parts, for schedulers such as\n" +
			"Slurm arrays or Kubernetes indexed jobs; `sweep merge` joins the --json output.\n\n" +
			"For one seed in four, a swarm of a replicated protocol adds a run that is slow but healthy:\n" +
			"round trips of up to 300 ms and fsyncs of up to 1 s, with the timeouts raised to match. Until\n" +
			"its only crash, no client may be disconnected and no leader deposed (property stability).\n\n" +
			"With --refine each run of Zab is followed step by step in the published specification: a\n" +
			"step that matches none of its actions is a failure, and is shrunk and kept like others.\n\n" +
			"With --mutants it looks for known errors instead, each in its own scenario and within\n" +
			"its own number of seeds, shrinks the run that shows it, and runs the same seeds without\n" +
			"the error, which must all succeed.\n\n" + cli.ExitCodesHelp,
		Example: "  quorumlab sweep zab-partition zab-leader-crash --seeds 1..5000 --keep failures\n" +
			"  quorumlab sweep zab-leader-crash --seeds 1..1000 --mutant zab-ack-before-durable\n" +
			"  quorumlab sweep zab-partition --seeds 1..100000 --shard 3/16 --json > 3.json\n" +
			"  quorumlab sweep zab-reconfigure --refine --seeds 1..500\n" +
			"  quorumlab sweep --node node.wasm --workload lin-kv --faults partition,pause --keep failures\n" +
			"  quorumlab sweep --mutants all",
		Args: func(cmd *cobra.Command, args []string) error {
			if flags.mutants != "" {
				if len(args) > 0 {
					return cli.UsageError("", "--mutants takes no scenario: every mutant has its own")
				}
				return cli.RejectTogether(cmd, "mutants", ": every mutant has its own scenario and seeds", "seeds", "shard", "keep", "mode", "mutant", "set", "refine")
			}
			return flags.foreign.or(cli.MinArgs(1, "a scenario"))(cmd, args)
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			if flags.mutants != "" {
				return l.hunt(cmd.Context(), flags)
			}
			if flags.foreign.node != "" {
				args = []string{""}
			}
			return l.sweep(cmd.Context(), args, flags)
		},
	}
	f := cmd.Flags()
	f.StringVar(&flags.seeds, "seeds", "1..100", "the seeds, as `A..B`, both included, or one")
	cli.CountFlag(cmd, &flags.jobs, "jobs", runtime.GOMAXPROCS(0), 1, jobsMax, "how many seeds to run at a time")
	f.StringVar(&flags.shard, "shard", "1/1", "do only part `i/n` of the seeds, i from 1")
	f.StringVar(&flags.keep, "keep", "", "shrink the first failures and keep their traces in a `folder`")
	f.StringVar(&flags.mode, "mode", string(scenarios.BothModes), "scripted, swarm or both")
	f.BoolVar(&flags.refine, "refine", false, refineHelp)
	f.StringVar(&flags.mutants, "mutants", "", "look for known errors: all, or a comma-separated list of `names`")
	f.BoolVar(&flags.all, "reach-all", false, "exit with 3 if something was never reached or never put to the test")
	flags.foreign.add(cmd, string(spec.FaultPartition))
	flags.add(l, cmd)
	cli.RestrictFlag(cmd, "mode", "mode", scenarios.Modes)
	cmd.AddCommand(newMerge(l))
	return l.WithJSONFlag(cmd)
}

func (l *lab) sweep(ctx context.Context, names []string, flags sweepFlags) error {
	from, to, wrongSeeds := parseSeeds(flags.seeds, seedsMax)
	shard, wrongShard := parseShard(flags.shard)
	if err := cmp.Or(wrongSeeds, wrongShard); err != nil {
		return err
	}
	sweep := scenarios.SweepOptions{From: from, To: to, Shard: shard, Jobs: flags.jobs, Mode: scenarios.Mode(flags.mode), Mutant: flags.mutant, Refine: flags.refine}
	arguments := map[string]string{}
	for _, argument := range names {
		scenario, err := l.scenario(argument, &flags.played)
		if err != nil {
			return err
		}
		played := slices.DeleteFunc(slices.Clone(scenario.Runs), func(r spec.Run) bool { return sweep.Mode == scenarios.Swarm && !r.HasSwarm() })
		if err := refuseUnplayedExpectations(scenario.Runs, played); err != nil {
			return err
		}
		sweep.Scenarios = append(sweep.Scenarios, scenario)
		arguments[scenario.Name] = argument
	}
	if sweep.Mode == scenarios.BothModes && !slices.ContainsFunc(sweep.Scenarios, (*spec.Scenario).HasSwarm) {
		sweep.Mode = scenarios.Scripted // no other has anything to draw
	}
	if flags.foreign.node != "" && !l.Command.Flags().Changed("mode") && sweep.Mode == scenarios.BothModes {
		sweep.Mode = scenarios.Swarm
	}
	if flags.keep != "" && l.native {
		return cli.UsageError("", "--keep needs runs that can be repeated: compile the program to WASI")
	}
	if flags.keep != "" {
		if err := os.MkdirAll(flags.keep, 0o777); err != nil {
			return cli.FileError(flags.keep, err)
		}
	}
	l.Progress.Show("sweep of %s: seeds %s, %d at a time", strings.Join(cli.Map(sweep.Scenarios, func(s *spec.Scenario) string { return s.Name }), ", "), flags.seeds, sweep.Jobs)
	started := time.Now()
	sweep.Progress = func(p scenarios.SweepProgress) { l.Progress.Update("%s", sweepProgress(p, time.Since(started))) }
	report, err := l.Sweep(ctx, sweep)
	if err != nil && (report == nil || ctx.Err() == nil) {
		return err
	}
	var kept map[int]*scenarios.ShrinkResult
	var notKept error
	if flags.keep != "" {
		kept, notKept = l.keep(ctx, report.Failed, flags.keep)
	} else if len(report.Failed) > 0 {
		l.Hint("to shrink the first failures and keep their traces, use --keep FOLDER")
	}
	l.showSweep(report, kept, arguments)
	return cmp.Or(notKept, ctx.Err(), cli.ExitWith(sweepCode(report, flags.all)))
}

// showSweep prints a report, and as its last line the command that shows the first failure
// again. arguments maps a scenario's name to the argument that selected it.
func (l *lab) showSweep(report *scenarios.SweepReport, kept map[int]*scenarios.ShrinkResult, arguments map[string]string) {
	l.PrintResult(report, func() { l.printSweep(report, kept) })
	if len(report.Failed) == 0 {
		return
	}
	f := &report.Failed[max(0, slices.IndexFunc(report.Failed, func(f scenarios.Failure) bool { return f.Trace != "" }))]
	seed, mutant := fmt.Sprint(f.Seed), ""
	argument, named := arguments[f.Scenario]
	if !named { // the shards of a merged sweep tell nothing of their flags but the mutant
		if argument = f.Scenario; f.Mutant != "" {
			mutant = " --mutant " + f.Mutant
		}
	}
	switch {
	case f.Trace != "":
		l.PrintRepeatCommand(cli.CommandLine("replay", f.Trace))
	case f.Mode == scenarios.Scripted && argument != "": // with --node, run would draw its --faults
		l.PrintRepeatCommand(l.again("run", argument, "--seed", seed) + mutant)
	default:
		l.PrintRepeatCommand(l.again("sweep", argument, "--seeds", seed+".."+seed, "--mode", string(f.Mode), "--keep", "failures") + mutant)
	}
}

// sweepCode returns the code to exit with after a sweep; with all, it is
// inconclusive if it has left something out.
func sweepCode(report *scenarios.SweepReport, all bool) int {
	switch {
	case len(report.Failed) > 0:
		return cli.ExitViolated
	case report.Inconclusive() != "", all && len(report.NeverReached)+len(report.NeverTested) > 0:
		return cli.ExitInconclusive
	}
	return cli.ExitOK
}

// parseSeeds reads A..B, or one seed; most bounds their number.
func parseSeeds(text string, most uint64) (from, to uint64, err error) {
	first, last, isRange := strings.Cut(text, "..")
	if !isRange {
		last = first
	}
	from, errFrom := strconv.ParseUint(first, 10, 64)
	to, errTo := strconv.ParseUint(last, 10, 64)
	if errFrom != nil || errTo != nil {
		return 0, 0, cli.UsageError("for example --seeds 1..5000", "--seeds %q: expected A..B, two whole numbers", text)
	}
	if to < from {
		return 0, 0, cli.UsageError("", "--seeds %s: the last seed is before the first", text)
	}
	if to-from >= most {
		return 0, 0, cli.UsageError("", "--seeds %s: expected at most %d seeds", text, most)
	}
	return from, to, nil
}

// Limits of a sweep; a larger number is taken for a typo.
const (
	seedsMax  = uint64(1 << 40)
	jobsMax   = 1 << 10
	shardsMax = 1 << 20
)

// parseShard reads i/n.
func parseShard(text string) (scenarios.Shard, error) {
	index, of, _ := strings.Cut(text, "/")
	i, errIndex := strconv.Atoi(index)
	n, errOf := strconv.Atoi(of)
	if errIndex != nil || errOf != nil || i < 1 || n < i || n > shardsMax {
		return scenarios.Shard{}, cli.UsageError("for example --shard 1/4", "--shard %q: expected i/n with 1 ≤ i ≤ n ≤ %d", text, shardsMax)
	}
	return scenarios.Shard{Index: i, Of: n}, nil
}
