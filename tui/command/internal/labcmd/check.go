package labcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"math"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"quorumlab/checker/explore"
	"quorumlab/checker/explore/modeldef"
	"quorumlab/checker/explore/nodes"
	"quorumlab/checker/explore/randomwalk"
	"quorumlab/checker/explore/tracefile"
	"quorumlab/checker/verdict"
	"quorumlab/protocols/hint"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
	"quorumlab/tui/command/internal/cli"
)

// checkFlags are the flags of `check`.
type checkFlags struct {
	explore.Options
	walk      randomwalk.Options
	sets      []string
	run       string
	mutant    string
	por       string
	dfs       bool
	memory    string
	trace     string
	scheduler string
	coverage  bool
	details   bool

	checkpoint, resume string
	every              time.Duration
}

// newCheck makes `check`: a model explored exhaustively.
func newCheck(l *lab) *cobra.Command {
	var flags checkFlags
	cmd := &cobra.Command{
		Use:   "check MODEL|SCENARIO|FILE.yaml",
		Short: "Explore every reachable state of a model, or around a scenario, and judge its properties",
		Long: "Check explores a model breadth first: every state that can be reached within the bounds,\n" +
			"each once. It reports how many states were generated (including initial ones and\n" +
			"duplicates), how many are distinct, and how deep they lie (the initial ones at depth 1),\n" +
			"and gives a verdict for each property, with a shortest run that violates or reaches it.\n" +
			"What holds, holds for the printed parameters and no others. `list models` shows what\n" +
			"there is to check.\n\n" +
			"Given a scenario, check plays it as written up to the first fault (--set from=TIME).\n" +
			"From there on, each of its faults may come at any time and at any node, and the first\n" +
			"operations of its clients meet every order of events. The bounds are printed, and --set\n" +
			"changes them, or the scenario. The result is judged against what the scenario expects.\n" +
			"Convergence, lost writes, waits, availability and whatever else needs time are judged\n" +
			"on endings: from each quiet state, the rest of the scenario is simulated and judged as a run.\n" +
			"A violation is told in short, without its messages; --details shows every step.\n\n" +
			"With --mutant all it looks for every mutant, or for those of the named protocols, each\n" +
			"in its own world, and also explores that world without the mutant.\n\n" + cli.ExitCodesHelp,
		Example: "  quorumlab check twophase --set rms=7\n" +
			"  quorumlab check cap-partition --run figure-3-answer\n" +
			"  quorumlab check register-paxos --set clients=3 --workers 2 --json\n" +
			"  quorumlab check paxoscommit-spec --symmetry --coverage\n" +
			"  quorumlab check --mutant all paxos zab",
		Args:              flags.together,
		ValidArgsFunction: cli.CompleteFrom(func() []string { return append(l.checkedNames(), l.BuiltinNames()...) }),
		RunE: func(cmd *cobra.Command, args []string) error {
			if flags.mutant == zooAll {
				return l.zoo(cmd.Context(), args, flags)
			}
			return l.check(cmd.Context(), args[0], flags)
		},
	}
	f := cmd.Flags()
	f.StringArrayVar(&flags.sets, "set", nil, "set a `parameter=value` of the model, or a path=value of the scenario")
	f.StringVar(&flags.run, "run", "", "explore this `run` of the scenario instead of the first")
	f.StringVar(&flags.mutant, "mutant", "", "wrap all nodes in a `mutant`, and explore a world that shows it; all: each in turn")
	f.BoolVar(&flags.Symmetry, "symmetry", false, "treat states that differ only by swapping equivalent parts as one (symmetry reduction)")
	f.StringVar(&flags.por, "por", "", "skip orders of steps that make no difference (partial-order reduction), by persistent sets, sleep sets or, without a `way`, both; the runs shown may not be the shortest")
	f.Lookup("por").NoOptDefVal = porBoth
	f.BoolVar(&flags.StopAtViolation, "stop", false, "stop after the level, or the walk, that has the first violation")
	f.BoolVar(&flags.dfs, "dfs", false, "search depth first: needs less memory, but only one worker, and the runs shown are not the shortest")
	f.BoolVar(&flags.WideFingerprints, "wide", false, "use fingerprints of 128 bits instead of 64")
	f.BoolVar(&flags.Audit, "audit", false, "keep whole states and prove that no two share a fingerprint (for small models)")
	cli.CountFlag(cmd, &flags.Workers, "workers", runtime.GOMAXPROCS(0), 1, jobsMax, "number of cores to use")
	f.Uint64Var(&flags.MaxStates, "max-states", 0, "maximum number of distinct states; 0: unlimited")
	cli.CountFlag(cmd, &flags.MaxDepth, "max-depth", 0, 0, math.MaxInt, "maximum depth; 0: unlimited")
	f.StringVar(&flags.memory, "memory", "", "maximum memory, a `size` such as 512MB or 4GB; without it, most of what is free")
	f.Uint64Var(&flags.Seed, "seed", 0, "selects the fingerprint function")
	f.BoolVar(&flags.details, "details", false, "around a scenario, too, list every property, and every step of a violation with what it changes")
	f.BoolVar(&flags.coverage, "coverage", false, "report how often each kind of step was taken, and which never")
	f.StringVar(&flags.scheduler, "walk", "", "take random walks instead, with a `scheduler`: "+strings.Join(randomwalk.Schedulers(), ", "))
	cli.CountFlag(cmd, &flags.walk.Walks, "walks", 1000, 1, math.MaxInt, "number of walks")
	cli.CountFlag(cmd, &flags.walk.MaxSteps, "walk-steps", 200, 1, math.MaxInt, "maximum number of steps in a walk")
	cli.CountFlag(cmd, &flags.walk.Depth, "walk-depth", 3, 1, math.MaxInt, "depth of the bugs that pct looks for, or number of delays for delay")
	f.StringVar(&flags.trace, "trace", "", "write the first run that violates a property to a `file`, for replay")
	f.StringVar(&flags.checkpoint, "checkpoint", "", "save the search to a `file` regularly, and when it stops at a bound or is interrupted")
	f.DurationVar(&flags.every, "every", time.Minute, "how often --checkpoint saves it")
	f.StringVar(&flags.resume, "continue", "", "continue a search that --checkpoint saved in a `file`")
	cli.RestrictFlag(cmd, "por", "way", porWays)
	cli.CompleteFlag(cmd, "mutant", l.mutantNames)
	cli.RestrictFlag(cmd, "walk", "scheduler", randomwalk.Schedulers)
	return l.WithJSONFlag(cmd)
}

// checking is a check at work.
type checking struct {
	lab    *lab
	name   string
	run    *spec.Run // nil: it is no scenario that is explored around
	model  explore.Model
	values modeldef.Values
	flags  checkFlags
}

func (l *lab) check(ctx context.Context, name string, flags checkFlags) error {
	c := &checking{lab: l, flags: flags}
	if err := c.prepare(name); err != nil {
		return err
	}
	options := c.flags.Options
	if flags.checkpoint != "" || flags.resume != "" {
		options.Checkpoint = c.checkpointing()
	}
	started := time.Now()
	options.Progress = func(p explore.Progress) {
		l.Progress.Update("%s", exploreProgress(p, time.Since(started)))
	}
	flags.walk.Progress = func(walks int, steps uint64) {
		l.Progress.Update("%s walks, %s steps", cli.GroupDigits(uint64(walks)), cli.GroupDigits(steps))
	}
	var result *explore.Result
	var err error
	switch {
	case flags.scheduler != "":
		flags.walk.Scheduler, flags.walk.Seed = randomwalk.Scheduler(flags.scheduler), flags.Seed
		flags.walk.StopAtViolation, flags.walk.MaxMemory = flags.StopAtViolation, options.MaxMemory
		result, err = randomwalk.Run(ctx, c.model, flags.walk)
	case flags.dfs:
		c.flags.Workers = 1
		result, err = explore.RunDepthFirst(ctx, c.model, options)
	case flags.resume != "":
		result, err = cli.ReadFile(flags.resume, func(r io.Reader) (*explore.Result, error) { return explore.Resume(ctx, c.model, options, r) })
	default:
		result, err = explore.Run(ctx, c.model, options)
	}
	switch {
	case errors.Is(err, explore.ErrNotReducible):
		return cli.UsageError("what has steps has it", "--por: %s has no steps to put in order", name)
	case errors.Is(err, explore.ErrNotSymmetric):
		return cli.UsageError("possible for tcommit, twophase, paxos-spec, paxoscommit-spec and zab-spec", "--symmetry: %s has no equivalent parts to swap", name)
	case err != nil:
		return cli.UsageError("", "%s: %v", name, err)
	}
	if err := runner.ReplayFindings(c.model, result); err != nil {
		return cli.InternalError(err)
	}
	c.warnUnset(l)
	// Write the trace first: the reader of our output may exit, which ends this process.
	kept, err := c.keep(l, result)
	report := c.report(result)
	l.PrintResult(report, func() { c.print(l, result, report) })
	if kept && err == nil {
		l.PrintRepeatCommand(cli.CommandLine("replay", flags.trace))
	}
	if result.Bound == explore.Interrupted {
		return cmp.Or(err, ctx.Err())
	}
	return cmp.Or(err, cli.ExitWith(c.code(result)))
}

// prepare completes the options, and makes the model.
func (c *checking) prepare(name string) error {
	f := &c.flags
	f.PartialOrder, f.NoSleepSets, f.NoPersistentSets = f.por != "", f.por == porPersistent, f.por == porSleep
	set, err := parameters(f.sets)
	if err := cmp.Or(err, f.limitMemory(), cli.CheckWritable(f.trace), cli.CheckWritable(f.checkpoint)); err != nil {
		return err
	}
	entry, err := c.subject(name, set)
	if err == nil {
		c.name = entry.Name
		c.model, c.values, err = entry.Build(set)
	}
	return wrongModel("--set ", err)
}

// warnUnset warns that no timer has the name given for the timers allowed to fire.
func (c *checking) warnUnset(l *lab) {
	for only := range strings.SplitSeq(c.values["fires"], ",") {
		if w, ok := c.model.(*nodes.Model); ok && only != "" && !slices.Contains(w.TimerNames(), only) {
			l.Hint("fires=%s: no timer with that name was set; %s", only, hint.For(only, w.TimerNames()))
		}
	}
}

// code returns the code to exit with.
func (c *checking) code(r *explore.Result) int {
	if c.run != nil {
		code := reportCode(&runner.Report{Verdicts: c.judge(r)})
		if code == cli.ExitOK && runner.UnexploredFaults(c.run, c.values["from"]) != nil {
			return cli.ExitInconclusive
		}
		return code
	}
	switch {
	case r.HasFailure():
		return cli.ExitViolated
	case !r.IsComplete():
		return cli.ExitInconclusive
	}
	return cli.ExitOK
}

// exploreProgress is the progress line of a search. It fits on a terminal of 80 columns.
func exploreProgress(p explore.Progress, elapsed time.Duration) string {
	rate := uint64(float64(p.Generated) / max(elapsed.Seconds(), 1e-3))
	return fmt.Sprintf("%s states, %s distinct, depth %d, %s to expand, %s/s, %sB, %s",
		short(p.Generated), short(p.Distinct), p.Depth, short(p.Frontier), short(rate), short(p.Bytes), elapsed.Round(time.Second))
}

// short shows a number by its first two or three digits, as 1.2M.
func short(n uint64) string {
	x := float64(n)
	for _, unit := range []string{"", "k", "M", "G"} {
		switch {
		case x < 9.95 && unit != "":
			return fmt.Sprintf("%.1f%s", x, unit)
		case x < 999.5:
			return fmt.Sprintf("%.0f%s", x, unit)
		}
		x /= 1000
	}
	return fmt.Sprintf("%.0fT", x)
}

// keep writes the first run that breaks a property into a file, if one is wanted.
func (c *checking) keep(l *lab, r *explore.Result) (kept bool, err error) {
	if c.flags.trace == "" {
		return false, nil
	}
	for _, f := range r.Findings {
		if f.Verdict != verdict.Violated {
			continue
		}
		t := tracefile.New(c.name, c.model, c.values, c.flags.mutant, f.Property.Name, f.Path)
		return true, cli.CreateFile(c.flags.trace, t.Write)
	}
	l.Hint("nothing is violated, so no trace is written")
	return false, nil
}

// settings formats the values of parameters. Empty ones are left out.
func settings(values map[string]string) string {
	var set []string
	for _, name := range slices.Sorted(maps.Keys(values)) {
		if values[name] != "" && name != "scenario" { // whose name is there
			set = append(set, name+"="+values[name])
		}
	}
	return strings.Join(set, ", ")
}

// checkpointing says how the search is saved.
func (c *checking) checkpointing() *explore.CheckpointOptions {
	last := time.Now()
	subject := c.name + ": " + settings(c.values) + c.values["scenario"]
	if c.flags.mutant != "" {
		subject += "; mutant " + c.flags.mutant
	}
	return &explore.CheckpointOptions{
		Subject: subject,
		IsDue: func() bool {
			due := c.flags.checkpoint != "" && time.Since(last) >= c.flags.every
			if due {
				last = time.Now()
			}
			return due
		},
		Write: func(write func(io.Writer) error) error {
			if c.flags.checkpoint == "" {
				return nil
			}
			return cli.ReplaceFile(c.flags.checkpoint, write)
		},
	}
}
