package labcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"runtime"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"quorumlab/checker/explore"
	"quorumlab/checker/explore/nodes"
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/support/hint"
	"quorumlab/scenarios"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
	"quorumlab/tui/command/internal/cli"
	"quorumlab/tui/command/internal/labcli"
)

// checkFlags holds the flags of `check`, the command that runs the model checker.
type checkFlags struct {
	explore.Options
	walk explore.WalkOptions
	// hasWalks is true if --walks was given.
	hasWalks bool
	// sets holds the arguments of --set, each of which overrides a setting of the model or the
	// scenario.
	sets []string
	run  string
	deep bool // Whether a protocol's larger models follow its small ones.
	// mutant names a known bug to plant in the protocol.
	mutant    string
	memory    string
	trace     string
	scheduler string // The scheduler of random walks, or "" for an exhaustive search.
	// coverage is true if the output says how often each kind of step was taken.
	coverage bool

	checkpoint string        // The file to save the search in.
	resume     string        // The file of a saved search to continue.
	every      time.Duration // The time between two checkpoints.
}

// checkHelp is the description that `help check` prints.
const checkHelp = "Check explores every state of a model that is reachable within its bounds, breadth first. It\n" +
	"gives a verdict for each property, with a shortest counterexample for a violation. A property\n" +
	"that holds is only known to hold within the printed bounds, so check also names the kinds of\n" +
	"event that never occurred. `list models` shows the models.\n\n" +
	"Given a protocol, check explores several small models that differ in kind, such as one with\n" +
	"crashes and one with membership changes, and stops at the first that has a violation or,\n" +
	"without --deep, reaches a limit. --run selects one of them.\n" +
	"Without --run, the flags --set, --mutant, --walk, --coverage, --checkpoint\n" +
	"and --continue apply to one larger model that combines several kinds of fault. --mutant alone\n" +
	"searches where that bug is known to show; with --run it searches exactly that model. A model exists\n" +
	"for certain situations, such as a second leader, and is undecided if one of them never occurs.\n" +
	"--deep adds larger models. Most models also check each step of a node against the protocol's step\n" +
	"rules (rules=on); the output names those that do not.\n" +
	"If a protocol declares no bounds, check raises them step by step, and lists those that it has searched.\n\n" +
	"Given a scenario, check simulates it up to the first fault (or to --set from=TIME). From that\n" +
	"state it tries the scenario's faults at any time and at any node, and the clients' first\n" +
	"operations in every order. --set changes the bounds or the scenario. The verdicts are compared\n" +
	"with the scenario's expectations. States have no time, so properties such as convergence and\n" +
	"availability are checked by simulating the rest of the scenario from each quiescent state.\n" +
	"A counterexample is summarized; --verbose shows every step.\n\n" +
	"The search expands up to 3,072 states at a time, and tests --max-states only between these\n" +
	"batches, so that its result is the same for any number of workers. It therefore exceeds the limit\n" +
	"by the new successors of at most one batch, usually some thousand states.\n" +
	"A search that reaches --max-states or --memory without a violation goes on with random walks, unless\n" +
	"--walks is 0. If they find none either, the result is undecided.\n\n" +
	"With --mutant all it checks that each known bug is found, or each bug of the named protocols.\n" +
	"The last column names the model of the default check that was searched. A bug without one has bounds\n" +
	"that were made for it. As a control, the search is repeated without the bug.\n\n" + cli.ExitCodesHelp

// newCheck returns the command `check`, which runs the model checker.
func newCheck(l *lab) *cobra.Command {
	var flags checkFlags
	cmd := &cobra.Command{
		Use:   "check MODEL|SCENARIO|FILE.yaml",
		Short: "Model-check a protocol, a specification or a scenario",
		Long:  checkHelp,
		Example: "  quorumlab check raft\n" +
			"  quorumlab check raft --run membership --set crashes=1\n" +
			"  quorumlab check zab --deep --memory 8GB\n" +
			"  quorumlab check twophase --set rms=7\n" +
			"  quorumlab check cap-partition --run stale-answer\n" +
			"  quorumlab check register-paxos --set clients=3 --workers 2 --json\n" +
			"  quorumlab check paxoscommit-spec --symmetry --coverage\n" +
			"  quorumlab check --mutant all paxos zab",
		Args:              flags.validateArgs,
		ValidArgsFunction: cli.CompleteFrom(func() []string { return append(l.modelNames(), l.BuiltinNames()...) }),
		RunE: func(cmd *cobra.Command, args []string) error {
			if flags.hasWalks = cmd.Flags().Changed("walks"); flags.mutant == allMutants {
				return l.checkMutants(cmd.Context(), args, flags)
			}
			return l.check(cmd.Context(), args[0], flags)
		},
	}
	f, walks := cmd.Flags(), scenarios.DefaultWalks()
	f.StringArrayVar(&flags.sets, "set", nil, "set a `parameter=value` of the model, or a path=value of the scenario")
	f.StringVar(&flags.run, "run", "", "check the scenario's run, or the protocol's small model, with this `name`")
	f.BoolVar(&flags.deep, "deep", false, "after a protocol's small models, check its larger ones, which may take many minutes and gigabytes")
	f.StringVar(&flags.mutant, "mutant", "", "plant the known bug with this `name`, and without --run use bounds that reveal it; all: each in turn")
	f.BoolVar(&flags.Symmetry, "symmetry", false, "treat states that differ only by swapping equivalent parts as one (symmetry reduction)")
	f.BoolVar(&flags.StopAtViolation, "stop", false, "stop after the level, or the walk, that has the first violation")
	cli.CountFlag(cmd, &flags.Workers, "workers", runtime.GOMAXPROCS(0), 1, maxJobs, "number of cores to use")
	f.Uint64Var(&flags.MaxStates, "max-states", 0, "stop at about this many states: it may be exceeded by the successors of 3,072 states (see above); 0: unlimited")
	cli.CountFlag(cmd, &flags.MaxDepth, "max-depth", 0, 0, math.MaxInt, "maximum depth; 0: unlimited")
	f.StringVar(&flags.memory, "memory", "", "maximum resident memory of the process, a `size` such as 512MB or 4GB; without it, what is free")
	f.Uint64Var(&flags.Seed, "seed", 0, "selects the fingerprint function, and the random walks")
	l.AddVerboseFlag(cmd, "the search's speed and memory, all settings and, for a scenario, every property and every step")
	l.AddLanguageFlag(cmd)
	f.BoolVar(&flags.coverage, "coverage", false, "report how often each kind of step was taken")
	f.StringVar(&flags.scheduler, "walk", "", "take random walks instead, with a `scheduler`: "+strings.Join(explore.Schedulers(), ", "))
	cli.CountFlag(cmd, &flags.walk.Walks, "walks", walks.Walks, 0, math.MaxInt, "number of walks, with --walk or after a search that reaches its limit on states or memory")
	cli.CountFlag(cmd, &flags.walk.MaxSteps, "walk-steps", walks.MaxSteps, 1, math.MaxInt, "maximum number of steps in a walk")
	cli.CountFlag(cmd, &flags.walk.Depth, "walk-depth", walks.Depth, 1, math.MaxInt, "depth of the bugs that pct looks for, or number of delays for delay")
	f.StringVar(&flags.trace, "trace", "", "write the first counterexample to a `file`, for replay and step")
	f.StringVar(&flags.checkpoint, "checkpoint", "", "save the search to a `file` regularly, and when it stops at a limit or is interrupted")
	f.DurationVar(&flags.every, "every", time.Minute, "the time between two saves of --checkpoint")
	f.StringVar(&flags.resume, "continue", "", "continue a search that --checkpoint saved in a `file`")
	cli.CompleteFlag(cmd, "mutant", l.mutantNames)
	cli.RestrictFlag(cmd, "walk", "scheduler", explore.Schedulers)
	return l.WithJSONFlag(cmd)
}

// check runs the model checker on the named model or scenario and prints the result. It is the body
// of the command `check`.
func (l *lab) check(ctx context.Context, name string, flags checkFlags) error {
	options, err := flags.options()
	if err != nil {
		return err
	}
	models, err := l.selectModels(name, flags.deep)
	if err != nil {
		return err
	}
	var scenario *spec.Scenario
	var model *explore.Definition
	if !l.isModelName(name) {
		scenario, err = l.loadCheckedScenario(name, &flags, options.Settings)
	} else if model, err = l.findModel(name, flags.mutant); err == nil && flags.run != "" {
		model, err = l.selectModel(name, &options)
	}
	if err != nil {
		return err
	}
	var started time.Time
	options.Search.Progress = func(p explore.Progress) { l.UpdateProgress(labcli.ExploreProgress(p, time.Since(started))) }
	options.Walk.Progress = func(walks int, steps uint64) {
		l.UpdateProgress(i18n.List(labcli.Count("command.count.walks", walks), labcli.Count("command.count.steps", steps)))
	}
	if len(models) > 0 && !flags.describesOneSearch() {
		return l.checkSmallModels(ctx, scenarios.Series{Definition: model, Models: models, ExpectsLimits: flags.deep}, options, flags)
	}
	if flags.resume != "" {
		file, err := cli.OpenFile(flags.resume)
		if err != nil {
			return cli.UsageError("", "%s: %v", name, err)
		}
		defer file.Close()
		options.Resume = file
	}
	started = time.Now()
	var result *scenarios.CheckResult
	if scenario != nil {
		result, err = l.Check(ctx, scenario, options)
	} else if l.declaresNoBounds(name) && !flags.describesOneSearch() {
		if !flags.hasWalks {
			options.Walk.Walks = scenarios.GrowingWalks(options.Search.MaxStates).Walks
		}
		result, err = l.CheckGrowing(ctx, model, options)
	} else {
		result, err = l.CheckModel(ctx, model, options)
	}
	if result == nil {
		return explainCheckError(name, flags.resume, err)
	}
	// With a result, err can only be an interrupt.
	return cmp.Or(l.showCheck(result, flags), err, cli.ExitWith(cli.WorstExitCode([]verdict.Status{result.Status()})))
}

// declaresNoBounds reports whether name is that of a protocol which leaves the bounds of its search to the lab.
func (l *lab) declaresNoBounds(name string) bool {
	protocol, err := l.Catalog.Lookup(name)
	return err == nil && protocol.Lab.CheckBounds == nil
}

// checkSmallModels searches a protocol's small models, and prints a line for each that holds and the full report of any other.
func (l *lab) checkSmallModels(ctx context.Context, series scenarios.Series, options scenarios.CheckOptions, flags checkFlags) error {
	var report smallModelsReport
	var current int
	var started time.Time
	models := series.Models
	options.Search.Progress = func(p explore.Progress) {
		l.UpdateProgress(i18n.New("command.progress.model", "Name", models[current].Name, "Index", current+1, "Total", len(models), "Progress", labcli.ExploreProgress(p, time.Since(started))))
	}
	series.OnStart = func(index int) { current, started = index, time.Now() }
	series.OnResult = func(index int, result *scenarios.CheckResult) {
		model, printer := report.add(models[index].Name, result, flags), &checkPrinter{lab: l, result: result, flags: flags}
		if l.JSON {
			return
		}
		if l.Progress.Clear(); result.Status() == verdict.Holds {
			printer.printSmallModel(model, index == 0)
		} else {
			printer.printWithName(model)
			fmt.Fprintln(l.Out)
		}
	}
	result, at, err := l.CheckSeries(ctx, series, options)
	switch {
	case result != nil:
		return cmp.Or(l.showLastModel(&report, result, models[at:], flags), err, cli.ExitWith(cli.WorstExitCode([]verdict.Status{report.Status})))
	case err != nil:
		return explainCheckError(models[at].Name, "", err)
	case flags.trace != "":
		l.Hint("nothing is violated, so no trace is written")
	}
	l.PrintResult(report, func() { l.printSmallModelsSummary(&report) })
	return cli.ExitWith(cli.WorstExitCode([]verdict.Status{report.Status}))
}

// showLastModel adds the result of models[0], which has ended the series, to report, and prints it. It returns an error if the
// file of --trace cannot be written.
func (l *lab) showLastModel(report *smallModelsReport, result *scenarios.CheckResult, models []protocols.CheckModel, flags checkFlags) error {
	model, printer := report.add(models[0].Name, result, flags), &checkPrinter{lab: l, result: result, flags: flags}
	err := printer.show(report, func() { printer.printWithName(model) })
	if rest := cli.Map(models[1:], func(m protocols.CheckModel) string { return m.Name }); len(rest) > 0 {
		l.Hint("%s", l.Text(i18n.New("command.check.models-left", "Names", i18n.List(rest...))))
	}
	l.Hint("%s", l.Text(i18n.New("command.check.one-model", "Command", cli.CommandLine("check", result.Name, "--run", models[0].Name))))
	return err
}

// printWithName prints the name and the status of one of a protocol's small models, and then its full report.
func (c *checkPrinter) printWithName(report *checkReport) {
	c.lab.PrintWithSymbol(c.result.Status().Symbol(), i18n.Plain(report.Run), c.result.Status().Describe())
	fmt.Fprintln(c.lab.Out)
	c.print(report)
}

// explainCheckError turns an error of the model checker into one that refers to the flags of the
// command `check`, and gives it an exit code. The argument `name` is the model or scenario that was
// checked. The argument `resumed` is the checkpoint file given with --continue, or "".
func explainCheckError(name, resumed string, err error) error {
	if _, ok := errors.AsType[*runner.ReplayError](err); ok {
		return cli.InternalError(err)
	}
	switch _, inSearch := errors.AsType[*scenarios.SearchError](err); {
	case !inSearch:
		return explainParameterError("--set ", err)
	case errors.Is(err, explore.ErrNotSymmetric):
		return cli.UsageError("possible for tcommit, twophase, paxos-spec, paxoscommit-spec and zab-spec", "--symmetry: %s has no equivalent parts to swap", name)
	case resumed != "":
		err = cli.WithFileName(resumed, err)
	}
	return cli.UsageError("", "%s: %v", name, err)
}

// showCheck prints the model checker's result, and writes the first counterexample to the file of
// --trace if that flag is set. It returns an error if that file cannot be written.
func (l *lab) showCheck(result *scenarios.CheckResult, flags checkFlags) error {
	for _, timer := range result.UnknownTimers {
		l.Hint("fires=%s: no timer with that name was set; %s", timer, hint.For(timer, result.Model.(*nodes.Model).TimerNames()))
	}
	if len(result.MissedSituations) > 0 && flags.resume != "" {
		l.Hint("only what occurred after --continue counts; search in one go to be sure")
	}
	printer := &checkPrinter{lab: l, result: result, flags: flags}
	report := newCheckReport(result, flags)
	return printer.show(report, func() { printer.print(report) })
}

// show writes the first counterexample to the file of --trace, if that is given, and then prints report or calls printText.
// The file comes first because the reader of the output may exit, which ends this process.
func (c *checkPrinter) show(report any, printText func()) (err error) {
	l, file := c.lab, c.flags.trace
	var counterexample *explore.Trace
	if file != "" {
		if counterexample = c.result.Counterexample(); counterexample == nil {
			l.Hint("nothing is violated, so no trace is written")
		} else {
			err = cli.CreateFile(file, counterexample.Write)
		}
	}
	l.PrintResult(report, printText)
	if counterexample != nil && err == nil {
		l.PrintRepeatCommand(cli.CommandLine("replay", file))
	}
	return err
}
