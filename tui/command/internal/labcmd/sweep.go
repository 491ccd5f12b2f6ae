package labcmd

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"quorumlab/checker/property"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios"
	"quorumlab/scenarios/spec"
	"quorumlab/sim/render"
	"quorumlab/tui/command/internal/cli"
	"quorumlab/tui/command/internal/labcli"
	"quorumlab/tui/command/internal/scheduler"
)

// sweepFlags holds the flags of `sweep`, the command that simulates scenarios with many seeds.
type sweepFlags struct {
	scenarioFlags
	seeds string
	// budget is the value of --for, or 0.
	budget time.Duration
	// keepGoing makes a sweep with a budget continue after a failure.
	keepGoing bool
	jobs      int
	// shard has the form "i/n", and selects the i-th of n parts of the seeds.
	shard string
	keep  string // The folder for the traces of failures, or "".
	// mode selects the faults to inject: "scripted" (the scenario's), "swarm" (random ones) or
	// "both".
	mode string
	// mutants is "all" or a comma-separated list of deliberate bugs, for testing that the checks
	// detect them. It is "" for an ordinary sweep.
	mutants string
	// reachAll makes the result inconclusive if some event that the protocol is expected to report,
	// such as an election, never occurred, or if some property was never exercised.
	reachAll bool
	// results is the folder for the reports of shards, or "".
	results string
	// job holds the flags that only describe a job for a scheduler.
	job scheduler.Job
	// submit makes the command submit that job instead of printing it.
	submit bool
}

// sweepHelp is the long help text of the command `sweep`.
const sweepHelp = "Sweep looks for bugs by simulating many runs, each of which its seed determines.\n\n" +
	"Given a protocol, it generates a run from each seed: the cluster, the parameters, the clients\n" +
	"and the faults. Most runs are short. Each ends with a healthy period, and must keep\n" +
	"what its configuration promises. --set fixes a value in all of them. `run`, `step` and `shrink`\n" +
	"repeat one as `generated:PROTOCOL --seed N`. A name that is also a scenario's means the scenario,\n" +
	"and with --for both; generated:NAME means only the protocol.\n\n" +
	"If --set fixes links, disks, clocks, the tick, the load or the length of a run, progress may be\n" +
	"impossible. The runs then check only safety, unless liveness.within is set too.\n\n" +
	"With --for it runs seeds until the time is up or a run fails. All protocols and scenarios get\n" +
	"the same share of the CPU time. Without --set, a protocol's built-in scenarios get 5% as\n" +
	"much, of which only the failures are reported.\n\n" +
	"Given scenarios, it simulates them with many seeds, in two modes: with the faults written in the\n" +
	"scenario (scripted), and with random faults (swarm), if the scenario has a `swarm` section.\n" +
	"It counts the events that never occurred and the checks that no run exercised.\n\n" +
	"Failures are grouped by cause: the protocol, the property and the kind of violation, or the\n" +
	"location of a panic. With --keep it shrinks the first failure of each cause, then others up to\n" +
	"ten in all, and saves each as a trace and as a scenario.\n\n" +
	schedulerHelp +
	"For one seed in four, a swarm of a replicated protocol adds a run that is slow but healthy:\n" +
	"round trips of up to 300 ms and fsyncs of up to 1 s, with the timeouts raised to match. Until\n" +
	"its only crash, no client may be disconnected and no leader deposed (property liveness).\n\n" +
	"Every step of Zab is compared with the published specification, unless --refine=false is\n" +
	"given. A step that matches none of its actions is a failure.\n\n" +
	"`sweep server` runs the real server, with its TCP driver, its log and its ZooKeeper port, on\n" +
	"simulated disks and links. Choose it after a change to those parts. After a change to the\n" +
	"ZooKeeper service or its protocol, choose `sweep zookeeper`, which leaves them out and is much\n" +
	"faster. `sweep server` first compiles the server for WASI, for which it needs Go and quorumlab's\n" +
	"source. It looks in the folder where this program was built, and then in the current folder; if\n" +
	"the program was copied from elsewhere, run it in a copy of the repository. Compiling takes a\n" +
	"minute or two after each change, and is not part of --for. network/README.md lists the checks.\n\n" +
	"With --mutants it tests the checks themselves. A mutant is a protocol with a known bug planted\n" +
	"in it. Sweep looks for a seed that detects each mutant and shrinks that run. As a control, it\n" +
	"then runs the same seeds without the bug, and all of them must pass. --keep then saves each\n" +
	"shrunk run as MUTANT.yaml.\n\n" + cli.ExitCodesHelp

// newSweep returns the command `sweep`, which runs scenarios with many seeds on all cores.
func newSweep(l *lab) *cobra.Command {
	var flags sweepFlags
	cmd := &cobra.Command{
		Use:   "sweep PROTOCOL|SCENARIO|FILE.yaml...",
		Short: "Search for bugs with many random runs, and shrink the failures",
		Long:  sweepHelp,
		Example: "  quorumlab sweep raft --for 10m --keep failures\n" +
			"  quorumlab sweep paxos --for 1m --set cluster.nodes=4 --set parameters.reads=lease\n" +
			"  quorumlab sweep server --for 1m --set protocol=zookeeper-paxos\n" +
			"  quorumlab sweep zab-partition zab-leader-crash --seeds 1..5000 --keep failures\n" +
			"  quorumlab sweep zab-leader-crash --seeds 1..1000 --mutant zab-ack-before-durable\n" +
			"  quorumlab sweep raft --for 1h --scheduler slurm --shards 16 --submit\n" +
			"  quorumlab sweep zab-reconfigure --seeds 1..500\n" +
			"  quorumlab sweep --mutants all",
		Args: func(cmd *cobra.Command, args []string) error {
			if err := cmp.Or(cli.RejectEmptyFlags(cmd), checkSchedulerFlags(cmd)); err != nil {
				return err
			}
			if flags.mutants != "" {
				if len(args) > 0 {
					return cli.UsageError("", "--mutants takes no scenario: every mutant has its own")
				}
				return cli.RejectTogether(cmd, "mutants", ": every mutant has its own scenario and seeds", "seeds", "shard", "mode", "for", "keep-going", "mutant", "set", "refine")
			}
			return cli.MinArgs(1, "a protocol or a scenario")(cmd, args)
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			if flags.mutants != "" {
				return l.sweepMutants(cmd.Context(), flags)
			}
			return l.sweep(cmd.Context(), args, flags)
		},
	}
	f := cmd.Flags()
	f.StringVar(&flags.seeds, "seeds", "1..100", "one seed, or the range `A..B` with both ends included")
	f.DurationVar(&flags.budget, "for", 0, "run seeds for this `duration`, such as 10m, or until one fails")
	f.BoolVar(&flags.keepGoing, "keep-going", false, "with --for, continue after a failure")
	cli.CountFlag(cmd, &flags.jobs, "jobs", runtime.GOMAXPROCS(0), 1, maxJobs, "how many seeds to run at a time")
	f.StringVar(&flags.keep, "keep", "", "shrink the first failures and save their traces and scenarios in a `folder`")
	f.StringVar(&flags.mode, "mode", string(scenarios.BothModes), "which faults to inject: scripted (the scenario's), swarm (random) or both")
	f.BoolVar(&flags.refine, "refine", true, refineHelp)
	f.StringVar(&flags.mutants, "mutants", "", "test that known bugs are detected: all, or a comma-separated list of `names`")
	f.BoolVar(&flags.reachAll, "reach-all", false, "exit with 3 if an event never occurred or a check was never exercised")
	addSchedulerFlags(cmd, &flags)
	l.addSweepOutputFlags(cmd)
	flags.register(l, cmd)
	cmd.ValidArgsFunction = cli.CompleteFrom(func() []string {
		return slices.Compact(slices.Sorted(slices.Values(slices.Concat(l.BuiltinNames(), l.SubjectNames()))))
	})
	cli.RestrictFlag(cmd, "mode", "mode", scenarios.Modes)
	cmd.AddCommand(newMerge(l))
	return l.WithJSONFlag(cmd)
}

// sweepOptions returns the options of a sweep that the flags give, without its scenarios and
// protocols.
func (l *lab) sweepOptions(flags *sweepFlags) (scenarios.SweepOptions, error) {
	from, to, wrongSeeds := parseSeeds(flags.seeds, maxSeeds)
	shard, wrongShard := parseShard(flags.shard)
	changed := l.Command.Flags().Changed
	sweep := scenarios.SweepOptions{
		From: from, To: to, Shard: shard, Jobs: flags.jobs, Mode: scenarios.Mode(flags.mode), Mutant: flags.mutant, Refine: flags.refine,
		Budget: flags.budget, KeepGoing: flags.keepGoing, RepeatAfter: time.Second,
	}
	switch {
	case changed("for") && flags.budget <= 0:
		return sweep, cli.UsageError("for example --for 10m", "--for %v: expected a time above 0", flags.budget)
	case flags.keepGoing && !changed("for"):
		return sweep, cli.UsageError("without --for, a sweep runs all its seeds anyway", "--keep-going needs --for")
	case changed("for") && !changed("seeds"):
		sweep.To = maxSeeds
	}
	return sweep, cmp.Or(wrongSeeds, wrongShard)
}

// withCombinations returns the names of protocols, followed by the Lab.Combinations of those that the
// arguments name without generatedPrefix.
func (l *lab) withCombinations(names, arguments []string) []string {
	all := slices.Clone(names)
	for _, argument := range arguments {
		protocol, _ := l.Catalog.Lookup(argument) // Any other argument has no combinations.
		for _, combination := range protocol.Lab.Combinations {
			if !slices.Contains(all, combination.Name) {
				all = append(all, combination.Name)
			}
		}
	}
	return all
}

// addSweepTargets adds the scenarios and protocols that names stand for to sweep. The result maps
// each scenario's name to the argument that selected it.
func (l *lab) addSweepTargets(sweep *scenarios.SweepOptions, names []string, flags *sweepFlags) (map[string]string, error) {
	arguments := map[string]string{}
	for _, argument := range names {
		protocol, isProtocol := l.generatedProtocol(argument)
		isBoth := !isProtocol && slices.Contains(l.Catalog.Names(), argument)
		if (isProtocol || isBoth && sweep.Budget > 0) && !slices.Contains(sweep.Protocols, protocol) {
			sweep.Protocols, sweep.Overrides = append(sweep.Protocols, protocol), flags.sets
		}
		if isProtocol {
			continue
		}
		scenario, err := l.loadScenario(argument, &flags.scenarioFlags)
		if err != nil {
			return nil, err
		}
		if earlier, isTaken := arguments[scenario.Name]; isTaken {
			return nil, cli.UsageError("give each scenario once, and each file its own `name:`",
				"%s and %s are both named %q, so the report could not tell them apart", earlier, argument, scenario.Name)
		}
		played := slices.DeleteFunc(slices.Clone(scenario.Runs), func(r spec.Run) bool { return sweep.Mode == scenarios.Swarm && !r.HasSwarm() })
		if err := refuseUnplayedExpectations(scenario.Runs, played); err != nil {
			return nil, err
		}
		sweep.Scenarios = append(sweep.Scenarios, scenario)
		arguments[scenario.Name] = argument
	}
	if len(flags.sets) == 0 && sweep.Mutant == "" { // Parameters and mutants belong to one protocol.
		sweep.Protocols = l.withCombinations(sweep.Protocols, names)
	}
	swept := slices.Clone(sweep.Scenarios)
	for _, protocol := range sweep.Protocols {
		first, err := l.Generate(protocol, sweep.From, sweep.Overrides...)
		if err == nil {
			err = l.Hosting.Admit(first) // Building the real server must not use up the budget.
		}
		if err != nil {
			return nil, err
		}
		swept = append(swept, first)
	}
	if err := l.checkRefineFlag(flags.refine, swept...); err != nil {
		return nil, err
	}
	hasMode := l.Command.Flags().Changed("mode")
	switch {
	case len(sweep.Scenarios) == 0 && hasMode:
		return nil, cli.UsageError("to choose the kinds of fault, use --set 'swarm.faults=[crash, partition]'", "--mode applies to scenarios; generated runs always have random faults")
	case sweep.Mode != scenarios.BothModes:
	case len(sweep.Scenarios) == 0:
		sweep.Mode = scenarios.Swarm
	case !slices.ContainsFunc(sweep.Scenarios, (*spec.Scenario).HasSwarm):
		sweep.Mode = scenarios.Scripted // No scenario allows random faults.
	}
	return arguments, nil
}

// sweep simulates the named protocols and scenarios with many seeds in parallel, and prints the
// failures. It is the body of the command `sweep`.
func (l *lab) sweep(ctx context.Context, names []string, flags sweepFlags) error {
	sweep, err := l.sweepOptions(&flags)
	if err != nil {
		return err
	}
	names = cli.Map(names, protectPath)
	arguments, err := l.addSweepTargets(&sweep, names, &flags)
	if err != nil {
		return err
	}
	if flags.job.Scheduler != "" {
		if err := l.ValidateSweep(sweep); err != nil {
			return err
		}
		return l.scheduleSweep(ctx, names, &flags)
	}
	for _, folder := range []string{flags.keep, flags.results} {
		if folder == "" {
			continue
		}
		if err := os.MkdirAll(folder, 0o777); err != nil {
			return cli.FileError(folder, err)
		}
	}
	invocation := scenarios.SweepInvocation{Flags: l.RunFlags(), Arguments: arguments}
	if l.JSON || flags.results != "" {
		invocation.Build = buildID() // The executable may be replaced while the sweep runs.
	}
	targets := i18n.List(sweptNames(cli.Map(sweep.Scenarios, func(s *spec.Scenario) string { return s.Name }), sweep.Protocols)...)
	if sweep.Budget > 0 {
		l.ShowProgress(i18n.New("command.progress.sweep-for", "Scenarios", targets, "Budget", sweep.Budget.String(), "Jobs", sweep.Jobs))
	} else {
		l.ShowProgress(i18n.New("command.progress.sweep", "Scenarios", targets, "Seeds", flags.seeds, "Jobs", sweep.Jobs))
	}
	started := time.Now()
	sweep.Progress = func(p scenarios.SweepProgress) {
		if l.Progress.IsDue() {
			l.ShowProgress(labcli.SweepProgress(p, time.Since(started), sweep.Budget))
		}
	}
	report, err := l.Sweep(ctx, sweep)
	if report == nil {
		return err
	}
	report.Invocation = invocation
	var shrunk map[int]*scenarios.ShrinkResult
	var saveErr error
	if flags.keep != "" {
		shrunk, saveErr = l.SaveFailures(ctx, report.Failed, l.saveOptions(flags.keep))
	} else if len(report.Failed) > 0 {
		l.Hint("to shrink the first failures and keep their traces, use --keep FOLDER")
	}
	isUnsafe := func(f scenarios.Failure) bool { return f.Property != property.Liveness }
	if sweep.Budget > 0 && !sweep.KeepGoing && len(report.Failed) > 0 && !slices.ContainsFunc(report.Failed, isUnsafe) {
		l.Hint("the sweep has ended at a failure of liveness; to go on looking for violations of safety, use --keep-going")
	}
	l.showSweep(report, shrunk)
	if flags.results != "" && err == nil && ctx.Err() == nil {
		err := scheduler.WriteResult(flags.results, sweep.Shard.Index, func(w io.Writer) error { return render.WriteJSON(w, report) })
		return cmp.Or(cli.WithFileName(flags.results, err), labcli.ExplainSaveError(saveErr))
	}
	return cmp.Or(err, labcli.ExplainSaveError(saveErr), ctx.Err(), cli.ExitWith(sweepExitCode(report, flags.reachAll)))
}

// protectPath puts "./" before a path that begins with a hyphen. The commands that a sweep writes, for
// its shards or to repeat a failure, would otherwise take that argument for a flag.
func protectPath(argument string) string {
	if strings.HasPrefix(argument, "-") && isPath(argument) {
		return "./" + argument
	}
	return argument
}

// saveOptions returns the options with which `sweep --keep` saves the traces of failures in folder.
func (l *lab) saveOptions(folder string) scenarios.SaveOptions {
	return scenarios.SaveOptions{
		Folder: folder, CreateFile: cli.CreateFile,
		Progress: func(f *scenarios.Failure, text i18n.Message) {
			l.UpdateProgress(i18n.New("command.progress.failure", "Seed", f.Seed, "Scenario", f.Scenario, "Run", f.Run, "Text", text))
		},
		OnUnshrunk: func(f *scenarios.Failure, err error) {
			l.Hint("seed %d of %s/%s is saved unshrunk: %v", f.Seed, f.Scenario, f.Run, err)
		},
	}
}

// showSweep prints the report on simulating many seeds (a sweep), and then how to reproduce a
// failure. If the trace of a failure was saved, it prints a command line for that failure.
// Otherwise it prints up to two: one for a failure under scripted faults, and one for a failure
// under random faults. shrunk holds the minimized failures, keyed by their index in report.Failed.
func (l *lab) showSweep(report *scenarios.SweepReport, shrunk map[int]*scenarios.ShrinkResult) {
	l.PrintResult(report, func() { l.printSweep(report, shrunk) })
	if len(report.Failed) == 0 {
		return
	}
	at := max(0, slices.IndexFunc(report.Failed, func(f scenarios.Failure) bool { return f.Trace != "" }))
	f := &report.Failed[at]
	if f.Trace != "" {
		saved := f
		if shrunk[at] != nil {
			saved = &shrunk[at].Failure
		}
		if f.ScenarioFile != "" && shrunk != nil { // A merged report lacks the step and the seed of the shrunk run.
			l.PrintStepCommand(saved.Verdict, f.Trace)
			l.PrintEditCommand(saved, f.ScenarioFile)
		}
		l.PrintRepeatCommand(cli.CommandLine("replay", f.Trace))
		return
	}
	if other := slices.IndexFunc(report.Failed, func(g scenarios.Failure) bool { return g.Mode != f.Mode }); other >= 0 {
		l.printReproduction(report, &report.Failed[other])
	}
	l.printReproduction(report, f)
}

// printReproduction prints a command line that reproduces the failure f of a sweep, whose trace was
// not saved. Before that it prints one that opens the stepper.
func (l *lab) printReproduction(report *scenarios.SweepReport, f *scenarios.Failure) {
	command, stepArguments := l.reproduction(report, f)
	l.PrintStepCommand(f.Verdict, stepArguments...)
	l.PrintRepeatCommand(command)
}

// reproduction returns a command line that reproduces the failure f of a sweep, and the arguments
// with which `step` repeats its seed, or nil if it has a trace. It takes the flags from the report, which may have been
// merged from those of other invocations.
func (l *lab) reproduction(report *scenarios.SweepReport, f *scenarios.Failure) (commandLine string, stepArguments []string) {
	withFlags := func(args ...string) []string { return slices.Concat(args, report.Flags) }
	if f.Trace != "" {
		return cli.CommandLine("replay", f.Trace), nil
	}
	seed := fmt.Sprint(f.Seed)
	argument, isNamed := report.Arguments[f.Scenario]
	if !isNamed { // It is one of the built-in scenarios of a protocol.
		argument = f.Scenario
	}
	var arguments []string
	switch {
	case f.Protocol != "":
		arguments = withFlags(generatedPrefix+f.Protocol, "--seed", seed)
	case f.IsSlow:
		arguments = withFlags(argument, "--seed", seed, "--mode", string(scenarios.Slow))
	case f.Mode == scenarios.Scripted && !mayDefaultToSwarm(f, argument):
		arguments = withFlags(argument, "--seed", seed)
	default:
		arguments = withFlags(argument, "--seed", seed, "--mode", string(f.Mode))
	}
	stepArguments = arguments
	if f.Protocol == "" {
		stepArguments = slices.Concat(arguments, []string{"--run", f.Run})
	}
	if !isNamed { // The scenario's other runs may be of other protocols.
		arguments = stepArguments
	}
	return cli.CommandLine(slices.Concat([]string{"run"}, arguments, l.ChangedFlags(labcli.OutputFlagNames...))...), stepArguments
}

// mayDefaultToSwarm reports whether `run` might draw faults for the failure's scenario unless it gets --mode. A failure in a merged
// report lacks its document, but only a file can have a program.
func mayDefaultToSwarm(f *scenarios.Failure, argument string) bool {
	if f.Document == nil {
		return isPath(argument)
	}
	return f.Document.Runs[0].Capabilities().IsOpaque
}

// sweepExitCode returns the exit code for the report on simulating many seeds (a sweep). If
// reachAll is true, a sweep without failures is also inconclusive when some milestone of the
// protocol, such as an election, never occurred, or when some check never had anything to check.
func sweepExitCode(report *scenarios.SweepReport, reachAll bool) int {
	switch {
	case slices.ContainsFunc(report.Failed, func(f scenarios.Failure) bool { return f.IsNondeterministic }):
		return cli.ExitInternal
	case len(report.Failed) > 0:
		return cli.ExitViolated
	case !report.Inconclusive().IsZero(), reachAll && len(report.NeverReached)+len(report.NeverTested) > 0:
		return cli.ExitInconclusive
	}
	return cli.ExitOK
}

// parseSeeds parses a range of the form A..B, or a single seed. It returns a usage error if the
// range has more than maxCount seeds.
func parseSeeds(text string, maxCount uint64) (from, to uint64, err error) {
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
	if to-from >= maxCount {
		return 0, 0, cli.UsageError("", "--seeds %s: expected at most %d seeds", text, maxCount)
	}
	return from, to, nil
}

// These are the upper limits for the numbers of seeds, of parallel jobs, and of parts (shards) into
// which a range of seeds is split. A larger value is almost certainly a typing mistake.
const (
	maxSeeds  = uint64(1 << 40)
	maxJobs   = 1 << 10
	maxShards = 1 << 20
)

// parseShard parses the flag --shard. Its value i/n selects the i-th of n parts of a range of
// seeds, so that several machines can share the work.
func parseShard(text string) (scenarios.Shard, error) {
	index, of, _ := strings.Cut(text, "/")
	i, errIndex := strconv.Atoi(index)
	if index == scheduler.AutoIndex {
		if i, errIndex = scheduler.ShardIndex(); errIndex != nil {
			return scenarios.Shard{}, cli.UsageError("", "--shard %s: %w", text, errIndex)
		}
		text = fmt.Sprintf("%d/%s", i, of)
	}
	n, errOf := strconv.Atoi(of)
	if errIndex != nil || errOf != nil || i < 1 || n < i || n > maxShards {
		return scenarios.Shard{}, cli.UsageError("for example --shard 1/4", "--shard %q: expected i/n with 1 ≤ i ≤ n ≤ %d", text, maxShards)
	}
	return scenarios.Shard{Index: i, Of: n}, nil
}

// schedulerHelp is the part of the help of `sweep` about using several machines.
const schedulerHelp = "With --scheduler it runs nothing, but prints a job for Slurm, Kubernetes or GitHub Actions that\n" +
	"runs the sweep in shards and merges their results. Each shard is a sweep with --shard auto/n and\n" +
	"--results. It exits with 0 once its report is saved, even if runs have failed, so that it is not\n" +
	"retried; `sweep merge` gives the verdict. See scenarios/schedulers.md.\n\n"

// addSchedulerFlags adds the flags with which `sweep` writes or submits a job, or runs as a part of one.
func addSchedulerFlags(cmd *cobra.Command, flags *sweepFlags) {
	f, job := cmd.Flags(), &flags.job
	f.StringVar(&flags.shard, "shard", "1/1", "run only part `i/n` of the seeds; i is from 1 to n, or auto for the scheduler's index")
	f.StringVar(&flags.results, "results", "", "the `folder` for the reports of shards; with --scheduler kubernetes, a volume claim")
	f.StringVar(&job.Scheduler, "scheduler", "", "print the sweep as a job for this `scheduler`: slurm, kubernetes or github")
	cli.CountFlag(cmd, &job.Shards, "shards", 8, 1, maxShards, "with --scheduler: into how many parts to divide the seeds")
	f.BoolVar(&flags.submit, "submit", false, "with --scheduler: submit the job with sbatch or kubectl")
	f.StringVar(&job.Program, "program", "", "with --scheduler: the `path` of this program on the scheduler's machines")
	f.StringVar(&job.Image, "image", "", "with --scheduler kubernetes: the container `image` that holds this program")
	f.StringVar(&job.Setup, "setup", "", "with --scheduler github: a shell `command` to run after the checkout")
	cli.RestrictFlag(cmd, "scheduler", "scheduler", scheduler.Names)
}

// checkSchedulerFlags returns a usage error if a flag would be ignored with, or without, --scheduler.
func checkSchedulerFlags(cmd *cobra.Command) error {
	if cmd.Flags().Changed("scheduler") {
		return cli.RejectTogether(cmd, "scheduler", "", "shard", "mutants", "json", "reach-all", "verbose", "lang")
	}
	return cmp.Or(
		cli.RequireFlag(cmd, "scheduler", "shards", "submit", "program", "image", "setup"),
		cli.RequireFlag(cmd, "shard", "results"),
		cli.RejectTogether(cmd, "results", ": a single shard gives no verdict", "reach-all"),
	)
}

// scheduleSweep prints or submits the job for a sweep of the named protocols and scenarios.
func (l *lab) scheduleSweep(ctx context.Context, names []string, flags *sweepFlags) error {
	job := flags.job
	job.Budget, job.Results, job.Keep, job.Build = flags.budget, flags.results, flags.keep, buildID()
	job.Arguments = slices.Concat(names, l.RunFlags(), l.ChangedFlags("keep-going"))
	for _, name := range []string{"seeds", "mode"} { // Giving these flags matters, even with their default values.
		if f := l.Command.Flag(name); f.Changed {
			job.Arguments = append(job.Arguments, "--"+name, f.Value.String())
		}
	}
	if l.Command.Flags().Changed("jobs") {
		job.CPUs = flags.jobs
	}
	var err error
	if flags.submit {
		err = job.Submit(ctx, l.Out, l.Err)
	} else {
		err = job.Write(l.Out)
	}
	if err != nil {
		return cli.UsageError("", "%w", err)
	}
	return nil
}
